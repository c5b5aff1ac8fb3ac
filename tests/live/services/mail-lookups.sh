#!/bin/bash
# Tests the scripts that ask a mail server's resolver and tables, and find a mailbox, with the real Postfix tools, in
# namespaces of their own.
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces perl postmap ip
if [ $$ != 1 ]; then
    exec unshare --net --mount --pid --kill-child --mount-proc "$0" "$@"
fi
cd "$(dirname "$0")/../../../lua/scripts" && ip link set lo up || exit 2
mount -t tmpfs none /run && mount -t tmpfs none /var/log || exit 2
work=/run/work passed=0 failed=0
mkdir $work

compare() { # WANTED COMMAND…: WANTED is the exit code and a pattern for the output
    local seen
    seen=$("${@:2}" 2>&1)
    seen="$? $seen"
    if [[ $seen =~ ^$1$ ]]; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "line ${BASH_LINENO[1]}: \"$seen\" instead of \"$1\""
    fi
}

# serve udp|tcp ADDRESS PORT PERL: answers each request in $_ with the value of PERL, unless that is undefined.
serve() {
    read -r _ < <(perl -MSocket=:all -e '
        my ($kind, $host, $port, $code) = @ARGV;
        my (undef, $at) = getaddrinfo($host, $port, { socktype => $kind eq "udp" ? SOCK_DGRAM : SOCK_STREAM });
        socket(my $server, $at->{family}, $at->{socktype}, 0);
        bind($server, $at->{addr}) or die $!;
        listen($server, 9);
        syswrite STDOUT, "ready\n";
        for my $count (1 .. 1000) {
            if ($kind eq "udp") {
                my $from = recv($server, $_, 512, 0);
                send($server, $_, 0, $from) if defined($_ = eval $code);
            } elsif (accept(my $client, $server)) {
                syswrite $client, eval $code while defined($_ = <$client>);
            }
        }' "$@")
}

# ---- The resolver. The low bits of a reply's second word are its code; see RFC 1035, 4.1.1

# shellcheck disable=SC2016  # for Perl
reply() { printf 'substr($_, 2, 2) = pack "n", 0x8180 | (%s); $_' "$1"; }
serve udp 127.0.0.1 53 "$(reply 3)"
serve udp 127.0.0.2 53 "$(reply 5)"
serve udp 127.0.0.3 53 undef
serve udp 127.0.0.4 53 "$(reply '/baton-[0-9a-f]{8}\x05baton\x04test/ ? 2 : 0')"
# shellcheck disable=SC2016  # for Perl
serve udp 127.0.0.5 53 'substr($_, 0, 4) = pack "n2", 1 + unpack("n"), 0x8180; $_'
serve udp 127.0.0.6 53 "\$count <= 2 ? undef : do { $(reply 0) }"

resolve() { # WANTED SECONDS [SERVER…]
    printf 'nameserver %s\n' "${@:3}" >$work/resolv.conf
    compare "$1" perl mail/resolver.pl $work/resolv.conf "$2" example.org '*.baton.test'
}
resolve '0 ' 60 127.0.0.1
resolve '0 ' 60
resolve '0 ' 60 127.0.0.3 127.0.0.2 127.0.0.1
resolve '0 ' 60 127.0.0.6
resolve '67 127.0.0.2: REFUSED .*resolv.conf.' 60 127.0.0.2
resolve '66 127.0.0.4: SERVFAIL .*' 60 127.0.0.4
resolve '67 127.0.0.3: no reply within 1 s, 127.0.0.5: no reply .*' 1 127.0.0.3 127.0.0.5
resolve '67 .*127.0.0.9: Connection refused.*' 60 127.0.0.2 127.0.0.8 127.0.0.9 127.0.0.1
if ip -6 address show lo | grep -q ::1; then
    serve udp ::1 53 "$(reply 0)"
    resolve '0 ' 60 ::1
fi
chmod 600 $work/resolv.conf
forbidden() { compare "13 can't read .*" setpriv --reuid 65534 perl -e "$(<mail/resolver.pl)" $work/resolv.conf 1 example.org; }
forbidden

# ---- Postfix's tables

run() { # WANTED SCRIPT LINE_OF_MAIN_CF…
    printf '%s\n' myhostname=mx.baton.test mydestination= compatibility_level=3.6 "queue_directory=$work" "${@:3}" >$work/main.cf
    echo "smtp inet n - ${CHROOT:-y} - - smtpd" >$work/master.cf
    touch -d '1 minute ago' $work/*.cf # Postfix waits until a new file has cooled down.
    compare "$1" env postfix_config=$work dovecot_config= \
        sh -c "$(cat linux/limit.sh remote/find_owner.sh mail/common.sh "mail/$2.sh")" sh anna@baton.test
}
serve tcp 127.0.0.1 7001 '/ (baton.test|(anna|bert)\@baton.test)$/ ? "200 yes\n" : "500 no\n"'
serve tcp 127.0.0.1 7002 '"400 password=secret\n"'
served=(virtual_mailbox_domains=tcp:127.0.0.1:7001 virtual_mailbox_maps=proxy:tcp:127.0.0.1:7001)

run '0 ' lookups
run '0 ' lookups "${served[@]}" transport_maps=hash:/missing
run '5 tcp:127.0.0.1:7002.local 7002' lookups "${served[@]}" transport_maps=tcp:127.0.0.1:7002
run '5 tcp:127.0.0.1:7003.local 7003' lookups virtual_alias_maps=tcp:127.0.0.1:7003
run '5 tcp:192.0.2.1:7003' lookups virtual_alias_maps=tcp:192.0.2.1:7003
run "5 socketmap:unix:$work/gone:users.local $work/gone.*" lookups "virtual_alias_maps=socketmap:unix:$work/gone:users"
run '1 ' lookups virtual_alias_maps=memcache:/missing.cf
run '3 .*invalid.*' lookups 'no setting'

run '0 ' resolv_conf
mkdir $work/etc && touch $work/etc/resolv.conf
run "0 $work/etc/resolv.conf" resolv_conf
CHROOT=n run '0 ' resolv_conf

run '0 ' recipient "${served[@]}"
mkdir -p $work/boxes/baton.test/{gone,bert}
run '0 recipient bert@baton.test' recipient "${served[@]}" "virtual_mailbox_base=$work/boxes"
log() { echo "Jan  5 10:00:00 mx postfix/lmtp[7]: 4F: to=<$1>, relay=$2, delay=0.1, dsn=2.0.0, status=$3 (Saved)"; }
{
    for _ in 1 2 3; do
        log gone@baton.test virtual sent && log bert@baton.test virtual deferred && log bert@baton.test 'mx[192.0.2.1]:25' sent
    done
    log anna+shop@baton.test 'mx[private/dovecot-lmtp]' sent
} >/var/log/mail.log
run '0 recipient anna@baton.test' recipient "${served[@]}" "virtual_mailbox_base=$work/boxes"
run '0 recipient carl@other.test' recipient virtual_mailbox_domains=other.test 'virtual_mailbox_maps=inline:{carl@other.test=carl/}'

echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
