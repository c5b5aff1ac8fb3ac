#!/bin/bash
# Follows baton-pool(7) from the controller that `baton new` leaves: three members, a group that comes and goes, a
# restored etcd, a replaced machine and new certificates. The reader logs in as "admin". The service is never
# interrupted. Only apt is replaced.
# shellcheck disable=SC2016  # scripts for the servers' shells
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" etcd rsync
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load manual
LAB_SERVERS+=(server04)
LAB_NO_HARM=yes
PAGE=baton-pool.7
XML=/etc/baton/baton.xml
lab_up records

on() { lab_on "$1" sh -ec "$2" </dev/null; }
at() { LAB_AT=$1 "${@:2}"; }

# Like Debian's package, this apt leaves a running etcd that is a cluster by itself.
prepare() { # SERVER
    printf '#!/bin/sh\ninstall -d -o etcd -g etcd /var/lib/etcd\nsystemctl start etcd\n' |
        lab_write "$1" /usr/local/bin/apt 755 &&
        printf '[Service]\nExecStart=sleep infinity\n' | lab_write "$1" /etc/systemd/system/idle.service &&
        lab_install_baton "$1"
}

# follow NAME…: types these examples on the controller. Their variables last, as in the reader's shell.
follow() {
    local name
    for name; do
        manual_type server03 $PAGE "$name" 'set +x -a; touch ~/variables; . ~/variables
            trap "export -p >~/variables" EXIT' || return
    done
}

has_members() { lab_baton status --json | jq -e --arg all "$*" '.controllers.running | join(" ") == $all'; }
is_pool_of() { lab_parallel "$*" at wait_for has_members "$@"; }
reaches_servers() {
    at "$1" lab_baton preflight mail --json | jq -e '[.groups[0].checks[] | select(.name == "reached").outcome] == ["ok", "ok"]'
}
has_no_trace_of_idle() { on "$1" '! find /run/baton-* /var/lib/baton-f* | grep idle'; }

require "Baton is installed" lab_each prepare
manual_allow_ssh server03
lab_serve_on server01
require "one controller" lab_ask manual_baton new mail --servers "$(lab_address server01),$(lab_address server02)" \
    --unit records --port "$SERVICE_PORT" --address "$LAB_FLOATING" --share "$LAB_SHARE" --take-over
: >"$LAB_DIR/server03/runs-batond"
epoch=$(lab_status .epoch)

# ---- Setting up ----
follow names && on server03 'echo export admin=admin sudo=sudo >>~/variables'
require "certificates and etcd" follow certificates etcd
require "etcd is healthy" wait_for follow health
require "the ssh key" follow addresses key
manual_example $PAGE top controllers | lab_on server03 sed -i '/<baton>/r /dev/stdin' $XML
require "the first member" follow first
require "it shows the group" wait_for lab_all_well server01
require "the other members" follow others copy
require "there are three members" is_pool_of server01 server02 server03
check "the new members can log in" lab_parallel "server01 server02" reaches_servers
check "etcd refuses strangers" eval 'lab_baton preflight | grep "a read without credentials was refused"'

# ---- Restoring etcd ----
require "a snapshot is restored" follow snapshot restore
require "the members are back" is_pool_of server01 server02 server03
require "they guard the group" wait_for lab_all_well server01

# ---- Changing servers and groups ----
check "a change is refused while other members run" not lab_baton remove mail --yes
check "the refusal says what to do" output_has "On server01, server02, run: systemctl stop batond"
require "the others stop" follow alone
require "a group is added" manual_baton new idle --unit idle --port none --address none --share none
check "the command says how to go on" output_has "/etc/baton/ root@$(lab_address server02):/etc/baton"
# A container can't fence itself, so this file stands for an armed watcher.
lab_write server01 /run/baton-watcher/idle/grant </dev/null
require "the group is removed" lab_baton remove idle --yes
check "it leaves no grant, bar or token" lab_parallel "server01 server02" has_no_trace_of_idle
require "the others start" follow copy
require "there are three members again" is_pool_of server01 server02 server03

# ---- Replacing a member's machine ----
require "the standby is known to be stopped" wait_for lab_all_well server01
lab_power_off server02
require "the pool misses it" is_pool_of server01 server03
require "etcd forgets it" follow retire
require "the rest of etcd is healthy" wait_for follow health
require "etcd gets the new machine" follow join certificates etcd
require "etcd is healthy again" wait_for follow health
require "the key, and the others stop" follow key alone
on server03 "sed -i '/<controllers>/,/<.controllers>/ { s/server02/server04/; s/$(lab_address server02)/$(lab_address server04)/ }' $XML"
require "baton replace" manual_baton replace server02 "$(lab_address server04)"
require "the others start with the new files" follow copy
require "the new machine is a member" is_pool_of server01 server03 server04

# ---- Renewing the certificates, here of the new machine ----
before=$(on server04 'cksum /etc/etcd/node.pem')
require "a new certificate" follow certificates
check "it is installed" manual_type server04 $PAGE renew
check "etcd has it" test "$(on server04 'cksum /etc/etcd/node.pem')" != "$before"
require "etcd accepts it" wait_for follow health

# ---- The pool works without the old controller ----
rm "$LAB_DIR/server03/runs-batond"
lab_power_off server03
LAB_AT=server04
: >"$LAB_DIR/server04/runs-batond"
require "two members are left" is_pool_of server01 server04
require "the one on the standby takes the group" wait_for lab_status '.controller == "server04"'
require "they guard the group" wait_for lab_all_well server01
check "its state has lasted through all steps" lab_status ".epoch == $epoch and .blocked == null"
check "they move the service to the new machine" lab_ask lab_baton failover mail --wait
check "it runs there" wait_for lab_all_well server04
