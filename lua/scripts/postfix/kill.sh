# shellcheck shell=sh
# `postfix abort` signals the master and its children at once; what is left of the master is killed.
# Follows look.sh.
[ $? -ne 3 ] || exit 0
postfix -c "$1" abort
[ -z "$pid" ] || kill -s KILL "-$pid" 2>/dev/null || kill -s KILL "$pid" 2>/dev/null
exit 0
