-- The cmdlets that Baton's scripts use, on the model of a host. Each is (host, arguments, input) →
-- a value or a list; what fails throws, as with $ErrorActionPreference = 'Stop'.

local powershell = require "powershell"
local volume = require "volume"

local cmdlets = {}

local function throw(format, ...)
    powershell.throw(format:format(...))
end

-- A fault of this cmdlet on this host: { deny = true } throws, { wait = 5 } takes so long.
local function trouble(host, name)
    local fault = host.faults[name]
    if fault == "denied" then
        throw("Access is denied.")
    elseif type(fault) == "number" then
        lab_sleep(fault)
    elseif fault == "hung" then
        host.in_trouble = name
        lab_sleep()
    end
end

-- What changed; and did two hosts serve at once?
local function note(host, what, ...)
    local serving = {}
    host.lab.log[#host.lab.log + 1] = host.name .. ": " .. what:format(...)
    for name, other in pairs(host.lab.hosts) do
        if other.nlb.state == "Started" and other.services.MailService.status == "Running" then
            serving[#serving + 1] = name
        end
    end
    if #serving > 1 then
        host.lab.two = "after " .. host.lab.log[#host.lab.log]
    end
end

cmdlets["import-module"] = function(_, args)
    local known = { networkloadbalancingclusters = true, webadministration = true }
    if not known[args[1]:lower()] then
        throw("The specified module '%s' was not loaded.", args[1])
    end
end

cmdlets["start-process"] = require("processes").start

-- ---- Files -----------------------------------------------------------------------------------

local function path_of(args)
    return args.literalpath or args.path or args[1]
end

cmdlets["test-connection"] = function(host, args)
    trouble(host, "test-connection")
    return args.quiet ~= nil and not host.isolated
end

cmdlets["test-path"] = function(host, args)
    local path = path_of(args)
    return volume.read(host, path) ~= nil or volume.is_folder(host, path) == true
end

local function item_of(host, path)
    local file, code = volume.read(host, path)
    if file then
        return powershell.object("a file", { Name = file.name:match "[^\\]*$", FullName = path, Length = #file.text,
            PSIsContainer = false, IsReadOnly = file.read_only, text = path })
    elseif code == volume.DENIED then
        throw("Access to the path '%s' is denied.", path)
    elseif volume.is_folder(host, path) then
        return { Name = path:match "[^\\]*$", FullName = path, PSIsContainer = true, text = path }
    end
    throw("Cannot find path '%s' because it does not exist.", path)
end

cmdlets["get-item"] = function(host, args)
    return item_of(host, path_of(args))
end

cmdlets["get-childitem"] = function(host, args)
    local out = {}
    local function walk(folder)
        local list, code = volume.list(host, folder)
        if not list and (args.erroraction or ""):lower() ~= "silentlycontinue" then
            throw(code == volume.DENIED and "Access to the path '%s' is denied."
                or "Cannot find path '%s' because it does not exist.", folder)
        end
        for _, one in ipairs(list or {}) do
            out[#out + 1] = not one.folder and item_of(host, one.path)
                or { Name = one.name, FullName = one.path, PSIsContainer = true, text = one.name }
            if one.folder and args.recurse then
                walk(one.path)
            end
        end
    end
    walk(path_of(args))
    return powershell.array(out)
end

cmdlets["get-filehash"] = function(host, args)
    local path = path_of(args)
    local file, code = volume.read(host, path)
    if not file then
        throw(code == volume.DENIED and "Access to the path '%s' is denied."
            or "Cannot find path '%s' because it does not exist.", path)
    end
    assert((args.algorithm or "SHA256"):upper() == "SHA256", "SHA256 is all that is known here")
    return powershell.object("a file's sum", { Hash = lab_sha256(file.text), Algorithm = "SHA256", Path = path })
end

local tools = { throw = throw, trouble = trouble, note = note }
require("services").add_to(cmdlets, tools)
require("addresses").add_to(cmdlets, tools)
require("hyper_v").add_to(cmdlets, tools)
require("iis").add_to(cmdlets, tools)
require("nlb").add_to(cmdlets, tools)
return require("facts").add_to(cmdlets)
