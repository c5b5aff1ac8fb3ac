--- The part of the start record that holds the resources that an edit has added, and that have never worked.

local new_resources = {}

local FAILURE_BYTES_MAX = 300

---@class NewResources
---@field record StartRecord
---@field by_name table<string, string|true>  a string says why the last start has failed
local New = {}
New.__index = New

---@param record StartRecord
---@return NewResources
function new_resources.new(record)
    return setmetatable({ record = record, by_name = {} }, New)
end

-- Returns the index of the resource in `others` that has the name of `r`, or else its port.
---@param r table  a definition
---@param others table[]
---@return integer?
local function find_counterpart(r, others)
    local by_port
    for i, other in ipairs(others) do
        if other.name == r.name then
            return i
        elseif r.own_port and other.own_port == r.own_port then
            by_port = i
        end
    end
    return by_port
end

--- Takes over what an earlier policy has saved, and finds the added resources. One that has the port of a removed
--- resource, or its place in the order, may be that resource under another name, and is not new.
---@param saved table<string, string|true>
---@param before table[]  the definitions of that policy's resources
---@param today table[]  those of the configured resources
function New:restore(saved, before, today)
    local has_removal_after = {} -- by the index in `today` of a resource that has stayed; 0 is the beginning
    local place = 0
    for _, r in ipairs(before) do
        local counterpart = find_counterpart(r, today)
        if counterpart then
            place = counterpart
        elseif not saved[r.name] then
            has_removal_after[place] = true
        end
    end
    place = 0
    for i, r in ipairs(today) do
        local counterpart = find_counterpart(r, before)
        if counterpart then
            place = i
            self.by_name[r.name] = saved[before[counterpart].name]
        elseif not has_removal_after[place] and not self.record.list[i].optional then
            self.by_name[r.name] = true
        end
    end
end

--- Returns what the start record saves.
---@return table<string, string|true>
function New:export()
    return self.by_name
end

---@return boolean
function New:is_empty()
    return next(self.by_name) == nil
end

---@param name string
---@return boolean
function New:contains(name)
    return self.by_name[name] ~= nil
end

--- Records what has become of a new resource. Does nothing for any other.
---@param name string
---@param failure? string  why it has failed; nil: it works
function New:update(name, failure)
    failure = failure and failure:sub(1, FAILURE_BYTES_MAX) -- The service has written this text.
    if self.by_name[name] and self.by_name[name] ~= failure then
        self.by_name[name] = failure
        self.record:save()
    end
end

--- Returns true if the service runs without resource `i`: it has never worked, and nor has any that starts after it.
---@param i integer
---@return boolean
function New:is_dispensable(i)
    local list = self.record.list
    for later = i, list.essential do
        if not self.by_name[list[later].name] then
            return false
        end
    end
    return i > 1 and i <= list.essential
end

--- Returns why the last start of resource `i` has failed, if it is new.
---@param i integer
---@return string?
function New:get_failure(i)
    local failure = self.by_name[self.record.list[i].name]
    return type(failure) == "string" and failure or nil
end

return new_resources
