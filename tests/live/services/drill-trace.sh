#!/bin/bash
# Tests the scripts that find a service's local data, with the real fanotify and cgroups, in namespaces of its own.
# shellcheck disable=SC2016,SC2086  # commands for the services; $tracer is a list
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces perl named-checkconf setpriv
# shellcheck source=tests/assert
. "$(dirname "$0")/../../assert"
# shellcheck source=lua/scripts/linux/limit.sh
. "$(dirname "$0")/../../../lua/scripts/linux/limit.sh"
# shellcheck disable=SC2090  # for the scripts in Perl
export LIMIT_FUNCTION TIMED_OUT
if [ $$ != 1 ]; then
    # The services below would inherit the caller's open files, such as ctest's log, and those count as their data.
    for path in "/proc/$$"/fd/*; do
        fd=${path##*/}
        if [ $fd -gt 2 ] && [ $fd != 255 ]; then exec {fd}>&-; fi
    done
    exec unshare --mount --pid --uts --cgroup --kill-child --mount-proc "$0" "$@"
fi
SCRIPTS=$(realpath "$(dirname "$0")/../../../lua/scripts")
LARGE=${DRILL_TRACE_FILES:-5000}
mount -t tmpfs none /run && mkdir /run/{cgroup,root} && mount -t cgroup2 none /run/cgroup || exit 77

# The root is a tmpfs, because on any other a tmpfs holds no data.
mount -t tmpfs -o mode=755 none /run/root && cd /run/root && mkdir -p {usr,etc,dev,proc,run,tmp,srv,var,opt,scripts,old} || exit 2
for directory in bin sbin lib lib64; do
    if [ -h /$directory ]; then cp -P /$directory .; elif [ -d /$directory ]; then mkdir $directory; fi
done
for directory in usr dev proc bin sbin lib lib64; do
    [ -h $directory ] || [ ! -d $directory ] || mount --rbind /$directory $directory || exit 2
done
cp -a /etc/{alternatives,passwd} etc/ && cp -R "$SCRIPTS"/{drill,linux,readiness} scripts/ || exit 2
mount -t tmpfs none run && mkdir run/cgroup && mount --move /run/cgroup run/cgroup || exit 2
pivot_root . old && cd / && umount -l /old || exit 2
CGROUP=$(mktemp -d /run/cgroup/baton-trace-XXXXXX) || exit 77
failures=0

end_processes() {
    local pid
    for pid in ${tracer:-} $(find "$CGROUP" -name cgroup.procs -exec cat {} +); do kill -KILL "$pid"; done
    wait
    timeout "$WAIT_LIMIT_S" sh -c 'until find "$0" -mindepth 1 -depth -type d -delete; do sleep 0.02; done' "$CGROUP"
    tracer=''
} 2>/dev/null
trap 'end_processes; rmdir "$CGROUP"' EXIT

export LOG=/run/log SHARES=/srv/share DISKS=/srv/disk STORAGE=$'/srv/share\n/srv/disk'
PATH_FILTERS=$(cat /scripts/linux/{cut,temporary}_paths.sh)
export PATH_FILTERS HARMLESS_READS='^/(usr|lib[^/]*|s?bin)/|^/opt/sh$|/harmless$|^/etc/passwd' HARMLESS_WRITES='^/(dev|proc|run|tmp|var/log)/'

begin() { # TITLE
    end_processes
    title=$1
    export UNITS=shop.service ACCEPTED='' WORDS='' HAS_CONTAINERS='' CONTAINERS='' OPTIONAL=''
    hostname server01
    [ -d /scripts/drill ] && find /srv /var /opt /tmp -xdev -mindepth 1 -delete || exit 2 # only in the test's own root
    mkdir -p /srv/{share,disk} /var/{lib/shop,log} /opt/shop && cd /var/lib/shop || exit 2
}

trace() { trace_only / "$@"; }
trace_only() { # [MOUNT…]
    if ! perl /scripts/drill/trace.pl "$@" >/run/out 2>&1; then
        grep 'fanotify is not available' /run/out && exit 77
        cat /run/out && exit 1
    fi
    # The tracer is now a child of this shell, and is about to fork its scout.
    tracer=$(pgrep -P $$ -f 'drill/trace[.]pl')
    tracer+=" $(timeout "$WAIT_LIMIT_S" sh -c 'until pgrep -P "$0"; do sleep 0.02; done' "$tracer")"
}

# run_in CGROUP COMMANDS: returns when the commands have run. Their shell stays, as a service would.
run_in() {
    mkdir -p "$CGROUP/$1" && rm -f /run/done && mkfifo /run/done || exit 2
    (echo $BASHPID >"$CGROUP/$1/cgroup.procs" && eval "$2"; echo >/run/done; exec sleep infinity) &
    disown
    read -rt 60 <>/run/done
}
run() { run_in shop.service "$1"; }
store() { for file; do echo 12 >"$file"; done; }
stop() { # CGROUP
    xargs kill -KILL <"$CGROUP/$1/cgroup.procs"
    timeout "$WAIT_LIMIT_S" sh -c 'while grep -q . "$0"; do sleep 0.02; done' "$CGROUP/$1/cgroup.procs"
}
await_line() { timeout "$WAIT_LIMIT_S" sh -c 'until grep -q "$0" "$LOG"; do sleep 0.02; done' "$1"; }

compare() { # ACTUAL LINE…
    diff <(printf '%s\n' "${@:2}" | sort) <(sort <<<"$1") && return
    echo "FAILED: $title"
    failures=$((failures + 1))
}

summarize() {
    kill -USR1 $tracer && await_line '^end '
    perl -e "$(cat /scripts/drill/{paths,host_paths,summarize}.pl)" <$LOG || echo failed
}
expect() { compare "$(summarize)" "$@"; }

begin 'reads, writes and users are those of the right units'
UNITS=$'shop.service\nmail.socket'
mkdir /srv/share2 /etc/opt
echo old | tee /opt/{conf,harmless,foreign} /srv/{share,disk}/a >/dev/null
ln -s /opt/conf /etc/opt/current && ln -s /opt/foreign /etc/opt/other && ln -s /opt/harmless /etc/opt/third
trace
run 'for file in /opt/{conf,harmless} /srv/{share,disk}/a; do : <$file; done; store db /srv/{share,share2,disk}/b /var/log/a'
run_in backup.service ': </opt/foreign; : </srv/disk/a'
run_in reader.service ': </srv/share/a; echo new >/opt/foreign'
run_in ssh.service ': </srv/disk/a'
run_in mail@1.service 'echo new >/opt/last'
expect 'read /opt/conf' 'read /etc/opt/current' 'write '{/var/lib/shop/db,/srv/share2/b,/opt/last} 'user backup.service'

begin 'a name makes no data harmless, and renames and links are followed'
mkdir -p {a,b,c}/{tmp,new} /tmp/stage
trace
run 'echo x >data.log; exec 3>open.lock; echo x >&3; echo x >orders.tmp; echo x >/tmp/upload; echo x >a/tmp/mail
    echo x >b/tmp/mail; echo x >/tmp/linked; echo x >/tmp/stage/file; echo x >c/last'
await_line c/last
mv orders.tmp orders && mv /tmp/upload /tmp/stage . && mv a/tmp/mail a/new/
ln b/tmp/mail b/new/ && ln /tmp/linked c/new/ && rm b/tmp/mail /tmp/linked
expect 'write /var/lib/shop/'{data.log,open.lock,orders,upload,stage/file,{a,b}/new/mail,c/last,c/new/linked}

begin 'empty, deleted and PID files, output and a tmpfs are no data'
mkdir /opt/memory && mount -t tmpfs none /opt/memory
trace /opt/memory
run ': >empty; echo x >deleted; sleep 0.1; rm deleted; echo 4711 >shop.pid; echo x >/opt/memory/a; exec 2>out; echo x >&2'
expect ''
end_processes && umount /opt/memory

begin 'a temporary file is a question if the restarted service reads it'
mkdir -p /tmp/{store,hsperfdata_shop} /var/tmp && chmod 1777 /tmp /var/tmp
run 'exec 3>/tmp/store/db 4>/tmp/shop.log 5>/tmp/shop.pid 6>/tmp/hsperfdata_shop/1 7>/var/tmp/db.new 8>/opt/last
    for n in {3..8}; do echo 12 >&$n; done'
trace
stop shop.service && await_line /opt/last && rm /opt/last && mv /var/tmp/db{.new,}
run 'echo x >>/tmp/shop.log; echo x >/tmp/new; for file in /tmp/{store/db,shop.pid,hsperfdata_shop/1,new} /var/tmp/db; do
    read -r <$file; done'
expect 'reread '{/tmp/store/db,/var/tmp/db}

begin 'a declared place holds no data, and is not compared'
mkdir -m 1733 /var/lib/{sessions,scratch,counter} && mkdir -p /var/{spool,lib/tagged} && mkdir -m 1777 /var/spool/jobs
echo 'Signature: 8a477f597d28d172789f06886806bc55' >/var/lib/tagged/CACHEDIR.TAG
store /var/lib/{tagged/page,counter/value,scratch/log} && sleep 1
run 'exec 3>/var/lib/sessions/sess_visitor 4>/opt/last; echo x >&3; echo x >&4'
trace
stop shop.service && await_line /opt/last && rm /opt/last
run 'for file in /var/lib/{sessions/sess_visitor,tagged/page,counter/value}; do read -r <$file; done
    echo x >>/var/lib/scratch/log; store /var/lib/{counter/value,scratch/new} /var/spool/jobs/a'
expected=('reread /var/lib/'{sessions/,tagged/page} 'write /var/spool/jobs/a')
[ "$(stat -c %W /var/lib/counter/value)" = 0 ] || expected+=('reread /var/lib/counter/')
expect "${expected[@]}"

begin 'short-lived processes and exits count or are a gap, beside a busy stranger'
mkdir /opt/busy /var/lib/short{1..20} && cp /usr/bin/sh /opt/sh && echo x | tee /opt/busy/{1..200} >/dev/null
run 'exec 3>held; echo x >&3'
run_in busy.service '(for _ in {1..2000}; do cat /opt/busy/* >/opt/busy.out; sh -c "echo x >/opt/busy/new"; done &) 2>&-'
trace
stop shop.service
run 'for n in {1..20}; do /opt/sh -c "echo x >../short$n/db"; done'
result=$(summarize)
if grep -q '^lost a process ended' <<<"$result"; then # A loaded machine may run the scout too late.
    compare "$(grep -Ev '^(lost a process ended|write /var/lib/short[0-9]+/db$)' <<<"$result")" 'write /var/lib/shop/held'
else
    compare "$result" 'write /var/lib/'{shop/held,short{1..20}/db}
fi

begin 'what an unidentified process has written is a gap, unless a stranger writes there too'
mkdir /opt/busy
trace
run ': </etc/passwd'
run_in busy.service 'echo x >/opt/busy/a'
await_line started && kill -STOP $tracer
sh -c 'echo x >/opt/busy/b; echo x >db'
kill -CONT $tracer
expect 'lost a process ended before the tracer could identify it, and has used /var/lib/shop/db'

begin 'a file counts at its real place, and a private directory hides its names'
mkdir -p own /opt/{admin,view,bound,jail} /srv/disk/{a,b} && mkdir -m 750 /var/lib/secret /var/lib/accepted
mkdir -m 733 /var/lib/sessions
echo x | tee /opt/shop/notes /opt/admin/notes >/dev/null
mount --bind /srv/disk/b /opt/bound
ACCEPTED=/var/lib/accepted/cache
trace
run 'unshare -m sh -c "mount --bind /opt/shop /opt/admin; mount --bind /srv/disk/a /opt/view; mount -t tmpfs none /opt/jail
    mkdir /opt/jail/data; mount --bind own /opt/jail/data; exec 3</opt/admin/notes
    echo x >/opt/view/db; echo x >/opt/jail/db; echo x >/opt/jail/data/db; until grep -q own/db $LOG; do sleep 0.02; done"
    store /opt/bound/db /var/lib/{secret/name,sessions/sess_visitor,accepted/cache}'
expect 'read /opt/bound/db' 'read /opt/shop/notes' 'write /var/lib/shop/own/db' 'write /var/lib/'{secret,sessions}/
end_processes && umount /opt/bound

begin 'a container counts if the units have restarted it'
cp /usr/bin/sh /tmp/docker
run_in docker-01.scope 'exec 3>old; echo x >&3'
run_in docker-02.scope 'exec 3>/opt/stranger; echo x >&3'
trace
stop docker-01.scope
run '/tmp/docker -c ": </etc/passwd; until grep -q ^runtime $LOG; do sleep 0.02; done"'
run_in docker-03.scope 'echo x >new'
run_in docker-04.scope 'echo x >/opt/job' && await_line /opt/job && stop docker-04.scope
expect 'write /var/lib/shop/'{old,new}

begin "an optional container's files are its own"
HAS_CONTAINERS=yes UNITS='' OPTIONAL=gallery CONTAINERS='01=store 02=gallery'
trace
run_in docker-01.scope 'store db both'
run_in docker-02.scope 'store /opt/shop/pictures both'
expect 'write '{/var/lib/shop/{db,both},/opt/shop/pictures} 'optional gallery write /opt/shop/pictures'

begin '... as are those of a container that an optional unit starts'
cp /usr/bin/sh /tmp/docker
OPTIONAL=shop.service
trace
run '/tmp/docker -c ": </etc/passwd; until grep -q ^runtime $LOG; do sleep 0.02; done"'
run_in docker-03.scope 'store new'
expect 'write /var/lib/shop/new' 'optional shop.service write /var/lib/shop/new'

begin "a container's own file system is traced from its mount, and after its removal"
mkdir -p /opt/{image/{usr,etc,data,tmp,conf,old},merged,upper,work} && cp -P /{bin,lib,lib64} /opt/image/ 2>/dev/null
echo x | tee /opt/{image/data/seed,shop/conf} >/dev/null
HAS_CONTAINERS=yes UNITS=''
run_in docker-01.scope :
if mount -t overlay -o lowerdir=/opt/image,upperdir=/opt/upper,workdir=/opt/work none /opt/merged; then
    umount /opt/merged
    trace_only
    mount -t overlay -o lowerdir=/opt/image,upperdir=/opt/upper,workdir=/opt/work none /opt/merged
    run_in docker-01.scope 'until grep -q /opt/merged $LOG; do store /opt/merged/probe; sleep 0.02; done; rm /opt/merged/probe'
    run_in docker-01.scope 'unshare -m sh -c "cd /opt/merged; mount --rbind /usr usr; mount --bind /opt/shop conf; pivot_root . old
        : </data/seed; : </conf/conf; echo x >/tmp/a; echo x >/etc/generated; echo x >/data/db
        await() { until grep -q \"\$1\" /old$LOG; do sleep 0.02; done; }
        echo x >/data/job; await ^layer.*job; rm /data/job; await ^gone"'
    stop docker-01.scope && umount -l /opt/merged && rm -r /opt/upper
    expect 'read /opt/shop/conf' 'write /opt/merged/data/'
fi

begin 'a container does not count for units that use none'
trace
run ': </etc/passwd'
run_in docker-03.scope 'echo x >new'
expect ''

begin 'a trace without the start of the service is incomplete'
UNITS=$'shop.service\nmail.service mail@-.service\ndata.mount' HAS_CONTAINERS=yes
run_in mail@-.service :
trace
run ': </etc/passwd'
run_in mail.service ': </etc/passwd' && await_line 'started mail' && stop mail.service
expect 'lost the tracer has not seen mail@-.service start its program' \
    "lost the tracer has seen none of the service's containers start"
begin "$title"
trace
expect 'lost the tracer has seen no program of the service start'

begin "data under the host's name is found, also where fanotify sees nothing"
mkdir -p /srv/disk/{new,old-server01,server011} && mkdir -m 700 /srv/disk/secret
mount -t tmpfs none /srv/share && mkdir -p /srv/share/mq/rabbit@server01/store
echo x >/srv/disk/old-server01/a && touch -d '1 hour ago' /srv/disk/old-server01/a
trace
run 'store /srv/share/mq/rabbit@server01/store/a /srv/disk/{server01-bin.01,server011/a,server01.pid} \
    /srv/disk/{new/1700000000.M1P2.server01,.baton-server01,secret/server01}'
expect 'namesake /srv/share/mq/rabbit@server01' 'host /srv/disk/'{server01-bin.01,secret}
end_processes && umount /srv/share

begin "a file that another account has named after the host is not the service's"
mount -t tmpfs none /srv/share && install -d -o 950 /srv/share/own
trace
run 'exec setpriv --reuid 950 sh -c "echo x >/srv/share/own/server01; exec sleep infinity" &
    until [ -s /srv/share/own/server01 ]; do sleep 0.02; done; echo $BASHPID >"$CGROUP/cgroup.procs"'
(umask 022 && store /srv/share/etc-server01.tgz)
expect 'host /srv/share/own/server01'
end_processes && umount /srv/share

begin "an idle service's data under the host's name is found by its arguments, environment and directory"
mkdir -p /srv/share/{a,b,c,unused}/server01 && ln -s /srv/share/b /opt/linked
trace
run ': </etc/passwd; cd /srv/share/c/server01; mkfifo /run/idle
    DATA=/opt/linked/server01/db sh -c "echo >/run/idle; sleep infinity; :" --to=/srv/share/{a,none}/server01 & read -r </run/idle'
expect 'host /srv/share/'{a,b,c}/server01

begin 'a search of the share that times out is a gap, unless the rest is accepted'
mkdir /srv/share/large
trace
run ': </etc/passwd'
SEARCH_SECONDS=0 expect "lost the search for the server's name has timed out in /srv/share: exclude the large directories \
with baton accept"
SEARCH_SECONDS=0 ACCEPTED=/srv/share expect ''

for name in mail shop zeus; do
    begin "a host that is called $name"
    hostname $name && mkdir /srv/share/{,rabbit@}$name
    WORDS='shop2 hera'
    trace
    run "store /srv/share/{,rabbit@}$name/a"
    if [ $name = zeus ]; then expect 'host /srv/share/'{,rabbit@}zeus; else expect "host /srv/share/rabbit@$name"; fi
done

begin 'a directory in which the service may store files later is compared as a whole'
mkdir -p /var/lib/{own,group,root,busy} /etc/own && store /var/lib/{own,group,root,busy}/a /etc/own/a
chown nobody /var/lib/{own,busy} /etc/own && chgrp "$(id -g nobody)" /var/lib/group && chmod 775 /var/lib/group
trace
run 'mkfifo -m 666 /run/read; setpriv --reuid nobody bash -c "for file in /var/lib/{own,group,root,busy}/a /etc/own/a; do : <\$file; done
    : >/var/lib/busy/lock; echo >/run/read; exec sleep infinity" & read -r </run/read'
expect 'read /var/lib/'{own/,group/,root/a,busy/a} 'read /etc/own/a'

begin "$LARGE files are recorded by directory, and the others by name"
perl -e 'mkdir "/opt/shop/$_" for qw(lib flat); for (1 .. $ARGV[0]) {
    my $directory = $_ % 4 ? "/opt/shop/lib/" . $_ % 2000 : "/opt/shop/flat";
    mkdir $directory; open my $file, ">", "$directory/$_"; print $file $_ }' "$LARGE"
echo x | tee /opt/shop/{key,unread} >/dev/null
trace
SECONDS=0
run 'for file in /opt/shop/{lib/*,flat}/*; do : <$file; done; : </opt/shop/key
    mkdir -p store/{1..1200}; for n in {1..1200}; do echo x >store/$n/db; done'
expect 'read /opt/shop/'{key,flat/,'lib/**'} 'write /var/lib/shop/store/'
echo "$LARGE files took $SECONDS s"

begin 'many accepted files do not become a finding about their parent'
ACCEPTED=$(printf '/var/lib/shop/%s\n' {1..150})
mkdir {1..150}
trace
run 'store {1..150}/db'
expect ''

begin 'a finding ends when its data has moved'
mkdir -p {stays,bound} /srv/share/{a,b,server01} /srv/share2 && ln -s /srv/share/a linked && ln -s /srv/share2 beside
mount --bind /srv/share/b bound
compare "$(sh -c "$(cat /scripts/{linux/mounts,drill/moved}.sh)" sh "$STORAGE" 3 /srv/share/{server01,renamed} /srv/disk/unmounted \
    "$PWD"/{stays,beside,linked,bound,missing,'odd?name'})" 2 6 7 8
umount bound

begin 'the periodic check names the open files that hold data, at their real place'
mkdir -p own /opt/{view,jail,memory} /srv/disk/a && mkdir -m 750 /var/lib/secret && mount -t tmpfs none /opt/memory
mkdir -m 1733 /var/lib/sessions && run 'exec 3>/var/lib/sessions/sess_visitor; echo 12 >&3'
run 'exec 3>000003.log 4>empty 5>shop.pid 6>/opt/memory/a 7>/var/lib/secret/name 8>/var/log/a 9>deleted
    for n in 3 5 6 7 8 9; do echo 12 >&$n; done; rm deleted'
run 'mkfifo /run/ready; unshare -m sh -c "mount --bind /srv/disk/a /opt/view; mount --bind own /opt/jail
    exec 3>/opt/view/db 4>/opt/jail/db; echo x >&3; echo x >&4; echo >/run/ready; exec sleep infinity" & read -r </run/ready'
print_local_files() {
    sh -c 'list_processes() { cat "$1"; }; list_members() { :; }; . /scripts/linux/mounts.sh; eval "$PATH_FILTERS"
        . /scripts/readiness/bind_zones.sh; . /scripts/readiness/local_files.sh' sh \
        "$CGROUP/shop.service/cgroup.procs" "$STORAGE" "$ACCEPTED" "$HARMLESS_WRITES|^/var/spool/cache/" "${IS_MAIL_SERVER-yes}" || echo failed
}
list_local_files() { print_local_files | sed 's,^[a-z0-9 ]* /,/,'; }
describe_open() { echo "open $(printf %s "$1" | cksum | cut -d ' ' -f 1) ${2:-$1}"; } # PATH [SHOWN]
compare "$(print_local_files)" "$(describe_open "$PWD/000003.log")" "$(describe_open "$PWD/own/db")" \
    "$(describe_open /var/lib/secret/{name,})"
umount -l /opt/memory

begin '... and a queue in which the service works, unless that moves'
mkdir -p /var/spool/{local,bound,cache,cron,private} /srv/disk/{a,b,c} && ln -s /srv/disk/a /var/spool/linked
mount --bind /srv/disk/b /var/spool/bound
for queue in local bound cache cron linked; do run "cd /var/spool/$queue"; done
run 'unshare -m sh -c "mount --bind /srv/disk/c /var/spool/private; cd /var/spool/private; echo >/run/ready
    exec sleep infinity" & read -r </run/ready'
compare "$(print_local_files)" 'configured /var/spool/local/'
compare "$(ACCEPTED=/var/spool/local list_local_files)" ''
compare "$(IS_MAIL_SERVER='' list_local_files)" ''
umount -l /var/spool/bound

OPEN_DIRECTLY='exec 3>/srv/share/early; echo x >&3'
OPEN_IN_A_CONTAINER='unshare -m sh -c "mount --bind /srv/share/bound /opt/shop; exec 3>/opt/shop/db; echo x >&3
    echo >/run/ready; exec sleep infinity" & read -r </run/ready'
for commands in "$OPEN_DIRECTLY" "$OPEN_IN_A_CONTAINER"; do
    begin '... and the files that a later mount hides'
    mkdir /srv/share/bound /opt/export && ln -s /srv/share /srv/link
    run "$commands"
    compare "$(list_local_files)" ''
    mount --bind /opt/export /srv/share
    compare "$(list_local_files)" hidden
    compare "$(STORAGE=/srv/link list_local_files)" hidden
    umount -l /srv/share
done

begin '... but no file on the share, however its descriptor is reused'
mkdir /opt/export && mount --bind /opt/export /srv/share
run 'exec 3>/opt/export/direct; echo x >&3'
run 'for _ in {1..3000}; do
    exec 4>>/srv/share/late; echo x >&4; read -rt 0.01 <>/run/ready; exec 4</etc/passwd; read -rt 0.01 <>/run/ready
done &'
compare "$(for _ in {1..20}; do list_local_files; done)" ''
umount -l /srv/share

begin '... and none whose share was unmounted lazily, once it is mounted again'
mkdir -p /opt/export/db && mount --bind /opt/export /srv/share
run 'exec 3>/srv/share/db/data; echo x >&3'
umount -l /srv/share
compare "$(list_local_files)" /db/
mount --bind /opt/export /srv/share
compare "$(list_local_files)" ''
umount -l /srv/share

begin "the periodic check names BIND's local zones that accept updates, before the first update"
mkdir -p /var/{lib,log}/bind /srv/share/{zones,bound} /opt/view && ln -s /srv/share/zones /var/lib/linked && cp /usr/bin/sh /opt/named
cat >/opt/named.conf <<'END'
options { directory "/var/log/bind"; };
view open {
    zone inherited { type master; file "with a space"; };
    zone closed { type primary; file "closed"; allow-update { none; }; };
    zone secondary { type secondary; file "secondary"; primaries { 127.0.0.1; }; };
    allow-update { !127.0.0.2; { localhost; }; };
};
view other {
    zone static { type primary; file "/var/lib/bind/static"; };
    zone empty { type primary; file "/var/lib/bind/empty"; allow-update { }; };
    zone listed { type primary; file "/var/lib/bind/listed"; allow-update { localhost; }; };
    zone policy { type primary; file "/var/lib/bind/policy"; update-policy local; };
    zone shared { type primary; file "/srv/share/zones/a"; journal "/var/lib/bind/journal"; update-policy local; };
    zone linked { type primary; file "/var/lib/linked/b"; update-policy local; };
    zone bound { type primary; file "/opt/view/c"; update-policy local; };
};
END
run 'mkfifo /run/named; unshare -m /opt/named -c "mount --bind /srv/share/bound /opt/view; echo >/run/named; sleep infinity; :" \
    named -c /opt/named.conf & read -r </run/named'
compare "$(list_local_files)" '/var/log/bind/with a space' /var/lib/bind/{listed,policy,journal}
compare "$(ACCEPTED=/var/lib/bind list_local_files)" '/var/log/bind/with a space'
echo 'options { allow-update { any; }; }; zone a { type primary; file "a"; };' >/opt/named.conf
compare "$(list_local_files)" /var/lib/shop/a
echo 'secret' >/opt/named.conf
compare "$(list_local_files 2>&1)" "named-checkconf can't read BIND's configuration" failed

[ $failures = 0 ] && echo passed
