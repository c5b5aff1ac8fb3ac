#!/bin/bash
# Redis keeps its data on a share that is not always mounted. Nothing starts without it, and no mount hides a write.
# shellcheck source=tests/live/web/common
. "$(dirname "$0")/../web/common"
. "$(dirname "$0")/../../able" redis-server
lab_enter systemd "$@"
web_up

# A share of the type "nas" is a bind mount that fails while the file `down` exists.
DATA=/var/lib/redis
write_both /usr/sbin/mount.nas 755 <<END
#!/bin/sh
[ ! -e $LAB_SHARE/down ] || { echo no route to host >&2; exit 32; }
exec mount --bind "\$1" "\$2"
END
lab_on_share install -d -o redis -g redis redis other
on_both "install -d -o redis -g redis /var/log/redis; rm -rf $DATA/*
    printf 'bind * -::*\nprotected-mode no\nappendonly yes\nappendfsync always\n' >>/etc/redis/redis.conf
    echo '$LAB_SHARE/redis $DATA nas nofail 0 0' >>/etc/fstab; systemctl daemon-reload; systemctl start $DATA"
on server01 'systemctl start redis-server'
require "Redis is guarded" new --unit redis-server --share $DATA --fence none

redis() { lab_on client timeout 2 redis-cli -h "$LAB_FLOATING" "$@"; }
has_data() { [ "$(redis get old)" = yes ]; }
runs_on() { on "$1" 'systemctl -q is-active redis-server'; }
read_pid() { on "$1" 'systemctl show --value -p MainPID redis-server'; }
is_mounted() { on "$1" "mountpoint -q $DATA"; }
is_settled() { has_data && lab_status '.ready | length == 1'; }
find_active() { lab_baton status --json | jq -r '.groups[0].active_node'; }
redis set old yes >/dev/null

# ---- The share is unmounted under a service that has started with it ----
pid=$(read_pid server01)
on_both "umount --lazy $DATA"
check "Baton mounts the share again" wait_for eval 'is_mounted server01 && is_mounted server02'
check "... and leaves the service alone" still_prints "$pid" read_pid server01
require "the group settles" wait_for is_settled

# ---- The servers boot before the file server ----
lab_parallel "${LAB_NODES[*]}" lab_power_off
lab_on_share touch down
lab_boot server01 server02
check "Baton tries to mount the share" wait_for eval "lab_log | grep 'server01.*no route to host' && lab_log | grep 'server02.*no route'"
check "Redis runs nowhere" eval '! runs_on server01 && ! runs_on server02'
check "no server has the address" eval "! on_both 'ip address | grep -F $LAB_FLOATING/' 2>&1 | grep inet"
check "a rescue starts nothing" eval "on server01 '! baton-node rescue $LAB_GROUP' 2>&1 | grep 'is not mounted'"

# ---- Somebody starts the service without the share ----
lab_baton pause >/dev/null
lab_permit server01
on server01 'systemctl start redis-server; redis-cli set stranded yes'
lab_baton resume >/dev/null
check "Baton stops that instance" wait_for not runs_on server01
lab_on_share rm down
check "Redis starts with its data" wait_for has_data
check "the hidden files are named" wait_for lab_log_has "below the mount point on server01: $DATA/"
check "... as far as others could list them" not lab_log_has appendonlydir
check "... and are a problem" wait_for has_problem "below the mount point $DATA"
check "... with advice" eval 'lab_baton preflight | tr -s " \n" " " | grep "mount --bind /var/lib/ /run.* /run/redis"'
on server01 'unshare --mount sh -c "mount --bind /var/lib/ /run && rm -r /run/redis/*"'
check "... until they are gone" wait_for eval 'lab_baton preflight; ! has_problem "below the mount point"'
check "no start has failed, and no node is unrepaired" not lab_log_has 'unrepaired\|start .*: fail'
require "the group settles again" wait_for is_settled

# ---- The standby gets another volume ----
active=$(find_active)
standby=$([ "$active" = server01 ] && echo server02 || echo server01)
on "$standby" "umount $DATA; mount --bind $LAB_SHARE/other $DATA"
check "a move that comes before the next probe fails" not lab_baton failover --wait
# The share has just failed on all nodes, so no failover is allowed for two minutes, not even the way back.
require "... and the service has its data" wait_for eval 'has_data && [ "$(find_active)" = "$active" ]'
check "Baton notices the new mount" wait_for has_problem "does not see the data"
check "a planned move is refused" not lab_baton failover
lab_power_off "$active"
require "the active server is confirmed stopped" wait_for lab_baton confirm-stopped "$LAB_GROUP" "$active" --reason "it is off"
check "the status says why nothing starts" wait_for has_problem "does not see the data"
check "the standby stays stopped" not runs_on "$standby"
on "$standby" "umount $DATA; mount $DATA"
check "with the right volume, it takes over" wait_for has_data
check "no test file is left" wait_for eval "! lab_on_share ls -A redis other | grep baton-token"
