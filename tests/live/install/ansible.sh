#!/bin/bash
# Runs the playbook of baton-scripts(7) twice, for the lab's service. Then repeats each command of that page.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load manual
lab_up records
require "Baton is installed" lab_install_baton server03
manual_allow_ssh server03
for server in server01 server02; do
    printf '[Install]\nAlias=ledger.service\n' | lab_write $server /etc/systemd/system/records.service.d/alias.conf
    lab_on $server systemctl daemon-reload
done
lab_serve_on server01
manual_example baton-scripts.7 file baton.yml |
    sed "s/redis-server/records/; s/redis/mail/; s/6379/$SERVICE_PORT/; s,/srv/shared,$LAB_SHARE," |
    lab_write server03 /opt/baton.yml

has_output() { grep -E -- "$1" "$LAB_DIR/answer" || { cat "$LAB_DIR/answer" && false; }; }
playbook_changes() { # COUNT
    lab_on server03 env LC_ALL=C.UTF-8 ansible-playbook -i controller, -c local -e "host_keys=$(manual_host_keys)" \
        -e ansible_python_interpreter=/usr/bin/python3 /opt/baton.yml </dev/null >"$LAB_DIR/answer" 2>&1
    has_output "ok=3 +changed=$1 .*failed=0"
}
describe_site() {
    lab_on server03 sh -c 'cksum /etc/baton/*.*; systemctl show -p InvocationID batond'
    lab_on server01 systemctl show -p InvocationID records
}
has_changed() { # true|false ARGUMENT…
    lab_baton "${@:2}" --json </dev/null >"$LAB_DIR/answer"
    local code=$?
    tail -n 20 "$LAB_DIR/answer"
    [ $code = 0 ] && jq -es "last | .changed == $1" "$LAB_DIR/answer"
}
changes_once() { has_changed true "$@" && has_changed false "$@"; }
is_refused() { # TEXT ARGUMENT…
    ! lab_baton "${@:2}" </dev/null >"$LAB_DIR/answer" 2>&1 && has_output "$1"
}

require "the first run sets up the group" lab_ask playbook_changes 1
before=$(describe_site)
check "the second run changes nothing" playbook_changes 0
check "the service identifies the group" has_changed false new --unit records --fence n --shape share --with none --yes
check "so does an alias" has_changed false new --unit ledger --address "$LAB_FLOATING" --yes
for option in "--servers server02,server01" "--unit cron" "--port 1" "--address none" "--share /srv/other" \
    "--fence self" "--shape proxy" "--page /health" "--mail-policy hot" "--notify ops@example.com"; do
    check "another value is an error: $option" is_refused "^  ${option% *}" new mail "${option% *}" "${option#* }" --yes
done
check "a member is added" has_changed false add "$(lab_address server02)" --yes
check "files and processes are the same" still_prints "$before" describe_site

check "pause" changes_once pause
check "a pause does not hide where the service is" has_changed false failover --to server01
check "resume" changes_once resume
require "all is well after the pause" wait_for lab_all_well server01
check "failover" changes_once failover --to server02 --wait
check "maintenance" changes_once maintenance server01 --reason disks
check "its end time" changes_once maintenance server01 --until "$(date -u -d tomorrow +%FT%TZ)"
require "the new active node is healthy" wait_for lab_status '.nodes[1].healthy == "yes"'
check "a failback that can't happen is no success" is_refused "server01 is not ready" failback
check "its end" changes_once maintenance server01 --end
require "all is well after the maintenance" wait_for lab_all_well server02
check "failback" changes_once failback --wait
check "stop" changes_once stop
check "a stopped service is on no server" is_refused "is stopped" failover --to server01
check "start" changes_once start

check "add" changes_once add "$(lab_address server03)" --yes --host-keys "$(manual_host_keys)"
check "the group may have further servers" has_changed false new mail --servers server01,server02 --yes

require "a further pause" lab_baton pause
lab_on server01 systemctl stop records
require "the outage is seen" wait_for lab_status '.serves == "no"'
check "a move to a service that is down is no success" is_refused "is down" failover --to server01
check "nor is baton new" is_refused "is down" new mail --yes
lab_on server03 systemctl stop batond
check "an unguarded group is no success" is_refused "does not guard" new mail --yes
check "nor is an unused server" is_refused "does not use" add server02 --yes
