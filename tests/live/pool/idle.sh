#!/bin/bash
# In an idle pool, etcd, the servers' logs and their files must not grow. etcd must pass the readiness checks.
# The test needs a quiet machine: when requests have to wait, batond opens a further session, which the server logs.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load pool
lab_up records
pool_guard "${LAB_QUICK[@]}"

has_settled() { lab_status 'all(.nodes[].probes[]; .resting or .status == "ok") and all(.readiness.checks[]; .since)'; }
# The journal's size depends on its retention; tests/unit/live/journal/test_journal.c tests that limit.
footprint() {
    local host
    pool_etcdctl server03 endpoint status --write-out=json | jq '.[0].Status.header.revision'
    for host in "${LAB_NODES[@]}"; do
        lab_on "$host" journalctl --quiet --lines=1 -o short-precise
        lab_on "$host" find /run /tmp /var/lib/baton -xdev -type f ! -name 'journal.db*' ! -name 'seal-?' \
            ! -path '/run/log/*' -printf '%p %s\n' | sort
    done
}

# A status request on a spare member writes to etcd, so the lab must not poll there.
rm "$LAB_DIR"/server0[12]/runs-batond
require "the third machine runs the group" wait_for lab_status '.controller == "server03"'
require "all probes and checks have run" wait_for has_settled
footprint >"$LAB_DIR/footprint"
sleep 20 # ten renewals of each lease
check "nothing has grown" diff "$LAB_DIR/footprint" <(footprint)
check "batond's etcd checks pass" lab_status '[.readiness.checks[] | select(.name | startswith("etcd-")).outcome] == ["ok", "ok", "ok"]'
