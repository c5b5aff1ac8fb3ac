#!/bin/bash
# Tests which listeners linux/unit_links.sh finds in a unit's configuration and connections. Each listener is a real
# socket. Only the units are made up: a socket's unit is named after its port or file.
# shellcheck disable=SC2016  # variables of Postfix and PHP
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces postfix ip python3
[ -n "${BATON_LINKS_INSIDE:-}" ] ||
    BATON_LINKS_INSIDE=1 exec unshare --net --mount --pid --fork --kill-child --mount-proc "$0" "$@"
scripts=$(cd "$(dirname "$0")/../../../lua/scripts" && cat linux/{limit,sockets,mounts,disk_users}.sh systemd/properties.sh \
    linux/unit_links.sh)
queue=/var/spool/postfix passed=0 failed=0
ip link set lo up && ip address add 192.0.2.1/32 dev lo || exit 2
for directory in /etc/postfix $queue /run /srv; do mount -t tmpfs tmpfs "$directory" || exit 2; done

# listen PLACE…: starts a process for each. Its name is its unit.
listen() {
    python3 -S - "$@" <<'END' || exit 2
import os, signal, socket, sys
for place in sys.argv[1:]:
    unit, _, place = place.rpartition("=")
    if place[0] == "/":
        os.makedirs(os.path.dirname(place), exist_ok=True)
        server = socket.create_server(place, family=socket.AF_UNIX)
    else:
        server = socket.create_server(("", int(place)))
    if (pid := os.fork()) == 0:
        signal.pause()
    print(pid, (unit or "on" + place.replace("/", "-")) + ".service", file=open("/run/units", "a"), flush=True)
    server.close()
END
}
stand_ins='systemctl() { cat /run/properties; }
prefix_units() { awk -F / "FILENAME != \"-\" { split(\$0, word, \" \"); unit[word[1]] = word[2]; next } { print unit[\$3], \$0 }" /run/units -; }'
: >/run/properties

# judge PLACES UNIT DESCRIPTION
judge() {
    local found
    found=$(sh -c "$scripts"$'\n'"$stand_ins"$'\n''list_links "$0"' "$2" |
        awk '$3 !~ /^[0-9]+$/ { print $1 == "uses" ? $4 : $1 }' | LC_ALL=C sort -u | xargs)
    if [ "$found" = "$1" ]; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "$3: found \"$found\", not \"$1\""
    fi
}

# expect_postfix PLACES MAIN_CF [MASTER_CF]
expect_postfix() {
    printf '%s\n' 'compatibility_level = 3.6' 'myhostname = mail.baton.test' "$2" >/etc/postfix/main.cf
    printf '%s\n' "${3:-smtp inet n - y - - smtpd}" >/etc/postfix/master.cf
    touch -d '1 minute ago' /etc/postfix/*.cf # postconf waits while a file is new.
    judge "$1" postfix.service "$2 ${3:-}"
}

# expect PLACES FILE TEXT: for a unit whose command line names /srv/app/main.
expect() {
    rm -rf /srv/*
    mkdir -p "/srv/app/$(dirname "$2")" && echo run >/srv/app/main && printf '%s\n' "$3" >"/srv/app/$2"
    judge "$1" shop.service "$2: $3"
}

listen 24 53 80 143 587 783 2003 8461 8891 8893 10001 10023 10024 10025 10026 11332 12340 12345 \
    mariadb=3306 postgresql@17-main=5432 redis-server=6379 memcached=11211 node-exporter=9100 php-fpm=/run/php/php8.4-fpm.sock \
    $queue/{opendkim/socket,clamav/milter.ctl,private/dovecot-lmtp,private/auth}

# ---- Postfix, with the real postconf ----

for host in 127.0.0.1 '[127.0.0.1]' localhost '[localhost]' '[::1]' '[ipv6:::1]' '[192.0.2.1]' 127.0.0.2; do
    expect_postfix 10024 "content_filter = amavis:$host:10024"
    expect_postfix 8891 "smtpd_milters = inet:$host:8891"
    expect_postfix 10025 "smtpd_proxy_filter = $host:10025"
    expect_postfix 24 "virtual_transport = lmtp:inet:$host"
done
expect_postfix '' $'content_filter = amavis:[192.0.2.9]:10024\nrelayhost = [192.0.2.9]\nmynetworks = [::1]/128 127.0.0.0/8'
expect_postfix '' '# content_filter = amavis:[127.0.0.1]:10024'
expect_postfix 10025 'smtpd_proxy_filter = :10025'
expect_postfix 10025 'smtpd_proxy_filter = 10025'
expect_postfix 10024 $'port = 10024\nfilter = [127.0.0.1]:${port}\ncontent_filter = amavis:$filter'
expect_postfix '11332 8891' $'non_smtpd_milters = { inet:localhost:8891, connect_timeout=10s },\n  {inet:[::1]:11332}'
expect_postfix '10023 12340' 'smtpd_recipient_restrictions = check_policy_service inet:127.0.0.1:10023,
    check_policy_service { inet:localhost:12340, default_action=DUNNO }'
expect_postfix "$queue/opendkim/socket" 'smtpd_milters = local:opendkim/socket'
expect_postfix "$queue/clamav/milter.ctl" 'smtpd_milters = unix:/clamav/milter.ctl'
expect_postfix "$queue/private/dovecot-lmtp" 'mailbox_transport = lmtp:unix:private/dovecot-lmtp'
expect_postfix "$queue/private/auth" 'smtpd_sasl_path = private/auth'
expect_postfix 12345 'smtpd_sasl_path = inet:127.0.0.1:12345'
expect_postfix 2003 'virtual_transport = lmtp:[127.0.0.1]:2003'
expect_postfix 24 'virtual_transport = lmtp:localhost'
expect_postfix 24 'virtual_transport = lmtp:[127.0.0.1]'
expect_postfix 587 'content_filter = scan:[127.0.0.1]:submission'
expect_postfix '10001 8461' $'sender_canonical_maps = tcp:localhost:10001\nsmtp_tls_policy_maps = socketmap:inet:127.0.0.1:8461:postfix'
expect_postfix 10026 '' 'submission inet n - y - - smtpd -o content_filter=amavis:[127.0.0.1]:10026'
expect_postfix '8891 8893' 'dkim = inet:localhost:8891' $'smtp inet n - y - - smtpd\n  -o { smtpd_milters = $dkim, inet:localhost:8893 }'
expect_postfix 783 '' 'scan unix - n n - - pipe user=nobody argv=/usr/bin/spamc -e /usr/sbin/sendmail ${recipient}'
echo '/^/ FILTER amavis:[127.0.0.1]:10026' >/etc/postfix/tag.re
expect_postfix 10026 'smtpd_sender_restrictions = check_sender_access regexp:/etc/postfix/tag.re'
rm /etc/postfix/tag.re
echo 'hosts = 127.0.0.1' >/etc/postfix/users.cf
expect_postfix 3306 'virtual_mailbox_maps = proxy:mysql:/etc/postfix/users.cf'
expect_postfix 5432 'virtual_mailbox_maps = pgsql:/etc/postfix/users.cf'
echo 'hosts = db.example.org' >/etc/postfix/users.cf
expect_postfix '' $'virtual_mailbox_maps = mysql:/etc/postfix/users.cf\nmydestination = localhost'

# ---- Other services ----

echo 'ExecStart={ path=/usr/bin/python3 ; argv[]=/usr/bin/python3 /srv/app/main ; }' >/run/properties
expect 3306 users.conf $'driver = mysql\nconnect = host=127.0.0.1 dbname=mail'
expect 6379 redis.conf 'servers = "127.0.0.1";'
expect '143 3306' config/config.inc.php "\$c = ['db' => 'mysql://web:secret@localhost/web', 'imap' => 'tls://localhost:143'];"
expect 3306 index.php '$db = new mysqli("localhost", "shop", "secret");'
expect 6379 index.php "\$cache->connect('127.0.0.1', 6379);"
expect 11211 lib/cache.php "\$cache->addServer('localhost', 11211);"
expect '5432 6379' .env $'DB_CONNECTION=pgsql\nDB_HOST=127.0.0.1\nREDIS_HOST=127.0.0.1'
expect 12345 settings.yml $'store:\n  host: localhost\n  port: 12345'
expect 12345 app.conf 'server=127.0.0.1#12345'
expect 12345 app.conf 'upstream 192.0.2.1:12345;'
expect /run/php/php8.4-fpm.sock app.conf 'fastcgi_pass unix:/var/run/php/php8.4-fpm.sock;'
ln -s php8.4-fpm.sock /run/php/php-fpm.sock
expect /run/php/php8.4-fpm.sock app.conf 'SetHandler "proxy:unix:/run/php/php-fpm.sock|fcgi://localhost"'
expect wants app.conf 'fastcgi_pass unix:/run/php/missing.sock;'

expect '' app.conf $'# host = 127.0.0.1:3306\nport = 12345 # not localhost:12345'
expect '' app.conf $'driver = mysql\nhost = db.example.org\nport = 3306\nlisten = 127.0.0.1\nallow 127.0.0.1;'
expect '' app.conf $'url = http://example.org/\nhost = localhost'
expect '' app.conf $'nameserver = 127.0.0.1:53\ntargets: [localhost:9100]'
expect '' config.sample.php 'localhost:3306'
expect unread main "$(yes x | head -n 100001)"

mkdir -p /srv/www/public /srv/www/config && echo 'localhost:6379' >/srv/www/config/cache.php
echo 'server { root /srv/www/public; }' >/srv/app/app.conf && mv /srv/app/app.conf /srv/app/main
judge 6379 shop.service "the application beside a web server's root"

echo 'Alias /tool /usr/share/postfix/ui' >/srv/app/main && rm /etc/postfix/*
printf '%s\n' "\$DB['TYPE'] = 'MYSQL';" "\$DB['SERVER'] = 'localhost';" "\$DB['PORT'] = '0';" >/etc/postfix/tool.conf.php
judge 3306 shop.service "a packaged application, whose settings are in /etc"

echo run >/srv/app/main
python3 -S -c 'import os, signal, socket
tcp = socket.create_connection(("127.0.0.1", 12340))
if (pid := os.fork()) == 0:
    signal.pause()
print(pid, "shop.service")' >>/run/units
judge 12340 shop.service "an open connection"
echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
