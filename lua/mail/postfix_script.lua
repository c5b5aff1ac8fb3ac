--- Begins the scripts that read Postfix's configuration with scripts/mail/common.sh.

local remote = require "remote"

local postfix_script = {}

local COMMON = remote.LIMIT .. script_file "remote/find_owner.sh" .. "\n" .. script_file "mail/common.sh" .. "\n"

--- Returns what precedes a script.
---@param options { postfix_config?: string, dovecot_config?: string }
---@return string
function postfix_script.make_prefix(options)
    return ("postfix_config=%s dovecot_config=%s\n%s"):format(
        remote.quote(options.postfix_config or "/etc/postfix"),
        remote.quote(options.dovecot_config or "/etc/dovecot/dovecot.conf"), COMMON)
end

--- What precedes a script whose first argument is the configuration directory of an instance.
postfix_script.FOR_INSTANCE = "postfix_config=$1 dovecot_config=\nshift\n" .. COMMON

---@class PostfixInstance
---@field config string  its configuration directory
---@field resource Resource
---@field is_moved boolean  it runs only on the active node

return postfix_script
