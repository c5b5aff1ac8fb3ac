#!/bin/bash
# Weeks after a migration, and on servers that somebody else has set up: the service is on the other server by then, one
# of them is off for repair, does not start or was installed anew, domains lie in odd places, an undo is cut off.
# Somebody serves all the time, and no mail is out of its users' sight.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
# shellcheck source=tests/lab/setup
. "$LAB_HERE/setup"
setup_up
on_server02() { # as a failover leaves it
    lab_on server01 systemctl stop smartermail
    lab_on server01 ip address del "$LAB_FLOATING/24" dev $LAB_INTERFACE
    serve_on server02
}
starts() { smartermail_drop_in "$1"; }
starts_no_more() { smartermail_drop_in "$1" ExecStartPre=false; }

# ---- All is done, and the service has moved since --------------------------------------------------------

check "migrate" to_the_end migrate
on_server02
check "migrate once more, after a failover" exits 0 migrate --yes
check "server02 goes on serving" serves server02

rm -r "$LAB_DIR/controller/state" "$share/.baton-share"
check "a new controller begins nothing either" to_the_end migrate
check "server02 serves on" serves server02
check "and it has nothing to take back" exits 1 migrate --undo --yes
check "server02 is left alone" serves server02

# ---- An undo that can't be, or is cut off ------------------------------------------------------------------

reset_servers
check "init by mistake" to_the_end init
check "then migrate" to_the_end migrate
check "init is not taken back before that" exits 1 init --undo --yes
check "server01 serves all the same" serves server01

reset_servers
check "migrate" to_the_end migrate
echo weeks >"$share/$users/weeks" && give_to_mail "$share/$users/weeks"
hold_copies
in_background migrate --undo --yes
check "mail is being brought back" wait_for 60 copy_waits
kill -INT $background
check "told to stop" background_exits 1
release_copies
check "server01 serves from the share" serves server01
lab_power_off server02
check "with server02 off nothing is taken back" exits 1 migrate --undo --yes
check "server01 serves, as before" serves server01
lab_boot server02
rm "$share/.baton-share"
check "it is taken back, though somebody has removed the share's sign" exits 0 migrate --undo --yes
check "server01 serves from its own disk" serves server01
check "with what came since" test -e "$mail/$users/weeks"

# ---- A server that can't start it ------------------------------------------------------------------------------

reset_servers
starts_no_more server02
check "to the downtime" exits 1 migrate --yes
check "server02 can't start it for its licence" exits 1 migrate --yes
check "server01 serves again" serves server01
starts server02
check "when it can, the licence is asked for" exits 1 migrate --yes
check "and server02 serves for that" serves server02
starts_no_more server01
check "server01 can't start it any more" exits 1 migrate --yes
check "server02 does again" serves server02
starts server01
check "to the end" to_the_end migrate
check "server01 has it back" serves server01

# ---- The mail is on another server than the first ------------------------------------------------------------------

reset_servers
on_server02
for what in migrate init; do
    check "$what takes nothing from a server that does not serve" exits 1 $what --yes
    check "and names the one that does" printed "SmarterMail serves on server02, and server01 comes first"
    check "which goes on" serves server02
done
check "nothing was written to the share" test -z "$(ls -A "$share")"

# ---- Domains in odd places --------------------------------------------------------------------------------------------

elsewhere() { # NAME PATH [NAMED]
    reset_servers
    # shellcheck disable=SC2016  # the inner shell's
    lab_on server01 sh -c 'mkdir -p "$1" && echo mail >"$1/1.eml" && chown -R "$2:$2" "$1"' sh "$2" $MAIL_OWNER
    add_domain "$etc/domainlist.xml" "$1" "$2"
    check "$1 stops it" exits 1 migrate --yes
    check "by its folder" printed "${3-$2}"
}
elsewhere usr.test /usr/local/src/mail/usr.test
elsewhere case.test /srv/own/SmarterMail/Domains/case.test
elsewhere dots.test "$MAIL/../disk2/dots.test"
elsewhere service.test "$MAIL/Service/service.test" "$MAIL/Service"

# ---- What was on the share before -----------------------------------------------------------------------------------------

reset_servers
mkdir -p "$share/archive" "$share/$users"
echo archived >"$share/archive/2019.eml" && echo "last year" >"$share/$users/box.grp" && give_to_mail "$share/archive" "$share/Domains"
echo now >"$mail/$users/box.grp" && give_to_mail "$mail/$users/box.grp"
add_domain "$etc/domainlist.xml" archive.test "$LAB_SHARE/archive"
# After the first copy of files a mail comes, as it does all the time.
echo "now, and more" | lab_write server01 /run/hold/comes && lab_on server01 chown -R $MAIL_OWNER:$MAIL_OWNER /run/hold
lab_write server01 /usr/local/bin/rsync 755 <<END
#!/bin/sh
/usr/bin/rsync "\$@"; code=\$?
case " \$* " in *--dry-run* | *--checksum* | *--delete-m*) ;; *) mv /run/hold/comes '$MAIL/$users/box.grp' ;; esac
exit \$code
END
check "migrate over a mailbox of last year's" to_the_end migrate
check "that has a copy, though it was replaced twice" grep -rqx "last year" "$share/.baton-replaced"
add_domain "$share/Service/domainlist.xml" "new.test" "$LAB_SHARE/Domains/new.test"
check "taken back when there is one more domain" exits 0 migrate --undo --yes
check "the archive is where it was" grep -q "path=\"$LAB_SHARE/archive\"" "$etc/domainlist.xml"
check "the new domain is on the server's own disk" grep -q "path=\"$MAIL/Domains/new.test\"" "$etc/domainlist.xml"

# An undo could not take its signature off the share, and server01 has not mounted that now.
reset_servers
exits 1 migrate --yes
cp -p "$share/.baton-share" "$LAB_DIR/left"
exits 0 migrate --undo --yes
mv "$LAB_DIR/left" "$share/.baton-share"
lab_on server01 umount -l "$LAB_SHARE"
exits 1 migrate --yes
check "the folder below the mount is not taken for the share" printed "is the share mounted on both"
check "no mail is copied there" lab_on server01 test ! -e "$LAB_SHARE/Domains"
mount_share server01
check "mounted again, it goes on" to_the_end migrate

# As an NFS server does it that takes root for nobody.
reset_servers
# shellcheck disable=SC2016  # the script's own
printf '%s\n' '#!/bin/sh' '[ "$(id -u)" != 0 ] || exec setpriv --bounding-set -dac_override,-dac_read_search /bin/sh "$@"' \
    'exec /bin/sh "$@"' | lab_write server01 /usr/local/bin/sh 755
chmod 755 "$mail" "$share"
chmod -R a+rX "$mail" "$etc"
mkdir -p "$share/$users"
echo "last year" >"$share/$users/box.grp" && give_to_mail "$share/Domains" && chmod 700 "$share/$users"
echo now >"$mail/$users/box.grp" && give_to_mail "$mail/$users"
exits 1 migrate --yes
check "what root can't see there is not overwritten without a copy" grep -rqx "last year" "$share/.baton-replaced"
guard_result server01
