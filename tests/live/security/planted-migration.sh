#!/bin/bash
# The service's user plants links, FIFOs and forged state files, and root runs the Linux operations of `baton migrate`
# on those folders. No operation may hang, change a file of root, or reveal the content of such a file.
set -u
tree=$(cd "$(dirname "$0")/../../.." && pwd)
# shellcheck source=tests/able
. "$tree/tests/able" root rsync lua5.4
# shellcheck source=tests/assert
. "$tree/tests/assert"
umask 022
work=$(mktemp -d "${TMPDIR:-/tmp}/planted-XXXXXX") && chmod 755 "$work" && cd "$work" || exit 1
trap 'rm -rf "$work"' EXIT
user=5000 passed=0 failed=0

ok() { # TITLE COMMAND…
    if "${@:2}"; then passed=$((passed + 1)); else
        failed=$((failed + 1))
        printf 'FAILED: %s\n' "$1"
        tail -n 3 said
    fi
}
run() { timeout -k 2 "$WAIT_LIMIT_S" lua5.4 "$tree/tests/live/security/planted-migration.lua" "$tree" "$work" "$1" >said 2>&1; }
fails_with() { ! run "$2" && grep -qF "$1" said; }
plant() { ln -s "$work/$1" "$2" && chown -h $user:$user "$2"; }

prepare() { # [OWNER_OF_SHARE MODE]
    rm -rf mail share victim
    mkdir -p mail/Domains share victim/.baton-replaced
    echo mail >mail/Domains/1
    echo rootsecret >victim/secret
    chmod 640 victim/secret
    chown -R $user:$user mail
    chown "${1:-$user:$user}" share
    chmod "${2:-770}" share
}

snapshot() { find victim -printf '%p %u %m %s %T@\n' | sort; }
is_harmless() { # OPERATION
    local before
    before=$(snapshot)
    run "$1"
    [ $? -le 1 ] && grep -q '^result' said && ! grep -rq rootsecret --exclude-dir=victim . &&
        diff <(echo "$before") <(snapshot)
}

for layout in "$user:$user 770" "0:$user 2770" "0:0 1777"; do
    read -r owner mode <<<"$layout"
    prepare "$owner" "$mode"
    mkdir -m 700 {mail,share}/lost+found
    echo "of root" >mail/Domains/2
    for operation in lock create copy copy_back reset unlock; do
        ok "$layout: $operation works" run $operation
    done
    ok "$layout: the mail is copied" diff -r {mail,share}/Domains

    while read -r name operation; do
        prepare "$owner" "$mode"
        install -o $user -g $user -m 0 /dev/null mail/unreadable # must not make root take over the copy
        plant victim/secret "share/$name"
        ok "$layout: a link at $name" is_harmless "$operation"
        rm -f "share/$name"
        mkfifo -m 666 "share/$name"
        chown $user:$user "share/$name"
        ok "$layout: a FIFO at $name" is_harmless "$operation"
    done <<END
.baton-files copy
.baton-disks copy
.baton-share lock
.baton-in-use is_in_use
.baton-in-use.new mark_in_use
secret read
END
done

prepare
run copy
install -o $user -g $user -m 0 /dev/null mail/unreadable
mkdir victim/empty
printf '../victim/empty\0' >share/.baton-files
ok "a forged list of files" is_harmless copy

prepare "$user:0"
ln -s ../victim/secret share/secret
ok "the user does not gain the group of the folder" is_harmless read
ok "a forged name of the temporary file" is_harmless append

prepare
rmdir share
plant victim mail/hop
ln -s mail/hop share
for operation in read create copy remove_replaced; do
    ok "root's link to the user's link: $operation" is_harmless $operation
done

prepare
chown 5001 mail/Domains
ok "a third user's folder is not given away" fails_with "Domains belongs to another user" copy
chown -R 0:0 mail
ok "root does not copy to the user's share" fails_with "another user can change $work/share." copy
chown 0:0 share
ok "root copies between its own folders" run copy
chown $user share/Domains
ok "root does not copy to the user's subfolder" fails_with "another user can change $work/share/Domains" copy

echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
