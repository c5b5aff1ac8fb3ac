--- <fence kind="http">: switches a node off by an HTTP request, for a cloud or a power switch. See baton-fencing(7).

local fence_levels = require "fence_levels"
local tables       = require "tables"

local fence_http = {}

local SETTINGS = { "url", "method", "body", "content-type", "status-url", "status-match" }

local function has_status_url(settings)
    return settings["status-url"] ~= nil
end

local function read_settings(element, node)
    local settings = fence_levels.read_node_settings(element, node)
    for name in pairs(settings) do
        if not tables.contains(SETTINGS, name) then
            fence_levels.raise_xml_error(element, "there is no setting %s; there are: %s", name,
                table.concat(SETTINGS, ", "))
        end
    end
    local has_status_match = settings["status-match"] ~= nil
    if not settings.url then
        fence_levels.raise_xml_error(element, 'add <set node=%q name="url" value="…"/>', node.name)
    elseif has_status_url(settings) ~= has_status_match then
        fence_levels.raise_xml_error(element, "%s needs both status-url and status-match, or neither", node.name)
    end
    return settings
end

-- Returns the settings of each node. Rejects equal requests: fencing one node would stop the other.
local function read_targets(element)
    local targets, owners = {}, {}
    for _, node in ipairs(group.nodes) do
        local target = read_settings(element, node)
        local key = target.url .. " " .. (target.body or "")
        targets[node] = target
        if owners[key] then
            fence_levels.raise_xml_error(element, "%s and %s need different requests", owners[key], node.name)
        elseif has_status_url(target) ~= has_status_url(targets[group.nodes[1]]) then
            fence_levels.raise_xml_error(element, "all nodes need a status-url, or none")
        end
        owners[key] = node.name
    end
    return targets
end

function fence_http.from_xml(element)
    local options = fence_levels.read_attributes(element,
        { secret = "string", ca_file = "string", timeout = "duration" })
    local timeout = options.timeout or 30
    local targets = read_targets(element)
    local common = { ca_file = options.ca_file, timeout = math.min(timeout, 10) }
    if options.secret then
        common.secret = fence_levels.check_secret(element, options.secret)
    end

    local function is_powered_off(node)
        local target = targets[node]
        local result = http(tables.merge({ url = target["status-url"], match = target["status-match"],
            query = node.name .. ".power.off" }, common))
        if result.unknown then
            return nil, "can't get the power status: " .. result.detail
        elseif not result.ok then
            return false, result.detail
        end
        return true, "the API reports the node as off"
    end

    local function power_off(node)
        local target = targets[node]
        local result = http(tables.merge({ url = target.url, method = target.method or "POST", body = target.body,
            headers = { ["Content-Type"] = target["content-type"] }, effect = node.name .. ".power.off" }, common))
        return result.ok and result.code < 300, result.detail
    end

    local level = { name = "fence: stop the node by HTTP", effect = "power.off", deadline = timeout, powers_off = true,
        run = power_off }
    if has_status_url(targets[group.nodes[1]]) then
        level.status = is_powered_off
    end
    return { action(level) }
end

return fence_http
