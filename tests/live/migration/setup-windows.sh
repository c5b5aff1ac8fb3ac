#!/bin/bash
# `baton init` and `baton migrate` of policies/smartermail-nlb.lua on two modelled Windows hosts and their
# share, by WinRM: what they do, what they leave as it was, and what they do where something goes wrong.
#
#   setup-windows.sh BUILD_DIRECTORY
# shellcheck source=tests/live/support/windows-setup
. "$(dirname "$0")/../support/windows-setup" "$@"

# ---- migrate ------------------------------------------------------------------------------------

ok "a domain is on another disk: a dry run" ends 0 migrate --dry-run
ok "names it" says 'domainlist.xml: C:\SmarterMail2\Domains is not brought to the share'
ok "nothing is begun" ends 1 migrate --yes
ok "and what to do is said" says 'C:\SmarterMail2\Domains: bring the data to C:\SmarterMail and correct the path'
ok "and nothing was changed" is_as "$work/before"
stays='<set name="local_paths" value="C:\SmarterMail2"/>'
configure "$SERVICE" 'C:\SmarterMail' '\\NAS01\SmarterMail'
ok "a dry run of migrate" ends 0 migrate --dry-run
ok "it changed nothing" is_as "$work/before"
ok "it says what would be copied" says 'server01: robocopy C:\SmarterMail \\NAS01\SmarterMail'
ok "and rewritten" says "server01: $SERVICE\\domainlist.xml: 2 paths → \\\\NAS01\\SmarterMail"
ok "and stopped" says "server01: stop pool SmarterMail"
ok "and who may write" says 'server01: NT AUTHORITY\NETWORK SERVICE may write \\NAS01\SmarterMail\Service'
ok "without a terminal it wants --yes" ends 1 migrate
ok "and still changed nothing" is_as "$work/before"

ok "it waits where the downtime begins" ends 1 migrate --yes
ok "and says why" says "the downtime begins: this is for you to do"
ok "the service runs on" serves server01
ok "nothing was stopped meanwhile" is 'for _, l in ipairs(lab.log) do if l:find "Stopped" then return l end end' nil
ok "the servers are as they were" is_as "$work/before.hosts" hosts
ok "all mail is on the share" is "$SAME_MAIL" 53
ok "robocopy ran for each folder, and not again where nothing was new" is "$ROBOCOPIES" 2
ok "and can neither delete nor overwrite" is 'for _, l in ipairs(lab.log) do
    if l:find "robocopy" and (l:lower():find "/purge" or l:lower():find "/mir" or not l:find "/XC /XN /XO") then return l end end' nil
ok "it says how much it was" says "copied, 5.4 kB in 53 files"
ok "the accounts may write there" is \
    'local o = {} for _, one in ipairs(share.acl[(S .. "\\Service"):lower()]) do o[#o + 1] = one[1] end return table.concat(o, ", ")' \
    'EXAMPLE\smartermail, NT AUTHORITY\NETWORK SERVICE'
# Meanwhile some mail comes, is read and sent; and the service writes as it ends.
change 'lab.fill(lab.server01, { [M .. "\\Domains\\a.test\\Users\\new.eml"] = "new",
        [M .. "\\Domains\\a.test\\Users\\8.eml"] = "mail 8, read" })
    remove(lab.server01, M .. "\\Spool\\1.eml")
    lab.server01.services.MailService.last_words = function()
        lab.fill(lab.server01, { [M .. "\\Domains\\a.test\\Users\\late.eml"] = "late" })
        remove(lab.server01, M .. "\\Domains\\a.test\\Users\\7.eml")
    end'

ok "told so, it goes on to the licence" to_licence
ok "and asks for it" says "the licence on server02: this is for you to do"
ok "the paths it sees itself" says 'the paths on server02: \\NAS01\SmarterMail\Service has the system files'
ok "what came, went and changed meanwhile did so on the share" is "$SAME_MAIL" 53
ok "the last copy was after the stop" is "$COPY_AFTER_STOP" true
ok "it says that both sides are the same" says "53 files with 5370 bytes, the same on both sides"
ok "and that what was replaced, or had gone, is put aside" grep -qE \
    '1 replaced or deleted files are kept in .*SmarterMail.\.baton-replaced.20[0-9]{2}-[0-9]{2}-[0-9]{2}-[0-9]{6},' "$work/last"
ok "where it is: not sent, read and deleted" is "$ASIDE" "1.eml waits, 7.eml mail 7, 8.eml mail 8"
ok "server02 serves" serves server02
ok "server01 does not" stopped server01
ok "paths are rewritten, all else is not: a mark, CRLF, comments, other prefixes" is \
    'return at(S .. "\\Service\\domainlist.xml") == domainlist(S, "\\")' true
ok "in UTF-16, in any case" is 'return at(S .. "\\Service\\mailconfig.xml") == mailconfig(S)' true
ok "in JSON" is 'return at(S .. "\\Service\\Settings\\domains.json") == json(S)' true
ok "what is deeper came, too, and is no such file" is 'return at(S .. "\\Service\\Settings\\deep\\er.txt") == M' true
ok "what is no text came as it was" is 'return at(S .. "\\Service\\users.DAT") == at(P .. "\\users.DAT")' true
ok "programs did not come" is 'return at(S .. "\\Service\\MailService.exe")' nil
ok "each file has a backup" is 'return at(S .. "\\Service\\domainlist.xml.before-baton") == domainlist(M)' true
ok "the old system files are as they were" is 'return at(P .. "\\domainlist.xml") == domainlist(M)' true
ok "both have the same failoverConfig.xml" is \
    'return at(P .. "\\failoverConfig.xml") == at(P .. "\\failoverConfig.xml", lab.server02)' true
ok "with what was in it" is 'local f = at(P .. "\\failoverConfig.xml") return f:find("<!-- as installed -->\r\n", 1, true)
    and f:find("<IsEnabled>True</IsEnabled>\r\n", 1, true)
    and f:find("<SharedSystemFilesPath>" .. S .. "\\Service</SharedSystemFilesPath>", 1, true)
    and f:find("<FailoverIPAddress>127.0.0.100</FailoverIPAddress>", 1, true) and true' true

changed() { diff "$work/before.hosts" <(lua 'return all("hosts")') | sed -n 's/^[<>] \(server0[12] C:.*\) [0-9]* [0-9A-F]* *$/\1/p' | sort -u; }
ok "nothing else of theirs was changed: it is what the dry run said" diff <(changed | grep -v 'SmarterMail\\[DS][^e]') - <<END
server01 $SERVICE\\failoverConfig.xml
server01 $SERVICE\\failoverConfig.xml.before-baton
server02 $SERVICE\\failoverConfig.xml
server02 $SERVICE\\failoverConfig.xml.before-baton
END
ok "the licence is there: server01 is started again" ends 1 migrate --yes
ok "server01 serves" serves server01
ok "server02 is stopped" stopped server02
change 'lab.server01.ports = { { address = "127.0.0.100", port = 25 }, { address = "0.0.0.0", port = 143 } }
    lab.server02.bindings = { "*:80:" }'
ok "then the licence there, and the ports" ends 1 migrate --yes
ok "bound to another address: not done" says "bound to another address: 0.0.0.0:143"
change 'lab.server01.ports = {} for i, port in ipairs { 25, 587, 143, 110 } do
    lab.server01.ports[i] = { address = "127.0.0.100", port = port } end'
ok "then the IIS bindings" ends 1 migrate --yes
ok "of which one is not so" says "server02: bound to *:80:"
change 'lab.server02.bindings = nil
    lab.fill(lab.server01, { [S .. "\\Service\\new.json"] = [[{"data_path": "D:\\More\\e.test"}]] })'
ok "then a path that came meanwhile, to a server's own disk" ends 1 migrate --yes
ok "which is named" says 'D:\More\e.test: bring the data to \\NAS01\SmarterMail and correct the path'
change 'share.files[(S .. "\\Service\\new.json"):lower()] = nil'
ok "all as it should be: all is done" ends 0 migrate --yes
ok "and says so" says "All is done"
ok "nothing is left open, and two never served" clean_hosts
lua 'return all()' >"$work/after"
ok "once more" ends 0 migrate --yes
ok "nothing is left to do" says "There is nothing left to do"
ok "and nothing was done" is_as "$work/after"

ok "all of it taken back" ends 0 migrate --undo --yes
ok "server01 serves as before" serves server01
change 'lab.fill(lab.server01, { [M .. "\\Domains\\a.test\\Users\\7.eml"] = "mail 7",
        [M .. "\\Domains\\a.test\\Users\\8.eml"] = "mail 8", [M .. "\\Spool\\1.eml"] = "waits" })
    remove(lab.server01, M .. "\\Domains\\a.test\\Users\\new.eml")
    remove(lab.server01, M .. "\\Domains\\a.test\\Users\\late.eml")'
ok "every byte of the servers is back" is_as "$work/before.hosts" hosts
ok "what was brought to the share stays, with its old paths" is 'return at(S .. "\\Service\\domainlist.xml") == domainlist(M)' true
ok "nobody is said to bring data there" is 'return at(S .. "\\.baton-share")' nil
ok "what was put aside can be removed" ends 0 migrate --clean --yes
ok "and is" is "$ASIDE" ""
ok "and else nothing" is 'return at(S .. "\\Domains\\a.test\\Users\\late.eml")' late
ok "nothing is left open, and two never served" clean_hosts


# ---- init, by a person at a terminal ------------------------------------------------------------

fresh
ok "a dry run of init" ends 0 init --dry-run
ok "it changed nothing" is_as "$work/before"
ok "init, asked at a terminal, is not begun" with_person 1 'n\n' init
ok "and nothing was changed" is_as "$work/before"
change 'lab.server01.ports = { { address = "0.0.0.0", port = 25 } }'
ok "init with a person" with_person 0 'y\ny\ny\ny\nskip\n' init
ok "who was told that it is not so" says "Not done yet: bound to another address: 0.0.0.0:25"
ok "server01 serves" serves server01
ok "server02 is stopped" stopped server02
ok "the system files are on the share, as they were" is \
    'return at(S .. "\\Service\\domainlist.xml") == domainlist(M) and at(S .. "\\Service\\users.DAT") == at(P .. "\\users.DAT")' true
ok "mail data stay where they were" is 'return at(S .. "\\Spool\\1.eml")' nil
ok "both have the same failoverConfig.xml" is \
    'return at(P .. "\\failoverConfig.xml") == at(P .. "\\failoverConfig.xml", lab.server02)' true
ok "as JSON: nothing is left" ends 0 init --yes --json
ok "init taken back" ends 0 init --undo --yes
ok "the servers are as before" is_as "$work/before.hosts" hosts
ok "nothing is left open, and two never served" clean_hosts

# ---- Names that no script may trip over ---------------------------------------------------------------

# shellcheck disable=SC1112  # odd quotes are what it is about
change 'P, M, S = "D:\\it'"'"'s ’ $(exit 9) `n [x] %TEMP% & ü\\Service", "D:\\Mail {1} @(2) # '"'"'", "\\\\NAS01\\it'"'"'s $(x) [y] & ü"
    lab.shares[S] = share'
# shellcheck disable=SC1112
configure "D:\\it's ’ \$(exit 9) \`n [x] %TEMP% & ü\\Service" "D:\\Mail {1} @(2) # '" "\\\\NAS01\\it's \$(x) [y] & ü"
fresh
lua 'return all()' >"$work/before.odd"
lua 'return all("hosts")' >"$work/before.odd.hosts"
ok "odd folders: a dry run" ends 0 migrate --dry-run
ok "odd folders: it changed nothing" is_as "$work/before.odd"
ok "odd folders: to the downtime" to_downtime
ok "odd folders: all mail is on the share" is "$SAME_MAIL" 53
ok "odd folders: on to the licence" to_licence
ok "odd folders: server02 serves" serves server02
ok "odd folders: paths are rewritten" is 'return at(S .. "\\Service\\domainlist.xml"):gsub("&apos;", "'"'"'") == domainlist(S, "\\")
    and at(S .. "\\Service\\mailconfig.xml"):gsub(("&apos;"):gsub(".", "%0\0"), "'"'"'\0") == mailconfig(S)' true
ok "odd folders: in JSON" is 'return at(S .. "\\Service\\Settings\\domains.json") == json(S)' true
ok "odd folders: failoverConfig.xml says where" is 'return at(P .. "\\failoverConfig.xml", lab.server02):find(
    "<SharedSystemFilesPath>" .. xml(S) .. "\\Service</SharedSystemFilesPath>", 1, true) ~= nil' true
ok "odd folders: taken back" ends 0 migrate --undo --yes
ok "odd folders: with every byte" is_as "$work/before.odd.hosts" hosts
change 'lab.shares[S] = nil
    P, M, S = "C:\\Program Files (x86)\\SmarterTools\\SmarterMail\\Service", "C:\\SmarterMail", "\\\\NAS01\\SmarterMail"'
configure "$SERVICE" 'C:\SmarterMail' '\\NAS01\SmarterMail'

# Mail on a drive of its own.
change 'M = "E:"'
configure "$SERVICE" 'E:\' '\\NAS01\SmarterMail'
fresh
change 'lab.fill(lab.server01, { ["E:\\System Volume Information\\x"] = "x", ["E:\\Service\\not mail"] = "x" })
    lab.server01.denied["E:\\System Volume Information"] = true
    lab.fill(lab.server01, { [S .. "\\$RECYCLE.BIN\\old"] = "x" })'
ok "a whole drive: to the downtime" to_downtime
change 'lab.server01.files["e:\\spool\\1.eml"] = nil'
ok "a whole drive: on to the licence" to_licence
ok "a whole drive: the mail is there" is 'return at(S .. "\\Domains\\a.test\\Users\\50.eml")' "mail 50"
ok "a whole drive: what went is gone" is 'return at(S .. "\\Spool\\1.eml")' nil
ok "a whole drive: what is not mail stays" is \
    'return at(S .. "\\$RECYCLE.BIN\\old") == "x" and at(S .. "\\Service\\not mail") == nil' true
ok "a whole drive: paths are rewritten" is 'return at(S .. "\\Service\\domainlist.xml") == domainlist(S, "\\")' true
change 'M = "C:\\SmarterMail"'
configure "$SERVICE" 'C:\SmarterMail' '\\NAS01\SmarterMail'

# ---- A file of many pieces --------------------------------------------------------------------------

fresh
change 'big = function(root) local out = {} for i = 1, 20000 do
        out[i] = ("<d n=\"%d\" path=\"%s\\Domains\\d%d.test\">ü</d>\r\n"):format(i, root, i) end
        return "<domains>\r\n" .. table.concat(out) .. "</domains>" end
    lab.fill(lab.server01, { [P .. "\\domainlist.xml"] = big(M) })'
ok "to the downtime" to_downtime
ok "and on" ends 1 migrate --yes
ok "all of it is rewritten" is 'return at(S .. "\\Service\\domainlist.xml") == big(S)' true
ok "nothing is left open" clean_hosts

# ---- What goes wrong ------------------------------------------------------------------------------

# Up to where the downtime begins, and on.
is_as_stopped() { # but for what runs
    diff <(grep -v ' St' "$work/before.hosts") <(lua 'return all("hosts")' | grep -v ' St')
}

fresh
change 'lab.server02.faults.no_share = true'
ok "a share that one server does not reach" ends 1 migrate --yes
ok "said of that server, with the cause" says "server02: can't say: The network path was not found"
ok "nothing was done to the servers" is_as "$work/before.hosts" hosts

fresh
change 'share.writable = false'
ok "a share that can't be written" ends 1 migrate --yes
ok "said with the cause" says "is denied."

fresh
cp "$work/baton.xml" "$work/with-login.xml"
sed -i 's/ user="NAS01.mail" password="share"//' "$work/baton.xml"
for command in migrate init; do
    ok "$command without a login at the share" ends 1 $command --yes
    ok "says that it is missing" says "Add the share's own user= and password= to <share>"
done
ok "nothing was done to the servers" is_as "$work/before.hosts" hosts
mv "$work/with-login.xml" "$work/baton.xml"

fresh
change 'share.vanishes = 26'
ok "a share that vanishes in mid-copy" ends 1 migrate --yes
ok "said with the cause" says "ERROR 53 (0x00000035) "
ok "in words" says "The network path was not found."
ok "the service runs on, and its files are as they were" is_as "$work/before.hosts" hosts
change 'share.reachable = true'
ok "when it is back it goes on" to_downtime
ok "and has all" is "$SAME_MAIL" 53
change 'share.reachable = false'
ok "a share that is gone when it should be taken back" ends 1 migrate --undo --yes
ok "is no success" says "The network path was not found"
change 'share.reachable = true'
ok "when it is back, all is taken back" taken_back

fresh
change 'share.capacity = 3000'
ok "a share that is full" ends 1 migrate --yes
ok "said with the cause" says "ERROR 112 (0x00000070) Copying File"
ok "its files are as they were" is_as "$work/before.hosts" hosts

fresh
change 'lab.hold(lab.server01, M .. "\\Spool\\1.eml")'
ok "a file that is in use while the service runs waits for the last copy" to_downtime
ok "and it is said" says "copied; some files changed meanwhile"
change 'lab.let_go(lab.server01)'
ok "the last copy" ends 1 migrate --yes
ok "has all" is "$SAME_MAIL" 53
fresh
ok "a file that is in use after the stop" to_downtime
change 'lab.server01.files[(M .. "\\Spool\\1.eml"):lower()] = "later" lab.hold(lab.server01, M .. "\\Spool\\1.eml")'
ok "is no success" ends 1 migrate --yes
ok "and is named" says 'ERROR 32 (0x00000020) Copying File C:\SmarterMail\Spool\1.eml'
change 'lab.let_go(lab.server01) lab.server01.files[(M .. "\\Spool\\1.eml"):lower()] = "waits"'
ok "all is taken back" taken_back

for fault in 'lab.server01.read_only[(P .. "\\failoverConfig.xml"):lower()] = true#it is read-only' \
    'lab.server01.denied[P .. "\\failoverConfig.xml"] = true#is denied.' \
    'lab.server01.no_new = P .. "\\failoverConfig.xml.baton-"#is denied.' \
    'lab.fill(lab.server01, { [P .. "\\failoverConfig.xml"] = "<a><IsEnabled>False</IsEnabled><IsEnabled/></a>" })#twice' \
    'lab.fill(lab.server01, { [P .. "\\failoverConfig.xml"] = "<failover><IsEnabled>Fal" })#failoverConfig.xml' \
    'lab.server02.read_only[(P .. "\\failoverConfig.xml"):lower()] = true#server02: C:\Program Files (x86)'; do
    fresh
    change "${fault%#*}"
    lua 'return all("hosts")' >"$work/now.hosts"
    ok "${fault%#*}: to the downtime" ends 1 migrate --yes
    ok "${fault%#*}: no success" ends 1 migrate --yes
    ok "${fault%#*}: said so" says "${fault#*#}"
    ok "${fault%#*}: taken back" ends 0 migrate --undo --yes
    ok "${fault%#*}: the original is untouched, and all runs as before" is_as "$work/now.hosts" hosts
done

# Files on the share that can't be replaced in one step, or only by half.
for fault in no_replace half_replaced; do
    fresh
    ok "$fault: to the downtime" to_downtime
    change "lab.server01.faults.$fault = true"
    ok "$fault: on to the licence" ends 1 migrate --yes
    ok "$fault: rewritten" is 'return at(S .. "\\Service\\domainlist.xml") == domainlist(S, "\\")' true
    ok "$fault: with a backup" is 'return at(S .. "\\Service\\domainlist.xml.before-baton") == domainlist(M)' true
    ok "$fault: nothing else is left" is 'for path in pairs(share.files) do if path:find "%.xml%.baton%-" then return path end end' nil
    ok "$fault: taken back" taken_back
done

fresh
ok "a file that can be moved away, and none in its place: to the downtime" to_downtime
change 'lab.server01.faults.no_replace = true lab.server01.faults.stuck = ".xml.baton-"'
ok "is no success" ends 1 migrate --yes
ok "and said so" says "because it is being used by another process."
ok "the old one is back where it was" is_as_stopped
change 'lab.server01.faults = {}'
ok "taken back, after a file that could not be put in its place" taken_back

fresh
change 'lab.server01.files[(P .. "\\domainlist.xml"):lower()] = domainlist(M):sub(1, 200)'
ok "a domainlist.xml that is half written: nothing is begun" ends 1 migrate --yes
ok "and it is named" says "$SERVICE\\domainlist.xml: "
fresh
ok "one that is so later: to the downtime" to_downtime
change 'half = function() lab.server01.files[(P .. "\\domainlist.xml"):lower()] = domainlist(M):sub(1, 200) end
    lab.server01.services.MailService.last_words = half'
ok "is no success" ends 1 migrate --yes
ok "and is named" says '\\NAS01\SmarterMail\Service\domainlist.xml: '
ok "the switch is not made: it is the last thing written" is 'return at(P .. "\\failoverConfig.xml"):find "True"' nil
ok "the service runs again" serves server01
lua 'return all("hosts")' >"$work/now.hosts"
ok "taken back" ends 0 migrate --undo --yes
ok "with all as it was" is_as "$work/now.hosts" hosts

fresh
change 'lab.server01.faults["stop-service"] = "denied"'
ok "a service that may not be stopped: to the downtime" to_downtime
ok "is no success" ends 1 migrate --yes
ok "and said" says "stop MailService: Access is denied."
ok "nothing was written" is 'return at(P .. "\\failoverConfig.xml"):find "True"' nil
change 'lab.server01.faults = {}'
ok "taken back" taken_back

# Runs that something happens to in the middle.

fresh
change 'lab.server01.faults.robocopy = 0.2'
begin migrate --yes
ok "a copy is under way" await copies
change 'lab.server01.faults.down = true'
ok "a host that goes down in mid-copy" begun_ends 1
ok "is named" says "server01: "
change 'lab.server01.faults = {}'
ok "its files are as they were" is_as "$work/before.hosts" hosts
ok "when it is back, it goes on" to_downtime
ok "and has all" is "$SAME_MAIL" 53
ok "nothing is left open, and two never served" clean_hosts

fresh
change 'lab.server01.faults.robocopy = 0.2'
begin migrate --yes
ok "another copy is under way" await copies
kill -INT $begun
ok "baton is told to end" begun_ends 1
ok "the copy ends with it: nothing is left open" await clean_hosts
change 'lab.server01.faults = {}'
ok "it goes on later" to_downtime
ok "with all" is "$SAME_MAIL" 53

fresh
ok "to the downtime, before a host goes down in a stop" to_downtime
change 'lab.server01.faults["stop-service"] = "hung"'
begin migrate --yes
ok "the stop hangs" await is 'return lab.server01.services.MailService.status' StopPending
change 'lab.server01.faults = { down = true }'
ok "the host goes down in it" begun_ends 1
ok "nothing was started elsewhere" stopped server02
change 'lab.server01.faults = {} lab.server01.services.MailService.status = "Running"'
ok "when it is back, it goes on to the licence" to_licence
ok "server02 serves alone" serves server02
ok "nothing is left open, and two never served after all that" clean_hosts
ok "and all can be taken back" taken_back

fresh
change 'lab.server01.faults.robocopy = 0.02'
ok "a copy at a terminal" with_person 1 'y\nn\n' migrate
ok "has a bar" grep -qE "█.* [0-9]+ %" "$work/last"

finish
