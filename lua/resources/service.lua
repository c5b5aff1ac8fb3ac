--- Services: start, stop, restart and look at a program on a node.
--
-- Each constructor returns a `Service`. Its actions are safe to run twice: they look first,
-- and end when a look sees what they want, not when the command returns.

local remote = require "remote"

local service = {}

local UNIT_STATUS = script_file "service/status.sh"
local UNIT_JOURNAL = script_file "service/journal.sh"

--- Something that runs on a node.
---@class Service
---@field name string
---@field start Action       ends when it is seen running
---@field stop Action        ends when it is seen stopped
---@field restart Action     ends when it is seen running again
---@field look fun(node: Node): boolean?, string  does it run? nil: can't say
---@field restart_on fun(node: Node): boolean, string?  the restart itself, for remedies
---@field kill_on fun(node: Node): boolean?, string?  its processes are killed, not asked; for fences

-- LSB: 1 and 2 are dead with a file left behind, 3 is not running, 4 and up say nothing. But
-- 1 is also what sudo ends with when it refuses, which is no answer.
local lsb_stopped = param.sudo and { [3] = true } or { [1] = true, [2] = true, [3] = true }

---@class ServiceSpec
---@field name string          as reasons and the journal name it
---@field start string[]       command
---@field stop string[]        command
---@field restart? string[]    command; else stop and start
---@field status string[]      command: exit 0 runs, a code in `stopped` does not, others: can't say
---@field kill? string[]       command that stops it by force; `stop` if missing
---@field stopped? table<integer, boolean>  exit codes of `status`; LSB's 1, 2 and 3 if missing
---@field deadline? number     seconds for one start or stop (30)
---@field attempts? integer    of a start, in a move (1)
---@field unit? string         the unit that may start it at boot, whoever has the baton

--- The unit of each start action, for preflight: one that starts at boot starts beside another server.
---@type table<Action, string>
service.units = {}

-- During a move each look is time in which nobody serves. Two are spared if their answer is known (seconds):
local JUST_NOW = 0.01 -- its stop has seen it stopped, and the group confirms the server out
local LATELY   = 1    -- it was seen stopped, so its start has something to do

---@class ServiceWays
---@field name string
---@field look Look           does it run?
---@field run fun(node: Node, verb: "start"|"stop"|"restart"|"kill"): boolean?, string?
---@field restarts? boolean   `run` knows "restart"; else that is a stop and a start
---@field deadline number     seconds for one start or stop
---@field attempts? integer   of a start, in a move (1)

--- A service from a function that looks at it and one that commands it.
---@param ways ServiceWays
---@return Service
function service.new(ways)
    local name, deadline = ways.name, ways.deadline
    local thing = "service:" .. name -- as the simulated world calls it

    -- For each node, since the last command there: when it was asked and seen stopped, and when its stop saw that.
    local known = {}

    -- An answer that a command has overtaken is kept in a table that is forgotten already.
    local function ask(node, by_stop)
        local seen, asked = known[node.name] or {}, now()
        known[node.name] = seen
        local runs, detail, unasked = ways.look(node)
        seen.stopped = runs == false and asked or nil
        seen.by_stop = runs == false and by_stop and now() or nil
        return runs, detail, unasked
    end

    local function command(verb)
        return function(node)
            known[node.name] = nil
            local done, why = ways.run(node, verb)
            known[node.name] = nil
            return done, why
        end
    end
    local start_on, stop_on = command "start", command "stop"

    local restart_on = ways.restarts and command "restart" or function(node)
        -- A stop that complains is no reason not to start: what counts is what runs then.
        local _, stop_why = stop_on(node)
        local done, why = start_on(node)
        if not done and stop_why then
            why = why .. " (before it: " .. stop_why .. ")"
        end
        return done, why
    end

    local function look(node)
        local at = known[node.name] and known[node.name].by_stop
        if at and now() - at < JUST_NOW then
            return false, name .. " is stopped"
        end
        return ask(node)
    end

    local function may_run_already(node, acted_at)
        local at = known[node.name] and known[node.name].stopped
        return not (at and at > acted_at and now() - at < LATELY)
    end

    local function has_stopped(node)
        local runs, detail, unasked = ask(node, true)
        if runs == nil then
            return nil, detail, unasked
        end
        return not runs, detail
    end

    return {
        name = name,
        look = look,
        restart_on = restart_on,
        kill_on = command "kill",
        start = action { name = "start " .. name, run = start_on, look = look, look_before = may_run_already,
            attempts = ways.attempts, effect = thing .. ".start", deadline = deadline },
        stop = action { name = "stop " .. name, run = stop_on, look = has_stopped, effect = thing .. ".stop",
            deadline = deadline },
        restart = action { name = "restart " .. name, run = restart_on, effect = thing .. ".restart",
            deadline = deadline },
    }
end

local JOURNAL_MAX = 170 -- bytes that fit into a reason, beside the names of the step and the node

-- The last lines of a unit's journal, in one line; nil if the login may not read it.
local function read_journal(node, unit)
    local result = node:exec { command = remote.shell(UNIT_JOURNAL, unit), timeout = 3, asks = "journal" }
    local lines = {}
    for line in result.out:gmatch "%S[^\n]*" do
        lines[#lines + 1] = line
    end
    while #lines > 1 and #table.concat(lines, " | ") > JOURNAL_MAX do
        table.remove(lines, 1)
    end
    return lines[1] and table.concat(lines, " | ")
end

--- A service from its own commands.
---@param spec ServiceSpec
---@return Service
function service.commands(spec)
    local name, deadline = spec.name, spec.deadline or 30
    local stopped = spec.stopped or lsb_stopped
    local thing = "service:" .. name
    for _, key in ipairs { "status", "start", "stop" } do
        if type(spec[key]) ~= "table" or #spec[key] == 0 then
            error(("service %s: %s is a command, a list of words"):format(name, key), 2)
        end
    end

    local words = { yes = name .. " runs", no = name .. " is stopped" }
    local started_at = {} -- by node
    local made = service.new {
        name = name, deadline = deadline, attempts = spec.attempts, restarts = spec.restart ~= nil,
        look = function(node)
            local result = node:exec {
                command = spec.status, timeout = math.min(deadline, 5), asks = thing .. ".running",
            }
            local runs, detail, unasked = remote.answer(result, stopped, words)
            -- `systemctl start` succeeds for a simple unit whose program exits a moment later.
            if runs == false and spec.unit and result.out == "failed\n" and started_at[node.name]
                and now() - started_at[node.name] < deadline then
                detail = name .. " has failed: " .. (read_journal(node, spec.unit) or "see its journal")
            end
            return runs, detail, unasked
        end,
        run = function(node, verb)
            local result = node:exec { command = spec[verb] or spec.stop, timeout = deadline,
                effect = thing .. "." .. (verb == "kill" and "stop" or verb) }
            started_at[node.name] = (verb == "start" or verb == "restart") and now() or nil
            -- systemctl has a useful message of its own for a unit that is missing or masked.
            local journal = result.failed and spec.unit and (result.err == "" or result.err:find "journalctl")
                and read_journal(node, spec.unit)
            if journal then
                return false, ("%s %s: %s"):format(verb, name, journal)
            end
            return remote.done(result, verb .. " " .. name)
        end,
    }
    service.units[made.start] = spec.unit
    return made
end

-- A unit whose stop hangs is killed first: then its stop has nothing to wait for.
local KILL_UNIT = [[
systemctl kill --kill-whom=all --signal=KILL -- "$1"
systemctl stop -- "$1"]]

--- A systemd unit. While it is starting or stopping there is no answer yet.
---@param unit string  "postfix.service"
---@param options? { deadline?: number, attempts?: integer }
---@return Service
function service.systemd(unit, options)
    local function systemctl(verb)
        return remote.as_root { "systemctl", verb, "--", unit }
    end
    return service.commands {
        name = unit,
        unit = unit,
        start = systemctl "start",
        stop = systemctl "stop",
        restart = systemctl "restart",
        kill = remote.shell(KILL_UNIT, unit),
        status = { "sh", "-c", UNIT_STATUS, "sh", unit },
        stopped = { [3] = true, [4] = true },
        deadline = options and options.deadline, attempts = options and options.attempts,
    }
end

--- A service of /etc/init.d, by `service NAME start|stop|status`.
---@param name string
---@param options? { deadline?: number, attempts?: integer }
---@return Service
function service.sysv(name, options)
    local function init(verb)
        return remote.as_root { "service", name, verb }
    end
    return service.commands {
        name = name,
        unit = name,
        start = remote.detached { "service", name, "start" },
        stop = init "stop",
        status = init "status",
        deadline = options and options.deadline, attempts = options and options.attempts,
    }
end

--- A function for `serving`: true while any part of it is there (a floating address that is
--- up, a service that runs), false only when all of it is certainly gone. A node that is
--- half stopped still counts as serving, so it is never taken for confirmed out. The third value says
--- how much of it is there, 1 for all: if a part is missing for half a minute it is started again.
---@param parts Look[]
---@return fun(node: Node): boolean?, string, number?
function service.any_of(parts)
    if #parts == 1 then
        return parts[1]
    end
    return function(node)
        local answers, details, shares, jobs = {}, {}, {}, {}
        for i, look in ipairs(parts) do
            jobs[i] = function()
                local answer, detail, more = look(node)
                shares[i] = answer == true and type(more) == "number" and more or 1
                -- nil can't be kept in a list: unknown has its own word.
                answers[i] = answer == nil and "unknown" or answer
                details[i] = detail or ""
                if type(answer) == "table" then -- the result of a request
                    answers[i] = answer.ok or not answer.failed and "unknown"
                    details[i] = answer.detail
                elseif answer ~= nil and type(answer) ~= "boolean" then
                    error(("a look answers true, false, nil or a result, not a %s"):format(type(answer)), 0)
                end
            end
        end
        parallel(table.unpack(jobs))
        local up, down, some = 0, 0, false
        for i = 1, #parts do
            some = some or answers[i] == true
            if answers[i] == false then
                down = down + 1
            elseif answers[i] == true and shares[i] > 0 then -- A part may have parts itself.
                up, down = up + shares[i], down + 1 - shares[i]
            end
        end
        local share -- not known where a part can't be seen
        if up > 0 and (down > 0 or up == #parts) then
            share = up / #parts
        end
        if not some and down < #parts then
            return nil, table.concat(details, "; ")
        end
        return some, table.concat(details, "; "), share
    end
end

return service
