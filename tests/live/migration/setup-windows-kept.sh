#!/bin/bash
# Nobody loses a mail by `baton init`, `baton migrate` and their undo on two modelled Windows hosts: whatever
# goes away, comes or changes meanwhile, and whoever is stopped.
#
#   setup-windows-kept.sh BUILD_DIRECTORY
# shellcheck source=tests/live/support/windows-setup
. "$(dirname "$0")/../support/windows-setup" "$@"
stays='<set name="local_paths" value="C:\SmarterMail2"/>'
configure "$SERVICE" 'C:\SmarterMail' '\\NAS01\SmarterMail'

# ---- The source's disk is gone ----------------------------------------------------------------------

for folder_stays in true false; do
    fresh
    ok "to the downtime, before the mail's disk is gone" to_downtime
    lua 'return all()' | grep ^share >"$work/share"
    change "lab.server01.services.MailService.last_words = function() lab.unplug(lab.server01, M, $folder_stays) end"
    ok "a disk that is gone before the last pass (its folder stays: $folder_stays)" ends 1 migrate --yes
    ok "is said" says "C:\\SmarterMail is not the folder of the first copy: its mark .baton-pair is gone. Is its disk there?"
    ok "nothing on the share is moved, deleted or new" diff "$work/share" <(lua 'return all()' | grep ^share)
    ok "not even aside" is "$ASIDE" ""
    ok "the old server goes on serving" serves server01
    change 'lab.server01.services.MailService.last_words = nil lab.plug(lab.server01)'
    ok "when the disk is back, it goes on to the licence" ends 1 migrate --yes
    ok "and has all" is "$SAME_MAIL" 53
done

fresh
ok "to the downtime, before half of the mail is gone" to_downtime
change 'lab.server01.services.MailService.last_words = function()
    for n = 1, 25 do remove(lab.server01, user(n .. ".eml")) end end'
ok "a source with much less in it" ends 1 migrate --yes
ok "is said, with the numbers" says 'C:\SmarterMail holds 34 files and folders, and held 59 at the last copy'
ok "nothing is moved aside" is "$ASIDE" ""
ok "the old server goes on serving" serves server01
change 'remove(share, S .. "\\.baton-count")'
ok "somebody says that it is right so: on to the licence" ends 1 migrate --yes
ok "and the share is as the source" is "$SAME_MAIL" 28

# ---- init, where it should have been migrate -----------------------------------------------------------

fresh
ok "init, where there is mail" to_the_end init
ok "leaves the mail where it is" is 'return at(S .. "\\Spool\\1.eml")' nil
ok "then migrate" to_the_end migrate
ok "brings all mail" is "$SAME_MAIL" 53
ok "and the paths" is 'return at(S .. "\\Service\\domainlist.xml") == domainlist(S, "\\")' true
ok "server01 serves" serves server01
ok "two never served" clean_hosts

# ---- What others have on the share ---------------------------------------------------------------------

fresh
change 'lab.fill(lab.server01, { [S .. "\\archive\\2019.eml"] = "theirs", [S .. "\\Spool\\theirs.eml"] = "theirs",
    [S .. "\\Spool\\1.eml"] = "another one", [S .. "\\Domains\\a.test\\Users\\service"] = "no folder",
    [S .. "\\Domains\\a.test\\Users\\3.eml\\x"] = "a folder" })'
ok "a file of others is newer than that of the same name here" ends 1 migrate --yes
ok "and is named" says '\\NAS01\SmarterMail\Spool\1.eml is newer than the file on server01'
change 'for _, time in pairs(share.times) do time.at = time.at - 2 * DAY end'
ok "a share that others use" ends 1 migrate --yes
ok "it stops where mail waits there to be sent" says 'Before this migration there was mail in \\NAS01\SmarterMail\Spool'
change 'remove(share, S .. "\\Spool\\theirs.eml")'
ok "to the downtime" to_downtime
ok "what is replaced is put aside" is "$ASIDE" "1.eml another one, service no folder, x a folder"
change 'lab.fill(lab.server01, { [S .. "\\Domains\\a.test\\theirs.grp"] = "theirs", [user "9.eml"] = "mail 9, read" })
    lab.hold(lab.server01, S .. "\\Domains\\a.test\\Users\\9.eml")
    lab.server01.services.MailService.last_words = function() lab.let_go(lab.server01) end'
ok "on to the licence, with a file there that is in use until the stop" ends 1 migrate --yes
ok "which is replaced then" is 'return at(S .. "\\Domains\\a.test\\Users\\9.eml")' "mail 9, read"
ok "it says that there is more, and what that may mean" says \
    "2 other files were already there: check the Spool folder, or mail is sent twice"
ok "theirs stay" is 'return at(S .. "\\archive\\2019.eml") == "theirs"
    and at(S .. "\\Domains\\a.test\\theirs.grp") == "theirs"' true
fresh
change 'lab.fill(lab.server01, { [S .. "\\archive\\2019.eml"] = "theirs", [S .. "\\Domains\\list"] = "theirs" })'
ok "migrate to a share that others use" to_the_end migrate
change 'lab.fill(lab.server01, { [S .. "\\archive\\2019.eml"] = "newer", [S .. "\\archive\\2020.eml"] = "theirs" })'
ok "taken back" ends 0 migrate --undo --yes
ok "it leaves there what is theirs" is 'return at(M .. "\\archive\\2019.eml") or at(M .. "\\archive\\2020.eml")
    or at(M .. "\\Domains\\list")' nil
change 'lab.fill(lab.server01, { [S .. "\\archive\\2019.eml"] = "newest" })
    lab.alter(lab.server01, user "7.eml", "MAIL 7") -- with its old size and time'
ok "migrate again" to_the_end migrate
ok "what is theirs stays as it is" is 'return at(S .. "\\archive\\2019.eml")' newest
ok "and is not put aside; what looks the same, and is not, is replaced" is "$ASIDE" "7.eml mail 7"
fresh
change 'lab.fill(lab.server01, { [S .. "\\.baton-share"] = "f00d root on monitor2, 2026-12-22 15:00" })'
ok "somebody else migrates to that share" ends 1 migrate --yes
ok "and is named" says 'root on monitor2 is migrating data to \\NAS01\SmarterMail, since 2026-12-22 15:00'
ok "nothing was done to the servers" is_as "$work/before.hosts" hosts

# ---- Changed in the moment in which it was copied -------------------------------------------------------

fresh
ok "to the downtime, before a file is written twice within one tick of the clock" to_downtime
change 'lab.fill(lab.server01, { [user "flags"] = "seen 0" })
    lab.server01.services.MailService.last_words = function()
        was_copied = at(S .. "\\Domains\\a.test\\Users\\flags")
        lab.alter(lab.server01, user "flags", "seen 1")
    end'
ok "it goes on" ends 1 migrate --yes
ok "and has copied the file between the two" is 'return was_copied' "seen 0"
ok "which is there as it was last" is 'return at(S .. "\\Domains\\a.test\\Users\\flags")' "seen 1"

fresh
ok "to the downtime, before mail comes between the last copy and the switch" to_downtime
change 'lab.server01.faults.robocopy = 0.5'
begin migrate --yes
ok "the last copy of the mail has been made" await grep -q "^done  *13/" "$work/last.begun"
change 'lab.fill(lab.server01, { [user "by-hand.eml"] = "new" })'
ok "mail comes on the old disk after it" begun_ends 1
ok "it is named" says "run the command again to copy it once more"
ok "server01 serves from there" serves server01
change 'lab.server01.faults = {}'
ok "begun again" ends 1 migrate --yes
ok "it has that mail, too" is "$SAME_MAIL" 54

# ---- Undo after weeks ---------------------------------------------------------------------------------------

fresh
ok "migrate" to_the_end migrate
change 'for n = 1, 25 do lab.fill(lab.server01, { [S .. "\\Domains\\new.test\\Users\\week-" .. n .. ".eml"] = "new " .. n }) end
    remove(share, S .. "\\Spool\\1.eml")
    lab.fill(lab.server01, { [S .. "\\Domains\\a.test\\Users\\7.eml"] = "mail 7, read",
        [S .. "\\Service\\Settings\\new-users.json"] = [[{"users": ["alice@new.test"], "data_path": "\\\\NAS01\\SmarterMail\\Domains\\new.test"}]],
        [S .. "\\Service\\domainlist.xml"] = domainlist(S, "\\"):gsub("</domains>",
            "  <domain name=\"new.test\" path=\"\\\\NAS01\\SmarterMail\\Domains\\new.test\"/>\r\n%0") })
    weeks = function() return at(M .. "\\Domains\\new.test\\Users\\week-25.eml") == "new 25"
        and at(M .. "\\Domains\\a.test\\Users\\7.eml") == "mail 7, read" and at(M .. "\\Spool\\1.eml") == nil
        and at(P .. "\\domainlist.xml"):find("path=\"C:\\SmarterMail\\Domains\\new.test\"", 1, true) ~= nil
        and at(P .. "\\Settings\\new-users.json"):find("C:\\\\SmarterMail\\\\Domains\\\\new.test", 1, true) ~= nil end'
ok "undo after some weeks" ends 0 migrate --undo --yes
ok "says what came back" says "brought back: 77 files"
ok "new mail, a new domain and new settings are on the old disk, and what was sent is not" is 'return weeks()' true
ok "server01 serves from there" serves server01
ok "what was there before is put aside" is \
    'for path, text in pairs(lab.server01.files) do if path:find "baton%-replaced.*spool\\1%.eml$" then return text end end' waits
ok "nothing is left open, and two never served" clean_hosts
ok "migrate again" to_the_end migrate
ok "has all of it" is 'return weeks()' true
ok "on the share, too" is "$SAME_MAIL" 77
ok "each state of domainlist.xml is kept" is 'return at(S .. "\\Service\\domainlist.xml.before-baton") == domainlist(M)
    and at(S .. "\\Service\\domainlist.xml.before-baton-2"):find("new.test", 1, true) ~= nil' true

# ---- The switch is set back by hand ------------------------------------------------------------------------------

fresh
ok "migrate" to_the_end migrate
change 'lab.fill(lab.server01, { [S .. "\\Domains\\a.test\\Users\\7.eml"] = "mail 7, read", [user "new.eml"] = "on C:",
    [P .. "\\failoverConfig.xml"] = at(P .. "\\failoverConfig.xml"):gsub(">True<", ">False<") })'
ok "somebody sets IsEnabled to False; migrate" ends 1 migrate --yes
ok "says that both may have new mail" says 'no longer leads to \\NAS01\SmarterMail\Service, which was in use since'
ok "and brings no old mail over new" is 'return at(S .. "\\Domains\\a.test\\Users\\7.eml")' "mail 7, read"
ok "taken back" ends 0 migrate --undo --yes
ok "the old disk has what was new on both" is 'return at(user "7.eml") .. ", " .. at(user "new.eml")' "mail 7, read, on C:"

# ---- Disks and names that are not as others ------------------------------------------------------------------

fresh
change 'deep = "\\Domains\\a.test\\" .. ("Ärger & Söhne [1]"):rep(12) .. "\\" .. ("$(exit) `n '"'"' %TEMP%"):rep(9)
    lab.fill(lab.server01, { [M .. deep .. "\\Count"] = "deep", [M .. "\\Keys"] = "k", [M .. "\\Values\\count"] = "v" })'
ok "paths of more than 260 characters: to the downtime" to_downtime
change 'lab.fill(lab.server01, { [M .. deep .. "\\Count"] = "deeper", [M .. "\\Keys"] = "kk" })'
ok "on to the licence" ends 1 migrate --yes
ok "all is there" is "$SAME_MAIL" 56
ok "and what was replaced" is "$ASIDE" "count deep, keys k"
ok "it can be removed" ends 0 migrate --clean --yes
ok "and is" is "$ASIDE" ""

fresh
change 'share.ticks_kept = 20000000'
ok "a share that keeps times to 2 s: to the downtime" to_downtime
ok "on to the licence" ends 1 migrate --yes
ok "all is there" is "$SAME_MAIL" 53
ok "and nothing was copied twice" is "$ASIDE" ""
change 'share.ticks_kept = nil'

# ---- A copy that was broken off --------------------------------------------------------------------------

for signal in INT KILL; do
    fresh
    change 'lab.server01.faults.robocopy = 0.05'
    begin migrate --yes
    ok "$signal: a copy is under way" await copies
    ok "$signal: and lets no other begin" is 'return lab.is_held(lab.server01, S .. "\\.baton-files-now")' true
    kill -$signal $begun
    wait $begun 2>/dev/null
    # What it has copied already is read and deleted, and sent, before the next copy.
    change 'copied = {} for path in pairs(share.files) do
            if #copied < 3 then copied[#copied + 1] = path:match "(\\users\\%d+%.eml)$" end end
        for _, path in ipairs(copied) do remove(lab.server01, M .. "\\Domains\\a.test" .. path) end'
    ok "$signal: some mail was copied" is 'return #copied > 0' true
    change 'lab.server01.faults = {}'
    ok "$signal: it goes on when the first copy has ended" to_downtime
    ok "$signal: mail that was deleted does not come back" is "$SAME_MAIL" "$(lua 'return 53 - #copied')"
done

fresh
change 'lab.fill(lab.server01, { [S .. "\\.baton-files-now"] = "" }) lab.hold(lab.server01, S .. "\\.baton-files-now")'
begin migrate --yes
ok "a copy begins while another one still ends" await is 'return at(S .. "\\.baton-pair") ~= nil' true
sleep 0.5
ok "it waits" not copies
change 'lab.let_go(lab.server01)'
ok "and goes on" begun_ends 1
ok "with all" is "$SAME_MAIL" 53

# ---- Stopped in the middle of the stop --------------------------------------------------------------------------

for signal in INT KILL; do
    fresh
    ok "$signal: to the downtime" to_downtime
    change 'lab.server01.faults["stop-service"] = 3'
    begin migrate --yes
    ok "$signal: the service is being stopped" await is 'return lab.server01.services.MailService.status' StopPending
    kill -$signal $begun
    wait $begun 2>/dev/null
    ok "$signal: taken back" ends 0 migrate --undo --yes
    ok "$signal: the service runs" serves server01
    sleep 3
    ok "$signal: and goes on running" serves server01
    ok "$signal: its files are as they were" is_as "$work/before.hosts" hosts
done

finish
