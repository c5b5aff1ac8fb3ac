--- The first fence level of a group with an NLB node: if only that node has failed to stop, another server stops it.

local nlb = require "nlb"

local nlb_fence = {}

--- Returns a fence level that stops the node's membership in the Windows NLB cluster, from each other node in turn.
--- This only takes the clients away, so as a level of its own it succeeds only if the service is seen stopped.
---@param spec { interface?: string, deadline?: number }  the cluster's interface; seconds (default: 20)
---@return Action
function nlb_fence.make(spec)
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

return nlb_fence
