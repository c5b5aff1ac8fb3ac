--- Finds a standby whose share has other data than that of the active node. The engine moves nothing to such a node.
---
--- The active node writes a test file with a random name, which the standby must see. A file that the standby has not
--- seen stays on the share, so the finding can be checked again when the active node is gone.

local remote = require "remote"

local same_data = {}

local TIMEOUT = 10 -- seconds for one command
local MISSING = 3  -- an exit code

-- Scripts to create, find and remove a test file on the share; $1 is the share and $2 a number. The file is a
-- directory, because mkdir and rmdir follow no link that another user of the share may have put there.
local function make_token_script(command, failure_code)
    return ([[%s
token=$2
run() { $as %s "$place/.baton-token-$token"; }
try_on_share "$1" run || exit %d]]):format(script_file "linux/share_users.sh", command, failure_code)
end
local PUT = make_token_script("mkdir --", 1)
local GET = make_token_script("test -d", 3)
local DROP = make_token_script("rmdir --", 1)

local WIN_PATH = [[
$share = $args[0]
$token = $args[1]
$path = [IO.Path]::Combine($share, '.baton-token-' + $token)
]]
local WIN_PUT = WIN_PATH .. "[IO.File]::WriteAllText($path, $token)"
local WIN_GET = WIN_PATH .. [[
try { $said = [IO.File]::ReadAllText($path) }
catch [IO.FileNotFoundException], [IO.DirectoryNotFoundException] { exit 3 }
if ($said -cne $token) { exit 3 }]]
local WIN_DROP = WIN_PATH .. "[IO.File]::Delete($path)"

local function run_script(node, verb, linux, windows, token)
    local fields = { timeout = TIMEOUT, query = "share." .. verb }
    if remote.is_windows(node) then
        return require("powershell").run(node, fields, windows, group.share, token)
    end
    fields.command = remote.shell(linux, group.share, token)
    return node:exec(fields)
end

-- Tries twice, because an NFS client may have cached the directory. Waits.
local function can_read_token(node, token)
    for attempt = 1, 2 do
        local result = run_script(node, "marked", GET, WIN_GET, token)
        if result.code ~= MISSING or attempt == 2 then
            return remote.to_yes_no(result, { [MISSING] = true }, {})
        end
        sleep(1)
    end
end

local litter = {} -- the test files whose creation or removal has got no answer

local function remove_token(node, token)
    if token then
        local result = run_script(node, "unmark", DROP, WIN_DROP, token)
        litter[token] = result.unknown or nil
    end
end

-- Removes what a node has left when it fell silent. Waits.
local function remove_litter(node)
    local tokens = litter
    litter = {}
    for token in pairs(tokens) do
        remove_token(node, token)
    end
end

-- Returns the name of the required probe of the group's share, or nil.
local function find_probe(list)
    for _, name in ipairs(list.shares) do
        if (list.probes[name].path or group.share) == group.share then
            return name
        end
    end
end

-- A node without its share sees no data at all, which the share's probe reports. Waits.
local function check_mount(list, node)
    local name = find_probe(list)
    if not name then
        return true
    end
    return list.host.run_probe(list.probes[name], node)
end

-- Returns the name of a new test file, or nil and an error. Waits.
local function write_token(list, node)
    local has_share, why = check_mount(list, node)
    if not has_share then
        return nil, why
    end
    local token = tostring((1 << 53) + random(1 << 53))
    local result = run_script(node, "mark", PUT, WIN_PUT, token)
    if not result.ok then
        litter[token] = result.unknown or nil
        return nil, remote.format_error(result)
    end
    return token
end

local compared = {} -- by node: its mount at the last comparison that had a result

local function get_mount(list, node)
    local name = find_probe(list)
    return name and node[name].detail
end

--- Compares a standby's share with that of `active`, and records the finding. If that can't be done, an earlier finding
--- stands, and no new one is made. Waits.
---@param list ResourceList
---@param node Node
---@param active Node
---@return boolean? is_same  nil: unknown
---@return string? why
function same_data.compare(list, node, active)
    local record, mount = list:get_start_record(), get_mount(list, node)
    local written, why = write_token(list, active)
    local token = written or record.unseen_tokens:get(node.name)
    if not token then
        return nil, ("%s can't write to the share: %s"):format(active.name, why)
    end
    local is_same, failure = can_read_token(node, token)
    if is_same == false and not check_mount(list, node) then
        is_same, failure = nil, "the share's probe does not pass"
    end
    if is_same == nil then
        remove_token(active, written)
        return nil, ("%s: %s"):format(node.name, failure)
    end
    local earlier = record.unseen_tokens:get(node.name)
    local is_guarded = group.last_active or group.active_node -- Otherwise this is a preflight, which keeps nothing.
    local kept = not is_same and is_guarded and token or nil
    record.unseen_tokens:set(node.name, kept)
    compared[node] = mount
    remove_token(written and active or node, earlier ~= kept and earlier)
    remove_token(active, written ~= kept and written)
    if is_same then
        return true
    end
    return false, ("a test file written by %s is not visible on %s"):format(active.name, node.name)
end

--- Returns false if the node has other data, unless a person has forced its start. A mount that is newer than its
--- comparison is compared first. Waits then.
---@param list ResourceList
---@param node Node
---@return boolean
function same_data.allows_start(list, node)
    local name, active = find_probe(list), group.last_active
    local _, _, _, is_forced = list.host.operation_on(node)
    if not (name and active) or node == active or is_forced then
        return true
    end
    local can_tell = active.silent == false and active[name].last == "ok" and node[name].last == "ok"
    if can_tell and compared[node] ~= node[name].detail then
        same_data.compare(list, node, active)
        compared[node] = node[name].detail -- A check that could not run does not delay the next resources too.
    end
    return not list:get_start_record().unseen_tokens:get(node.name)
end

local seen = {} -- by node: its circumstances at the last call

--- Compares the node again after a boot, a new mount, a move or a pause; for the active node, all standbys. Waits then.
---@param list ResourceList
---@param node Node
---@param boot? string  the node's boot ID
function same_data.track(list, node, boot)
    local name, active = find_probe(list), group.last_active or group.active_node
    local record = list:get_start_record()
    if node == active then
        local token = record.unseen_tokens:get(node.name)
        record.unseen_tokens:set(node.name, nil)
        remove_token(node, token)
    end
    if not (name and active) then
        return
    end
    if node == active and node[name].last == "ok" then
        remove_litter(node)
    end
    local circumstances = ("%s %s %s %s"):format(boot, node[name].detail, active.name, group.paused)
    if seen[node] == circumstances then
        return
    end
    seen[node] = circumstances
    for _, standby in ipairs(node == active and group.nodes or { node }) do
        local can_tell = active[name].last == "ok" or record.unseen_tokens:get(standby.name)
        if standby ~= active and standby[name].last == "ok" and can_tell then
            same_data.compare(list, standby, active)
        end
    end
end

return same_data
