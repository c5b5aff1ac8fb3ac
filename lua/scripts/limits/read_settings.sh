# shellcheck shell=sh
# Prints "name = value" lines. $1: Postfix's configuration directory; the others: parameters.
PATH=$PATH:/usr/sbin:/usr/local/sbin
echo "client = ${SSH_CONNECTION%% *}"
! command -v fail2ban-client >/dev/null || echo "fail2ban = yes"
postconf -x -c "$@" 2>/dev/null
exit 0
