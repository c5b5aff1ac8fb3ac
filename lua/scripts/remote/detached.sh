# shellcheck shell=sh
# Some daemons keep the streams that they were started with (Dovecot its standard error),
# and a command has not ended before they are closed: they get a file instead.
said=$(mktemp) || exit 1
exec 3>"$said" 4<"$said"
rm -f "$said" >/dev/null 2>&1 &
"$@" >&3 2>&1 </dev/null 3>&- 4<&-
code=$?
[ "$code" = 0 ] || cat <&4 >&2
exit "$code"
