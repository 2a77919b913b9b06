--- Gives plugins their version of `usher.price_lists`.

--- Price lists are cached for each request table, and a plugin could keep one beyond its request.
local function fresh(ask) return setmetatable({}, { __index = ask }) end

local function library(real)
    local price_lists = require "usher.price_lists"
    return { price = function(_, ask, place) return price_lists.price(real, fresh(ask), place) end,
        lone_companion = function(_, places) return price_lists.lone_companion(real, places) end,
        offer = function(_, event, kind) return price_lists.offer(real, event, kind) end,
        sale_state = function(_, event) return price_lists.sale_state(real, event) end,
        type_name = function(_, event, kind) return price_lists.type_name(real, event, kind) end,
        charges = function(_, ask, event) return price_lists.charges(real, fresh(ask), event) end }
end

---@type PluginExtension
return { libraries = { ["usher.price_lists"] = library } }
