#!/bin/bash
# Ordinary bad luck around `baton migrate` and its undo on two real Linux servers: who starts the service in the wrong
# moment, who has prepared the share by hand, who changes the configuration between the two, and disks, links and
# folders as years have left them.
#
#   setup-unlucky.sh BUILD_DIRECTORY
set -u
export LC_ALL=C.UTF-8

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../able" namespaces postfix dovecot sshd jq ip rsync

# shellcheck source=tests/live/lab
. "$(dirname "$0")/lab"
LAB_BUILD=$build
# shellcheck source=tests/live/lab-baton
. "$(dirname "$0")/lab-baton"
# shellcheck source=tests/live/lab-smartermail
. "$(dirname "$0")/lab-smartermail"
# shellcheck source=tests/live/lab-setup
. "$(dirname "$0")/lab-setup"
trap 'lab_down' EXIT
trap 'exit 130' INT TERM

lab_up || die "the lab could not be made"
for host in "${LAB_SERVERS[@]}"; do
    install_systemctl "$host"
done
own=$LAB_DIR/server01/own/smartermail share=$LAB_DIR/share users="Domains/my domain.test/Users"
anew() {
    fresh
    lab_baton_configure || die "no configuration could be written"
}
by_mail() { chown -R 5000:5000 "$@"; }

# ---- Started by hand while it is copied -------------------------------------------------------------

anew
install_rsync server01
# It waits in the last pass only: when the service is stopped.
sed -i 's,^echo \$\$ >.*,pgrep -x master >/dev/null || &\npgrep -x master >/dev/null \&\& exec /usr/bin/rsync "$@",' \
    "$LAB_DIR/server01/etc/ssh/bin/rsync"
ok "to the downtime" ends 1 migrate --yes
hold_copies server01
begin migrate --yes
ok "the last copy is being made" wait_for 60 copy_waits server01
lab_ssh server01 systemctl start smartermail.service
echo accepted >"$own/$users/accepted.eml" && by_mail "$own/$users/accepted.eml"
lab_ssh server01 systemctl stop smartermail.service
let_copies_go server01
ok "a mail comes meanwhile" begun_ends 1
ok "it is not left behind" says "has changed since it was copied"
ok "migrate" to_the_end migrate
ok "it is on the share" test -e "$share/$users/accepted.eml"

hold_copies server01
begin migrate --undo --yes
ok "all is being brought back" wait_for 60 copy_waits server01
lab_ssh server01 systemctl start smartermail.service
echo accepted >"$share/$users/later.eml" && by_mail "$share/$users/later.eml"
let_copies_go server01
ok "a mail comes meanwhile on the share" begun_ends 1
ok "it is not left behind there" says "the service runs from the share again"
ok "server01 serves" serves server01
ok "taken back" ends 0 migrate --undo --yes
ok "with that mail" test -e "$own/$users/later.eml"

# ---- The share is gone when a beginning is taken back -------------------------------------------------------

anew
ok "to the downtime" ends 1 migrate --yes
lab_on server01 umount -l "$LAB_SHARE"
ok "taken back without the share" ends 1 migrate --undo --yes
ok "it says so" says "Is the share mounted?"
lab_on server01 mount --bind "$LAB_DIR/share" "$LAB_SHARE"
ok "taken back with it" ends 0 migrate --undo --yes
ok "nothing is left of it that stops the next migration" to_the_end migrate

# ---- The configuration is another one when it is taken back ------------------------------------------------

ok "migrate" to_the_end migrate
sed -i 's/priority="1"/priority="X"/; s/priority="2"/priority="1"/; s/priority="X"/priority="2"/' "$LAB_DIR/monitor/baton.xml"
ok "server02 is preferred by now: taken back" ends 1 migrate --undo --yes
ok "nothing is touched" says "Set names and priorities as they were then"
ok "server01 serves, as before" serves server01
rm -r "$LAB_DIR/monitor/state"
lab_baton_configure
for _ in 1 2 3 4; do ends 1 migrate --yes >/dev/null; done
ok "the monitor's state is lost: taken back" ends 1 migrate --undo --yes
ok "it says that nothing is" says "so it has no record of what was done"

# ---- The share was filled by hand some weeks before -----------------------------------------------------------

anew
mkdir "$own/Archive" && echo "archived, old" >"$own/Archive/1.grp" && echo queued >"$own/Spool/7.eml" && by_mail "$own"
lab_on server01 rsync -a $MAIL/ $LAB_SHARE/
rm -r "$own/Archive" "$own/Spool/7.eml"
ok "a share that was filled by hand" ends 1 migrate --yes
ok "mail that was sent since is not sent again" says "Before this migration there was mail in $LAB_SHARE/Spool"
rm "$share/Spool/7.eml"
mkdir "$own/Archive" && echo "archived, new" >"$own/Archive/1.grp" && by_mail "$own/Archive"
ok "what the source has got since" to_the_end migrate
echo "archived, newer" >"$share/Archive/1.grp"
ok "taken back" ends 0 migrate --undo --yes
ok "is its own, and comes back" grep -q newer "$own/Archive/1.grp"

# ---- A domain with a disk of its own ------------------------------------------------------------------------

anew
mkdir -p "$LAB_DIR/disk2" "$own/Domains/small.test" && echo mail >"$LAB_DIR/disk2/1.eml"
by_mail "$LAB_DIR/disk2" "$own/Domains/small.test"
lab_on server01 mount --bind "$LAB_DIR/disk2" "$MAIL/Domains/small.test"
ok "to the downtime, with a domain on its own disk" ends 1 migrate --yes
lab_on server01 umount -l "$MAIL/Domains/small.test"
ok "which is not mounted then" ends 1 migrate --yes
ok "it is named" says "Domains/small.test had a disk of its own at the last copy"
ok "its mail stays on the share" test -e "$share/Domains/small.test/1.eml"

# ---- Links by their whole path, and folders with new names -----------------------------------------------------

anew
ln -s "$MAIL/Domains/my domain.test" "$own/Domains/old.test"
ok "a link by its whole path" ends 1 migrate --yes
ok "would lead from the share to the old disk" says "make it a relative link first"
ln -sfn "my domain.test" "$own/Domains/old.test"
for user in alice carol; do
    mkdir "$own/$users/$user" && echo "Dear $user, it is ${user}1" >"$own/$users/$user/1.eml"
    touch -d "2026-01-01 12:00" "$own/$users/$user/1.eml"
done
by_mail "$own/$users"
ok "to the downtime" ends 1 migrate --yes
mv "$own/$users/alice" "$own/$users/t" && mv "$own/$users/carol" "$own/$users/alice" && mv "$own/$users/t" "$own/$users/carol"
ok "two folders change their names" to_the_end migrate
ok "and nobody reads the other's mail" diff -r "$own/$users" "$share/$users"

echo "$passed passed, $failed failed"
exit $((failed > 0))
