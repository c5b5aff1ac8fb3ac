#!/bin/bash
# Tests `baton init` and `baton migrate` with policies/smartermail-linux.lua, from the dry run to the undo.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
# shellcheck source=tests/lab/setup
. "$LAB_HERE/setup"
setup_up
sed -i 's/<group /&awaits="migrate" /' "$config"
lab_on server01 systemctl --quiet enable smartermail
starts_at_boot() { lab_on server01 systemctl is-enabled smartermail; }
remember_files

# ---- migrate ------------------------------------------------------------------------------------

check "a dry run of migrate" exits 0 migrate --dry-run
check "the dry run changed nothing" nothing_changed
check "nothing was stopped" serves server01
check "the dry run lists the paths to rewrite" printed "server01: $SERVICE/domainlist.xml: 3 paths → $LAB_SHARE"
check "the dry run lists steps that depend on earlier steps" printed "server01: start smartermail.service"
check "without a terminal, migrate needs --yes" exits 1 migrate
check "and says so" printed "add --yes"

check "migrate stops at the downtime prompt" exits 1 migrate --yes
check "and says why" printed "the downtime begins: you must do this manually"
check "the service runs on" serves server01
check "and still starts at boot" starts_at_boot
check "the mail data are on the share" same_mail
# Meanwhile one mail arrives and another is sent.
lab_on server01 sh -c "echo new >'$MAIL/Domains/my domain.test/Users/new'; rm '$MAIL/Spool/1.eml'"
check "the next run continues to the licence prompt" exits 1 migrate --yes
check "the output asks for the licence" printed "activate the Enterprise key"
check "mail that arrived meanwhile is on the share" test -f "$share/Domains/my domain.test/Users/new"
check "mail that was sent meanwhile is gone from the share" test ! -e "$share/Spool/1.eml"
check "server02 serves" serves server02
check "server01 is stopped" stopped server01
check "and would not start at boot" not starts_at_boot
check "the second downtime is announced" printed "a second, short downtime begins"
check "only the paths are rewritten" cmp "$share/Service/domainlist.xml" <(domainlist $LAB_SHARE)
check "paths are matched case-sensitively" grep -q "<spool>/OLDSTORE/old mail/Spool</spool>" "$share/Service/mailconfig.xml"
check "paths are matched by whole components" grep -q '<other>/oldstore/old mail2</other>' "$share/Service/mailconfig.xml"
check "paths in JSON are rewritten" jq -e ".domains[0].data_path == \"$LAB_SHARE/Domains/my domain.test\"" \
    "$share/Service/Settings/domains.json"
check "binary files are copied unchanged" cmp "$etc/users.DAT" "$share/Service/users.DAT"
check "programs are not copied" test ! -e "$share/Service/mailservice.exe"
check "both have the same failoverConfig.xml" cmp {"$own","$own2"}/etc/smartermail/failoverConfig.xml
check "failoverConfig.xml has the share's path" grep -q "<SharedSystemFilesPath>$LAB_SHARE/Service</SharedSystemFilesPath>" \
    "$etc/failoverConfig.xml"
check "each file has a backup" cmp "$share/Service/domainlist.xml.before-baton" <(domainlist $MAIL)
check "after the licence step, server01 is started again" exits 1 migrate --yes
check "server01 serves" serves server01
check "server02 is stopped" stopped server02
check "the next run checks server01's licence and ports" exits 1 migrate --yes
check "the ports are bound to all addresses: not done" printed "bound to another address: 0.0.0.0:143"
lab_each smartermail_drop_in "Environment=BIND=$LAB_FLOATING" && lab_on server01 systemctl restart smartermail
check "with the ports bound correctly, migrate completes" exits 0 migrate --yes
check "and says so" printed "All is done, and preflight passes"
check "batond may guard the group" not grep awaits "$config"
list_files "$own" "$own2" "$share" >"$LAB_DIR/after"
check "another run succeeds" exits 0 migrate --yes
check "that run has changed nothing" diff "$LAB_DIR/after" <(list_files "$own" "$own2" "$share")

check "the undo succeeds" exits 0 migrate --undo --yes
check "server01 serves as before" serves server01
check "and starts at boot" starts_at_boot
check "batond must leave the group alone again" grep 'awaits="migrate"' "$config"
check "the servers' files are restored exactly" servers_unchanged 'Spool|Users'
check "server02 is stopped" stopped server02
lab_each smartermail_drop_in

# ---- Interactive init ------------------------------------------------------------------------------

reset_servers
remember_files
check "answering no cancels init" run_interactive 1 'n' init
check "and says so" printed "cancelled; nothing was changed"
check "nothing was changed" nothing_changed
# Answers: begin; the downtime; both licences; confirm the ports although they are not bound yet; then skip that step.
check "an interactive init fails its preflight" run_interactive 1 'y y y y y skip' init
check "init has named the failed check" printed "FAILED: server01: bound to another address"
check "init has prompted for the manual step" printed "Done? [y/N/skip]"
check "init has reported that the step is not done" printed "Not done yet: bound to another address"
check "server01 serves" serves server01
check "server02 is stopped" stopped server02
check "the paths are rewritten" cmp "$share/Service/domainlist.xml" <(domainlist $LAB_SHARE)
check "the mail data are on the share" same_mail
check "both have the same failoverConfig.xml" cmp {"$own","$own2"}/etc/smartermail/failoverConfig.xml
lab_each smartermail_drop_in "Environment=BIND=$LAB_FLOATING" && lab_on server01 systemctl restart smartermail
check "as JSON: nothing is left" exits 0 init --yes --json
check "the JSON has one object per line, and a summary last" jq -es 'last | .ok and .done == 0 and .steps == .already' "$LAB_DIR/last"
check "a dry run of the undo succeeds" exits 0 init --undo --dry-run
check "that dry run changes nothing" test -e "$share/Service/domainlist.xml"
check "the undo of init succeeds" exits 0 init --undo --yes
check "the servers are as before" servers_unchanged
check "files copied to the share stay there" test -e "$share/Service/domainlist.xml"
check ".baton-share is removed" test ! -e "$share/.baton-share"
lab_each smartermail_drop_in

# A fresh installation has neither domains nor a mail folder.
reset_servers
stop_servers
rm -r "$mail" "$etc/Settings/domains.json"
echo '<domains/>' >"$etc/domainlist.xml"
check "init of a fresh installation runs up to the downtime prompt" exits 1 init --yes
check "and says why" printed "the downtime begins"
check "the share has a spool of the service's user" test "$(stat -c %u "$share/Spool")" = $MAIL_OWNER

# A large copy on a terminal shows a progress bar.
reset_servers
yes mail | head -c 300000000 >"$mail/Domains/huge.grp"
run_interactive 1 'y n' migrate
check "the copy shows its progress" grep -qE "[0-9]+ %" "$LAB_DIR/last"
check "the copy shows its total size" grep -qE "copied.*, 30[0-9] MB in" "$LAB_DIR/last"
guard_result server01
