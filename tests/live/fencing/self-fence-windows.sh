#!/bin/bash
# Self-fencing on Windows: a real batond, real sshd, and the shipped scripts in a real PowerShell 7. The watcher and the
# service are real processes. The registry, the task scheduler and the service manager are the stand-ins of
# tests/windows/stand-ins, and the share is a directory.
#
#   self-fence-windows.sh BUILD_DIRECTORY
# shellcheck disable=SC2317,SC2016  # called through ok and wait_for; the inner scripts have their own variables
set -u
build=$(cd "$1" && pwd) || exit 2
root=$(cd "$(dirname "$0")/../../.." && pwd)
pwsh=$root/build/pwsh/bin/pwsh
# shellcheck source=tests/able
. "$root/tests/able" namespaces sshd jq "$pwsh"
# The network, the mounts and the processes are our own, and end with us.
[ $$ = 1 ] || exec unshare --net --mount --pid --fork --kill-child --mount-proc "$0" "$build"
# shellcheck source=tests/live/support/files-lab
. "$root/tests/live/support/files-lab"
passed=0 lease=12 patience=120
share='\\192.0.2.9\data' # On Linux that is a relative name: each host has a link of this name.
key=registry/SOFTWARE/BatonWatcher.mail
ready='.state == "Standby" and .healthy == "yes" and .status == "stopped"'
modules=$work/home/.local/share/powershell/Modules # These come before those of PowerShell itself.

ok() { # WHAT COMMAND…
    "${@:2}" >"$work/said.log" 2>&1 || { tail "$work"/server0?/output >&2; fail "FAILED: $1"; }
    echo "$SECONDS s: $1"
    passed=$((passed + 1))
}
soon() { ok "$1" wait_for $patience "${@:2}"; }
not() { ! "$@"; }
state() { cat "$work/$1/$key/$2" 2>/dev/null; }
watcher_of() { state "$1" watcher | cut -d ' ' -f 1; }
service_of() { cat "$work/$1/service.pid"; }
runs() { kill -0 "$(service_of "$1")"; }
cut_share() { ln -sfn /dev/null "$work/$1/$share"; }
mend_share() { ln -sfn "$work/share" "$work/$1/$share"; }
is_clean() { [ -z "$(find "$work/$1"/{tasks,programs} -type f)$(state "$1" password)$(state "$1" grant)" ]; }
has_new_watcher() { [ -n "$(watcher_of "$1")" ] && [ "$(watcher_of "$1")" != "$2" ]; }
has_passed() { [ "$(state "$1" "$2")" -gt $(($3 + 1500 * lease)) ]; } # NODE SOURCE SINCE: a lease and a half
writers_are() { [ "$(uniq "$work/share/written" | xargs)" = "$1" ]; }
status_says() { sleep 0.5; ask status --json | jq -e "[.groups[0].nodes[] | select(.name == \"$1\") | $2] | any"; }
probe_says() { status_says "$1" ".probes[] | select(.name == \"watcher\") | .detail | test(\"$2\")"; }
is_guarded() { probe_says "$1" '^armed' && status_says "$1" '.state == "Active"' && status_says "$2" "$ready"; }
preflight_says() {
    "$build/tools/baton/baton" preflight --config "$work/baton.xml" --json |
        jq -r '.groups[0].checks[] | select(.name == "self-fencing") | "\(.node) \(.outcome) \(.detail)"' >"$work/preflight.log"
    for line; do grep "$line" "$work/preflight.log" || return; done
}

make_programs() {
    printf '#!/bin/sh\nexec "%s" "$@"\n' "$pwsh" >"$work/bin/powershell.exe"
    printf '#!/bin/sh\nkill -s KILL "$4"\n' >"$work/bin/taskkill.exe"
    # It has a recovery action: after a kill it is restarted, unless it is disabled.
    cat >"$work/bin/service" <<'END'
#!/bin/sh
while ! grep -q Disabled "$HOST_ROOT/start-mode"; do
    sh -c 'while :; do echo "${HOST_ROOT##*/}" >>"$HOST_ROOT/../share/written"; sleep 0.2; done' &
    echo $! >"$HOST_ROOT/service.pid"
    wait $!
    echo "ended with $?" >"$HOST_ROOT/service.end"
    grep -q 137 "$HOST_ROOT/service.end" || exit
    sleep 1
done
END
    cat >"$work/bin/login" <<END
#!/bin/sh
export HOST_ROOT=$work/\$1 HOME=$work/home PATH=$work/bin:\$PATH ProgramFiles=$work/\$1/programs TERM=dumb
export DOTNET_STARTUP_HOOKS=$work/StandIns.dll
export POWERSHELL_TELEMETRY_OPTOUT=1 DOTNET_EnableDiagnostics=0 DOTNET_TieredPGO=0
cd "\$HOST_ROOT" && exec \$SSH_ORIGINAL_COMMAND
END
    chmod +x "$work"/bin/*
    cp "$root/tests/windows/stand-ins/StandIns.psm1" "$modules/StandIns/"
    HOME=$work/home POWERSHELL_TELEMETRY_OPTOUT=1 "$pwsh" -NoProfile -NonInteractive -Command \
        "Add-Type -Path '$root/tests/windows/stand-ins/StandIns.cs' -OutputAssembly '$work/StandIns.dll'"
}

make_host() { # NAME
    mkdir "$work/$1" "$work/$1"/{tasks,programs,registry}
    echo Manual >"$work/$1/start-mode"
    mend_share "$1"
    ip netns add "$1"
    ip link add "$1" up master sw0 type veth peer name bt0 netns "$1"
    ip -n "$1" address add "10.9.0.${1: -1}/24" dev bt0
    ip -n "$1" link set bt0 up
    echo "10.9.0.${1: -1} $(cat "$work/id.pub")" >>"$work/known_hosts"
    ip netns exec "$1" "$(command -v sshd)" -f /dev/null -h "$work/id" -o "AuthorizedKeysFile $work/id.pub" \
        -o 'StrictModes no' -o "ForceCommand $work/bin/login $1"
}

set -e
mount -t tmpfs -o mode=755 run /run
mkdir -p /run/sshd "$work"/{share,hooks,bin} "$modules/StandIns"
sed 's,^root:.*,root:x:0:0:root:/run:/bin/sh,' /etc/passwd >/run/passwd # A login must not run this machine's .bashrc.
echo 'root:*:19000:0:99999:7:::' >/run/shadow
mount --bind /run/passwd /etc/passwd
mount --bind /run/shadow /etc/shadow
ip link set lo up
ip link add sw0 up type bridge
ip address add 10.9.0.5/24 dev sw0
ssh-keygen -q -t ed25519 -N '' -f "$work/id"
(umask 077 && echo "sh'are \$ü" >"$work/share.secret")
make_programs
make_host server01
make_host server02
cp -R "$root/lua" "$root/policies/default.lua" "$work/"
login='<ssh shell="powershell" user="root" identity="id" known-hosts="known_hosts"/>'
cat >"$work/baton.xml" <<END
<baton>
  <state directory="$work/state"/><control socket="$work/control.sock"/>
  <lua directory="$work/lua"/><hooks directory="$work/hooks"/><log to="stderr"/>
  <secret name="share" file="share.secret"/>
  <group name="mail">
    <resources><service name="Writer"/></resources><readiness enabled="no"/><marks keep="no"/>
    <share path="$share" user="NAS01\\mail" password="share"/>
    <fence kind="self" lease="$lease"/>
    <policy file="$work/default.lua">
      $(printf '<set name="%s" value="%s"/>' disk '' share_every 0 settle 1 failback false timeout 3 look_deadline 15)
    </policy>
    <node name="server01" address="10.9.0.1" priority="1">$login</node>
    <node name="server02" address="10.9.0.2" priority="2">$login</node>
  </group>
</baton>
END
chmod -R go-w "$work"
set +e

touch "$work/server02/no-tasks"
ok "preflight plays the protocol, and finds a task that does not start" \
    preflight_says 'server01 ok a failover waits' 'server02 fail the scheduled task .* does not start'
rm "$work/server02/no-tasks"
ok "the task has logged in to the share by itself" grep -xF 'NAS01\mail share' "$work/server01/logins"
ok "preflight leaves no task" is_clean server02
ok "nor a grant" test -z "$(find "$work/share" -mindepth 4)"

start_daemon batond.log
soon "server01 serves, and is armed" is_guarded server01 server02
ok "only SYSTEM and administrators can read the password" grep -xF 'D:P(A;;KA;;;SY)(A;;KA;;;BA)' "$work/server01/$key/.sddl"
service=$(service_of server01) watcher=$(watcher_of server01)
kill -s STOP "$watcher"
soon "a watcher that hangs is replaced" has_new_watcher server01 "$watcher"
ok "and ended" not kill -0 "$watcher"
soon "server01 is armed again" is_guarded server01 server02

watcher=$(watcher_of server01)
stop_daemon
soon "the share renews the lease while batond is dead" has_passed server01 share "$(state server01 good_until)"
start_daemon restarted.log
soon "batond is back" is_guarded server01 server02
cut_share server01
soon "batond renews the lease while the share is gone" has_passed server01 controller "$(state server01 good_until)"
ok "the service was never touched" test "$(service_of server01) $(watcher_of server01)" = "$service $watcher"

ip link set server01 down
soon "server01 has lost both: server02 starts" runs server02
ok "the watcher has killed the service" grep 137 "$work/server01/service.end"
ok "and has forgotten the password" test -z "$(state server01 password)"
mend_share server01
ip link set server01 up
soon "server02 is armed" is_guarded server02 server01
soon "the task of server01 is removed" is_clean server01
ok "server01 has not written since, despite its recovery action" writers_are "server01 server02"

ip link set server02 down
soon "server02 has lost only the controller: server01 starts" runs server01
ok "the watcher has stopped the service in order" grep 143 "$work/server02/service.end"
ip link set server02 up
soon "server01 is armed" is_guarded server01 server02

ok "a planned move" ask failover mail --wait --reason test
soon "disarms the old node" is_clean server01
soon "and arms the new one" is_guarded server02 server01
ok "a pause" ask pause mail --reason test
soon "disarms" is_clean server02
ok "no two ever wrote" writers_are "server01 server02 server01 server02"
echo "$passed passed, 0 failed"
