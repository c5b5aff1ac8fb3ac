#!/bin/bash
# second-month.sh BUILD [tree]: the life of two groups at default settings, from the packages to their removal. Prints
# the commands and mails of each task. With `tree`, it installs the build instead, which saves making the packages.
# shellcheck disable=SC2016,SC2034,SC2317  # scripts for the servers; variables and functions for the lab
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
[ -n "${LAB_DIR:-}${2:-}" ] || "$LAB_HERE/debian" "$1" || exit 1
lab_enter systemd "$@"
lab_load manual
lab_load messages
lab_load services/redis
from=${2:-packages} LAB_GROUP=redis LAB_SERVERS+=(server04 server05) XML=/etc/baton/baton.xml
[ "$from" = tree ] || LAB_IMAGE=$LAB_BUILD/lab/debian

on() { lab_on "$1" sh -ec "export DEBIAN_FRONTEND=noninteractive; $2" </dev/null; }
said() { grep -E -- "$1" "$LAB_DIR/said" || { cat "$LAB_DIR/said" && false; }; }
status_has() { lab_baton status "$1" --details | tee /dev/stderr | grep -Eq -- "$2"; }
both_have() { status_has redis "$1" && status_has web "$1"; }
daemon_pid() { on server03 'systemctl show -p MainPID batond'; }
is_clean() { on "$1" '! { ls -d /run/baton* /var/lib/baton-f* /usr/local/sbin/baton-node
    find /etc/systemd/system /run/systemd/system; cat ~/.ssh/authorized_keys
    systemctl list-units "baton-*"; } 2>/dev/null | grep baton'; }

commands=0 counted=0
baton() { # The administrator types a command.
    local status=0
    commands=$((commands + 1))
    lab_baton "$@" >"$LAB_DIR/said" 2>&1 <<<wonderland || status=$?
    { echo "\$ baton $*" && cat "$LAB_DIR/said"; } | tee -a "$LAB_DIR/transcript"
    return $status
}
with_login() { baton "$@" --user alice --password-file /dev/stdin --yes --host-keys "$(fingerprints)"; }
fingerprints() { for host in server0{1,2,4,5}; do
    ssh-keygen -lf "$(lab_disk $host)/etc/ssh/ssh_host_ed25519_key"; done | cut -d ' ' -f 2 | paste -sd,; }
count() { # TASK
    check "$1: no further mail" test "$(messages_count mail)" = "$MAILS_READ"
    printf '%-40s %d commands, %d mails\n' "$1" $commands $((MAILS_READ - counted))
    commands=0 counted=$MAILS_READ
}

install_services() {
    [ "$from" = tree ] || on "$1" 'apt-get install -qy redis-server; systemctl disable --now redis-server' || return
    printf '%s\n' '[Service]' 'ExecStart=/usr/bin/python3 -m http.server -d /opt 8000' '[Install]' WantedBy=multi-user.target |
        lab_write "$1" /etc/systemd/system/web.service
    printf '[Service]\nReadWritePaths=%s/redis\n' "$LAB_SHARE" | lab_write "$1" /etc/systemd/system/redis-server.service.d/shared.conf
    on "$1" "install -d -o redis -g redis -m 750 $LAB_SHARE/redis /var/log/redis; systemctl daemon-reload; systemctl -q enable web
        printf '%s\n' 'bind * -::*' 'requirepass CHANGE-ME' 'dir $LAB_SHARE/redis' 'appendonly yes' 'appendfsync always' >>/etc/redis/redis.conf" &&
        redis_set_name "$1" && manual_add_user "$1" alice wonderland sudo
}
install_baton() {
    [ "$from" = packages ] || { lab_install_baton server03 && return; }
    install -D -m 644 -t "$(lab_disk server03)/opt/packages" "$LAB_BUILD"/lab/packages/*.deb &&
        on server03 'apt-get install -qy /opt/packages/baton*.deb'
}
lab_machines
messages_listen
require "the services are installed" lab_parallel "$(echo server0{1,2,4,5})" install_services
require "Baton is installed" install_baton
lab_start_client && : >"$LAB_DIR/server03/runs-batond"

# ---- The first day ----
require "the first group" lab_ask with_login new redis --servers "$(lab_address server01),$(lab_address server02)" --unit redis-server \
    --address "$LAB_FLOATING" --share "$LAB_SHARE" --notify ops@example.com --mail-server "$MAIL_SERVER"
check "a test mail arrives" messages_expect 'Subject: .*TEST'
count "set up a group, with mail"
pid=$(daemon_pid)
check "another group's address is not proposed" not eval "lab_baton new --unit web 2>&1 </dev/null | grep -F $LAB_FLOATING"
require "the second group needs no login" baton new web --unit web --port 8000 --address "$LAB_NET.101" --no-observe --yes
check "there is one key" on server01 '[ "$(grep -c baton ~/.ssh/authorized_keys)" = 1 ]'
count "set up a second group"
on server03 "sed -i 's,<node name=\"server02\".*>,<!-- rack <2> -->\n&,; s,<log ,<notify webhook=\"$WEBHOOK\" tls=\"no\"/>&,' $XML"
require "a webhook is added" baton reload
count "add a webhook (and one edit)"

# ---- A true status ----
check "the missing fence is mentioned" status_has redis 'no fence: a dead server needs a person'
uid=$(on server02 'id -u redis')
on server02 'usermod -u 871 redis' && lab_baton preflight redis >/dev/null
check "another UID is found" lab_headline_has 'may fail.*user redis has ID .* but ID 871'
on server02 "usermod -u $uid redis; sed -i s/8000/8001/ /etc/systemd/system/web.service" && lab_baton preflight >/dev/null
check "its repair shows at once" lab_headline_has 'server02 is ready'
check "another unit file is found" status_has web 'may fail.*web.service differ'
check "a lasting risk is reported" messages_expect 'at risk.*server02'
on server02 'sed -i s/8001/8000/ /etc/systemd/system/web.service; systemctl daemon-reload'
check "it clears by itself" messages_expect 'resolved: the warning'
count "a standby differs, and is repaired"

# ---- Planned work ----
check "a server's name suggests --to" eval 'lab_baton failover server02 2>&1 | grep -e "--to server02"'
require "maintenance" baton maintenance server01 --until 2h --reason "new disks"
check "it covers both groups" wait_for both_have 'runs on server02. server01 is in maintenance'
check "one mail says that it was planned" messages_expect 'redis, web are up: planned'
lab_reboot server01
require "it ends" baton maintenance server01 --end
check "the failback is announced" wait_for status_has redis 'failback to server01 is due in .* at '
count "maintenance, with a reboot"
require "a restart" baton restart redis
check "the service stays on its server" said 'runs on server02'
check "one mail" messages_expect 'planned work: restart'
count "restart a service"
pid_of_redis=$(on server02 'systemctl show -p MainPID redis-server')
on server02 'rm /etc/ssh/ssh_host_*; ssh-keygen -q -t ed25519 -N "" -f /etc/ssh/ssh_host_ed25519_key; systemctl reload ssh'
check "the active server's new host key is accepted" with_login replace server02
check "the service keeps running" still_prints "$pid_of_redis" on server02 'systemctl show -p MainPID redis-server'
count "accept a new host key"

# ---- An incident, while mail does not work ----
: >"$MAILBOX/closed"
began=$EPOCHREALTIME
lab_power_off server02
require "Baton asks for a person" wait_for both_have 'Is server02 off'
require "the webhook says so" wait_for grep -q 'ACTION NEEDED' -r "$MAILBOX"
for group in redis web; do require "$group fails over" baton confirm-stopped $group server02 --reason off; done
require "server01 serves" lab_await_write
outage=$(($(lab_outage "$began") / 1000))
rm "$MAILBOX/closed"
check "the first mail comes late" messages_expect 'a failure on server02'
output_has 'ACTION NEEDED' >/dev/null || check "one mail asks for the person" messages_expect 'ACTION NEEDED.*confirm-stopped'
check "the last has cause, actions and the outage of $outage s" messages_expect \
    "still needs repair.*redis runs on server01[^%]*Cause: .*failover to server01 done.*Outage: about ($(seq -s '|' $((outage - 1)) $((outage + 3)))) s"
count "a server of two groups dies, no fence"

# ---- Servers come and go ----
require "the dead server is replaced" with_login replace server02 "$(lab_address server04)"
check "what was not reached is named" said 'could not reach or clean server02'
check "the new one is ready" wait_for both_have 'server04 is ready'
count "replace a dead server"
before=$(on server03 'cksum /etc/baton/*.*')
on server05 'usermod -u 871 redis'
check "a server with another UID is refused" not with_login add "$(lab_address server05)"
check "that changes nothing" eval '[ "$before" = "$(on server03 "cksum /etc/baton/*.*")" ] && is_clean server05 &&
    on server05 "systemctl is-enabled web"'
on server05 "usermod -u $uid redis" && commands=0 began=$EPOCHREALTIME
require "a third server is added" with_login add "$(lab_address server05)"
check "it is ready" wait_for both_have 'server04 and server05 are ready'
count "add a server"
on server05 'rm -r /etc/ssh/ssh_host_* ~/.ssh /var/lib/baton-f*; ssh-keygen -q -t ed25519 -N "" -f /etc/ssh/ssh_host_ed25519_key'
lab_reboot server05
check "a changed host key is named" messages_expect "host key of server05 has changed.*baton replace server05.*can't take over"
require "the new installation is accepted" with_login replace server05
check "the risk ends" messages_expect 'resolved.*server04 and server05 are ready'
check "clients noticed none of this" lab_untouched_since "$began"
report_time "$(lab_outage "$began")" 2000 "the longest gap while the configuration changes"
count "a standby is reinstalled"
require "the active server is removed" baton remove server01 --yes
check "nothing is left there" is_clean server01
check "one mail for the moves" messages_expect 'planned work.*baton remove server01'
check "batond was never restarted" still_prints "$pid" daemon_pid
check "the comments are kept" on server03 "[ \$(grep -c 'rack <2>' $XML) = 2 ]"
count "remove the active server"

# ---- An upgrade, a stop, and a lost controller ----
on server03 'sed -i "0,/^[^#]/s,^[^#],: >/run/corrected\n&," $(find /usr -path "*/baton/lua/scripts/systemd/stop.sh")
    systemctl restart batond'
require "batond is back" wait_for lab_all_well server04
require "a stop" baton stop redis --reason "new storage"
check "it has used the upgraded script" on server04 '[ -e /run/corrected ]'
check "one mail" messages_expect 'planned work: stop'
check "a pause does not end the stop" not lab_baton pause redis
on server03 'systemctl restart batond'
check "it stays stopped" eval 'wait_for lab_is_in_state server04 Standby && lab_headline_has "^redis is stopped" && not lab_served'
require "a start" baton start redis
count "stop and start a service"

began=$EPOCHREALTIME
require "the backup" manual_type server03 baton-servers.7 backup
on server03 'systemctl stop batond; rm -r /etc/baton/* /var/lib/baton/*'
require "the controller is rebuilt" manual_type server03 baton-servers.7 restore
commands=$(manual_example baton-servers.7 guide restore | wc -l)
for group in redis web; do
    check "it guards $group again" wait_for on server03 "baton status $group | grep -E 'runs on server04. server05 is (ready|healthy)'"
done
count "rebuild the controller"

# ---- The end ----
require "a group is stopped and removed" eval 'baton stop web && baton remove web --yes'
check "its address is gone, the key is not" on server04 "! ip address | grep $LAB_NET.101 && grep baton ~/.ssh/authorized_keys"
check "one mail" messages_expect 'web is no longer monitored: planned'
count "remove a group and its service"
check "the webhook got all but the test" wait_for eval '[ "$(messages_count post)" = $((MAILS_READ - 1)) ]'
require "the last group is removed" baton remove redis --yes
check "the service's fate is stated" said 'KEEPS RUNNING on server04'
check "one mail" messages_expect 'redis is no longer monitored: planned'
rm "$LAB_DIR/server03/runs-batond"
[ "$from" = tree ] || require "Baton is purged" manual_type server03 baton-servers.7 purge
[ "$from" = tree ] || check "nothing is left on the controller" on server03 '! ls -d /etc/baton /var/lib/baton* 2>/dev/null | grep .'
commands=$((commands + 1))
check "nothing is left on the servers" lab_parallel "server04 server05" is_clean
check "the service never noticed" lab_untouched_since "$began" "$LAB_NET.101"
report_time "$(lab_outage "$began")" 2000 "the longest gap while Baton is removed"
count "uninstall"
