--- Reads the kernel's counters of a service's open sessions on a Linux node.

local known_ports = require "known_ports"
local remote      = require "remote"
local shared_text = require "shared_text"
local tables      = require "tables"

local session_count = {}

local SOCKETS = script_file "linux/sockets.sh"
local COUNT = shared_text.new(table.concat({ remote.LIMIT, SOCKETS, script_file "container/common.sh",
    script_file "container/network.sh", script_file "probe/sessions.sh" }, "\n"))
local ESTIMATE = shared_text.new(SOCKETS:gsub("has_waiting_client%(%).*", "") .. script_file "probe/connections.sh")

local TIMEOUT = 4 -- seconds
local DELAY   = 2 -- seconds that a count may take; each session is that much older by then
local MAX_AGE = 3 -- seconds for which the groups on a server share an estimate

---@class SessionNumbers
---@field open integer  on all ports of the service
---@field here integer  on the one port

---@class SessionCount: SessionNumbers  see probe/sessions.sh
---@field at number  when it has ended
---@field ports integer[]
---@field older integer
---@field older_here integer
---@field inodes integer
---@field queued integer
---@field spoke integer
---@field answered integer
---@field served integer
---@field waiting integer
---@field waited integer
---@field draining integer
---@field fed integer
---@field moved integer
---@field container? integer  see container/network.sh
---@field blind? integer

---@return string
local function list_own_addresses()
    return table.concat(tables.list_field(group.nodes, "address"), " ")
end

--- Returns the counters of the service on a port, or nil. Waits.
---@param node Node
---@param port integer
---@param before? number  the sessions that were open at this time are `older`
---@return SessionCount?
function session_count.fetch(node, port, before)
    local began = now()
    local floating = table.concat(tables.list_field(group.addresses, "ip"), " ")
    local age = before and math.ceil(began - before + DELAY) or ""
    local command = remote.shell(COUNT, port, list_own_addresses(), known_ports.get(port).name or "", floating, age)
    local result = node:exec { command = command, query = "sessions:" .. port, timeout = TIMEOUT }
    local out, count = result.ok and result.out or "", { at = now() }
    for name, number in out:gmatch "([%l_]+)=(%d+)" do
        count[name] = tonumber(number)
    end
    local may_miss_sessions = count.blind and count.open == 0
    if may_miss_sessions or not count.ports then
        return nil
    end
    count.ports = {}
    for number in out:match "ports=([%d,]+)":gmatch "%d+" do
        table.insert(count.ports, tonumber(number))
    end
    if not before or count.at - began > DELAY then
        count.older, count.older_here = 0, 0
    end
    return count
end

--- Returns how many sessions a service has at most, or nil. That costs the node far less than a count. Waits.
---@param node Node
---@param earlier SessionCount  of the service
---@return SessionNumbers?
function session_count.estimate(node, earlier)
    local result = node:exec { command = remote.shell(ESTIMATE, list_own_addresses(), earlier.container or ""),
        query = "connections", timeout = TIMEOUT, per_server = true, max_age = MAX_AGE }
    if not result.ok then
        return nil
    end
    local most = { open = 0, here = 0 }
    for digits, text in result.out:gmatch "(%d+) (%d+)" do
        local port, number = tonumber(digits), tonumber(text) or 0
        if tables.contains(earlier.ports, port) then
            most.open = most.open + number
        end
        if port == earlier.ports[1] then
            most.here = number
        end
    end
    return most
end

return session_count
