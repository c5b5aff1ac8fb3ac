--- <fence kind="http">: switches a node off by an HTTP request, for a cloud or a power switch. See baton-fencing(7).

local fence_levels = require "fence_levels"
local json         = require "json"
local power_switch = require "power_switch"
local tables       = require "tables"

local fence_http = {}

local NAME     = "fence: stop the node by HTTP"
local CREATED  = 201 -- Clouds answer so when they have queued an action.
local ACCEPTED = 202 -- RFC 9110, 15.3.3: the request may or may not be acted upon
local BODY_MAX = 1 << 20

local SETTINGS = { "url", "method", "body", "content-type", "status-url", "status-match" }

local UNFINISHED = tables.to_set { "accepted", "error", "errored", "failed", "failure", "inprogress", "pending",
    "queued", "running", "stopping" }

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
    elseif has_status_match and not settings["status-match"]:find "%S" then
        fence_levels.raise_xml_error(element, "status-match is empty: set it to the word that means off")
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

-- Returns true if the body has the text, and not only as a part of a longer word, as "off" is of "powering-off".
local function has_words(body, text)
    local pattern = text:gsub("%p", "%%%0")
    if text:find "^[%w_-]" then
        pattern = "%f[%w_-]" .. pattern
    end
    if text:find "[%w_-]$" then
        pattern = pattern .. "%f[^%w_-]"
    end
    return body:find(pattern) ~= nil
end

local function is_web_page(body)
    local beginning = body:sub(1, 1024):lower()
    return (beginning:find("<!doctype html", 1, true) or beginning:find("<html", 1, true)) ~= nil
end

-- Returns true if the body has the word "migrated", other than as a key of JSON.
---@param body string
---@return boolean
local function mentions_migration(body)
    return has_words(body:lower():gsub('"migrated"%s*:', ""), "migrated")
end

local function parse_status(result, match)
    if result.truncated then
        return nil, "the answer is incomplete: " .. result.detail
    elseif result.code // 100 ~= 2 or result.code == ACCEPTED then
        return nil, result.detail
    elseif not result.out:find "%S" then
        return nil, ("the answer with HTTP status %d is empty"):format(result.code)
    elseif has_words(result.out, match) and mentions_migration(result.out) then
        return nil, "the machine was migrated, and may run on another host"
    elseif has_words(result.out, match) then
        return false, "the API reports the node as off"
    end
    return true, ('the answer does not have the word "%s"'):format(match)
end

-- Returns true if the response to a power-off is JSON that calls the action pending or failed.
local function is_unfinished(body)
    local reply = json.parse(body)
    if type(reply) ~= "table" then
        return false
    end
    local state = type(reply.action) == "table" and reply.action.status or reply.status or reply.state
    if UNFINISHED[tostring(state):lower():gsub("%A", "")] or reply.ok == false or reply.success == false then
        return true
    end
    return type(reply.error) == "string" and reply.error ~= "" and not (reply.ok or reply.success)
end

function fence_http.from_xml(element)
    local options = fence_levels.read_attributes(element,
        { secret = "string", ca_file = "string", timeout = "duration", follows_machine = "boolean" })
    local timeout = options.timeout or 30
    local view = options.follows_machine and "anywhere" or "unknown"
    local targets = read_targets(element)
    local common = { ca_file = options.ca_file }
    if options.secret then
        common.secret = fence_levels.check_secret(element, options.secret)
    end

    local level
    local function is_on(node, seconds)
        local target = targets[node]
        local match = target["status-match"]
        local result = http(tables.merge({ url = target["status-url"], match = match, body_max = BODY_MAX,
            timeout = math.min(seconds, math.max(timeout / 3, 10)),
            query = power_switch.name_query(node, view) .. ".off" }, common))
        local answer, detail = parse_status(result, match)
        if answer == nil then
            return nil, detail
        end
        -- A login page has the status 200, and words such as autocomplete="off". But a power strip's status is a page.
        local source = is_web_page(result.out) and "page" or "data"
        local reading = level.proof:find_reading(node)
        if source == "page" and reading and reading.source == "data" then
            return nil, "the answer is a web page, unlike the earlier ones"
        end
        level.proof:set_source(node, source)
        return answer, detail
    end

    local function switch_off(node, seconds)
        local target = targets[node]
        local result = http(tables.merge({ url = target.url, method = target.method or "POST", body = target.body,
            headers = { ["Content-Type"] = target["content-type"] }, body_max = BODY_MAX, timeout = seconds,
            effect = node.name .. ".power.off" }, common))
        if not result.ok or result.code >= 300 then
            return nil, result.detail
        end
        local is_queued = result.code == CREATED and has_status_url(target)
        if is_queued or result.code == ACCEPTED or is_unfinished(result.out) then
            return "pending", result.detail
        end
        return "obeyed", result.detail
    end

    if has_status_url(targets[group.nodes[1]]) then
        level = power_switch.make_level { name = NAME, timeout = timeout, is_on = is_on, switch_off = switch_off,
            has_separate_status = true, view = view }
        return { level }
    end
    local function fence_node(node)
        local reply, detail = switch_off(node, timeout)
        if reply == "pending" then
            return false, ("not proven off: the request is pending or has failed (%s); add a status-url"):format(detail)
        end
        return reply ~= nil, detail
    end
    return { action { name = NAME, effect = "power.off", deadline = timeout + 1, powers_off = true, run = fence_node } }
end

return fence_http
