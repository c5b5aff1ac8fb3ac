#!/bin/bash
# `baton init`, `baton migrate` and their undo must not lose mail on two modelled Windows hosts, even if files are
# removed, added or changed meanwhile, or a command is interrupted.
# shellcheck source=tests/live/support/windows-setup
. "$(dirname "$0")/../support/windows-setup" "$@"
stays='<set name="local_paths" value="C:\SmarterMail2"/>'
configure "$SERVICE" 'C:\SmarterMail' '\\NAS01\SmarterMail'

# ---- The source's disk is gone ----------------------------------------------------------------------

for folder_stays in true false; do
    fresh
    ok "migrate runs up to the downtime prompt, with the mail disk attached" to_downtime
    lua 'return all()' | grep ^share >"$work/share"
    change "lab.server01.services.MailService.last_words = function() lab.unplug(lab.server01, M, $folder_stays) end"
    ok "migrate fails if the disk is gone before the last pass (its folder stays: $folder_stays)" ends 1 migrate --yes
    ok "the error says that the folder has changed" printed "C:\\SmarterMail is not the folder of the first copy: its file .baton-pair is missing. Is its disk attached?"
    ok "nothing on the share is moved, deleted or new" diff "$work/share" <(lua 'return all()' | grep ^share)
    ok "nothing is moved to .baton-replaced" is "$ASIDE" ""
    ok "the old server goes on serving" serves server01
    change 'lab.server01.services.MailService.last_words = nil lab.plug(lab.server01)'
    ok "with the disk attached again, migrate runs up to the licence prompt" ends 1 migrate --yes
    ok "the share has all mail" promise is "$SAME_MAIL" 53
done

fresh
ok "migrate runs up to the downtime prompt, before half of the mail is deleted" to_downtime
change 'lab.server01.services.MailService.last_words = function()
    for n = 1, 25 do remove(lab.server01, user(n .. ".eml")) end end'
ok "migrate fails if the source has shrunk sharply" ends 1 migrate --yes
ok "the error gives the file counts" printed 'C:\SmarterMail holds 34 files and folders, and held 59 at the last copy'
ok "nothing is moved aside" is "$ASIDE" ""
ok "the old server goes on serving" serves server01
change 'remove(share, S .. "\\.baton-count")'
ok "after .baton-count is removed, migrate runs up to the licence prompt" ends 1 migrate --yes
ok "the share matches the source" promise is "$SAME_MAIL" 28

# ---- init is used instead of migrate -------------------------------------------------------------------

fresh
ok "init succeeds on a server with mail" accept_prompts init
ok "brings all mail" promise is "$SAME_MAIL" 53
ok "the paths are rewritten" is 'return at(S .. "\\Service\\domainlist.xml") == domainlist(S, "\\")' true
ok "server01 serves" serves server01
ok "the service never ran on both hosts" clean_hosts

# ---- Unrelated files on the share ----------------------------------------------------------------------

fresh
change 'lab.fill(lab.server01, { [S .. "\\archive\\2019.eml"] = "theirs", [S .. "\\Spool\\theirs.eml"] = "theirs",
    [S .. "\\Spool\\1.eml"] = "another one", [S .. "\\Domains\\a.test\\Users\\service"] = "no folder",
    [S .. "\\Domains\\a.test\\Users\\3.eml\\x"] = "a folder" })'
ok "migrate fails if a file on the share is newer than the source's" ends 1 migrate --yes
ok "the error names the newer file" printed '\\NAS01\SmarterMail\Spool\1.eml is newer than the file on server01'
change 'for _, time in pairs(share.times) do time.at = time.at - 2 * DAY end'
ok "a share that others use" ends 1 migrate --yes
ok "migrate stops because the share's Spool has mail" printed 'Before this migration there was mail in \\NAS01\SmarterMail\Spool'
change 'remove(share, S .. "\\Spool\\theirs.eml")'
ok "migrate runs up to the downtime prompt" to_downtime
ok "replaced files are kept in .baton-replaced" is "$ASIDE" "1.eml another one, service no folder, x a folder"
change 'lab.fill(lab.server01, { [S .. "\\Domains\\a.test\\theirs.grp"] = "theirs", [user "9.eml"] = "mail 9, read" })
    lab.hold(lab.server01, S .. "\\Domains\\a.test\\Users\\9.eml")
    lab.server01.services.MailService.last_words = function() lab.let_go(lab.server01) end'
ok "migrate runs up to the licence prompt, with a file on the share locked until the stop" ends 1 migrate --yes
ok "the locked file is replaced after the stop" is 'return at(S .. "\\Domains\\a.test\\Users\\9.eml")' "mail 9, read"
ok "the output reports the unrelated files, with a warning" printed \
    "2 other files were already at the target: check the Spool folder, or mail is sent twice"
ok "the unrelated files stay" is 'return at(S .. "\\archive\\2019.eml") == "theirs"
    and at(S .. "\\Domains\\a.test\\theirs.grp") == "theirs"' true
fresh
change 'lab.fill(lab.server01, { [S .. "\\archive\\2019.eml"] = "theirs", [S .. "\\Domains\\list"] = "theirs" })'
ok "migrate to a share that others use" accept_prompts migrate
change 'lab.fill(lab.server01, { [S .. "\\archive\\2019.eml"] = "newer", [S .. "\\archive\\2020.eml"] = "theirs" })'
ok "the undo succeeds" ends 0 migrate --undo --yes
ok "the undo does not copy unrelated files back" is 'return at(M .. "\\archive\\2019.eml") or at(M .. "\\archive\\2020.eml")
    or at(M .. "\\Domains\\list")' nil
change 'lab.fill(lab.server01, { [S .. "\\archive\\2019.eml"] = "newest" })
    lab.alter(lab.server01, user "7.eml", "MAIL 7") -- with its old size and time'
ok "migrate again" accept_prompts migrate
ok "unrelated files stay unchanged" is 'return at(S .. "\\archive\\2019.eml")' newest
ok "only the changed file with its old size and time is replaced" is "$ASIDE" "7.eml mail 7"
fresh
change 'lab.fill(lab.server01, { [S .. "\\.baton-share"] = "f00d root on monitor2, 2026-12-22 15:00" })'
ok "a share that another migration uses is refused" ends 1 migrate --yes
ok "the error names the other migration" printed 'root on monitor2 is migrating data to \\NAS01\SmarterMail, since 2026-12-22 15:00'
ok "nothing was done to the servers" is_as "$work/before.hosts" hosts

# ---- A file changes while it is copied -----------------------------------------------------------------

fresh
ok "migrate runs up to the downtime prompt, before a file is written twice in one clock tick" to_downtime
change 'lab.fill(lab.server01, { [user "flags"] = "seen 0" })
    lab.server01.services.MailService.last_words = function()
        was_copied = at(S .. "\\Domains\\a.test\\Users\\flags")
        lab.alter(lab.server01, user "flags", "seen 1")
    end'
ok "migrate continues" ends 1 migrate --yes
ok "the file was copied between the two writes" is 'return was_copied' "seen 0"
ok "the share has the file's latest content" is 'return at(S .. "\\Domains\\a.test\\Users\\flags")' "seen 1"

fresh
ok "migrate runs up to the downtime prompt, before mail arrives after the last copy" to_downtime
change 'lab.server01.faults.robocopy = 0.5'
begin migrate --yes
ok "the last copy of the mail has been made" await grep -q "^done  *[0-9/]* copy the rest of the mail" "$work/last.begun"
change 'lab.fill(lab.server01, { [user "by-hand.eml"] = "new" })'
ok "migrate fails if mail arrives on the old disk after the last copy" begun_ends 1
ok "the error advises another run" printed "run the command again to copy it once more"
ok "server01 serves from the old disk" serves server01
change 'lab.server01.faults = {}'
ok "the next run continues" ends 1 migrate --yes
ok "the share has the late mail, too" promise is "$SAME_MAIL" 54

# ---- Undo after weeks ---------------------------------------------------------------------------------------

fresh
ok "migrate" accept_prompts migrate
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
ok "the undo counts the files copied back" printed "copied back: 77 files"
ok "the old disk has the new mail, domain and settings, but not the sent mail" is 'return weeks()' true
ok "server01 serves from the old disk" serves server01
ok "the old disk's previous files are kept in .baton-replaced" is \
    'for path, text in pairs(lab.server01.files) do if path:find "baton%-replaced.*spool\\1%.eml$" then return text end end' waits
ok "nothing is left open, and the service never ran on both hosts" clean_hosts
ok "migrate again" accept_prompts migrate
ok "the old disk still has all changes" is 'return weeks()' true
ok "the share has all mail" promise is "$SAME_MAIL" 77
ok "each version of domainlist.xml has a backup" is 'return at(S .. "\\Service\\domainlist.xml.before-baton") == domainlist(M)
    and at(S .. "\\Service\\domainlist.xml.before-baton-2"):find("new.test", 1, true) ~= nil' true

# ---- IsEnabled is reset manually -----------------------------------------------------------------------

fresh
ok "migrate" accept_prompts migrate
change 'lab.fill(lab.server01, { [S .. "\\Domains\\a.test\\Users\\7.eml"] = "mail 7, read", [user "new.eml"] = "on C:",
    [P .. "\\failoverConfig.xml"] = at(P .. "\\failoverConfig.xml"):gsub(">True<", ">False<") })'
ok "migrate fails after IsEnabled was set to False" ends 1 migrate --yes
ok "the error says that both places may have new mail" printed 'no longer points to \\NAS01\SmarterMail\Service, which was in use since'
ok "old mail does not overwrite new mail" is 'return at(S .. "\\Domains\\a.test\\Users\\7.eml")' "mail 7, read"
ok "the undo succeeds" ends 0 migrate --undo --yes
ok "the old disk has the new mail of both places" is 'return at(user "7.eml") .. ", " .. at(user "new.eml")' "mail 7, read, on C:"

# ---- Unusual disks and names ---------------------------------------------------------------------------

fresh
change 'deep = "\\Domains\\a.test\\" .. ("Ärger & Söhne [1]"):rep(12) .. "\\" .. ("$(exit) `n '"'"' %TEMP%"):rep(9)
    lab.fill(lab.server01, { [M .. deep .. "\\Count"] = "deep", [M .. "\\Keys"] = "k", [M .. "\\Values\\count"] = "v" })'
ok "paths of more than 260 characters: migrate runs up to the downtime prompt" to_downtime
change 'lab.fill(lab.server01, { [M .. deep .. "\\Count"] = "deeper", [M .. "\\Keys"] = "kk" })'
ok "migrate runs up to the licence prompt" ends 1 migrate --yes
ok "the share has all mail" promise is "$SAME_MAIL" 56
ok "replaced files are kept in .baton-replaced" is "$ASIDE" "count deep, keys k"
ok "--clean succeeds" ends 0 migrate --clean --yes
ok "--clean removes the replaced files" is "$ASIDE" ""

fresh
change 'share.ticks_kept = 20000000'
ok "a share with 2 s timestamps: migrate runs up to the downtime prompt" to_downtime
ok "migrate runs up to the licence prompt" ends 1 migrate --yes
ok "the share has all mail" promise is "$SAME_MAIL" 53
ok "and nothing was copied twice" is "$ASIDE" ""
change 'share.ticks_kept = nil'

# ---- An interrupted copy -------------------------------------------------------------------------------

for signal in INT KILL; do
    fresh
    change 'lab.server01.faults.robocopy = 0.05'
    begin migrate --yes
    ok "$signal: a copy is under way" await copies
    ok "$signal: the copy holds the lock file" is 'return lab.is_held(lab.server01, S .. "\\.baton-files-now")' true
    kill -$signal $begun
    wait $begun 2>/dev/null
    # Delete some already copied mail from the source before the next copy.
    change 'copied = {} for path in pairs(share.files) do
            if #copied < 3 then copied[#copied + 1] = path:match "(\\users\\%d+%.eml)$" end end
        for _, path in ipairs(copied) do remove(lab.server01, M .. "\\Domains\\a.test" .. path) end'
    ok "$signal: some mail was copied" is 'return #copied > 0' true
    change 'lab.server01.faults = {}'
    ok "$signal: migrate resumes when the first copy has ended" to_downtime
    ok "$signal: mail that was deleted does not come back" promise is "$SAME_MAIL" "$(lua 'return 53 - #copied')"
done

fresh
change 'lab.fill(lab.server01, { [S .. "\\.baton-files-now"] = "" }) lab.hold(lab.server01, S .. "\\.baton-files-now")'
begin migrate --yes
ok "a copy begins while an earlier copy still holds the lock" await is 'return at(S .. "\\.baton-pair") ~= nil' true
sleep 0.5
ok "the new copy waits for the lock" not copies
change 'lab.let_go(lab.server01)'
ok "the new copy continues after the lock is released" begun_ends 1
ok "the share has all mail" promise is "$SAME_MAIL" 53

# ---- Interrupted while the service stops ---------------------------------------------------------------

for signal in INT KILL; do
    fresh
    ok "$signal: migrate runs up to the downtime prompt" to_downtime
    change 'lab.server01.faults["stop-service"] = 3'
    begin migrate --yes
    ok "$signal: the service is being stopped" await is 'return lab.server01.services.MailService.status' StopPending
    kill -$signal $begun
    wait $begun 2>/dev/null
    ok "$signal: the undo succeeds" ends 0 migrate --undo --yes
    ok "$signal: the service runs" serves server01
    sleep 3
    ok "$signal: and goes on running" serves server01
    ok "$signal: its files are as they were" is_as "$work/before.hosts" hosts
done

finish
