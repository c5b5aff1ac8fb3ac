#!/bin/bash
# `baton migrate` where the folders of two real servers have names that no script may trip over, and
# where a mail file is cut short in the middle of a copy.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
# shellcheck source=tests/lab/setup
. "$LAB_HERE/setup"
setup_up

# ---- A copy of a file that is cut short ----------------------------------------------------------

# No tar, so that rsync does all of it; and that as it is, but slow: when it has begun with huge.grp, that is cut.
lab_on server01 ln -s /bin/false /usr/local/bin/tar
lab_write server01 /usr/local/bin/rsync 755 <<'END_OF_RSYNC'
#!/bin/sh
case " $* " in *" --server "*) exec /usr/bin/rsync "$@" ;; esac
for folder; do :; done
/usr/bin/rsync --bwlimit=8m "$@" &
pid=$!
while kill -0 $pid 2>/dev/null; do
    if [ -e /run/hold/cut ] && [ -n "$(find "$folder/Domains" -name '.huge.grp.*' -size +0 2>/dev/null)" ]; then
        truncate -s 1000 "$(cat /run/hold/cut)" && rm /run/hold/cut
    fi
    sleep 0.02
done
wait $pid
END_OF_RSYNC
yes mail | head -c 40000000 >"$mail/Domains/huge.grp"
echo "$MAIL/Domains/huge.grp" | lab_write server01 /run/hold/cut && lab_on server01 chmod 777 /run/hold
check "a file is cut short while it is copied: to the downtime" exits 1 migrate --yes
check "it was cut while it was copied" lab_on server01 test ! -e /run/hold/cut
check "it says so" printed "mail data to the share, while mail goes on, server01: copied; some files changed meanwhile"
check "and waits for the downtime" printed "the downtime begins: this is for you to do"
check "the data are there" same_mail

# ---- Names ------------------------------------------------------------------------------------------

odd='-o dd; touch x '\''"$(touch y)`touch z` \ * [a] {b,c} %s #ü & ~'
xml() { printf %s "$1" | sed 's,&,\&amp;,g; s,",\&quot;,g; s,<,\&lt;,g'; }
odd_domainlist() { # MAIL_FOLDER
    printf '<domains path="%s/Domains/d1.test">\n' "$(xml "$1")"
    printf '  <other>/srv/own/mail/Domains</other>\n</domains>\n'
}
odd_json() { jq -nc --arg at "$1/Domains/my domain.test" '{data_path: $at}'; }
rename_folders() {
    local disk
    SERVICE="/srv/own/etc/$odd"
    MAIL="/srv/own/mail, $odd" # a comma separates paths in old_paths, but not in mail_folder
    for disk in "$own" "$own2"; do
        mv "$disk/etc/smartermail" "$disk/etc/$odd" && mv "$disk/smartermail" "$disk/mail, $odd" &&
            ln -sfn "$SERVICE" "$disk/../../opt/smartermail" || return
        odd_domainlist "$MAIL" >"$disk/etc/$odd/domainlist.xml"
        odd_json "$MAIL" >"$disk/etc/$odd/Settings/domains.json"
    done
}
reset_servers rename_folders
remember_files
lab_configure "service_folder=$(xml "$SERVICE")" "mail_folder=$(xml "$MAIL")"

check "odd folders: a dry run" exits 0 migrate --dry-run
check "odd folders: it changed nothing" nothing_changed
check "odd folders: to the downtime" exits 1 migrate --yes
check "odd folders: the data are there" same_mail
check "odd folders: on to the licence" exits 1 migrate --yes
check "odd folders: it asks for it" printed "activate the Enterprise key"
check "odd folders: server02 serves" serves server02
check "odd folders: paths are rewritten, others are not" cmp "$share/Service/domainlist.xml" <(odd_domainlist $LAB_SHARE)
check "odd folders: in JSON" cmp "$share/Service/Settings/domains.json" <(odd_json $LAB_SHARE)
check "odd folders: both have the same failoverConfig.xml" cmp {"$own","$own2"}/"etc/$odd/failoverConfig.xml"
check "odd folders: no name was run" test -z "$(find "$LAB_DIR" "$LAB_DIR/disks" -xdev -name '[bxyz]')"
check "odd folders: taken back" exits 0 migrate --undo --yes
check "odd folders: with every byte" servers_unchanged 'Spool|Users'

# ---- Paths that are none ------------------------------------------------------------------------------

remember_files
lab_configure mail_folder=smartermail
check "a path that is not whole: refused" exits 1 migrate --yes
check "and says which" printed 'set name="mail_folder": expected an absolute path'
check "and what" printed 'not "smartermail"'
lab_configure "mail_folder=/srv/own/mail&#10;box"
check "one with a line end in it: refused before anything is done" exits 1 migrate --yes
lab_configure "old_paths=/oldstore, Inc"
check "an old path that is a word: refused" exits 1 migrate --yes
check "and says so" printed 'set name="old_paths": expected an absolute path'
check "nothing was changed" nothing_changed
guard_result server01
