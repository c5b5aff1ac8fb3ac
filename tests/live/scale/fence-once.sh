#!/bin/bash
# A server with many groups is fenced once for all of them, and stays off if any of their services would start at boot.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
# shellcheck source=tests/lab/groups
. "$LAB_HERE/groups"
lab_enter systemd "$@"
lab_up records
lab_each groups_install && lab_serve_on server01 || lab_broken "can't install the services"
groups_make_fence
# The first level is a power switch that does not answer. Groups that tried it one by one would need 12 times 10 s.
printf '#!/bin/sh\n[ ! -e %s/dead ] || exec sleep 60\n' "$LAB_DIR" >"$LAB_DIR/fence_dead" && chmod 755 "$LAB_DIR/fence_dead"
dead=${GROUPS_FENCE/fence_lab\"/fence_dead\" timeout=\"10\"}
{ LAB_GROUP_XML='<readiness enabled="no"/>' lab_group_xml && groups_xml 1 12 "$dead$GROUPS_FENCE"; } | lab_configure_groups
count_power() { diff <(grep -cx "$1" "$LAB_DIR/power") <(echo "$2"); }
status_has() { lab_baton status --json | grep -oF "$1"; }
# With a read-only /etc and /usr/local, server02 gets no permanent drop-in.
lab_on server02 sh -ec 'systemctl --quiet enable records; mount --bind -o ro /etc/systemd/system /etc/systemd/system
    mount --bind -o ro /usr/local /usr/local'
lab_start_batond
require "all groups run on server01" wait_for groups_are server01 Active
require "Baton knows what starts at boot" wait_for not status_has "not known yet whether a resource starts"
# A group without a fence shows that nowhere.
knows_both() {
    sqlite3 -readonly "$LAB_DIR/controller/state/journal.db" "SELECT text FROM start_record WHERE grp = 'mail'" |
        base64 -d | LUA_PATH="$LAB_ROOT/lua/util/?.lua" lua5.4 -e 'local power = require("serial").decode(io.read "a").power
            assert(power.server01.autostart == false and power.server02.autostart)'
}
require "... also for the group without a fence" wait_for knows_both

: >"$LAB_DIR/dead"
lab_cut server01
require "all groups move, also the one without a fence" wait_for groups_are server02 Active
check "server01 was switched off once" count_power "off server01" 1
check "the other groups name the fence" lab_log_has "group=mail .*fenced for the group g"
require "server01 is switched on again, once" wait_for count_power "on server01" 1
lab_reconnect
lab_boot server01
require "... and is a standby" wait_for groups_are server01 Standby

lab_cut server02
require "all groups move back" wait_for groups_are server01 Active
check "the log says why server02 stays off" wait_for lab_log_has "it stays off: group mail: records.service would start"
check "server02 stays off" count_power "on server02" 0
