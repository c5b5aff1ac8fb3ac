--- Remedies: what is tried on a node before anything moves.

local fitness     = require "fitness"
local floating_ip = require "floating_ip"

local remedies = {}

-- `still`: leave out those whose last look was ok.
local function failed(node, services, still)
    local names = {}
    for name in pairs(services) do
        if node[name].failed and not (still and node[name].last == "ok") then
            names[#names + 1] = name
        end
    end
    return names
end

-- Has one of them failed just now, and not often enough yet to count? After a boot none is known.
local function wavers(node, services)
    for name in pairs(services) do
        if node[name].last == "failed" and not node[name].resting then
            return true
        end
    end
    return false
end

local ANSWERS_IN = 5 -- seconds; a probe that fails later has waited for a service that hangs

local REFUSAL = 400 -- a probe's value from here on: the service runs, and says no with that code

-- Every server answers these probes with the code of a refusal. That is known without a look, among peers too.
local function all_say_no(names)
    for _, name in ipairs(names) do
        for _, other in ipairs(group.nodes) do
            if other[name].last ~= "failed" or other[name].value < REFUSAL then
                return false
            end
        end
    end
    return #group.nodes > 1
end

-- It runs, and refuses its work on all servers alike: the cause is none that a restart removes.
local function refuses_everywhere(name, service)
    for _, other in ipairs(group.nodes) do
        local seen = other[name]
        if #group.nodes == 1 or seen.resting or seen.last ~= "failed" or seen.latency >= ANSWERS_IN then
            return false
        end
    end
    for _, other in ipairs(group.nodes) do
        if service.look(other) ~= true then -- it is off or stopped there, which is another trouble
            return false
        end
    end
    return true
end

-- What a restart changes, as the simulated world calls it: the one service, or all there are.
local function effect_of(services)
    local _, first = next(services)
    for _, service in pairs(services) do
        if service.name ~= first.name then
            return "service.restart"
        end
    end
    return first and "service:" .. first.name .. ".restart" or "service.restart"
end

---@class RestartSpec
---@field services table<string, Service>  by the name of the probe that watches each
---@field reach? string      the probe that says whether the node can be reached ("ssh"); not asked
---                            with a Baton on every node, where each restarts its own service
---@field taken? Taken       for services that are asked at the floating address, which another machine may have
---@field on? "holder"|"any" "any": only nodes that do not hold the baton ("holder")
---@field attempts? integer  restarts within `within`; then the holder may be given up (1)
---@field within? number     seconds (600)
---@field deadline? number   seconds for the restart, its probes ok again (30)

--- Restart in place, if the node can be reached, the services whose probes have failed.
--- It is done when these probes are ok again, so that a restart that helps never ends in a
--- move anyway. For holder and standby, put two in the list: their attempts count
--- separately, and a holder may have none at all.
---@param spec RestartSpec
---@return Remedy
function remedies.restart(spec)
    local services, reach = spec.services, spec.reach or "ssh"
    local on = spec.on or "holder"
    return {
        on = on,
        attempts = spec.attempts or 1,
        within = spec.within or 600,
        when = function(node)
            if node.holds ~= (on == "holder") then
                return false, "another remedy handles this node"
            end
            -- What has just booted or got well answers before that counts, and needs no help.
            local names, misled = fitness.unexplained(node, failed(node, services, true), spec.taken)
            if #names == 0 then
                return false, misled or "nothing to restart"
            end
            local list = table.concat(names, ", ")
            if all_say_no(names) then -- and the attempt is kept for a fault that it can mend
                return false, list .. " is refused on all servers alike"
            end
            -- The last observation counts: a server that has just died was reachable until
            -- the probe has failed often enough, and a restart there would only cost time.
            if not group.peers and (not node[reach].ok or node[reach].last ~= "ok") then
                return false, ("%s failed, but %s can't be reached (%s)"):format(list, node.name, reach)
            end
            return true, ("%s failed: %s"):format(list, node[names[1]].detail)
        end,
        run = action {
            name = "restart in place",
            effect = effect_of(services),
            deadline = spec.deadline or 30,
            run = function(node)
                local restarted = {}
                -- Probes do not fail all at the same moment: look again after each restart.
                while true do
                    local names = failed(node, services)
                    if #names == 0 and not wavers(node, services) then
                        return true
                    end
                    for _, name in ipairs(names) do
                        local service = services[name] -- several probes may watch one
                        if not restarted[service] then
                            restarted[service] = true
                            if refuses_everywhere(name, service) then
                                return false, ("not restarted: %s runs, and %s fails on all servers alike")
                                    :format(service.name, name)
                            end
                            local done, why = service.restart_on(node)
                            if not done then
                                return false, why
                            end
                        end
                    end
                    sleep(0.1)
                end
            end,
        },
    }
end

local FAILED_FOR = 30 -- seconds; who could take over has done so by then

--- Start on the holder what is stopped there, again and again: if its restarts are used up and no other
--- server has taken over, it is the only one left. What runs is left alone, for a probe may be wrong.
---@param spec { services: table<string, Service>, deadline?: number }  as in `restart`
---@return Remedy
function remedies.start(spec)
    local services = spec.services
    return {
        on = "holder",
        attempts = 1,
        within = 60,
        when = function(node)
            for name in pairs(services) do
                local seen = node[name]
                if seen.failed and seen.last == "failed" and seen.value < REFUSAL and seen.since_for >= FAILED_FOR then
                    return true, ("%s failed, and no other server took over: %s"):format(name, seen.detail)
                end
            end
            return false, "nothing has failed for long"
        end,
        run = action {
            name = "start what is stopped",
            effect = "service.start",
            deadline = spec.deadline or 30,
            run = function(node)
                for _, name in ipairs(failed(node, services)) do
                    if services[name].look(node) == false then
                        local done, why = services[name].start.run(node)
                        if not done then
                            return false, why
                        end
                    end
                end
                return true
            end,
        },
    }
end

---@class PutAddressBackSpec
---@field probe string       the probe that watches the address, made by floating_ip.probe
---@field attempts? integer  within `within`; then the holder may be given up (2)
---@field within? number     seconds (600)
---@field deadline? number   seconds for one attempt, the probe ok again (10)
---@field put? fun(node: Node): boolean?, string?  instead of a Linux address: NlbNode's start_on

--- Put a lost floating address back on the holder: a restart of the network takes it off, and
--- no server is at fault. Like a restart in place it is done when the probe is ok again.
---@param spec PutAddressBackSpec
---@return Remedy
function remedies.put_address_back(spec)
    local watch, deadline, put = spec.probe, spec.deadline or 10, spec.put or floating_ip.add_on
    return {
        on = "holder",
        attempts = spec.attempts or 2,
        within = spec.within or 600,
        when = function(node)
            local lost = node[watch].failed and node[watch].last == "failed"
            return lost, (lost and "the address is lost: " or "the address is not lost: ") .. node[watch].detail
        end,
        run = action {
            name = "put the floating address back",
            effect = "address.add",
            deadline = deadline,
            run = function(node)
                local done, why = put(node, { deadline = deadline })
                if not done then
                    return done, why
                end
                while node[watch].failed do
                    sleep(0.1)
                end
                return true
            end,
        },
    }
end

return remedies
