--- Judge the active node by its JSON health page: restart the service, then fail over.

local function read_page(node)
    local port = tcp { host = node.address, port = 8081 }
    if not (port.ok or port.refused) then
        return nil, port.detail -- The controller may be cut off. The other probes notice a dead node.
    end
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
