--- The probe that notices a hang in any protocol: what clients send to a listener stays in the kernel's queue.
---
--- The probe only warns. A service whose workers all have long sessions looks the same, and a restart would end those.

local findings     = require "findings"
local port_probes  = require "port_probes"
local remote       = require "remote"
local shared_text  = require "shared_text"
local tables       = require "tables"
local unit_scripts = require "unit_scripts"

local queues = {}

local SOCKETS    = script_file "linux/sockets.sh" .. "\n"
local IS_WAITING = remote.shell(SOCKETS:gsub("fetch_from_proc%(%).*", "") .. script_file "probe/is_waiting.sh")
local LIST       = remote.shell(SOCKETS .. script_file "probe/queues.sh")
local ENQUEUE    = shared_text.new(remote.LIMIT .. SOCKETS .. script_file "probe/enqueue.sh")
local HAS_SOCKET = script_file "systemd/has_socket.sh"

local STUCK_AFTER    = 30    -- seconds
local CONFIRMATION   = 3     -- the last of those seconds, with many samples: a busy UDP queue may grow in a few
local SAMPLES_MAX    = 10
local ENQUEUE_AFTER  = 25    -- seconds, so in each third run: the service may log the connection
local EPHEMERAL_PORT = 32768 -- from here up, a UDP socket usually only sends, and nobody reads what strays there
local STUCK          = 1     -- the probe's value if a queue is stuck

local waiting = {} -- by node and inode: the queues that were not empty in the last sample
local enqueued_at = {} -- by node

local function is_ignored(kind, name)
    if kind == "Unix" then
        return findings.is_accepted(name)
    end
    local is_client = kind == "UDP" and (tonumber(name) or 0) >= EPHEMERAL_PORT
    return is_client or findings.is_accepted("queue:" .. name)
end

-- Returns the result of queues.sh. While all queues are empty, a shorter script spares the node its transfer. Waits.
local function list_queues(node, timeout)
    local function run(command)
        return node:exec { command = command, query = "queues", timeout = timeout, per_server = true }
    end
    if next(waiting[node] or {}) then
        return run(LIST)
    end
    local result = run(IS_WAITING)
    return result.ok and result.out:find "^waiting" and run(LIST) or result
end

-- Updates waiting[node]. Returns the inodes of the stuck queues, or nil and an error. Waits.
local function sample(node, timeout)
    local result = list_queues(node, timeout)
    local before, stuck = waiting[node] or {}, {}
    waiting[node] = {}
    if not result.ok then
        return nil, "not checked: " .. remote.format_error(result)
    end
    for kind, inode, length, accepted, name in result.out:gmatch "(%a+) (%d+) (%d+) (%d+) (%S+)" do
        length, accepted = tonumber(length), tonumber(accepted)
        local queue = before[inode]
        local has_moved = not queue or length < queue.length or accepted > queue.accepted
        if has_moved then
            queue = { since = now(), listener = ("%s socket %.80s"):format(kind, (name:gsub("[^%w@/._-]", "?"))) }
        end
        queue.length, queue.accepted = length, accepted
        waiting[node][inode] = queue
        if now() - queue.since >= STUCK_AFTER - CONFIRMATION and not is_ignored(kind, name) then
            table.insert(stuck, inode)
        end
    end
    return stuck
end

-- Returns the name of the unit that has the socket, false if that is none of `units`, or nil if unknown. Waits.
local function find_unit(units, node, inode, timeout)
    for _, r in ipairs(units) do
        local script = shared_text.join(unit_scripts.READ_SERVICE, HAS_SOCKET)
        local result = node:exec { command = remote.shell(script, r.unit, inode),
            query = r.sim_name .. ".stuck", timeout = timeout }
        if result.ok then
            return r.name
        elseif result.code ~= 3 then
            return nil
        end
    end
    return false
end

-- A probe that only connects resets its connection before that is queued, so a hang without clients would not show.
-- This connection comes from the node itself, which no service or fail2ban blocks for its silence. Waits.
local function enqueue(ports, node, timeout)
    if ports[1] and now() >= (enqueued_at[node] or -math.huge) + ENQUEUE_AFTER then
        enqueued_at[node] = now()
        node:exec { command = remote.shell(ENQUEUE, table.unpack(ports)), query = "queues", timeout = timeout }
    end
end

local function check_queues(units, node, timeout)
    local function is_new(inode) return waiting[node][inode].unit == nil end
    local stuck, why
    for _ = 1, SAMPLES_MAX do
        stuck, why = sample(node, timeout)
        if not stuck then
            return nil, why
        elseif not tables.find(stuck, is_new) then
            break
        end
        sleep(CONFIRMATION / SAMPLES_MAX)
    end
    local texts = {}
    for _, inode in ipairs(stuck) do
        local queue = waiting[node][inode]
        if is_new(inode) then
            queue.unit = find_unit(units, node, inode, timeout)
        end
        if queue.unit then
            table.insert(texts, ("%s hangs or is overloaded: the queue of its %s has not moved for %d s")
                :format(queue.unit, queue.listener, STUCK_AFTER))
        end
    end
    if #texts > 0 then
        return true, table.concat(texts, "; "), STUCK, "warning"
    end
    return true, "no queue is stuck"
end

--- Returns the probe for the group's units, including the required ones; nil if it has none.
---@param list ResourceList
---@return Probe?
function queues.make_probe(list)
    local units, ports, on = {}, {}, "active"
    local function add(r)
        if r.unit and not r.disk and not tables.contains(units, r) then
            table.insert(units, r)
            if port_probes.has_unknown_protocol(r) then
                table.insert(ports, r.port)
            end
        end
    end
    for _, r in ipairs(list) do
        add(r)
    end
    for _, r in pairs(list.services) do
        add(r)
        on = r.unit and "all" or on
    end
    if #units == 0 then
        return nil
    end
    local timeout = list.settings.check_timeout
    return probe.custom { every = 10, timeout = 2 * timeout, on = on, warn_only = true, pure = true,
        run = function(node)
            enqueue(ports, node, timeout)
            return check_queues(units, node, timeout)
        end }
end

return queues
