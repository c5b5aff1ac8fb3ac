# shellcheck shell=sh
# Follows linux/sockets.sh.
# Blocks a node with nftables on a Linux file server. file_server.lua describes the arguments. The chain uses the
# prerouting hook, because packets for a container never pass the input hook.
verb=$1 name=$2 file=/etc/baton-fence/$2.nft PATH=$PATH:/usr/sbin:/sbin
shift 2
set -e

fail() {
    echo "$*" >&2
    exit 1
}

tables=$(nft list tables)
case $verb in
ask)
    if [ -e "$file" ] || echo "$tables" | grep -qxF "table inet $name"; then
        exit 3
    fi
    exit 0
    ;;
give)
    rm -f "$file"
    sync -d /etc/baton-fence
    exec nft "add table inet $name; delete table inet $name"
    ;;
esac
grep -qs '^include "/etc/baton-fence/\*.nft"' /etc/nftables.conf /etc/sysconfig/nftables.conf ||
    fail 'a reboot would end the fence: nftables.conf lacks include "/etc/baton-fence/*.nft"'
if [ -d /run/systemd/system ] && ! systemctl -q is-enabled nftables; then
    fail 'a reboot would end the fence: nftables.service is not enabled'
fi
[ "$verb" = cut ] || exec ip -o address show
mkdir -p /etc/baton-fence
{
    echo "add table inet $name; flush table inet $name"
    echo "add chain inet $name fence { type filter hook prerouting priority -300; }"
    for address; do
        case $address in
        *:*) family=ip6 ;;
        *) family=ip ;;
        esac
        echo "add rule inet $name fence $family saddr $address drop"
    done
} >"$file.new"
nft -f "$file.new"
rules=$(nft list table inet "$name")
[ "$(echo "$rules" | grep -c ' saddr .* drop$')" = $# ] || fail "nft does not list the rules that it has accepted"
sync -d "$file.new"
mv "$file.new" "$file"
sync -d /etc/baton-fence
for address; do
    ss -tnK dst "[$address]" >/dev/null
    left=$(list_sockets tcp state established dst "[$address]")
    [ -z "$left" ] || fail "ss -K did not close the connections of $address"
done
