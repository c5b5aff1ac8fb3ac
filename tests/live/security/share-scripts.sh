#!/bin/bash
# The scripts that work on the share, against what its other users can put there. No watcher is started.
# shellcheck disable=SC2016  # for the inner shells
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" root python3 setpriv
cd "$(dirname "$0")/../../../lua/scripts" || exit
# shellcheck source=tests/lab/checks
. ../../tests/lab/checks
LAB_DIR=$(mktemp -d) LAB_PASSED=0 LAB_FAILED=0
trap 'rm -rf "$LAB_DIR"' EXIT
chmod 755 "$LAB_DIR"
share=$LAB_DIR/share fence=$LAB_DIR/share/.baton-fence victim=$LAB_DIR/victim
GRANT=10000000000000001 NEWER=10000000000000002
HELPERS=$(cat linux/share_users.sh linux/sign.sh)$'\n'
login=()

new_share() { # OWNER MODE
    rm -rf "$share" "$victim"
    install -d -o "$1" -m "$2" "$share"
    install -d -o 999 -g 999 -m 700 "$share/data"
    mkdir -p "$victim/mail/a/$GRANT/alive/empty"
}
as_user() { setpriv --reuid 999 --regid 999 --clear-groups "$@"; }
run() { timeout "$WAIT_LIMIT_S" "${login[@]}" sh -c "$HELPERS$1" sh "${@:2}"; }
is_at() { [ "$(run 'find_fence_path "$@" && echo "$path"' "$fence/mail" "${@:2}")" = "$1/mail" ]; }
note() { run "$(<shutdown/note.sh)" "$1" "$fence/${3:-mail,a}" <<<"${2:-key}"; }
relay() { run "$(<watcher/relay.sh)" "$(<watcher/revoke.sh)" "$1" "$fence/mail/a" "$NEWER" "$GRANT" <<<"${2:-key}"; }
is_victim_intact() { [ -d "$victim/mail/a/$GRANT/alive/empty" ] && [ "$(find "$victim" | wc -l)" = 6 ]; }

# Runs a command with the functions of watch.sh, and with the watcher's state in LAB_DIR.
in_watcher() {
    echo key >"$LAB_DIR/key"
    mkdir -p "$LAB_DIR/state" && echo $GRANT >"$LAB_DIR/state/grant"
    run "$(cat watcher/common.sh linux/limit.sh && sed '/^exec 3/,$d' watcher/watch.sh); state=$LAB_DIR/state; $1" \
        mail "$fence/mail/a" $GRANT 20 4 "$LAB_DIR/stop"
}

new_share 999 755
as_user ln -s "$victim" "$fence"
check "a revocation follows no link" not relay revoke
check "a note is written despite that link" note write
check "the link's target is unchanged" is_victim_intact
check "the note names this boot" diff <(note read) /proc/sys/kernel/random/boot_id
check "a note with another key is ignored" not note read other
cp "$fence/mail,a" "$fence/mail,b"
check "a note of another node is ignored" not note read key mail,b

mkdir -p "$fence/mail/a/$GRANT/alive"
check "a grant is revoked" relay revoke
check "a new grant is offered with a wrong key" relay regrant other
check "the watcher refuses that grant" not in_watcher "accept_offer $GRANT"
rm -r "$fence/mail/a/$GRANT"/new-*
check "a new grant is offered" relay regrant
check "the watcher accepts that grant" in_watcher "accept_offer $GRANT && grep $NEWER \$state/grant"

as_user sh -c 'mv "$0" "$0.real" && cp -r "$0.real" "$0"' "$fence"
check "the watcher does not renew in a user's copy" not in_watcher 'on_share :'
check "a revocation does not go to that copy" not relay revoke
note write && mkdir -p "$fence/mail/a"
check "the watcher does not renew in a second directory of root" not in_watcher 'on_share :'

# Without these capabilities, root has no more rights than with root_squash.
login=(setpriv --bounding-set "-dac_override,-dac_read_search")
new_share 0 555
check "with root_squash, the service's directory is used" is_at "$share/data/.baton-fence" create
cp -a "$share/data" "$share/backup"
check "a copy of that directory is not used" is_at "$share/data/.baton-fence"
as_user cp /proc/sys/kernel/random/boot_id "$share/data/.baton-fence/mail,a"
check "a forged note is ignored" not note read
as_user mkfifo "$share/data/.baton-fence/mail,b"
check "a FIFO does not hold up the reader" eval 'note read key mail,b; [ $? = 1 ]'
check "a note replaces the FIFO" eval 'note write key mail,b && note read key mail,b'
check "the share probe passes" run "$(cat linux/mounts.sh probe/share.sh)" "$share" no
login=()
check "without root_squash, the service's directory does not count" is_at "$fence"

new_share 0 555
ln -s "$BASH" "$LAB_DIR/sh"
login=(env "PATH=$LAB_DIR:$PATH" LANG=C.UTF-8 LANGUAGE=de setpriv --bounding-set -dac_override)
check "root_squash is recognised by a shell that translates its errors" note write
login=()

# Runs is_locked_by_root as a login without root, while that user ID holds a lock as dpkg does.
sees_lock_of() {
    install -m 666 /dev/null "$LAB_DIR/lock"
    python3 -c 'import fcntl, os, subprocess, sys
os.setresuid(int(sys.argv[1]), 0, 0)
lock = open(sys.argv[2], "w")
fcntl.lockf(lock, fcntl.LOCK_EX)
sys.exit(subprocess.call(["sh", "-c", sys.argv[3], sys.argv[2]], user=998))' \
        "$1" "$LAB_DIR/lock" "$(<linux/packages.sh)"'; is_locked_by_root "$0"'
}
check "a login without root sees the package manager's lock" sees_lock_of 0
check "that login ignores a user's lock" not sees_lock_of 999

new_share 999 755
install -d -g 999 -m 775 "$fence" "$fence/mail/a" # Directories of root that the share's owner has renamed.
as_user mkdir "$fence/mail/a/$GRANT"
as_user ln -s "$victim/mail/a/$GRANT/alive" "$fence/mail/a/$GRANT/alive"
check "a grant with a link is not revoked" not relay revoke
check "nothing is removed behind that link" is_victim_intact
new_share 0 755
mkdir -p "$fence/mail/a/$GRANT/alive/"{1,2}
check "a grant with renewals is revoked" relay revoke

# True if the trial grant of a preflight leads to a warning.
warns() {
    local functions
    functions=$(cat watcher/common.sh linux/limit.sh && sed '/^umask 077/,$d' watcher/arm.sh)
    run "$functions; create_grant && { is_lease_protected \"\${directory%/.baton-fence/*}\" || echo forgeable; }" \
        mail "$fence/mail/a" "${GRANT%?}" 20 4 unit "$share" '' '' "$HELPERS" 2>&1 | grep .
}
new_share 0 755
check "preflight accepts a share of root" not warns
new_share 999 755
check "preflight warns if a user owns the share" warns
new_share 0 775
check "preflight warns if a group can write to the share" warns
new_share 0 755
install -d -o nobody "$fence"
check "preflight warns if an account owns the lease" warns
chown -R 60999:60999 "$fence"
check "preflight accepts a user ID without an account" not warns

echo "$LAB_PASSED passed, $LAB_FAILED failed"
[ $LAB_FAILED = 0 ]
