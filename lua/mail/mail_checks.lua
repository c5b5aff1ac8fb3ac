--- Checks that mail would work on each server with Postfix and Dovecot. Only local mailboxes on the active node
--- prevent a failover.

local assembled      = require "assembled"
local data_findings  = require "data_findings"
local findings       = require "findings"
local inventory      = require "inventory"
local lookups        = require "lookups"
local mail_address   = require "mail_address"
local postfix_script = require "postfix_script"
local remote         = require "remote"
local replies        = require "replies"
local standing       = require "standing"
local tables         = require "tables"

local mail_checks = {}

local NAMES     = remote.LIMIT .. script_file "inventory/names.sh" .. "\n" .. script_file "mail/names.sh"
local POSTFIX   = script_file "mail/postfix.sh"
local DOVECOT   = script_file "mail/dovecot.sh"
local USERS     = script_file "mail/users.sh"
local MAILBOXES = script_file "linux/mounts.sh" .. "\n" .. script_file "linux/cut_paths.sh" .. "\n"
    .. script_file "inventory/quiet.sh"
    .. "\nprint_places() {\n" .. script_file "mail/mailboxes.sh" .. '\n}\nrun_quietly print_places "$@"'
local RECIPIENT = script_file "mail/recipient.sh"
local BOUNCES   = script_file "mail/bounces.sh"

-- While no node is known to be active, a node's finding keeps its grade. Waits.
---@param node Node
---@return boolean
local function is_standby(node)
    local has_finding = data_findings.get_checked(assembled.get_observations(), "mailboxes", node) ~= nil
    return node ~= assembled.find_active_node() and (group.active_node ~= nil or not has_finding)
end

---@param output string  of mailboxes.sh
---@return { setting: string, path: string, evidence: DataEvidence }[] known
---@return { setting: string, path: string, evidence: DataEvidence }[] others
local function list_local_mailboxes(output)
    local has_shared, known, others = ("\n" .. output):find "\nshared\t", {}, {}
    for setting, path, mark in ("\n" .. output):gmatch "\nlocal\t([^\t]+)\t([^\t\n]+)\t?(%l*)" do
        local evidence = mark == "unread" and has_shared and "unread_mail" or "configured"
        if not findings.is_accepted(path) then
            table.insert(data_findings.is_known(evidence) and known or others,
                { setting = setting, path = path, evidence = evidence })
        end
    end
    return known, others
end

local function check_mailboxes(prefix, node)
    local result = node:exec { command = remote.shell(prefix .. MAILBOXES, group.share or ""), timeout = 25,
        output_max = 1 << 20 }
    if not result.ok or result.truncated then
        return nil, inventory.describe_failure(node, result)
    end
    local share = group.share and "the share " .. group.share or "a share"
    local known, others = list_local_mailboxes(result.out)
    local places = known[1] and known or others
    if places[1] then
        local text = ("%s keeps mail in %s, which is not on %s"):format(places[1].setting, places[1].path, share)
        local advice = { "on %s: move the mail to %s, and change that setting; see baton-floating-ip(7)",
            node.name, { share } }
        local paths = tables.list_keys(tables.to_set(tables.list_field(places, "path")))
        if is_standby(node) then
            return data_findings.report("on_standby", ("on %s, %s"):format(node.name, text), advice, paths)
        end
        return data_findings.report(places[1].evidence, text, advice, paths)
    end
    if result.out == "" and not group.share then
        return true, "this server only passes mail on"
    elseif not result.out:find "\t" then
        return "skipped", "the configuration files name no directory"
    end
    return true, "on " .. share
end

local function check_bounces(prefix, options, node)
    local result = node:exec { command = remote.shell(prefix .. BOUNCES), timeout = 20 }
    if not result.ok then
        return remote.to_unknown(result)
    end
    local service = result.out:match "^bounces (%S+)"
    if not service then
        return true, "mail would wait in the queue"
    end
    local instance = { options.postfix_config and " -c " .. remote.quote(options.postfix_config) or "" }
    return false, "Postfix would bounce accepted mail while its storage is missing or read-only",
        { "on %s: postconf%s -P %s/unix/soft_bounce=yes && postfix%s reload", node.name, instance, service, instance }
end

-- Returns a mailbox from the node's tables, or nil. With `wanted`, only that one.
local function find_recipient(prefix, node, wanted)
    local script = ("%swanted=%s\n"):format(prefix, remote.quote(wanted or "")) .. RECIPIENT
    local result = node:exec { command = remote.shell(script), timeout = 20 }
    return result.out:match "^recipient (%S+@%S+)"
end

local function offer_mail(options, recipient, node)
    local result = mail { proto = "smtp", host = node.address, port = options.port, recipient = recipient,
        timeout = 5, response_timeout = 30 }
    local advice = { "on %s: see the mail log, and remove the cause; or set another recipient",
        node.name }
    local passes, reply = replies.judge({ kind = "smtp" }, nil, result)
    if not passes and replies.MEANINGS[reply].error then
        return false, ("%s: %s"):format(recipient, result.detail), advice
    elseif not passes then -- A cold standby does not answer. If another node does not, its SMTP probe fails.
        return "skipped", result.detail
    elseif reply == "refused" or reply == "no_mailbox" then
        return false, ("%s is refused: %s"):format(recipient, result.out), advice
    elseif reply == "deferred" then
        return "skipped", ("the controller may not send to %s: %s"):format(recipient, result.out)
    end
    return true, recipient .. " is accepted"
end

-- Returns true if all other servers refuse the recipient too: the mailbox has been deleted.
local function is_deleted(options, recipient, node)
    return not tables.find(group.nodes, function(other)
        return other ~= node and offer_mail(options, recipient, other) ~= false
    end)
end

-- Returns true if Postfix's tables need a server on the node itself, which does not answer. The check `same-services`
-- fails if the group would not start that server. Waits.
---@param options table
---@param recipient string
---@param node Node
---@return boolean
local function has_stopped_tables(options, recipient, node)
    local _, fault = lookups.try(options.postfix_config or "/etc/postfix", recipient, node)
    return fault ~= nil and fault.places[1] ~= nil
end

-- A recipient that Baton has chosen is tried again on the server that has refused it, whichever node is active.
local function check_recipient(prefix, options, node)
    local refused = not options.recipient and standing.get("subjects", "recipient", node)
    if refused and is_deleted(options, refused, node) then
        refused = nil
    end
    local chosen = options.recipient or refused or find_recipient(prefix, assembled.find_active_node())
    local recipient = mail_address.complete(chosen, node.address)
    if not recipient then
        return "skipped", "name a mailbox in the setting recipient"
    end
    local passed, detail, advice = offer_mail(options, recipient, node)
    local may_be_stopped = passed == "skipped" and not node.owns_group and standing.get("failures", "recipient", node)
    if may_be_stopped and find_recipient(prefix, node, recipient) then
        passed, detail = true, ("Postfix's tables have %s"):format(recipient)
    elseif may_be_stopped and has_stopped_tables(options, recipient, node) then
        passed, detail = true, "the server of Postfix's tables need not run on a standby"
    end
    if passed ~= "skipped" then
        standing.set("subjects", "recipient", node, not passed and recipient or nil)
    end
    return passed, detail, advice
end

--- Returns the checks for a policy's `checks`: same-postfix, same-dovecot, same-users, recipient, soft-bounce and
--- mailboxes.
---@param options { postfix_config?: string, dovecot_config?: string, port?: integer, recipient?: string }  port: that
---   of SMTP. recipient: by default a mailbox from the active node's tables
---@return Check[]
function mail_checks.make(options)
    local prefix = postfix_script.make_prefix(options)
    local checks = {
        inventory.make_check { name = "same-postfix", title = "Postfix is configured as on the active node",
            script = prefix .. POSTFIX, names = prefix .. NAMES,
            advice = "make the change on all servers, run postmap or newaliases for a table, and reload Postfix" },
        inventory.make_check { name = "same-dovecot", title = "Dovecot is configured as on the active node",
            script = prefix .. DOVECOT, names = prefix .. NAMES,
            advice = "compare doveconf -n on the servers, or copy the file, and reload Dovecot" },
        inventory.make_check { name = "same-users", title = "the mail accounts are as on the active node",
            script = prefix .. USERS,
            advice = "give each user the same UID, GID, home and password on all servers: useradd -u UID NAME" },
        check { name = "recipient", title = "a real recipient is not refused", timeout = 90,
            run = function(node) return check_recipient(prefix, options, node) end },
        check { name = "soft-bounce", title = "a storage fault only delays mail",
            run = function(node) return check_bounces(prefix, options, node) end },
    }
    if group.share or #group.nodes > 1 then
        table.insert(checks, check { name = "mailboxes", title = "the mailboxes are on the share",
            run = function(node) return check_mailboxes(prefix, node) end })
    end
    return checks
end

return mail_checks
