-- The cmdlets of the module Hyper-V. A test gives a host its virtual machines:
-- lab.hv01.vms = { { name = "MAIL01", state = "Running", guest = "server01" } }. `guest` is the modelled host that runs
-- in it, and `replication` its ReplicationMode.

local powershell = require "powershell"

local hyper_v = {}

-- Of Microsoft.HyperV.PowerShell.VMState and VMReplicationMode.
local STATES = { Running = 2, Off = 3, Stopping = 4, Saved = 6, Paused = 9, OffCritical = 32786 }
local MODES = { None = 0, Primary = 1, Replica = 2 }

-- `tools`: throw, trouble and note of cmdlets.lua.
function hyper_v.add_to(cmdlets, tools)
    local function require_state(vm, states)
        if not states[vm.state] then
            tools.throw("'%s' failed to change state. The operation cannot be performed while the object is in its "
                .. "current state.", vm.name)
        end
    end

    local function set_state(host, vm, state)
        local guest = host.lab.hosts[vm.guest]
        vm.state = state
        tools.note(host, "vm %s %s", vm.name, state)
        if guest and state == "Off" then
            host.lab.restart(guest)
            for _, service in pairs(guest.services) do
                service.status = "Stopped"
            end
        end
        if guest then
            guest.faults.down = state ~= "Running" or nil
        end
    end

    cmdlets["disable-vmeventing"] = function(_, args)
        assert(args.force, "Disable-VMEventing asks for confirmation without -Force")
    end

    cmdlets["get-vm"] = function(host)
        local out = {}
        tools.trouble(host, "get-vm")
        for i, vm in ipairs(host.vms or {}) do
            local mode = vm.replication or "None"
            out[i] = powershell.object("a virtual machine", { Name = vm.name, model = vm,
                State = powershell.enum(vm.state, STATES[vm.state]),
                ReplicationMode = powershell.enum(mode, MODES[mode]) })
        end
        return powershell.array(out)
    end

    -- `stops_to`: the state that the virtual machine stays in.
    cmdlets["stop-vm"] = function(host, args)
        assert(args.turnoff, "Stop-VM asks the guest to shut down without -TurnOff")
        tools.trouble(host, "stop-vm")
        require_state(args.vm.model, { Running = true, Paused = true })
        set_state(host, args.vm.model, args.vm.model.stops_to or "Off")
    end

    cmdlets["remove-vmsavedstate"] = function(host, args)
        tools.trouble(host, "remove-vmsavedstate")
        require_state(args.vm.model, { Saved = true })
        set_state(host, args.vm.model, "Off")
    end

    cmdlets["start-vm"] = function(host, args)
        require_state(args.vm.model, { Off = true, Saved = true })
        set_state(host, args.vm.model, "Running")
    end
end

return hyper_v
