#!/bin/bash
# baton preflight, baton cluster and the readiness of batond, with policies/smartermail-linux.lua. Each check once as it
# should be, and once not; the page in a real browser, if there is one.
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
look() {
    with_config preflight --json >"$LAB_DIR/result.json" 2>"$LAB_DIR/error"
    echo "ended with $?" >>"$LAB_DIR/error"
}
is() { # OUTCOME NAME NODE [DETAIL]: NODE "": of the group
    local node='null' found
    [ -z "$3" ] || node="\"$3\""
    found=$(jq -r --arg name "$2" --argjson node "$node" '.groups[0].checks[] |
        select(.name == $name and .node == $node) | "\(.outcome): \(.detail) \(.advice // "")"' "$LAB_DIR/result.json")
    [[ $found == "$1: "*"${4:-}"* ]] || { echo "$2 on $3 is '$found', not $1: ${4:-}"; cat "$LAB_DIR/error"; return 1; }
}
red() { # NAME NODE DETAIL: so, and with advice
    is fail "$@" && jq -e --arg name "$1" 'any(.groups[0].checks[]; .name == $name and .outcome == "fail" and
        (.advice // "") != "")' "$LAB_DIR/result.json"
}

# ---- As SmarterMail's manual wants it -------------------------------------------------------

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
look
for name in reached clock announced fencing-tokens share autostart interface failover-config ports; do
    check "$name on server01" is ok $name server01
    check "$name on server02" is ok $name server02
done
for name in servers addresses share-same fence failover-same paths licence; do
    check "$name" is ok $name ""
done
check "nothing was explored yet" is unknown explored "" "never"
check "and nothing drilled" is unknown drill "" "no planned move"
check "so it ends with 1" grep -q "ended with 1" "$LAB_DIR/error"
check "no byte was changed" diff "$LAB_DIR/before" <(hashes)

# ---- As it should not be --------------------------------------------------------------------

lab_on server02 mount --mkdir --bind -o ro /var/lib/marks /var/lib/marks
look
check "a server that can't remember" red fencing-tokens server02 "Read-only"
lab_on server02 umount /var/lib/marks

lab_on server02 sed -i 's/True/False/' "$SERVICE/failoverConfig.xml"
smartermail_list_domain "$MAIL"
lab_on server02 systemctl --quiet enable smartermail
restart_with BIND=0.0.0.0
look
check "a setting is wrong" red failover-config server02 "IsEnabled False → True"
check "the other's is right" is ok failover-config server01
check "they differ" red failover-same "" "not as on server01: server02"
check "an old path is left" red paths "" "domainlist.xml 1"
check "it starts by itself" red autostart server02 enabled
check "it listens on all addresses" red ports server01 "0.0.0.0:25"
check "server02 is stopped" is ok ports server02 stopped

smartermail_list_domain "/oldstore/old mail"
lab_on server02 rm "$SERVICE/failoverConfig.xml"
restart_with "BIND=$LAB_FLOATING" PORTS=25
check "IMAP ends" test -z "$(lab_on server01 ss -Hltn sport 143)"
lab_on server02 umount $LAB_SHARE
# As on a share that hangs: who asks it is there for ever, and can't be killed with the rest.
printf '#!/bin/sh\nexec setsid -w sleep infinity\n' | lab_write server01 /usr/local/bin/mountpoint 755
look
lab_on server01 rm /usr/local/bin/mountpoint
check "a further old prefix" red paths "" "domainlist.xml 1"
check "no failoverConfig.xml" red failover-config server02 "is not there"
check "a port is not bound" red ports server01 "not bound to $LAB_FLOATING: 143"
check "the share is not mounted" red share server02 "not mounted"
check "the share hangs" red share server01 "hangs"
check "it is not the same" red share-same "" "is not there on server02"

rm -r "$LAB_DIR/share/Service"
LAB_INTERFACE=none0 configure licence_until=2020-01-01 order=service-first
lab_on server02 systemctl --quiet disable smartermail
lab_power_off server02
look
check "no system files on the share" red paths "" "no system files"
check "no such interface" red interface server01 "none0 is not there"
check "it could not bind before its address is there" red nonlocal-bind server01 "ip_nonlocal_bind = 0"
check "the licence is over" red licence "" "2020-01-01"
check "without a fence it says what happens" is ok fence "" "block"
check "server02 is off" red reached server02 ""
check "and unknown otherwise" is unknown autostart server02
with_config preflight >"$LAB_DIR/text"
check "what follows from that is said once" [ "$(grep -c 'server02: ' "$LAB_DIR/text")" -le 3 ]

# ---- All the time ------------------------------------------------------------------------------

smartermail_list_domain "$LAB_SHARE"
lab_boot server02 && smartermail_use_share server02
restart_with "BIND=$LAB_FLOATING"
configure fence=hook licence_until=2099-12-31
(cd "$LAB_DIR" && lab_baton explore "$config" --faults 1 --seeds 5 >"$LAB_DIR/explored" 2>&1)
require "batond starts" lab_start_batond
ready() { lab_baton status $LAB_GROUP --json | jq -e ".groups[0].readiness | ($1)"; }
check "server01 is adopted" wait_for 60 lab_all_well server01
check "each check is made" wait_for 60 ready '[.checks[].since] | all'
check "only the drill is missing" ready '[.checks[] | select(.outcome != "ok") | .name] == ["drill"] and (.ok | not)'
check "status has a line of it" grep -q "not known to be ready  .. of .. checks passed; a planned move was tried not long ago: no planned" \
    <(lab_baton status)
check "a move there" lab_baton failover --wait
check "server01 is ready again" wait_for 60 lab_all_well server02
check "and back" lab_baton failback --wait
check "was a drill: all is so" wait_for 60 ready '.ok'
check "status says so" grep -qE "  ready  ([0-9]+) of \\1 checks passed$" <(lab_baton status)
check "and preflight" with_config preflight
check "its hook ran" wait_for 20 grep -q "^ready" "$LAB_DIR/controller/told"

lab_on server02 sed -i '$a <!-- -->' "$SERVICE/failoverConfig.xml"
check "a file that differs is seen" wait_for 60 grep -q "^unready.*failoverConfig.xml is the same on all servers" "$LAB_DIR/controller/told"
check "it is in the history" grep -q "failoverConfig.xml is the same on all servers. failed: not as on server01: server02" \
    <(lab_baton history $LAB_GROUP)
check "status names it" grep -q "A failover may fail.*not as on server01: server02" <(lab_baton status)
check "nothing was moved by it" wait_for 5 lab_is_active server01
smartermail_use_share server02
check "and that it is so again" wait_for 60 ready '.ok'

# ---- The servers --------------------------------------------------------------------------------

with_config cluster >"$LAB_DIR/cluster"
check "the servers" grep -qE "^server01 +$(lab_address server01) +1 +Active, owns the group +yes +runs" "$LAB_DIR/cluster"
check "both" grep -qE "^server02 +$(lab_address server02) +2 +Standby +no +stopped" "$LAB_DIR/cluster"
