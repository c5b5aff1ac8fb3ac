--- The resource kinds for a container and for a Compose project, with Docker or Podman. The runtime reports the state.

local remote   = require "remote"
local resource = require "resource"

local container = {}

local CONTROL = remote.LIMIT .. script_file "linux/packages.sh" .. "\n" .. script_file "container/common.sh" .. "\n"
    .. script_file "container/status.sh" .. "\n" .. script_file "container/control.sh"

local restart_commands = {} -- by the resource's name

local function make_resource(kind, name, target, options)
    if options.runtime and options.runtime ~= "docker" and options.runtime ~= "podman" then
        error(("%s %s: runtime must be docker or podman"):format(kind, name), 0)
    end
    local function make_command(verb, query)
        return { command = remote.shell(CONTROL, verb, options.runtime or "", target), query = query }
    end
    restart_commands[name] = make_command("restart").command
    return resource.new({
        kind = kind, name = name, system = "linux", status_is_proof = true,
        start = make_command "start", stop = make_command "stop", kill = make_command "kill",
        status = make_command "status", explain = make_command("explain", "journal"),
        autostart = make_command "autostart",
    }, options)
end

--- Returns the resource for a container that exists on every node: `container.new { name = "db", port = 5432 }`.
--- Raises an error for an invalid option.
---@param options { name: string, runtime?: "docker"|"podman" }  also the options of resource.new. The default runtime
---   is Docker if the node has it
---@return Resource
function container.new(options)
    resource.check_keys("container.new", options, "name, runtime, …")
    if type(options.name) ~= "string" or not options.name:find "^%w[%w_.-]*$" then
        error("container: name must be the name of a container, as `docker ps` shows it", 0)
    end
    return make_resource("container", options.name, options.name, options)
end
container.new = require("origin").track("container.new", container.new)

--- Returns the resource for a Compose project: `container.compose { directory = "/opt/app", port = 80 }`. Raises an
--- error for an invalid option.
---@param options { directory: string, name?: string, runtime?: "docker"|"podman" }  also the options of resource.new.
---   The default name is that of the directory
---@return Resource
function container.compose(options)
    resource.check_keys("container.compose", options, "directory, name, runtime, …")
    local directory
    if type(options.directory) == "string" then
        directory = options.directory:match "^(/.*[^/])/*$"
    end
    if not directory or directory:find "%.ya?ml$" then
        error("compose: directory must be the absolute path of the directory that has the Compose file", 0)
    end
    return make_resource("compose", options.name or directory:match "[^/]*$", directory, options)
end
container.compose = require("origin").track("container.compose", container.compose)

--- Returns the command with which a drill restarts the running containers of a resource.
---@package
---@param r Resource  a container or a Compose project
---@return string[]
function container.get_restart_command(r)
    return restart_commands[r.name]
end

--- Returns the resource of <container name= runtime=/> or <compose directory= name= runtime=/>.
---@param element table  an entry of group.resources
---@return Resource
function container.from_xml(element)
    if element.tag == "compose" then
        return container.compose(resource.read_attributes(element,
            { directory = "string!", name = "string", runtime = "string" }))
    end
    return container.new(resource.read_attributes(element, { name = "string!", runtime = "string" }))
end

return container
