--- Judge the active node by its JSON health page: restart the service, then fail over.

local json = require "json"

local function read_page(node)
    local answer = http { url = "http://" .. node.address .. ":8081/health", timeout = 5 }
    local page = json.parse(answer.out)
    if type(page) ~= "table" then
        return false, "no health page: " .. answer.detail
    end
    return page.status == "UP", "the health page says " .. tostring(page.status)
end

return policy {
    probes = { page = probe.custom { run = read_page, on = "active", every = 5 } },
}
