--- The probes of what mail passes besides port 25, as far as Postfix's settings on each node name it:
---
---     submission   belongs to Postfix: the ports 587 and 465 greet
---     serves_NAME  belongs to another unit of the group: it answers where Postfix uses it as a milter or for a table
---     milters      only warns: the other milters answer. The SMTP probe shows whether Postfix refuses mail for that

local known_ports      = require "known_ports"
local lookups          = require "lookups"
local milters          = require "milters"
local outside_causes   = require "outside_causes"
local postfix_settings = require "postfix_settings"
local remote           = require "remote"
local shared_text      = require "shared_text"
local submission       = require "submission"
local tables           = require "tables"
local unit_scripts     = require "unit_scripts"

local mail_path = {}

local OWNERS = shared_text.new(script_file "mail/owners.sh")

local OWNERS_TIMEOUT = 10 -- seconds
local OWNERS_EVERY   = 60 -- seconds between two searches for a listener that no unit of the group has
local TIMEOUT        = postfix_settings.TIMEOUT + OWNERS_TIMEOUT + 2 * milters.TIMEOUT + lookups.TIMEOUT
local TABLE_SERVERS  = tables.to_set { "mysql", "postgres", "ldap" }

---@class MailPath
---@field list ResourceList
---@field postfix PostfixInstance
---@field smtp string  the name of the SMTP probe
---@field units Resource[]  those that have a probe here
---@field probe_names string[]  of the milters and table servers
---@field owners table<string, Resource|false>  by port or path: who has last listened there, on any node
---@field searched_at table<Node, number>

---@class MailPathProbe
---@field name string
---@field probe Probe
---@field resource? Resource  the one that the probe tests

---@param place string  a port or a path
---@return string
local function normalize(place)
    return (place:gsub("^/var/run/", "/run/"))
end

-- Returns the unit that listens at a place, or has done so before it failed. Waits.
---@param self MailPath
---@param node Node
---@param place? string
---@return Resource|false|nil
local function find_owner(self, node, place)
    if not (place and self.units[1]) then
        return nil
    end
    place = normalize(place)
    local pause = self.owners[place] == false and OWNERS_EVERY or 0
    if not self.owners[place] and now() >= (self.searched_at[node] or -math.huge) + pause then
        local script = shared_text.join(unit_scripts.READ_SERVICE, unit_scripts.LINKS, OWNERS)
        local result = node:exec { command = remote.shell(script, table.unpack(tables.list_field(self.units, "unit"))),
            query = "mail.owners", timeout = OWNERS_TIMEOUT }
        self.searched_at[node], self.owners[place] = now(), self.owners[place] or false
        for unit, found in result.out:gmatch "(%S+) (%S+)" do
            self.owners[normalize(found)] = tables.find(self.units, function(r) return r.unit == unit end)
        end
    end
    return self.owners[place]
end

-- Returns the milters of a unit, or without one those outside the group. Waits.
---@param self MailPath
---@param node Node
---@param settings PostfixSettings
---@param r? Resource
---@return Milter[]
local function list_milters(self, node, settings, r)
    local found = {}
    for _, milter in ipairs(milters.list(settings, node)) do
        if (find_owner(self, node, milter.place) or nil) == r then
            table.insert(found, milter)
        end
    end
    return found
end

-- Returns the unit that serves a table without an answer. Waits.
---@param self MailPath
---@param node Node
---@param fault TableFault
---@return Resource?
local function find_table_server(self, node, fault)
    for _, place in ipairs(fault.places) do
        local r = find_owner(self, node, place)
        if r then
            return r
        end
    end
    return nil
end

-- A restart of a database without a free connection would end the sessions that work. Its own probe runs seldom, and
-- may not have seen that yet. Waits.
---@param self MailPath
---@param node Node
---@param r Resource
---@return boolean
local function is_full(self, node, r)
    local copy = tables.find(self.list.judged, function(other) return other.name == r.name end)
    return tables.find(copy.probe_names, function(name)
        local p = self.list.probes[name]
        return node[name].reply == "full" or (p.warning_code and select(4, self.list.host.run_probe(p, node)) == "full")
    end) ~= nil
end

---@param self MailPath
---@param node Node
---@param settings PostfixSettings
---@param r Resource
---@return boolean?, string|Result|nil
local function test_unit(self, node, settings, r)
    local own = list_milters(self, node, settings, r)
    local answers, why = milters.test(node, own)
    if not answers then
        return answers, why
    end
    if outside_causes.may_lack_table(node[self.smtp]) then
        local _, fault = lookups.try(self.postfix.config, self.list.probes[self.smtp].recipient, node)
        if fault and find_table_server(self, node, fault) == r and not is_full(self, node, r) then
            return false, fault.text
        end
    end
    return true, own[1] and "the milter answers" or "Postfix reports no fault of this unit"
end

---@param self MailPath
---@param node Node
---@param settings PostfixSettings
---@return boolean?, string|Result|nil
local function test_other_milters(self, node, settings)
    local answers, why = milters.test(node, list_milters(self, node, settings, nil))
    return answers, why or "no milter outside the group fails"
end

---@param self MailPath
---@param node Node
---@param settings PostfixSettings
---@return boolean?, string|Result, boolean?
local function test_submission(self, node, settings)
    local function has_failed(name) return self.list.probes[name] and node[name].last == "failed" end
    return submission.test(node, settings, function()
        return tables.find(tables.join({ self.smtp, "sockets" }, self.probe_names), has_failed) ~= nil
    end)
end

-- A probe of a service that runs on all nodes always has a result, because without one its node could not take over.
---@param self MailPath
---@param fields table  of the probe
---@param is_required boolean
---@param test fun(self: MailPath, node: Node, settings: PostfixSettings): boolean?, any, boolean?
---@return Probe
local function make_probe(self, fields, is_required, test)
    local function run(node)
        local settings, detail = postfix_settings.read(self.postfix.config, node)
        local passes, warns
        if settings then
            passes, detail, warns = test(self, node, settings)
        end
        if passes == false then
            postfix_settings.forget(node)
        elseif passes == nil and is_required then
            return true, "not checked: " .. remote.format_error(detail), nil, not detail.unknown and "warning" or nil
        elseif passes == nil then
            return remote.to_unknown(detail)
        end
        return passes, detail, nil, warns and "warning" or nil
    end
    return probe.custom(tables.merge({ run = run, pure = true, fall = 2, rise = 1 }, fields))
end

-- Returns true for a unit that may be a milter or serve a table.
---@param r Resource
---@return boolean
local function may_serve_postfix(r)
    if not r.unit or r.optional then
        return false
    end
    local is_service = r.unit:find "%.service$" or not r.unit:find "%.%l+$"
    local is_mail_server = r.unit:find "^postfix" or r.unit:find "^dovecot"
    if not is_service or is_mail_server then
        return false
    end
    local protocol = known_ports.get(r.port).name
    return protocol == nil or TABLE_SERVERS[protocol] == true
end

--- Returns the probes, the most important first, and sets the list's `milters`, `conditional` and `find_table_server`.
---@param list ResourceList
---@param smtp string  the name of the SMTP probe
---@param postfix PostfixInstance
---@param room integer  how many more probes the group can have
---@param is_removed fun(name: string): boolean  by the policy
---@return MailPathProbe[]
function mail_path.make_probes(list, smtp, postfix, room, is_removed)
    local self = { list = list, smtp = smtp, postfix = postfix, units = {}, probe_names = {}, owners = {},
        searched_at = {} }
    local made = {}
    list.conditional = {}
    local function add(name, r, fields, test)
        if #made >= room or is_removed(name) or list.probes[name] then
            return false
        end
        local is_required = r ~= nil and not tables.contains(list, r)
        table.insert(made, { name = name, resource = r, probe = make_probe(self, fields, is_required, test) })
        return true
    end
    add("submission", postfix.resource,
        { quiet_every = 30, timeout = postfix_settings.TIMEOUT + submission.TIMEOUT }, test_submission)
    local candidates = tables.join(list)
    for _, r in pairs(list.services) do
        table.insert(candidates, r)
    end
    for _, r in ipairs(candidates) do
        local name = "serves_" .. r.name:gsub("%.service$", ""):lower():gsub("%W", "_"):sub(1, 50)
        local function test(_, node, settings) return test_unit(self, node, settings, r) end
        local is_wanted = may_serve_postfix(r) and not tables.contains(self.probe_names, name)
        if is_wanted and add(name, r, { quiet_every = 10, timeout = TIMEOUT }, test) then
            list.conditional[name] = true
            table.insert(self.units, r)
            table.insert(self.probe_names, name)
        end
    end
    local fields = { every = 10, timeout = TIMEOUT, warn_only = true, on = postfix.is_moved and "active" or "all" }
    if add("milters", nil, fields, test_other_milters) then
        list.milters = "milters"
        table.insert(self.probe_names, "milters")
    end
    function list.find_table_server(node, fault)
        local r = find_table_server(self, node, fault)
        return r and not is_full(self, node, r) and r or nil
    end
    return made
end

return mail_path
