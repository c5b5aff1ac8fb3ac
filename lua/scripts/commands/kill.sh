# shellcheck shell=sh
# Follows unit.sh, and stop.sh follows with the kill command.
# Kills the processes of the start command, and a stop command that hangs.
for one in "$stop_unit" "$unit"; do
    if unit_has_processes "$one"; then
        kill_cgroup
    fi
done
if ! $systemd; then
    find_tag "$3"
    while signal_tagged KILL; do
        sleep 0.05
    done
fi
