--- Chooses the services of a group, and runs scripts that look at their processes.

local remote       = require "remote"
local shared_text  = require "shared_text"
local unit_scripts = require "unit_scripts"

local service_processes = {}

local PROCESSES = shared_text.new(script_file "linux/sockets.sh" .. "\n" .. script_file "readiness/processes.sh")

--- Returns the essential services, or else the optional ones.
---@param list ResourceList
---@param are_optional? boolean
---@return Resource[]
function service_processes.list_services(list, are_optional)
    local services = {}
    for _, r in ipairs(list.judged) do
        local is_program = not (r.address or r.disk)
        local can_be_found = r.unit or r.port
        local is_wanted = (r.optional == true) == (are_optional == true)
        if is_program and can_be_found and is_wanted then
            table.insert(services, r)
        end
    end
    return services
end

--- Returns the essential services whose files must move. What runs on all servers has its own files on each, and the
--- mail policy checks where the mailboxes are.
---@param list ResourceList
---@return Resource[]
function service_processes.list_moving(list)
    local moving = {}
    for _, r in ipairs(service_processes.list_services(list)) do
        if not r.is_required and r.name ~= "postfix" and r.name ~= "dovecot" then
            table.insert(moving, r)
        end
    end
    return moving
end

--- Returns the command for a script that follows readiness/processes.sh. Its first argument lists the services.
---@param script string|SharedText
---@param services Resource[]
---@param ... string  further arguments
---@return string[]
function service_processes.make_command(script, services, ...)
    local names = {}
    for _, r in ipairs(services) do
        table.insert(names, r.unit or r.port or "")
    end
    local text = shared_text.join(unit_scripts.READ_SERVICE, PROCESSES, "\n", script)
    return remote.shell(text, table.concat(names, " "), ...)
end

return service_processes
