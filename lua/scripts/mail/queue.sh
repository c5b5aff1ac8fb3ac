# shellcheck shell=sh
# shellcheck disable=SC2086,SC2154,SC2016  # follows common.sh and queue_place.sh, which set prefixes and lists; awk
# queue.sh MODE SINCE SIGNATURE DIRECTORY…: reads Postfix's queue from its files, so Postfix need not run, and logs
# nothing. `postqueue -p` would open each mail. The directories are the group's shares and disks.
#
# MODE is "look"; "own", which leaves a shared queue alone; or "list", which also does that, and only names the mails.
# SINCE and SIGNATURE are from the last line "cursor", or 0. Times are the files' ctimes, and are compared only with each
# other: a file server has its own clock. The output is complete only with "end":
#
#   directory PATH, shared yes|no, running yes|no
#   moving COUNT                      the mails in maildrop, incoming and active
#   waiting QUEUE COUNT OLDEST NEWEST those of one of these queues whose next step is on this server
#   resting COUNT                     the mails in deferred and hold; for "list", all mails
#   unchanged                         deferred and hold are as at the last run, so the next three lines are missing
#   blocked COUNT REASON              the deferred mails that wait for something on this server
#   partial                           more reasons remain to be read
#   cursor SINCE SIGNATURE
#   mail QUEUE ID                     for "list"
export LC_ALL=C
mode=$1 since=$2 signature=$3
shift 3
READ_MAX=25000 # mails whose reason or envelope one run reads
LISTED_MAX=2000
BUSY=1000 # with so many active mails, incoming ones may wait for room among mails for other domains

# Sets $present to those of the queues that exist. Postfix creates the others when it starts.
select_queues() {
    present=''
    for name; do
        if [ -e "$name" ] || [ -h "$name" ]; then
            present="$present $name/"
        fi
    done
}

# list_mails DIRECTORIES [OPTION…]: prints "CTIME PATH" for each accepted mail. A file that is still being received lacks
# the x bit.
list_mails() {
    [ -z "$1" ] || find $1 $2 $3 -ignore_readdir_race -type f -perm -u+x -printf '%C@ %p\n' || echo failed
}

# Postfix's account controls the files, so root does not open them.
become_queue_owner() { find_owner "$PWD/$1"; }

# Filters domains: keeps those whose mailboxes are on this server. A table that does not answer has none.
pick_own_domains() {
    domains=$(sort -u)
    for word in $(list_words mydestination) $(list_words virtual_mailbox_domains); do
        case $word in
        *=*) printf '%s\n' "${word%%=*}" | sed 's/.*{//' ;; # of an inline table
        *\{) ;;
        *:*)
            find_owner "/${word##*:}"
            printf '%s\n' "$domains" | run_limited 3 $as_owner postmap -c "$postfix_config" -q - "${word#proxy:}" 2>/dev/null | cut -f 1
            ;;
        *) printf '%s\n' "$word" ;;
        esac
    done
}

# Filters the lines of list_mails: keeps the mails for a content filter or for a mailbox on this server.
pick_own_mails() {
    mails=$(sort | head -n $READ_MAX)
    [ -n "$mails" ] || return 0
    become_queue_owner active
    # postcat ends at a mail that has just left, so it gets them in batches.
    steps=$(printf '%s\n' "$mails" | cut -d ' ' -f 2 | $as_owner xargs -n 500 postcat -c "$postfix_config" -e 2>/dev/null | awk '
        /^\*\*\* ENVELOPE RECORDS / { path = $4 }
        /^content_filter: / { print path, "filter" }
        /^recipient: / { sub(/.*@/, ""); print path, "domain", tolower($0) }')
    if [ -z "$steps" ] && [ -e "${mails##* }" ] && ! $as_owner postcat -c "$postfix_config" -e "${mails##* }" >/dev/null; then
        [ ! -e "${mails##* }" ] || echo failed
    fi
    {
        printf '%s\n' "$steps" | awk '$2 == "domain" { print $3 }' | pick_own_domains | sed 's/^/- own /'
        printf '%s\n' "$steps" "$mails"
    } | awk '
        $2 == "own" { is_own_domain[tolower($3)] = 1 }
        $2 == "filter" || ($2 == "domain" && ($3 in is_own_domain)) { is_own[$1] = 1 }
        NF == 2 && ($2 in is_own)'
}

print_moving() {
    select_queues maildrop incoming active
    moving=$(list_mails "$present")
    case $moving in
    '') return 0 ;;
    *failed) exit 1 ;;
    esac
    echo "moving $(printf '%s\n' "$moving" | wc -l)"
    examined=' active/'
    if [ "$(printf '%s\n' "$moving" | grep -c "$examined")" -ge $BUSY ]; then
        examined=' (active|incoming)/'
    fi
    {
        printf '%s\n' "$moving" | grep -Ev "$examined"
        printf '%s\n' "$moving" | grep -E "$examined" | pick_own_mails
    } | awk '
        $0 == "failed" { exit 1 }
        {
            sub(/\/.*/, "", $2)
            if (!count[$2]++ || $1 "" < oldest[$2]) oldest[$2] = $1 ""
            if ($1 "" > newest[$2]) newest[$2] = $1 ""
        }
        END { for (name in count) print "waiting", name, count[name], oldest[name], newest[name] }' || exit 1
}

# Reads the lines "PATH:status=…" and "PATH:reason=…" of defer(8)'s logs, after the lines of list_mails for those mails.
# Prints "CTIME COUNT REASON", with the time of the oldest mail that waits for something on this server.
judge_reasons() {
    ADDRESSES=$(ip -o address | awk '{ sub(/\/.*/, "", $4); printf " %s ", $4 }') awk '
        # A mail exchanger of a spam domain may have a loopback address, but only port 25.
        function is_own_peer(peer,    address) {
            if (peer ~ /\]:25:?$/) return 0
            address = peer
            sub(/^[^[]*\[/, "", address)
            sub(/\].*/, "", address)
            return address ~ /^127\.|\// || address == "::1" || index(ENVIRON["ADDRESSES"], " " address " ")
        }
        function is_blocked(status, reason,    words) {
            if (tolower(reason) ~ /no space left|disk space/ && reason !~ /^host /) return 1
            # The fault of one mail or mailbox: its address, quota, size, loop or content.
            if (status ~ /^4\.(1\.|2\.[123]$|3\.4$|4\.6$|6\.)/ && tolower(reason) !~ /disk space/) return 0
            if (tolower(reason) ~ /quota|mailbox (is )?full|file too large|gr[ae]y-?list/) return 0
            if (sub(/^(connect to|host|lost connection with|conversation with) /, "", reason)) {
                split(reason, words, " ")
                return words[1] ~ /\[/ && is_own_peer(words[1])
            }
            # 4.3.2 is for defer_transports, which is a kind of hold.
            return (status ~ /^4\.[23]\./ && status != "4.3.2") || reason ~ /service error for name=localhost /
        }
        /^[0-9]/ { sub(/^deferred/, "defer", $2); time[$2] = $1; next }
        /^grep: .*: No such file or directory$/ { next } # The mail is being tried again.
        !/^defer/ { print > "/dev/stderr"; has_failed = 1; exit 1 }
        {
            path = substr($0, 1, index($0, ":") - 1)
            value = substr($0, length(path) + 9)
        }
        substr($0, length(path) + 2, 6) == "status" { status = value; next }
        { sub(/^delivery temporarily suspended: /, "", value) }
        !(path in is_counted) && is_blocked(status, value) {
            is_counted[path] = 1
            if (!count++) oldest = time[path]
            last = substr(value, 1, 200)
        }
        END { if (count && !has_failed) print oldest, count, last }'
}

# The next run reads the reasons from the oldest blocked mail on, or else only those of mails that were deferred since.
print_resting() {
    select_queues deferred hold
    [ -n "$present" ] || return 0
    # A directory with two links has no subdirectories, and need not be read.
    changes=$(find $present -type d -printf '%C@ %i %p\n' -links 2 -prune) || exit 1
    new_signature=$(printf '%s\n' "$changes" | cksum | tr ' ' -)
    if [ "$new_signature" = "$signature" ]; then
        echo unchanged
        return
    fi
    next=$(printf '%s\n' "$changes" | sort | sed -n '$s/ .*//p')
    # The count needs no stat(2) of a mail, and neither does a directory that has not changed.
    marks=$(find $present -ignore_readdir_race -type f -printf .) || exit 1
    echo "resting ${#marks}"
    changed=$(printf '%s\n' "$changes" | awk -v since="$since" '$1 + 2 >= since + 0 && $3 ~ /^deferred/ { print $3 }')
    found=$(list_mails "$changed" -maxdepth 1 | awk -v since="$since" '$0 == "failed" { exit 1 } $1 "" >= since ""') || exit 1
    # Mails with the same time are read in the same run.
    found=$(printf '%s\n' "$found" | sort | awk -v most=$READ_MAX '
        NR > most && $1 "" != last { if (!is_cut++) print "partial", $1; next }
        { print; last = $1 "" }')
    blocked=''
    case $found in
    [0-9]*)
        become_queue_owner defer
        blocked=$({
            printf '%s\n' "$found" | grep '^[0-9]'
            printf '%s\n' "$found" | sed -n 's/^[0-9][^ ]* deferred/defer/p' |
                $as_owner xargs grep -aHE -D skip --line-buffered '^(status|reason)=' 2>&1
        } | judge_reasons) || exit 1
        ;;
    esac
    unread=$(printf '%s\n' "$found" | sed -n 's/^partial //p')
    if [ -n "$blocked" ]; then
        printf '%s\n' "blocked ${blocked#* }" "cursor ${blocked%% *} $new_signature"
    elif [ -n "$unread" ]; then
        printf '%s\n' partial "cursor $unread 0"
    else
        echo "cursor $next $new_signature"
    fi
}

print_list() {
    select_queues deferred hold maildrop incoming active
    list_mails "$present" | awk -v most=$LISTED_MAX '
        $0 == "failed" { exit 1 }
        NR <= most { depth = split($2, parts, "/"); print "mail", parts[1], parts[depth] }
        END { print "resting", NR }' || exit 1
}

find_queue
printf '%s\n' "directory $queue"
if ! is_queue_shared "$@"; then
    echo 'shared no'
elif [ "$mode" = look ]; then
    echo 'shared yes'
else
    printf '%s\n' 'shared yes' end
    exit 0
fi
cd -P -- "$queue" 2>/dev/null || fail "the queue directory $queue is missing, or can't be entered"
if is_postfix_running; then
    echo 'running yes'
    [ -d incoming ] || fail "$queue has no directory incoming"
else
    echo 'running no'
fi
if [ "$mode" = list ]; then
    print_list
else
    case $hashed in
    *deferred*defer* | *defer[,\ ]*deferred*) ;;
    *defer*) fail 'hash_queue_names has only one of defer and deferred' ;;
    esac
    print_moving
    print_resting
fi
echo end
