# shellcheck shell=sh
# Prints Postfix settings as "name = value" lines. $1 is the configuration directory, followed by parameter names.
PATH=$PATH:/usr/sbin:/usr/local/sbin
echo "client = ${SSH_CONNECTION%% *}"
if command -v fail2ban-client >/dev/null; then
    echo "fail2ban = yes"
fi
postconf -x -c "$@" 2>/dev/null
exit 0
