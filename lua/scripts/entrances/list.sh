# shellcheck shell=sh
# shellcheck disable=SC2154,SC2016  # follows source.sh; for awk
# Prints "PATH<tab>TARGET" for each link or mount by which a program gets to shared data under another name:
#
# - a link to the share $1, or to one of the directories in the lines of $2, which include the share and the disks;
# - another mount of a part of the share;
# - below /var, where services keep data, also a link to any file server, or a mount of one. That is its own target.
#
# The paths that match the expression $3, and those at or below the lines of $4, are left out. Follows no link, and
# enters no file server. Exits with 3 if it may not read a directory, after printing what it has found.
export LC_ALL=C SHARE="$1" SKIPPED="$3" NETWORK=" $NETWORK_FILE_SYSTEMS "
SHARE_ORIGIN=''
if [ -n "$SHARE" ]; then
    SHARE_ORIGIN=$(print_source "$SHARE") || { echo "$SHARE is missing, or does not answer" >&2 && exit 1; }
fi
STORAGE=$(printf '%s\n' "$2" && printf '%s\n' "$2" | tr '\n' '\0' | xargs -0 realpath -m --) || exit 1
mounts=$(list_mounts) || exit 1
export STORAGE SHARE_ORIGIN ACCEPTED="$4"

FUNCTIONS='
function is_in(path, lines, tops, i) {
    for (i = split(lines, tops, "\n"); i > 0; i--) if (tops[i] != "" && index(path "/", tops[i] "/") == 1) return 1
    return 0
}
function simplify(path, names, kept, count, depth, i) {
    count = split(path, names, "/")
    for (i = 1; i <= count; i++) {
        if (names[i] == "..") depth -= depth > 0
        else if (names[i] != "." && names[i] != "") kept[++depth] = names[i]
    }
    for (path = ""; depth > 0; depth--) path = "/" kept[depth] path
    return path
}
function report(path, target) {
    if (path !~ ENVIRON["SKIPPED"] && !is_in(path, ENVIRON["STORAGE"] "\n" ENVIRON["ACCEPTED"])) print path "\t" target
}'

# The search stays on the server's own disks.
closed=$(printf '%s\n' "$mounts" | awk -F '\t' '$3 !~ /^(ext[234]|xfs|btrfs|zfs|f2fs|bcachefs|jfs|reiserfs)$/ &&
    $5 ~ /^\/[^\/]+\/./ { print $5 }' && printf '%s\n' "$STORAGE" "$ACCEPTED")
tops=$(printf '%s\n' "$mounts" | awk -F '\t' 'index(ENVIRON["NETWORK"] "autofs ", " " $3 " ") { print $5 }')
CLOSED=$(printf '%s\n' "$closed" "$tops" | sed '/^$/d; s/[][\\.*+?^$(){}|]/\\&/g' | paste -sd '|')

search() { # DEPTH DIRECTORY…
    depth=$1
    shift
    find "$@" -maxdepth "$depth" -regextype posix-extended -regex "$CLOSED|($SKIPPED).*|.*[[:cntrl:]].*" -prune \
        -o -type l ! -lname '*[[:cntrl:]]*' -printf 'link\t%p\t%h\t%l\n' -o -path /etc -printf 'searched\n' 2>&1
}

{
    printf '%s\n' "$mounts"
    search 4 /etc /var /srv /opt /data /usr/local
    search 3 /home
    search 1 /
} | awk -F '\t' "$FUNCTIONS"'
    $1 == "searched" { has_searched = 1; next }
    $1 == "link" {
        target = simplify($4 ~ /^\// ? $4 : $3 "/" $4)
        if (is_in(target, ENVIRON["STORAGE"]) || ($2 ~ /^\/var\// && is_in(target, servers))) report($2, target)
        next
    }
    /^[0-9]+\t/ {
        origin = $6; sub(/\/$/, "", origin); origin = origin simplify($4)
        is_remote = index(ENVIRON["NETWORK"], " " $3 " ")
        if (is_remote) servers = servers "\n" $5
        if (is_in(origin, ENVIRON["SHARE_ORIGIN"])) {
            report($5, ENVIRON["SHARE"] substr(origin, length(ENVIRON["SHARE_ORIGIN"]) + 1))
        } else if (is_remote && $5 ~ /^\/var\//) report($5, $5)
        next
    }
    /: No such file or directory$/ { next }
    /: Permission denied$/ { is_partial = 1; next }
    { error = $0 }
    END {
        if (error == "" && has_searched) exit is_partial ? 3 : 0
        print (error == "" ? "the search has not begun" : "the search has failed") | "cat >&2"
        exit 1
    }'
