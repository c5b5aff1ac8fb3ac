--- Holds what the public modules need from the complete policy. The loader sets the fields after the policy has run.

---@class Assembled
---@field default_health Health  implements health.default for this group's resources and probes
local assembled = {}

return assembled
