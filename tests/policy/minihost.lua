-- A stub of the policy host, for tests of lua/ that need no C. It loads modules and policies in an environment of
-- stubs, answers requests through a callback, and builds nodes from plain tables. Constructors return their argument:
-- probe.tcp{…} returns the table with `kind` added, and action{…} the table itself.

local minihost = {}

local root = (arg[0]:match("^(.*)/tests/policy/[^/]*$")) or "."
minihost.root = root

--- Returns the path of a module's file, relative to the root of the tree.
function minihost.find(name)
    local directories = "policy;resources;fences;loader;runtime;record;safeguards;readiness;util;os;mail;smartermail;"
        .. "migrate"
    local path = directories:gsub("%l+", "@/%0/?.lua")
    return assert(package.searchpath(name, (path:gsub("@", { ["@"] = root .. "/lua" })))):sub(#root + 2)
end

local function slurp(path)
    local file = assert(io.open(path))
    local text = file:read("a")
    file:close()
    return text
end
minihost.slurp = slurp

local good = { ok = true, failed = false, unknown = false, resting = false, status = "ok", last = "ok", run = 5,
    detail = "fine", since_for = 100, seen_for = 1, value = 0, latency = 0.01 }

-- Returns a probe view with the status "ok", "failed", "unknown" or "resting". `fields` override the defaults.
function minihost.observed(status, fields)
    local view = {}
    for key, value in pairs(good) do
        view[key] = value
    end
    view.status = status
    view.ok = status == "ok" or status == "resting"
    view.failed = status == "failed"
    view.unknown = status == "unknown"
    view.resting = status == "resting"
    view.last = status
    view.reply = status == "failed" and "failed" or "ok"
    for key, value in pairs(fields or {}) do
        view[key] = value
    end
    return view
end

local DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"

function minihost.to_base64(bytes)
    local text = (bytes:gsub("..?.?", function(three)
        local a, b, c = three:byte(1, 3)
        local n, out = a << 16 | (b or 0) << 8 | (c or 0), ""
        for digit = 3, 3 - #three, -1 do
            local at = (n >> (digit * 6) & 63) + 1
            out = out .. DIGITS:sub(at, at)
        end
        return out .. ("="):rep(3 - #three)
    end))
    return text
end

local function from_base64(text)
    return (text:gsub("=", ""):gsub("...?.?", function(four)
        local n = 0
        for i = 1, #four do
            n = n | DIGITS:find(four:sub(i, i), 1, true) - 1 << (4 - i) * 6
        end
        return string.pack(">I3", n):sub(1, #four - 1)
    end))
end

-- Creates a host. `options` may have param, group (fields), answer(request) → fields of a result, logs (a list)
-- and script_file.
function minihost.new(options)
    local host = { requests = {}, time = 1000, wall = 0 }
    local answer = options.answer or function() return {} end

    local function run_request(kind, request)
        request.kind = kind
        host.requests[#host.requests + 1] = request
        local result = { ok = true, failed = false, unknown = false, code = 0, latency = 0, detail = "exit 0",
            out = "", err = "", truncated = false }
        local given = answer(request) or {}
        for key, value in pairs(given) do
            result[key] = value
        end
        if result.code ~= 0 and not result.unknown and not given.ok then
            result.ok, result.failed = false, true
        elseif result.unknown then
            result.ok = false
        end
        return result
    end

    local function make_constructor(kind)
        return function(spec)
            spec = spec or {}
            spec.kind = kind
            return spec
        end
    end

    local env = {
        assert = assert, error = error, getmetatable = getmetatable, ipairs = ipairs, next = next, pcall = pcall,
        rawequal = rawequal, rawlen = rawlen, select = select, setmetatable = setmetatable, tonumber = tonumber,
        tostring = tostring, type = type, math = math, string = string, table = table, utf8 = utf8,
        pairs = function(t)
            local keys, i = {}, 0
            for key in pairs(t) do
                keys[#keys + 1] = key
            end
            table.sort(keys, function(a, b) return tostring(a) < tostring(b) end)
            return function()
                i = i + 1
                return keys[i], t[keys[i]]
            end
        end,
        param = options.param or {},
        local_time = function() return { utc_offset = 0 } end,
        parse_json = function(text, null)
            local value, _, why = require("dkjson").decode(text)
            return text == "null" and null or value, why and "invalid JSON: " .. why
        end,
        action = function(spec) return spec end,
        check = function(spec) return spec end,
        step = function(spec) return spec end,
        hook = function(event) return { name = "hook " .. event } end,
        probe = {},
        migrating = true,
        exec = function(request) return run_request("exec", request) end,
        http = function(request) return run_request("http", request) end,
        retry = function(spec) return spec.run() end,
        tcp = function(request) return run_request("tcp", request) end,
        mail = function(request) return run_request("mail", request) end,
        address = function(request) return run_request("address", request) end,
        ping = function(request) return run_request("ping", request) end,
        parallel = function(...)
            local results = {}
            for i, run in ipairs { ... } do
                results[i] = (run())
            end
            return table.unpack(results, 1, select("#", ...))
        end,
        deadline = function(_, run, ...) return run(...) end,
        sleep = function(s)
            host.time = host.time + s
            if host.on_sleep then
                host.on_sleep()
            end
        end,
        log = function(level, text)
            if options.logs then
                options.logs[#options.logs + 1] = level .. ": " .. tostring(text)
            end
        end,
        secret = function(name) return name end,
        random = math.random,
        script_file = options.script_file or function(name)
            return ("\n" .. slurp(root .. "/lua/scripts/" .. name)):match "\n([^#].*)\n$"
        end,
        to_base64 = minihost.to_base64,
        from_base64 = from_base64,
        now = function() return host.time end,
        wall = function() return host.wall end,
        group = { name = "mail", nodes = {}, ping_hosts = {}, resources = {}, requires = {}, fences = {}, moves = {},
            epoch = 0 },
    }
    for key, value in pairs(options.group or {}) do
        env.group[key] = value
    end
    env.group.addresses = {} -- `floating` may be a space-separated list here
    for cidr in (env.group.floating or ""):gmatch "%S+" do
        table.insert(env.group.addresses, { cidr = cidr, ip = cidr:match "^[^/]+", interface = env.group.interface })
    end
    env.group.floating = env.group.floating and env.group.addresses[1].cidr
    for _, kind in ipairs {
        "tcp", "ssh", "ping", "smtp", "imap", "pop3", "http", "exec", "address", "share", "clock", "custom",
        "login", "disk", "gateway", "uplink", "heartbeat", "announce", "clients", "neighbour", "carrier", "queues",
        "mail_queue", "resolver", "lookups",
    } do
        env.probe[kind] = make_constructor(kind)
    end

    env._G = env
    local modules = {}
    local function run(file)
        local chunk = assert(load(slurp(root .. "/" .. file), "@" .. file, "t", env))
        return chunk()
    end
    env.require = function(name)
        if modules[name] == nil then
            modules[name] = run(minihost.find(name))
        end
        return modules[name]
    end

    env.require("duration").host_format = function(s) return ("%g s"):format(s) end

    -- As text_is_plain, which has its own test. No answers are recorded.
    env.require("advice_text").host = {
        is_plain = function(word) return word:find "^[%w/._:\\][%w/._:\\@+-]*$" and not word:find "\\$" end,
        repeats_answer = function() return false end,
    }

    -- Only the rows' codes and conditions; tests/scenario/cases/replies.sh has the real judge.
    env.require("replies").bind { compile_replies = function(rows) return rows end, judge_reply = function(rows, result)
        local code = result.code or -1
        local row = env.require("tables").find(rows, function(r)
            local is_other_end = r.request == (result.ok and "failed" or "passed")
            local has_text = not r.text or result.out:lower():find(r.text, 1, true)
            local has_code = code >= r.from and code <= r.to
            return has_code and not is_other_end and has_text and (result.refused or not r.refused)
        end)
        if not row then
            return result.ok, result.ok and "ok" or "none"
        end
        return env.require("replies").MEANINGS[row.reply].outcome ~= "fail", row.reply
    end }

    host.group = env.group
    host.observations = { seen = {}, host = { hash = function(text) return text end },
        update = function(self, fields) env.require "tables".merge(self.seen, fields) end }
    env.require("assembled").get_observations = function() return host.observations end

    -- Loads and completes a policy. Returns its table and its ResourceList.
    function host.load(file)
        local loader, list = env.require "policy_loader", nil
        local core = {
            site = { policy_file = file, attributes = {} },
            load = function(name, globals)
                local text = slurp(root .. "/" .. (name or file))
                return load(text, "@" .. (name or file), "t", globals), text
            end,
            make = function(_, _, fields) return env.require "tables".merge({}, fields) end,
            refuse = function(_, text) error(text, 0) end,
            warn = function() end, set_code = function() end,
            keep_caller = function(f) return f end,
            raise_here = error, where = tostring, lacks_return = function() return false end,
        }
        return loader.load(core, function(spec)
            list = env.require "assembly".complete(spec,
                { run_probe = function() end, find_module = loader.find_module,
                    record = { hash = function(text) return text end },
                    report_recovery = function() end, is_hold_lifted = function() return false end,
                    probe_stub = function() end,
                    operation_on = function() end, is_as_expected = function() return false end })
            return list
        end), list
    end
    host.require = env.require

    -- Returns a SavedMap of a start record that saves nothing.
    function host.make_saved_map()
        return env.require "saved_map".new({ save = function() end }, false)
    end

    -- Returns the sorted names of the node's probes: all, or those with this status.
    local function get_probes(node, status)
        local names = {}
        for name, value in pairs(node) do
            if type(value) == "table" and value.status == (status or value.status or false) then
                names[#names + 1] = name
            end
        end
        table.sort(names)
        return names
    end

    -- Adds a healthy standby node. `fields` override the defaults.
    function host.node(name, fields)
        local node = { name = name, address = "10.9.0.1", priority = #env.group.nodes + 1, transport = "ssh",
            state = "Standby", state_for = 100, healthy = true, health_for = 100, health_why = "", owns_group = false,
            running = false, silent = false }
        for key, value in pairs(fields or {}) do
            node[key] = value
        end
        function node.exec(self, request)
            request.node = self
            return run_request("exec", request)
        end
        setmetatable(node, { __index = function(_, key)
            return key == "probes" and get_probes(node) or key == "failed_probes" and get_probes(node, "failed") or nil
        end })
        env.group.nodes[#env.group.nodes + 1] = node
        if node.owns_group then
            env.group.active_node = node
        end
        return node
    end
    return host
end

local function capture(line)
    local pipe = assert(io.popen(line))
    local out = pipe:read "a"
    return out, select(3, pipe:close())
end

--- Returns a temporary directory on this machine: its `path`, `run(line)` for a shell command in it, `answer(request)`
--- for a node's command, and `close()`. Skips the test without root, or if the command `condition` fails.
--- With `is_public`, no directory above it is closed to other users.
function minihost.open_shell(condition, is_public)
    if select(2, capture('[ "$(id -u)" = 0 ] && ' .. (condition or "true"))) ~= 0 then
        print("skipped: needs root" .. (condition and ", and: " .. condition or ""))
        os.exit(77)
    end
    local parent = is_public and "/tmp" or "${TMPDIR:-/tmp}"
    local shell = { path = capture(('mktemp -d "%s/baton-lua.XXXXXX"'):format(parent)):match "[^\n]+" }
    function shell.run(line)
        local out, code = capture(("cd '%s' && umask 022 && LC_ALL=C && { %s\n} 2>errors"):format(shell.path, line))
        return { out = out, code = code, err = slurp(shell.path .. "/errors") }
    end
    function shell.answer(request)
        local words = {}
        for i, word in ipairs(request.command) do
            words[i] = "'" .. word:gsub("'", [['\'']]) .. "'"
        end
        local input <close> = assert(io.open(shell.path .. "/input", "w"))
        assert(input:write(request.input or ""):flush())
        return shell.run(table.concat(words, " ") .. " <input")
    end
    function shell.close() capture(("rm -rf '%s'"):format(shell.path)) end
    shell.run "chmod 755 ."
    return shell
end

--- Returns the text of a check's advice.
function minihost.format_advice(advice)
    return minihost.new({}).require("advice_text").format(advice)
end

-- ---- Assertions --------------------------------------------------------------------------

local failures, count = 0, 0

local function format_value(value)
    if type(value) == "string" then
        return ("%q"):format(value)
    elseif type(value) == "table" then
        local words = {}
        for i, item in ipairs(value) do
            words[i] = format_value(item)
        end
        return "{ " .. table.concat(words, ", ") .. " }"
    end
    return tostring(value)
end

function minihost.equal(seen, wanted, what)
    if format_value(seen) ~= format_value(wanted) then
        error(("%s:\n  seen   %s\n  wanted %s"):format(what or "value", format_value(seen), format_value(wanted)), 2)
    end
end

-- Asserts that `text` contains `part`.
function minihost.contains(text, part)
    if type(text) ~= "string" or not text:find(part, 1, true) then
        error(("%s\n  does not contain %s"):format(format_value(text), format_value(part)), 2)
    end
end

-- Asserts that f raises an error that contains `part`.
function minihost.refuses(f, part)
    local fine, message = pcall(f)
    if fine then
        error("no error; expected one that contains " .. format_value(part), 2)
    end
    minihost.contains(tostring(message), part)
end

function minihost.test(name, f)
    count = count + 1
    local fine, message = xpcall(f, debug.traceback)
    if not fine then
        failures = failures + 1
        io.write("not ok - ", name, "\n  ", tostring(message):gsub("\n", "\n  "), "\n")
    end
end

function minihost.finish()
    io.write(("%d of %d tests passed\n"):format(count - failures, count))
    os.exit(failures == 0 and count > 0)
end

return minihost
