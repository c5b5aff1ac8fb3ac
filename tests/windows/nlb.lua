-- Network Load Balancing: the cmdlets of the module NetworkLoadBalancingClusters. Objects have the properties
-- that Microsoft's reference lists with `Format-List *`. What the table's heading calls Mode or HostID is no
-- property of that name, and a script that reads one gets nothing for it on a real host.

local powershell = require "powershell"

local nlb = {}

-- A State is an object. Its text may be translated (host.language); its NodeStatusCode is an enumeration. Whether that
-- has the numbers of MicrosoftNLB_Node is not known, so host.nlb.own_numbers gives it others.
local CODES = { Stopped = 1005, Converging = 1006, Converged = 1007, Default = 1008, Draining = 1009, Suspended = 1013,
    Misconfigured = 1003 }
local GERMAN = { Stopped = "Beendet", Converged = "Zusammengeführt", Default = "Zusammengeführt(Standard)" }

local function state_of(host, asker)
    local name = host.nlb.state ~= "Started" and host.nlb.state or host.nlb.priority == 1 and "Default" or "Converged"
    return powershell.object("an NLB node's state", {
        text = asker.language == "de" and (GERMAN[name] or "Anders")
            or name == "Default" and "Converged(default)" or name,
        NodeStatusCode = powershell.enum(name, CODES[name] - (asker.nlb.own_numbers and 1000 or 0)),
    })
end

-- Added by their full names or by short ones, as whoever set the cluster up typed them.
local function listed(host)
    return host.nlb.name or host.name
end

local function node_object(host, asker)
    return powershell.object("an NLB node", {
        Cluster = "mail", Name = listed(host), InterfaceName = host.nlb.interface, Host = "",
        State = state_of(host, asker or host),
        HostPriority = host.nlb.priority, AdapterGuid = "{}", InitialHostState = host.nlb.initial,
        PersistSuspendOnReboot = false, MaskSourceMac = true, FilterIcmp = 0, GreDescriptorTimeout = 10,
    })
end

local function find(host, name)
    for _, other in pairs(host.lab.hosts) do
        if listed(other):lower() == name:lower() then
            return other
        end
    end
end

-- `tools`: throw, trouble and note of cmdlets.lua.
function nlb.add_to(cmdlets, tools)
    local throw, note = tools.throw, tools.note

    local function asked_host(host, args)
        local name = args.hostname or "."
        for key, other in pairs(host.lab.hosts) do
            if name == "." and other == host or key:lower() == name:lower():match "^[^.]*" then
                if (args.interfacename or other.nlb.interface):lower() ~= other.nlb.interface:lower() then
                    throw("The specified network interface %s was not found.", args.interfacename)
                elseif other ~= host and other.faults.down then
                    throw("The RPC server is unavailable.")
                end
                return other
            end
        end
        throw("The host %s can't be reached.", name)
    end

    cmdlets["get-nlbclusternode"] = function(host, args)
        tools.trouble(host, "get-nlbclusternode")
        local from, out = asked_host(host, args), {}
        for _, other in pairs(host.lab.hosts) do
            if not other.faults.down and (not args.nodename or args.nodename:lower() == listed(other):lower()) then
                out[#out + 1] = node_object(other, host)
            end
        end
        table.sort(out, function(a, b) return a.Name < b.Name end)
        if #out == 0 then
            throw("There is no node %s in the cluster of %s.", args.nodename, from.name)
        end
        return powershell.array(out)
    end

    local function target(host, args, input)
        return input[1] and find(host, input[1].Name) or asked_host(host, args)
    end

    local function set_node(node, state)
        if node.nlb.state ~= state then
            node.nlb.state = state
            note(node, "nlb %s", state)
        end
        return node_object(node)
    end

    cmdlets["start-nlbclusternode"] = function(host, args, input)
        local node = target(host, args, input)
        tools.trouble(node, "start-nlbclusternode")
        -- Who is suspended hears nothing but a query and Resume-NlbClusterNode.
        return node.nlb.state == "Suspended" and node_object(node) or set_node(node, "Started")
    end

    -- -Drain: no new connections, until those that are there have ended (nlb.connections_s) or -Timeout is over.
    -- Its unit is seconds in the reference of 2016 and later, and minutes in that of 2012 (nlb.timeout_unit_s).
    cmdlets["stop-nlbclusternode"] = function(host, args, input)
        local node = target(host, args, input)
        tools.trouble(node, "stop-nlbclusternode")
        if node.nlb.state == "Suspended" or node.nlb.state == "Stopped" then
            return node_object(node)
        elseif args.drain then
            node.nlb.state = "Draining"
            note(node, "nlb Draining")
            if node.nlb.drain_returns then -- at once, and it drains for ever
                return node_object(node)
            end
            lab_sleep(math.min(node.nlb.connections_s or 0,
                args.timeout and tonumber(args.timeout) * (node.nlb.timeout_unit_s or 1) or math.huge))
        end
        return set_node(node, "Stopped")
    end

    cmdlets["suspend-nlbclusternode"] = function(host, args, input)
        return set_node(target(host, args, input), "Suspended")
    end

    cmdlets["resume-nlbclusternode"] = function(host, args, input)
        local node = target(host, args, input)
        return node.nlb.state == "Suspended" and set_node(node, "Stopped") or node_object(node)
    end

    cmdlets["get-nlbcluster"] = function(host, args)
        local from = asked_host(host, args)
        return powershell.object("an NLB cluster", { Name = "mail", IPAddress = from.nlb.address,
            SubnetMask = "255.255.255.0", OperationMode = from.nlb.mode })
    end

    cmdlets["get-nlbclustervip"] = function(host, args)
        local from, out = asked_host(host, args), {}
        for i, address in ipairs { from.nlb.address, from.nlb.second_address } do
            out[i] = powershell.object("an NLB address", { Cluster = "mail", IPAddress = address, SubnetMask = "" })
        end
        return powershell.array(out)
    end

    cmdlets["get-nlbclusterportrule"] = function(host, args)
        local from = asked_host(host, args)
        return powershell.array { powershell.object("an NLB port rule", {
            Cluster = "mail", NodeName = listed(from), VirtualIPAddress = "255.255.255.255", StartPort = 0,
            EndPort = 65535, Affinity = "", FilteringMode = from.nlb.rule, Protocol = "Both", EqualLoad = false,
            LoadWeight = "", PortState = "Enabled", Priority = from.nlb.priority, Timeout = "",
        }) }
    end

    cmdlets["get-nlbclustervip"] = function(host, args)
        return powershell.array { powershell.object("an address of the cluster", {
            IPAddress = asked_host(host, args).nlb.address, SubnetMask = "255.255.255.0",
        }) }
    end

    cmdlets["get-nlbclusternodenetworkinterface"] = function(host, args)
        return { InterfaceName = asked_host(host, args).nlb.interface }
    end
end

return nlb
