#!/bin/bash
# Tests smartermail-nlb.lua with the share fence: a real batond, two modelled Windows hosts, and a file server with real
# sshd, nftables and Samba. smbclient stands in for each host's writes to the share.
# shellcheck disable=SC2317  # called through ok and wait_for
set -u
build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces smbd smbclient sshd nft ss socat curl jq openssl
[ -e "$build/tests/windows/StandIns.dll" ] || { echo "skipped: there is no PowerShell (tests/windows/fetch)"; exit 77; }
# Private network, mount and PID namespaces ensure that nothing outlives the test.
[ $$ = 1 ] || exec unshare --net --mount --pid --fork --kill-child --mount-proc "$0" "$build"
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
# shellcheck source=tests/live/support/windows-hosts
. "$here/windows-hosts"
passed=0 port=''

ok() { # WHAT COMMAND…
    "${@:2}" >"$work/said.log" 2>&1 || fail "FAILED: $1"
    passed=$((passed + 1))
}
on() { ip netns exec "$@"; }
smb() { on "$1" stdbuf -oL smbclient -s "$work/smb.conf" -N //10.9.0.9/mail "${@:2}"; }
connects() { on "$1" socat -u /dev/null TCP:10.9.0.9:445,connect-timeout=0.5; }
removes() { smb "$1" -c "rm $2" && [ ! -e "$work/share/$2" ]; }
states_are() { run_baton status --json | jq -e --arg all "$1" '[.groups[0].nodes[].state] | join(" ") == $all'; }

set -e
mount -t tmpfs -o mode=755 run /run
mkdir /run/{sshd,samba,etc,overlay} "$work"/{share,hooks}
mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/overlay etc /etc ||
    { echo "skipped: /etc takes no overlay here"; exit 77; }
sed -i 's,^root:.*,root:x:0:0:root:/run:/bin/sh,' /etc/passwd # A login must not run this machine's .bashrc.
echo 'root:*:19000:0:99999:7:::' >/etc/shadow
echo 'flush ruleset' >/etc/nftables.conf
ip link set lo up
ip link add sw0 up type bridge
ip address add 10.9.0.5/24 dev sw0
for host in server01 server02 nas09; do
    ip netns add $host
    ip link add $host up master sw0 type veth peer name bt0 netns $host
    ip -n $host address add "10.9.0.${host: -1}/24" dev bt0
    ip -n $host link set bt0 up
done
ssh-keygen -q -t ed25519 -N '' -f "$work/id"
echo "10.9.0.9 $(cat "$work/id.pub")" >"$work/known_hosts"
printf '%s\n' "IdentityFile $work/id" "UserKnownHostsFile $work/known_hosts" "KexAlgorithms curve25519-sha256" \
    >"$work/ssh_config"
on nas09 "$(command -v sshd)" -f /dev/null -h "$work/id" -o "AuthorizedKeysFile $work/id.pub" -o "StrictModes no"
{
    echo '[global]'
    for folder in 'private dir' 'ncalrpc dir' {lock,state,cache,pid}' directory'; do echo "$folder = /run/samba"; done
    printf '%s\n' "log file = /run/samba/log" 'map to guest = bad user' 'guest account = root' 'load printers = no' \
        '[mail]' "path = $work/share" 'guest ok = yes' 'read only = no'
} >"$work/smb.conf"
on nas09 smbd -D -s "$work/smb.conf" -l /run/samba
set +e

hosts_start || fail "the Windows hosts do not start"
change 'lab.hurry() for _, host in pairs(lab.hosts) do lab.fill(host, { [ [[C:\Windows\Temp\setup.log]] ] = "" }) end'
cp -R "$here/../../../lua" "$here/../../../policies/smartermail-nlb.lua" "$work/"
cat >"$work/baton.xml" <<END
<baton>
  <state directory="$work/state"/><control socket="$work/control.sock"/>
  <lua directory="$work/lua"/><hooks directory="$work/hooks"/><log to="stderr"/>
  <secret name="windows" file="$work/password"/>
  <group name="mail">
    <resources><address ip="10.9.0.100/24"/></resources><readiness enabled="no"/>
    <policy file="$work/smartermail-nlb.lua">
      $(printf '<set name="%s" value="%s"/>' submission_port 0 imap_port 0 pop3_port 0 web_port 0 winrm_port "$port" \
        every 1 timeout 1 fall 2 rise 1 settle 0.5 restarts 0 failback false status_deadline 5 \
        nlb_deadline 10 deadline 10)
    </policy>
    <fence kind="share" server="root@10.9.0.9" ssh-config="$work/ssh_config">
      <set node="server01" name="addresses" value="10.9.0.1 fe80::1"/>
      <set node="server02" name="addresses" value="10.9.0.2"/>
    </fence>
    $(hosts_nodes)
  </group>
</baton>
END
chmod -R go-w "$work"
printf '%s\n' 'printf "220 mail\r\n"; while read -r word; do' \
    "case \$word in QUIT*) printf '221 bye\r\n'; exit ;; *) printf '250 ok\r\n' ;; esac; done" >"$work/greet"
socat TCP-LISTEN:25,bind=10.9.0.100,freebind,fork "EXEC:sh $work/greet" 2>/dev/null &
ip address add 10.9.0.100 dev lo
serves() { [ "$(lua 'return lab.running()')" = "$1" ]; }
preflight_reports() { "$build/tools/baton/baton" preflight --config "$work/baton.xml" --json | grep "$1"; }

ok "preflight finds that a reboot would end the fence" preflight_reports "a reboot would end the fence"
echo 'include "/etc/baton-fence/*.nft"' >>/etc/nftables.conf
start_daemon batond.log
ok "server01 is adopted" wait_for states_are "Active Standby"
ok "Samba listens" wait_for connects server01
mkfifo "$work/typed"
smb server01 <"$work/typed" >"$work/smbclient.log" 2>&1 &
exec 8>"$work/typed"
touch "$work/share/mailbox"
echo 'open mailbox' >&8
ok "server01 opens a file" wait_for grep fnum "$work/smbclient.log"
ok "the file is locked for server02" not removes server02 mailbox

lua 'lab.server01.faults.down = true' >/dev/null
ip address del 10.9.0.100/32 dev lo
ok "server01 is unreachable: server02 is started" wait_for serves server02
ip address add 10.9.0.100 dev lo
ok "the lock is gone" wait_for removes server02 mailbox
ok "server01 is cut off" not connects server01
ok "the file server loads its rules as at boot" on nas09 nft -f /etc/nftables.conf
ok "server01 is still cut off" not connects server01
ok "server02 is Active" wait_for states_are "Degraded Active"

stop_daemon
lua 'lab.server01.faults = {}' >/dev/null
start_daemon again.log
ok "server01 answers a new batond, and gets the share back" wait_for connects server01
ok "its service was stopped first" test "$(lua 'return lab.server01.services.MailService.status')" = Stopped
ok "it is a standby" wait_for states_are "Standby Active"
ok "no rule is left for the next boot" rmdir /etc/baton-fence
echo "$passed passed, 0 failed"
