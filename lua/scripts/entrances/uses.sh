# shellcheck shell=sh
# shellcheck disable=SC2016,SC2086  # follows linux/unit_links.sh and readiness/processes.sh; for awk; lists
# After the services $1 come the pairs "PATH TARGET" that list.sh has found on this server. Prints a word for each:
#
#   named      the services' settings name the path, something below it, or a link that leads through it
#   open       they have a file open below the path, which is then a mount point
#   inside     the path is in a directory that their settings name
#   behind     they have a file open where the path leads. They may have got there by another name
#   unused     none of these
#
# The last line is "complete", or "partial" if the services do not run, or not all could be read.
set +f
pids=$(list_processes "$1") || exit 1
units=$(list_members "$1" | grep '[.]service$')
shift

# Prints "FILE<tab>LINE" like read_unit_settings, and "unread".
list_settings() {
    for unit in $units; do
        read_unit_settings "$unit" || echo unread
        systemctl show -p StateDirectory,WorkingDirectory,RootDirectory,BindPaths,RequiresMountsFor -- "$unit" |
            sed '/^StateDirectory=./s,[= ],&/var/lib/,g; s/^/unit-file\t/'
        case $unit in # Postfix's settings leave out the defaults.
        postfix*) PATH=$PATH:/usr/sbin postconf -xh mail_spool_directory 2>/dev/null | sed 's/^/postfix\t/' ;;
        esac
    done
    for pid in $pids; do
        printf '%s\n' "/proc/$pid/cmdline" "/proc/$pid/environ"
    done | xargs -r cat 2>/dev/null | tr '\0' '\n' | sed 's/^/process\t/'
}

# Prints "home PATH" for the accounts of the processes, and "person PATH" for people, who may have mail in their homes.
list_homes() {
    for pid in $pids; do
        printf '%s\n' "/proc/$pid/status"
    done | xargs -r grep -hs '^Uid:' | cut -f 3 | sort -u | grep -vx 0 | xargs -r getent passwd | cut -d : -f 6 | sed 's/^/home /'
    awk -F : '$3 >= 1000 { print "person", $6 }' /etc/passwd
}

{
    while [ $# -gt 0 ]; do
        printf '%s\n' "path $1" "target $2" "real $(run_limited 5 readlink -m -- "$1")"
        shift 2
    done
    [ -r "/proc/${pids%%[!0-9]*}/fd" ] || echo unread
    list_open_paths $pids | sed 's/^open\t/open /'
    list_homes
    list_settings
} | awk '
function add(set, path) {
    for (gsub(/\/\/+/, "/", path); path ~ /^\/./; sub(/\/[^\/]*$/, "", path)) set[path]
}
function read_setting(line, words, i) {
    if (line ~ /home_mailbox *= *[^ ]|^ *mail_.*[=: ](~|%h|%[{]home[}])\//) has_home_mail = 1
    # These have paths of URLs, or prose.
    if (tolower(line) ~ /^[ <]*(location|proxypass|redirect|rewrite|try_files|return|comment|acl |handle)/) return
    gsub(/[.+] *["\047]\/[^"\047]*/, "", line) # A program appends these to another path.
    sub(/^ *(Script)?Alias +[^ ]+/, "", line)
    for (i in is_odd) if (index(line, path[i])) add(named, path[i])
    for (i = split(line, words, /[^A-Za-z0-9\/._@+~*})-]+/); i > 0; i--) {
        sub(/^-/, "", words[i])
        sub(/[)}]+$/, "", words[i])
        if (words[i] ~ /^\/\/[^\/]/) continue
        add(named, words[i])
        sub(/\/+$/, "", words[i])
        if (words[i] ~ /^\/[^\/]+\/./) directories[words[i]]
    }
}
function is_inside(path) {
    while (sub(/\/[^\/]*$/, "", path)) if (path in directories && path !~ /^\/(var\/(lib|spool)|usr\/local)$/) return 1
    return 0
}
/^[^\t]*\t/ && !/^(path|target|real|open) / { read_setting(substr($0, index($0, "\t") + 1, 2000)); next }
{ subject = substr($0, length($1) + 2) }
$1 == "path" { path[++count] = subject; if (subject ~ /[^A-Za-z0-9\/._@+-]/) is_odd[count] }
$1 == "target" { target[count] = subject }
$1 == "real" { real[count] = subject }
$1 == "open" { add(opened, subject) }
$1 == "home" { add(named, subject) }
$1 == "person" { people[subject] }
$1 == "unread" { is_partial = 1 }
END {
    if (has_home_mail) for (home in people) add(named, home)
    for (round = 1; round <= 4; round++) for (i = 1; i <= count; i++) if (path[i] in named) add(named, target[i])
    for (i = 1; i <= count; i++) {
        if (path[i] in named) print "named"
        else if (path[i] in opened) print "open"
        else if (is_inside(path[i])) print "inside"
        else if (real[i] in opened) print "behind"
        else print "unused"
    }
    print is_partial ? "partial" : "complete"
}'
