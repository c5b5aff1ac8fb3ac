--- Asks the other Linux nodes whether anything answers ARP or NDP for a node's floating addresses.

local neighbours = {}

local ROUNDS     = 3    -- each listens for a second
local LISTEN_MIN = 0.9  -- seconds. A request that has ended sooner has not listened
local TIMEOUT    = 4    -- seconds for one request
local AT_ONCE    = 4    -- requests to one node
local START_TIME = 10   -- seconds for which a node accepts a start that an earlier batond or policy has sent

-- Asking for 64 addresses would take a minute. A start adds them in their order and a stop removes them in reverse, so
-- a node that has any has the first. Of many addresses, this takes the first of each interface and family, and the
-- first that the last status has shown, which a person may have added. Without `seen`, after an edit, it takes all.
local function list_addresses(resources, seen)
    local all, firsts, is_covered = {}, {}, {}
    for i, r in ipairs(resources) do
        if r.kind == "address" then
            local key = r.status.interface .. (r.status.address:find ":" and " 6" or " 4")
            local is_seen = seen and seen[i] and seen[i].state ~= "stopped"
            firsts[#firsts + 1] = (not is_covered[key] or is_seen and not is_covered.seen) and r.status or nil
            all[#all + 1], is_covered[key], is_covered.seen = r.status, true, is_covered.seen or is_seen
        end
    end
    return (#all <= AT_ONCE or not seen) and all or firsts
end

local function send(node, op, place)
    return address { op = op, node = node, address = place.address, interface = place.interface, timeout = TIMEOUT }
end

-- Returns true if nobody answers, false if somebody does, and nil if that is not known; and why.
local function listen(node, place)
    local result = send(node, "unique", place)
    result = result.unknown and send(node, "unique", place) or result -- The next try of a fence is a minute away.
    if result.failed then
        return false, ("%s hears that %s"):format(node.name, result.detail)
    elseif not result.ok or result.latency < LISTEN_MIN then
        return nil, ("%s can't ask its neighbours for %s: %s")
            :format(node.name, place.address, result.ok and "is perl installed?" or result.detail)
    end
    return true
end

-- Returns as `listen` does, for all addresses.
local function listen_to_all(node, places)
    local is_silent, why, jobs = true, nil, {}
    for first = 1, math.min(AT_ONCE, #places) do
        jobs[first] = function()
            for i = first, #places, AT_ONCE do
                for _ = 1, is_silent and ROUNDS or 0 do
                    local answer, detail = listen(node, places[i])
                    if not answer then
                        is_silent, why = is_silent ~= false and answer, is_silent == false and why or detail
                        return
                    end
                end
            end
        end
    end
    parallel(table.unpack(jobs))
    return is_silent, why
end

--- Seconds that `await_silence` may take.
---@param list ResourceList
---@return number
function neighbours.timeout(list)
    return START_TIME + 2 * TIMEOUT * ROUNDS * (#list // AT_ONCE + 2)
end

--- Succeeds if another node has heard no answer for 3 s for each address that the node may have, and none has heard
--- one. Waits.
---@param list ResourceList
---@param node Node
---@return boolean silent
---@return string why
function neighbours.await_silence(list, node)
    local resources, jobs = list:resources_on(node, true), {}
    local places = list_addresses(resources, resources == list and list.seen[node])
    local ping_host, heard, failure = nil, nil, "no other node answers"
    -- A start that is on its way could add an address after the silence.
    sleep(math.max((list.seen[node].start_expires or list.loaded_at + START_TIME) - now(), 0))
    for _, other in ipairs(group.nodes) do
        jobs[#jobs + 1] = other ~= node and other.running ~= nil and function()
            local is_silent, why = listen_to_all(other, places)
            ping_host, heard = is_silent and other or ping_host, is_silent == false and why or heard
            failure = is_silent == nil and why or failure
        end or nil
    end
    if jobs[1] then
        parallel(table.unpack(jobs))
    end
    if heard or not ping_host then
        return false, heard or failure
    end
    return true, ("%s has heard no answer for the addresses for %d s"):format(ping_host.name, ROUNDS)
end

local function find_owner(place, node)
    for _, other in ipairs(group.nodes) do
        if other ~= node and send(other, "present", place).ok then
            return other
        end
    end
end

--- For preflight: a node that does not hear the active node would take it for dead.
---@param list ResourceList
---@return Check
function neighbours.check(list)
    return check { name = "fence-arp", title = "the server hears who has the floating addresses",
        timeout = 30 + 4 * TIMEOUT * #list,
        advice = "install perl, and connect the interface of <address> of all servers to one network segment",
        run = function(node)
            local heard = 0
            for _, place in ipairs(list_addresses(list, {})) do
                local owner = find_owner(place, node)
                local is_silent, why = listen(node, place)
                if is_silent == nil then
                    return false, why
                elseif is_silent and owner and send(owner, "present", place).ok then
                    return false, ("%s has %s, but no answer arrives here"):format(owner.name, place.address)
                end
                heard = heard + (owner and 1 or 0)
            end
            return true, heard > 0 and "it hears the active node" or "it can ask; no other node has an address now"
        end }
end

return neighbours
