#!/bin/bash
# `baton init`, `baton migrate` and their undo must not lose mail on two real Linux servers, even if files are removed,
# added or changed meanwhile, or a command is interrupted. setup-windows-kept.sh tests the same on Windows.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
# shellcheck source=tests/lab/setup
. "$LAB_HERE/setup"
setup_up
aside() { find "$share/.baton-replaced" -type f ! -name records -printf '%f\n' | sort | paste -sd ' '; }

# ---- The source's disk is gone ----------------------------------------------------------------------

mv "$mail" "$own/disk" && mkdir "$mail"
lab_on server01 mount --bind /srv/own/disk $MAIL
check "migrate runs up to the downtime prompt, with the mail disk mounted" exits 1 migrate --yes
remember_files
lab_on server01 umount -l $MAIL
check "migrate fails if the disk is gone before the last pass" exits 1 migrate --yes
check "the error says that the folder has changed" printed "$MAIL is not the folder of the first copy"
check "nothing on the share is moved or deleted" share_unchanged
check "server01 serves" serves server01
lab_on server01 mount --bind /srv/own/disk $MAIL
find "$own/disk/Domains" -name '*1*' -delete
check "migrate fails if the source has shrunk sharply" exits 1 migrate --yes
check "the error gives the file counts" printed "files and folders, and held"
check "nothing on the share is moved or deleted then" share_unchanged
rm "$share/.baton-count"
check "after .baton-count is removed, migrate runs up to the licence prompt" exits 1 migrate --yes
check "server02 serves" serves server02

# ---- init is used instead of migrate -------------------------------------------------------------------

reset_servers
mkdir "$mail/#shared" && echo 1 | tee "$mail/#shared/1" >"$mail/;top"
set_mail_owner "$mail/#shared"
ln -s /srv/own/etc "$mail/Domains/other-disk"
set_mail_owner "$mail"
check "init fails with a link to another disk" exits 1 init --yes
check "the error names the link's target" printed "Domains/other-disk leads to "
rm "$mail/Domains/other-disk"
check "init succeeds without the link" accept_prompts init
check "brings all mail" same_mail
check "the paths are rewritten" cmp "$share/Service/domainlist.xml" <(domainlist $LAB_SHARE)

reset_servers
mkdir "$share/Service" && cp -a "$etc"/{domainlist.xml,mailconfig.xml,Settings} "$share/Service/"
set_mail_owner "$share/Service"
check "migrate fails if the share has system files that Baton did not copy" exits 1 migrate --yes
check "the error names one of them" printed "Baton did not copy $LAB_SHARE/Service/domainlist.xml"
check "no mail is copied" test ! -e "$share/Domains"
rm -r "$share/Service"
check "migrate succeeds without them" accept_prompts migrate
check "the share has all mail" same_mail

# ---- A changed file with the same size and time --------------------------------------------------------

reset_servers
echo 0 >"$mail/$users/flags"
check "migrate runs up to the downtime prompt and is undone" eval 'exits 1 migrate --yes && exits 0 migrate --undo --yes'
touch -r "$mail/$users/flags" "$LAB_DIR/time"
echo 1 >"$mail/$users/flags"
touch -r "$LAB_DIR/time" "$mail/$users/flags"
check "a new migration succeeds" accept_prompts migrate
check "a changed file with its old size and time is copied again" same_mail

# ---- Unrelated files on the share, and domains on other disks ------------------------------------------

reset_servers
mkdir -p "$share/archive" "$share/Spool" && echo theirs | tee "$share/archive/1" "$share/Spool/theirs" >"$share/Spool/1.eml"
set_mail_owner "$share/Spool"
check "migrate fails if a file on the share is newer than the source's" exits 1 migrate --yes
check "the error names the newer file" printed "$LAB_SHARE/Spool/1.eml is newer than the file on server01"
touch -r "$mail/Spool/1.eml" -d "2 days ago" "$share/Spool/1.eml"
check "a share that others use" exits 1 migrate --yes
check "migrate stops because the share's Spool has mail" printed "Before this migration there was mail in $LAB_SHARE/Spool"
check "replaced files are kept in .baton-replaced" test "$(aside)" = 1.eml
check "migrate stops again while Spool is unchanged" exits 1 migrate --yes
rm "$share/Spool/theirs"
check "migrate runs up to the downtime prompt" exits 1 migrate --yes
rm "$mail/Spool/1.eml" # sent
check "migrate runs up to the licence prompt" exits 1 migrate --yes
check "mail that was sent meanwhile is removed from the share's Spool" test ! -e "$share/Spool/1.eml"
check "the output reports the unrelated file" printed "1 other files were already at the target"
check "the unrelated file stays" grep -q theirs "$share/archive/1"
check "--clean succeeds" exits 0 migrate --clean --yes
check "--clean removes .baton-replaced" test ! -e "$share/.baton-replaced"

reset_servers
mkdir -p "$share/archive" "$share/Domains" && echo theirs | tee "$share/archive/1" >"$share/Domains/list"
set_mail_owner "$share/Domains"
check "migrate to a share that others use" accept_prompts migrate
echo "theirs, newer" | tee "$share/archive/1" >"$share/archive/2"
check "the undo succeeds" exits 0 migrate --undo --yes
check "the undo does not copy unrelated files back" test ! -e "$mail/archive" -a ! -e "$mail/Domains/list"
echo "theirs, newest" >"$share/archive/1"
check "migrate again" accept_prompts migrate
check "unrelated files stay unchanged" grep -q newest "$share/archive/1"
check "no unrelated file is moved to .baton-replaced" test -z "$(aside)"

reset_servers
mkdir -p "$own/disk2/d4.test" && echo mail >"$own/disk2/d4.test/1.eml"
add_domain "$etc/domainlist.xml" d4.test /srv/own/disk2/d4.test
check "a domain on another disk stops the migration" exits 1 migrate --yes
check "the error names the domain's folder" printed "/srv/own/disk2/d4.test: move the data to"
check "nothing was copied to the share" test -z "$(ls "$share")"

# ---- A file changes while it is copied -----------------------------------------------------------------

reset_servers
echo 0 >"$mail/$users/flags"
check "migrate runs up to the downtime prompt, before a file is written twice in one clock tick" exits 1 migrate --yes
touch -r "$mail/$users/flags" "$LAB_DIR/time"
echo 1 >"$mail/$users/flags"
touch -r "$LAB_DIR/time" "$mail/$users/flags"
check "migrate continues" exits 1 migrate --yes
check "the share has the file's latest content" grep -q 1 "$share/$users/flags"

reset_servers
ln "$mail/Spool/1.eml" "$mail/$users/sent"
check "migrate runs up to the downtime prompt, with a hard-linked mail" exits 1 migrate --yes
check "the hard link is preserved on the share" test "$(stat -c %h "$share/$users/sent")" = 2
cp -p "$mail/$users/sent" "$mail/$users/sent.new"
mv "$mail/$users/sent.new" "$mail/$users/sent" && chmod 600 "$mail/$users/sent"
check "migrate continues after the hard link is split" exits 1 migrate --yes
check "the share has two separate files, too" test "$(stat -c '%h %a' "$share/$users/sent" "$share/Spool/1.eml" | paste -sd' ')" = "1 600 1 644"

# ---- The service is started manually just before the switch --------------------------------------------

reset_servers
check "migrate runs up to the downtime prompt" exits 1 migrate --yes
hold_copies "[ . -ef $LAB_SHARE/Service ]" # blocks the copy of the system files, which follows the mail
in_background migrate --yes
check "the last copy has been made" wait_for copy_waits
echo "came by hand" >"$mail/$users/by-hand" && release_copies
check "migrate fails if mail arrives on the old disk after the last copy" background_exits 1
check "the error names the changed folder" printed "/Users): run the command again"
check "server01 serves from the old disk" serves server01
check "the next run completes" accept_prompts migrate
check "the share has the late mail, too" same_mail

# ---- Undo after weeks ---------------------------------------------------------------------------------------

reset_servers
check "migrate" accept_prompts migrate
live_on() { # WEEK: simulates use: adds mail, a domain and settings, and changes and deletes mail
    echo "new $1" >"$share/$users/week-$1" && echo "read $1" >"$share/$users/two"$'\n'"lines" && rm -f "$share/Spool/1.eml"
    add_domain "$share/Service/domainlist.xml" "new$1.test" "$LAB_SHARE/Domains/new$1.test"
    echo "{\"users\": [\"alice@new$1.test\"]}" >"$share/Service/Settings/new$1.json"
    set_mail_owner "$share/Domains" "$share/Service"
}
is_on_disk() { # WEEK
    test -e "$mail/$users/week-$1" && test ! -e "$mail/Spool/1.eml" &&
        grep -q "read" "$mail/$users/two"$'\n'"lines" && test -e "$etc/Settings/new$1.json" &&
        grep -q "path=\"$MAIL/Domains/new$1.test\"" "$etc/domainlist.xml"
}
live_on 1
lab_on server01 sed -i 's,</failover>,<Note>ours</Note>&,' "$SERVICE/failoverConfig.xml"
check "undo after some weeks" exits 0 migrate --undo --yes
check "the old disk has the new mail, domain and settings, but not the sent mail" is_on_disk 1
check "other changes in failoverConfig.xml are kept" grep -q "<Note>ours" "$etc/failoverConfig.xml"
check "server01 serves" serves server01
check "migrate again" accept_prompts migrate
check "the share has all mail" same_mail
echo "served since" >"$share/$users/two"$'\n'"lines"
mkdir -p "$mail/Domains/habit.test" && set_mail_owner "$mail/Domains/habit.test"
add_domain "$share/Service/domainlist.xml" "habit.test" "$MAIL/Domains/habit.test"
check "a new domain with an old path is named" exits 1 migrate --yes
check "the error says what to do" printed "$MAIL/Domains/habit.test: move the data to $LAB_SHARE"
check "old mail does not overwrite new mail" grep -q "served since" "$share/$users/two"$'\n'"lines"
sed -i "/habit.test/d" "$share/Service/domainlist.xml"
live_on 2
check "undo again" exits 0 migrate --undo --yes
check "the old disk has the second week's changes" is_on_disk 2
check "the old disk has the first week's changes" is_on_disk 1
check "failoverConfig.xml is as before the second migration" grep -q "<Note>ours" "$etc/failoverConfig.xml"

# ---- IsEnabled is reset manually -----------------------------------------------------------------------

reset_servers
check "migrate" accept_prompts migrate
echo "served since" >"$share/$users/two"$'\n'"lines"
lab_on server01 sed -i 's,>True</IsEnabled>,>False</IsEnabled>,' "$SERVICE/failoverConfig.xml"
echo "on the disk since" >"$mail/$users/on-disk"
check "migrate fails after IsEnabled was set to False" exits 1 migrate --yes
check "the error says that both places may have new mail" printed "no longer points to $LAB_SHARE/Service, which was in use since"
check "old mail does not overwrite new mail" grep -q "served since" "$share/$users/two"$'\n'"lines"
check "the undo succeeds" exits 0 migrate --undo --yes
check "the old disk keeps its own new mail" test -e "$mail/$users/on-disk"
check "the old disk gets the share's new mail" grep -q "served since" "$mail/$users/two"$'\n'"lines"
check "migrate again" accept_prompts migrate
check "the share has all mail" same_mail

# ---- Interrupted while the service stops ---------------------------------------------------------------

smartermail_drop_in server01 {ExecStartPre,ExecStop}'=sh -c "while [ -e /run/hold/unit ]; do sleep 0.05; done"'
is_stopping() { lab_on server01 systemctl is-active smartermail | grep -x deactivating; }
for signal in INT HUP KILL; do
    reset_servers
    check "$signal: migrate runs up to the downtime prompt" exits 1 migrate --yes
    lab_write server01 /run/hold/unit </dev/null
    in_background migrate --yes
    check "$signal: the service is being stopped" wait_for is_stopping
    { kill -$signal $background && lab_on server01 rm /run/hold/unit && wait $background; } 2>/dev/null
    check "$signal: the undo succeeds" exits 0 migrate --undo --yes
    check "$signal: server01 serves" serves server01
done

reset_servers
check "migrate runs up to the licence prompt for server02" eval 'exits 1 migrate --yes && exits 1 migrate --yes'
lab_write server01 /run/hold/unit </dev/null
in_background migrate --yes
check "the service moves back to server01" \
    wait_for grep -q "^done  *[0-9/]* SmarterMail stopped again" "$LAB_DIR/background"
kill -INT $background && lab_on server01 rm /run/hold/unit
check "after SIGINT, migrate continues until a server serves" background_exits 1
check "server01 serves" serves server01

# ---- Symbolic links planted by the mail service's user -------------------------------------------------

reset_servers
as_mail() { lab_on server01 setpriv --reuid $MAIL_OWNER --regid $MAIL_OWNER --clear-groups "$@"; }
lab_on server01 sh -c 'echo "root only" >/srv/own/root && chmod 600 /srv/own/root && chmod 755 /srv/own'
for name in failoverConfig.xml.baton-new failoverConfig.xml.before-baton .baton-pair .baton-files domainlist.xml; do
    as_mail ln -sf /srv/own/root "$SERVICE/$name"
    as_mail ln -sf /srv/own/root "$MAIL/$name"
done
exits 1 init --yes >/dev/null
exits 1 migrate --yes >/dev/null
check "root does not write through the links" test "$(stat -c '%u %a' "$own/root") $(cat "$own/root")" = "0 600 root only"
check "root does not copy a protected file through the links" not grep -rqs "root only" "$share"
reset_servers
guard_result server01
