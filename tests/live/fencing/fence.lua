-- A policy for fence tests. The service runs on a node if the file NODE.up exists, and is healthy if NODE.ok exists.
-- NODE.lost makes the node unreachable.

local function path(node, what)
    return param.directory .. "/" .. node.name .. "." .. what
end

local function exists(node, what)
    local lost = exec { command = { "test", "-e", path(node, "lost") }, timeout = 5 }
    if lost.ok and what ~= "ok" then
        return nil, "it can't be asked"
    end
    local result = exec { command = { "test", "-e", path(node, what) }, timeout = 5 }
    return result.ok, result.ok and "it is there" or "it is not there"
end

local function change(program, option)
    return function(node)
        if exists(node, "up") == nil then
            return nil, "it can't be asked"
        end
        return exec { command = { program, option, path(node, "up") }, timeout = 5 }
    end
end

local service = require("resource").new {
    kind = "test", name = "service", start = change("touch", "--"), stop = change("rm", "-f"),
    status = function(node)
        local up, detail = exists(node, "up")
        return up and "running" or up == false and "stopped" or nil, detail
    end,
    start_timeout = 5, stop_timeout = 5,
}

require("settings").declare { every = 0.1, settle = 0.5 }
return policy {
    extends = false,
    resources = { service },
    probes = {
        health = probe.custom {
            run = function(node) return exists(node, "ok") end, every = 0.1, timeout = 5, fall = 2, rise = 2,
        },
    },
    health = function(node) return node.health.ok end,
    transitions = { { from = "Standby", to = "FailingOver", when = active_unhealthy_for(0) } },
}
