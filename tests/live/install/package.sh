#!/bin/bash
# Tests the Debian packages on a fresh Debian. server01 runs batond for itself and server02. The packages are installed,
# started, restarted and upgraded while the service runs, then removed and purged; the service must not be interrupted.
# shellcheck disable=SC2016  # scripts for the servers' shells
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
[ -n "${LAB_DIR:-}" ] || "$LAB_HERE/debian" "$1" || exit 1
lab_enter systemd "$@"
# shellcheck disable=SC2034  # for the lab
LAB_IMAGE=$LAB_BUILD/lab/debian LAB_AT=server01 LAB_GROUP=served
# Use the addresses of baton-pool(7), because etcd derives the member IDs that the page shows from them.
LAB_NET=10.9.0 LAB_FLOATING=10.9.0.100
lab_address() { case $1 in server0?) echo "10.9.0.${1#server0}" ;; client) echo 10.9.0.50 ;; *) echo 10.9.0.9 ;; esac; }
lab_up records

on() { lab_on server01 env DEBIAN_FRONTEND=noninteractive "$@"; }
as() { on runuser -u "$1" -- "${@:2}"; }
property() { on systemctl show --value -p "$2" "$1"; }
install_from() { on sh -c "apt-get install -y --no-install-recommends $1/*.deb"; }

configure() {
    LAB_GROUP=served
    echo served >"$LAB_DIR/server01/runs-batond"
    lab_write server01 /etc/baton/baton.xml <<END
<baton>
  <log to="journald"/>
  <secret name="token" file="credential:token"/>
  <group name="$LAB_GROUP">
    <resources><address ip="$LAB_FLOATING/24" interface="$LAB_INTERFACE"/>
      <unit name="records.service" port="$SERVICE_PORT"/></resources>
    <policy>
      <set name="every" value="0.5"/> <set name="timeout" value="20"/> <set name="status_deadline" value="30"/>
    </policy>
    <node name="server01" address="10.9.0.1" priority="1"><ssh user="root"/></node>
    <node name="server02" address="10.9.0.2" priority="2"><ssh user="root"/></node>
  </group>
</baton>
END
}

# Prints a value that changes with any move, restart or outage of the service.
fingerprint() { echo "$(property records InvocationID) epoch $(lab_status .epoch) $(grep -c " down$" "$LAB_DIR/evidence/presence")"; }
did_not_notice() { wait_for lab_is_active server01 && still_prints "$before" fingerprint; }

# Rebuilds the packages with a higher version.
make_upgrade() {
    local deb tree=$LAB_DIR/deb
    mkdir "$(lab_disk server01)/next"
    for deb in "$LAB_BUILD"/lab/packages/*.deb; do
        rm -rf "$tree" && dpkg-deb -R "$deb" "$tree" &&
            sed -i -E 's/^Version: .*/&+next/; s/\(= ([^)]*)\)/(= \1+next)/' "$tree/DEBIAN/control" &&
            dpkg-deb --root-owner-group -Znone -b "$tree" "$(lab_disk server01)/next/" || return
    done
}

# ---- Installed, not configured -----------------------------------------------------------------

cp -R "$LAB_BUILD/lab/packages" "$(lab_disk server01)/"
require "apt installs the packages" install_from /packages
check "the installation prints the next steps" output_has "service batond start"
check "without a configuration nothing runs and nothing has failed" \
    on sh -c '! systemctl is-active batond && ! systemctl is-failed batond'
check "the manual and the policies are there" \
    on ls /usr/share/man/man8/batond.8.gz /usr/share/baton/policies/default.lua /usr/share/baton/lua/types/baton.d.lua
check "the units have a good systemd-analyze security score" \
    on systemd-analyze security --no-pager --threshold=23 batond.service baton-runner.service

# ---- Running -----------------------------------------------------------------------------------

check "the user baton makes its key" as baton ssh-keygen -q -t ed25519 -N "" -f /var/lib/baton/.ssh/id_ed25519
for host in server01 server02; do
    on cat /var/lib/baton/.ssh/id_ed25519.pub | lab_on $host sh -c 'cat >>~/.ssh/authorized_keys'
done
as baton tee /var/lib/baton/.ssh/known_hosts <"$LAB_DIR/controller/known_hosts" >/dev/null
configure
echo hush | lab_write server01 /etc/baton/token 600
printf '[Service]\nLoadCredential=token:/etc/baton/token\n' | lab_write server01 /etc/systemd/system/batond.service.d/override.conf
on systemctl daemon-reload
check "root checks the configuration" on batond --config /etc/baton/baton.xml --check
is_reached() { lab_baton preflight served --json | jq -e '.groups[0].checks[] | select(.name == "reached" and .node == "server02").outcome == "ok"'; }
check "root's preflight logs in with the daemon's key" is_reached
lab_serve_on server01 # Baton itself would prefer the server that is not the controller.
require "batond starts" on systemctl start batond
require "server01 serves" wait_for lab_all_well server01
check "batond runs as baton, with one capability" on sh -c '
    [ "$(stat -c %U /proc/$1)" = baton ] && grep "^CapEff:.0*2000$" /proc/$1/status && grep "^CapBnd:.0*2000$" /proc/$1/status' \
    sh "$(property batond MainPID)"

printf '#!/bin/sh\n{ id -un; cat /var/lib/baton/.ssh/id_ed25519; } >/var/lib/baton-hooks/said 2>&1\n' |
    lab_write server01 /etc/baton/hooks/paused.d/10-try 755
lab_baton pause served --reason test >/dev/null
check "a hook can't read the daemon's key" wait_for on grep "Permission denied" /var/lib/baton-hooks/said
check "... it runs as a user of its own" on grep -x baton-hooks /var/lib/baton-hooks/said
check '... which "baton hooks" names' on sh -c 'baton resume served && baton hooks | grep "run as baton-hooks\."'
on sh -c 'useradd -G baton reader && useradd stranger'
check "a member of the group reads the status" as reader baton status
check "... and can't act" not as reader baton pause served
check "a user outside the group can't read the status" not as stranger baton status
check "batond moves the service by ssh" lab_baton failover served --to server02 --wait
check "server02 serves" wait_for lab_all_well server02
check "... and back" lab_baton failover served --to server01 --wait
check "server01 serves" wait_for lab_all_well server01

# ---- Reloaded, restarted, upgraded --------------------------------------------------------------

before=$(fingerprint)
check "systemctl reload" on systemctl reload batond
check "a restart" on systemctl restart batond
check "... the service was not interrupted" did_not_notice
on mv /etc/baton/baton.xml /etc/baton/aside
check "a restart without the configuration file" on systemctl restart batond
check "... the service was not interrupted" did_not_notice
check "... and there is a warning" on sh -c 'baton check | grep "WARNING.*last accepted configuration"'
on mv /etc/baton/aside /etc/baton/baton.xml
require "packages with a higher version are built" make_upgrade
process=$(property batond MainPID)
check "apt upgrades the packages" install_from /next
check "... the service was not interrupted" did_not_notice
check "... another batond runs" test "$(property batond MainPID)" != "$process"

# ---- Removed, purged ---------------------------------------------------------------------------

before=$(property records InvocationID)
check "apt removes the packages" on apt-get remove -y batond baton baton-doc
check "nothing of Baton runs" on find /proc -maxdepth 1 \( -user baton -o -user baton-hooks \) -exec false {} +
for host in server01 server02; do
    check "$host has no drop-in, unit or command of a node" lab_on $host sh -c '
        ! find /etc/systemd/system /usr/local /run/baton-permit -type f -path "*baton*" ! -name override.conf | grep .'
done
check "the owner's unit starts at boot" on systemctl is-enabled records
check "the standby's does not" not lab_on server02 systemctl is-enabled records
check "configuration and state are left" on test -s /etc/baton/baton.xml -a -s /var/lib/baton/journal.db
check "apt purges the packages" on apt-get purge -y batond baton baton-doc
check "nothing is left, no file and no user" on sh -c '
    ! getent passwd baton && ! getent group baton && ! getent passwd baton-hooks && ! getent group baton-hooks &&
    ! ls -d /etc/baton /var/lib/baton /var/lib/baton-hooks /run/baton /usr/share/baton /usr/share/doc/baton* 2>/dev/null | grep .'
check "the service runs on, with its address" wait_for lab_served_by server01
check "... by the same process" still_prints "$before" property records InvocationID
