#!/bin/bash
# Redis keeps its data on its server. Baton moves it only by force, until the data is on the share.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up redis

observe() { lab_baton drill "$LAB_GROUP" --observe --wait; }
has_problem() { lab_status "any(.problems[]; .code == \"$1\")"; }
has_stayed() { ! lab_log_has 'server02 is granted'; }
keep_data_locally() { echo 'dir /var/lib/redis' | lab_on "$1" tee -a /etc/redis/redis.conf >/dev/null; }
link_to_share() { lab_on "$1" sh -c "mv /var/lib/redis /var/lib/redis.old && ln -s $LAB_SHARE/redis /var/lib/redis"; }
add_environment_file() {
    printf '[Service]\nEnvironmentFile=/etc/default/shop\nEnvironmentFile=-/etc/default/missing\n' |
        lab_write "$1" /etc/systemd/system/redis-server.service.d/settings.conf &&
        lab_on "$1" sh -c 'echo DIR=/shared >/etc/default/shop && systemctl daemon-reload'
}

require "Redis gets its default directory" lab_each keep_data_locally
lab_serve_on server01 >/dev/null || lab_broken "Redis does not start"
lab_configure every=0.3 timeout=3 share_every=1 fence=hook failback_after=1 || lab_broken "no configuration is written"
lab_start_batond || lab_broken "batond does not start"
require "Baton adopts the service" wait_for lab_is_active server01
check "the status says that it is unobserved" wait_for has_problem unobserved
check "the observation fails" not observe
check "... and names the directory" output_has /var/lib/redis
check "the finding is a warning" has_problem local-data
check "an operator's move is refused" not lab_baton failover --wait
check "... with how to force it" output_has -- '--to server02 --force'

lab_stop_batond
lab_power_off server01
require "batond starts while the server is off" lab_start_batond
check "the alarm says why nothing moves" wait_for lab_headline_has 'DOWN.*/var/lib/redis'
check "... and how to force it" lab_status 'any(.problems[]; .severity == "critical" and (.advice | contains("--force")))'
lab_boot server01
check "the service returns to its data" wait_for lab_is_active server01
check "... and was never on the standby" has_stayed

require "the group stops" lab_baton stop
require "the data moves to the share" lab_on server01 cp -a /var/lib/redis/. "$LAB_SHARE/redis"
require "... for one server" link_to_share server01
require "the group starts" lab_baton start
check "the standby's own directory is a finding" wait_for lab_status '.data.finding // "" | test("/var/lib/redis leads to .* not on server02")'
lab_power_off server01
check "... so a dead server is an alarm" wait_for lab_headline_has 'DOWN.*/var/lib/redis'
lab_boot server01
check "... until it returns" wait_for lab_is_active server01
check "... and nothing has moved" has_stayed
lab_write server02 /etc/systemd/system/var-lib-redis.mount <<<"[Mount]"$'\n'"What=$LAB_SHARE/redis"$'\nWhere=/var/lib/redis\nOptions=bind'
lab_write server02 /etc/systemd/system/redis-server.service.d/data.conf <<<$'[Unit]\nRequiresMountsFor=/var/lib/redis'
lab_on server02 systemctl daemon-reload
check "a mount that the unit requires would do" grep '^same-links server02 .*as on server01' <(lab_preflight)
lab_on server02 sh -c 'cd /etc/systemd/system && rm var-lib-redis.mount redis-server.service.d/data.conf && systemctl daemon-reload'
require "the standby gets the link too" link_to_share server02
check "the finding ends by itself" wait_for lab_all_well server01
check "the service counts as unobserved again" wait_for has_problem unobserved
require "the unit gets a file of settings" lab_each add_environment_file
lab_on server02 sh -c 'echo DIR=/elsewhere >/etc/default/shop'
check "the observation fails while that file differs" not observe
check "... and names it" output_has /etc/default/shop
lab_on server02 sh -c 'echo DIR=/shared >/etc/default/shop'
check "the observation passes" observe
check "... and has moved nothing" has_stayed
lab_power_off server01
check "the service fails over" wait_for lab_is_active server02
lab_boot server01
check "... and back" wait_for lab_is_active server01
