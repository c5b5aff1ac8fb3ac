#!/bin/bash
# Groups on the same servers share their probes and status requests, and each still sees its own faults.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
# shellcheck source=tests/lab/groups
. "$LAB_HERE/groups"
lab_enter systemd "$@"
lab_up records
lab_each groups_install && lab_serve_on server01 || lab_broken "can't install the services"
# The disk and share probes run under `setsid`, and a full status check calls `systemctl show`.
for program in setsid systemctl; do
    lab_write server02 /usr/local/bin/$program 755 <<END
#!/bin/sh
for last; do case \$last in show | /var/tmp | $LAB_SHARE) echo "\$last" >>/tmp/calls ;; esac; done
[ ! -e "/tmp/hangs-\$last" ] || exec sleep 3600
exec /usr/bin/$program "\$@"
END
done
lab_on server02 install -m 666 /dev/null /tmp/calls
{ lab_group_xml && groups_xml 1 12 "<share path=\"$LAB_SHARE\"/>"; } |
    sed 's,</group>,<readiness enabled="no"/>&,' | lab_configure_groups
calls() { lab_on server02 grep -cx "$1" /tmp/calls; }
has_calls() { (($(calls "$1") >= $2)); }
probe_is() { LAB_GROUP=$1 lab_status "any(.nodes[].probes[]; .name == \"$2\" and .status == \"$3\")"; }
# Waits for two runs of the share probe, which are 10 s apart. Meanwhile an unrelated unit runs.
is_quiet() {
    local began=$SECONDS
    lab_on server02 sh -c ': >/tmp/calls; systemd-run --quiet sleep 1' && wait_for has_calls "$LAB_SHARE" 2 &&
        lab_on server02 sort /tmp/calls | uniq -c && ((SECONDS - began >= 9)) && ! has_calls show 1 && ! has_calls /var/tmp 3
}
lab_start_batond
require "all groups run on server01" wait_for groups_are server01 Active
check "13 idle groups cause one run of each probe, and no full status check" wait_for is_quiet

lab_on client ip address add "$(groups_address 9)/32" dev "$LAB_INTERFACE"
check "an address conflict is seen" wait_for probe_is g9 announced fail
check "... only by its group" probe_is g8 announced ok
lab_on client ip address del "$(groups_address 9)/32" dev "$LAB_INTERFACE"

printf '[Unit]\nPartOf=%s\n[Service]\nExecStart=sleep 600\n' "$(groups_unit 9)" | lab_write server02 /run/systemd/system/worker@.service
lab_on server02 systemctl start worker@a
check "a new member of a unit is stopped on the standby" wait_for not lab_on server02 systemctl is-active worker@a

for i in {1..8}; do lab_on server02 touch "/tmp/hangs-$(groups_unit "$i")"; done
lab_on server02 systemctl daemon-reload
require "the status checks of eight groups hang" wait_for lab_log_has "group=g8 .*status .* → unsure"
lab_on server02 sh -c "mkdir -p /run/baton-permit && touch /run/baton-permit/g10 && systemctl start $(groups_unit 10)"
check "another group's second instance is stopped" wait_for not lab_on server02 systemctl is-active "$(groups_unit 10)"
lab_on server01 ip address del "$(groups_address 11)/24" dev "$LAB_INTERFACE"
check "a lost address is restored" wait_for lab_on server01 sh -c "ip address | grep -F $(groups_address 11)/"
check "a group moves" lab_baton failover g12 --wait
check "the other groups never lost their status" not lab_log_has "group=\(mail\|g1[012]\) .*status [a-z]* → unsure"
