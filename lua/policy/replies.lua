--- The one judge of a probe's result. One table maps a code to a reply, and one maps a reply to its outcome. The
--- periodic probes, a start, the witness and preflight all use them, through core/engine/policy/definition/replies.c.

local remote = require "remote"
local tables = require "tables"

local replies = {}

--- Seconds; a probe that takes this long to fail was waiting for a hung service.
replies.HANG = 5

--- The code of a probe whose service has no free connection: WORLD_FULL, and an exit code of the scripts in probe/.
replies.FULL = 75

---@class ReplyMeaning
---@field outcome "as_ended"|"pass"|"warn"|"fail"  "warn" passes, and the status shows the detail
---@field error? boolean     the service has turned the request down, so it accepts connections
---@field witness? boolean   if another node gets an answer, the probe passes
---@field sessions? boolean  if the service answers its open sessions, the probe passes
---@field peers? boolean     what other nodes answer may make it a failure; see refusal.c
---@field write? boolean     if a second write with more patience completes, the probe passes
---@field lasts? boolean     no restart changes it
---@field mappable? boolean  a policy may give a code this reply

--- By the names of core/engine/group/reply.h.
---@type table<string, ReplyMeaning>
replies.MEANINGS = {
    ok             = { outcome = "pass", mappable = true },
    redirect       = { outcome = "pass" },
    limited        = { outcome = "pass", error = true, mappable = true }, -- works, but not for this client
    warning        = { outcome = "warn", mappable = true },
    full           = { outcome = "warn", mappable = true }, -- has no free connection; a restart would end the others
    no_space       = { outcome = "warn" }, -- a full share is full for all nodes
    misfit         = { outcome = "warn" }, -- the site answers, but the probe no longer fits it
    no_mailbox     = { outcome = "warn", error = true, peers = true, lasts = true }, -- the recipient is unknown
    unavailable    = { outcome = "warn", error = true, peers = true, mappable = true },
    deferred       = { outcome = "warn", error = true, peers = true }, -- a mail server's limit for this client
    refused        = { outcome = "warn", error = true, peers = true }, -- any other refusal of the mail
    error          = { outcome = "fail", error = true, mappable = true },
    no_backend     = { outcome = "fail", error = true, mappable = true },
    no_storage     = { outcome = "fail", error = true },
    local_error    = { outcome = "fail", error = true },
    busy           = { outcome = "fail", error = true, sessions = true, mappable = true },
    stalled        = { outcome = "fail", sessions = true }, -- has accepted a command, and not answered the next
    failed         = { outcome = "fail", sessions = true },
    closed         = { outcome = "fail", witness = true }, -- nothing listens on the port
    none           = { outcome = "as_ended", witness = true, sessions = true },
    slow           = { outcome = "fail", write = true },
    unmounted      = { outcome = "fail" },
    stale          = { outcome = "fail" },
    read_only      = { outcome = "fail" },
    -- The results of a second opinion:
    crowded        = { outcome = "warn" }, -- no answer, but the open sessions get theirs
    witnessed      = { outcome = "warn" }, -- only another node has got an answer
    serves_clients = { outcome = "warn" }, -- a silent server has given one a real answer at the floating address
}

--- A range of codes and its reply. The first row that matches counts. Without one, the reply is "ok" if the request has
--- passed, and otherwise "closed", "failed" or "none".
---@class ReplyRow
---@field from integer
---@field to integer
---@field reply string
---@field request? "passed"|"failed"  how the request has ended. An SMTP dialogue passes if only the mail is refused
---@field refused? boolean  and not by a limit for this client
---@field within? integer   seconds
---@field text? string      a part of the mail server's last line
---@field scope? RefusalScope

---@param from integer
---@param to integer
---@param reply string
---@param conditions? table
---@return ReplyRow
local function row(from, to, reply, conditions)
    return tables.merge({ from = from, to = to, reply = reply }, conditions or {})
end

-- RFC 9110, 15, and RFC 6585, 4. A late 503 is a timeout inside the service.
local PAGE_ERRORS = { row(502, 502, "no_backend"), row(504, 504, "no_backend"), row(100, 999, "error") }
local PAGE        = { row(100, 299, "ok"), row(300, 399, "redirect"), row(429, 429, "limited") }
local UNAVAILABLE = { row(503, 503, "unavailable", { within = replies.HANG }) }
local SITE        = { row(400, 499, "misfit") }

-- RFC 5321, 3.8 and 4.2. The greeting with which an IMAP or POP3 server turns a client away counts as 421. Postfix
-- 3.10 greets with "421 HOST Service unavailable" while a milter is dead, which no open session excuses.
local FAILED, PASSED = { request = "failed" }, { request = "passed" }
local MAIL_ERRORS = { row(250, 250, "stalled", FAILED),
    row(421, 421, "error", { request = "failed", text = "service unavailable" }), row(421, 421, "busy", FAILED),
    row(451, 451, "local_error", FAILED), row(452, 452, "no_storage", FAILED), row(400, 999, "error", FAILED) }
local MAIL_REFUSALS = { row(400, 999, "refused", { request = "passed", refused = true }),
    row(400, 999, "deferred", PASSED) }

-- A dialogue also passes with a greeting 421 that names a limit. Exim's smtp_accept_max and smtp_load_reserve, and
-- postscreen's limits, apply to all clients. A limit for one client names it, or is a policy (RFC 3463, 3.8).
---@param for_one_client string  the reply to such a limit
---@return ReplyRow[]
local function list_limit_rows(for_one_client)
    local rows = { row(421, 421, "full", { text = "too much load" }) }
    for _, text in ipairs { " 4.7.", " from " } do
        table.insert(rows, row(421, 421, for_one_client, { request = "passed", text = text }))
    end
    for _, text in ipairs { "too many concurrent", "too many connections", "busy" } do
        table.insert(rows, row(421, 421, "full", { request = "passed", text = text }))
    end
    return rows
end

-- RFC 3463, 3.2; Postfix sends these with 450 under soft_bounce. SmarterMail sends only words.
for _, text in ipairs { " 5.1.1 ", " 4.1.1 ", " 5.1.6 ", " 4.1.6 ", "no such user", "user unknown", "unknown user",
    "unrouteable address" } do
    table.insert(MAIL_REFUSALS, 1, row(400, 999, "no_mailbox", { request = "passed", text = text }))
end

--- Whom a mail server's refusal concerns: "all" mail, which may end by itself; this "recipient", for good; or it is
--- "ordinary": greylisting, a rate limit, a demand for a login (RFC 4954, 6) or a full mailbox (RFC 3463, 3.3).
--- The first row that matches counts.
---@alias RefusalScope "all"|"recipient"|"ordinary"

-- Postfix denies relaying with 454, and with milter_default_action = reject says "550 5.5.0 Service unavailable".
local SCOPES = {
    row(400, 999, "refused", { scope = "recipient", text = "relay" }),
    row(400, 499, "refused", { scope = "all" }),
    row(500, 999, "refused", { scope = "all", text = " 5.3." }),
    row(500, 999, "refused", { scope = "all", text = "service unavailable" }),
    row(400, 549, "deferred", { scope = "ordinary" }),
    row(552, 552, "deferred", { scope = "ordinary" }),
    row(550, 999, "deferred", { scope = "ordinary", text = " 5.2." }),
}

-- The exit codes of probe/share.sh, disk/write.sh and the checks of databases.
local FULL     = { row(replies.FULL, replies.FULL, "full") }
local NO_SPACE = { row(remote.NO_SPACE, remote.NO_SPACE, "no_space") }
local WRITE    = { row(remote.TIMED_OUT, remote.TIMED_OUT, "slow") }
local SHARE    = { row(2, 2, "unmounted"), row(30, 30, "read_only"), row(116, 116, "stale") }
local WARNINGS = { [replies.FULL] = FULL, [remote.NO_SPACE] = NO_SPACE }

---@param p Probe
---@param request table?
---@return ReplyRow[]
local function list_page_rows(p, request)
    if p.expect then
        return PAGE_ERRORS
    end
    local rows = PAGE
    if request and request.is_site then
        rows = tables.join(rows, SITE)
    end
    local is_to_service = not p.host or p.via == "floating"
    if is_to_service then
        rows = tables.join(rows, UNAVAILABLE)
    end
    return tables.join(rows, PAGE_ERRORS)
end

-- The probe of the floating address tests only the path to the service.
---@param p Probe
---@return ReplyRow[]
local function list_mail_rows(p)
    if p.role == "clients" then
        return tables.join(list_limit_rows "ok", MAIL_ERRORS)
    end
    return tables.join(list_limit_rows "deferred", MAIL_ERRORS, MAIL_REFUSALS)
end

---@param p Probe
---@return ReplyRow[]
local function list_command_rows(p)
    local rows = WARNINGS[p.warning_code] or {}
    if p.role == "disk" then
        return tables.join(rows, WRITE)
    end
    return rows
end

---@type table<string, fun(p: Probe, request: table?): ReplyRow[]>
local ROWS_OF = {
    http = list_page_rows, smtp = list_mail_rows, imap = list_mail_rows, pop3 = list_mail_rows,
    tcp = function() return tables.join(FULL, MAIL_ERRORS) end,
    exec = list_command_rows,
    share = function() return tables.join(NO_SPACE, WRITE, SHARE) end,
}

---@param key any  such as 503 or "500-599"
---@return integer?, integer?
local function parse_codes(key)
    local from, to
    if math.type(key) == "integer" then
        from, to = key, key
    elseif type(key) == "string" then
        local first, last = key:match "^(%d%d?%d?%d?%d?)%-(%d%d?%d?%d?%d?)$"
        from, to = tonumber(first), tonumber(last)
    end
    if from and from <= to then
        return from, to
    end
    return nil
end

---@return string
local function format_mappable()
    local names = {}
    for _, name in ipairs(tables.list_keys(replies.MEANINGS)) do
        if replies.MEANINGS[name].mappable then
            table.insert(names, name)
        end
    end
    return table.concat(names, ", ")
end

-- Returns the rows of a probe's key `replies`, the narrowest first; or nil and an error.
---@param p Probe
---@return ReplyRow[]?, string?
local function read_own_rows(p)
    local own, lowest, highest = p.replies or {}, 100, 599
    if p.kind == "exec" then
        lowest, highest = 0, 65535
    end
    local example = 'write replies = { [429] = "error", ["500-599"] = "warning" }'
    local rows = {}
    if type(own) ~= "table" then
        return nil, ("replies is a %s: %s"):format(type(own), example)
    end
    for key, name in pairs(own) do
        local from, to = parse_codes(key)
        if not (from and to) then
            return nil, ("replies: %s is no code or range of codes: %s"):format(tostring(key), example)
        elseif from < lowest or to > highest then
            return nil, ("replies: this probe's codes are %d to %d, not %s: %s"):format(lowest, highest, key, example)
        elseif not (replies.MEANINGS[name] or {}).mappable then
            return nil, ("replies: there is no reply '%s'; there are: %s"):format(tostring(name), format_mappable())
        end
        table.insert(rows, row(from, to, name))
    end
    table.sort(rows, function(a, b)
        if a.to - a.from == b.to - b.from then
            return a.from < b.from
        end
        return a.to - a.from < b.to - b.from
    end)
    return rows
end

local core -- the host's primitives

--- Passes the host's primitives to this module.
---@param primitives table
function replies.bind(primitives)
    core = primitives
end

--- Returns the rows of a probe in the host's form, or nil and an error. An explicit `expect` precedes the policy's
--- rows, and those precede the rows of the probe's kind.
---@param p Probe
---@param request table?  that of an HTTP probe
---@return any, string?
function replies.compile(p, request)
    local rows, why = read_own_rows(p)
    if not rows then
        return nil, why
    end
    local status = p.kind == "http" and math.tointeger(p.expect)
    if status then
        table.insert(rows, 1, row(status, status, "ok"))
    end
    local list_usual_rows = ROWS_OF[p.kind]
    if list_usual_rows then
        rows = tables.join(rows, list_usual_rows(p, request))
    end
    return core.compile_replies(rows)
end

--- Returns whether the result of a probe's request passes, and its reply.
---@param p Probe
---@param request table?  that of an HTTP probe
---@param result table
---@return boolean? passes, string reply
function replies.judge(p, request, result)
    return core.judge_reply(assert(replies.compile(p, request)), result)
end

--- Returns whom a mail server's refusal concerns.
---@param refusal { reply: string, code: integer, line: string }
---@return RefusalScope
function replies.find_scope(refusal)
    local line = refusal.line:lower()
    local found = tables.find(SCOPES, function(r)
        local has_code = refusal.code >= r.from and refusal.code <= r.to
        return r.reply == refusal.reply and has_code and line:find(r.text or "", 1, true) ~= nil
    end)
    return found and found.scope or "recipient"
end

--- Returns true if the service has turned the probe's last request down, and so accepts connections.
---@param seen Observed
---@return boolean
function replies.is_error(seen)
    return replies.MEANINGS[seen.reply].error == true
end

return replies
