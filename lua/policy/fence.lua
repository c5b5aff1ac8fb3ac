--- Fence levels for policies: actions against a node that may still serve and can't be confirmed stopped.
---
--- A policy lists its levels, mildest first. Each is an action with its own deadline, and is tried only while the node
--- is not confirmed stopped. A level succeeds if it reports success, which the levels in this module do only on
--- evidence, or if a later status check shows the node stopped.
---
---   fence = {
---       fence.http { url = function(node) return "https://cloud/" .. node.name .. "/stop" end, secret = "cloud" },
---       hook "fence", -- the administrator's own programs
---   },

local nlb = require "nlb"

local fence = {}

-- Returns the node's value of a setting, which is a constant, a table by node name, or a function of the node.
local function resolve_setting(setting, node, what)
    local value = setting
    if type(setting) == "table" then
        value = setting[node.name]
    elseif type(setting) == "function" then
        value = setting(node)
    end
    if value == nil or value == "" then
        error(("fence: no %s for %s"):format(what, node.name), 0)
    end
    return tostring(value)
end

-- Returns the simulator's name for a power operation on the node.
local function format_power_effect(node, verb)
    return node.name .. ".power." .. verb
end

-- ---- HTTP fence ---------------------------------------------------------------------------

---@class HttpFenceCall
---@field url string|table<string, string>|fun(node: Node): string
---@field method? string   default: "POST", or "GET" in `off`
---@field body? string|table<string, string>|fun(node: Node): string
---@field headers? table<string, string>
---@field secret? string   name of a secret, sent as a bearer token
---@field expect? integer  expected HTTP status (default: any below 400)
---@field match? string    text that the response body must contain
---@field verify? boolean  verify the server's certificate (default: true)
---@field ca_file? string

---@class HttpFence : HttpFenceCall
---@field off HttpFenceCall?   a request whose response matches if the node is powered off
---@field deadline? number     timeout in seconds (default: 30)

--- Returns a fence level that stops the node by an HTTP request to `url`, for a cloud or a power switch. With `off`,
--- the level succeeds only when that request confirms the stop; otherwise the expected response is enough.
---@param spec HttpFence
---@return Action
function fence.http(spec)
    local deadline = spec.deadline or 30

    local function send_request(node, what, verb, fields)
        return http {
            url = resolve_setting(what.url, node, "URL"), method = what.method or verb,
            body = what.body and resolve_setting(what.body, node, "body"), headers = what.headers,
            secret = what.secret,
            expect = what.expect, match = what.match, verify = what.verify, ca_file = what.ca_file,
            timeout = math.min(deadline, 10), effect = fields.effect, query = fields.query,
        }
    end

    return action {
        name = "fence: stop the node by HTTP",
        effect = "power.off",
        deadline = deadline,
        status = spec.off and function(node)
            local result = send_request(node, spec.off, "GET", { query = format_power_effect(node, "off") })
            if result.unknown then
                return nil, "can't get the power status: " .. result.detail
            end
            return result.ok, result.ok and "the API reports the node as off" or result.detail
        end or nil,
        run = function(node)
            local result = send_request(node, spec, "POST", { effect = format_power_effect(node, "off") })
            return result.ok, result.detail
        end,
    }
end

-- ---- NLB fence -----------------------------------------------------------------------------

---@class NlbFence
---@field interface? string  the cluster's network interface, as for nlb.node
---@field deadline? number   timeout in seconds (default: 20)

--- Returns a fence level that stops the node's membership in the Windows NLB cluster, from each other node in turn.
--- This only takes the clients away, so as a level of its own it succeeds only if the service is seen stopped.
---@param spec NlbFence
---@return Action
function fence.nlb(spec)
    local deadline = spec.deadline or 20

    -- Calls `request` from each other node, and returns the first non-nil result, or nil and all errors.
    local function relay_request(node, request)
        local errors = {}
        for _, other in ipairs(group.nodes) do
            if other ~= node then
                local answer, why = request(other, node, spec.interface, deadline / 4)
                if answer ~= nil then
                    return answer, why, other
                end
                errors[#errors + 1] = other.name .. ": " .. why
            end
        end
        return nil, #errors > 0 and table.concat(errors, "; ") or "no other node can send the fencing request"
    end

    return action {
        name = "fence: stop its NLB node",
        effect = "address.delete",
        clients_only = true,
        deadline = deadline,
        status = function(node)
            local started, why, other = relay_request(node, nlb.check_remotely)
            if started == nil then
                return nil, why
            end
            return not started, ("%s, according to %s"):format(why, other.name)
        end,
        run = function(node)
            local done, why = relay_request(node, function(...)
                local stopped, complaint = nlb.stop_remotely(...)
                return stopped or nil, complaint
            end)
            return done == true, why
        end,
    }
end

return fence
