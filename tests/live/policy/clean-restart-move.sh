#!/bin/bash
# A probe of the node fails. The policy's repairs run in their order, and the restart restarts the service.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
use_own_policy <<'END'
    probes = { space = probe.exec { command = "test ! -e /var/log/full" } },
    remediation = {
        { name = "clean up", attempts = 1, within = 3600, run = function(node) return node:exec { command = "true" } end },
    },
END
lab_guard fence=hook every=1
lab_on server01 touch /var/log/full
check "server02 takes over in the end" wait_for lab_is_active server02
check "after a clean-up and a restart" grep -qz 'clean up.*restart in place.*start records.service on server01.*failover' <(lab_log controller)
