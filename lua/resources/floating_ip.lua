--- The probes of the floating addresses; address.lua moves them.
--
-- Each function asks for the addresses in turn: at once they would use up the sessions of an ssh connection.

local remote = require "remote"

local floating_ip = {}

local FURTHER_MAX = 4 -- probes; each keeps a session busy for a second

local own = group.addresses

-- "10.9.0.100, fd00::100 are up"
local function said_of(list, what)
    if #list == 1 then
        return list[1].ip .. " is " .. what
    end
    if #list > FURTHER_MAX then
        return ("%s and %d more are %s"):format(list[1].ip, #list - 1, what)
    end
    local ips = {}
    for i, place in ipairs(list) do
        ips[i] = place.ip
    end
    return table.concat(ips, ", ") .. " are " .. what
end

local function request(node, op, place, timeout, interface)
    return address { op = op, node = node, interface = interface or place.interface, address = place.cidr,
        timeout = timeout }
end

--- Are all of the group's addresses on this node? Waits.
---@param node Node
---@param interface? string  instead of the configured ones
---@return boolean? there  nil: can't say
---@return string detail
function floating_ip.has_all(node, interface)
    local missing = {}
    for _, place in ipairs(own) do
        local result = request(node, "present", place, 5, interface)
        if result.unknown then
            return nil, remote.complaint(result)
        end
        missing[#missing + 1] = result.failed and place or nil
    end
    return #missing == 0, #missing == 0 and said_of(own, "up") or said_of(missing, "not there")
end

-- The other addresses are announced even if one fails, unless the node does not answer.
local function announce_all(node)
    local all, first_why = true, nil
    for _, place in ipairs(own) do
        local done, why = remote.done(request(node, "announce", place, 10), "announce")
        if done == nil then
            return nil, why
        end
        all, first_why = all and done, first_why or why
    end
    return all, first_why
end

-- The MAC address of another machine that answers for the address. nil also if the node could not ask.
local function another_has(node, place)
    local result = request(node, "unique", place, 4)
    return result.failed and (result.out:match "[%x:]+" or "another machine") or nil
end

local function taken_by(mac, place)
    return false, ("%s has %s, too: remove the address there"):format(mac, place.ip)
end

--- A probe of the active node, for `tolerated` of fitness.needs and `way` of guards.better_place: it tells the
--- neighbours again where the addresses are, as a router may have missed it. It fails if another machine answers
--- for the first address, with that one's MAC address. That is the address of `via = "floating"`, so this probe
--- can excuse those that ask there; floating_ip.add_further watches the others.
---@param spec { every: number }  seconds
---@return Probe
function floating_ip.announced(spec)
    return probe.custom {
        every = spec.every, timeout = 3 + math.max(#own, 1), fall = 2, rise = 1, on = "active", pure = true,
        run = function(node)
            local mac = another_has(node, own[1])
            local done, why = announce_all(node)
            if mac then
                return taken_by(mac, own[1])
            end
            return done or nil, done and said_of(own, "announced") or why
        end,
    }
end

---@class FurtherSpec
---@field every number    seconds
---@field timeout number  seconds for the connection
---@field port? integer   of the service; nil: no connection is tried
---@field another_has? fun(node: Node, place: Address): string?  instead of asking from a Linux node

local function check_further(node, place, spec)
    local mac = (spec.another_has or another_has)(node, place)
    if mac then
        return taken_by(mac, place)
    elseif not spec.port then
        return true, "no other machine is seen with " .. place.ip
    end
    local result = tcp { host = place.ip, port = spec.port, timeout = spec.timeout }
    local detail = ("%s port %d: %s"):format(place.ip, spec.port, result.detail)
    if result.unknown then
        return nil, detail
    end
    return result.ok, detail
end

--- Add probes of the active node for the addresses after the first: address2, address3 … Each fails if another machine
--- answers for its address, or if the service takes no connection there. There are at most four. With more addresses,
--- each probe goes on to the next of its addresses when one has passed.
---@param probes table<string, Probe>
---@param spec FurtherSpec
---@return string[] names  for `tolerated` of fitness.needs and `way` of guards.better_place
function floating_ip.add_further(probes, spec)
    local names = {}
    for first = 2, math.min(#own, FURTHER_MAX + 1) do
        local current = first
        names[first - 1] = "address" .. first
        probes[names[first - 1]] = probe.custom {
            every = spec.every, timeout = 4 + spec.timeout, fall = 2, rise = 1, on = "active",
            pure = not own[first + FURTHER_MAX],
            run = function(node)
                local ok, detail = check_further(node, own[current], spec)
                if ok then
                    current = own[current + FURTHER_MAX] and current + FURTHER_MAX or first
                end
                return ok, detail
            end,
        }
    end
    return names
end

return floating_ip
