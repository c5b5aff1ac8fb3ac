--- What a Windows standby must have in common with the active node. No access list is interpreted: an account that
--- works on the active node is taken to work on the standby.

local iis     = require "iis"
local nlb     = require "nlb"
local tables  = require "tables"
local windows = require "windows"

local windows_comparison = {}

---@class Fact
---@field what string    "the account of MailService"
---@field value? string  nil: Windows does not report it
---@field key? string    is compared instead of `value`
---@field advice string

-- An account of the server itself is compared by its name. Any other has several names, so its SID is preferred.
local function describe_account(name, facts, advice)
    local domain, user = (facts.account or ""):lower():match "^(.*)\\(.*)$"
    local is_local = domain == "." or domain == (facts.computer or ""):lower()
    return { what = "the account of " .. name, value = facts.account, advice = advice,
        key = is_local and ".\\" .. user or facts.sid }
end

local function get_pool_name(r)
    return r.name:match "^pool (.*)"
end

-- Each of these functions waits, and returns a list of Facts about a resource, or nil and an error.

local function read_service_account(node, r)
    local facts, why = windows.read_service(node, r.name)
    return facts and { describe_account(r.name, facts,
        ("Services, %s, Log On: enter the same account. An update may have reset it"):format(r.name)) }, why
end

local function read_pool_account(node, r)
    local facts, why = iis.read_pool(node, get_pool_name(r))
    return facts and { describe_account("the " .. r.name, facts,
        "IIS Manager, Application Pools, Advanced Settings, Identity: enter the same account") }, why
end

local function read_service_version(node, r)
    local facts, why = windows.read_service(node, r.name)
    return facts and { { what = "the version of " .. r.name, value = facts.version or "unknown",
        advice = "install the same version on all servers; a newer one may convert the shared files" } }, why
end

local function read_service_settings(node, r)
    local facts, why = windows.read_service(node, r.name)
    return facts and { { what = "the argument list of " .. r.name, value = facts.arguments or "empty",
        advice = ('compare on both servers: sc.exe qc "%s"'):format(r.name) } }, why
end

local function read_pool_settings(node, r)
    local facts, why = iis.read_pool(node, get_pool_name(r))
    if not facts then
        return nil, why
    end
    local bindings, certificates = iis.list_bindings(node, get_pool_name(r))
    local list = { { what = "the runtime of the " .. r.name, value = facts.runtime,
        advice = "IIS Manager, Application Pools, Advanced Settings" } }
    for _, binding in ipairs(bindings or {}) do
        local thumbprint = certificates[binding]
        list[#list + 1] = { what = ("the IIS binding %s"):format((binding:gsub("^[^*].-:(%d+:[^:]*)$", "*:%1"))),
            value = thumbprint == "" and "present without a certificate"
                or "present with the certificate " .. thumbprint,
            advice = "IIS Manager, Sites, Bindings: add the same binding, and import the same certificate" }
    end
    return bindings and list, certificates
end

-- Nodes with different settings never converge.
local function read_cluster_settings(node, r)
    local facts, why = nlb.read_settings(node, r.interface)
    local rules, advice = {}, "Network Load Balancing Manager, Cluster Properties"
    for i, rule in ipairs(facts and facts.rule or {}) do
        rules[i] = table.concat(rule, " ")
    end
    table.sort(rules)
    return facts and { { what = "the list of NLB port rules", value = table.concat(rules, ", "), advice = advice },
        { what = "NLB's operation mode", value = facts.mode, advice = advice } }, why
end

local TOPICS = {
    { name = "account", title = "the accounts are as on the active node",
        service = read_service_account, ["iis-pool"] = read_pool_account },
    { name = "version", title = "the version is as on the active node", service = read_service_version },
    { name = "same-settings", title = "the settings are as on the active node",
        service = read_service_settings, ["iis-pool"] = read_pool_settings, nlb = read_cluster_settings },
}

local function fetch_facts(topic, resources, node)
    local all = {}
    for _, r in ipairs(resources) do
        local facts, why = (topic[r.kind] or function() return {} end)(node, r)
        local missing = tables.find(facts or {}, function(fact) return not fact.value end)
        if missing or not facts then
            return nil, ("can't inspect %s: %s"):format(node.name,
                missing and "Windows does not report " .. missing.what or why)
        end
        all = tables.join(all, facts)
    end
    return all
end

local function compare_facts(own, wanted, node, active)
    for _, fact in ipairs(wanted) do
        local found = tables.find(own, function(one) return one.what == fact.what end)
        if not (found and (found.value:lower() == fact.value:lower() or found.key and found.key == fact.key)) then
            return ("%s is %s here, but %s on %s"):format(fact.what, found and found.value or "missing", fact.value,
                active.name), ("on %s: %s"):format(node.name, fact.advice)
        end
    end
end

--- Returns the topics that apply to these resources, each with the functions for make_check in comparison.lua.
---@param resources Resource[]
---@return { name: string, title: string, fetch: function, compare: function }[]
function windows_comparison.list_topics(resources)
    local list = {}
    for _, topic in ipairs(TOPICS) do
        list[#list + 1] = tables.find(resources, function(r) return type(topic[r.kind]) == "function" end)
            and { name = topic.name, title = topic.title, compare = compare_facts,
                fetch = function(node) return fetch_facts(topic, resources, node) end } or nil
    end
    return list
end

return windows_comparison
