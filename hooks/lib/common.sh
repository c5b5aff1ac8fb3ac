# What the ready hooks share. Sourced, not run.
#
# The facts of an event come in BATON_* variables and hold text from anywhere: a server's banner, a
# policy's words. Nothing here evaluates it, and it goes into a line only after one_line.
# shellcheck shell=sh disable=SC2034

export LC_ALL=C
PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin"
program=${0##*/}
newline='
'
began=$(date +%s) deadline=8

# Exit codes as in sysexits(3).
EX_TEMPFAIL=75
EX_CONFIG=78
# Exit code for batond: this hook is not for that group, so it says neither yes nor no.
EX_NOT_MINE=199

# True under `baton hooks test`: hooks then only check, and change nothing.
is_test() { [ "${BATON_TEST:-}" = yes ]; }

give_up() { # CODE WORD...
    code=$1
    shift
    printf '%s: %s\n' "$program" "$*" >&2
    exit "$code"
}

# The settings are in /etc/baton/NAME.conf, where NAME is what the program is called by, without a number. So
# 50-update-dns-db, a link to update-dns, reads update-dns-db.conf. The notify hooks share notify.conf.
own_settings() {
    name=${program#[0-9][0-9]-}
    case $name in
    *notify-mail | *notify-webhook | *notify-prtg) conf=${BATON_NOTIFY_CONF:-/etc/baton/notify.conf} ;;
    *) conf=${BATON_HOOK_CONF:-/etc/baton/$name.conf} ;;
    esac
    check_settings
    only=$(setting group)
    [ -z "$only" ] || [ "$only" = "${BATON_GROUP:-}" ] ||
        give_up $EX_NOT_MINE "only for group $only, as $conf says"
}

# The settings hold where secrets are: nobody else may read or change them.
check_settings() {
    [ -f "$conf" ] || give_up $EX_CONFIG "no settings in $conf; start from hooks/*.conf.sample"
    [ -r "$conf" ] || give_up $EX_CONFIG "can't read $conf as user $(id -un)"
    [ -z "$(find -L "$conf" -prune -perm /027)" ] ||
        give_up $EX_CONFIG "$conf may be read or changed by others: chmod 640 it"
}

# settings_of NAME: all that stand as "NAME = value", one a line. Without another program: a busy monitor
# has few to spare.
settings_of() {
    while IFS= read -r line || [ -n "$line" ]; do
        trim "${line%%=*}"
        [ "$trimmed" = "$1" ] && [ "$line" != "${line#*=}" ] || continue
        trim "${line#*=}"
        printf '%s\n' "$trimmed"
    done <"$conf"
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

# setting NAME [DEFAULT]: the last of them.
setting() {
    value=$(settings_of "$1")
    value=${value##*"$newline"}
    printf '%s' "${value:-${2-}}"
}

# setting_for NODE NAME: "NAME.NODE = value"; there must be one.
setting_for() {
    value=$(setting "$2.$1")
    [ -n "$value" ] || give_up $EX_CONFIG "$conf: $2.$1 is not set"
    printf '%s' "$value"
}

# Seconds that are left of $deadline, 1 at least.
left() {
    left=$((began + deadline - $(date +%s)))
    [ $left -ge 1 ] || left=1
    echo $left
}

need() { # PROGRAM...
    for tool in "$@"; do
        command -v "$tool" >/dev/null || give_up $EX_CONFIG "$tool is not installed"
    done
}

# $work: a folder that goes when we do.
make_work() {
    work=$(mktemp -d "${TMPDIR:-/tmp}/baton-hook.XXXXXX") || give_up $EX_TEMPFAIL "can't create a temporary folder"
    trap 'rm -rf "$work"' EXIT
    trap 'exit 143' TERM INT HUP
}

# private FILE: a secret that others may read or change is none.
private() {
    [ -r "$1" ] || give_up $EX_CONFIG "$conf: can't read $1 as user $(id -un)"
    [ -z "$(find -L "$1" -prune -perm /027)" ] ||
        give_up $EX_CONFIG "$1 may be read or changed by others: chmod 640 it"
}

# setting_number NAME DEFAULT LEAST MOST
setting_number() {
    number=$(setting "$1" "$2")
    case $number in
    '' | *[!0-9]* | ??????*) ;;
    *) [ "$number" -lt "$3" ] || [ "$number" -gt "$4" ] || { printf '%s' "$number" && return; } ;;
    esac
    give_up $EX_CONFIG "$conf: $1 must be a number from $3 to $4"
}

# secret NAME: the first line of the file that the setting NAME names, without a carriage return that an
# editor of Windows put at its end; nothing where it is not set.
secret() {
    secret_file=$(setting "$1")
    [ -n "$secret_file" ] || return 0
    private "$secret_file"
    head -n 1 "$secret_file" | tr -d '\r'
}

one_line() { printf '%s' "$1" | tr '\000-\037\177' ' ' | cut -c "1-${2:-200}"; }

# A line of curl's configuration: option = "value". Keeps secrets off the command line.
curl_option() {
    case $2 in
    *[\\\"]*) printf '%s = "%s"\n' "$1" "$(printf '%s' "$2" | sed 's/[\\"]/\\&/g')" ;;
    *) printf '%s = "%s"\n' "$1" "$2" ;;
    esac
}

# Who was told a token, or asked by an address that is one, may repeat it on an error page: stars for
# what $work/curl has behind a last blank, and for the path of its address.
hide_told() {
    awk 'NR == FNR {
            sub(/^[^"]*"/, ""); sub(/"$/, ""); gsub(/\\"/, "\""); gsub(/\\\\/, "\\")
            sub(/^.* /, "")
            told[$0]
            if (sub(/^https?:\/\/[^\/]*/, "")) told[$0]
            next
        }
        {
            for (word in told)
                while (length(word) > 7 && (at = index($0, word)) > 0)
                    $0 = substr($0, 1, at - 1) "***" substr($0, at + length(word))
            print
        }' "$work/curl" -
}

# ask URL SECONDS [OPTION...]: curl, with more options in $work/curl. True for an answer of 2xx, which is
# in $work/answer; else the reason is in $why, with the server's name only: an address can be a secret.
ask() {
    host=$(printf '%s' "$1" | sed -E 's,^https?://([^/@]*@)?([^/?#]*).*,\2,')
    curl_option url "$1" >>"$work/curl"
    limit=$2
    shift 2
    : >"$work/answer"
    status=$(timeout -k 1 "$limit" curl -q -sS --proto '=http,https' --retry 2 --retry-max-time "$((limit / 2))" \
        --connect-timeout "$limit" -K "$work/curl" "$@" -w '%{http_code}' -o "$work/answer" 2>"$work/said")
    rc=$?
    answer=$(head -c 4000 "$work/answer" | tr '\0' ' ' | hide_told | head -c 200)
    case $rc/$status in
    0/2??) return 0 ;;
    0/*) why="$host answered $status${answer:+: $answer}" ;;
    124/* | 137/*) why="$host did not answer within $limit s" ;;
    *) why="$host: $(tail -n 1 "$work/said")" ;;
    esac
    why=$(one_line "$why" 400)
    return 1
}

# Some events come again when it is over: "server01: restore done in 263 ms".
is_over() {
    case "${BATON_EVENT:-} ${BATON_WHY:-}" in
    "unexpected-instance ${BATON_NODE:-}: confirmed stopped") ;;
    "remediation ${BATON_NODE:-}: "*" done in "*) ;;
    "lease the lease in the store is proven again"*) ;;
    *) return 1 ;;
    esac
}

# What happened, in one sentence. A blocked group needs a person, who gets the headline with its command.
sentence() {
    if [ "${BATON_EVENT:-}" = blocked ] && [ -n "${BATON_HEADLINE:-}" ]; then
        one_line "$BATON_HEADLINE" 400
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
        ! is_over || what="the unexpected instance is stopped"
        ;;
    remediation)
        what="a repair begins"
        ! is_over || what="a repair is done"
        case ${BATON_WHY:-} in *" on ${BATON_NODE:-} begins: "*) ;; *" failed: "*) what="a repair FAILED" ;; esac
        ;;
    blocked) what="BLOCKED: no move until somebody decides" ;;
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
    ! is_test || what="TEST, nothing has happened: $what"
    where=${BATON_NODE:+, node $BATON_NODE}
    if [ "${BATON_EVENT:-}" != up ] && [ -n "${BATON_OLD_NODE:-}" ] &&
        [ "${BATON_NEW_NODE:-$BATON_OLD_NODE}" != "$BATON_OLD_NODE" ]; then
        where=", from $BATON_OLD_NODE to $BATON_NEW_NODE"
    fi
    one_line "${BATON_GROUP:-?}: $what$where" 160
}

when() { printf '%s' "${BATON_TIME:-$(date -u +%Y-%m-%dT%H:%M:%SZ)}"; }
