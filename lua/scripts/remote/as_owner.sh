# shellcheck shell=sh
# shellcheck disable=SC2086  # find_owner sets the command prefix
# Runs the script $2, with the other arguments, as the user who controls the path $1. Follows find_owner.sh.
cd /
find_owner "$1"
script=$2
shift 2
exec $as_owner sh -c "$script" sh "$@"
