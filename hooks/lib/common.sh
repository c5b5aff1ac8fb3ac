# shellcheck shell=sh disable=SC2034
# Shell functions that the shipped hooks source.
#
# The BATON_* variables of an event may contain untrusted text, such as a server's banner. They are never evaluated, and
# are passed through to_single_line before they are used in a line.

export LC_ALL=C
PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin"
program=${0##*/}
newline='
'
carriage_return=$(printf '\r') bom=$(printf '\357\273\277')
began=$(date +%s) deadline=8

# Exit codes as in sysexits(3).
EX_NOUSER=67
EX_TEMPFAIL=75
EX_CONFIG=78
# Exit code that makes batond ignore the hook, because it is configured for another group.
EX_NOT_MINE=199

# True under `baton hooks test` and in readiness checks: hooks then only check, and change nothing.
is_test() { [ "${BATON_TEST:-}" = yes ]; }

die() { # EXIT-CODE MESSAGE...
    code=$1
    shift
    printf '%s: %s\n' "$program" "$*" >&2
    exit "$code"
}

# load_settings [KEY...]: reads /etc/baton/NAME.conf into $settings, and exits if it has a key other than `group` and
# these, which may be patterns. NAME is the program's name without a leading number, so 50-update-dns-db, a link to
# update-dns, reads update-dns-db.conf. The notify hooks share notify.conf. For <notify>, batond passes the settings in
# BATON_SETTINGS instead.
#
# Write the call on one line: `batond --check` takes the keys from it (core/policy_loader/hook_settings.c).
load_settings() {
    conf='<notify>' settings=${BATON_SETTINGS:-}
    unset BATON_SETTINGS
    [ -z "$settings" ] || return 0
    name=${program#[0-9][0-9]-}
    case $name in
    *notify-mail | *notify-webhook | *notify-prtg) conf=${BATON_NOTIFY_CONF:-/etc/baton/notify.conf} ;;
    *) conf=${BATON_HOOK_CONF:-/etc/baton/$name.conf} ;;
    esac
    [ -e "$conf" ] || die $EX_CONFIG "no settings in $conf; start from hooks/*.conf.sample"
    read_private_file "$conf"
    settings=$content
    check_settings "$@"
    if [ -n "$only" ] && [ "$only" != "${BATON_GROUP:-}" ]; then
        die $EX_NOT_MINE "${mistake:-this hook is only for group $only, as set in $conf}"
    fi
    [ -z "$mistake" ] || die $EX_CONFIG "$mistake"
}

# read_private_file FILE: sets $content to the text without a byte order mark. Exits unless the file is UTF-8, and
# protected from other users. Each file of a hook's settings is read here.
read_private_file() {
    [ -r "$1" ] || die $EX_CONFIG "can't read $1 as user $(id -un)"
    [ -f "$1" ] || die $EX_CONFIG "$1: is not a regular file"
    [ -z "$(find -L "$1" -prune -perm /027)" ] || die $EX_CONFIG "$1 may be read or changed by others: chmod 640 it"
    [ -z "$(find -L "$1" -prune -size +32768c)" ] || die $EX_CONFIG "$1: is larger than 32768 bytes; is it the right file?"
    [ "$(tr -dc '\000' <"$1" | wc -c)" -eq 0 ] || die $EX_CONFIG "$1: is UTF-16, or not text; save it as UTF-8"
    require_programs iconv
    verbatim=$(iconv -f UTF-8 -t UTF-8 <"$1" 2>/dev/null) || die $EX_CONFIG "$1: is not UTF-8; save it as UTF-8"
    content=${verbatim#"$bom"}
}

# check_settings [KEY...]: sets $mistake to the first wrong line of $settings, and $only to the group, if that is certain.
check_settings() {
    mistake='' only='' group_lines=0 number=0
    while IFS= read -r line; do
        number=$((number + 1))
        trim "$line"
        case $trimmed in
        *"$carriage_return"*) note_mistake "the line contains a carriage return; save the file with LF or CRLF" ;;
        '' | '#'*) ;;
        *=*) check_setting "$@" ;;
        *) note_mistake 'the line is neither "key = value" nor a comment that begins with #' ;;
        esac
    done <<END
$settings
END
}

note_mistake() { mistake=${mistake:-$conf:$number: $1}; }

check_setting() { # KEY...
    trim "${line%%=*}"
    case $trimmed in
    group)
        check_group
        return
        ;;
    [Gg][Rr][Oo][Uu][Pp]) ;;
    *)
        [ $# -gt 0 ] || return 0
        for known; do
            # shellcheck disable=SC2254  # a pattern
            case $trimmed in $known) return ;; esac
        done
        ;;
    esac
    # A long key is not shown, because it may be a secret that was pasted into the wrong file.
    case $trimmed in
    '' | *[!A-Za-z0-9._-]* | ????????????????????????*) note_mistake "unknown key; the keys are: group $*" ;;
    *) note_mistake "unknown key $trimmed; the keys are: group $*" ;;
    esac
}

check_group() {
    trim "${line#*=}"
    only='' group_lines=$((group_lines + 1))
    case $group_lines:$trimmed in
    1: | 1:*[!A-Za-z0-9._-]*) note_mistake "group must be the name of one group; for all groups, remove the line" ;;
    1:*) only=$trimmed ;;
    *) note_mistake "group is set twice; link the hook under another name for each group" ;;
    esac
}

# list_settings NAME: prints the value of each line "NAME = value". Starts no process: the controller may be busy.
list_settings() {
    rest=$settings$newline
    while [ -n "$rest" ]; do
        line=${rest%%"$newline"*}
        rest=${rest#*"$newline"}
        case $line in
        *=*) trim "${line%%=*}" ;;
        *) continue ;;
        esac
        [ "$trimmed" = "$1" ] || continue
        trim "${line#*=}"
        printf '%s\n' "$trimmed"
    done
}

trim() {
    trimmed=$1
    while :; do
        case $trimmed in
        [[:space:]]*) trimmed=${trimmed#?} ;;
        *[[:space:]]) trimmed=${trimmed%?} ;;
        *) return ;;
        esac
    done
}

# get_setting NAME [DEFAULT]: prints the last value of a setting.
get_setting() {
    value=$(list_settings "$1")
    value=${value##*"$newline"}
    printf '%s' "${value:-${2-}}"
}

# get_node_setting NODE NAME: prints the value of "NAME.NODE", and exits if it is not set.
get_node_setting() {
    value=$(get_setting "$2.$1")
    [ -n "$value" ] || die $EX_CONFIG "$conf: $2.$1 is not set"
    printf '%s' "$value"
}

# Prints the seconds that remain of $deadline, at least 1.
get_seconds_left() {
    left=$((began + deadline - $(date +%s)))
    [ $left -ge 1 ] || left=1
    echo $left
}

require_programs() { # PROGRAM...
    for tool in "$@"; do
        command -v "$tool" >/dev/null || die $EX_CONFIG "$tool is not installed"
    done
}

# Sets $work to a temporary directory that is removed at exit.
make_temp_dir() {
    work=$(mktemp -d "${TMPDIR:-/tmp}/baton-hook.XXXXXX") || die $EX_TEMPFAIL "can't create a temporary folder"
    trap 'rm -rf "$work"' EXIT
    trap 'exit 143' TERM INT HUP
}

# get_number_setting NAME DEFAULT MIN MAX: prints a numeric setting, and exits if it is out of range.
get_number_setting() {
    number=$(get_setting "$1" "$2")
    case $number in
    '' | *[!0-9]* | ??????*) ;;
    *)
        if [ "$number" -ge "$3" ] && [ "$number" -le "$4" ]; then
            printf '%s' "$number"
            return
        fi
        ;;
    esac
    die $EX_CONFIG "$conf: $1 must be a number from $3 to $4"
}

# get_duration_setting NAME DEFAULT MIN MAX: prints a setting like 90, 90s or 1m30s in whole seconds, rounded up. Exits
# if it is out of range.
get_duration_setting() {
    text=$(get_setting "$1" "$2")
    case $text in
    *[!0-9]* | 0?* | ??????*) seconds=$(parse_duration "$text") ;;
    *) seconds=$text ;;
    esac
    if [ -z "$seconds" ] || [ "$seconds" -lt "$3" ] || [ "$seconds" -gt "$4" ]; then
        die $EX_CONFIG "$conf: $1 must be a number of seconds from $3 to $4, or a duration like 90s or 2m"
    fi
    printf '%s' "$seconds"
}

# parse_duration TEXT: prints the seconds, or nothing if the text is invalid.
parse_duration() {
    printf '%s\n' "$1" | LC_ALL=C awk '
        BEGIN { ms["ms"] = 1; ms["s"] = 1000; ms["m"] = ms["min"] = 60000; ms["h"] = 3600000; ms["d"] = 86400000 }
        /^[0-9.]+$/ { $0 = $0 "s" }
        /^([0-9]+(\.[0-9]+)?(ms|s|min|m|h|d))+$/ {
            gsub(/[a-z]+/, " & ")
            for (i = 1; i < NF; i += 2) sum += $i * ms[$(i + 1)]
            if (sum < 1e12) printf "%d", (sum + 999) / 1000
        }'
}

# get_tls_setting NAME [DEFAULT]: prints the setting, with a boolean as "no" or "required".
get_tls_setting() {
    value=$(get_setting "$@")
    case $value in
    false) echo no ;;
    true | yes) echo required ;;
    *) printf '%s' "$value" ;;
    esac
}

# read_secret NAME: prints the first line, without CR, of the file that the setting NAME names; nothing if it is unset.
read_secret() {
    secret_file=$(get_setting "$1")
    if [ "$conf" = '<notify>' ]; then
        get_setting "${1%_file}"
    fi
    [ -n "$secret_file" ] || return 0
    read_private_file "$secret_file"
    content=$(printf '%s\n' "$content" | head -n 1 | tr -d '\r')
    [ -n "$content" ] || die $EX_CONFIG "$secret_file has no text in its first line"
    printf '%s\n' "$content"
}

# is_protected_url URL: true if the URL's scheme uses TLS, or its host is this machine.
is_protected_url() {
    case $1 in
    https://* | smtps://*) return 0 ;;
    esac
    printf '%s\n' "$1" | grep -Eq '^[a-z]+://([^/?#@]*@)?(localhost|127(\.[0-9]+){3}|\[::1\])(:[0-9]+)?(/|$)'
}

# format_tls_opt_out SETTING: prints what the user must write to send a secret without TLS.
format_tls_opt_out() {
    if [ "$conf" = '<notify>' ]; then
        printf 'tls="no" in <notify>'
    else
        printf '%s = no in %s' "$1" "$conf"
    fi
}

# require_https URL SETTING: exits if a request would cross the network unencrypted, unless the setting is "no".
require_https() {
    if ! is_protected_url "$1" && [ "$(get_tls_setting "$2")" != no ]; then
        die $EX_CONFIG "nothing sent: http:// would expose the URL and its token;" \
            "use https://, or on a trusted network set $(format_tls_opt_out "$2")"
    fi
}

to_single_line() { printf '%s' "$1" | tr '\000-\037\177' ' ' | cut -c "1-${2:-200}"; }

# Prints a line of curl's configuration file: option = "value". This keeps secrets off the command line.
print_curl_option() {
    case $2 in
    *[\\\"]*) printf '%s = "%s"\n' "$1" "$(printf '%s' "$2" | sed 's/[\\"]/\\&/g')" ;;
    *) printf '%s = "%s"\n' "$1" "$2" ;;
    esac
}

# Replaces secrets on stdin by ***, because a server's error page may echo a token or a secret URL. The secrets are the
# last word of each value in $work/curl, and the path of the URL.
redact_secrets() {
    awk 'NR == FNR {
            sub(/^[^"]*"/, "")
            sub(/"$/, "")
            gsub(/\\"/, "\"")
            gsub(/\\\\/, "\\")
            sub(/^.* /, "")
            secrets[$0]
            if (sub(/^https?:\/\/[^\/]*/, "")) secrets[$0]
            next
        }
        {
            for (word in secrets)
                while (length(word) > 7 && (at = index($0, word)) > 0)
                    $0 = substr($0, 1, at - 1) "***" substr($0, at + length(word))
            print
        }' "$work/curl" -
}

# send_request URL SECONDS [OPTION...]: runs curl, with more options in $work/curl. Succeeds for a 2xx response, whose
# body is in $work/answer, and begins with $answer. Otherwise sets $why, which names only the host, because the URL may
# be a secret.
send_request() {
    host=$(printf '%s' "$1" | sed -E 's,^https?://([^/@]*@)?([^/?#]*).*,\2,')
    print_curl_option url "$1" >>"$work/curl"
    limit=$2
    shift 2
    : >"$work/answer"
    status=$(timeout -k 1 "$limit" curl -q -gsS --proto '=http,https' --retry 2 --retry-max-time "$((limit / 2))" \
        --connect-timeout "$limit" -K "$work/curl" "$@" -w '%{http_code}' -D "$work/headers" -o "$work/answer" \
        2>"$work/errors")
    rc=$?
    answer=$(head -c 4000 "$work/answer" | tr '\0' ' ' | redact_secrets | head -c 200)
    case $rc/$status in
    0/2??)
        # curl accepts a response that ends within its headers.
        tr -d '\r' <"$work/headers" | grep -qx '' && return 0
        why="the answer of $host is cut off"
        ;;
    0/*) why="$host answered $status${answer:+: $answer}" ;;
    124/* | 137/*) why="$host did not answer within $limit s" ;;
    *) why="$host: $(tail -n 1 "$work/errors")" ;;
    esac
    why=$(to_single_line "$why" 400)
    return 1
}

# reject_answer WORDS: exits because the body of a 2xx response shows that the receiver has dropped the request.
reject_answer() { die $EX_TEMPFAIL "$1: $host answered $status: $(to_single_line "${answer:-nothing}")"; }

# True if the response is a web page. A login portal sends one, and so does a web application for an unknown path.
is_web_page() { printf '%s\n' "$answer" | grep -Eqi '^[[:space:]]*<(!doctype html|html)'; }

# True if the event reports the end of a condition: "server01: restore done in 263 ms". Some events are sent both when a
# condition begins and when it ends.
is_end_event() {
    case "${BATON_EVENT:-} ${BATON_WHY:-}" in
    "unexpected-instance ${BATON_NODE:-}: confirmed stopped") ;;
    "remediation ${BATON_NODE:-}: "*" done in "*) ;;
    "lease the etcd lease is being renewed again"*) ;;
    *) return 1 ;;
    esac
}

# Prints a one-line summary of the event. For a blocked group that is the headline, which has the operator's command.
format_summary() {
    if [ -n "${BATON_SUBJECT:-}" ]; then
        to_single_line "$BATON_SUBJECT" 400
        return
    fi
    if [ "${BATON_EVENT:-}" = blocked ] && [ -n "${BATON_HEADLINE:-}" ]; then
        to_single_line "$BATON_HEADLINE" 400
        return
    fi
    case ${BATON_EVENT:-} in
    down) what="DOWN: the service fails or does not answer" ;;
    up) what="up again" ;;
    failover) what="failover begins" ;;
    failback) what="failback begins" ;;
    completed) what="move completed" ;;
    cancelled) what="move cancelled, the active node is unchanged" ;;
    failed) what="move FAILED" ;;
    unexpected-instance)
        what="an UNEXPECTED INSTANCE runs, and is being stopped"
        if is_end_event; then
            what="the unexpected instance is stopped"
        fi
        ;;
    remediation)
        what="a repair begins"
        if is_end_event; then
            what="a repair is done"
        fi
        case ${BATON_WHY:-} in
        *" on ${BATON_NODE:-} begins: "*) ;;
        *" failed: "*) what="a repair FAILED" ;;
        esac
        ;;
    blocked) what="BLOCKED: no move until somebody decides" ;;
    move-end) what="the move has ended: ${BATON_RESULT:-?}" ;;
    paused) what="paused" ;;
    resumed)
        what="resumed"
        [ -z "${BATON_HEADLINE:-}" ] || what="no longer waiting; ${BATON_HEADLINE%%. *}"
        ;;
    adopted) what="the serving node was found and left as it is" ;;
    lease) what="the lease: ${BATON_WHY:-it changed}" ;;
    unready) what="not ready for a move: ${BATON_WHY:-a readiness check failed}" ;;
    ready) what="ready for a move again" ;;
    drilled) what="drill done: ${BATON_WHY:-there and back}" ;;
    drill-failed) what="drill FAILED: ${BATON_WHY:-see the history}" ;;
    maintenance) what="in maintenance${BATON_UNTIL:+ until $BATON_UNTIL}" ;;
    maintenance-end) what="maintenance has ended" ;;
    maintenance-reminder) what="STILL in maintenance" ;;
    transition) what="${BATON_FROM:-?} to ${BATON_TO:-?}" ;;
    *) what=${BATON_EVENT:-no event} ;;
    esac
    if is_test; then
        what="TEST, nothing has happened: $what"
    fi
    where=${BATON_NODE:+, node $BATON_NODE}
    if [ "${BATON_EVENT:-}" != up ] && [ -n "${BATON_OLD_NODE:-}" ] &&
        [ "${BATON_NEW_NODE:-$BATON_OLD_NODE}" != "$BATON_OLD_NODE" ]; then
        where=", from $BATON_OLD_NODE to $BATON_NEW_NODE"
    fi
    to_single_line "${BATON_GROUP:-?}: $what$where" 160
}

format_event_time() { printf '%s' "${BATON_TIME:-$(date -u +%Y-%m-%dT%H:%M:%SZ)}"; }
