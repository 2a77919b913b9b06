--- Buys with one answer to a question, and ends up with another.
local core = require "usher.house.core"
local Offers = require "usher.house.explorer.offers"

local M = {}

local VALUES_MAX, QUESTIONS_MAX = 5, 8

local function values_of(question, clues)
    local values, least = {}, question.min
    for i, choice in ipairs(question.choices or {}) do values[i] = choice.value end
    if values[1] then return values end
    if question.type == "checkbox" then return { false, true } end
    if question.type == "amount" then return { least or 0, question.max or (least or 0) + 5000 } end
    if question.type == "date" then return { least or "1940-01-01", "1990-01-01", question.max or "2024-01-01" } end
    return { "Ann", table.unpack(clues:compared(question.name)) }
end

--- Returns a move with more words, of which the last is an answer for the order or for each of its tickets.
local function answering(move, question, value, count)
    local answers = { [question.name] = value }
    if question.per == "ticket" then
        local tickets = {}
        for i = 1, count do tickets[i] = answers end
        answers = { tickets = tickets }
    end
    if move.words[1] ~= "set-answers" then table.insert(move.words, "--answers") end
    table.insert(move.words, core.json.encode(answers))
    move.kind, move.has_answers = move.kind .. " answer", true
    return move
end

local function search_question(beyond, party, question)
    local search, count = beyond.search, #assert(Offers.tickets(party))
    local values = values_of(question, search.moves.venue.clues)
    values = { table.unpack(values, 1, math.min(#values, VALUES_MAX)) }
    local function change(verb, value)
        return answering({ kind = verb, words = { verb, "$1" } }, question, value, count)
    end
    for _, first in ipairs(values) do
        for _, verb in ipairs { "book", "hold" } do
            local purchase = answering(beyond.purchase(verb, party), question, first, count)
            beyond:after(search.start, purchase, function(path)
                for _, second in ipairs(values) do
                    beyond:after(path, change("set-answers", second), function(longer)
                        beyond:after(longer, verb == "hold" and { kind = "pay", words = { "confirm", "$1" } } or nil)
                    end)
                    if verb == "hold" then beyond:after(path, change("confirm", second)) end
                end
            end)
        end
    end
end

--- Returns random answers to most questions of an event.
---@param draw Draw
---@param event string
---@param tickets integer
---@return table
function M.draw(draw, event, tickets)
    local answers, random = {}, draw.random
    local function answer(question)
        if random:chance(10) then return nil end
        if question.type == "amount" and random:chance(50) then return draw:number() end
        return random:pick(values_of(question, draw.terms.clues))
    end
    for _, question in ipairs(draw.twin:read("usher:questions", event) or {}) do
        if question.per == "ticket" then
            answers.tickets = answers.tickets or {}
            for i = 1, tickets do
                answers.tickets[i] = answers.tickets[i] or {}
                answers.tickets[i][question.name] = answer(question)
            end
        else
            answers[question.name] = answer(question)
        end
    end
    return answers
end

---@param beyond Beyond
function M.search(beyond)
    local search = beyond.search
    local party = search.moves.offers.parties[1]
    local questions = party and search.world.house:run { "usher:questions", party.parts[1].group.event }
    for i, question in ipairs(questions or {}) do
        if i <= QUESTIONS_MAX then search_question(beyond, party, question) end
    end
end

return M
