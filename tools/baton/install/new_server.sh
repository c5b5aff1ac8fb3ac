# shellcheck shell=sh
# shellcheck disable=SC2154,SC2086  # members.sh and boot.sh set lists of units
# The functions that `baton new` runs on a server as root. This file is sent after the functions of node.sh and of
# lua/scripts/systemd, and is followed by the call of one function.
# A report consists of lines of "KIND TEXT".
export LC_ALL=C
set +f

# Prints "unit UNIT" for each listening unit, and "listens UNIT PORT" if other machines can reach the port.
list_listening_units() {
    ss -Hltnp | while read -r _ _ _ endpoint _ users; do
        pid=${users#*pid=}
        unit=$(grep -so '[^/]*\.service' "/proc/${pid%%,*}/cgroup" | tail -n 1)
        case $unit in '' | ssh* | systemd-* | rpc* | nfs* | exim* | baton*) continue ;; esac
        echo "unit $unit"
        case $endpoint in 127.* | '[::1]'*) ;; *) echo "listens $unit ${endpoint##*:}" ;; esac
    done
}

list_drbd_resources() { [ ! -e /proc/drbd ] || drbdadm sh-resources; }

# Prints "disk DEVICE" for DRBD devices, logical volumes with a system ID, and file systems that are not in /etc/fstab.
list_candidate_disks() {
    for resource in $(list_drbd_resources); do drbdadm sh-dev "$resource"; done | sed 's/^/disk /'
    lvs --foreign --noheadings -o lv_path -S 'vg_systemid!=""' | sed 's/^ */disk /; s/ *$//'
    lsblk -rno UUID,FSTYPE,TYPE | while read -r uuid type kind; do
        case $type:$kind in ext[34]:lvm | xfs:lvm) ;; ext[34]:* | xfs:*)
            findmnt --fstab --evaluate --source "UUID=$uuid" >/dev/null || echo "disk /dev/disk/by-uuid/$uuid" ;;
        esac
    done
}

# Reports the host name, mounts, disks, addresses and units to suggest: listening, then well-known, then local units.
print_server_facts() {
    command -v systemctl >/dev/null || { echo 'the server has no systemd' >&2; exit 1; }
    echo "name $(uname -n | cut -d. -f1)"
    systemd-detect-virt --quiet --container || systemd-detect-virt --vm | sed '/^none$/d; s/^/hypervisor /'
    list_listening_units
    for known in redis-server:6379 mariadb:3306 mysql:3306 nginx:80 apache2:80 haproxy:80 slapd:389; do
        unit=${known%:*}.service
        [ "$(systemctl show --value -p LoadState "$unit")" = loaded ] &&
            echo "unit $unit" && echo "usual $unit ${known#*:}"
    done
    pg_lsclusters -h 2>/dev/null | while read -r version cluster port _; do
        echo "unit postgresql@$version-$cluster.service"
        echo "usual postgresql@$version-$cluster.service $port"
    done
    find /etc/systemd/system -maxdepth 1 -type f -name '*[!@].service' -printf 'unit %f\n'
    findmnt -rn -o TARGET -t nfs,nfs4,cifs,smb3,ceph,fuse.glusterfs,gfs2,ocfs2 | sed 's/^/mount /'
    list_candidate_disks 2>/dev/null
    ip -o address show scope global | while read -r _ link _ address rest; do
        echo "address $address $link"
        case $rest in *secondary*) echo "secondary $address" ;; esac
    done
}

# Reports a unit's state, and "hollow yes" if it only pulls in other units, as Debian's postgresql.service does.
print_unit_state() {
    systemctl show -p Id,LoadState,ActiveState,UnitFileState -- "$1" | sed 's/=/ /'
    (find_enabled_units "$1" && echo "boots$enabled") 2>/dev/null
    systemctl show -p ExecStart -- "$1" | grep -q 'path=[/usr]*/bin/true ' &&
        echo 'hollow yes' || echo 'hollow no'
}

# print_address_use ADDRESS INTERFACE: reports whether another machine has the address, by ARP or else ping.
print_address_use() {
    manage_address unique "$1" "$2"
    case $? in
    0) ;;
    3) echo 'answers yes' ;;
    *) ! ping -c 1 -W 2 "$1" >/dev/null 2>&1 || echo 'answers yes' ;;
    esac
}

print_mount_state() {
    [ -d "$1" ] || { echo "$1 is not a directory" >&2; exit 1; }
    ! mountpoint -q "$1" || echo 'mounted yes'
}

# Reports facts about a disk. Its identity is equal on all servers if they share the disk, or have clones without a
# serial number. A DRBD secondary can read only its backing device.
print_disk_facts() {
    readable=$1
    for resource in $(list_drbd_resources); do
        [ "$(drbdadm sh-dev "$resource")" = "$(readlink -f "$1")" ] || continue
        printf '%s\n' "drbd $resource" "identity $resource"
        case $(drbdadm role "$resource") in Primary*) echo 'in-use yes' ;; esac
        readable=$(drbdadm sh-ll-dev "$resource")
    done
    if [ "$readable" != "$1" ]; then
        :
    elif volume=$(lvs --foreign --noheadings -o vg_name,lv_uuid,vg_systemid "$1" 2>/dev/null) && [ -n "$volume" ]; then
        echo "$volume" | awk '{ print "volume-group", $1; print "identity", $2; print "system-id", $3 == "" ? "no" : "yes" }'
        [ ! -b "$1" ] || echo 'in-use yes'
    else
        serial=$(lsblk -nrso WWN,SERIAL "$1" 2>/dev/null | sort -u | xargs)
        ! uuid=$(blkid -p -u filesystem -o value -s UUID "$1") || echo "identity $uuid $serial"
        [ -z "$serial" ] || echo "serial $serial"
    fi
    blkid -p -u filesystem -o value -s TYPE "$readable" 2>/dev/null | sed 's/^/fstype /'
    findmnt -rn -o TARGET --source "$1" | sed 's/.*/target &\nin-use yes/'
}

# test_self_fencing SHARE SCRIPT: dry-runs the script that enables self-fencing, and prints any obstacle.
test_self_fencing() {
    if answer=$(sh -c "$2" sh '' '' '' '' '' '' "$1" 2>&1 </dev/null); then
        echo "file-server $answer"
    else
        printf 'obstacle %s\n' "$(printf '%s\n' "$answer" | tail -n 1)"
    fi
}

# control_unit VERB "UNIT…"
control_unit() {
    [ "$1" != stop ] || { read_service "$2" && set -- stop "$2 $present"; }
    systemctl "$1" -- $2
}

# Terminates a login banner that lacks a final newline.
echo
