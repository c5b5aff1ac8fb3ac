# Reads the meta-data of the OCF agent $AGENT. $REASON is the last line of that output. Prints the seconds for
# start, stop, monitor, the monitor's interval and validate-all; 0 if there are none. A second line says what is wrong
# with the agent or with the parameters in the environment.

function get_attribute(name,    quote, value) {
    if (!match($0, "[ \t\n]" name "[ \t\n]*=[ \t\n]*[\"\047]")) return ""
    quote = substr($0, RSTART + RLENGTH - 1, 1)
    value = substr($0, RSTART + RLENGTH)
    return substr(value, 1, index(value, quote) - 1)
}

# Rounds up to whole seconds.
function parse_seconds(text,    unit) {
    if (text ~ /ms/) unit = 0.001
    else if (text ~ /m/) unit = 60
    else if (text ~ /h/) unit = 3600
    else if (text ~ /d/) unit = 86400
    else unit = 1
    return int(0.999 + text * unit)
}

function min(a, b) { return a < b ? a : b }

# Counts the insertions, deletions, replacements and swaps of characters that turn a into b.
function edit_distance(a, b,    i, j, cost, best, is_swap) {
    for (i = 0; i <= length(a); i++) cost[i, 0] = i
    for (j = 0; j <= length(b); j++) cost[0, j] = j
    for (i = 1; i <= length(a); i++) {
        for (j = 1; j <= length(b); j++) {
            best = cost[i - 1, j - 1] + (substr(a, i, 1) != substr(b, j, 1))
            best = min(best, cost[i - 1, j] + 1)
            best = min(best, cost[i, j - 1] + 1)
            is_swap = i > 1 && j > 1 && substr(a, i - 1, 2) == substr(b, j, 1) substr(b, j - 1, 1)
            if (is_swap) best = min(best, cost[i - 2, j - 2] + 1)
            cost[i, j] = best
        }
    }
    return cost[length(a), length(b)]
}

function suggest_name(typed, choices, otherwise,    choice, least, distance, meant) {
    least = length(typed) > 5 ? 3 : 2
    for (choice in choices) {
        distance = edit_distance(tolower(typed), tolower(choice))
        # A part of a name ranks between one typo and two.
        if (length(typed) > 2 && index(choice, typed)) distance = min(distance, 1.5)
        if (distance < least) {
            least = distance
            meant = choice
        }
    }
    return meant == "" ? otherwise : "; did you mean " meant "?"
}

function find_missing_agent(    list, file, files, count) {
    if (system("test -x " agent) == 0) return "its action meta-data has failed: " ENVIRON["REASON"]
    list = "ls " substr(agent, 1, length(agent) - length(type)) " 2>/dev/null"
    RS = "\n"
    while ((list | getline file) > 0) {
        files[file] = 1
        count++
    }
    if (count) return "there is no agent " agent suggest_name(type, files)
    return "there is no agent " agent ": install resource-agents, or its own package"
}

function find_pacemaker(    text) {
    if (ENVIRON["BATON_WITHOUT_PACEMAKER"]) return ""
    if ("promote" in timeout) return type " needs Pacemaker: it has the roles promoted and unpromoted"
    RS = "\n"
    while ((getline text < agent) > 0) {
        if (text ~ /^[ \t]*#/) continue
        if (match(" " text, /[^a-z_](crm_(attribute|master|mon|node|resource)|attrd_updater|cibadmin)[ "\047]/))
            return type " needs Pacemaker: it runs " substr(text, RSTART, RLENGTH - 2)
    }
}

function find_wrong_parameter(    name, value) {
    for (name in ENVIRON) {
        if (!sub(/^OCF_RESKEY_/, "", name)) continue
        value = ENVIRON["OCF_RESKEY_" name]
        if (!(name in required) && name !~ /^(OCF_CHECK_LEVEL$|trace_|CRM_meta_)/)
            return type " has no parameter " name suggest_name(name, required, "; it has: " substr(names, 3))
        if (name in options && !index(options[name] ",", " " value ","))
            return "the parameter " name " of " type " must be one of: " substr(options[name], 3)
    }
    for (name in required) {
        if (required[name] && !(("OCF_RESKEY_" name) in ENVIRON)) return type " needs the parameter " name
    }
}

# Each record is one XML tag with the text that follows it.
BEGIN {
    RS = "<"
    agent = type = ENVIRON["AGENT"]
    sub(/.*\//, "", type)
}
/^!--/ { in_comment = 1 }
in_comment {
    in_comment = !/-->/
    next
}
/^resource-agent[ \t\n]/ { is_valid = 1 }
/^parameter[ \t\n]/ {
    name = get_attribute("name")
    required[name] = get_attribute("required") == 1
    names = names ", " name
}
/^content[ \t\n]/ && get_attribute("default") != "" { required[name] = 0 }
/^option[ \t\n]/ { options[name] = options[name] ", " get_attribute("value") }
/^action[ \t\n]/ {
    action = get_attribute("name")
    if (action in timeout || get_attribute("role") ~ /^(Master|Promoted)/) next
    timeout[action] = parse_seconds(get_attribute("timeout"))
    if (action == "monitor") interval = parse_seconds(get_attribute("interval"))
}
END {
    problem = is_valid ? find_pacemaker() : find_missing_agent()
    if (problem == "") problem = find_wrong_parameter()
    validate_timeout = ("validate-all" in timeout) ? timeout["validate-all"] + 1 : 0
    print timeout["start"] + 0, timeout["stop"] + 0, timeout["monitor"] + 0, interval + 0, validate_timeout
    print problem
}
