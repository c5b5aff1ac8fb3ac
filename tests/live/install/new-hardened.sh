#!/bin/bash
# Runs `baton new`, `add` and `remove` where root may not log in. A failure leaves the machines as they were, and the
# takeover of a running service is no incident.
# shellcheck disable=SC2016  # scripts for the servers' shells
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" redis-server
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load manual
lab_load messages
LAB_GROUP=redis-server
lab_up redis
messages_listen

configure_sshd() { echo "$2" | lab_write "$1" /etc/ssh/sshd_config.d/hard.conf && lab_on "$1" systemctl restart ssh; }

# On server01, only PAM keeps root out, and alice's sudo needs no password. On server02, it needs one, and the unit
# has a link that `systemctl enable` would not make.
prepare() {
    lab_parallel "${LAB_NODES[*]}" manual_add_user alice wonderland sudo &&
        echo 'alice ALL=(ALL) NOPASSWD: ALL' | lab_write server01 /etc/sudoers.d/alice 440 &&
        lab_on server01 sed -i '1i account required pam_succeed_if.so user != root' /etc/pam.d/sshd &&
        lab_on server01 sh -c 'printf "# a line without its end" >~/.ssh/authorized_keys' &&
        lab_on server02 systemctl --quiet add-wants graphical.target redis-server &&
        lab_install_baton server03 && echo wonderland | lab_write server03 /opt/password 600 &&
        echo '# of an earlier group' | lab_write server03 /etc/baton/redis-server.known_hosts &&
        lab_by_hand server01 systemctl start redis-server
}
prepare || lab_broken "can't prepare the servers"
: >"$LAB_DIR/server03/runs-batond"

login=(--user alice --password-file /opt/password --host-keys "$(manual_host_keys)" --yes)
new=(new --servers "$(lab_address server01),$(lab_address server02)" "${login[@]}" --unit redis-server --take-over --no-observe
    --address "$LAB_FLOATING" --share "$LAB_SHARE" --notify ops@baton.test --mail-server "$MAIL_SERVER")

ends() { # CODE WORDS ARGUMENT…
    lab_on server03 setsid -w sh -c 'echo $$ >/run/new.pid; exec baton "$@"' sh "${@:3}" </dev/null >"$LAB_DIR/said" 2>&1
    local code=$?
    cat "$LAB_DIR/said"
    [ $code = "$1" ] && grep -qF -- "$2" "$LAB_DIR/said"
}
list_files() {
    for host in "${LAB_SERVERS[@]}"; do
        lab_on "$host" sh -c 'find /etc/baton* /etc/systemd /etc/rc?.d /etc/sudoers.d /etc/passwd /etc/group /etc/ssh \
            ~/.ssh /home/*/.ssh /var/lib/baton* /run/baton* /dev/shm /tmp/baton* /opt/.baton* "$0"/.baton* \
            -printf "%p %u %m %l\n" -type f -exec cksum {} + 2>/dev/null' "$LAB_SHARE" | sort
    done
}
changes_nothing() { list_files >"$LAB_DIR/before" && ends "$@" && list_files | diff "$LAB_DIR/before" -; }
# Leaves out the true warning that the group has only one server, between `remove` and `add`.
list_alarms() {
    grep -rL -e 'Found: one server' -e 'Subject.*resolved: the warning' "$MAILBOX" |
        xargs grep -E 'Subject.*(fail|DOWN)'
}
has_account() { lab_on "$1" sh -c 'id baton-login || ls /etc/sudoers.d/baton-login || ls /var/lib/baton-login'; }
accounts_are() { [ "$(lab_on server03 grep -oP 'ssh user="\K[^"]*' /etc/baton/baton.xml | xargs)" = "$*" ]; }

configure_sshd server02 'AllowUsers alice admin'
check "without a usable account, the advice is about sudo" changes_nothing 1 NOPASSWD "${new[@]}"
configure_sshd server02 'PermitRootLogin no'
check "a failed check is undone" changes_nothing 1 "All changes were undone" "${new[@]}" --share /opt

# Like Ctrl-C, the signal also reaches ssh.
manual_hold_key server02
wait_for lab_on server02 test -e /tmp/held && lab_on server03 sh -c 'kill -INT "-$(cat /run/new.pid)"' &&
    lab_on server02 touch /tmp/released &
check "Ctrl-C during a change is undone" changes_nothing 130 "All changes were undone" "${new[@]}"

process=$(lab_on server01 systemctl show -p MainPID redis-server)
require "the service is taken over" ends 0 "is ready for a failover" "${new[@]}"
check "... and has the address" lab_served_by server01
check "... without a restart" still_prints "$process" lab_on server01 systemctl show -p MainPID redis-server
check "... or an outage" not lab_on server03 journalctl -u batond --grep event=down
check "... with an own account only where sudo needs a password" accounts_are alice baton-login
check "... which alice still needs" not lab_on server02 runuser -u alice -- sudo -kn true

check "a server is removed" ends 0 "runs on server01" remove server02 --yes
check "... with Baton's account" not has_account server02
require "it is added again" ends 0 "server02 is ready" add "$(lab_address server02)" "${login[@]}"
check "... with the account that fits it" accounts_are alice baton-login
check "the service moves there" lab_baton failover --wait
check "the test message has arrived" messages_expect TEST
check "no message reports a failure" not list_alarms
check "the group is removed" ends 0 "no longer guards" remove redis-server --yes
check "... with Baton's account" not has_account server02
check "... and its key" not lab_on server01 sh -c 'grep baton ~alice/.ssh/authorized_keys'
