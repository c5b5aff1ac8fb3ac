# shellcheck shell=sh
# Follows linux/limit.sh. Prints what this node's filters say about the controller, and about the addresses after $1.
# $1 is the network in which clients reach the node. packet_filter.lua reads the lines:
#
#   controller ADDRESS
#   interface NAME           of that network
#   ban FILTER ADDRESS       "hosts.deny" lists the address, or "fail2ban" has banned it
#   iptables ADDRESS RULE    a rule for that source
#   member ADDRESS SET       of nftables; SET is "FAMILY TABLE NAME"
#   nft LINE                 the tables, the chains of the hook input, and all other rules about a source
#
# A program that is missing, slow or not allowed adds no line.
LINES_MAX=150
echo "controller ${SSH_CONNECTION%% *}"
ip -o address show to "$1" | awk '{ print "interface", $2; exit }'
shift
[ -z "${SSH_CONNECTION:-}" ] || set -- "${SSH_CONNECTION%% *}" "$@"

query() { command -v "$1" >/dev/null && run_limited 3 "$@" 2>/dev/null; }

rules=$(query nft --terse --stateless list ruleset | awk '
    $1 == "table" { print }
    $1 == "type" && $4 == "input" { is_input = 1 }
    is_input || / saddr / { print }
    $1 == "}" { is_input = 0 }' | head -n "$LINES_MAX")
printf '%s\n' "$rules" | sed 's/^[[:space:]]*/nft /'

printf '%s\n' "$rules" | awk '
    $1 == "table" { table = $2 " " $3 }
    / (drop|reject)/ && match($0, / saddr @[^ ]+/) { print table, substr($0, RSTART + 8, RLENGTH - 8) }' |
    sort -u | head -n 20 | while read -r family table name; do
    query nft list set "$family" "$table" "$name" </dev/null | tr -s ', \t' '\n' | awk -v wanted=" $* " \
        -v set="$family $table $name" '$0 != "" && index(wanted, " " $0 " ") { print "member", $0, set }'
done

saved=$(query iptables-save; query ip6tables-save)
for address; do
    printf '%s\n' "$saved" | awk -v address="$address" '
        index($0, " -s " address "/32 ") || index($0, " -s " address "/128 ") { print "iptables", address, $0 }' | head -n 10
    if sed 's/#.*//; /EXCEPT/Id' /etc/hosts.deny 2>/dev/null | grep -qwF -e "$address"; then
        echo "ban hosts.deny $address"
    fi
done

# It prints a list of jails for each address, such as [['dovecot'], []].
query fail2ban-client banned "$@" | sed -n "s/^\[\[\(.*\)\]\]\$/\1/p" | awk -v addresses="$*" '{
    split(addresses, address, " ")
    count = split($0, jails, /\], \[/)
    for (i = 1; i <= count; i++) {
        if (jails[i] != "") print "ban fail2ban", address[i]
    }
}'
