# shellcheck shell=sh
# Puts the queue of a cold pair's Postfix on its share or disk.
#
# Two kinds of directory differ. pid stays on each server, because a file server would keep a dead server's lock, and
# `postfix reload` on a standby would signal a stranger. Directories with sockets move, because Postfix's chroot must have
# them; a link at the old place serves the programs that create the sockets, such as Dovecot.
MAIL_QUEUES='maildrop incoming active deferred defer hold bounce trace corrupt saved flush'

# Prints "UNIT PATH" for the listeners on the Unix sockets whose paths are on stdin. A listener may have bound its socket
# by another path, such as one through /var/run.
# shellcheck disable=SC3013  # dash, bash and BusyBox have -ef
list_socket_units() {
    bound=$(list_listeners | sed -n 's/^unix //p')
    while read -r wanted; do
        printf '%s\n' "$bound" | while read -r unit path; do
            [ ! "$path" -ef "$wanted" ] || printf '%s\n' "$unit $path"
        done
    done | sort -u
}

run_main_postconf() { PATH=$PATH:/usr/sbin:/usr/local/sbin postconf -c /etc/postfix "$@" 2>/dev/null; }

# Prints why the directory $1 can't hold a queue, or nothing.
test_queue_storage() {
    if [ -e "$1/postfix-queue" ]; then
        echo "$1/postfix-queue exists already"
    elif ! trial=$(mktemp -d "$1/.baton-queue.XXXXXX" 2>/dev/null); then
        echo "root can't write to $1"
    else
        owner=$(run_main_postconf -xh mail_owner)
        if [ "$(stat -c %u "$trial")" != 0 ] || ! mkfifo -m 622 "$trial/fifo" || ! chown "$owner" "$trial/fifo" ||
            [ "$(stat -c %U:%a "$trial/fifo")" != "$owner:622" ]; then
            echo "$1 does not keep owners, modes or sockets"
        elif ! setpriv --reuid 65534 --regid 65534 --clear-groups test -x "$1"; then
            echo "not every user may enter $1"
        fi 2>/dev/null
        rm -rf -- "$trial"
    fi
}

# print_queue_facts SCRIPT STORAGE: the script tells whether the queue is shared. A standby does not have a disk.
print_queue_facts() {
    run_limited 60 sh -c "$1 && find_queue && if is_queue_shared \"\$1\"; then echo queue shared; else echo queue local; fi" \
        sh "$2" </dev/null || exit
    queue=$(run_main_postconf -xh queue_directory)
    owner=$(run_main_postconf -xh mail_owner)
    echo "queue-ids $(id -u -- "$owner").$(getent group -- "$(run_main_postconf -xh setgid_group)" | cut -d : -f 3)"
    find "$queue/" -type s ! -path "$queue/dev/*" 2>/dev/null | list_socket_units | sed 's/ .*//; s/^/queue-user /'
    if [ "$(cat /sys/fs/selinux/enforce 2>/dev/null)" = 1 ]; then
        echo 'queue-obstacle SELinux would keep Postfix from a queue in another place'
    elif is_mount_point "$2"; then
        test_queue_storage "$2" | sed 's/^/queue-obstacle /'
    elif [ -n "$(cd "$queue" && find maildrop incoming active deferred hold -type f 2>/dev/null | head -n 1)" ]; then
        echo "queue-obstacle its queue has mail, and it does not have $2"
    fi
}

# Prints the files of the queue in the current directory. sendmail writes to maildrop even while Postfix is stopped, and
# a mail that it is still writing lacks the x bit.
list_queue_files() {
    for name in $MAIL_QUEUES; do
        [ ! -d "$name" ] || find "$name" -type f \( ! -path 'maildrop/*' -o -perm -u+x \) -print0 || return
    done
}

# Moves the mail from the queue $1 to the queue $2, and deletes only what it has copied. The next start of Postfix gives
# each mail a new ID.
move_files() (
    cd "$1" && files=$(mktemp) || exit
    trap 'rm -f "$files"' EXIT
    list_queue_files >"$files" || exit
    tr '\0' '\n' <"$files" | grep -v '^flush/' | while read -r file; do
        [ ! -e "$2/$file" ] || { echo "$2/$file exists already" >&2 && exit 1; }
    done || exit
    xargs -0r cp -P --parents --preserve=mode,ownership,timestamps -t "$2" <"$files" && sync -f "$2" &&
        xargs -0r rm -f -- <"$files"
)

is_receiving() { [ -n "$(find "$1/maildrop" -type f \( -perm -u+x -o -mmin -1 \) 2>/dev/null)" ]; } # QUEUE

# Like move_files, for a queue that the configuration no longer names. Awaits each sendmail that has begun before that.
move_mail() {
    for _ in $(seq 20); do
        sleep 1
        move_files "$1" "$2" || return
        is_receiving "$1" || return 0
    done
    echo "a program keeps writing to $1/maildrop" >&2
    return 1
}

# Prints the directories of the queue $1 in which other programs may have sockets.
list_socket_directories() {
    for entry in "$1"/*/; do
        name=$(basename "$entry")
        [ ! -d "$entry" ] || is_in "$name" "$MAIL_QUEUES pid public dev etc lib lib64 usr" || printf '%s\n' "$name"
    done
}

# create_shared_queue OLD NEW: with the files of the chroot.
create_shared_queue() {
    mkdir -m 755 "$2" "$2/etc" && ln -s "$1/pid" "$2/pid" || return
    print_undo remove_shared_queue "$1" "$2"
    for name in $MAIL_QUEUES; do
        [ ! -d "$1/$name" ] || { mkdir "$2/$name" && chown --reference="$1/$name" "$2/$name" &&
            chmod --reference="$1/$name" "$2/$name"; } || return
    done
    for name in etc lib lib64 usr; do
        [ ! -d "$1/$name" ] || cp -RP --preserve=mode,ownership,timestamps "$1/$name" "$2" || return
    done
}

# The undo keeps the mail of all servers on the one that has created the queue.
remove_shared_queue() { move_mail "$2" "$1" && rm -rf -- "$2"; }

restore_directory() { [ ! -d "$1.local" ] || { rm -f -- "$1" && mv -T -- "$1.local" "$1"; }; }

# link_sockets OLD NEW: replaces each directory for sockets by a link. A standby does not have a NEW on a disk.
link_sockets() {
    for name in $({ list_socket_directories "$1" && list_socket_directories "$2" && echo private; } | sort -u); do
        if [ -h "$1/$name" ] || [ "${name%.local}" != "$name" ]; then
            continue
        fi
        if [ -d "$1/$name" ]; then
            if [ -d "$2" ] && [ ! -e "$2/$name" ]; then
                cp -RP --preserve=mode,ownership "$1/$name" "$2" || return
            fi
            print_undo restore_directory "$1/$name"
            mv -T -- "$1/$name" "$1/$name.local" || return
        else
            print_undo rm -f -- "$1/$name"
        fi
        ln -s "$2/$name" "$1/$name" || return
    done
}

set_queue() { # DIRECTORY
    if [ -n "$(run_main_postconf -n queue_directory)" ]; then
        print_undo run_main_postconf -e "queue_directory=$(run_main_postconf -h queue_directory)"
    else
        print_undo run_main_postconf -X queue_directory
    fi
    run_main_postconf -e "queue_directory=$1"
}

# share_queue STORAGE first|other: Postfix and the units with sockets in its queue must be stopped on all servers.
share_queue() {
    old=$(run_main_postconf -xh queue_directory) && mkdir -p "$old/pid" || exit
    new=$1/postfix-queue
    [ "$2" = other ] || create_shared_queue "$old" "$new" || exit
    link_sockets "$old" "$new" && set_queue "$new" || exit
    [ ! -d "$new" ] || move_mail "$old" "$new"
}

# join_queue SHARE: prepares a further server, on which Postfix is stopped, if the group's queue is shared. The server's
# main.cf may be a copy that names the queue already. Its own mail can't enter a queue that is in use.
join_queue() {
    old=$(run_main_postconf -xh queue_directory) || exit
    new=$1/postfix-queue
    if [ "${old##*/}" = postfix-queue ]; then
        new=$old
        old=$(run_main_postconf -dh queue_directory) || exit
    elif [ -z "$1" ] || [ ! -h "$new/pid" ]; then
        return 0
    elif [ -d "$old" ] && [ -n "$(cd "$old" && list_queue_files | tr '\0' '\n' | grep -v '^flush/')" ]; then
        echo "$old has mail. Let Postfix deliver it, and run the command again" >&2
        exit 1
    else
        set_queue "$new" || exit
    fi
    mkdir -p "$old/pid" && link_sockets "$old" "$new"
}

start_unit_again() { control_unit start "$1"; }
