--- Finds a limit or a fee in a wrapper of `book` that another way to buy lacks. The other searches miss that, because
--- they take each such way for a direct purchase.
local Offers = require "usher.house.explorer.offers"
local World = require "usher.house.explorer.world"

local M = {}

local JUDGEMENTS = { DENIED = true, LIMIT = true }
local ADVICE = "A wrapper covers one command. Use a rule or a charge, or wrap `%s` too, or set it to false in "
    .. "`wrappers`."

--- Returns what the wrapper of `book` does to the tickets of an order, or nil if it sells them for no more.
---@param start World
---@param order ExploredOrder
local function objection(start, order)
    local ok, code, message, rule = start:play { words = World.purchase("book", "ann", order.tickets, order.codes) }
    if not ok then
        return JUDGEMENTS[code] and not rule and "rule" or nil, "`book` rejects these tickets: " .. tostring(message)
    end
    local cost = start.state.orders[1].cost
    return cost > order.cost + #order.tickets and "price" or nil,
        ("the tickets cost %d, but %d with `book`"):format(order.cost, cost)
end

---@param search Search
---@param move Move
local function try(search, move)
    local order, start = search:play(move) and search.world.state.orders[1], search.direct.start
    if not order then return end
    local kind, text = start:trying(objection, start, order)
    local finding = kind and { kind = kind, name = "wrapper:book", text = text, moves = { move }, changes = {},
        advice = ADVICE:format(move.words[1]) }
    if finding and search:is_new(finding) then table.insert(search.findings, finding) end
end

---@param beyond Beyond
function M.search(beyond)
    local search, is_wrapped, names = beyond.search, {}, {}
    for _, command in ipairs(search.moves.commands) do is_wrapped[command.name] = command.is_wrapped end
    local function is_open(name)
        return not is_wrapped[name] and not search.moves.venue.clues:mention("%f[%w]" .. name .. "%W*=%s*false")
    end
    local offers = search.moves.offers
    if not (is_wrapped.book and is_open "confirm" and math.type(offers.parties[1].outcome)) then return end
    for name in pairs(offers.known) do names[#names + 1] = name end
    table.sort(names, function(a, b) return #a < #b or #a == #b and a < b end)
    for _, name in ipairs(names) do
        local party = offers.known[name]
        local tickets = Offers.tickets(party)
        if not tickets or search:is_late() then return end
        local words = is_open "hold" and World.purchase("hold", "ann", tickets, party.codes)
            or is_open "best" and { "best", party.parts[1].group.event, "ann", tostring(#tickets) }
        if words then search.world:trying(try, search, { kind = words[1], words = words, pay = true }) end
    end
end

return M
