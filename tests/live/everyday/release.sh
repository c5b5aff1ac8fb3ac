#!/bin/bash
# Each way to leave Baton, with a running, paused or stopped group, takes its files off the nodes.
# shellcheck disable=SC2016,SC2317  # scripts for the servers; functions for the lab
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
config=$LAB_DIR/controller
lab_configure_groups <<END
<group name="other"><resources><address ip="$LAB_NET.101/24" interface="$LAB_INTERFACE"/></resources>
  <node name="a" address="$LAB_NET.18"><ssh/></node></group>
END
has_drop_in() { on "$1" 'systemctl show -p DropInPaths records | grep baton'; }
is_clean() { on "$1" '! find /etc/systemd /run/systemd/system /usr/local /var/lib/baton-* /run/baton-permit \
    ! -type d -path "*baton*" | grep .' && not has_drop_in "$1"; }
cleaned_at() { on "$1" 'date -r /usr/local/sbin +%s%N'; }
are_clean() { is_clean server01 && is_clean server02; }
is_handed_back() {
    are_clean && on server01 'systemctl is-enabled records' && on server02 '! systemctl is-enabled records' &&
        [ "$(on server01 'systemctl show -p InvocationID records')" = "$instance" ] && lab_served_by server01
}
add_group() {
    lab_group_xml | sed 's,="id",="../id",; s,="known_,="../known_,' | install -D -m 644 /dev/stdin "$config/conf.d/mail.xml"
    require "batond starts with the group" lab_start_batond
    require "the nodes get their files" eval 'settles_on server01 && wait_for has_drop_in server02'
    instance=$(on server01 'systemctl show -p InvocationID records')
}

add_group
lab_stop_batond
rm "$config/conf.d/mail.xml"
LAB_GROUP=other require "batond starts without the running group" lab_start_batond
require "it releases the nodes" wait_for lab_log_has 'ready: 1 group'
check "the standby is released first" test "$(cleaned_at server02)" -lt "$(cleaned_at server01)"
check "the service runs on, and starts at boot on its owner" is_handed_back
lab_stop_batond

add_group
require "the group is paused" lab_baton pause mail
mv "$config/conf.d/mail.xml" "$config/"
check "a reload without the group is refused" not lab_baton reload
mv "$config/mail.xml" "$config/conf.d/"
check "baton remove" lab_baton remove mail --yes --config "$config/baton.xml"
check "the service runs on, and starts at boot on its owner" is_handed_back
lab_stop_batond

add_group
lab_event asked
require "the group is stopped" lab_baton stop mail
check "that is no pause" lab_status '.wanted == "stopped" and (.paused | not)'
lab_stop_batond
check "batond --release ends" lab_on controller "$LAB_BUILD/core/programs/batond/batond" --config "$config/baton.xml" --release
check "it names the command for a node that does not answer" output_has 'baton-node remove other'
check "no file is left" are_clean
check "the service can be started" on server01 'systemctl start records; systemctl is-active records'
on server01 "ip address add $LAB_FLOATING/24 dev $LAB_INTERFACE"
