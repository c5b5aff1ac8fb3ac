#!/bin/bash
# Feeds a real batond's output to real monitoring systems: promtool checks the metrics, Prometheus scrapes them and
# evaluates every dashboard and alert expression, Nagios loads its definitions, and `baton check` is verified in several
# service states.
set -u
export LC_ALL=C.UTF-8

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" promtool prometheus nagios4 jq xmllint curl
root=$(cd "$(dirname "$0")/../../.." && pwd)
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"

passed=0
failed=0
verdict() { # TITLE FINDINGS: passes if FINDINGS is empty
    if [ -z "$2" ]; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        printf '%s:\n%s\n' "$1" "$2"
    fi
}

# Runs a command, and prints its output only if it fails.
quiet() {
    local said
    said=$("$@" 2>&1) || printf '%s\n' "${said:-it ended with $?}"
}

# ---- The files ------------------------------------------------------------------------------

files=$root/tools/monitoring
verdict "alert rules" "$(quiet promtool check rules "$files/prometheus-rules.yml")"
verdict "unit tests of the alert rules" "$(quiet promtool test rules "$root/tests/live/monitoring/monitoring-rules.yml")"
verdict "scrape configuration" "$(quiet promtool check config --syntax-only "$files/prometheus.yml")"
verdict "PRTG's files" "$(quiet xmllint --noout "$files"/*.ovl "$files/baton.odt")"

mkdir -p "$work/nagios/results"
cat >"$work/nagios/main.cfg" <<END
cfg_file=$files/nagios.cfg
log_file=$work/nagios/log
check_result_path=$work/nagios/results
temp_path=$work/nagios
lock_file=$work/nagios/lock
object_cache_file=$work/nagios/objects
status_file=$work/nagios/status
command_file=$work/nagios/command
nagios_user=$(id -un)
nagios_group=$(id -gn)
END
verdict "Nagios' definitions" "$(quiet nagios4 -v "$work/nagios/main.cfg")"

# Run Nagios with short intervals, stub check commands, and a mail command that appends to a file.
nagios=
end_nagios() {
    [ -z "$nagios" ] || { kill "$nagios" && wait "$nagios"; } 2>/dev/null
    nagios=
}
trap 'end_nagios; clean_up' EXIT
printf '#!/bin/sh\n[ ! -e %s/nagios/down ] || exit 2\n' "$work" >"$work/nagios/check_ping"
# shellcheck disable=SC2016  # for the script
printf '#!/bin/sh\necho "BATON CRITICAL - $1 holds"\nexit 2\n' >"$work/nagios/check"
# shellcheck disable=SC2016  # likewise
printf '#!/bin/sh\n{ echo "$2"; cat; } >>%s/nagios/mails\n' "$work" >"$work/nagios/mail"
chmod +x "$work"/nagios/{check_ping,check,mail}
sed -e "s,/usr/bin/ssh .* check ,$work/nagios/check ," -e "s,/usr/bin/mail,$work/nagios/mail," \
    -e "s,\$USER1\\$,$work/nagios," -e "s,max_check_attempts .*,max_check_attempts 1," "$files/nagios.cfg" \
    >"$work/nagios/baton.cfg"
sed -i "s,^cfg_file=.*,cfg_file=$work/nagios/baton.cfg," "$work/nagios/main.cfg"
printf '%s\n' interval_length=1 check_external_commands=0 "query_socket=$work/nagios/socket" \
    >>"$work/nagios/main.cfg"

mailed() { grep -qxF "$1" "$work/nagios/mails" 2>/dev/null; }
nagios_mails() { # SUBJECT
    nagios4 "$work/nagios/main.cfg" >"$work/nagios/out" 2>&1 &
    nagios=$!
    verdict "Nagios mails: $1" "$(wait_for mailed "$1" || tail "$work/nagios/log")"
    end_nagios
}
nagios_mails "PROBLEM: Baton mail is CRITICAL"
verdict "... with the reason in the body" "$(mailed "BATON CRITICAL - mail holds" || cat "$work/nagios/mails")"
touch "$work/nagios/down"
nagios_mails "PROBLEM: baton-controller is DOWN"

# ---- baton check ----------------------------------------------------------------------------

check_prints() { # EXIT_CODE PATTERN
    local said rc
    said=$(run_baton check)
    rc=$?
    [ $rc -eq "$1" ] && grep -qE "^BATON $2" <<<"$said" && [ "$(wc -l <<<"$said")" = 1 ]
}

follows() { # NAME EXIT_CODE PATTERN
    verdict "check: $1" "$(wait_for check_prints "$2" "$3" || { run_baton check && echo "ended with $?"; })"
}

fresh_nodes
# These nodes have no ssh server, so their periodic checks would fail.
sed -i 's,<group name="files">,&<readiness enabled="no"/>,' "$work/baton.xml"
port=$((12000 + $$ % 20000))
sed -i "s,<control ,<api address=\"127.0.0.1\" port=\"$port\"/>&," "$work/baton.xml"
follows "no daemon" 3 "UNKNOWN - can't reach batond at .*To do: "
start_daemon batond.log
wait_for owner_is server01 || fail "server01 is not adopted"
follows "all is well" 0 "OK - files runs on server01. server02 is ready.* \| 'active'=1;;1:;0;1 .*'health'=[0-9.]+s"
run_baton pause files --reason "disk | work" >/dev/null
follows "a pause" 1 "WARNING - files runs on server01. Baton is paused.*disk / work.*baton resume files \| 'active'=1"
run_baton resume files >/dev/null
rm "$work/nodes/server01.ok"
wait_for owner_is server02 || fail "it does not fail over"
follows "a standby that is not healthy" 1 "WARNING - files runs on server02. .*Repair server01"
run_baton check files --format prtg >"$work/prtg.json"
verdict "PRTG's channels and their lookups" "$(
    jq -e '.prtg | (.text | length > 0) and (.result | length > 5) and
        all(.result[]; (.channel | type) == "string" and (.value | type) == "number")' \
        "$work/prtg.json" >/dev/null || cat "$work/prtg.json"
    jq -r '.prtg.result[].valuelookup // empty' "$work/prtg.json" | sort -u | while read -r id; do
        xmllint --xpath "//ValueLookup[@id='$id']/@id" "$files/$id.ovl" >/dev/null || echo "no lookup $id"
    done
)"

# ---- The metrics ----------------------------------------------------------------------------

sed -i 's,<readiness enabled="no"/>,,' "$work/baton.xml"
run_baton reload >/dev/null || fail "the periodic checks are not turned on"
run_baton check --format prometheus >"$work/metrics.txt"
verdict "promtool check metrics" "$(promtool check metrics <"$work/metrics.txt" 2>&1)"

# node_exporter must accept the text file that the manual's commands write, next to its own metrics.
mkdir "$work/textfile"
sed -n '/^<!-- example: guide textfile /,/^```$/ { /^[<`]/d; p }' "$root/tools/manual/how-to/baton-monitoring.7.md" |
    sed "s,/var/lib/prometheus/node-exporter,$work/textfile,; s,/usr/bin/baton,$build/tools/baton/baton," \
        >"$work/collect"
verdict "the commands for node_exporter" "$(BATON_SOCKET=$work/control.sock quiet sh -eu "$work/collect")"
exported() { curl -s "http://127.0.0.1:$((port + 2))/metrics" >"$work/exported"; }
export_node() {
    prometheus-node-exporter --web.listen-address=127.0.0.1:$((port + 2)) --collector.disable-defaults \
        --collector.textfile --collector.textfile.directory="$work/textfile" 2>"$work/node-exporter.log" &
    local exporter=$!
    wait_for exported
    kill $exporter
    wait $exporter 2>/dev/null
    verdict "node_exporter exports Baton's metrics" "$(grep -q '^baton_group_epoch{' "$work/exported" || head -n 5 "$work/exported")"
    verdict "... without complaint" "$(grep -E 'level=error|has help' "$work/node-exporter.log")"
}
if command -v prometheus-node-exporter >/dev/null; then
    export_node
else
    echo "not tried: node_exporter is not here (tools/install-packages all)"
    verdict "the text file has no metric name that node_exporter uses" "$(grep -h process_ "$work"/textfile/*.prom)"
fi

# Prometheus scrapes the API as the manual says, on loopback.
mkdir -p "$work/prometheus"
run_baton token add prometheus --role observer >"$work/prometheus/token" || fail "no token for Prometheus"
server=127.0.0.1:$((port + 1))
cat >"$work/prometheus/prometheus.yml" <<END
global: { scrape_interval: 2s, evaluation_interval: 2s }
rule_files: [ "$files/prometheus-rules.yml" ]
scrape_configs:
  - job_name: baton
    scheme: https
    authorization: { credentials_file: "$work/prometheus/token" }
    tls_config: { ca_file: "$work/state/api.crt" }
    static_configs: [ { targets: ["127.0.0.1:$port"] } ]
END
prometheus --config.file="$work/prometheus/prometheus.yml" --storage.tsdb.path="$work/prometheus/data" \
    --web.listen-address=$server --log.level=warn 2>"$work/prometheus.log" &
prometheus=$!
trap 'kill $prometheus 2>/dev/null; wait $prometheus 2>/dev/null; clean_up' EXIT

# Evaluates each PromQL expression on stdin. Prints one line for each: the value of the first series, "" if there is
# none, or "error: …".
query_all() {
    sed 's/[\\"]/\\&/g; s,.*,next\nsilent\nget\nurl = "http://'"$server"'/api/v1/query"\ndata-urlencode = "query=&",' |
        sed 1d | curl -K - | jq -r 'if .status != "success" then "error: " + .error
            elif .data.resultType == "vector" then .data.result[0].value[1] // "" else .data.result[1] end'
}
query() { query_all <<<"$1"; }
# shellcheck disable=SC2317  # called by wait_for
scraped() { [ "$(query 'sum(count_over_time(baton_build_info[1m])) >= bool 3')" = 1 ]; }
wait_for scraped || fail "Prometheus does not get the metrics"

# Prints the dashboard and alert expressions, with Grafana's variables replaced.
# shellcheck disable=SC2016  # $group is for Grafana
expressions() {
    {
        jq -r '[.. | objects | .expr? // empty] | .[]' "$files/grafana-dashboard.json"
        curl -s "http://$server/api/v1/rules" | jq -r '.data.groups[].rules[].query'
    } | sed 's/\$__range/1h/g; s/\$__rate_interval/1m/g; s/\$__interval/1m/g; s/\$job/baton/g; s/\$[a-z]*/.*/g'
}
expressions >"$work/expressions"
[ "$(wc -l <"$work/expressions")" -gt 30 ] || fail "only few expressions were found"
verdict "every expression is evaluated" "$(
    query_all <"$work/expressions" >"$work/values"
    paste "$work/values" "$work/expressions" | grep '^error'
)"

# Check each queried series with its labels. Those of a pool, of failed starts and of problems may have only a TYPE line.
grep -oE '\b(baton|process|up)(_[a-z_]+)?(\{[^}]*\})?' "$work/expressions" | sort -u >"$work/asked"
optional='^baton_(controller|pool|start_failure|problem|daemon_problem)'
verdict "every queried series exists" "$(
    grep -vE "$optional" "$work/asked" | sed 's/.*/count(&)/' | query_all |
        paste - <(grep -vE "$optional" "$work/asked") | grep -v '^[1-9]'
    grep -oE "${optional}[a-z_]*" "$work/asked" | while read -r name; do
        grep -q "^# TYPE $name " "$work/metrics.txt" || echo "$name"
    done
)"
verdict "the failover is counted" "$(
    [ "$(query 'baton_move_duration_seconds_count{kind="failover"}')" = 1 ] || echo "  it is not"
    [ "$(query 'baton_outage_seconds_total > bool 0')" = 1 ] || echo "  it made no outage"
    [ "$(query 'baton_node_state{node="server02",state="Active"}')" = 1 ] || echo "  server02 is not Active"
)"

stop_daemon
echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
