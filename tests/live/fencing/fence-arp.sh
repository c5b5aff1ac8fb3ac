#!/bin/bash
# Tests <fence kind="arp"/> with a group that has only an address, for a service that runs on both servers.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up mail
lab_configure() {
    lab_group_xml "$@" | sed 's/postfix-floating-ip.lua/default.lua/; /<share /d' | lab_configure_groups
}
preflight_reports() { lab_baton preflight --json --config "$LAB_DIR/controller/baton.xml" | grep -F "$1"; }
service_start server02
lab_guard "${LAB_QUICK[@]}" fence=arp
check "preflight finds that the standby gets ARP replies for the address" preflight_reports "the active node replies"

lab_power_off server01
require "a dead server is replaced" wait_for lab_is_active server02
check "... because its address gets no ARP reply" lab_log_has "got no ARP or NDP reply for the addresses for 3 s"
lab_boot server01
service_start server01
require "server01 is a standby after its boot" wait_for lab_all_well server02

# With this fence an unplugged server may keep the address, so exempt this phase from the split-brain check.
lab_event by-hand server01
lab_cut server02
require "an unplugged server is replaced" wait_for lab_is_active server01
lab_event by-hand-end server01
check "... and still has the address" lab_has_address server02
lab_reconnect
check "the duplicate is removed when the cable is back" wait_for not lab_has_address server02
require "... and the active node serves" wait_for lab_all_well server01

lab_cut server01 controller
require "the fence fails for a server that only the controller can't reach" \
    wait_for lab_log_has "no fence worked.*server02 reports that .* answers for $LAB_FLOATING"
check "... and keeps the address" lab_served_by server01
check "... and the standby does not add it" not lab_has_address server02
lab_reconnect
check "all is well when the link is back" wait_for lab_all_well server01
