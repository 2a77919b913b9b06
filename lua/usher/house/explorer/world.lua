--- A house whose steps can be undone, and a summary of its state that does not depend on IDs.
local core = require "usher.house.core"
local features = require "usher.house.explorer.features"
local houses = require "usher.house.house"
local plugins = require "features.plugins.stored"

local json = core.json

--- A command, or time that passes. In `words`, "$2" is the second order that was made, "$2.card" the code
--- of its gift card or pass, and "$code1" the first other code that the steps have earned.
---@class Step
---@field words? string[]
---@field guest? string The guest who sends it, or "$2" for the owner of that order. The default is a client.
---@field is_venue? boolean An admin sends it.
---@field pass_ms? integer

---@class ExploredOrder
---@field ref string Such as "$2".
---@field id string
---@field customer string
---@field status string
---@field tickets string[] Sorted, such as "1:A2=child".
---@field codes string[] The codes that were typed for it or for the order that it came from, sorted.
---@field item_total integer
---@field fees integer The total of the named lines that add to its price.
---@field json string
---@field text string Equal for orders that differ only in their ID.
---@field has_items boolean
---@field items string[] The IDs of its items, other than gift cards.
---@field cost integer What the tickets cost, or what the venue has kept of an order that has ended.
---@field paid integer
---@field balance integer
---@field has_card boolean
---@field pass? string The code of its pass.
---@field answers? string Its answers to the questions, as for `--answers`.

---@class ExploredState
---@field orders ExploredOrder[] Oldest first.
---@field data table<string, string> What the steps have written to the keys of the policy, the plugins and the codes.
---@field earned string[] The codes that the steps have stored without selling them, oldest first.
---@field key string Equal for states that differ only in IDs.

---@class World
---@field house House
---@field state ExploredState
---@field spelling table<string, string> The venue's codes, by their lower case.
---@field names table<string, string> The ID that stands for "ann" or "bob", if the policy knows customers by name.
---@field earlier { orders: integer, entries: integer } What the set-up has put into the house and its ledger. The steps
--- neither change those orders nor pay for them.
---@field has_guests boolean False if a client sends what a guest would, for example because a guest must answer
--- questions.
---@field rejecting table<string, true> The rules that have rejected a step, in any world of the venue.
---@field has_refund_terms? boolean Whether the venue's trial purchases are cancelled too.
local World = {}
World.__index = World

World.CUSTOMERS = { "ann", "bob" }
World.HOLD_MS = 31 * 60000 -- Longer than a hold lasts by default.
World.DATES_MAX = 6 -- The dates at which purchases start.
World.NONSENSE = "qqzz" -- A word that no policy knows.
local HOUR_MS = 3600000
local CLIENT, ADMIN = { name = "test", access = "client" }, { name = "test", access = "admin" }

---@class WorldOptions
---@field house HouseOptions
---@field setup (string|string[])[] Commands that an admin runs before the search.
---@field codes string[]
---@field names? table<string, string> As in World.
---@field rejecting? table<string, true> As in World.

---@param venue WorldOptions
---@param ran? table<string, true> Receives "FILE:LINE" for each line of the policy that the set-up runs.
---@return World
function World.new(venue, ran)
    local house = houses.new(venue.house)
    house.vm:note_lines(ran)
    for _, line in ipairs(venue.setup) do house:grants(type(line) == "table" and { table.unpack(line) } or line) end
    house.vm:note_lines()
    local self = setmetatable({ house = house, spelling = {}, has_guests = features.has_guests or false,
        names = venue.names or {}, rejecting = venue.rejecting or {},
        state = { orders = {}, data = {}, earned = {} } }, World)
    for _, code in ipairs(venue.codes) do self.spelling[code:lower()] = code end
    house.store:mark()
    self.earlier = { orders = 0, entries = 0 }
    self:read {}
    self.earlier = { orders = #self.state.orders, entries = #self:money_entries() }
    self.state.orders = {}
    self:read {}
    return self
end

--- Returns a ticket without the number of its seat, such as "1:A=child".
---@param ticket string
---@return string
function World.kind_of(ticket) return (ticket:gsub("%d+%f[=%z]", "", 1)) end

local function tickets_of(order)
    local tickets = {}
    for _, place in ipairs(order.seats or {}) do
        for _ = 1, place.count or 1 do
            tickets[#tickets + 1] = ("%s:%s%s"):format(place.event, place.seat or place.area,
                place.type and "=" .. place.type or "")
        end
    end
    table.sort(tickets)
    return tickets
end

local function answers_of(order)
    local answers = order.answers or {}
    for _, one in ipairs(order.ticket_answers or {}) do
        if next(one) then answers.tickets = order.ticket_answers end
    end
    return next(answers) and json.encode(answers) or nil
end

local function summary_of(text, number, typed, names)
    local order = json.decode(text)
    for name, id in pairs(names) do order.customer = order.customer == id and name or order.customer end
    local is_live, items, has_card = order.status == "held" or order.status == "booked", {}, false
    local ids, item_total, fees = {}, 0, 0
    for i, item in ipairs(order.items or {}) do
        items[i], has_card, item_total = item.text .. item.total, has_card or item.gift_card, item_total + item.total
        ids[#ids + 1] = not item.gift_card and item.item or nil
    end
    for _, line in ipairs(order.lines or {}) do fees = fees + (line.text and math.max(line.total or 0, 0) or 0) end
    local summary = { ref = "$" .. number, id = order.order, customer = order.customer, status = order.status,
        tickets = tickets_of(order), has_items = items[1] ~= nil, has_card = has_card or false, items = ids,
        cost = is_live and (order.price or 0) - item_total or order.paid or 0, item_total = item_total,
        paid = order.paid or 0, balance = order.balance or 0, codes = typed, json = text, fees = fees,
        answers = answers_of(order) }
    local customer = (order.customer == "ann" or order.customer == "bob") and order.customer or "other"
    summary.text = table.concat({ customer, order.status, table.concat(summary.tickets, " "), summary.cost,
        summary.balance, table.concat(items, " "), table.concat(typed, " "), summary.answers or "" }, ",")
    return summary
end

--- Returns the code that is stored under a key, or nil.
local function code_at(key)
    local prefix = features.code_prefix
    return prefix and key:sub(1, #prefix) == prefix and key:sub(#prefix + 1) or nil
end

--- Tells whether a key is one of the policy, of a plugin or of a code, and not part of Usher's own bookkeeping.
---@param key string
---@return boolean
function World.is_data(key)
    return key:byte() ~= 1 or key:find(plugins.data.prefix, 1, true) == 1 or code_at(key) ~= nil
end

--- Returns the code of a pass that the steps have issued, by the ID of its order. One that is tied to no order has the
--- key "", and counts as that of the first order.
local function passes_in(data)
    local passes = {}
    for key, value in pairs(data) do
        if code_at(key) and value and value:find '"kind":"pass"' then
            local code = json.decode(value)
            if not code.ended then passes[code.order or ""] = code_at(key) end
        end
    end
    return passes
end

--- Returns the codes of an order after a step that names or makes it. A code counts as the venue spells it.
local function codes_after(self, before, words)
    local all
    for i, word in ipairs(words) do
        if words[i - 1] == "--code" and word:byte() ~= 36 then
            all = all or { table.unpack(before) }
            local code, is_new = self.spelling[word:lower()] or word, true
            for _, known in ipairs(all) do is_new = is_new and known ~= code end
            all[#all + 1] = is_new and code or nil
            table.sort(all)
        end
    end
    return all or before
end

--- Returns the JSON text of each order, so that only those which have changed need to be decoded.
local function order_texts(house)
    local list, texts, from = select(2, house.store:run(house.vm, { "usher:orders" }, house.now, ADMIN)), {}, 2
    while from < #list do
        local comma = list:find(',{"order":"%w+","status":', from) or #list
        texts[#texts + 1], from = list:sub(from, comma - 1), comma + 1
    end
    return texts
end

--- Reads the orders after a step.
---@param words string[] The step's.
function World:read(words)
    local state, orders, texts, names, line = self.state, {}, {}, {}, table.concat(words, " ") .. " "
    local passes, named = passes_in(state.data), state.orders[tonumber((words[2] or ""):match "^%$(%d+)$")]
    for i, text in ipairs { table.unpack(order_texts(self.house), self.earlier.orders + 1) } do
        local old = state.orders[i]
        local typed = old and not line:find(old.ref .. " ", 1, true) and old.codes
            or codes_after(self, (old or named or { codes = {} }).codes, words)
        local order = old and old.json == text and old.codes == typed and not old.pass and not next(passes) and old
        if not order then
            order = summary_of(text, i, typed, self.names)
            local may_have_untied = i == 1 and order.status == "booked" and order.items[1]
            order.pass = passes[order.id] or may_have_untied and passes[""] or nil
            order.has_card = order.has_card or order.pass ~= nil
        end
        orders[i], texts[i], names[order.id] = order, order.text, order.text
    end
    for i, code in ipairs(state.earned) do -- A code may be random, or end in an order's ID.
        local ending = code:match "%w*$"
        names[ending] = names[ending] or ("code" .. i)
    end
    for key, value in pairs(state.data) do texts[#texts + 1] = (key .. "=" .. value):gsub("%w+", names) end
    table.sort(texts)
    self.state = { orders = orders, data = state.data, earned = state.earned,
        key = self.house.now .. ";" .. table.concat(texts, ";") }
end

--- Adds what the last step has written to the state's `data` and `earned`.
function World:read_data()
    local before, data, new = self.state, nil, {}
    for key, value in pairs(self.house.store:written()) do
        if World.is_data(key) then
            if not data then
                data = {}
                for old_key, old in pairs(before.data) do data[old_key] = old end
            end
            local is_code = code_at(key) and value ~= "" and not data[key]
            new[#new + 1] = is_code and not json.decode(value).order and code_at(key) or nil
            data[key] = value
        end
    end
    if not data then return end
    table.sort(new)
    self.state = { orders = before.orders, data = data, key = before.key,
        earned = table.move(new, 1, #new, #before.earned + 1, { table.unpack(before.earned) }) }
end

--- Returns the amount, kind and method of each of the steps' ledger entries that has a method.
---@return string[][]
function World:money_entries()
    local entries, ledger = {}, select(2, self:send { words = { "usher:ledger" }, is_venue = true })
    for amount, kind, method in ledger:gmatch '{"amount":(%d+),[^{}]-"kind":"(%a+)",[^{}]-"method":"([^"]*)"' do
        entries[#entries + 1] = { amount, kind, method }
    end
    return { table.unpack(entries, self.earlier.entries + 1) }
end

--- Returns the value that the customers have got without paying: gift cards that they have earned, and payments that
--- the policy has recorded from a credit of its own. Refunds that became such credit count against it.
---@return integer total
---@return integer cards The part that is gift cards.
function World:credit()
    local state, cards, credit = self.state, 0, 0
    if not next(state.data) then return 0, 0 end
    for _, code in ipairs(state.earned) do
        local stored = json.decode((state.data[features.code_prefix .. code]:gsub("^$", "{}")))
        cards = cards + (stored.kind == "gift-card" and stored.amount or 0)
    end
    for _, entry in ipairs(self:money_entries()) do
        local amount, kind, method = table.unpack(entry)
        if method == "gift-card" then
            cards = cards - (kind == "refund" and tonumber(amount) or 0)
        elseif method ~= "elsewhere" then
            credit = credit + (kind == "payment" and 1 or kind == "refund" and -1 or 0) * tonumber(amount)
        end
    end
    for _, order in ipairs(state.orders) do cards = cards - (order.status == "booked" and order.item_total or 0) end
    return credit + math.max(cards, 0), math.max(cards, 0)
end

--- Returns what the customers have paid or owe, and do not get back.
---@return integer
function World:spent()
    local total = -self:credit()
    for _, order in ipairs(self.state.orders) do total = total + order.paid + math.max(order.balance, 0) end
    return total
end

---@return integer
function World:booked_tickets()
    local count = 0
    for _, order in ipairs(self.state.orders) do count = count + (order.status == "booked" and #order.tickets or 0) end
    return count
end

--- Replaces a reference to an order or a code.
---@param word string
---@return string
function World:resolve(word)
    local number, card = word:match "^%$(%d+)(.*)$"
    local order = number and self.state.orders[tonumber(number)]
    if not order then return self.state.earned[tonumber(word:match "^%$code(%d+)$")] or word end
    if card == "" then return order.id end
    return order.pass or features.card_of and features.card_of(self.house, order.id) or word
end

--- Returns a word of a step as a script for `house:play` has it, which counts the orders of the set-up too.
---@param word string
---@return string
function World:in_house(word)
    local number = word:match "^%$(%d+)$"
    return number and "$" .. number + self.earlier.orders or self.names[word] or word
end

--- Returns the user who sends a step.
---@param step Step
---@return table
function World:sender(step)
    if not (step.guest and self.has_guests) then return step.is_venue and ADMIN or CLIENT end
    local order = self.state.orders[tonumber(step.guest:match "^%$(%d+)$")]
    local guest = order and order.customer or step.guest
    return { name = "guest", access = "client", guest = self.names[guest] or guest }
end

local function noting_rule(rejecting, ok, ...)
    local rule = not ok and select(4, ...):match '"rule":"([^"]*)"'
    if rule then rejecting[rule] = true end
    return ok, ...
end

--- Runs a step without reading the state. Returns the results of House:raw.
---@param step Step
function World:send(step)
    local house, words = self.house, {}
    if step.pass_ms then
        local ok, problem = pcall(house.at, house, house.now + step.pass_ms)
        return ok, ok and "{}" or "INTERNAL", tostring(problem), "", ""
    end
    for i, word in ipairs(step.words) do
        words[i] = word:byte() == 36 and self:resolve(word) or self.names[word] or word
    end
    return noting_rule(self.rejecting, house.store:run(house.vm, words, house.now, self:sender(step)))
end

--- Returns the words of a purchase.
---@param verb string
---@param customer string
---@param tickets string[]
---@param typed string[] Codes.
---@return string[]
function World.purchase(verb, customer, tickets, typed)
    local words = { verb, tickets[1]:match "^[^:]+", customer, table.unpack(tickets) }
    for _, code in ipairs(typed) do table.move({ "--code", code }, 1, 2, #words + 1, words) end
    return words
end

--- Returns what a booking by the first customer would cost, or its rejection as text. It changes nothing.
---@param tickets string[]
---@param typed string[] Codes.
---@param may_isolate? boolean Passes over a rejection for leaving a single seat.
---@return integer|string
function World:quote(tickets, typed, may_isolate)
    local mark, state = self.house.store:mark(), self.state
    local step = { words = World.purchase("book", "ann", tickets, typed), guest = "ann" }
    local ok, result, _, _, fields = (may_isolate and self.send_isolating or self.send)(self, step)
    self.house.store:undo(mark)
    self.state = state
    if ok then return json.decode(result).price or 0 end
    if self.has_guests and result == "BADARG" and features.needs_client(self, step.words[2]) then
        self.has_guests = false
        return self:quote(tickets, typed, may_isolate)
    end
    local rejection = json.decode("{" .. fields .. "}")
    return ("%s %s"):format(result, result == "INTERNAL" and (rejection.traceback or {})[1] or rejection.rule or "")
end

--- Returns, as text without spaces, what cancelling a booking of the first customer would cost now, on the day before
--- its date, and in the last hour. It changes nothing.
---@param tickets string[]
---@param typed string[] Codes.
---@return string
function World:refund_terms(tickets, typed)
    local house, words, terms = self.house, World.purchase("book", "ann", tickets, typed), {}
    local function cancel(id, time)
        if time > house.now then self:send { pass_ms = time - house.now } end
        local ok, result = self:send { words = { "cancel", id } }
        return ok and json.decode(result).paid or ok and 0 or result
    end
    self:trying(function()
        local ok, _, id = self:send { words = words }
        local start = 0
        for _, event in ipairs(ok and house:grants "usher:events" or {}) do
            start = event.event == words[2] and event.starts_at or start
        end
        for i, time in ipairs(ok and { 0, start - 30 * HOUR_MS, start - HOUR_MS } or {}) do
            terms[i] = self:trying(cancel, id, time)
        end
    end)
    return table.concat(terms, ",")
end

--- Sends a purchase. If a rule rejects it for leaving a single seat, sends it again with that seat blocked, because
--- the rejection would hide those of later rules.
---@param step Step
function World:send_isolating(step, tries)
    local ok, result, order, hint, fields = self:send(step)
    local seat = not ok and tries ~= 0 and fields:find '"single_seat_left"' and fields:match '"seat":"([^"]*)"'
    if not seat or not self:send { words = { "usher:block", step.words[2], seat }, is_venue = true } then
        return ok, result, order, hint, fields
    end
    ok, result, order, hint, fields = self:send_isolating(step, (tries or 3) - 1)
    if ok then self:read_data() end
    self:send { words = { "usher:unblock", step.words[2], seat }, is_venue = true }
    return ok, result, order, hint, fields
end

--- Runs a step. Returns true, the response as JSON and two orders' IDs, or false, the code, the message and the
--- rule's name.
---@param step Step
---@return boolean ok, string, string?, string?
function World:play(step)
    local ok, result, order_or_message, other, fields = self:send(step)
    if not ok then return false, result, order_or_message, fields:match '"rule":"([^"]*)"' end
    self:read_data()
    self:read(step.words or {})
    return true, result, order_or_message, other
end

--- Calls `f`, undoes what it did, and returns its first two results.
function World:trying(f, ...)
    local house, state = self.house, self.state
    local mark, now = house.store:mark(), house.now
    local first, second = f(...)
    house.store:undo(mark)
    house.now, self.state = now, state
    return first, second
end

return World
