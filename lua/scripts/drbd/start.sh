# shellcheck shell=sh
# Follows common.sh, and status.sh follows.
# Promotes this node, never by force. DRBD may need some seconds to notice that the old primary is dead.
install_handler || exit 1
while read_state && [ "$role:$peer_role" = Secondary:Primary ]; do
    sleep 0.2
done
if [ "$role" != Primary ]; then
    if [ "$disk" != UpToDate ]; then
        echo "the copy is $disk, not UpToDate" >&2
        exit 1
    fi
    if [ "$peer_role" = none ] && ! why=$(check_settings); then
        echo "the peer is not connected, and this copy may be stale: $why" >&2
        exit 1
    fi
    drbdadm primary "$name" || exit 1
fi
