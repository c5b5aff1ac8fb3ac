# shellcheck shell=sh
# Stops the Dovecot instance with the configuration file $1, if it runs; doveadm would fail otherwise.
base=$(doveconf -c "$1" -h base_dir) || exit 9
[ -s "$base/master.pid" ] || exit 0
read -r pid <"$base/master.pid"
case $(readlink "/proc/$pid/exe") in
*/dovecot | *"/dovecot (deleted)") ;;
*) exit 0 ;;
esac
doveadm -c "$1" stop
