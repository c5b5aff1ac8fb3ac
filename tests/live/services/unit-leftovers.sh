#!/bin/bash
# Tests units that systemd reports as inactive while some of their processes still run. Baton must not report them as
# stopped.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_load scripts
lab_enter systemd "$@"
LAB_SERVERS=(server01)
lab_up records
lab_serve_on server01 >/dev/null || lab_broken "can't start the service"

on_server() { lab_on server01 "$@"; }
run_with_functions() { run_scripts "$UNIT_FUNCTIONS $1" "${@:2}" 2>&1; }
unit() { run_with_functions "systemd/$1.sh" "$2"; }
reports_stopped() { "$@" | grep '^stopped'; }
is_left() { on_server pgrep -xf "sleep $1"; }
is_seen() { is_left "$2" && not reports_stopped unit status "$1"; }
is_killed() { unit kill "$1" && wait_for 20 reports_stopped unit status "$1" && not is_left "$2"; }

SLOW=('[Service]' 'ExecStart=sleep %i' 'ExecStop=sleep 1000' TimeoutStopSec=1000)
write_unit 'a\x2db@.service' '[Unit]' PartOf=escaped.target "${SLOW[@]}"
write_unit escaped.target '[Unit]' 'Wants=a\x2db@2001.service'
write_unit requires@.service '[Unit]' Requires=required.service "${SLOW[@]}"
write_unit required.service '[Unit]' Wants=requires@2002.service '[Service]' Type=oneshot RemainAfterExit=yes ExecStart=true
write_unit unneeded@.service '[Unit]' StopWhenUnneeded=yes "${SLOW[@]}"
write_unit needs.service '[Unit]' 'Wants=unneeded@2003.service unneeded@2004.service' '[Service]' 'ExecStart=sleep 1000'
write_unit other.target '[Unit]' Wants=unneeded@2004.service
write_unit loose@.service "${SLOW[@]}"
write_unit inner.target '[Unit]' Wants=loose@2005.service
write_unit outer.target '[Unit]' Wants=inner.target
write_unit accept.socket '[Socket]' ListenStream=127.0.0.1:8090 Accept=yes
write_unit accept@.service '[Service]' 'ExecStart=sleep 2006'
write_unit left-over@.service '[Unit]' PartOf=left.target '[Service]' KillMode=process 'ExecStart=sh -c "sleep %i & wait"'
write_unit left.target '[Unit]'
# As with a container, the service's process runs in another unit.
OUTSIDE=('[Service]' RemainAfterExit=yes 'ExecStart=systemd-run sh -c "exec sleep %i"')
write_unit simple@.service "${OUTSIDE[@]}" 'ExecStop=sleep 1000'
write_unit ignored@.service "${OUTSIDE[@]}" Type=oneshot 'ExecStop=-sleep 1000' TimeoutStopSec=1
write_unit post@.service "${OUTSIDE[@]}" Type=oneshot ExecStopPost=false
UNITS=(escaped.target required needs outer.target accept.socket left.target simple@2008 ignored@2009 post@2010)
on_server systemctl start "${UNITS[@]}" other.target left-over@2007 && on_server bash -c ': </dev/tcp/127.0.0.1/8090' &&
    wait_for 30 is_left 2006 && wait_for 30 is_left 2007 && wait_for 30 is_left 2008 &&
    on_server systemctl stop --no-block "${UNITS[@]}" && wait_for 30 on_server systemctl is-failed ignored@2009 ||
    lab_broken "can't start and stop the units"

check "a member with an escaped name is seen" is_seen escaped.target 2001
check "a member with an escaped name is killed" is_killed escaped.target 2001
check "a member with Requires= is seen" is_seen required 2002
check "a member with StopWhenUnneeded= is seen" is_seen needs 2003
check "a member with StopWhenUnneeded= is killed" is_killed needs 2003
check "a member that another unit wants is not killed" is_left 2004
check "a target that leaves another target running is not stopped" is_seen outer.target 2005
check "a connection of a socket is seen" is_seen accept.socket 2006
unit kill simple@2008 >/dev/null
wait_for 30 on_server systemctl is-failed simple@2008
for when in before after; do
    check "$when a daemon-reload, a process of an inactive member is seen" is_seen left.target 2007
    check "$when a daemon-reload, a killed ExecStop is no stop" is_seen simple@2008 2008
    check "$when a daemon-reload, an ExecStop that timed out is no stop, although its errors are ignored" is_seen ignored@2009 2009
    check "$when a daemon-reload, a failed ExecStopPost is no stop" is_seen post@2010 2010
    [ $when = after ] || on_server systemctl daemon-reload
done

write_unit upholds.target '[Unit]' Upholds=loose@2011.service
write_unit binds.target '[Unit]' BindsTo=loose@2012.service
write_unit parts.target '[Unit]' 'Wants=kept.service removed.service masked.service'
write_unit kept.service '[Unit]' PartOf=parts.target '[Service]' 'ExecStart=sleep 1000'
write_unit removed.service '[Unit]' PartOf=parts.target '[Service]' 'ExecStart=sleep 2013'
write_unit masked.service '[Unit]' PartOf=parts.target '[Service]' 'ExecStart=sleep 2014'
on_server systemctl start {upholds,binds,parts}.target && wait_for 30 is_left 2011 &&
    on_server sh -c 'cd /etc/systemd/system && rm removed.service masked.service && systemctl -q mask masked &&
        systemctl stop upholds.target binds.target' || lab_broken "can't change the units"
check "a target that leaves a unit of Upholds= running is not stopped" is_seen upholds.target 2011
check "a target that leaves a unit of BindsTo= running is not stopped" is_seen binds.target 2012
check "a target with members that have lost their files stops" reports_stopped unit stop parts.target
check "the member whose file was removed is stopped" not is_left 2013
check "the masked member is stopped" not is_left 2014

check "the output of a failed status command is not a status" not reports_stopped \
    run_with_functions 'commands/unit.sh commands/status.sh' baton-own 'echo running: db; echo stopped: web; exit 1'


find_escapes() { run_with_functions preflight/escapes.sh "$@"; }
reports() { find_escapes "$1" "${@:3}" | grep -F "$2"; }
write_unit wrapper.service '[Unit]' Wants=loose@2015.service '[Service]' Type=oneshot RemainAfterExit=yes ExecStart=true
write_unit mnt.mount '[Mount]' What=tmpfs Where=/mnt Type=tmpfs LazyUnmount=yes
check "preflight finds a daemon that does not stop with its wrapper" reports wrapper 'starts loose@2015'
check "that daemon is not reported if it is a resource too" test -z "$(find_escapes wrapper '' loose@2015)"
check "preflight finds a resource that a requirement starts" reports loose@2015 'the requirement wrapper' '' '' wrapper
check "preflight finds a lazy unmount" reports mnt.mount LazyUnmount
check "preflight finds a process outside the cgroup" reports simple@2008 'outside its cgroup'
check "that process is not reported if a port reveals it" test -z "$(find_escapes simple@2008 port)"
check "preflight does not report members" test -z "$(find_escapes escaped.target)$(find_escapes required)"

write_unit real.service '[Service]' 'ExecStart=sleep 2016' '[Install]' Alias=nickname.service
on_server systemctl -q enable --now real && unit status nickname >/dev/null || lab_broken "can't start the unit"
check "preflight finds an alias" reports nickname 'name the unit real.service'
on_server systemctl -q disable real
check "a unit is still seen when its alias is gone" is_seen nickname 2016
check "the unit is stopped by its former alias" reports_stopped unit stop nickname
check "the unit's process has ended" not is_left 2016

write_unit host.service '[Service]' Type=oneshot RemainAfterExit=yes ExecStop=false \
    'ExecStart=systemd-run --unit guest sh -c "exec sleep 2017"'
on_server systemctl start host && wait_for 30 is_left 2017 && not reports_stopped unit stop host &&
    not on_server systemctl start host 2>/dev/null || lab_broken "the stop and the second start must fail"
check "a failed start does not erase a failed stop" is_seen host 2017
on_server systemctl reset-failed host
check "systemctl reset-failed erases a failed stop" reports_stopped unit status host

write_unit app.service '[Unit]' Requires=records.service '[Service]' 'ExecStart=sleep 1000'
check "preflight finds a dependency on a unit that is not enabled" reports app 'starts records.service'

write_unit limited.service '[Unit]' StartLimitIntervalSec=1h StartLimitBurst=2 '[Service]' Restart=on-failure \
    'ExecStartPre=test -e /run/repaired' 'ExecStart=sleep 2018'
on_server systemctl start --no-block limited && wait_for 30 on_server systemctl is-failed limited &&
    on_server touch /run/repaired || lab_broken "can't reach the start limit"
check "systemd's start limit does not bar a start" unit start limited


write_unit requisite@.service '[Unit]' Requisite=base.service After=base.service "${SLOW[@]}"
write_unit base.service '[Unit]' Wants=requisite@2021.service '[Service]' 'ExecStart=sleep 1000'
on_server systemctl start base && wait_for 30 is_left 2021 || lab_broken "can't start the units"
check "a member with Requisite= is killed" is_killed base 2021

write_unit pam.service '[Service]' User=root PAMName=login ExecStart=true
write_unit refuses.service '[Unit]' RefuseManualStop=yes '[Service]' ExecStart=true
check "preflight finds a unit that opens a login, also with a port" reports pam PAMName port
check "preflight finds a unit that refuses a stop" reports refuses RefuseManualStop

listeners() { run_scripts linux/listeners.sh 8091 127.0.0.1; }
identify() { run_scripts 'linux/cgroup.sh linux/listeners.sh linux/identify.sh' 8091 127.0.0.1 '' '' identify; }
lab_write server01 /opt/prefork <<'END'
import os, socket, subprocess
server = socket.create_server(("127.0.0.1", 8091))
subprocess.run(["sleep", "2019"], pass_fds=[server.fileno()])
os.execvp("sleep", ["sleep", "2020"])
END
on_server systemd-run -q -u prefork python3 /opt/prefork && wait_for 30 is_left 2019 &&
    identify >/dev/null && on_server sh -c "kill $(is_left 2019)" && wait_for 30 is_left 2020 ||
    lab_broken "can't end the worker"
check "a master that outlives its worker and its port is seen" not reports_stopped listeners
on_server systemctl stop prefork
check "the master counts as stopped when it has exited" reports_stopped listeners
