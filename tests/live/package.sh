#!/bin/bash
# The Debian packages on a machine of their own: a real systemd as process 1 in a folder, two
# servers behind one floating address, a monitor that is one of them. Installed, started, upgraded
# and restarted while the service is served, removed, purged; the service must not notice.
#
# The folder is what this machine has, with a layer above it that is thrown away. With
# BATON_TEST_LONG=1 another one is made by debootstrap, from nothing.
#
#   package.sh BUILD_DIRECTORY [FOLDER]    FOLDER: has the three packages already
# shellcheck disable=SC2016 # scripts are for the machine's own shell
set -u
root=$(cd "$(dirname "$0")/../.." && pwd)
ready=${2:-}

skip() {
    echo "skipped: $*"
    exit 77
}
# shellcheck source=tests/able
. "$(dirname "$0")/../able" namespaces
"$root/tools/install-packages" package || skip "not all packages of [package] in tools/packages are here"

# All mounts are in a namespace of this script's own: they go with it.
if [ -z "${BATON_PACKAGE_INSIDE:-}" ]; then
    BATON_PACKAGE_INSIDE=1 exec unshare --mount --propagation private "$0" "$@"
fi

work=$(mktemp -d "${TMPDIR:-/tmp}/baton-machine.XXXXXX") || exit 2
nspawn='' leader='' passed=0 failed=0

# shellcheck disable=SC2317 # called by the trap
clean_up() {
    power_off
    umount -R "$work/disk" 2>/dev/null
    rm -rf "$work"
}
trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

wait_for() { # SECONDS COMMAND…
    local end=$((SECONDS + $1))
    shift
    until "$@" >/dev/null 2>&1; do
        [ $SECONDS -lt $end ] || return 1
        sleep 0.1
    done
}

check() { # WHAT COMMAND…
    local what=$1
    shift
    if "$@" >"$work/said" 2>&1; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        printf 'failed: %s\n' "$what"
        tail -n 15 "$work/said" | sed 's/^/    /'
    fi
}

give_up() {
    echo "$*"
    [ -z "$leader" ] || on sh -c "baton status; journalctl --no-pager -n 40 -o cat -t batond -t baton-guardian \
        -t polkitd -u batond -u baton-guardian"
    echo "$passed passed, $((failed + 1)) failed"
    exit 1
}

# ---- The machine ------------------------------------------------------------------------------

# Only what the test wants is started in it.
make_disk() {
    mkdir -p "$work/disk"
    mount -t tmpfs -o size=3g,mode=755 tmpfs "$work/disk" || return 1
    mkdir "$work/disk"/{up,work,root}
    machine=$work/disk/root
    if [ "$1" = new ]; then
        debootstrap --variant=minbase --include=systemd-sysv,dbus,iproute2,openssh-server \
            bookworm "$machine" >"$work/debootstrap.log" 2>&1 ||
            { tail -n 20 "$work/debootstrap.log" && return 1; }
        echo '127.0.0.1 localhost' >"$machine/etc/hosts" # an installer's work; etcd wants it
    else
        mount -t overlay overlay \
            -o "lowerdir=/,upperdir=$work/disk/up,workdir=$work/disk/work" "$machine" || return 1
        rm -rf "$machine"/etc/systemd/system/*.{wants,requires} "$machine/var/lib/man-db/auto-update" \
            "$machine/usr/sbin/policy-rc.d" "$machine/root"
        mkdir "$machine/root"
    fi
    rm -f "$machine/etc/machine-id" "$machine/etc/resolv.conf"
    : >"$machine/etc/machine-id"
    mkdir -p "$machine/packages"
}

# The first child of systemd-nspawn only makes the machine's process 1, and goes.
is_up() {
    leader=$(pgrep -P "$nspawn" | tail -n 1)
    on systemctl is-active multi-user.target
}

power_on() {
    systemd-nspawn --quiet --directory="$machine" --register=no --keep-unit --private-network \
        --machine=baton-package --console=pipe --boot -- --unit=multi-user.target \
        </dev/null >"$work/console.log" 2>&1 &
    nspawn=$!
    wait_for 150 is_up
}

power_off() {
    [ -n "$nspawn" ] || return 0
    pkill -KILL -P "$nspawn" # a power switch: all that is in it ends with its process 1
    wait "$nspawn" 2>/dev/null
    nspawn='' leader=''
}

on() { # COMMAND… on the machine, as root
    nsenter --target "$leader" --mount --uts --ipc --net --pid --root \
        env -i --chdir=/ PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root \
        LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive "$@"
}

as() { # USER COMMAND…
    local user=$1
    shift
    on runuser -u "$user" -- "$@"
}

# ---- What runs there ---------------------------------------------------------------------------

# server01 is the machine, server02 a network of its own behind a cable, with the same systemd. What
# is served is a unit for each.
make_servers() {
    mkdir -p "$machine/run/sshd" "$machine/etc/baton"
    cat >"$machine/etc/systemd/system/served@.service" <<'UNIT'
[Service]
ExecStart=/bin/sleep infinity
UNIT
    cat >"$machine/etc/ssh/lab.conf" <<'SSHD'
HostKey /etc/ssh/lab_key
PidFile none
UsePAM no
LogLevel ERROR
StrictModes no
AuthorizedKeysFile /etc/ssh/lab_authorized
SSHD
    on sh -euc '
        ssh-keygen -q -t ed25519 -N "" -f /etc/ssh/lab_key
        mkdir -p /run/sshd
        ip netns add two
        ip link add lan type veth peer name lan netns two
        ip address add 10.9.0.1/24 dev lan
        ip link set lan up
        ip -n two address add 10.9.0.2/24 dev lan
        ip -n two link set lan up
        ip -n two link set lo up
        systemd-run -q --unit=sshd-one /usr/sbin/sshd -D -f /etc/ssh/lab.conf
        systemd-run -q --unit=sshd-two -p NetworkNamespacePath=/run/netns/two \
            /usr/sbin/sshd -D -f /etc/ssh/lab.conf -o "SetEnv SERVER=server02"'
}

# As the manual says.
make_key() {
    as baton ssh-keygen -q -t ed25519 -N "" -f /var/lib/baton/.ssh/id_ed25519 &&
        on cp /var/lib/baton/.ssh/id_ed25519.pub /etc/ssh/lab_authorized &&
        as baton sh -c 'ssh-keyscan -t ed25519 10.9.0.2 >/var/lib/baton/.ssh/known_hosts' &&
        on chmod 644 /etc/ssh/lab_authorized
}

configure() { # PEERS WAY1 WAY2 GUARDIAN GROUP
    cat >"$machine/etc/baton/baton.xml" <<XML
<baton>
  <log to="journald"/>
  <secret name="token" file="credential:token"/>
  $1
  <group name="$5">
    <address ip="10.9.0.100/24" interface="lan"/>
    <policy file="generic-service.lua">
      <set name="start_command" value='systemctl start "served@\${SERVER:-server01}"'/>
      <set name="stop_command" value='systemctl stop "served@\${SERVER:-server01}"'/>
      <set name="status_command" value='systemctl is-active "served@\${SERVER:-server01}"'/>
      <set name="every" value="0.5"/>
      <set name="timeout" value="20"/>
      <set name="look_deadline" value="30"/>
      <set name="deadline" value="60"/>
      <set name="settle" value="0.5"/>
    </policy>
    $4
    <node name="server01" address="10.9.0.1" priority="1">$2</node>
    <node name="server02" address="10.9.0.2" priority="2">$3</node>
  </group>
</baton>
XML
}

# What baton-peers(7) has the reader type or write; apt has been there already.
example() { # KIND NAME
    MARK=".\\\" example: $1 $2" awk 'index($0, ENVIRON["MARK"]) == 1 { found = 1; next } found && /^\.Bd/ { on = 1; next }
        on && /^\.Ed/ { exit } on' "$root/tools/man/baton-peers.7" | sed 's/\\e/\\/g'
}
typed() { # KIND NAME
    on sh -euc "apt() { :; }
$(example "$1" "$2")"
}

# The set-up of the guide, as far as server01 goes: a cluster of one, in place of the one that the
# package has started.
set_up_peers() {
    on systemctl start etcd && typed shell certificates &&
        on sh -c 'cd /etc/baton && cp server01.pem node.pem && cp server01.key node.key' &&
        typed guide etcd || return 1
    on batond --config /etc/baton/baton.xml --check 2>&1 |
        grep 'key /etc/baton/node.key: Permission denied' || return 1 # not the service's yet
    typed guide units || return 1
    ! on batond --config /etc/baton/baton.xml --check 2>&1 | grep 'Permission denied' || return 1
    example file etcd | sed 's/^\(ETCD_INITIAL_CLUSTER=[^,]*\),.*/\1/' >"$machine/etc/default/etcd"
    on systemctl start etcd
}

shows_server01() {
    typed guide members | tee "$work/members"
    example file members | head -n 1 | cmp - "$work/members"
}

configure_monitor() {
    configure "" "<local/>" '<ssh user="root"/>' "" served
}

configure_peers() {
    configure '<peers self="server01">
    <etcd ca="ca.pem" certificate="node.pem" key="node.key"><endpoint url="https://10.9.0.1:2379"/></etcd>
    <lease ttl="30s" renew="2s" stop="10s" guardian="10s" margin="1s"/>
  </peers>' "" "" '<guardian><stop command="systemctl stop served@server01.service"/></guardian>' mail
}

property() { # UNIT NAME
    on systemctl show --value -p "$2" "$1"
}

serves() { # SERVER: it is Active, its unit runs and has the address
    local namespace=()
    [ "$1" = server01 ] || namespace=(ip netns exec two)
    on systemctl -q is-active "served@$1" &&
        on "${namespace[@]}" ip -o address show dev lan | grep -qF 10.9.0.100/24 &&
        on baton status --json | jq -e --arg node "$1" '.groups[0] | .holder == $node and
            (.nodes[] | select(.name == $node) | .state == "Active")'
}

# One line that changes with any move, restart or gap of the service.
evidence() {
    echo "$(property served@server01 InvocationID) epoch $(on baton status --json | jq '.groups[0].epoch')"
}

# From here on every change of an address is written down, as the kernel tells it.
watch_address() {
    on ip monitor address >"$work/addresses" 2>&1 & # ends with the machine
}

untouched() { # BEFORE
    [ "$(evidence)" = "$1" ] || { echo "was $1, is $(evidence)" && return 1; }
    ! grep Deleted "$work/addresses"
}

# ---- The packages ------------------------------------------------------------------------------

# The same again with a higher version: an upgrade as apt sees it.
renew() { # FOLDER
    local deb
    mkdir "$1"
    for deb in "$machine"/packages/*.deb; do
        rm -rf "$work/deb"
        dpkg-deb -R "$deb" "$work/deb" &&
            sed -i -E 's/^Version: .*/&+next/; s/\(= ([^)]*)\)/(= \1+next)/' "$work/deb/DEBIAN/control" &&
            dpkg-deb --root-owner-group -Znone -b "$work/deb" "$1/$(basename "$deb")" || return 1
    done >/dev/null
}

install_from() { # FOLDER on the machine
    on sh -c "apt-get install -y --no-install-recommends $1/*.deb"
}

if [ -z "$ready" ]; then
    ready=$work/packages
    check "the packages are built, and lintian accepts them" "$root/tools/package" --lint --out "$ready"
    ls "$ready"/batond_*.deb >/dev/null 2>&1 || give_up "there are no packages"
fi
kind=overlay
[ "${BATON_TEST_LONG:-}" != 1 ] || kind=new
make_disk $kind || give_up "no folder for the machine"
cp "$ready"/{baton,batond,baton-doc}_*.deb "$machine/packages/"
if [ $kind = new ]; then # it has no network later
    cp /etc/resolv.conf "$machine/etc/"
    chroot "$machine" sh -c 'apt-get update && apt-get install -y --download-only \
        --no-install-recommends /packages/*.deb && apt-get install -y --no-install-recommends \
        polkitd jq iputils-ping openssl etcd-server etcd-client' >"$work/apt.log" 2>&1 || give_up "$(tail -n 5 "$work/apt.log")"
    rm "$machine/etc/resolv.conf"
fi
power_on || { tail -n 30 "$work/console.log"; give_up "systemd does not come up"; }

# ---- Installed, not configured -----------------------------------------------------------------

check "apt installs them" install_from /packages
cp "$work/said" "$work/installed"
check "what to do next is said" grep "service batond start" "$work/installed"
check "without a configuration nothing runs and nothing failed" \
    on sh -c '! systemctl is-active batond && ! systemctl is-failed batond'
check "the manual, the policies and the completion are there" on sh -c \
    'ls /usr/share/man/man8/batond.8.gz /usr/share/baton/policies/generic-service.lua /usr/share/baton/lua/baton.d.lua'
check "the score of the units is good" on systemd-analyze security --no-pager --threshold=23 \
    batond.service baton-guardian.service baton-runner.service

# ---- Served ------------------------------------------------------------------------------------

make_servers >"$work/said" 2>&1 || give_up "$(cat "$work/said")"
check "the user baton makes its key" make_key
configure_monitor
printf 'served@server01.service\n' >>"$machine/etc/baton/units"
echo hush >"$machine/etc/baton/token" && chmod 600 "$machine/etc/baton/token"
mkdir -p "$machine/etc/systemd/system/batond.service.d"
printf '[Service]\nLoadCredential=token:/etc/baton/token\n' \
    >"$machine/etc/systemd/system/batond.service.d/override.conf"
on systemctl daemon-reload
check "root checks the configuration" on batond --config /etc/baton/baton.xml --check
check "root's preflight enters the servers by the service's key" on sh -c 'baton preflight served --json |
    jq -e ".groups[0].checks[] | select(.name == \"reached\" and .node == \"server02\").outcome == \"ok\""'
check "it starts" on systemctl start batond
wait_for 90 serves server01 || give_up "server01 does not serve"
check "it runs as baton, with two capabilities" on sh -c '
    pid=$(systemctl show --value -p MainPID batond)
    [ "$(stat -c %U /proc/$pid)" = baton ] && grep "^CapEff:.0*3000$" /proc/$pid/status &&
        grep "^CapBnd:.0*3000$" /proc/$pid/status'
mkdir -p "$machine/etc/baton/hooks/paused.d"
printf '#!/bin/sh\n{ id -un; cat /var/lib/baton/.ssh/id_ed25519; } >/var/lib/baton-hooks/told 2>&1\n' \
    >"$machine/etc/baton/hooks/paused.d/10-tell"
chmod 755 "$machine/etc/baton/hooks/paused.d/10-tell"
check "a hook is run" on sh -c 'baton pause served --reason test && for i in $(seq 100); do
    [ -s /var/lib/baton-hooks/told ] && break; sleep 0.1; done; baton resume served'
check "... as a user of its own, who can't read the daemon's key" on sh -c '
    cat /var/lib/baton-hooks/told; grep -qx baton-hooks /var/lib/baton-hooks/told &&
    grep -q "Permission denied" /var/lib/baton-hooks/told'
check "... and \"baton hooks\" names that user" on sh -c 'baton hooks | grep "run as baton-hooks\."'
on sh -c 'useradd -G baton looker && useradd stranger' >/dev/null 2>&1
check "a member of the group looks" as looker baton status
check "... and does not act" as looker sh -c '! baton pause served'
check "a stranger does not look" as stranger sh -c '! baton status'
check "it moves the service by ssh, as root wishes" on baton failover served --to server02 --wait
check "server02 serves" wait_for 90 serves server02
check "... and back" on baton failback served --wait
check "server01 serves" wait_for 90 serves server01

# ---- Reloaded, restarted, upgraded --------------------------------------------------------------

watch_address
before=$(evidence)
check "systemctl reload takes the configuration anew" on systemctl reload batond
check "a restart" on systemctl restart batond
wait_for 90 serves server01 || give_up "server01 does not serve after the restart"
check "... the service did not notice" untouched "$before"
renew "$machine/next" || give_up "no packages of a higher version"
process=$(property batond MainPID)
check "apt upgrades them" install_from /next
wait_for 90 serves server01 || give_up "server01 does not serve after the upgrade"
check "... another batond runs" test "$(property batond MainPID)" != "$process"
check "... the service did not notice" untouched "$before"

# ---- The guardian ------------------------------------------------------------------------------

if on sh -c 'command -v etcd && command -v etcdctl' >/dev/null; then
    # Another group, from nothing: a store that is new would else be taken for an old copy.
    on sh -c 'systemctl stop batond served@server01; ip address del 10.9.0.100/24 dev lan'
    configure_peers
    check "the guide for peers sets up the store" set_up_peers
    check "... whose member is as the page shows it" shows_server01
    check "with peers it starts" typed guide start
    wait_for 90 serves server01 || give_up "server01 does not serve by its lease"
    check "the guardian has a unit of its own" on systemctl is-active baton-guardian
    before="$(evidence) $(property baton-guardian MainPID)"
    check "a restart" on systemctl restart batond
    wait_for 90 serves server01 || give_up "server01 does not serve after the restart"
    check "... leaves guardian and service alone" \
        test "$(evidence) $(property baton-guardian MainPID)" = "$before"
    on systemctl stop batond
    check "the guardian stops the service when batond is gone for good" \
        wait_for 90 on sh -c '! systemctl -q is-active served@server01 && ! ip address show lan | grep 10.9.0.100'
    configure_monitor
    on systemctl start batond
    wait_for 90 serves server01 || give_up "server01 does not serve on the monitor's word"
fi

# ---- Removed, purged ---------------------------------------------------------------------------

before=$(property served@server01 InvocationID)
check "apt removes them" on apt-get remove -y batond baton baton-doc
check "nothing of it runs" on sh -c '! pgrep -u baton,baton-hooks'
check "configuration and state are left" on test -s /etc/baton/baton.xml -a -s /var/lib/baton/journal.db
check "apt purges them" on apt-get purge -y batond baton baton-doc
check "nothing is left, no file and no user" on sh -c '
    ! getent passwd baton && ! getent group baton && ! getent passwd baton-hooks && ! getent group baton-hooks &&
    ! ls -d /etc/baton /var/lib/baton /var/lib/baton-hooks /run/baton /usr/share/baton /usr/share/doc/baton* 2>/dev/null'
check "the service runs on, with its address" on sh -c "
    systemctl -q is-active served@server01 && ip address show lan | grep -F 10.9.0.100/24 &&
        [ \"\$(systemctl show --value -p InvocationID served@server01)\" = $before ]"

echo "$passed passed, $failed failed"
[ $failed = 0 ]
