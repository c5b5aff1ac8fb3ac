# shellcheck shell=sh
# shellcheck disable=SC2034,SC2317  # follows members.sh, stop_job.sh and permit/common.sh
# Kills all processes of the unit $1 and of its members. The stop job comes first, so that Restart= does not apply.
kill_unit() {
    if [ "$unit_state" = stopped ]; then
        return 0
    fi
    stop_units --no-block -- "$id"
    systemctl kill --signal=KILL -- "$id" 2>/dev/null
    kill_cgroup
}
revoke_permit_of "$1"
read_service "$1" kill_unit
# Kill again: the stop job may have begun its next command.
read_service "$1" kill_unit
