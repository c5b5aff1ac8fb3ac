# shellcheck shell=sh
# What `baton new` does on a server, as root. It follows the functions of node.sh, and is followed
# by the call of one function. A function that reports something prints lines of "KIND TEXT".
export LC_ALL=C

# "unit UNIT" for each unit that listens; "listens UNIT PORT" if other machines can reach the port.
report_listeners() {
    ss -Hltnp | while read -r _ _ _ endpoint _ users; do
        pid=${users#*pid=}
        unit=$(grep -so '[^/]*\.service' "/proc/${pid%%,*}/cgroup" | tail -n 1)
        case $unit in '' | ssh* | systemd-* | rpc* | nfs* | exim* | baton*) continue ;; esac
        echo "unit $unit"
        case $endpoint in 127.* | '[::1]'*) ;; *) echo "listens $unit ${endpoint##*:}" ;; esac
    done
}

# Worth suggesting: what listens, then well-known services with their ports, then own units.
report_server() {
    command -v systemctl >/dev/null || { echo 'it has no systemd' >&2; exit 1; }
    echo "name $(uname -n | cut -d. -f1)"
    systemd-detect-virt --quiet --container || systemd-detect-virt --vm | sed '/^none$/d; s/^/hypervisor /'
    report_listeners
    for known in redis-server:6379 mariadb:3306 mysql:3306 nginx:80 apache2:80 slapd:389; do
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
    ip -o address show scope global | while read -r _ link _ address rest; do
        echo "address $address $link"
        case $rest in *secondary*) echo "secondary $address" ;; esac
    done
}

# Debian's postgresql.service runs /bin/true, and only pulls the real units in.
report_unit() {
    systemctl show -p Id,LoadState,ActiveState,UnitFileState -- "$1" | sed 's/=/ /'
    systemctl show -p ExecStart -- "$1" | grep -q 'path=[/usr]*/bin/true ' &&
        echo 'hollow yes' || echo 'hollow no'
}

# report_address ADDRESS INTERFACE. ping serves where ARP could not be used.
report_address() {
    manage_address unique "$1" "$2"
    case $? in
    0) ;;
    3) echo 'answers yes' ;;
    *) ! ping -c 1 -W 2 "$1" >/dev/null 2>&1 || echo 'answers yes' ;;
    esac
}

report_share() {
    [ -d "$1" ] || { echo "$1 is no directory" >&2; exit 1; }
    ! mountpoint -q "$1" || echo 'mounted yes'
}

# report_fencing SHARE SCRIPT. The script is the one that arms the watcher; without a grant it changes nothing.
report_fencing() {
    if answer=$(sh -c "$2" sh '' '' '' '' '' '' "$1" 2>&1 </dev/null); then
        echo "file-server $answer"
    else
        printf 'obstacle %s\n' "$(printf '%s\n' "$answer" | tail -n 1)"
    fi
}

# The file may lack its last newline, and the key must not join another's line.
add_key() {
    set -e
    umask 077
    cd ~root
    mkdir -p .ssh
    keys=.ssh/authorized_keys
    ! grep -qsxF "$1" $keys || exit 0
    [ ! -s $keys ] || [ -z "$(tail -c 1 $keys)" ] || echo >>$keys
    printf '%s\n' "$1" >>$keys
    restorecon -F .ssh $keys 2>/dev/null || true
    echo added
}

# The rest is written beside the file first: a full disk must not cost root its other keys.
remove_key() {
    keys=$(readlink -f ~root/.ssh/authorized_keys)
    cp -a "$keys" "$keys.baton" || exit 1
    grep -vxF "$1" "$keys" >"$keys.baton"
    [ $? -le 1 ] && mv "$keys.baton" "$keys" || { rm -f "$keys.baton"; exit 1; }
}

control_unit() {
    systemctl "$1" -- "$2"
}

# Ends a greeting of the login that has no line feed.
echo
