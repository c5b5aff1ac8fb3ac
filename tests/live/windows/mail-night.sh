#!/bin/bash
# The SmarterMail policy, at its default settings, lives through rounds of one or two random faults on modelled Windows
# hosts, for BATON_TEST_SECONDS (300). After each round, the service must return without an operator. It may never run
# on both hosts, nor start without its share. The model stores no mail; failover/mail-night.sh tests that on Linux.
# shellcheck disable=SC2034,SC2317,SC2119  # variables and functions for the nemesis; no settings
# shellcheck source=tests/live/support/windows-test
. "$(dirname "$0")/../support/windows-test" "$@"
LAB_SERVERS=(server01 server02) LAB_DIR=$work
# shellcheck source=tests/lab/nemesis
. "$top/tests/lab/nemesis"
SEED=${BATON_SEED:-$RANDOM}
RETURN_S=400 # two minutes for the service to recover, a start that times out, and a failover
UNNOTICED_S=15 # until then, the last probe of the share may be older than its loss

NEMESIS_TARGETS=(active active other) NEMESIS_SECONDS=(2 5 12 25) NEMESIS_PAIR_ODDS=2
NEMESIS_FAULTS=(crash hang stop_pool stop_nlb power_cut share_away share_read_only kill_powershell restart_batond
    failover failback maintenance drill stop)

lab_address_owner() { lua 'return lab.running()'; }
one_or_all() { if [ $(($2 % 2)) = 0 ]; then echo "$1"; else echo "${LAB_SERVERS[@]}"; fi; } # SERVER NUMBER
on_hosts() { # "SERVER…" CHUNK: runs the chunk with `host` set to each of them
    change "for name in ('$1'):gmatch '%S+' do local host = lab[name] $2 end"
}

# ---- The faults. Each gets a server, a duration in seconds and a random number; `heal` ends them all --------------

fault_crash() { on_hosts "$1" 'lab.crash(host, "MailService")'; }
fault_hang() { on_hosts "$1" 'host.faults.hung_service = true' && sleep "$2"; }
fault_stop_pool() { on_hosts "$1" 'host.pools.SmarterMail = "Stopped"'; }
fault_stop_nlb() { on_hosts "$1" 'host.nlb.state = "Stopped"'; }
fault_kill_powershell() { on_hosts "$1" 'lab.kill_powershells(host)'; }
fault_power_cut() {
    on_hosts "$(one_or_all "$1" "$3")" "lab.power_off(host) host.delays.boot = name == '$1' and $2 or 10 lab.power_on(host)"
    sleep "$2"
}
fault_share_away() { on_hosts "$(one_or_all "$1" "$3")" 'host.faults.no_share = host.faults.no_share or lab.now()' && sleep "$2"; }
fault_share_read_only() { change 'for _, share in pairs(lab.shares) do share.writable = false end' && sleep "$2"; }
fault_restart_batond() { : >"$work/restart"; } # Only the test's own shell can wait for batond.
fault_failover() { run_baton failover mail --wait; }
fault_failback() { run_baton failback mail --wait; }
fault_drill() { run_baton drill mail --wait; }
fault_maintenance() { run_baton maintenance mail "$1" --reason night && sleep "$2"; }
fault_stop() { run_baton stop mail --reason night && sleep "$2"; }

heal() {
    on_hosts "${LAB_SERVERS[*]}" 'host.faults.hung_service, host.faults.no_share = nil, nil'
    change 'for _, share in pairs(lab.shares) do share.writable = true end'
    if rm "$work/restart" 2>/dev/null; then
        kill -KILL "$batond" && wait "$batond" 2>/dev/null
        start_batond
    fi
}

revoke_orders() {
    local server
    status_is '.stopped | not' || run_baton start mail
    for server in $(run_baton status --json | jq -r '.groups[0].nodes[] | select(.maintenance != null) | .name'); do
        run_baton maintenance mail "$server" --end
    done
}

# ---- The checks ---------------------------------------------------------------------------------------------------

# Prints the host that greets a client at the floating address.
find_greeter() { timeout 3 head -n 1 </dev/tcp/127.0.0.100/25 | grep -o 'server0[12]'; }
has_returned() { revoke_orders; find_greeter; }
is_settled() {
    local server
    revoke_orders
    server=$(find_greeter) && is_guarded "$server" && run_baton status mail | grep "^mail runs on $server\."
}

nemesis_end_round() { # DESCRIPTION
    local ended=$SECONDS what="seed $SEED, $1"
    heal
    require "the service returns by itself ($what)" wait_for $RETURN_S has_returned
    echo "    the service returned after $((SECONDS - ended)) s"
    require "the standby returns by itself, and the headline is true ($what)" wait_for $RETURN_S is_settled
    require "the service never ran on both ($what)" never_two
    require "nothing started without the share ($what)" is 'return lab.started_without_share' nil
}

hosts_start && hosts_as_documented && change 'lab.hurry() lab.open_ports()' || exit 1
on_hosts "${LAB_SERVERS[*]}" "local service = host.services.MailService
    local first_words = service.first_words
    function service.first_words()
        if host.faults.no_share and lab.now() - host.faults.no_share > $UNNOTICED_S then
            lab.started_without_share = name
        end
        return first_words and first_words()
    end"
hosts_configure
start_batond
require "the pair is guarded" wait_for is_guarded server01

echo "to repeat: BATON_SEED=$SEED $0 $1"
nemesis_rounds "$SEED" "${BATON_TEST_SECONDS:-300}"
echo "$NEMESIS_ROUNDS rounds"
finish
