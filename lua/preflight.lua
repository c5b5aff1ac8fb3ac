--- The checks that every policy gets, for `baton preflight` and for the standby's readiness.
--
-- A policy that has a check of one of these names itself keeps its own. What the nodes can't say Baton
-- adds: what becomes of a server that is out of reach, what was explored, when the last drill was.

local cross_platform   = require "cross_platform"
local limits = require "limits"
local remote = require "remote"
local resource = require "resource"
local windows_login = require "windows_login"

local preflight = {}

local NO = { [3] = true }

local function list_of(nodes)
    local names = {}
    for i, node in ipairs(nodes) do
        names[i] = node.name
    end
    return table.concat(names, ", ")
end

-- ---- The servers ------------------------------------------------------------------------------

local servers = {
    name = "servers", title = "there are two servers or more", on = "group",
    advice = 'add a second <node name="…" address="…" priority="2"> to the group',
    run = function()
        local count = #group.nodes
        return count >= 2, count == 1 and "one server: " .. list_of(group.nodes)
            or ("%d servers: %s"):format(count, list_of(group.nodes))
    end,
}

local function reach_advice(node)
    if node.transport == "ssh" then
        return ("here, as the user that batond runs as: ssh %s true (with the user, port and key of <ssh>) must end "
            .. "with 0 and ask nothing"):format(node.address)
    end
    return "see what batond says in its log"
end

-- All that the group's commands depend on. As the input of a command, it makes a restricted key refuse that command
-- if the key's list is out of date (baton-security(7)).
local function fingerprint(tools)
    local parts = { tools.digest or 0, group.share }
    for name, value in pairs(param) do
        parts[#parts + 1] = ("%s=%s"):format(name, value)
    end
    for _, one in ipairs(group.addresses) do
        parts[#parts + 1] = ("%s@%s"):format(one.cidr, one.interface)
    end
    return table.concat(parts, "\n")
end

-- By a login of its own: an open connection outlives a key that was taken away, or has ended.
local function reached(tools)
    return {
        name = "reached", title = "Baton can run commands on the server", timeout = 60,
        run = function(node)
            if cross_platform.is_windows(node) then
                return windows_login.enter(node)
            end
            local result = node:exec { command = remote.shell "exit 0", input = fingerprint(tools), timeout = 20,
                fresh = true }
            if result.ok then
                return true, ("in %d ms"):format(math.floor(result.latency * 1000 + 0.5))
            end
            return false, remote.complaint(result), reach_advice(node)
        end,
    }
end

local ways = { name = "ways", title = "Baton can get in, and how", run = windows_login.ways }

local function clock_advice(node)
    if cross_platform.is_windows(node) then
        return ("on %s: w32tm /resync /force; w32tm /query /status shows its time source"):format(node.name)
    end
    return ("on %s: timedatectl set-ntp true; chronyc makestep, or systemctl restart systemd-timesyncd")
        :format(node.name)
end

-- The policy's own bound, where it has a probe for that.
local function clock(spec, tools)
    local max_skew = 2
    for _, made in pairs(spec.probes) do
        if type(made) == "table" and made.kind == "clock" then
            max_skew = made.max_skew or max_skew
        end
    end
    return {
        name = "clock", title = "the clocks are in step",
        run = function(node)
            local so, detail = tools.clock({ max_skew = max_skew, timeout = 20 }, node)
            return so, detail, so == false and clock_advice(node) or nil
        end,
    }
end

-- ---- The share ---------------------------------------------------------------------------------

local function share_advice(node)
    if cross_platform.is_windows(node) then
        return ("on %s: Test-Path '%s'; give the user= of <share> Modify on share and folder")
            :format(node.name, group.share)
    end
    local mount = ("on %s: findmnt %s; if it is not there: mount %s"):format(node.name, group.share, group.share)
    if group.peers then
        return ("%s. batond writes there itself: let the user baton write to that folder, and add"
            .. " ReadWritePaths=%s with `systemctl edit batond`"):format(mount, group.share)
    end
    return mount
end

-- The policy's own probe of the group's share.
local function share_probe(spec)
    for _, made in pairs(spec.probes) do
        if type(made) == "table" and made.kind == "share" and made.path == nil then
            return made
        end
    end
end

-- May a session reach it? Windows passes no login on to a third machine unless that is allowed; a policy
-- that is told so has no probe of it.
local function can_be_reached(spec)
    for _, node in ipairs(group.nodes) do
        if cross_platform.is_windows(node) then
            return share_probe(spec) ~= nil
        end
    end
    return true
end

local function share(spec, tools)
    local made = share_probe(spec)
    local asked = probe.share { timeout = 20, mounted = made and made.mounted }
    return {
        name = "share", title = "the share is there and can be written",
        run = function(node)
            local so, detail = tools.ask(asked, node)
            return so, so and group.share or detail, so == false and share_advice(node) or nil
        end,
    }
end

-- All of them see the share and a number. For whoever has a key that is allowed only these commands, with
-- other numbers (baton-security(7)), the rest of the name is not to choose. Nothing that is there is
-- written to (-C): it may be a link, as others write to the share, too.
local PUT = 'set -C; printf %s "$2" >"$1/.baton-token-$2"'
local GET = '[ "$(cat -- "$1/.baton-token-$2" 2>/dev/null)" = "$2" ] || exit 3'
local DROP = 'rm -f -- "$1/.baton-token-$2"'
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

-- Does it see what the first one wrote? Once more after a moment: a client of NFS may know the
-- folder of a second ago.
local function sees(node, token)
    local so, detail
    for attempt = 1, 2 do
        local result = cross_platform.run(node, 20, GET, WIN_GET, group.share, token)
        so, detail = remote.answer(result, NO, { yes = "", no = "" })
        if so ~= false or attempt == 2 then
            return so, detail
        end
        sleep(1)
    end
end

local function compare(first, token)
    local others, unsure = {}, {}
    for i = 2, #group.nodes do
        local node = group.nodes[i]
        local so, detail = sees(node, token)
        if so == false then
            others[#others + 1] = node.name
        elseif so == nil then
            unsure[#unsure + 1] = ("%s: %s"):format(node.name, detail)
        end
    end
    if #others > 0 then
        return false, ("what %s wrote is not there on %s"):format(first.name, table.concat(others, ", "))
    elseif #unsure > 0 then
        return nil, table.concat(unsure, "; ")
    end
    return true, ("what %s wrote was read on all"):format(first.name)
end

-- The one thing that a preflight writes: a file with a number that nobody else has, removed again.
local same_share = {
    name = "share-same", title = "all servers have the same share", on = "group", timeout = 120,
    run = function()
        local first = group.nodes[1]
        local token = tostring((1 << 53) + random(1 << 53))
        local advice = ("compare what is mounted as %s on %s"):format(group.share, list_of(group.nodes))
        local written = cross_platform.run(first, 20, PUT, WIN_PUT, group.share, token)
        if not written.ok then
            return nil, ("%s can't write to it: %s"):format(first.name, remote.complaint(written)), advice
        end
        local so, detail = compare(first, token)
        local removed = cross_platform.run(first, 20, DROP, WIN_DROP, group.share, token)
        if not removed.ok then
            detail = ("%s; .baton-token-%s stays: %s"):format(detail, token, remote.complaint(removed))
        end
        return so, detail, so ~= true and advice or nil
    end,
}

-- ---- The addresses -----------------------------------------------------------------------------

local addresses = {
    name = "addresses", title = "the clients' address is not a server's own address", on = "group",
    run = function()
        -- A group may have none: then its policy takes the clients along by other means, such as DNS.
        local owner, floating = {}, nil
        for _, one in ipairs(group.addresses) do
            owner[one.ip], floating = "the floating address", floating and floating .. ", " .. one.ip or one.ip
        end
        for _, node in ipairs(group.nodes) do
            if owner[node.address] then
                return false, ("%s is the address of %s and of %s")
                    :format(node.address, node.name, owner[node.address]),
                    "give each server and the group an address of its own: address= of <node>, ip= of <address>"
            end
            owner[node.address] = node.name
        end
        return true, floating and ("%s, and %d server addresses"):format(floating, #group.nodes)
            or "no floating address is configured"
    end,
}

-- $1: the tool that is used without perl.
local ANNOUNCER = 'command -v perl || command -v "$1" || exit 3'

-- Without an announcement the neighbours send to the old server for up to a minute, and the move may fail.
-- A node that is not reached by ssh has a batond, which announces by itself.
local announced = {
    name = "announced", title = "a move of the clients' address can be announced",
    run = function(node)
        if node.transport ~= "ssh" then
            return true, "by batond"
        end
        local checked = {}
        for _, one in ipairs(group.addresses) do
            local tool = one.ip:find(":", 1, true) and "ndptool" or "arping"
            if not checked[tool] then
                local so, detail = remote.answer(node:exec { command = remote.shell(ANNOUNCER, tool), timeout = 20 },
                    NO, { yes = "", no = ("neither perl nor %s is installed"):format(tool) })
                if not so then
                    return so, detail, so == false and ("on %s: install perl"):format(node.name) or nil
                end
                checked[tool] = true
            end
        end
        return true, "a program for it is installed"
    end,
}

local function ipv4_number(ip)
    local a, b, c, d = ip:match "^(%d+)%.(%d+)%.(%d+)%.(%d+)$"
    return a and tonumber(a) << 24 | tonumber(b) << 16 | tonumber(c) << 8 | tonumber(d)
end

local function parse_listing(text)
    local listing = {}
    for name, ip, digits, rest in text:gmatch "%d+: (%S+)%s+inet ([%d.]+)/(%d+)([^\n]*)" do
        listing[#listing + 1] = { interface = name, ip = ip, number = ipv4_number(ip), length = tonumber(digits),
            is_secondary = rest:find(" secondary ", 1, true) }
    end
    return listing
end

-- Returns the problem and the advice if the address `floating` would be the source in the network of another
-- address on its interface. Linux takes the source from the narrowest network, and there from the first address.
local function find_source_problem(node, floating, listing)
    local length, number = tonumber(floating.cidr:match "/(%d+)" or 32), ipv4_number(floating.ip)
    local is_first = false
    for _, other in ipairs(listing) do
        local ip, own_length, differing_bits = other.ip, other.length, other.number ~ number
        local overlaps = other.interface == floating.interface and length < 32 and own_length < 32
            and differing_bits >> 32 - math.min(length, own_length) == 0
        if ip == floating.ip then
            is_first = overlaps and not other.is_secondary
        elseif overlaps and length ~= own_length then
            return ("%s overlaps the network of %s/%d"):format(floating.cidr, ip, own_length),
                ('write ip="%s/%d" in <address>')
                    :format(floating.ip, differing_bits >> 32 - own_length == 0 and own_length or 32)
        elseif overlaps and is_first and ip == node.address then
            return ("%s was added before %s"):format(floating.ip, ip), "move the group away and back: baton failover"
        end
    end
end

-- Connections from a floating address break when it moves, and peers that check the source refuse them. Baton
-- deprecates an IPv6 address. IPv4 has no such flag: there the prefix length and the order decide.
local source = {
    name = "source-address", title = "outgoing connections use the server's own address",
    run = function(node)
        local result = node:exec { command = remote.shell "ip -o -4 address show", timeout = 20 }
        if not result.ok then
            return remote.unanswered(result)
        end
        local listing = parse_listing(result.out)
        for _, one in ipairs(group.addresses) do
            if ipv4_number(one.ip) then
                local problem, advice = find_source_problem(node, one, listing)
                if problem then
                    return false, problem .. ", so it becomes the source of outgoing connections", advice
                end
            end
        end
        return true, "no floating address takes its place"
    end,
}

-- $1: an interface, $2: an address for it.
local CAN_TAKE = [[
ip link show dev "$1" >/dev/null 2>&1 || exit 3
case $2 in *:*) [ "$(cat "/proc/sys/net/ipv6/conf/$1/disable_ipv6" 2>/dev/null)" = 0 ] || exit 4 ;; esac]]

-- One address that a server can't take fails its start, with all the others.
local can_take = {
    name = "all-addresses", title = "the server can take each of the clients' addresses",
    run = function(node)
        for _, one in ipairs(group.addresses) do
            local result = node:exec { command = { "sh", "-c", CAN_TAKE, "sh", one.interface, one.ip }, timeout = 20 }
            if result.failed and result.code == 3 then
                return false, ("there is no interface %s for %s"):format(one.interface, one.ip),
                    ("on %s: ip link; correct interface= of <address>"):format(node.name)
            elseif result.failed and result.code == 4 then
                return false, ("IPv6 is off on %s, which is to take %s"):format(one.interface, one.ip),
                    ("on %s: sysctl net/ipv6/conf/%s/disable_ipv6=0"):format(node.name, one.interface)
            elseif not result.ok then
                return remote.unanswered(result)
            end
        end
        return true, ("all %d"):format(#group.addresses)
    end,
}

-- ---- What starts at boot -----------------------------------------------------------------------

local IS_ENABLED = script_file "preflight/is_enabled.sh"

-- After a power cut it would run beside the server that has the baton, until Baton has seen and stopped it.
local function autostart(units)
    return {
        name = "autostart", title = "the service does not start by itself",
        run = function(node)
            local enabled = {}
            for _, unit in ipairs(units) do
                local result = node:exec { command = remote.shell(IS_ENABLED, unit), timeout = 25 }
                if cross_platform.is_no(result) then
                    enabled[#enabled + 1] = unit
                elseif not result.ok then
                    return nil, remote.complaint(result)
                end
            end
            if #enabled == 0 then
                return true, "not enabled"
            end
            return false, ("enabled: %s"):format(table.concat(enabled, ", ")),
                ("on %s: systemctl disable %s"):format(node.name, table.concat(enabled, " "))
        end,
    }
end

-- What the policy starts, by the units that may do so, too.
local function units_of(spec)
    local units = {}
    for _, r in ipairs(spec.resources) do
        units[#units + 1] = r.unit
    end
    return units
end

local UNIT_STATE = script_file "linux/cgroup.sh" .. "\n" .. script_file "systemd/state.sh" .. "\n"
local MAY_KILL   = UNIT_STATE .. script_file "preflight/may_kill.sh"
local ESCAPES    = UNIT_STATE .. script_file "preflight/escapes.sh"

-- No status shows what a unit leaves outside its members and their cgroups.
local function complete_stop(spec)
    local units, required, owner_of_port = {}, {}, {}
    for _, r in pairs(spec.resources.required or {}) do
        required[#required + 1], owner_of_port[r.port or 0] = r.unit, r.name
    end
    for _, r in ipairs(spec.resources) do
        units[#units + 1] = r.kind == "unit" and r or nil
    end
    return #units > 0 and check {
        name = "complete-stop", title = "a stop ends all that the units start",
        run = function(node)
            for _, r in ipairs(units) do
                if owner_of_port[r.port] and not r.shared_port then
                    return false, ("the requirement %s has port %d too, so Baton can't see %s outside its unit")
                        :format(owner_of_port[r.port], r.port, r.name),
                        'use different ports, or accept that with shared-port="true"'
                end

                local result = node:exec { timeout = 20,
                    command = remote.shell(ESCAPES, r.unit, r.port and not r.shared_port and "port" or "",
                        table.concat(units_of(spec), " "), table.concat(required, " ")) }
                if not result.ok then
                    return remote.unanswered(result)
                elseif result.out ~= "" then
                    return false, result.out:match "^([^\n]*)\n?([^\n]*)"
                end
            end
            return true
        end,
    }
end

-- A start or a stop needs only the right for the unit itself, so a missing member would show first at a kill.
local function may_kill(spec)
    local units = {}
    for _, r in ipairs(spec.resources or {}) do
        units[#units + 1] = r.kind == "unit" and r.unit or nil
    end
    return #units > 0 and check {
        name = "guardian", title = "the guardian may stop and kill the units",
        run = function(node)
            local result = node:exec { command = remote.shell(MAY_KILL, table.unpack(units)), timeout = 20 }
            if not result.ok then
                return remote.unanswered(result)
            elseif result.out ~= "" then
                return false, "not in /etc/baton/units:" .. result.out,
                    ("on %s: printf '%%s\\n'%s >>/etc/baton/units"):format(node.name, result.out)
            end
            return true, table.concat(units, ", ")
        end,
    }
end

-- ---- The daemon's probes -----------------------------------------------------------------------

-- Whether all services, and all addresses, run on the node; nil and why if it does not answer.
local function find_running(list, node)
    local statuses, why = resource.status_checker(list)(node)
    local running, has_exclusive = { service = true, address = true }, false
    for i, r in ipairs(statuses and list or {}) do
        local kind = r.address and "address" or "service"
        running[kind] = running[kind] and (statuses[i].state == "running" or not r.exclusive)
        has_exclusive = has_exclusive or kind == "service" and r.exclusive
    end
    running.service = running.service and (running.address or has_exclusive and list:has_writer())
    return statuses and running, why
end

-- Left out are the probes that have a check of their own, and those that act: a fence's renews a lease, and
-- `announced` sends ARP.
local function applies(list, name, p, running)
    if p.kind == "alert" or p.kind == "clock" or p.kind == "share" and not p.path or name == "announced"
        or (list.fence_probes or {})[name] then
        return false
    elseif p.on ~= "active" then
        return p.on ~= "standbys" or not running.service
    end
    local needs_address = p.via == "floating" or p.kind == "address" or name:find "^address%d+$"
    return running.service and (running.address or not needs_address)
end

-- As in the daemon, a probe has its timeout, and has failed only after several results in a row.
local function run_probe(list, p, node)
    local passed, detail
    for try = 1, math.min(p.fall or 2, 3) do
        if try > 1 then
            sleep(math.min(p.every or 1, 1))
        end
        if p.kind == "custom" and p.timeout then
            passed, detail = deadline(p.timeout, list.host.ask, p, node)
        else
            passed, detail = list.host.ask(p, node)
        end
        if passed then
            break
        end
    end
    return { passed, detail }
end

-- The daemon does not count these against a server if they have never passed. Many a network drops ping, for example.
local function is_optional(list, name)
    for _, other in ipairs { "alive", "clients", "gateway", "uplink", table.unpack(list.warn_only) } do
        if name == other then
            return true
        end
    end
    return false
end

local function run_probes(list, node, names)
    local results, lanes, taken = {}, {}, 0
    for i = 1, math.min(#names, 4) do
        lanes[i] = function()
            while names[taken + 1] do
                taken = taken + 1
                local name = names[taken]
                results[name] = run_probe(list, list.probes[name], node)
            end
        end
    end
    parallel(table.unpack(lanes))
    return results
end

local function check_probes(list, node)
    local running, why = find_running(list, node)
    if not running then
        return nil, "can't say: " .. why
    end
    local names, passed, failed, unknown, ignored = {}, {}, {}, {}, {}
    for name, p in pairs(list.probes) do
        names[#names + 1] = applies(list, name, p, running) and name or nil
    end
    for name, result in pairs(names[1] and run_probes(list, node, names) or {}) do
        local into = result[1] and passed or is_optional(list, name) and ignored
            or result[1] == false and failed or unknown
        into[#into + 1] = result[1] and name or ("%s: %s"):format(name, result[2] or "no reason is given")
    end
    if failed[1] or unknown[1] then
        local advice = "if the service has finished starting and works, the probe is wrong: correct its port, path or "
            .. "host in the configuration"
        if failed[1] then
            return false, table.concat(failed, "; "), advice
        end
        return nil, table.concat(unknown, "; "), advice
    end
    return true, (passed[1] and table.concat(passed, ", ") or "none")
        .. (ignored[1] and "; not needed, and not passed: " .. table.concat(ignored, "; ") or "")
        .. (running.service and "" or "; the service does not run here, so its probes were not tried")
end

local function probes(list)
    return { name = "probes", title = "the daemon's probes pass", timeout = 240, preflight_only = true,
        run = function(node) return check_probes(list, node) end }
end

local function are_entered_by_ssh()
    for _, node in ipairs(group.nodes) do
        if node.transport == "ssh" then
            return true
        end
    end
    return false
end

local function are_all_windows()
    for _, node in ipairs(group.nodes) do
        if not cross_platform.is_windows(node) then
            return false
        end
    end
    return true
end

--- The list of them, for a policy.
---@param spec PolicySpec
---@param tools { clock: function, ask: function, digest: integer, list: ResourceList }  of the host
---@return Check[]
function preflight.checks(spec, tools)
    local list = { check(servers), check(reached(tools)), check(clock(spec, tools)), check(addresses) }
    if are_all_windows() then -- Without a way in, all else is unknown.
        list[1], list[2] = list[2], list[1]
        table.insert(list, 1, check(ways))
    end
    if group.floating and group.interface and are_entered_by_ssh() then
        list[#list + 1] = check(announced)
    end
    if group.floating and group.interface and not are_all_windows() then
        list[#list + 1] = check(source)
    end
    if #group.addresses > 0 and group.interface and not are_all_windows() then
        list[#list + 1] = check(can_take)
    end
    for _, made in ipairs(limits.checks(spec)) do
        list[#list + 1] = check(made)
    end
    local names = {}
    for _, r in ipairs(spec.resources) do
        for _, made in ipairs(type(r.checks) == "function" and r.checks(r, spec.resources) or r.checks or {}) do
            list[#list + 1] = not names[made.name] and check(made) or nil
            names[made.name] = true
        end
    end
    local units = units_of(spec)
    if #units > 0 then
        list[#list + 1] = check(autostart(units))
    end
    list[#list + 1] = complete_stop(spec) or nil
    list[#list + 1] = group.peers and may_kill(spec) or nil
    if group.share and can_be_reached(spec) then
        list[#list + 1] = check(share(spec, tools))
        if #group.nodes > 1 and not remote.among_peers() then
            list[#list + 1] = check(same_share)
        end
    end
    list[#list + 1] = check(probes(tools.list))
    return list
end

return preflight
