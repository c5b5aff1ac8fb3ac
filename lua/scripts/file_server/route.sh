# shellcheck shell=sh
# Follows linux/mounts.sh.
# Prints the address of the file server of the mount $1, and the address from which this node reaches it.
fail() {
    printf '%s\n' "$*" >&2
    exit 1
}
resolve_mount "$1" 5 || fail "$1 is not an NFS or SMB mount, or hangs"
mount="$mount_type $mount_options"
case $mount, in
*[,=]rdma,* | *=rdma6,*) fail "$1 is mounted over RDMA, which passes no firewall" ;;
nfs*,addr=* | cifs*,addr=* | smb3*,addr=*) ;;
*) fail "$1 is not an NFS or SMB mount, or hangs" ;;
esac
server=${mount##*,addr=}
route=$(ip -o route get "${server%%,*}") || exit 1
# shellcheck disable=SC2086  # "10.9.0.9 dev eth0 src 10.9.0.1 uid 0"
set -- $route
if [ "$1" = local ]; then
    fail "this node serves the share itself"
fi
source=${route##* src }
echo "$1 ${source%% *}"
