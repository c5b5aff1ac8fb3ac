#!/bin/bash
# Tests baton preflight, baton status --servers and batond's readiness checks with policies/smartermail-linux.lua. Each check is
# made to pass once and to fail once.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up smartermail
lab_each speed_up_logins
config=$LAB_DIR/controller/baton.xml
LAB_GROUP_XML='<readiness every="8s"/><fencing-tokens directory="/var/lib/marks"/>'
configure() { lab_configure restarts=0 every=1 timeout=5 settle=1 failback=false status_deadline=6 "$@"; }
restart_with() { smartermail_drop_in server01 "Environment=$*" && lab_on server01 systemctl restart smartermail; }
with_config() { lab_baton "$1" $LAB_GROUP --config "$config" "${@:2}"; }
hashes() {
    find "$LAB_DIR/share" {"$(lab_disk server01)","$(lab_disk server02)"}/srv/own -type f ! -name records \
        -exec sha256sum {} + | sort
}
run_preflight() {
    with_config preflight --json >"$LAB_DIR/result.json" 2>"$LAB_DIR/error"
    echo "ended with $?" >>"$LAB_DIR/error"
}
is() { # OUTCOME NAME NODE [DETAIL]: an empty NODE means the group
    local node='null' found
    [ -z "$3" ] || node="\"$3\""
    found=$(jq -r --arg name "$2" --argjson node "$node" '.groups[0].checks[] |
        select(.name == $name and .node == $node) | "\(.outcome): \(.detail) \(.advice // "")"' "$LAB_DIR/result.json")
    [[ $found == "$1: "*"${4:-}"* ]] || { echo "$2 on $3 is '$found', not $1: ${4:-}"; cat "$LAB_DIR/error"; return 1; }
}
red() { # NAME NODE DETAIL: the check fails, and has advice
    is fail "$@" && jq -e --arg name "$1" 'any(.groups[0].checks[]; .name == $name and .outcome == "fail" and
        (.advice // "") != "")' "$LAB_DIR/result.json"
}

# ---- A correct setup, as in SmarterMail's manual ---------------------------------------------

lab_each smartermail_drop_in "Environment=BIND=$LAB_FLOATING"
lab_on server01 ip address add "$LAB_FLOATING/24" dev $LAB_INTERFACE && service_start server01
configure fence=hook licence_until=2099-12-31
mkdir -p "$LAB_DIR"/controller/{state,hooks/unready.d,hooks/ready.d}
for event in unready ready; do
    install /dev/stdin "$LAB_DIR/controller/hooks/$event.d/10-tell" <<END
#!/bin/sh
echo "$event \$BATON_NODE: \$BATON_WHY" >>"$LAB_DIR/controller/told"
END
done
hashes >"$LAB_DIR/before"
run_preflight
for name in reached clock announced fencing-tokens share autostart interface failover-config ports; do
    check "$name on server01" is ok $name server01
    check "$name on server02" is ok $name server02
done
for name in servers addresses share-same fence failover-same paths licence; do
    check "$name" is ok $name ""
done
check "nothing was drilled yet" is unknown drill "" "no planned move"
check "that does not fail preflight" grep -q "ended with 0" "$LAB_DIR/error"
check "no byte was changed" diff "$LAB_DIR/before" <(hashes)

# ---- Incorrect setups -----------------------------------------------------------------------

lab_on server02 mount --mkdir --bind -o ro /var/lib/marks /var/lib/marks
run_preflight
check "a server that can't store fencing tokens" red fencing-tokens server02 "Read-only"
lab_on server02 umount /var/lib/marks

lab_on server02 sed -i 's/True/False/' "$SERVICE/failoverConfig.xml"
smartermail_list_domain "$MAIL"
lab_on server02 systemctl --quiet enable smartermail
restart_with BIND=0.0.0.0
run_preflight
check "a setting is wrong" red failover-config server02 "IsEnabled False → True"
check "the other's is right" is ok failover-config server01
check "the two failoverConfig.xml differ" red failover-same "" "not as on server01: server02"
check "an old path is left" red paths "" "domainlist.xml 1"
check "a unit that gets a permit may be enabled" is ok autostart server02
check "the service listens on all addresses" red ports server01 "0.0.0.0:25"
check "server02 is stopped" is ok ports server02 stopped

smartermail_list_domain "/oldstore/old mail"
lab_on server02 rm "$SERVICE/failoverConfig.xml"
restart_with "BIND=$LAB_FLOATING" PORTS=25
check "IMAP ends" test -z "$(lab_on server01 ss -Hltn sport 143)"
lab_on server02 umount $LAB_SHARE
# Imitate a hung share: the checking process blocks for ever, and is not killed with its process group.
lab_write server01 /usr/local/bin/dd 755 <<'END'
#!/bin/sh
[ "$1 $2" != 'if=/dev/zero bs=1' ] || exec setsid -w sleep infinity
exec /bin/dd "$@"
END
run_preflight
lab_on server01 rm /usr/local/bin/dd
check "a further old prefix" red paths "" "domainlist.xml 1"
check "no failoverConfig.xml" red failover-config server02 "does not exist"
check "a port is not bound" red ports server01 "not bound to $LAB_FLOATING: 143"
check "the share is not mounted" red share server02 "not mounted"
check "the share hangs" red share server01 "hangs"
check "a share that can not be written is not compared" is unknown share-same "" "hangs"

rm -r "$LAB_DIR/share/Service"
LAB_INTERFACE=none0 configure licence_until=2020-01-01 order=service-first
lab_on server02 systemctl --quiet disable smartermail
lab_power_off server02
run_preflight
check "no system files on the share" red paths "" "no system files"
check "no such interface" red interface server01 "none0 does not exist"
check "the service could not bind before its address is added" red nonlocal-bind server01 "ip_nonlocal_bind = 0"
check "the licence has expired" red licence "" "2020-01-01"
check "without a fence, preflight explains that a failover would wait" is ok fence "" "waits until you confirm"
check "server02 is off" red reached server02 ""
check "server02's other checks are unknown" is unknown autostart server02
with_config preflight >"$LAB_DIR/text"
check "the unreachable server is not reported for every check" [ "$(grep -c 'server02: ' "$LAB_DIR/text")" -le 3 ]

# ---- Continuous readiness checks in batond -------------------------------------------------------

smartermail_list_domain "$LAB_SHARE"
lab_boot server02 && smartermail_use_share server02
restart_with "BIND=$LAB_FLOATING"
configure fence=hook licence_until=2099-12-31
require "batond starts" lab_start_batond
ready() { lab_baton status $LAB_GROUP --json | jq -e ".groups[0].readiness | ($1)"; }
check "server01 is adopted" wait_for lab_all_well server01
check "each check is made" wait_for ready '[.checks[].since] | all'
check "only the drill is missing" ready '[.checks[] | select(.outcome != "ok") | .name] == ["drill"] and (.ok | not)'
check "the missing drill is advice" grep -q "^advice  *No planned move was tested" <(lab_baton status --details)
check "a move there" lab_baton failover --wait
check "server01 is ready again" wait_for lab_all_well server02
check "and back" lab_baton failback --wait
check "the two moves count as a drill: all checks pass" wait_for ready '.ok'
all_checks_pass() { lab_baton status --details | grep -E '^  ([0-9]+) of \1 periodic checks passed$'; }
check "status reports that all checks pass" wait_for all_checks_pass
check "and preflight" with_config preflight
check "the ready hook ran" wait_for grep -q "^ready" "$LAB_DIR/controller/told"

lab_on server02 sed -i '$a <!-- -->' "$SERVICE/failoverConfig.xml"
check "a file that differs is seen" wait_for grep -q "^unready.*failover-same failed" "$LAB_DIR/controller/told"
check "the difference is in the history" grep -q "check failover-same failed: not as on server01: server02" \
    <(lab_baton history $LAB_GROUP --events)
check "status names the difference" grep -q "A failover may fail.*not as on server01: server02" <(lab_baton status)
check "the difference has caused no move" wait_for lab_is_active server01
smartermail_use_share server02
check "all checks pass again after the repair" wait_for ready '.ok'

# ---- baton status --servers ------------------------------------------------------------------------------

with_config status --servers >"$LAB_DIR/cluster"
check "baton status --servers shows server01" grep -qE "^server01 +$(lab_address server01) +1 +Active, owns the group +yes +runs" "$LAB_DIR/cluster"
check "baton status --servers shows server02" grep -qE "^server02 +$(lab_address server02) +2 +Standby +no +stopped" "$LAB_DIR/cluster"
