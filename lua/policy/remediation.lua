--- The built-in repairs, for the policy key `remediation`. Each applies only if the group has what it repairs.

local resource = require "resource"

local remediation = {}

local function describe(name, spec, keys)
    resource.check_keys("remediation." .. name, spec or {}, keys)
    return { builtin = name, spec = spec or {} }
end

--- Restarts the active node's failed resource and those listed after it. If none has failed, it restarts all resources
--- except addresses.
---@param spec? { attempts?: integer, within?: Duration, deadline?: Duration, when?: function }
---   Baton restarts at most `attempts` times (default: 1) in `within` seconds (default: 600). `deadline` replaces the
---   resource's start timeout. `when` sets the condition for a restart (default: the node is unhealthy)
---@return Remediation
function remediation.restart(spec)
    return describe("restart", spec, "attempts, within, deadline, when, only_if")
end

--- Adds lost floating addresses again, for example after a network restart on the node.
---@param spec? { attempts?: integer, within?: Duration }  Baton gives up after `attempts` failures (default: 2) in
---   `within` seconds (default: 600)
---@return Remediation
function remediation.restore_addresses(spec)
    return describe("restore_addresses", spec, "attempts, within, only_if")
end

--- Mounts a required share on any Linux node on which it is not mounted, or stale. The share must be in /etc/fstab. A
--- service that has started without the share is stopped first.
---@param spec? { only_if?: Guard }
---@return Remediation
function remediation.mount_shares(spec)
    return describe("mount_shares", spec, "only_if")
end

--- Restarts the required services (the resources in `requires`) that have failed on a standby.
---@param spec? { attempts?: integer, within?: Duration }  Baton restarts at most `attempts` times (default: once for
---   each service) in `within` seconds (default: 60)
---@return Remediation
function remediation.restart_standbys(spec)
    return describe("restart_standbys", spec, "attempts, within, only_if")
end

return remediation
