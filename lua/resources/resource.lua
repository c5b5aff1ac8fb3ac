--- Defines resources, and starts, stops and checks one resource on one node.
---
--- A kind of resource is a module that calls `resource.new`. The engine handles the order of the resources, the
--- deadlines and the escalation of a stop. Callers add the step and the resource's name to an error.

local boolean          = require "boolean"
local duration         = require "duration"
local remote           = require "remote"
local resource_command = require "resource_command"
local status_checker   = require "status_checker"
local status_request   = require "status_request"
local tables           = require "tables"

local resource = {}

local Resource = {}

--- Default start and stop timeout in seconds, if none is configured and the resource reports none.
resource.DEFAULT_TIMEOUT = 300

---@class ResourceHost
---@field status_timeout? number  seconds for one status request
---@field set_wait_reason? fun(text: string)  records what the current task waits for, for "timed out after …"
---@field reject_result? fun(f: function, text: string)  raises an error at a function that has returned a wrong value
---@field make_poll? fun(node: Node, fields: table): Poll  prepares a request of `node:exec` that is sent many times
---@field count_invented? fun(): integer  returns how many results of the current task the simulator has made up
---@field get_status_proof? fun(): StatusProof

--- Sets fields of this module. Only the runtime calls this.
---@param fields ResourceHost
function resource.configure(fields)
    tables.merge(resource, fields)
    tables.merge(resource_command, fields)
end

resource.configure {
    status_timeout = 5,
    set_wait_reason = function() end,
    count_invented = function() return 0 end,
}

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
---   prints counts as the first status poll. A first line "warning: TEXT" goes into the log and the history
---@field kill? Command         stops the resource by force (default: `stop`)
---@field recycle? Command      takes the place of `stop` in a restart on the same node, if the resource is not
---   exclusive and can renew its processes while it serves
---@field status Command        prints a status line (see status_request.lua) and exits with 0
---@field parse? fun(output: string): ResourceStatus?  a parser for a status command with another output format
---@field explain? Command  a command that prints why a start has failed
---@field start_hook? string    the programs in hooks/NAME.d run before each start, and their failure fails the start
---@field before_start? string  a shell command that runs on the node before each start; its failure fails the start
---@field before_stop? fun(node: Node)  runs before the stop command, and may wait
---@field after_stop? fun(node: Node)   runs when the resource is proven stopped, and may wait
---@field start_timeout? Duration seconds; set it only if configured, because it overrides a timeout that the status
---   reports
---@field stop_timeout? Duration  seconds; set it only if configured, like start_timeout
---@field start_grace? Duration   seconds after a successful start in which the status may still be stopped or failed
---@field status_is_proof? boolean  the status "stopped" proves that nothing is left, even if the stop command has
---   failed
---@field address? boolean      the resource is a client address: if lost, it is restored without a service restart
---@field disk? boolean         the resource is a file system or volume: a stop script stops it after all processes
---@field directory? string     the mount point, if the resource mounts a file system
---@field exclusive? boolean    false: the resource may run on two nodes, and its stop is not awaited (default: true)
---@field optional? boolean     the service works without it: it starts last, is restarted alone, and moves nothing
---@field stops_first? boolean  the resource is stopped before all others, regardless of its position in the list
---@field port? integer         a TCP port, which is probed. A listener on it blocks a start on other nodes
---@field expect? string        the required prefix of the first line that the service sends on `port`
---@field page? string          a path on `port`, or a URL, that must answer with an HTTP status below 400
---@field listen? "floating"|"local"  where `port` is probed instead of the node's address: at the first floating
---   address, or on the node itself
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
---@field is_required? boolean  a service that must run on all nodes; Baton does not move it
---@field original? Resource  the resource of which this is a temporary copy

local KEYS = {
    kind = "string", name = "string", system = "string", sim_name = "string", start = "command", stop = "command",
    start_hook = "string", before_start = "string", recycle = "command",
    kill = "command", status = "command", parse = "function", explain = "command", before_stop = "function",
    after_stop = "function", start_timeout = "duration", stop_timeout = "duration", address = "boolean",
    exclusive = "boolean", stops_first = "boolean", port = "number", expect = "string", shared_port = "boolean",
    probes = "table", check = "string", checks = "table or function", unit = "string",
    start_grace = "duration", status_is_proof = "boolean", directory = "string", tripwire = "boolean",
    disk = "boolean", autostart = "table", interface = "string", page = "string", listen = "string",
    optional = "boolean",
}

-- The options that every kind of resource accepts from a policy.
local OPTIONS = { "port", "expect", "page", "listen", "shared_port", "probes", "check", "start_timeout",
    "stop_timeout", "start_hook", "before_start", "optional" }

local function join_keys(set)
    return table.concat(tables.list_keys(set), ", ")
end

local function is_command(value)
    if type(value) == "table" then
        return value[1] or value.command or value.op
    end
    return type(value) == "function"
end

local function check_field(spec, key, value)
    local wanted = KEYS[key]
    if not wanted then
        error(("resource %s has no key '%s'; there are: %s"):format(spec.name, key, join_keys(KEYS)), 0)
    elseif wanted == "command" then
        if not is_command(value) then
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
    if command[1] then
        return { command = command, effect = effect }
    end
    return tables.merge({ effect = effect }, command)
end

--- Creates a resource from its start, stop and status commands. Raises an error for a missing, unknown or wrong field.
---@param spec ResourceSpec
---@param options? table  the user's options: port, expect, page, listen, shared_port, probes, check, start_hook,
---   before_start, optional, start_timeout and stop_timeout override those of `spec`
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
        if KEYS[key] == "duration" then
            r[key] = duration.to_seconds(value, ("resource %s: %s"):format(r.name, key))
        else
            check_field(r, key, value)
        end
    end
    r.sim_name = r.sim_name or "service:" .. r.name
    r.exclusive = r.exclusive ~= false
    if r.exclusive then
        r.recycle = nil
    elseif r.before_start then
        error(("resource %s may run on two nodes, so before-start could touch data that is in use; remove it")
            :format(r.name), 0)
    end
    r.start = normalize_command(r.start, r.sim_name .. ".start")
    r.stop = normalize_command(r.stop, r.sim_name .. ".stop")
    r.kill = normalize_command(r.kill, r.sim_name .. ".kill") or r.stop
    r.recycle = normalize_command(r.recycle, r.sim_name .. ".restart")
    r.status = normalize_command(r.status)
    r.explain = normalize_command(r.explain)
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
    local delimited = ", " .. keys .. ","
    for key in pairs(options) do
        if type(key) == "string" and not delimited:find(", " .. key .. ",", 1, true) then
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

local function is_resource_or_list(item)
    if type(item) ~= "table" then
        return false
    end
    return resource.is_resource(item) or item[1] or next(item) == nil
end

--- Returns the resources of a nested list as one list. Raises an error for any other item.
---@param items Resource|table
---@return Resource[]
function resource.flatten(items)
    if resource.is_resource(items) then
        return { items }
    elseif type(items) ~= "table" then
        error("resources must be a list, such as { systemd.unit { \"NAME\" } }", 0)
    end
    tables.reject_gaps(items, "resources")
    local list = {}
    for i, item in ipairs(items) do
        if not is_resource_or_list(item) then
            error(("resources: item %d is a %s, not a resource; make it with systemd.unit { … } and the like")
                :format(i, type(item)), 0)
        end
        list = tables.join(list, resource.flatten(item))
    end
    return list
end

local COMMON_ATTRIBUTES = { port = "integer", expect = "string", shared_port = "boolean", check = "string",
    before_start = "string", start_timeout = "duration", stop_timeout = "duration", page = "string", listen = "string",
    optional = "boolean" }

local function unless_negative(number)
    if number and number >= 0 then
        return number
    end
end

local CONVERT = {
    string = tostring,
    number = function(text) return unless_negative(tonumber(text)) end,
    duration = function(text) return unless_negative(duration.parse(text)) end,
    integer = function(text) return math.tointeger(tonumber(text:match "^%d+$" or "")) end,
    boolean = boolean.parse,
}
local EXAMPLES = { duration = "; write 90, 90s or 10m", boolean = "; write true or false" }

--- Reads an XML element's attributes, for the `from_xml` of your kind of resource. A "-" in a name becomes "_".
--- Raises an error for a missing or invalid attribute, or one that is neither in `types` nor an option of resource.new.
---@param element { tag: string, attributes: table<string, string>, where: string }
---@param types table<string, string>  by attribute: "string", "number", "integer", "duration" (read as seconds) or
---   "boolean"; append "!" if required
---@param common? table<string, string>  attributes to accept instead of the options of resource.new
---@return table options
function resource.read_attributes(element, types, common)
    local function raise_xml_error(text, ...)
        error(("%s: <%s>: %s"):format(element.where, element.tag, text:format(...)), 0)
    end
    local known = tables.merge({}, common or COMMON_ATTRIBUTES)
    local options = {}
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
            raise_xml_error("%s=%q is not a valid %s%s", name, text, known[key], EXAMPLES[known[key]] or "")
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

resource.make_status_checker = status_checker.new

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
---@return boolean? unready  see ResourceStatus
function resource.status(r, node)
    local status, why = request_status(r, node)
    if not status then
        return nil, why
    end
    return status.state, status.detail, status.unready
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
    local patience = remote.is_windows(node) and LOGIN_TIME or 0
    local ends = now() + patience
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

--- Judges the result of a command whose timeout was that of its whole step. Waits.
---@param verb string  such as "start" or "stop"
---@param result Result
---@param timeout number  seconds
---@return boolean? done  nil: the node does not answer
---@return string? why
---@return table? status  if there is no need to request one
function resource.judge_result(verb, result, timeout)
    if verb == "stop" and result.terminated then
        -- The node answers, so a kill may work, even if its status checks are too slow to tell.
        return false, result.detail, { state = "failed", detail = result.detail }
    end
    local done, why = remote.to_outcome(resource.await_timeout(result, timeout))
    return done, why
end

-- Runs a resource's command. Returns success (nil: the node does not answer), the error, and any status and warning
-- that it printed.
local function run_command(r, verb, node, timeout)
    local command = r[verb]
    if type(command) == "function" then
        local done, why = resource_command.call(r, verb, node, timeout)
        if type(done) == "table" then
            return resource.judge_result(verb, done, timeout)
        elseif done == nil and why == nil then
            return true
        end
        return done, why
    end
    local result = resource_command.send(r, verb, node, timeout)
    local warning = (result.out or ""):match "^warning: ([^\n]+)"
    if warning then
        log("warning", ("%s %s on %s: %s"):format(verb, r.name, node.name, warning))
    end
    local done, why, status = resource.judge_result(verb, result, timeout)
    if done and not command.op then
        status = status_request.parse_line(result.out)
    end
    return done, why, status, warning
end

-- Polls the status until `evaluate` returns true or false for it. Returns nil if the node has stopped answering.
-- During the first `reuse_for` seconds, the status "running" is not requested again.
local function poll_status(r, node, status, reuse_for, evaluate)
    local began = now()
    local answered = began
    local why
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
        local is_reusable = status and status.state == "running" and now() - began < reuse_for
        local pause = is_reusable and 0.005 or 0.05
        if not is_reusable then
            status = nil
        end
        sleep(math.min(pause + (now() - began) / 10, 1))
    end
end

local function explain_start_failure(r, node, otherwise)
    if not r.explain then
        return otherwise
    end
    local result = resource_command.send(r, "explain", node, 3)
    if not (result.ok and result.out:find "%S") then
        return otherwise
    end
    local trimmed = result.out:match "^%s*(.-)%s*$"
    return (trimmed:gsub("%s*\n%s*", " | "))
end

local function call_with_timeout(timeout, operation, ...)
    local outcome = deadline(timeout, function(...) return { operation(...) } end, ...)
    if not outcome then
        return false, ("timed out after %g s"):format(timeout)
    end
    return outcome[1], outcome[2]
end

-- Runs the before-start command, but only if the resource is stopped, because the command may delete a lock. Returns
-- the same as resource.start.
local function run_before_start(r, node, timeout)
    local status, why = request_status(r, node)
    if not status then
        return nil, why
    elseif status.state ~= "stopped" then
        log(("before-start is skipped on %s, because %s is %s"):format(node.name, r.name, status.state))
        return true
    end
    local result = node:exec { command = remote.command_line(r.before_start), effect = "before_start",
        summary = r.before_start .. "  # before_start", timeout = timeout }
    return remote.to_outcome(resource.await_timeout(result, timeout), "before-start")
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
    if r.start_hook then
        local hooks = hook(r.start_hook).run(node)
        if not hooks.ok then
            return false, ("the hook %s has failed: %s"):format(r.start_hook, hooks.detail)
        end
    end
    if r.before_start then
        local done, why = run_before_start(r, node, timeout)
        if not done then
            return done, why
        end
    end
    local proof = resource.get_status_proof()
    proof:begin_start(r, node)
    local began = now()
    local sent, why, first = run_command(r, "start", node, timeout)
    local is_reply_lost = sent == nil and now() - began < 0.95 * timeout
    if sent or is_reply_lost then
        proof:keep_start(r, node)
    end
    if sent == nil then
        return nil, why
    end
    local grace_until = now() + (r.start_grace or 0)
    return poll_status(r, node, first, 0.25, function(status)
        proof:observe(r, status)
        proof:flush()
        if status.state == "running" then
            grace_until = -math.huge
            if is_ready then
                return is_ready()
            end
            return true, r.name .. " is running"
        end
        local is_down = status.state == "failed" or status.state == "stopped"
        local has_died = is_down and now() >= grace_until
        if has_died and sent and r.exclusive and not proof:has_seen(r) then
            proof:set_start(r, node, "unseen")
            run_command(r, "stop", node, timeout) -- The resource may run all the same.
            return false, ("%s has started, but its status check has never seen it run: %s")
                :format(r.name, status.detail)
        elseif has_died or not sent then
            local reason = why or ("%s is %s after Baton started it: %s"):format(r.name, status.state, status.detail)
            return false, explain_start_failure(r, node, reason)
        end
    end)
end

-- Runs the command `verb`, which is "stop", "kill" or "recycle", and waits until an exclusive resource has stopped.
local function terminate(verb, r, node, timeout)
    local sent, why, first, warning = run_command(r, verb, node, timeout)
    if sent == nil or not r.exclusive then
        return sent, why
    end
    local last_state
    local done, detail = poll_status(r, node, first, 0, function(status)
        local state = status.state
        local is_proof = sent or r.status_is_proof
        if state == "stopped" and is_proof then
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
    if warning then -- The detail goes into the history.
        return done, ("%s; %s"):format(warning, detail)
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
