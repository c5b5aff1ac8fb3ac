# shellcheck shell=sh
# What is dead already is fine; what can't be stopped in order is aborted.
# Follows look.sh.
[ $? -ne 3 ] || exit 0
postfix -c "$1" stop || postfix -c "$1" abort
