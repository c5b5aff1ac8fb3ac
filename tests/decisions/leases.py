"""Checks the decision table in peer mode, in which ownership is a lease in a key-value store.

Each peer checks only its own server and the store, and acts only on its own server. It relies on the lease for the
others: a peer that can't renew its lease stops before the lease expires. `hidden`, `more` and `fence` never occur."""
import sys
from table import BIT, LEASE_ROWS, ROWS, matches
from model import EVER, NOBODY, BACKOFFS
from explore import distances, path, BOUND

OFF, CUT, REFUSE, RUN, LEASE, FAILS, REST, PER = range(8)
KEY, TTL, FREE, WANTED, PAUSED, GIVEN, BUDGET = range(7)
STORE_TTL, OWN_TTL = 4, 3     # the local deadline comes first; the difference covers the stop and a margin


class Leases:
    def __init__(self, n, own_ttl=OWN_TTL):
        self.n, self.g, self.rows, self.own = n, n * PER, ROWS, own_ttl
        self.used = set()

    def start(self, budget, first=False):
        """`first`: server2 runs already, and nobody ever had a lease."""
        s = [0] * (self.n * PER) + [NOBODY if first else 0, 0 if first else STORE_TTL, 0, NOBODY, 0, 0, budget]
        s[RUN + PER * first], s[LEASE] = 2, 0 if first else self.own
        return tuple(s)

    def choose(self, s, me, reach):
        """Returns the server that should serve, as seen by the owner, or by the peer whose turn it is to take a free lease."""
        g, o = self.g, me * PER
        if not reach:
            return me if s[o + LEASE] and not s[o + REST] else NOBODY
        alive = [i for i in range(self.n) if not s[i * PER + OFF] and not s[i * PER + CUT] and not s[i * PER + REST]]
        if s[g + KEY] == NOBODY:
            return me if me in alive and s[g + FREE] > alive.index(me) else NOBODY
        if s[g + WANTED] in alive:
            return s[g + WANTED]
        if s[o + RUN] == 2:
            return me
        order = sorted(alive, key=lambda i: (s[i * PER + FAILS], i != me, i))
        return order[0] if order else NOBODY

    def facts(self, s, me, reach):
        g, o = self.g, me * PER
        mine, key = s[o + LEASE] > 0, s[g + KEY]
        best = self.choose(s, me, reach) if mine or reach and key == NOBODY else NOBODY
        if mine:
            state = ("clear", "partial", "serves")[s[o + RUN]]
        else:      # another owner's own peer handles it; without the store the owner is unknown
            state = "unseen" if not reach else "clear" if key == NOBODY else "serves"
        other = not mine and s[o + RUN] > 0
        reported = state == "clear" and not mine and any(   # each peer publishes its status in the store
            s[i * PER + RUN] and not s[i * PER + CUT] for i in range(self.n))
        f = BIT[state] | BIT["other"] * (other or reported) | BIT["ready"] * (best != NOBODY) | BIT["away"] * (mine and best not in (NOBODY, me))
        f |= BIT["lease-free"] * (mine and reach and key == NOBODY)
        f |= BIT["lease-unused"] * bool(reach and key == me and s[g + GIVEN] and not s[o + RUN])
        if s[g + PAUSED] and not other:     # a pause does not lengthen a lease
            f |= BIT["paused"]
        return f, best

    def baton(self, s, me):
        g, o = self.g, me * PER
        reach = not s[o + CUT]
        if reach and s[g + KEY] == me:
            s[g + TTL], s[o + LEASE] = STORE_TTL, 0 if s[g + GIVEN] else self.own
        elif s[o + LEASE]:                   # FREE below 0: the others have promised not to take over
            s[o + LEASE] = 0 if reach and s[g + FREE] >= 0 else s[o + LEASE] - 1
        f, best = self.facts(s, me, reach)
        row = matches(self.rows, f)[0]
        self.used.add(row[0])
        do = row[3]
        if do == "adopt" and not s[o + RUN]:
            return None                      # the peer on that server adopts it
        if do == "release":
            s[g + KEY], s[g + GIVEN] = NOBODY, 0
        elif do == "stop":                   # a peer only ever stops its own server
            s[o + RUN] = 0
        elif do == "adopt" or do == "start" and best != me or do == "start" and not s[o + LEASE]:
            if reach:                        # one transaction, which fails if another peer was first
                s[g + KEY], s[g + TTL], s[o + LEASE] = (me if do == "adopt" else best), STORE_TTL, 0
                if s[g + KEY] == me:
                    s[o + LEASE] = self.own
                if s[g + WANTED] == s[g + KEY]:
                    s[g + WANTED] = NOBODY
        elif do == "start":
            s[o + RUN] = 1 if s[o + REFUSE] else 2
            s[o + FAILS] = min(s[o + FAILS] + 1, len(BACKOFFS) - 1) if s[o + REFUSE] else 0
            s[o + REST] = BACKOFFS[s[o + FAILS]] + 1 if s[o + REFUSE] else 0
            if any(s[i * PER + RUN] for i in range(self.n) if i != me):
                return "server%d is started while resources run elsewhere" % (me + 1)
        return None

    def tick(self, state, event=None):
        s, g, broken = list(state), self.g, None
        if event:
            s[g + BUDGET] -= 1
            event[1](s)
        if s[g + KEY] != NOBODY:
            s[g + TTL] -= 1
            if s[g + TTL] == 0:
                s[g + KEY], s[g + GIVEN] = NOBODY, 0
        s[g + FREE] = min(s[g + FREE] + 1, self.n) if s[g + KEY] == NOBODY else 0
        for i in range(self.n):
            if not s[i * PER + OFF]:
                broken = self.baton(s, i) or broken
            for k in (OFF, CUT, REFUSE, REST):
                if 0 < s[i * PER + k] < EVER:
                    s[i * PER + k] -= 1
        return tuple(s), broken, 0, NOBODY

    def events(self):
        g, out = self.g, []

        def put(*pairs):
            def change(s):
                for k, v in pairs:
                    s[k] = v
            return change
        for i in range(self.n):
            o, w = i * PER, "server%d " % (i + 1)
            for t in (2, 6, EVER):
                out.append((w + "does not reach the store for %d ticks" % t, put((o + CUT, t)), lambda s, o=o: not s[o + CUT]))
                out.append((w + "loses power for %d ticks" % t, put((o + OFF, t), (o + RUN, 0), (o + LEASE, 0)), lambda s, o=o: not s[o + OFF]))
            out.append((w + "'s service dies", put((o + RUN, 1)), lambda s, o=o: s[o + RUN] == 2))
            out.append((w + "can't start it any more", put((o + REFUSE, EVER)), lambda s, o=o: not s[o + REFUSE]))
            out.append(("the operator moves it to " + w, put((g + WANTED, i)), lambda s, i=i: s[g + KEY] not in (i, NOBODY)))
            owns = lambda s, i=i, o=o: s[g + KEY] == i and s[o + LEASE]
            out.append((w + "loses its key, and the others agree to wait", put((g + KEY, NOBODY), (g + FREE, -STORE_TTL)), owns))
            out.append((w + "has stopped, and its request to pass the key is lost", put((g + GIVEN, 1), (o + LEASE, 0), (o + RUN, 0)), owns))
        out.append(("the store is away for 6 ticks", put(*[(i * PER + CUT, 6) for i in range(self.n)]), lambda s: True))
        out.append(("the operator pauses", put((g + PAUSED, 1)), lambda s: not s[g + PAUSED]))
        out.append(("the operator resumes", put((g + PAUSED, 0)), lambda s: s[g + PAUSED]))
        return out

    def possible(self, s):
        return not s[self.g + PAUSED] and any(
            s[i * PER + OFF] < EVER and s[i * PER + CUT] < EVER and s[i * PER + REFUSE] < EVER for i in range(self.n))


def explore(w, budget, first=False):
    events, first = w.events(), w.start(budget, first)
    number, states, parent, calm, i = {first: 0}, [first], [None], [], 0
    while i < len(states):
        s = states[i]
        for e in [None] + [e for e in events if s[w.g + BUDGET] and e[2](s)]:
            t, broken, _, _ = w.tick(s, e)
            if broken:
                return len(states), "TWO: " + broken, path(parent, i) + [e]
            if t not in number:
                number[t] = len(states)
                states.append(t)
                parent.append((i, e))
            if e is None:
                calm.append(number[t])
        i += 1
    served = [any(s[i * PER + RUN] == 2 for i in range(w.n)) for s in states]
    for a, gap in enumerate(distances(calm, served)):
        if gap > BOUND and w.possible(states[a]):
            return len(states), "NONE: nobody serves, though somebody could", path(parent, a)
    return len(states), None, []


if __name__ == "__main__":
    bad = 0
    for n, budget, first in ((2, 3, False), (3, 2, False), (2, 2, True), (3, 2, True)):
        w = Leases(n)
        count, what, steps = explore(w, budget, first)
        print("%d servers, %d events%s: %7d states, %s; rows used: %s" % (
            n, budget, ", first start" if first else "", count, what or "holds", " ".join(map(str, sorted(w.used)))))
        for t, e in enumerate(steps):
            print("    %3d  %s" % (t, e[0] if e else ""))
        bad += what is not None or not LEASE_ROWS <= w.used
    print("broken on purpose, the local deadline is not before the store's → %s" % explore(Leases(2, own_ttl=STORE_TTL + 1), 2)[1])
    sys.exit(bad)
