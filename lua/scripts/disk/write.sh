# shellcheck shell=sh
# $1: the folder, $2: seconds. A disk that hangs holds for ever who writes to it, so that one has no part of
# the output, whose end is waited for.
LANG=C timeout -s KILL "$2" sh -c '
case $(stat -f -c "%b %a" -- "$1" </dev/null 2>/dev/null) in
[1-9]*" 0") echo "$1: no space is left, except for root" >&2; exit 1 ;;
esac
f=$(mktemp -- "$1/.baton-XXXXXX" </dev/null 2>&1) || { echo "$f" >&2; exit 1; }
said=$(dd if=/dev/zero of="$f" bs=4096 count=1 conv=fsync status=none </dev/null 2>&1)
code=$?
rm -f -- "$f" </dev/null >/dev/null 2>&1
[ $code -eq 0 ] || { echo "$said" >&2; exit 1; }
' sh "$1"
code=$?
[ $code -ne 137 ] || echo "$1 hangs: no answer within $2 s" >&2
exit $((code == 137 ? 1 : code))
