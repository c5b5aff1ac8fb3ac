#!/bin/bash
# On idle peers, etcd, the servers' logs and their files must not grow. etcd, set up as in the guide, must pass
# preflight, and batond must detect a full etcd although it writes nothing.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load peers
LAB_NODES=(server01 server02)
# shellcheck disable=SC2034  # read by the lab
PEERS_ETCD_OPTIONS=(ETCD_QUOTA_BACKEND_BYTES=400000)
lab_up records
peers_guard "${LAB_QUICK[@]}"

has_settled() { lab_status 'all(.nodes[].probes[]; .resting or .status == "ok") and all(.readiness.checks[]; .since)'; }
# The journal's size depends on its retention; tests/unit/live/journal/test_journal.c tests that limit.
footprint() {
    local host
    peers_etcdctl server03 endpoint status --write-out=json | jq '.[0].Status.header.revision'
    for host in "${LAB_NODES[@]}"; do
        lab_on "$host" journalctl --quiet --lines=1 -o short-precise
        lab_on "$host" find /run /tmp /var/lib/baton -xdev -type f ! -name 'journal.db*' ! -path '/run/log/*' -printf '%p %s\n' | sort
    done
}
preflight_reports() { # CHECK OUTCOME
    lab_baton preflight --json | jq -e ".groups[0].checks[] | select(.name == \"$1\") | debug | .outcome == \"$2\""
}
fill_etcd() { not peers_etcdctl server03 put /junk "$(printf '%060000d' 0)"; }

require "all probes and checks have run on server01" wait_for 90 has_settled
LAB_AT=server02 require "... and on server02" wait_for 90 has_settled
footprint >"$LAB_DIR/footprint"
renewals=$(lab_status .peers.lease.renewals)
require "the lease is renewed ten more times" wait_for 60 lab_status ".peers.lease.renewals >= $renewals + 10"
check "nothing has grown" diff "$LAB_DIR/footprint" <(footprint)
check "batond's etcd checks pass" lab_status '[.readiness.checks[] | select(.name | startswith("etcd-")).outcome] == ["ok", "ok", "ok"]'

require "another client fills etcd" wait_for 60 fill_etcd
check "preflight reports the alarm" preflight_reports etcd-space fail
check "batond notices that it can't write" wait_for 30 lab_status .peers.lease.refusal
