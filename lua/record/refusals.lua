--- Judges a mail server that works, but refuses the recipient of an SMTP probe. Periodic probes and starts use it.
---
---     the refusal                                          is a failure
---     concerns all mail, as with a dead milter             if another sender gets it too
---     has come with a move: the old node took the mail     unless another sender's mail is accepted
---     comes while another node takes the mail              likewise, and not for an unknown mailbox
---
--- Any other is a warning: the mailbox or its domain is gone or never existed, or a limit applies to the controller.

local replies  = require "replies"
local standing = require "standing"
local tables   = require "tables"

local refusals = {}

---@class Refusal
---@field reply string   "refused", "no_mailbox" or "deferred"
---@field code integer
---@field line string    the mail server's last line
---@field is_accepted_elsewhere? boolean

local IS_REFUSAL = tables.to_set { "refused", "no_mailbox", "deferred" }

---@param p Probe
---@return string
local function make_key(p)
    return ("acceptor %s:%s"):format(p.recipient, p.port)
end

-- Returns the name of the node that has last accepted the probe's recipient while it was the active one, or nil.
---@param p Probe
---@return string?
local function get_acceptor(p)
    return standing.get("subjects", make_key(p))
end

--- Records the reply of a probe that has passed on a node.
---@param p Probe
---@param node Node
---@param reply string?
function refusals.track_reply(p, node, reply)
    if p.recipient and reply == "ok" and node.owns_group then
        standing.set("subjects", make_key(p), nil, node.name)
    end
end

--- Records the replies of the node's periodic probes. Each status check calls this function.
---@param list ResourceList
---@param node Node
function refusals.track(list, node)
    for _, name in ipairs(list.own) do
        local p = list.probes[name]
        local is_new = p.recipient and node.state == "Active" and get_acceptor(p) ~= node.name
        if is_new and list:get_start_record().passed:is_result_current(node, name) then
            refusals.track_reply(p, node, node[name].reply)
        end
    end
end

--- Returns the refusal in the result of a probe's request, or nil.
---@param p Probe
---@param reply string?
---@param result table?
---@return Refusal?
function refusals.read(p, reply, result)
    if not (p.recipient and result and IS_REFUSAL[reply]) then
        return nil
    end
    return { reply = reply, code = result.code, line = result.out }
end

--- Judges a refusal. Waits.
---@param p Probe
---@param node Node
---@param refusal Refusal
---@param send_mail fun(tries_loopback: boolean): boolean?  from other senders; see witness.send_mail
---@return boolean?  false: a failure; true: it applies only to the controller; nil: its reply stands as a warning
function refusals.judge(p, node, refusal, send_mail)
    local scope = replies.find_scope(refusal)
    if scope == "ordinary" then
        return nil
    end
    local acceptor, is_general = get_acceptor(p), scope == "all"
    if acceptor == node.name and not is_general then -- The mailbox is gone, so no other node needs to have it.
        standing.set("subjects", make_key(p), nil, nil)
    end
    local has_come_with_move = node.owns_group and acceptor ~= nil and acceptor ~= node.name
    local is_own_fault = has_come_with_move or (refusal.reply == "refused" and refusal.is_accepted_elsewhere)
    if not (is_general or is_own_fault) then
        return nil
    end
    -- A server relays for its own programs, so their mail says nothing about an unknown domain.
    local accepts = send_mail(is_general or refusal.reply == "deferred")
    if accepts == nil and is_own_fault then
        return false
    end
    return accepts
end

return refusals
