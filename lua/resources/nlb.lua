--- Windows Network Load Balancing: the node's part of the cluster, which has the floating address.
--
-- In this set-up one node of the cluster is started at a time (filtering mode Single Host, initial
-- host state Stopped), so the node that is started has the address. The source document's prose
-- puts the interface name into -HostName; its scripts have it right, and so has this.

local powershell = require "powershell"
local remote     = require "remote"

local nlb = {}

local NODE = script_file "nlb/node.ps1" .. "\n"
local CODE = NODE .. script_file "nlb/code.ps1" .. "\n"

local STOPPED, SUSPENDED, DRAINING = 3, 4, 6

-- By that code, the states in which nobody can say whether it has the address: what that means, and the way out.
local BETWEEN = {
    [5] = { "its NLB node is converging",
        "if that lasts, the nodes differ in their port rules or priorities: nlb.exe query says how" },
    [DRAINING] = { "its NLB node is draining, and takes no new clients",
        "Start-NlbClusterNode lets it serve again, Stop-NlbClusterNode ends the drain" },
    [7] = { "its NLB node is misconfigured",
        "correct it in Network Load Balancing Manager, Host Properties; then nlb.exe reload" },
}

local STATE = CODE .. [[
Write-Output "$state"
if ($code -eq 8) { throw "the host has no known NodeStatusCode of an NLB node, but $state" }
exit $code]]

-- A suspended node ignores a start. Resumed it is stopped.
local START = CODE .. [[
if ($code -eq 4) { Resume-NlbClusterNode -HostName $args[0] -InterfaceName $args[1] | Out-Null }
Start-NlbClusterNode -HostName $args[0] -InterfaceName $args[1] | Out-Null]]

local STOP = [[
Import-Module NetworkLoadBalancingClusters
Stop-NlbClusterNode -HostName $args[0] -InterfaceName $args[1] | Out-Null]]

local DRAIN = [[
Import-Module NetworkLoadBalancingClusters
Stop-NlbClusterNode -HostName $args[0] -InterfaceName $args[1] -Drain | Out-Null]]

local STOP_OTHER = NODE .. "$node | Stop-NlbClusterNode | Out-Null"

local FACTS = NODE .. script_file "nlb/facts.ps1"
local ADDRESSES = script_file "nlb/addresses.ps1"

local function short(name)
    return name:match "^[^.]*"
end

local out = { [STOPPED] = true, [SUSPENDED] = true }

local function answer(result)
    local between = result.failed and BETWEEN[result.code]
    if between then
        return nil, ("can't say: %s: %s"):format(between[1], between[2])
    end
    return remote.answer(result, out, { yes = "its NLB node is started",
        no = "its NLB node is " .. (result.code == SUSPENDED and "suspended" or "stopped") })
end

---@class NlbSpec
---@field interface? string  of the cluster on the nodes ("WAN"): Get-NlbClusterNodeNetworkInterface
---@field deadline? number   seconds for one start or stop (30)
---@field attempts? integer  of a start, in a move (1)
---@field drain? number      minutes for connections to end before a node that is well is stopped (0)

---@class NlbNode
---@field start Action       ends when the cluster says that it is started
---@field stop Action
---@field look fun(node: Node): boolean?, string, boolean?
---@field start_on fun(node: Node): boolean?, string?  the start itself, for remedies

--- The node's part of the cluster.
---@param spec? NlbSpec
---@return NlbNode
function nlb.node(spec)
    spec = spec or {}
    local interface, deadline = spec.interface or "WAN", spec.deadline or 30
    local drain_s = math.ceil((spec.drain or 0) * 60)

    local function ask(node)
        local fields = { timeout = math.min(deadline / 2, 10), asks = "address.up" }
        return powershell.run(node, fields, STATE, node.name, interface, short(node.name))
    end

    local function look(node)
        return answer(ask(node))
    end

    local function start_on(node)
        local name = node.name
        local result = powershell.run(node, { timeout = deadline, effect = "address.add" }, START, name, interface,
            short(name))
        return remote.done(result, "start the NLB node")
    end

    -- Microsoft's reference has -Timeout in minutes for some versions of Windows, and in seconds for others, so the
    -- time is kept here. The cmdlet may wait or not. The stop after it ends what is still connected.
    local function drain_on(node)
        local ends = now() + drain_s
        local result = powershell.run(node, { timeout = drain_s, effect = "address.delete" }, DRAIN, node.name,
            interface)
        while result.ok and now() < ends and ask(node).code == DRAINING do
            sleep(math.max(math.min(1, ends - now()), 0.01))
        end
    end

    local function stop_on(node)
        if drain_s > 0 and node.state == "Active" then -- a failover doesn't wait for who is served badly
            drain_on(node)
        end
        local fields = { timeout = deadline, effect = "address.delete" }
        local result = powershell.run(node, fields, STOP, node.name, interface)
        return remote.done(result, "stop the NLB node")
    end

    return {
        look = look,
        start_on = start_on,
        start = action { name = "start the NLB node", run = start_on, look = look, deadline = deadline,
            attempts = spec.attempts, effect = "address.add" },
        stop = action { name = "stop the NLB node", run = stop_on, deadline = deadline + drain_s,
            effect = "address.delete",
            look = function(node)
                local up, detail, unasked = look(node)
                if up == nil then
                    return nil, detail, unasked
                end
                return not up, detail
            end },
    }
end

--- Could the node's part of the cluster be started or stopped now? For a check. Waits.
---@param node Node
---@param interface string
---@return boolean? ready
---@return string detail
---@return string? advice
function nlb.is_ready(node, interface)
    local result = powershell.run(node, { timeout = 25, asks = "address.up" }, STATE, node.name, interface,
        short(node.name))
    local between = result.failed and BETWEEN[result.code]
    local started, detail = answer(result)
    if between then
        return false, between[1], ("on %s: %s"):format(node.name, between[2])
    elseif result.code == SUSPENDED then
        return true, detail .. "; Baton resumes it at a start (Resume-NlbClusterNode)"
    end
    return started ~= nil or nil, detail
end

--- A probe of the NLB node: does it have the address? Runs only on the holder.
---@param spec NlbSpec|ProbeOptions
---@return Probe
function nlb.probe(spec)
    local part = nlb.node { interface = spec.interface, deadline = spec.timeout }
    return probe.custom { every = spec.every, timeout = spec.timeout, fall = spec.fall, rise = spec.rise,
        on = spec.on or "holder", pure = true, run = part.look }
end

local NEIGHBOUR = script_file "nlb/neighbour.sh"

local met = {} -- by address: the cluster itself has answered here; else a router may do so for it, by proxy ARP

--- The MAC address of another machine that answers for an address of the cluster, as the monitor knows it. For
--- floating_ip.add_further. Waits.
---@param _ Node  the monitor asks, not the node
---@param place Address
---@return string? mac
---@return boolean ours  the cluster answers for it
function nlb.another_has(_, place)
    local result = exec { command = { "sh", "-c", NEIGHBOUR, "sh", place.ip }, timeout = 3,
        asks = #group.addresses > 1 and ("address:%s.free"):format(place.ip) or "address.free" }
    met[place.ip] = met[place.ip] or result.ok
    local other = met[place.ip] and result.failed and result.code == 1
    return other and (result.out:match "[%x:]+" or "another machine") or nil, result.ok
end

--- A probe of the holder, for `tolerated` of fitness.needs and `taken` of guards.better_place: it fails if
--- another machine answers for the cluster's first address, with that one's MAC address. The monitor asks its own
--- table of neighbours, so it sees that only in the cluster's network. Nothing is announced: a cluster has the same
--- MAC address whichever node is started.
---@param spec { every: number }  seconds
---@return Probe
function nlb.address_probe(spec)
    local place = group.addresses[1]
    return probe.custom {
        every = spec.every, timeout = 4, fall = 2, rise = 1, on = "holder", pure = true,
        run = function(node)
            local mac, ours = nlb.another_has(node, place)
            if mac then
                return false, ("%s has %s, too: remove the address there"):format(mac, place.ip)
            end
            return true, (ours and "the cluster answers for " or "no other machine is seen with ") .. place.ip
        end,
    }
end

--- Is the NLB node of `node` started, according to another node? Waits.
---@param other Node
---@param node Node
---@param interface string
---@param timeout number
---@return boolean? started  nil: it can't say
---@return string detail
function nlb.look_from(other, node, interface, timeout)
    local fields = { timeout = timeout, asks = node.name .. ".address.up" }
    return answer(powershell.run(other, fields, STATE, other.name, interface, short(node.name)))
end

--- Stop `node`'s part of the cluster from another node. Waits. To see whether it stopped, use
--- look_from.
---@param other Node
---@param node Node
---@param interface string
---@param timeout number
---@return boolean done
---@return string why
function nlb.stop_from(other, node, interface, timeout)
    local fields = { timeout = timeout, effect = node.name .. ".address.delete" }
    local result = powershell.run(other, fields, STOP_OTHER, other.name, interface, short(node.name))
    return result.ok, remote.complaint(result)
end

---@class NlbFacts  fields that the cluster does not report are nil
---@field name? string      as the cluster calls the node
---@field mode? string      of the cluster: "MULTICAST"
---@field address? string   of the cluster
---@field initial? string   the node's initial host state: "Stopped"
---@field priority? string
---@field rules { ports: string, mode?: string }[]

--- How the node's part of the cluster is set up; nil and why. Waits.
---@param node Node
---@param interface string
---@return NlbFacts?
---@return string? why
function nlb.facts(node, interface)
    local name = node.name
    local result = powershell.run(node, { timeout = 25 }, FACTS, name, interface, short(name))
    if not result.ok then
        return remote.unanswered(result)
    end
    local facts = { rules = {} }
    for line in result.out:gmatch "[^\r\n]+" do
        local key, value = line:match "^(%l+) (.-)%s*$"
        if key == "rule" then
            local ports, mode = value:match "^(%S+) ?(.*)$"
            facts.rules[#facts.rules + 1] = { ports = ports, mode = mode ~= "" and mode or nil }
        elseif key and value ~= "" then
            facts[key] = value
        end
    end
    return facts
end

--- Does the cluster have all addresses of the group? For a check. Waits.
---@param node Node
---@param interface string
---@return boolean?
---@return string detail
function nlb.has_addresses(node, interface)
    local result = powershell.run(node, { timeout = 25 }, ADDRESSES, node.name, interface)
    if not result.ok then
        return remote.unanswered(result)
    end
    local has, missing = {}, {}
    for ip in result.out:lower():gmatch "([%x:.]+)%S*" do
        has[ip] = true
    end
    for _, one in ipairs(group.addresses) do
        missing[#missing + 1] = not has[one.ip] and one.ip or nil
    end
    return #missing == 0,
        missing[1] and "the cluster lacks " .. table.concat(missing, ", ") or ("all %d"):format(#group.addresses)
end

-- For policies that name them.
local default = nlb.node { interface = type(param.interface) == "string" and param.interface or nil }
nlb.start, nlb.stop = default.start, default.stop ---@type Action, Action

return nlb
