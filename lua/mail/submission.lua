--- The test of the ports on which users hand in mail, if master.cf has them. It runs on the node and only awaits the
--- greeting: a recipient without a login would be logged as an attack.

local remote      = require "remote"
local shared_text = require "shared_text"
local standing    = require "standing"

local submission = {}

local TEST = shared_text.new(remote.LIMIT .. script_file "linux/sockets.sh" .. "\n" .. script_file "mail/submission.sh")

local PORTS = { submission = 587, submissions = 465, smtps = 465, ssmtp = 465, urd = 465, ["587"] = 587, ["465"] = 465 }
local WAIT  = 10 -- seconds for a greeting

--- Seconds that submission.test may take.
submission.TIMEOUT = 2 * (WAIT + 3)

local FAULTS = {
    closed  = "nothing listens on port %d, on which users send mail",
    dropped = "Postfix closes connections to port %d without a greeting",
    hangs   = "Postfix does not greet on port %d within " .. WAIT .. " s",
}

---@param settings PostfixSettings
---@return table<integer, PostfixService>  by port
local function list_ports(settings)
    local ports = {}
    if settings.main.master_service_disable:find "%f[%l]inet" then
        return ports
    end
    for _, service in ipairs(settings.services) do
        local port = PORTS[service.name:match "[^:]*$"]
        if port and service.kind == "inet" and service.command == "smtpd" then
            ports[port] = service
        end
    end
    return ports
end

---@param service PostfixService
---@return string  as for submission.sh
local function choose_mode(service)
    if service.settings.smtpd_upstream_proxy_protocol ~= "" then
        return "silent"
    end
    return service.settings.smtpd_tls_wrappermode:lower() == "yes" and "tls" or "plain"
end

--- Tests the ports. One that has never answered, or is only full, causes a warning. Waits.
---@param node Node
---@param settings PostfixSettings
---@param has_other_cause fun(): boolean  true if what every smtpd waits for has failed
---@return boolean? passes
---@return string|Result detail  without a verdict, the result of the script
---@return boolean? warns
function submission.test(node, settings, has_other_cause)
    local answering, warning = {}, nil
    for port, service in pairs(list_ports(settings)) do
        local result = node:exec { command = remote.shell(TEST, port, choose_mode(service), WAIT), query = "submission",
            timeout = WAIT + 3 }
        local state, sessions = result.out:match "^(%l+) ?(%d*)"
        local key = "submission " .. port
        if not (result.ok and state) then
            return nil, result
        elseif not FAULTS[state] then
            standing.set("subjects", key, nil, true)
            table.insert(answering, port)
        elseif service.processes_max > 0 and (tonumber(sessions) or 0) >= service.processes_max then
            warning = ("port %d is full: all %d processes have a client"):format(port, service.processes_max)
        elseif not standing.get("subjects", key) or (state ~= "closed" and has_other_cause()) then
            warning = FAULTS[state]:format(port)
        else
            return false, FAULTS[state]:format(port)
        end
    end
    if warning then
        return true, warning, true
    elseif #answering == 0 then
        return true, "master.cf has no port for submission"
    end
    return true, "Postfix answers on port " .. table.concat(answering, ", ")
end

return submission
