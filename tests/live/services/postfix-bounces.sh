#!/bin/bash
# Tests the script of the check soft-bounce with the real postconf.
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" postconf
cd "$(dirname "$0")/../../../lua/scripts" || exit 2
script=$(cat remote/find_owner.sh mail/common.sh mail/bounces.sh)
work=$(mktemp -d "${TMPDIR:-/tmp}/baton-bounces.XXXXXX") || exit 2
trap 'rm -rf "$work"' EXIT
passed=0 failed=0

expect() { # OUTPUT OPTIONS_OF_LOCAL [LINE_OF_MAIN_CF…]
    local output
    printf '%s\n' myhostname=mx.baton.test "${@:3}" >"$work/main.cf"
    printf '%s\n' "local unix - n n - - local $2" 'other unix - n n - - local' 'lmtp unix - - y - - lmtp' >"$work/master.cf"
    touch -d '1 minute ago' "$work"/*.cf # Postfix waits until a new file has cooled down.
    output=$(postfix_config=$work sh -c "$script" 2>&1)
    if [ "$output" = "$1" ]; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "line ${BASH_LINENO[0]}: \"$output\" instead of \"$1\""
    fi
}

expect 'bounces local' ''
expect '' '-o soft_bounce=yes'
expect '' '-o { soft_bounce = YES }'
expect '' "-o soft_bounce=\$careful" careful=yes
expect '' '' soft_bounce=yes
expect 'bounces local' '-o soft_bounce=no' soft_bounce=yes
expect 'bounces other' '-o soft_bounce=yes' local_transport=other

expect '' '' local_transport=lmtp:unix:private/dovecot-lmtp
expect '' '' mailbox_transport=lmtp:unix:private/dovecot-lmtp
expect 'bounces local' '-o mailbox_transport=' mailbox_transport=lmtp:unix:private/dovecot-lmtp
expect '' '' 'mailbox_command=/usr/lib/dovecot/dovecot-lda -f x'
expect 'bounces local' '' mailbox_command=procmail

expect '' '' virtual_mailbox_domains=baton.test
expect '' '' mydestination=
expect 'bounces local' '' virtual_mailbox_domains=baton.test mydestination=people.test
expect "Postfix's configuration is missing or invalid; run postconf -n" '' 'no setting'

echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
