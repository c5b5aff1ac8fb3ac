#!/bin/bash
# Tests <fence kind="agent"/> with real ClusterLabs agents: fence_dummy, and fence_virsh against a real sshd with a mock
# virsh. Scripted agents simulate the rare failures of real agents.
# shellcheck disable=SC2317  # called through ok and wait_for
set -u
build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" root fence_dummy fence_virsh sshd ssh-keygen jq
# shellcheck source=tests/live/fencing/power-lab
. "$(dirname "$0")/power-lab"
sshd=

stop_host() {
    [ -z "$sshd" ] || { kill "$sshd" && wait "$sshd"; } 2>/dev/null
    sshd=
}
trap 'stop_host; clean_up' EXIT
file_is() { [ "$(cat "$work/$1")" = "$2" ]; }

# element ATTRIBUTES PARAMETER VALUE_1 VALUE_2 [NAME VALUE]…: prints a <fence> element. PARAMETER differs per server.
element() {
    echo "<fence kind=\"agent\" $1><set node=\"server01\" name=\"$2\" value=\"$3\"/>"
    echo "<set node=\"server02\" name=\"$2\" value=\"$4\"/>"
    [ $# -lt 5 ] || printf '<set name="%s" value="%s"/>' "${@:5}"
    echo '</fence>'
}

mistakes() {
    local agent='agent="fence_dummy"'
    ok "a server needs its own parameter" is_refused "<fence kind=\"agent\" $agent/>" "which machine server01 is"
    ok "two servers can't have the same parameters" is_refused "$(element "$agent" plug a a)" "have the same parameters"
    ok "an action is refused" is_refused "$(element "$agent" plug a b action reboot)" "Baton chooses the action"
    ok "... also in a value" is_refused "$(element "$agent" plug 'a&#10;action=reboot' b)" "of one line"
    ok "a password must be a secret" is_refused "$(element "$agent" plug a b password x)" "into a <secret>"
    ok "missing-as-off is refused" is_refused "$(element "$agent" plug a b missing-as-off 1)" "may still be running"
    ok "an attribute with an underscore is refused" is_refused "$(element "$agent power_on=\"false\"" plug a b)" "no attribute power_on"
    ok "the secret must exist" is_refused "$(element "$agent secret=\"no\"" plug a b)" "there is no such secret"
    configure "$(element "$agent" statusfile "$work/1" "$work/2")"
    ok "a misspelt parameter is refused" preflight_reports 'fence_dummy has no parameter \"statusfile\"'
    configure "$(element 'agent="fence_nosuch"' plug a b)"
    ok "a missing agent is named" preflight_reports "fence_nosuch is not installed"
}

dummy() {
    local fence
    fence=$(element 'agent="fence_dummy"' status-file "$work/1" "$work/2" type file)
    printf on | tee "$work/1" >"$work/2"
    configure "$fence"
    ok "preflight gets the status" preflight_reports "the power is on"
    ok "... and switches nothing" file_is 1 on
    ok "the server is fenced" is_fenced
    ok "... it is off" file_is 1 off
    ok "... and no other" file_is 2 on
    ok "it is switched on again" wait_for 60 file_is 1 on

    printf off >"$work/1"
    configure "$fence"
    ok "preflight reports a server that is off but responds" preflight_reports "but the server answers"
    ok "a server that is already off counts as fenced" is_fenced
    printf unknown >"$work/1"
    configure "$fence"
    ok "an unknown state is no proof" is_no_proof "Unable to obtain correct plug status"
}

# scripted OFF STATUS [SECONDS]: configures an agent that runs these shell commands for the actions off and status.
scripted() {
    cat >"$work/agent" <<END
#!/bin/sh
cd "$work"
echo "\$# \${BATON_FENCE_SECRET:-}" >arguments
input=\$(cat)
case \$input in
*action=off) printf '%s\n' "\$input" >input; $1 ;;
*action=status) $2 ;;
esac
END
    chmod +x "$work/agent"
    rm -f "$work/input" "$work/asked"
    configure "$(element "agent=\"$work/agent\" secret=\"power\" timeout=\"${3:-6}\"" plug b c ip a)"
}

bad_days() {
    local off='echo "Status: OFF"; exit 2'
    scripted 'echo "Success: Powered OFF"' 'echo "Status: ON"'
    ok "a successful off command is no proof" is_no_proof "the power is on"
    scripted false 'echo "usage: agent"; exit 2'
    ok "exit code 2 alone is no proof" is_no_proof "status ended with 2"
    scripted false 'echo "Status: OFF"; exit 1'
    ok "the text OFF without exit code 2 is no proof" is_no_proof "status ended with 1"
    scripted true "[ ! -e asked ] || { $off; }; [ ! -e input ] || touch asked" 60
    ok "Baton waits for a server that powers off slowly" is_fenced
    scripted 'sleep 60' "[ ! -e input ] || { $off; }" 12
    ok "the status is checked after an off command that hangs" is_fenced
    scripted true 'sleep 60'
    ok "a status that hangs is no proof" is_no_proof "timed out"
    scripted 'grep password input; exit 1' true
    ok "an agent prints the password" is_no_proof "password="
    ok "... but Baton does not log it" keeps_password
    ok "parameters come by stdin" file_is input $'ip=a\nplug=b\npassword='"$(<"$work/password")"$'\naction=off'
    ok "... and not as arguments or in the environment" file_is arguments "0 "
}

# Each virtual machine is a file that holds its state.
start_host() {
    local try
    mkdir -p "$work/host" /run/sshd
    cat >"$work/host/virsh" <<'END'
#!/bin/sh
cd "$(dirname "$0")" || exit
[ "$1" != list ] || exec printf '%s\n' " Id Name State" "---" " - vm1 $(cat vm1)" " - vm2 $(cat vm2)"
[ -e "$2" ] || { echo "error: failed to get domain '$2'" >&2 && exit 1; }
case $1 in
domstate) cat "$2" ;;
start) echo running >"$2" ;;
destroy) [ -e stuck ] || echo "shut off" >"$2" ;;
esac
END
    chmod +x "$work/host/virsh"
    echo running | tee "$work/host/vm1" >"$work/host/vm2"
    ssh-keygen -q -t ed25519 -N '' -f "$work/host/key"
    ssh-keygen -q -t ed25519 -N '' -f "$work/key"
    for port in $(shuf -i 20000-29999 -n 10); do
        "$(command -v sshd)" -D -e -f /dev/null -h "$work/host/key" -o "ListenAddress 127.0.0.1:$port" \
            -o "AuthorizedKeysFile $work/key.pub" -o "StrictModes no" -o "PidFile none" -o "UsePAM yes" \
            -o "SetEnv PATH=$work/host:/usr/bin:/bin HISTFILE=/dev/null" 2>"$work/host/log" &
        sshd=$!
        for ((try = 0; try < 400; try++)); do
            grep -qs "Server listening" "$work/host/log" && return
            kill -0 "$sshd" 2>/dev/null || break
            sleep 0.05
        done
        stop_host
    done
    echo "sshd does not start: $(cat "$work/host/log")"
    exit 2
}

virtual_machine() { # NAME
    configure "$(element 'agent="fence_virsh" timeout="120"' plug "$1" vm2 ip 127.0.0.1 ipport "$port" \
        username root identity_file "$work/key" ssh_path "$work/ssh" login_timeout 30 shell_timeout 30 power_timeout 2)"
}

libvirt() {
    start_host
    printf '#!/bin/sh\nexec ssh -F /dev/null -o UserKnownHostsFile=%s "$@"\n' "$work/known" >"$work/ssh"
    chmod +x "$work/ssh"
    virtual_machine vm1
    ok "a virtual machine is fenced" is_fenced
    ok "... it is destroyed" file_is host/vm1 "shut off"
    ok "... and no other" file_is host/vm2 running
    ok "it is started again" wait_for 60 file_is host/vm1 running
    touch "$work/host/stuck"
    virtual_machine vm1
    ok "a machine that runs on is not proven off" is_no_proof "fence_virsh off ended with 1"
    virtual_machine vm3
    ok "a machine that the host does not know is not proven off" preflight_reports "existing name/UUID"
    printf '#!/bin/sh\necho "sudo: a password is required"\n' >"$work/host/virsh"
    virtual_machine vm1
    ok "a host that can't run virsh is no proof, though the agent says off" is_no_proof "lists no machine"
    stop_host
    ok "a host that is gone has no status" preflight_reports "can't get the power status"
}

# shellcheck disable=SC2016  # The password must arrive as it is.
set_password 's3 $(cr)*\t'
mistakes
dummy
bad_days
libvirt
echo "$passed passed, 0 failed"
