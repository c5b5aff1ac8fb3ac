# shellcheck shell=sh
# Follows linux/limit.sh.
# Ends the tracer in the unit $1, and runs the perl program $2 on its log. The others are that program's variables.
export STORAGE="$3" ACCEPTED="$4" WORDS="$5" HAS_CONTAINERS="$6" HARMLESS_WRITES="$7" PATH_FILTERS="$8" LIMIT_FUNCTION TIMED_OUT
export CONTAINERS="$9" OPTIONAL="${10:-}"
systemctl kill --signal=USR1 -- "$1" || exit
for _ in $(seq 300); do
    last=$(tail -n 1 "/run/$1/log") || exit
    case $last in 'end '*) break ;; esac
    sleep 0.1
done
perl -e "$2" <"/run/$1/log" || exit
systemctl stop -- "$1" 2>/dev/null # After a long search, the tracer has ended by itself.
exit 0
