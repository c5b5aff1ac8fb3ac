--- Runs the engine's steps that start, stop and kill one resource of the list, and the sync that ends a stop.

local eviction        = require "eviction"
local listeners       = require "listeners"
local node_hooks      = require "node_hooks"
local optional_bars   = require "optional_bars"
local permit          = require "permit"
local remote          = require "remote"
local resource        = require "resource"
local same_data       = require "same_data"
local service_repairs = require "service_repairs"
local shared_text     = require "shared_text"
local start_probes    = require "start_probes"

local resource_steps = {}

local SYNC = shared_text.new(script_file "linux/mounts.sh" .. "\n" .. script_file "linux/sync.sh")
local RESET_TIMER = 'id=$(systemctl show --value -p Id -- "$1") && rm -f -- "/var/lib/systemd/timers/stamp-$id"'

-- With Persistent=true, a timer makes up for each job since its last run on this node, which other nodes have done.
---@param r Resource
---@param node Node
---@return boolean? done
---@return string? why
local function reset_moved_timer(r, node)
    local is_timer = r.unit ~= nil and r.unit:find "%.timer$"
    if not is_timer or group.last_active == node then
        return true
    end
    local result = node:exec { command = remote.shell(RESET_TIMER, r.unit), effect = "reset_timer",
        summary = "systemctl clean --what=state " .. r.unit, timeout = resource.status_timeout }
    return remote.to_outcome(result, "the reset of " .. r.unit)
end

--- Starts one resource, and waits until it runs and its probes have passed.
---@param list ResourceList
---@param i integer  the resource's index
---@param node Node
---@param timeout? number  seconds, as for resource.start
---@return boolean? done  nil: the node does not answer
---@return string? why
function resource_steps.start(list, i, node, timeout)
    if not same_data.allows_start(list, node) then
        return false, "the node does not see the data of the last active node on its share"
    end
    local bar = optional_bars.explain(list, list[i], node)
    if bar then
        return false, bar
    end
    local record = list:get_start_record()
    local is_ready = start_probes.make_poller(list, i, node, service_repairs.restart_for_address)
    if record.old[node] then
        record.old[node]:drop_outdated()
    end
    record.old:track_pending()
    record:await_durable()
    local seconds = timeout or resource.DEFAULT_TIMEOUT
    if list[i].address then
        list.start_expires[node] = now() + seconds
        node_hooks.repeat_gain(node)
    else -- An address needs no permit, and its short timeout leaves no time for an installation.
        permit.prepare_start(list, node, math.min(resource.status_timeout, seconds / 2))
    end
    local done, why = reset_moved_timer(list[i], node)
    if done and record.old[node] then
        done, why = record.old[node]:start_recorded(i, timeout, is_ready)
    elseif done then
        done, why = resource.start(list[i], node, timeout, is_ready)
    end
    list.added[node][i] = nil -- Until here, a report must not count a new resource as lost.
    list:invalidate_status(node)
    if done == false then
        permit.invalidate(node) -- systemd may still have the condition of a drop-in that somebody has deleted.
        record.new:update(list[i].name, why or "its start has failed")
    end
    return done, why
end

--- Like `start`, as a step of the whole service's start. That does not depend on a resource that has never worked; the
--- repair "start added resources" starts it afterwards.
function resource_steps.start_in_order(list, i, node, timeout)
    if list:get_start_record().new:is_dispensable(i) then
        return true, "left for later, because it has never worked"
    end
    return resource_steps.start(list, i, node, timeout)
end

local function run_stop(list, stop, i, node, timeout)
    local old = list:get_start_record().old[node]
    local kills = stop == resource.kill
    list.added[node] = {}
    if eviction.is_due(list, i, node) then
        stop = eviction.make_stop(list, i, stop)
        kills = true
    end
    local done, why
    if old then
        done, why = old:stop_recorded(stop, i, timeout)
    else
        done, why = stop(list[i], node, timeout)
    end
    if done and list:is_outside(node, i) then
        timeout = timeout or resource.DEFAULT_TIMEOUT
        local result = listeners.stop(list, list[i], node, kills, timeout)
        done, why = resource.judge_result(kills and "kill" or "stop", result, timeout)
    end
    list:invalidate_status(node)
    return done, why
end

-- Resets the connections to the addresses whose link is down, because a graceful stop would wait for their clients.
-- The stop does not depend on the outcome. Waits.
local function reset_dead_connections(list, node)
    local filters = {}
    for i, r in ipairs(list) do
        if r.kind == "address" and list:is_link_down(node, i) then
            table.insert(filters, ("src [%s]"):format(r.name))
        end
    end
    if filters[1] and not remote.is_windows(node) then
        local filter = table.concat(filters, " or ")
        local command = { "ss", "-K", "-Hnt", "state", "connected", "exclude", "time-wait", filter }
        node:exec { command = remote.as_root(command), timeout = 2, housekeeping = true }
    end
end

--- Stops one resource, and waits until it is proven stopped. Parameters and results are those of resource_steps.start.
function resource_steps.stop(list, i, node, timeout)
    local operation = list.host.operation_on(node)
    local is_restart = operation == "start" or operation == "repair" or operation == "optional"
    local stop = is_restart and resource.recycle or resource.stop
    if not list[i].address and not list[i].disk then
        reset_dead_connections(list, node)
    end
    return run_stop(list, stop, i, node, timeout)
end

--- Kills one resource, and waits until it is proven stopped. Parameters and results are those of resource_steps.start.
function resource_steps.kill(list, i, node, timeout)
    local function kill()
        return run_stop(list, resource.kill, i, node, timeout)
    end
    if list.self_fence and list[i].exclusive then
        return list.self_fence:track_kill(node, kill)
    end
    return kill()
end

--- Flushes the node's cached writes to the shares, then disarms its self-fencing watcher. Waits.
---@param list ResourceList
---@param node Node
---@param timeout number  seconds
---@return boolean? done  nil: the node does not answer
---@return string? why
function resource_steps.sync(list, node, timeout)
    local shares = list:shares_written_by(node)
    if #shares == 0 then
        return true, "there is no share whose writes need flushing"
    end
    local result = node:exec { command = remote.shell(SYNC, table.unpack(shares)), effect = "share.sync",
        summary = "sync " .. table.concat(shares, " "),
        timeout = timeout }
    if result.ok and list.self_fence then
        list.self_fence:disarm_after_stop(node)
    end
    return remote.to_outcome(resource.await_timeout(result, timeout), table.concat(shares, ", "))
end

return resource_steps
