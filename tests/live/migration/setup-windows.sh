#!/bin/bash
# Tests `baton init` and `baton migrate` with policies/smartermail-nlb.lua over WinRM, on two modelled Windows hosts and
# their share: what the commands change, what they leave unchanged, and how they handle failures.
# shellcheck source=tests/live/support/windows-setup
. "$(dirname "$0")/../support/windows-setup" "$@"

# ---- migrate ------------------------------------------------------------------------------------

ok "a domain is on another disk: a dry run" ends 0 migrate --dry-run
ok "the dry run names the domain" printed 'domainlist.xml: C:\SmarterMail2\Domains is not copied to the share'
ok "migrate refuses to begin" ends 1 migrate --yes
ok "the error says what to do" printed 'C:\SmarterMail2\Domains: move the data to C:\SmarterMail and correct the path'
ok "and nothing was changed" is_as "$work/before"
stays='<set name="local_paths" value="C:\SmarterMail2"/>'
configure "$SERVICE" 'C:\SmarterMail' '\\NAS01\SmarterMail'
ok "a dry run of migrate" ends 0 migrate --dry-run
ok "the dry run changed nothing" is_as "$work/before"
ok "the dry run lists the copies" printed 'server01: robocopy C:\SmarterMail \\NAS01\SmarterMail'
ok "the dry run lists the rewrites" printed "server01: $SERVICE\\domainlist.xml: 2 paths → \\\\NAS01\\SmarterMail"
ok "the dry run lists the stops" printed "server01: stop pool SmarterMail"
ok "the dry run lists the write permissions" printed 'server01: NT AUTHORITY\NETWORK SERVICE may write \\NAS01\SmarterMail\Service'
ok "without a terminal, migrate needs --yes" ends 1 migrate
ok "and still changed nothing" is_as "$work/before"

ok "migrate stops at the downtime prompt" ends 1 migrate --yes
ok "and says why" printed "the downtime begins: you must do this manually"
ok "the service runs on" serves server01
ok "nothing was stopped meanwhile" is 'for _, l in ipairs(lab.log) do if l:find "Stopped" then return l end end' nil
ok "the servers are as they were" is_as "$work/before.hosts" hosts
ok "all mail is on the share" promise is "$SAME_MAIL" 53
ok "robocopy ran for each folder, and not again where nothing was new" is "$ROBOCOPIES" 2
ok "robocopy can neither delete nor overwrite" is 'for _, l in ipairs(lab.log) do
    if l:find "robocopy" and (l:lower():find "/purge" or l:lower():find "/mir" or not l:find "/XC /XN /XO") then return l end end' nil
ok "the output gives the copied size" printed "copied, 5.4 kB in 53 files"
ok "the accounts may write there" is \
    'local o = {} for _, one in ipairs(share.acl[(S .. "\\Service"):lower()]) do o[#o + 1] = one[1] end return table.concat(o, ", ")' \
    'EXAMPLE\smartermail, NT AUTHORITY\NETWORK SERVICE'
# Meanwhile mail arrives, is read and is sent; and the service writes while it stops.
change 'lab.fill(lab.server01, { [M .. "\\Domains\\a.test\\Users\\new.eml"] = "new",
        [M .. "\\Domains\\a.test\\Users\\8.eml"] = "mail 8, read" })
    remove(lab.server01, M .. "\\Spool\\1.eml")
    lab.server01.services.MailService.last_words = function()
        lab.fill(lab.server01, { [M .. "\\Domains\\a.test\\Users\\late.eml"] = "late" })
        remove(lab.server01, M .. "\\Domains\\a.test\\Users\\7.eml")
    end'

ok "the next run asks whether the data come from the share" to_share_question server02
ok "the share has the mail that was added, removed and changed meanwhile" promise is "$SAME_MAIL" 53
ok "the last copy was after the stop" is "$COPY_AFTER_STOP" true
ok "the output confirms that both sides match" printed "53 files with 5370 bytes, the same on both sides"
ok "the output says where replaced and deleted files are kept" grep -qE \
    '1 replaced or deleted files are kept in .*SmarterMail.\.baton-replaced.20[0-9]{2}-[0-9]{2}-[0-9]{2}-[0-9]{6},' "$work/last"
ok "the sent, deleted and changed mail is in .baton-replaced" is "$ASIDE" "1.eml waits, 7.eml mail 7, 8.eml mail 8"
ok "server02 serves" serves server02
ok "server01 is stopped" stopped server01
ok "only the paths are rewritten, not the BOM, CRLF, comments or other prefixes" is \
    'return at(S .. "\\Service\\domainlist.xml") == domainlist(S, "\\")' true
ok "paths in UTF-16 are rewritten, ignoring case" is 'return at(S .. "\\Service\\mailconfig.xml") == mailconfig(S)' true
ok "paths in JSON are rewritten" is 'return at(S .. "\\Service\\Settings\\domains.json") == json(S)' true
ok "other files in subfolders are copied unchanged" is 'return at(S .. "\\Service\\Settings\\deep\\er.txt") == M' true
ok "binary files are copied unchanged" is 'return at(S .. "\\Service\\users.DAT") == at(P .. "\\users.DAT")' true
ok "programs are not copied" is 'return at(S .. "\\Service\\MailService.exe")' nil
ok "each file has a backup" is 'return at(S .. "\\Service\\domainlist.xml.before-baton") == domainlist(M)' true
ok "the old system files are as they were" is 'return at(P .. "\\domainlist.xml") == domainlist(M)' true
ok "both have the same failoverConfig.xml" is \
    'return at(P .. "\\failoverConfig.xml") == at(P .. "\\failoverConfig.xml", lab.server02)' true
ok "failoverConfig.xml keeps its other content" is 'local f = at(P .. "\\failoverConfig.xml") return f:find("<!-- as installed -->\r\n", 1, true)
    and f:find("<IsEnabled>True</IsEnabled>\r\n", 1, true)
    and f:find("<SharedSystemFilesPath>" .. S .. "\\Service</SharedSystemFilesPath>", 1, true)
    and f:find("<FailoverIPAddress>127.0.0.100</FailoverIPAddress>", 1, true) and true' true

changed() { diff "$work/before.hosts" <(lua 'return all("hosts")') | sed -n 's/^[<>] \(server0[12] C:.*\) [0-9]* [0-9A-F]* *$/\1/p' | sort -u; }
ok "only the files that the dry run listed were changed on the servers" diff <(changed | grep -v 'SmarterMail\\[DS][^e]') - <<END
server01 $SERVICE\\failoverConfig.xml
server01 $SERVICE\\failoverConfig.xml.before-baton
server02 $SERVICE\\failoverConfig.xml
server02 $SERVICE\\failoverConfig.xml.before-baton
END
ok "the next run asks for the licence" to_prompt "the licence on server02"
ok "after the licence step, server01 is started again" to_share_question server01
ok "the next run asks for its licence" to_prompt "the licence on server01"
ok "server01 serves" serves server01
ok "server02 is stopped" stopped server02
change 'lab.server01.ports = { { address = "127.0.0.100", port = 25 }, { address = "0.0.0.0", port = 143 } }
    lab.server02.bindings = { "127.0.0.3:80:" }'
ok "the next run checks server01's licence and ports" ends 1 migrate --yes
ok "bound to another address: not done" printed "bound to another address: 0.0.0.0:143"
change 'lab.server01.ports = {} for i, port in ipairs { 25, 587, 143, 110 } do
    lab.server01.ports[i] = { address = "127.0.0.100", port = port } end'
ok "the next run checks the IIS bindings" ends 1 migrate --yes
ok "a wrong IIS binding is reported" printed "server02: bound to 127.0.0.3:80:"
change 'lab.server02.bindings = nil
    lab.fill(lab.server01, { [S .. "\\Service\\new.json"] = [[{"data_path": "D:\\More\\e.test"}]] })'
ok "a new path to a local disk stops the migration" ends 1 migrate --yes
ok "the error names that path" printed 'D:\More\e.test: move the data to \\NAS01\SmarterMail and correct the path'
change 'share.files[(S .. "\\Service\\new.json"):lower()] = nil'
ok "with everything correct, migrate reaches its preflight" ends 1 migrate --yes
ok "and says so" steps_are_done
ok "nothing is left open, and the service never ran on both hosts" clean_hosts
lua 'return all()' >"$work/after"
ok "another run repeats the preflight" ends 1 migrate --yes
ok "no step is left" steps_are_done
ok "and nothing was done" is_as "$work/after"

ok "the undo succeeds" ends 0 migrate --undo --yes
ok "server01 serves as before" serves server01
change 'lab.fill(lab.server01, { [M .. "\\Domains\\a.test\\Users\\7.eml"] = "mail 7",
        [M .. "\\Domains\\a.test\\Users\\8.eml"] = "mail 8", [M .. "\\Spool\\1.eml"] = "waits" })
    remove(lab.server01, M .. "\\Domains\\a.test\\Users\\new.eml")
    remove(lab.server01, M .. "\\Domains\\a.test\\Users\\late.eml")'
ok "the servers' files are restored exactly" is_as "$work/before.hosts" hosts
ok "files copied to the share stay, with their old paths" is 'return at(S .. "\\Service\\domainlist.xml") == domainlist(M)' true
ok ".baton-share is removed" is 'return at(S .. "\\.baton-share")' nil
ok "--clean succeeds" ends 0 migrate --clean --yes
ok "--clean removes the replaced files" is "$ASIDE" ""
ok "--clean removes nothing else" is 'return at(S .. "\\Domains\\a.test\\Users\\late.eml")' late
ok "nothing is left open, and the service never ran on both hosts" clean_hosts


# ---- Interactive init ---------------------------------------------------------------------------

fresh
ok "a dry run of init" ends 0 init --dry-run
ok "the dry run changed nothing" is_as "$work/before"
ok "answering no cancels init" with_person 1 'n\n' init
ok "and nothing was changed" is_as "$work/before"
change 'lab.server01.ports = { { address = "0.0.0.0", port = 25 } }'
ok "an interactive init reaches its preflight" with_person 1 'y\ny\ny\ny\ny\ny\ny\nskip\n' init
ok "init has done all steps" steps_are_done
ok "init has reported that the step is not done" printed "Not done yet: bound to another address: 0.0.0.0:25"
ok "server01 serves" serves server01
ok "server02 is stopped" stopped server02
ok "the system files are on the share, with new paths" is \
    'return at(S .. "\\Service\\domainlist.xml") == domainlist(S, "\\") and at(S .. "\\Service\\users.DAT") == at(P .. "\\users.DAT")' true
ok "the mail data are on the share" promise is "$SAME_MAIL" 53
ok "both have the same failoverConfig.xml" is \
    'return at(P .. "\\failoverConfig.xml") == at(P .. "\\failoverConfig.xml", lab.server02)' true
ok "as JSON: the preflight fails again" ends 1 init --yes --json
ok "as JSON: no step is left, and the check is named" jq -es 'last | .done == 0 and any(.findings[]; .name == "ports")' "$work/last"
ok "the undo of init succeeds" ends 0 init --undo --yes
ok "the servers are as before" is_as "$work/before.hosts" hosts
ok "nothing is left open, and the service never ran on both hosts" clean_hosts

# ---- Names with PowerShell and cmd metacharacters -----------------------------------------------------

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
ok "odd folders: migrate runs up to the downtime prompt" to_downtime
ok "odd folders: all mail is on the share" promise is "$SAME_MAIL" 53
ok "odd folders: migrate runs up to the licence prompt" to_licence
ok "odd folders: server02 serves" serves server02
ok "odd folders: paths are rewritten" is 'return at(S .. "\\Service\\domainlist.xml"):gsub("&apos;", "'"'"'") == domainlist(S, "\\")
    and at(S .. "\\Service\\mailconfig.xml"):gsub(("&apos;"):gsub(".", "%0\0"), "'"'"'\0") == mailconfig(S)' true
ok "odd folders: in JSON" is 'return at(S .. "\\Service\\Settings\\domains.json") == json(S)' true
ok "odd folders: failoverConfig.xml has the share's path" is 'return at(P .. "\\failoverConfig.xml", lab.server02)
    :gsub("&apos;", "'"'"'"):find("<SharedSystemFilesPath>" .. xml(S) .. "\\Service</SharedSystemFilesPath>", 1, true) ~= nil' true
ok "odd folders: the undo succeeds" ends 0 migrate --undo --yes
ok "odd folders: the servers' files are restored exactly" is_as "$work/before.odd.hosts" hosts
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
ok "a whole drive: migrate runs up to the downtime prompt" to_downtime
change 'lab.server01.files["e:\\spool\\1.eml"] = nil'
ok "a whole drive: migrate runs up to the licence prompt" to_licence
ok "a whole drive: the mail is there" is 'return at(S .. "\\Domains\\a.test\\Users\\50.eml")' "mail 50"
ok "a whole drive: deleted mail is gone from the share" is 'return at(S .. "\\Spool\\1.eml")' nil
ok "a whole drive: folders that are not mail are left alone" is \
    'return at(S .. "\\$RECYCLE.BIN\\old") == "x" and at(S .. "\\Service\\not mail") == nil' true
ok "a whole drive: paths are rewritten" is 'return at(S .. "\\Service\\domainlist.xml") == domainlist(S, "\\")' true
change 'M = "C:\\SmarterMail"'
configure "$SERVICE" 'C:\SmarterMail' '\\NAS01\SmarterMail'

# ---- A large file that is transferred in chunks -----------------------------------------------------

fresh
change 'big = function(root) local out = {} for i = 1, 20000 do
        out[i] = ("<d n=\"%d\" path=\"%s\\Domains\\d%d.test\">ü</d>\r\n"):format(i, root, i) end
        return "<domains>\r\n" .. table.concat(out) .. "</domains>" end
    lab.fill(lab.server01, { [P .. "\\domainlist.xml"] = big(M) })'
ok "a large file: migrate runs up to the downtime prompt" to_downtime
ok "a large file: migrate continues" ends 1 migrate --yes
ok "a large file: all paths are rewritten" is 'return at(S .. "\\Service\\domainlist.xml") == big(S)' true
ok "nothing is left open" clean_hosts

# ---- Failures -------------------------------------------------------------------------------------

# True if the hosts are unchanged, ignoring the state of services.
is_as_stopped() {
    diff <(grep -v ' St' "$work/before.hosts") <(lua 'return all("hosts")' | grep -v ' St')
}

fresh
change 'lab.server02.faults.no_share = true'
ok "a share that one server does not reach" ends 1 migrate --yes
ok "the error names the server and the cause" printed "server02: can't say: The network path was not found"
ok "nothing was done to the servers" is_as "$work/before.hosts" hosts

fresh
change 'share.writable = false'
ok "a share that can't be written" ends 1 migrate --yes
ok "the error gives the cause" printed "is denied."

fresh
cp "$work/baton.xml" "$work/with-login.xml"
sed -i 's/ user="NAS01.mail" password="share"//' "$work/baton.xml"
for command in migrate init; do
    ok "$command without a login at the share" ends 1 $command --yes
    ok "the error says that the login is missing" printed "Add the share's own user= and password= to <share>"
done
ok "nothing was done to the servers" is_as "$work/before.hosts" hosts
mv "$work/with-login.xml" "$work/baton.xml"

fresh
change 'share.vanishes = 26'
ok "a share that vanishes in mid-copy" ends 1 migrate --yes
ok "the error gives the code" printed "ERROR 53 (0x00000035) "
ok "the error gives the message" printed "The network path was not found."
ok "the service runs on, and its files are as they were" is_as "$work/before.hosts" hosts
change 'share.reachable = true'
ok "when the share is back, migrate resumes" to_downtime
ok "the share has all mail" promise is "$SAME_MAIL" 53
change 'share.reachable = false'
ok "an undo without the share fails" ends 1 migrate --undo --yes
ok "the error gives the cause" printed "The network path was not found"
change 'share.reachable = true'
ok "when the share is back, the undo succeeds" taken_back

fresh
change 'share.capacity = 3000'
ok "a share that is full" ends 1 migrate --yes
ok "the error gives the cause" printed "ERROR 112 (0x00000070) Copying File"
ok "its files are as they were" is_as "$work/before.hosts" hosts

fresh
change 'lab.hold(lab.server01, M .. "\\Spool\\1.eml")'
ok "a file that is in use while the service runs waits for the last copy" to_downtime
ok "the output reports changed files" printed "copied; some files changed meanwhile"
change 'lab.let_go(lab.server01)'
ok "the last copy" ends 1 migrate --yes
ok "the share has all mail" promise is "$SAME_MAIL" 53
fresh
ok "a file that is in use after the stop" to_downtime
change 'lab.server01.files[(M .. "\\Spool\\1.eml"):lower()] = "later" lab.hold(lab.server01, M .. "\\Spool\\1.eml")'
ok "migrate fails on the locked file" ends 1 migrate --yes
ok "the error names the locked file" printed 'ERROR 32 (0x00000020) Copying File C:\SmarterMail\Spool\1.eml'
change 'lab.let_go(lab.server01) lab.server01.files[(M .. "\\Spool\\1.eml"):lower()] = "waits"'
ok "the undo succeeds" taken_back

for fault in 'lab.server01.read_only[(P .. "\\failoverConfig.xml"):lower()] = true#the file is read-only' \
    'lab.server01.denied[P .. "\\failoverConfig.xml"] = true#is denied.' \
    'lab.server01.no_new = P .. "\\failoverConfig.xml.baton-"#is denied.' \
    'lab.fill(lab.server01, { [P .. "\\failoverConfig.xml"] = "<a><IsEnabled>False</IsEnabled><IsEnabled/></a>" })#twice' \
    'lab.fill(lab.server01, { [P .. "\\failoverConfig.xml"] = "<failover><IsEnabled>Fal" })#failoverConfig.xml' \
    'lab.server02.read_only[(P .. "\\failoverConfig.xml"):lower()] = true#server02: C:\Program Files (x86)'; do
    fresh
    change "${fault%#*}"
    lua 'return all("hosts")' >"$work/now.hosts"
    ok "${fault%#*}: migrate runs up to the downtime prompt" ends 1 migrate --yes
    ok "${fault%#*}: migrate fails" ends 1 migrate --yes
    ok "${fault%#*}: the error gives the cause" printed "${fault#*#}"
    ok "${fault%#*}: the undo succeeds" ends 0 migrate --undo --yes
    ok "${fault%#*}: the original is untouched, and all runs as before" is_as "$work/now.hosts" hosts
done

# Files on the share whose atomic replacement is unsupported or fails halfway.
for fault in no_replace half_replaced; do
    fresh
    ok "$fault: migrate runs up to the downtime prompt" to_downtime
    change "lab.server01.faults.$fault = true"
    ok "$fault: migrate runs up to the licence prompt" ends 1 migrate --yes
    ok "$fault: rewritten" is 'return at(S .. "\\Service\\domainlist.xml") == domainlist(S, "\\")' true
    ok "$fault: with a backup" is 'return at(S .. "\\Service\\domainlist.xml.before-baton") == domainlist(M)' true
    ok "$fault: nothing else is left" is 'for path in pairs(share.files) do if path:find "%.xml%.baton%-" then return path end end' nil
    ok "$fault: the undo succeeds" taken_back
done

fresh
ok "a file whose replacement can't be renamed into place: migrate runs up to the downtime prompt" to_downtime
change 'lab.server01.faults.no_replace = true lab.server01.faults.stuck = ".xml.baton-"'
ok "migrate fails on the rename" ends 1 migrate --yes
ok "the error gives the cause" printed "because it is being used by another process."
ok "the original file is restored" is_as_stopped
change 'lab.server01.faults = {}'
ok "the undo succeeds after the failed rename" taken_back

fresh
change 'lab.server01.files[(P .. "\\domainlist.xml"):lower()] = domainlist(M):sub(1, 200)'
ok "a truncated domainlist.xml is refused before anything is done" ends 1 migrate --yes
ok "the error names the file" printed "$SERVICE\\domainlist.xml: "
fresh
ok "a domainlist.xml that is truncated later: migrate runs up to the downtime prompt" to_downtime
change 'half = function() lab.server01.files[(P .. "\\domainlist.xml"):lower()] = domainlist(M):sub(1, 200) end
    lab.server01.services.MailService.last_words = half'
ok "migrate fails on the truncated file" ends 1 migrate --yes
ok "the error names the file on the share" printed '\\NAS01\SmarterMail\Service\domainlist.xml: '
ok "IsEnabled is not set, because it is written last" is 'return at(P .. "\\failoverConfig.xml"):find "True"' nil
ok "the service runs again" serves server01
lua 'return all("hosts")' >"$work/now.hosts"
ok "the undo succeeds" ends 0 migrate --undo --yes
ok "the hosts are unchanged" is_as "$work/now.hosts" hosts

fresh
change 'lab.server01.faults["stop-service"] = "denied"'
ok "a service that may not be stopped: migrate runs up to the downtime prompt" to_downtime
ok "migrate fails on the denied stop" ends 1 migrate --yes
ok "the error gives the cause" printed "stop MailService: Access is denied."
ok "nothing was written" is 'return at(P .. "\\failoverConfig.xml"):find "True"' nil
change 'lab.server01.faults = {}'
ok "the undo succeeds" taken_back

# Runs that are interrupted.

fresh
change 'lab.server01.faults.robocopy = 0.2'
begin migrate --yes
ok "a copy is under way" await copies
change 'lab.server01.faults.down = true'
ok "a host that goes down in mid-copy" begun_ends 1
ok "the error names the host" printed "server01: "
change 'lab.server01.faults = {}'
ok "its files are as they were" is_as "$work/before.hosts" hosts
ok "when the host is back, migrate resumes" to_downtime
ok "the share has all mail" promise is "$SAME_MAIL" 53
ok "nothing is left open, and the service never ran on both hosts" clean_hosts

fresh
change 'lab.server01.faults.robocopy = 0.2'
begin migrate --yes
ok "another copy is under way" await copies
kill -INT $begun
ok "SIGINT stops the migration" begun_ends 1
ok "the copy ends with it: nothing is left open" await clean_hosts
change 'lab.server01.faults = {}'
ok "the next run resumes" to_downtime
ok "the share has all mail" promise is "$SAME_MAIL" 53

fresh
ok "migrate runs up to the downtime prompt, before a host goes down during a stop" to_downtime
change 'lab.server01.faults["stop-service"] = "hung"'
begin migrate --yes
ok "the stop hangs" await is 'return lab.server01.services.MailService.status' StopPending
change 'lab.server01.faults = { down = true }'
ok "migrate fails when the host goes down during the stop" begun_ends 1
ok "nothing was started elsewhere" stopped server02
change 'lab.server01.faults = {} lab.server01.services.MailService.status = "Running"'
ok "when the host is back, migrate runs up to the licence prompt" to_licence
ok "server02 serves alone" serves server02
ok "nothing is left open, and the service never ran on both hosts" clean_hosts
ok "the undo succeeds" taken_back

fresh
change 'lab.server01.faults.robocopy = 0.02'
ok "a copy at a terminal" with_person 1 'y\nn\n' migrate
ok "the copy shows a progress bar" grep -qE "█.* [0-9]+ %" "$work/last"

finish
