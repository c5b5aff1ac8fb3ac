# shellcheck shell=sh
# shellcheck disable=SC2154  # members.sh sets $seen
# Follows systemd/members.sh and linux/unit_links.sh. Prints "UNIT PORT_OR_PATH" for the listeners of the units $@.
[ -d /run/systemd/system ] || exit 0
listeners=$(list_listeners) || exit
for wanted_unit; do
    read_service "$wanted_unit" || exit
    printf '%s\n' "$listeners" | UNIT=$wanted_unit MEMBERS=" $seen " awk '
        $1 != "udp" && index(ENVIRON["MEMBERS"], " " $2 " ") { print ENVIRON["UNIT"], $3 }'
done
