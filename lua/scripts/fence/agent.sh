# shellcheck shell=sh
# Runs the ClusterLabs fence agent $1 with the action $2. Its parameters come on stdin and go to its stdin, because
# everybody can read a command line. $3 names the parameter for $BATON_FENCE_SECRET. $4 is the fence's timeout in
# seconds. $5 is "switched-off" if the action off has just succeeded. Follows virsh.sh, hypervisor_api.sh and aws.sh.
#
#   status  exits with 0 if the machine is on or can resume, and with 3 only if it is proven off
#   off     exits with 0 if it has switched the machine off, and with 3 if the machine was found off
#   on      exits with 0 if the machine is on. It refuses an agent that marks itself as cutting the traffic
#   reopen  is "on" for any agent
#   check   exits with 0 if the agent could prove a power-off. It changes nothing
#
# The first line of the output is "agent=NAME cuts=power|traffic|unknown", from the agent's metadata.
agent=$1 action=$2 seconds=$4 history=$5
parameters=$(
    cat
    [ -z "$3" ] || printf '%s=%s\n' "$3" "$BATON_FENCE_SECRET"
)
unset BATON_FENCE_SECRET

fail() {
    printf '%s\n' "$*" >&2
    exit 1
}

program=$(command -v "$agent") || fail "$agent is not installed; correct the name, or install fence-agents"
case $(head -c4 -- "$program") in # The shell would run any other file as its own script, and an empty one succeeds.
'#!'* | ?ELF) ;;
*) fail "$program is no program: it does not begin with #!. Is it empty, or has it a byte order mark?" ;;
esac
metadata=$(echo action=metadata | "$agent" 2>/dev/null)
known=$(printf '%s\n' "$metadata" | sed -n 's/.*<parameter name="\([^"]*\)".*/\1/p' | tr - _)
given=$(printf '%s\n' "$parameters" | sed 's/=.*//' | tr - _)
# Prints each start tag of the metadata with this name on one line, with its attributes in double quotes.
list_tags() { printf '%s' "$metadata" | tr "\n\t\r'<" '   "\n' | sed 's/ *= */=/g' | grep "^$1 "; }
is_known() { printf '%s\n' "$known" | grep -qxF -- "$1"; }
is_given() { printf '%s\n' "$given" | grep -qxF -- "$1"; }

# Prints the value of the parameter whose name matches the regular expression $1, without quotes, as an agent reads it.
get_parameter() { printf '%s\n' "$parameters" | sed -En "s/^($1)=//p" | sed 's/^"\(.*\)"$/\1/' | tail -n 1; }

# An agent skips an unknown parameter, and may then act on the wrong machine. It also logs the skipped line to syslog,
# even a password. So the names are first compared with the agent's metadata.
[ "$(printf '%s' "$parameters" | grep -cv '^[A-Za-z0-9_-]*=')" = 0 ] || fail "the secret has more than one line"
for name in $given; do
    [ -n "$known" ] || break
    is_known "$name" || fail "$agent has no parameter \"$name\"; see: man ${agent##*/}"
done
# A "port" that was meant as the TCP port would replace the plug, and select another machine.
if is_given plug && is_given port && printf '%s\n' "$metadata" | grep -q 'name="plug".*obsoletes="port"'; then
    fail "$agent takes \"port\" as another name for \"plug\"; remove one of them. The TCP port is \"ipport\""
fi

run_agent() { # ACTION [NAME=VALUE…]
    verb=$1
    shift
    output=$(printf '%s\n' "$parameters" "$@" "action=$verb" | "$agent" 2>&1)
    code=$?
    last=$(printf '%s\n' "$output" | grep -vE "^[[:space:]]*$|Please use '-h' for usage" | tail -n 1)
    last="${agent##*/} $verb ended with $code${last:+: ${last#*ERROR: }}"
}

has_printed() { printf '%s\n' "$output" | grep -q "$@"; } # ARGUMENTS_OF_GREP

# Returns 0 if the agent says "on", and 3 if it says "off". Exit code 2 means "off", but shells and Python also exit
# with 2 for a broken program, so the output must agree.
read_agent_status() {
    run_agent status
    if has_printed -x 'Status: OFF'; then
        [ $code = 2 ] || fail "$last"
        return 3
    fi
    [ $code = 0 ] || fail "$last"
}

# A function confirm_… runs after the agent has said "off". It takes the action status, off or check, and returns or
# exits with that action's exit code.
confirm_always() { [ "$1" = check ] || return 3; }
confirm_never() {
    if [ "$1" = check ]; then
        echo "only if it switches the machine off itself; one that is found off needs baton confirm-stopped"
        return 0
    fi
    fail "${agent##*/} says \"off\", but it also says that of a machine that $doubt"
}

# The agents whose "off" is no proof, as of fence-agents 4.12 to 4.17. The metadata names the agent behind a wrapper.
name=$(list_tags resource-agent | sed -n 's/.* name="\([^" ]*\)".*/\1/p' | head -n 1)
program=$(readlink -f "$program")
confirm=confirm_always api='' doubt='' is_silent=''
# shellcheck disable=SC2034  # hypervisor_api.sh reads $api
case "$name ${agent##*/} ${program##*/}" in
*fence_virsh*) confirm=confirm_by_virsh ;;
*fence_vmware_rest*) confirm=confirm_by_api api=vsphere-rest ;;
*fence_vmware_soap*) confirm=confirm_by_api api=vsphere-soap ;;
*fence_pve*) confirm=confirm_by_api api=proxmox ;;
*fence_aws_vpc_net* | *fence_azure_arm*) doubt="is hibernated" ;;
*fence_aws*) confirm=confirm_by_aws ;;
*fence_vmware* | *fence_vbox* | *fence_ovm* | *fence_nutanix_ahv* | *fence_skalar*) doubt="is suspended" ;;
*fence_virt* | *fence_xvm*) doubt="is saved" is_silent=yes ;;
*fence_amt_ws*) ;;
*fence_amt*) doubt="sleeps" ;;
*fence_lpar* | *fence_ibmz* | *fence_cisco_ucs*) doubt="is in an unusual or unknown state" ;;
*fence_zvmip*) doubt="runs on another member of the cluster" ;;
*fence_sbd*) doubt="has not read its message yet" ;;
*fence_compute* | *fence_evacuate* | *fence_crosslink* | *fence_heuristics_ping*)
    fail "${agent##*/} switches no machine off; use another fence agent"
    ;;
esac
[ -z "$doubt" ] || confirm=confirm_never

# An agent that only cuts the traffic has Pacemaker run "on" at a node's start, and can't reboot.
if list_tags action | grep ' name="on"' | grep -Eq ' (automatic|required)="(1|true|yes|on)"'; then
    cuts=traffic
elif list_tags action | grep -q ' name="reboot"'; then
    cuts=power
else
    cuts=unknown
fi
echo "agent=$name cuts=$cuts"

switch_off() {
    # These agents don't tell whether the action off has done anything.
    if [ -n "$is_silent" ] && ! read_agent_status; then
        confirm_never off
    fi
    [ $confirm != confirm_by_virsh ] || refuse_migration
    set --
    if is_known power_timeout && ! is_given power_timeout; then
        set -- "power_timeout=$seconds"
    fi
    # Without this parameter, fence_aws stops nothing unless it runs on EC2. Baton has its own guard against that race.
    if is_known skip_race_check; then
        set -- "$@" skip_race_check=1
    fi
    run_agent off "$@"
    [ $code = 0 ] || fail "$last"
    if has_printed -F 'Success: Already OFF'; then
        $confirm off
        return
    fi
    # The machine may have been suspended while the agent waited for "off".
    case $confirm in
    confirm_by_virsh | confirm_by_api) $confirm off ;;
    esac
    return 0
}

case $action in
status)
    read_agent_status && exit 0
    [ "$history" != switched-off ] || exit 3
    $confirm status
    ;;
off) switch_off ;;
check) $confirm check ;;
on | reopen)
    [ "$action $cuts" != 'on traffic' ] || fail "${agent##*/} has only cut the traffic, and the machine was not reset"
    run_agent on
    [ $code = 0 ] || fail "$last"
    ;;
*) fail "unknown action: $action" ;;
esac
