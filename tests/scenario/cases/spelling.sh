#!/bin/bash
# The inventory of durations and booleans: each takes every spelling, and refuses nonsense.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

# play [SCENARIO]: plays it with the configured policy. The timeline is in `output`.
play() {
    echo "return scenario 'it' { ${1:-ends(1)} }" >it.lua
    "$baton" simulate --all baton.xml it.lua >output 2>&1
}

# use_xml TOP GROUP RESOURCES POLICY [windows]
use_xml() {
    RESOURCES=$3 configure "$4" "${5:-}"
    sed -i "/<hooks /d; s,<baton>,&$1,; s,<gateway ,$2&," baton.xml
}

top() { use_xml "$1" '' '' default.lua && play; }
group() { use_xml '' "<share path='/srv/db'/>$1" '<unit name="db"/>' default.lua && play; }
resource() { use_xml '' '' "$1" default.lua && play; }
windows_resource() { use_xml '' '' "$1" default.lua windows && play; }
lua() { RESOURCES='<unit name="db" port="1"/>' configure - <<<"return policy { $1 }" && play "${2:-}"; }
probe() { lua "probes = { own = $1 }"; }
evaluate() { configure - <<<"local _ = $1 return policy {}" && play; }
call() { lua "probes = { own = probe.custom { run = function(node) $1 return true end } }" 'ends(5)'; }
scenario() { configure_database linux && play "$1"; }
# shellcheck disable=SC2086  # words
words() { configure_database linux && "$baton" simulate baton.xml $1 >output 2>&1; }

# walk VALUE…: puts each value in place of @ in each line "FUNCTION TEXT" on stdin.
walk() {
    local place text value
    while read -r place text; do
        for value in "$@"; do
            "$place" "${text//@/$value}" || fail "$place ${text//@/$value}: $(tail -n 3 output)"
        done
        if "$place" "${text//@/9x}"; then
            fail "$place ${text//@/9x} is accepted"
        fi
    done
}

nodes='<set node="server01" name="host" value="a"/><set node="server02" name="host" value="b"/>'
etcd='<etcd><endpoint url="http://127.0.0.1:2379"/></etcd>'
walk 30 0.5m <<END
top <hooks deadline="@"/>
top <controllers self="a" ttl="@">$etcd</controllers>
top <controllers self="a" ttl="2m" renew="@">$etcd</controllers>
group <readiness every="@"/>
group <require unit="other" start-timeout="@" stop-timeout="@"/>
group <fence kind="self" lease="@"/>
group <fence kind="agent" agent="fence_pve" timeout="@">$nodes</fence>
resource <unit name="db" start-timeout="@" stop-timeout="@"/>
resource <ocf name="db" agent="heartbeat:Dummy" interval="@"/>
windows_resource <nlb drain="@"/>
probe probe.http { every = "@", timeout = "@", response_timeout = "@" }
probe probe.ping { every = "@" }
probe probe.share { path = "/srv", timeout = "@" }
probe probe.clock { max_skew = "@", timeout = "@" }
probe probe.disk { every = "@", timeout = "@" }
probe probe.gateway { every = "@", timeout = "@" }
probe probe.alert { expires = "@" }
probe require("postfix").master_probe { smtp = "service", overdue = "@" }
lua probes = { clock = { max_skew = "@", timeout = "@" }, disk = { timeout = "@" } }
lua resources = { require("systemd").unit { "other", start_timeout = "@", stop_timeout = "@" } }
lua resources = { require("ocf").agent { name = "other", agent = "heartbeat:Dummy", interval = "@" } }
lua remediation = { restart = { within = "@", deadline = "@" }, restore_addresses = { within = "@" } }
lua remediation = { own = { run = function() end, within = "@", deadline = "@" } }
lua remediation = { own = { run = action { name = "own", run = function() end, deadline = "@", retry = "@" } } }
lua checks = { check { name = "own", timeout = "@", run = function() return true end } }
evaluate all(active_unhealthy_for "@", witness_delay "@", service_down_for "@", preferred_healthy_for "@")
call sleep "@"
call deadline("@", now)
call retry { pause = "@", run = now }
call node:exec { command = "true", timeout = "@", max_age = "@" }
call http { url = "http://10.9.0.1", timeout = "@" }
call ssh { node = node.name, timeout = "@", response_timeout = "@" }
scenario at("@", kill_daemon { restart = "@" }), expect.outage { at_most = "@", from = "@" }
scenario at(1, slow_start("server01", "@"), jump_clock("server01", "-@")), ends "@"
words slow_stop server02 @ at @ pause
END
walk 86400 30s 7d <<<'top <state keep="@"/>'
walk 2 3h30m 5.75 <<<'evaluate within_hours { from = "01:00", to = "02:00", utc_offset = "-@" }'

# A number that is hardly meant as it would be read is refused, with the cause and an example.
while IFS='|' read -r place text advice; do
    if "$place" "$text" || ! grep -qF -- "$advice" output; then
        fail "$place $text: $(tail -n 3 output)"
    fi
done <<END
top|<state keep="30"/>|add the unit, as in "30d"
top|<hooks deadline="10000"/>|as in "10000ms"
top|<controllers self="a" renew="1500">$etcd</controllers>|as in "1500ms"
top|<controllers self="a" ttl="3000">$etcd</controllers>|as in "3000ms"
evaluate|within_hours { from = "22.30", to = "02:00" }|like "22:30"
evaluate|within_hours { from = "01:00", to = "02:00", utc_offset = "+0200" }|hours of a time zone
evaluate|within_hours { from = "01:00", to = "02:00", utc_offset = 7200 }|hours of a time zone
evaluate|within_hours { from = "01:00", to = "02:00", utc_offset = 5.30 }|hours of a time zone
words|at 22.30 pause|begins 22:30
words|at 0300 pause|begins 22:30
END
if grep -rnE '(timeout|interval|lease|every|deadline) = "(number|integer)"' "$root/lua/fences"; then
    fail "a fence reads a duration as a plain number"
fi

walk true false yes no <<END
top <api enabled="@"/>
top <notify mail="a\&#64;example.com" tls="@"/>
group <readiness enabled="@"/>
group <fence kind="agent" agent="fence_pve" power-on="@">$nodes</fence>
resource <unit name="db" port="1" shared-port="@"/>
words cut controller server02 one_way=@
END

# Every numeric setting of the shipped policies is a duration, unless it is known to be a count.
documented=$(sed -n 's/^| .\([a-z_]*\). |.*/"\1",/p' "$root/tools/manual/reference/baton-policy.7.md" | sort -u)
for base in default postfix-floating-ip smartermail-nlb; do
    login=linux
    [ $base != smartermail-nlb ] || login=windows
    configure - $login <<END
local made = policy { extends = "$base" }
local names = {}
for _, name in ipairs { $documented } do
    local _, value = pcall(function() return set[name] end)
    if type(value) == "number" then table.insert(names, name) end
end
error("names: " .. table.concat(names, " "))
END
    play
    settings='' count=0
    for name in $(sed -n 's/.*names: //p' output) deadline; do
        case $name in
        fall | rise | restarts | start_attempts | spool_growth | *_port) continue ;;
        esac
        settings+="<set name='$name' value='1m'/>" count=$((count + 1))
    done
    [ $count -gt 10 ] || fail "the settings of $base are not listed: $(cat output)"
    SETTINGS=$settings configure $base.lua $login
    play || fail "$(cat output)"
done

# reads NAME TEXT VALUE [CODE]: the policy sees that value for the setting.
reads() {
    SETTINGS="<set name='$1' value='$2'/>" configure - windows <<END
${4:-}
local made = policy { extends = "smartermail-nlb" }
assert(set.$1 == $3 and param.$1 == $3, tostring(set.$1))
return made
END
    play || fail "$1=$2 is not $3: $(cat output)"
}
reads failback no false
reads failback yes true
reads failback_after 10m 600 'require("settings").declare { failback_after = "1h" }'
reads own 2h 7200 'require("settings").declare { own = require("settings").duration "1m" }'
reads own 512m '"512m"' 'require("settings").declare { own = "1m" }'
reads drain 5 5 # minutes
reads drain 90s 1.5
reads licence_days 14 14
reads licence_days 48h 2

# The parsers in Lua, C and shell agree.
for pair in 90=90 90s=90 10m=600 10min=600 1.5h=5400 1h30m=5400 2d=172800 2000ms=2 \
    m= 1m30= 1.s= 1..2s= 10M= '10 m=' 1w= =; do
    text=${pair%=*} seconds=${pair#*=}
    evaluate "assert(require('duration').parse '$text' == ${seconds:-nil})" || fail "Lua misreads '$text'"
    evaluate "assert(tonumber(select(2, pcall(function() return probe.ping { every = '$text' }.every end)), nil)
        == ${seconds:-nil})" || fail "C misreads '$text': $(cat output)"
    parsed=$(sh -c '. "$1" && parse_duration "$2"' sh "$root/hooks/lib/common.sh" "$text")
    [ "$parsed" = "$seconds" ] || fail "the hooks misread '$text'"
done

configure_database linux
"$baton" explore baton.xml --time 100ms >output 2>&1
[ $? -ne 2 ] || fail "$(cat output)"
probe 'probe.exec { command = "true", every = "25m" }'
if check_policy | grep milliseconds; then
    fail "a duration with a unit is taken for milliseconds"
fi
