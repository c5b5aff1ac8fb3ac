#!/bin/bash
# `baton new` against two real sshd, with real passwords and sudo: by flags and on a terminal, as root
# and as on stock Debian. A script stands in for systemctl; any-service.sh has the real one.
#
# All of it happens in namespaces, with layers over /etc, /usr and /var that are thrown away.
# shellcheck disable=SC2016,SC2317 # scripts are for other shells; functions are called by check
set -u
build=$(cd "${1:-build}" && pwd) || exit 2
root=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=tests/able
. "$root/tests/able" namespaces sshd ssh-keyscan sudo expect socat jq
if [ -z "${BATON_NEW_WORK:-}" ]; then
    work=$(mktemp -d "${TMPDIR:-/tmp}/baton-asks.XXXXXX") || exit 2
    trap 'rmdir "$work"' EXIT
    BATON_NEW_WORK=$work unshare --mount --net --pid --fork --kill-child --mount-proc "$0" "$@"
    exit
fi
work=$BATON_NEW_WORK passed=0 failed=0
export PATH=$build/tools/baton:$build/core/daemon:$PATH LC_ALL=C.UTF-8
unset SUDO_USER SSH_AUTH_SOCK BATON_SOCKET

check() { # WHAT COMMAND…
    if "${@:2}" >"$work/check" 2>&1; then passed=$((passed + 1)); else
        failed=$((failed + 1))
        printf 'failed: %s\n' "$1"
        tail -n 25 "$work/check" "$work/said" | sed 's/^/    /'
    fi
}
wait_for() { # COMMAND…
    local end=$((SECONDS + 60))
    until "$@" 2>/dev/null; do
        [ $SECONDS -lt $end ] || return 1
        sleep 0.1
    done
}

# ---- The machines -------------------------------------------------------------------------------

mount -t tmpfs -o mode=755 tmpfs "$work" && mount -t tmpfs -o mode=755 tmpfs /run || exit 2
for folder in etc usr var; do
    mkdir -p "$work/layers/$folder"/{up,work}
    mount -t overlay -o "lowerdir=/$folder,upperdir=$work/layers/$folder/up,workdir=$work/layers/$folder/work" \
        overlay "/$folder" || { echo "skipped: no overlay can be mounted here" && exit 77; }
done
data=$(sed -n 's/^CMAKE_INSTALL_PREFIX:PATH=//p' "$build/CMakeCache.txt")/share/baton
rm -rf /etc/baton /var/lib/baton
mkdir -p "$data" /etc/baton /run/sshd "$work"/{own,shared}
cp -r "$root/lua" "$root/policies" "$data" && chmod -R go-w "$data"

# Each server has its own /run and its own $work/own, with root's home and the unit's state.
sed -i -E "s,^(root(:[^:]*){4}):[^:]*:.*,\\1:$work/own:/bin/sh," /etc/passwd
useradd -d / -s /bin/sh -G sudo alice && useradd -d / -s /bin/sh bob || exit 2
password='it'\''s $ecret'
printf '%s\n' "$password" >"$work/password"
printf '%s:%s\n' root "$password" alice "$password" bob "$password" | chpasswd -c SHA256
printf '127.0.0.1 localhost server01 server02\n10.9.0.2 second\n' >"$work/hosts" && mount --bind "$work/hosts" /etc/hosts

cat >/usr/local/bin/systemctl <<'END'
#!/bin/bash
cd ~root || exit 1
unit=${!#}
case $1:${unit%.service} in
enable:batond) exit ;;
restart:batond) pid=$(cat batond.pid) && kill $pid && while [ -e /proc/$pid/exe ]; do sleep 0.1; done
    setsid -f sh -c 'echo $$ >batond.pid; exec batond --config /etc/baton/baton.xml' >batond.log 2>&1
    until baton status >/dev/null 2>&1; do sleep 0.1; done; exit ;;
*:redis | *:redis-server) unit=redis-server.service ;;
*:other) unit=other.service ;;
*) echo not-found; exit 0 ;;
esac
state=inactive boot=disabled
[ ! -e $unit.pid ] || state=active
[ ! -e $unit.enabled ] || boot=enabled
case $1 in
show) if [ "$2" = --value ]; then echo loaded; else
    printf '%s\n' Id=$unit LoadState=loaded ActiveState=$state UnitFileState=$boot; fi ;;
is-active) echo $state; [ $state = active ] || exit 3 ;;
is-enabled) echo $boot ;;
enable) touch $unit.enabled ;;
disable) rm $unit.enabled; [ ! -e interrupt ] || kill "$(cat /var/tmp/baton.pid)" ;;
stop) [ $state = inactive ] || { kill "$(cat $unit.pid)"; rm $unit.pid; } ;;
start) [ $state = inactive ] || exit 0
    if [ $unit = other.service ]; then set -- sleep infinity; else set -- socat TCP-LISTEN:6379,fork,reuseaddr EXEC:true; fi
    setsid "$@" </dev/null >/dev/null 2>&1 &
    echo $! >$unit.pid ;;
esac
END
chmod 755 /usr/local/bin/systemctl

ip link set lo up && ip link add lan type bridge && ip address add 10.9.0.5/24 dev lan && ip link set lan up || exit 2
sshd=() fingerprint=()
on() { # SERVER COMMAND…
    nsenter --target "${sshd[$1]}" --mount --net --uts "${@:2}"
}
sshd_answers() { ssh-keyscan -t ed25519 "10.9.0.$1" >/dev/null; }
let_root_in() { # SERVER HOW
    printf '%s\n' "HostKey $work/$1/host" "PermitRootLogin $2" 'PidFile none' 'UsePAM no' >"$work/$1/sshd_config"
    [ -z "${sshd[$1]:-}" ] || { kill -HUP "${sshd[$1]}" && wait_for sshd_answers "$1"; }
}
for n in 1 2; do
    mkdir -p "$work/$n/.ssh"
    ssh-keygen -q -t ed25519 -N '' -f "$work/$n/host"
    fingerprint[n]=$(ssh-keygen -lf "$work/$n/host.pub" | cut -d' ' -f2)
    printf '# a line without its end' >"$work/$n/.ssh/authorized_keys"
    let_root_in $n prohibit-password
    ip netns add $n && ip link add to$n type veth peer name eth0 netns $n && ip link set to$n master lan up &&
        ip -n $n address add 10.9.0.$n/24 dev eth0 && ip -n $n link set eth0 up && ip -n $n link set lo up || exit 2
    nsenter --net=/run/netns/$n unshare --mount --uts sh -ec 'hostname "server0$2"; mount --bind "$1/$2" "$1/own"
        mount -t tmpfs -o mode=755 tmpfs /run; mkdir /run/sshd; exec "$3" -D -f "$1/$2/sshd_config"' \
        sh "$work" $n "$(command -v sshd)" &
    sshd[n]=$!
    wait_for sshd_answers $n || exit 2
done

# ---- What is asked of them ----------------------------------------------------------------------

# Later options replace these.
flags=(--servers "10.9.0.1,second" --host-keys "${fingerprint[1]},${fingerprint[2]}" --user alice
    --password-file "$work/password" --unit redis --address 10.9.0.100)

ends() { # CODE WORDS OPTION…
    sh -c 'echo $$ >/var/tmp/baton.pid; exec baton new "$@"' sh "${@:3}" </dev/null >"$work/said" 2>&1
    [ $? = "$1" ] && grep -F -- "$2" "$work/said"
}
state() {
    ls -A /etc/baton
    grep -h '' "$work"/[12]/.ssh/authorized_keys "$work"/[12]/*.pid /etc/baton/baton.xml
    ls "$work"/[12]/*.enabled
    pgrep -f '^ssh: /tmp/baton-new'
} 2>/dev/null
refuses() { # CODE WORDS OPTION…: and all stays as it was
    state >"$work/before"
    ends "$@" && wait_for is_as_before
}
is_as_before() { state | diff "$work/before" -; }
serves() { # SERVER, and the other does not
    on "$1" systemctl is-active redis && on "$1" ip address | grep -F 10.9.0.100/24 &&
        ! on $((3 - $1)) systemctl is-active redis && socat -u /dev/null TCP:10.9.0.100:6379
}
start_afresh() {
    local pid n
    pid=$(cat "$work/own/batond.pid")
    kill "$pid" && wait_for test ! -e "/proc/$pid/exe"
    rm -rf /etc/baton/* /var/lib/baton
    for n in 1 2; do
        on $n sh -c 'systemctl stop redis; systemctl stop other; ip address del 10.9.0.100/24 dev eth0' 2>/dev/null
        : >"$work/$n/.ssh/authorized_keys"
    done
}
# Types each answer after its question; \003 is Ctrl-C.
talk() { # CODE QUESTION ANSWER…
    expect -f - -- "${@:2}" >"$work/said" 2>&1 <<'END'
set timeout 100
spawn baton new
foreach {question answer} $argv {
    expect -exact $question { send -- "$answer\r" } default { puts "not asked: $question"; exit 99 }
}
expect eof {} timeout { exit 98 }
exit [lindex [wait] 3]
END
    [ $? = "$1" ]
}

# ---- Refusals -----------------------------------------------------------------------------------

on 1 systemctl enable redis && on 2 systemctl enable redis
check "a missing answer names its flag" refuses 2 --servers --yes
check "--yes trusts no host key" refuses 2 --host-keys --servers 10.9.0.1,10.9.0.2 --yes
check "another host key" refuses 1 "no host key of 10.9.0.1" "${flags[@]}" --host-keys "${fingerprint[1]}x" --yes
check "root by password, on stock Debian" refuses 1 "may use sudo" "${flags[@]}" --user root --yes
check "a user without sudo" refuses 1 "sudo on 10.9.0.1 refuses bob" "${flags[@]}" --user bob --yes
check "a unit that is not there" refuses 1 "server01 has no unit reddis" "${flags[@]}" --unit reddis --yes
check "an address of another machine" refuses 1 "another machine answers" "${flags[@]}" --address 10.9.0.5 --yes
check "an address of another network" refuses 2 "in no network" "${flags[@]}" --address 10.9.1.100 --yes
check "--dry-run says the plan" refuses 0 "disable redis-server.service at boot on server02" "${flags[@]}" --dry-run --yes
check "nothing is done without --yes" refuses 2 --yes "${flags[@]}"
check "a directory that is not shared: all is taken back" refuses 1 "same share" "${flags[@]}" --share "$work/own" --yes
touch "$work/2/interrupt"
check "a signal among the changes: all is taken back" refuses 130 "taken back" "${flags[@]}" --yes
rm "$work/2/interrupt"
let_root_in 2 no
check "root may not log in at all: all is taken back" refuses 1 PermitRootLogin "${flags[@]}" --yes
let_root_in 2 prohibit-password

# ---- By flags, as on stock Debian, where the package has started the service everywhere ---------

on 1 systemctl start redis && on 2 systemctl start redis
process=$(cat "$work/1/redis-server.service.pid")
check "--yes takes nothing over" refuses 2 --take-over "${flags[@]}" --yes
check "a port that does not answer" refuses 1 "port 81 does not answer" "${flags[@]}" --port 81 --take-over --yes
check "--take-over does" ends 0 "redis-server is guarded" "${flags[@]}" --share "$work/shared" --take-over --yes
check "... server01 serves alone" serves 1
check "... by the same process" test "$(cat "$work/1/redis-server.service.pid")" = "$process"
check "... the unit is disabled" on 2 test ! -e "$work/own/redis-server.service.enabled"
check "... the key has a line of its own" grep '^restrict ssh-ed25519' "$work/2/.ssh/authorized_keys"
check "... Baton can move it" baton failover redis-server --wait
check "... server02 serves alone" serves 2
check "the same service again" refuses 1 "guards redis-server.service" again "${flags[@]}" --take-over --yes

let_root_in 1 yes && let_root_in 2 yes
second_group() {
    baton new "${flags[@]}" --user root --unit other --address none --yes --json 2>"$work/said" </dev/null |
        jq -e '.groups[0] | .name == "other" and .holder == "server01"' && on 1 systemctl is-active other
}
check "a second group, by root's password" second_group
check "... the first stays where it is" serves 2

# ---- On a terminal ------------------------------------------------------------------------------

start_afresh
as_root=("Which servers" "10.9.0.1 10.9.0.2" "[root]" "" "${fingerprint[1]}" y "password:" "$password"
    "${fingerprint[2]}" y "password:" "$password" "[redis-server.service]" "" "[6379]" "")
state >"$work/before"
check "no to a host key" talk 1 "${as_root[@]:0:5}" ""
check "Ctrl-C" talk 130 "${as_root[@]}" "floating address" $'\003'
check "... both leave nothing" wait_for is_as_before
check "as root" talk 0 "${as_root[@]}" "floating address" 10.9.0.2 "own address" 10.9.0.100 "[none]" "" \
    "[redis-server]" cache "Go ahead" y
check "... server01 serves alone" serves 1

start_afresh
let_root_in 1 prohibit-password && let_root_in 2 prohibit-password
on 2 sh -c 'systemctl start redis; ip address add 10.9.0.100/24 dev eth0'
as_alice=("Which servers" "10.9.0.1,10.9.0.2" "[root]" alice "${fingerprint[1]}" y "password:" "$password"
    "sudo on 10.9.0.1: " wrong "sudo on 10.9.0.1: " "$password" "${fingerprint[2]}" y "password:" "$password"
    "sudo on 10.9.0.2: " "$password" "[redis-server.service]" "" "[6379]" "" "[10.9.0.100/24]" "" "[none]" ""
    "[redis-server]" "" "take it over")
state >"$work/before"
check "no to taking over" talk 1 "${as_alice[@]}" n
check "... leaves nothing" wait_for is_as_before
check "as a user with sudo" talk 0 "${as_alice[@]}" y "Go ahead" y
check "... the service stays on server02" serves 2
check "... the password is not shown or kept" sh -c '! grep -rF "$@"' sh "$password" "$work/said" /etc/baton

echo "$passed passed, $failed failed"
[ $failed = 0 ]
