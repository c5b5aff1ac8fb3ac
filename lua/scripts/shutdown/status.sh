# shellcheck shell=sh
# Prints the boot ID, and whether the unit $1 of prepare.sh has run the stop list. $2 is the watcher's state directory.
read -r boot </proc/sys/kernel/random/boot_id
grant=
{ read -r grant <"$2/grant"; } 2>/dev/null
rest="${grant:+ grant=$grant}: $boot"
[ -e "/run/$1/stopped" ] || { echo "running$rest" && exit 0; }
# A soft reboot keeps /run and the ID of the boot.
case $(systemctl is-system-running 2>&1) in running | degraded | starting) echo "running$rest" && exit 0 ;; esac
echo "stopped$rest"
# The resources are checked before this script runs, so only a request that finds "seen" began after the stop.
[ ! -e "/run/$1/seen" ] || : >"/run/$1/fetched"
: >"/run/$1/seen"
