#!/bin/bash
# containers.sh BUILD docker|podman: a Compose project, a single container, and a project behind a plain unit.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
download "$2" || exit 2
lab_enter systemd "$@"
runtime=$2 LAB_NO_HARM=''
compose_up "$runtime"
autostart_fails() { lab_preflight | grep "^autostart $1 fail .*restart policy"; }
start_over() {
    lab_stop_batond && rm -r "$LAB_DIR/controller/state"
    lab_each on "$runtime ps -aq | xargs -r $runtime rm -f; rm -rf /var/lib/baton-fencing-tokens
        ip address flush dev $LAB_INTERFACE to $LAB_FLOATING" >/dev/null
}

guard_resources "<compose directory='/opt/app' port='6379'/>"
check "preflight passes" lab_preflight_passes

lab_load scripts
count_sessions() { # PORT
    run_scripts "linux/limit.sh linux/sockets.sh container/common.sh container/network.sh probe/sessions.sh" "$1" "" redis "$LAB_FLOATING"
}
has_session() { count_sessions 6379 | grep -E '^open=[1-9].* answered=[0-9] '; }
lab_exec client bash -c "exec 3<>/dev/tcp/$LAB_FLOATING/6379; while echo PING >&3; do read -r <&3; sleep 0.5; done" &
check "a session in the container's network is counted" wait_for has_session
check "... but not for a port that the container does not publish" not count_sessions 6380
SCRIPT_SETTINGS='setsid() { return 137; }' check "a runtime that is too slow is reported" eval 'count_sessions 6379 | grep -x blind=1'
SCRIPT_SETTINGS='nsenter() { return 1; }' check "a network that can't be entered gives no count" not count_sessions 6379

check "a restart by hand works" on server01 "cd /opt/app; $runtime-compose restart"
check "Baton leaves it alone" eval 'settles_on server01 && has_not_intervened'
if [ "$runtime" = docker ]; then
    on server01 'cd /opt/app; ! docker-compose run -T redis /usr/bin/redis-server /missing; systemctl restart docker' &>/dev/null
    check "a failed one-off and a restart of dockerd use no restart attempt" eval 'settles_on server01 &&
        not wait_for 12 lab_log_has "restart in place"'
fi
on server01 "$runtime kill \$($runtime ps -q)" >/dev/null
check "a killed container is started again" wait_for lab_log_has 'restart in place done'
settles_on server01
require "the project moves" lab_baton failover --wait
check "the old node has no containers" on server01 "! $runtime ps -aq | grep ."
on server01 "sed -i 's/\"no\"/unless-stopped/' /opt/app/docker-compose.yml"
check "preflight finds a restart policy in the project's file" autostart_fails server01

start_over
install_unit() {
    printf '%s\n' '[Service]' Type=oneshot RemainAfterExit=yes WorkingDirectory=/opt/app "ExecStart=$runtime-compose up -d" \
        "ExecStop=$runtime-compose down" | lab_write "$1" /etc/systemd/system/app.service
}
lab_each install_unit
guard_resources "<unit name='app.service' port='6379'/>"
check "preflight finds a restart policy behind a plain unit" autostart_fails server01
lab_by_hand server02 "$runtime" run -d -p 6379:6379 -v "$LAB_SHARE/redis:/data" localhost/app /usr/bin/redis-server >/dev/null
check "a container that mounts the data on the standby is killed" wait_for on server02 "! $runtime ps -q | grep ."
check "all is well" settles_on server01

start_over
create() { on "$1" "$runtime create --name db -p 6379:6379 -v $LAB_SHARE/redis:/data ${2:-} localhost/app $REDIS $1" >/dev/null; }
create server01 && create server02 --restart=always
guard_resources "<container name='db' runtime='$runtime' port='6379'/>"
check "preflight finds the restart policy of a container" autostart_fails server02
lab_power_off server01
require "the container fails over" wait_for lab_is_active server02
