#!/bin/bash
# Ordinary bad luck around `baton migrate` and its undo on two real Linux servers: who starts the service in the wrong
# moment, who has prepared the share by hand, who changes the configuration between the two, and disks, links and
# folders as years have left them.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
# shellcheck source=tests/lab/setup
. "$LAB_HERE/setup"
setup_up

# ---- Started by hand while it is copied -------------------------------------------------------------

check "to the downtime" exits 1 migrate --yes
hold_copies '! ss -Hltn sport 25 | grep -q .' # in the last pass only
in_background migrate --yes
check "the last copy is being made" wait_for 60 copy_waits
lab_on server01 systemctl start smartermail
echo accepted >"$mail/$users/accepted.eml" && give_to_mail "$mail/$users/accepted.eml"
lab_on server01 systemctl stop smartermail
release_copies
check "a mail comes meanwhile" background_exits 1
check "it is not left behind" printed "has changed since it was copied"
check "migrate" to_the_end migrate
check "it is on the share" test -e "$share/$users/accepted.eml"

hold_copies
in_background migrate --undo --yes
check "all is being brought back" wait_for 60 copy_waits
lab_on server01 systemctl start smartermail
echo accepted >"$share/$users/later.eml" && give_to_mail "$share/$users/later.eml"
release_copies
check "a mail comes meanwhile on the share" background_exits 1
check "it is not left behind there" printed "the service runs from the share again"
check "server01 serves" serves server01
check "taken back" exits 0 migrate --undo --yes
check "with that mail" test -e "$mail/$users/later.eml"

# ---- The share is gone when a beginning is taken back -------------------------------------------------------

reset_servers
check "to the downtime" exits 1 migrate --yes
lab_on server01 umount -l "$LAB_SHARE"
check "taken back without the share" exits 1 migrate --undo --yes
check "it says so" printed "Is the share mounted?"
mount_share server01
check "taken back with it" exits 0 migrate --undo --yes
check "nothing is left of it that stops the next migration" to_the_end migrate

# ---- The configuration is another one when it is taken back ------------------------------------------------

check "migrate" to_the_end migrate
sed -i 's/priority="1"/priority="X"/; s/priority="2"/priority="1"/; s/priority="X"/priority="2"/' "$config"
check "server02 is preferred by now: taken back" exits 1 migrate --undo --yes
check "nothing is touched" printed "Set names and priorities as they were then"
check "server01 serves, as before" serves server01
rm -r "$LAB_DIR/controller/state"
lab_configure
for _ in 1 2 3 4; do exits 1 migrate --yes >/dev/null; done
check "the controller's state is lost: taken back" exits 1 migrate --undo --yes
check "it says that nothing is" printed "so it has no record of what was done"

# ---- The share was filled by hand some weeks before -----------------------------------------------------------

reset_servers
mkdir "$mail/Archive" && echo "archived, old" >"$mail/Archive/1.grp" && echo queued >"$mail/Spool/7.eml" && give_to_mail "$mail"
lab_on server01 rsync -a $MAIL/ $LAB_SHARE/
rm -r "$mail/Archive" "$mail/Spool/7.eml"
check "a share that was filled by hand" exits 1 migrate --yes
check "mail that was sent since is not sent again" printed "Before this migration there was mail in $LAB_SHARE/Spool"
rm "$share/Spool/7.eml"
mkdir "$mail/Archive" && echo "archived, new" >"$mail/Archive/1.grp" && give_to_mail "$mail/Archive"
check "what the source has got since" to_the_end migrate
echo "archived, newer" >"$share/Archive/1.grp"
check "taken back" exits 0 migrate --undo --yes
check "is its own, and comes back" grep -q newer "$mail/Archive/1.grp"

# ---- A domain with a disk of its own ------------------------------------------------------------------------

reset_servers
mkdir -p "$own/disk2" "$mail/Domains/small.test" && echo mail >"$own/disk2/1.eml"
give_to_mail "$own/disk2" "$mail/Domains/small.test"
lab_on server01 mount --bind /srv/own/disk2 "$MAIL/Domains/small.test"
check "to the downtime, with a domain on its own disk" exits 1 migrate --yes
lab_on server01 umount -l "$MAIL/Domains/small.test"
check "which is not mounted then" exits 1 migrate --yes
check "it is named" printed "Domains/small.test had a disk of its own at the last copy"
check "its mail stays on the share" test -e "$share/Domains/small.test/1.eml"

# ---- Links by their whole path, and folders with new names -----------------------------------------------------

reset_servers
ln -s "$MAIL/Domains/my domain.test" "$mail/Domains/old.test"
check "a link by its whole path" exits 1 migrate --yes
check "would lead from the share to the old disk" printed "make it a relative link first"
ln -sfn "my domain.test" "$mail/Domains/old.test"
for user in alice carol; do
    mkdir "$mail/$users/$user" && echo "Dear $user, it is ${user}1" >"$mail/$users/$user/1.eml"
    touch -d "2026-01-01 12:00" "$mail/$users/$user/1.eml"
done
give_to_mail "$mail/$users"
check "to the downtime" exits 1 migrate --yes
mv "$mail/$users/alice" "$mail/$users/t" && mv "$mail/$users/carol" "$mail/$users/alice" && mv "$mail/$users/t" "$mail/$users/carol"
check "two folders change their names" to_the_end migrate
check "and nobody reads the other's mail" diff -r "$mail/$users" "$share/$users"
guard_result server01
