#!/bin/bash
# Six ways to start a unit, in six states of its group. Only the owner ever starts it, and the owner's restart works.
# The permit survives each verb of systemctl, and a unit that it bars or that stops with the service is named.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
LAB_NO_HARM=''
lab_up records

install_ways() { # SERVER
    local units=/etc/systemd/system
    printf '[Unit]\nRequires=records.service\nAfter=records.service\n[Service]\nType=oneshot\nExecStart=true\n' |
        lab_write "$1" $units/client.service
    printf '[Socket]\nListenStream=/run/records.sock\n' | lab_write "$1" $units/records.socket
    printf '[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms\nUnit=records.service\n' | lab_write "$1" $units/nightly.timer
    printf 'Package: records\nVersion: 1\nArchitecture: all\nMaintainer: lab\nDescription: lab\n' |
        lab_write "$1" /opt/deb/DEBIAN/control
    printf '#!/bin/sh\ndeb-systemd-invoke restart records.service\n' | lab_write "$1" /opt/deb/DEBIAN/postinst 755
    on "$1" 'dpkg-deb --build /opt/deb /opt/records.deb >/dev/null; mkdir /opt/dpkg; systemctl --quiet enable records'
    extend_unit "$1" 'ExecStartPre=touch /opt/started' Restart=on-failure '[Unit]' StartLimitIntervalSec=0
}

by_hand() { on "$1" 'systemctl restart records'; }
by_dependency() { on "$1" 'systemctl start client'; }
by_socket() { on "$1" 'systemctl start records.socket; ! systemctl is-active records.socket'; }
by_timer() { on "$1" 'systemctl start nightly.timer; ! systemctl is-active nightly.timer'; }
by_package() { on "$1" 'dpkg --admindir=/opt/dpkg --install /opt/records.deb'; }
by_boot() { lab_power_off "$1" && lab_boot "$1"; }

starts_nothing() { lab_on_disk "$2" rm -f opt/started && "by_$1" "$2" && on "$2" 'test ! -e /opt/started'; } # WAY SERVER
restarts() { on "$2" 'rm -f /opt/started' && "$1" "$2" && wait_for on "$2" 'test -e /opt/started' && lab_await_write; }

move_by_hand() { # FROM TO
    on "$1" "systemctl stop records; ip address del $LAB_FLOATING/24 dev $LAB_INTERFACE" &&
        wait_for lab_headline_has DOWN && on "$2" 'baton-node rescue mail' && wait_for lab_served_by "$2"
}

try_ways() { # STATE OTHER [OWNER]
    local way
    for way in hand dependency socket timer package boot; do
        check "$1: $2 starts nothing by $way" starts_nothing $way "$2"
    done
    for way in ${3:+hand package}; do
        check "$1: the owner restarts by $way" restarts "by_$way" "$3"
    done
}

# Besides records.service, the permit bars a template and an init script.
install_members() { # SERVER
    local units=/usr/lib/systemd/system
    printf '%s\n' '[Unit]' PartOf=records.service '[Service]' Type=oneshot 'ExecStart=touch /opt/started' '[Install]' \
        WantedBy=multi-user.target | lab_write "$1" $units/worker@.service
    printf '%s\n' '#!/bin/sh' '### BEGIN INIT INFO' '# Provides: legacy' '# Default-Start: 2 3 4 5' '### END INIT INFO' \
        'touch /opt/started' | lab_write "$1" /etc/init.d/legacy 755
    printf '[Unit]\nPartOf=records.service\n' | lab_write "$1" $units/legacy.service.d/member.conf
    lab_write "$1" /opt/editor 755 <<'END'
#!/bin/sh
for file; do
    [ ! -f "$file" ] || sed -i '/^### Anything between/a [Unit]\nConditionPathExists=' "$file"
done
END
    on "$1" "cp /etc/systemd/system/records.service $units; cp $units/records.service /opt; systemctl daemon-reload"
}

MEMBERS='records worker@a legacy'
# Each row runs on the result of those before it. The editor resets the unit's conditions.
VERBS=(
    "systemctl disable $MEMBERS"
    "systemctl enable $MEMBERS"
    "systemctl reenable records worker@a"
    "systemctl preset records worker@a"
    "systemctl add-wants graphical.target records worker@a"
    "systemctl add-requires graphical.target records worker@a"
    "systemctl set-property records CPUWeight=50"
    "script -qec 'systemctl edit $MEMBERS' /dev/null; grep -x ConditionPathExists= /etc/systemd/system/records.service.d/override.conf"
    "script -qec 'systemctl edit --full $MEMBERS' /dev/null"
    "systemctl revert $MEMBERS worker@.service"
    "script -qec 'systemctl edit --runtime records' /dev/null"
    "systemctl mask records worker@.service; systemctl unmask records worker@.service"
    "systemctl link /opt/records.service"
    "systemctl set-default multi-user.target"
    "systemctl preset-all || :"
    "rm -rf /etc/systemd/system/*.service.d; systemctl daemon-reload" # as Puppet does
)
survives() { # COMMAND
    on server02 "export SYSTEMD_EDITOR=/opt/editor; $1
        systemctl restart $MEMBERS; test ! -e /opt/started; ! systemctl is-active records"
}

# NAME, whether Baton must name it, the unit that wants it, and its dependency.
COMPANIONS='part     yes multi-user.target PartOf=records.service
            bound    yes multi-user.target BindsTo=records.service
            needs    yes multi-user.target Requires=records.service
            expects  yes multi-user.target Requisite=records.service
            follows  yes multi-user.target StopPropagatedFrom=records.service
            indirect yes multi-user.target Requires=needs.service
            wants    no  multi-user.target Wants=records.service
            after    no  multi-user.target After=records.service
            milter   no  records.service   PartOf=records.service'
list_companions() { awk -v named="${1:-}" '$2 ~ named { print $1 }' <<<"$COMPANIONS" | sort | xargs; }

install_companions() { # SERVER
    local name wanted_by dependency
    while read -r name _ wanted_by dependency; do
        printf '%s\n' '[Unit]' "$dependency" '[Service]' 'ExecStart=sleep infinity' '[Install]' "WantedBy=$wanted_by" |
            lab_write "$1" "/etc/systemd/system/$name.service"
    done <<<"$COMPANIONS"
    on "$1" "systemctl --quiet enable $(list_companions)"
}
print_advice() { lab_status '.problems[] | select(.code == "dependent-units" and .severity == "warning") | .advice'; }
names_companions() { "$@" | grep -oP '<unit name="\K\w+' | sort -u | xargs | diff - <(list_companions yes); }
runs_companions() { ! on "$1" "systemctl is-active $(list_companions yes) milter" | grep -vx active; }

lab_each install_ways
install_members server02
lab_guard fence=hook failback=false
require "the drop-ins are installed" wait_for lab_headline_has 'server02 is ready'
try_ways running server02 server01
require "all is well" settles_on server01

require "the group is paused" lab_baton pause
try_ways paused server02 server01
check "paused: Restart= works" restarts lab_kill_service server01
require "paused: a person moves the service" move_by_hand server01 server02
check "paused: the old node loses its permit" wait_for not has_permit server01
check "paused: the old node starts nothing" starts_nothing hand server01
check "paused: the new node restarts" restarts by_hand server02
require "paused: the person moves the service back" move_by_hand server02 server01
lab_baton resume >/dev/null
require "all is well" settles_on server01

require "the group stops" lab_baton stop
try_ways stopped server01
check "stopped: the standby starts nothing either" starts_nothing hand server02
require "the group starts" lab_baton start
require "both servers are ready" wait_for lab_status 'all(.nodes[]; .healthy == "yes")'

require "a maintenance begins" lab_baton maintenance server01 --reason test
require "server02 serves" wait_for lab_is_active server02
try_ways maintenance server01 server02
lab_baton maintenance server01 --end >/dev/null
require "all is well" settles_on server02

lab_cut server02
require "server01 takes over" wait_for lab_is_active server01
check "fenced: server02 starts nothing at its first boot" starts_nothing boot server02
try_ways fenced server02 server01
lab_reconnect
require "all is well" settles_on server01

config=$LAB_DIR/controller/baton.xml
check "units that nobody uses are not named" not print_advice
lab_each install_companions
require "the group restarts" lab_baton restart
check "the status names the companions that stay stopped" wait_for names_companions print_advice
check "so does preflight" names_companions lab_baton preflight --config "$config"
sed -i "s,</resources>,$(print_advice | grep -o '<unit.*/>')&," "$config"
require "the advised lines are added" lab_baton reload
check "... and the companions run" wait_for runs_companions server01

lab_stop_batond
sed -i 's/group name="mail"/group name="renamed"/' "$config"
LAB_GROUP=renamed
lab_start_batond
require "a renamed group is ready" wait_for lab_headline_has 'server02 is ready'
check "... and its standby's unit is enabled" on server02 'systemctl is-enabled records'
require "the group moves" lab_baton failover --wait
check "... with its companions" runs_companions server02
require "all is well" settles_on server02
require "the group moves back" lab_baton failback --wait

lab_stop_batond KILL 2>/dev/null
try_ways "no controller" server02 server01
check "no controller: Restart= works" restarts lab_kill_service server01
for verb in "${VERBS[@]}"; do
    check "the permit survives: $verb" survives "$verb"
done
