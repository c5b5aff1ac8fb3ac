#!/bin/bash
# OpenSSH 9.8 and later lock out an address after 15 s of penalties: 1 s for a connection without a login, and 5 s for a
# failed login (PerSourcePenalties in sshd_config(5)). Baton stays far below that, also if it guards an sshd. It waits out
# the penalties that a person has earned on the controller.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
LAB_SYSTEM=${LAB_SYSTEM:-debian-13}
lab_enter systemd "$@"
lab_load manual
LAB_GROUP=files LAB_NO_HARM=1
lab_up records

prepare() { # SERVER
    manual_add_user "$1" alice wonderland sudo &&
        echo 'LogLevel VERBOSE' | lab_write "$1" /etc/ssh/sshd_config.d/log.conf &&
        lab_write "$1" /etc/sftp/key 600 <"$LAB_DIR/server03/ssh_host_ed25519_key" &&
        printf '%s\n' 'Port 2222' 'HostKey /etc/sftp/key' 'PidFile none' 'LogLevel VERBOSE' | lab_write "$1" /etc/sftp/config &&
        printf '%s\n' '[Service]' Type=notify 'ExecStart=/usr/sbin/sshd -D -f /etc/sftp/config' |
        lab_write "$1" /etc/systemd/system/sftp.service &&
        lab_on "$1" sh -ec 'systemctl daemon-reload; systemctl restart ssh'
}
prepare_site() {
    lab_parallel "${LAB_NODES[*]}" prepare && lab_install_baton server03 && lab_serve_on server01 &&
        lab_on server01 systemctl start sftp && echo wonderland | lab_write server03 /opt/password 600 &&
        lab_on server03 ssh-keygen -q -t ed25519 -N '' -f /opt/unknown-key
}
prepare_site || lab_broken "can't prepare the servers"

# lock_out SERVER: a person on the controller tries a wrong key until sshd drops the connections.
lock_out() { wait_for is_dropped "$1"; }
is_dropped() {
    lab_on server03 ssh -v -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
        -i /opt/unknown-key "alice@$(lab_address "$1")" true 2>&1 </dev/null | grep 'Not allowed at this time'
}

# read_journals UNIT: copies what that unit has logged on both servers since the set-up to LAB_DIR/UNIT.
read_journals() {
    lab_parallel "${LAB_NODES[*]}" lab_on journalctl --quiet --unit "$1" --since "@$began" >"$LAB_DIR/$1" &&
        has_text sshd "$LAB_DIR/$1"
}
has_penalty() { read_journals ssh || return $UNSEEN; grep penalty "$LAB_DIR/ssh"; }

# A probe resets its connection before sshd accepts it. On a busy controller, a few resets come too late.
has_seen_few_probes() {
    read_journals sftp && awk -v probe="Connection from $(lab_address server03) " '
        index($0, probe) { print; seen++ } END { exit seen >= 10 }' "$LAB_DIR/sftp"
}

guard() {
    manual_baton new $LAB_GROUP --unit records,sftp --user alice --password-file /opt/password --take-over \
        --servers "$(lab_address server01),$(lab_address server02)" --address "$LAB_FLOATING" --share "$LAB_SHARE" \
        --notify none --fence none
}
# The wizard logs in with the first group's key, and then finds no such unit.
inspect_again() {
    ! manual_baton new other --unit missing --address none --share none --notify none \
        --servers "$(lab_address server01),$(lab_address server02)"
}
status_says() { lab_baton status --details | tr -s ' \n' ' ' | grep -F "$1"; }

require "server01 locks the controller out" lock_out server01
require "baton new waits, and guards the service" lab_ask guard
check "... and has said why it waits" output_has PerSourcePenalties
: >"$LAB_DIR/server03/runs-batond"
require "all is well" wait_for lab_all_well server01
check "the guarded sshd is probed" lab_on server03 grep 'sftp.service" port="2222"' /etc/baton/baton.xml

began=$EPOCHREALTIME
check "a drill passes" lab_ask lab_baton drill $LAB_GROUP --wait
check "... and so does preflight" lab_baton preflight $LAB_GROUP
require "all is well after it" wait_for lab_all_well server01
lab_on server03 systemctl restart batond
require "... and after a restart of batond" wait_for lab_all_well server01
check "Baton's logins have earned no penalty" not has_penalty
check "its probes stay far below the limit of the guarded sshd" has_seen_few_probes

require "the active server locks the controller out" lock_out server01
check "the log shows such a penalty" has_penalty
lab_on server03 systemctl restart batond
check "a batond that starts then names the cause" wait_for status_says PerSourcePenalties
check "the wizard inspects the known servers" inspect_again
cp "$LAB_DIR/output" "$LAB_DIR/said"
check "... after a wait" has_text PerSourcePenalties "$LAB_DIR/said"
check "... with Baton's key" has_text "Baton knows server01, and its key works there" "$LAB_DIR/said"
check "batond logs in when the penalty is over" wait_for lab_all_well server01
