--- <fence kind="agent"/>: powers a node off with a ClusterLabs fence agent. See baton-fencing(7).

local fence_levels = require "fence_levels"
local power_switch = require "power_switch"

local fence_agent = {}

local SCRIPT  = script_file "fence/agent.sh"
local TIMEOUT = 60 -- seconds

local REFUSED = {
    action = "Baton chooses the action",
    password = 'put the password into a <secret>, and name that by secret="NAME"',
    missing_as_off = "a machine that the fence agent can't find may still be running",
}
REFUSED.passwd = REFUSED.password

local function validate_parameter(element, name, value)
    local reason = REFUSED[name:gsub("%-", "_")]
    if reason then
        fence_levels.raise_xml_error(element, "remove the <set> %s: %s", name, reason)
    elseif not name:find "^[%w_-]+$" or tostring(value):find "%c" then
        fence_levels.raise_xml_error(element, "the <set> %q needs a valid parameter name and a value of one line", name)
    end
end

-- Returns the fence agent, its parameters and its secret for one node.
local function read_settings(element, options, node)
    local settings, own = fence_levels.read_node_settings(element, node)
    local agent = settings.agent or options.agent
    local secret_name = settings.secret or options.secret
    for _, name in ipairs { "agent", "secret" } do -- These two are not parameters of the fence agent.
        settings[name] = nil
        own[name] = nil
    end
    if not agent then
        fence_levels.raise_xml_error(element, 'the attribute agent is missing; for example: agent="fence_virsh"')
    elseif not next(own) then -- Without per-node parameters, the agent would fence one machine for all nodes.
        fence_levels.raise_xml_error(element, 'no parameter tells the agent which machine %s is; for example: '
            .. '<set node="%s" name="plug" value="…"/>', node.name, node.name)
    end
    local lines = {}
    for name, value in pairs(settings) do
        validate_parameter(element, name, value)
        lines[#lines + 1] = ("%s=%s\n"):format(name, value)
    end
    local target = { agent = agent, input = table.concat(lines) }
    if secret_name then
        target.secrets = { BATON_FENCE_SECRET = fence_levels.check_secret(element, secret_name) }
    end
    return target
end

function fence_agent.from_xml(element, list)
    local options = fence_levels.read_attributes(element, { power_on = "boolean", agent = "string",
        secret = "string", secret_parameter = "string", timeout = "duration" })
    local targets, owners = {}, {}
    for _, node in ipairs(group.nodes) do
        local target = read_settings(element, options, node)
        local key = target.agent .. "\n" .. target.input
        if owners[key] then
            fence_levels.raise_xml_error(element, "%s and %s have the same parameters: correct one",
                owners[key], node.name)
        end
        targets[node] = target
        owners[key] = node.name
    end
    local name = (options.agent or "fence agent"):match "[^/]*$"
    local secret_parameter = options.secret_parameter or "password"
    local function make_power_request(node, verb)
        local target = targets[node]
        local parameter = target.secrets and secret_parameter or ""
        return { command = { "sh", "-c", SCRIPT, "sh", target.agent, verb, parameter }, input = target.input,
            secrets = target.secrets }
    end
    local switch = power_switch.from_program(name, options.timeout or TIMEOUT, make_power_request)
    return power_switch.make_fence(element, list, switch)
end

return fence_agent
