--- Finds a group's mail server, and adds the probes of mail_path.lua for its Postfix.

local tables = require "tables"

local mail_probes = {}

local SMTP_PORT = 25

--- Returns the group's Postfix, or nil.
---@param list ResourceList
---@return PostfixInstance?
function mail_probes.find_postfix(list)
    local function is_postfix(r) return r.name == "postfix" or (r.unit or ""):find "^postfix%f[@.\0]" end
    local moved = tables.find(list, is_postfix)
    local postfix = moved
    for _, r in pairs(list.services) do
        postfix = postfix or is_postfix(r) and r
    end
    if not postfix then
        return nil
    end
    local name = (postfix.unit or ""):gsub("%.service$", ""):match "^postfix@(postfix%-.+)"
    local config = not postfix.unit and list.settings.postfix_config or "/etc/" .. (name or "postfix")
    return { config = config, resource = postfix, is_moved = moved ~= nil }
end

--- Returns the name of a probe of the group's SMTP server, or nil.
---@param list ResourceList
---@return string?
function mail_probes.find_smtp_probe(list)
    local function is_smtp(name)
        local p = list.probes[name]
        return not p.host and (p.kind == "smtp" or p.port == SMTP_PORT)
    end
    return tables.find(list.own, function(name) return is_smtp(name) and list.probes[name].recipient end)
        or tables.find(list.own, is_smtp)
end

--- Adds the probes, each to the resource or required service that it tests.
---@param list ResourceList
---@param overrides table  the policy's key `probes`, in which `false` removes one
---@param room integer  how many more probes the group can have
function mail_probes.add(list, overrides, room)
    local smtp, postfix = mail_probes.find_smtp_probe(list), mail_probes.find_postfix(list)
    if not (postfix and smtp and list.probes[smtp].kind == "smtp") then
        return
    end
    local function is_removed(name)
        if overrides[name] == false then
            list.resource_probes[name] = true
        end
        return overrides[name] == false
    end
    for _, made in ipairs(require("mail_path").make_probes(list, smtp, postfix, room, is_removed)) do
        local name, p = made.name, made.probe --[[@as table]]
        local _, index = tables.find(list, function(r) return r == made.resource end)
        list.probes[name] = p
        p.every = p.every or list.settings.every
        if index then
            p.on = "active"
            list.resource_probes[name] = true
            table.insert(list.probes_of[index], name)
        elseif made.resource then
            p.on = "all"
            list.services[name] = made.resource
            table.insert(list.required, name)
        end
        if made.resource then
            table.insert(list.own, name)
        end
    end
end

return mail_probes
