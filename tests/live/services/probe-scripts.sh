#!/bin/bash
# Tests the scripts that list queues, repeat a mail, and find a disk's users or hidden files, in namespaces of their own.
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces perl ss
if [ $$ != 1 ]; then
    exec unshare --net --mount --pid --kill-child --mount-proc "$0" "$@"
fi
cd "$(dirname "$0")/../../../lua/scripts" || exit 2
ip link set lo up && mount -t tmpfs none /run && mkfifo /run/ready || exit 2
failed=0

expect() { # PATTERN COMMAND…: the pattern is for the output, with ";" after each line, and the exit code
    local output
    output=$({ "${@:2}"; printf %s $?; } | tr '\n' ';')
    [[ $output =~ ^$1$ ]] || { failed=1 && echo "line ${BASH_LINENO[0]}: \"$output\" instead of \"$1\""; }
}

# listen PORT [REPLY…]: without replies, the server accepts no connection.
listen() {
    perl -MIO::Socket::INET -e '
        my $server = IO::Socket::INET->new(LocalAddr => "127.0.0.1:" . shift, Listen => 5) or die;
        open READY, ">", "/run/ready" and close READY;
        sleep if !@ARGV;
        my $client = $server->accept;
        for (@ARGV) { print $client "$_\r\n"; <$client> }' "$@" &
    cat /run/ready
}

with_sockets() { sh -c "$(cat linux/limit.sh linux/sockets.sh "$1")" sh "${@:2}"; } # FILE ARGUMENT…

# ---- Queues ----

listen 7000
expect 0 with_sockets probe/queues.sh
with_sockets probe/enqueue.sh 7000 7001
with_sockets probe/enqueue.sh 7000
expect 'TCP [1-9][0-9]+ 1 0 7000;0' with_sockets probe/queues.sh
listen 7002 hello
exec 3<>/dev/tcp/127.0.0.1/7002 && read -r <&3
exec 4<>/dev/tcp/127.0.0.1/7002
expect '(.*;)?TCP [1-9][0-9]+ 1 [1-9][0-9]+ 7002;.*0' with_sockets probe/queues.sh

# ---- A mail ----

listen 25 $'220-wait\r\n220 ready' 250 250 250 221
expect 0 with_sockets probe/smtp.sh 127.0.0.1 25 ann@example.org '[127.0.0.1]' $'QUIT\r\n'
listen 26 220 250 250 '451 milter' 221
expect '451 milter.;1' with_sockets probe/smtp.sh 127.0.0.1 26 ann@example.org '[127.0.0.1]' $'QUIT\r\n'
listen 27 220 250
expect '[1-9][0-9]*' with_sockets probe/smtp.sh 127.0.0.1 27 ann@example.org '[127.0.0.1]' $'QUIT\r\n'

# ---- The users of a disk ----

set_group() { echo "0::$2" >"/run/group$1" && mount --bind "/run/group$1" "/proc/$1/cgroup"; }
start_unit() { # GROUP DIRECTORY FILE
    (cd "$2" && exec <"$3" && : >/run/ready && exec sleep infinity) &
    cat /run/ready
    set_group $! "/system.slice/$1"
}
mkdir /run/disk /run/disk2 && mount -t tmpfs none /run/disk && touch /run/disk/a /run/disk2/a || exit 2
set_group 1 /init.scope
start_unit backup.service / /run/disk/a
start_unit shell.service/forged.service /run/disk /dev/null
start_unit neighbour.service /run/disk2 /run/disk2/a
start_unit ssh.service / /run/disk/a
start_unit cron.service / /run/disk/a
start_unit nightly.service / /run/disk/a
start_unit baton-job.service / /run/disk/a
start_unit shop.service / /run/disk/a
script="list_processes() { echo $!; }; is_in() { echo \"\$2\" | grep -qwF \"\$1\"; }"$'\n'
# shellcheck disable=SC2016  # for sh
script+='is_job() { [ "$1" = nightly.service ]; }'$'\n'
expect 'backup.service;shell.service;0' sh -c "$(cat linux/{limit,mounts,disk_users,unit_links}.sh)
$script$(cat readiness/disk_users.sh)" sh shop /run/disk baton-

# ---- The files below a bare mount point. Baton's own are no data ----

mkdir -p /run/bare/.baton-fence && touch /run/bare/.baton-fence/note /run/bare/dump || exit 2
expect "booted $(sed -n 's/^btime //p' /proc/stat);file /run/bare/dump;0" sh -c "$(cat linux/limit.sh linux/mounts.sh linux/cut_paths.sh resource/before_mount.sh)" sh /run/bare unmounted

exit $failed
