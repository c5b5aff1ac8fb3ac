-- Tests the comparisons of files, and that their findings have no secret. The scripts run on this machine, where one
-- path leads to the directory of the node that is asked. $FILES sets the size of the large service.
local minihost = require "minihost"
local equal, contains, test = minihost.equal, minihost.contains, minihost.test

local shell = minihost.open_shell(nil, true)
local path = shell.path .. "/data"

-- Returns two nodes with the files that the shell command makes in each one's directory. $n is "one" or "two". The
-- site's `answer` may replace a result, and `said` has all that the nodes have printed.
local function make_site(command)
    local made = shell.run(("rm -rf one two; for n in one two; do (mkdir $n; cd $n; %s) || exit; done"):format(command))
    equal(made.code, 0, made.err)
    local site = { said = "", reads = {} }
    local host = minihost.new { group = { share = path .. "/share" }, answer = function(request)
        if request.command[3]:find "uname %-n.*ip %-o address" then
            return { out = "host-" .. request.node.sees }
        end
        assert(os.rename(shell.path .. "/" .. request.node.sees, path))
        local result = shell.answer(request)
        assert(os.rename(path, shell.path .. "/" .. request.node.sees))
        site.said = site.said .. result.out .. result.err
        return site.answer and site.answer(result) or result
    end }
    host.require("harmless_paths").WRITES = "/cache/" -- The real ones include /tmp.
    host.node("server01", { state = "Active", owns_group = true, sees = "one" })
    site.host, site.standby = host, host.node("server02", { sees = "two" })
    site.list = { get_start_record = function() return { observations = { seen = site } } end }
    function site.make_check(reads, named, accepted)
        local function expand(text) return host.require("tables").list_matches(text:gsub("@", path), "%S+") end
        site.reads = expand(reads)
        host.require("setting_values").values.accepted = accepted and accepted:gsub("@", path)
        local check = host.require("same_files").make_check(site.list, expand(named or ""), "/own$")
        return function()
            local passed, detail, advice = check.run(site.standby)
            local function shorten(text) return (text:gsub(path:gsub("%p", "%%%0"), "@")) end
            return passed, shorten(detail), advice and shorten(minihost.format_advice(advice))
        end
    end
    function site.check(...) return site.make_check(...)() end
    return site
end

local function lacks(text, word)
    equal(text:find(word, 1, true), nil, text)
end

test("same-files compares what a drill has seen, except what is accepted or harmless", function()
    local site = make_site [[mkdir d; echo "s3cret = $n" | tee conf d/own d/a.bak >d/key; touch -d 2020-1-1 conf
        echo $n | tee d/key.old d/.key.swo 'd/#key#' d/a.conf.2020-01-01 >d/core.12]]
    equal({ site.check "" }, { true, "no drill has seen a file to compare" })
    local passed, detail, advice = site.check("@/conf @/d @/gone", "", "@/d/key")
    equal({ passed, detail }, { false, "@/conf: the content differs from server01 (line 1 differs)" })
    contains(advice, "run: baton accept mail @/conf")
    lacks(site.said, "s3cret")
    equal(site.check("@/conf @/d", "", "@/conf,@/d/key"), true)
    contains(select(2, site.check("", "@/d/", "@/d/key")), "@/d/own: the content differs")
    contains(select(2, site.check("", "@/gone", "@")), "neither server has the file @/gone")
    shell.run "cp one/conf two/conf && chmod 640 one/conf && chmod 600 two/conf"
    contains(select(3, site.check "@/conf"), "@/conf the same owner, group and mode")
    contains(select(2, site.check("@/", "", "@/d")), "@/conf: the restricted access differs")
end)

test("a directory stands for its own files, or for all below it, but not for the share or a disk", function()
    local site = make_site [[mkdir -p d/e share disk cache; echo a >d/a; echo $n | tee cache/a share/a disk/a >d/e/b
        ln -s disk/a link]]
    site.list[1] = { directory = path .. "/disk" }
    equal(site.check "@/d/", true)
    contains(select(2, site.check "@/d/**"), "@/d/e/b: the content differs")
    equal(site.check("@/** @/link", "", "@/d/e"), true)
    shell.run "rm -r two/d"
    equal({ site.check "@/d/** @/d/a" }, { false, "@/d is only on server01", select(3, site.check "@/d/") })
end)

test("a server's own name, and a file's strange name, make no difference", function()
    local site = make_site [[for name in "$(printf 'a\nb')" "$(printf 'c\r\td')" 'e\n' host-$n; do
        echo "name host-$n" >"$name"; cp "$name" "$name.key"; chmod 600 "$name.key"; done]]
    equal(site.check "@/", true)
    shell.run [[echo more >>"two/$(printf 'a\nb')"]]
    local _, detail, advice = site.check "@/"
    contains(detail, "@/a?b: the content differs")
    contains(advice, "edit /FULL/PATH by hand")
    lacks(advice, "host-")
end)

test("below a directory that others can't enter or list, no name is shown", function()
    for _, mode in ipairs { "700", "711" } do
        local site = make_site [[mkdir -p d/s3cret; echo $n >d/s3cret/key; touch d/s3cret-$n; ln -s d/s3cret/key link]]
        shell.run(("chmod %s two/d"):format(mode))
        local passed, detail, advice = site.check "@/**"
        equal(passed, false)
        contains(detail, "a file in @/d is only on server01")
        contains(detail, "a file in @/d: the content differs")
        lacks(detail .. advice .. select(2, site.check "@/link"), "s3cret")
    end
end)

test("root reads its own file in another user's directory, but follows no link there", function()
    local site = make_site [[install -d -o 999 app; install -d -m 700 app/keys admin
        echo host-$n | install -m 600 /dev/stdin app/keys/key; install -m 600 /dev/null app/conf
        install -m 600 -o 999 /dev/null app/mine; echo $n | install -m 600 /dev/stdin admin/s3cret-$n
        echo $n | install -m 600 /dev/stdin admin/key]]
    equal(site.check "@/app/**", true)
    shell.run "echo more >>two/app/conf"
    contains(select(2, site.check "@/app/**"), "@/app/conf: the content differs")
    shell.run "for n in one two; do ln -sf ../admin/key $n/app/conf; ln -s ../admin $n/app/dir; done"
    for _, reads in ipairs { "@/app/**", "@/app/conf", "@/app/dir/key", "@/app/dir/" } do
        local passed, detail = site.check(reads)
        equal(passed, nil, reads)
        contains(detail, "on server02, Baton can't read")
        lacks(detail, "s3cret")
    end
    shell.run "cp one/admin/key two/admin/key"
    equal(site.check "@/app/conf", nil)
    equal(site.check "@/app/conf @/admin/key", true)
    shell.run "echo more >>two/app/mine"
    equal(site.check "@/app/**", false)
end)

test("an incomplete answer is no result", function()
    local site = make_site "echo a >conf"
    for _, answer in ipairs { { unknown = true, code = -1 }, { code = 124, terminated = true }, { out = "" } } do
        site.answer = function() return answer end
        equal(site.check "@/conf", nil)
    end
    site.answer = function(result) return { out = result.out, truncated = true } end
    equal(site.check "@/conf", nil)
    site.answer = nil
    shell.run [[mkdir bin; printf '#!/bin/sh\necho "find: s3cret: Input/output error" >&2; exit 1\n' >bin/find
        chmod +x bin/find]]
    local answer = shell.answer
    function shell.answer(request)
        return answer { input = request.input,
            command = { "env", "PATH=" .. shell.path .. "/bin:/usr/bin:/bin", table.unpack(request.command) } }
    end
    local passed, detail = site.check "@/conf"
    shell.answer = answer
    equal({ passed, detail }, { nil, "on server02, Baton can't read all files: Input/output error" })
end)

test("a huge file is compared by its size", function()
    local site = make_site "echo $n >huge; truncate -s 100G huge"
    equal(site.check "@/huge", true)
    shell.run "truncate -s 101G two/huge"
    equal(site.check "@/huge", false)
end)

test("a large service is compared whole, and is read again only after a change", function()
    local count = tonumber(os.getenv "FILES" or 3000)
    local site = make_site(([[seq 0 %d | xargs mkdir; seq %d | awk '{ name = int($1 / 10) "/" $1 ".js"
        print $1 >name; close(name) }']]):format(count // 10, count))
    local check = site.make_check "@/**"
    equal(check(), true)
    site.said = ""
    equal(check(), true)
    lacks(site.said, "bucket")
    shell.run "touch -r two/77/777.js time; echo 778 >two/77/777.js; touch -r time two/77/777.js"
    contains(select(2, check()), "@/77/777.js: the content differs from server01")
    for i = 1, count do
        site.reads[i] = ("%s/%d/%d.js"):format(path, i // 10, i)
    end
    contains(select(2, check()), "@/77/777.js: the content differs from server01")
end)

if shell.run("PATH=$PATH:/usr/sbin; command -v postconf && dovecot --version | grep '^2\\.3'").code == 0 then
    test("the mail checks name settings and lines, but no word of a file", function()
        local site = make_site(([[PATH=$PATH:/usr/sbin; install -d -m 700 private; install -d -o 999 app
            touch master.cf
            echo "s3cret-$n@a.test s3cret/" | tee boxes >private/hidden; echo "s3cret-$n.test" >domains
            echo "s3cret-$n:x::::/s3cret" | install -m 600 /dev/stdin app/users; postmap boxes private/hidden
            printf '%s\n' myhostname=a.test "relayhost=s3cret-$n" mydestination=@/domains virtual_mailbox_base=@/app \
                virtual_mailbox_maps=hash:@/boxes smtp_sasl_password_maps=hash:@/private/hidden >main.cf
            touch -d yesterday main.cf
            printf '%s\n' ssl=no "login_greeting = s3cret-$n" 'passdb {' driver=passwd-file args=@/app/users '}' \
                "local_name s3cret-$n {" 'login_greeting = a' '}' >dovecot.conf]]):gsub("=(%l*:?)@", "=%1" .. path))
        local options = { postfix_config = path, dovecot_config = path .. "/dovecot.conf" }
        local function run(name)
            local checks = site.host.require("mail_checks").make(options)
            return site.host.require("tables").find(checks, function(c) return c.name == name end).run(site.standby)
        end
        local postfix, dovecot = select(2, run "same-postfix"), select(2, run "same-dovecot")
        contains(postfix, "/boxes differs from server01: line 1 differs")
        contains(postfix, ("a file in %s/private differs"):format(path))
        contains(postfix, "main.cf: mydestination differs")
        contains(dovecot, "/app/users differs from server01")
        contains(dovecot, "login_greeting differs")
        contains(select(2, run "mailboxes"), ("keeps mail in %s/app, which"):format(path))
        equal(run "same-users", true)
        lacks(postfix .. dovecot, "hidden")
        lacks(site.said, "s3cret")
        shell.run(([[PATH=$PATH:/usr/sbin; cd two; mkdir share
            { seq -f '%%g@a.test a/' 300; echo z@a.test ../app/; } >many
            postconf -c . -e virtual_mailbox_base=%s/share virtual_mailbox_maps=inline:{$(tr ' \n' =, <many)}
            touch -d yesterday main.cf; echo ssl_protocols=TLSv1 >>dovecot.conf]]):format(path))
        contains(select(2, run "mailboxes"), ("keeps mail in %s/app, which"):format(path))
        shell.run "for n in one two; do ln -sf ../private/hidden $n/app/users; done"
        equal({ run "same-dovecot" }, { nil, ("on server02, Baton can't read %s/app/users"):format(path) })
    end)
end

shell.close()
minihost.finish()
