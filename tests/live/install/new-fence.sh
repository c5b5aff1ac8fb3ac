#!/bin/bash
# From an installed controller to an unattended failover: `baton new` checks the controller, and sets up Debian's
# fence_dummy, whose status files switch the lab's servers. Then `baton add` adds a side service and a receiver.
# shellcheck disable=SC2016  # scripts for the servers' shells
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" expect fence_dummy
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load manual
lab_load messages
LAB_GROUP=records
lab_up records
messages_listen
require "Baton is installed" lab_install_baton server03
manual_allow_ssh server03
power=/var/lib/baton-hooks
control() { lab_on server03 sh -ec "$1" </dev/null; }
set_power() { printf %s "$2" | lab_write server03 "$power/$1" && control "chown -R baton-hooks: $power"; } # SERVER STATUS
{ set_power server01 on && set_power server02 on && lab_serve_on server01; } || lab_broken "can't begin"

site=(records --servers "$(lab_address server01),$(lab_address server02)" --user admin --unit records
    --port "$SERVICE_PORT" --address "$LAB_FLOATING" --share "$LAB_SHARE" --take-over)
fence=(--fence fence_dummy --set "server01/status_file=$power/server01" --set "$(lab_address server02)/status_file=$power/server02")
said() { has_text "$1" "$LAB_DIR/said" || ! cat "$LAB_DIR/said"; }
refuses() { ! manual_baton "${@:2}" >"$LAB_DIR/said" 2>&1 && said "$1" && said "Nothing was changed"; } # TEXT ARGUMENT…
has_changed() { manual_baton "${@:2}" --json | tee /dev/stderr | jq -es "last | .changed == $1"; } # true|false ARGUMENT…

# ---- The controller -----------------------------------------------------------------------------

count_logins() { lab_on server01 journalctl -q -u ssh -g Accepted </dev/null | wc -l; }
is_found() { # TEXT DAMAGE REPAIR
    control "$2" || return
    refuses "$1" new "${site[@]}" "${fence[@]}"
    local found=$?
    control "$3" && return $found
}
logins=$(count_logins) batond=$(control 'command -v batond')
check "a missing user" is_found "has no user baton," "usermod -l other baton" "usermod -l baton other"
check "a missing user of hooks" is_found "has no user baton-hooks" "usermod -l other baton-hooks" "usermod -l baton-hooks other"
check "a masked unit" is_found "systemctl unmask" "systemctl -q mask batond" "systemctl -q unmask batond"
check "a missing batond" is_found "can't execute $batond" "mv $batond $batond.off" "mv $batond.off $batond"
check "an empty batond" is_found "is not of version" "mv $batond $batond.off; install /dev/null $batond" "mv $batond.off $batond"
check "a closed directory" is_found "chmod 755 /etc/baton" "chmod 700 /etc/baton" "chmod 755 /etc/baton"
check "a missing state directory" is_found "no directory /var/lib/baton" "mv /var/lib/baton /var/lib/off" "mv /var/lib/off /var/lib/baton"
check "a missing ssh" is_found "has no ssh." "mv /usr/bin/ssh /usr/bin/off" "mv /usr/bin/off /usr/bin/ssh"
check "... are found without a login" still_prints "$logins" count_logins

# ---- The fence ----------------------------------------------------------------------------------

set_power server02 off
check "a fence that calls a server off is refused" refuses "does not work for server02" new "${site[@]}" "${fence[@]}"
check "... before Baton has a key" test -z "$(control 'ls /etc/baton')"

answer_new() {
    POWER=$power expect -f - -- "$LAB_DIR/lab" on server03 baton new "${site[@]}" --host-keys "$(manual_host_keys)" \
        --notify none >"$LAB_DIR/said" <<'END' || ! cat "$LAB_DIR/said"
set timeout 150
proc answer {question text} { expect -exact $question { send -- "$text\r" } default { puts "not asked: $question"; exit 99 } }
spawn -noecho {*}$argv
foreach {agent file} {fence_nosuch - fence_dummy server02 "" right} {
    answer "Which power fence" $agent
    if {$file ne "-"} {
        answer "A further setting" server01/status_file=$env(POWER)/server01
        answer "A further setting" server02/status_file=$env(POWER)/$file
        answer "A further setting" ""
    }
}
answer "Go ahead" y
answer "Run the fence drill now" ""
expect eof {} timeout { exit 98 }
exit [lindex [wait] 3]
END
}
set_power right on
: >"$LAB_DIR/server03/runs-batond"
require "on a terminal, a failed fence is asked for again" lab_ask answer_new
check "... after its error" said "fence_nosuch is not installed"
fence[5]=server02/status_file=$power/right
check "the options of that setup change nothing" has_changed false new "${site[@]}" "${fence[@]}"
check "another setting is an error" refuses "server01 has $power/server01" new "${site[@]}" "${fence[@]}" --set server01/status_file=/x

# ---- Additions ----------------------------------------------------------------------------------

for server in "${LAB_NODES[@]}"; do
    for unit in filter stopped; do
        printf '[Service]\nExecStart=sleep infinity\n' | lab_write "$server" /etc/systemd/system/$unit.service
    done
    lab_on "$server" systemctl start filter
done
check "a unit that is not installed is refused" refuses "server01 has no unit nosuch" add --unit nosuch
check "a side service is added" lab_ask has_changed true add --unit filter --unit stopped --optional stopped
check "... once" has_changed false add records --unit filter.service
check "... and is not optional" refuses "--optional filter: the group has stopped.service" add --unit filter --optional filter
for unit in filter stopped; do
    check "... $unit runs on the active server" lab_on server01 systemctl is-active $unit
    check "... alone" not lab_on server02 systemctl is-active $unit
done
since=$EPOCHREALTIME
: >"$MAILBOX/closed"
check "a receiver that gets no message is refused" not manual_baton add --notify ops@baton.test --mail-server "$MAIL_SERVER"
rm "$MAILBOX/closed"
check "a receiver is added" has_changed true add --notify ops@baton.test --mail-server "$MAIL_SERVER"
check "... once" has_changed false add --notify ops@baton.test --mail-server "$MAIL_SERVER"
check "... after one test message" test "$(messages_count mail)" = 1

# A private /tmp hides these files from batond's programs.
control 'printf on | tee /tmp/one >/tmp/two; ln -s /usr/sbin/fence_dummy /usr/local/sbin/fence_second; cp /etc/baton/baton.xml /opt/before'
check "a fence that fails only in batond is taken out again" not manual_baton add --fence fence_second \
    --set server01/status_file=/tmp/one --set server02/status_file=/tmp/two
check "... with that reason" output_has "in batond"
check "... to the byte" control 'cmp /etc/baton/baton.xml /opt/before'
lab_write server03 /usr/local/sbin/fence_locked 755 <<'END'
#!/bin/sh
grep -qx 'password=it is $ecret' && echo 'Status: ON'
END
echo 'it is $ecret' | lab_write server03 /opt/password 600
check "batond gets the password of a new fence" has_changed true add --fence fence_locked --set server01/plug=1 \
    --set server02/plug=2 --fence-password-file /opt/password
check "... from a file of its own" test "$(control 'stat -c "%U %a" /etc/baton/records-fence.secret')" = "baton 600"
check "no fence or receiver has interrupted the service" lab_untouched_since "$since"
check "baton new still changes nothing" has_changed false new "${site[@]}" "${fence[@]}"

# ---- The failover -------------------------------------------------------------------------------

require "all is well" wait_for lab_all_well server01
lab_power_off server01
require "server02 replaces the dead server" wait_for lab_is_active server02
check "... which the agent has switched off" has_text fence_dummy <(lab_baton history --events)
check "... and serves the client" wait_for lab_served_by server02
check "... with the side service" lab_on server02 systemctl is-active filter
check "the new receiver gets a message" wait_for grep -r '^Subject:.*a failure' "$MAILBOX"
