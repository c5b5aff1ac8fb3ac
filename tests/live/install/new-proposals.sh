#!/bin/bash
# Tests what `baton new` finds and proposes: units, companions, ports, greetings, a page and the mail policy. Then it
# guards a web server with its backend, and the page must reveal a fault that leaves both running.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" nginx postfix dovecot redis-server
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load manual
lab_load services/mail
lab_machines

install_units() { # SERVER
    lab_write "$1" /opt/listen 755 <<'END'
#!/usr/bin/python3
import contextlib, os, socket, sys
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("", int(sys.argv[2])))
server = socket.create_server((sys.argv[1], int(sys.argv[2])))
while True:
    with server.accept()[0] as client, contextlib.suppress(OSError):
        if sys.argv[1] == "0.0.0.0":
            client.send(b"220 hello\r\n")
        else:
            client.recv(4096)
            client.send(b"HTTP/1.0 %d X\r\n\r\n" % (503 if os.path.exists("/run/backend/broken") else 200))
END
    lab_write "$1" /etc/nginx/sites-enabled/default <<<'server { listen 8123; location / { proxy_pass http://127.0.0.1:9000; } }'
    # A restart of nginx does not cure its backend, so the failover follows this timeout.
    printf '[Service]\nTimeoutStartSec=8\n' | lab_write "$1" /etc/systemd/system/nginx.service.d/quick.conf
    lab_on "$1" sh -ec 'mkdir -p /var/log/nginx; cd /etc/systemd/system
        printf "[Service]\nExecStart=/opt/listen 127.0.0.1 9000\nRuntimeDirectory=backend\n" >backend.service
        printf "[Service]\nExecStart=/opt/listen 0.0.0.0 2121\n" >greeter.service
        printf "[Service]\nExecStart=/bin/true\nRemainAfterExit=yes\n" >hollow.service
        printf "[Unit]\nWants=db@2201.service db@2202.service\n" | cat hollow.service - >db.service
        printf "[Unit]\nPartOf=db.service\n[Service]\nExecStart=/opt/listen 0.0.0.0 %%i\n" >db@.service
        printf "[Service]\nType=oneshot\nExecStart=date\n" >invoices.service
        printf "[Timer]\nOnCalendar=monthly\nUnit=invoices.service\n" >monthly.timer
        printf "[Service]\nExecStart=date\n" >report.service
        printf "[Timer]\nOnCalendar=monthly\n" >report.timer
        systemctl daemon-reload; systemctl start backend greeter' && service_install "$1"
}
lab_each install_units && service_start server01 && lab_start_client && lab_install_baton server03 &&
    lab_write server03 /root/.ssh/id_ed25519 600 <"$LAB_DIR/controller/id" || lab_broken "can't install the servers"

keys=$(cat "$LAB_DIR"/server0[12]/ssh_host_ed25519_key.pub | ssh-keygen -lf - | cut -d' ' -f2 | paste -sd,)
new() {
    lab_baton new --servers "$(lab_address server01),$(lab_address server02)" --user root --host-keys "$keys" \
        --address "$LAB_FLOATING" --yes "$@" </dev/null 2>&1 | tee "$LAB_DIR/said"
}
has_said() { tr -s ' \n' ' ' <"$LAB_DIR/said" | grep -F -- "$1" || ! cat "$LAB_DIR/said"; }
plans() { # WORDS OPTION…
    new --dry-run "${@:2}" >/dev/null
    has_said "$1"
}
refuses_mail() { # OPTION…
    new "$@" >/dev/null
    has_said 'the mailboxes are not shared: on server01' && has_said 'with --share' && has_said 'Nothing was changed'
}
list_services() { lab_on server01 postconf -M && lab_on server02 postconf -M; }
mail=(--unit postfix --share "$LAB_SHARE")
is_served() { lab_on client python3 -c "import urllib.request as u; u.urlopen('http://$LAB_FLOATING:8123', timeout=2)"; }

check "Postfix's instance is suggested" plans 'Services found: postfix@-.service, dovecot.service'
check "mail gets the mail policy" plans 'mail.lua"><set name="standby" value="hot"/>' "${mail[@]}"
check "... by a file that extends it" has_said 'it extends the shipped policy postfix-floating-ip'
check "... cold, with a unit that may not run twice" plans 'value="cold"' "${mail[@]}" --unit redis-server
check "... whose port is found while it is stopped" has_said '<unit name="redis-server.service" port="6379"/>'
check "... or only its ports" plans '<unit name="dovecot.service" port="143"/> <unit name="postfix@-.service" port="25"/>' \
    "${mail[@]}" --mail-policy none

for options in '--mail-policy hot' '--mail-policy cold' '--mail-policy none' '--shape proxy' '--share /var/tmp' '--with none'; do
    # shellcheck disable=SC2086  # two words
    check "mailboxes that are not shared are refused: $options" refuses_mail --unit postfix --take-over $options
done
lab_each lab_on postconf -e mydestination=
check "a relay needs no share" plans 'Baton will:' --unit postfix --with none
lab_each lab_on postconf -e mydestination=baton.test

check "the plan leaves a soft_bounce that is set" not plans 'soft_bounce' "${mail[@]}"
lab_on server02 postconf -PX local/unix/soft_bounce
check "... and sets a missing one" plans "set soft_bounce in Postfix's master.cf on server02:" "${mail[@]}"
lab_on server01 postconf -P local/unix/soft_bounce=no
before=$(list_services)
lab_on server02 mount -t tmpfs other "$LAB_SHARE"
new "${mail[@]}" --take-over >/dev/null
check "a set-up fails" has_said 'All changes were undone'
check "... after it has set soft_bounce" lab_on server02 sh -c 'journalctl | grep "postfix.*reload"'
check "... which is as before" still_prints "$before" list_services
lab_on server02 umount "$LAB_SHARE"

lab_each lab_on systemd-run -q --unit=signer -p Type=forking python3 -c "import os, signal, socket as s
u = s.create_server('/var/spool/postfix/private/signer.sock', family=s.AF_UNIX); os.fork() or signal.pause()"
lab_each lab_on postconf -e 'smtpd_milters=inet:127.0.0.1:9000 unix:private/signer.sock'
check "a hot pair gets its milter" plans '<require unit="backend.service" port="9000" listen="local"' "${mail[@]}"
check "... also one in Postfix's chroot" has_said '<require unit="signer.service"/>'
check "... and the plan names what stays behind" has_said 'also listen: greeter.service'
lab_each lab_on sh -c 'postconf -X smtpd_milters; systemctl stop signer'
check "a hollow unit without instances is refused" plans 'only starts other units' --unit hollow
check "a second --unit adds a unit" plans '<unit name="greeter.service" port="2121" expect="220"/> <unit name="backend.service"/>' \
    --unit greeter --unit backend
check "... and the plan names its limits" has_said 'a hang that leaves no client waiting'
check "a port on the loopback is probed on its server" plans \
    '<unit name="backend.service" port="9000" listen="local" expect="HTTP/"/>' --unit greeter --unit backend --port 9000
lab_each lab_on systemd-run -q --unit=store /opt/listen 127.0.0.1 6379
check "... and is proposed if Baton knows its protocol" plans 'port="6379" listen="local"/>' --unit store
lab_each lab_on systemctl stop store
check "a companion can be declined" plans '/24"/> <unit name="postfix@-.service"' "${mail[@]}" --with none
check "a unit on a configured TCP port belongs to the service" plans '/24"/> <unit name="backend.service" port="9000"' --unit nginx
check "... and the table says why" has_said 'nginx.service uses it at 9000'
check "a job is suggested by its timer" plans 'monthly.timer'
check "... and only so" not has_said 'invoices.service'
check "a job is refused" plans 'Guard its timer instead: --unit monthly.timer' --unit invoices
check "... also without Type=oneshot" plans 'instead: --unit report.timer' --unit report
check "an umbrella over several idle instances is refused" plans 'guard: db@2201.service, db@2202.service' --unit db
lab_on server01 systemctl start db@2202
check "the instance that serves is chosen" plans '<unit name="db@2202.service" port="2202"' --unit db

# A user poses as greeter.service on the port of nginx's backend: by the name of a control group, a process and a socket.
lab_write server01 /opt/pose 755 <<'END'
#!/usr/bin/python3
import os, pathlib, signal, socket, sys
pathlib.Path("/proc/self/comm").write_text(f"pid={sys.argv[1]},")
tcp = socket.create_server(("127.0.0.2", 9000))
unix = socket.create_server(f"/tmp/a\ntcp LISTEN 0 0 *:9000 pid={sys.argv[1]},", family=socket.AF_UNIX)
if os.fork() == 0:
    signal.pause()
END
# shellcheck disable=SC2016  # for the server's shell
require "a user forges listeners" lab_on server01 sh -ec '
    systemd-run --scope --unit poser sh -ec "$0" "$(systemctl show --value -p MainPID greeter)" >/dev/null 2>&1' '
    for group in $(find /sys/fs/cgroup -name poser.scope); do
        mkdir "$group/greeter.service"
        echo $$ >"$group/greeter.service/cgroup.procs"
    done
    exec setpriv --reuid nobody /opt/pose "$0"'
check "... which add no unit" not plans '<unit name="greeter.service"' --unit nginx
lab_on server01 systemctl stop poser.scope

# The name of this second backend is a part of the first one's.
lab_write server02 /etc/nginx/second <<<'unix:/run/end.sock'
for server in server01 server02; do
    lab_write $server /etc/systemd/system/end.service <<'END'
[Service]
Type=forking
ExecStart=python3 -c "import os, signal, socket as s; u = s.create_server('/run/end.sock', family=s.AF_UNIX); os.fork() or signal.pause()"
END
done
lab_on server02 systemctl start end
check "a backend on a Unix socket is proposed" plans 'end.service seems to belong to the service (nginx.service uses it at /run/end.sock' --unit nginx
check "... and needs --with, because only one server has set it up" plans '/24"/> <unit name="end.service"/>' --unit nginx --with end
lab_on server02 systemctl stop end

lab_on server01 sh -c 'systemctl start nginx; touch /run/backend/broken'
check "a page that fails is not proposed" plans '503 on every page of nginx.service' --unit nginx
check "... and is refused" plans 'the page http://shop.test:8123/ fails' --unit nginx --page http://shop.test:8123/
lab_on server01 rm /run/backend/broken
lab_on server02 rm -r /etc/nginx/second
new --unit nginx --with backend --take-over --no-observe >/dev/null
require "a web server is guarded" has_said 'nginx is ready for a failover'
check "... with its backend and a page" has_said 'port="9000" listen="local" expect="HTTP/"/> <unit name="nginx.service" port="8123" page="/"/>'
check "... the standby's backend is stopped" not lab_on server02 systemctl is-active backend
lab_on server01 touch /run/backend/broken
check "a 503 on every page is an alarm" wait_for eval 'lab_baton status | grep -w 503'
check "... and moves nothing" not wait_for 15 not lab_on server01 sh -c 'systemctl is-active nginx && systemctl is-active backend'
lab_on server01 rm /run/backend/broken
check "the page works again" wait_for is_served
