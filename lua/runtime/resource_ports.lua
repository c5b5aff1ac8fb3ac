--- Adds to a node's report what listens on the ports of its stopped resources.

local listeners     = require "listeners"
local optional_bars = require "optional_bars"
local tables        = require "tables"

local resource_ports = {}

-- Returns the TCP ports of the resources, each with the index (`slot`) of the resource that may listen on it.
local function list_uses(list, old)
    local uses = {}
    if old then
        uses = old:list_removed_ports()
    end
    for i, r in ipairs(list) do
        if r.port then
            table.insert(uses, { slot = i, port = r.port, is_shared = r.shared_port })
        end
    end
    return uses
end

--- Returns the resource that has the port, or a stand-in if that resource was removed from the configuration.
---@param list ResourceList
---@param port integer
---@return Resource
function resource_ports.find_resource(list, port)
    return tables.find(list, function(r) return r.port == port end) or { port = port, sim_name = "port" }
end

--- Returns the ports on which only the group's resources may listen.
---@param list ResourceList
---@param old? OldResources
---@return integer[]
function resource_ports.list_checked(list, old)
    local ports = {}
    for _, use in ipairs(list_uses(list, old)) do
        if not (use.is_shared or list.other_ports[use.port] or tables.contains(ports, use.port)) then
            table.insert(ports, use.port)
        end
    end
    return ports
end

local function describe_listener(status, port)
    if status.state == "running" then
        return ("%s listens on port %d"):format(status.detail, port)
    end
    return ("%s has closed port %d, but still runs"):format(status.detail, port)
end

-- Applies a listener on the port of a stopped resource to that resource's status. If the listener is the service, the
-- resource counts as running on the owner, and as failed elsewhere. Another program keeps the resource from starting.
-- Returns a description of a listener that Baton must leave alone, although it may be the service. Waits.
local function apply_listener(list, node, statuses, use)
    local r = list[use.slot]
    local status = statuses[use.slot]
    local is_removed = r.port ~= use.port
    if is_removed then
        r = resource_ports.find_resource(list, use.port)
    end
    local found = listeners.identify(list, r, node)
    local listener = found.state and found or statuses.ports[use.port]
    local text = describe_listener(listener, use.port)
    if found.other and not is_removed then
        status.unready = true
        status.detail = text .. ", and is another program"
    end
    if found.other or found.state == "stopped" then
        return nil
    elseif is_removed or not found.own then
        return text
    end
    -- An instance that first appears during a stop, or in a stopped group, was started by somebody else. Baton reports
    -- that instance, and does not count it as a failed stop.
    local follows_stop = group.stopped or list.host.operation_on(node) == "stop"
    if follows_stop and not list:is_outside(node, use.slot) then
        return text
    end
    local may_serve = node.owns_group and found.state == "running"
    statuses[use.slot] = {
        state = may_serve and "running" or "failed", detail = text .. ", outside its unit",
        outside = true, unready = true, stop_timeout = status.stop_timeout, start_type = status.start_type,
    }
    return nil
end

--- Applies the results of the port checks to the resources that have no processes. Waits.
---@param list ResourceList
---@param node Node
---@param statuses CheckResult  modified in place
---@param old? OldResources
---@return string? listener  a process on an essential resource's port that Baton can't account for
function resource_ports.apply(list, node, statuses, old)
    local uses = list_uses(list, old)
    local is_explained = {}
    for _, use in ipairs(uses) do
        local status = statuses[use.slot]
        if status.state ~= "stopped" and not status.lost_processes then
            is_explained[use.port] = true
        end
    end
    local unexplained
    for _, use in ipairs(uses) do
        local port = statuses.ports[use.port] or {}
        local has_listener = port.state == "running" or port.state == "stopping"
        local listener
        if has_listener and not is_explained[use.port] and not use.is_shared then
            listener = apply_listener(list, node, statuses, use)
        elseif port.state == "unknown" and statuses[use.slot].state == "stopped" then
            -- Without the list of listeners, the service may run outside its unit unnoticed.
            statuses[use.slot] = { state = "unknown", unready = true, outside = list:is_outside(node, use.slot),
                detail = ("can't list the listeners on port %d: %s"):format(use.port, port.detail) }
        end
        local r = list[use.slot]
        if r.optional and r.port == use.port then
            optional_bars.set_listener(r, node, listener)
        else
            unexplained = listener or unexplained
        end
    end
    return unexplained
end

return resource_ports
