#!/bin/bash
# `baton new` guards BIND, OpenLDAP, Mosquitto and Squid on servers that nobody has prepared. Each finding is named, and
# ends when it is corrected or accepted. Then the four services hang.
# shellcheck disable=SC2016,SC2034,SC2317  # scripts for the servers; variables and functions for the lab
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
download unprepared bind9 slapd mosquitto squid || exit 2
lab_enter systemd "$@"
lab_load manual
LAB_BATON_SECONDS=150
declare -A HOST=([named]=101 [slapd]=102 [mosquitto]=103 [squid]=104)
declare -A FILES=([named]=/etc/bind [slapd]=none [mosquitto]=/etc/mosquitto [squid]=/etc/squid)

install_services() { # SERVER
    printf '#!/bin/sh\nexit 101\n' | lab_write "$1" /usr/sbin/policy-rc.d 755
    on "$1" 'echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/lab; rm -f /etc/bind/rndc.key'
    install_debs "$1" unprepared && on "$1" "rm /usr/sbin/policy-rc.d; systemctl daemon-reload
        echo 'shutdown_lifetime 0 seconds' >/etc/squid/conf.d/site.conf
        printf '%s\n' 'listener 1883 $(lab_address "$1")' 'listener 8883' 'certfile /opt/mqtt.pem' 'keyfile /opt/mqtt.key' \
            >/etc/mosquitto/conf.d/site.conf"
}

issue_certificate() { # SERVER DAYS
    on "$1" "cd /opt; openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=mqtt -keyout mqtt.key -out csr
        openssl x509 -req -in csr -key mqtt.key -days $2 -out mqtt.pem; chown mosquitto mqtt.*" 2>/dev/null
}

guard() { # SERVICE
    manual_baton new "$1" --servers "$(lab_address server01),$(lab_address server02)" --user admin --take-over --no-observe \
        --unit "$1" --address "$LAB_NET.${HOST[$1]}" --same-files "${FILES[$1]}" >"$LAB_DIR/wizard.$1" 2>&1 || ! cat "$LAB_DIR/wizard.$1"
}
said() { grep -E "$2" "$LAB_DIR/wizard.$1" || ! cat "$LAB_DIR/wizard.$1"; } # SERVICE PATTERN
shows() { lab_baton status "$1" | tr -s ' \n' ' ' | tee /dev/stderr | grep -qE "$2"; }
count_log_lines() { on server01 "{ journalctl --quiet --unit $1; cat /var/log/$1/*.log; } 2>/dev/null | wc -l"; }
has_probed() { lab_baton status named --json | jq -e "[.. | select(.name? == \"service_reply\").run] | max >= $1"; }

# The lab's client uses a service that Baton does not guard.
LAB_CLIENT_EVERY_MS=1000
lab_up records
lab_serve_on server01
lab_install_baton server03 && manual_allow_ssh server03 || lab_broken "can't install the controller"
require "the services are installed" lab_parallel "${LAB_NODES[*]}" install_services
on server01 'cat /etc/bind/rndc.key' | lab_on server02 sh -c 'cat >/etc/bind/rndc.key'
issue_certificate server01 90 && issue_certificate server02 -1 || lab_broken "can't issue the certificates"
on server01 "touch /etc/bind/db.shop /etc/bind/named.conf.bak; systemctl start ${!HOST[*]}" || lab_broken "a service does not start"
require "baton new fails for slapd" not guard slapd
for service in squid mosquitto named; do
    require "baton new guards $service" guard $service
done

check "a prepared pair is ready" said squid 'squid is ready for a failover'
check "... without a finding" not grep '^warning' "$LAB_DIR/wizard.squid"
check "... but each server has its own data" said squid 'each server keeps its own data'
check "... and the status misses a fence" shows squid 'a dead server needs a person'
check "the local database is named" said slapd "can't fail over safely yet: .*/var/lib/ldap"
check "the missing zone is named, but not the backup" said named '^warning: server02: /etc/bind/db.shop is only on server01 [(]'
check "a client is to test UDP" said named "$LAB_NET.${HOST[named]} on UDP port 53"
check "the listener on the server's address is named" said mosquitto '^warning: .*port 1883 .*not at the floating address'
check "... but not the difference in that address" not grep '^warning.*/etc/mosquitto' "$LAB_DIR/wizard.mosquitto"
check "none of these is called ready" not grep 'is ready' "$LAB_DIR"/wizard.{slapd,named,mosquitto}
check "no finding has stopped or moved anything" has_not_intervened

on server02 'touch /etc/bind/db.shop'
lab_parallel "${LAB_NODES[*]}" on "sed -i 's/listener 1883.*/listener 1883/' /etc/mosquitto/conf.d/site.conf
    systemctl try-restart mosquitto"
on server03 'sed -i "/slapd/ s|</policy>|<set name=\"accepted\" value=\"/var/lib/ldap/\"/>&|" /etc/baton/baton.xml; baton reload'
for service in named slapd mosquitto; do
    check "$service is ready once that is corrected or accepted" wait_for shows $service 'server02 is ready'
done
require "Mosquitto moves" lab_ask lab_baton failover mosquitto --wait
check "... and the checks find the certificate there" wait_for shows mosquitto 'server02: .*port 8883 has expired'
require "it moves back" lab_ask lab_baton failback mosquitto --wait

declare -A lines
for service in "${!HOST[@]}"; do lines[$service]=$(count_log_lines "$service"); done
runs=$(lab_baton status named --json | jq '[.. | select(.name? == "service_reply").run] | max')
require "the probes run 20 times" wait_for has_probed $((runs + 20))
for service in "${!HOST[@]}"; do
    logged=$(($(count_log_lines "$service") - ${lines[$service]}))
    check "$service has logged $logged lines" test $logged -le 15
done

on server01 "systemctl kill --signal=STOP ${!HOST[*]}"
for service in "${!HOST[@]}"; do
    check "a hang of $service is noticed" wait_for lab_log_has "$service.*restart in place.*service_reply"
done
