--- Searches, copies and builds Lua tables, for the other modules.

local tables = {}

--- Copies all fields of `fields` into the table `into`, and returns `into`.
---@param into table
---@param fields table
---@return table
function tables.merge(into, fields)
    for key, value in pairs(fields) do
        into[key] = value
    end
    return into
end

--- Copies the fields of `defaults` that the table `into` lacks, and returns `into`.
function tables.fill(into, defaults)
    for key, value in pairs(defaults) do
        if into[key] == nil then
            into[key] = value
        end
    end
    return into
end

--- Returns the first item of the list for which `test` returns true, and its index.
function tables.find(list, test)
    for i, item in ipairs(list) do
        if test(item) then
            return item, i
        end
    end
end

--- Raises an error if a nil precedes an item of the list, because ipairs would silently drop that item.
---@param list table
---@param name string  the list's name in the error message
function tables.reject_gaps(list, name)
    local first_nil = 1
    while list[first_nil] ~= nil do
        first_nil = first_nil + 1
    end
    for key in pairs(list) do
        if math.type(key) == "integer" and key > first_nil then
            error(("%s: item %d is nil (misspelt, or not set); correct it, or remove it"):format(name, first_nil), 0)
        end
    end
end

--- Returns true if the list contains the value.
function tables.contains(list, value)
    for _, item in ipairs(list) do
        if item == value then
            return true
        end
    end
    return false
end

--- Returns a table that maps each item of the list to true.
function tables.to_set(list)
    local set = {}
    for _, item in ipairs(list) do
        set[item] = true
    end
    return set
end

--- Returns the keys of a table as a sorted list.
function tables.list_keys(items)
    local keys = {}
    for key in pairs(items) do
        keys[#keys + 1] = key
    end
    return keys
end

--- Returns a new list with the items of all given lists.
function tables.join(...)
    local all = {}
    for _, items in ipairs { ... } do
        table.move(items, 1, #items, #all + 1, all)
    end
    return all
end

--- Returns a list of the field `key` of each item that has this field.
function tables.list_field(items, key)
    local list = {}
    for _, item in ipairs(items) do
        list[#list + 1] = item[key]
    end
    return list
end

--- Returns a list of all matches of a Lua pattern in the text.
function tables.list_matches(text, pattern)
    local list = {}
    for match in text:gmatch(pattern) do
        list[#list + 1] = match
    end
    return list
end

--- Splits a comma-separated text such as "smtp, imap" into a list of trimmed entries.
function tables.split_at_commas(text)
    local list = {}
    for entry in text:gmatch "[^,]+" do
        list[#list + 1] = entry:match "^%s*(.-)%s*$"
    end
    return list
end

return tables
