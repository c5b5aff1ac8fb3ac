--- Probes of the group's floating addresses. The module address adds and removes the addresses.
--
-- The addresses are checked one after the other: parallel requests would use up the sessions of an ssh connection.

local remote   = require "remote"
local resource = require "resource"
local tables   = require "tables"

local floating_ip = {}

local EXTRA_PROBES_MAX = 4 -- most probes for the addresses after the first; each holds an ssh session for a second

local own = group.addresses

--- The addresses that are probed. While an edit is pending, recorded_resources.lua enters the active node's.
floating_ip.in_use = own

-- Formats a list of addresses and their state: "10.9.0.100, fd00::100 are up".
local function format_address_states(list, state)
    if #list == 1 then
        return list[1].ip .. " is " .. state
    end
    if #list > EXTRA_PROBES_MAX then
        return ("%s and %d more are %s"):format(list[1].ip, #list - 1, state)
    end
    return table.concat(tables.list_field(list, "ip"), ", ") .. " are " .. state
end

local function send_address_request(node, op, entry, timeout, interface)
    return address { op = op, node = node, interface = interface or entry.interface or "", address = entry.cidr,
        timeout = timeout, per_server = true }
end

--- Returns true if the floating addresses are on interfaces of Linux nodes.
---@param list ResourceList
---@return boolean
function floating_ip.is_on_linux(list)
    local has_interface = group.interface or tables.find(list, function(r) return r.kind == "address" end)
    return group.floating ~= nil and has_interface ~= nil and not remote.on_windows()
end

--- Returns true if the resource's status tells whether its interface has a link.
---@param r Resource
---@return boolean
function floating_ip.reports_link(r)
    return r.kind == "address" or r.kind == "nlb"
end

--- Checks that the interface of each address has a carrier. Waits for the node only if its last status check has
--- shown otherwise, or was about addresses that take effect at the next move.
---@param list ResourceList
---@param node Node
---@return boolean? up  nil if unknown
---@return string detail
function floating_ip.check_carrier(list, node)
    if node.running == nil then
        return nil, "the node's status is unknown"
    end
    local started = list:list_started(node)
    if started ~= list or list:lacks_link(node) then
        for i, r in ipairs(started) do
            local is_new = started == list and list:get_start_record().new:is_dispensable(i)
            if floating_ip.reports_link(r) and not is_new then
                local state, detail, is_down = resource.status(r, node)
                if is_down then
                    return false, detail
                elseif not state or state == "unknown" then
                    return nil, detail
                end
            end
        end
    end
    return true, "the link is up"
end

--- Checks whether all of the group's addresses are on the node. Waits for the node.
---@param node Node
---@param interface? string  the interface to check, instead of the configured ones
---@return boolean? present  nil if unknown
---@return string detail
function floating_ip.has_addresses(node, interface)
    local missing = {}
    for _, entry in ipairs(own) do
        local result = send_address_request(node, "present", entry, 5, interface)
        if result.unknown then
            return nil, remote.format_error(result)
        elseif result.failed then
            table.insert(missing, entry)
        end
    end
    if #missing > 0 then
        return false, format_address_states(missing, "not there")
    end
    return true, format_address_states(own, "up")
end

-- Announces all addresses. Continues after a failed announcement, unless the node does not answer.
local function announce_addresses(node)
    local all_done = true
    local first_why
    for _, entry in ipairs(own) do
        local done, why = remote.to_outcome(send_address_request(node, "announce", entry, 10), "announce")
        if done == nil then
            return nil, why
        end
        all_done = all_done and done
        first_why = first_why or why
    end
    return all_done, first_why
end

-- Returns the MAC address of another machine that answers for the address, or nil; and then whether there is none.
local function find_conflicting_mac(node, entry)
    local result = send_address_request(node, "unique", entry, 4)
    if not result.failed then
        return nil, result.ok, result.detail
    end
    return result.out:match "[%x:]+" or "another machine"
end

local function make_conflict_result(mac, entry)
    return false, ("%s also has the address %s: remove it from that machine"):format(mac, entry.ip)
end

--- Returns a probe of the active node that announces the addresses again, since a router may have missed an
--- announcement. The probe fails, with the MAC address, if another machine answers for the first address. That failure
--- explains the failures of probes with `via = "floating"`.
---@param spec { every: number }  the interval in seconds
---@return Probe
function floating_ip.announce_probe(spec)
    return probe.custom {
        every = spec.every, timeout = 3 + math.max(#own, 1), fall = 2, rise = 1, on = "active", pure = true,
        run = function(node)
            if node.running == false and node.state == "FailingOver" then
                return nil, "the address is not added yet"
            end
            local mac, is_unique, error_text = find_conflicting_mac(node, own[1])
            local done, why = announce_addresses(node)
            if mac then
                return make_conflict_result(mac, own[1])
            elseif not (done and is_unique) then
                return nil, why or error_text
            end
            return true, format_address_states(own, "announced")
        end,
    }
end

---@class AddressProbeSpec
---@field every number    interval in seconds
---@field timeout number  connection timeout in seconds
---@field port? integer   the service's port; if nil, no connection is tried
---@field try_from_standby? function  witness.try_address, for when the controller gets no connection
---@field find_conflict? fun(node: Node, entry: Address): string?, boolean?  in place of the check from a Linux node

-- Checks that no other machine has the address, and that `spec.port`, if set, answers on the address.
local function check_address(list, node, entry, spec)
    local find_conflict = spec.find_conflict or find_conflicting_mac
    local mac, is_unique, why = find_conflict(node, entry)
    if mac then
        return make_conflict_result(mac, entry)
    elseif not spec.port and not is_unique then
        return nil, why or "the controller does not see who has the address " .. entry.ip
    elseif not spec.port then
        return true, "no other machine is seen with the address " .. entry.ip
    end
    local result = tcp { host = entry.ip, port = spec.port, timeout = spec.timeout }
    local detail = ("%s port %d: %s"):format(entry.ip, spec.port, result.detail)
    if spec.try_from_standby and not result.ok then
        local answers, seen = spec.try_from_standby(list, node, entry.ip, spec.port)
        if result.refused and not answers then
            return false, detail
        end
        return answers, seen
    elseif result.unknown then
        return nil, detail
    end
    return result.ok, detail
end

--- Adds up to four probes of the active node, address2, address3 …, for the addresses after the first. Each fails if
--- another machine answers for its address, or if the service accepts no connection there. With more than five
--- addresses, each probe moves on to its next address after a pass.
---@param list ResourceList  its `probes` receives the probes
---@param spec AddressProbeSpec
function floating_ip.add_address_probes(list, spec)
    for first = 2, math.min(#own, EXTRA_PROBES_MAX + 1) do
        local current = first
        local p = probe.custom {
            every = spec.every, timeout = 8 + spec.timeout, fall = 2, rise = 1, on = "active",
            pure = not own[first + EXTRA_PROBES_MAX],
            run = function(node)
                local ok, detail = check_address(list, node, own[current], spec)
                if ok then
                    local following = current + EXTRA_PROBES_MAX
                    current = own[following] and following or first
                end
                return ok, detail
            end,
        }
        p.role = "address"
        list.probes["address" .. first] = p
    end
end

--- Returns true for a probe that tests the path to a floating address, not the node.
---@param p Probe
---@return boolean
function floating_ip.is_address_probe(p)
    return p.role == "clients" or p.role == "announce" or p.role == "address"
end

return floating_ip
