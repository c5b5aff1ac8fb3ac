-- lua/smartermail/path_scan.lua finds old and local paths in XML and JSON, wherever the file is cut into slices.
local minihost = require "minihost"

local WINDOWS = { { from = [[C:\Mail]], to = [[\\NAS\Mail]] }, { from = [[C:\Mail\Temp]], to = [[C:\Mail\Temp]] } }
local LINUX = { { from = "/var/mail/", to = "/var/mail/shared" } }

-- Each case has the rules, the text and the expected result: the number of old paths, and the other paths.
local cases = {
    { WINDOWS, [[<d p="c:/MAIL/a"><q>C:\Mail</q><r s='C:\Mail\b'/></d>]], "3" },
    { WINDOWS, [[<d p="C:\Mail2\a" q="C:\Mail 2" r="XC:\Mail"/>]], [[0 C:\Mail2\a C:\Mail 2]] },
    { WINDOWS, [[<d><!-- "C:\Mail" <a>D:\x</a> --><p>\\NAS\Mail\a</p><q>C:\Mail\Temp\x</q></d>]], "0" },
    { WINDOWS, [=[<d><![CDATA[C:\Mail]]><p>C:&#92;Mail;D:&#x5c;A&amp;B</p></d>]=], [[2 D:\A&B]] },
    { WINDOWS, [[{"a":"C:\\Mail\\dead","b":"C:\u005cMail","c":"D:\\new","d":"https://x/"}]], [[2 D:\new]] },
    { LINUX, [[<d><p>/var/mail</p><q>/var/Mail</q><r a="/var/mail/shared/a"/>host:/var/mail</d>]], "1 /var/Mail" },
    { LINUX, [[{"a":"\/var\/mail\/x","b":"/opt/var/mail","c":"in/out"}]], "1 /opt/var/mail" },
}

local host = minihost.new {}
local function scan(rules, text)
    host.require("files").read_chunk = function() return text, #text end
    local node = { transport = rules == WINDOWS and "winrm" or "ssh" }
    local found = host.require("path_scan").scan_file(node, "file", rules)
    return table.concat({ found.old, table.unpack(found.others) }, " ")
end

local failed = 0
for _, case in ipairs(cases) do
    local rules, text, expected = table.unpack(case)
    local variants = { text, "\xFF\xFE" .. text:gsub(".", "%0\0") }
    for i = 1, #text do
        variants[#variants + 1] = (" "):rep(4096 - i) .. text
    end
    for i, variant in ipairs(variants) do
        if scan(rules, variant) ~= expected then
            print(("%s, variant %d: %s, expected %s"):format(text, i, scan(rules, variant), expected))
            failed = failed + 1
            break
        end
    end
end
print(("%d passed, %d failed"):format(#cases - failed, failed))
os.exit(failed == 0)
