# shellcheck shell=sh
# Prints those of the units $1, $2 …, their members and their triggers that polkit does not let the guardian kill.
[ "$(systemctl show --value -p User baton-guardian.service 2>/dev/null)" = baton ] || exit 0
set -f
for unit in $(systemctl show --value -p Id,ConsistsOf,BoundBy,PropagatesStopTo,TriggeredBy,Triggers -- "$@"); do
    grep -Fxqse "$unit" /etc/baton/units || printf ' %s' "$unit"
done
