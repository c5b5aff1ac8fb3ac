# shellcheck shell=sh
# shellcheck disable=SC2034,SC2317,SC2086,SC2016  # follows systemd/members.sh and permit/common.sh; lists
# Kills a second instance, and then runs the resource's stop or kill command $4, $5 … so that it can't write to the data
# of the first. $1 has the directories of that data, in systemd's syntax. $2 is the resource's unit, and $3 a script
# that kills the service on the resource's port; both may be empty.
export BATON_LIVE_DATA="$1" # for commands/stop.sh
unit=$2 kill_listeners=$3 units='' cgroups='' lasting_units='' drop_ins=''
shift 3

# systemd runs ExecStop and ExecStopPost even after a kill, and deletes the PIDFile.
print_drop_in() {
    printf '%s\n' '[Service]' Restart=no KillSignal=SIGKILL PIDFile=
    [ -n "$BATON_LIVE_DATA" ] || return 0
    printf '%s\n' PermissionsStartOnly=no ReadWritePaths= "ReadOnlyPaths=$BATON_LIVE_DATA"
    # A command with the prefix "+" ignores ReadOnlyPaths, so it is skipped.
    systemctl show -p ExecStopEx,ExecStopPostEx -- "$id" | sed -n 's/Ex=.* flags=[^;]*privileged.*/=/p'
}

# A unit with neither a process nor a port has only an effect, such as a mount, which its ExecStop must undo.
suspend_unit() {
    if [ "${id##*.}" != service ] || [ "$unit_state" = stopped ]; then
        return 0
    fi
    has_processes || [ -n "$kill_listeners" ] || return
    signal_cgroup STOP
    units="$units $id" cgroups="$cgroups $cgroup"
    drop_ins="$drop_ins /run/systemd/system/$id.d/zz-baton-evict-$$.conf"
    get_property RemainAfterExit
    [ "$value" = no ] || lasting_units="$lasting_units $id"
}

install_drop_ins() {
    # The drop-ins must go even if this script is killed.
    systemd-run --quiet --collect --description='Clean up after the kill of a second instance' \
        --setenv=FILES="$drop_ins" --setenv=SCRIPT=/proc/$$ \
        sh -c 'while [ -e $$SCRIPT ]; do sleep 0.1; done; ! rm $$FILES 2>/dev/null || systemctl daemon-reload' || return
    for file in $drop_ins; do
        id=${file%.d/*}
        id=${id##*/}
        (umask 022 && mkdir -p "${file%/*}" && print_drop_in >"$file")
    done
    systemctl daemon-reload
}

if [ -n "$unit" ] && [ -w /run/systemd/system ]; then
    revoke_permit_of "$unit"
    read_service "$unit" suspend_unit
fi
[ -z "$units" ] || install_drop_ins
# The listeners die first, because the death of the unit's main process begins its ExecStop.
sh -c "$kill_listeners"
for cgroup in $cgroups; do
    kill_cgroup
done
"$@"
code=$?
if [ -n "$units" ]; then
    systemctl stop -- $units
    # An ExecStop may fail because it can't write, or finds no process.
    [ -z "$lasting_units" ] || systemctl reset-failed -- $lasting_units
    rm -f $drop_ins
    systemctl daemon-reload
fi 2>/dev/null
exit $code
