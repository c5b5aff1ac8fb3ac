# shellcheck shell=sh
# Edits the authorized_keys of the user who has logged in. $2 is the old key and $3 the new, each as "TYPE KEY".
#   add      repeats each line of the old key with the new, so that from= and the other options stay
#   remove   deletes the lines of the old key, if the file has the new
# Works on a copy, so that a full disk or an interruption can't destroy other keys.
set -eu
keys=$(readlink -f "$(getent passwd "$(id -u)" | cut -d : -f 6)/.ssh/authorized_keys")
copy=$(mktemp "$keys.XXXXXX")
trap 'rm -f "$copy"' EXIT
cp -a "$keys" "$copy"
if ! awk -v verb="$1" -v old="$2" -v new="$3" '
    { is_key = $1 !~ /^#/ }
    NR == FNR {
        known[$0] = 1
        has_new = has_new || (is_key && index($0, new))
        next
    }
    { at = is_key ? index($0, old) : 0 }
    !at || verb == "add" { print }
    at && verb == "add" {
        line = substr($0, 1, at - 1) new substr($0, at + length(old))
        if (!(line in known)) print line
        has_new = 1
    }
    END { exit !has_new }' "$keys" "$keys" >"$copy"; then
    echo "$keys lacks Baton's key, or can't be rewritten" >&2
    exit 1
fi
sync -d "$copy"
mv "$copy" "$keys"
sync -d "${keys%/*}"
