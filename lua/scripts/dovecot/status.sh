# shellcheck shell=sh
# Exits with 0 if the Dovecot of the configuration file $1 runs, with 3 if not, and with 9 if that is unknown.
# The master's pid file says who; a number that another program has got since,
# or a corpse that nobody has buried yet, does not count (a corpse has no exe). Who is not
# root can't read the link of a process that is: its name has to do. Where processes are hidden
# nobody can say.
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
