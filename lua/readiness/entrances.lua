--- The check same-links: a standby has each link and mount by which the active node gets to the shared data.
---
--- All other checks see that such data is on the share. Yet without the link, the service would start on the standby
--- with a directory of its own.

local data_findings = require "data_findings"
local file_text     = require "file_text"
local findings      = require "findings"
local harmless      = require "harmless_paths"
local remote        = require "remote"
local shared_text   = require "shared_text"

local entrances = {}

local SOURCE  = script_file "linux/mounts.sh" .. "\n" .. script_file "entrances/source.sh" .. "\n"
local LIST    = shared_text.new(SOURCE .. script_file "entrances/list.sh")
local COMPARE = shared_text.new(SOURCE .. script_file "entrances/compare.sh")

local NAME = "same-links"
local PARTIAL = 3 -- an exit code of list.sh
local PATHS_MAX = 500

-- A container's runtime makes its own mounts, and nobody keeps a service's data in root's home.
local SKIPPED = harmless.match_reads {} .. "|" .. harmless.COLD_WRITES
    .. "|^/root/|^/var/backups(/|$)|^/var/lib/(docker|containerd|containers)/(overlay|vfs|storage|io[.])|^/.*/_data$"

---@class Entrances
---@field words string[]  each path, followed by its target
---@field is_partial boolean  some directories could not be read

--- Returns the node's entrances, or nil and an error. Waits.
---@param list ResourceList
---@param node Node
---@return Entrances?, string?
local function fetch_entrances(list, node)
    local command = remote.shell(LIST, group.share or "", table.concat(findings.list_storage(list), "\n"), SKIPPED,
        table.concat(findings.list_accepted(), "\n"))
    local result = node:exec { command = command, timeout = 60, confidential = true,
        summary = "list the links to the shared data" }
    if not (result.ok or result.code == PARTIAL) then
        return nil, ("can't list the links on %s: %s"):format(node.name, remote.format_error(result))
    end
    local words = {}
    for path, target in result.out:gmatch "(/[^\t\n]*)\t(/[^\n]*)\n" do
        table.move({ path, target }, 1, 2, #words + 1, words)
    end
    if result.truncated or #words > 2 * PATHS_MAX then
        return nil, ("%s has too many links to the shared data; list their directory in accepted"):format(node.name)
    end
    return { words = words, is_partial = not result.ok }
end

--- Returns the result of a check for a path that leads to shared data on `model`, but not on `node`. Waits.
---@param path string
---@param node Node
---@param model Node
---@return string, string, Advice
local function describe_lack(path, node, model)
    local name, is_whole = file_text.name({ model }, path)
    local shown = is_whole and path or "/FULL/PATH"
    local advice = { "on %s, make %s the same link or mount as on %s", node.name, shown, model.name }
    return "local", ("%s leads to the shared data on %s, but not on %s"):format(name, model.name, node.name),
        findings.extend_advice(advice, { shown })
end

--- Returns the result of the check. Waits.
---@param list ResourceList
---@param node Node
---@param model Node
---@return boolean|string|nil, string, Advice?
local function compare(list, node, model)
    local found, why = fetch_entrances(list, model)
    if not found then
        return nil, why or ""
    end
    local answers, is_partial = {}, found.is_partial
    if found.words[1] then
        local result = node:exec { command = remote.shell(COMPARE, table.unpack(found.words)), timeout = 60,
            confidential = true, summary = "follow the links to the shared data" }
        for answer in result.out:gmatch "(%l+)\n" do
            table.insert(answers, answer)
        end
        if not result.ok or 2 * #answers ~= #found.words then
            return nil, ("can't follow the links on %s: %s"):format(node.name, remote.format_error(result))
        end
    end
    for i, answer in ipairs(answers) do
        local path = found.words[2 * i - 1]
        local is_shortcut = answer == "missing" and path:find "^/home/[^/]+/[^/]+$"
        if answer == "unread" then
            is_partial = true
        elseif answer ~= "same" and not is_shortcut then
            return describe_lack(path, node, model)
        end
    end
    if is_partial then
        return "skipped", "Baton's login may not read all directories"
    end
    return true, "as on " .. model.name
end

--- Returns the check. A node that was forced to take over keeps its finding until it equals the other nodes.
---@param list ResourceList
---@param find_active fun(): Node
---@return Check
function entrances.make_check(list, find_active)
    local function run(node)
        if node ~= find_active() then
            return compare(list, node, find_active())
        end
        local has_finding = data_findings.get_checked(list:get_start_record().observations, NAME, node)
        for _, other in ipairs(has_finding and group.nodes or {}) do
            if other ~= node then
                local result, detail, advice = compare(list, node, other)
                if result ~= true then
                    return result, detail, advice
                end
            end
        end
        return true, "the other servers are compared with this one"
    end
    return check { name = NAME, title = "links to the shared data are as on the active node", timeout = 150, run = run }
end

return entrances
