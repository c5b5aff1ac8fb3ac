-- How the hosts of the model are set up, for the cmdlets that `baton preflight` asks: as it should be,
-- until a test changes it. lab.server01.nlb.initial, .bindings, .policy, .services.MailService.account,
-- and lab.shares[…].access.

local accounts = require "accounts"
local powershell = require "powershell"

local facts = {}

local RIGHTS = { FullControl = 2032127, Modify = 197055, ["Modify, Synchronize"] = 1245631, Read = 131209 }
local MODES = { Automatic = "Auto", Manual = "Manual", Disabled = "Disabled" }

function facts.add_to(cmdlets)
    local instances = cmdlets["get-ciminstance"]

    cmdlets["get-ciminstance"] = function(host, args)
        local list = instances(host, args)
        for _, item in ipairs(args.classname == "Win32_Service" and list or {}) do
            local service = host.services[item.Name]
            item.StartMode = MODES[service.start]
            item.StartName = accounts.shown(host, service.account or "EXAMPLE\\smartermail")
        end
        return list
    end

    cmdlets["get-executionpolicy"] = function(host)
        return host.policy or "RemoteSigned"
    end

    cmdlets["get-acl"] = function(host, args)
        local root, share = host.lab.share_of(args.literalpath or args.path or args[1])
        if not root or not share.reachable then
            powershell.throw("Cannot find path because it does not exist.")
        elseif not accounts.may_reach(share) then
            powershell.throw("Attempted to perform an unauthorized operation.")
        end
        local rules = {}
        for i, one in ipairs(share.access or { { "EXAMPLE\\smartermail", "Modify, Synchronize" } }) do
            local kind = one[3] or "Allow"
            rules[i] = powershell.object("an access rule", {
                IdentityReference = accounts.identity(host, one[1], powershell.throw), IsInherited = false,
                FileSystemRights = powershell.enum(one[2], RIGHTS[one[2]]),
                AccessControlType = powershell.enum(kind, kind == "Allow" and 0 or 1) })
        end
        return powershell.object("a folder's rights", { Access = powershell.array(rules) })
    end

    cmdlets["new-psdrive"] = function(host, args)
        return accounts.new_drive(host, args, powershell.throw)
    end

    return cmdlets
end

return facts
