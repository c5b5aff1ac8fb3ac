-- IIS: the cmdlets of the module WebAdministration. A server has its Default Web Site on all addresses beside
-- SmarterMail's, as every installation of IIS does. Tests may set host.bindings, and host.pool: the name of the pool.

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
            calls.write(calls.object("a binding",
                { protocol = binding:find ":443:" and "https" or "http", bindingInformation = binding }))
        end
    end
end

return iis
