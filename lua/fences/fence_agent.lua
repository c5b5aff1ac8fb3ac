--- <fence kind="agent"/>: powers a node off with a ClusterLabs fence agent. See baton-fencing(7).

local fence_levels = require "fence_levels"
local known_agents = require "known_agents"
local power_switch = require "power_switch"
local remote       = require "remote"
local shared_text  = require "shared_text"

local fence_agent = {}

local SCRIPT = shared_text.new(table.concat({ script_file "fence/virsh.sh", script_file "fence/hypervisor_api.sh",
    script_file "fence/aws.sh", script_file "fence/agent.sh" }, "\n"))

local TIMEOUT_MIN, TIMEOUT_MAX = 60, 600 -- seconds; the range of the default timeout
local LOGIN_TIME = 30 -- seconds for an agent's logins and status requests

-- The default power_timeout of the agents that wait longer than the usual 20 seconds for "off".
local POWER_TIMEOUT = {
    fence_aliyun = 60, fence_aws = 60, fence_azure_arm = 150, fence_gce = 60, fence_ibm_powervs = 120,
    fence_ibm_vpc = 30, fence_ibmz = 300, fence_kubevirt = 40, fence_nutanix_ahv = 60, fence_openstack = 60,
    fence_sbd = 30,
}

local REFUSED = {
    action = "Baton chooses the action",
    password = 'put the password into a <secret>, and name that by secret="NAME"',
    missing_as_off = "a machine that the fence agent can't find may still be running",
    help = "the fence agent would report success without doing anything",
}
REFUSED.passwd = REFUSED.password
REFUSED.version = REFUSED.help

local function validate_parameter(element, name, value)
    local reason = REFUSED[name:gsub("%-", "_")]
    if reason then
        fence_levels.raise_xml_error(element, "remove the <set> %s: %s", name, reason)
    elseif not name:find "^[%w_-]+$" or tostring(value):find "%c" then
        fence_levels.raise_xml_error(element, "the <set> %q needs a valid parameter name and a value of one line", name)
    end
end

--- Returns a timeout in which the agent can wait for "off" as long as it would on its own.
---@param agent string
---@param settings table<string, string>  the agent's parameters
---@return number seconds
local function choose_timeout(agent, settings)
    local function get_seconds(name)
        return tonumber(settings[name] or settings[name:gsub("_", "-")] or "")
    end
    -- An agent's power_timeout counts status requests, and each takes its own time plus a second's pause.
    local requests = get_seconds "power_timeout" or POWER_TIMEOUT[agent:match "[^/]*$"] or 0
    local pauses = (get_seconds "delay" or 0) + (get_seconds "power_wait" or 0)
    return math.min(math.max(requests * 1.5 + LOGIN_TIME, TIMEOUT_MIN) + pauses, TIMEOUT_MAX)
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
    local target = { agent = agent, input = table.concat(lines), timeout = choose_timeout(agent, settings),
        settings = settings, kind = known_agents.find(agent, settings) }
    if secret_name then
        target.secrets = { BATON_FENCE_SECRET = fence_levels.check_secret(element, secret_name) }
    end
    return target
end

--- Returns the check that the agent can switch a node off and prove it. A status of "on" does not show that.
---@param element FenceElement
---@param switch PowerSwitch
---@param make_request fun(node: Node, verb: "check"): ExecRequest
---@return Check
local function make_proof_check(element, switch, make_request)
    return check { name = ("fence-%d-proof"):format(element.number),
        title = ("the fence %s can prove a power-off"):format(switch.name),
        timeout = switch.timeout, per_server = true,
        advice = ("check the <fence> at %s; see baton-fencing(7)"):format(element.where),
        run = function(node)
            local request = make_request(node, "check")
            request.timeout = switch.timeout / 2
            local result = exec(request)
            if not result.ok then
                return false, remote.format_error(result)
            end
            return true, result.out:match "\n(only if [^\n]+)" or "no obstacle was found"
        end }
end

---@class AgentTarget  the fence agent of one node
---@field settings table<string, string>
---@field kind? AgentKind  by the agent's name, or else by the name in its metadata
---@field mark? string  what its metadata says that it cuts: "power", "traffic" or "unknown"

--- Returns what an agent cuts. Only "power" lets Baton switch the node on again.
---@param target AgentTarget
---@param power_on? boolean  the fence's attribute, which vouches for an agent without metadata
---@return "power"|"traffic"|"unknown"
local function get_cut(target, power_on)
    if target.mark == "traffic" or (target.kind and target.kind.cuts_traffic) then
        return "traffic"
    elseif target.mark == "unknown" and not (target.kind or power_on) then
        return "unknown"
    end
    return "power" -- Without a mark the agent has not answered, and so has not fenced.
end

--- Sets the switch's `view`, `cuts_traffic` and `get_cut`, from the agents' names and later from their metadata.
---@param switch PowerSwitch
---@param targets table<Node, AgentTarget>
---@param options table  the fence's attributes
---@param get_proof fun(): FenceProof
local function identify_agents(switch, targets, options, get_proof)
    local function follows(target)
        if get_cut(target) == "traffic" then
            return false
        elseif options.follows_machine ~= nil then
            return options.follows_machine
        end
        return target.kind ~= nil and target.kind.view ~= "unknown"
    end
    local is_known_to_reset = true
    for _, node in ipairs(group.nodes) do
        local target = targets[node]
        local kind = target.kind
        is_known_to_reset = is_known_to_reset and kind ~= nil and not kind.cuts_traffic
        switch.cuts_traffic = switch.cuts_traffic or (kind and kind.cuts_traffic)
        if not follows(target) then
            switch.view = "unknown"
        elseif kind and kind.view == "host" and switch.view == "anywhere" then
            switch.view = "host"
        end
    end
    function switch.on_result(node, result)
        local target = targets[node]
        local name, mark = (result.out or ""):match "^agent=(%S*) cuts=(%l+)\n"
        if name then
            target.mark = target.mark == "traffic" and "traffic" or mark
            target.kind = target.kind or known_agents.find(name, target.settings)
            get_proof():set_follows(node, follows(target))
        end
    end
    if not is_known_to_reset then
        function switch.get_cut(node) return get_cut(targets[node], options.power_on) end
    end
end

function fence_agent.from_xml(element, list)
    local options = fence_levels.read_attributes(element, { power_on = "boolean", agent = "string",
        secret = "string", secret_parameter = "string", timeout = "duration", follows_machine = "boolean" })
    local targets, owners = {}, {}
    local default_timeout = 0
    for _, node in ipairs(group.nodes) do
        local target = read_settings(element, options, node)
        local key = target.agent .. "\n" .. target.input
        if owners[key] then
            fence_levels.raise_xml_error(element, "%s and %s have the same parameters: correct one",
                owners[key], node.name)
        end
        targets[node] = target
        owners[key] = node.name
        default_timeout = math.max(default_timeout, target.timeout)
    end
    local timeout = options.timeout or default_timeout
    local name = (options.agent or "fence agent"):match "[^/]*$"
    local secret_parameter = options.secret_parameter or "password"
    local switched_off_at = {} -- by node. Right after its own power-off, an agent's "off" is no suspended machine.
    local function make_power_request(node, verb)
        local target = targets[node]
        local parameter = target.secrets and secret_parameter or ""
        if verb ~= "status" and verb ~= "check" then
            switched_off_at[node] = nil
        end
        local is_switched_off = switched_off_at[node] and now() < switched_off_at[node] + LOGIN_TIME
        local command = { "sh", "-c", tostring(SCRIPT), "sh", target.agent, verb, parameter,
            tostring(math.ceil(timeout)), is_switched_off and "switched-off" or "" }
        return { command = command, input = target.input, secrets = target.secrets }
    end
    local switch = power_switch.from_program(name, timeout, make_power_request)
    local switch_off = switch.switch_off
    function switch.switch_off(node, seconds)
        local reply, why = switch_off(node, seconds)
        if reply then
            switched_off_at[node] = now()
        end
        return reply, why
    end
    local fence ---@type Fence
    identify_agents(switch, targets, options, function() return (fence[1] --[[@as FenceLevel]]).proof end)
    fence = power_switch.make_fence(element, list, switch)
    table.insert(fence.checks, make_proof_check(element, switch, make_power_request))
    return fence
end

return fence_agent
