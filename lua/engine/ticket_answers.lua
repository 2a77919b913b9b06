--- Keeps each ticket's answers with that ticket when an order moves to other seats. Without this module, the store
--- would assign the answers to the new seats in list order, because it does not know which seat replaces which.
local key_of = require("engine.admissions").key

local M = {}

--- Returns a map from each seat or standing area of the order (by admissions.key) to the list of its tickets' answers.
--- Returns nil if no ticket has answers.
---@param order Order
---@return table<string, (table|false)[]>|nil
function M.read(order)
    local answers, by_place, ticket = order.ticket_answers, {}, 0
    if not answers then return nil end
    for _, place in ipairs(order.seats) do
        local list = by_place[key_of(place)] or {}
        by_place[key_of(place)] = table.move(answers, ticket + 1, ticket + place.count, #list + 1, list)
        ticket = ticket + place.count
    end
    return by_place
end

--- Moves the tickets' answers from the old seats `from` to the new seats `to` after a move, and stores them in the
--- order.
---@param order Order
---@param by_place table<string, (table|false)[]> The result of M.read before the move.
---@param from table[] The places that the order gave up.
---@param to table[] The new place for each element of `from`.
function M.follow(tx, order, by_place, from, to)
    local moving, answers = {}, {}
    for _, place in ipairs(from) do -- Take the answers from the old places.
        for _ = 1, place.count do moving[#moving + 1] = table.remove(by_place[key_of(place)], 1) end
    end
    for _, place in ipairs(to) do -- Add them to the new places.
        local list = by_place[key_of(place)] or {}
        by_place[key_of(place)] = list
        for _ = 1, place.count do list[#list + 1] = table.remove(moving, 1) end
    end
    for _, place in ipairs(order.seats) do -- List them in the order of the tickets, with false for no answers.
        for _ = 1, place.count do answers[#answers + 1] = table.remove(by_place[key_of(place)] or {}, 1) or false end
    end
    tx:set_answers(order, nil, answers) -- Nil keeps the answers for the whole order.
end

return M
