# shellcheck shell=sh
# Kills Postfix. `postfix abort` signals the master and its children; any remaining processes then get SIGKILL.
# Follows status.sh.
[ $? -ne 3 ] || exit 0
# The queue, and with it the pid file, may be below a directory of another user.
case $(readlink "/proc/${pid:-none}/exe") in
*/master | *'/master (deleted)') ;;
*) pid='' ;;
esac
postfix -c "$1" abort
if [ -n "$pid" ]; then
    kill -s KILL "-$pid" 2>/dev/null || kill -s KILL "$pid" 2>/dev/null
fi
exit 0
