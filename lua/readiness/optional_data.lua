--- The local data of optional resources. It bars no move: node_report.lua only keeps that resource from starting on
--- another node. So a finding ends only on the node that has the data, or when it is accepted.

local findings = require "findings"
local serial   = require "serial"
local tables   = require "tables"

local optional_data = {}

local PLACES_MAX = 20 -- of one resource and source

--- An entry of the observations' `optional_data`, by the resource's name.
---@class OptionalData
---@field node string  the name of the node that has the data
---@field text string
---@field traced string[]  the places that a drill has seen
---@field open string[]  those in which two checks have seen the same file open

---@param data OptionalData
---@return string[]
local function list_places(data)
    local directories = {}
    for _, place in ipairs(tables.join(data.traced, data.open)) do
        table.insert(directories, place .. "/")
    end
    return findings.list_places(directories)
end

---@param store ObservationStore
---@param name string
---@param data? OptionalData
local function save(store, name, data)
    local places, all = data and list_places(data) or {}, tables.fill({}, store.seen.optional_data or {})
    all[name] = nil
    if data and places[1] then
        data.text = "a move would leave behind what the service writes in " .. places[1]
        all[name] = data
    end
    if not serial.equal(all, store.seen.optional_data or {}, {}) then
        store:update { optional_data = all }
    end
end

--- Returns the places in which a resource is known to keep data.
---@param store ObservationStore
---@param name string  of the resource
---@return string[]
function optional_data.list_places(store, name)
    local data = (store.seen.optional_data or {})[name]
    return data and list_places(data) or {}
end

--- Records what a source has found for a resource on a node.
---@param store ObservationStore
---@param name string  of the resource
---@param node Node
---@param source "traced"|"open"
---@param files string[]  as for findings.list_places
function optional_data.set(store, name, node, source, files)
    local data = tables.fill({}, (store.seen.optional_data or {})[name] or { node = node.name, traced = {}, open = {} })
    local places = findings.list_places(files)
    if data.node == node.name then
        data[source] = { table.unpack(places, 1, math.min(#places, PLACES_MAX)) }
        save(store, name, data)
    end
end

--- Drops the findings that are accepted, and those of removed resources. What a drill has seen of a resource that is no
--- longer optional becomes a finding of the group.
---@param store ObservationStore
---@param list ResourceList
function optional_data.review(store, list)
    for name, data in pairs(store.seen.optional_data or {}) do
        local r = tables.find(list, function(other) return other.name == name end)
        if r and not r.optional then
            local writes = tables.join(store.seen.writes)
            for _, place in ipairs(data.traced) do
                table.insert(writes, place .. "/")
            end
            store:update { writes = writes }
        end
        save(store, name, r and r.optional and tables.fill({}, data) or nil)
    end
end

--- Returns the result of the check `optional-data`.
---@param store ObservationStore
---@param storage Advice  where the data belongs
---@return boolean, string, Advice?
function optional_data.judge(store, storage)
    local name = tables.list_keys(store.seen.optional_data or {})[1]
    if not name then
        return true, "Baton knows of no local data"
    end
    local data = store.seen.optional_data[name]
    local place = list_places(data)[1]
    local advice = { "move %s to %s, configure that on all servers, and while %s is active run: baton drill %s "
        .. "--observe", place, storage, data.node, group.name }
    return false, ("%s, so %s starts only on %s"):format(data.text, name, data.node),
        findings.extend_advice(advice, { place })
end

return optional_data
