--- What Baton knows about TCP ports, for the probes, the readiness checks, the simulator and `baton new`.

---@class KnownPort
---@field name? string  the protocol, as `openssl s_client -starttls` spells it
---@field tls? "none"|"starttls"|"implicit"  nil: unknown
---@field greeting? string  how the server begins
---@field request? string  what the probe sends, without a login. Any response passes, even an error.
---@field extra_request? string  the same in a second probe, because other protocols use the port, or servers log it
---@field full? string  how the response begins while the server has no free connection
---@field refuses? boolean  while its `services` are full, they answer a new client with an error
---@field quiet_every? number  keeps that request rare; the first probe still finds a closed port at once
---@field services? string  the units and Windows services that usually listen there; proxies have no fixed port

local known_ports = {}

local MTAS = "postfix exim exim4 sendmail MailService"
local MAILBOXES = "dovecot cyrus cyrus-imapd MailService"
local WEB_SERVERS = "nginx apache2 httpd lighttpd caddy pool-SmarterMail"

local HTTP = "OPTIONS * HTTP/1.0\r\n\r\n"
-- A TLS 1.2 ClientHello (RFC 5246, 7.4.1.2); an alert counts as a response.
local TLS = "\22\3\1\0\75\1\0\0\71\3\3" .. ("B"):rep(32) .. "\0" -- headers, random, no session
    .. "\0\8\192\43\192\47\192\44\192\48\1\0" -- ECDHE with AES-GCM, no compression
    .. "\0\22\0\10\0\6\0\4\0\23\0\24\0\13\0\8\0\6\4\3\8\4\4\1" -- curves and signature algorithms
-- An SMB2 NEGOTIATE (MS-SMB2, 2.2.3); an error counts as a response.
local SMB = "\0\0\0\108\254SMB\64" .. ("\0"):rep(59) -- the length, and the header
    .. "\36\0\4\0\1" .. ("\0"):rep(7) .. ("B"):rep(16) .. ("\0"):rep(8) -- four dialects, signing, the client's GUID
    .. "\2\2\16\2\0\3\2\3" -- 2.0.2, 2.1, 3.0 and 3.0.2

-- Of the ports with a greeting or a request, `baton new` proposes the first.
local ROWS = {
    { port = 25, name = "smtp", tls = "starttls", greeting = "220", services = MTAS },
    { port = 143, name = "imap", tls = "starttls", greeting = "* ", services = MAILBOXES },
    { port = 587, name = "smtp", tls = "starttls", greeting = "220", services = MTAS },
    { port = 110, name = "pop3", tls = "starttls", greeting = "+OK", services = MAILBOXES },
    { port = 80, name = "http", tls = "none", request = HTTP, services = WEB_SERVERS },
    { port = 443, name = "https", tls = "implicit", request = TLS, services = WEB_SERVERS },
    { port = 8080, name = "http", tls = "none", request = HTTP },
    { port = 8443, name = "https", tls = "implicit", request = TLS },
    -- The HandshakeResponse41 of an unknown user. A missing login, as after a test of TLS, would count towards
    -- max_connect_errors. port_probes.make_query finds a hung process, so this is only for a hung server.
    { port = 3306, name = "mysql", tls = "none", services = "mariadb mysql mysqld", quiet_every = 86400, refuses = true,
        extra_request = "\45\0\0\1\1\130\0\0\0\0\0\1\33" .. ("\0"):rep(23) .. "baton-probe\0\0" },
    -- A GSSENCRequest; unlike an SSLRequest, it is not logged.
    { port = 5432, name = "postgres", tls = "starttls", request = "\0\0\0\8\4\210\22\48", services = "postgresql",
        refuses = true },
    { port = 6379, name = "redis", request = "PING\r\n", services = "redis redis-server",
        full = "-ERR max number of clients", refuses = true },
    -- A query of the class CHAOS, which no server forwards (RFC 1035, 4.2.2; RFC 4892, 2.2).
    { port = 53, name = "dns", tls = "none", services = "named bind9 unbound dnsmasq",
        extra_request = "\0\30BA\0\0\0\1\0\0\0\0\0\0\7version\4bind\0\0\16\0\3" },
    { port = 389, name = "ldap", tls = "starttls", services = "slapd", quiet_every = 30,
        extra_request = "\48\12\2\1\1\96\7\2\1\3\4\0\128\0" }, -- an anonymous bind (RFC 4511, 4.2)
    { port = 636, name = "ldap", tls = "implicit", services = "slapd", quiet_every = 30, extra_request = TLS },
    { port = 1883, name = "mqtt", tls = "none", quiet_every = 30, -- MQTT 3.1.1, 3.1 and 3.14
        extra_request = "\16\12\0\4MQTT\4\2\0\60\0\0\224\0" }, -- CONNECT without a client ID, and DISCONNECT
    { port = 8883, name = "mqtt", tls = "implicit", quiet_every = 30, extra_request = TLS },
    { port = 3128, name = "proxy", tls = "none", quiet_every = 30,
        extra_request = "OPTIONS * HTTP/1.0\r\nMax-Forwards: 0\r\n\r\n" }, -- It answers that itself (RFC 9110, 7.6.2).
    { port = 2049, name = "nfs", -- the NULL procedure of version 4 (RFC 5531, 9 and 11)
        extra_request = "\128\0\0\40BATN\0\0\0\0\0\0\0\2\0\1\134\163\0\0\0\4" .. ("\0"):rep(20) },
    { port = 445, name = "smb", tls = "none", extra_request = SMB },
    { port = 21, name = "ftp", tls = "starttls", greeting = "220" },
    { port = 22, name = "ssh", tls = "none" }, -- sshd penalises a client that only reads its greeting.
    { port = 465, name = "smtp", tls = "implicit", services = MTAS },
    { port = 993, name = "imap", tls = "implicit", services = MAILBOXES },
    { port = 995, name = "pop3", tls = "implicit", services = MAILBOXES },
    { port = 4190, name = "sieve", tls = "starttls", services = "dovecot cyrus cyrus-imapd" },
    { port = 139, name = "smb", tls = "none" },
    { port = 853, name = "dns", tls = "implicit" },
    { port = 990, name = "ftp", tls = "implicit" },
    { port = 5061, name = "sip", tls = "implicit" },
    { port = 5222, name = "xmpp", tls = "starttls" },
    { port = 5671, name = "amqp", tls = "implicit" },
}

-- The protocols that end with a command. Servers log a client that leaves without it, and fail2ban counts those lines.
-- With `login`, they also log one that says goodbye without having logged in.
local GOODBYES = {
    { name = "smtp", greeting = "220", command = "QUIT\r\n" },
    { name = "ftp", greeting = "220", command = "QUIT\r\n" },
    { name = "imap", greeting = "* ", command = "BATON LOGOUT\r\n", login = true },
    { name = "pop3", greeting = "+OK", command = "QUIT\r\n", login = true },
    { name = "sieve", greeting = '"IMPLEMENTATION"', command = "LOGOUT\r\n", login = true },
}

--- Returns the command that ends a session which the server has begun with this text; "" if there is none.
---@param greeting string
---@return string
function known_ports.find_goodbye(greeting)
    for _, row in ipairs(GOODBYES) do
        if greeting:sub(1, #row.greeting) == row.greeting then
            return row.command
        end
    end
    return ""
end

--- Returns true if a server that begins with this text logs each client that does not log in, as sshd and Dovecot do.
---@param greeting string
---@return boolean
function known_ports.expects_login(greeting)
    for _, row in ipairs(GOODBYES) do
        if row.login and greeting:sub(1, #row.greeting) == row.greeting then
            return true
        end
    end
    return greeting:find "^SSH" ~= nil
end

--- Returns how the server of a protocol with a goodbye begins; "" for other protocols.
---@param name string?
---@return string
function known_ports.find_greeting(name)
    for _, row in ipairs(GOODBYES) do
        if row.name == name then
            return row.greeting
        end
    end
    return ""
end

--- Returns true if a server's response says that it has no free connection.
---@param response string
---@return boolean
function known_ports.is_full(response)
    for _, row in ipairs(ROWS) do
        if row.full and response:sub(1, #row.full) == row.full then
            return true
        end
    end
    return false
end

--- Returns the port's row, or an empty one.
---@param port integer?
---@return KnownPort
function known_ports.get(port)
    for _, row in ipairs(ROWS) do
        if row.port == port then
            return row
        end
    end
    return {}
end

--- Returns the lists of core/engine/known_ports.h by name.
---@return table<string, string>
function known_ports.make_lists()
    local lists = {}
    local function add(name, row) lists[name] = (lists[name] or " ") .. row.port .. " " end
    for _, row in ipairs(ROWS) do
        add(row.name, row)
        add((row.greeting or row.request or row.extra_request) and "probed" or "not probed", row)
        for service in (row.services or ""):gmatch "%S+" do
            add("service:" .. service, row)
        end
    end
    return lists
end

return known_ports
