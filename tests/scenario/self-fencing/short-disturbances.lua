local function all_links(fault)
    return fault("server01", "controller"), fault("server01", "client"), fault("server01", "share"),
        fault("server01", "server02")
end

local story = { expect.not_logged("on server01 is down", { by = 1599 }), expect.serves("server02", { by = 1635 }) }
for seconds = 2, 14 do
    local begins = seconds * 100.3
    table.insert(story, at(begins, hang "server01"))
    table.insert(story, at(begins + seconds, recover "server01"))
    table.insert(story, at(begins + 50, all_links(cut)))
    table.insert(story, at(begins + 50 + seconds, all_links(restore_link)))
end
table.insert(story, at(1600, crash "server01"))
return scenario "a stall or an outage of up to 14 s changes nothing, and a dead server is replaced in 35 s" (story)
