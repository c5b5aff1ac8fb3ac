# shellcheck shell=sh
# Mounted, and a new file can be written. A share that hangs holds for ever who asks it, and not even
# KILL ends that: so it has no part of the output, whose end is waited for, and the rest is killed a
# little before the probe's own time is over. That counts as failed. Exits with 2 if it is not mounted.
LANG=C timeout -s KILL "$3" sh -c '
if [ "$2" = yes ]; then
    mountpoint -q -- "$1" </dev/null >/dev/null 2>&1 || { echo "$1 is not mounted" >&2; exit 2; }
fi
f=$(mktemp -- "$1/.baton-XXXXXX" </dev/null 2>&1) || { echo "$f" >&2; exit 1; }
rm -f -- "$f" </dev/null >/dev/null 2>&1
' sh "$1" "$2"
code=$?
[ $code -ne 137 ] || echo "$1 hangs: no answer within $3 s" >&2
exit $((code == 137 ? 1 : code))
