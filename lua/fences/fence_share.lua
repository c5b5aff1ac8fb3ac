--- <fence kind="share"/>: makes the file server block a node's access to the share. See baton-fencing(7).
---
--- The service keeps running on that node, so the node must have lost its clients first.

local fence_levels = require "fence_levels"
local file_server  = require "file_server"
local neighbours   = require "neighbours"
local remote       = require "remote"
local resource     = require "resource"
local tables       = require "tables"

local fence_share = {}

local TIMEOUT        = 30 -- seconds for a request to the file server
local SILENT_TIMEOUT = 3
local NO             = { [3] = true }

local IS_UNMOUNTED = script_file "linux/mounts.sh" .. "\n" .. script_file "file_server/is_unmounted.sh"

-- Checking that the node has no clients -----------------------------------------------------------------------

-- Returns true if no floating address answers the controller's ping or TCP connections. Windows nodes can't probe by
-- ARP.
local function are_addresses_unreachable(list)
    local hosts, results, jobs = {}, {}, {}
    local function queue_request(request, fields)
        local i = #jobs + 1
        fields.timeout = SILENT_TIMEOUT
        hosts[i] = fields.host
        jobs[i] = function()
            results[i] = request(fields)
        end
    end
    for _, place in ipairs(group.addresses) do
        queue_request(ping, { host = place.ip })
        for _, r in ipairs(list) do
            if r.port then
                queue_request(tcp, { host = place.ip, port = r.port })
            end
        end
    end
    if not jobs[1] then
        return true
    end
    parallel(table.unpack(jobs))
    local was_probed = false
    for i, result in ipairs(results) do
        if result.ok then
            return false, hosts[i] .. " still answers"
        end
        was_probed = was_probed or not result.unknown
    end
    if not was_probed then
        return false, "can't probe the floating address: " .. results[1].detail
    end
    return true
end

-- Returns a function that ensures that no client can still reach a node, and that function's timeout.
local function make_client_check(list)
    if remote.is_windows(group.nodes[1]) then
        return function() return are_addresses_unreachable(list) end, SILENT_TIMEOUT + 1
    elseif tables.find(list, function(r) return r.kind == "address" end) then
        return function(node) return neighbours.confirm_silence(list, node) end, neighbours.get_timeout(list)
    end
    return function() return true end, 0
end

-- Restoring access --------------------------------------------------------------------------------------------

local function save_boot_id(list, node)
    local boot = list:get_boot(node)
    if boot then
        list:get_start_record().share_boots:set(node.name, boot)
    end
end

-- Returns true if the node has rebooted since it last had share access, or runs Windows. Linux keeps cached writes even
-- after a stop, and would flush them over the new active node's files. SMB on Windows writes through.
local function has_rebooted(list, node)
    local boot = list:get_boot(node)
    local last = list:get_start_record().share_boots:get(node.name)
    local has_new_boot = boot ~= nil and last ~= nil and boot ~= last
    return has_new_boot or remote.is_windows(node)
end

-- The share access probe queries the file server, so it notices if an administrator has removed the firewall rule.
local function make_access_probe(list, server)
    return probe.custom { every = 6 * list.settings.every, timeout = server.timeout + 1, fall = 1, rise = 1,
        run = function(node)
            local result = file_server.run_script(server, node, "ask")
            if result.ok or not list:get_start_record().share_boots:get(node.name) then
                save_boot_id(list, node)
            end
            local words = { yes = "the node has access", no = "the node is cut off the share" }
            if not has_rebooted(list, node) then
                words.no = words.no .. " until it has rebooted: reset it"
            end
            return remote.to_yes_no(result, NO, words)
        end }
end

local function restore_access(list, server, node)
    for _, r in ipairs(list) do
        local runs, detail = resource.is_running(r, node)
        if r.exclusive and runs ~= false then
            return false, detail
        end
    end
    if not remote.is_windows(node) then
        local result = node:exec { command = remote.shell(IS_UNMOUNTED, group.share), timeout = 10 }
        if result.code == 3 then
            return false, "the share is still mounted: reset the node"
        elseif not result.ok then
            return false, remote.format_error(result)
        end
    end
    local result = file_server.run_script(server, node, "give")
    if not result.ok then
        return false, remote.format_error(result)
    end
    return true
end

local function make_unfence_remediation(list, server)
    return { on = "any", attempts = 2, within = 60, requirement = true,
        when = function(node)
            return node.share_access.failed and node.running == false and has_rebooted(list, node),
                "the node is stopped, and cut off the share"
        end,
        run = action { name = "restore share access", deadline = 2 * server.timeout,
            run = function(node) return restore_access(list, server, node) end } }
end

-- Reading the <fence> element ---------------------------------------------------------------------------------

local function read_node_addresses(element, node)
    local settings, own = fence_levels.read_node_settings(element, node)
    local addresses = {}
    for name in pairs(settings) do
        if name ~= "addresses" or not own[name] then
            fence_levels.raise_xml_error(element, 'this fence takes only <set node="NAME" name="addresses" value="…"/>')
        end
    end
    for ip in (own.addresses or node.address):gmatch "[^%s,]+" do
        if not (ip:find "^%d+%.%d+%.%d+%.%d+$" or ip:find "^%x*:[%x:.]+$") then
            fence_levels.raise_xml_error(element,
                'the file server can block only IP addresses, not %s: list those of %s in '
                .. '<set node="%s" name="addresses" value="…"/>', ip, node.name, node.name)
        end
        addresses[#addresses + 1] = ip:lower()
    end
    if not addresses[1] then
        fence_levels.raise_xml_error(element, "the list of addresses for %s is empty", node.name)
    end
    return table.concat(addresses, " ")
end

local function read_settings(element, list)
    local server = fence_levels.read_attributes(element,
        { server = "string!", system = "string", ssh_config = "string", timeout = "duration" })
    if server.system and server.system ~= "linux" and server.system ~= "windows" then
        fence_levels.raise_xml_error(element, 'system must be "linux" or "windows"')
    elseif not group.share and not remote.is_windows(group.nodes[1]) then
        fence_levels.raise_xml_error(element, 'the group has no share: add <share path="…"/>')
    elseif list.has_share_fence then
        fence_levels.raise_xml_error(element, "the group has this fence twice: keep one")
    end
    for _, r in ipairs(list) do
        if r.disk then
            fence_levels.raise_xml_error(element,
                "this fence would not end the writes to %s: use a power fence", r.name)
        end
    end
    server.timeout = math.max(server.timeout or TIMEOUT, 1)
    server.addresses = {}
    for _, node in ipairs(group.nodes) do
        server.addresses[node] = read_node_addresses(element, node)
    end
    return server
end

function fence_share.from_xml(element, list)
    local server = read_settings(element, list)
    local has_no_clients, client_timeout = make_client_check(list)
    list.has_share_fence = true
    for _, r in ipairs(list) do -- Stop addresses first: the stop of a service that has lost its share may hang.
        r.stops_first = r.stops_first or r.address
    end
    local function block_access(node)
        if node.is_controller then
            return false, "this fence would lock the controller out of the file server"
        end
        local is_alone, why = has_no_clients(node)
        if not is_alone then
            return false, "the node may still have clients: " .. why
        end
        save_boot_id(list, node)
        local result = file_server.run_script(server, node, "cut")
        if not result.ok then
            return false, remote.format_error(result)
        end
        return true, "the node is cut off the share"
    end
    local checks = { file_server.make_check(server) }
    if group.floating and not remote.is_windows(group.nodes[1]) then
        table.insert(checks, neighbours.make_check(list))
    end
    return {
        action { name = "cut off the share", deadline = client_timeout + server.timeout + 1, run = block_access },
        probes = { share_access = make_access_probe(list, server) },
        remediation = { make_unfence_remediation(list, server) },
        checks = checks,
        leaves_running = true,
    }
end

return fence_share
