#!/bin/bash
# Tests `baton add --fence` with Debian's fence_dummy and blind agents, and that it and `token add` can be repeated.
# shellcheck disable=SC2317,SC2016  # called through ok; scripts of agents
set -u
build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" fence_dummy jq
# shellcheck source=tests/live/fencing/power-lab
. "$(dirname "$0")/power-lab"

plugs=(--set "server01/status_file=$work/1" --set "127.0.0.2/status_file=$work/2")
agent_is_refused() { # TEXT SCRIPT [OPTION…]
    printf '#!/bin/sh\ninput=$(cat)\ncase $input in action=metadata) exit ;; esac\n%s\n' "$2" | install /dev/stdin "$work/agent"
    add_is_refused "$1" --fence "$work/agent" "${plugs[@]}" "${@:3}"
}
dummy_is_refused() { # TEXT STATUS_OF_SERVER02
    printf %s "$2" >"$work/2"
    add_is_refused "$1" --fence fence_dummy "${plugs[@]}"
}

set_password right-7f3a
configure '  <!-- the last resort -->'
sed -i 's/$/\r/' "$work/baton.xml"
cp "$work/baton.xml" "$work/before"
start_daemon batond.log
wait_for owner_is server01 || fail "server01 is not adopted"
printf on >"$work/1"

ok "off does not pass" dummy_is_refused "for server02: the fence reports the power off" off
ok "an empty status does not pass" dummy_is_refused "for server02" ''
ok "garbage does not pass" dummy_is_refused "for server02" only
ok "an agent that prints nothing does not pass" agent_is_refused 'has not printed "Status: ON"' 'exit 0'
ok "nor one that prints garbage" agent_is_refused "has not printed" 'echo Status: ONLY'
ok "nor one that prints too much" agent_is_refused "does not work" 'echo "Status: ON"; echo "Status: OFF"'
ok "nor one that fails" agent_is_refused "ended with 1" 'echo "Status: ON"; exit 1'
ok "nor one that hangs" agent_is_refused "does not work" 'echo "Status: ON"; sleep 30' --set timeout=2
ok "a missing agent is named" add_is_refused "fence_nosuch is not installed" --fence fence_nosuch "${plugs[@]}"
ok "a missing parameter names its option" add_is_refused "--set ip=VALUE" --fence fence_virsh
ok "each server needs a setting of its own" add_is_refused "--set server02/plug=VALUE" --fence fence_dummy "${plugs[@]:0:2}"
ok "an action is no setting" add_is_refused 'baton: <fence kind="agent">: remove' --fence fence_dummy "${plugs[@]}" --set action=off
ok "none is no addition" add_is_refused "removes nothing" --fence none
ok "a failed test message is named" add_is_refused "baton: the test message was not" --notify https://127.0.0.1:1/secret
ok "... without a warning of libevent" not grep -F '[warn]' "$work/refused"
ok "an unknown server is refused" add_is_refused "there are: server01, server02" --fence fence_dummy --set server03/plug=3
ok "a password is no setting" add_is_refused --fence-password-file --fence fence_pve --set passwd=right-7f3a
ok "self-fencing needs a share" add_is_refused "kept on a share" --fence self
printf on >"$work/2"
ok "a dry run" add_parts --fence fence_dummy "${plugs[@]}" --dry-run
ok "... changes nothing" cmp "$work/baton.xml" "$work/before"

ok "the fence is added" add_changes true --fence fence_dummy "${plugs[@]}"
ok "... with the file's indent and line ends" diff <(diff "$work/before" "$work/baton.xml" | tail -n +2) <(sed 's/$/\r/' <<END
>     <fence kind="agent" agent="fence_dummy">
>       <set node="server01" name="status_file" value="$work/1"/>
>       <set node="server02" name="status_file" value="$work/2"/>
>     </fence>
END
)
ok "... once" add_changes false files --fence fence_dummy "${plugs[@]}"
ok "other settings are refused" add_is_refused "server01 has $work/1" --fence fence_dummy --set server01/status_file=/x
wait_for knows_boot && touch "$work/nodes/server01.lost" && rm "$work/nodes/server01.ok"
ok "the new fence lets the standby take over" wait_for test -e "$work/nodes/server02.up"
ok "... after a power-off" fence_has_ended ok off

token_changes() { run_baton token add "${@:2}" --json | jq -e ".changed == $1 and has(\"token\") == $1"; }
ok "a token is added" token_changes true ann --role operator --expires 90d
ok "... once" token_changes false ann --role operator --expires 90d
ok "another role is refused" not run_baton token add ann --role observer --expires 90d
ok "another lifetime is refused" not run_baton token add ann --role operator --expires 30d
ok "so is an endless one" not run_baton token add ann --role operator
ok "a file that can't be written leaves no token" not run_baton token add eye --role observer --out "$work/no/token"
install -m 644 /dev/null "$work/public"
ok "nor does one that everybody can read" not run_baton token add eye --role observer --out "$work/public"
install -m 600 /dev/stdin "$work/notes" <<<precious
ok "nor does one with other content" not run_baton token add eye --role observer --out "$work/notes"
ok "... which is kept" grep -x precious "$work/notes"
ok "a token is written to a file" run_baton token add eye --role observer --out "$work/token"
ok "... for its owner alone" test "$(stat -c %a "$work/token")" = 600
ok "a repetition" run_baton token add eye --role observer --out "$work/token"
ok "... keeps the file" grep -x 'baton_[0-9a-f]\{40\}' "$work/token"
ok "... and fails without it" not run_baton token add eye --role observer --out "$work/other"
ok "... or with other content" not run_baton token add eye --role observer --out "$work/notes"
ok "a new token replaces an old one" run_baton token add ear --role observer --out "$work/token"
echo "$passed passed, 0 failed"
