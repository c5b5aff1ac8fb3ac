# shellcheck shell=sh
# Follows processes.sh and linux/unit_links.sh. Prints the units that use the mount points in the lines of $2, except
# jobs, the machine's own services, the units of the services $1, and the transient units whose names begin with $3.
set +f # properties.sh has turned patterns off.
pids=$(list_processes "$1") || exit
list_mounts >/dev/null || exit # The pipeline below would hide this failure.
own=$(printf '%s\n' "$pids" | sed 's,^,/proc/,' | prefix_units | cut -d ' ' -f 1 | sort -u | tr '\n' ' ')
printf '%s\n' "$2" | list_disk_users | cut -d ' ' -f 1 | sort -u | while read -r unit; do
    case $unit in
    "$3"*) ;;
    *.service) is_in "$unit" "$own" || is_infrastructure "$unit" || is_job "$unit" || printf '%s\n' "$unit" ;;
    esac
done
