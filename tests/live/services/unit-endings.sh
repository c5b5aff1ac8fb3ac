#!/bin/bash
# Tests what the report of a unit says about its jobs and about how it has ended, with real systemd, journald and apt.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_load scripts
lab_enter systemd "$@"
LAB_SERVERS=(server01)
lab_up records
lab_serve_on server01 >/dev/null || lab_broken "can't start the service"

on() { lab_on server01 sh -ec "$1" </dev/null || lab_broken "can't run: $1"; }
unit() { run_scripts "$UNIT_FUNCTIONS systemd/$1.sh" "$2"; }

# reports UNIT "STATE FLAG…": compares the report without the fields that have a value.
reports() {
    local report
    report=$(unit status "$1")
    echo "$report"
    [ "$(sed -E 's/:.*//; s/ [a-z_]+=[^ ]*//g' <<<"$report")" = "$2" ]
}

write_unit jvm.service '[Service]' Type=notify NotifyAccess=all \
    "ExecStart=sh -c 'trap \"exit 143\" TERM; sleep 1000 & systemd-notify --ready; wait'"
on 'systemctl start jvm; systemctl stop jvm; systemctl -q is-failed jvm'
check "an error during a stop job is no crash" wait_for 10 reports jvm 'stopped stopped_by_job'
on 'systemctl start jvm; systemctl kill --signal=KILL jvm'
check "a stop job before the last start does not count" wait_for 10 reports jvm 'stopped crashed'
on 'printf "MESSAGE=x\nUNIT=jvm.service\nJOB_TYPE=stop\n" | logger --journald; journalctl --sync'
check "only systemd can log a stop job" reports jvm 'stopped crashed'
on 'ln -s /bin/false /usr/local/bin/journalctl'
check "without a journal, a failed unit has crashed" reports jvm 'stopped crashed'
on 'rm /usr/local/bin/journalctl; systemctl start jvm; journalctl --sync
    systemctl kill --signal=STOP systemd-journald; systemctl stop jvm'
check "while the journal lags, a stop is not taken for a crash" reports jvm stopped
on 'systemctl kill --signal=CONT systemd-journald'
check "the stop job is reported when the journal has it" wait_for 10 reports jvm 'stopped stopped_by_job'

write_unit wrapper.service '[Unit]' Wants=worker.service '[Service]' Type=oneshot RemainAfterExit=yes ExecStart=true
write_unit worker.service '[Unit]' PartOf=wrapper.service Wants=exporter.service '[Service]' 'ExecStart=sleep 1000' \
    'ExecReload=sleep 1000' "ExecStop=sh -c 'while [ -e /run/hold ]; do sleep 0.1; done'"
write_unit exporter.service '[Unit]' PartOf=worker.service '[Service]' ExecStart=false Restart=always RestartSec=1000
on 'systemctl start wrapper worker'
check "a member that is not needed and waits for its restart is no job" wait_for 10 reports wrapper running
on 'touch /run/hold; systemctl restart --no-block worker'
check "the restart of a needed member is a job" wait_for 10 reports wrapper 'stopping job'
on 'rm /run/hold; systemctl start worker; systemctl kill --signal=KILL worker'
check "the crash of a needed member is reported" wait_for 10 reports wrapper 'failed crashed'
on 'systemctl start worker; systemctl reload --no-block worker'
check "a reload is no job" wait_for 10 reports wrapper running

write_init_script() { # NAME START STOP
    # shellcheck disable=SC2016  # for the script
    printf '#!/bin/sh\ncase $1 in\nstart) %s ;;\nstop) %s ;;\nesac\n' "$2" "$3" | lab_write server01 "/etc/init.d/$1" 755
}
STOP_DAEMON='start-stop-daemon --stop --retry 5 --pidfile /run/daemon.pid'
write_init_script daemon 'start-stop-daemon --start -b -m --pidfile /run/daemon.pid --startas /bin/sleep 1000' "$STOP_DAEMON"
write_init_script firewall true true
on 'systemctl daemon-reload'
unit start firewall >/dev/null
check "an init script that never had a daemon runs" reports firewall running
check "the status cache watches the daemon of an init script" grep 'watch=[1-9]' <(unit start daemon)
on "$STOP_DAEMON"
check "the death of that daemon is reported" wait_for 10 reports daemon 'failed lost_processes'
check "a start revives it" grep '^running.*active (running)' <(unit start daemon)
on "$STOP_DAEMON"
wait_for 10 reports daemon 'failed lost_processes'
check "its stop is proven, although the init script fails without its daemon" grep ^stopped <(unit stop daemon)

# apt unpacks and configures a package in separate runs of dpkg. This dpkg first records the report.
join_scripts "$UNIT_FUNCTIONS systemd/status.sh" | lab_write server01 /opt/status
printf '#!/bin/sh\nsh /opt/status jvm >>/run/reports\nexec dpkg "$@"\n' | lab_write server01 /opt/dpkg 755
printf '%s\n' 'Package: jvm' 'Version: 1' 'Architecture: all' 'Maintainer: nobody' 'Description: test' |
    lab_write server01 /opt/jvm/DEBIAN/control
printf '#!/bin/sh\nsystemctl stop jvm\njournalctl --sync\n' | lab_write server01 /opt/jvm/DEBIAN/preinst 755
printf '#!/bin/sh\nsh /opt/status jvm >>/run/reports\nsystemctl start jvm\n' | lab_write server01 /opt/jvm/DEBIAN/postinst 755
on 'systemctl start jvm; dpkg-deb --build /opt/jvm; dpkg -i /opt/jvm.deb
    apt-get -qqy -o Dir::Bin::dpkg=/opt/dpkg -o Dir::State::lists=/opt/jvm install --reinstall /opt/jvm.deb' >/dev/null
check "dpkg holds the lock, and so does apt during and between its runs of dpkg" lab_on server01 awk '
    { print } /^stopped/ { stopped++ } /stopped_by_job package_lock/ { locked++ }
    END { exit stopped < 3 || locked != stopped }' /run/reports
