-- Who a PowerShell is, and its login at a share. A host passes on only a login by Basic, which has the password;
-- all others reach a share by New-PSDrive alone, unless `delegated` of the share is true.
-- Tests set host.faults.not_admin, and `user` and `password` of a share.

local processes = require "processes"

local accounts = {}

-- What Windows calls them itself is translated (host.language = "de"); their SIDs are the same everywhere.
local KNOWN = {
    ["Everyone"] = { "S-1-1-0", de = "Jeder" },
    ["NT AUTHORITY\\Authenticated Users"] = { "S-1-5-11", de = "NT-AUTORITÄT\\Authentifizierte Benutzer" },
    ["NT AUTHORITY\\LocalService"] = { "S-1-5-19", de = "NT-AUTORITÄT\\Lokaler Dienst" },
    ["NT AUTHORITY\\NetworkService"] = { "S-1-5-20", de = "NT-AUTORITÄT\\Netzwerkdienst" },
    ["EXAMPLE\\Domain Computers"] = { "S-1-5-21-1-2-3-515", de = "EXAMPLE\\Domänencomputer" },
}

function accounts.shown(host, name)
    return KNOWN[name] and KNOWN[name][host.language] or name
end

-- An NTAccount. Only services know the names LocalSystem and ".\user".
function accounts.identity(host, name, throw)
    local sid = "S-1-5-21-1-2-3-" .. tonumber(lab_sha256(tostring(name):lower()):sub(1, 4), 16) + 1000
    for english, known in pairs(KNOWN) do
        sid = (name == english or name == known.de) and known[1] or sid
    end
    return { text = accounts.shown(host, name), Translate = function()
        if type(name) ~= "string" or name == "LocalSystem" or name:find "^%.\\" then
            throw("Some or all identity references could not be translated.")
        end
        return { Value = sid }
    end }
end

function accounts.may_reach(share)
    local process = processes.current()
    return not process or process.login == "Basic" or share.delegated or process.shares[share]
end

function accounts.add_types(all, host)
    all["security.principal.securityidentifier"] = { text = "System.Security.Principal.SecurityIdentifier" }
    all["security.principal.windowsidentity"] = { GetCurrent = function()
        return { Name = host.name:upper() .. "\\baton" }
    end }
    all.environment.OSVersion = { Version = "10.0.20348.0" }
end

-- New-Object; nil if the class is not one of these.
function accounts.new_object(host, class, arguments, throw)
    if class == "Security.Principal.NTAccount" then
        return accounts.identity(host, arguments[1], throw)
    elseif class == "Security.Principal.WindowsPrincipal" then
        return { IsInRole = function(_, rid) return rid == 544 and not host.faults.not_admin end }
    elseif class == "Net.NetworkCredential" then
        local login = processes.settable({}, "password")
        login.get = { securepassword = function() return { secure = login.password } end }
        return login
    elseif class == "Management.Automation.PSCredential" then
        return { user = arguments[1], password = arguments[2].secure }
    end
end

function accounts.new_drive(host, args, throw)
    local _, share = host.lab.share_of(args.root)
    assert(args.psprovider == "FileSystem" and args.name, "only drives of the file system are made here")
    if not share or not share.reachable or host.faults.no_share then
        throw("The network path was not found", "componentmodel.win32exception", 53)
    elseif args.credential.user ~= share.user or args.credential.password ~= share.password then
        host.lab.refused(host.name, "share")
        throw("The user name or password is incorrect", "componentmodel.win32exception", 1326)
    end
    processes.current().shares[share] = true
    return { text = args.name }
end

return accounts
