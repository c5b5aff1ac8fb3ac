#!/bin/bash
# Tests preflight, failover and failback over Kerberos, NTLM and ssh, with the bundled policy's default timings, on two
# modelled Windows hosts that have only SmarterMail's documented setup.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" sshd krb5kdc
# shellcheck source=tests/live/support/windows-test
. "$(dirname "$0")/../support/windows-test" "$@"
in_parts Kerberos NTLM ssh

login='<winrm user="baton" password="windows"/>'
if [ "$part" = Kerberos ]; then
    login='<winrm user="baton@lab.test" password="windows"/>'
    mkfifo "$work/kdc-in" "$work/kdc-out"
    "$top/tests/windows/kdc" "$work" 88 'pa ss"w' <"$work/kdc-in" >"$work/kdc-out" &
    exec 8>"$work/kdc-in"
    read -r _ <"$work/kdc-out"
    export KRB5_CONFIG=$work/krb5-lab.conf KRB5_KTNAME=$work/hosts.keytab KRB5RCACHENAME=none:
fi
hosts_start && hosts_as_documented && change 'lab.open_ports() lab.delays.pool_cancel_request = 2' || exit 1
if [ "$part" = ssh ]; then
    login="<ssh shell='powershell' user='root' identity='$work/client' known-hosts='$work/known_hosts'/>"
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
    others=$!
    wait_for grep -q listening "$work/sshd.log"
fi
hosts_configure
sed -i "s,<winrm [^>]*>,$login,g" "$work/baton.xml"
start_batond

count() { lua "return lab.server01.$1 + lab.server02.$1"; }
has_run() { [ "$(count scripts)" -ge "$1" ]; }
# The servers are idle only after the first round of probes.
all_answered() { [ "$(grep -cE 'text="(disk|share|clock) unknown → ok' "$work/batond.log")" -ge 6 ]; }
require "the running service is adopted" wait_for is_guarded server01
require "each server has passed its disk, share and clock probes" wait_for all_answered
release_part
before=$(count started)
ok "idle servers are probed" wait_for has_run $(($(count scripts) + 12))
ok "idle servers start a PowerShell only for readiness checks" [ $(($(count started) - before)) -le 2 ]
ok "a failover" run_baton failover mail --wait
ok "server02 serves" serves server02
ok "server01 is a standby" wait_for is_guarded server02
ok "a failback" run_baton failback mail --wait
ok "server01 serves" serves server01
ok "server02 is a standby" wait_for is_guarded server01
ok "a drill" run_baton drill mail --wait
ok "preflight passes" baton preflight --config "$work/baton.xml"
cp "$work/said" "$work/last"
ok "preflight names the login method" printed "server02: by $part"
[ -z "${BATON_TEST_SHOW:-}" ] || cat "$work/last"
stop_batond
ok "no shell is left" no_shell_is_left
ok "nothing came in clear, and no password was wrong" is 'return table.concat(lab.refusals, ", ")' ""
ok "the library's scripts needed no PowerShell of their own" is 'return lab.server01.last_command_line or lab.server02.last_command_line' nil
ok "the service never ran on both" never_two
finish
