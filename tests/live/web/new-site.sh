#!/bin/bash
# `baton new` probes a site behind nginx as its clients ask for it. A probe that no longer fits only warns, and an
# application that hangs behind a redirect is noticed. Also tests the group's policy file, and the plan's warnings.
# shellcheck disable=SC2016  # for nginx and the servers
# shellcheck source=tests/live/web/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
web_up

write_both /etc/systemd/system/app.service <<<$'[Service]\nExecStart=python3 -m http.server -b 127.0.0.1 -d /srv 9000'
on_both 'systemctl daemon-reload; cd /etc/nginx; mkdir -p /srv/login'
on server01 'cd /etc/nginx; openssl req -x509 -days 90 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes \
    -subj /CN=shop.test -keyout key -out crt 2>/dev/null; systemctl start app'
for file in key crt; do on server01 "cat /etc/nginx/$file" | lab_write server02 /etc/nginx/$file; done

APP='location / { proxy_pass http://127.0.0.1:9000; }'
TLS='listen 443 ssl; ssl_certificate crt; ssl_certificate_key key;'
WELCOME='server { listen 80 default_server; server_name _; return 200 welcome; }'
TO_HTTPS='return 301 https://$host$request_uri;'
# serve CONFIGURATION: the old workers have ended when this returns.
serve() {
    write_both /etc/nginx/sites-available/default <<<"$1" && on server01 'old=$(pgrep -f "^nginx: worker" | head -n 1)
        systemctl reload-or-restart nginx; [ -z "$old" ] || timeout 10 tail -s 0.05 --pid "$old" -f /dev/null'
}
proposes() { serve "$2" && plans "port=\"80\" page=\"$1\"/>" --unit nginx; } # PAGE CONFIGURATION

check "a site is probed by its name" proposes http://shop.test/ "$WELCOME server { server_name shop.test; $APP }"
check "... also if only HTTPS has it" proposes https://shop.test/ "$WELCOME server { $TLS server_name shop.test; $APP }"
check "... at the end of its redirects" proposes https://www.shop.test/ \
    "server { server_name shop.test; return 301 https://www.shop.test/login; } server { $TLS $APP }"
check "a redirect reveals the name" proposes https://shop.test/ \
    "server { return 301 https://shop.test/; } server { $TLS $APP }"
check "a redirect to another site is not followed" proposes http://shop.test/ \
    "server { server_name shop.test; return 302 https://login.test/; } server { $TLS return 500; }"
check "... and the plan says so" has_said 'http://shop.test/ only redirects'
serve "server { listen $LAB_FLOATING:80; server_name shop.test; $APP } $WELCOME"
check "a site on the floating address is probed there" plans 'port="80" listen="floating"' --unit nginx

check "a site without a name has the page /" proposes / "server { $APP }"
check "without a share, there is no automatic failback" has_said '<set name="failback" value="false"/>'
check "... and the plan says why" has_said 'switch the automatic failback off: it would'
check "with a share there is" plans 'RESTART nginx.service once on server01' --unit nginx --share "$LAB_SHARE"
check "... and no file is guessed" not grep -E 'name="(failback|same_files)"' "$LAB_DIR/said"
check "without the observation, the plan has no restart" plans 'not fail back until a drill' --unit nginx --no-observe
check "... in any line" not has_said RESTART

warns() { plans 'the alarms would go through the guarded service' --unit nginx "$@"; }
on server03 "echo $(lab_address server02) relay.test >>/etc/hosts"
check "mail through the floating address is warned of" warns --notify ops@baton.test --mail-server "$LAB_FLOATING:25"
check "... and through a server's name" warns --notify ops@baton.test --mail-server smtps://relay.test
check "... and a webhook on the site" warns --notify https://shop.test/secret --page http://shop.test/
check "... whose URL is not shown" not has_said /secret
check "another mail server is not" not warns --notify ops@baton.test --mail-server "$MAIL_SERVER"
check "a dry run writes no policy" on server03 'test ! -e /etc/baton/shop.lua'

on server03 'echo "-- mine" >/etc/baton/shop.lua'
guard=(--unit nginx --with app --no-observe --notify ops@baton.test --mail-server "$MAIL_SERVER")
require "the site is guarded" new "${guard[@]}"
check "... with a policy of its own" on server03 'grep "extends = \"default\"" /etc/baton/shop-2.lua'
check "... beside an existing file" on server03 'grep -x -e "-- mine" /etc/baton/shop.lua'
check "a second run changes nothing" new "${guard[@]}"

pid=$(on server01 'cat /run/nginx.pid')
shop() { get --resolve "shop.test:443:$LAB_FLOATING" https://shop.test/; }
serve "server { $TLS server_name shop.test; $APP } server { if (\$host = shop.test) { $TO_HTTPS } return 404; }"
check "a 404 on / warns" wait_for has_problem 'no longer fits the site, and may miss its failure: HTTP status 404'
check "... for longer than a 503 is tolerated" wait_for \
    lab_status '.nodes[0].probes[] | select(.name == "web_page") | .misfit and .run > 22'
check "... and nginx is left alone" on server01 "kill -0 $pid"
check "a move succeeds" lab_baton failover --wait
check "... and so does the move back" lab_baton failback --wait
check "no mail speaks of an outage" not grep -E '^Subject:.*(DOWN|resolved)' -r "$MAILBOX"

serve "server { $TLS $APP } server { return 301 https://shop.test/; }"
check "a redirect to an unknown name warns" wait_for has_problem 'only redirects to https://shop.test/'
serve "server { $TO_HTTPS }"
check "so does one to a port that is served elsewhere" wait_for has_problem 'refused from https://'
serve "server { $TLS location = / { return 302 /login/; } $APP } server { $TO_HTTPS }"
check "a redirect within the site fits" wait_for is_ok

set_page() { on server03 "sed -i 's,page=\"[^\"]*\",page=\"$1\",' /etc/baton/baton.xml" && lab_baton reload; }
require "the user names a page" set_page /health
check "the status says that it gets only a redirect" wait_for lab_headline_has 'runs on.*gets only a redirect'
require "the page / is back" set_page /
check "... and fits" wait_for lab_status '.nodes[0].probes[] | select(.name == "web_page") | .detail | test("200 from https")'

on server01 'systemctl kill -s STOP app'
check "a hang behind the redirects is noticed" wait_for has_problem 'connected, but no complete answer'
on server01 'systemctl kill -s CONT app'
check "the site is served again" wait_for shop
wait_for lab_status '.move == null and any(.nodes[]; .state == "Active")'
check "the group is removed" lab_baton remove shop --yes
check "... with its unedited policy" on server03 'test ! -e /etc/baton/shop-2.lua && test -e /etc/baton/shop.lua'
