"""node.sh under dash, bash and BusyBox. With BusyBox all other programs are BusyBox's too. Started by `posix`."""
import hashlib, os, shlex, shutil, signal, socket, subprocess
from pathlib import Path
from session import ROOT, Session, equal, run_tests, wait_for

NODE = ROOT / 'core/live/node'
PERL = NODE / 'reaper.pl', NODE / 'events.pl', ROOT / 'lua/scripts/linux/neighbours.pl'
SCRIPT = ''.join(f'{file.stem}={shlex.quote(file.read_text())}\n' for file in PERL)
SCRIPT += subprocess.check_output(NODE / 'posix/join', text=True)
LIMIT = (ROOT / 'lua/scripts/linux/limit.sh').read_text()
NOBODY = 65534


def connect(shell, *arguments, env={}, **options):
    path = '/run/busybox' if shell == 'busybox' else '/usr/bin:/bin'
    return Session([f'/run/{shell}/sh', '-s', 'baton-node', *arguments], SCRIPT, env={'PATH': path, **env}, **options)


def words(*command):
    return ['arg ' + word for word in command]


def sh(script):
    return words('sh', '-c', script)


def scope():
    return {'scope': Path.cwd().name + '@node'}


def make_unit_links():
    os.makedirs('/run/systemd/units', exist_ok=True)
    os.symlink('0', '/run/systemd/units/invocation:systemd-journald.service')


def sleepers():
    return subprocess.run(['pgrep', '-f', '^sleep 777'], stdout=-1).stdout.split()


def test_output_errors_and_exit_code(shell):
    session = connect(shell)
    for changes in False, True:
        answer = session.request(sh(r"printf 'a\0b'; printf 'one\ntwo\n' >&2; exit 255"), changes=changes)
        equal((answer.status, answer.code, answer.out, answer.err), ('exited', 255, b'a\0b', b'one\ntwo\n'))
    answer = session.request(words('no-such-program'))
    equal((answer.code, answer.err), (127, b'no-such-program: command not found\n'))
    equal(session.request(sh('kill -9 0')).code, 137)
    answer = session.request(sh('yes | head -c 1000000 >&2; echo the reason >&2; exit 4'))
    assert answer.code == 4 and answer.err.endswith(b'the reason\n') and len(answer.err) < 70000


def test_words_and_input_arrive_unchanged(shell):
    session = connect(shell)
    hostile = ['', ' a  b ', '$(exit) `id`', "'\"\\", '*', '-n', '\nend\n+\n', 'ü', os.fsdecode(b'\x81\x01\xc3')]
    equal(session.request(words('printf', '%s|', *hostile)).out, os.fsencode('|'.join(hostile) + '|'))
    equal(session.request(words('printf', '%s|', *hostile * 50)).out, os.fsencode('|'.join(hostile) + '|') * 50)
    data = os.urandom(300000)
    equal(session.request(words('cat'), input=data).out, data)
    equal(session.request(words('true'), input=data).code, 0)
    equal(session.request(words('cat')).out, b'')


def test_variables_are_for_one_command_and_on_no_command_line(shell):
    session, command = connect(shell), sh('echo "$id|$IFS2|$HIDDEN"; cat /proc/[0-9]*/cmdline >&2')
    answer = session.request(['env id=a\nb', 'env IFS2=*', 'secret HIDDEN=open sesame'] + command)
    equal(answer.out, b'a\nb|*|open sesame\n')
    assert b'sesame' not in answer.err
    equal(session.request(command).out, b'||\n')


def test_a_command_inherits_no_locale_descriptor_or_ignored_signal(shell):
    session = connect(shell, env={'LC_ALL': 'de_DE.UTF-8', 'LANGUAGE': 'de'})
    session.request(words('present', '127.0.0.1', 'lo'), verb='address')
    for options in {}, {'changes': True, 'input': b'x'}:
        equal(session.request(sh('echo $LC_ALL$LANGUAGE$LANG'), **options).out, b'C.UTF-8\n')
        equal(session.request(words('ls', '/proc/self/fd'), **options).out, b'0\n1\n2\n3\n')
        equal(session.request(words('grep', 'SigIgn', '/proc/self/status'), **options).out.split()[1], b'0' * 16)


# Each of these processes is found by only one of: the process tree, the session, the rlimit, the variable.
UNTAGGED = 'env -i PATH=$PATH /usr/bin/prlimit --locks=unlimited'
ESCAPES = f'''trap '' TERM; exec >/dev/null 2>&1
    {UNTAGGED} setsid sleep 7771 &
    ({UNTAGGED} sleep 7772 &)
    (env -i PATH=$PATH setsid sleep 7773 &)
    (/usr/bin/prlimit --locks=unlimited setsid sleep 7774 &)
    wait'''


def start_escapes(session, **header):
    session.send(sh(ESCAPES), starts=True, **scope(), **header)
    wait_for(lambda: len(sleepers()) == 4)


def test_the_deadline_ends_all_processes(shell):
    session = connect(shell)
    for limit in {'timeout': 400}, {'deadline': session.request(words('true')).uptime + 1200}:
        assert session.request(sh(ESCAPES), **limit).status in ('timeout', 'late')
        equal(sleepers(), [])
    equal(session.request(words('true')).status, 'exited')


def test_a_script_is_signalled_before_its_children(shell):
    session = connect(shell)
    Path('chain').write_text('echo $$ >>pids; [ $1 = 0 ] && exec sleep 7771; sh chain $(($1 - 1)); exit')
    session.send(words('sh', 'chain', '20'))
    wait_for(sleepers)
    call = SCRIPT.removesuffix('main "$@"\n') + f'identify_process; list_processes {session.id}'
    listed = subprocess.run([f'/run/{shell}/sh'], input=call, text=True, stdout=-1).stdout
    equal([name.split(':')[0] for name in listed.split()], Path('pids').read_text().split())


def test_a_start_loses_no_orphan_without_tags(shell):
    session = connect(shell, env={'PATH': f'/run/{shell}:/usr/bin'})
    orphan = f'({UNTAGGED} /usr/bin/setsid sleep 7771 >/dev/null 2>&1 &); '
    equal(session.request(sh(orphan + 'until pgrep -f "^sleep 777"; do :; done; exit 4'), starts=True).code, 4)
    equal(sleepers(), [])
    session.request(sh(orphan + 'sleep 7772'), starts=True, timeout=400)
    equal(sleepers(), [])


def test_a_process_that_respawns_is_ended(shell):
    Path('hop').write_text('trap "" TERM; [ $1 = 0 ] && : >survived || sh hop $(($1 - 1)) &')
    for starts in False, True:
        session = connect(shell)
        session.send(sh('/usr/bin/flock lock sh hop 5000 >/dev/null 2>&1; sleep 7771'), starts=starts)
        wait_for(sleepers)
        session.close()
        subprocess.run(['flock', 'lock', 'test', '!', '-e', 'survived'], check=True)


def test_late_output_stays_in_its_own_answer(shell):
    equal(connect(shell).request(sh('(sleep 0.05; echo late) 2>/dev/null &')).out, b'late\n')


def test_other_users_can_not_learn_the_marker_of_a_response(shell):
    session = connect(shell)
    answer = session.request(sh('cat /proc/self/limits /proc/self/environ /proc/[0-9]*/cmdline'))
    assert b'BATON_REQUEST=' in answer.out and str(session.id).encode() not in answer.out


def test_a_session_that_is_about_to_be_killed_takes_no_other_request(shell):
    claim = sh('cd /run/baton-node-0; set -- *${BATON_REQUEST#?????????}; : >claimed,${1##*,}')
    equal(connect(shell).request(claim, changes=True, operation=1, **scope()), None)


def test_the_end_of_stdin_ends_all_processes(shell):
    session = connect(shell)
    start_escapes(session)
    session.close()
    equal(sleepers(), [])


def test_a_newer_operation_ends_all_processes(shell):
    older, newer = connect(shell), connect(shell)
    start_escapes(older, operation=5)
    os.killpg(older.process.pid, signal.SIGSTOP)
    newer.request(words('true'), operation=5, **scope())
    newer.request(words('true'), operation=6, scope='other@node')
    equal(len(sleepers()), 4)
    equal(newer.request(words('/usr/bin/pgrep', '-f', '^sleep 777'), operation=6, **scope()).out, b'')


def test_only_a_command_that_succeeds_leaves_a_daemon(shell):
    session, daemon = connect(shell), 'setsid sleep 7771 >/dev/null 2>&1 &'
    equal(session.request(sh(daemon + 'exit 1'), starts=True, operation=1, **scope()).code, 1)
    for keeps_a_stream in 'sleep 7771 >/dev/null &', 'sleep 7771 2>/dev/null &':
        assert session.request(sh(keeps_a_stream), starts=True, timeout=300).status != 'exited'
    equal(sleepers(), [])
    session.request(sh(daemon), starts=True, operation=2, **scope())
    session.request(words('false'), changes=True, operation=3, **scope())
    session.close()
    wait_for(sleepers)
    os.kill(int(sleepers()[0]), signal.SIGKILL)
    wait_for(lambda: not sleepers())


def test_a_process_that_cannot_be_killed_blocks_later_operations(shell):
    shutil.copy('/usr/bin/setpriv', '/run/become-root')
    os.chmod('/run/become-root', 0o4755)
    first, second = (connect(shell, user=NOBODY, cwd='/') for _ in range(2))
    first.send(words('/run/become-root', '--reuid=0', *shlex.split(UNTAGGED.replace('$PATH', '/bin')), 'sleep', '7771'),
               starts=True, operation=1, **scope())
    wait_for(sleepers)
    answer = second.request(words('echo'), starts=True, operation=2, **scope())
    equal((answer.status, answer.out, answer.err.split()), ('blocked', b'', [b'PID'] + sleepers()))
    os.kill(int(sleepers()[0]), signal.SIGKILL)
    equal(second.request(words('echo'), starts=True, operation=3, **scope()).out, b'\n')


def test_late_and_superseded_requests_do_nothing(shell):
    session = connect(shell)
    uptime = session.request(words('true'), operation=10, **scope()).uptime
    for verb, fields in (('run', words('touch', 'ran')), ('address', words('add', '127.1.1.1/32', 'lo')),
                         ('token', words(os.getcwd(), 'ran') + ['token 1 ' + 'a' * 16])):
        equal(session.request(fields, verb=verb, deadline=uptime).status, 'late')
        answer = session.request(fields, verb=verb, starts=True, operation=9, **scope())
        equal((answer.status, answer.newest), ('superseded', 10))
    equal(os.listdir(), [])
    equal(session.request(words('present', '127.1.1.1', 'lo'), verb='address').code, 3)
    equal(session.request(words('echo', 'stop'), changes=True, operation=9, **scope()).out, b'stop\n')


def test_no_start_follows_the_stop_by_the_watcher(shell):
    session, header = connect(shell), scope()
    state = Path('/run/baton-watcher') / header['scope'].split('@')[0]
    uptime = session.request(words('true')).uptime
    send = lambda sent, **kind: session.request(words('true'), deadline=sent + 60000, timeout=60000, **kind, **header).status
    state.mkdir(parents=True)
    (state / 'barred').write_text(f'{uptime}\n')
    equal((send(uptime, starts=True), send(uptime + 10, starts=True)), ('late', 'exited'))
    (state / 'stopping').touch()
    equal((send(uptime + 10, starts=True), send(uptime, changes=True)), ('late', 'exited'))


def test_records_do_not_pile_up(shell):
    session = connect(shell)
    for number in range(1, 40):
        session.request(words('/none', 'x'), verb='token', changes=True, operation=number, **scope())
    assert len(list(Path('/run/baton-node-0').glob(scope()['scope'] + '*'))) < 20


def test_a_request_that_is_cut_off_or_malformed_does_not_run(shell):
    for cut, header in (1, {}), (1, {'input': b'abc'}), (0, {'operation': 'a[$(>ran)]'}), (0, {'scope': '../x'}), \
            (0, {'operation': 10 ** 18 - 1}):
        session = connect(shell)
        data = session.format(words('touch', 'ran'), **header)
        session.write(data[:len(data) - cut])
        session.close()
        equal((session.process.stdout.read(), os.listdir()), (b'', []))


def test_under_sudo_a_command_is_root_only_if_it_asks(shell):
    session = connect(shell, 'sudo', cwd='/', env={
        'SUDO_UID': str(NOBODY), 'SUDO_GID': str(NOBODY), 'SUDO_USER': 'nobody', 'PATH': f'/run/{shell}:/usr/bin'})
    equal(session.request(['secret A=b'] + sh('echo $(id -u) $USER $A')).out, b'65534 nobody b\n')
    equal(session.request(['user root'] + words('id', '-u')).out, b'0\n')


def test_addresses(shell):
    session = connect(shell)
    for address in '10.9.0.100/24', 'fd00:9::100/64':
        for operation, code in (('present', 3), ('announce', 3), ('add', 0), ('add', 0), ('present', 0), ('announce', 0),
                                ('delete', 0), ('delete', 0), ('present', 3)):
            answer = session.request(words(operation, address, 'baton-a'), verb='address')
            assert answer.code == code, (operation, address, answer)
    answer = session.request(words('add', '10.9.0.100/24', 'missing0'), verb='address')
    assert answer.code == 3 and b'missing0' in answer.err, answer


def test_an_address_without_an_interface_goes_to_its_narrowest_subnet(shell):
    session, name = connect(shell), f'baton-{shell}'
    request = lambda operation, address: session.request(words(operation, address, ''), verb='address')
    ip = lambda line: subprocess.run(['ip', *line.split()], check=True)
    ip(f'link add {name}n up type veth peer name {name}w')
    ip(f'link set {name}w up')
    ip(f'address add 10.8.0.1/16 dev {name}w')
    ip(f'address add 10.8.3.1/24 dev {name}n')
    try:
        equal(request('add', '10.8.3.100/32').code, 0)
        equal(request('present', '10.8.3.100/32').out.strip(), f'{name}n'.encode())
        ip(f'link set {name}w down')
        answer = request('present', '10.8.3.100/32')
        assert answer.code == 0 and answer.out.startswith(f'no link {name}n'.encode()), answer
        answer = request('add', '10.7.0.100/24')
        assert answer.code == 3 and b'no interface is in the subnet' in answer.err, answer
    finally:
        ip(f'link delete {name}n')


def test_a_carrier_needs_a_card_below_it(shell):
    def has_carrier(*interfaces):  # each is "PATH CARRIER [device]"
        shutil.rmtree('top', ignore_errors=True)
        for path, carrier, *files in map(str.split, interfaces):
            Path(path).mkdir(parents=True)
            for name in 'carrier', *files:
                Path(path, name).write_text(carrier + '\n')
        functions = (NODE / 'posix/links.sh').read_text()
        return subprocess.run([f'/run/{shell}/sh', '-c', functions + 'has_carrier top']).returncode == 0

    assert has_carrier('top 1', 'top/lower_a 0 device', 'top/lower_b 1 device')
    assert not has_carrier('top 1', 'top/lower_a 0 device', 'top/lower_b 0 device')
    assert not has_carrier('top 1', 'top/lower_bond 1', 'top/lower_bond/lower_a 0 device')
    assert not has_carrier('top 1', 'top/lower_a 0 device', 'top/lower_guest 1')
    assert has_carrier('top 1', 'top/lower_veth 1')


def run(line):
    subprocess.run(['sh', '-ec', line], check=True)


def find_waiters():
    return subprocess.run(['pgrep', '-x', 'baton-events'], stdout=-1).stdout.split()


def await_events(session, *watched):
    """Returns when the node waits in select(2)."""
    session.send(words('baton:events', '\n'.join(watched)))
    wait_for(lambda: any(Path(f'/proc/{int(pid)}/stat').read_text().split()[2] == 'S' for pid in find_waiters()))


def test_events_name_only_what_has_gone(shell):
    session, process = connect(shell, env={'PATH': '/usr/bin'}), subprocess.Popen(['sleep', '60'])
    os.makedirs('a b/data')
    run("""ip link add baton-c up type veth peer name baton-d; ip link set baton-d up; mount -t tmpfs none 'a b'
        for ip in 192.0.2.7/32 192.0.2.8/32 '2001:db8::7/64 nodad'; do ip address add $ip dev baton-c; done""")
    wait_for(lambda: b'state UP' in subprocess.check_output(['ip', 'link', 'show', 'baton-c']))
    faults = {
        f'pid={process.pid}': f'kill -9 {process.pid}',
        f'mount={os.getcwd()}/a b/data': "umount 'a b'",
        'ip=2001:db8::7': 'ip address delete 2001:db8::7/64 dev baton-c',
        'ip=192.0.2.7': 'ip address delete 192.0.2.7/32 dev baton-c',
        'link=192.0.2.8': 'ip link set baton-d down',
    }
    watched = [*faults, 'ip=192.0.2.8', 'pid=1', 'mount=/proc', 'unknown=1']
    for word, fault in faults.items():
        await_events(session, *watched)
        run("""ip link add baton-e up type veth peer name baton-f; ip address add 192.0.2.9/32 dev baton-e
            ip link delete baton-e; mkdir -p a; mount -t tmpfs none a; umount a""")
        run(fault)
        equal(session.receive().out, f'\n{word}'.encode())
        watched.remove(word)
    process.wait()
    gone = [word for word in faults if not word.startswith('mount=')]
    answer = session.request(words('baton:events', '\n'.join(watched + gone)))
    equal(sorted(answer.out.decode().split()), sorted(gone))
    run('ip link delete baton-c')


def test_a_wait_for_events_ends_with_its_time_an_empty_line_or_its_session(shell):
    session = connect(shell, env={'PATH': '/usr/bin'})
    answer = session.request(words('baton:events', 'pid=1'), timeout=1200)
    equal((answer.status, answer.code, answer.out), ('exited', 0, b''))
    await_events(session, 'pid=1')
    session.write(b'\n')
    equal(session.receive().out, b'')
    session.write(b'\n')  # too late
    await_events(session, 'pid=1')
    session.close()
    equal(find_waiters(), [])


def test_a_node_without_perl_has_no_events(shell):
    session = connect(shell, env={'PATH': '/run/busybox'})
    equal(session.request(words('baton:events', 'pid=1')).code, 127)


def test_only_a_past_stamp_renews_a_lease_and_not_for_an_older_grant(shell):
    session, header, grant = connect(shell), scope(), 2 * 10 ** 16
    state = Path('/run/baton-watcher') / header['scope'].split('@')[0]
    renew = lambda *numbers: session.request(words('baton:renew', *map(str, numbers)), **header)
    equal(renew(grant, 0).out, b'none')
    state.mkdir(parents=True)
    for name, value in {'grant': grant, 'share': 1, 'controller': 1}.items():
        (state / name).write_text(f'{value}\n')
    word, held, stamp, _ = renew(grant, 0).out.split()
    equal((word, int(held)), (b'armed', grant))
    for numbers in (grant - 1, int(stamp)), (grant, int(stamp) + 10 ** 6), (grant, 'x'):
        renew(*numbers)
        equal((state / 'controller').read_text(), '1\n')
    (state / 'stopping').touch()
    equal(renew(grant + 1, int(stamp)).out.split()[:2], [b'stopping', held])
    equal(int((state / 'controller').read_text()), int(stamp))


def test_the_fingerprint_shows_units_processes_and_listeners(shell):
    session, process = connect(shell, env={'PATH': f'/run/{shell}:/usr/bin'}), subprocess.Popen(['sleep', '60'])
    command = words('baton:fingerprint', f'systemd unit=a.service pid={process.pid} port=7001 ip=10.9.0.77@baton-a '
                    'ip=10.9.0.78@baton-a')
    listener = socket.socket()
    address = lambda operation: session.request(words(operation, '10.9.0.77/32', 'baton-a'), verb='address')
    assert 'systemd' not in str(session.request(command).out)
    os.makedirs('/run/systemd/units')  # While it stays empty, it would hide the start of a unit.
    assert 'systemd' not in str(session.request(command).out)
    make_unit_links()
    for change in (lambda: os.symlink('1', '/run/systemd/units/invocation:a.service'),
                   lambda: os.mkdir('/run/systemd/generator'), lambda: (process.kill(), process.wait()),
                   lambda: (listener.bind(('127.0.0.1', 7001)), listener.listen()), listener.close,
                   lambda: address('add'), lambda: address('delete')):
        wait_for(lambda: session.request(command).out == session.request(command).out)
        before = session.request(command)
        change()
        after = session.request(command)
        assert before.code == after.code == 0 and before.out != after.out, (before, after)
    os.symlink('2', '/run/systemd/units/invocation:other.service')
    equal(session.request(command).out, after.out)
    equal(session.request(words('baton:fingerprint', 'ip=::1\nlink show@lo')).code, 1)
    shutil.rmtree('/run/systemd')


def test_the_fingerprint_shows_unit_files_except_those_of_baton(shell):
    def read_after_writing(*names):
        for name in names:
            path = Path('/etc/systemd/system', name)
            path.parent.mkdir(exist_ok=True)
            path.write_text('[Unit]\n')
        os.utime('/run/systemd/units')
        return session.request(words('baton:fingerprint', 'systemd')).out

    session = connect(shell, env={'PATH': f'/run/{shell}:/usr/bin'})
    make_unit_links()
    subprocess.run(['mount', '-t', 'tmpfs', 'none', '/etc/systemd/system'], check=True)
    names = 'a.service', 'a.service.d/own.conf', 'b.target.wants/a.service'
    prints = [read_after_writing(name) for name in names]
    last = read_after_writing('b.service.d/zz-baton-permit.conf', 'b.target.wants/baton-b-shutdown.service')
    subprocess.run(['umount', '/etc/systemd/system'], check=True)
    shutil.rmtree('/run/systemd')
    equal(len(set(prints)), len(names))
    equal(last, prints[-1])


def test_the_fingerprint_of_all_units_ignores_logins(shell):
    session, prints = connect(shell, env={'PATH': f'/run/{shell}:/usr/bin'}), []
    make_unit_links()
    for unit in 'a.service', 'session-7.scope', 'docker-1.scope':
        os.symlink('1', f'/run/systemd/units/invocation:{unit}')
        prints.append(session.request(words('baton:fingerprint', 'systemd units')).out)
    shutil.rmtree('/run/systemd')
    assert prints[0] == prints[1] != prints[2], prints


def run_limited(shell, seconds, *command, **options):
    script = LIMIT + 'run_limited "$@"; code=$?; [ $code != $TIMED_OUT ] || echo timed out; exit $code'
    path = f'env PATH=/run/{shell}:/usr/bin'
    return connect(shell).request([path] + words('sh', '-c', script, 'sh', seconds, *command), **options)


def test_a_time_limit_kills_all_descendants(shell):
    for script in 'sleep 777 | cat', 'trap "" TERM; (sleep 777 &); sleep 777', 'kill -s STOP $$':
        answer = run_limited(shell, '0.3', 'sh', '-c', script)
        equal((answer.status, answer.out, answer.err), ('exited', b'timed out\n', b''))
        wait_for(lambda: not sleepers())


def test_a_time_limit_outlives_its_caller(shell):
    inner = LIMIT + 'run_limited 1 sleep 777; exit'
    equal(run_limited(shell, '0.3', 'sh', '-c', inner).out, b'timed out\n')
    wait_for(lambda: not sleepers())


def test_a_time_limit_leaves_a_punctual_program_alone(shell):
    answer = run_limited(shell, '777', 'sh', '-c', 'cat; echo "$1" >&2; exit 3', 'sh', ' $a "b', input=b'in')
    equal((answer.code, answer.out, answer.err, sleepers()), (3, b'in', b' $a "b\n', []))
    for command, code in (['no-such-program'], 127), (['sh', '-c', 'kill -9 $$'], 137), (['sh', '-c', 'exit 137'], 137):
        answer = run_limited(shell, '777', *command)
        equal((answer.code, answer.out), (code, b''))
    ignored = run_limited(shell, '777', 'grep', 'SigIgn', '/proc/self/status').out.split()[1]
    equal(int(ignored, 16) >> signal.SIGINT - 1 & 1, 0)
    daemon = run_limited(shell, '777', 'sh', '-c', 'sleep 778 >/dev/null 2>&1 & echo $!').out
    assert Path(f'/proc/{int(daemon)}/cmdline').read_text()  # That of a zombie is empty.
    os.kill(int(daemon), signal.SIGKILL)


def test_a_time_limit_that_is_no_number_passes_nothing(shell):
    equal(run_limited(shell, 'soon', 'sleep', '777').out, b'timed out\n')


def test_a_query_of_mysql_that_hangs_or_is_killed_does_not_pass(shell):
    for script, code in ('echo 1', 0), ('sleep 777 | cat', 1), ('kill -9 $$', 127):
        seconds = '0.3' if code == 1 else '30'
        equal(run_library_script(shell, write_program('mariadb', script), 'probe/mysql.sh', seconds, 'x').code, code)


def test_the_probes_of_a_share_and_a_disk_need_no_supervision(shell):
    def probe(script, *arguments, seconds='30'):
        command = words('sh', '-c', LIMIT + 'run_limited "$@"', 'run_limited', seconds, 'sh', '-c', script, 'sh', *arguments)
        answer = session.request(['env BATON_TIMEOUT_MESSAGE=it hangs'] + command)
        return answer.code, answer.err.decode()

    session = connect(shell)
    *parts, disk = ((ROOT / 'lua/scripts' / name).read_text()
                    for name in ('linux/mounts.sh', 'linux/share_users.sh', 'probe/share.sh', 'disk/write.sh'))
    share = ''.join(parts)
    for script in share, LIMIT + disk:
        equal((probe(script, '.', 'no'), os.listdir()), ((0, ''), []))
        code, error = probe(script, 'missing', 'no')
        assert code == 1 and error.startswith('missing: '), error
    equal(probe(share, '.', 'yes'), (2, '. is not mounted'))
    # Like a process that hangs in the kernel, this one survives the timeout.
    equal(probe('error=$(exec 2>&1; setsid sleep 778 & echo $! >pid)', seconds='2'), (124, 'it hangs'))
    os.kill(int(Path('pid').read_text()), signal.SIGKILL)


def test_the_probe_of_a_disk_warns_if_there_is_no_space_for_the_data(shell):
    def probe(*paths):
        answer = run_library_script(shell, '', 'disk/write.sh', '.', *paths)
        return answer.code, answer.err.decode().strip()

    data = Path('the data').absolute()
    data.mkdir()
    subprocess.check_call(['mount', '-t', 'tmpfs', '-o', 'size=2m', 'none', data])
    equal(probe('/proc', '/missing', str(data)), (0, ''))
    (data / 'filler').write_bytes(bytes(2000 << 10))
    equal(probe('/proc', '/missing', str(data)), (28, f'the disk of {data} is full, so the service may be unable to store data'))
    equal(probe(f'{data}/filler/x'), (0, 'the free space for the data of the service is unknown'))
    subprocess.check_call(['umount', data])


def run_library_script(shell, stubs, name, *arguments):
    script = LIMIT + stubs + '\n' + (ROOT / 'lua/scripts' / name).read_text()
    return connect(shell).request(words(f'/run/{shell}/sh', '-c', script, 'sh', *arguments))


def write_program(name, script):
    """Returns the shell code that puts this stand-in first in the PATH."""
    Path(name).write_text(f'#!/bin/sh\n{script}\n')
    Path(name).chmod(0o755)
    return f'PATH={Path.cwd()}:$PATH\n'


def test_the_probe_of_a_share_needs_no_error_from_close(shell):
    stubs = write_program('dd', 'case $* in *fsync*) echo "dd: IO error: $ERROR" >&2; exit 1 ;; esac')
    stubs += (ROOT / 'lua/scripts/linux/share_users.sh').read_text()
    for kind, error, code in (('nfs4', 'No space left on device', 28), ('cifs', 'Not connected', 116),
                              ('ext4', 'a local disk is not flushed', 0)):
        mount = f'export ERROR="{error}"; is_mount_point() {{ mount_type={kind}; }}'
        equal(run_library_script(shell, stubs + mount, 'probe/share.sh', os.getcwd(), 'yes').code, code)


def test_a_read_only_mount_is_not_writable_whatever_the_program_test_says(shell):
    stubs = write_program('test', 'exit 0') if shell != 'busybox' else 'PATH=/usr/bin\n'  # uutils looks only at the mode.
    script = stubs + (ROOT / 'lua/scripts/permit/common.sh').read_text() + 'is_writable "$1"'
    os.mkdir('frozen')
    subprocess.check_call(['mount', '-t', 'tmpfs', '-o', 'ro', 'none', 'frozen'])
    codes = [connect(shell).request(words(f'/run/{shell}/sh', '-c', script, 'sh', path)).code for path in ('.', 'frozen')]
    subprocess.check_call(['umount', 'frozen'])
    equal(codes, [0, 1])


def test_a_file_is_not_replaced_without_its_backup(shell):
    Path('file').write_text('old')
    Path('edited').write_text('new')
    arguments = 'file', 'edited', hashlib.sha256(b'new').hexdigest(), '', '.before', '.none'
    for stubs, code, content in ('cp() { return 1; }', 1, 'old'), ('', 0, 'new'):
        answer = run_library_script(shell, stubs, 'linux_file_edits/finish.sh', *arguments)
        equal((answer.code, Path('file').read_text()), (code, content))
    equal(sorted(os.listdir()), ['file', 'file.before'])


def test_the_permit_does_not_change_the_checksum_of_a_unit(shell):
    def report(line):
        stubs = f'cksum() {{ cat; }}; systemctl() {{ echo Type=simple; echo {line}; }}'
        return run_library_script(shell, stubs, 'readiness/software.sh', 'records').out

    equal(report('ConditionPathExists=/run/baton-permit/mail'), report(''))
    assert report('ConditionPathExists=/srv') != report('')


def test_tokens(shell):
    session, nine = connect(shell), '9 ' + 'b' * 16
    for token, code, kept in ((None, 0, '0 0'), (nine, 0, nine), (nine, 0, nine), ('9 ' + 'c' * 16, 3, nine),
                              ('7 ' + 'a' * 16, 3, nine), ('10 $(>ran)', 1, ''), (None, 0, nine)):
        answer = session.request(words(os.getcwd() + '/a/b', 'x') + ([f'token {token}'] if token else []), verb='token')
        equal((answer.code, answer.out.decode()), (code, kept))


def test_tokens_are_refused_where_another_user_could_forge_them(shell):
    session, token = connect(shell), '9 ' + 'b' * 16
    for directory, mode, owner in ('theirs', 0o755, NOBODY), ('theirs/below', 0o755, 0), ('sticky', 0o1777, 0):
        os.mkdir(directory)
        os.chmod(directory, mode)
        os.chown(directory, owner, 0)
        Path(directory, 'x').write_text(token + '\n')
        for fields in [], [f'token 1{token}']:
            answer = session.request(words(os.path.abspath(directory), 'x') + fields, verb='token')
            equal((answer.code, b'other users can change' in answer.err, os.listdir(directory)), (1, True, ['x']))


if not shutil.which('perl'):  # these three test reaper.pl and events.pl
    del test_a_start_loses_no_orphan_without_tags, test_events_name_only_what_has_gone
    del test_a_wait_for_events_ends_with_its_time_an_empty_line_or_its_session

assert os.getpid() == 1, 'run tests/node/posix'
subprocess.run(['sh', '-ec', '''mount -t tmpfs -o mode=755 none /run; mount -t tmpfs none /dev/shm
    mkdir /run/dash /run/bash /run/busybox; ln -s /bin/dash /run/dash/sh; ln -s /bin/bash /run/bash/sh
    busybox --install -s /run/busybox
    ip link set lo up; ip link add baton-a up type veth peer name baton-b'''], check=True)
# Some tests give BusyBox the programs in /usr/bin. No system combines it with uutils and sudo-rs.
has_uutils = b'uutils' in subprocess.run(['env', '--version'], capture_output=True).stdout
shells = ['dash', 'bash'] if has_uutils else ['dash', 'bash', 'busybox']
run_tests(dict(globals()), shells if 'BATON_TEST_ALL' in os.environ else ['dash'])
