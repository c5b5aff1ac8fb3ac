"""Tests the checks themselves: removes each rule of the model in turn, and requires that a check fails."""
import sys
from cases import CASES, play
from explore import RUNS, run

RULES = {
    "no_last_moment": "an operation may be executed after its deadline",
    "look_is_enough": "after an unfinished start, a status check that finds nothing counts as stopped",
    "silent_is_dead": "an unreachable server counts as clear",
    "forgets_target": "the target of a move is chosen anew after the stop",
    "never_in_place": "an owner that can't be stopped is asked to stop again and again",
    "max_moves":      "after two moves there is no other, whoever serves",
    "no_damping":     "a serving owner is left as often as there is a reason",
    "pause_at_once":  "a pause begins in the middle of a planned move",
    "probe_is_right": "if no client gets a response the next server is tried, although it had the same fault",
    "repair_is_no_start": "after an unfinished repair, a status check that finds nothing counts as stopped",
    "hung_serves":    "a hung service counts as merely unhealthy, like one without its share",
    "pause_forgets":  "after a pause no unreachable server counts as clear",
    "waits_for_the_dead": "an operation on a dead server is waited for, although a fence could end it",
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
