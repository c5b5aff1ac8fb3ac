--- What "Configuring SmarterMail for Failover" wants, as checks; and what its page "Failover Servers"
--- shows, as columns of `baton cluster`.

local bindings    = require "bindings"
local cross_platform        = require "cross_platform"
local nlb         = require "nlb"
local path_scan   = require "path_scan"
local limits      = require "limits"
local remote      = require "remote"
local resource    = require "resource"
local smartermail = require "smartermail"
local smartermail_files = require "smartermail_files"
local windows     = require "windows"

local smartermail_checks = {}

---@class SmarterMailChecks
---@field mail Resource         the service
---@field web? Resource         the application pool
---@field cluster? Resource     Windows: the NLB node
---@field interface? string     Windows: of the cluster
---@field early? boolean        Linux: the service is started before the address is there
---@field address? Resource     Linux: the first floating address
---@field service_folder string on the servers
---@field failover_file? string on the servers, if it is not in its usual place
---@field old_paths string[]    prefixes that became the share
---@field local_paths? string[] prefixes that each server has on its own disk
---@field ports integer[]       that clients use, and that must be bound to the floating address
---@field apart? boolean        sessions on the servers can't reach the share: nothing is asked of it
---@field licence_days number
---@field licence_until? string "2027-06-30", if no API says it
---@field api SmarterMailApiSettings|SmarterMailPorts

-- ---- Small things ------------------------------------------------------------------------------

-- The checks of one node ask for the same: what was found a moment ago is good, and who comes while it
-- is being asked waits for that. Not for so long that who asks once more gets the same again.
local KEPT = 10

local function once(ask)
    local kept = {}
    return function(node)
        local mine = kept[node.name]
        while mine and mine.busy and now() - mine.at < 60 do
            sleep(0.1)
            mine = kept[node.name]
        end
        if not mine or mine.busy or now() - mine.at > KEPT then
            mine = { busy = true, at = now() }
            kept[node.name] = mine
            mine.said = table.pack(ask(node))
            mine.busy, mine.at = false, mine.said[1] ~= nil and now() or -KEPT
        end
        return table.unpack(mine.said, 1, mine.said.n)
    end
end

local function floating_host()
    return group.floating and group.floating:match "^[^/]*"
end

local function trimmed(text)
    return (text:match "^%s*(.-)%s*$")
end

-- A question whose answer of the node is in `ask`, and what to say where it can't be had.
local function seen(ask, run)
    return function(node)
        local found, why = ask(node)
        if found == nil then
            return nil, why
        end
        return run(node, found)
    end
end

-- ---- failoverConfig.xml ------------------------------------------------------------------------

local function check_json(node, found)
    if not found.lines then
        return true, "not checked: this version has JSON settings, whose failover format is not documented"
    end
    return #found.lines == 0, #found.lines == 0 and found.path or table.concat(found.lines, "; "),
        ("Baton does not write %s: edit it on %s when `baton init` or `baton migrate` asks you to")
            :format(found.path, node.name)
end

local function failover(spec, add)
    -- The text of the XML file, or a JsonFailover.
    local text_of = once(function(node)
        local found, why = smartermail_files.json_failover(node, spec)
        if found == false then
            return smartermail_files.failover_text(node, smartermail_files.xml_path(node, spec))
        end
        return found, why
    end)

    add { name = "failover-config", title = "the failover settings have the share and the clients' address",
        timeout = 60, run = seen(text_of, function(node, text)
            if type(text) == "table" then
                return check_json(node, text)
            end
            local path = smartermail_files.xml_path(node, spec)
            local advice = ("baton init %s writes it; by hand: %s on %s"):format(group.name, path, node.name)
            if text == "" then
                return false, path .. " is not there", advice
            end
            local lines, why = smartermail_files.differences(node, text)
            if not lines or #lines > 0 then
                return false, lines and table.concat(lines, "; ") or why, advice
            end
            return true, smartermail_files.shared_folder(node)
        end) }

    if remote.among_peers() then
        return -- no node can read another's file
    end
    add { name = "failover-same", title = "failoverConfig.xml is the same on all servers", on = "group", timeout = 90,
        run = function()
            local first, others = group.nodes[1], {}
            local wanted, why = text_of(first)
            for i = 2, #group.nodes do
                local text, failed = text_of(group.nodes[i])
                if not wanted or not text then
                    return nil, wanted and failed or why
                elseif type(text) == "table" and type(wanted) == "table" then
                    return true, "not needed: this version has JSON settings"
                elseif text ~= wanted then
                    others[#others + 1] = group.nodes[i].name
                end
            end
            return #others == 0, #others == 0 and "byte for byte"
                or ("not as on %s: %s"):format(first.name, table.concat(others, ", ")),
                #others > 0 and ("copy %s from %s to %s"):format(smartermail_files.xml_path(first, spec),
                    first.name, table.concat(others, ", ")) or nil
        end }
end

-- ---- Paths -------------------------------------------------------------------------------------

local SIZE_MAX = 4 << 20 -- a look through more would keep a server busy

local SUM = 'sha256sum -- "$1" && wc -c <"$1"'
local WIN_SUM = script_file "smartermail_checks/sum.ps1"

-- Looked through once as long as it stays as it is.
local function counter(rules)
    local known = {}
    return function(node, path)
        local result = cross_platform.run(node, 60, SUM, WIN_SUM, path)
        local sum, size = result.out:match "^(%x+).-(%d+)%s*$"
        if not result.ok or not sum then
            return nil, ("can't say: %s (%s)"):format(remote.complaint(result), path)
        elseif tonumber(size) > SIZE_MAX then
            return nil, ("%s has %d MiB, too large for this check"):format(path, tonumber(size) >> 20),
                ("baton migrate %s --dry-run checks it"):format(group.name)
        end
        local mine = known[path]
        if not mine or mine.sum ~= sum then
            local counts, why = path_scan.file(node, path, rules)
            if not counts then
                return nil, why
            end
            mine = { sum = sum, counts = counts }
            known[path] = mine
        end
        return mine.counts
    end
end

-- What is found in the files of the shared Service folder: how many they are, which have old paths, and
-- which paths are on a server's own disk.
local function look_through(node, folder, count)
    local list, why = smartermail_files.with_paths(node, folder)
    if not list then
        return nil, why
    end
    local found = { files = #list, old = {}, own = {} }
    for _, path in ipairs(list) do
        local counts, failed, advice = count(node, path)
        if not counts then
            return nil, failed, advice
        elseif counts.old > 0 then
            found.old[#found.old + 1] = ("%s %d"):format(path:match "[^/\\]*$", counts.old)
        end
        local own, unseen = smartermail_files.own_folders(node, counts.others, folder)
        if not own then
            return nil, unseen
        end
        table.move(own, 1, #own, #found.own + 1, found.own)
    end
    return found
end

local function judged(found, spec)
    local wrong, to_do = {}, {}
    if #found.old > 0 then
        wrong[1] = "old paths: " .. table.concat(found.old, ", ")
        to_do[1] = ("baton migrate %s rewrites the old ones"):format(group.name)
    end
    if #found.own > 0 then
        wrong[#wrong + 1] = "on a server's own disk: " .. table.concat(found.own, ", ")
        to_do[#to_do + 1] = smartermail_files.own_disk_advice(found.own, group.share)
    end
    if #wrong > 0 then
        return false, table.concat(wrong, "; "), table.concat(to_do, "; ")
    end
    return true, ("%d files, no path to %s"):format(found.files, table.concat(spec.old_paths, ", "))
end

local function paths(spec, add)
    local count = counter(smartermail_files.rules(spec))
    add { name = "paths", title = "the paths of domains and settings are on the share", on = "group", timeout = 300,
        run = function()
            -- The share is the same from each server: any that can be asked.
            local found, why, advice
            for _, node in ipairs(group.nodes) do
                found, why, advice = look_through(node, smartermail_files.shared_folder(node), count)
                if found then
                    break
                end
            end
            if not found then
                return nil, why, advice
            elseif found.files == 0 then
                return false, "there are no system files in the share's Service folder",
                    ("baton init %s, or baton migrate %s, brings them there"):format(group.name, group.name)
            end
            return judged(found, spec)
        end }
end

-- ---- Ports -------------------------------------------------------------------------------------

local function ports(spec, add)
    local address = bindings.addresses()
    if not address or #spec.ports == 0 then
        return
    end
    local advice = ("in SmarterMail's web interface: Settings, Bindings, IP Address; bind all ports to %s, and none to "
        .. "any other address"):format(address)
    add { name = "ports", title = "the ports are bound to the clients' address, and to no other",
        run = function(node)
            local bound, why = bindings.ports(node, spec.ports, smartermail.tls_ports(spec.api))
            local runs, said = resource.runs(spec.mail, node)
            if not bound or runs == nil then
                return nil, why or said
            elseif #bound.wrong > 0 then
                return false, "bound to another address: " .. table.concat(bound.wrong, ", "), advice
            elseif not runs then
                return true, "it is stopped here, and nothing listens"
            elseif bound.missing then
                return false, bound.missing, advice
            end
            return true, "all are bound to " .. address
        end }
end

-- ---- Licence -----------------------------------------------------------------------------------

local function licence(spec, add)
    local ask = smartermail.licence_look(spec.api, spec.licence_days)
    local days = math.max(spec.licence_days, 1)
    if spec.licence_until then
        smartermail.days_until(spec.licence_until) -- what is no date is refused now
    end
    add { name = "licence", title = "the licence lasts", on = "group",
        advice = "renew it, and activate it on the standby and then on the primary: Settings, Activation, Licensing",
        run = function()
            if ask then
                local lasts, detail = ask(group.active_node or group.nodes[1])
                return lasts, detail
            elseif spec.licence_until then
                local left = smartermail.days_until(spec.licence_until)
                return left >= days, ("until %s, %d days"):format(spec.licence_until, left)
            end
            return nil, "its end date is unknown",
                'use the API: <set name="api_url" …>, api_user and api_secret; or set the end date: '
                .. '<set name="licence_until" value="2027-06-30"/>'
        end }
end

-- ---- Windows -----------------------------------------------------------------------------------

-- What a cmdlet says nothing about is not known, and not wrong.
local function unsaid(what)
    return nil, "can't say: the host has no " .. what
end

local function is_multicast(mode)
    return mode:lower() == "multicast" or mode:lower() == "igmpmulticast"
end

local function rules_are_single(facts)
    local wrong = {}
    for _, rule in ipairs(facts.rule) do
        local mode = (rule[2] or ""):lower()
        if mode == "" then
            return unsaid("FilteringMode of the port rule " .. rule[1])
        elseif mode == "multiple" then
            wrong[#wrong + 1] = ("%s: %s"):format(rule[1], rule[2])
        end
    end
    if #facts.rule == 0 then
        return false, "there is none"
    elseif #wrong > 0 then
        return false, table.concat(wrong, ", ")
    end
    return true, ("%d of them"):format(#facts.rule)
end

local function client_ports(spec)
    local list = smartermail.tls_ports(spec.api)
    table.move(spec.ports, 1, #spec.ports, #list + 1, list)
    list[#list + 1] = spec.api.web_port > 0 and spec.api.web_port or nil
    table.sort(list)
    return list
end

-- A rule may also block its ports, or be for UDP only.
local function rules_cover(facts, wanted)
    local missing = {}
    for _, port in ipairs(wanted) do
        local is_covered = false
        for _, rule in ipairs(facts.rule) do
            local first, last = rule[1]:match "(%d+)%-(%d+)"
            is_covered = is_covered or port >= tonumber(first) and port <= tonumber(last)
                and (rule[2] or ""):lower() ~= "disabled" and (rule[3] or ""):lower() ~= "udp"
        end
        missing[#missing + 1] = not is_covered and port or nil
    end
    return #missing == 0, missing[1] and "no rule passes TCP port " .. table.concat(missing, ", ")
        or table.concat(wanted, ", ")
end

local function has_addresses(facts)
    local has, missing = {}, {}
    for i, vip in ipairs(facts.vip) do
        has[i], has[vip[1]:lower()] = vip[1], true
    end
    for _, one in ipairs(group.addresses) do
        missing[#missing + 1] = not has[one.ip] and one.ip or nil
    end
    local found = table.concat(has, ", ")
    return #missing == 0, missing[1] and ("%s, not %s"):format(found, table.concat(missing, ", ")) or found
end

local function format_mask(prefix_length)
    local bits = 0xFFFFFFFF << 32 - prefix_length
    return ("%d.%d.%d.%d"):format(bits >> 24 & 255, bits >> 16 & 255, bits >> 8 & 255, bits & 255)
end

-- Each IPv4 address of the cluster must have the mask of one of the server's own addresses on that interface.
local function masks_agree(facts)
    local is_vip, own = {}, {}
    for _, vip in ipairs(facts.vip) do
        is_vip[vip[1]] = true
    end
    for _, address in ipairs(facts.address) do
        if not is_vip[address[1]] and address[1]:find "^[%d.]+$" and tonumber(address[2]) then
            local mask = format_mask(tonumber(address[2]))
            own[1], own[mask] = own[1] or mask, true
        end
    end
    for _, vip in ipairs(own[1] and facts.vip or {}) do
        if vip[1]:find "^[%d.]+$" and not vip[2] then
            return unsaid("SubnetMask of an address of the cluster")
        elseif vip[1]:find "^[%d.]+$" and not own[vip[2]] then
            return false, ("%s has the mask %s, and the server %s"):format(vip[1], vip[2], own[1])
        end
    end
    return true, own[1] or "the interface has no IPv4 address of its own"
end

local function cluster(spec, add)
    local facts_of = once(function(node) return nlb.facts(node, spec.interface) end)
    local function manager(node, what)
        return ("in Network Load Balancing Manager, on %s: %s"):format(node.name, what)
    end
    -- One fact, and what to type about it. Without a name Set-NlbClusterNode would get all nodes of the cluster.
    local function fact(name, title, what, run)
        add { name = "nlb-" .. name, title = title, timeout = 60, run = seen(facts_of, function(node, facts)
            if not facts[name] then
                return unsaid(what)
            end
            return run(node, facts[name], ("on %s: Get-NlbClusterNode -NodeName %s | Set-NlbClusterNode "):format(
                node.name, facts.computer or node.name))
        end) }
    end

    fact("mode", "the cluster's operation mode is Multicast", "OperationMode of the cluster", function(node, mode)
        return is_multicast(mode), mode, manager(node, "Cluster Properties, Cluster Parameters; or: "
            .. "Get-NlbCluster | Set-NlbCluster -OperationMode Multicast")
    end)
    local function rule(name, title, judge, advice)
        add { name = "nlb-" .. name, title = title, timeout = 60, run = seen(facts_of, function(node, facts)
            local so, detail = judge(facts)
            return so, detail, manager(node, advice)
        end) }
    end
    local wanted = client_ports(spec)
    rule("address", "the cluster has the clients' address", has_addresses,
        "Cluster IP Addresses; or correct ip= of <address> in the configuration")
    rule("mask", "the cluster's subnet mask is that of the server", masks_agree, "Cluster IP Addresses, Edit")
    rule("rules", "the port rules are Single Host", rules_are_single,
        "Port Rules, Edit, Filtering Mode: Single Host; or: Get-NlbClusterPortRule | Set-NlbClusterPortRule "
        .. "-NewMode Single")
    rule("ports", "the port rules cover the clients' ports", function(facts) return rules_cover(facts, wanted) end,
        'Port Rules, Edit, Port range. If clients do not use a port: <set name="tls_ports" value="…"/>, or 0 for '
        .. "smtp_port and the like")
    fact("initial", "the initial host state is Stopped", "InitialHostState of an NLB node",
        function(_, initial, set)
            return initial:lower() == "stopped", initial, set .. "-InitialHostState Stopped"
        end)
    fact("priority", "its priority in the cluster is that of its place in the group",
        "HostPriority of an NLB node", function(node, priority, set)
            local so = tonumber(priority) == node.index
            return so, so and priority or ("%s, not %d"):format(priority, node.index),
                set .. "-HostPriority " .. node.index
        end)
end

-- By their SIDs, because Windows translates their names. LocalService may not leave its machine; SYSTEM, which
-- services call LocalSystem, and NetworkService do so as the machine.
local LOCAL_SERVICE, MACHINE = "S-1-5-19", { ["S-1-5-18"] = true, ["S-1-5-20"] = true }
local EVERYONE, AUTHENTICATED_USERS = "S-1-1-0", "S-1-5-11"
local DOMAIN_COMPUTERS = "^S%-1%-5%-21%-.*%-515$" -- of any domain

local function is_machine(one, computer)
    return one.who:lower():match "\\(.*)%$$" == computer or one.sid:find(DOMAIN_COMPUTERS) ~= nil
end

-- By whose right the account may write: its own, as `is_its` says, or that of all.
local function may_write(access, is_its)
    for _, one in ipairs(access) do
        local counts = one.sid == EVERYONE or one.sid == AUTHENTICATED_USERS or is_its(one)
        if one.allows and one.writes and counts then
            return one.who
        end
    end
end

local function account(node, facts)
    if not facts.account then
        return unsaid("StartName of a service")
    end
    local who, computer = facts.account:lower(), (facts.computer or node.name):lower()
    local advice = ("Services, SmarterMail, Log On: an account that may write %s; give it Modify on share and "
        .. "folder"):format(group.share)
    if facts.sid == LOCAL_SERVICE then
        return false, facts.account .. " can't access a network share", advice
    end
    local access, why = windows.access(node, group.share)
    if not access then
        return nil, why
    end
    local by = may_write(access, function(one)
        if who == "localsystem" or MACHINE[facts.sid] then
            return is_machine(one, computer)
        end
        local name = one.who:lower()
        return one.sid == facts.sid or name == who:gsub("^%.\\", computer .. "\\")
    end)
    if by then
        return true, ("%s, by %s"):format(facts.account, by)
    end
    return nil, ("%s: no right of its own on %s is seen; a group may give it one"):format(facts.account, group.share),
        advice
end

-- A newer version may convert the files on the share, which an older one then can't read.
local function versions_agree(facts_of)
    local words, versions = {}, {}
    for i, node in ipairs(group.nodes) do
        local facts, why = facts_of(node)
        if not facts then
            return nil, ("%s: %s"):format(node.name, why)
        elseif not facts.version then
            return unsaid("FileVersion of the service's program")
        end
        words[i], versions[i] = ("%s has %s"):format(node.name, facts.version), facts.version
    end
    for _, version in ipairs(versions) do
        if version ~= versions[1] then
            return false, table.concat(words, ", "), "update the older one: see UPDATING SMARTERMAIL in "
                .. "baton-smartermail(7)"
        end
    end
    return true, versions[1]
end

-- IIS answers only for the ports and host names of the site's bindings, so the web probe must ask for one of them.
local function site_is_bound(node, set)
    local so, detail, list = bindings.sites_are_bound(node)
    if not so then
        return so, detail, ("on %s, in IIS Manager: Sites, SmarterMail, Bindings: %s"):format(node.name,
            bindings.addresses())
    end
    local best_port, best_host
    for _, binding in ipairs(list) do
        local port, host = binding:match ":(%d+):([^:]*)$"
        if set.web_port == 0 or tonumber(port) == set.web_port
            and (host == "" or host:lower() == (set.web_host or ""):lower()) then
            return true, detail
        elseif not best_port or tonumber(port) == set.web_port then
            best_port, best_host = tonumber(port), host
        end
    end
    local setting = '<set name="%s" value="%s"/>'
    return false, "the web probe asks for none of its bindings: " .. detail, "add to the group's <policy>: "
        .. (best_host ~= "" and setting:format("web_host", best_host) or "")
        .. (best_port ~= set.web_port and setting:format("web_port", best_port) or "")
end

local function on_windows(spec, add)
    local facts_of = once(function(node) return windows.service_facts(node, spec.mail.name) end)

    cluster(spec, add)
    if group.share and not spec.apart then
        add { name = "account", title = "the service's account may write the share", timeout = 90,
            run = seen(facts_of, account) }
    end
    add { name = "remoting", title = "PowerShell has what the policy needs", timeout = 60,
        run = function(node)
            local result = windows.remoting(node, spec.web ~= nil)
            local said = trimmed(result.out)
            if result.ok and said == "" then
                return unsaid("execution policy")
            elseif result.ok then
                return said ~= "Restricted", "modules loaded, execution policy " .. said,
                    ("on %s, in an elevated PowerShell: Set-ExecutionPolicy RemoteSigned"):format(node.name)
            elseif result.failed then
                return false, remote.complaint(result), ("on %s: Install-WindowsFeature NLB, RSAT-NLB, "
                    .. "Web-Scripting-Tools; Set-ExecutionPolicy RemoteSigned"):format(node.name)
            end
            return nil, remote.complaint(result)
        end }
    add { name = "edition", title = "Windows is not Server Core",
        advice = "SmarterTools does not support Server Core: install Windows Server with the Desktop Experience",
        run = function(node)
            local result = windows.installation_type(node)
            if not result.ok then
                return remote.unanswered(result)
            end
            return not result.out:find "Core", trimmed(result.out)
        end }
    add { name = "version", title = "all servers have the same version of SmarterMail", on = "group", timeout = 90,
        run = function() return versions_agree(facts_of) end }
    if spec.web and floating_host() then
        add { name = "iis", title = "the web site is bound to the clients' address", timeout = 60,
            run = function(node) return site_is_bound(node, spec.api) end }
    end
end

-- ---- Linux -------------------------------------------------------------------------------------

local NONLOCAL = '[ "$(cat /proc/sys/net/$1/ip_nonlocal_bind)" = 1 ] || exit 3'
local LINK = '[ -e "/sys/class/net/$1" ] || exit 3'

local function question(node, script, yes, no, value)
    local result = node:exec { command = remote.shell(script, value), timeout = 25 }
    return remote.answer(result, { [3] = true }, { yes = yes, no = no })
end

local function on_linux(spec, add)
    if group.floating and spec.early then
        add { name = "nonlocal-bind", title = "the service can bind to the clients' address before it is added",
            run = function(node)
                local so, detail
                for _, one in ipairs(group.addresses) do
                    local family = one.ip:find(":", 1, true) and "ipv6" or "ipv4"
                    so, detail = question(node, NONLOCAL, "ip_nonlocal_bind = 1", "ip_nonlocal_bind = 0", family)
                    if not so then
                        return so, detail, so == false and ("on %s: echo net.%s.ip_nonlocal_bind=1 "
                            .. ">>/etc/sysctl.d/60-baton.conf; sysctl --system"):format(node.name, family) or nil
                    end
                end
                return so, detail
            end }
    end
    if group.interface then
        add { name = "interface", title = "the interface for the clients' address is there",
            run = function(node)
                local so, detail = question(node, LINK, group.interface, group.interface .. " is not there",
                    group.interface)
                return so, detail, so == false and ("on %s: ip link; correct interface= of <address>")
                    :format(node.name) or nil
            end }
    end
end

-- SmarterMail's IDS rules never block these networks. Its whitelist can't be read from here.
local PRIVATE = "10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 127.0.0.0/8"

local function ids(add)
    local ip = group.addresses[1] and group.addresses[1].ip
    if ip and not group.peers and not limits.is_listed(ip, PRIVATE) then
        add { name = "ids", title = "a reminder about SmarterMail's IDS rules", on = "group",
            run = function()
                return true, "not checked: unless the controller has a private IPv4 address, add it to "
                    .. "SmarterMail's whitelist (Settings, Security), or its probes may be blocked"
            end }
    end
end

-- ---- All ---------------------------------------------------------------------------------------

--- The checks of a SmarterMail policy.
---@param spec SmarterMailChecks
---@return Check[]
function smartermail_checks.checks(spec)
    local list = {}
    local function add(fields)
        list[#list + 1] = check(fields)
    end
    if spec.cluster then
        on_windows(spec, add)
    else
        on_linux(spec, add)
    end
    if group.share then
        failover(spec, add)
    end
    if group.share and not spec.apart then
        paths(spec, add)
    end
    ports(spec, add)
    licence(spec, add)
    ids(add)
    return list
end

--- The columns of `baton cluster`.
---@param spec SmarterMailChecks
---@return Check[]
function smartermail_checks.columns(spec)
    local list = {}
    local function column(name, title, r, yes, no)
        list[#list + 1] = check { name = name, title = title, run = function(node)
            local so, detail = resource.runs(r, node)
            return so, so == nil and detail or so and yes or no
        end }
    end
    if spec.cluster then
        column("host-state", "HOST STATE", spec.cluster, "started", "stopped")
    end
    if spec.address and group.floating then
        column("floating", "ADDRESS HERE", spec.address, "yes", "no")
    end
    column("service", "SERVICE", spec.mail, "runs", "stopped")
    if spec.web then
        column("pool", "POOL", spec.web, "started", "stopped")
    end
    return list
end

return smartermail_checks
