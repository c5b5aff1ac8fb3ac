--- The floating addresses: take them, give them up, see where they are.
--
-- On nodes that are reached by ssh this is done with iproute2's `ip`, of which one is left running
-- there, and announced by a small perl program. Without perl, `arping` or `ndptool` is used. If they
-- are missing too, the move goes on, and the neighbours notice it later.
-- On a local node the daemon does it itself through netlink.
--
-- Each function is for all addresses of the configuration, unless its options name one. It takes them
-- in turn: at once they would use up the sessions of an ssh connection.

local remote = require "remote"

local floating_ip = {}

local request_address = address -- the global one; below the word means an address

---@class FloatingIpOptions
---@field address? string    "10.9.0.100/24" or "fd00::9/64"; all of the group's if missing
---@field interface? string  on the nodes; the group's if missing
---@field deadline? number   seconds for one attempt at one address (10)
---@field attempts? integer  (1)

local own = group.addresses

-- The addresses that the options mean.
---@return Address[]
local function places(options)
    local list = own
    if options.address then
        list = { { cidr = options.address, ip = options.address:match "^[^/]+",
            interface = options.interface or group.interface } }
    elseif options.interface then
        list = {}
        for i, one in ipairs(own) do
            list[i] = { cidr = one.cidr, ip = one.ip, interface = options.interface }
        end
    end
    if not list[1] then
        error("no floating address: the group needs floating=\"ADDRESS/PREFIX\"", 0)
    end
    if not list[1].interface then
        error("no interface for the floating address: the group needs interface=\"NAME\"", 0)
    end
    return list
end

-- "10.9.0.100, fd00::100 are up"
local function said_of(list, what)
    if #list == 1 then
        return list[1].ip .. " is " .. what
    end
    local ips = {}
    for i, place in ipairs(list) do
        ips[i] = place.ip
    end
    return table.concat(ips, ", ") .. " are " .. what
end

local function run(node, op, place, options)
    local deadline = options.deadline or 10
    return request_address {
        op = op, node = node, interface = place.interface, address = place.cidr,
        timeout = op == "present" and math.min(deadline, 5) or deadline,
    }
end

-- One address that fails does not keep the others from it. A node that does not answer is not asked again.
local function run_all(node, op, what, options)
    local all, first_why = true, nil
    for _, place in ipairs(places(options)) do
        local done, why = remote.done(run(node, op, place, options), what)
        if done == nil then
            return nil, why
        end
        all, first_why = all and done, first_why or why
    end
    return all, first_why
end

--- Is any of the addresses on this node? Then it may serve.
---@param node Node
---@param options? FloatingIpOptions
---@return boolean? there  nil: can't say
---@return string detail
---@return boolean|number|nil more  with nil, true: the node is unreachable; with true, the share of the
---   addresses that is there if that is not all, and 0 if it is not known
function floating_ip.look(node, options)
    options = options or {}
    local list, up, down = places(options), {}, {}
    for _, place in ipairs(list) do
        local result = run(node, "present", place, options)
        if not result.ok and not result.failed then
            local _, why = remote.unanswered(result)
            if #up == 0 then
                return nil, why, result.unknown
            end
            return true, ("%s; %s: %s"):format(said_of(up, "up"), place.ip, why), 0
        end
        table.insert(result.ok and up or down, place)
    end
    if #down == 0 then
        return true, said_of(up, "up")
    elseif #up == 0 then
        return false, said_of(down, "not there")
    end
    return true, said_of(down, "not there") .. "; " .. said_of(up, "up"), #up / #list
end

--- Are all of the addresses on this node?
---@param node Node
---@param options? FloatingIpOptions
---@return boolean? there  nil: can't say
---@return string detail
function floating_ip.has_all(node, options)
    local there, detail, share = floating_ip.look(node, options)
    if there and share == 0 then
        return nil, detail
    end
    return there and not share, detail
end

--- Announce the addresses to the neighbours again. Waits for the requests, not for the
--- neighbours.
---@param node Node
---@param options? FloatingIpOptions
---@return boolean?
---@return string? why
function floating_ip.announce(node, options)
    return run_all(node, "announce", "announce", options or {})
end

--- A probe: are all addresses on the server that holds the baton? For policies whose `serving`
--- is true also while only a part is there. Beside it: remedies.put_address_back.
---@param spec { every?: number, timeout?: number, fall?: integer, rise?: integer }  the timeout is for each address
---@param options? FloatingIpOptions
function floating_ip.probe(spec, options)
    local list = places(options or {})
    local fields = { every = spec.every, timeout = spec.timeout, fall = spec.fall, rise = spec.rise, on = "holder" }
    if #list == 1 then
        fields.address, fields.interface = list[1].cidr, list[1].interface
        return probe.address(fields)
    end
    fields.timeout, fields.pure = (spec.timeout or 1) * #list, true
    fields.run = function(node) return floating_ip.has_all(node, options) end
    return probe.custom(fields)
end

-- The MAC address of another machine that answers for the address. nil also if the node could not ask.
local function another_has(node, place)
    local result = run(node, "unique", place, { deadline = 4 })
    return result.failed and (result.out:match "[%x:]+" or "another machine") or nil
end

local function taken_by(mac, place)
    return false, ("%s has %s, too: remove the address there"):format(mac, place.ip)
end

--- A probe of the holder, for `tolerated` of fitness.needs and `way` of guards.better_place: it tells the
--- neighbours again where the addresses are, as a router may have missed it. It fails if another machine answers
--- for the first address, with that one's MAC address. That is the address of `via = "floating"`, so this probe
--- can excuse those that ask there; floating_ip.add_further watches the others.
---@param spec { every: number }  seconds
---@param options? FloatingIpOptions
---@return Probe
function floating_ip.announced(spec, options)
    options = options or {}
    return probe.custom {
        every = spec.every, timeout = 3 + math.max(#own, 1), fall = 2, rise = 1, on = "holder", pure = true,
        run = function(node)
            local list = places(options)
            local mac = another_has(node, list[1])
            local done, why = floating_ip.announce(node, options)
            if mac then
                return taken_by(mac, list[1])
            end
            return done or nil, done and said_of(list, "announced") or why
        end,
    }
end

---@class FurtherSpec
---@field every number    seconds
---@field timeout number  seconds for the connection
---@field port? integer   of the service; nil: no connection is tried
---@field another_has? fun(node: Node, place: Address): string?  instead of asking from a Linux node

--- Add a probe of the holder for each address after the first: address2, address3 … It fails if another machine
--- answers for that address, or if the service takes no connection there.
---@param probes table<string, Probe>
---@param spec FurtherSpec
---@return string[] names  for `tolerated` of fitness.needs and `way` of guards.better_place
function floating_ip.add_further(probes, spec)
    local names = {}
    for i = 2, #own do
        local place = own[i]
        names[i - 1] = "address" .. i
        probes[names[i - 1]] = probe.custom {
            every = spec.every, timeout = 4 + spec.timeout, fall = 2, rise = 1, on = "holder", pure = true,
            run = function(node)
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
            end,
        }
    end
    return names
end

local function deadline_for_all(options)
    return (options.deadline or 10) * (options.address and 1 or math.max(#own, 1))
end

local function gone(node, options)
    local there, detail, unasked = floating_ip.look(node, options)
    if there == nil then
        return nil, detail, unasked
    end
    return not there, detail
end

--- Give the addresses up, now. For fences.
---@param node Node
---@param options? FloatingIpOptions
---@return boolean? done  nil: the node is unreachable
---@return string? why
function floating_ip.remove_on(node, options)
    return run_all(node, "delete", "remove the address", options or {})
end

--- An action: give the addresses up. It fails if one stays. When a node that should not have had them gives
--- them up, the holder announces them again, or the neighbours would keep sending to the wrong node.
---@param options? FloatingIpOptions
---@return Action
function floating_ip.remove(options)
    options = options or {}
    return action {
        name = "remove the floating address",
        effect = "address.delete",
        look_after = false, -- `ip` has done it when it ends, and nobody serves meanwhile
        deadline = deadline_for_all(options),
        attempts = options.attempts,
        look = function(node)
            return gone(node, options)
        end,
        run = function(node)
            local done, why = floating_ip.remove_on(node, options)
            local holder = group.holder
            if done and holder and holder ~= node and holder.serving then
                floating_ip.announce(holder, options)
            end
            return done, done and said_of(places(options), "not there") or why
        end,
    }
end

--- Take the addresses that are missing, and announce all. For remedies.
---@param node Node
---@param options? FloatingIpOptions
---@return boolean? done  nil: the node is unreachable
---@return string? why
function floating_ip.add_on(node, options)
    return run_all(node, "add", "add the address", options or {})
end

--- An action: take the addresses and announce them. Its undo gives them up again.
---@param options? FloatingIpOptions
---@return Action
function floating_ip.add(options)
    options = options or {}
    return action {
        name = "add the floating address",
        effect = "address.add",
        look_before = false, -- the script looks itself
        deadline = deadline_for_all(options),
        attempts = options.attempts,
        look = function(node)
            local there, detail, more = floating_ip.look(node, options)
            if there and more then
                return nil, detail -- Some of them: that is not done, and does not show the node stopped.
            end
            return there, detail, more
        end,
        run = function(node)
            return floating_ip.add_on(node, options)
        end,
        undo = floating_ip.remove(options),
    }
end

return floating_ip
