# shellcheck shell=sh
# shellcheck disable=SC2034  # for the other parts of node.sh
# Keeps a listing of systemd's units for the fingerprint.

# Prints "unit=OWNER member SERVICE" for each started service that stops with another unit, because systemd shows such a
# member only while it is loaded. systemd is queried once for each service; $units has the earlier answers.
list_members() {
    started=$(ls /run/systemd/units)
    known=$(printf '%s\n' "$started" | cat - "$units" | awk '
        sub(/^invocation:/, "") { up[$0] }
        $2 == "member" && $3 in up { print }')
    # shellcheck disable=SC2046  # a list
    set -- $(printf '%s\n' "$known" "$started" | awk '
        { known[$3] }
        sub(/^invocation:/, "") && /[.]service$/ && !($0 in known) { print }')
    printf '%s\n' "$known"
    [ $# -gt 0 ] || return 0
    systemctl show -p Id,PartOf,BindsTo,StopPropagatedFrom -- "$@" | sed 's/"//g; s/\\\\/\\/g; s/=/ /' | awk '
        $1 == "Id" { id = $2; print "asked member", id; next }
        { for (i = 2; i <= NF; i++) print "unit=" $i, "member", id }'
}

# Lists the state of systemd's units in lines of "unit=NAME STATE".
list_unit_states() {
    {
        ls -l /run/systemd/units
        printf '%s\n' /sys/fs/cgroup/*.slice/*.service /sys/fs/cgroup/*.slice/*.slice/*.service
        systemctl list-units --plain --no-legend --full --type=service,target
    } | awk '/ invocation:/ { sub(/.* invocation:/, ""); print "unit=" $1, $3; print "up=" $1, "yes"; next }
        /^\// { sub(/.*\//, ""); print "unit=" $0, "cgroup"; next }
        { print "unit=" $1, $2, $3, $4, $5 }'
}

# Prints a text that changes with the unit files, a reload of systemd, and a boot. It omits Baton's own files, which
# has_files covers: their installation for one group does not concern the others.
list_unit_files() {
    cat /proc/sys/kernel/random/boot_id
    stat -c %y /run/systemd /lib/systemd/system
    find /etc/systemd/system/ ! -type d ! -name 'baton-*-shutdown.service' ! -name '*-baton-permit.conf' \
        ! -name '.baton-*' -exec stat -c '%n %z' {} +
}

# Prints the lines for the words of read_fingerprint that are about systemd.
list_units() {
    printf 'systemd '
    list_unit_files | cksum
    unit_states=$(list_unit_states)
    printf 'units '
    printf '%s\n' "$unit_states" | grep -v '^[a-z]*=session-[^ ]*[.]scope ' | cksum
    printf '%s\n' "$unit_states"
    list_members
}

# The file $units expires when systemd starts or stops a unit (each has a link in units/), is reloaded or gets a unit
# enabled, and after five minutes.
# shellcheck disable=SC3013  # all three shells have -ot
are_units_current() {
    [ /run/systemd/units -ot "$units" ] || return
    [ /run/systemd -ot "$units" ] || return
    if [ /etc/systemd/system/multi-user.target.wants -nt "$units" ]; then
        return 1
    fi
    read -r _ generation expiry <"$units" || return
    [ "$now" -lt "$expiry" ]
}

# The file gets the time at which the listing began, so that a change during the listing makes it expire.
write_units() {
    true >"$units.$id.began" || return
    echo "generation $id $((now + 300000))" >"$units.$id" || return
    list_units >>"$units.$id" || return
    touch -r "$units.$id.began" "$units.$id" || return
    mv -f "$units.$id" "$units"
}

# Keeps the output of list_units in the file $units, and sets $generation to its number. systemd keeps the links in
# units/ only for its journal, and may drop them. So this fails, and no status is cached, unless the journal has one.
read_units() {
    [ -h /run/systemd/units/invocation:systemd-journald.service ] || return
    find_record_directory || return
    units=$records/units
    if are_units_current; then
        return 0
    fi
    generation=$id
    write_units
    set -- $?
    rm -f "$units.$id.began" "$units.$id"
    return "$1"
}
