--- Preflight checks and `baton status --servers` columns for SmarterMail. The checks follow SmarterTools' guide
--- "Configuring SmarterMail for Failover", and the columns SmarterMail's page "Failover Servers".

local advice_text       = require "advice_text"
local bindings          = require "bindings"
local cross_platform    = require "cross_platform"
local data_findings     = require "data_findings"
local nlb               = require "nlb"
local path_scan         = require "path_scan"
local limits            = require "limits"
local remote            = require "remote"
local resource          = require "resource"
local share_account     = require "share_account"
local share_use         = require "share_use"
local smartermail       = require "smartermail"
local smartermail_files = require "smartermail_files"
local tables            = require "tables"
local windows           = require "windows"

local smartermail_checks = {}

---@class SmarterMailChecks
---@field mail Resource         the SmarterMail service
---@field web? Resource         the IIS application pool
---@field cluster? Resource     Windows: the NLB node, if there is one
---@field interface? string     Windows: the NLB cluster's interface
---@field early? boolean        Linux: the service is started before the floating address is added
---@field address? Resource     the first floating address, without NLB
---@field service_folder string the folder of SmarterMail's system files on each server
---@field mail_folder string    the folder of the mail data on each server, before the migration
---@field failover_file? string the path of the failover settings on each server, if not the default
---@field old_paths string[]    path prefixes that were replaced by the share
---@field local_paths? string[] path prefixes that stay on each server's local disk
---@field ports integer[]       the client ports, which must be bound to the floating address
---@field apart? boolean  Baton's login sessions on the servers can't access the share, so the share checks are skipped
---@field licence_days number
---@field licence_until? string the licence's end: "2027-06-30"
---@field api table             the values of the policy's settings

-- Several checks of a node need the same query, so its result is cached for this many seconds, and concurrent callers
-- wait for the first. The time is short, so that the next preflight gets a fresh result.
local CACHE_SECONDS = 10

local function cache_per_node(query)
    local cache = {}
    return function(node)
        local entry = cache[node.name]
        while entry and entry.busy and now() - entry.at < 60 do
            sleep(0.1)
            entry = cache[node.name]
        end
        if not entry or entry.busy or now() - entry.at > CACHE_SECONDS then
            entry = { busy = true, at = now() }
            cache[node.name] = entry
            entry.output = table.pack(query(node))
            entry.busy = false
            entry.at = now()
            if entry.output[1] == nil then -- An error expires at once.
                entry.at = -CACHE_SECONDS
            end
        end
        return table.unpack(entry.output, 1, entry.output.n)
    end
end

local function trim(text)
    return (text:match "^%s*(.-)%s*$")
end

-- Returns a check function that passes the result of `query` to `run`. The check is unknown if the query fails.
local function make_check(query, run)
    return function(node)
        local found, why = query(node)
        if found == nil then
            return nil, why
        end
        return run(node, found)
    end
end

-- ---- failoverConfig.xml ------------------------------------------------------------------------

local function check_failover_json(node, found)
    if not found.lines then
        return "skipped", "the failover settings of this version are not documented"
    end
    local advice = { "Baton does not write %s: edit it on %s when `baton init` or `baton migrate` asks you to",
        { found.path }, node.name }
    if #found.lines > 0 then
        return false, table.concat(found.lines, "; "), advice
    end
    return true, found.path, advice
end

-- Settings that Baton can't read prove nothing. Only failoverConfig.xml is documented, and stands in for a record.
local function check_share_use(spec, node, settings)
    local is_known, detail = share_use.read_record(node, spec)
    if is_known == false and type(settings) == "string" then
        local lines = smartermail_files.diff_xml_settings(node, settings)
        if lines and #lines == 0 then
            is_known, detail = true, "failoverConfig.xml says so"
        end
    end
    local command = { "baton migrate %s", group.name }
    if is_known ~= nil and resource.is_running(spec.mail, node) then
        local uses_share, seen = share_use.inspect(node, spec, is_known)
        if uses_share == false then
            return data_findings.get_grade "configured", seen, {
                "turn failover on in SmarterMail on %s; %s moves its data to the share. If that "
                .. 'file belongs on each server: <set name="local_paths" value="…"/>', node.name, command }
        elseif uses_share and not is_known then
            local done, why = share_use.record(node, spec)
            return done or nil, why or seen
        end
    end
    return is_known, detail, { "%s watches SmarterMail or asks you, and records the result. If batond guards the "
        .. "group, pause it first", command }
end

local function add_failover_checks(spec, add)
    -- Returns a node's SmarterMail failover settings: the text of the XML file, or a JsonFailover.
    local read_failover = cache_per_node(function(node)
        local found, why = smartermail_files.read_json_failover(node, spec)
        if found == false then
            return smartermail_files.read_failover_file(node, smartermail_files.failover_xml_path(node, spec))
        end
        return found, why
    end)

    add { name = "failover-config", title = "SmarterMail's failover settings name the share and the floating IP",
        timeout = 60, run = make_check(read_failover, function(node, text)
            if type(text) == "table" then
                return check_failover_json(node, text)
            end
            local path = smartermail_files.failover_xml_path(node, spec)
            local advice = { "baton init %s writes this "
                .. "file; or edit %s on %s by hand. While the mail is not on the share, the <group> needs "
                .. 'awaits="migrate"', group.name, { path }, node.name }
            if text == "" then
                return false, path .. " does not exist", advice
            end
            local lines, why = smartermail_files.diff_xml_settings(node, text)
            if not lines then
                return false, why, advice
            elseif #lines > 0 then
                return false, table.concat(lines, "; "), advice
            end
            return true, smartermail_files.shared_service_path(node)
        end) }

    add { name = "share-used", title = "SmarterMail takes its data from the share", timeout = share_use.TIMEOUT,
        run = make_check(read_failover, function(node, settings)
            if spec.apart then
                return "skipped", "Baton does not log in to the share"
            end
            return check_share_use(spec, node, settings)
        end) }

    add { name = "failover-same", title = "failoverConfig.xml is the same on all servers", on = "group", timeout = 90,
        run = function()
            local first = group.nodes[1]
            local others = {}
            local wanted, why = read_failover(first)
            for i = 2, #group.nodes do
                local text, failed = read_failover(group.nodes[i])
                if not wanted then
                    return nil, why
                elseif not text then
                    return nil, failed
                elseif type(text) == "table" and type(wanted) == "table" then
                    return true, "not needed: this version has JSON settings"
                elseif text ~= wanted then
                    others[#others + 1] = group.nodes[i].name
                end
            end
            if #others == 0 then
                return true, "identical"
            end
            local names = table.concat(others, ", ")
            local path = smartermail_files.failover_xml_path(first, spec)
            return false, ("not as on %s: %s"):format(first.name, names),
                { "copy %s from %s to %s", { path }, first.name, { names } }
        end }
end

-- ---- Paths -------------------------------------------------------------------------------------

local SIZE_MAX = 4 << 20 -- bytes; scanning a larger file would keep a server busy

local SUM = 'sha256sum -- "$1" && wc -c <"$1"'
local WIN_SUM = script_file "smartermail_checks/sum.ps1"

-- Returns a function that scans a file for paths. The result is cached until the file's hash changes.
local function make_path_scanner(rules)
    local known = {}
    return function(node, path)
        local result = cross_platform.run_as_owner_of(path, node, 60, SUM, WIN_SUM, path)
        local sum, size = result.out:match "^(%x+).-(%d+)%s*$"
        if not result.ok or not sum then
            return nil, ("can't say: %s (%s)"):format(remote.format_error(result), path)
        elseif tonumber(size) > SIZE_MAX then
            return nil, ("%s has %d MiB, too large for this check"):format(path, tonumber(size) >> 20),
                { "baton migrate %s --dry-run checks it", group.name }
        end
        local entry = known[path]
        if not entry or entry.sum ~= sum then
            local counts, why = path_scan.scan_file(node, path, rules)
            if not counts then
                return nil, why
            end
            entry = { sum = sum, counts = counts }
            known[path] = entry
        end
        return entry.counts
    end
end

-- Scans the files of the shared Service folder. Returns their number, those with old paths, and paths to local disks.
local function scan_system_files(node, folder, count)
    local list, why = smartermail_files.list_system_files(node, folder)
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
        local own, unseen = smartermail_files.filter_local_paths(node, counts.others, folder)
        if not own then
            return nil, unseen
        end
        found.own = tables.join(found.own, own)
    end
    return found
end

local function evaluate_path_scan(found, spec)
    local wrong, to_do = {}, {}
    if #found.old > 0 then
        wrong[1] = "old paths: " .. table.concat(found.old, ", ")
        to_do[1] = { "baton migrate %s rewrites the old paths", group.name }
    end
    if #found.own > 0 then
        wrong[#wrong + 1] = "paths on a local disk, not on the share: " .. table.concat(found.own, ", ")
        to_do[#to_do + 1] = smartermail_files.advise_on_paths(found.own, group.share)
    end
    if #wrong > 0 then
        return data_findings.get_grade "configured", table.concat(wrong, "; "), advice_text.join(to_do, "; ")
    end
    return true, ("%d files, no path to %s"):format(found.files, table.concat(spec.old_paths, ", "))
end

local function add_paths_check(spec, add)
    local count = make_path_scanner(smartermail_files.make_path_rules(spec))
    add { name = "paths", title = "the paths of domains and settings are on the share", on = "group", timeout = 300,
        run = function()
            -- All servers see the same share, so its files are scanned on the first server that answers.
            local found, why, advice
            for _, node in ipairs(group.nodes) do
                found, why, advice = scan_system_files(node, smartermail_files.shared_service_path(node), count)
                if found then
                    break
                end
            end
            if not found then
                return nil, why, advice
            elseif found.files == 0 then
                return false, "there are no system files in the share's Service folder",
                    { "baton init %s, or baton migrate %s, copies them there", group.name, group.name }
            end
            return evaluate_path_scan(found, spec)
        end }
end

local function add_binding_check(spec, add)
    local address = bindings.format_floating_ips()
    if not address or #spec.ports == 0 then
        return
    end
    local advice = { "in SmarterMail's web interface: Settings, Bindings, IP Address; bind all ports to %s, and none "
        .. "to any other address", { address } }
    add { name = "ports", title = "the ports are bound to the clients' address, and to no other",
        run = function(node)
            local bound, why = bindings.find_misbound_ports(node, spec.ports, smartermail.tls_ports(spec.api))
            local runs, output = resource.is_running(spec.mail, node)
            if not bound or runs == nil then
                return nil, why or output
            elseif #bound.wrong > 0 then
                return false, "bound to another address: " .. table.concat(bound.wrong, ", "), advice
            elseif not runs then
                return true, "the service is stopped on this server, and nothing listens"
            elseif bound.missing then
                return false, bound.missing, advice
            end
            return true, "all are bound to " .. address
        end }
end

-- SmarterMail's API has no documented field for the end of the licence, so the administrator gives the date.
local function add_licence_check(spec, add)
    if spec.licence_until then
        smartermail.days_until(spec.licence_until) -- raises the error for an invalid date while the policy is loaded
    end
    add { name = "licence", title = "the licence does not end soon", on = "group",
        advice = "renew the licence, and activate it on the standby and then on the primary: Settings, Activation, "
            .. "Licensing. Then update the setting licence_until",
        run = function()
            if not spec.licence_until then
                return "skipped", 'for a reminder, add <set name="licence_until" value="2027-06-30"/>'
            end
            local left = smartermail.days_until(spec.licence_until)
            return left >= math.max(spec.licence_days, 1), ("until %s, %d days"):format(spec.licence_until, left)
        end }
end

-- ---- Windows -----------------------------------------------------------------------------------

-- Returns the check result "unknown" for a property that Windows did not report.
local function report_missing_property(what)
    return nil, "can't say: Windows reports no " .. what
end

local function is_multicast(mode)
    return mode:lower() == "multicast" or mode:lower() == "igmpmulticast"
end

local function check_nlb_mode(facts)
    local wrong = {}
    for _, rule in ipairs(facts.rule) do
        local mode = (rule[2] or ""):lower()
        if mode == "" then
            return report_missing_property("FilteringMode of the port rule " .. rule[1])
        elseif mode == "multiple" then
            wrong[#wrong + 1] = ("%s: %s"):format(rule[1], rule[2])
        end
    end
    if #facts.rule == 0 then
        return false, "the NLB cluster has no port rule"
    elseif #wrong > 0 then
        return false, table.concat(wrong, ", ")
    end
    return true, ("%d port rules"):format(#facts.rule)
end

local function list_client_ports(spec)
    local list = tables.join(smartermail.tls_ports(spec.api), spec.ports)
    if spec.api.web_port > 0 then
        table.insert(list, spec.api.web_port)
    end
    table.sort(list)
    return list
end

-- Returns true if an NLB port rule passes the TCP port. A rule that is disabled or for UDP only does not.
local function passes_port(rule, port)
    local first, last = rule[1]:match "(%d+)%-(%d+)"
    local mode = (rule[2] or ""):lower()
    local protocol = (rule[3] or ""):lower()
    local is_in_range = port >= tonumber(first) and port <= tonumber(last)
    return is_in_range and mode ~= "disabled" and protocol ~= "udp"
end

local function check_nlb_ports(facts, wanted)
    local missing = {}
    for _, port in ipairs(wanted) do
        if not tables.find(facts.rule, function(rule) return passes_port(rule, port) end) then
            table.insert(missing, port)
        end
    end
    if #missing > 0 then
        return false, "no rule passes TCP port " .. table.concat(missing, ", ")
    end
    return true, table.concat(wanted, ", ")
end

local function check_nlb_addresses(facts)
    local ips = tables.list_field(facts.vip, 1)
    local missing = {}
    for _, one in ipairs(group.addresses) do
        if not tables.find(ips, function(ip) return ip:lower() == one.ip end) then
            table.insert(missing, one.ip)
        end
    end
    local found = table.concat(ips, ", ")
    if #missing > 0 then
        return false, ("%s, not %s"):format(found, table.concat(missing, ", "))
    end
    return true, found
end

local function is_ipv4(ip)
    return ip:find "^[%d.]+$" ~= nil
end

local function format_ipv4_netmask(prefix_length)
    local bits = 0xFFFFFFFF << (32 - tonumber(prefix_length))
    return ("%d.%d.%d.%d"):format(bits >> 24 & 255, bits >> 16 & 255, bits >> 8 & 255, bits & 255)
end

-- Each IPv4 address of the cluster must have the mask of one of the server's own addresses on that interface.
local function check_subnet_masks(facts)
    local cluster_ips = tables.list_field(facts.vip, 1)
    local own_lengths = {}
    for _, address in ipairs(facts.address) do
        local ip, length = table.unpack(address)
        if is_ipv4(ip) and tonumber(length) and not tables.contains(cluster_ips, ip) then
            table.insert(own_lengths, length)
        end
    end
    if #own_lengths == 0 then
        return true, "the interface has no IPv4 address of its own"
    end
    local own_mask = format_ipv4_netmask(own_lengths[1])
    for _, vip in ipairs(facts.vip) do
        local ip, length = table.unpack(vip)
        if is_ipv4(ip) and not tables.contains(own_lengths, length) then
            return false, ("%s has the subnet mask %s, but the server has %s")
                :format(ip, format_ipv4_netmask(length), own_mask)
        end
    end
    return true, own_mask
end

local function add_nlb_checks(spec, add)
    local read_facts = cache_per_node(function(node) return nlb.read_settings(node, spec.interface) end)
    local function advise_on_nlb(node, what)
        return { "in Network Load Balancing Manager, on %s: %s", node.name, { what } }
    end
    local function add_nlb_check(name, title, run)
        add { name = "nlb-" .. name, title = title, timeout = 60, run = make_check(read_facts, run) }
    end
    local function add_node_check(name, title, what, run)
        add_nlb_check(name, title, function(node, facts)
            if not facts[name] then
                return report_missing_property(what)
            end
            local set_command = { "on %s: Set-NlbClusterNode -InterfaceName '%s'", node.name, facts.interface }
            return run(node, facts[name], set_command)
        end)
    end

    add_node_check("mode", "the cluster's operation mode is Multicast", "MulticastSupportEnabled of an NLB cluster",
        function(node, mode)
            return is_multicast(mode), mode, advise_on_nlb(node,
                "Cluster Properties, Cluster Parameters; or: Get-NlbCluster | Set-NlbCluster -OperationMode Multicast")
        end)
    local function add_cluster_check(name, title, evaluate, advice)
        add_nlb_check(name, title, function(node, facts)
            local passed, detail = evaluate(facts)
            return passed, detail, advise_on_nlb(node, advice)
        end)
    end
    local wanted = list_client_ports(spec)
    add_cluster_check("address", "the NLB cluster has the clients' address", check_nlb_addresses,
        "Cluster IP Addresses; or correct ip= of <address> in the configuration")
    add_cluster_check("mask", "the cluster's subnet mask is that of the server", check_subnet_masks,
        "Cluster IP Addresses, Edit")
    add_cluster_check("rules", "the port rules are Single Host", check_nlb_mode,
        "Port Rules, Edit, Filtering Mode: Single Host; or: Get-NlbClusterPortRule | Set-NlbClusterPortRule "
        .. "-NewMode Single")
    add_cluster_check("ports", "the port rules cover the clients' ports",
        function(facts) return check_nlb_ports(facts, wanted) end,
        'Port Rules, Edit, Port range. If clients do not use a port: <set name="tls_ports" value="…"/>, or 0 for '
        .. "smtp_port and the like")
    add_node_check("initial", "the initial host state is Stopped", "ClusterModeOnStart of an NLB node",
        function(_, initial, set_command)
            return initial:lower() == "stopped", initial, { "%s -InitialHostState Stopped", set_command }
        end)
    add_node_check("priority", "the NLB host priority matches the server's position in the group",
        "HostPriority of an NLB node", function(node, priority, set_command)
            local advice = { "%s -HostPriority %d", set_command, node.index }
            if tonumber(priority) ~= node.index then
                return false, ("%s, not %d"):format(priority, node.index), advice
            end
            return true, priority, advice
        end)
end

-- Checks the IIS site's bindings. IIS answers only for their ports and host names, so the web probe must match one.
local function check_iis_bindings(node, set)
    local passed, detail, list = bindings.check_sites(node)
    if not passed then
        return passed, detail, { "on %s, in IIS Manager: Sites, SmarterMail, Bindings: %s", node.name,
            { bindings.format_floating_ips() } }
    elseif set.web_port == 0 then
        return true, detail
    end
    local web_host = (set.web_host or ""):lower()
    local best_port, best_host
    for _, binding in ipairs(list) do
        local port, host = binding:match ":(%d+):([^:]*)$"
        if tonumber(port) == set.web_port then
            if host == "" or host:lower() == web_host then
                return true, detail
            end
            best_port, best_host = set.web_port, host
        elseif not best_port then
            best_port, best_host = tonumber(port), host
        end
    end
    local setting = '<set name="%s" value="%s"/>'
    local settings = {}
    if best_host ~= "" then
        table.insert(settings, { setting, "web_host", best_host })
    end
    if best_port ~= set.web_port then
        table.insert(settings, { setting, "web_port", best_port })
    end
    return false, "the web probe matches none of the site's bindings: " .. detail,
        { "add to the group's <policy>: %s", advice_text.join(settings, "") }
end

local function check_iis_module(node)
    local result = windows.check_modules(node)
    local output = trim(result.out)
    if result.ok and output == "" then
        return report_missing_property("execution policy")
    elseif result.ok then
        return output ~= "Restricted", "loaded, execution policy " .. output,
            { "on %s, in an elevated PowerShell: Set-ExecutionPolicy RemoteSigned", node.name }
    elseif result.failed then
        return false, remote.format_error(result),
            { "on %s: Install-WindowsFeature Web-Scripting-Tools; Set-ExecutionPolicy RemoteSigned", node.name }
    end
    return nil, remote.format_error(result)
end

local function add_windows_checks(spec, add)
    if spec.cluster then
        add_nlb_checks(spec, add)
    end
    if group.share then
        add { name = "share-account", title = "the service's account may write to the share",
            timeout = share_account.TIMEOUT, run = function(node) return share_account.check(spec.mail, node) end }
    end
    if spec.web then
        add { name = "remoting", title = "PowerShell can load the module for IIS", timeout = 60,
            run = check_iis_module }
    end
    add { name = "edition", title = "Windows is not Server Core",
        advice = "SmarterTools does not support Server Core: install Windows Server with the Desktop Experience",
        run = function(node)
            local result = windows.read_installation_type(node)
            if not result.ok then
                return remote.to_unknown(result)
            end
            return not result.out:find "Core", trim(result.out)
        end }
    if spec.web and group.floating then
        add { name = "iis", title = "the web site is bound to the clients' address", timeout = 60,
            run = function(node) return check_iis_bindings(node, spec.api) end }
    end
end

-- ---- Linux -------------------------------------------------------------------------------------

local NONLOCAL = '[ "$(cat /proc/sys/net/$1/ip_nonlocal_bind)" = 1 ] || exit 3'
local LINK = '[ -e "/sys/class/net/$1" ] || exit 3'

local function run_check_script(node, script, yes, no, value)
    local result = node:exec { command = remote.shell(script, value), timeout = 25 }
    return remote.to_yes_no(result, { [3] = true }, { yes = yes, no = no })
end

local function add_linux_checks(spec, add)
    if group.floating and spec.early then
        add { name = "nonlocal-bind", title = "the service can bind to the clients' address before it is added",
            run = function(node)
                local passed, detail
                for _, one in ipairs(group.addresses) do
                    local family = one.ip:find(":", 1, true) and "ipv6" or "ipv4"
                    passed, detail = run_check_script(node, NONLOCAL, "ip_nonlocal_bind = 1", "ip_nonlocal_bind = 0",
                        family)
                    if passed == false then
                        return false, detail, { "on %s: echo net.%s.ip_nonlocal_bind=1 "
                            .. ">>/etc/sysctl.d/60-baton.conf; sysctl --system", node.name, family }
                    elseif passed == nil then
                        return nil, detail
                    end
                end
                return passed, detail
            end }
    end
    if group.interface then
        add { name = "interface", title = "the interface for the clients' address exists",
            run = function(node)
                local name = group.interface
                local passed, detail = run_check_script(node, LINK, name, name .. " does not exist", name)
                if passed == false then
                    return false, detail, { "on %s: ip link; correct interface= of <address>", node.name }
                end
                return passed, detail
            end }
    end
end

-- SmarterMail's IDS rules never block these networks. Baton can't read SmarterMail's whitelist.
local PRIVATE = "10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 127.0.0.0/8"

local function add_whitelist_reminder(add)
    local ip = group.addresses[1] and group.addresses[1].ip
    if ip and not limits.is_in_networks(ip, PRIVATE) then
        add { name = "ids", title = "a reminder about SmarterMail's IDS rules", on = "group",
            run = function()
                return "skipped", "unless the controller has a private IPv4 address, add it to "
                    .. "SmarterMail's whitelist (Settings, Security), or its probes may be blocked"
            end }
    end
end

-- ---- Exported functions ------------------------------------------------------------------------

--- Returns the preflight checks of a SmarterMail policy.
---@param spec SmarterMailChecks
---@return Check[]
function smartermail_checks.checks(spec)
    local list = {}
    local function add_check(fields)
        list[#list + 1] = check(fields)
    end
    if spec.mail.system == "windows" then
        add_windows_checks(spec, add_check)
    else
        add_linux_checks(spec, add_check)
    end
    if group.share then
        add_failover_checks(spec, add_check)
    end
    if group.share and not spec.apart then
        add_paths_check(spec, add_check)
    end
    add_binding_check(spec, add_check)
    add_licence_check(spec, add_check)
    add_whitelist_reminder(add_check)
    return list
end

--- Returns the columns that a SmarterMail policy adds to `baton status --servers`.
---@param spec SmarterMailChecks
---@return Check[]
function smartermail_checks.columns(spec)
    local list = {}
    local function add_state_column(name, title, r, yes, no)
        list[#list + 1] = check { name = name, title = title, run = function(node)
            local passed, detail = resource.is_running(r, node)
            if passed == nil then
                return nil, detail
            end
            return passed, passed and yes or no
        end }
    end
    if spec.cluster then
        add_state_column("host-state", "HOST STATE", spec.cluster, "started", "stopped")
    end
    if spec.address and group.floating then
        add_state_column("floating", "ADDRESS HERE", spec.address, "yes", "no")
    end
    add_state_column("service", "SERVICE", spec.mail, "runs", "stopped")
    if spec.web then
        add_state_column("pool", "POOL", spec.web, "started", "stopped")
    end
    return list
end

return smartermail_checks
