#!/bin/bash
# A pool reports its own weakness, and does not switch off a machine that etcd's majority needs.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load pool
lab_load messages
lab_up records
messages_listen
# shellcheck disable=SC2034  # for pool_guard
POOL_XML="<notify mail=\"ops@example.com\" server=\"$MAIL_SERVER\"/>"

on() { lab_on "$1" sh -ec "$2" </dev/null; }
prints() { lab_baton "${@:2}" 2>&1 | tr -s ' \n' ' ' | tee /dev/stderr | grep -E -- "$1" >/dev/null; } # PATTERN ARGUMENT…
has_mail() { grep -lE "Subject: .*$1" "$MAILBOX"/mail.* | xargs grep -i 'nothing is repaired or moved'; }
install_fence() { printf '#!/bin/sh\nlogger the fence has run\nexit 1\n' | lab_write "$1" /etc/baton/hooks/fence.d/10-note 755; }
has_fenced() { on server03 'journalctl | grep "the fence has run"'; }

lab_each install_fence
pool_guard fence=hook restarts=0 failback=true failback_after=20
require "the third machine runs the group" wait_for lab_status '.controller == "server03" and .phase == "running"'

# ---- A spare ----
on server02 'cp /etc/baton/known_hosts /opt; : >/etc/baton/known_hosts; systemctl restart batond'
check "a spare that can't log in is a problem" wait_for prints "WARNING.*server02 could not take over mail: it can't log in" check
check "... and is not called a spare" prints 'server01: spare server02: could not take over' status --details
on server02 'cat /opt/known_hosts >/etc/baton/known_hosts; rm /etc/baton/hooks/fence.d/*; baton reload'
check "so is one without the fence" wait_for prints 'server02 could not take over mail: .*fence would fail' check
install_fence server02
check "that ends by itself" wait_for prints 'server02: spare' status --details

# ---- The history ----
on server03 'systemctl stop batond'
require "another member takes over" wait_for pool_at server02 lab_status '.controller == "server02" and .phase == "running"'
check "its history names the first" pool_at server02 prints 'server03 has also run mail' history
on server03 'systemctl start batond'
require "the group returns" wait_for lab_status '.controller == "server03" and .phase == "running"'

# ---- A full etcd, while a failback is to come ----
lab_kill_service server01
require "server02 takes over" wait_for lab_all_well server02
lab_on server01 nft -f - <<<"table inet deaf { chain in { type filter hook input priority 0; tcp dport 22 drop; }; }"
on server03 "curl -fsS --cacert /etc/etcd/ca.pem --cert /etc/etcd/node.pem --key /etc/etcd/node.key \
    -d '{\"action\":\"ACTIVATE\",\"alarm\":\"NOSPACE\",\"memberID\":\"1\"}' https://$(lab_address server03):2379/v3/maintenance/alarm"
check "a full etcd is critical" wait_for prints 'CRITICAL.*etcd is full' check
check "... and needs action" wait_for has_mail 'ACTION NEEDED: etcd is full'
check "... and a move is refused" prints 'etcd is full, so' failback mail
on server01 'nft delete table inet deaf'
check "... and so is the failback" wait_for prints 'no failback to server01: etcd is full' status --details
pool_etcdctl server03 alarm disarm
require "the failback follows when etcd has room again" wait_for lab_all_well server01
require "nothing is wrong then" wait_for lab_baton check

# ---- A dead etcd on the standby ----
on server02 'sed -i s/CLIENT_CERT_AUTH=true/CLIENT_CERT_AUTH=false/\;/^ETCD_TRUSTED_CA/d /etc/default/etcd; systemctl restart etcd'
check "preflight fails for an open etcd" wait_for prints 'accepts a client without credentials' preflight
on server02 'systemctl stop etcd'
check "a dead etcd is a warning" wait_for prints 'WARNING.*etcd member server02 does not answer' check
lab_event asked
lab_on server01 nft -f - <<<"table inet deaf { chain in { type filter hook input priority 0; tcp dport { 22, $SERVICE_PORT } drop; }; }"
check "the silent owner is left to a person" wait_for prints 'etcd would lose its majority' history --events
check "... and is not fenced" not has_fenced
on server02 'systemctl start etcd'
check "with all of etcd, it is" wait_for has_fenced
on server01 'nft delete table inet deaf'
check "the service is back" lab_await_write
