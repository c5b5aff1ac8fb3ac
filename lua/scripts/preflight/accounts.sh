# shellcheck shell=sh
# shellcheck disable=SC2154,SC2086,SC2046,SC2013  # follows systemd/members.sh; $1 and $seen are lists
# Prints "KIND NAME ID" for the local users and groups, and "uses KIND NAME" for those that write the data of the units
# $1. These are the accounts in the unit files, and those of the processes that own files in the directories $2, $3 …
units=$1 owners=''
shift
print_use() { # user|group NAME-OR-ID
    case $1 in user) getent passwd "$2" ;; *) getent group "$2" ;; esac |
        awk -F: -v kind="$1" '{ print kind, $1, $3; print "uses", kind, $1 }'
}
awk -F: '$3 < 1000 || FNR < 200 { print FILENAME ~ /group/ ? "group" : "user", $1, $3 }' /etc/passwd /etc/group
for unit in $units; do
    read_service "$unit" || exit
    for account in $(systemctl show -p User,Group -- $seen | sed -n 's/^U\(.*=.\)/u\1/p; s/^G\(.*=.\)/g\1/p' | sort -u); do
        print_use "${account%=*}" "${account#*=}"
    done
    for path in $(systemctl show --value -p ControlGroup -- $seen); do
        : "${owners:=$(timeout -s KILL 5 find -H "$@" -maxdepth 3 -printf 'user=%U\ngroup=%G\n' 2>/dev/null | sort -u | xargs)}"
        for account in $(grep -lsF ":$path" $(set +f && echo /proc/[0-9]*/cgroup) | sed 's/cgroup$//' |
            xargs -r stat -c 'user=%u group=%g' 2>/dev/null | sort -u); do
            ! is_in "$account" "$owners" || print_use "${account%=*}" "${account#*=}"
        done
    done
done
