--- Runs a probe on a node, or builds the request with which the host runs it.

local replies = require "replies"

local probe_runner = {}

local core  -- the host's primitives
local kinds -- the rows of probe_kinds.lua

--- Passes the host's primitives and the kinds of probe to this module, and returns the module.
---@param primitives table
---@param probe_kinds table<string, table>
function probe_runner.bind(primitives, probe_kinds)
    core, kinds = primitives, probe_kinds
    replies.bind(primitives)
    return probe_runner
end

--- Returns the probe's request, or nil if only Lua can run the probe.
---@param p table  a probe
---@param node Node
---@return table?
function probe_runner.build_request(p, node)
    local make = kinds[p.kind].request
    return make and make(p, node)
end

--- Returns the probe's replies in the host's form, or nil and an error.
---@param p table  a probe
---@return any, string?
function probe_runner.compile_replies(p)
    return replies.compile(p, p.kind == "http" and probe_runner.build_request(p, group.nodes[1]) or nil)
end

--- Runs a probe in Lua. For a probe that connects to a port, the host calls this if it gets no connection; for one
--- that writes to a disk or share, after a timeout. Waits.
---@param list ResourceList
---@param p table  a probe
---@param node Node
---@return any ...  the probe's result
function probe_runner.run(list, p, node)
    if kinds[p.kind].patient then
        return require("witness").confirm(list, p, kinds[p.kind].request(p, node), node)
    elseif require("slow_write").applies(p) then
        return require("slow_write").retry(p, kinds[p.kind].request(p, node), node)
    end
    return kinds[p.kind].run(p, node)
end

--- Runs a probe of any kind once. Waits.
---@param list ResourceList
---@param p table  a probe
---@param node Node
---@return boolean? ok, string? detail, number? value, string? reply
---@return boolean? is_unreachable  there is no route, or a firewall has rejected the connection
---@return table? result  of its request
function probe_runner.run_once(list, p, node)
    local wanted = probe_runner.build_request(p, node)
    if wanted then
        local result = core.wait(wanted.kind, wanted)
        local ok, reply = replies.judge(p, wanted, result)
        return ok, result.detail, nil, reply, result.unreachable, result
    end
    return probe_runner.run(list, p, node)
end

--- Judges the refusal that an smtp probe has got; see refusals.judge. Waits.
---@param list ResourceList
---@param p table  a probe
---@param node Node
---@param refusal Refusal
---@return boolean?
function probe_runner.judge_refusal(list, p, node, refusal)
    return require("refusals").judge(p, node, refusal, function(tries_loopback)
        return require("witness").send_mail(list, p, kinds[p.kind].request(p, node), node, refusal.code, tries_loopback)
    end)
end

--- Returns the port to which a probe connects, or nil.
---@param p table  a probe
---@param node Node
---@return integer?
function probe_runner.find_port(p, node)
    return kinds[p.kind].patient and require("witness").get_port(p, kinds[p.kind].request(p, node)) or nil
end

--- Finds out whether the probe's service is only full; see sessions.judge. Waits.
---@param list ResourceList
---@param p table  a probe
---@param node Node
---@return any ...  the probe's result
function probe_runner.check_sessions(list, p, node)
    return require("sessions").judge(list, p, probe_runner.find_port(p, node), node)
end

return probe_runner
