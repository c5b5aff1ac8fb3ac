--- IIS on a Windows node: an application pool, and the web sites that it serves.
--
-- Start-WebAppPool and Stop-WebAppPool throw where the pool is in that state already, so a look
-- comes first. A pool is stopped some time after Stop-WebAppPool has ended, and can't be started before.

local powershell = require "powershell"
local remote     = require "remote"

local iis = {}

local POOL = script_file "iis/pool.ps1" .. "\n"
local STATE = POOL .. script_file "iis/state.ps1"

local START = POOL .. [[
while ($state -eq 'Stopping') { Start-Sleep -Milliseconds 200; $state = "$((Get-WebAppPoolState -Name $name).Value)" }
if ($state -ne 'Started') { Start-WebAppPool -Name $name }]]

local STOP = POOL .. "if ($state -ne 'Stopped' -and $state -ne 'Stopping') { Stop-WebAppPool -Name $name }"

local BINDINGS = script_file "iis/bindings.ps1"

local stopped = { [3] = true }

--- An application pool, as a Service.
---@param name string  "SmarterMail"
---@param options? { deadline?: number, attempts?: integer }
---@return Service
function iis.pool(name, options)
    local deadline = options and options.deadline or 30
    local title, thing = "application pool " .. name, "service:pool-" .. name
    local words = { yes = title .. " is started", no = title .. " is stopped" }

    local function look(node)
        local fields = { timeout = math.min(deadline / 2, 10), asks = thing .. ".running" }
        local result = powershell.run(node, fields, STATE, name)
        return remote.answer(result, stopped, words)
    end

    local function command(verb, script)
        return function(node)
            local result = powershell.run(node, { timeout = deadline, effect = thing .. "." .. verb }, script, name)
            return remote.done(result, verb .. " the " .. title)
        end
    end
    local start_on, stop_on = command("start", START), command("stop", STOP)

    local function restart_on(node)
        stop_on(node)
        return start_on(node)
    end

    return {
        name = "pool-" .. name,
        look = look,
        restart_on = restart_on,
        kill_on = stop_on,
        start = action { name = "start the " .. title, run = start_on, look = look, deadline = deadline,
            attempts = options and options.attempts, effect = thing .. ".start" },
        stop = action { name = "stop the " .. title, run = stop_on, deadline = deadline, effect = thing .. ".stop",
            look = function(node)
                local up, detail, unasked = look(node)
                if up == nil then
                    return nil, detail, unasked
                end
                return not up, detail
            end },
        restart = action { name = "restart the " .. title, effect = thing .. ".restart", deadline = deadline,
            run = restart_on },
    }
end

--- What the web sites of a pool are bound to: "10.9.0.100:80:" each; nil and why. Waits.
---@param node Node
---@param pool string
---@return string[]?
---@return string? why
function iis.bindings(node, pool)
    local result = powershell.run(node, { timeout = 25 }, BINDINGS, pool)
    if not result.ok then
        return remote.unanswered(result)
    end
    local list = {}
    for binding in result.out:gmatch "binding (%S*)" do
        list[#list + 1] = binding
    end
    return list
end

return iis
