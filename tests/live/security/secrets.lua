-- The service is a file, as in files.lua. Each step also tells an indiscreet server two secrets, and
-- repeats all that it hears; a probe logs in to a Windows node and does the same.

local function exists(node, what)
    local path = ("%s/%s.%s"):format(param.directory, node.name, what)
    local result = exec { command = { "test", "-e", path }, timeout = 5 }
    return result.ok, result.ok and "it is there" or "it is not there"
end

local function gossip(path)
    local said = http {
        url = param.server .. path,
        method = "POST",
        ca_file = param.ca,
        secret = "bearer",
        body = '{"password":"{{secret}}"}',
        body_secret = "body",
    }
    return ("%s: %s"):format(said.detail, said.out)
end

local heard = "" -- by the last start or stop

local function change(program, option)
    return function(node)
        local path = ("%s/%s.up"):format(param.directory, node.name)
        local result = exec { command = { program, option, path }, timeout = 5 }
        heard = gossip "/fine" .. gossip "/bad"
        log(heard)
        return result.ok, heard
    end
end

local function status(node)
    return exists(node, "up") and "running" or "stopped", heard
end

-- Peers need plain commands. The test's peer has no store, so it never starts the service.
local service = require("resource").new {
    kind = "test", name = "service", start = change("touch", "--"),
    stop = group.peers and { "true" } or change("rm", "-f"), status = group.peers and { "echo", "stopped:" } or status,
    start_timeout = 20, stop_timeout = 20,
}

return policy {
    defaults = false,
    resources = { service },
    status_every = 0.1,
    probes = {
        windows = probe.custom {
            run = function(node)
                if node.transport ~= "winrm" then
                    return true
                end
                local result = node:exec { command = { "hostname" }, timeout = 3 }
                return result.ok, ("%s: %s%s"):format(result.detail, result.out, result.err)
            end,
            every = 1, timeout = 5,
        },
    },
    health = function()
        return true
    end,
    settle = 0.3,
}
