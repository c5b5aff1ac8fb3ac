# shellcheck shell=sh
# $1: the address. 0: a cluster's MAC address, as NLB makes them for unicast, multicast and IGMP multicast.
# 1: another one, which is printed. 3: none is known, as behind a router.
mac=$(ip -o neighbour show to "$1" | sed -n 's/.* lladdr \([0-9a-f:]*\).*/\1/p' | head -n 1)
case $mac in
'') exit 3 ;;
0[23]:bf:* | 01:00:5e:7f:*) exit 0 ;;
esac
echo "$mac"
exit 1
