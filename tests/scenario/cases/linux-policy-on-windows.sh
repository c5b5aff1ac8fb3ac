#!/bin/bash
# Windows has neither systemctl nor ip. policy check must fail for a systemd unit on Windows nodes.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure_database
check_policy || exit 2
configure_database windows
! check_policy >output 2>&1 || fail "policy check accepts the policy"
grep "runs only on linux" output || fail "policy check gives another reason: $(cat output)"
