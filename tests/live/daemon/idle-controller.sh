#!/bin/bash
# An idle controller logs nothing, and leaves no file and no log line on its servers.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records
lab_guard "${LAB_QUICK[@]}"

has_settled() { lab_status 'all(.nodes[].probes[]; .resting or .status == "ok") and all(.readiness.checks[]; .since)'; }
share_probes='first(.nodes[0].probes[] | select(.name == "share")).run'
# A spare ssh connection from startup closes after a minute, so logouts are ignored. A new login would still show.
footprint() {
    local host
    lab_log
    for host in "${LAB_SERVERS[@]}"; do
        lab_on "$host" journalctl --quiet -o short-precise | grep -vE ' sudo\[|session closed|logged out|Removed session|scope: '
        lab_on "$host" sh -c 'find /run /tmp /home /var/lib/baton* -xdev -type f ! -name "seal-?" -printf "%p %s\n"' |
            grep -vE '^/run/(log/|systemd/(sessions/|users/|transient/session-))' | sort
    done
}
has_no_probe_file() { [ -z "$(lab_on server01 find "$LAB_SHARE" -name '.baton-??????')" ]; }

require "all probes and checks have run" wait_for has_settled
# This check logs in every ten minutes. It is among the first of a round.
require "the login is checked a second time" wait_for lab_status 'all(.readiness.checks[] | select(.name == "reached"); .for_ms - .age_ms > 5000)'
footprint >"$LAB_DIR/footprint"
require "the share is probed 15 more times" wait_for lab_status "$share_probes >= $(lab_status "$share_probes") + 15"
check "logs and files have not grown" diff "$LAB_DIR/footprint" <(footprint)
check "the probe leaves no file on the share" wait_for has_no_probe_file
