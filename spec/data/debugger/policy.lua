local PARTY_MAX = 2 -- The debugger's specs refer to the line numbers of this file.
-- luacheck: read globals deny policy rule

local function count_adults(places)
    local adults = 0
    for _, place in ipairs(places) do
        if place.type ~= "child" then adults = adults + 1 end
    end
    return adults
end

local party = rule {
    name = "party",
    check = function(_, ask)
        local adults = count_adults(ask.seats)
        print("adults", adults)
        local allowed = adults <= PARTY_MAX
        if not allowed then
            deny { message = "too many adults", seat = ask.seats[1] }
        end
        return true
    end,
}

return policy {
    rules = { party },
    price = function(_, _, place)
        local price = place.type == "child" and 500 or 1000
        return price
    end,
}
