-- Models the hosts' responses to clients: SMTP, IMAP and POP3 from a service's ports, and HTTP from IIS. The ports are
-- real once a test has called lab.open_ports. With host.faults.hung_service the service never responds.

local addresses = require "addresses"
local iis = require "iis"
local services = require "services"

local clients = {}

local PROTOCOLS = { [110] = "pop3", [143] = "imap" }

local open = {} -- by "ADDRESS:PORT": { host, protocol }

-- Returns the addresses at which clients reach a listener that is bound to `bound`.
local function list_addresses(host, bound)
    local list, is_any = {}, bound == "0.0.0.0" or bound == "*"
    local function add(ip)
        list[#list + 1] = (is_any or bound == ip) and ip or nil
    end
    add(host.address)
    if host.nlb.state == "Started" and host.nlb.address then
        add(host.nlb.address)
    end
    for ip in pairs(host.addresses) do
        if addresses.state(host, ip) == "Preferred" then
            add(ip)
        end
    end
    return list
end

function clients.update(lab)
    local wanted = {}
    local function add(host, bound, port, protocol)
        for _, ip in ipairs(host.faults.down and {} or list_addresses(host, bound)) do
            wanted[ip .. ":" .. port] = { host = host, protocol = protocol }
        end
    end
    for _, host in ipairs(lab.list) do
        for _, one in ipairs(services.listeners(host)) do
            add(host, one.address, one.port, one.protocol or PROTOCOLS[one.port] or "smtp")
        end
        for _, binding in ipairs(next(host.pools) and iis.bindings(host) or {}) do
            add(host, binding:match "^[^:]*", binding:match ":(%d+):", "http")
        end
    end
    for place, one in pairs(open) do
        if not wanted[place] or wanted[place].host ~= one.host then
            open[place] = not lab_set_port(place, false) or nil
        end
    end
    for place, one in pairs(wanted) do
        open[place] = open[place] or assert(lab_set_port(place, true), "can't listen on " .. place) and one
    end
end

-- HTTP.sys answers for a site whose pool is stopped, and for a name that no site has.
local function answer_http(host, port, request)
    local name, status = request:lower():match "\nhost: *([^:\r]*)", "404 Not Found"
    for _, binding in ipairs(iis.bindings(host)) do
        local bound = binding:match(":" .. port .. ":(.*)$")
        if bound == "" or bound and bound == name then
            status = host.pools[next(host.pools)] == "Started" and "200 OK" or "503 Service Unavailable"
        end
    end
    return ("HTTP/1.1 %s\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"):format(status), true
end

local ANSWERS = {
    smtp = { greeting = "220 %s ESMTP", last = "221 bye", other = "250 ok" },
    pop3 = { greeting = "+OK %s", last = "+OK bye", other = "+OK\r\n." },
    imap = { greeting = "* OK %s", last = "TAG OK bye", other = "TAG OK" },
}

--- Returns the response to a client's request, or the greeting if the request is "", and whether to disconnect.
function clients.answer(place, request)
    local host, answers = open[place].host, ANSWERS[open[place].protocol]
    if not answers then
        if request == "" then
            return ""
        end
        return answer_http(host, place:match "%d+$", request)
    elseif host.faults.hung_service then
        return ""
    elseif request == "" then
        return answers.greeting:format(host.name) .. "\r\n"
    end
    local is_last = request:find "QUIT" or request:find "LOGOUT"
    return (is_last and answers.last or answers.other):gsub("TAG", request:match "^%w*") .. "\r\n", is_last
end

return clients
