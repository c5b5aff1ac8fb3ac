--- Builds the recipient of an SMTP probe.

local mail_address = {}

--- Gives a recipient without a domain that of the host (RFC 5321, 4.1.3). Raises an error for an invalid recipient.
---@param recipient? string  "anna@example.com" or "postmaster"
---@param host string  an IP address or a host name
---@return string? address  nil if the recipient is nil or empty
function mail_address.complete(recipient, host)
    if recipient == nil or recipient == "" then
        return nil
    elseif type(recipient) ~= "string" or #recipient > 200 or recipient:find "[%c <>,]" then
        error(("the recipient %q is invalid: write one address, like anna@example.com"):format(tostring(recipient)), 0)
    elseif recipient:find "@" then
        return recipient
    elseif host:find ":" then
        return ("%s@[IPv6:%s]"):format(recipient, host)
    elseif host:find "^[%d.]+$" then
        return ("%s@[%s]"):format(recipient, host)
    end
    return recipient .. "@" .. host
end

return mail_address
