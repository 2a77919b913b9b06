--- Derives what customers can do in a state from the declarations of the commands.
local core = require "usher.test.core"
local split_words = require("usher.test.words").split
local World = require "usher.test.explorer.world"

--- One command with its arguments, or time that passes. `pay` is true if the hold that it makes is then paid.
---@class Move: Step
---@field kind string The command and the shape of its arguments, which recurs in other states.
---@field pay? boolean

---@class Moves
---@field world World
---@field venue Venue
---@field commands table[] The declarations of the commands that customers may send.
---@field useless table<string, true> The kinds that the reduced moves leave out.
local Moves = {}
Moves.__index = Moves

local USUAL = { book = true, hold = true, cancel = true, move = true, confirm = true }
local HOLD_MS, HOUR_MS = 31 * 60000, 3600000

local function records_money(command)
    for _, arg in ipairs(command.args) do
        if arg.type == "money" and not arg.option then return true end
    end
end

---@param world World
---@param venue Venue
---@return Moves
function Moves.new(world, venue)
    local self = setmetatable({ world = world, venue = venue, commands = {}, useless = {}, names = {} }, Moves)
    for _, text in ipairs(world.house.store:commands(world.house.vm)) do
        local command = core.json.decode(text)
        local is_open = command.guest or (command.access == "client" or command.access == "public")
            and not records_money(command)
        if command.kind == "transaction" and not command.read and command.audience ~= "usher" and is_open then
            command.example_words = split_words(command.example)
            table.insert(self.commands, command)
        end
    end
    -- Of moves with the same result, the search keeps the first, so the usual commands lead.
    local function rank(command) return USUAL[command.name] and 1 or command.plugin and 2 or 3 end
    table.sort(self.commands, function(a, b) return rank(a) < rank(b) or rank(a) == rank(b) and a.name < b.name end)
    for _, line in ipairs(venue.setup) do -- What the set-up has made, such as an item or a series.
        local name = (type(line) == "table" and line or split_words(line --[[@as string]]))[2]
        if name and name:find "^[%w-]+$" and not self.names[name] then
            self.names[name], self.names[#self.names + 1] = true, name
        end
    end
    return self
end

local function place_of(ticket) return (ticket:match "^[^=]+") end

--- Returns `count` free places of a row or an area, as "EVENT:LABEL", or nil.
local function free_places(self, event, group, count)
    local places = {}
    if group.label then
        for i = 1, count do places[i] = event .. ":" .. group.label end
        return places
    end
    local free = self.free[group]
    if not free then
        free = {}
        for _, seat in ipairs(group) do
            free[#free + 1] = seat.status == "free" and event .. ":" .. seat.label or nil
        end
        self.free[group] = free
    end
    if #free < count then return nil end
    local first = self.random and self.random:int(1, #free - count + 1) or 1
    return table.move(free, first, first + count - 1, 1, places)
end

local function groups_of(self, event)
    local layout = self.world.house:event(event)
    return table.move(layout.areas, 1, #layout.areas, #layout.rows + 1, { table.unpack(layout.rows) })
end

--- Returns the parties that a customer may ask for, by name. A customer's first purchase has the most variety.
local function parties(self, event, is_first)
    local list, venue = {}, self.venue
    local function add(name, group, count, kind, typed, code)
        local places = free_places(self, event, group, count)
        if not places then return end
        for i = count - (typed or 0) + 1, count do places[i] = places[i] .. "=" .. kind end
        if code then table.move({ "--code", code }, 1, 2, count + 1, places) end
        list[#list + 1] = { name, places }
    end
    for g, group in ipairs(groups_of(self, event)) do
        local is_main = g == 1 and event == venue.events[1]
        if is_main or is_first and (g == 1 or event == venue.events[1]) then add("one" .. g, group, 1) end
        if not is_first then
            is_main = is_main and self.world.state.orders[2] == nil
        elseif group[1] and group[1].accessible and event == venue.events[1] then
            for _, kind in ipairs(venue.types) do
                local places = free_places(self, event, group, 2)
                if places then list[#list + 1] = { "space " .. kind, { places[1] .. "=" .. kind, places[2] } } end
            end
        elseif event == venue.events[1] then
            add("two" .. g, group, 2)
        end
        local other = is_main and is_first and venue.events[2] and groups_of(self, venue.events[2])[1]
        local here = other and free_places(self, event, group, 1)
        local there = other and free_places(self, venue.events[2], other, 1)
        if here and there then list[#list + 1] = { "both dates", { here[1], there[1] } } end
        for _, size in ipairs(is_main and venue.sizes or {}) do add("party" .. size, group, size) end
        for _, kind in ipairs(is_main and venue.types or {}) do
            add("only " .. kind, group, 1, kind, 1)
            local size = venue.size_of[kind]
            if size then add("all " .. kind, group, size, kind, size) end
            if is_first then add("with " .. kind, group, 2, kind, 1) end
            if is_first and venue.sizes[1] then
                add("many " .. kind, group, venue.sizes[1], kind, venue.sizes[1] - 1)
            end
        end
        for _, code in ipairs(event == venue.events[1] and (is_first or is_main) and venue.codes or {}) do
            add(("code%d %s"):format(g, code), group, 1, nil, 0, code)
            if is_first and is_main then
                add("codes " .. code, group, venue.size_of[code] or venue.sizes[1] or 2, nil, 0, code)
            end
        end
        for _, order in ipairs(g == 1 and event == venue.events[1] and self.world.state.orders or {}) do
            if order.has_card then add("card", group, 1, nil, 0, order.ref .. ".card") end
        end
    end
    return list
end

--- Returns choices of an order's own seats, and of seats to take instead.
local function seats_for(self, arg, order)
    local list, tickets = {}, order.tickets
    if not arg.required then list[1] = { "all", {} } end
    if not tickets[1] then return list end
    local first, last = place_of(tickets[1]), place_of(tickets[#tickets])
    list[#list + 1] = { "first", { first } }
    if order.is_mixed then list[#list + 1] = { "last", { last } } end
    if not arg.many then return list end
    if tickets[3] then
        local rest = {}
        for i = 2, #tickets do rest[i - 1] = place_of(tickets[i]) end
        list[#list + 1], list[#list + 2] = { "second", { place_of(tickets[2]) } }, { "rest", rest }
    end
    for e, event in ipairs(self.venue.events) do
        for g, group in ipairs(groups_of(self, event)) do
            local free = (e == 1 or g == 1) and free_places(self, event, group, 1)
            if free then
                list[#list + 1] = { ("first to %d.%d"):format(e, g), { first, free[1] } }
                if order.is_mixed then list[#list + 1] = { ("last to %d.%d"):format(e, g), { last, free[1] } } end
                if e == 1 then list[#list + 1] = { "and " .. g, { free[1], table.unpack(tickets) } } end
                if e == 1 then list[#list + 1] = { "instead " .. g, free } end
            end
        end
    end
    for _, kind in ipairs(self.venue.types) do
        list[#list + 1] = { "first as " .. kind, { first .. "=" .. kind, table.unpack(tickets, 2) } }
        list[#list + 1] = { "retype " .. kind, { first, first .. "=" .. kind } }
    end
    return list
end

--- Returns choices for text: from the declaration and its example, from the order, and from the set-up.
local function texts_for(self, arg, command, position, order)
    local list = {}
    local function add(name, word) list[#list + 1] = word and { name, { word } } or nil end
    for _, choice in ipairs(arg.choices or {}) do add(choice, choice) end
    if list[1] then return list end
    if arg.name:find "mail" then return { { "address", { "bob@example.org" } } } end
    if arg.name:find "name" then return { { "name", { "Bob" } } } end
    local example = command.example_words[position + 1]
    add("example", example and not example:find "^%-%-" and example or nil)
    if arg.type ~= "string" then return list end
    if order then
        add("all", "all")
        add("first", order.tickets[1] and place_of(order.tickets[1]))
        add("last", order.is_mixed and place_of(order.tickets[#order.tickets]))
    end
    for _, name in ipairs(self.names) do add(name, name) end
    return list
end

--- Returns the choices for an argument, each as a name and words. `context` has what the earlier arguments chose.
local function choices_for(self, arg, command, position, context)
    local list, state = {}, self.world.state
    if arg.type == "order" then
        for _, order in ipairs(state.orders) do
            local is_live = order.status == "held" or order.status == "booked" or order.status == "expired"
            if is_live and (context.order and order ~= context.order or not context.order
                and order.customer == context.customer) then
                list[#list + 1] = { order.status, { order.ref }, order = order }
            end
        end
    elseif arg.type == "customer" then
        local other = context.customer == "ann" and "bob" or "ann"
        list[1] = context.order and { "other", { other } } or { "self", { context.customer } }
    elseif arg.type == "event" or arg.name == "events" then
        for e, event in ipairs(self.venue.events) do list[e] = { "date" .. e, { event }, event = event } end
    elseif arg.type == "seat" and context.order then
        return seats_for(self, arg, context.order)
    elseif arg.type == "seat" and arg.many then
        return parties(self, context.event or self.venue.events[1], context.is_first and (self.random
            or USUAL[command.name]))
    elseif arg.type == "seat" then
        for _, order in ipairs(state.orders) do
            local ticket = order.customer == context.customer and order.tickets[1]
            if ticket then list[#list + 1] = { "own " .. order.status, { ticket:match ":([^=]+)" } } end
        end
    elseif arg.type == "int" then
        local example = command.example_words[position + 1] or ""
        list[1] = { "number", { example:find "^%d$" and example or "2" } }
    elseif arg.type == "money" then
        list[1] = { "amount", { "5000" } }
    else
        return texts_for(self, arg, command, position, context.order)
    end
    return list
end

--- Returns whether the explorer ever gives a value for an argument.
local function is_chosen(arg, command)
    if not arg.option then return arg.required or arg.type == "seat" or arg.type == "int" end
    return arg.type == "customer" and not command.guest or arg.type == "money" and command.plugin and command.guest
end

local function add_moves(self, moves, command, position, context, words, kind)
    while command.args[position] and not is_chosen(command.args[position], command) do position = position + 1 end
    local arg = command.args[position]
    if not arg then
        moves[#moves + 1] = { kind = kind, words = words, guest = command.guest and context.guest or nil }
        if not context.order and command.name ~= "hold" and command.name ~= "book" then
            moves[#moves + 1] = { kind = kind .. " paid", words = words, guest = moves[#moves].guest, pay = true }
        end
        return
    end
    local choices = not arg.option and choices_for(self, arg, command, position, context)
        or arg.type == "customer" and { { "", { "--" .. arg.name, context.customer } } }
        or { { "", {} }, { "amount", { "--" .. arg.name, "5000" } } }
    for _, choice in ipairs(choices) do
        local next_kind = choice[1] == "" and kind or kind .. " " .. choice[1]
        local chosen = (choice.order or choice.event)
            and setmetatable({ order = choice.order, event = choice.event }, { __index = context })
        add_moves(self, moves, command, position + 1, chosen or context,
            table.move(choice[2], 1, #choice[2], #words + 1, { table.unpack(words) }), next_kind)
    end
end

--- Returns the customers who can act: the first, the second once there is an order, and whoever was given one.
local function actors(state)
    local list, seen = {}, {}
    for i, customer in ipairs(World.CUSTOMERS) do
        seen[customer], list[i] = true, (i == 1 or state.orders[1]) and { customer = customer, guest = customer } or nil
    end
    for _, order in ipairs(state.orders) do
        if not seen[order.customer] and order.status == "booked" then
            seen[order.customer], list[#list + 1] = true, { customer = order.customer, guest = order.ref,
                is_other = true }
        end
    end
    list[1].is_first = true
    for _, order in ipairs(state.orders) do list[1].is_first = list[1].is_first and not order.tickets[1] end
    return list
end

--- Returns the moves in the world's state, without the useless kinds. With `random`, seats are chosen at random, and
--- every purchase has the variety of a first one.
---@param random? table
---@return Move[]
function Moves:list(random)
    local all, state, now = {}, self.world.state, self.world.house.now
    self.random, self.free = random, {}
    for _, actor in ipairs(actors(state)) do
        actor.is_first = actor.is_first or random ~= nil
        for _, command in ipairs(self.commands) do
            local takes_order = command.args[1] and command.args[1].type == "order"
            -- In the reduced moves, a fourth order needs a change, the second customer only books, and the built-in
            -- commands that choose seats themselves are left out.
            local may_buy = not actor.is_other and (random or not state.orders[3]
                and (USUAL[command.name] or not command.since) and (actor.customer == "ann" or command.name == "book"))
            if (not command.is_useless or not next(self.useless)) and (takes_order or may_buy) then
                add_moves(self, all, command, 1, actor, { command.name }, command.name)
            end
        end
    end
    local has_hold = false
    for _, order in ipairs(state.orders) do
        has_hold = has_hold or order.status == "held"
        if order.status == "booked" and order.has_items and order.paid > 0 then
            all[#all + 1] = { kind = "chargeback", is_venue = true, words = { "refund", order.ref,
                tostring(order.paid) } }
        end
    end
    if has_hold then all[#all + 1] = { kind = "holds expire", pass_ms = HOLD_MS } end
    local late_ms = self.venue.start_ms - 3 * HOUR_MS - now
    if late_ms > 0 and state.orders[1] then all[#all + 1] = { kind = "the day comes", pass_ms = late_ms } end
    local moves = {}
    for _, move in ipairs(all) do moves[#moves + 1] = not self.useless[move.kind] and move or nil end
    return moves
end

return Moves
