"""The table of decisions as `baton fsm --decisions --json` has it; $BATON says where that program is."""
import json
import os
import subprocess

SAID = json.loads(subprocess.run(
    [os.environ.get("BATON", "baton"), "fsm", "--decisions", "--json"], stdout=subprocess.PIPE, check=True).stdout)
BIT = {fact["name"]: 1 << i for i, fact in enumerate(SAID["facts"])}


def bits(names):
    return sum(BIT[name] for name in names)


ROWS = [(row["id"], bits(row["needs"]), bits(row["bars"]), row["operation"], row.get("server", ""), row["why"])
        for row in SAID["rows"]]


def matches(rows, facts):
    return [row for row in rows if facts & row[1] == row[1] and not facts & row[2]]
