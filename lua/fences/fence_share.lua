--- <fence kind="share"/>: the file server cuts the node off the share. See baton-fencing(7).
--
-- The service keeps running there, so the node must first have lost its clients.

local fence        = require "fence"
local fence_levels = require "fence_levels"
local file_server  = require "file_server"
local neighbours   = require "neighbours"
local remote       = require "remote"
local resource     = require "resource"

local fence_share = {}

local TIMEOUT        = 30 -- seconds for a request to the file server
local NLB_TIMEOUT    = 30
local SILENT_TIMEOUT = 3
local NO             = { [3] = true }

local IS_UNMOUNTED = script_file "file_server/is_unmounted.sh"

-- The clients -------------------------------------------------------------------------------------------------

-- Windows nodes can't ask their neighbours, so the controller tries a ping and the resources' ports.
local function is_unreachable(list)
    local hosts, results, jobs = {}, {}, {}
    local function add(request, fields)
        local i = #jobs + 1
        fields.timeout = SILENT_TIMEOUT
        hosts[i], jobs[i] = fields.host, function() results[i] = request(fields) end
    end
    for _, place in ipairs(group.addresses) do
        add(ping, { host = place.ip })
        for _, r in ipairs(list) do
            if r.port then
                add(tcp, { host = place.ip, port = r.port })
            end
        end
    end
    if not jobs[1] then
        return true
    end
    parallel(table.unpack(jobs))
    local was_asked = false
    for i, result in ipairs(results) do
        if result.ok then
            return false, hosts[i] .. " still answers"
        end
        was_asked = was_asked or not result.unknown
    end
    return was_asked, not was_asked and "can't ask: " .. results[1].detail or nil
end

local function stop_nlb_node(level, node)
    return level.run(node) and retry { run = function() return level.status(node) end }
end

-- Returns the function that makes sure that a node has no clients, and its timeout.
local function make_client_check(list)
    local nlb_level, has_address
    for _, r in ipairs(list) do
        nlb_level = r.kind == "nlb" and fence.nlb { interface = r.interface, deadline = NLB_TIMEOUT } or nlb_level
        has_address = has_address or r.kind == "address"
    end
    if remote.is_windows(group.nodes[1]) then
        -- Nobody can stop the NLB node of a dead server, but it has no clients either.
        return function(node)
            if nlb_level and deadline(NLB_TIMEOUT, stop_nlb_node, nlb_level, node) then
                return true
            end
            return is_unreachable(list)
        end, NLB_TIMEOUT + SILENT_TIMEOUT + 1
    elseif has_address then
        return function(node) return neighbours.await_silence(list, node) end, neighbours.timeout(list)
    end
    return function() return true end, 0
end

-- The way back ------------------------------------------------------------------------------------------------

local function note_boot(list, node)
    list:start_record():set_share_boot(node, list.seen[node].boot)
end

-- Linux keeps what a service wrote to the share, also after a stop, and would send it over the files of the next
-- node. SMB on Windows writes through.
local function has_rebooted(list, node)
    local boot, last = list.seen[node].boot, list:start_record().share_boots[node.name]
    return remote.is_windows(node) or boot ~= nil and last ~= nil and boot ~= last
end

-- It asks the file server, so a rule that an administrator has removed is noticed.
local function make_probe(list, server)
    return probe.custom { every = 6 * list.settings.every, timeout = server.timeout + 1, fall = 1, rise = 1,
        run = function(node)
            local result = file_server.run(server, node, "ask")
            if result.ok or not list:start_record().share_boots[node.name] then
                note_boot(list, node)
            end
            return remote.answer(result, NO, { yes = "the file server lets it in", no = "it is cut off the share"
                .. (has_rebooted(list, node) and "" or " until it has rebooted: reset it") })
        end }
end

local function give_back(list, server, node)
    for _, r in ipairs(list) do
        local runs, detail = resource.runs(r, node)
        if r.exclusive and runs ~= false then
            return false, detail
        end
    end
    if not remote.is_windows(node) then
        local result = node:exec { command = remote.shell(IS_UNMOUNTED, group.share), timeout = 10 }
        if not result.ok then
            return false, result.code == 3 and "the share is still mounted: reset the node" or remote.complaint(result)
        end
    end
    local result = file_server.run(server, node, "give")
    return result.ok, not result.ok and remote.complaint(result) or nil
end

local function make_remediation(list, server)
    return { on = "any", attempts = 2, within = 60, requirement = true,
        when = function(node)
            return node.share_access.failed and node.running == false and has_rebooted(list, node),
                "it is stopped, and cut off the share"
        end,
        run = action { name = "give the share back", deadline = 2 * server.timeout,
            run = function(node) return give_back(list, server, node) end } }
end

-- The element -------------------------------------------------------------------------------------------------

local function read_addresses(element, node)
    local settings, own = fence_levels.read_settings(element, node)
    local addresses = {}
    for name in pairs(settings) do
        if name ~= "addresses" or not own[name] then
            fence_levels.fail(element, 'its only <set> is <set node="NAME" name="addresses" value="…"/>')
        end
    end
    for ip in (own.addresses or node.address):gmatch "[^%s,]+" do
        if not (ip:find "^%d+%.%d+%.%d+%.%d+$" or ip:find "^%x*:[%x:.]+$") then
            fence_levels.fail(element, 'the file server can block only IP addresses, not %s: list those of %s in '
                .. '<set node="%s" name="addresses" value="…"/>', ip, node.name, node.name)
        end
        addresses[#addresses + 1] = ip:lower()
    end
    if not addresses[1] then
        fence_levels.fail(element, "the addresses of %s are empty", node.name)
    end
    return table.concat(addresses, " ")
end

local function read_server(element, list)
    local server = fence_levels.read_attributes(element,
        { server = "string!", system = "string", ssh_config = "string", timeout = "number" })
    if server.system and server.system ~= "linux" and server.system ~= "windows" then
        fence_levels.fail(element, 'system must be "linux" or "windows"')
    elseif not group.share and not remote.is_windows(group.nodes[1]) then
        fence_levels.fail(element, 'the group has no share: add <share path="…"/>')
    elseif list.has_share_fence then
        fence_levels.fail(element, "the group has this fence twice: keep one")
    end
    for _, r in ipairs(list) do
        if r.disk then
            fence_levels.fail(element, "it would not end the writes to %s: use a power fence", r.name)
        end
    end
    server.timeout, server.addresses = math.max(server.timeout or TIMEOUT, 1), {}
    for _, node in ipairs(group.nodes) do
        server.addresses[node] = read_addresses(element, node)
    end
    return server
end

---@param element FenceElement
---@param list ResourceList
---@return Fence
function fence_share.from_xml(element, list)
    local server = read_server(element, list)
    local has_no_clients, client_timeout = make_client_check(list)
    list.has_share_fence = true
    for _, r in ipairs(list) do -- The stop of a service without its share may hang, and the address must not wait.
        r.stops_first = r.stops_first or r.address
    end
    local function run(node)
        if node.is_controller then
            return false, "the cut would lock the controller out of the file server"
        end
        local is_alone, why = has_no_clients(node)
        if not is_alone then
            return false, "it may still have clients: " .. why
        end
        note_boot(list, node)
        local result = file_server.run(server, node, "cut")
        return result.ok, result.ok and "it is cut off the share" or remote.complaint(result)
    end
    return { action { name = "cut off the share", deadline = client_timeout + server.timeout + 1, run = run },
        probes = { share_access = make_probe(list, server) }, remediation = { make_remediation(list, server) },
        checks = { file_server.check(server),
            not remote.is_windows(group.nodes[1]) and group.floating and neighbours.check(list) or nil } }
end

return fence_share
