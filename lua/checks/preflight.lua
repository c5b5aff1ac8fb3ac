--- The built-in checks of every policy, for `baton preflight` and for the standby's readiness.
---
--- A policy's own check replaces the built-in check of the same name. Baton itself adds the checks that need no node:
--- how an unreachable server is handled, and when the last drill ran.

local assembled      = require "assembled"
local autostart      = require "autostart"
local comparison     = require "comparison"
local cross_platform = require "cross_platform"
local limits         = require "limits"
local remote         = require "remote"
local resource       = require "resource"
local setting_values = require "setting_values"
local tables         = require "tables"
local unit_scripts   = require "unit_scripts"
local windows_login  = tables.find(group.nodes, remote.is_windows) and require "windows_login" or {}

local preflight = {}

local NO = { [3] = true }

local function format_node_names(nodes)
    return table.concat(tables.list_field(nodes, "name"), ", ")
end

-- ---- The servers ------------------------------------------------------------------------------

local servers = {
    name = "servers", title = "there are two servers or more", on = "group",
    advice = 'add a second <node name="…" address="…" priority="2"> to the group',
    run = function()
        local count = #group.nodes
        return count >= 2, count == 1 and "one server: " .. format_node_names(group.nodes)
            or ("%d servers: %s"):format(count, format_node_names(group.nodes))
    end,
}

local function format_login_advice(node)
    if node.transport == "ssh" then
        return ("on the controller, as batond's user: ssh %s true (with the user, port and key of <ssh>) must exit "
            .. "with 0 and not prompt"):format(node.address)
    end
    return "see batond's log"
end

-- This check opens a new ssh connection, because an open one survives the removal or expiry of its key.
local reached = {
    name = "reached", title = "Baton can run commands on the server", timeout = 70,
    run = function(node)
        if remote.is_windows(node) then
            return windows_login.check_login(node)
        end
        local result = remote.query_server(node, { command = remote.shell "exit 0", timeout = 20, fresh = true })
        if result.ok then
            return true, ("a command ran in %d ms"):format(math.floor(result.latency * 1000 + 0.5))
        end
        return false, remote.format_error(result), format_login_advice(node)
    end,
}

local login = { name = "login", title = "the WinRM or ssh port is open", run = windows_login.check_ports }

local ADVICE = script_file "preflight/advice.sh"

-- Returns advice with the command that sets the clock or installs a package on this node's system, or `fallback`.
local function fetch_advice(node, subject, fallback)
    local result = node:exec { command = remote.shell(ADVICE, subject), timeout = 5 }
    return ("on %s: %s"):format(node.name, result.ok and result.out:match "^[%w &-]+" or fallback)
end

local function format_clock_advice(node)
    if remote.is_windows(node) then
        return ("on %s: w32tm /resync /force; w32tm /query /status shows its time source"):format(node.name)
    end
    return fetch_advice(node, "clock", "install a time service, such as chrony")
end

-- Returns true if the daemon runs this probe, and it has passed the last time. A check need not repeat it then.
local function is_passing(node, name)
    return name ~= nil and node[name].ok and node[name].last == "ok" and node[name].value ~= remote.NO_SPACE
end

-- Returns the clock check. The limit is max_skew of the policy's clock probe, if there is one.
local function make_clock_check(spec, tools)
    local max_skew, probe_name = 2, nil
    for name, item in pairs(spec.probes) do
        if type(item) == "table" and item.kind == "clock" then
            max_skew, probe_name = item.max_skew or max_skew, name
        end
    end
    return {
        name = "clock", title = "the clocks are synchronised",
        run = function(node)
            if is_passing(node, probe_name) then
                return true, node[probe_name].detail
            end
            local ok, detail = tools.clock({ max_skew = max_skew, timeout = 20 }, node)
            return ok, detail, ok == false and format_clock_advice(node) or nil
        end,
    }
end

-- ---- The share ---------------------------------------------------------------------------------

local function format_share_advice(node, detail)
    if remote.is_windows(node) then
        return ("on %s: Test-Path '%s'; give the user= of <share> Modify on share and folder")
            :format(node.name, group.share)
    end
    local mount = ("on %s: findmnt %s; if it is not there: mount %s"):format(node.name, group.share, group.share)
    if tostring(detail):find "Permission denied" then
        return ("let Baton's login on %s create files in %s; with root_squash, give the service's user a "
            .. "directory there"):format(node.name, group.share)
    elseif tostring(detail):find "No space" or tostring(detail):find "quota" then
        return "free some space on the share"
    end
    return mount
end

-- Returns the policy's probe of the group's share and its name, or nil.
local function find_share_probe(spec)
    for name, item in pairs(spec.probes) do
        if type(item) == "table" and item.kind == "share" and item.path == nil then
            return item, name
        end
    end
end

-- Returns true if a login session can access the share. Windows does not delegate credentials to a third machine by
-- default; a policy that is configured for that case has no share probe.
local function can_reach_share(spec)
    return not tables.find(group.nodes, remote.is_windows) or find_share_probe(spec) ~= nil
end

local function make_share_check(spec, tools)
    local item, probe_name = find_share_probe(spec)
    local share_test = probe.share { timeout = 20, mounted = item and item.mounted }
    return {
        name = "share", title = "the share is available and writable",
        run = function(node)
            if is_passing(node, probe_name) then
                return true, group.share
            end
            local ok, detail = tools.run_probe(share_test, node)
            return ok, ok and group.share or detail, ok == false and format_share_advice(node, detail) or nil
        end,
    }
end

-- Scripts to create, find and remove a test file on the share; $1 is the share and $2 a number. The file is a
-- directory, because mkdir and rmdir follow no link that another user of the share may have put there.
local function on_share(line, otherwise)
    return ([[%s
token=$2
run() { $as %s "$place/.baton-token-$token"; }
try_on_share "$1" run || exit %d]]):format(script_file "linux/share_users.sh", line, otherwise)
end
local PUT = on_share("mkdir --", 1)
local GET = on_share("test -d", 3)
local DROP = on_share("rmdir --", 1)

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

-- Checks that the node can read the share's test file. Retries once: an NFS client may have cached the directory.
local function can_read_token(node, token)
    local ok, detail
    for attempt = 1, 2 do
        local result = cross_platform.run(node, 20, GET, WIN_GET, group.share, token)
        ok, detail = remote.to_yes_no(result, NO, { yes = "", no = "" })
        if ok ~= false or attempt == 2 then
            return ok, detail
        end
        sleep(1)
    end
end

local function check_token_visible(first, token)
    local others, unsure = {}, {}
    for i = 2, #group.nodes do
        local node = group.nodes[i]
        local ok, detail = can_read_token(node, token)
        if ok == false then
            others[#others + 1] = node.name
        elseif ok == nil then
            unsure[#unsure + 1] = ("%s: %s"):format(node.name, detail)
        end
    end
    if #others > 0 then
        return false, ("a test file written by %s is not visible on %s"):format(first.name, table.concat(others, ", "))
    elseif #unsure > 0 then
        return nil, table.concat(unsure, "; ")
    end
    return true, ("a test file written by %s was read on all servers"):format(first.name)
end

-- Writes a test file with a random name to the share on the first node, reads it on the others, and removes it.
local same_share = {
    name = "share-same", title = "all servers have the same share", on = "group", timeout = 120,
    run = function()
        local first = group.nodes[1]
        local token = tostring((1 << 53) + random(1 << 53))
        local advice = ("compare what is mounted as %s on %s"):format(group.share, format_node_names(group.nodes))
        local written = cross_platform.run(first, 20, PUT, WIN_PUT, group.share, token)
        if not written.ok then
            return nil, ("%s can't write to the share: %s"):format(first.name, remote.format_error(written)), advice
        end
        local ok, detail = check_token_visible(first, token)
        local removed = cross_platform.run(first, 20, DROP, WIN_DROP, group.share, token)
        if not removed.ok then
            detail = ("%s; can't remove .baton-token-%s: %s"):format(detail, token, remote.format_error(removed))
        end
        return ok, detail, ok ~= true and advice or nil
    end,
}

-- Only the file server knows whether it grants delegations, so this check advises and never fails.
local delegations = {
    name = "delegations", title = "NFS delegations (advice only)", on = "group",
    run = function()
        local result = remote.query_server(group.nodes[1],
            { command = remote.shell('findmnt -n -o FSTYPE -T "$1/."', group.share), timeout = 20 })
        return true, result.out:find "nfs4" and "NFS 4: a dead server's delegations can block the standby for 90 s. On "
            .. "a Linux file server, set fs.leases-enable=0; see baton-fencing(7)" or "the share is not on NFS 4"
    end,
}

-- ---- The addresses -----------------------------------------------------------------------------

local addresses = {
    name = "addresses", title = "the clients' address is not a server's own address", on = "group",
    run = function()
        -- A group may have no floating address if its policy redirects clients by other means, such as DNS.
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

-- Finds a program that can send a gratuitous ARP or NDP announcement: perl, or else the tool $1.
local ANNOUNCER = 'command -v perl || command -v "$1" || exit 3'

-- Without a gratuitous ARP, other hosts keep sending to the old server for up to a minute, and the move may fail. A
-- node that is not reached by ssh runs batond, which sends the announcement itself.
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
                local result = remote.query_server(node, { command = remote.shell(ANNOUNCER, tool), timeout = 20 })
                local ok, detail = remote.to_yes_no(result,
                    NO, { yes = "", no = ("neither perl nor %s is installed"):format(tool) })
                if not ok then
                    return ok, detail, ok == false and fetch_advice(node, "perl", "install perl") or nil
                end
                checked[tool] = true
            end
        end
        return true, "a program that can announce the address is installed"
    end,
}

local function parse_ipv4(ip)
    local a, b, c, d = ip:match "^(%d+)%.(%d+)%.(%d+)%.(%d+)$"
    return a and tonumber(a) << 24 | tonumber(b) << 16 | tonumber(c) << 8 | tonumber(d)
end

local function parse_addresses(text)
    local listing = {}
    for name, ip, digits, rest in text:gmatch "%d+: (%S+)%s+inet ([%d.]+)/(%d+)([^\n]*)" do
        listing[#listing + 1] = { interface = name, ip = ip, number = parse_ipv4(ip), length = tonumber(digits),
            is_secondary = rest:find(" secondary ", 1, true) }
    end
    return listing
end

-- Returns the problem and the advice if the address `floating` would be the source in the network of another
-- address on its interface. Linux takes the source from the narrowest network, and there from the first address.
local function find_source_problem(node, floating, listing)
    local length, number = tonumber(floating.cidr:match "/(%d+)" or 32), parse_ipv4(floating.ip)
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

-- Outgoing connections from a floating address break when it moves, and hosts that check the source refuse them. Baton
-- marks an IPv6 address as deprecated. IPv4 has no such flag: the prefix length and the order decide.
local source = {
    name = "source-address", title = "outgoing connections use the server's own address",
    run = function(node)
        local result = remote.query_server(node, { command = remote.shell "ip -o -4 address show", timeout = 20 })
        if not result.ok then
            return remote.to_unknown(result)
        end
        local listing = parse_addresses(result.out)
        for _, one in ipairs(group.addresses) do
            if parse_ipv4(one.ip) then
                local problem, advice = find_source_problem(node, one, listing)
                if problem then
                    return false, problem .. ", so it becomes the source of outgoing connections", advice
                end
            end
        end
        return true, "no floating address is the source of outgoing connections"
    end,
}

-- Exits with 3 if the interface $1 is missing, with 5 if its link is down, and with 4 if the IP version $2 is 6 and
-- IPv6 is disabled on $1.
local CAN_TAKE = [[
link=$(ip link show dev "$1" 2>/dev/null) || exit 3
case $link in *LOWER_UP*) ;; *) exit 5 ;; esac
case $2 in 6) [ "$(cat "/proc/sys/net/ipv6/conf/$1/disable_ipv6" 2>/dev/null)" = 0 ] || exit 4 ;; esac]]

-- The preflight check that a server can add each floating address; otherwise the service can't start there.
local can_take = {
    name = "all-addresses", title = "the server can take each of the clients' addresses",
    run = function(node)
        for _, one in ipairs(group.addresses) do
            local result = remote.query_server(node,
                { command = { "sh", "-c", CAN_TAKE, "sh", one.interface, one.ip:find ":" and 6 or 4 }, timeout = 20 })
            if result.failed and result.code == 3 then
                return false, ("there is no interface %s for %s"):format(one.interface, one.ip),
                    ("on %s: ip link; correct interface= of <address>"):format(node.name)
            elseif result.failed and result.code == 5 then
                return false, ("the link of %s is down"):format(one.interface),
                    ("on %s: ip link set %s up, and check the cable"):format(node.name, one.interface)
            elseif result.failed and result.code == 4 then
                return false, ("IPv6 is off on %s, the interface for %s"):format(one.interface, one.ip),
                    ("on %s: sysctl net/ipv6/conf/%s/disable_ipv6=0"):format(node.name, one.interface)
            elseif not result.ok then
                return remote.to_unknown(result)
            end
        end
        return true, ("all %d addresses"):format(#group.addresses)
    end,
}

-- ---- Systemd units ------------------------------------------------------------------------------

-- Returns the systemd units that could start the policy's resources at boot.
local function list_systemd_units(spec)
    return tables.list_field(spec.resources, "unit")
end

local UNIT_STATE = unit_scripts.READ_SERVICE
local ESCAPES    = UNIT_STATE .. script_file "preflight/escapes.sh"

-- Makes a check of the units repeat its last pass while they are unchanged. Returns the check, or nil if there is none.
local function remember_pass(list, item)
    if not item then
        return nil
    end
    local run, passes = item.run, {}
    function item.run(node)
        if passes[node] and list:are_units_unchanged(node, passes[node].at) then
            return true, passes[node].detail
        end
        local began, ok, detail, advice = now(), run(node)
        passes[node] = ok == true and { at = began, detail = detail }
        return ok, detail, advice
    end
    return item
end

-- Returns a check that the systemd units start no processes outside their cgroups, which a stop would leave running.
local function make_cgroup_check(spec)
    local units, required, owner_of_port = {}, {}, {}
    for _, r in pairs(spec.resources.required or {}) do
        required[#required + 1], owner_of_port[r.port or 0] = r.unit, r.name
    end
    for _, r in ipairs(spec.resources) do
        units[#units + 1] = r.kind == "unit" and r or nil
    end
    return #units > 0 and check {
        name = "complete-stop", title = "a stop ends all processes that the units start",
        run = function(node)
            for _, r in ipairs(units) do
                if owner_of_port[r.port] and not r.shared_port then
                    return false, ("the requirement %s has port %d too, so Baton can't see %s running outside systemd")
                        :format(owner_of_port[r.port], r.port, r.name),
                        'use different ports, or accept that with shared-port="true"'
                end

                local result = node:exec { timeout = 20,
                    command = remote.shell(ESCAPES, r.unit, r.port and not r.shared_port and "port" or "",
                        table.concat(list_systemd_units(spec), " "), table.concat(required, " ")) }
                if not result.ok then
                    return remote.to_unknown(result)
                elseif result.out ~= "" then
                    return false, result.out:match "^([^\n]*)\n?([^\n]*)"
                end
            end
            return true
        end,
    }
end

-- ---- The daemon's probes -----------------------------------------------------------------------

-- Repeats a status check that times out, because the daemon tolerates that too, and the other checks load the node.
local function fetch_status(list, node)
    local fetch = resource.make_status_checker(list)
    local statuses, why, terminated
    for _ = 1, 3 do
        local began = now()
        statuses, why, terminated = fetch(node)
        if statuses or not (terminated or resource.has_status_timed_out(began)) then
            break
        end
    end
    return statuses, why
end

-- Returns whether all services, and whether all addresses, run on the node; nil and an error if it does not answer.
local function query_running(list, node)
    local statuses, why = fetch_status(list, node)
    local running, has_exclusive = { service = true, address = true }, false
    for i, r in ipairs(statuses and list or {}) do
        local kind = r.address and "address" or "service"
        running[kind] = running[kind] and (statuses[i].state == "running" or not r.exclusive)
        has_exclusive = has_exclusive or kind == "service" and r.exclusive
    end
    running.service = running.service and (running.address or has_exclusive and list:has_data_writer())
    return statuses and running, why
end

-- Returns the node that runs the service, or else the preferred one. Waits, unless the daemon knows it.
local function find_active_node(list)
    return group.active_node
        or tables.find(group.nodes, function(node) return (query_running(list, node) or {}).service end)
        or group.nodes[1]
end

-- Returns true if preflight should run the probe. It skips probes that have their own check, and those with side
-- effects: a fence's probe renews a lease, and probe.announce sends ARP.
local function should_run_probe(list, name, p, running)
    local is_group_share = p.kind == "share" and not p.path
    local has_own_check = p.kind == "clock" or is_group_share
    local has_side_effect = p.role == "announce" or (list.fence_probes or {})[name]
    if p.kind == "alert" or has_own_check or has_side_effect then
        return false
    elseif p.on ~= "active" then
        return p.on ~= "others" or not running.service
    end
    local needs_address = p.via == "floating" or p.kind == "address" or p.role == "address"
    return running.service and (running.address or not needs_address)
end

-- Runs a probe as the daemon does: with its timeout, and failing only after several consecutive failures.
local function run_probe(list, p, node)
    local passed, detail
    for try = 1, math.min(p.fall or 2, 3) do
        if try > 1 then
            sleep(math.min(p.every or 1, 1))
        end
        if p.kind == "custom" and p.timeout then
            passed, detail = deadline(p.timeout, list.host.run_probe, p, node)
        else
            passed, detail = list.host.run_probe(p, node)
        end
        if passed then
            break
        end
    end
    return { passed, detail }
end

-- Returns true for probes that the daemon ignores if they have never passed. For example, many networks drop pings.
local function is_optional_probe(list, name)
    local p = list.probes[name]
    return p.warn_only or tables.contains({ "heartbeat", "clients", "gateway", "uplink" }, p.role)
end

local function run_probes(list, node, names)
    local results, workers, taken = {}, {}, 0
    for i = 1, math.min(#names, 4) do
        workers[i] = function()
            while names[taken + 1] do
                taken = taken + 1
                local name = names[taken]
                results[name] = run_probe(list, list.probes[name], node)
            end
        end
    end
    parallel(table.unpack(workers))
    return results
end

local function check_probes(list, node)
    local running, why = query_running(list, node)
    if not running then
        return nil, "can't get the status: " .. why
    end
    local names, passed, failed, unknown, ignored = {}, {}, {}, {}, {}
    for name, p in pairs(list.probes) do
        names[#names + 1] = should_run_probe(list, name, p, running) and name or nil
    end
    for name, result in pairs(names[1] and run_probes(list, node, names) or {}) do
        local into = result[1] and passed or is_optional_probe(list, name) and ignored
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
        .. (ignored[1] and "; optional probes that did not pass: " .. table.concat(ignored, "; ") or "")
        .. (running.service and "" or "; the service does not run here, so its probes were not tried")
end

local function make_probes_check(list)
    return { name = "probes", title = "the daemon's probes pass", timeout = 240, preflight_only = true,
        run = function(node) return check_probes(list, node) end }
end

--- Returns the built-in checks that apply to a policy.
---@param spec PolicySpec
---@param tools { clock: function, run_probe: function, list: ResourceList }  from the policy host
---@return Check[]
function preflight.make_checks(spec, tools)
    assembled.find_active_node = function() return find_active_node(tools.list) end
    local has_ssh_node = tables.find(group.nodes, function(node) return node.transport == "ssh" end)
    local has_linux_node = tables.find(group.nodes, function(node) return not remote.is_windows(node) end)
    local list = { check(servers), check(reached), check(make_clock_check(spec, tools)),
        check(addresses) }
    if not has_linux_node then -- The login checks come first: without a login all other results are unknown.
        list[1], list[2] = list[2], list[1]
        table.insert(list, 1, check(login))
    end
    if group.floating and group.interface and has_ssh_node then
        list[#list + 1] = check(announced)
    end
    if group.floating and group.interface and has_linux_node then
        list[#list + 1] = check(source)
    end
    if #group.addresses > 0 and group.interface and has_linux_node then
        list[#list + 1] = check(can_take)
    end
    for _, item in ipairs(limits.make_checks(spec)) do
        list[#list + 1] = check(item)
    end
    local names = {}
    for _, r in ipairs(spec.resources) do
        for _, item in ipairs(type(r.checks) == "function" and r.checks(r, spec.resources) or r.checks or {}) do
            list[#list + 1] = not names[item.name] and check(item) or nil
            names[item.name] = true
        end
    end
    if has_linux_node and not names.autostart and tables.find(spec.resources, autostart.can_check) then
        list[#list + 1] = remember_pass(tools.list, autostart.make_check(spec.resources))
    end
    list[#list + 1] = remember_pass(tools.list, make_cgroup_check(spec))
    list = tables.join(list, comparison.make_checks(spec.resources, assembled.find_active_node))
    local same_files = setting_values.values.same_files or {}
    if same_files[1] then
        table.insert(list, comparison.make_files_check(same_files))
    end
    if group.share and can_reach_share(spec) then
        list[#list + 1] = check(make_share_check(spec, tools))
        list[#list + 1] = has_linux_node and check(delegations) or nil
        if #group.nodes > 1 then
            list[#list + 1] = check(same_share)
        end
    end
    list[#list + 1] = check(make_probes_check(tools.list))
    return list
end

return preflight
