--- The built-in checks of every policy, for `baton preflight` and for the standby's readiness.
---
--- A policy's own check replaces the built-in check of the same name. Baton itself adds the checks that need no node:
--- how an unreachable server is handled, and when the last drill ran.

local advice_text    = require "advice_text"
local assembled      = require "assembled"
local autostart      = require "autostart"
local comparison     = require "comparison"
local dependents     = require "dependents"
local drill          = require "drill"
local file_text      = require "file_text"
local findings       = require "findings"
local floating_ip    = require "floating_ip"
local harmless_paths = require "harmless_paths"
local limits         = require "limits"
local programs       = require "programs"
local remote         = require "remote"
local replies        = require "replies"
local resource       = require "resource"
local same_data      = require "same_data"
local service_checks = require "service_checks"
local setting_values = require "setting_values"
local share_mount    = require "share_mount"
local shared_text    = require "shared_text"
local standing       = require "standing"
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
        local names = format_node_names(group.nodes)
        if #group.nodes == 1 then
            return false, "one server: " .. names
        end
        return true, ("%d servers: %s"):format(#group.nodes, names)
    end,
}

local function advise_on_login(node)
    if node.transport == "ssh" then
        return { "on the controller, as batond's user: ssh %s true (with the user, port and key of <ssh>) must exit "
            .. "with 0 and not prompt", node.address }
    end
    return { "see batond's log" }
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
        return false, remote.format_error(result), advise_on_login(node)
    end,
}

local login = { name = "login", title = "the WinRM or ssh port is open", run = windows_login.check_ports }

local function advise_on_clock(node)
    if remote.is_windows(node) then
        return { "on %s: w32tm /resync /force; w32tm /query /status shows its time source", node.name }
    end
    local tool = programs.find_tool(node, "clock")
    if tool == "chronyc" then
        return { "on %s: chronyc makestep", node.name }
    elseif tool:find "^ntp%l*$" or tool == "systemd-timesyncd" then
        return { "on %s: systemctl enable %s && systemctl restart %s", node.name, tool, tool }
    end
    return { "on %s: install a time service, such as chrony", node.name }
end

-- Returns true if the daemon runs this probe, and it has passed the last time. A check need not repeat it then.
local function is_passing(node, name)
    if not name then
        return false
    end
    local state = node[name]
    return state.ok and state.last == "ok" and state.reply ~= "no_space"
end

-- Returns the clock check. The limit is max_skew of the policy's clock probe, if there is one.
local function make_clock_check(spec, tools)
    local max_skew = 2
    local probe_name
    for name, item in pairs(spec.probes) do
        if type(item) == "table" and item.kind == "clock" then
            max_skew = item.max_skew or max_skew
            probe_name = name
        end
    end
    return {
        name = "clock", title = "the clocks are synchronised",
        run = function(node)
            if is_passing(node, probe_name) then
                return true, node[probe_name].detail
            end
            local ok, detail = tools.clock({ max_skew = max_skew, timeout = 20 }, node)
            if ok == false then
                return false, detail, advise_on_clock(node)
            end
            return ok, detail
        end,
    }
end

-- ---- The share ---------------------------------------------------------------------------------

local function advise_on_share(node, detail)
    if remote.is_windows(node) then
        return { "on %s: Test-Path '%s'; give the user= of <share> Modify on share and folder",
            node.name, { group.share } }
    end
    if tostring(detail):find "Permission denied" then
        return { "let Baton's login on %s create files in %s; with root_squash, give the service's user a "
            .. "directory there", node.name, { group.share } }
    elseif tostring(detail):find "No space" or tostring(detail):find "quota" then
        return { "free some space on the share" }
    end
    return { "on %s: findmnt %s; if it is not there: mount %s", node.name, { group.share }, { group.share } }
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
            local ok, detail, _, reply = tools.run_probe(share_test, node)
            if ok and reply ~= "no_space" then
                return true, group.share
            elseif ok ~= nil then
                return false, detail, advise_on_share(node, detail)
            end
            return nil, detail
        end,
    }
end

local function check_same_data(list)
    local active = group.last_active or group.active_node or assembled.find_active_node()
    local advice = { "compare what is mounted as %s on %s", { group.share }, { format_node_names(group.nodes) } }
    local verdict, detail = true, ("a test file written by %s was read on all servers"):format(active.name)
    for _, node in ipairs(group.nodes) do
        if node ~= active then
            local is_same, why = same_data.compare(list, node, active)
            if not is_same and verdict ~= false then
                verdict, detail = is_same, why
            end
        end
    end
    return verdict, detail, advice
end

local MOUNT_TYPE = shared_text.new(script_file "linux/mounts.sh" .. '\nresolve_mount "$1" && echo "$mount_type"')

-- Only the file server knows whether it grants delegations, so this check advises and never fails.
local delegations = {
    name = "delegations", title = "NFS delegations (advice only)", on = "group",
    run = function()
        local result = remote.query_server(group.nodes[1],
            { command = remote.shell(MOUNT_TYPE, group.share), timeout = 20 })
        if not result.ok then
            return "skipped", remote.format_error(result)
        elseif not result.out:find "nfs4" then
            return true, "the share is not on NFS 4"
        end
        return true, "NFS 4: a dead server's delegations can block the standby for 90 s. On "
            .. "a Linux file server, set fs.leases-enable=0; see baton-fencing(7)"
    end,
}

-- ---- The addresses -----------------------------------------------------------------------------

local addresses = {
    name = "addresses", title = "the clients' address is not a server's own address", on = "group",
    run = function()
        local floating = tables.list_field(group.addresses, "ip")
        local owner = {}
        for _, ip in ipairs(floating) do
            owner[ip] = "the floating address"
        end
        for _, node in ipairs(group.nodes) do
            if owner[node.address] then
                return false, ("%s is the address of %s and of %s")
                    :format(node.address, node.name, owner[node.address]),
                    { "give each server and the group an address of its own: address= of <node>, ip= of <address>" }
            end
            owner[node.address] = node.name
        end
        if #floating == 0 then -- The policy may redirect clients by other means, such as DNS.
            return true, "no floating address is configured"
        end
        return true, ("%s, and %d server addresses"):format(table.concat(floating, ", "), #group.nodes)
    end,
}

-- Finds a program that can send a gratuitous ARP or NDP announcement: perl, or else the tool $1.
local ANNOUNCER = 'command -v perl || command -v "$1" || exit 3'

-- Without a gratuitous ARP, other hosts keep sending to the old server for up to a minute, and the move may fail.
local announced = {
    name = "announced", title = "a move of the clients' address can be announced",
    run = function(node)
        local checked = {}
        for _, one in ipairs(group.addresses) do
            local tool = one.ip:find(":", 1, true) and "ndptool" or "arping"
            if not checked[tool] then
                local result = remote.query_server(node, { command = remote.shell(ANNOUNCER, tool), timeout = 20 })
                local ok, detail = remote.to_yes_no(result,
                    NO, { yes = "", no = ("neither perl nor %s is installed"):format(tool) })
                if ok == false then
                    return false, detail, programs.advise(node, { "perl" })
                elseif ok == nil then
                    return nil, detail
                end
                checked[tool] = true
            end
        end
        return true, "a program that can announce the address is installed"
    end,
}

local SOURCE = script_file "readiness/source.sh"

-- Returns the advice if SOURCE shows an address of the server that would be the source without the floating one.
local function advise_on_source(node, floating, out)
    for length, source in out:gmatch "/(%d+) [^\n]*src (%S+)" do
        if source ~= floating.ip then
            return { 'write ip="%s/%d" in <address>', floating.ip, tonumber(length) }
        end
    end
    for ip, length in out:gmatch "inet ([%d.]+)(/%d+)" do
        if length ~= "/32" and floating.ip .. length ~= floating.cidr then
            return { 'write ip="%s/32" in <address>', floating.ip }
        elseif length ~= "/32" and ip == node.address then -- Linux takes the first address of a network.
            return { "move the group away and back: baton failover" }
        end
    end
end

-- Outgoing connections from a floating address break when it moves, and hosts that check the source refuse them. Baton
-- marks an IPv6 address as deprecated, but IPv4 has no such flag.
local source = {
    name = "source-address", title = "outgoing connections use the server's own address",
    run = function(node)
        for _, one in ipairs(group.addresses) do
            if not one.ip:find(":", 1, true) then
                local result = node:exec { command = remote.shell(SOURCE, one.ip), timeout = 20 }
                if not result.ok then
                    return remote.to_unknown(result)
                end
                local advice = advise_on_source(node, one, result.out)
                if advice then
                    return false, one.cidr .. " is the source of outgoing connections", advice
                end
            end
        end
        return true, "no floating address is the source of outgoing connections"
    end,
}

-- Exits with 3 if IPv6 is disabled on the interface $1.
local HAS_IPV6 = '[ "$(cat "/proc/sys/net/ipv6/conf/$1/disable_ipv6" 2>/dev/null)" = 0 ] || exit 3'

local function check_interface(node, one)
    local result = address { op = "present", node = node, address = one.cidr, interface = one.interface or "",
        timeout = 20, per_server = true }
    local down = result.out:match "^no link (%S+)"
    if result.unknown then
        return remote.to_unknown(result)
    elseif down then
        return false, ("the link of %s is down"):format(down),
            { "on %s: ip link set %s up, and check the cable", node.name, down }
    elseif result.out:find "^no interface" and one.interface then
        return false, ("there is no interface %s for %s"):format(one.interface, one.ip),
            { "on %s: ip link; correct interface= of <address>", node.name }
    elseif result.out:find "^no interface" then
        return false, "no interface is in the subnet of " .. one.ip,
            { "on %s: ip address; give the server an address there, or <address> an interface=", node.name }
    elseif not (one.interface and one.ip:find ":") then
        return true
    end
    result = remote.query_server(node, { command = { "sh", "-c", HAS_IPV6, "sh", one.interface }, timeout = 20 })
    local ok, detail = remote.to_yes_no(result, NO,
        { no = ("IPv6 is off on %s, the interface for %s"):format(one.interface, one.ip) })
    return ok, detail, { "on %s: sysctl net/ipv6/conf/%s/disable_ipv6=0", node.name, one.interface }
end

-- The preflight check that a server can add each floating address; otherwise the service can't start there.
local can_take = {
    name = "all-addresses", title = "the server can take each of the clients' addresses",
    run = function(node)
        for _, one in ipairs(group.addresses) do
            local ok, detail, advice = check_interface(node, one)
            if not ok then
                return ok, detail, advice
            end
        end
        return true, #group.addresses == 1 and group.addresses[1].ip or ("all %d addresses"):format(#group.addresses)
    end,
}

local HOLDERS = shared_text.new(script_file "readiness/holders.sh")

local function describe_holder(ip, name, path, unit)
    if unit == "" then
        return ("%s adds %s at boot"):format(name, ip), { "remove the address from %s", path }
    end
    return ("%s is enabled or running, and has %s in %s"):format(unit, ip, name),
        { "systemctl disable --now %s", unit }
end

-- Whatever else adds a floating address puts it on two servers, perhaps only at a boot weeks later.
local other_holders = {
    name = "other-holders", title = "nothing else adds the clients' address",
    run = function(node)
        local ips = tables.list_field(group.addresses, "ip")
        local result = node:exec { command = remote.shell(HOLDERS, table.unpack(ips)), timeout = 20 }
        if not result.ok then
            return remote.to_unknown(result)
        end
        local texts, advice, files, is_listed = {}, {}, {}, {}
        for ip, file, unit in result.out:gmatch "([^\t\n]+)\t([^\t\n]+)\t([^\t\n]*)" do
            if not (is_listed[file] or findings.is_accepted(file)) then
                local name, _, shown = file_text.name({ node }, file)
                local text, cure = describe_holder(ip, name, shown or "/FULL/PATH", unit)
                is_listed[file] = true
                table.insert(texts, text)
                table.insert(advice, cure)
                table.insert(files, shown or "/FULL/PATH")
            end
        end
        if #files == 0 then
            return true, "no other cluster software, and no network file"
        end
        return false, table.concat(texts, "; "),
            findings.extend_advice({ "on %s: %s", node.name, advice_text.join(advice, "; ") }, files)
    end,
}

-- ---- Systemd units ------------------------------------------------------------------------------

-- Returns the systemd units that could start the policy's resources at boot.
local function list_systemd_units(spec)
    return tables.list_field(spec.resources, "unit")
end

local ESCAPES = shared_text.new(script_file "readiness/escapes.sh")

local ESCAPE_CURES = {
    setting = "remove that setting",
    port = "give the resource a port, so Baton can see them",
    alias = "name the unit %s in the configuration",
    dependency = "remove that dependency",
    daemon = "make %s a resource of this group and of no other, or enable it if it may run on all servers",
}

-- Wraps a check so that it returns its last pass again while the units are unchanged. Returns the check.
local function remember_pass(list, item)
    local run = item.run
    local passes = {}
    function item.run(node)
        if passes[node] and list:are_units_unchanged(node, passes[node].at) then
            return true, passes[node].detail
        end
        local began = now()
        local ok, detail, advice = run(node)
        if ok == true then
            passes[node] = { at = began, detail = detail }
        else
            passes[node] = nil
        end
        return ok, detail, advice
    end
    return item
end

-- Returns a check that the systemd units start no processes outside their cgroups, which a stop would leave running.
-- Returns nil if the group has no units.
local function make_cgroup_check(spec)
    local units, required, owner_of_port = {}, {}, {}
    for _, r in pairs(spec.resources.required or {}) do
        if r.unit then
            table.insert(required, r.unit)
        end
        if r.port then
            owner_of_port[r.port] = r.name
        end
    end
    for _, r in ipairs(spec.resources) do
        if r.kind == "unit" then
            table.insert(units, r)
        end
    end
    if #units == 0 then
        return nil
    end
    return check {
        name = "complete-stop", title = "a stop ends all processes that the units start",
        run = function(node)
            for _, r in ipairs(units) do
                local has_own_port = r.port and not r.shared_port
                if has_own_port and owner_of_port[r.port] then
                    return false, ("the requirement %s has port %d too, so Baton can't see %s running outside systemd")
                        :format(owner_of_port[r.port], r.port, r.name),
                        { 'use different ports, or accept that with shared-port="true"' }
                end

                local result = node:exec { timeout = 20,
                    command = remote.shell(shared_text.join(unit_scripts.READ_SERVICE, ESCAPES), r.unit,
                        has_own_port and "port" or "",
                        table.concat(list_systemd_units(spec), " "), table.concat(required, " ")) }
                if not result.ok then
                    return remote.to_unknown(result)
                elseif result.out ~= "" then
                    local problem, cure, unit = result.out:match "^([^\n]*)\n?(%S*) ?([^\n]*)"
                    return false, problem, ESCAPE_CURES[cure] and { ESCAPE_CURES[cure], unit }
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
    if not statuses then
        return nil, why
    end
    local running = { service = true, address = true }
    local has_exclusive_service = false
    for i, r in ipairs(list) do
        local kind = r.address and "address" or "service"
        if r.exclusive and statuses[i].state ~= "running" then
            running[kind] = false
        end
        if r.exclusive and kind == "service" then
            has_exclusive_service = true
        end
    end
    if running.service and not running.address then -- Without its addresses, only a service that writes data counts.
        running.service = has_exclusive_service and list:has_data_writer()
    end
    return running
end

-- Returns the node that runs the service, or else the preferred one. Waits, unless the daemon knows the active node.
local function find_active_node(list)
    if group.active_node then
        return group.active_node
    end
    for _, node in ipairs(group.nodes) do
        local running = query_running(list, node)
        if running and running.service then
            return node
        end
    end
    return group.nodes[1]
end

-- Returns true if the node runs the service with its addresses. Waits, unless the daemon knows the active node.
local function is_serving(list, node)
    if group.active_node then
        return node.owns_group and node.running and not list:lacks_address(node)
    end
    local running = query_running(list, node)
    return running and running.service and running.address
end

-- Returns true if preflight should run the probe. It skips probes that have their own check, and those with side
-- effects: a fence's probe renews a lease, and probe.announce sends ARP. A single run of probe.queues shows nothing.
local function should_run_probe(list, name, p, running)
    local is_group_share = p.kind == "share" and not p.path
    local has_own_check = p.kind == "clock" or p.role == "carrier" or is_group_share
    local is_fence_probe = list.fence_probes and list.fence_probes[name]
    local has_side_effect = p.role == "announce" or is_fence_probe
    local needs_daemon = p.role == "queues" or p.role == "mail_queue" or p.role == "lookups"
    if p.kind == "alert" or needs_daemon or has_own_check or has_side_effect then
        return false
    elseif p.on == "others" then
        return not running.service
    elseif p.on ~= "active" then
        return true
    end
    local needs_address = p.via == "floating" or p.kind == "address" or p.role == "address"
    if needs_address and not running.address then
        return false
    end
    return running.service
end

-- Returns true if the controller is in the network of the floating address. Otherwise a standby probes it. Waits.
local function is_reached(p)
    local result = tcp { host = group.addresses[1].ip, port = p.port or 443, timeout = 2 }
    return result.ok or result.refused
end

-- Runs a probe as the daemon does: with its timeout, and failing only after several consecutive failures.
local function run_probe(list, p, node)
    local passed, detail, _, reply
    for try = 1, math.min(p.fall or 2, 3) do
        if try > 1 then
            sleep(math.min(p.every or 1, 1))
        end
        if p.kind == "custom" and p.timeout then
            passed, detail, _, reply = deadline(p.timeout, list.host.run_probe, p, node)
        else
            passed, detail, _, reply = list.host.run_probe(p, node)
        end
        local may_be_hidden = not passed and replies.MEANINGS[reply or "none"].witness
        if may_be_hidden and p.via == "floating" and p.response_timeout and not is_reached(p) then
            passed, detail, _, reply = list.host.confirm_probe(p, node)
        end
        if passed then
            break
        end
    end
    return { passed = passed, detail = detail, warns = replies.MEANINGS[reply or "ok"].outcome == "warn" }
end

-- Returns true for probes that the daemon ignores if they have never passed. For example, many networks drop pings.
local function is_optional_probe(list, name)
    local p = list.probes[name]
    return p.warn_only
        or tables.contains({ "heartbeat", "clients", "gateway", "uplink", "neighbour", "resolver" }, p.role)
end

-- Runs the named probes, four at a time. Returns their results by name.
local function run_probes(list, node, names)
    if #names == 0 then
        return {}
    end
    local results, workers = {}, {}
    local taken = 0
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
    local names = {}
    for name, p in pairs(list.probes) do
        if should_run_probe(list, name, p, running) then
            table.insert(names, name)
        end
    end

    local passed, failed, unknown, ignored = {}, {}, {}, {}
    for name, result in pairs(run_probes(list, node, names)) do
        local problem = ("%s: %s"):format(name, result.detail or "no reason is given")
        if result.passed then
            table.insert(passed, result.warns and ("%s (with a warning: %s)"):format(name, result.detail) or name)
        elseif is_optional_probe(list, name) then
            table.insert(ignored, problem)
        elseif result.passed == false then
            table.insert(failed, problem)
        else
            table.insert(unknown, problem)
        end
    end
    local advice = { "if the service has finished starting and works, the probe is wrong: correct its port, path or "
        .. "host in the configuration" }
    if #failed > 0 then
        return false, table.concat(failed, "; "), advice
    elseif #unknown > 0 then
        return nil, table.concat(unknown, "; "), advice
    end

    local detail = #passed > 0 and table.concat(passed, ", ") or "none"
    if #ignored > 0 then
        detail = detail .. "; optional probes that did not pass: " .. table.concat(ignored, "; ")
    end
    if not running.service then
        detail = detail .. "; the service does not run here, so its probes were not tried"
    end
    return true, detail
end

local function make_probes_check(list)
    return { name = "probes", title = "the daemon's probes pass", timeout = 240, preflight_only = true,
        run = function(node) return check_probes(list, node) end }
end

-- Tests the hooks of a move to `standby`, and of the move back. A failure thus belongs to the standby, and holds back
-- planned moves. Waits.
local function test_start_hooks(list, events, standby)
    local active = find_active_node(list)
    if standby == active and not standing.get("failures", "start-hooks", standby) then
        return true, "the service needs no move to this server"
    end
    local gap
    for _, node in ipairs { standby, standby ~= active and active or nil } do
        local state = is_serving(list, node) and "Active" or "Standby"
        for _, event in ipairs(events) do
            local result = hook(event, { TEST = "yes", ACTIVE_NODE = node.name, STATE = state }).run(node)
            if not result.ok then
                return false, result.detail,
                    { "correct the hook in %s.d or its settings; see baton-hooks(7)", event }
            end
            gap = gap or ("\n" .. result.out):match "\nnot checked: ([^\n]+)"
        end
    end
    if gap then
        return "skipped", gap
    end
    return true, table.concat(events, ", ")
end

-- Returns nil if no resource has a start hook.
local function make_hooks_check(list)
    local events = tables.list_keys(tables.to_set(tables.list_field(list, "start_hook")))
    if not events[1] then
        return nil
    end
    return check { name = "start-hooks", title = "the start hooks pass their test", timeout = 30 + 60 * #events,
        run = function(node) return test_start_hooks(list, events, node) end }
end

-- Appends the resources' own checks to `list`, only the first of each name. Returns the set of their names.
local function add_resource_checks(list, resources)
    local names = {}
    for _, r in ipairs(resources) do
        local items = r.checks
        if type(items) == "function" then
            items = items(r, resources)
        end
        for _, item in ipairs(items or {}) do
            if not names[item.name] then
                table.insert(list, check(item))
                names[item.name] = true
            end
        end
    end
    return names
end

--- Returns the built-in checks that apply to a policy.
---@param spec PolicySpec
---@param tools { clock: function, run_probe: function, list: ResourceList }  from the policy host
---@return Check[]
---@return table steps  of a drill; see drill.lua
function preflight.make_checks(spec, tools)
    assembled.find_active_node = function() return find_active_node(tools.list) end
    local has_ssh_node = tables.find(group.nodes, function(node) return node.transport == "ssh" end)
    local has_linux_node = tables.find(group.nodes, function(node) return not remote.is_windows(node) end)
    local list
    if has_linux_node then
        list = { check(servers), check(reached) }
    else -- The login checks come first: without a login all other results are unknown.
        list = { check(login), check(reached), check(servers) }
    end
    list[#list + 1] = check(make_clock_check(spec, tools))
    list[#list + 1] = check(addresses)
    list[#list + 1] = has_linux_node and programs.make_check(tools.list) or nil
    if floating_ip.is_on_linux(tools.list) then
        if has_ssh_node then
            list[#list + 1] = check(announced)
        end
        list = tables.join(list, { check(source), check(can_take), check(other_holders) })
    end
    for _, item in ipairs(limits.make_checks(spec)) do
        list[#list + 1] = check(item)
    end
    local names = add_resource_checks(list, spec.resources)
    if has_linux_node and not names.autostart and tables.find(spec.resources, autostart.can_check) then
        list[#list + 1] = remember_pass(tools.list, autostart.make_check(spec.resources))
    end
    local cgroup_check = make_cgroup_check(spec)
    if cgroup_check then
        list[#list + 1] = remember_pass(tools.list, cgroup_check)
    end
    list[#list + 1] = dependents.make_check(spec.resources)
    list[#list + 1] = make_hooks_check(tools.list)
    if tables.list_field(spec.resources, "directory")[1] then
        table.insert(list, require("disk_users").make_check(spec.resources, assembled.find_active_node))
    end
    list = tables.join(list, comparison.make_checks(spec.resources), comparison.make_checks(spec.resources, true))
    list = tables.join(list, service_checks.make(tools.list, assembled.find_active_node,
        function(node) return is_serving(tools.list, node) end))
    local same_files = setting_values.values.same_files or {}
    local harmless_reads = harmless_paths.match_reads(spec.checks or {})
    local units = comparison.list_units(spec.resources)
    local steps, drill_checks = drill.new(tools.list, units, harmless_reads)
    if same_files[1] or (steps.parts[1] and #group.nodes > 1) then
        table.insert(list, require("same_files").make_check(tools.list, same_files, harmless_reads))
    end
    if #group.nodes > 1 and tables.find(spec.resources, function(r) return r.optional and r.unit end) then
        table.insert(list, require("same_files").make_check(tools.list, {}, harmless_reads, true))
    end
    list = tables.join(list, #group.nodes > 1 and drill_checks or {})
    if group.share and can_reach_share(spec) then
        list[#list + 1] = check(make_share_check(spec, tools))
        if has_linux_node then
            list[#list + 1] = check(delegations)
            list[#list + 1] = share_mount.make_check()
        end
        if #group.nodes > 1 then
            list[#list + 1] = check { name = "share-same", title = "all servers have the same share", on = "group",
                timeout = 120, run = function() return check_same_data(tools.list) end }
        end
    end
    list[#list + 1] = check(make_probes_check(tools.list))
    return list, steps
end

return preflight
