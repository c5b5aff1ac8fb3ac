-- The cmdlets of the module Hyper-V. A test gives a host its virtual machines:
-- lab.hv01.vms = { { name = "MAIL01", state = "Running", guest = "server01" } }. `guest` is the modelled host that runs
-- in it, `replication` its ReplicationMode, `status` its OperationalStatus, and `stops_to` the state in which it stays
-- after Stop-VM.

local calls = require "calls"

local cmdlets = calls.cmdlets

-- Of Microsoft.HyperV.PowerShell.VMState and VMReplicationMode.
local STATES = { Running = 2, Off = 3, Stopping = 4, Saved = 6, Paused = 9, OffCritical = 32786, FastSaved = 32779,
    Hibernated = 32783 }
local MODES = { None = 0, Primary = 1, Replica = 2 }

local function change_state(host, args, from, state)
    local vm = host.vms[args.vm]
    local guest = host.lab.hosts[vm.guest]
    if not from[vm.state] then
        calls.fail("'%s' failed to change state. The operation cannot be performed while the object is in its "
            .. "current state.", vm.name)
    end
    vm.state = state
    host.lab.note(host, "vm %s %s", vm.name, state)
    if guest and state == "Off" then
        host.lab.power_off(guest)
    elseif guest and state == "Running" then
        host.lab.power_on(guest)
    end
end

cmdlets["disable-vmeventing"] = function(_, args)
    assert(args.force, "Disable-VMEventing asks for confirmation without -Force")
end

cmdlets["get-vm"] = function(host)
    for i, vm in ipairs(host.vms or {}) do
        local mode = vm.replication or "None"
        calls.write(calls.object("a virtual machine", { Id = i, Name = vm.name, OperationalStatus = vm.status or "Ok",
            State = calls.enum(vm.state, STATES[vm.state]), ReplicationMode = calls.enum(mode, MODES[mode]) }))
    end
end

cmdlets["stop-vm"] = function(host, args)
    assert(args.turnoff, "Stop-VM asks the guest to shut down without -TurnOff")
    change_state(host, args, { Running = true, Paused = true }, host.vms[args.vm].stops_to or "Off")
end

cmdlets["remove-vmsavedstate"] = function(host, args) change_state(host, args, { Saved = true }, "Off") end
cmdlets["start-vm"] = function(host, args) change_state(host, args, { Off = true, Saved = true }, "Running") end
