#!/usr/bin/env python3
"""Appends the event to a CSV file. A hook gets the event as JSON on stdin.

    install -D log-event.py /etc/baton/hooks/completed.d/60-log-event
"""
import csv
import json
import os
import sys

LOG = "/var/lib/baton-hooks/events.csv"

event = json.load(sys.stdin)
row = [event[key] for key in ("time", "group", "event", "active_node", "why")]

if os.environ.get("BATON_TEST") == "yes":
    print(f"would append to {LOG}: {row}")
else:
    with open(LOG, "a", encoding="utf-8", newline="") as log:
        csv.writer(log).writerow(row)
