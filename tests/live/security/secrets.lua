-- A policy whose service is a file, as in files.lua. Each start and stop also sends two secrets to a server that echoes
-- them, and logs the response; a probe logs in to a Windows node and reports the response too.

local function exists(node, what)
    local path = ("%s/%s.%s"):format(param.directory, node.name, what)
    local result = exec { command = { "test", "-e", path }, timeout = 5 }
    return result.ok, result.ok and "it is there" or "it is not there"
end

local function post_secrets(path)
    local response = http {
        url = param.server .. path,
        method = "POST",
        ca_file = param.ca,
        secret = "bearer",
        body = '{"password":"{{secret}}"}',
        body_secret = "body",
    }
    return ("%s: %s"):format(response.detail, response.out)
end

local last_responses = "" -- the responses in the last start or stop

local function change(program, option)
    return function(node)
        local path = ("%s/%s.up"):format(param.directory, node.name)
        local result = exec { command = { program, option, path }, timeout = 5 }
        last_responses = post_secrets "/fine" .. post_secrets "/bad"
        log(last_responses)
        return result.ok, last_responses
    end
end

local function status(node)
    return exists(node, "up") and "running" or "stopped", last_responses
end

local service = require("resource").new {
    kind = "test", name = "service", start = change("touch", "--"),
    stop = change("rm", "-f"), status = status,
    start_timeout = 20, stop_timeout = 20,
}

require("settings").declare { every = 0.1, settle = 0.3 }
return policy {
    extends = false,
    resources = { service },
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
}
