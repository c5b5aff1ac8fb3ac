#!/bin/bash
# Windows has neither systemctl nor ip. policy check must fail for a systemd unit on Windows nodes.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
configure_database
check_policy || exit 2
configure_database windows
! check_policy || fail "policy check accepts the policy"
