--- The check `programs`: names each program that a Linux node lacks, and what Baton can't see without it.
---
--- It is a check of the group, so it holds back no move.

local advice_text = require "advice_text"
local findings    = require "findings"
local remote      = require "remote"
local tables      = require "tables"

local programs = {}

local PROGRAMS = script_file "readiness/programs.sh"
local TOOLS    = script_file "readiness/tools.sh"

local MISSING = 3 -- an exit code of programs.sh

local INSTALL_COMMANDS = { apt = "apt install %s", dnf = "dnf install %s", yum = "yum install %s",
    zypper = "zypper install %s", apk = "apk add %s", pacman = "pacman -S %s" }

---@class NeededProgram
---@field name string  as programs.sh prints it
---@field sees string  what Baton can't see without it
---@field packages table<string, string>  by package manager; "other" for the rest

---@type NeededProgram[]
local NEEDED = {
    { name = "perl", sees = "a crash at once, or the files that a drill observes",
        packages = { dnf = "perl-interpreter", yum = "perl-interpreter", other = "perl" } },
    { name = "find", sees = "local data, or files that differ", packages = { other = "findutils" } },
    { name = "setpriv", sees = "other users' files", packages = { apk = "setpriv", other = "util-linux" } },
    { name = "ss", sees = "listeners and sessions",
        packages = { dnf = "iproute", yum = "iproute", other = "iproute2" } },
    { name = "bash", sees = "another server's service from there", packages = { other = "bash" } },
}

--- Returns the name of the node's package manager or time service, or "". Waits.
---@param node Node
---@param subject "packages"|"clock"
---@return string
function programs.find_tool(node, subject)
    local result = node:exec { command = remote.shell(TOOLS, subject), timeout = 5 }
    return result.ok and result.out:match "%S+" or ""
end

--- Returns the advice that installs programs of NEEDED on the node. Waits.
---@param node Node
---@param names string[]
---@return Advice
function programs.advise(node, names)
    local manager, packages = programs.find_tool(node, "packages"), {}
    for _, needed in ipairs(NEEDED) do
        if tables.contains(names, needed.name) then
            table.insert(packages, needed.packages[manager] or needed.packages.other)
        end
    end
    return { "on %s: " .. (INSTALL_COMMANDS[manager] or "install %s"), node.name, advice_text.join(packages, " ") }
end

---@param name string
---@return string  what the setting `accepted` calls the missing program
local function name_finding(name)
    return "/usr/bin/" .. name
end

-- Returns the set of the programs that the node lacks, or nil and an error. Waits.
---@param node Node
---@return table<string, true>?, string?
local function find_missing(node)
    local result = remote.query_server(node, { command = remote.shell(PROGRAMS), timeout = 20 })
    local names = result.code == MISSING and result.out:match "^missing ([%l ]+)\n"
    if not (result.ok or names) then
        return nil, ("can't look for programs on %s: %s"):format(node.name, remote.format_error(result))
    end
    local missing = {}
    for name in (names or ""):gmatch "%l+" do
        missing[name] = true
    end
    return missing
end

-- A drill that has found no perl counts as an observation only until perl is there.
---@param list ResourceList
local function ask_for_observation(list)
    local store = list:get_start_record().observations
    if (store.seen.untraceable or ""):find "perl$" then
        store:update { untraceable = false }
    end
end

---@param list ResourceList
---@param needed NeededProgram
---@return string
local function describe_loss(list, needed)
    local has_mail_probes = list.resolver or list.probes.sockets
    if needed.name == "perl" and has_mail_probes then
        return "whether mail's sockets and DNS work, " .. needed.sees
    end
    return needed.sees
end

---@param list ResourceList
---@param known table<Node, table<string, true>>  the last answer of each node, which stands while it gives none
---@return boolean? passed
---@return string? detail
---@return Advice? advice
local function check_programs(list, known)
    local servers, advice, failure = {}, {}, nil
    local has_perl = true
    for _, node in ipairs(group.nodes) do
        if not (node.silent or remote.is_windows(node)) then
            local missing, why = find_missing(node)
            known[node], failure = missing or known[node], failure or why
        end
        has_perl = has_perl and known[node] ~= nil and not known[node].perl
        local names = {}
        for name in pairs(known[node] or {}) do
            if not findings.is_accepted(name_finding(name)) then
                table.insert(names, name)
                servers[name] = tables.join(servers[name] or {}, { node.name })
            end
        end
        advice[#advice + 1] = names[1] and programs.advise(node, names) or nil
    end
    if has_perl then
        ask_for_observation(list)
    end
    local texts, found = {}, {}
    for _, needed in ipairs(NEEDED) do
        if servers[needed.name] then
            table.insert(texts, ("without %s on %s, Baton can't see %s"):format(needed.name,
                table.concat(servers[needed.name], " and "), describe_loss(list, needed)))
            table.insert(found, name_finding(needed.name))
        end
    end
    if texts[1] then
        return false, table.concat(texts, "; "), findings.extend_advice(advice_text.join(advice, "; "), found)
    elseif failure then
        return nil, failure
    end
    return true, "on each server that answers"
end

---@param list ResourceList
---@return Check
function programs.make_check(list)
    local known = {}
    return check { name = "programs", title = "the servers have the programs that Baton needs", on = "group",
        timeout = 30 * #group.nodes, run = function() return check_programs(list, known) end }
end

return programs
