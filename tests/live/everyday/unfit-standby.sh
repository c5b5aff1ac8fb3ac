#!/bin/bash
# A standby that could not serve is not called ready: its firewall lacks the port, or its database is a replica. A
# standby whose interface gets its name after Baton's login can serve. The wizard stops no replica and no sshd.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" nft pg_basebackup
# shellcheck source=tests/live/web/common
. "$(dirname "$0")/../web/common"
lab_enter systemd "$@"
lab_plug_clients
web_up
card=$(lab_card server02)

on_both 'mkdir -p /var/www/html; uname -n >/var/www/html/index.html'
on server01 'systemctl start nginx'
on server02 "nft 'table inet filter { chain input { type filter hook input priority 0
    iifname $LAB_INTERFACE tcp dport 80 drop; }; }'"
require "a site is guarded" new --unit nginx
check "... and the standby's firewall is found" has_said 'server02: a firewall blocks port 80'
check "... so it is not ready" not is_ok
on server02 'nft flush ruleset'
check "with the port open, it is" lab_baton preflight

lab_on server03 systemctl stop batond
on server02 "ip link set $card down; ip link set $card name early0"
lab_on server03 systemctl start batond
require "an interface is down, under its first name" wait_for has_problem early0
on server02 "ip link set early0 name $card; ip link set $card up"
check "under its final name, the standby is ready" wait_for is_ok
check "... and takes over" lab_baton failover --wait

route="ip route replace 192.0.2.9 dev $card src $LAB_FLOATING"
lab_on server03 sed -i "s,</policy>,<set name=\"on_gain\" value=\"$route\"/>&," /etc/baton/baton.xml
has_route() { on server02 'ip route | grep 192.0.2.9'; }
lab_baton reload >/dev/null
require "on_gain adds a route from the floating address" wait_for has_route
require "the service restarts" lab_baton restart
check "... and again after a restart" wait_for has_route
require "the group is removed" lab_baton remove shop --yes

on_both "ip address flush to $LAB_FLOATING; install -d -o postgres /var/log/postgresql
    pg_conftool set listen_addresses '*'; pg_conftool set ssl off
    echo 'host replication all samenet trust' | tee -a /etc/postgresql/*/main/pg_hba.conf; systemctl daemon-reload"
on server01 'systemctl start postgresql'
on server02 "data=\$(pg_conftool -s show data_directory); rm -r \$data
    runuser -u postgres -- pg_basebackup -c fast -R -h $(lab_address server01) -D \$data; systemctl start postgresql"
LAB_GROUP=db
check "a database with a replica is refused" not new --unit postgresql
check "... with the reason" has_said 'Baton promotes no'
check "... and the replica keeps running" on server02 'pg_isready'

check "sshd is not stopped on the standby" not new --unit ssh
check "... but may run on both servers" new --unit ssh --shape proxy --fence arp --same-files /etc/ssh
check "... where its host keys must be equal" has_said 'ssh_host_'

on_both 'mkdir /etc/front; echo server=127.0.0.1#5432 >/etc/front/front.conf'
printf '[Service]\nExecStart=sleep 600\n' | write_both /etc/systemd/system/front.service
LAB_GROUP=front LAB_FLOATING=$LAB_CLIENTS_NET.101
check "a port in dnsmasq's notation leads to its unit" plans 'main.service is left as it is: it runs on all servers, and replicates' --unit front
