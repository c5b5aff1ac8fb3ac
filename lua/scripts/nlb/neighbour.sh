# shellcheck shell=sh
# Looks up the address $1 in the neighbour table. Exits with 0 for the MAC address of an NLB cluster (unicast, multicast
# or IGMP multicast), with 1 for another one, which is printed, and with 3 if there is none, as behind a router.
mac=$(ip -o neighbour show to "$1" | sed -n 's/.* lladdr \([0-9a-f:]*\).*/\1/p' | head -n 1)
case $mac in
'') exit 3 ;;
0[23]:bf:* | 01:00:5e:7f:*) exit 0 ;;
esac
echo "$mac"
exit 1
