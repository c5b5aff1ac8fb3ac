# shellcheck shell=sh
# shellcheck disable=SC2154,SC2034,SC2317  # follows systemd/state.sh
# Prints those of the units $1, $2 …, their members and their triggers that polkit does not let the guardian kill.
[ "$(systemctl show --value -p User baton-guardian.service 2>/dev/null)" = baton ] || exit 0
print_if_missing() { grep -Fxqse "$id" /etc/baton/units || printf ' %s' "$id"; }
each=print_if_missing
for unit; do read_state "$unit"; done
