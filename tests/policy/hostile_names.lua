-- Answers every readiness check of the shipped policies with hostile names, and reads the advice. The answers are built
-- from the words of each request's own script, so a new check is covered without a line here.

package.path = (arg[0]:match("^(.*)/[^/]*$") or ".") .. "/?.lua;" .. package.path
local minihost = require "minihost"
local equal, test = minihost.equal, minihost.test

local ROUNDS = 40

-- "EVIL" follows a character that is not plain. No advice may have the two together.
local HOSTILE = { "/var/lib/a$(EVIL)/b/c", '/var/lib/a"/><EVIL/b', "a;EVIL", "a'EVIL", "/srv/a,EVIL/b/c", "a\27EVIL",
    "a`EVIL`.service", "C:\\a\u{2019}EVIL", "-EVIL", "1|EVIL", "*:80:a&EVIL", "a&&EVIL" }
local ORDINARY = { "0", "1", "2", "25", "80", "tcp", "10.9.0.7", "/var/lib/a/b", "nginx.service", "Auto", "Started" }

local function choose(list)
    return list[math.random(#list)]
end

local keywords_by_script = {}

-- Returns the words with which the script may begin a line.
local function list_keywords(script)
    if not keywords_by_script[script] then
        local words = { "" }
        for word in script:gmatch "['\"]([%a_-]+)[ \\'\"]" do
            table.insert(words, word)
        end
        keywords_by_script[script] = words
    end
    return keywords_by_script[script]
end

local function invent_output(script)
    local keywords, name, lines = list_keywords(script), choose(HOSTILE), {}
    for i = 1, choose { 1, 2, 10, 200 } do
        local fields = { choose { choose(keywords), choose(keywords), name, choose(ORDINARY) } }
        for _ = 1, math.random(0, 3) do
            table.insert(fields, choose { name, name, choose(keywords), choose(ORDINARY) })
        end
        lines[i] = table.concat(fields, choose { " ", " ", "\t", " = " })
    end
    return table.concat(lines, "\n") .. "\n"
end

local function answer(request)
    local command = request.command or {}
    local out = invent_output(table.concat(command, " "))
    return { code = choose { 0, 0, 0, 0, 1, 3, 4 }, out = out, err = choose(HOSTILE), detail = choose(HOSTILE) }
end

local function make_element(tag, attributes)
    return { tag = tag, attributes = attributes, settings = {}, where = "baton.xml:3" }
end

local SITES = {
    { policy = "default.lua", share = "/srv/data", same_files = "/etc/nginx",
        resources = { make_element("unit", { name = "nginx.service", port = "80" }),
            make_element("unit", { name = "postgresql.service" }) } },
    { policy = "postfix-floating-ip.lua", share = "/srv/mail" },
    { policy = "smartermail-linux.lua", share = "/srv/mail" },
    { policy = "smartermail-nlb.lua", share = "\\\\files\\mail", transport = "winrm", same_files = "C:\\a.ini" },
    { policy = "default.lua", transport = "winrm", resources = { make_element("service", { name = "MailService" }) } },
}

local function load_checks(site)
    local host = minihost.new { answer = answer, param = { same_files = site.same_files },
        group = { floating = "10.9.0.100/24", interface = "wan", share = site.share, resources = site.resources } }
    host.node("server01", { transport = site.transport, index = 1, owns_group = true, running = true })
    host.node("server02", { transport = site.transport, index = 2, address = "10.9.0.2" })
    local spec, list = host.load("policies/" .. site.policy)
    local tools = { list = list, clock = function() return false, "" end, run_probe = function() return false, "" end }
    local checks = host.require("preflight").make_checks(spec, tools)
    for _, item in pairs(spec.checks or {}) do
        table.insert(checks, item)
    end
    return host, checks
end

local function is_hostile(text)
    return text:find "[^%w/._:\\@+-]%-?EVIL" ~= nil
end

for _, site in ipairs(SITES) do
    test(site.policy .. ": all advice is a template, and no hostile name enters it", function()
        math.randomseed(1)
        local host, checks = load_checks(site)
        local failures, advised = {}, 0
        for _, item in ipairs(checks) do
            local has_advice = false
            for _ = 1, ROUNDS do
                host.time, host.requests = host.time + 3600, {}
                local has_run, _, _, advice = pcall(item.run, host.group.nodes[2])
                if has_run and advice then
                    local text = host.require("advice_text").format(advice)
                    has_advice = true
                    if type(advice) == "string" or is_hostile(text) then
                        table.insert(failures, item.name .. ": " .. text:sub(1, 200))
                        break
                    end
                end
            end
            advised = advised + (has_advice and 1 or 0)
        end
        equal(failures, {})
        equal(advised >= 5, true, "the answers lead to advice")
    end)
end

minihost.finish()
