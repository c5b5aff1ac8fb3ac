--- The resource kind for OCF (Open Cluster Framework) agents, by the Resource Agent API 1.1 and without Pacemaker.
--
-- The agents are installed on the nodes, so their meta-data are parsed there: see scripts/ocf.

local commands = require "commands"
local duration = require "duration"
local remote   = require "remote"
local resource = require "resource"

local ocf = {}

local ROOT = "/usr/lib/ocf"

local PROBED_INTERVAL = 30 -- seconds between two runs of the monitor action, if the resource also has a probe

local COMMON  = remote.LIMIT .. script_file "linux/cgroup.sh" .. "\n" .. script_file "commands/unit.sh" .. "\n"
    .. script_file "ocf/common.sh" .. "\n"
local CONTROL = COMMON .. script_file "commands/tag.sh" .. "\n"
local STOPPING = script_file "linux/mounts.sh" .. "\n" .. script_file "linux/disk_users.sh" .. "\n"
    .. script_file "ocf/stop.sh"

local START    = CONTROL .. script_file "systemd/journal.sh" .. "\n" .. script_file "ocf/start.sh"
local STOP     = CONTROL .. STOPPING
local KILL     = CONTROL .. script_file "commands/kill.sh" .. "\n" .. STOPPING
local STATUS   = COMMON .. script_file "ocf/status.sh"
local VALIDATE = COMMON .. script_file "ocf/validate.sh"
local PARSER   = script_file "ocf/meta_data.awk"
local FSTAB    = script_file "ocf/fstab.sh"

-- Shell code that exports the parameters in `parameter_file`. %s is the quoted path.
local READ_FILE = [[while IFS='=' read -r name value || [ -n "$name" ]; do
    case $name in [!#]*) export "OCF_RESKEY_$name=$value" ;; esac
done <%s || exit 5]]

local function index_words(lists)
    local index = {}
    for value, words in pairs(lists) do
        for word in words:gmatch "%S+" do
            index[word] = value
        end
    end
    return index
end

local REPLICATED = "it chooses the primary of a replicated database through Pacemaker's attributes, and Baton has no "
    .. "roles. Keep Pacemaker, or use the database's own tool, such as Patroni for PostgreSQL"

-- The agents of resource-agents 4.12 that need Pacemaker, with the reason. meta_data.awk checks all other agents.
local NEEDS_PACEMAKER = index_words {
    [REPLICATED] = "galera mariadb redis pgsqlms",
    ["this agent runs on several nodes at once, with roles that Pacemaker assigns"] =
        "Stateful conntrackd mpathpersist sg_persist rabbitmq-cluster rabbitmq-server-ha",
    ["this agent only reports to Pacemaker. To keep a group off a node, use <require>"] = "ClusterMon NodeUtilization "
        .. "SysInfo azure-events azure-events-az ethmonitor lxd-info machine-info openstack-info ovsmonitor pingd "
        .. "storage-mon",
    ["this agent reads Pacemaker's node attributes. Use <commands> with the program openstack"] =
        "openstack-cinder-volume openstack-floating-ip openstack-virtual-ip",
    ["this agent relies on Pacemaker to promote it. Use <drbd>; see baton-drbd(7)"] = "drbd",
}

-- These OCF agents mention Pacemaker's programs or roles, but need them only for replication.
local WORKS_ALONE = index_words { [true] = "SAPDatabase SAPInstance VirtualDomain Xen db2 mysql pgsql" }

local DISKS = index_words { [true] = "Filesystem LVM LVM-activate Raid1 ZFS crypt gcp-pd-move iscsi "
    .. "mdraid scsi2reservation sfex vdo-vol" }

local function is_replicated(name, parameters)
    if name == "pgsql" then
        local mode = parameters.rep_mode or "none"
        return mode ~= "none"
    end
    return name == "mysql" and parameters.replication_user
end

-- Returns why the agent needs Pacemaker, if it does.
local function explain_unsupported_agent(provider, name, parameters)
    if provider == "pacemaker" and name ~= "Dummy" then
        return "this OCF agent is a part of Pacemaker"
    elseif provider ~= "heartbeat" and provider ~= "linbit" then
        return nil
    elseif is_replicated(name, parameters) then
        return REPLICATED
    end
    return NEEDS_PACEMAKER[name]
end

-- Returns the provider and the name of "[ocf:][PROVIDER:]NAME", or nil if the text has another form.
local function parse_agent(text)
    text = text:gsub("^ocf:+", "")
    if not text:find ":" then
        text = "heartbeat:" .. text
    end
    return text:match "^(%w[%w_.-]*):(%w[%w_.-]*)$"
end

local function encode_environment(options, provider, agent)
    local variables = { OCF_ROOT = ROOT, OCF_RA_VERSION_MAJOR = 1, OCF_RA_VERSION_MINOR = 1,
        OCF_RESOURCE_INSTANCE = options.name, OCF_RESOURCE_PROVIDER = provider, OCF_RESOURCE_TYPE = agent,
        OCF_EXIT_REASON_PREFIX = "ocf-exit-reason:", BATON_WITHOUT_PACEMAKER = WORKS_ALONE[agent],
        PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" }
    for name, value in pairs(options.parameters or {}) do
        if not tostring(name):find "^[%w_]+$" then
            error(("ocf %s: %q is not the name of a parameter"):format(options.name, name), 0)
        end
        variables["OCF_RESKEY_" .. name] = value
    end
    local lines = {}
    for name, value in pairs(variables) do
        lines[#lines + 1] = ("export %s=%s"):format(name, remote.quote(tostring(value)))
    end
    if options.parameter_file then
        table.insert(lines, READ_FILE:format(remote.quote(options.parameter_file)))
    end
    return to_base64(table.concat(lines, "\n"))
end

-- Returns the FNV-1a hash of a text. It is part of the name of the state directory on a node, so that old and new
-- parameters do not share cached results after an edit.
local function hash_fnv1a(text)
    local value = 0x811c9dc5
    for i = 1, #text do
        value = (value ~ text:byte(i)) * 0x1000193 & 0xffffffff
    end
    return ("%08x"):format(value)
end

-- Preflight -----------------------------------------------------------------------------------------------------

local function has_substring(text, word)
    return word ~= nil and text:find(word, 1, true) ~= nil
end

-- Returns true if the agent's error in `output` may be caused by the resource `earlier` not running.
local function may_cause_error(earlier, r, parameters, output)
    if has_substring(output, earlier.directory) then
        return true
    elseif output:find "couldn't find command" or output:find "binary not" or output:find "program not found" then
        return false
    elseif earlier.address then
        return has_substring(output, earlier.name) or output:find "address" ~= nil
    end
    for _, value in pairs(parameters) do
        if has_substring(tostring(value), earlier.directory) then
            return true
        end
    end
    local are_both_disks = earlier.disk and r.disk
    return are_both_disks or earlier.kind == "commands"
end

local function make_validation_check(r, list, command, parameters)
    return { name = "ocf-" .. r.name, title = ("the agent of %s accepts its parameters"):format(r.name), timeout = 120,
        run = function(node)
            local result = node:exec { command = command, timeout = 100, query = "validation" }
            local reason = result.out:match "^[^\n]*"
            if result.ok then
                return true, "validate-all has passed"
            elseif result.code == 3 then
                return false, reason, { "correct the resource %s, or the agent on %s", r.name, node.name }
            elseif result.code ~= 4 then
                return remote.to_unknown(result)
            end
            for _, earlier in ipairs(list) do
                if earlier == r then
                    break
                elseif may_cause_error(earlier, r, parameters, result.out)
                    and resource.status(earlier, node) ~= "running" then
                    return true, ("only partly checked, because %s is not running: %s"):format(earlier.name, reason)
                end
            end
            return false, reason, { "correct the problem on %s, or the parameters of %s", node.name, r.name }
        end }
end

local function make_fstab_check(r)
    return { name = "fstab-" .. r.name, title = r.directory .. " is not mounted at boot",
        advice = "add noauto to its line in /etc/fstab, or remove that line",
        run = function(node)
            return remote.to_yes_no(node:exec { command = remote.shell(FSTAB, r.directory), timeout = 20 },
                { [3] = true }, { yes = "/etc/fstab does not mount the directory", no = "/etc/fstab mounts it" })
        end }
end

-- The resource kind ---------------------------------------------------------------------------------------------

---@class OcfOptions
---@field name string
---@field agent string  "Filesystem", or with its provider: "heartbeat:Filesystem", "ocf:heartbeat:Filesystem"
---@field parameters? table<string, string|number|boolean>
---@field parameter_file? string  a file on the nodes with more parameters, such as passwords; one NAME=VALUE per line
---@field interval? Duration  time between two runs of the monitor action; by default 30 for a resource with a port or
---   a probe, and otherwise the interval in the agent's meta-data

--- Returns a resource that an OCF agent starts, stops and monitors. Raises an error for an agent that is known to need
--- Pacemaker. A wrong parameter is detected on the nodes: preflight fails, and the resource is not started.
---@param options OcfOptions  also the options of resource.new
---@return Resource
function ocf.agent(options)
    local name = options.name
    local parameters = options.parameters or {}
    if type(name) ~= "string" or type(options.agent) ~= "string" then
        error('ocf.agent needs a name and an agent: ocf.agent { name = "data", agent = "Filesystem" }', 2)
    end
    local provider, agent = parse_agent(options.agent)
    if not agent then
        error(('ocf %s: %q is not an agent, such as "Filesystem" or "PROVIDER:NAME"'):format(name, options.agent), 0)
    end
    local reason = explain_unsupported_agent(provider, agent, parameters)
    if reason then
        error(("ocf %s: the agent %s needs Pacemaker: %s"):format(name, agent, reason), 0)
    end
    local path = ("%s/resource.d/%s/%s"):format(ROOT, provider, agent)
    local environment = encode_environment(options, provider, agent)
    local is_probed = options.port or options.probe or options.probes or options.check
    local usual_interval = is_probed and PROBED_INTERVAL or 0
    local interval = math.ceil(duration.to_seconds(options.interval or usual_interval, "ocf.agent: interval"))
    local function make_agent_command(script)
        return remote.shell(script, commands.unit_name(name), environment, path, PARSER, interval,
            hash_fnv1a(environment))
    end
    local directory
    if agent == "Filesystem" and parameters.directory then
        directory = parameters.directory:gsub("(.)/+$", "%1")
    end
    return resource.new({
        kind = "ocf", name = name, system = "linux", disk = DISKS[agent], tripwire = true, directory = directory,
        start = { command = make_agent_command(START), summary = ("%s start  # %s"):format(path, name) },
        stop = { command = make_agent_command(STOP), summary = ("%s stop  # %s"):format(path, name) },
        kill = make_agent_command(KILL), status = make_agent_command(STATUS),
        checks = function(r, list)
            local checks = { make_validation_check(r, list, make_agent_command(VALIDATE), parameters) }
            if r.directory then
                table.insert(checks, make_fstab_check(r))
            end
            return checks
        end,
    }, options)
end
ocf.agent = require("origin").track("ocf.agent", ocf.agent)

--- Returns the resource of <ocf name= agent= interval= parameter-file=>, with a <set name= value=/> per parameter.
---@param element table  an entry of group.resources
---@return Resource
function ocf.from_xml(element)
    local options = resource.read_attributes(element,
        { name = "string!", agent = "string!", interval = "duration", parameter_file = "string" })
    options.parameters = element.settings
    local ok, made = pcall(ocf.agent, options)
    if not ok then
        error(("%s: %s"):format(element.where, made), 0)
    end
    return made
end

return ocf
