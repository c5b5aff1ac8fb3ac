--- Fences: what is done to a node that may still serve and can't be confirmed out.
--
-- A policy lists levels, mildest first; each is one action with its own deadline, tried only
-- while the node is not confirmed out. A level counts if it reports success, and all here
-- report it only when they have seen it; or if a look at the node, made after it, sees it out.
--
--   fence = {
--       fence.ipmi { address = { server01 = "10.1.0.1", server02 = "10.1.0.2" },
--                    user = "baton", password_file = "/etc/baton/ipmi" },
--       hook "fence",                                                -- an administrator's own
--   },

local file_server = require "file_server"
local nlb         = require "nlb"
local remote      = require "remote"
local resource    = require "resource"

local fence = {}

-- A setting that is the same for all nodes, one for each by name, or a function of the node.
local function of(setting, node, what)
    local value = setting
    if type(setting) == "table" then
        value = setting[node.name]
    elseif type(setting) == "function" then
        value = setting(node)
    end
    if value == nil or value == "" then
        error(("fence: no %s for %s"):format(what, node.name), 0)
    end
    return tostring(value)
end

-- What the simulated world makes of it, for one node.
local function power(node, verb)
    return node.name .. ".power." .. verb
end

-- ---- By a power switch -------------------------------------------------------------------

---@class IpmiFence
---@field address string|table<string, string>|fun(node: Node): string  of the management controller
---@field user string|table<string, string>
---@field password_file string|table<string, string>  on the controller; never on a command line
---@field interface? string  of ipmitool ("lanplus")
---@field port? integer      (623)
---@field deadline? number   seconds (20)

--- Switch the node's power off by its management controller (IPMI; Debian: ipmitool), and wait
--- until the controller reports that the power is off.
---@param spec IpmiFence
---@return Action
function fence.ipmi(spec)
    local deadline = spec.deadline or 20

    local function ipmitool(node, verb, fields)
        fields.command = {
            "ipmitool", "-I", spec.interface or "lanplus", "-N", "2", "-R", "1",
            "-H", of(spec.address, node, "IPMI address"), "-p", tostring(spec.port or 623),
            "-U", of(spec.user, node, "IPMI user"), "-f", of(spec.password_file, node, "IPMI password_file"),
            "chassis", "power", verb,
        }
        fields.timeout = math.min(deadline, 8)
        return exec(fields)
    end

    return action {
        name = "fence: power off by IPMI",
        effect = "power.off",
        deadline = deadline,
        look = function(node)
            local result = ipmitool(node, "status", { asks = power(node, "off") })
            if not result.ok then
                return nil, "can't ask: " .. remote.complaint(result)
            end
            if result.out == "" then
                return true, "the power is off" -- the simulated world answers by its exit code
            end
            return result.out:find("is off", 1, true) ~= nil, result.out:match("[^\r\n]*")
        end,
        run = function(node)
            local result = ipmitool(node, "off", { effect = power(node, "off") })
            return result.ok, remote.complaint(result)
        end,
    }
end

-- ---- By a service of others ---------------------------------------------------------------

---@class HttpFenceCall
---@field url string|table<string, string>|fun(node: Node): string
---@field method? string   ("POST"; "GET" to ask)
---@field body? string|table<string, string>|fun(node: Node): string
---@field headers? table<string, string>
---@field secret? string   name of a secret, sent as bearer token
---@field expect? integer  status; any below 400 if missing
---@field match? string    what the answer must contain
---@field verify? boolean  check the certificate (true)
---@field ca_file? string

---@class HttpFence : HttpFenceCall
---@field off HttpFenceCall?   asks whether the node is off: an answer that matches is a yes
---@field deadline? number     seconds (30)

--- Have a cloud or a switch with an HTTP interface stop the node. With `off` it counts only when
--- that request confirms it; without, an answer as expected is taken as success.
---@param spec HttpFence
---@return Action
function fence.http(spec)
    local deadline = spec.deadline or 30

    local function call(node, what, verb, fields)
        return http {
            url = of(what.url, node, "URL"), method = what.method or verb,
            body = what.body and of(what.body, node, "body"), headers = what.headers, secret = what.secret,
            expect = what.expect, match = what.match, verify = what.verify, ca_file = what.ca_file,
            timeout = math.min(deadline, 10), effect = fields.effect, asks = fields.asks,
        }
    end

    return action {
        name = "fence: stop it by HTTP",
        effect = "power.off",
        deadline = deadline,
        look = spec.off and function(node)
            local result = call(node, spec.off, "GET", { asks = power(node, "off") })
            if result.unknown then
                return nil, "can't ask: " .. result.detail
            end
            return result.ok, result.ok and "it says the node is off" or result.detail
        end or nil,
        run = function(node)
            local result = call(node, spec, "POST", { effect = power(node, "off") })
            return result.ok, result.detail
        end,
    }
end

-- ---- At the share ----------------------------------------------------------------------------

---@class ShareFence
---@field server string       the file server, as ssh calls it: "root@nas01"
---@field windows? boolean    it is a Windows with OpenSSH; else a Linux with nftables
---@field ssh_config? string  file on the controller that names the key and the known hosts
---@field addresses? table<string, string>  all of each node, with blanks between (the node's address)
---@field deadline? number    seconds (10)

--- Cut the node off the shared folder: a service that still runs there can no longer write. That is enough only if
--- it is cut off from its clients, too; see `fence.all`. The simulated world takes it for a power cut.
---@param spec ShareFence
---@return Action
function fence.share(spec)
    return action {
        name = "fence: cut it off the share",
        effect = "power.off",
        deadline = spec.deadline or 10,
        run = function(node)
            local result = file_server.run(spec, node, "cut", { effect = power(node, "off") })
            return result.ok, result.ok and "it is cut off the share" or remote.complaint(result)
        end,
    }
end

--- A probe that fails while the node is cut off. It asks the file server, so a restart of batond forgets nothing.
---@param spec ShareFence
---@param every number  seconds
---@return Probe
function fence.share_probe(spec, every)
    return probe.custom { every = every, timeout = spec.deadline or 10, fall = 1, rise = 1, pure = true,
        run = function(node)
            local let_in, detail = remote.answer(file_server.run(spec, node, "ask", { asks = power(node, "on") }),
                { [3] = true }, { yes = "the file server lets it in", no = "it is cut off the share" })
            return let_in, detail
        end }
end

--- For preflight: would `fence.share` work?
---@param spec ShareFence
---@return Check
function fence.share_check(spec)
    return check { name = "fence_share", title = "the file server can cut it off the share",
        advice = "see WHEN A SERVER IS SILENT in baton-smartermail(7)", timeout = (spec.deadline or 10) + 15,
        run = function(node)
            local result = file_server.run(spec, node, "check", {})
            if not result.ok then
                return false, remote.complaint(result)
            elseif remote.is_windows(node) then
                return file_server.covers(spec, node)
            end
            return true
        end }
end

--- Give the share back to a Windows node that is seen stopped. Linux gets nothing back: its kernel keeps what
--- a stopped service wrote to NFS, and would send it over the files of the next server.
---@param spec ShareFence
---@param probe_name string  of the `fence.share_probe`
---@param service Resource   that writes to the share
---@return Remedy
function fence.give_share_back(spec, probe_name, service)
    return {
        on = "any",
        attempts = 2,
        within = 60,
        requirement = true,
        when = function(node)
            return remote.is_windows(node) and node.serving == false and node[probe_name].failed,
                "it is stopped, and cut off the share"
        end,
        run = action {
            name = "give the share back",
            deadline = 2 * (spec.deadline or 10),
            run = function(node)
                local runs, detail = resource.runs(service, node)
                if runs ~= false then
                    return false, detail
                end
                local result = file_server.run(spec, node, "give", {})
                return result.ok, not result.ok and remote.complaint(result) or nil
            end,
        },
    }
end

--- A condition for `fence.all`, and no fence: nothing answers at any floating address, by ping or on these ports.
---@param ports integer[]
---@return { run: function, deadline: number }
function fence.if_silent(ports)
    return { deadline = 4, run = function()
        local hosts, results, jobs = {}, {}, {}
        local function add(request, fields)
            local i = #jobs + 1
            hosts[i], jobs[i] = fields.host, function() results[i] = request(fields) end
        end
        for _, one in ipairs(group.addresses) do
            add(ping, { host = one.ip, timeout = 3 })
            for _, port in ipairs(ports) do
                add(tcp, { host = one.ip, port = port, timeout = 3 })
            end
        end
        parallel(table.unpack(jobs))
        local asked = false
        for i, result in ipairs(results) do
            if result.ok then
                return false, hosts[i] .. " still answers"
            end
            asked = asked or not result.unknown
        end
        return asked, not asked and "can't ask: " .. results[1].detail or nil
    end }
end

--- One level of several fences that are all needed: they run in turn, until one fails.
--- It succeeds if all of them worked and their `look` confirms it.
---@param name string
---@param levels Action[]
---@return Action
function fence.all(name, levels)
    local deadline = 0
    for _, level in ipairs(levels) do
        deadline = deadline + (level.deadline or 10)
    end
    return action {
        name = name, effect = "power.off", deadline = deadline,
        run = function(node)
            for _, level in ipairs(levels) do
                local done, why = level.run(node)
                if done and level.look then
                    done, why = retry { run = function() return level.look(node) end }
                end
                if not done then
                    return done, why
                end
            end
            return true
        end,
    }
end

-- ---- By its cluster ------------------------------------------------------------------------

---@class NlbFence
---@field interface string   of the cluster on the nodes, such as "WAN"
---@field deadline? number   seconds (20)

--- From each other node in turn, stop the node's part of the Windows NLB cluster. It takes the clients
--- away, and the service there keeps running: as a level of its own it counts only if that is seen stopped.
---@param spec NlbFence
---@return Action
function fence.nlb(spec)
    local deadline = spec.deadline or 20

    -- The first answer of another node that `ask` takes for one, or nil and what all said.
    local function first(node, ask)
        local complaints = {}
        for _, other in ipairs(group.nodes) do
            if other ~= node then
                local answer, why = ask(other, node, spec.interface, deadline / 4)
                if answer ~= nil then
                    return answer, why, other
                end
                complaints[#complaints + 1] = other.name .. ": " .. why
            end
        end
        return nil, #complaints > 0 and table.concat(complaints, "; ") or "there is no other node to do it"
    end

    return action {
        name = "fence: stop its NLB node",
        effect = "address.delete",
        clients_only = true,
        deadline = deadline,
        look = function(node)
            local started, why, other = first(node, nlb.look_from)
            if started == nil then
                return nil, why
            end
            return not started, ("%s, as %s says"):format(why, other.name)
        end,
        run = function(node)
            local done, why = first(node, function(...)
                local stopped, complaint = nlb.stop_from(...)
                return stopped or nil, complaint
            end)
            return done == true, why
        end,
    }
end

return fence
