#!/bin/bash
# From the packages to a guarded Redis with nothing but baton-any-service(7). Three fresh Debian 12
# with systemd, each in a folder; this script types the page's commands and answers, and counts them.
#
# It provides only what the page says that the reader has: a network, alice, /srv/shared, and the
# packages. The machines reach no mirror, so what apt will fetch is put into its cache before.
#
#   any-service.sh BUILD_DIRECTORY [PACKAGES [DEBIAN]]
#     PACKAGES: a folder that has the three packages already; DEBIAN: one that debootstrap has made
# shellcheck disable=SC2016,SC2317 # scripts are for other shells; functions are called by others
set -u
root=$(cd "$(dirname "$0")/../.." && pwd)
page=$root/tools/man/baton-any-service.7 packages=${2:-} debian=${3:-}
# shellcheck source=tests/able
. "$root/tests/able" namespaces expect jq
"$root/tools/install-packages" package || { echo "skipped: [package] of tools/packages is not here" && exit 77; }
if [ -z "${BATON_GUIDE_INSIDE:-}" ]; then
    BATON_GUIDE_INSIDE=1 exec unshare --mount --propagation private "$0" "$@"
fi

work=$(mktemp -d "${TMPDIR:-/tmp}/baton-debian.XXXXXX") || exit 2
declare -A address=([server01]=10.9.0.1 [server02]=10.9.0.2 [monitor]=10.9.0.5) nspawn=() leader=()
cgroups=() passed=0 commands=0 lines=0 password=wonderland

clean_up() {
    local pid
    for pid in "${nspawn[@]}"; do
        pkill -KILL -P "$pid"
        wait "$pid"
    done 2>/dev/null
    [ ${#cgroups[@]} = 0 ] || wait_for 20 remove_cgroups
    umount -Rl "$work" && rmdir "$work"
}
remove_cgroups() {
    find "${cgroups[@]}" -depth -type d -delete
    [ -z "$(ls -d "${cgroups[@]}")" ]
}
trap clean_up EXIT
trap 'exit 130' INT TERM

wait_for() { # SECONDS COMMAND…
    local end=$((SECONDS + $1))
    until "${@:2}" >/dev/null 2>&1; do
        [ $SECONDS -lt $end ] || return 1
        sleep 0.2
    done
}
must() { # WHAT COMMAND…: each step needs those before it
    "${@:2}" >"$work/says" 2>&1 && mv "$work/says" "$work/said" && passed=$((passed + 1)) && return
    printf 'failed: %s\n' "$1"
    tail -n 40 "$work/says" | sed 's/^/    /'
    [ -z "${leader[monitor]:-}" ] || on monitor journalctl --no-pager -n 30 -o cat -u batond
    echo "$passed passed, 1 failed"
    exit 1
}

# ---- The machines -------------------------------------------------------------------------------

layer() { # FOLDER LOWER
    mkdir -p "$work/$1"/{up,work,root} &&
        mount -t overlay -o "lowerdir=$2,upperdir=$work/$1/up,workdir=$work/$1/work" overlay "$work/$1/root"
}

make_image() {
    local image=$work/image/root
    layer image "$debian" && mkdir "$image/packages" && cp "$packages"/baton*.deb "$image/packages" &&
        cp /etc/resolv.conf "$image/etc/" &&
        chroot "$image" sh -ec 'apt-get update
            apt-get install -y --download-only /packages/*.deb redis-server
            useradd -m -s /bin/bash -G sudo alice; echo "alice:$1" | chpasswd
            rm /etc/resolv.conf /etc/ssh/ssh_host_*; : >/etc/machine-id' sh $password && umount "$image"
}

enter=(env -i --chdir=/packages PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive)
on() { # MACHINE COMMAND…
    nsenter --target "${leader[$1]}" --all --root "${enter[@]}" "${@:2}"
}
is_up() {
    leader[$1]=$(pgrep -P "${nspawn[$1]}" | tail -n 1)
    on "$1" systemctl is-active multi-user.target
}

# Each systemd needs a control group of its own, or one would take the units of another for its own.
power_on() { # MACHINE
    local disk=$work/$1/root own=() folder
    layer "$1" "$work/image/up:$debian" || return 1
    echo "$1" >"$disk/etc/hostname" && echo "127.0.0.1 localhost $1" >"$disk/etc/hosts" && chroot "$disk" ssh-keygen -A &&
        ip netns add "$1" && ip -n switch link add "$1" type veth peer name eth0 netns "$1" &&
        ip -n switch link set "$1" master lan up && ip -n "$1" address add "${address[$1]}/24" dev eth0 &&
        ip -n "$1" link set eth0 up || return 1
    for folder in $(findmnt -rno TARGET -t cgroup2); do
        own+=("$folder$(sed -n 's/^0:://p' /proc/self/cgroup)/${work##*/}-$1")
    done
    for folder in $(findmnt -rno TARGET -t cgroup -O name=systemd); do
        own+=("$folder$(sed -n 's/.*:name=systemd://p' /proc/self/cgroup)/${work##*/}-$1")
    done
    cgroups+=("${own[@]}")
    (
        for folder in "${own[@]}"; do mkdir "$folder" && echo $BASHPID >"$folder/cgroup.procs"; done
        exec systemd-nspawn --quiet --directory="$disk" --register=no --keep-unit --machine="$1" --resolv-conf=off \
            --network-namespace-path="/run/netns/$1" --capability=CAP_NET_ADMIN --bind="$work/shared:/srv/shared" \
            --console=pipe --boot -- --unit=multi-user.target
    ) </dev/null >"$work/$1/console" 2>&1 &
    nspawn[$1]=$!
    wait_for 150 is_up "$1" || { cat "$work/$1/console" && false; }
}

mount -t tmpfs -o mode=755 tmpfs "$work" && mkdir "$work/shared" || exit 2
if [ -z "$packages" ]; then
    packages=$work/packages
    must "the packages are built" "$root/tools/package" --out "$packages"
fi
if [ -z "$debian" ]; then
    debian=$work/debian
    must "Debian is installed" debootstrap --variant=minbase --include=systemd-sysv,dbus,iproute2,openssh-server,sudo \
        bookworm "$debian"
fi
must "apt fills its cache" make_image
mount -t tmpfs -o mode=755 tmpfs /run && ip netns add switch && ip -n switch link add lan up type bridge || exit 2
for machine in "${!address[@]}"; do
    must "$machine boots" power_on "$machine"
done

# ---- The reader ---------------------------------------------------------------------------------

example() { # NAME
    MARK=".\\\" example: guide $1 " awk 'index($0, ENVIRON["MARK"]) == 1 { found = 1; next }
        found && /^\.Bd/ { on = 1; next } on && /^\.Ed/ { exit } on' "$page"
}

# A line for each question: its words, a tab, what is typed.
answers() {
    sed -n '/^\.\\" answers$/,/^\.El/ { /^\.It Em/d; s/^\.It //p }' "$page" |
        sed "s/ Ta /\t/; s/(alice's.*/$password/; s/ *(.*//"
}

answer_new() {
    answers >"$work/answers"
    ANSWERS=$work/answers expect -f - -- nsenter --target "${leader[monitor]}" --all --root "${enter[@]}" \
        sh -c "$(example new)" <<'END'
set timeout 200
spawn -noecho {*}$argv
foreach line [split [read -nonewline [open $env(ANSWERS)]] \n] {
    lassign [split $line \t] question answer
    expect -re "$question\[^\n]*\[]?:] $" { send -- "$answer\r" } default { puts "not asked: $question"; exit 99 }
}
expect eof {} timeout { exit 98 }
exit [lindex [wait] 3]
END
}

begun=$SECONDS
while read -r -u 3 _ _ _ name machines; do
    for machine in $machines; do
        lines=$((lines + $(example "$name" | wc -l)))
        commands=$((commands + $(example "$name" | awk '!text { n++ } /END$/ { text = !text } END { print n }')))
        if [ "$name" = new ]; then
            must "baton new" answer_new
            guarded=$((SECONDS - begun)) typed="$commands commands in $lines lines, and $(answers | wc -l) answers"
        else
            must "$name on $machine" on "$machine" bash -ec "$(example "$name")" </dev/null
        fi
        cp "$work/said" "$work/$name.$machine"
    done
done 3< <(grep '^\.\\" example: guide' "$page")
cat "$work/new.monitor" "$work/try.monitor"

# ---- What the page promises ---------------------------------------------------------------------

serves() { # SERVER OTHER
    on "$1" systemctl is-active redis-server && ! on "$2" systemctl is-active redis-server &&
        on monitor env REDISCLI_AUTH=CHANGE-ME redis-cli -h 10.9.0.100 get greeting | grep -x hello
}
for machine in server01 server02; do
    must "the host key of $machine was shown" grep -F "$(cut -d' ' -f2 "$work/fingerprint.$machine")" "$work/new.monitor"
    must "Redis does not start at boot on $machine" test "$(on $machine systemctl is-enabled redis-server)" = disabled
done
must "batond starts at boot" on monitor systemctl is-enabled batond
must "server02 serves what server01 wrote" serves server02 server01

# Debian's unit restarts Redis by itself, so it is broken for good.
on server02 sh -c 'echo nonsense >>/etc/redis/redis.conf; systemctl kill --signal=KILL redis-server'
must "Redis dies on server02, and server01 takes over" wait_for 180 serves server01 server02

# What new.sh can't ask of its stand-in for systemd.
plan_has() { # WORDS UNIT
    on monitor sh -c 'echo "$1" | baton new --dry-run --servers 10.9.0.1,10.9.0.2 --host-keys "$2" --user alice \
        --password-file /dev/stdin --address none --unit "$3"' sh $password \
        "$(cut -d' ' -f2 "$work"/fingerprint.* | paste -sd,)" "$2" 2>&1 | tee "$work/plan"
    grep -F -- "$1" "$work/plan"
}
for machine in server01 server02; do
    on $machine systemd-run -q --unit=own -p Type=notify redis-server --port 7000 --supervised systemd
    on $machine systemd-run -q --unit=hollow --remain-after-exit /bin/true
done
must "the port of a unit that runs is found" plan_has 'name="port" value="7000"' own
must "a unit that only starts others is refused" plan_has "only starts other units" hollow

echo "To a guarded Redis: $typed; $guarded s without downloads."
echo "$passed passed, 0 failed"
