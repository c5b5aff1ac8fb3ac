--- Commands of Windows nodes: PowerShell, with no value ever pasted in unquoted.
--
-- A script is a constant with $args[0], $args[1] … outside of quotes. Each is replaced by its value as a
-- single-quoted string, so that the simulator shows the cmdlets as they run. The text goes to a PowerShell that
-- stays on the node, so no shell on its way has anything to take apart.
-- Variables are the script's own; what it leaves open stays open.

local powershell = {}

-- PowerShell takes four more characters than ' for a single quote, U+2018 to U+201B; each one doubled is itself.
local OTHER_QUOTES = "\xE2\x80[\x98-\x9B]"

--- A PowerShell string that stands for exactly this text.
---@param text string|number
---@return string
function powershell.quote(text)
    text = tostring(text)
    if text:find("\0", 1, true) then
        error("a text for PowerShell must not contain a zero byte", 2)
    end
    return "'" .. text:gsub("'", "''"):gsub(OTHER_QUOTES, "%0%0") .. "'"
end

local function folded(path)
    return (path:lower():gsub("/", "\\"):gsub("\\*$", "\\"))
end

local share = group.share and folded(group.share)

--- What runs a script on a Windows node, to be merged into the request of `node:exec`. It ends with 1 and a
--- line on standard error if the script throws, and else with what the script says by `exit`. If a value is a
--- path on the group's share, the node logs in there first, by the user and password of <share>.
---@param script string  with $args[0] for the first value, and so on
---@param ... string|number  quoted here
---@return { command: string[], share: boolean? }
function powershell.request(script, ...)
    local values, on_share = table.pack(...), nil
    for i = 1, values.n do
        local value = tostring(values[i])
        on_share = on_share or share and value:find "^[\\/][\\/]" and folded(value):sub(1, #share) == share or nil
        values[i] = powershell.quote(value)
    end
    local text = script:gsub("%$args%[(%d+)%]", function(index)
        return values[tonumber(index) + 1] or error(("the script has no value for $args[%s]"):format(index), 0)
    end)
    return { command = { "powershell.exe", "-Command", text }, share = on_share }
end

--- Run a script on a node. Waits.
---@param node Node
---@param fields table  of the request: timeout, effect, asks, input, env, secrets
---@param script string
---@param ... string|number
---@return Result
function powershell.run(node, fields, script, ...)
    local request = powershell.request(script, ...)
    fields.command, fields.share = request.command, request.share
    return node:exec(fields)
end

--- Parse output whose lines are "KEY VALUE". An empty value is left out.
---@param text string
---@param facts table  gets the values. If it has a list for a key, each line adds its words, split at each space
---@return table facts
function powershell.parse_facts(text, facts)
    for line in text:gmatch "[^\r\n]+" do
        local key, value = line:match "^(%l+) (.-)%s*$"
        if type(facts[key]) == "table" then
            local words = {}
            for word in value:gmatch "[^ ]*" do
                words[#words + 1] = word
            end
            table.insert(facts[key], words)
        elseif key and value ~= "" then
            facts[key] = value
        end
    end
    return facts
end

return powershell
