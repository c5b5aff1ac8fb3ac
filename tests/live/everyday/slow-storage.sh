#!/bin/bash
# Writes to the active node's disk and share are slow, as during a backup. A wrapper of dd delays those of the probes.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
lab_guard fence=hook

write_dd() { # COMMANDS
    printf '#!/bin/sh\n%s\nexec /usr/bin/dd "$@"\n' "$1" | lab_write server01 /usr/local/bin/dd 755
}
warns_of() { lab_status "any(.problems[]; .code == \"probe-warning\" and (.cause | test(\"probe $1 warns.*slow\")))"; }
has_no_outage() { lab_baton history --incidents --json | jq -e 'all(.incidents[]; .outage_ms == 0)'; }
check_warns() { lab_baton check; [ $? = 1 ]; }

write_dd 'sleep 15'
check "the status names the slow disk" wait_for warns_of disk
check "... and the slow share" wait_for warns_of share
check "baton check warns" check_warns
check "the service stays" not wait_for 45 not has_not_intervened
write_dd :
check "the warnings end" wait_for lab_status 'all(.problems[]; .severity == "advice")'
check "the history has no outage" has_no_outage

lab_event asked
write_dd 'case $* in *fsync*) echo "dd: Input/output error" >&2 && exit 1 ;; esac'
check "an error of the disk moves the service" wait_for lab_is_active server02
