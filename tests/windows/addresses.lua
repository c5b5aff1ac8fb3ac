-- IP addresses: the cmdlets of the module NetTCPIP. A host has one interface, "WAN".
-- Tests set host.dhcp, and host.address_state for the result of duplicate address detection.

local powershell = require "powershell"

local addresses = {}

local STATES = { Invalid = 0, Tentative = 1, Duplicate = 2, Deprecated = 3, Preferred = 4 }

-- `tools`: throw, trouble and note of cmdlets.lua.
function addresses.add_to(cmdlets, tools)
    local function check_interface(args)
        if args.interfacealias ~= "WAN" then
            tools.throw("No matching MSFT_NetIPInterface objects found by CIM query.")
        end
    end

    cmdlets["get-netipaddress"] = function(host)
        local out, state = {}, host.address_state or "Preferred"
        for ip, interface in pairs(host.addresses) do
            out[#out + 1] = powershell.object("an address", { IPAddress = ip, InterfaceAlias = interface,
                AddressState = powershell.enum(state, STATES[state]) })
        end
        return powershell.array(out)
    end

    cmdlets["get-netipinterface"] = function(host, args)
        check_interface(args)
        return powershell.object("an interface",
            { Dhcp = host.dhcp and powershell.enum("Enabled", 1) or powershell.enum("Disabled", 0) })
    end

    cmdlets["new-netipaddress"] = function(host, args)
        check_interface(args)
        assert(args.policystore == "ActiveStore", "this address would come back after a reboot")
        if host.addresses[args.ipaddress] then
            tools.throw("Instance MSFT_NetIPAddress already exists")
        end
        host.addresses[args.ipaddress], host.dhcp = args.interfacealias, nil
        tools.note(host, "address %s/%d added", args.ipaddress, args.prefixlength)
    end

    cmdlets["remove-netipaddress"] = function(host, args)
        assert(args.confirm == false, "Remove-NetIPAddress would ask for a confirmation")
        if not host.addresses[args.ipaddress] then
            tools.throw("No matching MSFT_NetIPAddress objects found by CIM query.")
        end
        host.addresses[args.ipaddress] = nil
        tools.note(host, "address %s removed", args.ipaddress)
    end
end

return addresses
