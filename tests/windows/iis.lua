-- IIS: the cmdlets of the module WebAdministration. A server has its Default Web Site on all addresses beside
-- SmarterMail's, as every installation of IIS does. Tests may set host.bindings, host.certificate (a thumbprint), and
-- host.pool_user.

local calls = require "calls"

local iis = {}

local cmdlets = calls.cmdlets

-- Stop-WebAppPool ends before the pool's process does; until then the pool is "Stopping".
function iis.settle(host)
    for name, state in pairs(host.pools) do
        host.pools[name] = state == "Stopping" and host.lab.now() >= host.stops_at and "Stopped" or state
    end
end

function iis.boot(host)
    for name in pairs(host.pools) do
        host.pools[name] = "Started"
    end
end

--- The bindings of SmarterMail's site, as "ADDRESS:PORT:HOST".
function iis.bindings(host)
    return host.bindings or { (host.nlb.address or "*") .. ":80:" }
end

local function list_sites(host)
    local pool = next(host.pools)
    return {
        { name = "Default Web Site", pool = "DefaultAppPool", path = "%SystemDrive%\\inetpub\\wwwroot", "*:80:" },
        pool and { name = host.site or "SmarterMail", pool = pool,
            path = "C:\\Program Files (x86)\\SmarterTools\\SmarterMail\\MRS", table.unpack(iis.bindings(host)) },
    }
end

local function pool_state(host, args)
    return host.pools[args.name]
        or calls.fail("Cannot find path 'IIS:\\AppPools\\%s' because it does not exist.", args.name)
end

local function change(host, args, wanted, state)
    if pool_state(host, args) == wanted then
        calls.fail("The application pool is already in the %s state.", wanted:lower())
    elseif pool_state(host, args) == "Stopping" then
        calls.fail("The service cannot accept control messages at this time. (Exception from HRESULT: 0x80070425)")
    end
    host.pools[args.name], host.stops_at = state, host.lab.now() + host.delays.pool_cancel_request
    host.lab.note(host, "pool %s %s", args.name, wanted)
end

cmdlets["start-webapppool"] = function(host, args) change(host, args, "Started", "Started") end
cmdlets["stop-webapppool"] = function(host, args) change(host, args, "Stopped", "Stopping") end

cmdlets["restart-webapppool"] = function(host, args)
    if pool_state(host, args) ~= "Started" then
        calls.fail("You have to start stopped application pool before restarting it.")
    end
    host.lab.note(host, "pool %s recycled", args.name)
end

--- Implements Get-Item for IIS:\AppPools\NAME.
function iis.write_pool(host, name)
    pool_state(host, { name = name })
    calls.write(calls.object("an application pool", { managedRuntimeVersion = "v4.0", enable32BitAppOnWin64 = false,
        managedPipelineMode = "Integrated", processModel = calls.object("a process model",
            { identityType = host.pool_user and "SpecificUser" or "NetworkService",
                userName = host.pool_user or "" }) }))
end

cmdlets["get-webapppoolstate"] = function(host, args)
    calls.write(calls.object("a pool's state", { Value = pool_state(host, args) }))
end

cmdlets["get-website"] = function(host)
    for _, site in ipairs(list_sites(host)) do
        calls.write(calls.object("a web site",
            { name = site.name, applicationPool = site.pool, physicalPath = site.path }))
    end
end

cmdlets["get-webbinding"] = function(host, args)
    for _, site in ipairs(list_sites(host)) do
        for _, binding in ipairs(site.name == args.name and site or {}) do
            local is_tls = binding:find ":443:"
            calls.write(calls.object("a binding", { protocol = is_tls and "https" or "http",
                bindingInformation = binding, certificateHash = is_tls and host.certificate or "" }))
        end
    end
end

return iis
