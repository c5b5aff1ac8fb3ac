#!/bin/bash
# A server is silent if neither its login nor a service of any group answers. Only then is an unknown state a failure.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

play() { # TITLE ITEM...
    local IFS=,
    simulate <<<"return scenario '$1' { set { fence = '${FENCE:-hook}', failback = false }, ${*:2}, ends(300) }" || exit
}

stays='expect.never "a fence", expect.moves { exactly = 0 }, expect.outage { at_most = 0 }'
cut='at(60, cut("controller", "server01"))'
second='at(20, second_group "server01")'
force='failover { force = true, reason = "clients complain" }'

for heartbeat in 0 0.1; do
    SETTINGS="<set name='heartbeat' value='$heartbeat'/>" configure_database linux
    play "the standby delays the failover" "$cut" 'expect.serves("server01", { from = 30, to = 104 })' \
        'expect.serves("server02", { from = 125 })'
    play "a short cut costs nothing" "$cut" 'at(100, restore_link("controller", "server01"))' "$stays" \
        'expect.not_logged "the service is down"'
    play "nor does a blink while the login is refused" 'at(30, refuse_login "server01")' "$cut" \
        'at(62, restore_link("controller", "server01"))' "$stays"
    play "a refusal does not hide a death" 'at(30, refuse_login "server01")' 'at(60, crash "server01")' \
        'expect.serves("server02", { from = 80 })' 'expect.not_logged "silent: ssh: Permission denied"'
    play "the server dies during the delay" "$cut" 'at(72, crash "server01")' 'expect.serves("server02", { from = 92 })'
    FENCE=none play "without a fence" "$cut" "$stays" 'expect.blocked("none", { from = 30 })'
    play "a forced move does not wait" "$cut" "at(75, $force)" 'expect.serves("server02", { from = 90 })'
    play "a forced move needs no silence" 'at(60, refuse_login "server01")' "at(75, $force)" \
        'expect.serves("server02", { from = 90 })'
    play "the service answers without the login" 'at(60, block_login "server01")' "$stays"
    play "no successor answers" "$cut" 'at(60, cut("controller", "server02"))' "$stays"

    failure='at(60, block_login "server01", crash_service "server01")'
    play "a paused group forbids the fence" "$second" 'at(40, second_group(pause()))' "$failure" \
        'expect.blocked("unconfirmed", { from = 90, to = 199 })' 'expect.logged "because the paused group"' \
        "at(200, $force)" 'expect.serves("server02", { from = 220 })'
    play "also if only the standby reaches it" "$second" 'at(40, second_group(pause()))' "$cut" "$stays" \
        'expect.logged "because the paused group"'
    play "also if a stop fails" "$second" 'at(40, second_group(pause()))' \
        'at(60, hang_service "server01", survive_kill "server01")' 'expect.never "a fence"'
    play "but not on a dead server" "$second" 'at(40, second_group(pause()))' 'at(60, crash "server01")' \
        'expect.serves("server02", { from = 80 })' 'expect.not_logged "because the paused group"'
    play "a stopped group prevents nothing" "$second" 'at(40, second_group(stop()))' "$failure" \
        'expect.serves("server02", { from = 90 })'
done

RESOURCES="<unit name='worker.service'/>" configure default.lua
play "nothing answers" 'at(60, block_login "server01")' 'expect.serves("server02", { from = 90 })'
play "the login of another group answers" "$second" 'at(60, second_group(block_login "server01"))' "$stays"
play "both servers hang, and one wakes first" 'at(60, hang_disk "server01", hang_disk "server02")' \
    'at(150, recover "server02")' 'at(165, recover "server01")' 'expect.never "a fence"'

RESOURCES="<unit name='worker.service'/>" configure - <<'END'
return policy { probes = { mine = probe.exec { command = "true" } },
    health = function(node) return node.mine.ok end }
END
play "the health function has no result" 'at(60, crash "server01")' 'expect.serves("server02", { from = 80 })'

RESOURCES="<unit name='db.service' port='5432'/>" configure - <<'END'
return policy { health = function(node) return node.ssh.ok end }
END
play "the health function asks only the login" 'at(60, block_login "server01")' "$stays"
