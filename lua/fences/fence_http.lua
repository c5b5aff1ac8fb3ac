--- <fence kind="http">: switches a node off by an HTTP request, for a cloud or a power switch. See baton-fencing(7).

local fence_levels = require "fence_levels"
local tables       = require "tables"

local fence_http = {}

local SETTINGS = { "url", "method", "body", "content-type", "status-url", "status-match" }

local function read_settings(element, node)
    local settings = fence_levels.read_node_settings(element, node)
    for name in pairs(settings) do
        if not tables.contains(SETTINGS, name) then
            fence_levels.raise_xml_error(element, "there is no setting %s; there are: %s", name,
                table.concat(SETTINGS, ", "))
        end
    end
    if not settings.url then
        fence_levels.raise_xml_error(element, 'add <set node=%q name="url" value="…"/>', node.name)
    elseif (settings["status-url"] == nil) ~= (settings["status-match"] == nil) then
        fence_levels.raise_xml_error(element, "%s needs both status-url and status-match, or neither", node.name)
    end
    return settings
end

function fence_http.from_xml(element)
    local options = fence_levels.read_attributes(element,
        { secret = "string", ca_file = "string", timeout = "duration" })
    local timeout, of, targets = options.timeout or 30, {}, {}
    for _, node in ipairs(group.nodes) do
        of[node] = read_settings(element, node)
        local target = of[node].url .. " " .. (of[node].body or "")
        if targets[target] then
            fence_levels.raise_xml_error(element, "%s and %s need different requests", targets[target], node.name)
        elseif (of[node]["status-url"] == nil) ~= (of[group.nodes[1]]["status-url"] == nil) then
            fence_levels.raise_xml_error(element, "all nodes need a status-url, or none")
        end
        targets[target] = node.name
    end
    local common = { secret = options.secret and fence_levels.check_secret(element, options.secret),
        ca_file = options.ca_file, timeout = math.min(timeout, 10) }
    return { action {
        name = "fence: stop the node by HTTP", effect = "power.off", deadline = timeout, powers_off = true,
        status = of[group.nodes[1]]["status-url"] and function(node)
            local result = http(tables.merge({ url = of[node]["status-url"], match = of[node]["status-match"],
                query = node.name .. ".power.off" }, common))
            if result.unknown then
                return nil, "can't get the power status: " .. result.detail
            end
            return result.ok, result.ok and "the API reports the node as off" or result.detail
        end,
        run = function(node)
            local own = of[node]
            local result = http(tables.merge({ url = own.url, method = own.method or "POST", body = own.body,
                headers = { ["Content-Type"] = own["content-type"] }, effect = node.name .. ".power.off" }, common))
            return result.ok and result.code < 300, result.detail
        end,
    } }
end

return fence_http
