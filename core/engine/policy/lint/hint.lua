-- Finds the likely cause of a Lua error and its line in the user's file; see hint.h. Returns the new text, or nil.
-- `globals` and `modules` map each name to its type, or to a table of its fields. `file` is nil for a syntax error.
local text, source, file, call_line, edit_distance, globals, modules = ...

local where, line, message, traceback = text:match "^([^\n]-):(%d+): ([^\n]*)(.*)"
if not where or message:find "%(Lua: " then return end
line = tonumber(line)

-- Split the source into `lines`, with comments removed and every string literal replaced by "".
local lines, parts, at, unescaped = {}, {}, 1, source:gsub("\\[^\n]", "")
while at <= #unescaped do
    local level = unescaped:match("^%-?%-?%[(=*)%[", at)
    local quoted = level and unescaped:sub(at, select(2, unescaped:find("]" .. level .. "]", at, true)) or -1)
        or unescaped:match("^%-%-[^\n]*", at) or unescaped:match('^"[^"\n]*"', at) or unescaped:match("^'[^'\n]*'", at)
    local part = quoted or unescaped:match("^.[^\"'[-]*", at)
    parts[#parts + 1] = quoted and (part:find "^%-" and "" or '""') .. part:gsub("[^\n]+", "") or part
    at = at + #part
end
for code in table.concat(parts):gmatch "([^\n]*)\n?" do lines[#lines + 1] = code:sub(1, 300) end

-- `rules` has pairs of a pattern and a cause. Returns the cause of the first match, with %1 … replaced by the captures.
local function explain_by_patterns(subject, rules)
    for i = 1, #rules, 2 do
        local captures = { subject:match(rules[i]) }
        if captures[1] then return (rules[i + 1]:gsub("%%(%d)", function(n) return captures[tonumber(n)] end)) end
    end
end

-- Returns "did you mean …?" if a word in `choices` is close to `name`. Two swapped letters count as one edit.
local function suggest_similar_name(name, choices, edits_max)
    local least, best, typed = 1 + (edits_max or 1 + #name // 4), nil, name:lower():sub(1, 64)
    for choice in choices:gmatch "[%w_-]+" do
        local distance = edit_distance(typed, choice:lower())
        for i = 1, distance == 2 and #typed or 0 do
            if typed:sub(1, i - 1) .. typed:sub(i, i + 1):reverse() .. typed:sub(i + 2) == choice then distance = 1 end
        end
        if distance < least and distance < #name and choice ~= name then least, best = distance, choice end
    end
    return best and ("did you mean %s?"):format(best)
end

local function join_sorted_keys(set)
    local names = {}
    for name in pairs(set) do names[#names + 1] = name end
    table.sort(names)
    return table.concat(names, ", ")
end

-- Syntax errors ------------------------------------------------------------------------------------------------------

local FOREIGN_SYNTAX = { -- syntax of other languages, and its explanation
    "^%s*#", "# does not begin a comment; a comment begins with --",
    "^%s*/[/*]", "// and /* do not begin a comment; a comment begins with --",
    "\226\128[\152-\158]", "this line has a typographic quote; write a straight quote, \" or '",
    "[\128-\255]", "this line has a non-ASCII character outside a string, perhaps an invisible one; type it again",
    "%s#%s", "# does not begin a comment; a comment begins with --",
    "'", "a quote is unpaired; put text that contains ' in double quotes",
    ";%s*([td][ho]e?n?)%f[%W]", "Lua has no semicolon before %1; remove it",
    "%f[%w_][fi][uf]%a*%f[%W][^{]*%)%s*{%s*$", "a block has no { }; write function(…) … end, or if … then … end",
    "=%s*%.?/", "a path needs quotes; write \"/path\"",
    "%f[%w_](when) +%a", "= is missing after %1; write key = value",
    "[{,] *([%l_]+) +%d", "= is missing after %1; write key = value",
    "!=", "Lua has no !=; write ~=",
    "<>", "Lua has no <>; write ~=",
    "&&", "Lua has no &&; write and",
    "||", "Lua has no ||; write or",
    "!", "Lua has no !; write not",
    "([-+*/.]%.?)=", "Lua has no %1=; write x = x %1 y",
    "%+%+", "Lua has no ++; write x = x + 1",
    "===", "Lua has no ===; write ==",
    "=[<>~]", "Lua has no %1; write key = value, or compare with >=, <= or ~=",
    "[$`]", "Lua has no shell expansion; write a variable without $, and run a command with node:exec",
    "\\%s*$", "Lua needs no \\ to continue a line; remove it",
    "%s(%-[gl][te])%s", "Lua has no %1; write >, >=, < or <=",
    "%s(%-[en][qe])%s", "Lua has no %1; write == or ~=",
    "%f[%w_.](fi)%s*$", "Lua has no %1; write end",
    "^%s*(done)%s*$", "Lua has no %1; write end",
    "^%s*(end%l+)%s*$", "Lua has no %1; write end",
    "%f[%w_](els?if)%s", "Lua has no %1; write elseif",
    "if%s+%[", "a condition takes no [ ] around it; write if CONDITION then",
    "=%s*%[", "a list has braces, not [ ]; write { … }",
    "[%w_\"]:%s", "a colon does not set a key; write key = value",
    "[{,%s]([%a_][%w_]*%-[%w_-]+)%s*=[^=]", "the name %1 contains a hyphen; write _ instead",
    '""%s*=[^=]', "a key takes no quotes; write key = value",
    "%s//%s*%a", "// does not begin a comment; a comment begins with --",
}

local SYNTAX_MESSAGES = {
    "^unfinished string", "a closing quote is missing; end the string on this line",
    "^unfinished long.*line (%d+)", "the closing ]] for line %1 is missing; add it",
    "^invalid escape", "a backslash in a string begins an escape; write \\\\ for one backslash",
    "^malformed number near '%d+%.%d+%.", "an address needs quotes; write it as \"10.0.0.1\"",
    "^malformed number near (.*)", '%1 is not a number; write a duration or a text in quotes, like "90s"',
    "^'[td][%a]+' expected near '='", "= assigns a value; to compare, write ==",
    "^'([td][%a]+)' expected", "%1 is missing; write if … then, or for … do",
}

local PARSER_MESSAGES = { -- explanations of Lua parser errors, used if all brackets are closed
    "^'[})]' expected.* near '='", "= is misplaced; write key = value only inside { }, and == to compare",
    "^'}' expected.* near ';'", "a semicolon is misplaced; remove it",
    "^'[})]' expected.* near (.*)", "a comma is missing before %1; write a comma between items, or .. between texts",
    "near ','", "a comma is misplaced, or a value is missing before it; remove the comma or add the value",
    "^'?<?e[no][df]>?'? expected.* near (.*)", "%1 follows the end of a block; check the line for a missing operator, "
        .. "and make return the last statement",
    "^syntax error",
        "a return is missing, or a call lacks its parentheses; write return VALUE, name(…) or name = VALUE",
    "symbol near '[ntf][ora][tul]", "a return is missing; write return in front of the value",
    "^(.*) expected near (.*)", "%1 is missing before %2; check for a typing error",
    "near (.*)", "%1 is not allowed here; check for a missing value or an extra character before it",
}

local BLOCKS = { { "end", { ["function"] = true, ["if"] = true, ["do"] = true } }, { "}", { ["{"] = true } },
    { ")", { ["("] = true } } }

-- Returns an explanation and a line if the bracket or `end` in `closer` is unbalanced, located by indentation.
local function check_bracket_balance(closer, openers)
    local open, suspect = {}, nil
    for n, code in ipairs(lines) do
        local indent, outer = code:find "%S", open[#open] and lines[open[#open]]:find "%S"
        local closes = code:find "^%s*[})]" or code:find "^%s*e[nl][ds]" or code:find "^%s*then"
        if indent and outer and indent < outer + (closes and 0 or 1) then suspect = suspect or open[#open] end
        for token in code:gmatch(closer == "end" and "[%w_]+" or "[{}()]") do
            if token == closer and not table.remove(open) then
                return ("there is one %s too many, on this line or before; remove it"):format(closer), line
            end
            open[#open + 1] = openers[token] and n or nil
        end
    end
    return open[1] and ("a closing %s is missing for this line; add it"):format(closer), suspect or open[#open]
end

local KEYWORDS = " and do else elseif end for function if in local not or return then while "

-- Explains a syntax error on a line that has another language's syntax, or a misspelt Lua keyword.
local function find_syntax_mistake(code)
    local cause, first = explain_by_patterns(code, FOREIGN_SYNTAX), code:match "^%s*(%a+) +[%w_]+ *=[^=]"
    for word, after in code:gmatch "%f[%w_.:]([%a_][%w_]*)%s*()" do
        local is_keyword, following = KEYWORDS:find(" " .. word:lower() .. " "), code:sub(after, after)
        local is_suspect = is_keyword and word:find "%u" or not is_keyword and #word > (following == "(" and 3 or 2)
            and not following:find "[=.,)]"
        local suggestion = is_suspect and suggest_similar_name(word, KEYWORDS, 1)
        cause = cause or suggestion and ("%s is not a Lua keyword; %s"):format(word, suggestion)
        first = not (word == first and is_keyword) and first
    end
    return cause or first and ("%s does not declare a variable; write local"):format(first)
end

local function explain_syntax_error()
    local code, previous = lines[line] or "", line - 1
    while previous > 1 and not (lines[previous] or ""):find "%S" do previous = previous - 1 end
    -- Lua notices that something is missing only at the next token, which may begin a later line.
    local token = message:match "near '(.*)'$"
    local before = token and previous > 0
        and code:find(token:find "^[\"']" and '""' or token, 1, true) == code:find "%S"
    if code:gsub('""', ""):find '"' then return "a closing quote is missing; end each string on this line", line end
    local cause = not message:find "^unfinished" and not message:find "^invalid" and find_syntax_mistake(code)
    if cause then return cause, line end
    cause = find_syntax_mistake(lines[previous] or "")
    if cause and before then return cause, previous end
    cause = explain_by_patterns(message, SYNTAX_MESSAGES)
    if cause then return cause, before and message:find "^'" and previous or line end
    for _, block in ipairs(BLOCKS) do
        local unbalanced, n = check_bracket_balance(block[1], block[2])
        if unbalanced and (lines[n] or ""):find "else%s+if" then return "else if needs its own end; write elseif", n end
        if unbalanced then return unbalanced, n end
    end
    return explain_by_patterns(message, PARSER_MESSAGES),
        before and (message:find "^'[})]'" or message:find "^syntax") and previous or line
end

-- Errors at run time -------------------------------------------------------------------------------------------------

local PUBLIC_MODULES = "address commands dovecot drbd health iis json mail_checks nlb ocf postfix powershell "
    .. "remediation resource settings smartermail systemd windows "

local UNAVAILABLE = { -- explanations of globals that policies don't have
    "^(os%.[tdc][ial][mto]%a*)", "%1 is not available in a policy; use wall(), now() or the guard within_hours",
    "^os%.getenv", "os.getenv is not available in a policy; read a <set> of the configuration as param.NAME",
    "^([io][os]%f[%W][%w.]*)", '%1 is not available in a policy; run a command with node:exec { command = { "…" } }',
    "^print$", "print is not available in a policy; write log(\"text\")",
    "^echo$", "Lua has no echo; write log(\"text\")",
    "^%l%l%l?%l?file$", "%1 is not available in a policy; load a module with require \"NAME\"",
    "^null$", "Lua has no null; write nil",
    "^yes$", "Lua has no yes; write true",
    "^no$", "Lua has no no; write false",
    "^node%f[%W]", "node is not defined here; write function(node)",
}

local RUNTIME_MESSAGES = { -- explanations of Lua runtime errors; (NAME) stands for the variable
    "^attempt to call .*for iterator", "a for loop needs ipairs or pairs; write for _, item in ipairs(list) do",
    "^attempt to .* '?probe%f[%W]", "a probe is not a value; read one of its fields, such as ok, value or latency",
    "^attempt to call a nil value %((.*)%)", "%1 does not exist; check the spelling",
    "^attempt to call a (%a+) value %((.*)%)", "%2 is a %1, not a function; remove the ( ), or add a missing comma",
    "^attempt to call", "a comma is missing between two items, so Lua reads them as a call; add it",
    "^attempt to index a function value %((.*)%)", "%1 is a function and has no fields; call it first",
    " a nil value %((.*)%)", "%1 is nil (misspelt, or not set); test it first, or give a default with or",
    "^attempt to compare .*nil", "one side of the comparison is nil (misspelt, or not set); test it first",
    "^attempt to compare .*table", "a table can't be compared with a number; write # before a list for its length",
    "^attempt to compare %a+ with %a+", "the compared values have different types; convert text with tonumber(…)",
    "^attempt to concatenate a (%a+)", "a %1 can't be joined with ..; wrap it in tostring(…)",
    "^attempt to add a 'string'", "+ adds only numbers; write .. to join text",
    "^attempt to .* an? '?(%a+)'? .*%((.*)%)", "%2 is a %1, which is the wrong type here; check its value",
    "^attempt to", "a value has the wrong type; check the values on this line",
    "^bad argument #(%d+) to '(.-)' %((.*)%)", "argument %1 of %2 is wrong: %3",
    "index is nil$", "a key in [ ] is nil (misspelt, or not set); test it first",
    "has no integer representation$", "a number has a fraction; round it with math.floor",
    "^bad 'for'", "a for loop needs numbers; write for i = 1, 10 do",
    "stack overflow", "a function calls itself without end; add a condition that stops it",
}

-- Returns the fields of the module or global table that the source calls `name`.
local function get_module_fields(name)
    local fields = modules[source:match("local " .. name .. " *= *require[ (]*[\"']([%w_]+)") or name] or globals[name]
    return type(fields) == "table" and fields or {}
end

local function find_line(pattern, first)
    for n = first, #lines do
        if lines[n]:find(pattern) then return n end
    end
end

-- Finds a mistake, such as an uncalled guard function, that causes an error only after the policy file has returned.
local function find_late_mistake()
    for n, code in ipairs(lines) do
        for owner, name in (code .. ","):gmatch "%f[%w_.]([%w_]*)%.?%f[%w_]([%w_]+)%s*[,})]" do
            local fields = owner == "" and not find_line("local " .. name, 1) and modules.guards
                or get_module_fields(owner)
            if fields[name] == "function" and name ~= "default" and not code:find "^%s*local " then
                return ("%s is not called; add its arguments in ( ) or { }"):format(name), n
            end
        end
        if code:find "[})]%s*$" and (lines[n + 1] or ""):find "^%s*{" then
            return "a comma is missing at the end of this line; add it", n
        end
    end
end

local function explain_undefined_global(name, code)
    local usage = code:match("%f[%w_]" .. name .. "%.[%w_]+") or name
    local declared = {}
    for names in table.concat(lines, "\n"):gmatch "%f[%w_][lf][ou][cnr][%w_ ,(]*" do declared[#declared + 1] = names end
    return explain_by_patterns(usage, UNAVAILABLE) or ("%s is not defined; %s"):format(name,
        suggest_similar_name(name, table.concat(declared, " ") .. " true false nil policy set default "
            .. PUBLIC_MODULES .. join_sorted_keys(globals) .. " " .. join_sorted_keys(get_module_fields "guards"))
        or ('if it is text, write it in quotes, "%s"; otherwise define it before this line'):format(name))
end

local function explain_runtime_error()
    local in_library = where ~= file
    local n = not in_library and line or call_line > 0 and call_line or find_line("%f[%w_]policy%s*[{(]", 1) or 1
    local code = lines[n] or ""
    for owner, name in code:gmatch "%f[%w_]([%w_]+):([%w_]+)" do
        if get_module_fields(owner)[name] then return ("a colon is wrong here; write %s.%s"):format(owner, name), n end
    end
    local node = message:find "^exec " and code:match "%f[%w_]([%w_]+)%.exec"
    if node and node ~= "probe" then return ("a method needs a colon; write %s:exec"):format(node), n end
    local kind = message:match "^(%l+) is a blocking call.* file itself"
    if get_module_fields("probe")[kind] then
        return ("%s can't run here; for a probe, write probe.%s"):format(kind, kind), n
    end
    if call_line == 0 and (message:find "^attempt" or message:find "function" or message:find "not node$")
        or message:find " is a function" or message:find "^attempt to call a table" then
        local cause, found = find_late_mistake()
        if cause then return cause, found end
    end
    if in_library and explain_by_patterns(message, RUNTIME_MESSAGES) then
        local name = call_line > 0 and (traceback:match "'([%w_]+)'\n[^\n]*$" or "this call") or "the policy"
        return ("an argument of %s is missing or has the wrong type; most functions take one table, { key = value }: "
            .. "see baton-lua(7)"):format(name), n
    end
    local global = message:match '^undefined global variable "([%w_]+)"$'
    if global then return explain_undefined_global(global, code), n end
    local name = message:match "^attempt .*%(%a+ '([%w_]+)'%)$"
    local owner, separator = code:match("%f[%w_.]([%w_.]+)([.:])" .. (name or "\n") .. "%f[^%w_]")
    if owner and message:find "call a nil" and next(get_module_fields(owner)) then
        return nil, n, ("%s has no '%s'; there are: %s"):format(owner, name, join_sorted_keys(get_module_fields(owner)))
    end
    local variable = name and ("(%s%s%s)"):format(owner or "", separator or "", name)
    local cause = explain_by_patterns(name and message:gsub("%(%a+ '[%w_]+'%)$", variable) or message, RUNTIME_MESSAGES)
    local module = message:match '^module "([%w_]+)": no public module'
    if module then
        cause = ('there is no module "%s"; %s'):format(module, suggest_similar_name(module, PUBLIC_MODULES)
            or 'see baton-lua(7) for the public ones, and write extends = "NAME" instead of copying a shipped policy')
    end
    -- An error in a table has the line at which the table begins, so look for the key that the message names.
    local key = message:match "has no key '([%w_]+)'" or not message:find "%f[%w]nil$"
        and explain_by_patterns(message, { "%f[%w_]([%w_]+) must ", "%1", "^([%w_]+) = ", "%1" })
    local start = message:find "^policy" and "^%s*" or "%f[%w_]"
    return cause, message:find "^the file must return" and find_line("%f[%w_]policy%s*[{(]", 1)
        or key and not globals[key] and find_line(start .. key .. "%s*=[^=]", n) or n
end

-- Inserts a suggestion into Baton's own message about an unknown name, which ends in the list of valid names.
local function add_suggestion(sentence)
    local unknown, intro, choices = sentence:match "^([^;]*); (the[%a ]* are:? )(.*)"
    local name = unknown and (unknown:match "= ([%w_-]+): there is no" or unknown:match "%f[%w_]([%w_-]+)['\"]?$")
    local suggestion = name and suggest_similar_name(name, choices)
    return suggestion and ("%s; %s T%s%s"):format(unknown, suggestion, intro:sub(2), choices) or sentence
end

if file and message:find "^[^%s:]+%.xml:%d+: " then return add_suggestion(message) end
local cause, n, sentence = (file and explain_runtime_error or explain_syntax_error)()
cause = cause or sentence and add_suggestion(sentence)
if cause then
    local origin = file and where ~= file and ("%s:%d: "):format(where, line) or ""
    message = ("%s%s (Lua: %s%s)"):format(cause, cause:find "?$" and "" or ".", origin, message)
end
return ("%s:%d: %s%s"):format(file or where, n, cause and message or add_suggestion(message), traceback)
