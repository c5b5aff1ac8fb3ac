-- Models robocopy.exe: the switches that Baton uses, its exit codes (a bit mask) and its output.

local calls = require "calls"
local volume = require "volume"

local robocopy = {}

local COPIED, EXTRA, FAILED, FATAL = 1, 2, 8, 16

local MESSAGES = {
    [volume.NOT_FOUND] = "The system cannot find the file specified.",
    [volume.NO_PATH] = "The system cannot find the path specified.",
    [volume.DENIED] = "Access is denied.",
    [volume.IN_USE] = "The process cannot access the file because it is being used by another process.",
    [volume.NO_NETWORK_PATH] = "The network path was not found.",
    [volume.FULL] = "There is not enough space on the disk.",
}

local WAITS = 0.01 -- real seconds per second of /W

-- Switches without a value, with one, and those that take names until the next switch.
local PLAIN = { ["/e"] = true, ["/bytes"] = true, ["/ndl"] = true, ["/njh"] = true, ["/njs"] = true, ["/nc"] = true,
    ["/xc"] = true, ["/xn"] = true, ["/xo"] = true, ["/np"] = true }
local VALUED = { ["/copy"] = true, ["/dcopy"] = true, ["/r"] = true, ["/w"] = true, ["/mt"] = true }
local LISTED = { ["/xf"] = true, ["/xd"] = true }

local function parse_options(words)
    local options = { from = words[2], to = words[3], files = {}, ["/xf"] = {}, ["/xd"] = {}, ["/r"] = "1000000",
        ["/w"] = "30" }
    local list = options.files
    for i = 4, #words do
        local key, value = words[i]:lower():match "^(/%a+):?(.*)$"
        if LISTED[key] and value == "" then
            list = options[key]
        elseif PLAIN[key] and value == "" then
            options[key], list = true, nil
        elseif VALUED[key] and value ~= "" then
            options[key], list = value, nil
        elseif words[i]:sub(1, 1) == "/" or not list then
            return nil, words[i]
        else
            list[#list + 1] = words[i]
        end
    end
    return options
end

local function matches_glob(name, pattern)
    local lua = pattern:lower():gsub("[%^%$%(%)%%%.%[%]%+%-]", "%%%0"):gsub("%*", ".*"):gsub("%?", ".")
    return name:lower():find("^" .. lua .. "$") ~= nil
end

-- Returns true if a pattern in the list matches. A pattern with a backslash is matched against the path.
local function is_listed(list, name, path)
    for _, pattern in ipairs(list) do
        local whole = pattern:find "\\"
        if matches_glob(whole and path or name, whole and volume.normal(pattern) or pattern) then
            return true
        end
    end
    return false
end

local function is_wanted(run, one)
    if is_listed(run.options["/xf"], one.name, one.path) then
        return false
    end
    return #run.options.files == 0 or is_listed(run.options.files, one.name, one.path)
end

local function print_error(run, code, what, path)
    run.emit(("2026/11/25 12:00:00 ERROR %d (0x%08X) %s %s\r\n%s\r\n"):format(code, code, what, path, MESSAGES[code]))
end

-- Runs the action, with as many retries as /R allows.
local function run_with_retries(run, what, path, action)
    for attempt = 0, tonumber(run.options["/r"]) do
        local done, code = action()
        if done then
            return true
        end
        print_error(run, code, what, path)
        if attempt == tonumber(run.options["/r"]) then
            run.emit "\r\nERROR: RETRY LIMIT EXCEEDED.\r\n\r\n"
            run.code = run.code | FAILED
            return false
        end
        calls.sleep(tonumber(run.options["/w"]) * WAITS)
        run.emit(("Waiting %s seconds... Retrying...\r\n"):format(run.options["/w"]))
    end
end

-- Returns the switch that would exclude a file that exists on both sides (changed, newer or older), or "" if it is the
-- same.
local function get_exclude_switch(file, old)
    if file.time == old.time then
        return #old.text == #file.text and "" or "/xc"
    end
    return file.time > old.time and "/xn" or "/xo"
end

local function copy_file(run, one, target)
    local old = volume.read(run.host, target)
    local file = volume.read(run.host, one.path)
    local switch = old and file and get_exclude_switch(file, old)
    if switch == "" or switch and run.options[switch] then
        return
    end
    local line = ("\t\t%14d\t%s\r\n"):format(file and #file.text or 0, one.path)
    if run.host.faults.robocopy then -- seconds per file
        calls.sleep(run.host.faults.robocopy)
    end
    local done = run_with_retries(run, "Copying File", one.path, function()
        local now, code = volume.read(run.host, one.path)
        if not now then
            return nil, code
        elseif not volume.is_free(run.host, one.path, "read") then
            return nil, volume.IN_USE
        end
        return volume.write(run.host, target, now.text, now)
    end)
    if done then
        run.emit("100%  " .. line) -- With /MT a file is listed only after it is copied.
        run.code = run.code | COPIED
    end
end

-- Sets the EXTRA bit if the target has files that the source lacks.
local function check_extra_files(run, from, to)
    local has = {}
    for _, one in ipairs(volume.list(run.host, from) or {}) do
        has[one.name:lower()] = true
    end
    for _, one in ipairs(volume.list(run.host, to) or {}) do
        local excluded = run.options[one.folder and "/xd" or "/xf"]
        if not has[one.name:lower()] and not is_listed(excluded, one.name, one.path) then
            run.code = run.code | EXTRA
        end
    end
end

local function copy_folder(run, from, to, level)
    local list, code = volume.list(run.host, from)
    if not list then
        print_error(run, code, "Accessing Source Directory", from .. "\\")
        run.code = run.code | (level == 1 and FATAL or FAILED)
        return
    end
    local made, why = volume.make(run.host, to)
    if not made then
        print_error(run, why, "Creating Destination Directory", to .. "\\")
        run.code = run.code | (level == 1 and FATAL or FAILED)
        return
    end
    check_extra_files(run, from, to)
    for _, one in ipairs(list) do
        if not one.folder and is_wanted(run, one) then
            copy_file(run, one, to .. "\\" .. one.name)
        end
    end
    for _, one in ipairs(run.options["/e"] and list or {}) do
        if one.folder and not is_listed(run.options["/xd"], one.name, one.path) then
            copy_folder(run, one.path, to .. "\\" .. one.name, level + 1)
        end
    end
end

function robocopy.run(host, words, emit)
    local options, wrong = parse_options(words)
    if not options then
        emit(('\r\nERROR : Invalid Parameter #%d : "%s"\r\n'):format(#words, wrong))
        return FATAL
    end
    local run = { host = host, options = options, emit = emit, code = 0 }
    copy_folder(run, volume.normal(options.from), volume.normal(options.to), 1)
    return run.code
end

return robocopy
