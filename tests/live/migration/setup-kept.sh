#!/bin/bash
# Nobody loses a mail by `baton init`, `baton migrate` and their undo on two real Linux servers: whatever goes
# away, comes or changes meanwhile, and whoever is stopped. setup-windows-kept.sh has the same for Windows.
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
check "to the downtime, before the mail's disk is gone" exits 1 migrate --yes
remember_files
lab_on server01 umount -l $MAIL
check "a disk that is gone before the last pass" exits 1 migrate --yes
check "is said" printed "$MAIL is not the folder of the first copy"
check "nothing on the share is moved or deleted" share_unchanged
check "server01 serves" serves server01
lab_on server01 mount --bind /srv/own/disk $MAIL
find "$own/disk/Domains" -name '*1*' -delete
check "a source with much less in it" exits 1 migrate --yes
check "is said, with the numbers" printed "files and folders, and held"
check "nothing on the share is moved or deleted then" share_unchanged
rm "$share/.baton-count"
check "somebody says that it is right so: on to the licence" exits 1 migrate --yes
check "server02 serves" serves server02

# ---- init, where it should have been migrate -----------------------------------------------------------

reset_servers
mkdir "$mail/#shared" && echo 1 | tee "$mail/#shared/1" >"$mail/;top"
ln -s /srv/own/etc "$mail/Domains/other-disk"
give_to_mail "$mail"
check "init, where there is mail" to_the_end init
check "leaves the mail where it is" test ! -e "$share/Domains"
check "then migrate, with a link to another disk" exits 1 migrate --yes
check "says where it leads to" printed "Domains/other-disk leads to "
rm "$mail/Domains/other-disk"
check "without it" to_the_end migrate
check "brings all mail" same_mail
check "and the paths" cmp "$share/Service/domainlist.xml" <(domainlist $LAB_SHARE)

reset_servers
mkdir "$share/Service" && cp -a "$etc"/{domainlist.xml,mailconfig.xml,Settings} "$share/Service/"
check "system files that somebody has brought there by hand" to_the_end migrate
check "are no reason to leave the mail behind" same_mail

# ---- What looks the same, and is not -----------------------------------------------------------------------

reset_servers
echo 0 >"$mail/$users/flags"
check "to the downtime, and taken back" eval 'exits 1 migrate --yes && exits 0 migrate --undo --yes'
touch -r "$mail/$users/flags" "$LAB_DIR/time"
echo 1 >"$mail/$users/flags"
touch -r "$LAB_DIR/time" "$mail/$users/flags"
check "begun anew" to_the_end migrate
check "a file with its old size and time is brought as it is now" same_mail

# ---- What others have on the share, and on other disks ---------------------------------------------------

reset_servers
mkdir -p "$share/archive" "$share/Spool" && echo theirs | tee "$share/archive/1" "$share/Spool/theirs" >"$share/Spool/1.eml"
check "a share that others use" exits 1 migrate --yes
check "it stops where mail waits there to be sent" printed "Before this migration there was mail in $LAB_SHARE/Spool"
check "what is replaced is put aside" test "$(aside)" = 1.eml
check "nobody has looked: it stops there" exits 1 migrate --yes
rm "$share/Spool/theirs"
check "to the downtime" exits 1 migrate --yes
rm "$mail/Spool/1.eml" # sent
check "on to the licence" exits 1 migrate --yes
check "what is sent is not there to be sent twice" test ! -e "$share/Spool/1.eml"
check "it says that there is more" printed "1 other files were already there"
check "and so it does" grep -q theirs "$share/archive/1"
check "what was put aside is removed by a person only" exits 0 migrate --clean --yes
check "then it is gone" test ! -e "$share/.baton-replaced"

reset_servers
mkdir -p "$share/archive" "$share/Domains" && echo theirs | tee "$share/archive/1" >"$share/Domains/list"
check "migrate to a share that others use" to_the_end migrate
echo "theirs, newer" | tee "$share/archive/1" >"$share/archive/2"
check "taken back" exits 0 migrate --undo --yes
check "it leaves there what is theirs" test ! -e "$mail/archive" -a ! -e "$mail/Domains/list"
echo "theirs, newest" >"$share/archive/1"
check "migrate again" to_the_end migrate
check "what is theirs stays as it is" grep -q newest "$share/archive/1"
check "and is not put aside" test -z "$(aside)"

reset_servers
mkdir -p "$own/disk2/d4.test" && echo mail >"$own/disk2/d4.test/1.eml"
add_domain "$etc/domainlist.xml" d4.test /srv/own/disk2/d4.test
check "a domain on another disk" exits 1 migrate --yes
check "stops it with its name" printed "/srv/own/disk2/d4.test: bring the data to"
check "before anything is done" test -z "$(ls "$share")"

# ---- Changed in the moment in which it was copied -------------------------------------------------------

reset_servers
echo 0 >"$mail/$users/flags"
check "to the downtime, before a file is written twice within one tick of the clock" exits 1 migrate --yes
touch -r "$mail/$users/flags" "$LAB_DIR/time"
echo 1 >"$mail/$users/flags"
touch -r "$LAB_DIR/time" "$mail/$users/flags"
check "it goes on" exits 1 migrate --yes
check "the file is there as it was last" grep -q 1 "$share/$users/flags"

reset_servers
ln "$mail/Spool/1.eml" "$mail/$users/sent"
check "to the downtime, with one mail in two folders" exits 1 migrate --yes
check "which is one file there, too" test "$(stat -c %h "$share/$users/sent")" = 2
cp -p "$mail/$users/sent" "$mail/$users/sent.new"
mv "$mail/$users/sent.new" "$mail/$users/sent" && chmod 600 "$mail/$users/sent"
check "then it is two files" exits 1 migrate --yes
check "on the share, too" test "$(stat -c '%h %a' "$share/$users/sent" "$share/Spool/1.eml" | paste -sd' ')" = "1 600 1 644"

# ---- Started by hand just before the switch ----------------------------------------------------------------

reset_servers
check "to the downtime" exits 1 migrate --yes
hold_copies "[ . -ef $LAB_SHARE/Service ]" # of the system files, which follows
in_background migrate --yes
check "the last copy has been made" wait_for 60 copy_waits
echo "came by hand" >"$mail/$users/by-hand" && release_copies
check "mail comes on the old disk after it" background_exits 1
check "it is named" printed "/Users): run the command again"
check "server01 serves from there" serves server01
check "begun again" to_the_end migrate
check "it has that mail, too" same_mail

# ---- Undo after weeks ---------------------------------------------------------------------------------------

reset_servers
check "migrate" to_the_end migrate
live_on() { # WEEK: new mail, a new domain, new settings; something is read, and something deleted
    echo "new $1" >"$share/$users/week-$1" && echo "read $1" >"$share/$users/two"$'\n'"lines" && rm -f "$share/Spool/1.eml"
    add_domain "$share/Service/domainlist.xml" "new$1.test" "$LAB_SHARE/Domains/new$1.test"
    echo "{\"users\": [\"alice@new$1.test\"]}" >"$share/Service/Settings/new$1.json"
    give_to_mail "$share/Domains" "$share/Service"
}
is_on_disk() { # WEEK
    test -e "$mail/$users/week-$1" && test ! -e "$mail/Spool/1.eml" &&
        grep -q "read" "$mail/$users/two"$'\n'"lines" && test -e "$etc/Settings/new$1.json" &&
        grep -q "path=\"$MAIL/Domains/new$1.test\"" "$etc/domainlist.xml"
}
live_on 1
lab_on server01 sed -i 's,</failover>,<Note>ours</Note>&,' "$SERVICE/failoverConfig.xml"
check "undo after some weeks" exits 0 migrate --undo --yes
check "new mail, a new domain and new settings are on the old disk, and what was sent is not" is_on_disk 1
check "what else was changed in failoverConfig.xml is kept" grep -q "<Note>ours" "$etc/failoverConfig.xml"
check "server01 serves" serves server01
check "migrate again" to_the_end migrate
check "with all of it" same_mail
echo "served since" >"$share/$users/two"$'\n'"lines"
mkdir -p "$mail/Domains/habit.test"
add_domain "$share/Service/domainlist.xml" "habit.test" "$MAIL/Domains/habit.test"
check "a new domain with an old path is named" exits 1 migrate --yes
check "with what to do" printed "$MAIL/Domains/habit.test: bring the data to $LAB_SHARE"
check "and no old mail comes over new" grep -q "served since" "$share/$users/two"$'\n'"lines"
sed -i "/habit.test/d" "$share/Service/domainlist.xml"
live_on 2
check "undo again" exits 0 migrate --undo --yes
check "with what is newer" is_on_disk 2
check "and what is older" is_on_disk 1
check "failoverConfig.xml is as it was before this time" grep -q "<Note>ours" "$etc/failoverConfig.xml"

# ---- The switch is set back by hand ------------------------------------------------------------------------------

reset_servers
check "migrate" to_the_end migrate
echo "served since" >"$share/$users/two"$'\n'"lines"
lab_on server01 sed -i 's,>True</IsEnabled>,>False</IsEnabled>,' "$SERVICE/failoverConfig.xml"
echo "on the disk since" >"$mail/$users/on-disk"
check "somebody sets IsEnabled to False; migrate" exits 1 migrate --yes
check "says that both may have new mail" printed "no longer leads to $LAB_SHARE/Service, which was in use since"
check "and brings no old mail over new" grep -q "served since" "$share/$users/two"$'\n'"lines"
check "taken back" exits 0 migrate --undo --yes
check "the old disk has what was new there" test -e "$mail/$users/on-disk"
check "and what was new on the share" grep -q "served since" "$mail/$users/two"$'\n'"lines"
check "migrate again" to_the_end migrate
check "with all of it" same_mail

# ---- Stopped in the middle of the stop --------------------------------------------------------------------------

smartermail_drop_in server01 {ExecStartPre,ExecStop}'=sh -c "while [ -e /run/hold/unit ]; do sleep 0.05; done"'
is_stopping() { lab_on server01 systemctl is-active smartermail | grep -x deactivating; }
for signal in INT HUP KILL; do
    reset_servers
    check "$signal: to the downtime" exits 1 migrate --yes
    lab_write server01 /run/hold/unit </dev/null
    in_background migrate --yes
    check "$signal: the service is being stopped" wait_for 30 is_stopping
    { kill -$signal $background && lab_on server01 rm /run/hold/unit && wait $background; } 2>/dev/null
    check "$signal: taken back" exits 0 migrate --undo --yes
    check "$signal: server01 serves" serves server01
done

reset_servers
check "to the licence of server02" eval 'exits 1 migrate --yes && exits 1 migrate --yes'
lab_write server01 /run/hold/unit </dev/null
in_background migrate --yes
check "the service moves back to server01" wait_for 60 grep -q "^done  *23/" "$LAB_DIR/background"
kill -INT $background && lab_on server01 rm /run/hold/unit
check "told to stop, it goes on until somebody serves" background_exits 1
check "server01 serves" serves server01

# ---- A link that the mail service has laid ---------------------------------------------------------------------

reset_servers
as_mail() { lab_on server01 setpriv --reuid $MAIL_OWNER --regid $MAIL_OWNER --clear-groups "$@"; }
lab_on server01 sh -c 'echo "root only" >/srv/own/root && chmod 600 /srv/own/root && chmod 755 /srv/own'
for name in failoverConfig.xml.baton-new failoverConfig.xml.before-baton .baton-pair .baton-files domainlist.xml; do
    as_mail ln -sf /srv/own/root "$SERVICE/$name"
    as_mail ln -sf /srv/own/root "$MAIL/$name"
done
exits 1 init --yes >/dev/null
exits 1 migrate --yes >/dev/null
check "it leads root nowhere" test "$(stat -c '%u %a' "$own/root") $(cat "$own/root")" = "0 600 root only"
check "and nobody can read there what only root may" not grep -rqs "root only" "$share"
reset_servers
guard_result server01
