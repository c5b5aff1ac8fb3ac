--- IIS on a Windows node: an application pool, and the web sites that it serves.

local powershell = require "powershell"
local remote     = require "remote"
local resource   = require "resource"

local iis = {}

local POOL = script_file "iis/pool.ps1" .. "\n"
local START = POOL .. script_file "iis/start.ps1"
local STOP = POOL .. script_file "iis/stop.ps1"
local STATUS = POOL .. script_file "iis/status.ps1"
local BINDINGS = script_file "iis/bindings.ps1"

--- An application pool. It is not exclusive: IIS starts its pools at boot, and keeps one with an open WebSocket in
--- "Stopping" for 90 s. Its port belongs to HTTP.sys, which listens whether or not the pool runs.
---@param options table  its name, then options of resource.new: { "SmarterMail" }
---@return Resource
function iis.pool(options)
    local name = options[1]
    return resource.new({
        kind = "iis-pool", name = "pool " .. name, system = "windows", thing = "service:pool-" .. name,
        exclusive = false, shared_port = true,
        start = powershell.request(START, name), stop = powershell.request(STOP, name),
        status = powershell.request(STATUS, name),
    }, options)
end

--- The resource of <iis-pool name="SmarterMail"/>.
---@param element table  of group.resources
---@return Resource
function iis.from_xml(element)
    local options = resource.read_attributes(element, { name = "string!" })
    options[1] = options.name
    return iis.pool(options)
end

--- What the web sites of a pool are bound to: "10.9.0.100:80:" each; nil and why. Waits.
---@param node Node
---@param pool string
---@return string[]?
---@return string? why
function iis.bindings(node, pool)
    local result = powershell.run(node, { timeout = 25 }, BINDINGS, pool)
    if not result.ok then
        return remote.unanswered(result)
    end
    local list = {}
    for binding in result.out:gmatch "binding (%S*)" do
        list[#list + 1] = binding
    end
    return list
end

return iis
