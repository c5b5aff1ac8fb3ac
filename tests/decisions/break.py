"""Can the checks fail? Each rule of the model is taken away, and something must be found."""
import sys
from cases import CASES, play
from explore import RUNS, run

RULES = {
    "no_last_moment": "an order may be carried out after it was given up",
    "look_is_enough": "after a start without a good end, a look that sees nothing counts as stopped",
    "silent_is_dead": "a server that can't be seen counts as out",
    "forgets_target": "the target of a move is chosen anew after the stop",
    "never_in_place": "an owner that can't be stopped is asked to stop again and again",
    "max_moves":      "after two moves there is no other, whoever serves",
    "no_damping":     "a serving owner is left as often as there is a reason",
    "pause_at_once":  "a pause begins in the middle of a planned move",
    "probe_is_right": "where no client is answered the next server is tried, though it was the same there",
    "repair_is_no_start": "after a repair without a good end, a look that sees nothing counts as stopped",
    "hung_serves":    "a service that hangs serves badly, as one whose share is away",
    "pause_forgets":  "after a pause nobody counts as out who can't be seen",
    "waits_for_the_dead": "an order to a server that died is waited for, though a fence could end it",
    "fence_off":      "a fence leaves the power off",
}


def found(**bug):
    for case in CASES:
        if not play(*case, report=False, **bug):
            return "case \"%s\"" % case[0]
    return run(RUNS, report=False, more=-1, **bug) or run(RUNS, report=False, **bug)


if __name__ == "__main__":
    bad = 0
    for name, words in RULES.items():
        what = found(**{name: True})
        bad += what is None
        print("%s  %s → %s" % ("ok    " if what else "FAILED", words, what or "nothing is found"), flush=True)
    sys.exit(bad > 0)
