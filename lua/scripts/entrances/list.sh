# shellcheck shell=sh
# shellcheck disable=SC2154,SC2016  # follows readiness/processes.sh and source.sh; for awk
# Prints "PATH<tab>TARGET" for each name by which a program gets to shared data:
#
# - a link to one of the directories in the lines of $3, which are the share $2 and the disks, or to another such name;
# - a mount of a part of the share;
# - a mount of another file server, on which the services $1 have a file open. Its target is the export.
#
# The paths that match the expression $4, and those at or below the lines of $5, are left out. Follows no link, and
# enters no file server. Exits with 3 if it may not read a directory, after printing what it has found. The last line
# is "searched".
export SHARE="$2" SKIPPED="$4" ACCEPTED="$5" NETWORK=" $NETWORK_FILE_SYSTEMS "
SHARE_SOURCE=''
if [ -n "$SHARE" ]; then
    SHARE_SOURCE=$(print_source "$SHARE") || { echo "$SHARE is missing, or does not answer" >&2 && exit 1; }
fi
STORAGE=$(printf '%s\n' "$3" && printf '%s\n' "$3" | tr '\n' '\0' | xargs -0 realpath -m --) || exit 1
mounts=$(list_mounts) && pids=$(list_processes "$1") || exit 1
# The search stays on the server's own disks.
CLOSED=$(
    printf '%s\n' "$mounts" | awk -F '\t' 'index(ENVIRON["NETWORK"], " " $3 " ") || $3 ~ /^(autofs|fuse)/ { print $5 }'
    printf '%s\n' "$STORAGE" "$ACCEPTED"
)
closed_pattern=$(printf '%s\n' "$CLOSED" | sed '/^$/d; s/[][\\.*+?^$(){}|]/\\&/g' | paste -sd '|')
export STORAGE SHARE_SOURCE CLOSED

search() { # DEPTH DIRECTORY…
    depth=$1
    shift
    find "$@" -maxdepth "$depth" -regextype posix-extended -regex "($closed_pattern)(/.*)?|($SKIPPED).*|.*[[:cntrl:]].*" -prune \
        -o -type l ! -lname '*[[:cntrl:]]*' -printf 'link\t%p\t%h\t%l\n' -o -path /etc -printf 'searched\n' 2>&1
}

# People make shortcuts in their homes, so only those of the services' accounts are searched.
list_homes() {
    for service in $1; do
        show_members "$service" User
    done | grep . | sort -u | while read -r user; do getent passwd "$user"; done | cut -d : -f 6 | grep '^/home/.'
} 2>/dev/null

{
    printf '%s\n' "$mounts"
    # shellcheck disable=SC2086  # a list
    list_open_paths $pids
    search 5 /var
    # shellcheck disable=SC2046  # a list
    search 4 /etc $(realpath -m /srv /opt /data /usr/local)
    (SKIPPED='^$' && search 1 /var/cache/bind) # Debian's BIND has its zones here.
    search 1 / /home
    list_homes "$1" | while IFS= read -r home; do search 4 "$home"; done
} | awk -F '\t' '
function is_in(path, lines, tops, i) {
    for (i = split(lines, tops, "\n"); i > 0; i--) if (tops[i] != "" && index(path "/", tops[i] "/") == 1) return 1
    return 0
}
function find_parent_in(set, path) {
    while (path != "" && !(path in set)) sub(/\/[^\/]*$/, "", path)
    return path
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
    if (path in shared) return
    shared[path]
    if (path ~ ENVIRON["SKIPPED"] && !is_in(path, "/var/cache/bind")) return
    if (!is_in(path, ENVIRON["STORAGE"] "\n" ENVIRON["ACCEPTED"])) print path "\t" target
}
BEGIN { for (i = split(ENVIRON["STORAGE"], tops, "\n"); i > 0; i--) shared[simplify(tops[i])] }
$1 == "searched" { has_searched = 1; next }
$1 == "link" { link[++count] = $2; target[count] = simplify($4 ~ /^\// ? $4 : $3 "/" $4); next }
$1 == "open" { if ((top = find_parent_in(exports, $2)) != "") report(top, exports[top]); next }
/^[0-9]+\t/ {
    source = $6; sub(/\/$/, "", source); source = source simplify($4)
    # A person, a container runtime or the start of a chroot has made these.
    if ($5 ~ /^\/(mnt|media)(\/|$)|^\/home\/[^\/]+\/|\/(chroot|docker|containerd|containers|kubelet)\/|\/_data$/ ||
        !is_in(source, ENVIRON["SHARE_SOURCE"])) {
        if (index(ENVIRON["NETWORK"], " " $3 " ") && $5 != "/") exports[$5] = source
    } else report($5, ENVIRON["SHARE"] substr(source, length(ENVIRON["SHARE_SOURCE"]) + 1))
    next
}
/: No such file or directory$/ { next }
{ path = $0; sub(/^find: ./, "", path); sub(/.: [^:]*$/, "", path) }
is_in(path, ENVIRON["CLOSED"]) { next }
/: Permission denied$/ { is_partial = 1; next }
{ error = $0; sub(/.*: /, "", error) }
END {
    for (round = 1; round <= 4; round++) {
        for (i = 1; i <= count; i++) if (find_parent_in(shared, target[i]) != "") report(link[i], target[i])
    }
    if (error == "" && has_searched) { print "searched"; exit is_partial ? 3 : 0 }
    print "the search has failed: " (error == "" ? "it has not seen /etc" : error) | "cat >&2"
    exit 1
}'
