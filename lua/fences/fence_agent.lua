--- <fence kind="agent"/>: a fence agent of ClusterLabs switches the power. See baton-fencing(7).

local fence_levels = require "fence_levels"
local power_switch = require "power_switch"

local fence_agent = {}

local SCRIPT  = script_file "fence/agent.sh"
local TIMEOUT = 60 -- seconds

local REFUSED = {
    action = "Baton chooses the action",
    password = 'put the password into a <secret>, and name that by secret="NAME"',
    missing_as_off = "a machine that the agent can't see may still run",
}
REFUSED.passwd = REFUSED.password

local function check_parameter(element, name, value)
    local reason = REFUSED[name:gsub("%-", "_")]
    if reason then
        fence_levels.fail(element, "remove the <set> %s: %s", name, reason)
    elseif not name:find "^[%w_-]+$" or tostring(value):find "%c" then
        fence_levels.fail(element, "the <set> %q is not a parameter with a value of one line", name)
    end
end

-- Returns the fields of `exec` for the node, without the action.
local function read_node(element, options, node)
    local settings, own = fence_levels.read_settings(element, node)
    local agent, password = settings.agent or options.agent, settings.secret or options.secret
    settings.agent, settings.secret, own.agent, own.secret = nil, nil, nil, nil
    if not agent then
        fence_levels.fail(element, 'the attribute agent is missing; for example: agent="fence_virsh"')
    elseif not next(own) then -- With the common parameters alone, each fence would hit the same machine.
        fence_levels.fail(element, 'no parameter tells the agent which machine %s is; for example: '
            .. '<set node="%s" name="plug" value="…"/>', node.name, node.name)
    end
    local lines = {}
    for name, value in pairs(settings) do
        check_parameter(element, name, value)
        lines[#lines + 1] = ("%s=%s\n"):format(name, value)
    end
    return { agent = agent, input = table.concat(lines),
        secrets = password and { BATON_FENCE_SECRET = fence_levels.check_secret(element, password) } }
end

---@param element FenceElement
---@param list ResourceList
---@return Fence
function fence_agent.from_xml(element, list)
    local options = fence_levels.read_attributes(element, power_switch.attributes { agent = "string",
        secret = "string", secret_parameter = "string", timeout = "number" })
    local targets, owners = {}, {}
    for _, node in ipairs(group.nodes) do
        local target = read_node(element, options, node)
        local key = target.agent .. "\n" .. target.input
        if owners[key] then
            fence_levels.fail(element, "%s and %s have the same parameters: correct one", owners[key], node.name)
        end
        targets[node], owners[key] = target, node.name
    end
    local name = options.agent and options.agent:match "[^/]*$" or "fence agent"
    return power_switch.new(element, list, power_switch.by_program(name, options.timeout or TIMEOUT,
        function(node, verb)
            local target = targets[node]
            local parameter = target.secrets and (options.secret_parameter or "password") or ""
            return { command = { "sh", "-c", SCRIPT, "sh", target.agent, verb, parameter }, input = target.input,
                secrets = target.secrets }
        end))
end

return fence_agent
