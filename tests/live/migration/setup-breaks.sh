#!/bin/bash
# Tests failures during `baton init` and `baton migrate` on two real servers: a share that vanishes or fills up during a
# copy, baton killed or interrupted, invalid XML files, and read-only targets. Each failure must give a clear error and
# leave the originals unchanged, and the next run must resume.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
# shellcheck source=tests/lab/setup
. "$LAB_HERE/setup"
mount -t tmpfs share "$share" || lab_broken "no memory for the share"
setup_up
remember_files

# ---- In the middle of a copy -----------------------------------------------------------------

hold_copies
in_background migrate --yes
check "a copy is under way" wait_for copy_waits
{ kill -9 $background && wait $background; } 2>/dev/null
check "Baton is killed: the copy ends with it" wait_for not copy_waits
release_copies
check "nothing of the servers was changed" servers_unchanged
check "the next run resumes up to the downtime prompt" exits 1 migrate --yes
check "the data are there" same_mail
check "nothing half-copied is left" test -z "$(find "$share" -name '.*.??????' ! -name '.baton-*')"

reset_servers
hold_copies
in_background migrate --yes
check "another copy is under way" wait_for copy_waits
check "a concurrent baton migrate is refused" exits 1 migrate --yes
check "and says why" printed "another baton init or migrate runs"
kill -INT $background
check "SIGINT stops the migration" background_exits 1
check "and says how to go on" printed "To continue: baton migrate mail"
check "the copy has ended" wait_for not copy_waits
release_copies

reset_servers
hold_copies
in_background migrate --yes
check "a third copy is under way" wait_for copy_waits
lab_on server01 umount -l $LAB_SHARE
release_copies
check "the share vanishes: it fails" background_exits 1
check "the error names the failed copy" printed "copy $MAIL to $LAB_SHARE: "
check "nothing of the servers was changed" servers_unchanged
check "again without the share: nothing is copied below the mount" exits 1 migrate --yes
check "the error says that the share has changed" printed "is no longer the same share"
check "the bare mount point stays empty" lab_on server01 test ! -e $LAB_SHARE/Domains
mount_share server01
check "with the share mounted again, the next run resumes" exits 1 migrate --yes
check "the run reaches the downtime prompt" printed "the downtime begins"

reset_servers
lab_on server01 sh -c "umount $LAB_SHARE && mount -t tmpfs -o size=1m full $LAB_SHARE"
lab_on server02 umount $LAB_SHARE
check "servers with different shares are refused" exits 1 migrate --yes
check "and it says so" printed "server02 does not see what server01 wrote"
reset_servers
mount -o remount,size=1m "$share"
check "a share that fills up: it fails" exits 1 migrate --yes
check "and says so" printed "No space left on device"
check "nothing of the servers was changed" servers_unchanged
find "$share" -mindepth 1 -delete
mount -o remount,size=20m "$share"
rm -rf "$LAB_DIR/controller/state"
head -c 1G /dev/zero >"$share/.baton-filler" 2>/dev/null
check "a share that is full from the beginning: it fails" exits 1 migrate --yes
rm "$share/.baton-filler"
check "with free space, the next run resumes" exits 1 migrate --yes
check "the run reaches the downtime prompt" printed "the downtime begins"
mount -o remount,size=50% "$share"

# ---- A disk or a share that is not mounted ---------------------------------------------------------------

reset_servers
lab_on server01 mount -t tmpfs none $MAIL
check "the disk of the mail is not there at the first copy: it fails" exits 1 migrate --yes
check "the error asks whether the disk is mounted" printed "$MAIL is empty. Is its disk mounted?"
lab_on server01 umount $MAIL
check "with the disk mounted again, the next run resumes" exits 1 migrate --yes
check "the run reaches the downtime prompt" printed "the downtime begins"
for _ in 1 2 3; do exits 1 migrate --yes >/dev/null; done
check "server01 serves from the share" serves server01
echo new >"$share/Domains/new"
lab_on server01 umount -l $LAB_SHARE
check "an undo without the share fails" exits 1 migrate --undo --yes
check "the error says that the share has changed" printed "is no longer the same share"
mount_share server01
check "with the share mounted again, the undo resumes" exits 0 migrate --undo --yes
check "the undo copies new mail back" test -e "$mail/Domains/new"
check "server01 serves again" serves server01

# ---- Another migration from another controller --------------------------------------------------------

reset_servers
exits 1 migrate --yes >/dev/null
echo "other since 1999" >"$share/.baton-share"
rm -rf "$LAB_DIR/controller/state"
check "a share that another migration uses is refused" exits 1 migrate --yes
check "and says so" printed "If that has ended, remove .baton-share there"
check "the undo succeeds" exits 0 migrate --undo --yes
check "the other migration's marker file stays" grep -q other "$share/.baton-share"

# ---- Mail data that are already on the share ----------------------------------------------------------

reset_servers
lab_configure mail_folder=/srv
check "a mail folder that contains the share: the dry run fails" exits 1 migrate --dry-run
check "a mail folder that contains the share: refused" exits 1 migrate --yes
check "and says so" printed "overlap: correct one"
reset_servers
lab_configure "mail_folder=$LAB_SHARE/" "old_paths=$MAIL, /oldstore/old mail"
cp -a "$mail/Spool" "$share/" # leave only Domains missing, so that the error names it
check "mail data that should be on the share and are not: refused" exits 1 migrate --yes
check "the error names the missing folder" printed "$MAIL/Domains"
lab_on server01 cp -a "$MAIL/." $LAB_SHARE/
check "mail data that are on the share: not copied" exits 1 migrate --yes
check "and says so" printed "already ok  10/33 copy the mail to the share while the service runs, server01: the mail data are on the share"

# ---- A share that was not empty ----------------------------------------------------------------------

reset_servers
echo theirs >"$share/theirs"
exits 1 migrate --yes >/dev/null
lab_on server01 rm "$MAIL/Spool/1.eml"
check "a share that was not empty: migrated too" exits 1 migrate --yes
check "unrelated files on the share stay" test -e "$share/theirs"
check "the output warns about the Spool folder" printed "check the Spool folder"

# ---- Invalid files --------------------------------------------------------------------------------

init_refuses() { # TITLE TEXT: stdin is the content of failoverConfig.xml
    local what=$1 text=$2 file=$etc/failoverConfig.xml
    cat >"$LAB_DIR/was"
    reset_servers
    cp "$LAB_DIR/was" "$file"
    check "failoverConfig.xml $what: refused" exits 1 init --yes
    check "… and says why: $text" printed "$text"
    check "… and is unchanged" cmp "$file" "$LAB_DIR/was"
    check "… and has no backup, because nothing was done" test ! -e "$file.before-baton"
}
init_refuses "with an entity expansion bomb" "DOCTYPE" <<'END'
<!DOCTYPE a [<!ENTITY a "aaaaaaaaaa"><!ENTITY b "&a;&a;&a;&a;&a;&a;&a;&a;">]><a>&b;<IsEnabled>False</IsEnabled></a>
END
init_refuses "with an external entity" "DOCTYPE" <<'END'
<!DOCTYPE a SYSTEM "file:///etc/passwd"><a><IsEnabled>False</IsEnabled></a>
END
init_refuses "with a setting twice" "IsEnabled" <<'END'
<a><IsEnabled>False</IsEnabled>
<b><IsEnabled>True</IsEnabled></b></a>
END
init_refuses "half written" "failoverConfig.xml" <<'END'
<a><IsEnabled>Fal
END
init_refuses "that violates its declared encoding" "failoverConfig.xml" < <(printf '<?xml version="1.0" encoding="utf-8"?><a>\xe4<IsEnabled>False</IsEnabled></a>')

reset_servers
lab_on server01 mount --bind -o ro $SERVICE $SERVICE
check "init runs up to the downtime prompt" exits 1 init --yes
check "a folder that can't be written: refused" exits 1 init --yes
check "and says so" printed "Read-only file system"
check "nothing of the servers was changed" servers_unchanged

reset_servers
printf '<domains><domain path="%s/Domains/a"/><oops></domains>' "$MAIL" >"$etc/domainlist.xml"
check "domainlist.xml is broken: refused" exits 1 migrate --yes
check "and says in which line" printed "domainlist.xml: line 1"
check "before anything is copied or stopped" test -z "$(ls "$share")"
check "server01 serves" serves server01
guard_result server01
