--- The probe of a mail server's DNS resolver. Without one, a server defers real mail, and still accepts the SMTP probe.
---
--- It asks for a name outside the site, which caches may keep, and for a new name in the recipient's domain, which they
--- can't have. A name counts once it has got an answer on any node, so a site without DNS loses nothing.

local known_ports    = require "known_ports"
local postfix_script = require "postfix_script"
local remote         = require "remote"
local tables         = require "tables"

local resolver = {}

local IS_WINDOWS  = remote.on_windows()
local ASK         = script_file(IS_WINDOWS and "mail/resolver.ps1" or "mail/resolver.pl")
local FIND_CHROOT = postfix_script.FOR_INSTANCE .. script_file "mail/resolv_conf.sh"

local OUTSIDE_NAME = "example.org" -- RFC 2606
local DNS_PORT     = 53
local SYSTEM_FILE  = "/etc/resolv.conf"
local UNANSWERED   = 64  -- the scripts exit with this plus a bit for each name without an answer
local WAIT         = 3   -- seconds for an answer
local TIMEOUT      = IS_WINDOWS and 15 or WAIT + 3
local QUIET_EVERY  = 15  -- seconds between runs while all is well
local RETRY_EVERY  = 60  -- and while no resolver has ever answered
local CHROOT_EVERY = 600 -- seconds between looks at Postfix's chroot

---@class ResolverProbe
---@field list ResourceList
---@field names string[]
---@field postfix? PostfixInstance
---@field answered integer  a bit for each name that has ever got an answer
---@field files table<Node, { path: string, expires: number }>
---@field doubts table<Node, { text: string, expires: number }>  the last result, while no resolver has ever answered

-- Returns the resolv.conf that counts. Postfix gets its own copy when it starts, and keeps it. Waits.
---@param self ResolverProbe
---@param node Node
---@return string
local function find_file(self, node)
    local runs_postfix = self.postfix and (node.owns_group or not self.postfix.is_moved)
    if not runs_postfix then
        return SYSTEM_FILE
    end
    local known = self.files[node]
    if not known or now() >= known.expires then
        local result = node:exec { command = remote.shell(FIND_CHROOT, self.postfix.config), query = "chroot",
            timeout = 2 }
        known = { path = result.ok and result.out:match "^/[^\n]*" or SYSTEM_FILE,
            expires = now() + (result.ok and CHROOT_EVERY or RETRY_EVERY) }
        self.files[node] = known
    end
    return known.path
end

-- Waits.
---@param self ResolverProbe
---@param node Node
---@return Result
local function ask(self, node)
    local fields = { query = "resolver", timeout = TIMEOUT, per_server = true }
    if IS_WINDOWS then
        return require("powershell").run(node, fields, ASK, table.concat(self.names, ","))
    end
    fields.command = { "perl", "-e", ASK, find_file(self, node), tostring(WAIT), table.unpack(self.names) }
    return node:exec(fields)
end

-- Waits.
---@param self ResolverProbe
---@param node Node
---@return boolean?, string
local function check_resolver(self, node)
    local has_worked, doubt = self.list:has_ever_passed(self.list.resolver), self.doubts[node]
    if doubt and not has_worked and now() < doubt.expires then
        return nil, doubt.text
    end
    local result, all = ask(self, node), (1 << #self.names) - 1
    local unanswered = result.ok and 0 or result.failed and result.code - UNANSWERED
    local text
    if not (result.ok or unanswered and unanswered > 0 and unanswered < 4) then
        text = remote.format_error(result)
    else
        self.answered = self.answered | all & ~unanswered
        text = "DNS does not answer: " .. result.out:match "[^\r\n]*"
        local is_silent = unanswered & all == all
        if unanswered & self.answered ~= 0 or is_silent and has_worked then
            self.files[node] = nil
            return false, text
        elseif not is_silent then
            return true, "DNS answers"
        end
    end
    self.doubts[node] = { text = text, expires = now() + RETRY_EVERY }
    return nil, text
end

-- Returns true for a DNS server.
---@param r Resource
---@return boolean
local function serves_dns(r)
    local dns = known_ports.get(DNS_PORT)
    local program = (r.unit or ""):match "^%w+"
    return r.port == DNS_PORT or (program ~= nil and (" " .. dns.services .. " "):find(" " .. program .. " ") ~= nil)
end

--- Returns the probe. If a DNS server moves with the group, a standby lacks it by design, and is not asked.
---@param list ResourceList
---@param recipient? string  that of the SMTP probe
---@param postfix? PostfixInstance
---@return Probe
function resolver.make_probe(list, recipient, postfix)
    local domain = (recipient or ""):match "@([%w][%w.-]*%.%a[%w-]*)$"
    local self = { list = list, names = { OUTSIDE_NAME, domain and "*." .. domain }, answered = 0, files = {},
        doubts = {}, postfix = postfix }
    return probe.custom { every = list.settings.every, quiet_every = QUIET_EVERY, timeout = TIMEOUT + 3, fall = 3,
        rise = 2, pure = true, on = tables.find(list, serves_dns) and "active" or nil,
        run = function(node) return check_resolver(self, node) end }
end

return resolver
