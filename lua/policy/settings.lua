--- Declares settings, which <set> elements of the configuration change, and which a policy reads as `set.NAME`.
---
---   local settings = require "settings"
---   settings.declare {
---       queue_max = 500,                                -- a number with the default 500
---       standby   = settings.choice { "hot", "cold" },  -- the first is the default
---   }
---
--- A <set> that is unknown, invalid or without effect is an error when the policy is loaded.

local duration       = require "duration"
local remote         = require "remote"
local setting_values = require "setting_values"

local settings = {}

--- Declares settings, or changes the defaults of the base policy's settings. Raises an error for an invalid <set>.
---@param rules table<string, any>  by setting: a default value, which also sets the type, or a definition from below
function settings.declare(rules)
    setting_values.declare(rules)
end

--- Defines a setting whose value is one of several strings.
---@param words string[]  the allowed values; the first is the default
---@return table rule
function settings.choice(words)
    return { words = words, default = words[1] }
end

--- Defines a setting whose default is nil.
---@param kind "string"|"number"|"boolean"|"duration"
---@return table rule
function settings.optional(kind)
    return { kind = kind }
end

--- Defines a setting that is a number from `least` to `most`.
---@param default? number  nil: the setting is optional
---@param least number  the minimum
---@param most? number  the maximum (default: none)
---@return table rule
function settings.number(default, least, most)
    return { kind = "number", default = default, least = least, most = most }
end

--- Defines a setting that is a duration, which the policy reads in seconds.
---@param default? Duration  nil: the setting is optional
---@param least? Duration  the minimum (default: 0)
---@return table rule
function settings.duration(default, least)
    local rule = { kind = "duration", least = duration.to_seconds(least or 0, "settings.duration") }
    if default ~= nil then
        rule.default = duration.to_seconds(default, "settings.duration")
    end
    return rule
end

--- Defines a duration that is counted in another unit than seconds: by the policy, and as a bare number.
---@param unit "m"|"h"|"d"
---@param default number
---@return table rule
---@package
function settings.duration_in(unit, default)
    return { kind = "duration", unit = unit, default = default, least = 0 }
end

--- Defines a setting that is an integer from `least` to `most`.
---@param default? integer  nil: the setting is optional
---@param least integer  the minimum
---@param most? integer  the maximum (default: none)
---@return table rule
function settings.integer(default, least, most)
    local rule = settings.number(default, least, most)
    rule.whole = true
    return rule
end

--- Defines a setting that is an absolute Linux or Windows path.
---@param default? string  nil: the setting is optional
---@return table rule
function settings.path(default)
    return { kind = "string", path = true, default = default }
end

--- Defines a setting with comma-separated absolute paths. The setting's value is a list, by default empty.
---@return table rule
function settings.paths()
    return { kind = "string", paths = true }
end

local on_windows = remote.on_windows()

-- The settings of every policy. Times are in seconds; fall and rise count consecutive probe results.
setting_values.common = {
    sudo             = false, -- true if the ssh user is not root and needs sudo

    every            = settings.duration(2, 0.05),
    timeout          = settings.duration(1, 0.05),
    fall             = settings.integer(3, 1),
    rise             = settings.integer(2, 1),
    status_deadline  = settings.duration(on_windows and 10 or 5, 0.1), -- timeout of one status check
    heartbeat        = settings.duration(0, 0), -- with a fence: interval for pinging the active node; 0: off
    check_timeout    = settings.duration(10, 0.1), -- timeout of a resource's `check` command
    share_every      = settings.duration(10, 0), -- interval of the share probe; 0: no probe
    share_mounted    = true, -- false: the share is a directory inside a mount, not the mount point
    disk             = on_windows and "C:\\Windows\\Temp" or "/var/tmp", -- directory for the disk probe; "": no probe
    clock_every      = settings.duration(60, 0.05),
    max_skew         = settings.duration(2, 0), -- a larger clock offset raises a warning
    same_files       = settings.paths(), -- files that must be equal on all nodes
    accepted         = "", -- comma-separated findings of the readiness checks that are as intended

    restarts         = settings.integer(1, 0), -- restarts on the active node before a failover
    restarts_within  = settings.duration(600, 1),
    restart_deadline = settings.duration(nil, 0.1), -- timeout of a restart; default: the resources' timeouts
    upgrade_wait     = settings.duration(600, 0), -- time for which a package manager may keep the service stopped
    fail_after       = settings.duration(0, 0), -- time for which the active node must be unhealthy before a failover
    failback         = true,
    failback_after   = settings.duration(600, 0), -- time for which the preferred node must be healthy
    settle           = settings.duration(10, 0),
    deadline         = settings.duration(nil, 0.1), -- start and stop timeout of resources that configure none
    start_attempts   = settings.integer(3, 1),
    on_gain          = settings.optional "string", -- shell commands for a node that gains or loses the group
    on_loss          = settings.optional "string",
    on_standby       = settings.optional "string", -- for a node that becomes a standby, also after a boot
    alerts           = settings.choice { "ignore", "observe", "command" }, -- how to use external monitoring alarms
}

return settings
