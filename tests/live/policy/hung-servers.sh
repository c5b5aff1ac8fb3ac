#!/bin/bash
# The kernel still accepts connections for a hung MariaDB or HTTPS server. The default probes must detect both hangs,
# and must not make MariaDB block the controller or fill its log.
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
    --default-storage-engine=Aria --max-connect-errors=1 --socket=/run/mysqld/mysqld.sock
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
    require "all probes of $name pass" wait_for 60 has_status $name '.state == "Active" and .healthy == "yes"'
done
has_complained() { lab_on server01 journalctl --unit sql | grep -E 'Aborted|denied|blocked'; }
check "MariaDB does not complain of the probes" not wait_for 5 has_complained

lab_on server01 systemctl kill --signal=STOP sql web
for name in sql web; do
    check "Baton finds that $name hangs" wait_for 60 has_status $name '.healthy == "no"'
done
