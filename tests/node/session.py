"""A client of the framing in core/live/node/frame.h, for tests that run a node's script without batond."""
import base64, os, pathlib, random, re, select, subprocess, sys, tempfile, time, traceback, types

ROOT = pathlib.Path(__file__).resolve().parents[2]
PATIENCE = 180 * int(os.environ.get('BATON_TEST_FACTOR', '1'))  # seconds; as in tests/wait


def wait_for(condition):
    end = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < end, 'timed out waiting for the condition'
        time.sleep(0.005)


def equal(actual, expected):
    assert actual == expected, f'{actual!r:.300} is not {expected!r:.300}'


class Session:
    opened = []

    def __init__(self, command, script, streams=1, **options):
        self.process = subprocess.Popen(command, stdin=-1, stdout=-1, stderr=-1, start_new_session=True, **options)
        self.opened.append(self)
        self.id, self.streams = 0, [self.process.stdout, self.process.stderr][:streams]
        self.write(script.encode())
        equal(self.receive().code, 2)

    def write(self, data):
        self.process.stdin.write(data)
        self.process.stdin.flush()

    def format(self, fields, verb='run', scope='mail@node', operation=0, changes=False, starts=False,
               deadline=10 ** 15, timeout=PATIENCE * 1000, grace=100, input=b''):
        self.id, input = random.randrange(10 ** 17, 10 ** 18), base64.b64encode(input)
        text = f' {self.id} {verb} {scope} {operation} {changes or starts:d} {starts:d} {deadline} {timeout} {grace}'
        text += f' {len(input)}\n' + ''.join(field.replace('\n', '\n+') + '\n' for field in fields) + 'end\n'
        data = os.fsencode(text) + input
        return b'%08d' % len(data) + data

    def send(self, fields, **header):
        self.write(self.format(fields, **header))

    def receive(self):
        """Returns the response, or None if the script has ended."""
        mark, parts = b'#baton:%d ' % self.id, {}
        for stream in self.streams:
            data = b''
            while not (end := re.search(mark + rb'end (\S+) (-?\d+) (\d+) (\d+)\n', data[-200:])):
                assert select.select([stream], [], [], PATIENCE)[0], f'no answer after {data[-200:]}'
                if not (more := os.read(stream.fileno(), 1 << 20)):
                    return None
                data += more
            for part in data.split(mark)[1:]:
                name, _, text = part.partition(b'\n')
                parts[name] = parts.get(name, b'') + text
        return types.SimpleNamespace(status=end[1].decode(), code=int(end[2]), uptime=int(end[3]), newest=int(end[4]),
                                     out=parts.get(b'out', b''), err=parts.get(b'err', b''))

    def request(self, fields, **header):
        self.send(fields, **header)
        return self.receive()

    def close(self):
        self.process.stdin.close()
        self.process.wait(PATIENCE)


def run_tests(names, variants):
    """Calls each function test_* of `names` with each variant, in an empty directory. ONLY=TEXT selects tests."""
    passed = failed = 0
    for name, test in names.items():
        for variant in variants if name.startswith('test_') and os.environ.get('ONLY', '') in name else []:
            with tempfile.TemporaryDirectory() as directory:
                os.chdir(directory)
                try:
                    test(variant)
                    passed += 1
                except Exception:
                    print(f'FAILED: {name}, {variant}\n{traceback.format_exc()}')
                    failed += 1
                while Session.opened:
                    Session.opened.pop().close()
    print(f'{passed} passed, {failed} failed')
    sys.exit(failed > 0)
