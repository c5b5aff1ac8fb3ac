"""Runs named incidents against the decision table: python3 cases.py. Each names the server that must serve at the end,
and the maximum outage in ticks. A tick is one interval of the status check: a few seconds."""
from model import World, NOBODY, EVER, PER, RUN, ILL

CASES = [  # name; servers, fence, failback, cold; events by tick; final server, maximum outage
    ("start-up, no record, nobody serves", (2, 0, 0, 1), [], 1, 3),
    ("start-up, no record, server2 serves", (2, 0, 0, 1), [(0, "by hand on server2")], 2, 1),
    ("restart with a record", (2, 0, 0, 0), [(3, "controller is restarted")], 1, 0),
    ("start-up, two run, the record names server1", (2, 0, 0, 0), [(3, "controller is restarted"), (4, "by hand on server2")], 1, 0),
    ("restart in the middle of a move", (2, 0, 0, 0), [(3, "moves it to server2"), (4, "controller is restarted")], 2, 4),
    ("the service dies, the standby is well", (2, 0, 0, 0), [(3, "server1 's service dies")], 2, 2),
    ("it can't be started on server1 any more, failback on", (2, 0, 1, 0), [(3, "server1 's service dies, and can't be started there any more")], 2, 14),
    ("what all need is away for 3 ticks", (2, 0, 0, 0), [(3, "what all need is away")], None, 8),
    ("it is slow everywhere", (2, 0, 0, 0), [(3, "slow everywhere")], 1, 0),
    ("server1 serves badly", (2, 0, 0, 0), [(3, "server1 serves badly")], 2, 1),
    ("server1 loses power, fence", (2, 1, 0, 0), [(3, "server1 loses power for ever")], 2, 4),
    ("server1 loses power, no fence: a person", (2, 0, 0, 0), [(3, "server1 loses power for ever"), (12, "confirms server1 out")], 2, 12),
    ("server1 can't be reached for a moment, fence", (2, 1, 0, 0), [(3, "server1 can't be reached for 1 tick")], 1, 0),
    ("a planned move; server1 stops only in part", (2, 0, 0, 0), [(3, "server1 stops it only in part"), (4, "moves it to server2")], 1, 2),
    ("a planned move; server1 does not stop", (2, 0, 0, 0), [(3, "server1 can't stop it any more"), (4, "moves it to server2")], 1, 0),
    ("a planned move; it does not start on server2", (2, 0, 0, 0), [(3, "server2 can't start it any more"), (4, "moves it to server2")], 1, 4),
    ("… four times", (2, 0, 0, 0), [(3, "server2 can't start it any more")] + [(t, "moves it to server2") for t in (4, 14, 24, 34)], 1, 16),
    ("server2 in maintenance, server1's service dies", (2, 0, 0, 0), [(3, "server2 goes to maintenance"), (5, "server1 's service dies")], 1, 3),
    ("server1 goes to maintenance", (2, 0, 0, 0), [(3, "server1 goes to maintenance")], 2, 1),
    ("… and server2 can't be reached in that moment", (2, 0, 0, 0), [(3, "server1 goes to maintenance"), (4, "server2 can't be reached any more")], 1, 3),
    ("paused, moved by hand, resumed", (2, 0, 0, 0), [(3, "operator pauses"), (5, "moves it by hand to server2"), (8, "resumes")], 2, 0),
    ("… and server1 can't be seen any more", (2, 0, 0, 0), [(3, "operator pauses"), (4, "moves it by hand to server2"), (5, "server1 loses power for ever"), (8, "resumes")], 2, 0),
    ("paused in the middle of a move", (2, 0, 0, 0), [(3, "moves it to server2"), (4, "operator pauses")], 2, 1),
    ("paused in the middle of a failover", (2, 0, 0, 0), [(3, "server1 's service dies, and can't be started there any more"), (5, "operator pauses")], 2, 2),
    ("server2 is off after a pause, server1's service dies", (2, 0, 0, 0), [(3, "operator pauses"), (5, "server2 loses power for ever"), (8, "resumes"), (20, "server1 's service dies")], 1, 2),
    ("the service hangs", (2, 0, 0, 0), [(3, "server1 's service hangs")], 1, 1),
    ("… again and again", (2, 0, 0, 0), [(3, "server1 's service hangs"), (7, "server1 's service hangs"), (12, "server2 's service hangs")], None, 8),
    ("… and there is no other server", (2, 0, 0, 0), [(3, "server2 loses power for ever"), (5, "server1 's service hangs")], 1, 1),
    ("no answer comes to the controller from any server", (2, 0, 0, 0), [(3, "no answer comes here")], None, 1),
    ("a repair that goes on unseen", (2, 0, 0, 0), [(3, "server1 needs 4 ticks"), (4, "server1 serves badly")], None, 6),
    ("server2 dies in the middle of a long start, fence", (2, 1, 0, 0), [(3, "server1 's service dies"), (5, "the next operation takes long"), (7, "server2 loses power for ever")], 1, 8),
    ("somebody starts a second one", (2, 0, 0, 0), [(3, "by hand on server2")], 1, 0),
    ("the start operation is late", (2, 0, 0, 0), [(3, "next operation is on its way"), (4, "server1 's service dies")], 2, 8),
    ("slow start on server2", (2, 0, 0, 0), [(3, "server2 needs 4 ticks"), (4, "server1 's service dies")], None, 8),
]
KINDS = "crash die refuse slow cut keep late restart shared operator pause hand ill hang long blind nofence".split()


def play(name, setting, script, end, most, report=True, **bugs):
    n, fence, failback, cold = setting
    w = World(n, bool(fence), bool(failback), **bugs)
    events, s, outage, rows, broken = w.events(KINDS), w.start(99, bool(cold)), 0, [], None
    for t in range(80):
        e = None
        for at, what in script:
            if at == t:
                e = next(x for x in events if what in x[0])
                assert e[2](s) or not report, (name, what)
        s, wrong, row, who = w.tick(s, e)
        broken = broken or wrong
        outage += not w.served(s)
        if not rows or rows[-1] != row:
            rows.append(row)
    runs = [i + 1 for i in range(n) if s[i * PER + RUN]]
    good = not broken and outage <= most and len(runs) == 1 and (end is None or runs == [end])
    if report:
        print("%s  %-56s server%s serves, outage %2d ticks, rows %s" % (
            "ok    " if good else "FAILED", name, runs, outage, " ".join(map(str, rows[:14])) + (" …" if len(rows) > 14 else "")))
    return good


if __name__ == "__main__":
    import sys
    sys.exit(0 if all([play(*c) for c in CASES]) else 1)
