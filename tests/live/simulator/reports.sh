#!/bin/bash
# The simulator's reports have the same state and fields as those of the status scripts on a real systemd.
# shellcheck source=tests/live/simulator/common
. "$(dirname "$0")/common"
lab_load scripts
lab_enter systemd "$@"
player_up
lab_serve_on server01 >/dev/null || lab_broken "can't start the service"

# The commands and the agent control the same unit, so that the player's faults apply to them too.
lab_write server01 /opt/agent 755 <<END
#!/bin/sh
case \$1 in
meta-data) echo '<resource-agent name="agent"><actions><action name="start" timeout="300s"/>
    <action name="stop" timeout="300s"/><action name="monitor" timeout="2s" interval="10s"/></actions></resource-agent>' ;;
monitor)
    [ -e $PLAYER_UNIT ] || exit 5
    [ ! -e $PLAYER_STATUS_HANGS ] || sleep 60
    systemctl --quiet is-active records || exit 7
    ;;
esac
END

unit_status() { run_scripts "$UNIT_FUNCTIONS systemd/status.sh" records.service; }
commands_status() {
    SCRIPT_SETTINGS=status_timeout=2 run_scripts 'linux/limit.sh linux/cgroup.sh commands/unit.sh commands/status.sh' baton-own \
        '/opt/agent monitor || exit 3'
}
agent_status() {
    run_scripts 'linux/limit.sh linux/cgroup.sh commands/unit.sh ocf/common.sh ocf/status.sh' baton-agent '' /opt/agent \
        "$(<"$LAB_ROOT/lua/scripts/ocf/meta_data.awk")" 0 1
}

# Prints the state and the fields of a report, one on each line. PIDs, times and counts above 0 become N.
normalize() {
    cut -d : -f 1 | tr ' ' '\n' | sed -E 's/^(started|age|expires)=.*/\1=N/; s/^(watch|restarts)=[1-9].*/\1=N/' | sort
}

print_simulated_report() {
    player_query '.timeline[].text' | sed -n 's/.*server01: status: service:records[^ ]* \([^,]*\).*/\1/p' | tail -n 1
}

reports_running() { "$STATUS" | grep '^running'; }
reports_agree() { "$STATUS" | normalize | diff -U 20 --label simulator --label lab "$LAB_DIR/expected" -; }

# Lifts all faults, and leaves the service stopped.
reset_server() {
    play_recover server01
    play_recover_service server01
    play_allow_start_stop server01
    lab_on server01 sh -c 'systemctl stop --no-block records needed; systemctl kill --signal=KILL records
        systemctl stop records; systemctl reset-failed; rm -rf /run/baton-ocf'
}

# compare TITLE SCENARIO-ACTIONS EXPECTED-PATTERN [SECONDS]: compares the reports at that time after the actions.
# With BEFORE='stop()', the service is stopped before them; otherwise Baton is paused, so that it repairs nothing.
compare() {
    local words
    echo "return scenario 'x' { at(20, ${BEFORE:-pause()}), at(30, $2), ends(30 + ${4:-5}) }" >"$LAB_DIR/situation.lua"
    player_simulate "$LAB_DIR/situation.lua" --all
    check "$1: the simulator reports $3" grep -E "$3" <(print_simulated_report) || print_simulated_report
    print_simulated_report | normalize >"$LAB_DIR/expected"

    reset_server >/dev/null 2>&1
    if [ -z "${BEFORE:-}" ]; then
        service_start server01 && wait_for reports_running || lab_broken "can't start the service"
    fi
    while read -r -u 7 -a words; do
        "play_${words[2]}" "${words[@]:3}" >"$LAB_DIR/faults.log" 2>&1 ||
            lab_broken "can't play ${words[*]:2}: $(tail -n 3 "$LAB_DIR/faults.log")"
    done 7< <("$LAB_HERE/read-scenario" "$LAB_DIR/situation.lua" | grep '^at 30000 ')
    check "$1: the script agrees" wait_for reports_agree
}

# There is no batond to check the status.
player_await_status() { "$STATUS"; }

N='"server01"'
STATUS=unit_status
compare "a running unit beside a package manager" "lock_packages $N" '^running .*watch=.* up='
compare "the stop of a restart" "slow_stop($N, 60), restart_service($N, 0)" '^stopping job'
compare "the start of a restart" "slow_start($N, 60), restart_service($N, 0)" '^starting job'
compare "a restart before the port opens" "restart_service($N, 60)" '^running .*started='
compare "a stop by hand" "bring_down($N, 'service')" '^stopped stopped_by_job restarts'
compare "an upgrade" "upgrade_service($N, 60)" '^stopped stopped_by_job package_lock'
compare "the stop of an upgrade" "slow_stop($N, 60), upgrade_service($N, 60)" '^stopping job package_lock'
compare "a SIGTERM" "terminate_service $N" '^stopped restarts'
compare "a SIGTERM beside a package manager" "lock_packages $N, terminate_service $N" '^stopped package_lock'
compare "a crash" "crash_service $N" '^stopped crashed'
compare "a crash loop" "crash_loop $N" '^starting job restarts=[1-9]' 7.9
compare "a lost daemon" "lose_daemon $N" '^failed lost_processes'
compare "a missing unit" "bring_down($N, 'service'), uninstall_service $N" '^stopped unready'

STATUS=commands_status
lab_configure_elements <<<'<resources><commands name="records" start="true" stop="true" status="true"/></resources>'
compare "commands after a crash" "crash_service $N" '^stopped$'
compare "a status command that hangs" "hang_status $N" '^failed timed_out'

STATUS=agent_status
lab_configure_elements <<<'<resources><ocf name="records" agent="test:agent"/></resources>'
compare "a running agent" "lock_packages $N" '^running start_timeout=.* stop_timeout=.* age=.* expires='
compare "an agent after a crash" "crash_service $N" '^stopped crashed'
compare "a monitor that hangs" "hang_status $N" '^failed timed_out' 15
BEFORE='stop()' compare "an agent without its program" "uninstall_service $N" '^stopped unstarted'
