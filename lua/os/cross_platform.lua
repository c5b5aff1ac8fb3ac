--- Runs an operation on a Linux or a Windows node. The caller gives one script for sh and one for PowerShell.

local remote = require "remote"

local cross_platform = {}

--- Runs the script that matches the node's operating system. Waits for the node.
---@param node Node
---@param timeout number  seconds
---@param linux string    sh script; gets the values as $1, $2 …
---@param windows string  PowerShell script; gets the values as $args[0], $args[1] …
---@param ... string|number
---@return Result
function cross_platform.run(node, timeout, linux, windows, ...)
    if remote.is_windows(node) then
        return require("powershell").run(node, { timeout = timeout }, windows, ...)
    end
    return node:exec { command = remote.shell(linux, ...), timeout = timeout }
end

--- Like cross_platform.run, but on Linux the script runs as the owner of `path`; see remote.shell_as_owner_of.
---@param path string
---@param node Node
---@param timeout number
---@param linux string
---@param windows string
---@param ... string|number
---@return Result
function cross_platform.run_as_owner_of(path, node, timeout, linux, windows, ...)
    if remote.is_windows(node) then
        return require("powershell").run(node, { timeout = timeout }, windows, ...)
    end
    return node:exec { command = remote.shell_as_owner_of(path, linux, ...), timeout = timeout }
end

--- Returns true if a script has exited with 3, the code with which Baton's scripts answer "no".
function cross_platform.is_answer_no(result)
    return result.failed and result.code == 3
end

return cross_platform
