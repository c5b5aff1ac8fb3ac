#!/bin/bash
# `baton init` and `baton migrate` of policies/smartermail-linux.lua, from the dry run to the undo.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
# shellcheck source=tests/lab/setup
. "$LAB_HERE/setup"
setup_up
remember_files

# ---- migrate ------------------------------------------------------------------------------------

check "a dry run of migrate" exits 0 migrate --dry-run
check "it changed nothing" nothing_changed
check "nothing was stopped" serves server01
check "it says what would be rewritten" printed "server01: $SERVICE/domainlist.xml: 3 paths → $LAB_SHARE"
check "it says what an earlier step makes necessary" printed "server01: start smartermail.service"
check "without a terminal it wants --yes" exits 1 migrate
check "and says so" printed "add --yes"

check "it waits where the downtime begins" exits 1 migrate --yes
check "and says why" printed "the downtime begins: this is for you to do"
check "the service runs on" serves server01
check "the mail data are on the share" same_mail
# Meanwhile some mail comes, and some goes.
lab_on server01 sh -c "echo new >'$MAIL/Domains/my domain.test/Users/new'; rm '$MAIL/Spool/1.eml'"
check "told so, it goes on to the licence" exits 1 migrate --yes
check "and asks for it" printed "activate the Enterprise key"
check "what came meanwhile came along" test -f "$share/Domains/my domain.test/Users/new"
check "what went meanwhile is gone" test ! -e "$share/Spool/1.eml"
check "server02 serves" serves server02
check "server01 does not" stopped server01
check "paths are rewritten, all else is not" cmp "$share/Service/domainlist.xml" <(domainlist $LAB_SHARE)
check "another case is another folder" grep -q "<spool>/OLDSTORE/old mail/Spool</spool>" "$share/Service/mailconfig.xml"
check "as whole components" grep -q '<other>/oldstore/old mail2</other>' "$share/Service/mailconfig.xml"
check "in JSON" jq -e ".domains[0].data_path == \"$LAB_SHARE/Domains/my domain.test\"" \
    "$share/Service/Settings/domains.json"
check "what is no text came as it was" cmp "$etc/users.DAT" "$share/Service/users.DAT"
check "programs did not come" test ! -e "$share/Service/mailservice.exe"
check "both have the same failoverConfig.xml" cmp {"$own","$own2"}/etc/smartermail/failoverConfig.xml
check "it says where the share is" grep -q "<SharedSystemFilesPath>$LAB_SHARE/Service</SharedSystemFilesPath>" \
    "$etc/failoverConfig.xml"
check "each file has a backup" cmp "$share/Service/domainlist.xml.before-baton" <(domainlist $MAIL)
check "the licence is there: server01 is started again" exits 1 migrate --yes
check "server01 serves" serves server01
check "server02 is stopped" stopped server02
check "then the licence there, and the ports" exits 1 migrate --yes
check "the ports are bound to all addresses: not done" printed "bound to another address: 0.0.0.0:143"
smartermail_drop_in server01 "Environment=BIND=$LAB_FLOATING" && lab_on server01 systemctl restart smartermail
check "bound as they should be: all is done" exits 0 migrate --yes
check "and says so" printed "All is done"
list_files "$own" "$own2" "$share" >"$LAB_DIR/after"
check "once more: nothing is left to do" exits 0 migrate --yes
check "and nothing was done" diff "$LAB_DIR/after" <(list_files "$own" "$own2" "$share")

check "all of it taken back" exits 0 migrate --undo --yes
check "server01 serves as before" serves server01
check "every byte of the servers is back" servers_unchanged 'Spool|Users'
check "nothing was stopped on the way" stopped server02
smartermail_drop_in server01

# ---- init, by a person at a terminal ---------------------------------------------------------------

reset_servers
remember_files
check "init, asked at a terminal, is not begun" at_terminal 1 'n' init
check "and says so" printed "nothing was begun"
check "nothing was changed" nothing_changed
# Begin; both licences; the ports are not bound yet, then they are, said to be skipped.
check "init with a person" at_terminal 0 'y y y y skip' init
check "who was asked" printed "Done? [y/N/skip]"
check "and told that it is not so" printed "Not done yet: bound to another address"
check "server01 serves" serves server01
check "server02 is stopped" stopped server02
check "the system files are on the share" cmp "$etc/domainlist.xml" \
    "$share/Service/domainlist.xml"
check "mail data stay where they were" test ! -e "$share/Domains"
check "both have the same failoverConfig.xml" cmp {"$own","$own2"}/etc/smartermail/failoverConfig.xml
check "as JSON: nothing is left" exits 0 init --yes --json
check "one object a line, the last one of all" jq -es 'last | .ok and .done == 0 and .steps == .already' "$LAB_DIR/last"
check "what would be taken back" exits 0 init --undo --dry-run
check "which changes nothing" test -e "$share/Service/domainlist.xml"
check "init taken back" exits 0 init --undo --yes
check "the servers are as before" servers_unchanged
check "what was brought to the share stays there" test -e "$share/Service/domainlist.xml"
check "no mark is left on the share" test ! -e "$share/.baton-share"

# A big copy at a terminal has a bar.
reset_servers
yes mail | head -c 300000000 >"$mail/Domains/huge.grp"
at_terminal 1 'y n' migrate
check "a copy shows how far it is" grep -qE "[0-9]+ %" "$LAB_DIR/last"
check "and what it came to" printed "copied, 30"
guard_result server01
