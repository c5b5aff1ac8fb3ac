#!/bin/bash
# Tests `baton new` for a service on a shared disk, and for a floating address in front of a service on both servers.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" expect fuser /usr/lib/ocf/resource.d/heartbeat/Filesystem
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load manual
LAB_GROUP=records
lab_load services/records
SERVICE_STANDBY=hot
service_writers() { :; } # The proxy runs on both servers.
lab_machines
lab_each service_install && lab_start_client && lab_install_baton server03 && mkdir "$LAB_DIR/files" &&
    lab_make_loop_disk "$LAB_DIR/files" && lab_each lab_add_loop_disk /dev/disk0 &&
    lab_write server03 /root/.ssh/id_ed25519 600 <"$LAB_DIR/controller/id" || lab_broken "can't install the servers"
: >"$LAB_DIR/server03/runs-batond"
key_of() { ssh-keygen -lf "$LAB_DIR/$1/ssh_host_ed25519_key.pub" | cut -d' ' -f2; }
flags=(--servers "$(lab_address server01),$(lab_address server02)" --user root --unit records --port 7000
    --host-keys "$(key_of server01),$(key_of server02)" --address "$LAB_FLOATING" --no-observe)
new() { lab_baton new "${flags[@]}" "$@" </dev/null; }
refuses() { ! new "${@:2}" --yes >"$LAB_DIR/said" 2>&1 && grep -F -- "$1" "$LAB_DIR/said" || { cat "$LAB_DIR/said" && false; }; }
runs() { lab_on "$1" systemctl is-active records; }
is_mounted() { lab_on "$1" findmnt /srv/data; }
disk=(--device /dev/disk0 --directory /srv/data)

check "an unknown shape is refused" refuses "it must be share, disk or proxy" --shape tape
check "a proxy without an address is refused" refuses "needs a floating address" --shape proxy --address none
check "a missing device is refused" refuses "server01 has no device /dev/none" --device /dev/none
service_start server01
check "a service that runs without its disk is refused" refuses "move its data to that disk" "${disk[@]}" --take-over
lab_on server01 systemctl stop records

lab_on server02 mount --mkdir /dev/disk0 /srv/data
check "a directory other than the disk's mount point is refused" refuses "is mounted on /srv/data on server02" --device /dev/disk0 --directory /mnt
lab_on server01 install -D /dev/null /srv/data/own
check "one server's word for the mount point is not enough" refuses "Answer with --directory" --device /dev/disk0 --take-over
lab_on server01 rm /srv/data/own
require "a service on a disk is set up if the other server has that directory empty, but writes elsewhere" \
    refuses "records can't fail over" --device /dev/disk0 --take-over
lab_on server03 sed -i "s,</policy>,<set name='accepted' value='$LAB_SHARE'/>&," /etc/baton/baton.xml
require "... which is accepted" lab_baton reload
check "... starts where the disk is mounted" wait_for lab_all_well server02
check "... and moves" lab_baton failback --wait
check "... with its disk" is_mounted server01
check "... which is unmounted on the other server" not is_mounted server02

lab_on server03 sh -c 'systemctl --quiet disable --now batond; rm -rf /etc/baton/* /var/lib/baton/*'
lab_each lab_on rm -rf /var/lib/baton-fencing-tokens
talk() { # QUESTION ANSWER…
    FLAGS=${flags[*]} expect -f - -- "$@" <<'END'
set timeout 100
spawn $env(LAB_DIR)/lab on server03 baton new {*}$env(FLAGS)
foreach {question answer} $argv {
    expect -exact $question { send -- "$answer\r" } default { puts "not asked: $question"; exit 99 }
}
expect -exact {drill now? [y/N] } { send "\r"; exp_continue } eof {} timeout { exit 98 }
exit [lindex [wait] 3]
END
}
require "an address in front of a proxy" talk "Which shape" proxy "ARP fence on" y "[records]" "" "Send messages" "" \
    "Go ahead, and take over" y
check "... which is started on both servers" runs server02
check "... and at boot" lab_on server02 systemctl is-enabled records
check "... and may not be moved by a second group" refuses "the group records already manages records.service" \
    second --address none --take-over
lab_power_off server01
check "... and moves off a dead server automatically" wait_for lab_is_active server02
