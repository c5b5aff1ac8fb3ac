--- Commands of Windows nodes: PowerShell, with no value ever pasted in unquoted.
--
-- A script is a constant with `%s` where values go. Each value becomes a single-quoted PowerShell string. The
-- whole goes as text to a PowerShell that stays on the node, so no shell on its way has anything to take apart.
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

--- Lines for a script that end it with "the host has no …" if an object lacks one of these properties.
--- PowerShell itself silently gives $null for a missing one.
---@param variable string  "$service"
---@param what string      "a service"
---@param ... string       "Status"
---@return string
function powershell.needs(variable, what, ...)
    local lines = {}
    for i, name in ipairs { ... } do
        lines[i] = ("if ($null -eq %s.%s) { throw %s }\n"):format(variable, name,
            powershell.quote(("the host has no %s of %s"):format(name, what)))
    end
    return table.concat(lines)
end

local function folded(path)
    return (path:lower():gsub("/", "\\"):gsub("\\*$", "\\"))
end

local share = group.share and folded(group.share)

--- What runs a script on a Windows node, to be merged into the request of `node:exec`. It ends with 1 and a
--- line on standard error if the script throws, and else with what the script says by `exit`. If a value is a
--- path on the group's share, the node logs in there first, by the user and password of <share>.
---@param script string  with a %s for each value; nothing else in it is a `%`
---@param ... string|number  quoted here
---@return { command: string[], share: boolean? }
function powershell.request(script, ...)
    local values, on_share = table.pack(...), nil
    for i = 1, values.n do
        local value = tostring(values[i])
        on_share = on_share or share and value:find "^[\\/][\\/]" and folded(value):sub(1, #share) == share or nil
        values[i] = powershell.quote(value)
    end
    return { command = { "powershell.exe", "-Command", script:format(table.unpack(values, 1, values.n)) },
        share = on_share }
end

--- Run a script on a node. Waits.
---@param node Node
---@param fields table  of the request: timeout, effect, asks, input
---@param script string
---@param ... string|number
---@return Result
function powershell.run(node, fields, script, ...)
    local request = powershell.request(script, ...)
    fields.command, fields.share = request.command, request.share
    return node:exec(fields)
end

return powershell
