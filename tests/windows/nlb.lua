-- Network Load Balancing: the WMI provider in root\MicrosoftNLB, the cmdlets of NetworkLoadBalancingClusters, and the
-- Windows feature. Classes, properties and codes are those of Microsoft's reference. It is not known which cmdlets
-- contact the other nodes, so all of them do.
--
-- Tests may set the fields of host.nlb (see lab.add_host), and:
--   address = nil       the server is in no cluster
--   feature             its InstallState, if it is not "Installed"; needs_reboot: an installation stays pending
--   second_cluster      the interface of another cluster on this server; second_address: one more address
--   connections_s       how long a drain takes; drain_returns: DrainStop does not wait
-- A fault of the cmdlet start-, stop- or resume-nlbclusternode also applies to that WMI method.

local accounts = require "accounts"
local calls = require "calls"

local nlb = { classes = {} }

local cmdlets = calls.cmdlets

local CODES = { Stopped = 1005, Converging = 1006, Started = 1007, Draining = 1009, Suspended = 1013,
    Misconfigured = 1003, Disconnected = 1014 }
local DONE, ALREADY, DEFAULT_HOST = 1000, 1001, 1008
local MODES, PROTOCOLS = { Single = 1, Multiple = 2, Disabled = 3 }, { Tcp = 1, Udp = 2, Both = 3 }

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
    if host.lab.now() >= (host.nlb.online_at or math.huge) then
        host.faults.down, host.nlb.online_at = nil, nil
    end
end

function nlb.boot(host)
    host.nlb.state = host.nlb.initial
    host.nlb.feature = host.nlb.feature ~= "InstallPending" and host.nlb.feature or nil
end

local function converge(host)
    host.nlb.state, host.nlb.converges_at = "Converging", host.lab.now() + host.delays.convergence
    nlb.settle(host)
end

-- ---- The methods of a node. A suspended node ignores all but Resume ----------------------------

local methods = {}

function methods.start(host)
    if host.nlb.state ~= "Stopped" and host.nlb.state ~= "Draining" then
        return (host.nlb.state == "Suspended" or host.nlb.state == "Misconfigured") and CODES[host.nlb.state] or ALREADY
    end
    converge(host)
    return DONE
end

function methods.stop(host, drains)
    if host.nlb.state == "Suspended" or host.nlb.state == "Stopped" then
        return host.nlb.state == "Suspended" and CODES.Suspended or ALREADY
    elseif drains then
        set_state(host, "Draining")
        if host.nlb.drain_returns then
            return DONE
        end
        calls.sleep(host.nlb.connections_s or 0)
    end
    set_state(host, "Stopped")
    return DONE
end

function methods.resume(host)
    if host.nlb.state ~= "Suspended" then
        return ALREADY
    end
    set_state(host, "Stopped")
    return DONE
end

-- ---- WMI -------------------------------------------------------------------------------------

local function get_guid(host, interface)
    return ("{%s}"):format(lab_sha256(host.name .. interface):sub(1, 8):upper())
end

function calls.functions.adapters(host)
    local list = {}
    for i, name in ipairs { "Loopback Pseudo-Interface 1", host.nlb.interface, host.nlb.second_cluster } do
        list[i] = { get_guid(host, name), name, host.lacks_link == name and 2 or 1 } -- Down or Up
    end
    return host.lacks_link == "all" and {} or list -- "all": Windows lists none
end

local function add_class(name, write)
    nlb.classes["MicrosoftNLB_" .. name] = function(host)
        if host.nlb.feature or not host.nlb.address then
            calls.fail(host.nlb.feature and "Invalid namespace" or "Not found")
        end
        calls.apply_fault(host, "microsoftnlb")
        for i, interface in ipairs { host.nlb.interface, host.nlb.second_cluster } do
            local address = i == 1 and host.nlb.address or "127.0.0.200"
            write(host, { Name = address .. ":" .. host.nlb.priority, AdapterGuid = get_guid(host, interface) },
                address)
        end
    end
end

local function write_instance(class, key, properties)
    properties.Name, properties.AdapterGuid = key.Name, key.AdapterGuid
    calls.write(calls.object(class, properties))
end

-- The other nodes are listed too, with the StatusCode 0. `Id` is for the stand-ins.
add_class("Node", function(host, key, address)
    for _, other in ipairs(host.lab.list) do
        local name = address .. ":" .. other.nlb.priority
        local code = host.nlb.state == "Started" and host.nlb.priority == 1 and DEFAULT_HOST or CODES[host.nlb.state]
        if other == host or other.nlb.address == address and not other.faults.down then
            calls.write(calls.object("an NLB node", { Name = name, Id = other == host and key.Name or "remote",
                StatusCode = other == host and code or 0, HostPriority = other.nlb.priority }))
        end
    end
end)

add_class("NodeSetting", function(host, key)
    write_instance("an NLB node", key, { HostPriority = host.nlb.priority, DedicatedIPAddresses = { host.address },
        ClusterModeOnStart = host.nlb.initial == "Started",
        ClusterModeSuspendOnStart = host.nlb.initial == "Suspended" })
end)

add_class("ClusterSetting", function(host, key, address)
    write_instance("an NLB cluster", key, { ClusterIPAddress = address, ClusterNetworkMask = host.nlb.mask,
        MulticastSupportEnabled = host.nlb.mode ~= "UNICAST", IGMPSupport = host.nlb.mode == "IGMPMULTICAST" })
end)

add_class("PortRuleEx", function(host, key)
    for _, range in ipairs(host.nlb.ranges or { { 0, 65535 } }) do
        write_instance("an NLB port rule", key, { StartPort = range[1], EndPort = range[2],
            FilteringMode = MODES[range.mode or host.nlb.rule], Protocol = PROTOCOLS[range.protocol or "Both"] })
    end
end)

function nlb.invoke_method(host, args)
    local method = args.methodname:lower()
    assert(args.inputobject == host.nlb.address .. ":" .. host.nlb.priority,
        "this is another server's or cluster's node")
    calls.apply_fault(host, method:gsub("^drain", "") .. "-nlbclusternode")
    calls.write(calls.object("a result",
        { ReturnValue = methods[method:gsub("^drain", "")](host, method == "drainstop") }))
end

-- ---- The cmdlets -----------------------------------------------------------------------------

-- Reaches another server by RPC, which waits for one that is off, and is a second hop.
local function contact(host, other)
    if other.faults.down then
        calls.sleep(host.delays.rpc_timeout)
        calls.fail("The RPC server is unavailable.")
    elseif not accounts.may_hop(host) then
        calls.fail("Access is denied.")
    end
end

local function require_feature(host)
    if host.nlb.feature then
        calls.fail("The term is not recognized as the name of a cmdlet, function, script file, or operable program.")
    end
end

local function add_cmdlet(name, run)
    cmdlets[name] = function(host, args)
        require_feature(host)
        if not host.nlb.address or (args.interfacename or host.nlb.interface) ~= host.nlb.interface then
            calls.fail("Network Load Balancing is not bound to the interface.")
        end
        for _, other in ipairs(host.lab.list) do
            if other ~= host and other.nlb.address == host.nlb.address then
                contact(host, other)
            end
        end
        if name:find "^set" and host.nlb.state == "Converging" then
            calls.fail("The cluster is converging.")
        end
        run(host, args)
    end
end

for _, method in ipairs { "start", "stop", "resume" } do
    add_cmdlet(method .. "-nlbclusternode", function(host, args) methods[method](host, args.drain) end)
end

add_cmdlet("get-nlbclusternode", function(host)
    calls.write(calls.object("a node", { Name = host.name, State = host.nlb.state:gsub("Started", "Converged") }))
end)

cmdlets["get-nlbclusterdriverinfo"] = function(host)
    require_feature(host)
    if not host.nlb.address then
        calls.fail("Network Load Balancing is not bound to any interface.")
    end
    local is_off = host.nlb.state == "Stopped" or host.nlb.state == "Suspended"
    calls.write(calls.object("the NLB driver", { CurrentHostState = is_off and host.nlb.state or "Started" }))
end

-- ---- The setup -------------------------------------------------------------------------------

cmdlets["get-windowsfeature"] = function(host, args)
    for _, name in ipairs(args.name) do
        calls.write(calls.object("a feature", { Name = name, InstallState = host.nlb.feature or "Installed" }))
    end
end

cmdlets["install-windowsfeature"] = function(host, args)
    assert(table.concat(args.name, " ") == "NLB RSAT-NLB", "the model has only the features of NLB")
    host.nlb.feature = host.nlb.feature and host.nlb.needs_reboot and "InstallPending" or nil
    host.lab.note(host, "nlb installed")
end

-- Binding NLB interrupts the network, and ends all remote logins with their processes. The node is started.
local function bind(host, settings)
    for name, value in pairs(settings) do
        host.nlb[name] = value
    end
    host.nlb.initial, host.nlb.online_at, host.faults.down = "Started", host.lab.now() + host.delays.nlb_binding, true
    host.lab.note(host, "nlb bound")
    if not host.at_console then
        lab_lose(host.name)
    end
    converge(host)
end

local function check_unbound(host, interface)
    require_feature(host)
    if host.nlb.address or interface ~= host.nlb.interface or host.dhcp then
        calls.fail("The interface %s can't be used for a new cluster.", interface)
    end
end

cmdlets["new-nlbcluster"] = function(host, args)
    check_unbound(host, args.interfacename)
    bind(host, { address = args.clusterprimaryip, mask = args.subnetmask, priority = 1, rule = "Multiple",
        mode = (args.operationmode or "Unicast"):upper() })
end

local function find_host(lab, name_or_address)
    for _, host in ipairs(lab.list) do
        if host.name == name_or_address or host.address == name_or_address then
            return host
        end
    end
end

cmdlets["add-nlbclusternode"] = function(host, args)
    local first, new = find_host(host.lab, args.hostname or host.name), find_host(host.lab, args.newnodename)
    contact(host, first == host and new or first)
    check_unbound(new, args.newnodeinterface)
    if first.nlb.state ~= "Started" or args.interfacename ~= first.nlb.interface then
        calls.fail("There is no running cluster on %s.", first.name)
    end
    bind(new, { address = first.nlb.address, mask = first.nlb.mask, priority = first.nlb.priority + 1,
        rule = first.nlb.rule, mode = first.nlb.mode })
end

add_cmdlet("remove-nlbcluster", function(host)
    host.nlb.address = nil
    set_state(host, "Stopped")
end)

add_cmdlet("set-nlbclusterportrule", function(host, args)
    host.nlb.rule = args.newmode
    converge(host)
end)

add_cmdlet("set-nlbclusternode", function(host, args)
    assert(args.force, "Set-NlbClusterNode would ask for a confirmation")
    host.nlb.priority, host.nlb.initial = args.hostpriority, args.initialhoststate
end)

return nlb
