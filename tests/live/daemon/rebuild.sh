#!/bin/bash
# Replaces Baton's ssh key, with a server out of reach and with interruptions. Then rebuilds the controller from a
# backup, on a machine with another address and other user IDs. The service must not notice.
# shellcheck disable=SC2016  # scripts for the servers' shells
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load manual
LAB_SERVERS+=(server04) LAB_GROUP=records
lab_up records
key=/etc/baton/records.ssh-key

on() { lab_on "$1" bash -ec "$2" </dev/null; }
logs_in() { # KEY SERVER
    on "$LAB_AT" "ssh -F none -o BatchMode=yes -o IdentitiesOnly=yes -o UserKnownHostsFile=/etc/baton/records.known_hosts \
        -i $1 root@$(lab_address "$2") true"
}
has_access() { logs_in $key server01 && logs_in $key server02; }
list_keys() { on "$1" 'sed "s/ ssh-ed25519 .*//" ~/.ssh/authorized_keys'; }
pin() { on "$LAB_AT" 'sha256sum /var/lib/baton/api.crt /var/lib/baton/api.key'; }

require "Baton is installed" lab_install_baton server03
require "its administrator can log in to the servers" manual_allow_ssh server03
require "the service runs without Baton" lab_serve_on server01
require "baton new guards it" lab_ask manual_baton new $LAB_GROUP --unit records --user admin --fence none --take-over \
    --servers "$(lab_address server01),$(lab_address server02)" --address "$LAB_FLOATING" --share "$LAB_SHARE"
: >"$LAB_DIR/server03/runs-batond"
require "server01 is active, and server02 a standby" wait_for lab_all_well server01
began=$EPOCHREALTIME

# ---- The key

on server03 "install -m 600 $key /opt/first-key"
options=$(list_keys server01)
lab_cut server03 server02
check "no switch while a server is out of reach" not lab_baton rotate-key
check "... which is named" output_has "server02:"
lab_reconnect
check "... the old key is in use" on server03 "cmp $key /opt/first-key"
check "... and works" has_access

# This mv holds one edit of authorized_keys, while the command is killed.
lab_write server02 /usr/local/bin/mv 755 <<'END'
#!/bin/sh
case $2 in */authorized_keys) ;; *) exec /usr/bin/mv "$@" ;; esac
echo >>/tmp/edits
[ "$(wc -l </tmp/edits)" = "$(cat /tmp/held-edit)" ] || exec /usr/bin/mv "$@"
: >/tmp/held
timeout 600 sh -c 'while [ -e /tmp/held ]; do sleep 0.05; done'
exit 1
END
kill_at_edit() { # N
    on server02 "rm -f /tmp/edits; echo $1 >/tmp/held-edit" &&
        on server03 'systemd-run --quiet --collect --unit rotation baton rotate-key' &&
        wait_for on server02 'test -e /tmp/held' &&
        on server03 'systemctl kill --signal KILL rotation; while systemctl -q is-active rotation; do sleep 0.05; done' &&
        on server02 'rm /tmp/held'
}
require "it is killed while it installs the new key" kill_at_edit 1
check "... Baton keeps its access" has_access
require "it is killed while it removes the old key" kill_at_edit 2
check "... the new key is in use" not on server03 "cmp $key /opt/first-key"
check "... Baton keeps its access" has_access
on server02 'rm /usr/local/bin/mv'
require "the same command finishes" lab_baton rotate-key
for server in "${LAB_NODES[@]}"; do
    check "$server refuses the old key" not logs_in /opt/first-key "$server"
done
check "the lines have kept their options" still_prints "$options" list_keys server01
check "no old key is left" not on server03 'ls /etc/baton/*.rotate-*'
check "the public key fits" on server03 "grep -F \"\$(ssh-keygen -yf $key | cut -d ' ' -f 2)\" $key.pub"
on server03 'systemctl restart batond'
require "batond logs in with the new key" wait_for lab_all_well server01

# ---- Another controller

require "a token" lab_baton token add alice --role operator
require "a maintenance" lab_baton maintenance $LAB_GROUP server02 --reason "bad RAM"
on server03 'runuser -u baton -- sh -c "mkdir -p /var/lib/baton/.ssh; ln -s /etc/shadow /var/lib/baton/.ssh/planted"'
require "the backup" manual_type server03 baton-servers.7 backup
check "a planted link is not followed" not on server03 'tar -xOf ~/baton.tar.gz | grep -a "^root:"'
certificate=$(pin)
rm "$LAB_DIR/server03/runs-batond"
on server03 'cat ~/baton.tar.gz' | lab_on server04 sh -c 'cat >~/baton.tar.gz'
lab_power_off server03

LAB_AT=server04
on server04 'for name in one two three; do useradd --system $name; done'
require "Baton is installed on another machine" lab_install_baton server04
require "the restore" on server04 "$(manual_example baton-servers.7 guide restore | head -n 1)"
advice=$(grep -m 1 '^ *sed ' "$LAB_DIR/output")
check "... names a replaced key as a cause too" output_has "key was replaced after this backup"
check "the servers refuse the new address" not has_access
for server in "${LAB_NODES[@]}"; do
    require "the printed command runs on $server" on "$server" "${advice:?}"
done
check "... and then they admit it" has_access
require "batond starts" on server04 "$(manual_example baton-servers.7 guide restore | tail -n 1)"
: >"$LAB_DIR/server04/runs-batond"
require "server01 is active" wait_for lab_is_active server01
check "server02 is in maintenance" lab_status '.nodes[] | select(.name == "server02").maintenance | tostring | contains("bad RAM")'
check "the token is kept" on server04 'baton token list | grep alice'
check "so is the certificate" still_prints "$certificate" pin
check "so is the history" on server04 'baton history --events | grep "epoch 1\|adopts"'
check "the service has not noticed" lab_untouched_since "$began"
require "the maintenance ends" lab_baton maintenance $LAB_GROUP server02 --end
require "server02 is a standby" wait_for lab_all_well server01
check "the new controller moves the service" lab_baton failover $LAB_GROUP --wait
check "server02 serves the client" wait_for lab_served_by server02
