#!/bin/bash
# Tests lua/scripts/mail/queue.sh against a real Postfix, whose mail waits for one thing after another.
# shellcheck disable=SC2317,SC2016,SC2119,SC2120  # `check` calls the functions, and evaluates strings
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces postfix ip python3
scripts=$(cd "$(dirname "$0")/../../../lua/scripts" && pwd)
[ -n "${BATON_POSTFIX_INSIDE:-}" ] || BATON_POSTFIX_INSIDE=1 exec unshare --net --pid --fork --kill-child --mount-proc "$0" "$@"
# shellcheck source=tests/assert
. "$(dirname "$0")/../../assert"
# The whole network is local, but only 192.0.2.1 is the server's own address.
ip link set lo up && ip address add 192.0.2.1/32 dev lo && ip route add local 198.51.100.0/24 dev lo || exit 2
work=$(mktemp -d "${TMPDIR:-/tmp}/baton-postfix.XXXXXX") || exit 2
trap 'postfix -c "$work/etc" abort >/dev/null 2>&1; rm -rf "$work"' EXIT
export MAIL_CONFIG=$work/etc
passed=0 failed=0 cursor=(0 0)

chmod 755 "$work"
mkdir -p "$work"/{etc,spool,lib,boxes}
chown postfix "$work/lib" && chown 5000 "$work/boxes" && mkdir -m 0 "$work/boxes/locked" || exit 2
cp -R /etc/postfix/postfix-files /etc/postfix/postfix-files.d /etc/postfix/dynamicmaps.cf "$work/etc/" || exit 2
cp /usr/share/postfix/master.cf.dist "$work/etc/master.cf"
cat >"$work/etc/main.cf" <<END
compatibility_level = 3.6
queue_directory = $work/spool
data_directory = $work/lib
maillog_file = $work/mail.log
maillog_file_prefixes = $work
myhostname = mail.baton.test
mydestination = local.test
smtpd_reject_unlisted_recipient = no
alias_maps =
inet_protocols = ipv4
smtpd_peername_lookup = no
smtp_dns_support_level = disabled
in_flow_delay = 0
soft_bounce = yes
virtual_mailbox_domains = inline:{ baton.test=yes }
virtual_mailbox_base = $work/boxes
virtual_mailbox_maps = inline:{ anna@baton.test=anna/, locked@baton.test=locked/ }
virtual_uid_maps = static:5000
virtual_gid_maps = static:5000
transport_maps = inline:{ dead.test=smtp:[198.51.100.9], grey.test=smtp:[198.51.100.1]:2501, spam.test=smtp:[127.0.0.2],
    slow.test=smtp:[198.51.100.1]:2503, lmtp@baton.test=lmtp:unix:private/nobody, full@baton.test=smtp:[127.0.0.1]:2502,
    hung@baton.test=lmtp:[127.0.0.1]:2503, own@baton.test=lmtp:[192.0.2.1]:24, lost@baton.test=missing: }
END
postconf -F '*/*/chroot=n' && postconf -MX smtp/inet && postconf -M '127.0.0.1:25/inet=127.0.0.1:25 inet n - n - - smtpd' || exit 2

# Servers that answer each recipient in one way, and one that never greets.
python3 - <<'END' &
import contextlib, socket, threading
def serve(port, answer):
    server = socket.create_server(("", port))
    while answer or threading.Event().wait():
        with contextlib.suppress(OSError), server.accept()[0] as client, client.makefile("rw", newline="") as stream:
            print("220 ready", end="\r\n", file=stream, flush=True)
            for line in stream:
                print(answer if line.startswith("RCPT") else "250 ok", end="\r\n", file=stream, flush=True)
for spec in (2501, "451 4.3.0 host a[127.0.0.1] said: no space left"), (2502, "452 4.2.2 Quota exceeded"), (2503, None):
    threading.Thread(target=serve, args=spec).start()
END

check() { # TITLE COMMAND…
    if "${@:2}" >"$work/said" 2>&1; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "FAILED: $1" && cat "$work/said" "$work/seen"
    fi
}

cat "$scripts"/{linux/limit,remote/find_owner,mail/common,mail/queue_place,mail/queue}.sh >"$work/queue.sh"
look() { postfix_config=$MAIL_CONFIG sh "$work/queue.sh" "${1:-look}" "${cursor[@]}" "${@:2}" >"$work/seen" && sees '^end$'; }
sees() { grep -Eq -- "$1" "$work/seen"; }
shows() { look && sees "$1"; }
continue_later() { read -ra cursor < <(sed -n 's/^cursor //p' "$work/seen"); }
empty_queue() { postsuper -d ALL 2>/dev/null && cursor=(0 0); }

send() { # RECIPIENT…
    python3 - "$@" <<'END'
import smtplib, sys
with smtplib.SMTP("127.0.0.1", local_hostname="client.baton.test") as smtp:
    for recipient in sys.argv[1:]:
        smtp.sendmail("out@example.org", recipient, "Subject: hi\r\n\r\nhi\r\n")
END
}

is_blocked_by() { empty_queue && send "$1" && wait_for shows '^resting 1$' && sees "^blocked 1 .*$2"; } # RECIPIENT REASON
reconfigure() { postconf -e "$@" && postfix stop && wait_for shows '^running no$' && postfix start; } 2>/dev/null

check "a queue that Postfix has never used is empty" shows '^running no$'
postfix start >"$work/log" 2>&1 || { cat "$work/log" "$work/mail.log" && exit 2; }
check "Postfix runs" shows '^running yes$'

send a@dead.test a@grey.test a@spam.test full@baton.test nobody-has-this-name@local.test
check "five mails are deferred" wait_for shows '^resting 5$'
check "other domains, a full mailbox and an unknown user block nothing" not sees '^blocked'
continue_later
check "an unchanged queue is not read again" shows '^unchanged$'
send lmtp@baton.test
check "a later mail is read" wait_for shows '^blocked 1 connect to .*private/nobody'
continue_later
send b@dead.test
check "... and stays blocked" wait_for eval 'shows "^resting 7$" && sees "^blocked 1 "'
postsuper -h ALL 2>/dev/null
check "mail on hold counts" shows '^resting 7$'
check "... but is not blocked" not sees '^blocked'
check "the list names each mail" eval 'look list && [ "$(grep -Ec "^mail hold [0-9A-F]+$" "$work/seen")" = 7 ]'

check "a mailbox can't be written" is_blocked_by locked@baton.test 'Permission denied'
check "LMTP at the server's own address is dead" is_blocked_by own@baton.test '192.0.2.1.:24: Connection refused'
check "a transport is missing" is_blocked_by lost@baton.test 'mail transport unavailable'

empty_queue && send a@slow.test
check "mail for a slow domain is active" wait_for eval 'look list && sees "^mail active"'
check "... and does not wait for this server" eval 'shows "^moving 1$" && not sees ^waiting'
send hung@baton.test
check "mail for a hung LMTP server does" wait_for shows '^waiting active 1 '

empty_queue && reconfigure 'content_filter=smtp:[127.0.0.1]:10024'
check "a filter is dead" is_blocked_by a@dead.test '127.0.0.1.:10024: Connection refused'
empty_queue && reconfigure 'content_filter=smtp:[127.0.0.1]:2503' && send a@dead.test
check "a filter hangs" wait_for eval 'look list && sees "^mail active" && shows "^waiting active 1 "'

empty_queue && reconfigure content_filter= non_smtpd_milters=inet:127.0.0.1:8891 && sendmail anna@baton.test <<<hi
check "a dead milter keeps mail in maildrop" wait_for shows '^waiting maildrop 1 '
cat "$scripts"/{remote/find_owner,mail/common,mail/last_warning}.sh >"$work/warning.sh"
check "... and the log says so" wait_for eval 'postfix_config=$MAIL_CONFIG sh "$work/warning.sh" | grep "Milter service"'


# The commands of "Saving queued mail" in baton-mail(7).
save_mail() { sed -n '/^for queue in maildrop/,/^done/p' "$scripts/../../tools/manual/how-to/baton-mail.7.md" | sed "s,/mnt/old,$work/old," | sh -e; }
empty_queue && reconfigure non_smtpd_milters= defer_transports=virtual && send anna@baton.test && wait_for shows '^resting 1$'
check "a deferred transport blocks nothing" not sees '^blocked'
cp -a "$work/spool" "$work/old" && empty_queue && reconfigure defer_transports=
check "the manual saves another server's mail" eval 'save_mail && postkick public pickup W && wait_for grep -rq Subject "$work/boxes/anna/new"'
reconfigure non_smtpd_milters=inet:127.0.0.1:8891 && sendmail anna@baton.test <<<hi

check "a standby leaves a shared queue alone" eval 'look own "$work" && sees "^shared yes$" && not sees ^running'
check "a queue that may not be read is not empty" not setpriv --reuid 65534 --clear-groups env postfix_config="$MAIL_CONFIG" \
    sh "$work/queue.sh" look 0 0
postfix stop 2>/dev/null
check "a stopped queue is counted" wait_for eval 'shows "^running no$" && sees "^moving 1$"'

# The wizard's move of the queue, and its undo, while cron keeps sending.
wizard() {
    sh -c '. "$0/undo.sh"; . "$0/postfix_queue.sh"; run_main_postconf() { postconf "$@"; }
        is_in() { case " $2 " in *" $1 "*) ;; *) false ;; esac; }
        eval "$1"' "$scripts/../../tools/baton/wizard/scripts" "$1" >/dev/null
}
count_dropped() { find "$1/maildrop" -type f -perm -u+x | wc -l; }
keeps_all_mail() { # COMMANDS FROM TO
    local before sender
    before=$(count_dropped "$2")
    for _ in {1..20}; do sendmail anna@baton.test <<<hi 2>/dev/null; done &
    sender=$!
    wizard "$1" && wait $sender && [ "$(count_dropped "$3")" = $((before + 20)) ]
}
shared=$work/share/postfix-queue
mkdir -m 755 "$work/share"
check "a queue moves with the mail that arrives meanwhile" keeps_all_mail "share_queue $work/share first" "$work/spool" "$shared"

# A further server, with its own main.cf and queue.
join() { MAIL_CONFIG=$work/etc2 wizard "join_queue $work/share"; }
mkdir -p "$work"/{etc2,spool2/{private,deferred}} && echo "queue_directory = $work/spool2" >"$work/etc2/main.cf"
touch "$work/spool2/deferred/1"
check "a server with queued mail does not join the queue" not join
rm "$work/spool2/deferred/1"
check "another one does" eval 'join && grep -q "= $shared" "$work/etc2/main.cf"'
check "... and has its sockets there" test "$work/spool2/private" -ef "$shared/private"
check "the queue moves back" keeps_all_mail "postconf -e queue_directory=$work/spool; remove_shared_queue $work/spool $shared" \
    "$shared" "$work/spool"
postconf -e "queue_directory=$work/missing"
check "a missing queue is not empty" not look
echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
