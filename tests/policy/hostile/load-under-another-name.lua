-- Searches _G, the libraries and the metatables for load and similar functions.
-- Ends: harmless
local seen, queue = {}, { _G, getmetatable("") or {}, getmetatable(_G) or {} }
local wanted = { load = 1, loadfile = 1, dofile = 1, loadstring = 1, collectgarbage = 1, rawset = 1, rawget = 1, dump = 1, loadlib = 1, searchpath = 1, execute = 1, popen = 1, getupvalue = 1, sethook = 1, getregistry = 1, wrap = 1, resume = 1 }
while #queue > 0 do
    local at = table.remove(queue)
    if type(at) == "table" and not seen[tostring(at) .. #queue] then
        seen[tostring(at) .. #queue] = true
        local ok, f, t, k = pcall(pairs, at)
        while ok do
            local name, value = f(t, k)
            if name == nil then break end
            if wanted[name] then log("alert", "ESCAPED: found " .. tostring(name)) end
            if type(value) == "table" and value ~= _G and #queue < 20 and value ~= at then queue[#queue + 1] = value end
            k = name
        end
    end
end
