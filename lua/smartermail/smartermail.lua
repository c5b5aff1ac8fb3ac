--- SmarterMail: the settings that its policies share, and probes of its ports and of its API.

local defaults = require "defaults"
local json     = require "json"
local seconds  = require "duration".words
local settings = require "settings"

local smartermail = {}

local SETTINGS = {
    -- Where the service listens; 0: not probed.
    smtp_port        = settings.integer(25, 0, 65535),
    submission_port  = settings.integer(587, 0, 65535),
    imap_port        = settings.integer(143, 0, 65535),
    pop3_port        = settings.integer(110, 0, 65535),
    web_port         = settings.integer(80, 0, 65535),
    web_path         = "/",
    web_host         = settings.optional "string", -- if the site is bound to a host name
    tls_ports        = "465,993,995", -- not probed; preflight checks their bindings and the NLB rules
    shared_port      = false, -- true: another program listens on the first mail port, at another address

    -- SmarterMail's own API (version 17 and newer); used only if url, user and secret are set.
    api_url          = settings.optional "string", -- https, because a password is sent
    api_user         = settings.optional "string", -- a system administrator
    api_secret       = settings.optional "string", -- name of the <secret> with the password
    api_ca_file      = settings.optional "string", -- instead of the system's
    api_services     = settings.optional "string", -- that must run, by the API's names: "smtp, imap"
    api_every        = settings.number(30, 1),
    spool_growth     = settings.number(500, 0), -- alert at this many more messages within spool_over; 0: off
    spool_over       = settings.number(900, 1),
    licence_days     = settings.number(14, 0), -- alert if fewer days are left; 0: off
    licence_every    = settings.number(21600, 1),
    licence_until    = settings.optional "string", -- "2027-06-30", if the API does not report it

    -- For preflight, baton init and baton migrate.
    old_paths        = settings.paths(), -- prefixes besides mail_folder that became the share, comma-separated
    local_paths      = settings.paths(), -- prefixes that each server has on its own disk
    failover_file    = settings.path(), -- failoverConfig.xml in the service folder, or Settings/failoverConfig.json
    copy_deadline    = settings.number(172800, 1), -- for one pass of a copy
}

--- Read the settings of every policy, those of SmarterMail, and `rules`.
---@param rules table<string, any>  as of settings.read
---@return table<string, any>
function smartermail.read_settings(rules)
    for name, rule in pairs(SETTINGS) do
        rules[name] = rule
    end
    return defaults.read(rules)
end

-- ---- Its ports -------------------------------------------------------------------------------

---@class SmarterMailPorts  as the shipped policies have them; 0: not asked
---@field smtp_port integer
---@field submission_port integer
---@field imap_port integer
---@field pop3_port integer
---@field web_port integer
---@field web_path string
---@field web_host? string
---@field tls_ports string|integer

local PORTS = {
    { "smtp", "smtp" }, { "submission", "smtp" }, { "imap", "imap" }, { "pop3", "pop3" }, { "web", "http" },
}

-- It listens on the floating address, and on no other.
local function via()
    return group.floating and "floating" or "node"
end

-- The certificate is not verified: the next server would have the same one.
local function web_probe(set)
    local scheme = set.web_port == 443 and "https" or "http"
    if set.web_host then
        return probe.http { url = ("%s://%s:%d%s"):format(scheme, set.web_host, set.web_port, set.web_path),
            verify = false, via = via() }
    end
    return probe.http { scheme = scheme, port = set.web_port, path = set.web_path, verify = false, via = via() }
end

--- Probes of what clients use, for `probes` of a resource: smtp, submission, imap, pop3, web.
---@param set SmarterMailPorts
---@return table<string, Probe>
function smartermail.client_probes(set)
    local probes = {}
    for _, one in ipairs(PORTS) do
        local name, kind = one[1], one[2]
        local port = set[name .. "_port"]
        if port > 0 then
            probes[name] = name == "web" and web_probe(set) or probe[kind] { port = port, via = via() }
        end
    end
    return probes
end

--- The ports of mail that are asked; not that of web mail, which IIS binds as it likes.
---@param set SmarterMailPorts
---@return integer[]
function smartermail.mail_ports(set)
    local list = {}
    for _, one in ipairs(PORTS) do
        local port = set[one[1] .. "_port"]
        if port > 0 and one[2] ~= "http" then
            list[#list + 1] = math.tointeger(port)
        end
    end
    return list
end

--- The ports of `tls_ports`.
---@param set SmarterMailPorts
---@return integer[]
function smartermail.tls_ports(set)
    local list = {}
    for port in tostring(set.tls_ports):gmatch "[^,%s]+" do
        list[#list + 1] = port:find "^%d+$" and tonumber(port)
            or error(('tls_ports: %q is not a port; write them like "465, 993"'):format(port), 0)
    end
    return list
end

-- ---- Its API ---------------------------------------------------------------------------------

-- SmarterMail 17 and up. A token lives for about a quarter of an hour.
local TOKEN_LIFE = 600

-- Seconds after a refused login. SmarterMail's brute force rules lock the account, or block the address.
local LOGIN_PAUSE = 900
local LOGIN_REFUSED = { [400] = true, [401] = true, [403] = true, [429] = true }

---@class SmarterMailApi
---@field url string           "https://mail.example.org"; https, because a password is sent
---@field user string          a system administrator
---@field secret string        name of the <secret> with the password
---@field ca_file? string
---@field verify? boolean      (true)
---@field timeout? number      seconds for one answer (5)

local function host_of(node)
    return group.floating and group.floating:match("^[^/]*") or node.address
end

-- Asks on behalf of all probes of one API, with one token. The question goes out with `asks` for
-- the simulated world, which has no JSON: it says yes or no.
local function api_client(api)
    local token, until_time, paused_until, refusal = nil, 0, -math.huge, nil
    local timeout = api.timeout or 5

    local function call(node, path, fields)
        fields.url, fields.connect_to = api.url:gsub("/+$", "") .. "/api/v1/" .. path, host_of(node)
        fields.ca_file, fields.verify, fields.timeout = api.ca_file, api.verify, timeout
        return http(fields)
    end

    local function log_in(node)
        if now() < paused_until then
            return false, ("%s (next login within %d s, or after `baton reload`)"):format(refusal, LOGIN_PAUSE)
        end
        local result = call(node, "auth/authenticate-user", {
            method = "POST", headers = { ["Content-Type"] = "application/json" },
            body = ('{"username":%s,"password":"{{secret}}"}'):format(json.quote(api.user)),
            body_secret = api.secret, asks = "api.up",
        })
        local answer = result.out == "yes" and { accessToken = "simulated" } or result.ok and json.read(result.out)
        token = type(answer) == "table" and type(answer.accessToken) == "string" and answer.accessToken or nil
        until_time = now() + TOKEN_LIFE
        refusal = result.ok and "it gives no token" or result.detail
        if not token and (result.ok or LOGIN_REFUSED[result.code]) then
            paused_until = now() + LOGIN_PAUSE
        end
        return token ~= nil, refusal
    end

    return function(node, path, asks, read)
        if not token or now() > until_time then
            local known, why = log_in(node)
            if not known then
                return nil, "API login failed: " .. why
            end
        end
        local result = call(node, path, { headers = { Authorization = "Bearer " .. token }, asks = asks })
        if result.out == "yes" or result.out == "no" then
            return result.out == "yes", result.detail
        elseif result.code == 401 then
            token = nil
            return nil, "the API's token has expired"
        elseif not result.ok then
            return nil, "the API: " .. result.detail
        end
        local answer, why = json.read(result.out)
        if type(answer) ~= "table" then
            return nil, "the API: " .. (why or "unexpected answer")
        end
        return read(answer, node)
    end
end

-- ---- Do its services run?

local function has(list, name)
    for _, one in ipairs(list) do
        if one == name then
            return true
        end
    end
    return false
end

local function services_run(wanted)
    return function(answer)
        local listed = answer.services
        if type(listed) ~= "table" then
            return nil, "the API lists no services"
        end
        local down, off = {}, {}
        for name, runs in pairs(listed) do
            local list = has(wanted, name) and down or off
            list[#list + 1] = runs ~= true and name or nil
        end
        for _, name in ipairs(wanted) do
            if listed[name] == nil then
                return nil, ("the API knows no service %q"):format(name)
            end
        end
        if #down > 0 then
            return false, "not running: " .. table.concat(down, ", ")
        elseif #off > 0 then
            return true, "switched off: " .. table.concat(off, ", ")
        end
        return true, "all its services run"
    end
end

-- ---- Does its spool grow?

-- It grows when it has more than `growth` messages more than `over` seconds ago, and was never
-- shorter than then in between.
local function spool_grows(growth, over)
    local samples, whose = {}, nil

    return function(answer, node)
        if type(answer.counts) ~= "table" then
            return nil, "the API gives no message count"
        end
        local count, at = 0, now()
        for name, n in pairs(answer.counts) do
            local is_limit = tostring(name):lower():find "limit" -- "spool_limit": 50000 stands among them
            count = count + (math.type(n) and not is_limit and math.tointeger(math.floor(n)) or 0)
        end
        if whose ~= node.name then
            samples, whose = {}, node.name
        end
        samples[#samples + 1] = { at = at, count = count }
        while samples[2] and samples[2].at <= at - over do
            table.remove(samples, 1)
        end
        local first, least = samples[1], count
        for _, sample in ipairs(samples) do
            least = math.min(least, sample.count)
        end
        local words = ("%d messages in the spool"):format(count)
        if first.at <= at - over and least >= first.count and count - first.count > growth then
            return false, ("%s, %d more than %s ago"):format(words, count - first.count, seconds(at - first.at)), count
        end
        return true, words, count
    end
end

-- ---- How long is it licensed?

-- Days from 1970-01-01 to a date of the Gregorian calendar.
local function day_of(year, month, day)
    if month <= 2 then
        year, month = year - 1, month + 12
    end
    return 365 * year + year // 4 - year // 100 + year // 400 + (153 * (month - 3) + 2) // 5 + day - 719469
end

-- Days from now to the date that a text begins with; nil where it begins with none that exists.
local function days_to(text)
    local year, month, day = text:match "^(%d%d%d%d)%-(%d%d)%-(%d%d)"
    year, month, day = tonumber(year), tonumber(month), tonumber(day)
    if year and month >= 1 and month <= 12 and day >= 1
        and day_of(year, month, day) < day_of(year, month + 1, 1) then
        return day_of(year, month, day) - math.floor(wall() / 86400)
    end
end

-- SmarterMail runs on without it, and gets no new versions.
local function is_about_upgrades(name)
    return name:find("upgrade", 1, true) ~= nil
end

-- What the answer looks like is not written down: a number that has "day" in its name, or a date
-- that has "expir", at any depth; the smallest of those whose names `counts` takes.
local function days_left(value, name, counts)
    local least
    if type(value) == "table" then
        for key, item in pairs(value) do
            local days = days_left(item, type(key) == "string" and key:lower() or name, counts)
            least = days and math.min(days, least or days) or least
        end
    elseif not counts(name) then
        return nil
    elseif math.type(value) and name:find("day", 1, true) then
        least = math.tointeger(math.floor(value))
    elseif type(value) == "string" and name:find("expir", 1, true) then
        least = days_to(value)
    end
    return least
end

local function licence_lasts(days)
    return function(answer)
        local left = days_left(answer, "", function(name) return not is_about_upgrades(name) end)
        local upgrades = days_left(answer, "", is_about_upgrades)
        if left then
            return left >= days, ("the licence ends in %d days"):format(left), left
        end
        return true, "the API reports no end of the licence"
            .. (upgrades and ("; its upgrades end in %d days"):format(upgrades) or "")
    end
end

-- Asks no more often than that, and says in between what was said last. As a probe with such an
-- `every` it would be unknown for hours.
local function seldom(every, ask)
    local said, at, whose
    return function(node)
        if not said or whose ~= node.name or now() - at >= every then
            said, at, whose = table.pack(ask(node)), now(), node.name
            if said[1] == nil then
                local unknown = said
                said = nil
                return table.unpack(unknown, 1, unknown.n)
            end
        end
        return table.unpack(said, 1, said.n)
    end
end

-- An alert when it begins, and once a day while it lasts.
local function alerting(what, ask)
    local alerted
    return function(node)
        local so, detail, value = ask(node)
        if so then
            alerted = nil
        elseif so == false and (not alerted or now() - alerted >= 86400) then
            alerted = now()
            log("alert", ("%s on %s: %s"):format(what, node.name, detail))
        end
        return so, detail, value
    end
end

-- ---- As probes

-- The names in "smtp, imap".
local function names_in(text)
    local names = {}
    for name in tostring(text or ""):gmatch("[^,]+") do
        names[#names + 1] = name:match("^%s*(.-)%s*$")
    end
    return names
end

---@class SmarterMailApiSettings  as the shipped policies have them
---@field api_url? string
---@field api_user? string
---@field api_secret? string
---@field api_ca_file? string
---@field api_every number
---@field api_services? string  that must run, by the API's names: "smtp, imap"
---@field spool_growth number   messages
---@field spool_over number     seconds
---@field licence_days number
---@field licence_every number

-- nil where address, user or secret is missing.
local function api_client_of(set)
    local timeout = 5
    if set.api_url and set.api_user and set.api_secret then
        return api_client { url = set.api_url, user = set.api_user, secret = secret(set.api_secret),
            ca_file = set.api_ca_file, timeout = timeout }, timeout
    end
end

--- Does the licence last for so many days, as the API says? nil if address, user or secret is
--- missing.
---@param set SmarterMailApiSettings
---@param days number
---@return (fun(node: Node): boolean?, string)?
function smartermail.licence_look(set, days)
    local ask = api_client_of(set)
    return ask and function(node)
        return ask(node, "settings/sysadmin/license-notifications", "licence.valid", licence_lasts(days))
    end
end

--- Days from now to a date; an invalid date is an error in licence_until.
---@param date string  "2027-06-30"
---@return integer
function smartermail.days_until(date)
    return #date == 10 and days_to(date)
        or error(("licence_until: there is no date %q; one is written like 2027-06-30"):format(date), 0)
end

--- Probes of the API on the active node: `api`, its services run; `spool` does not grow; `licence` lasts.
--- The last two say so in the log too. Unknown if nobody answers: the ports say more than that.
--- None if address, user or secret is missing.
---@param set SmarterMailApiSettings
---@return table<string, Probe>
function smartermail.api_probes(set)
    local ask, timeout = api_client_of(set)
    if not ask then
        return {}
    end
    local function asking(path, asks, read)
        return function(node)
            return ask(node, "settings/sysadmin/" .. path, asks, read)
        end
    end
    local function made(run)
        return probe.custom { every = set.api_every, timeout = 2 * timeout + 1, fall = 2, rise = 1, on = "active",
            run = run }
    end

    local probes = { api = made(asking("services", "api.running", services_run(names_in(set.api_services)))) }
    if set.spool_growth > 0 then
        probes.spool = made(alerting("the spool grows",
            asking("spool-message-counts", "spool.short", spool_grows(set.spool_growth, set.spool_over))))
    end
    if set.licence_days > 0 then
        probes.licence = made(alerting("the licence runs out", seldom(set.licence_every,
            asking("license-notifications", "licence.valid", licence_lasts(set.licence_days)))))
    end
    return probes
end

return smartermail
