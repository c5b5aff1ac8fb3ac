-- The hosts of the lab and what runs on them. `lab.run` is called in a coroutine for each
-- command; tests change the hosts through the control.

local lab = { hosts = {}, log = {}, shares = {}, logins = {}, refusals = {} }

local cmdlets = require "cmdlets"
local powershell = require "powershell"
local processes = require "processes"
local robocopy = require "robocopy"
local services = require "services"
local volume = require "volume"

function lab.slurp(path)
    local file = assert(io.open(path, "rb"))
    local text = file:read("a")
    file:close()
    return text
end

-- The share of the source document, seen by all hosts.
lab.shares["\\\\NAS01\\SmarterMail"] = { files = {}, reachable = true, writable = true, user = "NAS01\\mail",
    password = "sh'are $ü" }

-- Those that icacls.exe can find, in small letters.
lab.accounts = { ["example\\smartermail"] = true, ["nt authority\\network service"] = true }

function lab.add_host(name)
    local other = next(lab.hosts)
    local priority = other and 2 or 1
    local host = {
        name = name, faults = {}, files = {}, directories = {}, clock = 0, processes = {}, registry = {},
        nlb = { state = priority == 1 and "Started" or "Stopped", initial = "Stopped", priority = priority,
            interface = "WAN", mode = "MULTICAST", address = "127.0.0.100", rule = "Single",
            name = other and name .. ".example.org" or name }, -- one as it was typed, one as it was found
        pools = { SmarterMail = priority == 1 and "Started" or "Stopped" },
        services = { MailService = { status = priority == 1 and "Running" or "Stopped", start = "Manual",
            display = "SmarterMail" } },
        ports = {}, addresses = {}, started = 0, scripts = 0, -- PowerShells, and scripts in those
    }
    host.lab = lab
    lab.hosts[name] = host
    lab[name] = host
end

-- Does the host do wrong in this way? A fault is a value, or { value, times = n, after = so many times }.
function lab.misbehaves(name, fault)
    local faults = lab.hosts[name].faults
    local value = faults[fault]
    if type(value) == "table" then
        if (value.after or 0) > 0 then
            value.after = value.after - 1
            return nil
        elseif value.times <= 0 then
            faults[fault] = nil
            return nil
        end
        value.times = value.times - 1
        return value[1]
    end
    return value
end

function lab.misbehave_in_time(host)
    local slow = lab.misbehaves(host.name, "slow")
    if slow then
        lab_sleep(slow)
    end
    if lab.misbehaves(host.name, "hung") then
        lab_sleep()
    end
end

function lab.logged_in(name, how)
    lab.logins[#lab.logins + 1] = name .. " " .. how
end

-- A password was wrong, or a message came in clear.
function lab.refused(name, how)
    lab.refusals[#lab.refusals + 1] = name .. " " .. how
end

lab.stopped = processes.stopped
lab.crash = services.crash

-- As Defender, or somebody at the console, may.
function lab.kill_powershells(host)
    for _, process in pairs(host.processes) do
        process.Kill()
    end
end

-- All that ran there is gone; services and the NLB node stay as they are.
function lab.restart(host)
    lab_lose(host.name)
    host.registry, host.reboots = {}, (host.reboots or 0) + 1
end

-- The properties that scripts have read of cmdlets' objects, "class: property" a line.
function lab.properties()
    local list = {}
    for name in pairs(powershell.read) do
        list[#list + 1] = name
    end
    table.sort(list)
    return table.concat(list, "\n")
end

function lab.take_away(property)
    powershell.lacks = property
end

function lab.counts(name)
    local counts = lab_counts(name)
    return counts.shells .. " shells, " .. counts.commands .. " commands"
end

-- The host that clients reach; "" where there is none.
function lab.serving()
    for name, host in pairs(lab.hosts) do
        services.settle(host)
        if host.nlb.state == "Started" and host.services.MailService.status == "Running" and not host.faults.down then
            return name
        end
    end
    return ""
end

-- Base64 and UTF-16LE, as -EncodedCommand comes.
function lab.unbase64(text)
    return assert(lab_unbase64(text), "no base64")
end

lab.base64 = lab_base64

local function from_utf16le(bytes)
    local out, high = {}, nil
    for i = 1, #bytes - 1, 2 do
        local unit = ("<I2"):unpack(bytes, i)
        if unit >= 0xD800 and unit < 0xDC00 then
            high = unit
        elseif unit >= 0xDC00 and unit < 0xE000 and high then
            out[#out + 1] = utf8.char(0x10000 + ((high & 0x3FF) << 10 | unit & 0x3FF))
        else
            out[#out + 1] = utf8.char(unit)
        end
    end
    return table.concat(out)
end

-- The words of a line, as CommandLineToArgvW takes it apart.
local function words_of(line)
    local words, word, quoted, i, any = {}, {}, false, 1, false
    while i <= #line do
        local slashes = line:match("^\\+", i)
        local c = line:sub(i, i)
        if slashes and line:sub(i + #slashes, i + #slashes) == '"' then
            word[#word + 1] = ("\\"):rep(#slashes // 2)
            i = i + #slashes
            if #slashes % 2 == 1 then
                word[#word + 1] = '"'
            else
                quoted = not quoted
            end
            any = true
        elseif slashes then
            word[#word + 1] = slashes
            i = i + #slashes - 1
            any = true
        elseif c == '"' then
            quoted, any = not quoted, true
        elseif c:find("%s") and not quoted then
            if any then
                words[#words + 1] = table.concat(word)
            end
            word, any = {}, false
        else
            word[#word + 1], any = c, true
        end
        i = i + 1
    end
    if any then
        words[#words + 1] = table.concat(word)
    end
    return words
end

-- The share that a path is on; nil: it is on the host's own disk.
function lab.share_of(path)
    return volume.share_of(lab, path)
end

-- A file of the host, for tests: also what no script may read.
function lab.file(host, path)
    local tree, key = volume.place(host, path)
    return tree and tree.files[key]
end

-- Put files on a host's disk or a share: { ["C:\\x\\y.xml"] = text }. Folders are made.
function lab.fill(host, texts)
    for path, text in pairs(texts) do
        assert(volume.make(host, volume.parent(path)))
        assert(volume.write(host, path, text))
    end
end

-- Write a file again in the moment in which it was written last: same size, same time, another text.
function lab.alter(host, path, text)
    local tree, key = volume.place(host, path)
    assert(#tree.files[key] == #text, "the same size")
    tree.files[key], tree.times[key].text = text, text
end

-- A disk is gone from a folder, which is there or not; lab.plug(host) brings it back.
function lab.unplug(host, folder, folder_stays)
    local key = volume.normal(folder):lower()
    host.unplugged = { files = {}, directories = {} }
    for field, kept in pairs(host.unplugged) do
        for path, value in pairs(host[field]) do
            if path:sub(1, #key + 1) == key .. "\\" or path == key and not folder_stays then
                kept[path] = value
            end
        end
        for path in pairs(kept) do
            host[field][path] = nil
        end
    end
end

function lab.plug(host)
    for field, kept in pairs(host.unplugged) do
        for path, value in pairs(kept) do
            host[field][path] = value
        end
    end
end

-- ---- Programs ------------------------------------------------------------------------------

local called = { ["robocopy.exe"] = robocopy.run, ["taskkill.exe"] = services.taskkill }

-- icacls FOLDER /grant ACCOUNT:(OI)(CI)M
called["icacls.exe"] = function(host, words, say)
    local account, rights = words[4]:match "^(.*):(%b()%b()M)$"
    assert(words[3]:lower() == "/grant" and rights == "(OI)(CI)M", "icacls.exe knows /grant NAME:(OI)(CI)M here")
    local tree, key = volume.place(host, words[2])
    if not volume.is_folder(host, words[2]) then
        say(words[2] .. ": The system cannot find the file specified.\r\n")
        return 2
    elseif not lab.accounts[account:lower()] then
        lab_write("err", account .. ": No mapping between account names and security IDs was done.\r\n")
        return 1332
    end
    tree.acl[key] = tree.acl[key] or {}
    table.insert(tree.acl[key], { account, "Modify, Synchronize" })
    say("processed file: " .. words[2] .. "\r\n")
    return 0
end

-- Keep a file open, so that no other can open it; lab.let_go(host) ends that.
function lab.hold(host, path)
    local held = { key = volume.normal(path):lower(), access = "write", share = "none" }
    host.held = host.held or {}
    host.held[#host.held + 1] = held
    host.open = host.open or setmetatable({}, { __mode = "k" })
    host.open[held] = held
end

function lab.let_go(host)
    for _, held in ipairs(host.held or {}) do
        host.open[held] = nil
    end
    host.held = nil
end

-- May nobody else write it now?
function lab.is_held(host, path)
    return not volume.is_free(host, path, "write")
end

local programs = {}

programs["hostname"] = function(host)
    lab_write("out", host.name .. "\r\n")
    return 0
end

programs["cmd"] = function(host, words, how)
    assert(words[2]:lower() == "/c", "cmd.exe /c is all that is known here")
    return programs[words[3]:lower()](host, { table.unpack(words, 3) }, how)
end

programs["echo"] = function(_, words)
    lab_write("out", table.concat(words, " ", 2) .. "\r\n")
    return 0
end

programs["args"] = function(_, words) -- one a line, as the program sees them
    for i = 2, #words do
        lab_write("out", words[i] .. "\n")
    end
    return 0
end

programs["fail"] = function(_, words)
    lab_write("err", "it went wrong\r\n")
    return tonumber(words[2]) or 1
end

programs["cat"] = function(_, _, how)
    lab_write("out", how.read())
    return 0
end

programs["flood"] = function(_, words)
    for _ = 1, tonumber(words[2]) do
        lab_write("out", ("x"):rep(1023) .. "\n")
    end
    return 0
end

programs["sleep"] = function(_, words)
    lab_sleep(tonumber(words[2]))
    return 0
end

programs["drip"] = function(_, words) -- a line each so many seconds
    for i = 1, tonumber(words[2]) do
        lab_write("out", "drop " .. i .. "\n")
        lab_sleep(tonumber(words[3]))
    end
    return 0
end

programs["powershell"] = function(host, words, how)
    local script
    for i = 2, #words do
        if words[i]:lower() == "-encodedcommand" then
            script, how.encoded = from_utf16le(lab.unbase64(words[i + 1])), true
        end
    end
    assert(script or table.concat(words, " ", #words - 1) == "-Command -", "powershell.exe wants a command here")
    host.started = host.started + 1
    if lab.misbehaves(host.name, "defender") then
        lab_write("err", "Access is denied.\r\n")
        return 5
    end
    lab_sleep(lab.misbehaves(host.name, "starts_slowly") or 0)
    how.cmdlets = cmdlets
    return powershell.run(host, script, how)
end

-- A program that a script calls by its name with ".exe". `say` gets what it prints.
function lab.run_program(host, line, say)
    local words = words_of(line)
    local run = called[words[1]:lower()]
    if not run then
        powershell.throw(("The term '%s' is not recognized as the name of a cmdlet."):format(words[1]))
    end
    lab.log[#lab.log + 1] = host.name .. ": powershell calls " .. line
    return run(host, words, say)
end

function lab.run_file(file)
    lab.add_host "server01"
    return powershell.run(lab.server01, lab.slurp(file), { cmdlets = cmdlets })
end

-- A line as cmd.exe gets it; `read` is its standard input.
function lab.run_line(host, line, read, login)
    local words = words_of(line)
    lab.log[#lab.log + 1] = host.name .. ": " .. (words[1]:lower():find("^powershell") and "powershell" or line)
    local program = programs[words[1]:lower():gsub("%.exe$", "")]
    if not program then
        lab_write("err", ("'%s' is not recognized as an internal or external command,\r\n"):format(words[1])
            .. "operable program or batch file.\r\n")
        return 1
    end
    return program(host, words, { read = read, login = login })
end

function lab.run(name, line, login)
    return lab.run_line(lab.hosts[name], line, lab_read, login)
end

return lab
