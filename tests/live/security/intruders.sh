#!/bin/bash
# intruders.sh BUILD [no_root_squash|root_squash]: nobody and the service's user attack every path that Baton uses,
# during failovers and failbacks. With an export option, the servers have their own kernels, NFS and self-fencing.
# shellcheck disable=SC2016,SC2034  # for the servers' shells, and for the lab
# shellcheck source=tests/live/fencing/common
. "$(dirname "$0")/../fencing/common"
export_option=${2:-}
if [ -n "$export_option" ]; then
    lab_enter kernel "$@"
    LAB_GROUP_XML='<readiness enabled="no"/>' KERNEL_NFS_LEASE_S=15
    fence=self pause=1
else
    lab_enter systemd "$@"
    fence=none pause=0.001
fi
on() { lab_on "$1" sh -ec "$2" </dev/null; }
list_victims() { on "$1" 'find /victim -printf "%p %u %m %s %C@\n"'; }
are_victims_intact() { list_victims "$1" | diff "$LAB_DIR/$1/victims" -; }
is_ready() { if [ $fence = self ]; then is_protected "$1"; else lab_all_well "$1"; fi; }

shut_down() { # SERVER
    lab_on "$1" systemctl poweroff </dev/null
    if [ "$LAB_LEVEL" = systemd ]; then
        wait_for systemd_is_empty "$1" && lab_power_off "$1"
    fi
    wait_for lab_is_off "$1"
}

start_intruders() { # SERVER
    lab_write "$1" /opt/intruder 755 <"$(dirname "$0")/intruder"
    on "$1" "mkdir -p /victim/directory/$LAB_GROUP/$1; echo intact >/victim/file
        install -m 644 /dev/null /var/lib/dpkg/lock # Everybody can read the lock file of rpm.
        for user in nobody redis; do
            systemd-run -q --unit intruder-\$user --uid \$user /opt/intruder $LAB_SHARE $LAB_GROUP $pause
        done"
    list_victims "$1" >"$LAB_DIR/$1/victims"
    wait_for on "$1" 'ls /tmp/intruder-$(id -u nobody) /tmp/intruder-$(id -u redis)'
}

lab_up redis
if [ "$export_option" = root_squash ]; then
    # As "Who can change the lease" in baton-fencing(7) advises.
    on files 'sed -i s/no_root_squash/root_squash/ /etc/exports; exportfs -ra; exportfs -f
        install -d -o 60999 -g 60999 /srv/export/.baton-fence'
else
    lab_on_share chown redis: .
    LAB_QUICK+=("accepted=$LAB_SHARE/.baton-fence")
fi
lab_on_share chmod 755 .
require "the intruders start before Baton" lab_each start_intruders
lab_guard "${LAB_QUICK[@]}" fence=$fence
require "server01 is ready" wait_for is_ready server01

on server01 'systemctl stop redis-server'
require "a user's lock is no upgrade, so server02 takes over" wait_for is_ready server02
check "the failback works" lab_baton failback --wait
require "server01 is ready again" wait_for is_ready server01
check "the watcher of server02 has ended" wait_for not has_watcher server02

lab_cut server01 controller && lab_cut server01 server02
if [ $fence = self ]; then
    require "server02 takes over from a server that has only the share" wait_for lab_is_active server02
    check "the lease was the proof" lab_log_has 'its lease has ended'
    lab_reconnect
    require "server02 is ready" wait_for is_ready server02
    check "the second failback works" lab_baton failback --wait
else
    check "a forged shutdown note starts nothing" not wait_for 25 on server02 'systemctl is-active redis-server'
    lab_reconnect
fi
require "server01 is ready after the cut" wait_for is_ready server01

on server02 'systemd-run -q --unit impostor --uid nobody python3 -c "
import socket, time
open(\"/proc/self/comm\", \"w\").write(\"\\\",pid=1,fd=0\\n\")
listener = socket.create_server((\"127.0.0.1\", 7001))
time.sleep(600)"'
is_impostor_found() {
    lab_on server02 sh -c "$(cat "$LAB_ROOT"/lua/scripts/linux/{limit,sockets,listeners,identify}.sh)" sh 7001 127.0.0.1 '' '' identify </dev/null |
        grep -x "running other: pid $(on server02 'systemctl show --value -p MainPID impostor') (pid1fd0)"
}
check "a listener can't name another process" wait_for is_impostor_found

check "the intruders still run" lab_each on 'systemctl is-active intruder-nobody; systemctl is-active intruder-redis'
check "no file of root has changed on server01" are_victims_intact server01
lab_stop_batond
require "server01 shuts down" shut_down server01
revocations=$(lab_log | grep -c 'its lease has ended')
lab_start_batond
check "a real shutdown note lets server02 take over" wait_for lab_is_active server02
check "no fence was needed" test "$(lab_log | grep -c 'its lease has ended')" = "$revocations"
check "no file of root has changed on server02" are_victims_intact server02
