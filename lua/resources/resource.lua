--- Defines resources, and starts, stops and checks one resource on one node.
---
--- A kind of resource is a module that calls `resource.new`. The engine handles the order of the resources, the
--- deadlines and the escalation of a stop. Callers add the step and the resource's name to an error.

local remote         = require "remote"
local status_cache   = require "status_cache"
local status_request = require "status_request"
local tables         = require "tables"

local resource = {}

local Resource = {}

--- Default start and stop timeout in seconds, if none is configured and the resource reports none.
resource.DEFAULT_TIMEOUT = 300

--- Timeout in seconds of one status request.
resource.status_timeout = 5

--- A command that runs on a node, in one of four forms. The first three are plain data, so that they can be recorded in
--- the journal and stored in a node's stop script.
---   { "systemctl", "stop", "x" }                         an argument list
---   { command = { … }, input =, env =, secrets =, share = }  fields of `node:exec`; see powershell.request
---   { op = "add", address = "10.0.0.9/24", interface = "eth0" }  fields of `address`; for a status, op = "present"
---   function(node)                                       may wait. A status returns a state and a detail; the
---                                                        other commands return the same as an action's `run`
---@alias Command table|function

---@class ResourceSpec
---@field kind string           such as "unit"; kind and name together are unique in a group
---@field name string           the name shown in status and history
---@field system? "linux"|"windows"  the required operating system (default: any)
---@field sim_name? string         the resource's name in the simulator (default: "service:NAME")
---@field start Command         must succeed if the resource already runs; may block until the deadline
---@field stop Command          must succeed if the resource is already stopped. A status line that start, stop or kill
---   prints counts as the first status poll
---@field kill? Command         stops the resource by force (default: `stop`)
---@field recycle? Command      takes the place of `stop` in a restart on the same node, if the resource is not
---   exclusive and can renew its processes while it serves
---@field status Command        prints a status line (see status_request.lua) and exits with 0
---@field parse? fun(output: string): ResourceStatus?  a parser for a status command with another output format
---@field explain? Command  a command that prints why a start has failed
---@field start_hook? string    the programs in hooks/NAME.d run before each start, and their failure fails the start
---@field before_stop? fun(node: Node)  runs before the stop command, and may wait
---@field after_stop? fun(node: Node)   runs when the resource is proven stopped, and may wait
---@field start_timeout? number seconds; set it only if configured, because it overrides a timeout that the status
---   reports
---@field stop_timeout? number  seconds; set it only if configured, like start_timeout
---@field start_grace? number   seconds after a successful start in which the status may still be stopped or failed
---@field status_is_proof? boolean  the status "stopped" proves that nothing is left, even if the stop command has
---   failed
---@field address? boolean      the resource is a client address: if lost, it is restored without a service restart
---@field disk? boolean         the resource is a file system or volume: a stop script stops it after all processes
---@field directory? string     the mount point, if the resource mounts a file system
---@field exclusive? boolean    false: the resource may run on two nodes, and its stop is not awaited (default: true)
---@field stops_first? boolean  the resource is stopped before all others, regardless of its position in the list
---@field port? integer         a TCP port, which is probed. A listener on it blocks a start on other nodes
---@field expect? string        the required prefix of the first line that the service sends on `port`
---@field tripwire? boolean  keep an idle connection to a well-known `port` to detect a crash at once
---@field shared_port? boolean  other programs may listen on `port` too
---@field probes? table<string, Probe>  the resource is "starting" until they have passed, and "failed" when one fails
---@field check? string         a shell command that exits with 0 if the resource works; used as an additional probe
---@field checks? table[]|fun(r: Resource, list: Resource[]): table[]  preflight checks, as arguments for `check`. Of
---   several checks with the same name, the first is used
---@field unit? string          the systemd unit that could start the resource at boot, for preflight
---@field interface? string     the interface of an NLB node
---@field autostart? { command: string[] }  without `unit`: exits with 3 if the resource starts at boot, otherwise with
---   0

---@class Resource: ResourceSpec  a validated spec, whose commands are request tables with an `effect`, or functions
---@field original? Resource  the resource of which this is a temporary copy

local KEYS = {
    kind = "string", name = "string", system = "string", sim_name = "string", start = "command", stop = "command",
    start_hook = "string", recycle = "command",
    kill = "command", status = "command", parse = "function", explain = "command", before_stop = "function",
    after_stop = "function", start_timeout = "number", stop_timeout = "number", address = "boolean",
    exclusive = "boolean", stops_first = "boolean", port = "number", expect = "string", shared_port = "boolean",
    probes = "table", check = "string", checks = "table or function", unit = "string",
    start_grace = "number", status_is_proof = "boolean", directory = "string", tripwire = "boolean",
    disk = "boolean", autostart = "table", interface = "string",
}

-- The options that every kind of resource accepts from a policy.
local OPTIONS = { "port", "expect", "shared_port", "probes", "check", "start_timeout", "stop_timeout",
    "start_hook" }

local function join_keys(set)
    return table.concat(tables.list_keys(set), ", ")
end

local function check_field(spec, key, value)
    local wanted = KEYS[key]
    if not wanted then
        error(("resource %s has no key '%s'; there are: %s"):format(spec.name, key, join_keys(KEYS)), 0)
    elseif wanted == "command" then
        if type(value) ~= "function" and not (type(value) == "table" and (value[1] or value.command or value.op)) then
            error(('resource %s: %s must be a command, such as { "program", "argument" }'):format(spec.name, key), 0)
        end
    elseif not wanted:find(type(value), 1, true) then
        error(("resource %s: %s must be a %s, not a %s"):format(spec.name, key, wanted, type(value)), 0)
    end
end

local function normalize_command(command, effect)
    if type(command) ~= "table" then
        return command
    end
    command = command[1] and { command = command } or tables.merge({}, command)
    command.effect = command.effect or effect
    return command
end

--- Creates a resource from its start, stop and status commands. Raises an error for a missing, unknown or wrong field.
---@param spec ResourceSpec
---@param options? table  the user's options: port, expect, shared_port, probes, check, start_hook, start_timeout
---   and stop_timeout override those of `spec`
---@return Resource
function resource.new(spec, options)
    local r = tables.merge({}, spec)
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
    r.sim_name, r.exclusive = r.sim_name or "service:" .. r.name, r.exclusive ~= false
    r.start = normalize_command(r.start, r.sim_name .. ".start")
    r.stop = normalize_command(r.stop, r.sim_name .. ".stop")
    r.kill = normalize_command(r.kill, r.sim_name .. ".kill") or r.stop
    r.recycle = normalize_command(not r.exclusive and r.recycle or nil, r.sim_name .. ".restart")
    r.status, r.explain = normalize_command(r.status), normalize_command(r.explain)
    return setmetatable(r, Resource)
end

--- Raises an error unless `options` is a table with only known keys, so that a misspelt key is not ignored.
---@param what string  the function that takes the options
---@param options any
---@param keys string  the known keys, separated by ", "; "…" stands for the options of resource.new
function resource.check_keys(what, options, keys)
    keys = keys:gsub("…", table.concat(OPTIONS, ", "))
    if type(options) ~= "table" then
        error(("%s takes a table, not a %s; write %s { key = value }"):format(what, type(options), what), 0)
    end
    for key in pairs(options) do
        if type(key) == "string" and not (", " .. keys .. ","):find(", " .. key .. ",", 1, true) then
            error(("%s has no key '%s'; there are: %s"):format(what, key, keys), 0)
        end
    end
end

--- Returns true if the value was created by resource.new.
---@param value any
---@return boolean
function resource.is_resource(value)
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

--- Reads the attributes of a child of <resources>, for a kind's `from_xml`. A "-" in a name becomes "_". Raises an
--- error for a missing or invalid attribute, or one that is neither in `types` nor an option of resource.new.
---@param element { tag: string, attributes: table<string, string>, where: string }
---@param types table<string, string>  by attribute: "string", "number", "integer" or "boolean"; append "!" if required
---@param common? table<string, string>  attributes to accept instead of the options of resource.new
---@return table options
function resource.read_attributes(element, types, common)
    local function raise_xml_error(text, ...)
        error(("%s: <%s>: %s"):format(element.where, element.tag, text:format(...)), 0)
    end
    local known, options = tables.merge({}, common or COMMON_ATTRIBUTES), {}
    for key, wanted in pairs(types) do
        known[key] = wanted:match "%l+"
    end
    for name, text in pairs(element.attributes) do
        local key = name:gsub("%-", "_")
        if not known[key] or name:find "_" then
            raise_xml_error("there is no attribute %s; there are: %s", name, (join_keys(known):gsub("_", "-")))
        end
        options[key] = CONVERT[known[key]](text)
        if options[key] == nil then
            raise_xml_error("%s=%q is not a valid %s", name, text, known[key])
        end
    end
    for key, wanted in pairs(types) do
        if wanted:find "!" and options[key] == nil then
            raise_xml_error("the attribute %s is missing", (key:gsub("_", "-")))
        end
    end
    return options
end

-- Status ------------------------------------------------------------------------------------------------------

local function send_command(r, verb, node, timeout, per_server)
    local fields = tables.merge({}, r[verb])
    fields.timeout = timeout
    if fields.op then
        fields.node, fields.per_server = node, per_server
        return address(fields)
    end
    return node:exec(fields)
end

--- Returns how many results of the current task the simulator has made up. The policy host sets this.
---@type fun(): integer
resource.count_invented = function() return 0 end

-- Calls a resource's own function. If the simulator does not know its commands, the model of the resource answers.
local function call_function(r, verb, node, timeout)
    local invented = resource.count_invented()
    local result, detail = r[verb](node)
    if resource.count_invented() == invented then
        return result, detail
    elseif verb ~= "status" then
        return node:exec { command = { verb }, effect = r.sim_name .. "." .. verb, housekeeping = true,
            timeout = timeout }
    end
    return node:exec { command = { verb }, query = "status:" .. r.sim_name, timeout = timeout }.out:match "^1 (%a+)"
end

local function parse_status(r, node, text)
    local status = r.parse and r.parse(text) or status_request.parse_line(text)
    if status and status.timed_out and (r.port or r.probes or r.check) then
        status.state = "running"
    elseif status and status.crashed and not status.restarts and node.owns_group and not node.clear then
        status.state, status.is_certain = "failed", status.state ~= "unknown"
    end
    return status or { state = "unknown", detail = "the status command has failed: " .. text:gsub("\n", "; ") }
end

-- Fetches the status of a resource that can't be part of the node's combined status request. On failure, returns what a
-- status checker does.
local function request_status_separately(r, node, per_server)
    if type(r.status) == "function" then
        local state, detail = call_function(r, "status", node, resource.status_timeout)
        if state == nil and not require("guard_text").lacks_return(r.status) then
            return nil, detail or "no answer"
        end
        return type(state) == "string" and status_request.parse_line(("%s: %s"):format(state, detail or ""))
            or resource.reject_result(r.status,
                ('the status of %s must return a state such as "running" or "stopped", not %s'):format(r.name, state))
    end
    local result = send_command(r, "status", node, resource.status_timeout, per_server)
    if result.unknown then
        return nil, remote.format_error(result), result.terminated
    end
    if result.failed and (result.out or ""):find "^no interface" then
        return { state = "stopped", unready = true, detail = "there is no interface " .. r.status.interface }
    elseif result.failed and (result.out or ""):find "^no link" then
        return { state = "stopped", unready = true, detail = ("the link of %s is down"):format(r.status.interface) }
    end
    return { state = result.ok and "running" or "stopped", detail = result.ok and "up" or "not there" }
end

-- Calls `on_found` if the status shows that the resource is not stopped.
local function report_found(on_found, status)
    if on_found and status and status.state ~= "stopped" and status.state ~= "unknown" and not status.unstarted then
        on_found()
    end
end

-- Treats a failed status check of a never started resource as "stopped" if an earlier resource, which may provide its
-- files, is stopped.
local function infer_stopped(statuses, i)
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

--- Returns a function that checks these resources, and the listeners on these ports, with one request. The function
--- waits. If it gets no status, it returns nil, why, and whether the node reported that it terminated a slow check. It
--- calls `on_found` as soon as a response shows an exclusive resource or a listener. For `reuse_since`, see
--- status_cache.make_requester.
---@param list Resource[]
---@param ports? integer[]  if given, even if empty, the request also gets the node's boot ID
---@return fun(node: Node, reuse_since: number?, on_found: function?): NodeStatus?, string?, boolean?
function resource.make_status_checker(list, ports)
    local items, item_of, addresses, is_watched = {}, {}, {}, {}
    for i, r in ipairs(list) do
        if type(r.status) == "table" and r.status.command then
            items[#items + 1] = status_request.make_item(r)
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
    local request_batch = status_cache.make_requester(items, addresses)
    return function(node, reuse_since, on_found)
        local statuses, answer = { ports = {} }, nil
        if #items > 0 then
            local result
            answer, result = request_batch(node, resource.status_timeout, reuse_since)
            if not answer then
                return nil, remote.format_error(result), result.terminated
            end
            statuses.requested_at = answer.requested_at
        end
        for i = n_commands + 1, #items do
            local status = status_request.parse_line(answer[i] or "")
            if items[i].port then
                statuses.ports[items[i].port] = status
                    or { state = "unknown", detail = (answer[i] or "no output"):match "[^\n]*" }
                report_found(on_found, statuses.ports[items[i].port])
            elseif status and status.state ~= "unknown" then
                statuses.boot, statuses.shutdown = status.detail, status.state == "stopped"
                statuses.grant, statuses.report = status.grant, status
            end
        end
        for i, r in ipairs(list) do
            statuses[i] = item_of[i] and parse_status(r, node, answer[item_of[i]] or "no output")
            report_found(r.exclusive and on_found, statuses[i])
        end
        for i, r in ipairs(list) do
            local why, terminated
            if is_watched[i] and answer and not remote.is_windows(node) then
                if not answer[r] then -- Cache the IP address's status with the node's combined status response.
                    answer[r], why, terminated = request_status_separately(r, node)
                end
                statuses[i] = answer[r] and tables.merge({}, answer[r])
            elseif not item_of[i] then
                statuses[i], why, terminated = request_status_separately(r, node, reuse_since ~= nil)
            end
            if not statuses[i] then
                return nil, why, terminated
            elseif statuses[i].unstarted then
                infer_stopped(statuses, i)
            end
            report_found(r.exclusive and on_found, statuses[i])
        end
        return statuses
    end
end

local LOGIN_TIME = 45 -- seconds until a new PowerShell has loaded its modules, at most

local checkers = {} -- status checker functions, by resource

local function request_status(r, node)
    r = r.original or r
    checkers[r] = checkers[r] or resource.make_status_checker { r }
    local statuses, why = checkers[r](node)
    return statuses and statuses[1], why
end

--- Returns the state of one resource on a node, without regard to its probes. Waits.
---@param r Resource
---@param node Node
---@return string? state  nil: the node does not answer
---@return string detail
function resource.status(r, node)
    local status, why = request_status(r, node)
    return status and status.state, status and status.detail or why
end

--- Returns true if a status check that has just failed took its whole timeout. A check that the node terminates
--- usually ends earlier.
---@param began number  the value of `now()` when the check began
---@return boolean
function resource.has_status_timed_out(began)
    return now() - began >= 0.95 * resource.status_timeout
end

--- Like `resource.status`, for checks. On Windows it also waits for a slow login. Waits.
---@param r Resource
---@param node Node
---@return string? state  nil: the node does not answer
---@return string detail
function resource.await_status(r, node)
    local ends = now() + (remote.is_windows(node) and LOGIN_TIME or 0)
    while true do
        local began = now()
        local state, detail = resource.status(r, node)
        if state or not resource.has_status_timed_out(began) or now() >= ends then
            return state, detail
        end
    end
end

--- Returns whether the resource is running or stopped, for checks and fences. Waits.
---@param r Resource
---@param node Node
---@return boolean? running  nil: the resource is in another state, or the node does not answer
---@return string detail
function resource.is_running(r, node)
    local state, detail = resource.await_status(r, node)
    if state == "running" or state == "stopped" then
        return state == "running", ("%s is %s"):format(r.name, state)
    elseif state == nil or state == "unknown" then
        return nil, "can't get the status: " .. detail
    end
    return nil, ("%s is %s: %s"):format(r.name, state, detail)
end

-- Start, stop and kill ----------------------------------------------------------------------------------------

--- Records what the current task is waiting for, for the message "timed out after …". The policy host sets this.
---@type fun(text: string)
resource.set_wait_reason = function(_) end

--- Raises an error, as a bug of the policy, at the function that has returned a wrong value. The policy host sets this.
---@type fun(f: function, text: string)
resource.reject_result = function(_, text) error(text, 0) end

--- Sleeps until the caller's deadline if the node has terminated the command, which it does shortly before the timeout.
--- The step then ends as timed out, not as unanswered.
---@param result Result  the result of a command whose timeout was that of its whole step
---@param timeout number  seconds
---@return Result result  the argument `result`, unchanged
function resource.await_timeout(result, timeout)
    if result.terminated then
        resource.set_wait_reason(result.detail:match "^timed out[^:]*: (.*)" or result.detail)
        sleep(timeout)
    end
    return result
end

-- Runs a resource's command. Returns success (nil: the node does not answer), the error, and any status that it
-- printed.
local function run_command(r, verb, node, timeout)
    local command = r[verb]
    if type(command) == "function" then
        local done, why = call_function(r, verb, node, timeout)
        if type(done) == "table" then
            return remote.to_outcome(resource.await_timeout(done, timeout))
        end
        return done or done == nil and why == nil or done, why
    end
    local result = resource.await_timeout(send_command(r, verb, node, timeout), timeout)
    local done, why = remote.to_outcome(result)
    return done, why, done and not command.op and status_request.parse_line(result.out) or nil
end

-- Polls the status until `evaluate` returns true or false for it. Returns nil if the node has stopped answering.
-- During the first `reuse_for` seconds, the status "running" is not requested again.
local function poll_status(r, node, status, reuse_for, evaluate)
    local began = now()
    local answered, why = began, nil
    while true do
        if not status then
            status, why = request_status(r, node)
        end
        if status then
            answered = now()
            local done, detail = evaluate(status)
            if done ~= nil then
                return done, detail
            end
            resource.set_wait_reason(detail or ("%s is %s: %s"):format(r.name, status.state, status.detail))
        elseif now() - answered >= resource.status_timeout then
            return nil, why
        end
        -- A service opens its port soon after its start, and a probe is much cheaper than a status check.
        status = status and status.state == "running" and now() - began < reuse_for and status or nil
        sleep(math.min((status and 0.005 or 0.05) + (now() - began) / 10, 1))
    end
end

local function explain_start_failure(r, node, otherwise)
    local result = r.explain and send_command(r, "explain", node, 3)
    local text = result and result.ok and result.out:match "^%s*(.-)%s*$":gsub("%s*\n%s*", " | ")
    return text and text ~= "" and text or otherwise
end

local function call_with_timeout(timeout, operation, ...)
    local outcome = deadline(timeout, function(...) return { operation(...) } end, ...)
    if not outcome then
        return false, ("timed out after %g s"):format(timeout)
    end
    return outcome[1], outcome[2]
end

--- Runs the start command, then polls until the resource is running or has failed. Waits.
---@param r Resource
---@param node Node
---@param timeout? number  seconds, enforced by the caller (default: this function enforces the resource's timeout)
---@param is_ready? fun(): boolean?, string?  called once the resource runs; polling continues while it returns nil
---@return boolean? done  nil: the node does not answer
---@return string? why
function resource.start(r, node, timeout, is_ready)
    if not timeout then
        timeout = r.start_timeout or resource.DEFAULT_TIMEOUT
        return call_with_timeout(timeout, resource.start, r, node, timeout, is_ready)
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
    return poll_status(r, node, first, 0.25, function(status)
        if status.state == "running" then
            grace_until = -math.huge
            if is_ready then
                return is_ready()
            end
            return true, r.name .. " is running"
        elseif not sent or (status.state == "failed" or status.state == "stopped") and now() >= grace_until then
            return false, explain_start_failure(r, node,
                why or ("%s is %s after Baton started it: %s"):format(r.name, status.state, status.detail))
        end
    end)
end

-- Runs the command `verb`, which is "stop" or "kill", and waits until an exclusive resource has stopped.
local function terminate(verb, r, node, timeout)
    local sent, why, first = run_command(r, verb, node, timeout)
    if sent == nil or not r.exclusive then
        return sent, why
    end
    local last_state
    local done, detail = poll_status(r, node, first, 0, function(status)
        local state = status.state
        if state == "stopped" and (sent or r.status_is_proof) then
            return true, r.name .. " is stopped"
        elseif last_state == "starting" and state == "running" then -- Windows can't stop a starting service.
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

--- Runs the stop command regardless of the resource's state, then polls until the resource is proven stopped. Waits.
---@param r Resource
---@param node Node
---@param timeout? number  seconds, as for resource.start
---@return boolean? done  nil: the node does not answer
---@return string? why
function resource.stop(r, node, timeout)
    if not timeout then
        timeout = r.stop_timeout or resource.DEFAULT_TIMEOUT
        return call_with_timeout(timeout, resource.stop, r, node, timeout)
    end
    if r.before_stop then
        r.before_stop(node)
    end
    return terminate("stop", r, node, timeout)
end

--- Like resource.stop, for a resource that is started again at once: runs its `recycle` instead, if it has one.
---@param r Resource
---@param node Node
---@param timeout number  seconds, enforced by the caller
---@return boolean? done  nil: the node does not answer
---@return string? why
function resource.recycle(r, node, timeout)
    if r.recycle then
        return terminate("recycle", r, node, timeout)
    end
    return resource.stop(r, node, timeout)
end

--- Runs the kill command, then polls until the resource is proven stopped. Waits.
---@param r Resource
---@param node Node
---@param timeout? number  seconds, enforced by the caller (default: this function enforces 10 s)
---@return boolean? done  nil: the node does not answer
---@return string? why
function resource.kill(r, node, timeout)
    if not timeout then
        return call_with_timeout(10, resource.kill, r, node, 10)
    end
    return terminate("kill", r, node, timeout)
end

return resource
