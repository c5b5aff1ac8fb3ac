# shellcheck shell=sh
# shellcheck disable=SC2016,SC2086  # for awk and an inner shell; a list of units
# select_temporary "UNIT…": filters absolute paths of files, without links and with \1 for a newline. Prints those that
# the system declares temporary. A declaration that can't be read makes nothing temporary. The declarations are:
#
# - a sticky directory that all may write to, except in /var/mail and /var/spool. The subdirectories of one at the top,
#   such as /data, are those of services, and don't count;
# - a directory with the file CACHEDIR.TAG; see https://bford.info/cachedir/
# - CacheDirectory=, LogsDirectory= and RuntimeDirectory= of the units; see systemd.exec(5)
# - a line of tmpfiles.d(5) that removes the file, at boot or by its age.

# Reads directories, and prints "sticky DIRECTORY" and "declared DIRECTORY" for those with such a mode or tag.
list_marked_directories() {
    tr '\n\1' '\0\n' | xargs -0 -r sh -c '
        find "$@" -maxdepth 0 -type d -perm -1002 -printf "sticky %p\0"
        for directory; do
            tag=$directory/CACHEDIR.TAG
            if [ -f "$tag" ] && [ ! -h "$tag" ] &&
                [ "$(head -c 43 "$tag")" = "Signature: 8a477f597d28d172789f06886806bc55" ]; then
                printf "declared %s\0" "$directory"
            fi
        done' sh | tr '\0\n' '\n\1'
} 2>/dev/null

# With DynamicUser=, the directories are links.
list_unit_directories() {
    [ -n "$1" ] || return 0
    systemctl show -p CacheDirectory,LogsDirectory,RuntimeDirectory -- $1 | awk -F '[= ]' '
        BEGIN { base["CacheDirectory"] = "/var/cache"; base["LogsDirectory"] = "/var/log"; base["RuntimeDirectory"] = "/run" }
        $1 in base { for (i = 2; i <= NF; i++) if ($i != "") print base[$1] "/" $i }' |
        tr '\n' '\0' | xargs -0 -r readlink -m -- | sed 's/^/declared /'
} 2>/dev/null

# A rule of tmpfiles.d has one of these effects on what is below its path:
#
#   removes   it is removed at boot. So is the path itself, except with the type D
#   unlinks   none, but a file at the path itself is removed at boot
#   ages      it is removed by its age. With "~", the files directly in the directory are not
#   keeps     the age of a directory above does not apply, because the path has a line of its own
SELECT_TEMPORARY='
function get_parent(path) { sub(/\/[^\/]*$/, "", path); return path }
function expand(path, type, letter) {
    for (letter in specified) sub("^%" letter, specified[letter], path)
    if (type == "x") gsub(/%./, "*", path)
    sub(/\/+$/, "", path)
    return path
}
function to_expression(glob) {
    gsub(/[.+$(){}|]/, "[&]", glob)
    gsub(/[*]/, "[^/]*", glob)
    gsub(/[?]/, "[^/]", glob)
    gsub(/\[!/, "[^", glob)
    return "^" glob "$"
}
function add_rule(type, path, age, effect) {
    path = expand(path, type)
    if (type !~ /^[dDevqQCxrR]$/ || path !~ /^\/[^%\\]*$/) return
    effect = age == "" || age == "-" || age ~ /infinity/ || type == "x" ? "keeps" : "ages"
    if (effect == "ages" && age ~ /^~/) effect = "ages~"
    if (type ~ /[DR]/) effect = "removes"
    if (type == "r") effect = "unlinks"
    if (type ~ /[exrR]/ && path ~ /[*?]|\[.*]/) {
        globs[++glob_count] = to_expression(path)
        glob_effect[glob_count] = effect
    } else if (!(path in rule) || type == "x" || effect == "removes") {
        if (rule[path] != "removes") rule[path] = effect
    }
}
function read_rule(line, type, path, fields) {
    type = substr($2, 1, 1)
    sub(/^tmpfiles[ \t]+[^ \t]+[ \t]+/, "", line)
    if (!match(line, /^"[^"]*"/) && !match(line, /^[^ \t]+/)) return
    path = substr(line, 1, RLENGTH)
    split(substr(line, RLENGTH + 1), fields, " ")
    gsub(/"/, "", path)
    add_rule(type, path, fields[4])
}
function get_effect(path, i, effect) {
    if (path in known) return known[path]
    effect = path in rule ? rule[path] : ""
    for (i = 1; i <= glob_count && effect != "removes"; i++) {
        if (path ~ globs[i] && (effect != "keeps" || glob_effect[i] == "removes")) effect = glob_effect[i]
    }
    return known[path] = effect
}
function is_temporary(file, path, effect, is_kept, is_top, is_sticky, is_spooled) {
    for (path = file; path != ""; path = get_parent(path)) {
        effect = get_effect(path)
        if (path in declared || effect == "removes" || (effect == "unlinks" && path == file)) return 1
        if (effect == "keeps" || (effect == "ages~" && path == get_parent(file))) is_kept = 1
        if (effect ~ /^ages/ && !is_kept && path != file) return 1
        is_top = path ~ /^(\/mnt|\/media)?\/[^\/]*$/ && path != "/tmp"
        if (path in sticky && (!is_top || path == get_parent(file))) is_sticky = 1
        if (path in spool) is_spooled = 1
    }
    return is_sticky && !is_spooled
}
BEGIN {
    specified["C"] = "/var/cache"; specified["L"] = "/var/log"; specified["S"] = "/var/lib"
    specified["t"] = "/run"; specified["T"] = "/tmp"; specified["V"] = "/var/tmp"
}
/^\// { if (is_temporary($0)) print; next }
{ subject = substr($0, length($1) + 2) }
$1 == "tmpfiles" { read_rule($0) }
$1 == "declared" { declared[subject] }
$1 == "sticky" { sticky[subject] }
$1 == "spool" { spool[subject] }'

select_temporary() (
    paths=$(cat)
    [ -n "$paths" ] || exit 0
    {
        printf '%s\n' "$paths" |
            awk -F / '{ path = ""; for (i = 2; i < NF; i++) if (!seen[path = path "/" $i]++) print path }' |
            list_marked_directories
        list_unit_directories "$1"
        readlink -m /var/mail /var/spool /var/spool/mail | sed 's/^/spool /'
        systemd-tmpfiles --cat-config 2>/dev/null </dev/null | sed -n 's/^[[:space:]]*[[:alpha:]]/tmpfiles &/p'
        printf '%s\n' "$paths"
    } | awk "$SELECT_TEMPORARY"
)
