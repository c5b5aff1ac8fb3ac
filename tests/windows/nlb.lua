-- Network Load Balancing: the cmdlets of the module NetworkLoadBalancingClusters. Objects have the properties
-- that Microsoft's reference lists with `Format-List *`; a table's headings, such as Mode or HostID, are none.
--
-- Tests may set the fields of host.nlb (see lab.add_host), and:
--   address = nil       the server has no NLB
--   second_cluster      the interface of another cluster on this server
--   own_numbers         NodeStatusCode has other numbers than MicrosoftNLB_Node; whether it has is not known
--   connections_s       how long a drain takes; drain_returns: its cmdlet does not wait

local calls = require "calls"

local nlb = {}

local cmdlets = calls.cmdlets

local CODES = { Stopped = 1005, Converging = 1006, Converged = 1007, Default = 1008, Draining = 1009, Suspended = 1013,
    Misconfigured = 1003 }
local GERMAN = { Stopped = "Beendet", Converged = "Zusammengeführt", Default = "Zusammengeführt(Standard)" }

local function set_state(host, state)
    host.nlb.converges_at = nil
    if host.nlb.state ~= state then
        host.nlb.state = state
        host.lab.note(host, "nlb %s", state)
    end
end

function nlb.settle(host)
    if host.nlb.state == "Converging" and host.lab.now() >= (host.nlb.converges_at or math.huge) then
        set_state(host, "Started")
    end
end

function nlb.boot(host)
    host.nlb.state = host.nlb.initial
end

-- The text of a state may be translated, but its NodeStatusCode is not.
local function write_node(host, asker, interface)
    local name = host.nlb.state ~= "Started" and host.nlb.state or host.nlb.priority == 1 and "Default" or "Converged"
    local text = asker.language == "de" and (GERMAN[name] or "Anders")
        or name == "Default" and "Converged(default)" or name
    calls.write(calls.object("an NLB node", {
        Name = host.nlb.name, InterfaceName = interface, HostPriority = host.nlb.priority,
        InitialHostState = host.nlb.initial,
        State = calls.object("an NLB node's state",
            { NodeStatusCode = calls.enum(name, CODES[name] - (asker.nlb.own_numbers and 1000 or 0)) }, text),
    }))
end

-- The cmdlets reach other servers by RPC, and wait for one that is off.
local function check_reachable(host, other)
    if other ~= host and other.faults.down then
        calls.sleep(host.delays.rpc_timeout)
        calls.fail("The RPC server is unavailable.")
    end
end

-- Returns the server that -HostName names, and the interfaces of the clusters to which the cmdlet applies.
local function find_target(host, args)
    local name = (args.hostname or host.name):lower()
    for _, other in pairs(host.lab.hosts) do
        if other.name == name:match "^[^.]*" or other.address == name then
            local interfaces = {}
            check_reachable(host, other)
            for _, one in ipairs { other.nlb.interface, other.nlb.second_cluster } do
                interfaces[#interfaces + 1] = (args.interfacename or one):lower() == one:lower() and one or nil
            end
            if not interfaces[1] then
                calls.fail("The specified network interface %s was not found.", args.interfacename)
            end
            return other, interfaces
        end
    end
    calls.fail("The host %s can't be reached.", name)
end

-- -NodeName must be the name under which the node was added.
cmdlets["get-nlbclusternode"] = function(host, args)
    local _, interfaces = find_target(host, args)
    local is_found = false
    for _, other in ipairs(host.lab.list) do
        if other.nlb.address and (args.nodename or other.nlb.name):lower() == other.nlb.name:lower() then
            check_reachable(host, other)
            for _, interface in ipairs(interfaces) do
                write_node(other, host, interface)
            end
            is_found = true
        end
    end
    if not is_found then
        calls.fail("There is no node %s in the cluster.", args.nodename)
    end
end

local function find_node(host, args, cmdlet)
    local node, interfaces = find_target(host, args)
    assert(#interfaces == 1, "this would change the node of another cluster too")
    if node ~= host then
        calls.apply_fault(node, cmdlet)
    end
    return node
end

-- A suspended node ignores all but a query and Resume-NlbClusterNode.
cmdlets["start-nlbclusternode"] = function(host, args)
    local node = find_node(host, args, "start-nlbclusternode")
    if node.nlb.state == "Stopped" or node.nlb.state == "Draining" then
        node.nlb.state, node.nlb.converges_at = "Converging", host.lab.now() + node.delays.convergence
        nlb.settle(node)
    end
end

cmdlets["stop-nlbclusternode"] = function(host, args)
    local node = find_node(host, args, "stop-nlbclusternode")
    if node.nlb.state == "Suspended" or node.nlb.state == "Stopped" then
        return
    elseif args.drain then
        set_state(node, "Draining")
        if node.nlb.drain_returns then
            return
        end
        calls.sleep(node.nlb.connections_s or 0)
    end
    set_state(node, "Stopped")
end

cmdlets["resume-nlbclusternode"] = function(host, args)
    local node = find_node(host, args, "resume-nlbclusternode")
    if node.nlb.state == "Suspended" then
        set_state(node, "Stopped")
    end
end

cmdlets["get-nlbcluster"] = function(host, args)
    local node, interfaces = find_target(host, args)
    for _, interface in ipairs(interfaces) do
        calls.write(calls.object("an NLB cluster", { Name = "mail", OperationMode = node.nlb.mode,
            IPAddress = interface == node.nlb.interface and node.nlb.address or "127.0.0.200" }))
    end
end

cmdlets["get-nlbclustervip"] = function(host, args)
    local node, interfaces = find_target(host, args)
    for _, address in ipairs(interfaces[1] == node.nlb.interface and { node.nlb.address, node.nlb.second_address }
        or { "127.0.0.200" }) do
        calls.write(calls.object("an address of the cluster", { IPAddress = address, SubnetMask = node.nlb.mask }))
    end
end

-- Without -NodeName this cmdlet queries every node.
cmdlets["get-nlbclusterportrule"] = function(host, args)
    local node = find_target(host, args)
    for _, other in ipairs(args.nodename and {} or host.lab.list) do
        check_reachable(host, other)
    end
    for _, range in ipairs(node.nlb.ranges or { { 0, 65535 } }) do
        calls.write(calls.object("an NLB port rule", { VirtualIPAddress = "255.255.255.255", StartPort = range[1],
            EndPort = range[2], FilteringMode = range.mode or node.nlb.rule, Protocol = range.protocol or "Both" }))
    end
end

return nlb
