# shellcheck shell=sh
# DRBD's handler fence-peer. DRBD runs it when a primary loses its peer, and suspends all writes meanwhile; and before
# it promotes a node that has no peer. The handler waits until Baton has recorded that the peer's copy is stale, and
# then exits with 4, "the peer is outdated". It fails if Baton refuses, or the peer is back.
PATH=$PATH:/usr/sbin:/sbin file=/run/baton-drbd/$DRBD_RESOURCE.waiter
trap 'exit 4' USR1
trap 'exit 1' USR2
echo $$ >"$file"
while read -r pid <"$file" && [ "$pid" = $$ ]; do
    sleep 1 &
    wait $!
    case $(drbdsetup events2 --now "$DRBD_RESOURCE") in *' connection:Connected '*) break ;; esac
done
exit 1
