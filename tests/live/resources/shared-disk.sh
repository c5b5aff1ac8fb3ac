#!/bin/bash
# Debian's OCF agents on guests without Pacemaker: a volume group on a shared disk, its file system, an address, a
# route, an NFS export, Apache and PostgreSQL. They go through a planned move, crashes and a fence.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
export LAB_SHARE_PROTOCOL=none LAB_DATA_DISK=shared
lab_enter kernel "$@"
lab_load services/postgresql
lab_machines
bin=/usr/lib/postgresql/$POSTGRESQL_VERSION/bin

prepare() { # SERVER
    # The guests have no udev.
    printf '%s\n' 'global { system_id_source = "uname" }' 'activation { udev_sync = 0 udev_rules = 0 }' \
        'devices { types = ["ubd", 16] obtain_device_list_from_udev = 0 }' | lab_write "$1" /etc/lvm/lvm.conf &&
        printf '%s\n' '[Unit]' PartOf=nfs-server.service | lab_write "$1" /etc/systemd/system/nfsdcld.service.d/lab.conf &&
        postgresql_configure "$1" && lab_on "$1" sh -ec 'modprobe dm-mod; systemctl --quiet enable --now rpcbind; sync'
}
lab_each prepare && lab_on server01 sh -ec "
    vgcreate shop /dev/ubdb; lvcreate --yes --name www --extents 100%FREE shop; mkfs.xfs -q /dev/shop/www
    mount /dev/shop/www $LAB_SHARE; mkdir $LAB_SHARE/conf $LAB_SHARE/export
    cp -a /var/lib/nfs $LAB_SHARE/nfs" >/dev/null &&
    postgresql_create lab_on server01 env --chdir=$LAB_SHARE && lab_write server01 $LAB_SHARE/conf/httpd.conf <<END &&
LoadModule mpm_event_module /usr/lib/apache2/modules/mod_mpm_event.so
LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
LoadModule status_module /usr/lib/apache2/modules/mod_status.so
ServerName shop
Listen 80
PidFile /run/shop.pid
ErrorLog $LAB_SHARE/error.log
User www-data
Group www-data
StartServers 1
ThreadsPerChild 4
<Location /server-status>
    SetHandler server-status
</Location>
END
    lab_on server01 sh -ec "umount $LAB_SHARE; vgchange --activate n shop; sync" >/dev/null || lab_broken "can't make the disk"

agent() { # NAME AGENT ATTRIBUTES NAME=VALUE…
    echo "<ocf name=\"$1\" agent=\"$2\" $3>"
    for pair in "${@:4}"; do echo "<set name=\"${pair%%=*}\" value=\"${pair#*=}\"/>"; done
    echo '</ocf>'
}
# In a guest, one round of monitors of all these agents takes 10 s.
lab_configure_elements status_deadline=30 every=3 timeout=2.8 failback=false fence=hook <<END
<resources>
$(agent volumes LVM-activate '' vgname=shop vg_access_mode=system_id)
$(agent data Filesystem '' device=/dev/shop/www directory=$LAB_SHARE fstype=xfs)
$(agent nfs nfsserver 'start-timeout="120" stop-timeout="60" interval="60"' nfs_shared_infodir=$LAB_SHARE/nfs)
$(agent export exportfs 'interval="60"' directory=$LAB_SHARE/export fsid=1 "clientspec=$LAB_NET.0/24" options=rw,no_root_squash)
<address ip="$LAB_FLOATING/24" interface="$LAB_INTERFACE"/>
$(agent route Route 'interval="60"' destination=198.51.100.0/24 "gateway=$(lab_address client)" device=$LAB_INTERFACE)
$(agent web apache 'port="80" stop-timeout="90"' configfile=$LAB_SHARE/conf/httpd.conf)
$(agent db pgsql 'port="5432"' "pgctl=$bin/pg_ctl" "psql=$bin/psql" pgdata=$LAB_SHARE/postgresql \
    "config=/etc/postgresql/$POSTGRESQL_VERSION/lab/postgresql.conf")
</resources>
END
LAB_CLIENT_EVERY_MS=900 lab_start_client # A guest can't start five processes of PostgreSQL a second.

# Prints how many of the resources are present on the server.
count_traces() {
    lab_on "$1" sh -c "{ test -e /dev/mapper/shop-www && echo volume; findmnt -n $LAB_SHARE; ip route show 198.51.100.0/24
        systemctl is-active nfs-server | grep -x active; exportfs | grep export; pidof postgres; pidof apache2; } | wc -l"
}
runs_all_on() { wait_for 400 lab_all_well "$1" && [ "$(count_traces "$1")" = 7 ] && [ "$(count_traces "$2")" = 0 ]; }
# shellcheck disable=SC2016  # for the client's shell
append_by_nfs() { lab_on files timeout 200 sh -c 'echo "$0" >>/mnt/log && sync /mnt/log' "$1"; }

check "the guests have no Pacemaker" not lab_on server01 bash -c 'command -v crm_attribute'
check "preflight passes, although the configuration of Apache is on a disk that is not mounted" lab_preflight_passes
lab_boot files # It shares a processor with a server, which is slow meanwhile.
require "batond starts" lab_start_batond
require "all resources start on server01" runs_all_on server01 server02
check "a client mounts the export" lab_on files mount -t nfs -o vers=3,nolock,timeo=20 "$LAB_FLOATING:$LAB_SHARE/export" /mnt
check "... and writes" append_by_nfs first

require "a planned move" lab_baton failover --wait
require "... moves all of them" runs_all_on server02 server01
check "... and the NFS client goes on" append_by_nfs moved

pid=$(lab_on server02 cat /run/shop.pid)
lab_kill_units server02 baton-mail-db
check "the database is restarted after a crash" wait_for lab_log_has 'restart in place.* done'
require "... on the same server" runs_all_on server02 server01
check "... and Apache is not" still_prints "$pid" lab_on server02 cat /run/shop.pid

lab_kill_units server02 baton-mail-db
require "a second crash moves the group" runs_all_on server01 server02

lab_cut server01
require "a server that is cut off is fenced" wait_for 300 lab_is_active server02
check "... and is off" lab_is_off server01
lab_reconnect
check "... and the NFS client goes on" append_by_nfs fenced
check "... without a lost line" test "$(lab_on server02 cat $LAB_SHARE/export/log | xargs)" = 'first moved fenced'
lab_boot server01
check "the fenced server comes back as a standby" runs_all_on server02 server01
check "preflight passes on the active node too" lab_preflight_passes
