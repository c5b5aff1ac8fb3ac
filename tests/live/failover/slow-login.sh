#!/bin/bash
# A login takes 6 s, as when DNS or a directory server is down, but commands are fast. Baton must log in only once per
# server, keep that connection across a reload, and start the service within a minute.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records
delay_logins() { # SERVER
    printf '#!/bin/sh\necho >>/run/logins\nsleep 6\n' | lab_write "$1" /opt/slow-login 755 &&
        lab_on "$1" sh -c 'echo account required pam_exec.so /opt/slow-login >>/etc/pam.d/sshd' &&
        lab_ssh "$1" sudo rm /run/logins
}
logged_in_once() { lab_on "$1" wc -l /run/logins | grep '^1 '; }
serves_somewhere() { lab_all_well server01 || lab_all_well server02; }
LAB_GROUP_XML='<readiness enabled="no"/>' # One readiness check opens a new login.
lab_each delay_logins && lab_configure timeout=3 || lab_broken "can't prepare the servers"

require "batond starts" lab_start_batond
require "Baton starts the service" wait_for serves_somewhere
check "Baton has logged in once on each server" lab_each logged_in_once
check "a reload" lab_baton reload
check "a planned move" lab_baton failover --wait
check "the connections have outlived the reload" lab_each logged_in_once
