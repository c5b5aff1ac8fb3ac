#!/bin/bash
# Tests `baton migrate` and its undo on two real Linux servers against everyday mishaps: the service is started at the
# wrong moment, the share was filled manually, the configuration changes before the undo, and disks, links and folders
# have an unusual layout.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
# shellcheck source=tests/lab/setup
. "$LAB_HERE/setup"
setup_up

# ---- The service is started manually during the copy ------------------------------------------------

check "migrate runs up to the downtime prompt" exits 1 migrate --yes
hold_copies '! ss -Hltn sport 25 | grep -q .' # in the last pass only
in_background migrate --yes
check "the last copy is being made" wait_for copy_waits
lab_on server01 systemctl start smartermail
echo accepted >"$mail/$users/accepted.eml" && set_mail_owner "$mail/$users/accepted.eml"
lab_on server01 systemctl stop smartermail
release_copies
check "migrate fails if a mail arrives during the last copy" background_exits 1
check "the error reports the changed source" printed "has changed since it was copied"
check "migrate" accept_prompts migrate
check "the late mail is on the share" test -e "$share/$users/accepted.eml"

hold_copies
in_background migrate --undo --yes
check "the undo is copying mail back" wait_for copy_waits
lab_on server01 systemctl start smartermail
echo accepted >"$share/$users/later.eml" && set_mail_owner "$share/$users/later.eml"
release_copies
check "the undo fails if a mail arrives on the share meanwhile" background_exits 1
check "the service runs from the share again" printed "the service runs from the share again"
check "server01 serves" serves server01
check "the next undo succeeds" exits 0 migrate --undo --yes
check "the old disk has the late mail" test -e "$mail/$users/later.eml"

# ---- The share is gone when an unfinished migration is undone ---------------------------------------

reset_servers
check "migrate runs up to the downtime prompt" exits 1 migrate --yes
lab_on server01 umount -l "$LAB_SHARE"
check "an undo without the share fails" exits 1 migrate --undo --yes
check "the error asks whether the share is mounted" printed "Is the share mounted?"
mount_share server01
check "an undo with the share succeeds" exits 0 migrate --undo --yes
check "the next migration completes" accept_prompts migrate

# ---- The configuration has changed before the undo --------------------------------------------------

check "migrate" accept_prompts migrate
sed -i 's/priority="1"/priority="X"/; s/priority="2"/priority="1"/; s/priority="X"/priority="2"/' "$config"
check "the undo is refused after the priorities have changed" exits 1 migrate --undo --yes
check "the error advises restoring the priorities" printed "Restore the old node names and priorities"
check "server01 serves, as before" serves server01
rm -r "$LAB_DIR/controller/state"
lab_configure
for _ in 1 2 3 4; do exits 1 migrate --yes >/dev/null; done
check "the undo is refused after the controller's state is lost" exits 1 migrate --undo --yes
check "the error says that there is no record" printed "so it has no record of what was done"

# ---- The share was filled by hand some weeks before -----------------------------------------------------------

reset_servers
mkdir "$mail/Archive" && echo "archived, old" >"$mail/Archive/1.grp" && echo queued >"$mail/Spool/7.eml" && set_mail_owner "$mail"
lab_on server01 rsync -a $MAIL/ $LAB_SHARE/
rm -r "$mail/Archive" "$mail/Spool/7.eml"
check "a share that was filled by hand" exits 1 migrate --yes
check "mail that was sent since is not sent again" printed "Before this migration there was mail in $LAB_SHARE/Spool"
rm "$share/Spool/7.eml"
mkdir "$mail/Archive" && echo "archived, new" >"$mail/Archive/1.grp" && set_mail_owner "$mail/Archive"
check "migrate completes with a folder that the source has gained since" accept_prompts migrate
echo "archived, newer" >"$share/Archive/1.grp"
check "the undo succeeds" exits 0 migrate --undo --yes
check "the undo copies that folder back" grep -q newer "$mail/Archive/1.grp"

# ---- A domain with a disk of its own ------------------------------------------------------------------------

reset_servers
mkdir -p "$own/disk2" "$mail/Domains/small.test" && echo mail >"$own/disk2/1.eml"
set_mail_owner "$own/disk2" "$mail/Domains/small.test"
lab_on server01 mount --bind /srv/own/disk2 "$MAIL/Domains/small.test"
check "migrate runs up to the downtime prompt, with a domain on its own disk" exits 1 migrate --yes
lab_on server01 umount -l "$MAIL/Domains/small.test"
check "migrate fails after that disk is unmounted" exits 1 migrate --yes
check "the error names the mount point" printed "Domains/small.test was a mount point at the last copy"
check "its mail stays on the share" test -e "$share/Domains/small.test/1.eml"

# ---- Absolute links, and renamed folders ------------------------------------------------------------

reset_servers
ln -s "$MAIL/Domains/my domain.test" "$mail/Domains/old.test"
check "an absolute link is refused" exits 1 migrate --yes
check "the error advises a relative link" printed "make it a relative link first"
ln -sfn "my domain.test" "$mail/Domains/old.test"
for user in alice carol; do
    mkdir "$mail/$users/$user" && echo "Dear $user, it is ${user}1" >"$mail/$users/$user/1.eml"
    touch -d "2026-01-01 12:00" "$mail/$users/$user/1.eml"
done
set_mail_owner "$mail/$users"
check "migrate runs up to the downtime prompt" exits 1 migrate --yes
mv "$mail/$users/alice" "$mail/$users/t" && mv "$mail/$users/carol" "$mail/$users/alice" && mv "$mail/$users/t" "$mail/$users/carol"
check "migrate completes after two folders swap names" accept_prompts migrate
check "each user has their own mail on the share" diff -r "$mail/$users" "$share/$users"
guard_result server01
