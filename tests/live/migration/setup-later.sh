#!/bin/bash
# Tests `baton migrate` weeks after a migration, and on servers that somebody else has set up: the service has moved, a
# server is off, fails to start or was reinstalled, domains are in unusual places, or an undo is interrupted. One server
# must always serve, and users must see all their mail.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
# shellcheck source=tests/lab/setup
. "$LAB_HERE/setup"
setup_up
on_server02() { # moves the service as a failover would
    lab_on server01 systemctl stop smartermail
    lab_on server01 ip address del "$LAB_FLOATING/24" dev $LAB_INTERFACE
    serve_on server02
}
starts() { smartermail_drop_in "$1"; }
starts_no_more() { smartermail_drop_in "$1" ExecStartPre=false; }

# ---- The migration is complete, and the service has moved since ----------------------------------------

check "migrate" accept_prompts migrate
on_server02
check "migrate once more, after a failover" accept_prompts migrate
check "server02 goes on serving" serves server02

rm -r "$LAB_DIR/controller/state" "$share/.baton-share"
check "a controller without state starts no new migration" accept_prompts migrate
check "server02 serves on" serves server02
check "a controller without state has nothing to undo" exits 1 migrate --undo --yes
check "server02 is left alone" serves server02

# ---- An undo that is impossible or interrupted ---------------------------------------------------------

reset_servers
check "init" accept_prompts init
check "then migrate" accept_prompts migrate
check "migrate has nothing to undo after init" exits 1 migrate --undo --yes
check "server01 serves all the same" serves server01

reset_servers
check "migrate" accept_prompts migrate
echo weeks >"$share/$users/weeks" && set_mail_owner "$share/$users/weeks"
hold_copies
in_background migrate --undo --yes
check "the undo is copying mail back" wait_for copy_waits
kill -INT $background
check "the undo stops" wait_for grep -q '^stopped' "$LAB_DIR/background"
kill -INT $background && kill -TERM $background && kill -HUP $background
check "SIGINT stops the undo" background_exits 1
check "... and starts the service" printed "the service runs again, from the share"
release_copies
check "server01 serves from the share" serves server01
lab_power_off server02
check "the undo is refused while server02 is off" exits 1 migrate --undo --yes
check "server01 serves, as before" serves server01
lab_boot server02
rm "$share/.baton-share"
check "the undo succeeds although .baton-share was removed" exits 0 migrate --undo --yes
check "server01 serves from its own disk" serves server01
check "the old disk has the new mail" test -e "$mail/$users/weeks"

# ---- A server that can't start the service -------------------------------------------------------------

reset_servers
starts_no_more server02
check "migrate runs up to the downtime prompt" exits 1 migrate --yes
check "migrate fails if server02 can't start the service" exits 1 migrate --yes
check "server01 serves again" serves server01
starts server02
check "once server02 can start, migrate prompts for the licence" exits 1 migrate --yes
check "server02 serves for the licence step" serves server02
starts_no_more server01
check "migrate fails if server01 can't start the service" exits 1 migrate --yes
check "server02 serves again" serves server02
starts server01
check "migrate completes" accept_prompts migrate
check "server01 serves at the end" serves server01

# ---- The service runs on the second server -------------------------------------------------------------

reset_servers
on_server02
for what in migrate init; do
    check "$what refuses to copy from a server that does not serve" exits 1 $what --yes
    check "the error names the server that serves" printed "SmarterMail serves on server02, but server01 comes first"
    check "server02 keeps serving" serves server02
done
check "nothing was written to the share" test -z "$(ls -A "$share")"

# ---- Domains in unusual places -------------------------------------------------------------------------

elsewhere() { # NAME PATH [PATH_IN_ERROR]
    reset_servers
    # shellcheck disable=SC2016  # the inner shell's
    lab_on server01 sh -c 'mkdir -p "$1" && echo mail >"$1/1.eml" && chown -R "$2:$2" "$1"' sh "$2" $MAIL_OWNER
    add_domain "$etc/domainlist.xml" "$1" "$2"
    check "the domain $1 stops the migration" exits 1 migrate --yes
    check "the error names the domain's folder" printed "${3-$2}"
}
elsewhere usr.test /usr/local/src/mail/usr.test
elsewhere case.test /srv/own/SmarterMail/Domains/case.test
elsewhere dots.test "$MAIL/../disk2/dots.test"
elsewhere service.test "$MAIL/Service/service.test" "$MAIL/Service"

# ---- Files that were on the share before ---------------------------------------------------------------

reset_servers
mkdir -p "$share/archive" "$share/$users"
echo archived >"$share/archive/2019.eml" && echo "last year" >"$share/$users/box.grp" && set_mail_owner "$share/archive" "$share/Domains"
echo now >"$mail/$users/box.grp" && set_mail_owner "$mail/$users/box.grp"
add_domain "$etc/domainlist.xml" archive.test "$LAB_SHARE/archive"
# A mail arrives after the first copy, as it would on a live server.
echo "now, and more" | lab_write server01 /run/hold/comes && lab_on server01 chown -R $MAIL_OWNER:$MAIL_OWNER /run/hold
lab_write server01 /usr/local/bin/rsync 755 <<END
#!/bin/sh
/usr/bin/rsync "\$@"; code=\$?
case " \$* " in *--dry-run* | *--checksum* | *--delete-m*) ;; *) mv /run/hold/comes '$MAIL/$users/box.grp' ;; esac
exit \$code
END
check "migrate overwrites an old mailbox on the share" accept_prompts migrate
check "the old mailbox has a backup, although it was replaced twice" grep -rqx "last year" "$share/.baton-replaced"
add_domain "$share/Service/domainlist.xml" "new.test" "$LAB_SHARE/Domains/new.test"
check "the undo succeeds after a domain was added" exits 0 migrate --undo --yes
check "the archive is where it was" grep -q "path=\"$LAB_SHARE/archive\"" "$etc/domainlist.xml"
check "the new domain is on the server's own disk" grep -q "path=\"$MAIL/Domains/new.test\"" "$etc/domainlist.xml"

# An undo has left .baton-share on the share, and the share is now unmounted on server01.
reset_servers
exits 1 migrate --yes
cp -p "$share/.baton-share" "$LAB_DIR/left"
exits 0 migrate --undo --yes
mv "$LAB_DIR/left" "$share/.baton-share"
lab_on server01 umount -l "$LAB_SHARE"
exits 1 migrate --yes
check "the bare mount point is not mistaken for the share" printed "is the share mounted on both"
check "no mail is copied there" lab_on server01 test ! -e "$LAB_SHARE/Domains"
mount_share server01
check "with the share mounted again, migrate completes" accept_prompts migrate

# Imitate an NFS export with root_squash.
reset_servers
# shellcheck disable=SC2016  # the script's own
printf '%s\n' '#!/bin/sh' '[ "$(id -u)" != 0 ] || exec setpriv --bounding-set -dac_override,-dac_read_search /bin/sh "$@"' \
    'exec /bin/sh "$@"' | lab_write server01 /usr/local/bin/sh 755
chmod 755 "$mail" "$share"
chmod -R a+rX "$mail" "$etc"
mkdir -p "$share/$users"
echo "last year" >"$share/$users/box.grp" && set_mail_owner "$share/Domains" && chmod 700 "$share/$users"
echo now >"$mail/$users/box.grp" && set_mail_owner "$mail/$users"
exits 1 migrate --yes
check "a file that root can't read is backed up before it is overwritten" grep -rqx "last year" "$share/.baton-replaced"
exits 1 preflight # the migration has not been completed
check "preflight accepts a share that only the service can write to" printed "ok        ok      the share is available and writable"
lab_on server01 rm /usr/local/bin/sh
guard_result server01
