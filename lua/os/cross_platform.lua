--- The same operation on Linux and on Windows nodes: a script for sh and one for PowerShell, the same values.

local powershell = require "powershell"
local remote     = require "remote"

local cross_platform = {}

local NO = { [3] = true }

cross_platform.is_windows = remote.is_windows

--- Run the script that is for this node. Waits.
---@param node Node
---@param timeout number
---@param linux string    sees the values as $1, $2 …
---@param windows string  sees them as $args[0], $args[1] …
---@param ... string|number
---@return Result
function cross_platform.run(node, timeout, linux, windows, ...)
    if cross_platform.is_windows(node) then
        return powershell.run(node, { timeout = timeout }, windows, ...)
    end
    return node:exec { command = remote.shell(linux, ...), timeout = timeout }
end

--- A question: 0 is yes, 3 no, anything else no answer. Waits.
---@param node Node
---@param linux string
---@param windows string
---@param words { yes: string, no: string }
---@param ... string|number
---@return boolean? answer
---@return string detail
function cross_platform.ask(node, linux, windows, words, ...)
    return remote.answer(cross_platform.run(node, 60, linux, windows, ...), NO, words)
end

--- Was the answer no?
---@param result Result
---@return boolean
function cross_platform.is_no(result)
    return result.failed and NO[result.code] or false
end

return cross_platform
