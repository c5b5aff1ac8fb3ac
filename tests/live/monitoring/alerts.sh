#!/bin/bash
# A real Alertmanager sends firing and resolved alerts to a real batond over HTTPS; PRTG and SolarWinds are imitated by
# their form posts. Uses only loopback.
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" jq curl openssl prometheus-alertmanager
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
manager='' passed=0

stop_manager() {
    if [ -n "$manager" ]; then
        kill "$manager" 2>/dev/null
        wait "$manager" 2>/dev/null
        manager=''
    fi
}
trap 'stop_manager; clean_up' EXIT

free_port() {
    local port
    while port=$((20000 + RANDOM % 12000)); do
        (: </dev/tcp/127.0.0.1/$port) 2>/dev/null || break
    done
    echo $port
}
api=$(free_port) am=$(free_port)

configure() { # MODE: the value of the setting "alerts"
    fresh_nodes
    sed -i "s,<hooks,<api address=\"127.0.0.1\" port=\"$api\"/><hooks,; s,</policy>,<set name=\"alerts\" value=\"$1\"/>&," "$work/baton.xml"
}

# post DATA [CURL_OPTION…]: posts to the group's alerts endpoint. Prints the response body, then the HTTP status.
post() {
    local data=$1
    shift
    curl -s --cacert "$certificate" "$@" --data-binary "$data" -w '\n%{http_code}' \
        "https://127.0.0.1:$api/v1/groups/files/alerts"
}

# fire NAME INSTANCE [ENDS]: sends an alert to Alertmanager, as Prometheus does.
fire() {
    jq -n --arg name "$1" --arg instance "$2" --arg ends "${3:-}" '[{
        labels: {alertname: $name, instance: $instance}, annotations: {summary: "it does not answer"}}
        + if $ends == "" then {} else {endsAt: $ends} end]' |
        curl -sf -H 'Content-Type: application/json' -d @- "http://127.0.0.1:$am/api/v2/alerts" ||
        fail "Alertmanager does not take the alarm"
}

listens() { curl -sf "http://127.0.0.1:$am/-/ready" >/dev/null; }
answers() { curl -sf --cacert "$certificate" "https://127.0.0.1:$api/healthz" >/dev/null; }
history_has() { # TEXT: true if a note in the history contains it
    run_baton history --json | jq -e --arg text "$1" '
        if type == "array" then . else .rows end | any(.kind == "note" and ((.text // "") | contains($text)))' >/dev/null
}
check() { # FAILURE_MESSAGE COMMAND…
    local name=$1
    shift
    "$@" || fail "$name"
    passed=$((passed + 1))
}
gets() { # STATUS TEXT: checks the last response
    if [ "${answer##*$'\n'}" != "$1" ] || [[ $answer != *"$2"* ]]; then
        echo "$answer" >&2
        return 1
    fi
}

start_manager() {
    run_baton token add alertmanager --role operator >"$work/token" || fail "no token"
    cat >"$work/alertmanager.yml" <<YML
route: { receiver: baton, group_by: ['...'], group_wait: 0s, group_interval: 1s, repeat_interval: 1s }
receivers:
  - name: baton
    webhook_configs:
      - url: https://127.0.0.1:$api/v1/groups/files/alerts
        http_config:
          authorization: { credentials_file: $work/token }
          tls_config: { ca_file: $certificate }
YML
    prometheus-alertmanager --config.file="$work/alertmanager.yml" --storage.path="$work/manager" \
        --web.listen-address="127.0.0.1:$am" --cluster.listen-address= >"$work/manager.log" 2>&1 &
    manager=$!
    wait_for listens || fail "Alertmanager does not start"
}

certificate=$work/state/api.crt

# ---- alerts=command: an alert triggers a move

configure command
start_daemon command.log
wait_for owner_is server01 || fail "server01 is not adopted"
wait_for answers || fail "the API does not answer"
start_manager
fire ServiceDown 127.0.0.1:25
check "the alarm moves nothing" wait_for owner_is server02
check "the history does not name the sender" history_has "server01 is down, says Alertmanager (alertmanager via API from 127.0.0.1): ServiceDown"

# Alertmanager repeats the alert every second, which must cause no further move. Resolving it moves the service back.
fire ServiceDown 127.0.0.1:25 "$(date -u +%Y-%m-%dT%H:%M:%S.%3NZ)"
check "the all-clear moves nothing back" wait_for owner_is server01
run_baton history --json >"$work/history.json"
check "a repeated alarm moved it again" jq -e '
    [if type == "array" then . else .rows end | .[] | select(.kind == "grant")] | length == 3' "$work/history.json" >/dev/null
stop_manager

# ---- Other senders, which can't set a header and so put the token in the form

token=$(cat "$work/token")
answer=$(post "access_token=$token&source=PRTG&status=Warning&host=127.0.0.1&name=2041&text=slow")
check "a warning is not ignored" gets 200 'neither down nor clear'
answer=$(post "access_token=$token&source=PRTG&status=Down&host=127.0.0.1&name=2041&text=Port 25: no answer")
check "the form of PRTG is not understood" gets 200 '"result":"moves"'
check "the alarm of PRTG moves nothing" wait_for owner_is server02
answer=$(post "access_token=$token&source=SolarWinds&status=clear&host=server01&name=2041")
check "the form of SolarWinds is not understood" gets 200 '"result":"moves"'
check "its all-clear moves nothing back" wait_for owner_is server01

# ---- Unauthorised senders and invalid alerts

answer=$(post '{"status":"down"}' -H 'Authorization: Bearer nobody')
check "a wrong token is not refused" gets 401 'this token is unknown'
answer=$(post 'access_token=nobody&status=down')
check "a wrong token in a form is not refused" gets 401 'this token is unknown'
answer=$(post '{"status":"down"}' -H "Authorization: Bearer $(run_baton token add eye --role observer)")
check "an observer may send alarms" gets 403 'observer'
answer=$(post '{"status":"sideways"}' -H "Authorization: Bearer $token")
check "the error for an invalid alert has no example" gets 400 'Example: {'
check "a refused request has moved the service" owner_is server01

# ---- alerts=ignore, the default: an alert is only recorded

stop_daemon
configure ignore
rm -rf "$work/state"
start_daemon ignore.log
wait_for owner_is server01 || fail "server01 is not adopted"
run_baton alert files down --node server01 --reason 'port 25 does not answer' >"$work/said" || fail "baton alert is refused"
check "the output does not say how to enable moves by alerts" grep -q 'the alarm causes no move: .*"command"' "$work/said"
check "the history does not have the alert" history_has 'via the command line): port 25 does not answer'
check "an alarm moved the service" owner_is server01

echo "$passed passed, 0 failed"
