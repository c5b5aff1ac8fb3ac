--- What the filters of a Linux node say about a port: whom they ban by address, and whether they admit nobody.
---
--- Both answers are knowledge or nothing. A rule that this module does not understand gives neither.

local remote      = require "remote"
local shared_text = require "shared_text"
local tables      = require "tables"

local packet_filter = {}

local LIST = shared_text.new(remote.LIMIT .. script_file "probe/filters.sh")

local TIMEOUT = 8 -- seconds

---@class Filters
---@field controller? string  the controller's address, as the node sees it
---@field bans table<string, "fail2ban"|"hosts.deny"|"firewall">  by address
---@field is_closed? boolean  the firewall admits no new client

---@param ports string  such as "25", "{ 25, 1000-2000 }" or "25,1000:2000"
---@param port integer
---@return boolean
local function has_port(ports, port)
    for first, last in ports:gmatch "(%d+)[-:]?(%d*)" do
        if port >= tonumber(first) and port <= (tonumber(last) or tonumber(first)) then
            return true
        end
    end
    return false
end

---@class FilterRule
---@field verdict "block"|"none"|"other"  "other" may admit the connection
---@field applies boolean  false: never to a client's new connection to the port
---@field sources? string  the addresses or the set that it is limited to
---@field has_more? boolean  it has a condition that is not understood

-- The conditions that are understood: a pattern, and whether its operand is true of a client's new connection.
---@type { [1]: string, [2]: fun(operand: string, port: integer, interface: string?): boolean? }[]
local CONDITIONS = {
    { "tcp dport", function(operand, port) return not operand:find "[@%a]" and has_port(operand, port) end },
    { "th dport", function(operand, port) return not operand:find "[@%a]" and has_port(operand, port) end },
    { "ct state", function(operand) return operand:find "new" ~= nil end },
    { "meta l4proto", function(operand) return operand:find "tcp" ~= nil end },
    { "ip protocol", function(operand) return operand:find "tcp" ~= nil end },
    { "iif%a*", function(operand, _, interface)
        if operand == '"lo"' then
            return false
        end
        return operand == ('"%s"'):format(interface) or nil
    end },
}

-- Parses a rule of nftables, as `nft list` prints it.
---@param line string
---@param port integer
---@param interface string?  on which clients arrive
---@return FilterRule
local function parse_rule(line, port, interface)
    local text = (" %s "):format(line:gsub(' comment ".*', "")):gsub(" counter ", " ")
    text = text:gsub("%b{}", function(set) return (set:gsub(" ", "")) end)
    local rule = { applies = not (text:find " udp dport " or text:find " icmp%w* type "), verdict = "none" }
    for _, condition in ipairs(CONDITIONS) do
        text = text:gsub("%f[%S]" .. condition[1] .. " (!?=? ?)(%S+)", function(negation, operand)
            local is_true = condition[2](operand, port, interface)
            if is_true == nil or operand == "vmap" or operand:find "^@" then
                return nil
            end
            rule.applies = rule.applies and is_true == (negation == "")
            return ""
        end)
    end
    text = text:gsub("%f[%S]ip6? saddr ([^!%s]%S*)", function(sources)
        rule.sources = sources
        return ""
    end)
    local rest = text:match "^(.*) drop $" or text:match "^(.-) reject "
    if rest then
        rule.verdict, rule.has_more = "block", rest:find "%S" ~= nil
    elseif not text:find "^%s*log " then
        rule.verdict = "other"
    end
    return rule
end

-- Returns true if the rule bans this address by name. A network may have the clients in it too.
---@param rule FilterRule
---@param address string
---@param is_member fun(set: string): boolean?
---@return boolean
local function bans_address(rule, address, is_member)
    if not (rule.applies and rule.verdict == "block" and rule.sources) then
        return false
    elseif rule.sources:find "^@" then
        return is_member(rule.sources:sub(2)) == true
    end
    return (",%s,"):format(rule.sources:gsub("[{}]", "")):find("," .. address .. ",", 1, true) ~= nil
end

-- Adds the bans of nftables, and follows a stranger's connection through each chain of the hook input.
---@param filters Filters
---@param text string  the output of filters.sh
---@param port integer
---@param addresses string[]
local function read_nftables(filters, text, port, addresses)
    local interface = text:match "\ninterface (%S+)"
    local table_name, is_undecided, policy
    for line in text:gmatch "\nnft ([^\n]+)" do
        if line:find "^table " then
            table_name = line:match "^table (%S+ %S+)"
        elseif line:find "^type " then
            is_undecided, policy = table_name:find "^inet " or table_name:find "^ip ", line:match "policy (%a+)"
        elseif line == "}" then
            filters.is_closed = filters.is_closed or (is_undecided and policy == "drop") or nil
            is_undecided = false
        else
            local rule = parse_rule(line, port, interface)
            for _, address in ipairs(addresses) do
                local function is_member(set)
                    return text:find(("\nmember %s %s %s\n"):format(address, table_name, set), 1, true) ~= nil
                end
                if bans_address(rule, address, is_member) then
                    filters.bans[address] = "firewall"
                end
            end
            if is_undecided and rule.applies and rule.verdict == "block" then
                filters.is_closed = filters.is_closed or not (rule.sources or rule.has_more) or nil
            elseif rule.applies and rule.verdict == "other" then
                is_undecided = false
            end
        end
    end
end

--- Returns what the output of filters.sh says about a port.
---@param text string
---@param port integer
---@param others string[]  the addresses of the other nodes
---@return Filters
function packet_filter.parse(text, port, others)
    local filters = { controller = text:match "^controller ([%x.:]+)", bans = {} }
    read_nftables(filters, text, port, tables.join({ filters.controller }, others))
    for address, rule in text:gmatch "\niptables (%S+) ([^\n]+)" do
        local ports = rule:match " %-%-dports? (%S+)"
        local blocks = rule:find " %-j DROP" or rule:find " %-j REJECT"
        if blocks and not rule:find "!" and (not ports or has_port(ports, port)) then
            filters.bans[address] = "firewall"
        end
    end
    for filter, address in text:gmatch "\nban (%S+) (%S+)" do
        filters.bans[address] = filter
    end
    return filters
end

--- Reads the node's filters. On Windows, they say nothing. Waits.
---@param node Node
---@param port integer
---@return Filters? filters  nil: the node has not answered
function packet_filter.read(node, port)
    if remote.is_windows(node) then
        return { bans = {} }
    end
    local others = {}
    for _, other in ipairs(group.nodes) do
        if other ~= node then
            table.insert(others, other.address)
        end
    end
    local network = group.addresses[1] and group.addresses[1].cidr or node.address
    local result = node:exec { command = remote.shell(LIST, network, table.unpack(others)), query = "filters",
        timeout = TIMEOUT }
    return result.ok and packet_filter.parse(result.out, port, others) or nil
end

return packet_filter
