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

local function step(name, command)
    return action {
        name = name,
        effect = "service." .. name,
        deadline = 20,
        run = function(node)
            local result = exec {
                command = { command, ("%s/%s.up"):format(param.directory, node.name) }, timeout = 5,
            }
            return result.ok, gossip "/fine" .. gossip "/bad"
        end,
    }
end

return policy {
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
    serving = probe.custom {
        run = function(node)
            return exists(node, "up")
        end,
        every = 0.1, timeout = 5,
    },
    fit = function()
        return true
    end,
    transitions = {},
    stop = { step("stop", "rm") },
    start = { step("start", "touch") },
    fence = { hook "fence" },
    settle = 0.3,
}
