#!/bin/bash
# Two modelled Windows hosts, prepared as the source document says and no further, in a network of their own with the
# usual ports. By Kerberos, by NTLM and by ssh, with the shipped policy's own times: preflight, failover, failback.
# $2: for how many seconds the idle servers are watched (16); the PowerShells that start meanwhile are counted.
set -u
build=$(cd "${1:-build}" && pwd) || exit 1
top=$(cd "$(dirname "$0")/../../.." && pwd)
idle_s=${2:-16}
# shellcheck source=tests/able
. "$top/tests/able" namespaces sshd krb5kdc
# shellcheck source=tests/live/support/windows-hosts
. "$top/tests/live/support/windows-hosts"
missing=$(hosts_missing /usr/bin/python3)
[ -z "$missing" ] || { echo "skipped: $missing"; exit 77; }
if [ -z "${way:-}" ]; then
    for way in kerberos ntlm ssh; do way=$way unshare --net "$0" "$build" "$idle_s" & done | awk '
        /^[0-9]+ passed, / { passed += $1; failed += $3; ended++; next } { print }
        END { failed += 3 - ended; print passed + 0 " passed, " failed " failed"; exit failed > 0 }'
    exit
fi
ip link set lo up
work=$(mktemp -d "${TMPDIR:-/tmp}/ways-XXXXXX") || exit 1
chmod 755 "$work"
passed=0 failed=0 batond='' greeter='' sshd=''
clean() {
    # shellcheck disable=SC2086  # those that are there
    kill $batond $greeter $sshd 2>/dev/null
    hosts_stop
    exec 8>&-
    wait
    rm -rf "$work"
}
trap clean EXIT
ok() { # WHAT COMMAND...
    local what=$1
    shift
    if "$@" >"$work/said" 2>&1; then passed=$((passed + 1)); else
        failed=$((failed + 1))
        printf 'FAILED: by %s: %s\n' "$way" "$what"
        tail -n 50 "$work/said" "$work/batond.log"
    fi
}
is() { [ "$(lua "$1")" = "$2" ] || { echo "$1: $(lua "$1") instead of $2"; return 1; }; }
wait_for() { # SECONDS COMMAND...
    local end=$((SECONDS + $1))
    shift
    until "$@" >/dev/null 2>&1; do
        [ $SECONDS -le $end ] || { "$@"; return 1; }
        sleep 0.2
    done
}
baton() { timeout 120 "$build/tools/baton/baton" "$@"; }
ask() { baton "$1" --socket "$work/control.sock" "${@:2}"; }
state_is() { # HOLDER STATES
    ask status --json | jq -e --arg holder "$1" --arg states "$2" '.groups[0] |
        .active_node == $holder and ([.nodes[].state] | join(" ")) == $states and .move == null'
}

enter='<winrm user="baton" password="windows"/>' how=NTLM
if [ "$way" = kerberos ]; then
    enter='<winrm user="baton@lab.test" password="windows"/>' how=Kerberos
    mkfifo "$work/kdc-in" "$work/kdc-out"
    "$top/tests/windows/kdc" "$work" 88 'pa ss"w' <"$work/kdc-in" >"$work/kdc-out" &
    exec 8>"$work/kdc-in"
    read -r _ <"$work/kdc-out"
    export KRB5_CONFIG=$work/krb5-lab.conf KRB5_KTNAME=$work/hosts.keytab KRB5RCACHENAME=none:
fi
port=5985
hosts_start || { echo "the lab does not start"; exit 1; }
hosts_as_documented >/dev/null
hosts_greet 25
if [ "$way" = ssh ]; then
    enter="<ssh shell='powershell' user='root' identity='$work/client' known-hosts='$work/known_hosts'/>" how=ssh
    for key in host client; do ssh-keygen -q -t ed25519 -N '' -f "$work/$key"; done
    echo "127.0.0.* $(cat "$work/host.pub")" >"$work/known_hosts"
    printf '%s\n' "HostKey $work/host" "AuthorizedKeysFile $work/client.pub" 'StrictModes no' 'UsePAM no' \
        'PidFile none' 'PermitRootLogin yes' "SetEnv HOME=$work" >"$work/sshd_config"
    for i in 1 2; do
        printf 'Match LocalAddress 127.0.0.%d\nForceCommand exec %s --shell 127.0.0.1:%s\n' $((i + 1)) \
            "$build/tests/windows/windows_lab" "$(cat "$work/server0$i.port")"
    done >>"$work/sshd_config"
    mkdir -p /run/sshd
    /usr/sbin/sshd -D -e -f "$work/sshd_config" 2>"$work/sshd.log" 9>&- &
    sshd=$!
    wait_for 10 grep -q listening "$work/sshd.log"
fi

mkdir -p "$work/hooks" "$work/state"
cp -R "$top/lua" "$work/lua" && cp "$top/policies/smartermail-nlb.lua" "$work/" && chmod -R go-w "$work/lua" "$work"/*.lua
cat >"$work/baton.xml" <<END
<baton>
  <state directory="$work/state"/><control socket="$work/control.sock"/>
  <lua directory="$work/lua"/><hooks directory="$work/hooks"/><log to="stderr"/>
  $(hosts_secrets)
  <group name="mail">
    <resources><address ip="127.0.0.100/8"/></resources><share path="\\\\NAS01\\SmarterMail" $hosts_share_login/>
    <policy file="$work/smartermail-nlb.lua">
      <set name="submission_port" value="0"/><set name="imap_port" value="0"/><set name="pop3_port" value="0"/>
      <set name="web_port" value="0"/><set name="licence_until" value="2099-12-31"/>
    </policy>
    <node name="server01" address="127.0.0.2" priority="1">$enter</node>
    <node name="server02" address="127.0.0.3" priority="2">$enter</node>
  </group>
</baton>
END
"$build/core/programs/batond/batond" --config "$work/baton.xml" </dev/null >"$work/batond.log" 2>&1 8>&- 9>&- &
batond=$!
started() { lua 'return lab.server01.started + lab.server02.started'; }

ok "what runs is adopted" wait_for 40 state_is server01 "Active Standby"
# Until the first round of questions is through, the servers are not idle.
all_answered() { [ "$(grep -cE 'text="(disk|share|clock) unknown → ok' "$work/batond.log")" -ge 6 ]; }
ok "each server has answered for its disk, share and clock" wait_for 40 all_answered
[ $failed -eq 0 ] || exit 1
before=$(started) asked=$(lua 'return lab.server01.scripts + lab.server02.scripts')
sleep "$idle_s"
echo "by $way: $(($(lua 'return lab.server01.scripts + lab.server02.scripts') - asked)) scripts in $idle_s idle seconds," \
    "$(($(started) - before)) PowerShells started for them, $before before"
ok "idle servers start a PowerShell only when their readiness is checked" \
    [ $(($(started) - before)) -le $((2 + idle_s / 300)) ]
ok "a failover" ask failover mail --wait
ok "server02 serves" is 'return lab.serving()' server02
ok "server01 is a standby" wait_for 40 state_is server02 "Standby Active"
ok "a failback" ask failback mail --wait
ok "server01 serves" is 'return lab.serving()' server01
ok "server02 is a standby" wait_for 40 state_is server01 "Active Standby"
ok "a drill" ask drill mail --wait
ok "the policy is explored" baton explore "$work/baton.xml" --faults 1 --seeds 5
ok "preflight is green" baton preflight --config "$work/baton.xml"
cp "$work/said" "$work/preflight"
ok "and says how it got in" grep -q "server02: by $how" "$work/preflight"
[ -z "${BATON_TEST_SHOW:-}" ] || cat "$work/preflight"
kill "$batond" && wait "$batond"
batond=''
ok "no shell is left" wait_for 5 is 'return lab.counts "server01" .. lab.counts "server02"' \
    "0 shells, 0 commands0 shells, 0 commands"
ok "nothing came in clear, and no password was wrong" is 'return table.concat(lab.refusals, ", ")' ""
ok "two never served" is 'return lab.two or "never"' never
echo "$passed passed, $failed failed"
exit $((failed > 0))
