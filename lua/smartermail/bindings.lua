--- What a node listens on: are ports and web sites bound to the clients' addresses, and to no other?

local cross_platform    = require "cross_platform"
local iis     = require "iis"
local remote  = require "remote"
local windows = require "windows"

local bindings = {}

local LISTENERS = "ss -Hltn"

-- The floating addresses: as a list, and by themselves as keys.
local function wanted()
    local ips = {}
    for i, one in ipairs(group.addresses) do
        ips[i], ips[one.ip] = one.ip, true
    end
    return ips
end

--- The floating addresses for a sentence: "10.9.0.100, fd00::100". nil if the group has none.
---@return string?
function bindings.addresses()
    return group.floating and table.concat(wanted(), ", ")
end

-- Lines of ss ("LISTEN 0 100 10.9.0.100:25 …"), or "10.9.0.100 25".
local function listeners(node)
    local result = cross_platform.is_windows(node) and windows.listeners(node)
        or node:exec { command = remote.shell(LISTENERS), timeout = 25 }
    if not result.ok then
        return remote.unanswered(result)
    end
    local list = {}
    for line in result.out:gmatch "[^\r\n]+" do
        local at, port = line:match "^%s*(%S+)%s+(%d+)%s*$"
        if not at then
            at, port = line:match "^%S+%s+%d+%s+%d+%s+(%S+):(%d+)%s"
        end
        if port then
            list[#list + 1] = { address = at:gsub("^%[(.*)%]$", "%1"), port = math.tointeger(tonumber(port)) }
        end
    end
    return list
end

---@class Bound
---@field wrong string[]    "0.0.0.0:25": bound to another address
---@field missing? string   "not bound to 10.9.0.100: 143, 587"

--- How the ports are bound. nil and why if it can't be found out. Waits.
---@param node Node
---@param ports integer[]
---@param optional? integer[]  ports that may be closed
---@return Bound?
---@return string? why
function bindings.ports(node, ports, optional)
    local list, why = listeners(node)
    if not list then
        return nil, why
    end
    local ips, is, bound = wanted(), {}, { wrong = {} }
    local all = table.move(ports, 1, #ports, #(optional or {}) + 1, { table.unpack(optional or {}) })
    for _, one in ipairs(list) do
        is[one.address .. " " .. one.port] = true
        for _, port in ipairs(all) do
            if one.port == port and not ips[one.address] then
                bound.wrong[#bound.wrong + 1] = ("%s:%d"):format(one.address, port)
            end
        end
    end
    for _, ip in ipairs(ips) do
        local missing = {}
        for _, port in ipairs(ports) do
            missing[#missing + 1] = not is[ip .. " " .. port] and port or nil
        end
        if missing[1] and not bound.missing then
            bound.missing = ("not bound to %s: %s"):format(ip, table.concat(missing, ", "))
        end
    end
    table.sort(bound.wrong)
    return bound
end

--- Are all ports bound to each address, and to no other? nil if it can't be found out. Waits.
---@param node Node
---@param ports integer[]
---@return boolean?
---@return string detail
function bindings.ports_are_bound(node, ports)
    local bound, why = bindings.ports(node, ports)
    if not bound then
        return nil, why or "can't say"
    elseif #bound.wrong > 0 then
        return false, "bound to another address: " .. table.concat(bound.wrong, ", ")
    elseif bound.missing then
        return false, bound.missing
    end
    return true, "all are bound to " .. bindings.addresses()
end

--- Is the web site of SmarterMail's application pool bound to floating addresses, and to no other? nil if it can't
--- be found out. Waits.
---@param node Node
---@return boolean?
---@return string detail
---@return string[]? bindings  "10.9.0.100:80:mail.example.org" each
function bindings.sites_are_bound(node)
    local pool = type(param.pool) == "string" and param.pool or "SmarterMail" -- as the policy calls it
    local list, why = iis.bindings(node, pool)
    if not list then
        return nil, why or "can't say"
    end
    for _, one in ipairs(list) do
        local at = one:match "^(.*):%d+:[^:]*$" or ""
        if not wanted()[at:gsub("^%[(.*)%]$", "%1")] then
            return false, "bound to " .. one
        end
    end
    return #list > 0, #list == 0 and ("no site with the application pool %s is bound"):format(pool)
        or table.concat(list, ", "), list
end

return bindings
