--- Builds the requests for the self-fencing watcher of a Linux node. watcher.lua documents each function and its
--- output.

local remote       = require "remote"
local shutdown     = require "shutdown"
local signing      = require "signing"
local watcher_base = require "watcher_base"

local watcher_linux = {}

local USERS  = script_file "linux/share_users.sh" .. "\n"
local COMMON = script_file "watcher/common.sh" .. "\n"
local WATCH  = COMMON .. remote.LIMIT .. USERS .. signing.SCRIPT .. script_file "watcher/watch.sh"
local ARM    = COMMON .. remote.LIMIT .. script_file "linux/mounts.sh" .. "\n" .. script_file "watcher/arm.sh"
local TIMER  = script_file "watcher/timer.pl"
local REVOKE = script_file "watcher/revoke.sh"
local RELAY  = USERS .. signing.SCRIPT .. script_file "watcher/relay.sh"

local WATCHDOG_MARGIN = 1 -- seconds from the watchdog's timeout to the reset

local lease_directory = watcher_base.lease_directory

function watcher_linux.make_arm_request(lease, grant)
    return { command = remote.shell(ARM, group.name, lease_directory(lease), grant, lease.seconds,
        lease.watchdog - WATCHDOG_MARGIN, shutdown.UNIT_PREFIX, lease.share, WATCH, TIMER, USERS) }
end

function watcher_linux.make_renew_request(_, grant, stamp)
    return { command = remote.as_root { "baton:renew", tostring(grant), tostring(stamp) }, urgent = true }
end

local function relay(verb)
    return function(lease, attempt, grants)
        local request = { command = remote.shell(RELAY, REVOKE, verb, lease_directory(lease), attempt, grants) }
        if verb == "regrant" then
            request.input = signing.get_key()
        end
        return request
    end
end

watcher_linux.make_revoke_request = relay "revoke"
watcher_linux.make_drill_request = relay "drill"
watcher_linux.make_confirm_request = relay "confirm"
watcher_linux.make_regrant_request = relay "regrant"

return watcher_linux
