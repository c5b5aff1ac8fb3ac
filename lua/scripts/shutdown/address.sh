# shellcheck shell=sh
# Resets the connections of the address $1, and removes it from every interface.
ss -K -Hnt state connected exclude time-wait src "[$1]" 2>/dev/null
ip -o address show to "$1" | while read -r _ interface _ cidr _; do
    ip address del "$cidr" dev "$interface"
done
left=$(ip -o address show to "$1") || exit
[ -z "$left" ]
