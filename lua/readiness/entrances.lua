--- The check same-links: a standby has each link and mount by which the active node gets to the shared data.
---
--- All other checks see that such data is on the share. Yet without the link, the service would start on the standby
--- with a directory of its own. People make links too, so a link bars a move only if the service uses it.

local data_findings     = require "data_findings"
local file_text         = require "file_text"
local findings          = require "findings"
local harmless          = require "harmless_paths"
local remote            = require "remote"
local serial            = require "serial"
local service_processes = require "service_processes"
local shared_text       = require "shared_text"
local tables            = require "tables"
local unit_scripts      = require "unit_scripts"

local entrances = {}

local SOURCE  = script_file "linux/mounts.sh" .. "\n" .. script_file "entrances/source.sh" .. "\n"
local LIST    = shared_text.new(SOURCE .. script_file "entrances/list.sh")
local COMPARE = shared_text.new(SOURCE .. script_file "entrances/compare.sh")
local USES    = shared_text.new(remote.LIMIT .. script_file "entrances/uses.sh")

local NAME = "same-links"
local PARTIAL = 3 -- an exit code of list.sh
local PATHS_MAX = 500

-- No service keeps its data in root's home, or in the layers of an image.
local SKIPPED = harmless.COLD_WRITES
    .. "|^/root/|^/var/backups(/|$)|^/var/lib/(docker|containerd|containers/storage)/(overlay|vfs|rootfs|io[.])"

-- A program's default directory is in no setting. It is in one of these, and the standby still has it.
local STATE_DIRECTORIES = { "/var/lib", "/var/mail", "/var/spool" }

---@class Entrances
---@field words string[]  each path, followed by its target
---@field is_partial boolean  some directories could not be read
---@field uses table<string, string[]>  the words of uses.sh, by the name of an optional resource, or "" for the others

--- An entrance that a node lacks.
---@class Lack
---@field path string
---@field number integer  its position among the entrances
---@field answer string  the word of compare.sh

---@class EntranceCheck
---@field list ResourceList
---@field known table<Node, Entrances>  the last answer of each node

--- Returns the node's entrances, or nil and an error. Waits.
---@param self EntranceCheck
---@param node Node
---@return Entrances?, string?
local function fetch_entrances(self, node)
    local command = service_processes.make_command(LIST, service_processes.list_moving(self.list), group.share or "",
        table.concat(findings.list_storage(self.list), "\n"), SKIPPED, table.concat(findings.list_accepted(), "\n"))
    local result = node:exec { command = command, timeout = 60, confidential = true, query = "links",
        summary = "list the links to the shared data" }
    if not (result.ok or result.code == PARTIAL) then
        return nil, ("can't list the links on %s: %s"):format(node.name, remote.format_error(result))
    end
    local found = { words = {}, is_partial = not result.ok, uses = {} }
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

--- Runs a script that prints a word for each entrance. Returns the words, or nil and an error. Waits.
---@param node Node
---@param script string|SharedText
---@param services Resource[]
---@param found Entrances
---@param extra integer  the number of further words
---@return string[]?, string?
local function fetch_words(node, script, services, found, extra)
    local result = node:exec { command = service_processes.make_command(script, services, table.unpack(found.words)),
        timeout = 60, confidential = true, summary = "follow the links to the shared data" }
    local words = tables.list_matches(result.out, "(%l+)\n")
    if not result.ok or 2 * (#words - extra) ~= #found.words then
        return nil, ("can't follow the links on %s: %s"):format(node.name, remote.format_error(result))
    end
    return words
end

--- Returns those of the lacking entrances that the services use on `model`, and whether Baton has seen all that they
--- use; or nil and an error. Waits.
---@param model Node
---@param found Entrances
---@param lacks Lack[]
---@param services Resource[]
---@return Lack[]?, boolean|string|nil
local function select_used(model, found, lacks, services)
    if not (lacks[1] and services[1]) then
        return {}, true
    end
    local key = services[1].optional and services[1].name or ""
    ---@type string[]?, string?
    local uses, why = found.uses[key], nil
    if not uses then
        uses, why = fetch_words(model, shared_text.join(unit_scripts.LINKS, USES), services, found, 1)
    end
    if not uses then
        return nil, why
    end
    found.uses[key] = uses
    local used = {}
    for _, lack in ipairs(lacks) do
        local use = uses[lack.number]
        local is_default = use == "behind" and findings.is_covered(lack.path, STATE_DIRECTORIES)
        local replaces_directory = lack.answer == "other" and (is_default or use == "inside")
        local is_used = use == "named" or use == "open" or replaces_directory
        if is_used and lack.answer ~= "alike" then -- The file server may have two names.
            table.insert(used, lack)
        end
    end
    return used, uses[#uses] == "complete"
end

--- Returns the check's result for entrances of `model` that `node` lacks. It names the first. Waits.
---@param evidence DataEvidence
---@param lacks Lack[]
---@param node Node
---@param model Node
---@return string, string, Advice, string[]
local function report_lack(evidence, lacks, node, model)
    local path = lacks[1].path
    local name, is_whole, shown = file_text.name({ model.silent and node or model }, path)
    local advice = { "on %s, make %s the same link or mount as on %s", node.name, path, model.name }
    if not is_whole then
        advice = { "compare the output of findmnt, and of find %s -type l, on %s and %s",
            shown or "/var", model.name, node.name }
    end
    local text = ("%s leads to the shared data on %s, but not on %s"):format(name, model.name, node.name)
    advice = findings.extend_advice(advice, { is_whole and path or "/FULL/PATH" })
    return data_findings.get_grade(evidence), text, advice, tables.list_field(lacks, "path")
end

--- Keeps each optional resource from starting on `node` while that lacks an entrance which the resource uses. Returns
--- the first such resource, and those entrances. Waits.
---@param self EntranceCheck
---@param node Node
---@param model Node
---@param found Entrances
---@param lacks Lack[]
---@return Resource?, Lack[]?
local function bar_optional(self, node, model, found, lacks)
    local store = self.list:get_start_record().observations
    local earlier, bars = (store.seen.optional_links or {})[node.name] or {}, {}
    local first, first_used
    for _, r in ipairs(service_processes.list_services(self.list, true)) do
        local used, is_complete = select_used(model, found, lacks, { r })
        if used and used[1] then
            bars[r.name] = select(2, report_lack("used_link", used, node, model))
            first, first_used = first or r, first_used or used
        elseif not (used and is_complete) then
            bars[r.name] = earlier[r.name]
        end
    end
    if not serial.equal(bars, earlier, {}) then
        store:update { optional_links = tables.fill({ [node.name] = bars }, store.seen.optional_links or {}) }
    end
    return first, first_used
end

--- Returns true if the node has a finding that bars the group or an optional resource.
---@param self EntranceCheck
---@param node Node
---@return boolean
local function has_finding(self, node)
    local store = self.list:get_start_record().observations
    local bars = (store.seen.optional_links or {})[node.name] or {}
    return data_findings.get_checked(store, NAME, node) ~= nil or next(bars) ~= nil
end

--- Returns the check's result, or nothing if the node lacks no entrance. Waits.
---@param self EntranceCheck
---@param node Node
---@param model Node
---@param found Entrances
---@param lacks Lack[]
---@return string?, string?, Advice?, string[]?
local function judge_lacks(self, node, model, found, lacks)
    local used, is_complete = select_used(model, found, lacks, service_processes.list_services(self.list))
    if not used then
        return nil, tostring(is_complete)
    end
    -- A service that does not run shows less of what it uses, which ends no finding.
    local store = self.list:get_start_record().observations
    local barring = is_complete and {} or data_findings.list_subjects(store, NAME, node)
    for _, lack in ipairs(lacks) do
        if tables.contains(barring, lack.path) and not tables.contains(used, lack) then
            table.insert(used, lack)
        end
    end
    local optional, optional_used = bar_optional(self, node, model, found, lacks)
    if used[1] then
        return report_lack("used_link", used, node, model)
    elseif optional and optional_used then
        local grade, text, advice = report_lack("other_link", optional_used, node, model)
        return grade, ("%s, so the optional %s does not start there"):format(text, optional.name), advice
    elseif lacks[1] then
        return report_lack("other_link", lacks, node, model)
    end
    return nil, nil
end

--- Returns the result of the check. A finding can be cured while `model` is dead. Waits.
---@param self EntranceCheck
---@param node Node
---@param model Node
---@return boolean|string|nil, string, Advice?, string[]?
local function compare(self, node, model)
    local found, why = model.silent and has_finding(self, node) and self.known[model] or nil, nil
    if not found then
        found, why = fetch_entrances(self, model)
    end
    local answers = found and {}
    if found and found.words[1] then
        answers, why = fetch_words(node, COMPARE, service_processes.list_moving(self.list), found, 0)
    end
    if not (found and answers) then
        return nil, why or ""
    end
    local lacks = {}
    for i, answer in ipairs(answers) do
        if answer ~= "same" and answer ~= "unread" then
            table.insert(lacks, { path = found.words[2 * i - 1], number = i, answer = answer })
        end
    end
    local is_partial = found.is_partial or tables.contains(answers, "unread")
    local result, text, advice, paths = judge_lacks(self, node, model, found, lacks)
    if is_partial and result ~= "local" and (not text or has_finding(self, node)) then
        return "skipped", "Baton's login may not read all directories"
    elseif text then
        return result, text, advice, paths
    end
    return true, "as on " .. model.name
end

--- Returns the check. A node that was forced to take over keeps its finding until it equals the other nodes.
---@param list ResourceList
---@param find_active fun(): Node
---@return Check
function entrances.make_check(list, find_active)
    local self = { list = list, known = {} }
    local function run(node)
        if node ~= find_active() then
            return compare(self, node, find_active())
        end
        for _, other in ipairs(has_finding(self, node) and group.nodes or {}) do
            if other ~= node then
                local result, detail, advice, paths = compare(self, node, other)
                if result ~= true then
                    return result, detail, advice, paths
                end
            end
        end
        return true, "the other servers are compared with this one"
    end
    return check { name = NAME, title = "links to the shared data are as on the active node", timeout = 300, run = run }
end

return entrances
