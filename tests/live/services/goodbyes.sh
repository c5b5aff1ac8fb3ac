#!/bin/bash
# The scripts that connect to a mail server leave nothing in the logs of the real Postfix that fail2ban would count, and
# log out of the real Dovecot.
# shellcheck disable=SC2317  # functions are called by name
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces perl openssl postfix dovecot fail2ban-regex lua5.4
# shellcheck source=tests/assert
. "$(dirname "$0")/../../assert"
if [ $$ != 1 ]; then
    exec unshare --net --mount --pid --kill-child --mount-proc "$0" "$@"
fi
cd "$(dirname "$0")/../../../lua/scripts" || exit 2
ip link set lo up && mount -t tmpfs none /run && mkdir /run/{postfix,queue} && install -d -o postfix /run/data || exit 2
failed=0

fail() { failed=1 && echo "$1"; }
await() { # COMMAND…
    wait_for "$@" && return
    cat /run/log
    exit 1
}
has_lines() { [ "$(grep -c "$1" /run/log)" -ge "$2" ]; } # PATTERN COUNT

# run LOG_LINE PATTERN COMMAND…: the pattern is for the output and the exit code. Waits for one more such line in the log.
run() {
    local count output
    count=$(grep -c "$1" /run/log)
    output=$("${@:3}" 2>&1; echo "exit $?")
    [[ $output =~ $2 ]] || fail "line ${BASH_LINENO[0]}: \"$output\" instead of \"$2\""
    [ -z "$1" ] || await has_lines "$1" $((count + 1))
}

read_goodbye() { # VARIABLE GREETING
    IFS= read -r -d '' "$1" < <(lua5.4 - "$2" <<<'io.write(dofile("../util/known_ports.lua").find_goodbye(...))')
}
quit='' logout=''
read_goodbye quit 220
read_goodbye logout '* OK'
connect() { sh -c "$(cat linux/limit.sh probe/handshake.sh probe/connect.sh)" sh 127.0.0.1 "$1" '' "${#2}" "$2" 30 "${3:-}"; }
certificate() { sh -c "$(cat linux/limit.sh readiness/certificate.sh)" sh 127.0.0.1 "$@"; }

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mx -keyout /run/key -out /run/crt 2>/dev/null
cat >/run/postfix/main.cf <<END
compatibility_level = 3.6
myhostname = mx.baton.test
mydestination = baton.test
local_recipient_maps =
alias_maps =
queue_directory = /run/queue
data_directory = /run/data
maillog_file = /run/log
maillog_file_prefixes = /run
smtpd_tls_chain_files = /run/key /run/crt
smtpd_tls_security_level = may
smtpd_peername_lookup = no
smtpd_delay_reject = no
smtpd_client_restrictions = reject_unauth_pipelining
smtpd_helo_restrictions = reject_non_fqdn_helo_hostname
END
cat >/run/postfix/master.cf <<END
25 inet n - n - - smtpd
465 inet n - n - - smtpd -o smtpd_tls_wrappermode=yes
587 inet n - n - - smtpd -o smtpd_tls_security_level=none
2525 inet n - n - 1 postscreen -o postscreen_access_list= -o postscreen_cache_map= -o postscreen_greet_wait=2s
smtpd pass - - n - - smtpd
$(printf '%s unix - - n - 1 %s\n' tlsmgr{,} anvil{,} proxymap{,} rewrite trivial-rewrite)
cleanup unix n - n - 0 cleanup
postlog unix-dgram n - n - 1 postlogd
END
touch -d '1 minute ago' /run/postfix/*.cf /run/log # Postfix waits until a new file has cooled down.
mkdir /run/queue/pid && install -d -o postfix /run/queue/{private,public,incoming} || exit 2
"$(postconf -h daemon_directory)/master" -c /run/postfix -w || exit 2
if [[ $(dovecot --version) == 2.3* ]]; then
    printf '%s\n' 'log_path = /run/log' 'protocols = imap' 'ssl_cert = </run/crt' 'ssl_key = </run/key' \
        'passdb {' 'driver = static' '}' >/run/dovecot.conf
    dovecot -c /run/dovecot.conf || exit 2
    run 'by logging out' 'exit 0' connect 143 '* ' "$logout"
    run 'by logging out' 'exit 0' certificate 143 '* ' "$logout" -starttls imap
    run 'by logging out' '[0-9]{4}-.*exit 0' certificate 993 '* ' "$logout"
fi

for port in 25 465; do
    run '' 'exit 0' connect $port ''
done
run '' 'refused.exit 1' connect 26 ''
run 'disconnect.*quit=1' 'exit 0' connect 25 220 "$quit"
run 'disconnect.*quit=1' 'exit 0' connect 2525 220 "$quit"
run 'disconnect.*rcpt=1 quit=1' 'exit 0' sh -c "$(cat linux/limit.sh probe/smtp.sh)" sh 127.0.0.1 25 ann@baton.test '[127.0.0.1]' "$quit"
run 'disconnect.*starttls=1 quit=1' '[0-9]{4}-.*exit 0' certificate 25 220 "$quit" -starttls smtp
run 'disconnect.*quit=1' '[0-9]{4}-.*exit 0' certificate 465 220 "$quit"
run 'disconnect.*ehlo=1 quit=1' '^exit 0' certificate 587 220 "$quit" -starttls smtp

list_matches() { fail2ban-regex --usedns no --out msg /run/log 'postfix[mode=aggressive]' | grep .; }
! list_matches || fail "fail2ban counts these lines"
run 'lost connection' 'exit 0' connect 25 220
list_matches >/dev/null || fail "fail2ban does not count a client that leaves without QUIT"
exit $failed
