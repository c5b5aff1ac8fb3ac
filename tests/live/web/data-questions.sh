#!/bin/bash
# What Baton only guesses about data is one warning, which `baton accept` answers. What it knows prevents a failover.
# shellcheck disable=SC2016  # for the servers
# shellcheck source=tests/live/web/common
. "$(dirname "$0")/common"
LAB_SHARE=/srv/shared
lab_enter systemd "$@"
web_up
preflight() { lab_baton preflight >"$LAB_DIR/said"; }
asks() { lab_status "any(.problems[]; .code == \"data-question\" and (.advice | endswith(\"baton accept shop $1\")))"; }
is_barred() { lab_status 'any(.nodes[]; .lacks_data)'; }
is_ready() { lab_status '.ready == ["server02"]'; }

# The service holds a file open in each directory of /etc/site/places, and reads its cache when it starts.
write_both /usr/local/bin/site 755 <<'END'
#!/bin/bash
read -r </var/cache/site/index
for place in $(</etc/site/places); do exec {fd}>"$place/of-a-visitor" && echo x >&$fd; done
exec python3 -m http.server -d /srv/shared 80 3>>/var/cache/site/index
END
printf '%s\n' '[Service]' ExecStart=/usr/local/bin/site CacheDirectory=site | write_both /etc/systemd/system/site.service
echo /var/lib/{sessions,aged,tagged} | write_both /etc/site/places
echo 'd /var/lib/aged - - - 1d' | write_both /etc/tmpfiles.d/site.conf
on_both 'mkdir -p /var/lib/aged /var/lib/tagged /var/lib/uploads /var/cache/site; mkdir -m 1733 /var/lib/sessions
    echo "Signature: 8a477f597d28d172789f06886806bc55" >/var/lib/tagged/CACHEDIR.TAG; echo x >/var/cache/site/index
    systemctl daemon-reload'
on server01 'systemctl start site'
wait_for get "http://$(lab_address server01)/" >/dev/null
require "the service is guarded" new --unit site --port 80 --share /srv/shared
check "the wizard asks about the cache that is read again" has_said 'baton accept shop /var/cache/site'
check "... and about no other temporary place" not grep -E '/var/lib/(sessions|aged|tagged)' "$LAB_DIR/said"
check "the standby is ready" is_ready
check "a message asks" messages_expect 'a question about its data.*/var/cache/site'
require "the question is answered" lab_baton accept shop /var/cache/site
check "... and gone" wait_for is_ok

on server01 'ln -s /srv/shared /shortcut'
on_both 'echo /var/lib/uploads >>/etc/site/places'
on server01 'systemctl restart site'
check "an unused link and one look at an open file fail no check" wait_for preflight
check "the link is a question" wait_for asks /shortcut
check "the file's directory is a question" wait_for asks /var/lib/uploads
check "... without the file's name" not has_problem of-a-visitor
check "the standby is still ready" is_ready
check "a second look at the same file bars the failover" wait_for is_barred
require "that is accepted" lab_baton accept shop /var/lib/uploads
check "... and bars nothing" wait_for is_ready

on_both 'echo "root /shortcut/www" >/etc/site/settings'
check "a link that the service names fails its check" not preflight
check "... and bars the failover" wait_for is_barred
on_both 'rm /etc/site/settings'
check "... until it is unused again" wait_for is_ready
check "a question holds no planned move" lab_baton failover --wait
