# shellcheck shell=sh
# Follows common.sh, and status.sh follows.
# Promotes this node, never by force. DRBD may need some seconds to notice that the old primary is dead.
# DRBD 9 then calls the copy Consistent, until it has made sure that no other node is primary. A copy that has been
# alone since a boot stays so.
install_handler || exit 1
tries=50
while read_state && [ "$role" = Secondary ]; do
    if [ "$peer_role" != Primary ]; then
        if [ "$disk" != Consistent ] || [ $((tries -= 1)) = 0 ]; then
            break
        fi
    fi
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
