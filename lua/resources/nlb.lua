--- Windows Network Load Balancing: the node's part of the cluster, which has the floating address.
--
-- In this set-up one node of the cluster is started at a time (filtering mode Single Host, initial
-- host state Stopped), so the node that is started has the address. The source document's prose
-- puts the interface name into -HostName; its scripts have it right, and so has this.

local powershell = require "powershell"
local remote     = require "remote"
local resource   = require "resource"

local nlb = {}

local NODE = script_file "nlb/node.ps1" .. "\n"
local STATE = NODE .. script_file "nlb/state.ps1" .. "\n"
local STATUS = STATE .. script_file "nlb/status.ps1"
local START = STATE .. script_file "nlb/start.ps1"
local STOP = NODE .. script_file "nlb/stop.ps1"
local DRAIN = NODE .. script_file "nlb/drain.ps1"
local IS_STARTED = STATE .. script_file "nlb/is_started.ps1"
local AUTOSTART = NODE .. script_file "nlb/autostart.ps1"
local FACTS = NODE .. script_file "nlb/facts.ps1"

local THIS_COMPUTER, ONLY_INTERFACE = "", ""

-- The states in which an NLB node is not ready for a move: what each means, and what to do.
local UNREADY = {
    starting = { "its NLB node is converging",
        "if that lasts, the nodes differ in their port rules or priorities: nlb.exe query says how" },
    stopping = { "its NLB node is draining, and takes no new clients",
        "Start-NlbClusterNode lets it serve again, Stop-NlbClusterNode ends the drain" },
    failed = { "its NLB node is misconfigured",
        "correct it in Network Load Balancing Manager, Host Properties; then nlb.exe reload" },
}

local function short(name)
    return name:match "^[^.]*"
end

local function check_state(r, node)
    local state, detail = resource.status(r, node)
    if UNREADY[state] then
        return false, UNREADY[state][1], ("on %s: %s"):format(node.name, UNREADY[state][2])
    elseif detail:find "^NLB is bound to" then
        local fix = detail:find "several" and "name the one of this group" or "correct or remove the name"
        return false, detail, ('%s in the configuration: <set name="interface" value="%s"/> of the policy, or '
            .. "interface= of <nlb>"):format(fix, detail:match "'([^']*)'")
    elseif detail:find "NetworkLoadBalancingClusters" then
        return false, detail, ("on %s: Install-WindowsFeature NLB, RSAT-NLB"):format(node.name)
    elseif state ~= "running" and state ~= "stopped" then
        return nil, "can't say: " .. detail, state and ("on %s: Get-NlbClusterNode"):format(node.name)
    elseif detail == "Suspended" then
        return true, "its NLB node is suspended; Baton resumes it at a start (Resume-NlbClusterNode)"
    end
    return true, state == "running" and "its NLB node is started" or "its NLB node is stopped"
end

-- Microsoft's reference has -Timeout in minutes for some versions of Windows, and in seconds for others, so the time
-- is kept here. The stop that follows ends what is still connected.
local function drain(r, node, interface, seconds)
    local ends = now() + seconds
    local result = powershell.run(node, { timeout = seconds, effect = "address.delete" }, DRAIN, interface,
        THIS_COMPUTER)
    while result.ok and now() < ends and resource.status(r, node) == "stopping" do
        sleep(math.max(math.min(1, ends - now()), 0.01))
    end
end

---@class NlbOptions
---@field interface? string  of the cluster; needed only on a server that is in several clusters
---@field drain? number      minutes for open connections to end, before a healthy node is stopped (0)
---@field start_timeout? number  seconds
---@field stop_timeout? number   seconds, after the drain

--- The server's node of the cluster. It carries all addresses of the group. It is stopped before all other
--- resources, wherever it stands in the list, as in the source document.
---@param options? NlbOptions
---@return Resource
function nlb.node(options)
    options = options or {}
    local interface, drain_s = options.interface or ONLY_INTERFACE, math.ceil((options.drain or 0) * 60)
    local function command(script, effect)
        local request = powershell.request(script, interface, THIS_COMPUTER)
        request.effect = effect
        return request
    end
    local r
    r = resource.new({
        kind = "nlb", name = "NLB node", system = "windows", thing = "address", address = true, stops_first = true,
        status_is_proof = true,
        start = command(START, "address.add"), stop = command(STOP, "address.delete"), status = command(STATUS),
        autostart = command(AUTOSTART), interface = interface,
        before_stop = drain_s > 0 and function(node)
            if node.state == "Active" then -- A failover does not wait for clients that are served badly.
                drain(r, node, interface, drain_s)
            end
        end or nil,
        checks = { { name = "nlb-state", title = "the NLB node can be started and stopped", timeout = 60,
            run = function(node) return check_state(r, node) end } },
    }, options)
    if drain_s > 0 then
        r.stop_timeout = (r.stop_timeout or 30) + drain_s
    end
    return r
end

--- The resource of <nlb interface="WAN" drain="5"/>.
---@param element table  of group.resources
---@return Resource
function nlb.from_xml(element)
    return nlb.node(resource.read_attributes(element, { interface = "string", drain = "number" }))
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

--- A probe of the active node, for `tolerated` of fitness.needs and `taken` of guards.better_place: it fails if
--- another machine answers for the cluster's first address, with that one's MAC address. The monitor asks its own
--- table of neighbours, so it sees that only in the cluster's network. Nothing is announced: a cluster has the same
--- MAC address whichever node is started.
---@param spec { every: number }  seconds
---@return Probe
function nlb.address_probe(spec)
    local place = group.addresses[1]
    return probe.custom {
        every = spec.every, timeout = 4, fall = 2, rise = 1, on = "active", pure = true,
        run = function(node)
            local mac, ours = nlb.another_has(node, place)
            if mac then
                return false, ("%s has %s, too: remove the address there"):format(mac, place.ip)
            end
            return true, (ours and "the cluster answers for " or "no other machine is seen with ") .. place.ip
        end,
    }
end

--- Is the NLB node of `node` started, according to another node? `node` must have its computer's name. Waits.
---@param other Node
---@param node Node
---@param interface? string
---@param timeout number
---@return boolean? started  nil: it can't say
---@return string detail
function nlb.look_from(other, node, interface, timeout)
    local fields = { timeout = timeout, asks = node.name .. ".address.up" }
    return remote.answer(powershell.run(other, fields, IS_STARTED, interface or ONLY_INTERFACE, short(node.name)),
        { [3] = true }, { yes = "its NLB node is started", no = "its NLB node is stopped" })
end

--- Stop `node`'s part of the cluster from another node. Waits. To see whether it stopped, use
--- look_from.
---@param other Node
---@param node Node
---@param interface? string
---@param timeout number
---@return boolean done
---@return string why
function nlb.stop_from(other, node, interface, timeout)
    local fields = { timeout = timeout, effect = node.name .. ".address.delete" }
    local result = powershell.run(other, fields, STOP, interface or ONLY_INTERFACE, short(node.name))
    return result.ok, remote.complaint(result)
end

---@class NlbFacts  fields that the cluster does not report are nil
---@field computer? string  as the cluster calls the node
---@field mode? string      of the cluster: "MULTICAST"
---@field initial? string   the node's initial host state: "Stopped"
---@field priority? string
---@field vip string[][]      the cluster's addresses: { "10.9.0.100", "255.255.255.0" }
---@field address string[][]  all addresses of its interface: { "10.9.0.1", "24" }
---@field rule string[][]     its port rules: { "0-65535", "Single", "Both" }

--- How the node's part of the cluster is set up; nil and why. Waits.
---@param node Node
---@param interface? string
---@return NlbFacts?
---@return string? why
function nlb.facts(node, interface)
    local result = powershell.run(node, { timeout = 40 }, FACTS, interface or ONLY_INTERFACE, THIS_COMPUTER)
    if not result.ok then
        return remote.unanswered(result)
    end
    return powershell.parse_facts(result.out, { vip = {}, address = {}, rule = {} })
end

return nlb
