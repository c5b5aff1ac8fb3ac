#!/bin/bash
# Nobody loses a mail by `baton init`, `baton migrate` and their undo on two real Linux servers: whatever goes
# away, comes or changes meanwhile, and whoever is stopped. setup-windows-kept.sh has the same for Windows.
#
#   setup-kept.sh BUILD_DIRECTORY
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
fresh
lab_baton_configure || die "no configuration could be written"
own=$LAB_DIR/server01/own share=$LAB_DIR/share users="Domains/my domain.test/Users"
same_mail() { diff -r --exclude=Service '--exclude=.baton-*' "$own/smartermail" "$share"; }
aside() { find "$share/.baton-replaced" -type f -printf '%f\n' | sort | paste -sd ' '; }

# ---- The source's disk is gone ----------------------------------------------------------------------

mv "$own/smartermail" "$LAB_DIR/disk" && mkdir "$own/smartermail"
lab_on server01 mount --bind "$LAB_DIR/disk" $MAIL
ok "to the downtime, before the mail's disk is gone" ends 1 migrate --yes
everything share >"$LAB_DIR/was"
lab_on server01 umount -l $MAIL
ok "a disk that is gone before the last pass" ends 1 migrate --yes
ok "is said" says "$MAIL is not the folder of the first copy"
ok "nothing on the share is moved or deleted" diff "$LAB_DIR/was" <(everything share)
ok "server01 serves" serves server01
lab_on server01 mount --bind "$LAB_DIR/disk" $MAIL
find "$LAB_DIR/disk/Domains" -name '*1*' -delete
ok "a source with much less in it" ends 1 migrate --yes
ok "is said, with the numbers" says "files and folders, and held"
ok "nothing on the share is moved or deleted then" diff "$LAB_DIR/was" <(everything share)
rm "$share/.baton-count"
ok "somebody says that it is right so: on to the licence" ends 1 migrate --yes
ok "server02 serves" serves server02
lab_on server01 umount $MAIL

# ---- init, where it should have been migrate -----------------------------------------------------------

fresh
mkdir "$own/smartermail/#shared" && echo 1 | tee "$own/smartermail/#shared/1" >"$own/smartermail/;top"
ln -s /srv/own/etc "$own/smartermail/Domains/other-disk"
chown -hR 5000:5000 "$own/smartermail"
ok "init, where there is mail" to_the_end init
ok "leaves the mail where it is" test ! -e "$share/Domains"
ok "then migrate, with a link to another disk" ends 1 migrate --yes
ok "says where it leads to" says "Domains/other-disk leads to "
rm "$own/smartermail/Domains/other-disk"
ok "without it" to_the_end migrate
ok "brings all mail" same_mail
ok "and the paths" cmp "$share/Service/domainlist.xml" <(domainlist $LAB_SHARE)

fresh
mkdir "$share/Service" && cp -a "$own"/etc/smartermail/{domainlist.xml,mailconfig.xml,Settings} "$share/Service/"
ok "system files that somebody has brought there by hand" to_the_end migrate
ok "are no reason to leave the mail behind" same_mail

# ---- What looks the same, and is not -----------------------------------------------------------------------

fresh
echo 0 >"$own/smartermail/$users/flags"
ok "to the downtime, and taken back" eval 'ends 1 migrate --yes && ends 0 migrate --undo --yes'
touch -r "$own/smartermail/$users/flags" "$LAB_DIR/time"
echo 1 >"$own/smartermail/$users/flags"
touch -r "$LAB_DIR/time" "$own/smartermail/$users/flags"
ok "begun anew" to_the_end migrate
ok "a file with its old size and time is brought as it is now" same_mail

# ---- What others have on the share, and on other disks ---------------------------------------------------

fresh
mkdir -p "$share/archive" "$share/Spool" && echo theirs | tee "$share/archive/1" "$share/Spool/theirs" >"$share/Spool/1.eml"
ok "a share that others use" ends 1 migrate --yes
ok "it stops where mail waits there to be sent" says "Before this migration there was mail in $LAB_SHARE/Spool"
ok "what is replaced is put aside" test "$(aside)" = 1.eml
ok "nobody has looked: it stops there" ends 1 migrate --yes
rm "$share/Spool/theirs"
ok "to the downtime" ends 1 migrate --yes
rm "$own/smartermail/Spool/1.eml" # sent
ok "on to the licence" ends 1 migrate --yes
ok "what is sent is not there to be sent twice" test ! -e "$share/Spool/1.eml"
ok "it says that there is more" says "1 other files were already there"
ok "and so it does" grep -q theirs "$share/archive/1"
ok "what was put aside is removed by a person only" ends 0 migrate --clean --yes
ok "then it is gone" test ! -e "$share/.baton-replaced"

fresh
mkdir -p "$share/archive" "$share/Domains" && echo theirs | tee "$share/archive/1" >"$share/Domains/list"
ok "migrate to a share that others use" to_the_end migrate
echo "theirs, newer" | tee "$share/archive/1" >"$share/archive/2"
ok "taken back" ends 0 migrate --undo --yes
ok "it leaves there what is theirs" test ! -e "$own/smartermail/archive" -a ! -e "$own/smartermail/Domains/list"
echo "theirs, newest" >"$share/archive/1"
ok "migrate again" to_the_end migrate
ok "what is theirs stays as it is" grep -q newest "$share/archive/1"
ok "and is not put aside" test -z "$(aside)"

fresh
mkdir -p "$own/disk2/d4.test" && echo mail >"$own/disk2/d4.test/1.eml"
sed -i 's,</domains>,  <domain name="d4.test" path="/srv/own/disk2/d4.test"/>\r\n&,' "$own/etc/smartermail/domainlist.xml"
ok "a domain on another disk" ends 1 migrate --yes
ok "stops it with its name" says "/srv/own/disk2/d4.test: bring the data to"
ok "before anything is done" test -z "$(ls "$share")"

# ---- Changed in the moment in which it was copied -------------------------------------------------------

fresh
echo 0 >"$own/smartermail/$users/flags"
ok "to the downtime, before a file is written twice within one tick of the clock" ends 1 migrate --yes
touch -r "$own/smartermail/$users/flags" "$LAB_DIR/time"
echo 1 >"$own/smartermail/$users/flags"
touch -r "$LAB_DIR/time" "$own/smartermail/$users/flags"
ok "it goes on" ends 1 migrate --yes
ok "the file is there as it was last" grep -q 1 "$share/$users/flags"

fresh
ln "$own/smartermail/Spool/1.eml" "$own/smartermail/$users/sent"
ok "to the downtime, with one mail in two folders" ends 1 migrate --yes
ok "which is one file there, too" test "$(stat -c %h "$share/$users/sent")" = 2
cp -p "$own/smartermail/$users/sent" "$own/smartermail/$users/sent.new"
mv "$own/smartermail/$users/sent.new" "$own/smartermail/$users/sent" && chmod 600 "$own/smartermail/$users/sent"
ok "then it is two files" ends 1 migrate --yes
ok "on the share, too" test "$(stat -c '%h %a' "$share/$users/sent" "$share/Spool/1.eml" | paste -sd' ')" = "1 600 1 644"

# ---- Started by hand just before the switch ----------------------------------------------------------------

fresh
ok "to the downtime" ends 1 migrate --yes
begin migrate --yes
ok "the last copy has been made" wait_for 60 grep -q "^done  *1[3-6]/" "$LAB_DIR/last.begun"
echo "came by hand" >"$own/smartermail/$users/by-hand"
ok "mail comes on the old disk after it" begun_ends 1
ok "it is named" says "/Users): run the command again"
ok "server01 serves from there" serves server01
ok "begun again" to_the_end migrate
ok "it has that mail, too" same_mail

# ---- Undo after weeks ---------------------------------------------------------------------------------------

fresh
ok "migrate" to_the_end migrate
live_on() { # WEEK: new mail, a new domain, new settings; something is read, and something deleted
    echo "new $1" >"$share/$users/week-$1" && echo "read $1" >"$share/$users/two"$'\n'"lines" && rm -f "$share/Spool/1.eml"
    sed -i "s,</domains>,  <domain name=\"new$1.test\" path=\"$LAB_SHARE/Domains/new$1.test\"/>\r\n&," "$share/Service/domainlist.xml"
    echo "{\"users\": [\"alice@new$1.test\"]}" >"$share/Service/Settings/new$1.json"
    chown -R 5000:5000 "$share/Domains" "$share/Service"
}
is_on_disk() { # WEEK
    test -e "$own/smartermail/$users/week-$1" && test ! -e "$own/smartermail/Spool/1.eml" &&
        grep -q "read" "$own/smartermail/$users/two"$'\n'"lines" && test -e "$own/etc/smartermail/Settings/new$1.json" &&
        grep -q "path=\"$MAIL/Domains/new$1.test\"" "$own/etc/smartermail/domainlist.xml"
}
live_on 1
lab_on server01 sed -i 's,</failover>,<Note>ours</Note>&,' "$SERVICE/failoverConfig.xml"
ok "undo after some weeks" ends 0 migrate --undo --yes
ok "new mail, a new domain and new settings are on the old disk, and what was sent is not" is_on_disk 1
ok "what else was changed in failoverConfig.xml is kept" grep -q "<Note>ours" "$own/etc/smartermail/failoverConfig.xml"
ok "server01 serves" serves server01
ok "migrate again" to_the_end migrate
ok "with all of it" same_mail
echo "served since" >"$share/$users/two"$'\n'"lines"
mkdir -p "$own/smartermail/Domains/habit.test"
sed -i "s,</domains>,  <domain name=\"habit.test\" path=\"$MAIL/Domains/habit.test\"/>\r\n&," "$share/Service/domainlist.xml"
ok "a new domain with an old path is named" ends 1 migrate --yes
ok "with what to do" says "$MAIL/Domains/habit.test: bring the data to $LAB_SHARE"
ok "and no old mail comes over new" grep -q "served since" "$share/$users/two"$'\n'"lines"
sed -i "/habit.test/d" "$share/Service/domainlist.xml"
live_on 2
ok "undo again" ends 0 migrate --undo --yes
ok "with what is newer" is_on_disk 2
ok "and what is older" is_on_disk 1
ok "failoverConfig.xml is as it was before this time" grep -q "<Note>ours" "$own/etc/smartermail/failoverConfig.xml"

# ---- The switch is set back by hand ------------------------------------------------------------------------------

fresh
ok "migrate" to_the_end migrate
echo "served since" >"$share/$users/two"$'\n'"lines"
lab_on server01 sed -i 's,>True</IsEnabled>,>False</IsEnabled>,' "$SERVICE/failoverConfig.xml"
echo "on the disk since" >"$own/smartermail/$users/on-disk"
ok "somebody sets IsEnabled to False; migrate" ends 1 migrate --yes
ok "says that both may have new mail" says "no longer leads to $LAB_SHARE/Service, which was in use since"
ok "and brings no old mail over new" grep -q "served since" "$share/$users/two"$'\n'"lines"
ok "taken back" ends 0 migrate --undo --yes
ok "the old disk has what was new there" test -e "$own/smartermail/$users/on-disk"
ok "and what was new on the share" grep -q "served since" "$own/smartermail/$users/two"$'\n'"lines"
ok "migrate again" to_the_end migrate
ok "with all of it" same_mail

# ---- Stopped in the middle of the stop --------------------------------------------------------------------------

for signal in INT HUP KILL; do
    fresh
    ok "$signal: to the downtime" ends 1 migrate --yes
    orders server01 >/dev/null
    begin migrate --yes
    ok "$signal: the service is being stopped" wait_for 30 grep -q stop "$LAB_DIR/server01/log/systemctl.log"
    kill -$signal "$begun"
    wait "$begun" 2>/dev/null
    ok "$signal: taken back" ends 0 migrate --undo --yes
    ok "$signal: server01 serves" serves server01
done

fresh
ok "to the licence of server02" eval 'ends 1 migrate --yes && ends 1 migrate --yes'
begin migrate --yes
ok "the service moves back to server01" wait_for 60 grep -q "^done  *23/" "$LAB_DIR/last.begun"
kill -INT "$begun"
ok "told to stop, it goes on until somebody serves" begun_ends 1
ok "server01 serves" serves server01

# ---- A link that the mail service has laid ---------------------------------------------------------------------

fresh
as_mail() { lab_on server01 setpriv --reuid 5000 --regid 5000 --clear-groups "$@"; }
lab_on server01 sh -c 'echo "root only" >/srv/own/root && chmod 600 /srv/own/root && chmod 755 /srv/own'
for name in failoverConfig.xml.baton-new failoverConfig.xml.before-baton .baton-pair .baton-files domainlist.xml; do
    as_mail ln -sf /srv/own/root "$SERVICE/$name"
    as_mail ln -sf /srv/own/root "$MAIL/$name"
done
ends 1 init --yes >/dev/null
ends 1 migrate --yes >/dev/null
ok "it leads root nowhere" test "$(stat -c '%u %a' "$own/root") $(cat "$own/root")" = "0 600 root only"
ok "and nobody can read there what only root may" not grep -rqs "root only" "$share"

echo "$passed passed, $failed failed"
exit $((failed > 0))
