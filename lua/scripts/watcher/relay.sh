# shellcheck shell=sh
# Follows linux/share_users.sh and linux/sign.sh.
# Runs the script $1, which is revoke.sh, in another node's directory $3 on the share. $2, $4 and $5 are its verb, its
# number and the grants. For "regrant", the signing key is on stdin.
signature=''
if [ "$2" = regrant ]; then
    signature=$(sign "grant ${3##*/} $4") || exit
fi
exec </dev/null
if ! find_fence_path "$3" || ! run_in "$path" :; then
    printf '%s\n' "the grant is not in $3: is the same share mounted on all nodes?" >&2
    exit 1
fi
run_in "$path" "$1" "$2" "$4" "$5" "$signature"
