# shellcheck shell=sh
# shellcheck disable=SC2086,SC2046,SC2013  # follows systemd/members.sh; $1 and $seen are lists
# Prints "KIND NAME ID" for the local users and groups, and "uses KIND NAME" for those that write the data of the units
# $1. These are the accounts in the unit files, and those of the processes that own files in the directories $2, $3 …
units=$1 owners=''
shift

print_use() { # user|group NAME-OR-ID
    case $1 in
    user) database='passwd' ;;
    *) database='group' ;;
    esac
    getent $database "$2" | awk -F: -v kind="$1" '{ print kind, $1, $3; print "uses", kind, $1 }'
}

# Prints "user=UID group=GID" for the processes in the cgroup $1.
list_process_accounts() {
    grep -lsF ":$1" $(set +f && echo /proc/[0-9]*/cgroup) | sed 's/cgroup$//' |
        xargs -r stat -c 'user=%u group=%g' 2>/dev/null | sort -u
}

awk -F: '$3 < 1000 || FNR < 200 { print FILENAME ~ /group/ ? "group" : "user", $1, $3 }' /etc/passwd /etc/group
for unit in $units; do
    read_service "$unit" || exit
    accounts=$(systemctl show -p User,Group -- $seen | sed -n 's/^User=\(.\)/user=\1/p; s/^Group=\(.\)/group=\1/p' | sort -u)
    for account in $accounts; do
        print_use "${account%=*}" "${account#*=}"
    done
    for path in $(systemctl show --value -p ControlGroup -- $seen); do
        if [ -z "$owners" ]; then
            owners=$(run_limited 5 find -H "$@" -maxdepth 3 -printf 'user=%U\ngroup=%G\n' 2>/dev/null | sort -u | xargs)
        fi
        for account in $(list_process_accounts "$path"); do
            if is_in "$account" "$owners"; then
                print_use "${account%=*}" "${account#*=}"
            fi
        done
    done
done
