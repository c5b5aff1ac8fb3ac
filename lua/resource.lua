--- Resources: what a group starts and stops. A kind of resource is a module that calls `resource.new`.
--
-- This module starts, stops and checks one resource on one node. The order of the list, the deadlines and the
-- escalation of a stop belong to the engine. The caller adds the step and the resource to an error.

local remote         = require "remote"
local status_cache   = require "status_cache"
local status_request = require "status_request"

local resource = {}

local Resource = {}

--- Seconds for a start or stop of a resource that has no timeout, neither configured nor its own.
resource.DEFAULT_TIMEOUT = 300

--- Seconds for one status request.
resource.status_timeout = 5

--- What is run on a node, in one of four forms. The first three are plain data, so that they can be recorded in the
--- journal and given to the guardian.
---   { "systemctl", "stop", "x" }                         a list of words
---   { command = { … }, input =, env =, secrets =, share = }  fields of `node:exec`; see powershell.request
---   { op = "add", address = "10.0.0.9/24", interface = "eth0" }  fields of `address`; a status is op = "present"
---   function(node)                                       may wait. A status returns a state and a detail; the
---                                                        others return as `run` of an action does
---@alias Command table|function

---@class ResourceSpec
---@field kind string           "unit"; kind and name are unique in a group
---@field name string           as status and history show it
---@field system? "linux"|"windows"  where it can run; nil: anywhere
---@field thing? string         what the simulator calls it; "service:NAME" if missing
---@field start Command         succeeds if it runs already. It may return at once, or block until the deadline
---@field stop Command          succeeds if it is stopped already. If start, stop or kill prints a status line, that
---                             counts as the first poll
---@field kill? Command         `stop` if missing
---@field status Command        prints a status line (see status_request.lua) and exits with 0
---@field parse? fun(output: string): ResourceStatus?  for a status command that prints something else
---@field explain? Command      prints why a start has failed
---@field start_hook? string    the programs in hooks/NAME.d run before each start, which fails if they do
---@field before_stop? fun(node: Node)  runs before the stop command, and may wait
---@field after_stop? fun(node: Node)   runs when the resource is proven stopped, and may wait
---@field start_timeout? number seconds, only if they are configured; otherwise the status may report them
---@field stop_timeout? number
---@field start_grace? number   seconds after a successful start in which its status may still say stopped or failed
---@field status_is_proof? boolean  "stopped" proves that its whole effect is gone, even if its stop has failed
---@field address? boolean      clients reach the group through it: if it is lost, it is put back without a restart
---@field disk? boolean        a file system or volume: the guardian stops it only when all processes are gone
---@field directory? string     where it mounts a file system
---@field exclusive? boolean    false: it may run on two nodes, and its stop is not awaited (true)
---@field stops_first? boolean  it is stopped before all others, whatever its place in the list
---@field port? integer         a listener on it blocks a start elsewhere; it is probed unless there is a `probe`
---@field expect? string        what the first line from `port` must start with
---@field tripwire? boolean     nobody else restarts it, so the probe of a well-known `port` gets a tripwire
---@field shared_port? boolean  others may listen on `port`
---@field probe? Probe          it is "starting" until this has passed, and "failed" when this fails
---@field probes? table<string, Probe>  several such, by name
---@field check? string         a line for /bin/sh that exits with 0 if the resource does its work: one more probe
---@field checks? table[]|fun(r: Resource, list: Resource[]): table[]  for preflight: what `check` takes. Of those with
---                             the same name the first counts
---@field requires? fun(list: ResourceList): table<string, Probe>  what a node needs for it, as `requires` of a policy
---@field unit? string          the systemd unit that could start it at boot, for preflight
---@field interface? string     of an NLB node, so that another node can stop it
---@field autostart? { command: string[] }  if it has no `unit`: exits with 3 if it starts at boot, and else with 0

---@class Resource: ResourceSpec  its commands are tables of the second or third form with an `effect`, or functions
---@field login? { user: string, sudo: boolean }  with which it was started, if that is not today's

local KEYS = {
    kind = "string", name = "string", system = "string", thing = "string", start = "command", stop = "command",
    start_hook = "string",
    kill = "command", status = "command", parse = "function", explain = "command", before_stop = "function",
    after_stop = "function", start_timeout = "number", stop_timeout = "number", address = "boolean",
    exclusive = "boolean", stops_first = "boolean", port = "number", expect = "string", shared_port = "boolean",
    probe = "table", probes = "table", check = "string", checks = "table or function", unit = "string",
    start_grace = "number", status_is_proof = "boolean", directory = "string", tripwire = "boolean",
    requires = "function", disk = "boolean", autostart = "table", interface = "string",
}

-- The fields that every kind accepts from its user.
local OPTIONS = { "port", "expect", "shared_port", "probe", "probes", "check", "start_timeout", "stop_timeout",
    "start_hook" }

local function copy(fields)
    local result = {}
    for key, value in pairs(fields) do
        result[key] = value
    end
    return result
end

local function list_keys(set)
    local names = {}
    for name in pairs(set) do
        names[#names + 1] = name
    end
    return table.concat(names, ", ")
end

local function check_field(spec, key, value)
    local wanted = KEYS[key]
    if not wanted then
        error(("resource %s has no key '%s'; there are: %s"):format(spec.name, key, list_keys(KEYS)), 0)
    elseif wanted == "command" then
        if type(value) ~= "function" and not (type(value) == "table" and (value[1] or value.command or value.op)) then
            error(('resource %s: %s must be a command, such as { "program", "argument" }'):format(spec.name, key), 0)
        end
    elseif not wanted:find(type(value), 1, true) then
        error(("resource %s: %s must be a %s, not a %s"):format(spec.name, key, wanted, type(value)), 0)
    end
end

local function normalize(command, effect)
    if type(command) ~= "table" then
        return command
    end
    command = command[1] and { command = command } or copy(command)
    command.effect = command.effect or effect
    return command
end

--- Make a resource.
---@param spec ResourceSpec
---@param options? table  the user's: port, expect, shared_port, probe, probes, check, start_hook, start_timeout and
---  stop_timeout replace those of `spec`
---@return Resource
function resource.new(spec, options)
    local r = copy(spec)
    for _, key in ipairs(OPTIONS) do
        if options and options[key] ~= nil then
            r[key] = options[key]
        end
    end
    for _, key in ipairs { "name", "kind", "start", "stop", "status" } do
        if r[key] == nil then
            error(("resource %s: %s is missing"):format(r.name or "without a name", key), 0)
        end
    end
    for key, value in pairs(r) do
        check_field(r, key, value)
    end
    r.thing, r.exclusive = r.thing or "service:" .. r.name, r.exclusive ~= false
    r.start, r.stop = normalize(r.start, r.thing .. ".start"), normalize(r.stop, r.thing .. ".stop")
    r.kill = normalize(r.kill, r.thing .. ".kill") or r.stop
    r.status, r.explain = normalize(r.status), normalize(r.explain)
    return setmetatable(r, Resource)
end

--- Was `value` made by resource.new?
---@return boolean
function resource.is(value)
    return getmetatable(value) == Resource
end

local COMMON_ATTRIBUTES = { port = "integer", expect = "string", shared_port = "boolean", check = "string",
    start_timeout = "number", stop_timeout = "number" }

local CONVERT = {
    string = tostring,
    number = function(text) return tonumber(text) and tonumber(text) >= 0 and tonumber(text) or nil end,
    integer = function(text) return text:find "^%d+$" and math.tointeger(tonumber(text)) or nil end,
    boolean = function(text) return ({ ["true"] = true, ["false"] = false })[text] end,
}

--- Read the attributes of an element of <resources>, for a kind's `from_xml`. A "-" in a name becomes "_".
--- The options of resource.new are accepted besides `types`; any other attribute is an error.
---@param element { tag: string, attributes: table<string, string>, where: string }
---@param types table<string, string>  "string", "number", "integer" or "boolean"; with "!" after it, it is required
---@param common? table<string, string>  accepted instead of the options of resource.new
---@return table options
function resource.read_attributes(element, types, common)
    local function fail(text, ...)
        error(("%s: <%s>: %s"):format(element.where, element.tag, text:format(...)), 0)
    end
    local known, options = copy(common or COMMON_ATTRIBUTES), {}
    for key, wanted in pairs(types) do
        known[key] = wanted:match "%l+"
    end
    for name, text in pairs(element.attributes) do
        local key = name:gsub("%-", "_")
        if not known[key] or name:find "_" then
            fail("there is no attribute %s; there are: %s", name, (list_keys(known):gsub("_", "-")))
        end
        options[key] = CONVERT[known[key]](text)
        if options[key] == nil then
            fail("%s=%q is not a valid %s", name, text, known[key])
        end
    end
    for key, wanted in pairs(types) do
        if wanted:find "!" and options[key] == nil then
            fail("the attribute %s is missing", (key:gsub("_", "-")))
        end
    end
    return options
end

-- Status ------------------------------------------------------------------------------------------------------

local function send(r, verb, node, timeout)
    local fields = copy(r[verb])
    fields.timeout, fields.login = timeout, r.login
    if fields.op then
        fields.node = node
        return address(fields)
    end
    return node:exec(fields)
end

local function parse_status(r, node, text)
    local status = r.parse and r.parse(text) or status_request.parse_line(text)
    if status and status.timed_out and (r.port or r.probe or r.probes or r.check) then
        status.state = "running"
    elseif status and status.crashed and node.owns_group and not node.clear then
        status.state, status.is_certain = "failed", status.state ~= "unknown"
    end
    return status or { state = "unknown", detail = "its status command has failed: " .. text:gsub("\n", "; ") }
end

-- A status that can't be a part of the batch. Returns nil and why if the node does not answer.
local function request_single_status(r, node)
    if type(r.status) == "function" then
        local state, detail = r.status(node)
        if state == nil then
            return nil, detail or "no answer"
        end
        return type(state) == "string" and status_request.parse_line(("%s: %s"):format(state, detail or ""))
            or error(("the status of %s returned %s, which is not a state"):format(r.name, tostring(state)), 0)
    end
    local result = send(r, "status", node, resource.status_timeout)
    if result.unknown then
        return nil, remote.complaint(result)
    end
    if result.failed and (result.out or ""):find "^no interface" then
        return { state = "stopped", unready = true, detail = "there is no interface " .. r.status.interface }
    end
    return { state = result.ok and "running" or "stopped", detail = result.ok and "up" or "not there" }
end

local function report_presence(on_found, status)
    if on_found and status and status.state ~= "stopped" and status.state ~= "unknown" and not status.unstarted then
        on_found()
    end
end

-- A resource may be unable to check itself without its files, which an earlier resource would bring.
local function judge_unstarted(statuses, i)
    local status = statuses[i]
    status.unstarted = nil
    for earlier = 1, i - 1 do
        if statuses[earlier].state == "stopped" then
            status.state = "stopped"
            return
        end
    end
    status.unready = status.state == "stopped" or nil
end

---@alias NodeStatus { [integer]: ResourceStatus, ports: table, boot: string?, shutdown: boolean?, grant: integer? }

--- Make a function that checks these resources, and who listens on these ports, with one request.
--- That function waits, and returns nil and why if the node does not answer. `reuse_since`: see status_cache.new.
--- It calls `on_found` as soon as an answer shows an exclusive resource or a listener.
---@param list Resource[]  all with the same `login`
---@param ports? integer[]  with this list, which may be empty, the request also asks for the boot of the node
---@return fun(node: Node, reuse_since: number?, on_found: function?): NodeStatus?, string?
function resource.status_checker(list, ports)
    local items, item_of, addresses, is_watched = {}, {}, {}, {}
    for i, r in ipairs(list) do
        if type(r.status) == "table" and r.status.command then
            items[#items + 1] = { command = r.status.command, share = r.status.share, thing = r.thing }
            item_of[i] = #items
        elseif type(r.status) == "table" and r.status.address and r.status.interface then
            addresses[#addresses + 1], is_watched[i] = r.status, true
        end
    end
    local n_commands = #items
    for _, port in ipairs(ports or {}) do
        items[#items + 1] = { port = port }
    end
    items[#items + 1] = ports and #items > 0 and { node = true } or nil
    local request_batch = status_cache.new(items, list[1].login, addresses)
    return function(node, reuse_since, on_found)
        local statuses, answer = { ports = {} }, nil
        if #items > 0 then
            local result
            answer, result = request_batch(node, resource.status_timeout, reuse_since)
            if not answer then
                return nil, remote.complaint(result)
            end
            statuses.requested_at = answer.requested_at
        end
        for i = n_commands + 1, #items do
            local status = status_request.parse_line(answer[i] or "")
            if items[i].port then
                statuses.ports[items[i].port] = status
                    or { state = "unknown", detail = (answer[i] or "no output"):match "[^\n]*" }
                report_presence(on_found, statuses.ports[items[i].port])
            elseif status and status.state ~= "unknown" then
                statuses.boot, statuses.shutdown = status.detail, status.state == "stopped"
                statuses.grant = status.grant
            else
                statuses.boot = false
            end
        end
        for i, r in ipairs(list) do
            statuses[i] = item_of[i] and parse_status(r, node, answer[item_of[i]] or "no output")
            report_presence(r.exclusive and on_found, statuses[i])
        end
        for i, r in ipairs(list) do
            local why
            if is_watched[i] and answer and node.transport == "ssh" then
                if not answer[r] then -- It is kept with the answer, and repeated with it.
                    answer[r], why = request_single_status(r, node)
                end
                statuses[i] = answer[r] and copy(answer[r])
            elseif not item_of[i] then
                statuses[i], why = request_single_status(r, node)
            end
            if not statuses[i] then
                return nil, why
            elseif statuses[i].unstarted then
                judge_unstarted(statuses, i)
            end
            report_presence(r.exclusive and on_found, statuses[i])
        end
        return statuses
    end
end

local checkers = {} -- by resource

local function request_status(r, node)
    checkers[r] = checkers[r] or resource.status_checker { r }
    local statuses, why = checkers[r](node)
    return statuses and statuses[1], why
end

--- Check one resource. Its probes are not considered. Waits.
---@param r Resource
---@param node Node
---@return string? state  nil: the node does not answer
---@return string detail
function resource.status(r, node)
    local status, why = request_status(r, node)
    return status and status.state, status and status.detail or why
end

--- Does the resource run? For checks and fences, which need a yes or a no. Waits.
---@param r Resource
---@param node Node
---@return boolean? runs  nil: it is neither running nor stopped, or the node does not answer
---@return string detail
function resource.runs(r, node)
    local state, detail = resource.status(r, node)
    if state == "running" or state == "stopped" then
        return state == "running", ("%s is %s"):format(r.name, state)
    elseif state == nil or state == "unknown" then
        return nil, "can't say: " .. detail
    end
    return nil, ("%s is %s: %s"):format(r.name, state, detail)
end

-- Start, stop and kill ----------------------------------------------------------------------------------------

--- The host sets this: it tells what a task waits for, as a part of "timed out after …".
resource.note = function(_) end

--- A node terminates a command shortly before its deadline. Then this waits for the deadline of the caller, so that the
--- step ends as timed out and not as unanswered.
---@param result Result  of a command that had all the time of its step
---@param timeout number
---@return Result
function resource.await_timeout(result, timeout)
    if result.terminated then
        resource.note(result.detail:match "^timed out[^:]*: (.*)" or result.detail)
        sleep(timeout)
    end
    return result
end

-- Returns whether the command succeeded (nil: the node does not answer), why not, and the status that it printed.
local function run_command(r, verb, node, timeout)
    local command = r[verb]
    if type(command) == "function" then
        local done, why = command(node)
        if type(done) == "table" then
            return remote.done(resource.await_timeout(done, timeout))
        end
        return done or done == nil and why == nil or done, why
    end
    local result = resource.await_timeout(send(r, verb, node, timeout), timeout)
    local done, why = remote.done(result)
    return done, why, done and not command.op and status_request.parse_line(result.out) or nil
end

-- Polls until `judge` returns true or false for a status. Returns nil if the node has stopped answering.
local function poll(r, node, status, judge)
    local began = now()
    local answered, why = began, nil
    while true do
        if not status then
            status, why = request_status(r, node)
        end
        if status then
            answered = now()
            local done, detail = judge(status)
            if done ~= nil then
                return done, detail
            end
            resource.note(detail or ("%s is %s: %s"):format(r.name, status.state, status.detail))
        elseif now() - answered >= resource.status_timeout then
            return nil, why
        end
        status = nil
        sleep(math.min(0.05 + (now() - began) / 10, 1))
    end
end

local function explain_failure(r, node, otherwise)
    local result = r.explain and send(r, "explain", node, 3)
    local text = result and result.ok and result.out:match "^%s*(.-)%s*$":gsub("%s*\n%s*", " | ")
    return text and text ~= "" and text or otherwise
end

local function with_timeout(timeout, operation, ...)
    local outcome = deadline(timeout, function(...) return { operation(...) } end, ...)
    if not outcome then
        return false, ("timed out after %g s"):format(timeout)
    end
    return outcome[1], outcome[2]
end

--- Send the start, then poll until the resource runs or has failed. Waits.
---@param r Resource
---@param node Node
---@param timeout? number  seconds, if the caller enforces them; otherwise the resource's timeout applies
---@param is_ready? fun(): boolean?, string?  asked while it runs; the polling goes on as long as this returns nil
---@return boolean? done  nil: the node does not answer
---@return string? why
function resource.start(r, node, timeout, is_ready)
    if not timeout then
        timeout = r.start_timeout or resource.DEFAULT_TIMEOUT
        return with_timeout(timeout, resource.start, r, node, timeout, is_ready)
    end
    local hooks = r.start_hook and hook(r.start_hook).run(node)
    if hooks and not hooks.ok then
        return false, ("the hook %s has failed: %s"):format(r.start_hook, hooks.detail)
    end
    local sent, why, first = run_command(r, "start", node, timeout)
    if sent == nil then
        return nil, why
    end
    local grace_until = now() + (r.start_grace or 0)
    return poll(r, node, first, function(status)
        if status.state == "running" then
            grace_until = -math.huge
            if is_ready then
                return is_ready()
            end
            return true, r.name .. " is running"
        elseif not sent or (status.state == "failed" or status.state == "stopped") and now() >= grace_until then
            return false, explain_failure(r, node,
                why or ("%s is %s after its start: %s"):format(r.name, status.state, status.detail))
        end
    end)
end

local function stop_by(verb, r, node, timeout)
    local sent, why, first = run_command(r, verb, node, timeout)
    if sent == nil or not r.exclusive then
        return sent, why
    end
    local last_state
    local done, detail = poll(r, node, first, function(status)
        local state = status.state
        if state == "stopped" and (sent or r.status_is_proof) then
            return true, r.name .. " is stopped"
        elseif last_state == "starting" and state == "running" then -- Windows refuses to stop what is starting.
            sent, why = run_command(r, verb, node, timeout)
        elseif not sent and state ~= "stopping" and state ~= "starting" then
            return false, why or ("%s %s has failed"):format(verb, r.name)
        end
        last_state = state
    end)
    if done and r.after_stop then
        r.after_stop(node)
    end
    return done, detail
end

--- Send the stop, whatever the resource's state, then poll until it is proven stopped. Waits.
---@param r Resource
---@param node Node
---@param timeout? number  as of resource.start
---@return boolean? done  nil: the node does not answer
---@return string? why
function resource.stop(r, node, timeout)
    if not timeout then
        timeout = r.stop_timeout or resource.DEFAULT_TIMEOUT
        return with_timeout(timeout, resource.stop, r, node, timeout)
    end
    if r.before_stop then
        r.before_stop(node)
    end
    return stop_by("stop", r, node, timeout)
end

--- As resource.stop, by force.
---@param r Resource
---@param node Node
---@param timeout? number  as of resource.start; 10 s otherwise
---@return boolean? done
---@return string? why
function resource.kill(r, node, timeout)
    if not timeout then
        return with_timeout(10, resource.kill, r, node, 10)
    end
    return stop_by("kill", r, node, timeout)
end

return resource
