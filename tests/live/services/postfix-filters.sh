#!/bin/bash
# Tests that `baton new` understands each way in which Postfix's configuration names a filter, with the real postconf.
# shellcheck disable=SC2016  # Postfix's variables
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces postfix ip
[ -n "${BATON_POSTFIX_INSIDE:-}" ] || BATON_POSTFIX_INSIDE=1 exec unshare --net --mount "$0" "$@"
limit=$(dirname "$0")/../../../lua/scripts/linux/limit.sh
script=$(dirname "$0")/../../../tools/baton/wizard/scripts/postfix_filters.sh
ip link set lo up && ip address add 192.0.2.1/32 dev lo && mount -t tmpfs tmpfs /etc/postfix || exit 2
queue=/var/spool/postfix passed=0 failed=0

# expect ENDPOINTS MAIN_CF [MASTER_CF]
expect() {
    local found
    printf '%s\n' 'compatibility_level = 3.6' 'myhostname = mail.baton.test' "$2" >/etc/postfix/main.cf
    printf '%s\n' "${3:-smtp inet n - y - - smtpd}" >/etc/postfix/master.cf
    touch -d '1 minute ago' /etc/postfix/*.cf # postconf waits while a file is new.
    found=$(sh -c '. "$0" && . "$1" && list_postfix_endpoints postfix.service' "$limit" "$script" | LC_ALL=C sort -u | xargs)
    if [ "$found" = "$1" ]; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "$2 ${3:-}: found \"$found\", not \"$1\""
    fi
}

for host in 127.0.0.1 '[127.0.0.1]' localhost '[localhost]' '[::1]' '[ipv6:::1]' '[192.0.2.1]' 127.0.0.2; do
    expect 10024 "content_filter = amavis:$host:10024"
    expect 8891 "smtpd_milters = inet:$host:8891"
    expect 10025 "smtpd_proxy_filter = $host:10025"
    expect 24 "virtual_transport = lmtp:inet:$host"
done
expect '' $'content_filter = amavis:[192.0.2.9]:10024\nrelayhost = [192.0.2.9]\nmynetworks = [::1]/128 127.0.0.0/8'
expect '' '# content_filter = amavis:[127.0.0.1]:10024'
expect 10025 'smtpd_proxy_filter = :10025'
expect 10025 'smtpd_proxy_filter = 10025'
expect 10024 $'port = 10024\nfilter = [127.0.0.1]:${port}\ncontent_filter = amavis:$filter'
expect '11332 8891' $'non_smtpd_milters = { inet:localhost:8891, connect_timeout=10s },\n  {inet:[::1]:11332}'
expect '10023 12340' 'smtpd_recipient_restrictions = check_policy_service inet:127.0.0.1:10023,
    check_policy_service { inet:localhost:12340, default_action=DUNNO }'
expect "$queue/opendkim/socket" 'smtpd_milters = local:opendkim/socket'
expect "/clamav/milter.ctl $queue/clamav/milter.ctl" 'smtpd_milters = unix:/clamav/milter.ctl'
expect "$queue/private/dovecot-lmtp" 'mailbox_transport = lmtp:unix:private/dovecot-lmtp'
expect "$queue/private/auth" 'smtpd_sasl_path = private/auth'
expect 12345 'smtpd_sasl_path = inet:127.0.0.1:12345'
expect 2003 'virtual_transport = lmtp:[127.0.0.1]:2003'
expect 24 'virtual_transport = lmtp:localhost'
expect 24 'virtual_transport = lmtp:[127.0.0.1]'
expect 587 'content_filter = scan:[127.0.0.1]:submission'
expect '10001 8461' $'sender_canonical_maps = tcp:localhost:10001\nsmtp_tls_policy_maps = socketmap:inet:127.0.0.1:8461:postfix'
expect 10026 '' 'submission inet n - y - - smtpd -o content_filter=amavis:[127.0.0.1]:10026'
expect '8891 8893' 'dkim = inet:localhost:8891' $'smtp inet n - y - - smtpd\n  -o { smtpd_milters = $dkim, inet:localhost:8893 }'
expect '' '' '127.0.0.1:10025 inet n - y - - smtpd -o content_filter='
expect 783 '' 'scan unix - n n - - pipe user=nobody argv=/usr/bin/spamc -e /usr/sbin/sendmail ${recipient}'
echo '/^/ FILTER amavis:[127.0.0.1]:10026' >/etc/postfix/tag.re
expect 10026 'smtpd_sender_restrictions = check_sender_access regexp:/etc/postfix/tag.re'
echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
