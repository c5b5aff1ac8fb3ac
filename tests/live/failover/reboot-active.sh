#!/bin/bash
# The active node of a group without a fence is rebooted with systemctl, as after an update. The service must stop
# cleanly, and the standby must take over without operator action before the old server is back.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter kernel "$@"
lab_up records
lab_guard "${LAB_SLOW_GUEST[@]}"
require "the client writes" wait_for lab_client_writes
# The first status check installs the shutdown unit, which takes seconds in a guest.
require "server01 has its shutdown unit" wait_for lab_on server01 systemctl is-active baton-mail-shutdown

# A guest boots in seconds but a real server takes minutes, so server01 stays cut off until the end of the test.
has_shut_down() { grep -q ' off server01$' "$LAB_DIR/evidence/events"; }
lab_on server01 systemctl reboot
require "server01 shuts down" wait_for has_shut_down
lab_cut server01
require "server02 takes over while server01 is away" wait_for lab_is_active server02
check "the client writes" wait_for lab_client_writes

lab_reconnect
check "server01 comes back as a standby" wait_for 240 lab_all_well server02
