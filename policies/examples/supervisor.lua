--- A kind of resource, not a policy. With this file beside baton.xml, <supervisor name="worker"/> is a resource.

local function from_xml(element)
    local options = resource.read_attributes(element, { name = "string!" }) -- and port, check, start-timeout …
    local program = remote.quote(options.name)
    options.start  = "supervisorctl start " .. program
    options.stop   = "supervisorctl stop " .. program
    options.status = "supervisorctl status " .. program -- exits with 0 if it runs, and with 3 if not
    return commands.new(options)
end

return { from_xml = from_xml }
