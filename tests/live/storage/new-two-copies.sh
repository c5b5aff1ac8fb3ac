#!/bin/bash
# `baton new` refuses what would leave two copies of the data, or of the address: a cold standby for a service that
# replicates itself, a disk that is a clone, and an address that something else adds too.
# shellcheck disable=SC2016,SC2034,SC2317  # scripts for the servers; variables and functions for the lab
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" filefrag fuser /usr/lib/ocf/resource.d/heartbeat/Filesystem
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
download ldap slapd ldap-utils || exit 2
lab_enter systemd "$@"
lab_load manual
LAB_BATON_SECONDS=150 LAB_CLIENT_EVERY_MS=1000 LAB_GROUP=slapd
one=$(lab_address server01) two=$(lab_address server02) floating=$LAB_NET.101

new() { manual_baton new --servers "$one,$two" --user admin --take-over --no-observe "$@"; }
refuses() { # TEXT COMMAND…
    local before
    before=$(on server03 'cat /etc/baton/*.xml 2>/dev/null || :')
    ! "${@:2}" >"$LAB_DIR/said" 2>&1 && said "$1" && [ "$before" = "$(on server03 'cat /etc/baton/*.xml 2>/dev/null || :')" ]
}
said() { has_text "$1" "$LAB_DIR/said" || ! cat "$LAB_DIR/said"; }

# The lab's client uses a service that Baton does not guard.
lab_up records
lab_serve_on server01
{ lab_install_baton server03 && manual_allow_ssh server03; } || lab_broken "can't install the controller"
: >"$LAB_DIR/server03/runs-batond"

# ---- A service that replicates itself -----------------------------------------------------------

# Each server polls the other, so there is no lasting connection.
configure_ldap() { # SERVER [DIRECTIVE]
    local peer=$one id=2
    [ "$1" = server02 ] || peer=$two id=1
    lab_write "$1" /etc/ldap/slapd.conf <<END && on "$1" 'systemctl restart slapd'
include /etc/ldap/schema/core.schema
pidfile /run/slapd/slapd.pid
moduleload back_mdb
moduleload syncprov
serverID $id
database mdb
suffix o=shop
rootdn cn=admin,o=shop
rootpw secret
directory /var/lib/ldap
overlay syncprov
syncrepl rid=1 provider=ldap://$peer type=refreshOnly interval=00:00:00:02 retry="1 +" searchbase=o=shop
  bindmethod=simple binddn=cn=admin,o=shop credentials=secret
${2-multiprovider on}
END
}
install_ldap() { # SERVER
    printf '#!/bin/sh\nexit 101\n' | lab_write "$1" /usr/sbin/policy-rc.d 755
    install_debs "$1" ldap && on "$1" 'rm -rf /usr/sbin/policy-rc.d /etc/ldap/slapd.d /var/lib/ldap/*; systemctl daemon-reload' &&
        configure_ldap "$1"
}
write_entry() { printf '%s\n' "${@:2}" | lab_on server01 ldapadd -x -H "ldap://$1" -D cn=admin,o=shop -w secret; } # ADDRESS LINE…
has_entry() { on "$1" "ldapsearch -x -H ldap://127.0.0.1 -s base -b $2"; }

require "OpenLDAP is installed" lab_parallel "${LAB_NODES[*]}" install_ldap
require "... and takes an entry" write_entry "$one" 'dn: o=shop' 'objectClass: organization'
require "... which it replicates" wait_for has_entry server02 o=shop
ldap=(--unit slapd --address "$floating")
check "a cold standby is refused" refuses "slapd.service replicates itself" new "${ldap[@]}"
check "... with the alternative" said "--shape proxy"
check "... and also with a share" refuses "replicates itself" new "${ldap[@]}" --share "$LAB_SHARE"
require "... and the replica still runs" on server02 'systemctl is-active slapd'

require "the alternative is set up" new "${ldap[@]}" --shape proxy
require "... and moves" lab_ask lab_baton failover slapd --wait
check "a client writes to server02" write_entry "$floating" 'dn: ou=new,o=shop' 'objectClass: organizationalUnit'
check "... which reaches server01" wait_for has_entry server01 ou=new,o=shop
require "the address moves back" lab_ask lab_baton failback slapd --wait
configure_ldap server02 ''
check "a read-only replica is no ready standby" not lab_baton preflight slapd
check "... for that reason" output_has "read-only replica"
configure_ldap server02

# No file shows that this service replicates.
for server in "${LAB_NODES[@]}"; do
    printf '[Service]\nExecStart=redis-server --port 7379 --protected-mode no --dir /tmp\n' |
        lab_write "$server" /etc/systemd/system/cache.service
    printf '[Service]\nExecStart=sleep infinity\n' | lab_write "$server" /etc/systemd/system/store.service
    on "$server" 'systemctl start cache; mkdir /srv/data'
done
cache=(--unit cache --address "$LAB_NET.102" --dry-run)
require "Redis listens" wait_for on server02 "redis-cli -h $one -p 7379 ping; redis-cli -p 7379 ping"
on server02 "systemd-run --quiet redis-cli -h $one -p 7379 subscribe news"
check "a client on the standby is no replication" new "${cache[@]}"
on server02 "redis-cli -p 7379 replicaof $one 7379" >/dev/null
require "Redis replicates" wait_for on server02 'redis-cli -p 7379 info | grep master_link_status:up'
check "a connection between the instances is one" refuses "on server02, it is connected to port 7379" new "${cache[@]}"

# ---- An address with another holder -------------------------------------------------------------

store=(--unit store --port none --address "$LAB_NET.103")
echo "ip address add $LAB_NET.103/24 dev $LAB_INTERFACE" | lab_write server02 /etc/rc.local
check "an address that a standby adds at boot is refused" refuses "FAILED: server02: /etc/rc.local" new "${store[@]}"
on server02 'rm /etc/rc.local'

# ---- A cloned disk ------------------------------------------------------------------------------

attach_disk() { on "$1" "rm -f /dev/disk0; mknod /dev/disk0 b $(stat --format '%Hr %Lr' "$2")"; } # SERVER DEVICE
has_no_mark() { on server01 'ls -A /srv/data' | diff - <(echo lost+found); }
# shellcheck disable=SC2153  # the lab sets LAB_LOOP
if ! { mkdir "$LAB_DIR/files" && lab_make_loop_disk "$LAB_DIR/files" && cp "$LAB_DIR/disks/loop" "$LAB_DIR/disks/clone" &&
    clone=$(losetup --find --show "$LAB_DIR/disks/clone") && exec {holder}<"$clone" && losetup --detach "$clone" &&
    attach_disk server01 "$LAB_LOOP" && attach_disk server02 "$clone" && attach_disk server03 "$clone"; }; then
    lab_broken "there is no loop device"
fi
store+=(--device /dev/disk0 --directory /srv/data)
check "a clone is refused" refuses "server02 does not see what server01 has written" new "${store[@]}"
require "... and the disk stays unmounted" not on server01 'findmnt /srv/data'
on server01 'mount /dev/disk0 /srv/data'
check "... also the clone of a mounted disk" refuses "server02 does not see" new "${store[@]}"
check "... which keeps no test file" has_no_mark
attach_disk server02 "$LAB_LOOP"
require "a shared disk is accepted" new "${store[@]}"
check "... and keeps no test file" has_no_mark
check "a replicating side service is refused" refuses "replicates itself" manual_baton add store --unit cache
on server01 'cat /etc/systemd/system/store.service' | lab_write server03 /etc/systemd/system/store.service
on server03 'mkdir /srv/data'
check "a further server with a clone is refused" refuses "server03 does not see" manual_baton add store "$(lab_address server03)" --user admin
attach_disk server03 "$LAB_LOOP"
check "... and one with the disk is added" manual_baton add store "$(lab_address server03)" --user admin
check "... without a test file" has_no_mark
