--- Buys with the metadata that a price or a rule favours, and ends up with other metadata.
local core = require "usher.house.core"
local Offers = require "usher.house.explorer.offers"
local World = require "usher.house.explorer.world"

local M = {}

local TRIALS_MAX, KEPT_MAX, PARTIES = 1500, 4, 6
local ADVICE = "An order keeps its price when its metadata changes. Let the price depend on a ticket type or a code."

local function with_metadata(words, text)
    return { kind = words[1], words = table.move({ "--metadata", text }, 1, 2, #words + 1, words) }
end

--- Returns what tickets cost with this metadata, or the rule that rejects them and its message.
---@param world World
local function outcome(world, tickets, codes, text)
    return world:trying(function()
        local ok, _, message, rule = world:play(with_metadata(World.purchase("book", "ann", tickets, codes), text))
        return ok and world.state.orders[1].cost or not ok and rule or nil, message
    end)
end

--- Returns objects of one field, made from the words of the source, with the likelier values first.
---@param clues Clues
local function candidates(clues)
    local list, fields = { "{}" }, clues:all("%.([%a_][%w_]*)", "[\"']([%a_][%w_-]*)[\"']")
    local function add(field, value)
        list[#list + 1] = #list < TRIALS_MAX and core.json.encode { [field] = value } or nil
    end
    for _, field in ipairs(fields) do
        for _, value in ipairs { true, 1, 1000, table.unpack(clues:compared(field)) } do add(field, value) end
    end
    for _, word in ipairs(clues.words) do
        for _, field in ipairs(fields) do add(field, word) end
    end
    return list
end

--- Returns the first candidate for each outcome that a party can have.
local function telling(search, party, texts)
    local tickets, seen, kept = Offers.tickets(party), {}, {}
    for _, text in ipairs(tickets and texts or {}) do
        if #kept == KEPT_MAX or search:is_late() then break end
        local result = outcome(search.world, tickets, party.codes, text)
        if result and not seen[result] then seen[result], kept[#kept + 1] = true, text end
    end
    return kept
end

local function metadata_of(order) return core.json.encode(core.json.decode(order.json).metadata or {}) end

--- Plays a change of the only order, and compares the result with a direct purchase.
---@param search Search
local function try_change(search, purchase, change)
    local world, moves = search.world, { purchase, change }
    local before = metadata_of(world.state.orders[1])
    if not search:play(change) or metadata_of(world.state.orders[1]) == before then return end
    search.works[change.words[1]] = true
    if world.state.orders[1].status == "held" then
        moves[3] = { kind = "pay", words = { "confirm", "$1" } }
        search:play(moves[3])
    end
    local order = world.state.orders[1]
    if order.status ~= "booked" then return end
    local direct, message = outcome(search.direct.start, order.tickets, order.codes, metadata_of(order))
    local finding
    if type(direct) == "string" then
        finding = { kind = "rule", name = direct, text = "ann has metadata that cannot be given directly: " .. message }
    elseif direct and direct > order.cost + #order.tickets then
        finding = { kind = "price", name = "metadata", advice = ADVICE,
            text = ("the tickets cost %d, but %d if they are bought with this metadata"):format(order.cost, direct) }
    else
        return
    end
    finding.moves, finding.changes = moves, {}
    if search:is_new(finding) then table.insert(search.findings, finding) end
end

--- Tries each command that takes an order and metadata, and those that are not built in.
---@param search Search
local function try_purchase(search, purchase, texts)
    if not search:play(purchase) then return end
    local custom = {}
    for _, command in ipairs(search.moves.commands) do
        custom[command.name] = command.is_custom and true
        for _, arg in ipairs(command.args[1] and command.args[1].type == "order" and command.args or {}) do
            for _, text in ipairs(arg.option and arg.name == "metadata" and texts or {}) do
                search.world:trying(try_change, search, purchase, with_metadata({ command.name, "$1" }, text))
            end
        end
    end
    for _, move in ipairs(search.moves:list { parties = {}, only = custom }) do
        search.world:trying(try_change, search, purchase, move)
    end
end

--- Returns the usual purchase, and one ticket of each type and of each group of seats. Metadata may be what opens
--- their sale.
local function parties_of(search)
    local offers = search.moves.offers
    local list = { offers.parties[1] }
    for _, kind in ipairs(search.moves.venue.types) do
        list[#list + 1] = Offers.party { { group = offers.groups[1], type = kind, count = 1 } }
    end
    for i = 2, #offers.groups do list[#list + 1] = Offers.party { { group = offers.groups[i], count = 1 } } end
    return { table.unpack(list, 1, PARTIES) }
end

---@param beyond Beyond
function M.search(beyond)
    local search = beyond.search
    local clues = search.moves.venue.clues
    if not clues:mention "%.metadata" then return end
    local all = candidates(clues)
    for _, party in ipairs(parties_of(search)) do
        local texts = telling(search, party, all)
        for _, text in ipairs(texts[2] and texts or {}) do
            for _, verb in ipairs { "book", "hold" } do
                local purchase = with_metadata(beyond.purchase(verb, party).words, text)
                search.world:trying(try_purchase, search, purchase, texts)
            end
        end
    end
end

return M
