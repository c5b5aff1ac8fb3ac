--- The resource kind for a node of a Windows Network Load Balancing (NLB) cluster, which carries the floating address.
--
-- Only one node of the cluster is started at a time (filtering mode Single Host, initial host state Stopped), so the
-- started node has the address. Each script reads and changes only the node on which it runs.

local duration   = require "duration"
local powershell = require "powershell"
local remote     = require "remote"
local resource   = require "resource"

local nlb = {}

local INVOKE = "Invoke-CimMethod MicrosoftNLB_Node -MethodName " -- what a dry run shows of the scripts

local NODE = script_file "nlb/clusters.ps1" .. "\n" .. script_file "nlb/node.ps1" .. "\n"
local STATUS = NODE .. script_file "windows/link.ps1" .. "\n" .. script_file "nlb/status.ps1"
local START = powershell.in_session(NODE .. script_file "nlb/start.ps1")
local STOP = powershell.in_session(NODE .. script_file "nlb/stop.ps1")
local DRAIN = powershell.in_session(NODE .. script_file "nlb/drain.ps1")
local CONTROL = NODE .. script_file "nlb/control.ps1"
local AUTOSTART = NODE .. script_file "nlb/autostart.ps1"
local FACTS = NODE .. script_file "nlb/facts.ps1"
local INTERFACES = script_file "nlb/clusters.ps1" .. "\n" .. script_file "nlb/interfaces.ps1"

local ONLY_INTERFACE = ""
local CONTROL_TIMEOUT_MAX = 60 -- seconds

-- For each state in which an NLB node is not ready for a move: the message and the advice.
local UNREADY = {
    starting = { "its NLB node is converging",
        "if this persists, the nodes differ in their port rules or priorities: see nlb.exe query" },
    stopping = { "its NLB node is draining, and takes no new clients",
        "Start-NlbClusterNode lets it serve again, Stop-NlbClusterNode ends the drain" },
    failed = { "its NLB node is misconfigured",
        "correct the node's Host Properties in Network Load Balancing Manager; then nlb.exe reload" },
}

-- Returns what to do if NLB is not bound to the group's interface, or nil if it is or the node does not answer. Waits.
local function advise_on_binding(node, interface)
    local result = powershell.run(node, { timeout = 20 }, INTERFACES)
    if result.unknown then
        return nil
    end
    local bound = {}
    for name in result.out:gmatch "[^\r\n]+" do
        if name:lower() == interface:lower() then
            return nil
        end
        table.insert(bound, name)
    end
    if result.failed or #bound == 0 then
        return { "on %s: Install-WindowsFeature NLB, RSAT-NLB; then add the server to the cluster", node.name }
    elseif interface == ONLY_INTERFACE and #bound == 1 then
        return nil
    end
    return { 'name this group\'s interface in the configuration: <set name="interface" value="%s"/> of the policy, or '
        .. "interface= of <nlb>", bound[1] }
end

local function check_ready(r, node)
    local state, detail = resource.await_status(r, node)
    if UNREADY[state] then
        return false, UNREADY[state][1], { "on %s: %s", node.name, { UNREADY[state][2] } }
    elseif state == "running" then
        return true, "its NLB node is started"
    elseif state == "stopped" then
        return true, ("its NLB node is %s; Baton resumes it at a start"):format(detail:lower())
    elseif not state then
        return nil, "can't say: " .. detail
    end
    local advice = advise_on_binding(node, r.interface)
    if advice then
        return false, detail, advice
    end
    return nil, "can't say: " .. detail, { "on %s: nlb.exe query", node.name }
end

--- Calls the method of NLB that leaves the node as it is, within the time that a move has for it. Waits.
---@param r Resource  of nlb.node
---@param node Node
---@return boolean|"skipped"|nil works
---@return string detail
---@return Advice? advice
function nlb.check_control(r, node)
    local timeout = math.min(r.start_timeout or resource.DEFAULT_TIMEOUT, r.stop_timeout or resource.DEFAULT_TIMEOUT,
        CONTROL_TIMEOUT_MAX)
    local result = powershell.run(node, { timeout = timeout }, CONTROL, r.interface)
    local method = result.out:match "^%a+"
    if result.ok and method then
        return true, method .. " was accepted, and changed nothing"
    elseif result.ok then
        return "skipped", "the NLB node is neither started nor stopped"
    elseif not method then
        return remote.to_unknown(result)
    end
    return false, ("NLB's %s has failed: %s"):format(method, remote.format_error(result)),
        { "on %s, as Baton's account: %s-NlbClusterNode must work within %g s", node.name, method, timeout }
end

-- Drains the NLB node for at most `seconds`. The following stop ends the remaining connections.
local function drain_connections(r, node, interface, seconds)
    local ends = now() + seconds
    local fields = { timeout = seconds, effect = "address.delete", summary = INVOKE .. "DrainStop" }
    local result = powershell.run(node, fields, DRAIN, interface)
    while result.ok and now() < ends and resource.status(r, node) == "stopping" do
        sleep(math.max(math.min(1, ends - now()), 0.01))
    end
end

-- Returns whole seconds. A bare number is minutes, as for Stop-NlbClusterNode.
local function read_drain(value)
    local minutes = duration.parse(value, "m")
    if not minutes or minutes < 0 then
        error(('nlb: drain must be a duration like "90s" or "10m", not %q'):format(tostring(value)), 0)
    end
    return math.floor(minutes * 60 + 0.5)
end

---@class NlbOptions
---@field interface? string  the cluster's interface; needed only on a server that is in several clusters
---@field drain? Duration    for open connections to end before a healthy node is stopped; a bare number is minutes
---@field start_timeout? Duration  seconds
---@field stop_timeout? Duration   seconds, after the drain

--- Returns the resource for the server's NLB node, which carries all addresses of the group. It is stopped before all
--- other resources, whatever its position in the list, as in SmarterTools' failover guide.
---@param options? NlbOptions
---@return Resource
function nlb.node(options)
    options = options or {}
    local interface = options.interface or ONLY_INTERFACE
    local drain_s = read_drain(options.drain or 0)
    local function make_request(script, effect, method)
        local request = powershell.request(script, interface)
        request.effect = effect
        if method then
            request.summary = INVOKE .. method
        end
        return request
    end
    local r
    r = resource.new({
        kind = "nlb", name = "NLB node", system = "windows", sim_name = "address", address = true, stops_first = true,
        status_is_proof = true,
        start = make_request(START, "address.add", "Start"), stop = make_request(STOP, "address.delete", "Stop"),
        status = make_request(STATUS), autostart = make_request(AUTOSTART), interface = interface,
        checks = {
            { name = "nlb-state", title = "the NLB node is ready for a move", timeout = 60,
                run = function(node) return check_ready(r, node) end },
            { name = "nlb-control", title = "the NLB node can be started and stopped", preflight_only = true,
                timeout = 2 * CONTROL_TIMEOUT_MAX, run = function(node) return nlb.check_control(r, node) end },
        },
    }, options)
    if drain_s > 0 then
        r.stop_timeout = (r.stop_timeout or 30) + drain_s
        r.before_stop = function(node)
            if node.state == "Active" then -- A failover from an unhealthy node does not drain.
                drain_connections(r, node, interface, drain_s)
            end
        end
    end
    return r
end
nlb.node = require("origin").track("nlb.node", nlb.node)

--- Returns the resource of <nlb interface="WAN" drain="5m"/>.
---@param element table  an entry of group.resources
---@return Resource
function nlb.from_xml(element)
    return nlb.node(resource.read_attributes(element, { interface = "string", drain = "string" }))
end

local NEIGHBOUR = script_file "nlb/neighbour.sh"

-- The floating addresses for which the NLB cluster's MAC address has been seen. Only for those does another MAC address
-- mean a conflict; otherwise it may be that of a router with proxy ARP.
local has_seen_cluster = {}

--- Looks in the controller's neighbour table for another machine that answers for an address of the cluster. Meant for
--- `find_conflict` of floating_ip.add_address_probes. Waits for the result.
---@param _ Node  unused: the check runs on the controller
---@param entry Address
---@return string? mac  the other machine's MAC address; nil if none is seen
---@return boolean is_cluster  the cluster answers for the address
function nlb.find_conflict(_, entry)
    local query = "address.free"
    if #group.addresses > 1 then
        query = ("address:%s.free"):format(entry.ip)
    end
    local result = exec { command = { "sh", "-c", NEIGHBOUR, "sh", entry.ip }, timeout = 3, query = query }
    if result.ok then
        has_seen_cluster[entry.ip] = true
    end
    local mac
    if has_seen_cluster[entry.ip] and result.failed and result.code == 1 then
        mac = result.out:match "[%x:]+" or "another machine"
    end
    return mac, result.ok
end

--- Returns a probe of the active node that fails, with the MAC address, if another machine answers for the cluster's
--- first address. It reads the controller's neighbour table, so it works only in the cluster's network. Nothing is
--- announced, because the cluster's MAC address is the same on every node. Use it in `tolerated` of health.needs.
---@param spec { every: number }  the interval in seconds
---@return Probe
function nlb.address_probe(spec)
    local entry = group.addresses[1]
    local p = probe.custom {
        every = spec.every, timeout = 4, fall = 2, rise = 1, on = "active", pure = true,
        run = function(node)
            local mac, is_cluster = nlb.find_conflict(node, entry)
            if mac then
                return false, ("%s also has the address %s: remove it from that machine"):format(mac, entry.ip)
            elseif is_cluster then
                return true, "the cluster answers for " .. entry.ip
            end
            return nil, "the controller's neighbour table does not have " .. entry.ip
        end,
    }
    p.role = "neighbour"
    return p
end

---@class NlbFacts  the settings of an NLB node and its cluster; fields that are not reported are nil
---@field interface string  the cluster's interface
---@field mode? string      the cluster's operation mode: "Multicast"
---@field initial? string   the node's initial host state: "Stopped"
---@field priority? string
---@field vip string[][]      the cluster's addresses: { "10.9.0.100", "24" }
---@field address string[][]  all addresses of the cluster's interface: { "10.9.0.1", "24" }
---@field rule string[][]     the port rules: { "0-65535", "Single", "Both" }

--- Reads the settings of the NLB node and of its cluster. Waits for the node.
---@param node Node
---@param interface? string
---@return NlbFacts? facts  nil on an error
---@return string? why
function nlb.read_settings(node, interface)
    local result = powershell.run(node, { timeout = 40 }, FACTS, interface or ONLY_INTERFACE)
    if not result.ok then
        return remote.to_unknown(result)
    end
    return powershell.parse_facts(result.out, { vip = {}, address = {}, rule = {} })
end

return nlb
