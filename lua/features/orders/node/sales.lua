--- The trial sale of a program that holds seats and confirms them.
-- luacheck: read globals now
local trial_sale = require "node.rehearsal.trial_sale"

local CLIENT = trial_sale.CLIENT

--- Reads the events until a page has some that are on sale.
local function read_market(node)
    return trial_sale.try(node, function(must)
        local market, after = { events = {}, is_nearly_full = {} }, nil
        repeat
            local options = { "--upcoming", "--status=open", "--limit=100" }
            options[#options + 1] = after and "--after=" .. after or nil
            local page = must(CLIENT, "usher:events", table.unpack(options))
            for _, event in ipairs(page) do
                if event.status == "open" and (event.starts_at or math.huge) > now() then
                    local free, total = 0, 0
                    for _, counts in ipairs { event.counts, event.area_counts } do
                        free, total = free + counts.free, total + counts.free + counts.held + counts.booked
                    end
                    table.insert(market.events, event.event)
                    market.is_nearly_full[event.event] = free * 10 < total
                end
            end
            after = page[2] and not page[#page].event and page[#page - 1].event
        until market.events[1] or not after
        return market
    end)
end

local function buy(node, _, event)
    local rejection
    for _, size in ipairs { "2", "1" } do
        local seats, failure = trial_sale.try(node, function(must)
            return trial_sale.choose(must, CLIENT, event, size)
        end)
        if seats then
            failure = select(2, trial_sale.try(node, function(must)
                local order = must(CLIENT, "hold", "--", event, CLIENT.name, table.unpack(seats))
                return must(CLIENT, "confirm", order.order, "--metadata", trial_sale.CONTACT)
            end))
        end
        if not failure or failure.fault then return failure end
        rejection = rejection or failure
    end
    return rejection
end

---@type SalesChannel
return { market = read_market, buy = buy }
