#!/bin/bash
# A group is removed from conf.d while batond is down, and later Baton itself is removed. No start bar is left.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
config=$LAB_DIR/controller
lab_configure_groups <<END
<group name="other"><resources><address ip="$LAB_NET.101/24" interface="$LAB_INTERFACE"/></resources>
  <node name="a" address="$LAB_NET.18"><ssh/></node></group>
END
add_group() {
    lab_group_xml | sed 's,="id",="../id",; s,="known_,="../known_,' | install -D -m 644 /dev/stdin "$config/conf.d/mail.xml"
    require "batond starts with the group" lab_start_batond
    require "the standby gets the start bar" eval 'settles_on server01 && wait_for 20 is_barred server02'
    lab_stop_batond
}

add_group
rm "$config/conf.d/mail.xml"
LAB_GROUP=other require "batond starts without the group" lab_start_batond
check "the log says so" wait_for 30 lab_log_has 'server02 is released'
check "the standby of a removed group is released" not is_barred server02
lab_stop_batond

add_group
check "batond --release ends" lab_on controller "$LAB_BUILD/core/programs/batond/batond" --config "$config/baton.xml" --release
check "it warns of a node that does not answer" output_has 'a does not answer'
check "it has released the standby" not is_barred server02
