-- Defines the functions of the scenario language, and validates their arguments. read.c embeds this file, runs a
-- scenario in the environment returned here, and copies the result into `struct scenario`. The fields therefore have
-- the names, values and units of scenario.h.
--
-- Each function returns an item that records its source line, for errors that are found later. A parameter `fn` is the
-- name of the scenario function, for error messages.
local host = ...

local NOBODY, NOWHERE = -1, -1
local TIMES_MAX, NESTED_MAX = 1000000, 16
local format, concat, match = string.format, table.concat, string.match

-- ---- Errors -------------------------------------------------------------------------------

local function fail_at_line(line, ...)
    error(format("%s:%d: %s", host.file, line, format(...)), 0)
end

local function fail(...)
    fail_at_line(host.line(), ...)
end

local function fail_unknown_name(what, name, choices)
    fail("there is no %s '%s'; there are: %s", what, name, concat(choices, ", "))
end

local function get_sorted_keys(list)
    local names = {}
    for name in pairs(list) do
        if type(name) == "string" then
            table.insert(names, name)
        end
    end
    table.sort(names)
    return names
end

-- Returns the zero-based index of `name` in `list`, as C needs it, or nil.
local function find_index(list, name)
    for i, each in ipairs(list) do
        if each == name then
            return i - 1
        end
    end
end

-- Like find_index, but raises an error that lists the choices. `what` is the kind of name.
local function parse_choice(list, name, what)
    local index = find_index(list, name)
    if not index then
        fail_unknown_name(what, name, list)
    end
    return index
end

local function format_seconds(ms)
    return format("%.13g", ms / 1000)
end

-- ---- Items and arguments ------------------------------------------------------------------

local items = {} -- Maps each handle (an empty table) returned to the scenario file to the item's fields.

local function new_scenario_item(kind, fields)
    local handle = {}
    fields.is = kind
    fields.line = host.line()
    items[handle] = fields
    return handle
end

local function get_type_name(value)
    return items[value] and "part of the scenario" or type(value)
end

local function is_scalar(value)
    return type(value) == "string" or type(value) == "number" or type(value) == "boolean"
end

local function check_args(fn, least, most, ...)
    local n = select("#", ...)
    if n >= least and n <= most then
        return ...
    elseif most == 0 then
        fail("%s takes no argument: write %s()", fn, fn)
    end
    local bound = n > most and most or least
    local relation = n > most and "at most" or "at least"
    if least == most then
        relation = "exactly"
    end
    fail("%s takes %s %d argument%s, not %d", fn, relation, bound, bound == 1 and "" or "s", n)
end

local function check_string(value, fn, what, size)
    if type(value) ~= "string" then
        fail("%s: %s must be a string, not a %s", fn, what, get_type_name(value))
    elseif #value == 0 or #value >= size or match(value, "\0") then
        fail("%s: %s must have 1 to %d characters, not %d", fn, what, size - 1, #value)
    end
    return value
end

local function check_number(value, fn, least, most)
    if type(value) ~= "number" then
        fail("%s takes a number here, not a %s", fn, get_type_name(value))
    elseif value ~= value or value < least or value > most then
        fail("%s: %.10g is not between %.10g and %.10g", fn, value, least, most)
    end
    return value
end

local function check_integer(value, fn, least)
    local integer = math.tointeger(check_number(value, fn, least, TIMES_MAX))
    if not integer then
        fail("%s: %s is not a whole number", fn, value)
    end
    return integer
end

local function convert_to_ms(value)
    return math.floor(value * 1000.0 + 0.5)
end

-- Converts a text like "10m" or "-1h" to seconds. Returns any other type as it is.
local function convert_duration(value, fn)
    if type(value) ~= "string" then
        return value
    end
    local sign, text = match(value, "^(%-?)(.*)")
    local seconds = host.parse_duration(text)
    if not seconds then
        fail('%s takes a number of seconds or a duration like "90s" or "10m", not "%s"', fn, value)
    end
    return sign == "-" and -seconds or seconds
end

local function check_boolean(value, name)
    if value ~= nil and type(value) ~= "boolean" then
        fail("%s must be true or false, not a %s", name, get_type_name(value))
    end
    return value
end

local function parse_time(value, fn)
    value = convert_duration(value, fn)
    if type(value) ~= "number" then
        fail("%s takes a time in seconds, not a %s", fn, get_type_name(value))
    elseif value ~= value or value < 0 then
        fail("%s(%.10g) lies in the past: a scenario begins at 0 s", fn, value)
    elseif value > host.end_max_ms / 1000 then
        fail("%s(%.10g) is too late: a scenario must end within %d days", fn, value, host.end_max_ms // 86400000)
    end
    return convert_to_ms(value)
end

local function parse_node(value, fn)
    return parse_choice(host.nodes, check_string(value, fn, "a node", host.name_size), "node")
end

-- Checks that `value` is nil or a table with no keys other than `keys`. Returns a table.
local function check_options(value, fn, keys)
    if value ~= nil and get_type_name(value) ~= "table" then
        fail("%s: the options must be a table { … }, not a %s", fn, get_type_name(value))
    end
    for key in pairs(value or {}) do
        if type(key) ~= "string" then
            fail("%s: each option needs a name, as in %s = …", fn, keys[1])
        end
    end
    for _, key in ipairs(get_sorted_keys(value or {})) do
        if not find_index(keys, key) then
            fail("%s has no option '%s'; it has: %s", fn, key, concat(keys, ", "))
        end
    end
    return value or {}
end

local function parse_optional(read, value, ...)
    if value ~= nil then
        return read(value, ...)
    end
end

local api = {}

-- ---- Faults: the shape in the fault table determines the arguments -------------------------

local CONTROLLER, CONTROLLERS, FIRST_NODE = 0, 2, #host.places
local controllers = host.shared and 2 or 1 -- Number of controllers in this run.

-- Returns the index of a simulated host. Accepts any node, and the first `others` hosts that are not nodes.
local function parse_host_name(value, fn, others)
    local what = others > CONTROLLERS and "place" or "node"
    local choices = {}
    check_string(value, fn, "a " .. what, host.name_size)
    for i = 1, others do
        if i <= controllers or i > CONTROLLERS then
            if host.places[i] == value then
                return i - 1
            end
            choices[#choices + 1] = host.places[i]
        end
    end
    local found = find_index(host.nodes, value)
    if found then
        return FIRST_NODE + found
    end
    fail_unknown_name(what, value, table.move(host.nodes, 1, #host.nodes, #choices + 1, choices))
end

local function set_fault_magnitude(fault, row, value)
    if row.in_ms then
        value = convert_duration(value, row.name)
    end
    check_number(value, row.name, row.least, row.most)
    if row.in_ms then
        fault.ms = convert_to_ms(value)
    else
        fault.value = value
    end
    return fault
end

local function parse_network_link(row, one, other, given)
    local a, b = parse_host_name(one, row.name, FIRST_NODE), parse_host_name(other, row.name, FIRST_NODE)
    if a == b then
        fail("%s: a network link needs two different hosts", row.name)
    elseif math.min(a, b) == CONTROLLER and host.is_local[math.max(a, b) - FIRST_NODE + 1] then
        fail("%s: the controller runs on that node, no link is between them", row.name)
    end
    given = check_options(given, row.name, { "one_way" })
    return { place = a, other = b, one_way = check_boolean(given.one_way, "one_way") }
end

local function parse_command_fault(row, effect, given)
    if not match(check_string(effect, row.name, "an effect", host.what_size), ".%.[^.]+$") then
        fail("%s: '%s' does not name an action; write RESOURCE.VERB: \"address.add\"", row.name, effect)
    end
    given = check_options(given, row.name, { "on", "times" })
    return { what = effect, place = parse_optional(parse_host_name, given.on, row.name, 0),
        times = parse_optional(check_integer, given.times, "times", 1) }
end

local function parse_optional_node(row, name)
    return { place = parse_optional(parse_host_name, name, row.name, 0) }
end

-- For each form of a fault's arguments (enum sim_shape): the minimum and maximum count, and the parser.
local shapes = {
    { 0, 0, function() return {} end },
    { 1, 1, function(row, name)
        return { place = parse_host_name(name, row.name, row.of_controller and CONTROLLERS or 0) }
    end },
    { 1, 2, function(row, name, service)
        local at = parse_host_name(name, row.name, 0)
        return { place = at, what = parse_optional(check_string, service, row.name, "a service", host.what_size) }
    end },
    { 2, 2, function(row, name, resource)
        return { place = parse_host_name(name, row.name, 0),
            what = check_string(resource, row.name, "a resource", host.what_size) }
    end },
    { 2, 3, parse_network_link },
    { 3, 4, function(row, a, b, value, given)
        return set_fault_magnitude(parse_network_link(row, a, b, given), row, value)
    end },
    { 0, 1, parse_optional_node },
    { 2, 2, function(row, name, value)
        return set_fault_magnitude({ place = parse_host_name(name, row.name, 1) }, row, value)
    end },
    { 1, 2, parse_command_fault },
    { 2, 3, function(row, effect, value, given)
        return set_fault_magnitude(parse_command_fault(row, effect, given), row, value)
    end },
    { 1, 1, function(row, value) return set_fault_magnitude({}, row, value) end },
    { 0, 1, function(row, ip)
        return { what = parse_optional(check_string, ip, row.name, "an address", host.what_size) }
    end },
    { 2, 3, function(row, name, value, service)
        local at = parse_host_name(name, row.name, 0)
        local what = parse_optional(check_string, service, row.name, "a service", host.what_size)
        return set_fault_magnitude({ place = at, what = what }, row, value)
    end },
    { 2, 2, function(row, name, value)
        return set_fault_magnitude({ place = parse_host_name(name, row.name, 0) }, row, value)
    end },
    { 3, 3, function(row, name, service, other)
        return { place = parse_host_name(name, row.name, 0),
            what = check_string(service, row.name, "a service", host.what_size),
            needed = check_string(other, row.name, "a service", host.what_size) }
    end },
}

local function new_action(kind, fields)
    fields.kind = find_index({ "fault", "kill", "start", "command", "alert", "reload", "join", "stub", "assume",
        "keep" }, kind)
    fields.at = fields.at or NOBODY
    fields.node = fields.node or NOBODY
    fields.restart_ms = fields.restart_ms or -1
    fields.fault = fields.fault or {}
    fields.fault.place = fields.fault.place or NOWHERE
    fields.fault.other = fields.fault.other or NOWHERE
    return new_scenario_item("action", fields)
end

local fault_names = {}
for i, row in ipairs(host.faults) do
    local least, most, read = table.unpack(shapes[row.shape + 1])
    fault_names[i] = row.name
    api[row.name] = function(...)
        if row.of_store and not host.shared then
            fail("%s needs several controllers (<controllers> in the configuration)", row.name)
        end
        local fault = read(row, check_args(row.name, least, most, ...))
        fault.kind = i - 1
        return new_action("fault", { fault = fault })
    end
end

-- ---- Answers for a policy's own probes ----------------------------------------------------

local PROBE, COMMAND, URL, HOOK, CHECK, VALUE, DELAY = 0, 1, 2, 3, 4, 5, 6

local function define_result(fn, kind, what, code)
    api[fn] = function(...)
        local node, name = check_args(fn, 2, 2, ...)
        return new_action("stub", { answer = { kind = kind, node = parse_node(node, fn), code = code, out = "",
            match = check_string(name, fn, what, host.name_size) } })
    end
end

define_result("pass_probe", PROBE, "a probe", 0)
define_result("fail_probe", PROBE, "a probe", 1)
define_result("pass_check", CHECK, "a readiness check", 0)
define_result("fail_check", CHECK, "a readiness check", 1)

local function new_hook_answer(fn, code, name, output)
    return new_action("stub", { answer = { kind = HOOK, node = NOBODY, code = code,
        match = check_string(name, fn, "a hook", host.text_size),
        out = parse_optional(check_string, output, fn, "the output", host.text_size) or "exit 1" } })
end

function api.fail_hook(...)
    local name, output, code = check_args("fail_hook", 1, 3, ...)
    if code ~= nil and (math.type(code) ~= "integer" or code < 1 or code > 255) then
        fail("fail_hook takes a hook, its output and an exit code from 1 to 255, and applies to all nodes")
    end
    return new_hook_answer("fail_hook", code or 1, name, output)
end

function api.pass_hook(...)
    return new_hook_answer("pass_hook", 0, check_args("pass_hook", 1, 1, ...))
end

function api.slow_hook(...)
    local event, seconds = check_args("slow_hook", 2, 2, ...)
    return new_action("stub", { answer = { kind = DELAY, node = NOBODY, out = "",
        code = parse_time(seconds, "slow_hook"),
        match = check_string(event, "slow_hook", "an event", host.name_size) } })
end

function api.probe_value(...)
    local node, name, value = check_args("probe_value", 3, 3, ...)
    if type(value) ~= "number" then
        fail("probe_value: the value must be a number, not a %s", get_type_name(value))
    end
    return new_action("stub", { answer = { kind = VALUE, node = parse_node(node, "probe_value"), code = 0,
        out = string.format("%.15g", value), match = check_string(name, "probe_value", "a probe", host.name_size) } })
end

local function escape_for_json(char)
    return string.format("\\u%04x", string.byte(char))
end

function api.keep(...)
    local name, value = check_args("keep", 2, 2, ...)
    local json = tostring(value)
    if type(value) == "string" then
        json = '"' .. string.gsub(value, '[%c"\\]', escape_for_json) .. '"'
    elseif type(value) == "table" or type(value) == "function" then
        fail("keep: the value must be a number, a boolean or a string")
    end
    return new_action("keep", { name = check_string(name, "keep", "a name", host.name_size),
        reason = check_string(json, "keep", "the value", host.text_size) })
end

local function define_answer(fn, kind, code_key, usual_code)
    api[fn] = function(...)
        local part, out, given = check_args(fn, 2, 3, ...)
        if not is_scalar(out) then
            fail("%s: the answer must be a string, not a %s", fn, get_type_name(out))
        end
        given = check_options(given, fn, { "on", code_key })
        return new_action("stub", { answer = { kind = kind, out = tostring(out),
            match = check_string(part, fn, "the first argument", host.text_size),
            node = parse_optional(parse_node, given.on, "on") or NOBODY,
            code = parse_optional(check_integer, given[code_key], code_key, 0) or usual_code } })
    end
end

define_answer("command_prints", COMMAND, "code", 0)
define_answer("url_answers", URL, "status", 200)

-- ---- The daemon, commands, alarms ---------------------------------------------------------

-- Returns the index of the addressed daemon, and the options. In a pool the first argument may name a controller.
local function parse_daemon_args(fn, most, ...)
    if host.shared and type((...)) == "string" then
        local name, given = check_args(fn, 1, 1 + most, ...)
        local both = table.move(host.places, 1, CONTROLLERS, 1, {})
        return parse_choice(both, name, "controller"), given
    end
    return NOBODY, (check_args(fn, 0, most, ...))
end

local EDITS = { "commands", "names", "add" }

-- Adds the options for a configuration edit, `edit` and `set`, to the fields of a scenario action.
local function add_edit_options(fields, given, fn)
    local edit = parse_optional(check_string, given.edit, fn, "edit", host.name_size)
    if edit then
        fields.edit = 1 + parse_choice(EDITS, edit, "edit")
    end
    if given.set == nil then
        return fields
    elseif get_type_name(given.set) ~= "table" or #given.set > 0 then
        fail("%s: write set = { NAME = VALUE, … }", fn)
    end
    local lines = {}
    for i, name in ipairs(get_sorted_keys(given.set)) do
        local value = given.set[name]
        lines[i] = format("%s\n%s\n", name, value)
        if not is_scalar(value) or not match(lines[i], "^[^\n\0]+\n[^\n\0]*\n$") then
            fail("%s: %s must be a line of text, a number or a boolean", fn, name)
        end
    end
    if #lines > 0 then
        fields.settings = check_string(concat(lines), fn, "set", host.settings_size)
    end
    return fields
end

function api.reload(...)
    local at, given = NOBODY, ...
    if type(given) == "string" then
        at, given = parse_daemon_args("reload", 1, ...)
    else
        check_args("reload", 0, 1, ...)
    end
    given = check_options(given, "reload", { "edit", "set" })
    return new_action("reload", add_edit_options({ at = at }, given, "reload"))
end

function api.second_group(...)
    local what = check_args("second_group", 1, 1, ...)
    if (items[what] or {}).is ~= "action" then
        return new_action("join", { second = true, fault = { place = parse_host_name(what, "second_group", 0) } })
    end
    local fields = { second = true }
    for key, value in pairs(items[what]) do
        fields[key] = value
    end
    return new_scenario_item("action", fields)
end

function api.kill_daemon(...)
    local at, given = parse_daemon_args("kill_daemon", 1, ...)
    given = check_options(given, "kill_daemon", { "restart", "records", "journal", "edit", "set" })
    local restart_ms = parse_optional(parse_time, given.restart, "restart")
    local records = parse_optional(check_string, given.records, "kill_daemon", "records", host.name_size) or "lost"
    if records ~= "kept" and records ~= "lost" then
        fail_unknown_name("records value", records, { "kept", "lost" })
    end
    local fate = parse_optional(check_string, given.journal, "kill_daemon", "journal", host.name_size) or "kept"
    local journal = parse_choice({ "kept", "saved", "restored" }, fate, "journal value")
    local fields = { at = at, restart_ms = restart_ms, keep_records = records == "kept", journal = journal }
    return new_action("kill", add_edit_options(fields, given, "kill_daemon"))
end

function api.start_daemon(...)
    return new_action("start", { at = (parse_daemon_args("start_daemon", 0, ...)) })
end

-- Returns the index of a node, or nil, and the options. `of_node`: the first argument is a node.
local function parse_node_args(fn, of_node, ...)
    if not of_node then
        return nil, check_args(fn, 0, 1, ...)
    end
    local name, given = check_args(fn, 1, 2, ...)
    return parse_node(name, fn), given
end

-- Defines an operator's command. `name` is as in group_command_name; `of_node`: the first argument is a node.
local function define_operator_command(fn, name, of_node, keys)
    api[fn] = function(...)
        local about, given = parse_node_args(fn, of_node, ...)
        given = check_options(given, fn, keys or { "reason" })
        local made = { command = find_index(host.commands, name), force = check_boolean(given.force, "force"),
            node = parse_optional(parse_node, given.to, "to") or about,
            ends_ms = parse_optional(parse_time, given.ends, "ends") or -1 }
        made.reason = parse_optional(check_string, given.reason, "reason", "the value", host.text_size)
        if (fn == "confirm_stopped" or fn == "confirm_reset") and not made.reason then
            made.reason = "as the scenario says"
        end
        return new_action("command", made)
    end
end

define_operator_command("failover", "failover", false, { "to", "force", "reason" })
define_operator_command("failback", "failback")
define_operator_command("drill", "drill")
define_operator_command("fence_drill", "fence drill")
define_operator_command("pause", "pause")
define_operator_command("resume", "resume")
define_operator_command("stop", "stop")
define_operator_command("start", "start")
define_operator_command("restart", "restart")
define_operator_command("confirm_stopped", "confirm-stopped", true)
define_operator_command("confirm_reset", "confirm-stopped --reset", true)
define_operator_command("maintenance", "maintenance", true, { "ends", "reason" })
define_operator_command("end_maintenance", "end of maintenance", true)

-- Returns the function alert.down or alert.clear. Without a node argument, the alert is about the service.
local function make_alert_injector(fn, down)
    return function(...)
        local of_node = type((...)) == "string"
        local about, given = parse_node_args(fn, of_node, ...)
        given = check_options(given, fn, { "name", "text", "since" })
        return new_action("alert", { down = down, node = about,
            name = parse_optional(check_string, given.name, fn, "name", host.name_size),
            reason = parse_optional(check_string, given.text, fn, "text", host.text_size),
            since_ms = parse_optional(parse_time, given.since, "since") or -1 })
    end
end

local alerts = { down = make_alert_injector("alert.down", true), clear = make_alert_injector("alert.clear", false) }

-- ---- Assumptions, in the order of enum group_assumption_kind --------------------------------

local assume = {}
local parse_field = { node = parse_node, since_ms = parse_time,
    name = function(value, fn) return check_string(value, fn, "a remediation", host.name_size) end }

for i, row in ipairs { { "state_for", "node", "since_ms" }, { "health_for", "node", "since_ms" },
    { "attempt", "node", "name", "since_ms" }, { "failover", "since_ms" }, { "forced", "node" },
    { "unrepaired", "node" }, { "planned_move", "since_ms" } } do
    local fn = "assume." .. row[1]
    assume[row[1]] = function(...)
        local given, fields = { check_args(fn, #row - 1, #row - 1, ...) }, { assumption = i - 1 }
        for k = 2, #row do
            fields[row[k]] = parse_field[row[k]](given[k - 1], fn)
        end
        return new_action("assume", fields)
    end
end

-- ---- Expectations -------------------------------------------------------------------------

local expect = {}

local function new_expectation(kind, fields)
    fields.kind = find_index({ "state", "owner", "serves", "blocked", "outage", "moves", "never", "logged",
        "not_logged", "row" }, kind)
    for _, key in ipairs { "node", "from_ms", "to_ms", "by_ms", "at_most_ms", "least", "most" } do
        fields[key] = fields[key] or -1
    end
    return new_scenario_item("expect", fields)
end

local function parse_time_range(given)
    local at = parse_optional(parse_time, given.at, "at")
    local from = parse_optional(parse_time, given.from, "from")
    local to = parse_optional(parse_time, given.to, "to")
    local by = parse_optional(parse_time, given.by, "by")
    local last = to or by
    local is_range = from or last
    local has_two_ends = to and by
    local has_two_forms = at and is_range
    if has_two_ends or has_two_forms then
        fail("a time range must be exactly one of { from =, to = }, { from =, by = } and { at = }")
    elseif from and last and last < from then
        fail("%s = %s lies before from = %s", to and "to" or "by", format_seconds(last), format_seconds(from))
    end
    if to and not from then
        from = 0
    end
    return { from_ms = at or from, to_ms = at or to, by_ms = by }
end

-- Returns a function expect.NAME(VALUE[, time range]). `read` stores VALUE in the expectation's fields.
local function make_expectation_function(fn, kind, read)
    return function(...)
        local what, given = check_args(fn, 1, 2, ...)
        local fields = parse_time_range(check_options(given, fn, { "at", "by", "from", "to" }))
        read(fields, what, fn)
        return new_expectation(kind, fields)
    end
end

for name, state in pairs(host.states) do
    expect[name] = make_expectation_function("this expectation", "state", function(fields, what, fn)
        fields.state, fields.node = state, parse_node(what, fn)
    end)
end

local function parse_expected_node(fields, what, fn)
    if what == "nobody" then
        fields.node = NOBODY
    else
        fields.node = parse_node(what, fn)
    end
end

local function set_expected_text(fields, what, fn)
    fields.text = check_string(what, fn, "the text", host.text_size)
end

expect.owner = make_expectation_function("expect.owner", "owner", parse_expected_node)
expect.serves = make_expectation_function("expect.serves", "serves", parse_expected_node)
expect.not_logged = make_expectation_function("expect.not_logged", "not_logged", set_expected_text)

expect.row = make_expectation_function("expect.row", "row",
    function(fields, what, fn) fields.row = check_integer(what, fn, 1) end)

expect.blocked = make_expectation_function("expect.blocked", "blocked", function(fields, what, fn)
    check_string(what, fn, "the block reason", host.name_size)
    fields.blocked = what == "any" and -1 or find_index(host.blocked_reasons, what)
    if not fields.blocked then
        fail_unknown_name("block reason", what, { concat(host.blocked_reasons, ", "), "any" })
    end
end)

-- The texts of expect.logged { … } are stored as one string, with one text per line.
expect.logged = make_expectation_function("expect.logged", "logged", function(fields, what, fn)
    if get_type_name(what) ~= "table" then
        return set_expected_text(fields, what, fn)
    end
    for i = 1, #what do
        if type(what[i]) ~= "string" or not match(what[i], "^[^\n\0]+$") then
            fail("expect.logged: text %d of the list is not a line of text", i)
        end
    end
    fields.text = concat(what, "\n")
    if #what == 0 then
        fail("expect.logged needs texts, in their order: expect.logged { \"one\", \"two\" }")
    elseif #fields.text >= host.text_size then
        fail("expect.logged: these texts are longer than %d bytes", host.text_size)
    end
end)

function expect.outage(...)
    local given = check_options(check_args("expect.outage", 1, 1, ...), "expect.outage", { "at_most", "from", "to" })
    local at_most_ms = parse_optional(parse_time, given.at_most, "at_most")
    if not at_most_ms then
        fail("expect.outage needs a limit: expect.outage { at_most = SECONDS }")
    end
    local fields = parse_time_range(given)
    fields.at_most_ms = at_most_ms
    return new_expectation("outage", fields)
end

function expect.moves(...)
    local given = check_options(check_args("expect.moves", 1, 1, ...), "expect.moves",
        { "at_least", "at_most", "exactly" })
    local exactly = parse_optional(check_integer, given.exactly, "exactly", 0)
    local least = parse_optional(check_integer, given.at_least, "at_least", 0)
    local most = parse_optional(check_integer, given.at_most, "at_most", 0)
    local has_bound = least or most
    if exactly and has_bound then
        fail("expect.moves: exactly can't be combined with at_least or at_most")
    elseif not exactly and not has_bound then
        fail("expect.moves needs a number: expect.moves { exactly = N }")
    end
    return new_expectation("moves", { least = exactly or least, most = exactly or most })
end

function expect.never(...)
    local name = check_string(check_args("expect.never", 1, 1, ...), "expect.never", "the value", host.text_size)
    return new_expectation("never", { never = parse_choice(host.nevers, name, "expect.never"), text = name })
end

-- ---- at, step, set, running, ends ---------------------------------------------------------

local AT, STEP_BEGINS, STEP_ENDS = 0, 1, 2

function api.step(...)
    local name, given = check_args("step", 1, 2, ...)
    check_string(name, "step", "its name", host.name_size)
    given = check_options(given, "step", { "on", "nth", "ends", "after" })
    check_boolean(given.ends, "ends")
    return new_scenario_item("step", { step = name, step_node = parse_optional(parse_node, given.on, "step: on"),
        nth = parse_optional(check_integer, given.nth, "step: nth", 1) or 1,
        when = given.ends and STEP_ENDS or STEP_BEGINS,
        at_ms = parse_optional(parse_time, given.after, "after") or 0 })
end

function api.at(when, ...)
    if select("#", ...) == 0 then
        fail("at(…) needs a time or a step, and at least one action")
    end
    local step, actions = items[when], table.pack(...)
    if not step or step.is ~= "step" then
        step = { when = AT, at_ms = parse_time(when, "at") }
    end
    for i = 1, actions.n do
        if (items[actions[i]] or {}).is ~= "action" then
            fail("at(…): its argument %d must be a fault or a command, not a %s", i + 1, get_type_name(actions[i]))
        end
    end
    return new_scenario_item("at", { step = step, actions = actions })
end

local function check_list(value, form)
    if get_type_name(value) ~= "table" then
        fail("%s takes a list, not a %s", form, get_type_name(value))
    end
    return value
end

function api.set(...)
    return new_scenario_item("set", { values = check_list(check_args("set", 1, 1, ...), "set { NAME = VALUE, … }") })
end

function api.running(...)
    local names, nodes = check_list(check_args("running", 1, 1, ...), "running { NODE, … }"), {}
    for i = 1, #names do
        nodes[i] = parse_node(names[i], "running")
    end
    return new_scenario_item("running", { nodes = nodes })
end

-- The days of the week in which a scenario without a date begins, from 2026-01-01 on.
local WEEK = { "thursday", "friday", "saturday", "sunday", "monday", "tuesday", "wednesday" }

-- Completes "22:30" or "Sun 22:30" with a date.
local function add_date(text)
    local day, time = match(string.lower(text), "^(%a*) ?(%d+:%d+)$")
    for i, name in ipairs(WEEK) do
        if day == "" or day == name or day == string.sub(name, 1, 3) then
            return format("2026-01-%02d %s", i, time)
        end
    end
    return text
end

function api.begins(...)
    local text = check_string(check_args("begins", 1, 1, ...), "begins", "the time", host.name_size)
    local year, month, day, hour, minute, second = match(add_date(text),
        "^(2%d%d%d)%-(%d%d)%-(%d%d) (%d%d?):([0-5]%d)%f[%D]:?([0-5]?%d?)$")
    if not year or month < "01" or month > "12" or day < "01" or day > "31" or tonumber(hour) > 23 then
        fail('begins: write a local time as "22:30", "Sun 22:30" or "2027-03-28 01:30", not "%s"', text)
    end
    return new_scenario_item("begins", { tm_year = tonumber(year) - 1900, tm_mon = tonumber(month) - 1,
        tm_mday = tonumber(day), tm_hour = tonumber(hour), tm_min = tonumber(minute), tm_sec = tonumber(second) })
end

function api.ends(...)
    return new_scenario_item("ends", { at_ms = parse_time(check_args("ends", 1, 1, ...), "ends") })
end

-- ---- Assembling the scenario from its items -----------------------------------------------

local made -- The scenario that the file defines, as the table that read.c copies into C.
local last_at, ends = { ms = 0, line = 0 }, nil
local named_ms, expected = 0, { ms = 0 } -- The latest times given in any action, and in any expectation.

local add_to_scenario = {
    action = function(each) fail_at_line(each.line, "this action has no time: put it into at(TIME, …)") end,
    step = function(each) fail_at_line(each.line, "this step has no action: put it into at(step(…), …)") end,
}

function add_to_scenario.at(each)
    local step = each.step
    if #made.events + each.actions.n > host.events_max then
        fail_at_line(each.line, "a scenario has at most %d actions", host.events_max)
    elseif step.when == AT and step.at_ms < last_at.ms then
        fail_at_line(each.line, "at(%s) lies in the past: the line above is at %s s", format_seconds(step.at_ms),
            format_seconds(last_at.ms))
    elseif step.when == AT then
        last_at = { ms = step.at_ms, line = each.line }
    end
    for _, handle in ipairs(each.actions) do
        if items[handle].answer then
            if #made.stubs == host.stubs_max then
                fail_at_line(each.line, "a scenario has at most %d answers", host.stubs_max)
            end
            items[handle].stub = #made.stubs
            table.insert(made.stubs, items[handle].answer)
        end
        if items[handle].assumption then
            made.present_ms = made.present_ms or step.at_ms
            if step.when ~= AT or step.at_ms ~= made.present_ms then
                fail_at_line(each.line, "all assumptions must have the same time, in seconds")
            end
        end
        named_ms = math.max(named_ms, last_at.ms + math.max(items[handle].restart_ms, 0))
        table.insert(made.events, { line = each.line, when = step.when, at_ms = step.at_ms, step = step.step,
            step_node = step.step_node or NOBODY, nth = step.nth, action = items[handle] })
    end
end

function add_to_scenario.expect(each)
    local last_ms = math.max(each.from_ms, each.to_ms, each.by_ms)
    if #made.expects == host.expects_max then
        fail_at_line(each.line, "a scenario has at most %d expectations", host.expects_max)
    end
    if last_ms > expected.ms then
        expected = { ms = last_ms, line = each.line }
    end
    table.insert(made.expects, each)
end

function add_to_scenario.set(each)
    for name in pairs(each.values) do
        if type(name) ~= "string" then
            fail_at_line(each.line, "set { NAME = VALUE, … } has a value without a name")
        end
    end
    for _, name in ipairs(get_sorted_keys(each.values)) do
        local value = each.values[name]
        if #made.sets == host.sets_max then
            fail_at_line(each.line, "a scenario sets at most %d values", host.sets_max)
        elseif not is_scalar(value) then
            fail_at_line(each.line, "set: %s must be a string, a number or a boolean, not a %s", name,
                get_type_name(value))
        end
        table.insert(made.sets, { name = name, value = tostring(value), line = each.line })
    end
end

function add_to_scenario.running(each)
    if made.running then
        fail_at_line(each.line, "running { … } is given twice")
    end
    made.running = each.nodes
end

function add_to_scenario.begins(each)
    if made.begins then
        fail_at_line(each.line, "begins is given twice")
    end
    made.begins = each
end

function add_to_scenario.ends(each)
    if ends then
        fail_at_line(each.line, "ends(…) is given twice")
    end
    ends = each
end

local function add_scenario_items(parts, depth)
    local line = made.line
    if depth > NESTED_MAX then
        fail_at_line(line, "lists are nested more than %d deep", NESTED_MAX)
    end
    for i = 1, #parts do
        local each = items[parts[i]]
        if each then
            line = each.line
            add_to_scenario[each.is](each)
        elseif type(parts[i]) == "table" then
            add_scenario_items(parts[i], depth + 1)
        else
            fail_at_line(line, "the item after this line is a %s, not an action, expectation or setting",
                type(parts[i]))
        end
    end
end

-- Returns the end time. A very long scenario needs an explicit `ends`, to catch times written in milliseconds.
local function compute_end_ms()
    local last = expected.ms > named_ms and expected or { ms = named_ms, line = last_at.line }
    if not ends and last.ms > host.near_max_ms then
        fail_at_line(last.line,
            "%s s is more than a day, and times are in seconds; if that is intended, write ends(%s) too",
            format_seconds(last.ms), format_seconds(last.ms + host.tail_ms))
    elseif not ends then
        return last.ms + host.tail_ms
    elseif ends.at_ms < last_at.ms then
        fail_at_line(ends.line, "ends(%s) lies before at(%s) of line %d", format_seconds(ends.at_ms),
            format_seconds(last_at.ms), last_at.line)
    elseif ends.at_ms < expected.ms then
        fail_at_line(expected.line, "%s s lies after the end of the scenario at %s s", format_seconds(expected.ms),
            format_seconds(ends.at_ms))
    end
    return ends.at_ms
end

function api.scenario(...)
    local name = check_string(check_args("scenario", 1, 1, ...), "scenario", "its name", host.text_size)
    if made then
        fail("a file has one scenario: the other is on line %d", made.line)
    end
    local handle = new_scenario_item("scenario", { name = name, events = {}, expects = {}, sets = {}, stubs = {} })
    made = items[handle]
    return host.wrap(function(parts)
        local named_key = get_sorted_keys(check_list(parts, "scenario \"NAME\" { … }"))[1]
        if made.end_ms then
            fail("the scenario already has its { … } body, and can't take a second")
        elseif named_key then
            fail_at_line(made.line, "a scenario's list can't have named entries: put '%s' into set { … }", named_key)
        end
        add_scenario_items(parts, 0)
        made.end_ms = compute_end_ms()
        return handle
    end)
end

-- ---- The environment of a scenario --------------------------------------------------------
-- The sandbox omits all that could make two runs differ (pairs, random, memory addresses), catch the error of an
-- exhausted budget (pcall), or loop in C where the instruction count does not apply.

local function copy_library(library, names)
    local kept = {}
    for name in string.gmatch(names, "%w+") do
        kept[name] = library[name]
    end
    return kept
end

local function sandbox_tostring(value)
    if is_scalar(value) or value == nil then
        return tostring(value)
    end
    return type(value)
end

-- Wraps `functions` and stores them in `into`. Reading an unknown name calls `on_unknown` with that name.
local function export_functions(functions, into, on_unknown, call)
    for name, fn in pairs(functions) do
        into[name] = host.wrap(fn)
    end
    return setmetatable(into, { __index = function(_, name) on_unknown(sandbox_tostring(name)) end, __call = call })
end

local env = copy_library(_G, "error ipairs select tonumber type")
env.tostring = sandbox_tostring
env.math = copy_library(math, "abs ceil floor fmod huge max min pi tointeger type")
env.table = copy_library(table, "concat insert remove sort unpack")
env.string = copy_library(string, "byte char len lower rep reverse sub upper")
getmetatable("").__index = env.string

function env.string.format(form, ...)
    for i = 1, select("#", ...) do
        if not is_scalar((select(i, ...))) then
            fail("string.format takes only strings, numbers and booleans")
        end
    end
    if match(string.gsub(sandbox_tostring(form), "%%%%", ""), "%%[-+ #%d.]*p") then
        fail("string.format: %%p is not allowed in a scenario")
    end
    local good, result = pcall(format, form, ...)
    if not good then
        fail("%s", result)
    end
    return result
end

env.alert = export_functions(alerts, {}, function(name) fail_unknown_name("alert", name, { "down", "clear" }) end)
env.assume = export_functions(assume, {},
    function(name) fail_unknown_name("assumption", name, get_sorted_keys(assume)) end)
env.expect = export_functions(expect, {},
    function(name) fail_unknown_name("expectation", name, get_sorted_keys(expect)) end,
    function() fail("expect needs a name, as in expect.never \"two nodes serve\" or expect.active …") end)

export_functions(api, env, function(name)
    local others = { "alert", "assume", "expect" }
    for fn in pairs(api) do
        if not find_index(fault_names, fn) then
            table.insert(others, fn)
        end
    end
    table.sort(others)
    fail_unknown_name("fault", name, { concat(fault_names, ", ") .. "; other functions: " .. concat(others, ", ") })
end)

-- Checks the value that the scenario file returned, and returns the scenario for read.c.
local function check_scenario(result, last_line)
    local found
    if made and not made.end_ms then
        found = "a scenario name without its { … }"
    elseif made and items[result] == made then
        return made
    elseif result == nil then
        found = "nothing"
    else
        found = "a " .. get_type_name(result)
    end
    fail_at_line(last_line, "a scenario's file ends with `return scenario \"NAME\" { … }`, this one returns %s", found)
end

return env, check_scenario
