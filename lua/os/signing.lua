--- The group's signing key, with which root on one node proves a message on the share to another node: a shutdown note,
--- or a new self-fencing grant. Other users may be able to write there.
---
--- The key is random, and is part of the start record. A node gets it on stdin, and only root can read its copy.

local signing = {}

--- Defines the shell function `sign`.
signing.SCRIPT = script_file "linux/sign.sh" .. "\n"

local key

--- Returns the key as one line, for the `input` of a request. The first call creates it, unless it was restored.
---@return string
function signing.get_key()
    key = key or ("%016x%016x\n"):format(random(math.maxinteger), random(math.maxinteger))
    return key
end

--- Continues with the key from before a reload or a restart.
---@param saved? string  a result of signing.get_key
function signing.restore_key(saved)
    key = saved
end

return signing
