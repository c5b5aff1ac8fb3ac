#!/bin/bash
# The kernel still accepts connections for a hung MariaDB or HTTPS server. The default probes must detect both hangs,
# and must not make MariaDB block the controller or fill its log. A full MariaDB is a warning, also for a check.
# shellcheck disable=SC2016  # for the server
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
command -v mariadbd >/dev/null || { echo "skipped: there is no MariaDB" && exit 77; }
LAB_SERVERS=(server01)
lab_up records
lab_write server01 /etc/systemd/system/sql.service <<'END'
[Service]
Type=notify
RuntimeDirectory=mysqld sql
ExecStart=mariadbd --no-defaults --user=root --datadir=/run/sql --skip-grant-tables --innodb=OFF \
    --default-storage-engine=Aria --max-connect-errors=1 --max-connections=10 --socket=/run/mysqld/mysqld.sock
END
lab_write server01 /etc/systemd/system/web.service <<'END'
[Service]
ExecStartPre=openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=web -keyout /run/key -out /run/cert
ExecStart=openssl s_server -quiet -www -accept 443 -key /run/key -cert /run/cert
END
service_start() { lab_on "$1" systemctl start records sql web; }
lab_serve_on server01 || lab_broken "can't start the servers"

# MariaDB and the web server get their own groups, because the lab's client must be served throughout.
lab_resource_xml() { echo "<unit name='${LAB_GROUP/mail/records}.service' port='${PORTS[$LAB_GROUP]}'/>"; }
declare -A PORTS=([mail]=7000 [sql]=3306 [web]=443)
SERVICE_SETTINGS=()
for name in "${!PORTS[@]}"; do
    LAB_GROUP=$name LAB_INTERFACE='' lab_group_xml "${LAB_QUICK[@]}" check_timeout=4 share_every=2
done | lab_configure_groups
require "batond starts" lab_start_batond

has_status() { LAB_GROUP=$1 lab_status ".nodes[0] | debug | $2"; }
for name in sql web; do
    require "all probes of $name pass" wait_for has_status $name '.state == "Active" and .healthy == "yes"'
done
# Without grant tables, MariaDB accepts the two logins of baton-probe after the start, and logs their end.
has_complained() {
    lab_on server01 journalctl --unit sql |
        awk '/Aborted|denied|blocked/ && !(/Aborted.*baton-probe/ && ++logins <= 2) { print; n++ } END { exit !n }'
}
check "MariaDB does not complain of the probes" not wait_for 5 has_complained

fill() {
    lab_on server01 systemd-run --quiet --collect --unit=burst sh -c \
        'for i in $(seq 12); do mariadb --skip-reconnect -e "DO sleep(300)" & done; wait'
}
empty() { lab_on server01 systemctl stop burst && wait_for is_sound; }
is_sound() { has_status sql '.healthy == "yes" and all(.probes[]; .warning | not)'; }
pid=$(lab_on server01 systemctl show -p MainPID sql)
fill
check "a full MariaDB is a warning" wait_for has_status sql 'any(.probes[]; .warning)'
check "... which ends" empty
sed -i "s,name='sql.service',& check='mariadb -e \"DO 1\"'," "$LAB_DIR/controller/baton.xml"
lab_baton reload && wait_for has_status sql 'any(.probes[]; .name == "check" and .detail == "exit 0")' && fill
check "so it is for a check" wait_for has_status sql 'any(.probes[]; .warning and .run > 5 and .name == "check")'
check "... and MariaDB is left alone" lab_on server01 sh -c "systemctl show -p MainPID sql | grep -x $pid"
empty

lab_on server01 systemctl kill --signal=STOP sql web
for name in sql web; do
    check "Baton finds that $name hangs" wait_for has_status $name '.healthy == "no"'
done
