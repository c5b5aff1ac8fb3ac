--- Runs a readiness check. Its failure stands until the check passes on the same node; a check that is skipped or has
--- no result changes nothing. A finding about data either binds the engine too, or is only a question;
--- see data_findings.lua.

local advice_text   = require "advice_text"
local data_findings = require "data_findings"
local script_values = require "script_values"
local standing      = require "standing"

local check_runner = {}

local CHECK_SKIPPED  = 1 -- as in controller/readiness.c
local TEXT_BYTES_MAX = 512

local latest = {} -- by check and node. A failure's text may change with each run, and is saved only once.

---@class StandingFailure
---@field text string
---@field advice? string
---@field accepted string  that setting at the time

---@param c table  a check
---@param node? Node
---@param text string
---@param advice? string
local function keep_failure(c, node, text, advice)
    local failure = { text = text:sub(1, TEXT_BYTES_MAX), advice = advice and advice:sub(1, TEXT_BYTES_MAX),
        accepted = tostring(param.accepted) }
    local stored = standing.get("failures", c.name, node)
    if not stored or stored.accepted ~= failure.accepted then
        standing.set("failures", c.name, node, failure)
    end
    latest[c.name .. " " .. (node and node.name or "")] = failure
end

-- An accepted finding may leave a check nothing to go by.
---@param c table  a check
---@param node? Node
---@param is_skipped boolean
---@return StandingFailure?
local function find_standing_failure(c, node, is_skipped)
    local stored = standing.get("failures", c.name, node)
    if not stored or is_skipped and stored.accepted ~= tostring(param.accepted) then
        return nil
    end
    return latest[c.name .. " " .. (node and node.name or "")] or stored
end

--- Runs a check on a node, or once for the group. Waits.
---@param list ResourceList
---@param c table  a check
---@param node? Node
---@return boolean? passed, string? detail, string|integer? advice  or CHECK_SKIPPED. Only a question passes with advice
function check_runner.run(list, c, node)
    if c.on == "group" then
        node = nil
    end
    local value, detail, advice, subjects = c.run(node)
    local is_local, is_skipped, is_question = value == "local", value == "skipped", value == "question"
    if is_local or is_skipped or is_question then
        value = is_question
    end
    local result, text = script_values.normalise(value, detail)
    local store = list:get_start_record().observations
    if is_skipped or result == nil then
        local failure = find_standing_failure(c, node, is_skipped)
        local finding = failure and failure.text or data_findings.get_checked(store, c.name, node)
        if failure and is_skipped and node and not node.owns_group then
            return false, finding, ("%s. If the test needs the running service: baton failover %s --to %s --force")
                :format(failure.advice or "remove the cause", group.name, node.name)
        elseif finding then
            return false, finding, failure and failure.advice or "this finding stands until the check passes"
        elseif is_skipped then
            standing.set("failures", c.name, node, nil)
            return true, "not checked: " .. tostring(detail), CHECK_SKIPPED
        end
    end
    advice = advice and advice_text.format(advice)
    if result == false and not text then -- A title says what should be true.
        text = c.title and ('"%s" is not true'):format(c.title) or ("the check %s fails"):format(c.name)
    end
    if result == true then
        standing.set("failures", c.name, node, nil)
        data_findings.set_checked(store, c.name, node, nil)
        if is_question then
            return true, text, advice or c.advice or "remove the cause"
        end
        return true, text
    elseif result == false then
        keep_failure(c, node, text, advice or c.advice)
    end
    if is_local then
        data_findings.set_checked(store, c.name, node, text, subjects)
    end
    return result, text, advice or c.advice
end

return check_runner
