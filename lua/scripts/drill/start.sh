# shellcheck shell=sh
# shellcheck disable=SC2016,SC2154  # for perl; follows linux/limit.sh and systemd/members.sh
# Starts trace.pl, which is on stdin, as the transient unit $2 for the units $1. When it ends, systemd removes its
# output. $3 to $7 are its variables SHARES, DISKS, HARMLESS_READS, HARMLESS_WRITES and OPTIONAL. Prints "tracing", or
# why this server can't be traced at all. Fails after any other error.
if [ ! -d /run/systemd/system ]; then
    echo 'that needs systemd'
    exit 0
elif ! command -v perl >/dev/null; then
    echo 'that needs perl'
    exit 0
elif [ "$(id -u)" != 0 ]; then
    echo 'that needs root'
    exit 0
fi
script=$(cat) members=''
for name in $1; do
    read_service "$name"
    members="$members$seen
"
done
resolve() { printf '%s' "$1" | run_limited 10 xargs -r -d '\n' readlink -m; }
shares=$(resolve "$3") && disks=$(resolve "$4") || exit
# shellcheck disable=SC2086  # a list
environment_files=$([ -z "$members" ] || systemctl show --value -p EnvironmentFiles -- $members) || exit

systemctl stop -- "$2" 2>/dev/null
since=$(date +%s)
if error=$(systemd-run --quiet --collect --unit="$2" --description='Observe the service for a drill' --nice=-10 \
    -p Type=forking -p RuntimeDirectory="$2" -p RuntimeDirectoryMode=0700 \
    --setenv=SCRIPT="$script" --setenv=LOG="/run/$2/log" --setenv=UNITS="$members" \
    --setenv=SHARES="$shares" --setenv=DISKS="$disks" --setenv=HARMLESS_READS="$5" --setenv=HARMLESS_WRITES="$6" \
    --setenv=ENVIRONMENT_FILES="$environment_files" --setenv=LIMIT_FUNCTION="$LIMIT_FUNCTION" --setenv=OPTIONAL="${7:-}" \
    perl -e 'eval $$ENV{SCRIPT}; die $$@' 2>&1); then
    echo tracing
    exit 0
fi
journalctl --sync
reason=$(journalctl -q -o cat -n 1 --since "@$since" "_SYSTEMD_UNIT=$2.service" + "SYSLOG_IDENTIFIER=perl")
case $reason in
'fanotify is not available'*) printf '%s\n' "$reason" ;;
*) printf '%s\n' "${reason:-$error}" >&2 && exit 1 ;;
esac
