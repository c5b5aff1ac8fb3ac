# shellcheck shell=sh
# Prints "package NAME VERSION", "program PATH CHECKSUM" and "unit NAME CHECKSUM" for the units $1, $2 …
for unit; do
    name=${unit%%[@.]*}
    # shellcheck disable=SC2016  # for dpkg-query
    dpkg-query -W -f '${db:Status-Status} ${Package} ${Version}\n' "$name" "$name-*" 2>/dev/null | sed -n 's/^installed/package/p'
    [ -e /var/lib/dpkg/status ] || rpm -qa --qf 'package %{NAME} %{EVR}\n' "$name" "$name-*" 2>/dev/null
    program=$(systemctl show --value -p ExecStart -- "$unit" | sed -n '1s/^{ path=\([^ ]*\) .*/\1/p')
    program=$(PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin command -v "$program") # as systemd does
    case $program in
    */sh | */bash | */true | */env) ;;
    /*) [ ! -f "$program" ] || echo "program $program $(cksum <"$program")" ;;
    esac
    echo "unit $unit $(systemctl cat -- "$unit" 2>/dev/null |
        grep -Ev '^[[:space:]]*([#;[]|$|Description=|Documentation=)|/run/baton.(permit|standby)/' | cksum)"
done
