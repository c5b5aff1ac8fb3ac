#!/bin/bash
# Tests <fence kind="agent"/> with real ClusterLabs agents: fence_dummy, and fence_virsh against a real sshd and virsh
# with libvirt's test driver. Scripted agents simulate the rare failures of real agents.
# shellcheck disable=SC2317  # called through ok and wait_for
set -u
build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" root fence_dummy fence_virsh virsh sshd ssh-keygen jq
# shellcheck source=tests/live/fencing/power-lab
. "$(dirname "$0")/power-lab"
sshd=
UUID=6695eb01-f6a4-8304-79aa-97f2502e193f
PMSUSPENDED='<test:runstate>7</test:runstate>' SAVED='<test:runstate>5</test:runstate>'
SHUT_OFF=$SAVED PAUSED='<test:runstate>3</test:runstate>'
MANAGED_SAVE="$SAVED<test:hasmanagedsave>yes</test:hasmanagedsave>"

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
    ok "help is refused, with which an agent always succeeds" is_refused "$(element "$agent" plug a b help 1)" "without doing"
    ok "an attribute with an underscore is refused" is_refused "$(element "$agent power_on=\"false\"" plug a b)" "no attribute power_on"
    ok "the secret must exist" is_refused "$(element "$agent secret=\"no\"" plug a b)" "there is no such secret"
    configure "$(element "$agent" statusfile "$work/1" "$work/2")"
    ok "a misspelt parameter is refused" preflight_reports 'fence_dummy has no parameter \"statusfile\"'
    configure "$(element 'agent="fence_virsh"' plug a b port 22)"
    ok "a port can't replace the plug" preflight_reports 'as another name for'
    configure "$(element 'agent="fence_nosuch"' plug a b)"
    ok "a missing agent is named" preflight_reports "fence_nosuch is not installed"
    install -m 755 /dev/null "$work/fence_empty"
    configure "$(element "agent=\"$work/fence_empty\"" plug a b)"
    ok "an empty file is no agent" preflight_reports "fence_empty is no program"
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
    ok "it is switched on again" wait_for file_is 1 on

    printf off >"$work/1"
    configure "$fence"
    ok "preflight reports a server that is off but responds" preflight_reports "but the server answers"
    ok "... and that off is no proof" is_no_proof "while the server answered"
    printf on >"$work/1"
    configure "$fence"
    ok "a server that is already off counts as fenced" is_found_off sed -i s/on/off/ "$work/1"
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

# A scripted agent with the metadata of a real one. It records the parameters of its power-off.
imitate() { # AGENT ATTRIBUTES [NAME VALUE]…
    cat >"$work/$1" <<END
#!/bin/sh
cd "$work"
input=\$(cat)
case \$input in
*action=metadata) echo action=metadata | $(command -v "$1") ;;
*action=off) [ -e input ] && echo "Success: Already OFF" || printf '%s\n' "\$input" >input ;;
*action=status) [ ! -e input ] || { echo "Status: OFF"; exit 2; } ;;
esac
END
    chmod +x "$work/$1"
    rm -f "$work/input"
    configure "$(element "agent=\"$work/$1\" $2" plug a b "${@:3}")"
}
waits_for() { is_fenced && [ "$(sed -n 's/^power.timeout=//p' "$work/input")" = "$1" ]; } # POWER_TIMEOUT

timeouts() {
    imitate fence_azure_arm ''
    ok "a cloud's agent gets more time than its own 150 seconds, and its own power-off is proof" waits_for 255
    configure "$(element "agent=\"$work/fence_azure_arm\"" plug a b)"
    ok "... but not the off of a machine that may be hibernated" is_no_proof "is hibernated"
    imitate fence_redfish '' delay 15
    ok "a delay is added to the default timeout" waits_for 75
    imitate fence_gce 'timeout="400"'
    ok "an agent waits as long as the fence" waits_for 400
    imitate fence_gce '' power-timeout 500
    ok "... unless it has its own setting" waits_for 500
}

# The test driver forgets its state with each process, so the host's virsh first repeats all earlier changes. That
# driver can't load the reason "saved", and virsh's own save may hang on it, so the script supplies the reason in the
# file "reason" wherever the driver knows none.
start_host() {
    mkdir -p "$work/host" /run/sshd
    cat >"$work/host/virsh" <<'END'
#!/bin/sh
cd "$(dirname "$0")" || exit
[ ! -e "refuses-$1" ] || { echo "sudo: a password is required" && exit 1; }
command=
for word; do command="$command \"$word\""; done
output=$(/usr/bin/virsh -c "test://$PWD/node.xml" "$(cat changes) echo NOW; $command" 2>&1)
code=$?
printf '%s\n' "$output" | sed -E "0,/^NOW/d; s/^(shut off|paused) \(unknown\)/\1 ($(cat reason))/"
case $1 in start | destroy | managedsave-remove) printf '%s;' "$command" >>changes ;; esac
exit $code
END
    chmod +x "$work/host/virsh"
    ssh-keygen -q -t ed25519 -N '' -f "$work/host/key"
    ssh-keygen -q -t ed25519 -N '' -f "$work/key"
    for port in $(shuf -i 20000-29999 -n 10); do
        "$(command -v sshd)" -D -e -f /dev/null -h "$work/host/key" -o "ListenAddress 127.0.0.1:$port" \
            -o "AuthorizedKeysFile $work/key.pub" -o "StrictModes no" -o "PidFile none" -o "UsePAM yes" \
            -o "SetEnv PATH=$work/host:/usr/bin:/bin HOME=$work/host" 2>"$work/host/log" &
        sshd=$!
        wait_for_daemon $sshd grep -s "Server listening" "$work/host/log" && return
        stop_host
    done
    echo "sshd does not start: $(cat "$work/host/log")"
    exit 2
}

# virtual_machine NAME [STATE_OF_VM1 [REASON]]: resets the host, and configures a fence for this machine.
virtual_machine() {
    local domain='<memory>8192</memory><os><type>hvm</type></os></domain>'
    cat >"$work/host/node.xml" <<END
<node xmlns:test="http://libvirt.org/schemas/domain/test/1.0">
  <domain type="test"><name>vm1</name><uuid>$UUID</uuid>${2:-}$domain
  <domain type="test"><name>vm2</name>$domain
</node>
END
    : >"$work/host/changes"
    echo "${3:-saved}" >"$work/host/reason"
    rm -f "$work"/host/refuses-*
    configure "$(element "agent=\"fence_virsh\" timeout=\"120\"" plug "$1" vm2 ip 127.0.0.1 ipport "$port" \
        username root identity_file "$work/key" ssh_path "$work/ssh" login_timeout 30 shell_timeout 30 power_timeout 2)"
}
machine_has() { "$work/host/virsh" dominfo "$1" | tr -s ' ' | grep -x "$2"; } # NAME LINE
leave_host() { # STATE REASON
    echo "$2" >"$work/host/reason"
    sed -i "s,</uuid>,&$1," "$work/host/node.xml"
}

libvirt() {
    start_host
    printf '#!/bin/sh\nexec ssh -F /dev/null -o UserKnownHostsFile=%s "$@"\n' "$work/known" >"$work/ssh"
    chmod +x "$work/ssh"
    virtual_machine vm1
    ok "a virtual machine is fenced" is_fenced
    ok "... it is destroyed" grep destroy "$work/host/changes"
    ok "... and no other" not grep vm2 "$work/host/changes"
    ok "it is started again" wait_for machine_has vm1 "State: running"

    virtual_machine vm1
    ok "a machine that is shut off counts as fenced" is_found_off "$work/host/virsh" destroy vm1
    virtual_machine $UUID "$MANAGED_SAVE"
    ok "a saved machine is fenced" is_fenced
    ok "... and can't resume" machine_has vm1 "Managed save: no"
    virtual_machine vm1 "$PMSUSPENDED"
    ok "a sleeping machine is fenced" is_fenced
    ok "... and can't wake up" grep destroy "$work/host/changes"
    virtual_machine vm1 "$MANAGED_SAVE"
    touch "$work/host/refuses-managedsave-remove"
    ok "a saved machine whose image stays is not off" is_no_proof "the machine can resume"
    virtual_machine vm1 "$SAVED"
    ok "nor is one that was saved to a file" is_no_proof "virsh restore"

    virtual_machine vm1
    ok "a migrated machine is not off, although its fence has said on" is_blocked_after "shut off (migrated)" \
        leave_host "$SHUT_OFF" migrated
    virtual_machine vm1 "$SHUT_OFF" unknown
    ok "nor is one whose host has forgotten the reason" preflight_reports "may run on another host"
    virtual_machine vm1 "$PAUSED" migrating
    ok "nor is one whose migration is ending" is_no_proof "paused (migrating)"
    ok "... and its old copy is not destroyed" not grep destroy "$work/host/changes"

    virtual_machine vm1
    touch "$work/host/refuses-destroy"
    ok "a machine that runs on is not proven off" is_no_proof "fence_virsh off ended with 1"
    virtual_machine vm3
    ok "a machine that the host does not know is not proven off" preflight_reports "existing name/UUID"
    virtual_machine vm1
    touch "$work/host/refuses-dominfo"
    ok "preflight finds a login that may not look for a saved image" preflight_reports "virsh dominfo gives no state"
    touch "$work/host/refuses-domstate"
    ok "a host that can't run virsh is no proof, though the agent says off" is_no_proof "a password is required"
    stop_host
    ok "a host that is gone has no status" preflight_reports "can't get the power status"
}

example_hook() {
    run_hook() { BATON_NODE=vm1 PATH=$work/host:$PATH "$here/../../../hooks/examples/fence-vm.sh"; }
    virtual_machine vm1
    ok "the example hook switches a machine off" run_hook
    ok "... and succeeds for one that is off" run_hook
    virtual_machine vm1 "$MANAGED_SAVE"
    touch "$work/host/refuses-managedsave-remove"
    ok "it fails while a saved image stays" not run_hook
    rm "$work/host/refuses-managedsave-remove"
    ok "it switches a saved machine off" run_hook
    ok "... so that it can't resume" machine_has vm1 "Managed save: no"
    virtual_machine vm1 "$SAVED"
    ok "it fails for a machine that was saved to a file" not run_hook
    virtual_machine vm1 "$SHUT_OFF" migrated
    ok "it fails for a machine that was migrated" not run_hook
    virtual_machine vm1 "$PAUSED" migrating
    ok "... or is about to be" not run_hook
}

# shellcheck disable=SC2016  # The password must arrive as it is.
set_password 's3 $(cr)*\t'
mistakes
dummy
bad_days
timeouts
libvirt
example_hook
echo "$passed passed, 0 failed"
