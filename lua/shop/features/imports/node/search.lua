--- Lets `search` find an order by the number that it, or its subscriber, had in the old system.
local hash = require("features.imports.matching").hash

local function orders_of_number(text)
    if text:find "%l" and not text:find "%d" then return nil end -- A name needs no look at the imports.
    local bare, hashes, is_tried = text:gsub("^#", ""), json.list {}, {}
    for _, number in ipairs { bare, bare:upper(), "#" .. bare } do
        if not is_tried[number] then
            is_tried[number], hashes[#hashes + 1], hashes[#hashes + 2] = true, hash(number), hash("order " .. number)
        end
    end
    return (usher.call("usher:imported-orders", { hashes = hashes }) or { ids = {} }).ids
end

---@type OrderSearch
return { also = orders_of_number }
