# shellcheck shell=sh
# Kills the Dovecot instance with the configuration file $1. The master comes first, so that it starts no new children.
base=$(doveconf -c "$1" -h base_dir) || exit 9
[ -s "$base/master.pid" ] || exit 0
read -r pid <"$base/master.pid"
case $(readlink "/proc/$pid/exe") in
*/dovecot | *"/dovecot (deleted)") ;;
*) exit 0 ;;
esac
children=$(ps -o pid= --ppid "$pid")
kill -s KILL "$pid" $children 2>/dev/null
exit 0
