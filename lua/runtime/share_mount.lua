--- The repair that mounts a share which is not mounted, or stale. It mounts nothing over a service that may use the
--- bare mount point: that service would go on writing there, and the next move would lose those writes.

local remote          = require "remote"
local resource_steps  = require "resource_steps"
local service_repairs = require "service_repairs"
local shared_text     = require "shared_text"
local standing        = require "standing"
local tables          = require "tables"

local share_mount = {}

local MOUNTS  = script_file "linux/mounts.sh" .. "\n"
local INSPECT = shared_text.new(remote.LIMIT .. MOUNTS .. script_file "linux/cut_paths.sh" .. "\n"
    .. script_file "resource/before_mount.sh")
local MOUNT   = shared_text.new(MOUNTS .. script_file "resource/mount.sh")
local HIDDEN  = script_file "resource/hidden_files.sh"

local HIDDEN_CHECK = "hidden-files"
local STOP_TIMEOUT = 10 -- seconds; such a service has nothing to save

-- Returns the lines of before_mount.sh as lists by their first word; or nil and an error. Waits.
local function inspect(list, node, path, state)
    local command = remote.shell(INSPECT, path, state, table.unpack(tables.list_field(list, "unit")))
    local result = node:exec { command = command, query = "share.inspect", timeout = 15 }
    if not result.ok then
        return remote.to_outcome(result, "inspect " .. path)
    end
    local found = { mounted = {}, obstacle = {}, booted = {}, file = {}, ["had-share"] = {} }
    for kind, value in result.out:gmatch "([%l-]+) ?([^\n]*)" do
        table.insert(found[kind] or {}, value)
    end
    return found
end

-- Returns the indexes of the running resources other than addresses, in the order in which they stop.
local function list_running(list, node)
    local running = {}
    for i = #list, 1, -1 do
        if not list[i].address and list:get_state(node, i) ~= "stopped" then
            table.insert(running, i)
        end
    end
    return running
end

-- The open files of a service don't survive a stale mount. Without a mount, it may run on only if it has had the share.
local function must_stop(list, running, state, found)
    if state == "stale" then
        return not found.obstacle[1]
    end
    local function lacked_share(i) return not tables.contains(found["had-share"], list[i].unit) end
    return found.file[1] or tables.find(running, lacked_share)
end

local function stop_resources(list, node, running)
    for _, i in ipairs(running) do
        local done, why = deadline(STOP_TIMEOUT, resource_steps.stop, list, i, node, STOP_TIMEOUT)
        if not done then
            done, why = resource_steps.kill(list, i, node, STOP_TIMEOUT)
        end
        if not done then
            return done, ("stop %s: %s"):format(list[i].name, why)
        end
        log("warning", ("%s is stopped, because it does not have its share"):format(list[i].name))
    end
    return true
end

local function report_hidden_files(node, files)
    local text = ("files that were written without the share now lie below the mount point on %s"):format(node.name)
    log("alert", ("%s: %s"):format(text, table.concat(files, ", ")))
    return ("%s: %s"):format(text, table.concat(files, ", "))
end

local function repair(list, node, p, path, state)
    local found, why = inspect(list, node, path, state)
    if not found then
        return found, why
    elseif found.mounted[1] then
        return false, path .. " is mounted again, so nothing was changed"
    end
    local running = list_running(list, node)
    local done = true
    if must_stop(list, running, state, found) then
        done, why = stop_resources(list, node, running)
    end
    if not done then
        return done, why
    elseif found.obstacle[1] then
        return false, ("%s can't be mounted: %s"):format(path, found.obstacle[1])
    end
    local function mount()
        local request = { command = remote.shell(MOUNT, path, state), effect = "share.mount",
            summary = "mount " .. path, timeout = 20 }
        return remote.to_outcome(node:exec(request), request.summary)
    end
    if found.file[1] then
        local earlier = standing.get("subjects", HIDDEN_CHECK, node)
        standing.set("subjects", HIDDEN_CHECK, node, earlier or { path = path, since = tonumber(found.booted[1]) or 0 })
        done, why = service_repairs.run_while_stopped(list, node, mount)
        why = done and report_hidden_files(node, found.file) or why
    else
        done, why = mount()
    end
    if not done then
        return done, why
    end
    local passed, failure = list.host.run_probe(p, node)
    if passed == false then
        return false, "the new mount does not work: " .. failure
    end
    return true, why
end

--- Returns the remediation for the share probe with this name. It runs on any node.
---@param list ResourceList
---@param name string
---@return table
function share_mount.make_repair(list, name)
    local p = list.probes[name]
    local function is_due(node)
        local observed = node[name]
        local is_missing = observed.failed and (observed.reply == "unmounted" or observed.reply == "stale")
        return is_missing and node.silent == false, observed.detail
    end
    local function run(node)
        return repair(list, node, p, p.path or group.share, node[name].reply == "stale" and "stale" or "unmounted")
    end
    return {
        on = "any", attempts = 1, within = 30, requirement = true, when = is_due,
        run = action { name = "mount " .. name, effect = "share.mount", deadline = 30, run = run },
    }
end

---@param node Node
local function check_hidden_files(node)
    local hidden = standing.get("subjects", HIDDEN_CHECK, node)
    if not hidden then
        return true, "none is known"
    end
    local result = node:exec { command = remote.shell(HIDDEN, hidden.path, hidden.since), timeout = 20,
        query = "share.hidden" }
    if result.ok and result.out == "none\n" then
        standing.set("subjects", HIDDEN_CHECK, node, nil)
        return true, "the files are gone"
    end
    local parent, name = (result.out:match "^found (/.*)\n" or hidden.path):match "^(.*/)([^/]+)/*$"
    return false, ("files that were written without the share lie below the mount point %s"):format(hidden.path),
        { "on %s: unshare --mount sh, and in that shell: mount --bind %s /run. Save what you need from /run/%s, and "
            .. "delete the files there", node.name, parent, name }
end

--- Returns the check that fails from a mount that has hidden files until those are seen to be gone.
---@return Check
function share_mount.make_check()
    return check { name = HIDDEN_CHECK, title = "no data lies below the share's mount point", run = check_hidden_files }
end

return share_mount
