-- The words of a scenario: what each takes, and what a mistake is called. read.c has this file
-- compiled in, runs a story in the environment that it returns, and reads the result into
-- `struct scenario`. So the fields here have the names, numbers and units of scenario.h.
--
-- Each word makes an item that remembers its line: a mistake that shows only later is told
-- where it was written.
local host = ...

local NOBODY, NOWHERE = -1, -1
local TIMES_MAX, NESTED_MAX = 1000000, 16
local format, concat, match = string.format, table.concat, string.match

-- ---- Mistakes -----------------------------------------------------------------------------

local function blame(line, ...)
    error(format("%s:%d: %s", host.file, line, format(...)), 0)
end

local function fail(...)
    blame(host.line(), ...)
end

local function unknown(what, name, there_are)
    fail("there is no %s '%s'; there are: %s", what, name, concat(there_are, ", "))
end

local function sorted_names(list)
    local names = {}
    for name in pairs(list) do
        names[#names + 1] = type(name) == "string" and name or nil
    end
    table.sort(names)
    return names
end

-- C counts from 0.
local function number_in(list, name)
    for i, each in ipairs(list) do
        if each == name then return i - 1 end
    end
end

local function seconds(ms)
    return format("%.13g", ms / 1000)
end

-- ---- Items and arguments ------------------------------------------------------------------

local items = {} -- The story gets an empty table for each, and can't look into it.

local function item(kind, fields)
    local handle = {}
    fields.is, fields.line, items[handle] = kind, host.line(), fields
    return handle
end

local function type_of(value)
    return items[value] and "part of the scenario" or type(value)
end

local function count(word, least, most, ...)
    local n = select("#", ...)
    local bound = n > most and most or least
    if n > 0 and most == 0 then
        fail("%s takes no argument: write %s()", word, word)
    elseif n < least or n > most then
        fail("%s takes %s %d argument%s, not %d", word,
            least == most and "exactly" or n > most and "at most" or "at least", bound, bound == 1 and "" or "s", n)
    end
    return ...
end

local function text(value, word, what, size)
    if type(value) ~= "string" then
        fail("%s: %s must be a text, not a %s", word, what, type_of(value))
    elseif #value == 0 or #value >= size or match(value, "\0") then
        fail("%s: %s must have 1 to %d characters, not %d", word, what, size - 1, #value)
    end
    return value
end

local function number(value, word, least, most)
    if type(value) ~= "number" then
        fail("%s takes a number here, not a %s", word, type_of(value))
    elseif value ~= value or value < least or value > most then
        fail("%s: %.10g is not between %.10g and %.10g", word, value, least, most)
    end
    return value
end

local function whole(value, word, least)
    return math.tointeger(number(value, word, least, TIMES_MAX)) or fail("%s: %s is not a whole number", word, value)
end

local function milliseconds(value)
    return math.floor(value * 1000.0 + 0.5)
end

local function time(value, word)
    if type(value) ~= "number" then
        fail("%s takes a time in seconds, not a %s", word, type_of(value))
    elseif value ~= value or value < 0 then
        fail("%s(%.10g) lies in the past: a scenario begins at 0 s", word, value)
    elseif value > host.end_max_ms / 1000 then
        fail("%s(%.10g) never comes: a scenario ends within %d days", word, value, host.end_max_ms // 86400000)
    end
    return milliseconds(value)
end

local function node(value, word)
    return number_in(host.nodes, text(value, word, "a node", host.name_size)) or unknown("node", value, host.nodes)
end

-- A table of options, or nil, with no other keys than `keys`.
local function options(value, word, keys)
    if value ~= nil and type_of(value) ~= "table" then
        fail("%s: { … } belongs here, not a %s", word, type_of(value))
    end
    for key in pairs(value or {}) do
        if type(key) ~= "string" then fail("%s: %s = … belongs here", word, keys[1]) end
    end
    for _, key in ipairs(sorted_names(value or {})) do
        if not number_in(keys, key) then fail("%s has no '%s'; it has: %s", word, key, concat(keys, ", ")) end
    end
    return value or {}
end

local function optional(read, value, ...)
    if value ~= nil then return read(value, ...) end
end

local words = {}

-- ---- Faults: how one is written follows from the shape in its row --------------------------

local CONTROLLER, CONTROLLERS, FIRST_NODE = 0, 2, #host.places
local controllers = host.peers and 0 or host.shared and 2 or 1 -- How many of those places are there.

-- `others`: how many of the places that are no node will do, too.
local function place(value, word, others)
    local what, there_are = others > CONTROLLERS and "place" or "node", {}
    text(value, word, "a " .. what, host.name_size)
    for i = 1, others do
        if i <= controllers or i > CONTROLLERS then
            if host.places[i] == value then return i - 1 end
            there_are[#there_are + 1] = host.places[i]
        end
    end
    local found = number_in(host.nodes, value)
    if found then return FIRST_NODE + found end
    unknown(what, value, table.move(host.nodes, 1, #host.nodes, #there_are + 1, there_are))
end

local function with_number(fault, row, value)
    number(value, row.name, row.least, row.most)
    if row.in_ms then fault.ms = milliseconds(value) else fault.value = value end
    return fault
end

local function link(row, one, other, given)
    local a, b = place(one, row.name, FIRST_NODE), place(other, row.name, FIRST_NODE)
    if a == b then
        fail("%s: a link has two ends", row.name)
    elseif math.min(a, b) == CONTROLLER and host.is_local[math.max(a, b) - FIRST_NODE + 1] then
        fail("%s: the controller runs on that node, no link is between them", row.name)
    end
    return { place = a, other = b, one_way = options(given, row.name, { "one_way" }).one_way }
end

local function spell(row, effect, given)
    if not match(text(effect, row.name, "an effect", host.what_size), ".%.[^.]+$") then
        fail("%s: '%s' is not an effect; write THING.VERB: \"address.add\"", row.name, effect)
    end
    given = options(given, row.name, { "on", "times" })
    return { what = effect, place = optional(place, given.on, row.name, 0),
        times = optional(whole, given.times, "times", 1) }
end

local function on_node_or_all(row, name)
    return { place = optional(place, name, row.name, 0) }
end

-- How many arguments at least and at most, and what is made of them. In the order of enum sim_shape.
local shapes = {
    { 0, 0, function() return {} end },
    { 1, 1, function(row, name) return { place = place(name, row.name, row.of_controller and CONTROLLERS or 0) } end },
    { 1, 2, function(row, name, service)
        local at = place(name, row.name, 0)
        return { place = at, what = optional(text, service, row.name, "a service", host.what_size) }
    end },
    { 2, 2, function(row, name, thing)
        return { place = place(name, row.name, 0), what = text(thing, row.name, "a thing", host.what_size) }
    end },
    { 2, 3, link },
    { 3, 4, function(row, a, b, value, given) return with_number(link(row, a, b, given), row, value) end },
    { 0, 1, on_node_or_all },
    { 2, 2, function(row, name, value) return with_number({ place = place(name, row.name, 1) }, row, value) end },
    { 1, 2, spell },
    { 2, 3, function(row, effect, value, given) return with_number(spell(row, effect, given), row, value) end },
    { 1, 1, function(row, value) return with_number({}, row, value) end },
    { 0, 1, on_node_or_all },
    { 0, 1, function(row, ip) return { what = optional(text, ip, row.name, "an address", host.what_size) } end },
    { 2, 3, function(row, name, value, service)
        local at = place(name, row.name, 0)
        return with_number({ place = at, what = optional(text, service, row.name, "a service", host.what_size) },
            row, value)
    end },
}

local function action(kind, fields)
    fields.kind = number_in({ "fault", "kill", "start", "command", "alert", "reload", "join" }, kind)
    fields.at, fields.node, fields.restart_ms = fields.at or NOBODY, fields.node or NOBODY, fields.restart_ms or -1
    fields.fault = fields.fault or {}
    fields.fault.place, fields.fault.other = fields.fault.place or NOWHERE, fields.fault.other or NOWHERE
    return item("action", fields)
end

local fault_names = {}
for i, row in ipairs(host.faults) do
    local least, most, read = table.unpack(shapes[row.shape + 1])
    fault_names[i] = row.name
    words[row.name] = function(...)
        if row.wants_peers and not host.peers and not (row.of_store and host.shared) then
            fail("%s: only if each node has a Baton%s", row.name,
                row.of_store and ", or controllers share groups" or "")
        end
        local fault = read(row, count(row.name, least, most, ...))
        fault.kind = i - 1
        return action("fault", { fault = fault })
    end
end

-- ---- The daemon, commands, alarms ---------------------------------------------------------

-- The first argument says whose daemon: among peers a node; of two controllers it may name one.
-- Returns its number and the options.
local function whose(word, most, ...)
    if host.shared and type((...)) == "string" then
        local name, given = count(word, 1, 1 + most, ...)
        local both = table.move(host.places, 1, CONTROLLERS, 1, {})
        return number_in(both, name) or unknown("controller", name, both), given
    elseif not host.peers then
        return host.shared and CONTROLLER or NOBODY, (count(word, 0, most, ...))
    end
    if type((...)) ~= "string" then
        fail("%s: there is a Baton on every node: %s \"NODE\" says whose", word, word)
    end
    local name, given = count(word, 1, 1 + most, ...)
    return node(name, word), given
end

local EDITS = { "commands", "names" }

-- Adds the options `edit` and `set` to the fields of an action.
local function with_edit(fields, given, word)
    local edit, lines = optional(text, given.edit, word, "edit", host.name_size), {}
    fields.edit = edit and 1 + (number_in(EDITS, edit) or unknown("edit", edit, EDITS))
    if given.set ~= nil and (type_of(given.set) ~= "table" or #given.set > 0) then
        fail("%s: write set = { NAME = VALUE, … }", word)
    end
    for i, name in ipairs(sorted_names(given.set or {})) do
        local value = given.set[name]
        lines[i] = number_in({ "string", "number", "boolean" }, type(value))
            and match(format("%s\n%s\n", name, value), "^[^\n\0]+\n[^\n\0]*\n$")
            or fail("%s: %s must be a line of text, a number or a boolean", word, name)
    end
    fields.settings = lines[1] and text(concat(lines), word, "set", host.settings_size)
    return fields
end

function words.reload(...)
    local at, given = NOBODY, ...
    if type(given) == "string" then at, given = whose("reload", 1, ...) else count("reload", 0, 1, ...) end
    return action("reload", with_edit({ at = at }, options(given, "reload", { "edit", "set" }), "reload"))
end

function words.second_group(...)
    local what = count("second_group", 1, 1, ...)
    if (items[what] or {}).is ~= "action" then
        return action("join", { second = true, fault = { place = place(what, "second_group", 0) } })
    end
    local fields = { second = true }
    for key, value in pairs(items[what]) do fields[key] = value end
    return item("action", fields)
end

function words.kill_daemon(...)
    local at, given = whose("kill_daemon", 1, ...)
    given = options(given, "kill_daemon", { "restart", "records", "edit", "set" })
    local restart_ms = optional(time, given.restart, "restart")
    local records = optional(text, given.records, "kill_daemon", "records", host.name_size) or "lost"
    if records ~= "kept" and records ~= "lost" then unknown("fate of records", records, { "kept", "lost" }) end
    return action("kill",
        with_edit({ at = at, restart_ms = restart_ms, keep_records = records == "kept" }, given, "kill_daemon"))
end

function words.start_daemon(...)
    return action("start", { at = (whose("start_daemon", 0, ...)) })
end

-- `name`: that of group_command_name. `of_node`: its first argument is a node.
local function command(word, name, of_node, keys)
    words[word] = function(...)
        local about, given = count(word, of_node and 1 or 0, of_node and 2 or 1, ...)
        if of_node then about = node(about, word) else about, given = nil, about end
        given = options(given, word, keys or { "at", "reason" })
        local made = { command = number_in(host.commands, name), node = optional(node, given.to, "to") or about,
            force = given.force, at = optional(node, given.at, "at"),
            ends_ms = optional(time, given.ends, "ends") or -1 }
        if made.at and not host.peers then fail("at: one controller takes all commands, not one on each node") end
        made.reason = optional(text, given.reason, "reason", "it", host.text_size)
        return action("command", made)
    end
end

command("failover", "failover", false, { "at", "to", "force", "reason" })
command("failback", "failback")
command("drill", "drill")
command("fence_drill", "fence drill")
command("pause", "pause")
command("resume", "resume")
command("confirm_stopped", "confirm-stopped", true)
command("maintenance", "maintenance", true, { "at", "ends", "reason" })
command("maintenance_over", "end of maintenance", true)

-- alert.down("server01", { … }); without a node it speaks of the service.
local function alert(word, down)
    return function(...)
        local of_node = type((...)) == "string"
        local about, given = count(word, 0, of_node and 2 or 1, ...)
        if of_node then about = node(about, word) else about, given = nil, about end
        given = options(given, word, { "at", "name", "text", "since" })
        return action("alert", { down = down, node = about, at = optional(node, given.at, "at"),
            name = optional(text, given.name, word, "name", host.name_size),
            reason = optional(text, given.text, word, "text", host.text_size),
            since_ms = optional(time, given.since, "since") or -1 })
    end
end

local alerts = { down = alert("alert.down", true), clear = alert("alert.clear", false) }

-- ---- What must hold -----------------------------------------------------------------------

local expect = {}

local function expectation(kind, fields)
    fields.kind = number_in({ "state", "owner", "serves", "blocked", "outage", "moves", "never", "logged", "not_logged",
        "row" }, kind)
    for _, key in ipairs { "node", "from_ms", "to_ms", "by_ms", "at_most_ms", "least", "most" } do
        fields[key] = fields[key] or -1
    end
    return item("expect", fields)
end

local function read_span(given)
    local at, from = optional(time, given.at, "at"), optional(time, given.from, "from")
    local to, by = optional(time, given.to, "to"), optional(time, given.by, "by")
    if to and by or at and (from or to or by) then
        fail("a span is { from =, to = }, { from =, by = } or { at = }, not two of them")
    elseif from and (to or by or from) < from then
        fail("%s = %s lies before from = %s", to and "to" or "by", seconds(to or by), seconds(from))
    end
    return { from_ms = at or from or to and 0, to_ms = at or to, by_ms = by }
end

-- Of the form expect.WORD(WHAT[, span]). `read` puts WHAT into the fields.
local function with_span(word, kind, read)
    return function(...)
        local what, given = count(word, 1, 2, ...)
        local fields = read_span(options(given, word, { "at", "by", "from", "to" }))
        read(fields, what, word)
        return expectation(kind, fields)
    end
end

for name, state in pairs(host.states) do
    expect[name] = with_span("this expectation", "state", function(fields, what, word)
        fields.state, fields.node = state, node(what, word)
    end)
end

local function node_or_nobody(fields, what, word)
    fields.node = what == "nobody" and NOBODY or node(what, word)
end

local function one_text(fields, what, word)
    fields.text = text(what, word, "the text", host.text_size)
end

expect.owner = with_span("expect.owner", "owner", node_or_nobody)
expect.serves = with_span("expect.serves", "serves", node_or_nobody)
expect.not_logged = with_span("expect.not_logged", "not_logged", one_text)

expect.row = with_span("expect.row", "row", function(fields, what, word) fields.row = whole(what, word, 1) end)

expect.blocked = with_span("expect.blocked", "blocked", function(fields, what, word)
    fields.blocked = text(what, word, "a block", host.name_size) == "any" and -1 or number_in(host.blocked_reasons,
        what)
        or unknown("kind of block", what, { concat(host.blocked_reasons, ", "), "any" })
end)

-- A list of texts is kept one on a line.
expect.logged = with_span("expect.logged", "logged", function(fields, what, word)
    if type_of(what) ~= "table" then return one_text(fields, what, word) end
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
    local given = options(count("expect.outage", 1, 1, ...), "expect.outage", { "at_most", "from", "to" })
    local at_most_ms = optional(time, given.at_most, "at_most")
        or fail("expect.outage needs a limit: expect.outage { at_most = SECONDS }")
    local fields = read_span(given)
    fields.at_most_ms = at_most_ms
    return expectation("outage", fields)
end

function expect.moves(...)
    local given = options(count("expect.moves", 1, 1, ...), "expect.moves", { "at_least", "at_most", "exactly" })
    local exactly = optional(whole, given.exactly, "exactly", 0)
    local least, most = optional(whole, given.at_least, "at_least", 0), optional(whole, given.at_most, "at_most", 0)
    if exactly and (least or most) then
        fail("expect.moves: exactly can't be combined with at_least or at_most")
    elseif not (exactly or least or most) then
        fail("expect.moves needs a number: expect.moves { exactly = N }")
    end
    return expectation("moves", { least = exactly or least, most = exactly or most })
end

function expect.never(...)
    local name = text(count("expect.never", 1, 1, ...), "expect.never", "it", host.text_size)
    return expectation("never",
        { never = number_in(host.nevers, name) or unknown("expect.never", name, host.nevers), text = name })
end

-- ---- at, step, set, running, ends ---------------------------------------------------------

local AT, STEP_BEGINS, STEP_ENDS = 0, 1, 2

function words.step(...)
    local name, given = count("step", 1, 2, ...)
    text(name, "step", "its name", host.name_size)
    given = options(given, "step", { "on", "nth", "ends", "after" })
    return item("step", { step = name, step_node = optional(node, given.on, "step: on"),
        nth = optional(whole, given.nth, "step: nth", 1) or 1, when = given.ends and STEP_ENDS or STEP_BEGINS,
        at_ms = optional(time, given.after, "after") or 0 })
end

function words.at(when, ...)
    if select("#", ...) == 0 then fail("at(…) takes a time or a step, and what happens then") end
    local step, actions = items[when], table.pack(...)
    step = step and step.is == "step" and step or { when = AT, at_ms = time(when, "at") }
    for i = 1, actions.n do
        if (items[actions[i]] or {}).is ~= "action" then
            fail("at(…): its argument %d must be a fault or a command, not a %s", i + 1, type_of(actions[i]))
        end
    end
    return item("at", { step = step, actions = actions })
end

local function list(value, form)
    return type_of(value) == "table" and value or fail("%s takes a list, not a %s", form, type_of(value))
end

function words.set(...)
    return item("set", { values = list(count("set", 1, 1, ...), "set { NAME = VALUE, … }") })
end

function words.running(...)
    local names, nodes = list(count("running", 1, 1, ...), "running { NODE, … }"), {}
    for i = 1, #names do nodes[i] = node(names[i], "running") end
    return item("running", { nodes = nodes })
end

function words.ends(...)
    return item("ends", { at_ms = time(count("ends", 1, 1, ...), "ends") })
end

-- ---- The list of a scenario ---------------------------------------------------------------

local made -- The one scenario of the file, as read.c takes it.
local last_at, ends = { ms = 0, line = 0 }, nil
local named_ms, expected = 0, { ms = 0 } -- The last times that an action and an expectation name.

local take = {
    action = function(each) blame(each.line, "this has no time: put it into at(TIME, …)") end,
    step = function(each) blame(each.line, "nothing happens at this step: put it into at(step(…), …)") end,
    scenario = function(each) blame(each.line, "a scenario can't be part of another") end,
}

function take.at(each)
    local step = each.step
    if #made.events + each.actions.n > host.events_max then
        blame(each.line, "a scenario has at most %d actions", host.events_max)
    elseif step.when == AT and step.at_ms < last_at.ms then
        blame(each.line, "at(%s) lies in the past: the line above is at %s s", seconds(step.at_ms), seconds(last_at.ms))
    elseif step.when == AT then
        last_at = { ms = step.at_ms, line = each.line }
    end
    for _, handle in ipairs(each.actions) do
        named_ms = math.max(named_ms, last_at.ms + math.max(items[handle].restart_ms, 0))
        table.insert(made.events, { line = each.line, when = step.when, at_ms = step.at_ms, step = step.step,
            step_node = step.step_node or NOBODY, nth = step.nth, action = items[handle] })
    end
end

function take.expect(each)
    local last_ms = math.max(each.from_ms, each.to_ms, each.by_ms)
    if #made.expects == host.expects_max then
        blame(each.line, "a scenario has at most %d expectations", host.expects_max)
    end
    expected = last_ms > expected.ms and { ms = last_ms, line = each.line } or expected
    table.insert(made.expects, each)
end

function take.set(each)
    for name in pairs(each.values) do
        if type(name) ~= "string" then blame(each.line, "set { NAME = VALUE, … } has a value without a name") end
    end
    for _, name in ipairs(sorted_names(each.values)) do
        local value = each.values[name]
        if #made.sets == host.sets_max then
            blame(each.line, "a scenario sets at most %d values", host.sets_max)
        elseif not number_in({ "string", "number", "boolean" }, type(value)) then
            blame(each.line, "set: %s must be a text, a number or a boolean, not a %s", name, type_of(value))
        end
        table.insert(made.sets, { name = name, value = tostring(value), line = each.line })
    end
end

function take.running(each)
    if made.running then blame(each.line, "running { … } is given twice") end
    made.running = each.nodes
end

function take.ends(each)
    if ends then blame(each.line, "ends(…) is given twice") end
    ends = each
end

local function take_all(parts, depth)
    local line = made.line
    if depth > NESTED_MAX then blame(line, "lists are nested more than %d deep", NESTED_MAX) end
    for i = 1, #parts do
        local each = items[parts[i]]
        if each then
            line = each.line
            take[each.is](each)
        elseif type(parts[i]) == "table" then
            take_all(parts[i], depth + 1)
        else
            blame(line, "what comes after this line is a %s, not a part of a scenario", type(parts[i]))
        end
    end
end

-- Who writes milliseconds would wait for years to go by: a long scenario is asked for by `ends`.
local function end_ms()
    local last = expected.ms > named_ms and expected or { ms = named_ms, line = last_at.line }
    if not ends and last.ms > host.near_max_ms then
        blame(last.line, "%s s is more than a day, and times are in seconds; if it is meant, write ends(%s) too",
            seconds(last.ms), seconds(last.ms + host.tail_ms))
    elseif not ends then
        return last.ms + host.tail_ms
    elseif ends.at_ms < last_at.ms then
        blame(ends.line, "ends(%s) lies before at(%s) of line %d", seconds(ends.at_ms), seconds(last_at.ms),
            last_at.line)
    elseif ends.at_ms < expected.ms then
        blame(expected.line, "%s s lies after the end of the scenario at %s s", seconds(expected.ms),
            seconds(ends.at_ms))
    end
    return ends.at_ms
end

function words.scenario(...)
    local name = text(count("scenario", 1, 1, ...), "scenario", "its name", host.text_size)
    if made then fail("a file has one scenario: the other is on line %d", made.line) end
    local handle = item("scenario", { name = name, events = {}, expects = {}, sets = {} })
    made = items[handle]
    return host.word(function(parts)
        local strange = sorted_names(list(parts, "scenario \"NAME\" { … }"))[1]
        if made.end_ms then
            fail("a file has one scenario, and this one has its list already")
        elseif strange then
            blame(made.line, "the list of a scenario has no names: '%s' belongs into set", strange)
        end
        take_all(parts, 0)
        made.end_ms = end_ms()
        return handle
    end)
end

-- ---- What a story sees --------------------------------------------------------------------
-- Nothing that could make two runs differ (no pairs, no random, no addresses), nothing that could
-- catch the end of a budget (no pcall), and no loop of C's that the count of instructions misses.

local function only(library, names)
    local kept = {}
    for name in string.gmatch(names, "%w+") do kept[name] = library[name] end
    return kept
end

local function is_plain(value)
    return type(value) == "string" or type(value) == "number" or type(value) == "boolean"
end

local function shown(value)
    return (is_plain(value) or value == nil) and tostring(value) or type(value)
end

-- `functions` as words. `mistake` is called with the name of one that is not there.
local function as_words(functions, into, mistake, call)
    for name, word in pairs(functions) do into[name] = host.word(word) end
    return setmetatable(into, { __index = function(_, name) mistake(shown(name)) end, __call = call })
end

local seen = only(_G, "error ipairs select tonumber type")
seen.tostring = shown
seen.math = only(math, "abs ceil floor fmod huge max min pi tointeger type")
seen.table = only(table, "concat insert remove sort unpack")
seen.string = only(string, "byte char len lower rep reverse sub upper")
getmetatable("").__index = seen.string

function seen.string.format(form, ...)
    for i = 1, select("#", ...) do
        if not is_plain((select(i, ...))) then fail("format takes texts, numbers and booleans") end
    end
    if match(string.gsub(shown(form), "%%%%", ""), "%%[-+ #%d.]*p") then fail("format has no %%p here") end
    local good, result = pcall(format, form, ...)
    return good and result or fail("%s", result)
end

seen.alert = as_words(alerts, {}, function(name) unknown("alert", name, { "down", "clear" }) end)
seen.expect = as_words(expect, {}, function(name) unknown("expectation", name, sorted_names(expect)) end,
    function() fail("expect what? Write expect.never \"two nodes serve\", expect.active …") end)

as_words(words, seen, function(name)
    local others = { "alert", "expect" }
    for word in pairs(words) do
        others[#others + 1] = not number_in(fault_names, word) and word or nil
    end
    table.sort(others)
    unknown("fault", name, { concat(fault_names, ", ") .. "; other words: " .. concat(others, ", ") })
end)

-- What the story has returned, for read.c.
local function finish(result, last_line)
    if not made or items[result] ~= made or not made.end_ms then
        blame(last_line, "a scenario's file ends with `return scenario \"NAME\" { … }`, this one returns %s",
            made and not made.end_ms and "a name without its list" or result == nil and "nothing"
            or "a " .. type_of(result))
    end
    return made
end

return seen, finish
