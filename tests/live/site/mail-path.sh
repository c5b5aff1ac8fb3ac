#!/bin/bash
# Tests the scripts that try Postfix's ports for submission and its milters, with a real Postfix.
# shellcheck disable=SC2317  # `check` calls the functions
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces postfix ip ss perl openssl
scripts=$(cd "$(dirname "$0")/../../../lua/scripts" && pwd)
[ $$ = 1 ] || exec unshare --net --pid --fork --kill-child --mount-proc "$0" "$@"
# shellcheck source=tests/assert
. "$(dirname "$0")/../../assert"
ip link set lo up || exit 2
work=$(mktemp -d "${TMPDIR:-/tmp}/baton-postfix.XXXXXX") || exit 2
trap 'postfix abort >/dev/null 2>&1; rm -rf "$work"' EXIT
export MAIL_CONFIG=$work/etc
passed=0 failed=0

chmod 755 "$work"
mkdir -p "$work"/{etc,spool,lib}
chown postfix "$work/lib" || exit 2
cp -R /etc/postfix/postfix-files /etc/postfix/postfix-files.d /etc/postfix/dynamicmaps.cf "$work/etc/" || exit 2
cp /usr/share/postfix/master.cf.dist "$work/etc/master.cf"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mail.baton.test -keyout "$work/key" \
    -out "$work/certificate" 2>/dev/null || exit 2
cat >"$work/etc/main.cf" <<END
compatibility_level = 3.6
queue_directory = $work/spool
data_directory = $work/lib
maillog_file = $work/mail.log
maillog_file_prefixes = $work
myhostname = mail.baton.test
alias_maps =
inet_protocols = ipv4
smtpd_peername_lookup = no
smtpd_tls_chain_files = $work/key $work/certificate
END
postconf -F '*/*/chroot=n' && postconf -M '587/inet=587 inet n - n - 2 smtpd' \
    '465/inet=465 inet n - n - - smtpd -o smtpd_tls_wrappermode=yes' \
    '466/inet=466 inet n - n - - smtpd -o smtpd_tls_wrappermode=yes -o smtpd_tls_chain_files=/missing' \
    '588/inet=588 inet n - n - - smtpd -o smtpd_sasl_auth_enable=yes -o smtpd_sasl_type=missing' || exit 2
touch -d '1 minute ago' "$work"/etc/*.cf # Postfix waits until a new file has cooled down.
postfix start 2>/dev/null || exit 2

check() { # TITLE COMMAND…
    if "${@:2}" >"$work/said" 2>&1; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "FAILED: $1" && cat "$work/said" "$work/mail.log"
    fi
}
prints() { # PATTERN COMMAND…: the pattern is for the output and the exit code
    local seen
    seen=$("${@:2}" 2>&1)
    seen+=";$?"
    echo "$seen"
    [[ $seen =~ ^$1$ ]]
}
try_port() { sh -c "$(cat "$scripts"/{linux/limit.sh,linux/sockets.sh,mail/submission.sh})" sh "$1" "$2" "${3:-30}"; }
has_logged() { [ "$(grep -c "$2" "$work/mail.log")" = "$1" ]; }

check "port 587 greets" prints 'greets;0' try_port 587 plain
check "port 465 greets inside TLS" prints 'greets;0' try_port 465 tls
check "both sessions end with QUIT" wait_for has_logged 2 'disconnect from .* quit=1 commands=1'
check "... and leave no error in the log" has_logged 0 'lost connection\|error\|improper'
check "a port without a listener is closed" prints 'closed;0' try_port 589 plain
check "a port behind a proxy is not tried" prints 'listens;0' try_port 587 silent
check "an smtpd without its key does not greet" prints 'dropped;0' try_port 466 tls
check "... nor does one that dies at its start" prints '(dropped|hangs 0);0' try_port 588 plain 3
exec 3<>/dev/tcp/127.0.0.1/587 4<>/dev/tcp/127.0.0.1/587
read -r _ <&3 && read -r _ <&4
check "a full port shows its sessions, but not the clients that wait" prints 'hangs 2;0' try_port 587 plain 1
exec 3>&- 4>&-

# serve PLACE PERL: a server that runs PERL with each client as the default handle.
serve() {
    read -r _ < <(perl -MIO::Socket -e '
        my ($place, $code) = @ARGV;
        my $server = $place =~ m,^/, ? IO::Socket::UNIX->new(Local => $place, Listen => 5)
            : IO::Socket::INET->new(LocalAddr => "127.0.0.1:$place", Listen => 5);
        syswrite STDOUT, "ready\n";
        for (1 .. 10) { my $client = $server->accept; sysread $client, my $request, 17; select $client; eval $code }' "$@")
}
# shellcheck disable=SC2016  # for Perl
milter='print pack "N/a*", pack "a N3", "O", 6, 0, 0 if $request =~ /^\0\0\0\x0dO/; <$client>'
serve 8891 "$milter"
serve "$work/milter" "$milter"
serve 8892 'sleep 60'
serve 8893 'close'
serve 8894 'print "220 mail.baton.test\r\n"; close'
try_milter() { perl "$scripts/mail/milter.pl" "$@"; }

check "a milter answers at a port" prints ';0' try_milter 30 inet localhost 8891
check "... and at a path" prints ';0' try_milter 30 unix "$work/milter"
check "a hung one fails" prints 'no answer within 1 s;64' try_milter 1 inet 127.0.0.1 8892
check "a dead one fails" prints 'Connection refused;64' try_milter 30 inet 127.0.0.1 8899
check "... also at a path" prints 'No such file or directory;64' try_milter 30 unix "$work/missing"
check "one that hangs up fails" prints 'it has closed the connection;64' try_milter 30 inet 127.0.0.1 8893
check "another protocol fails" prints 'it does not answer as a milter;64' try_milter 30 inet 127.0.0.1 8894
check "an unknown port gives no result" prints "can't resolve .*;1" try_milter 30 inet 127.0.0.1 no-such-port

echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
