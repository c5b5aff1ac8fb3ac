#!/bin/bash
# Tests how Baton interprets an OCF agent's meta-data and exit codes, with an agent that fails on demand.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records
install_agent() { lab_write "$1" /usr/lib/ocf/resource.d/test/agent 755 <"$LAB_ROOT/tests/live/resources/agent"; }
lab_each install_agent && lab_write server01 /etc/word <<<'word=se cret' && lab_write server02 /etc/word <<<'word=se cret' || exit 2

configure() { # ELEMENTS [NAME=VALUE…]
    lab_configure_elements every=0.5 timeout=3 settle=1 restarts=9 failback=false "${@:2}" <<END
<resources>$1<address ip="$LAB_FLOATING/24" interface="$LAB_INTERFACE"/><unit name="records" port="$SERVICE_PORT"/></resources>
END
}
agent() { echo "<ocf name=\"$1\" agent=\"test:agent\" ${3:-}><set name=\"state\" value=\"/run/$1\"/>${2:-}</ocf>"; }
fault() { lab_write "$1" "/run/fault.$2" <<<"$3"; } # SERVER INSTANCE.ACTION CODE
heal() { lab_each lab_on sh -c 'rm -f /run/fault.*'; }
calls() { lab_on "$1" grep -c "^$2" /run/calls; }
has_more_calls() { [ "$(calls "$1" "$2")" -gt "$3" ]; }
is_in() { lab_status "any(.nodes[] | select(.name == \"$1\").resources[]; .name == \"$2\" and .state == \"$3\")"; }
refuses() { configure "$1" && lab_preflight | grep "^ocf-a server02 fail.*$2"; }

check "a misspelt parameter is refused" refuses "$(agent a '<set name="wrod" value="x"/>')" 'no parameter wrod; did you mean word?'
check "an unknown parameter is refused" refuses "$(agent a '<set name="old" value="x"/>')" 'it has: state, word, mode'
check "a value that is not an option is refused" refuses "$(agent a '<set name="mode" value="x"/>')" 'one of: fast, safe'
check "a missing parameter is refused" refuses '<ocf name="a" agent="test:agent"/>' 'needs the parameter state'
check "a misspelt agent is refused" refuses '<ocf name="a" agent="test:agnet"/>' 'did you mean agent?'
check "a missing parameter file is refused" refuses "$(agent a '' 'parameter-file="/etc/none"')" /etc/none
# shellcheck disable=SC2016  # for the agent
printf '#!/bin/sh\n[ "$1" = meta-data ] || crm_attribute -n x\nexec "${0%%/*}/agent" "$1"\n' |
    lab_write server02 /usr/lib/ocf/resource.d/test/clustered 755
check "an agent that needs Pacemaker is refused" refuses '<ocf name="a" agent="test:clustered"/>' 'needs Pacemaker: it runs crm_attribute'
fault server02 a.validate-all 'echo ocf-exit-reason:no licence >&2; exit 6'
check "validate-all fails on one node" refuses "$(agent a)" 'validate-all exits with 6: no licence'
heal

# On the standby, the monitor of b fails while a is stopped.
lab_each fault b.monitor '[ -e /run/a ] || exit 1'
configure "$(agent a '' 'parameter-file="/etc/word"')$(agent b)"
require "batond starts" lab_start_batond
require "a monitor error counts as stopped while an earlier resource is stopped" wait_for lab_all_well server01
heal
check "a start has the timeout of the meta-data, and the parameters of the file" calls server01 'a start 0 1[12].000 se cret'
check "a monitor has the interval of the meta-data" wait_for calls server01 'a monitor 3000 9000'
check "... and on the standby it is a probe" not calls server02 'a monitor [1-9]'
standby=$(calls server02 'a monitor') active=$(calls server01 'a monitor')
wait_for has_more_calls server01 'a monitor' $((active + 2))
check "an idle standby is rarely monitored" not has_more_calls server02 'a monitor' $((standby + 1))

active=$(calls server01 'b monitor') since=$EPOCHREALTIME
fault server01 b.monitor 'sleep 6'
wait_for has_more_calls server01 'b monitor' $((active + 2))
check "a monitor may take longer than a status check" lab_untouched_since "$since"
check "... and the node stays healthy and answers" not lab_log_has 'Degraded\|→ unsure'
fault server01 b.monitor 'rm /run/fault.b.monitor; exit 190'
check "a monitor exits with 190" wait_for not lab_on server01 test -e /run/fault.b.monitor
check "... which counts as running" not calls server01 'b stop'

active=$(calls server01 'b monitor')
fault server01 b.monitor 'rm /run/fault.b.monitor; exit 1'
wait_for has_more_calls server01 'b monitor' $((active + 2))
check "one error is tolerated if the next monitor passes" not calls server01 'b stop'

lab_on server01 rm /run/b
require "a resource that has crashed is stopped and started" wait_for has_more_calls server01 'b start' 1
check "... in that order" calls server01 'b stop'
check "... and the one before it is left alone" not calls server01 'a stop'
require "... and all is well" wait_for lab_all_well server01

fault server01 b.monitor 'exec sleep 100'
fault server01 b.stop 'rm -f /run/fault.b.*'
check "a monitor that exceeds its own timeout is a failure" wait_for has_more_calls server01 'b start' 2
require "... and is repaired" wait_for lab_all_well server01

# Only a monitor can detect this instance. The standby's last monitor is too old to allow a start, and the next is not
# due.
wait_for has_more_calls server01 'a monitor' $(($(calls server01 'a monitor') + 1))
lab_event by-hand server02
fault server01 b.start "[ ! -e $LAB_SHARE/second ] || : >/run/twice"
fault server02 a.stop "rm -f $LAB_SHARE/second /run/fault.a.monitor"
fault server02 a.monitor 'sleep 4'
lab_on server02 touch /run/a $LAB_SHARE/second
lab_on server01 rm /run/b
require "a standby is checked anew before a start, however slow its monitor is" wait_for lab_log_has 'server02 runs an unexpected instance'
one_serves() { lab_all_well server01 || { lab_is_active server02 && is_in server01 a stopped; }; }
require "... and one of the two is stopped" wait_for one_serves
check "... before anything is started beside it" not lab_on server01 test -e /run/twice
lab_event by-hand-end server02
heal
lab_is_active server01 || require "the group moves back" wait_for lab_baton failback --wait
require "... and all is well" wait_for lab_all_well server01

fault server01 b.stop 'rm /run/b; echo ocf-exit-reason:still busy >&2; exit 1'
check "a failed stop blocks the move, whatever the monitor reports" not lab_baton failover --wait
check "... its reason is shown" output_has 'still busy'
check "... and the resource before it stays" lab_on server01 test -e /run/a
heal
require "the service continues on server01" wait_for lab_all_well server01

fault server01 b.stop 'rm /run/fault.b.stop; sleep 100'
fault server02 b.start 'setsid -f sleep 1000; rm /run/fault.b.start'
require "a stop that hangs is killed at the timeout of the meta-data" lab_baton failover --wait
check "... by a step of its own" output_has 'kill b'
require "... and the group has moved" wait_for lab_all_well server02

fault server01 a.start 'echo ocf-exit-reason:no device >&2; exit 5'
fault server01 b.stop 'exit 5'
fault server01 b.monitor 'exit 5'
check "a start that fails" not lab_baton failback --wait
check "... shows the agent's reason" output_has 'start exits with 5: no device'
check "a stop ends what the agent has left" not lab_on server02 pgrep -fx 'sleep 1000'
require "the group moves back although a resource that never started is not installed" wait_for lab_is_active server02
heal

configure "$(agent a '<set name="word" value="new"/>')$(agent b)" && lab_baton reload
require "after an edit" wait_for lab_has_standbys server02
require "... a move" lab_baton failback --wait
check "... stops with the old parameters" lab_on server02 sh -c 'grep "^a stop" /run/calls | tail -n 2 | grep "se cret"'
check "... and starts with the new ones" calls server01 'a start 0 1[12].000 new'

require "server01 is prepared for a shutdown" wait_for lab_on server01 systemctl is-active "baton-$LAB_GROUP-shutdown"
lab_reboot server01
check "a reboot moves the group" wait_for lab_is_active server02
