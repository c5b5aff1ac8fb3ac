# shellcheck shell=sh
# Exits with 0 if the Dovecot instance with the configuration file $1 runs, with 3 if not, and with 9 if unknown. The
# PID in master.pid does not count if another program has reused it, or if it is a zombie. Without root, /proc/PID/exe
# of a root process can't be read, so the process name is compared instead. If /proc hides other users' processes, the
# state is unknown.
base=$(doveconf -c "$1" -h base_dir) || exit 9
[ -d "$base" ] || exit 3
[ -x "$base" ] || exit 9
[ -s "$base/master.pid" ] || exit 3
read -r pid <"$base/master.pid" || exit 9
case $(readlink "/proc/$pid/exe") in
*/dovecot | *"/dovecot (deleted)") exit 0 ;;
/*) exit 3 ;;
esac
[ -r /proc/1/status ] || exit 9
status=$(cat "/proc/$pid/status" 2>/dev/null) || exit 3
case $status in
*"State:	Z"*) exit 3 ;;
"Name:	dovecot
"*) exit 0 ;;
esac
exit 3
