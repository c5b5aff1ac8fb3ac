--- <fence kind="test"/>: a kind of fence whose levels a test's policy passes to `use`.

local levels = {}

return {
    use = function(given) levels = given end,
    from_xml = function() return levels end,
}
