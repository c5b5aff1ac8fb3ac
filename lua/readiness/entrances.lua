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

-- No service keeps its data in root's home, or in the layers of an image.
local SKIPPED = harmless.COLD_WRITES
    .. "|^/root/|^/var/backups(/|$)|^/var/lib/(docker|containerd|containers/storage)/(overlay|vfs|rootfs|io[.])"

---@class Entrances
---@field words string[]  each path, followed by its target
---@field is_partial boolean  some directories could not be read

---@class EntranceCheck
---@field list ResourceList
---@field make_command fun(script: SharedText, ...: string): string[]  for a script that follows readiness/processes.sh
---@field known table<Node, Entrances>  the last answer of each node

--- Returns the node's entrances, or nil and an error. Waits.
---@param self EntranceCheck
---@param node Node
---@return Entrances?, string?
local function fetch_entrances(self, node)
    local command = self.make_command(LIST, group.share or "", table.concat(findings.list_storage(self.list), "\n"),
        SKIPPED, table.concat(findings.list_accepted(), "\n"))
    local result = node:exec { command = command, timeout = 60, confidential = true, query = "links",
        summary = "list the links to the shared data" }
    if not (result.ok or result.code == PARTIAL) then
        return nil, ("can't list the links on %s: %s"):format(node.name, remote.format_error(result))
    end
    local found = { words = {}, is_partial = not result.ok }
    for path, target in result.out:gmatch "(/[^\t\n]*)\t([^\n]+)\n" do
        if #found.words == 2 * PATHS_MAX then
            return nil, ("%s has over %d links to the shared data. Run: baton accept %s DIRECTORY")
                :format(node.name, PATHS_MAX, group.name)
        end
        table.move({ path, target }, 1, 2, #found.words + 1, found.words)
    end
    if result.truncated or not ("\n" .. result.out):find "\nsearched\n$" then
        return nil, ("the list of the links on %s is incomplete"):format(node.name)
    end
    self.known[node] = found
    return found
end

--- Returns the finding and the advice for a path that leads to shared data on `model`, but not on `node`. Waits.
---@param path string
---@param node Node
---@param model Node
---@return string, Advice
local function describe_lack(path, node, model)
    local name, is_whole, shown = file_text.name({ model.silent and node or model }, path)
    local advice = { "on %s, make %s the same link or mount as on %s", node.name, path, model.name }
    if not is_whole then
        advice = { "compare the output of findmnt, and of find %s -type l, on %s and %s",
            shown or "/var", model.name, node.name }
    end
    return ("%s leads to the shared data on %s, but not on %s"):format(name, model.name, node.name),
        findings.extend_advice(advice, { is_whole and path or "/FULL/PATH" })
end

--- Returns true if the node has an open finding.
---@param self EntranceCheck
---@param node Node
---@return boolean
local function has_finding(self, node)
    return data_findings.get_checked(self.list:get_start_record().observations, NAME, node) ~= nil
end

--- Returns the result of the check. A finding can be cured while `model` is dead. Waits.
---@param self EntranceCheck
---@param node Node
---@param model Node
---@return boolean|string|nil, string, Advice?
local function compare(self, node, model)
    local found, why = model.silent and has_finding(self, node) and self.known[model] or nil, nil
    if not found then
        found, why = fetch_entrances(self, model)
    end
    if not found then
        return nil, why or ""
    end
    local answers, is_partial = {}, found.is_partial
    if found.words[1] then
        local result = node:exec { command = self.make_command(COMPARE, table.unpack(found.words)), timeout = 60,
            confidential = true, summary = "follow the links to the shared data" }
        for answer in result.out:gmatch "(%l+)\n" do
            table.insert(answers, answer)
        end
        if not result.ok or 2 * #answers ~= #found.words then
            return nil, ("can't follow the links on %s: %s"):format(node.name, remote.format_error(result))
        end
    end
    local doubtful
    for i, answer in ipairs(answers) do
        local path = found.words[2 * i - 1]
        if answer == "other" or answer == "missing" then
            return "local", describe_lack(path, node, model)
        end
        doubtful = doubtful or (answer == "absent" or answer == "alike") and path
        is_partial = is_partial or answer == "unread"
    end
    if doubtful then -- The link may belong to another program, or the file server may have two names.
        return false, describe_lack(doubtful, node, model)
    elseif is_partial then
        return "skipped", "Baton's login may not read all directories"
    end
    return true, "as on " .. model.name
end

--- Returns the check. A node that was forced to take over keeps its finding until it equals the other nodes.
---@param list ResourceList
---@param find_active fun(): Node
---@param make_command fun(script: SharedText, ...: string): string[]  see EntranceCheck
---@return Check
function entrances.make_check(list, find_active, make_command)
    local self = { list = list, make_command = make_command, known = {} }
    local function run(node)
        if node ~= find_active() then
            return compare(self, node, find_active())
        end
        for _, other in ipairs(has_finding(self, node) and group.nodes or {}) do
            if other ~= node then
                local result, detail, advice = compare(self, node, other)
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
