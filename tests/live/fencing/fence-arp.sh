#!/bin/bash
# <fence kind="arp"/>: a group of one address in front of a service that runs on both servers.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up mail
lab_configure() {
    lab_group_xml "$@" | sed 's/postfix-floating-ip.lua/default.lua/; /<share /d' | lab_configure_groups
}
preflight_says() { lab_baton preflight --json --config "$LAB_DIR/controller/baton.xml" | grep -F "$1"; }
service_start server02
lab_guard "${LAB_QUICK[@]}" fence=arp
check "preflight finds that the standby hears the address" preflight_says "it hears the active node"

lab_power_off server01
require "a dead server is replaced" wait_for 60 lab_is_active server02
check "... because its address is silent" lab_log_has "has heard no answer for the addresses for 3 s"
lab_boot server01
service_start server01
require "it is a standby after its boot" wait_for 60 lab_all_well server02

# This fence allows that a server which is unplugged keeps the address.
lab_event by-hand server01
lab_cut server02
require "an unplugged server is replaced" wait_for 60 lab_is_active server01
lab_event by-hand-end server01
check "... and still has the address" lab_has_address server02
lab_reconnect
check "the duplicate is removed when the cable is back" wait_for 30 not lab_has_address server02
require "... and the active node serves" wait_for 60 lab_all_well server01

lab_cut server01 controller
require "a server that only the controller has lost is heard" wait_for 60 lab_log_has "no fence worked.*server02 hears"
check "... and keeps the address" lab_served_by server01
check "... alone" not lab_has_address server02
lab_reconnect
check "all is well when the link is back" wait_for 60 lab_all_well server01
