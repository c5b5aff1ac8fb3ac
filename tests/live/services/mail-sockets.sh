#!/bin/bash
# Postfix checks the logins on port 587 through a socket of Dovecot. Without that socket no user can send mail, although
# the ports 25 and 143 answer. tests/policy/sockets.lua has the other kinds of socket.
# shellcheck disable=SC2317  # `check` calls the functions
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up mail

SOCKET=/var/spool/postfix/private/auth
add_socket() { # SERVER
    printf '%s\n' 'service auth {' "unix_listener $SOCKET {" 'mode = 0666' '}' '}' | lab_write "$1" /etc/dovecot/socket.conf &&
        lab_on "$1" systemctl restart dovecot
}
enable_logins() { # SERVER
    lab_on "$1" sh -ec 'echo "!include_try socket.conf" >>/etc/dovecot/dovecot.conf
        postconf -e smtpd_sasl_type=dovecot smtpd_sasl_path=private/auth
        postconf -M "587/inet=587 inet n - y - - smtpd -o smtpd_sasl_auth_enable=yes"
        systemctl restart postfix' && add_socket "$1"
}
logs_in() {
    lab_on client /usr/bin/python3 -c \
        "import smtplib; smtplib.SMTP('$LAB_FLOATING', 587, local_hostname='client', timeout=20).login('post', 'relay')"
}

lab_each enable_logins || lab_broken "can't configure the logins"
lab_guard standby=hot failback=false
require "a user logs in" logs_in

lab_on server01 rm $SOCKET
check "the fault is named" wait_for lab_log_has "can't check logins through private/auth"
require "a restart brings a deleted socket back" wait_for lab_log_has 'restart in place done'
require "... without a move" wait_for lab_all_well server01
check "a user logs in again" logs_in

lab_on server01 sh -c "rm /etc/dovecot/socket.conf $SOCKET && doveadm reload"
require "server02 takes over if Dovecot's configuration lacks the socket" wait_for lab_is_active server02
check "a user logs in there" logs_in
check "server01 is not healthy" wait_for lab_status '.nodes[0].healthy == "no"'
add_socket server01
check "... until it has the socket" wait_for lab_status '.nodes[0].healthy == "yes"'
