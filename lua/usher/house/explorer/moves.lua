--- Derives what customers can do in a state from the declarations of the commands.
local argument_kinds = require "base.argument_kinds"
local core = require "usher.house.core"
local Offers = require "usher.house.explorer.offers"
local split_words = require("usher.house.words").split
local World = require "usher.house.explorer.world"

--- One command with its arguments, or time that passes. `pay` is true if the hold that it makes is then paid.
---@class Move: Step
---@field kind string The command and the shape of its arguments, which recurs in other states.
---@field pay? boolean
---@field is_scenery? boolean It blocks or unblocks seats, which stands for other buyers.
---@field has_answers? boolean
---@field is_custom? "policy"|"plugin" What has defined the command, unless it is built in.

--- Which moves to list. Without one, they are the reduced moves.
---@class Scope
---@field parties Party[] What any customer may ask for. Changes then have all their arguments.
---@field only? table<string, true> The names of the commands, with "time" for passing time.
---@field random? table Chooses the seats.

---@class Moves
---@field world World
---@field venue Venue
---@field offers Offers
---@field scope? Scope That of the current listing.
---@field names table What the set-up has made, as a list and as a set.
---@field commands table[] The declarations of the commands that customers may send.
---@field recording string[] The commands for clients that it leaves out, because they record money.
---@field unsent string[] The other commands for clients that it never sends: node commands and internal steps.
---@field for_staff string[] The commands of the policy that customers may not send.
---@field useless table<string, true> The kinds that the reduced moves leave out.
---@field twins table<string, true> Those of them that have worked, but only with the result of another kind.
local Moves = {}
Moves.__index = Moves

local USUAL = { book = true, hold = true, cancel = true, move = true, confirm = true }
local AMOUNTS = { { "amount", { "5000" } }, { "small", { "1" } } }
local HOUR_MS, DAY_MS = 3600000, 86400000
local FIRST_PARTIES, LATER_PARTIES, TARGETS, TYPES, MADE = 6, 3, 3, 2, 6

local function is_for_clients(command)
    return command.guest or command.access ~= "operator" and command.access ~= "admin"
end

--- The amount of a built-in command is money that has really changed hands, which no customer can make up.
local function records_money(command)
    for _, arg in ipairs(command.is_custom and {} or command.args) do
        if arg.type == "money" and not arg.option then return true end
    end
end

--- Returns, by command, the ways to give the flags and choices that its wrappers add.
local function wrapper_options(house)
    local by_command = {}
    local _, text = house.store:run(house.vm, { "usher:wrappers" }, house.now, { access = "admin" })
    for _, wrapper in ipairs(core.json.decode(text)) do
        local list = by_command[wrapper.command] or {}
        for _, option in ipairs(wrapper.options) do
            list[#list + 1] = option.type == "bool" and { "--" .. option.name } or nil
            for _, choice in ipairs(option.choices or {}) do list[#list + 1] = { "--" .. option.name, choice } end
        end
        by_command[wrapper.command] = list
    end
    return by_command
end

-- What a word in its name suggests about a text argument of a policy or plugin that does not say what it means.
local GUESSES = { { "mail", "email" }, { "name", "name" }, { "code", "code" }, { "type", "ticket_type" },
    { "categor", "category" }, { "^events$", "event" } }

--- Returns what the value of a declared argument is, such as "code" or "int".
---@param arg table
---@return string
function Moves.kind_of(arg)
    local kind = arg.type == "string" and argument_kinds.of(arg) or arg.type
    for _, guess in ipairs(GUESSES) do
        if kind == "string" and arg.name:find(guess[1]) then return guess[2] end
    end
    return kind
end

--- Sets the `kind` of each argument, and in `made` the values of that kind which the set-up has made.
local function add_kinds(house, command)
    local function call(...)
        local ok, text = house.store:run(house.vm, { ... }, house.now, { access = "admin" })
        return ok and core.json.decode(text) or nil
    end
    for _, arg in ipairs(command.args) do
        arg.kind = Moves.kind_of(arg)
        local is_listed = arg.required and arg.type == "string" and arg.kind ~= "code" -- The venue has the codes.
        arg.made = is_listed and argument_kinds.values(command, arg, call) or {}
    end
end

---@param world World
---@param venue Venue
---@return Moves
function Moves.new(world, venue)
    local self = setmetatable({ world = world, venue = venue, commands = {}, useless = {}, twins = {}, names = {},
        recording = {}, for_staff = {}, unsent = {}, offers = Offers.new(world, venue) }, Moves)
    local added = wrapper_options(world.house)
    for _, text in ipairs(world.house.store:commands(world.house.vm)) do
        local command = core.json.decode(text)
        local is_change = command.kind == "transaction" and not command.read and command.audience ~= "usher"
        command.is_custom = command.plugin and "plugin" or not command.since and "policy" or nil
        if is_change and not is_for_clients(command) then
            self.for_staff[#self.for_staff + 1] = command.is_custom == "policy" and command.name or nil
        elseif is_change and not command.guest and records_money(command) then
            table.insert(self.recording, command.name)
        elseif is_change then
            command.example_words, command.wrapper_options = split_words(command.example), added[command.name] or {}
            command.is_wrapped = added[command.name] ~= nil
            add_kinds(world.house, command)
            table.insert(self.commands, command)
        elseif is_for_clients(command) and not command.read then
            table.insert(self.unsent, command.name)
        end
    end
    for _, plugin in ipairs(world.house.store:plugins(true)) do
        for _, command in ipairs(plugin.manifest.commands) do
            if command.kind == "node" and is_for_clients(command) then table.insert(self.unsent, command.name) end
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

--- Uses the twins again that can differ in a later state: those of commands that are not built in, or all if any
--- command has a wrapper.
function Moves:restore_twins()
    local by_name, has_wrappers = {}, false
    for _, command in ipairs(self.commands) do
        by_name[command.name], has_wrappers = command, has_wrappers or command.is_wrapped
    end
    for kind in pairs(self.twins) do
        local command = by_name[kind:match "%S+"]
        if command and (has_wrappers or command.is_custom) then self.useless[kind], command.is_useless = nil, false end
    end
end

local function place_of(ticket) return (ticket:match "^[^=]+") end

local function joined(list, more) return table.move(more, 1, #more, #list + 1, { table.unpack(list) }) end

--- Returns references to the codes that the steps have bought or earned.
function Moves:gained_codes()
    local state, list = self.world.state, {}
    for _, order in ipairs(state.orders) do list[#list + 1] = order.has_card and order.ref .. ".card" or nil end
    for i = math.max(#state.earned - 1, 1), #state.earned do list[#list + 1] = "$code" .. i end
    return list
end

--- Returns the parties that a customer may ask for at an event. In the reduced moves, a first purchase has the most
--- variety, and a third has one seat. Holds have less, because the search changes each of them later anyway.
local function parties(self, event, is_first, is_hold)
    local list, all, scope = {}, self.offers.parties, self.scope
    local count = is_first and FIRST_PARTIES or self.world.state.orders[2] and 1 or LATER_PARTIES
    if is_hold then count = (count + 1) // 2 end
    local function add(name, party, codes)
        local tickets = party.parts[1].group.event == event and Offers.tickets(party, scope and scope.random)
        if tickets then list[#list + 1] = { name, { table.unpack(World.purchase("", "", tickets, codes), 4) } } end
    end
    for _, party in ipairs(scope and scope.parties or { table.unpack(all, 1, math.min(count, #all)) }) do
        add(party.name, party, party.codes)
    end
    for _, code in ipairs(self:gained_codes()) do add("card", all[1], { code }) end
    return list
end

--- Returns an order's tickets, divided into those that differ only in their number.
local function kinds_in(order)
    local kinds = {}
    for _, ticket in ipairs(order.tickets) do
        local kind = World.kind_of(ticket)
        if not kinds[kind] then kinds[kind], kinds[#kinds + 1] = #kinds + 1, {} end
        table.insert(kinds[kinds[kind]], ticket)
    end
    return kinds
end

local function without(tickets, ticket)
    local rest = {}
    for _, other in ipairs(tickets) do
        if other == ticket then ticket = nil else rest[#rest + 1] = other end
    end
    return rest
end

local function places_of(tickets)
    local places = {}
    for i, ticket in ipairs(tickets) do places[i] = place_of(ticket) end
    return places
end

--- Adds the ways to take seats of another group.
local function add_targets(self, add, order, kinds)
    local offers, scope, tickets = self.offers, self.scope, order.tickets
    local targets = scope and offers.groups or { offers.groups[1], offers.dates[2] or offers.groups[3] }
    if not scope and offers.groups[2] ~= offers.dates[2] then table.insert(targets, 2, offers.groups[2]) end
    for g, group in ipairs { table.unpack(targets, 1, scope and #targets or TARGETS) } do
        local function free(count)
            return Offers.tickets({ parts = { { group = group, count = count } } }, scope and scope.random)
        end
        local one, all = free(1), scope and tickets[2] and free(#tickets)
        for _, kind in ipairs(one and kinds or {}) do add("one to", { place_of(kind[1]), one[1] }) end
        if one and (scope or g == 1) then
            add("and", joined(one, tickets))
            add("instead", one)
        end
        for _, kind in ipairs(scope and one and g == 1 and self.venue.types or {}) do
            add("and", joined({ one[1] .. "=" .. kind }, tickets))
        end
        if all then
            local words = {}
            for i, ticket in ipairs(tickets) do
                words[2 * i - 1], words[2 * i], all[i] = place_of(ticket), all[i], all[i] .. (ticket:match "=.*" or "")
            end
            add("all to", words)
            add("all instead", all)
        end
    end
end

--- Returns choices of an order's own seats, and of seats to take instead.
local function seats_for(self, arg, order, command)
    local list, tickets, kinds, scope = {}, order.tickets, kinds_in(order), self.scope
    local function add(name, words) list[#list + 1] = { name, words } end
    if not arg.required then add("all", {}) end
    for _, kind in ipairs(kinds) do add(tickets[2] and "one" or "only", { place_of(kind[1]) }) end
    for _, group in ipairs(not arg.many and command.is_custom and self.offers.groups or {}) do
        local free = Offers.tickets { parts = { { group = group, count = 1 } } }
        if free then add("free", free) end
    end
    if not arg.many or not tickets[1] then return list end
    if tickets[3] then add("middle", { place_of(tickets[2]) }) end
    for _, kind in ipairs(tickets[3] and kinds or {}) do
        add("all but one", places_of(without(tickets, kind[#kind])))
        if scope and kind[2] and kinds[2] then add("alike", places_of(kind)) end
    end
    add_targets(self, add, order, kinds)
    for _, kind in ipairs(kinds) do
        local place = place_of(kind[1])
        for i = 0, scope and #self.venue.types or math.min(#self.venue.types, TYPES) do
            local retyped = i == 0 and place or place .. "=" .. self.venue.types[i]
            if retyped ~= kind[1] then
                add("one as", joined({ retyped }, without(tickets, kind[1])))
                add("retype", { place, i == 0 and place .. "=adult" or retyped }) -- A move keeps the type otherwise.
            end
        end
    end
    return list
end

--- Returns choices for text: from the declaration and its example, from the order, and from the set-up.
local function texts_for(self, arg, command, position, order)
    local list = {}
    local function add(name, word) list[#list + 1] = word and { name, { word } } or nil end
    for _, choice in ipairs(arg.choices or {}) do add(choice, choice) end
    if list[1] then return list end
    for _, code in ipairs(arg.kind == "code" and joined(self.venue.codes, self:gained_codes()) or {}) do
        add("code", code)
    end
    for _, kind in ipairs(arg.kind == "ticket_type" and self.venue.types or {}) do add("type", kind) end
    for _, group in ipairs(arg.kind == "category" and self.offers.groups or {}) do
        add("category", group.event == self.venue.events[1] and group.seats[1] and group.seats[1].category)
    end
    if arg.kind == "email" then return { { "address", { "bob@example.org" } } } end
    if arg.kind == "name" then return { { "name", { "Bob" } } } end
    local example = command.example_words[position + 1]
    add("example", example and not example:find "^%-%-" and example or nil)
    if arg.type ~= "string" then return list end
    for i = 1, math.min(#arg.made, MADE) do add(arg.made[i].text, arg.made[i].text) end
    if arg.made[1] then return list end
    if order then
        add("all", "all")
        add("first", order.tickets[1] and place_of(order.tickets[1]))
        add("last", kinds_in(order)[2] and place_of(order.tickets[#order.tickets]))
    end
    for _, name in ipairs(self.names) do add(name, name) end
    return list
end

--- Returns the lowest and the highest number that a guest may pass, as choices, if the command declares them.
local function bounds_of(arg, command)
    local bounds = ((command.guest or {}).bounds or {})[arg.name]
    return bounds and { { "lowest", { ("%d"):format(bounds.min) } },
        { "highest", { ("%d"):format(bounds.max or math.max(2 * bounds.min, 500)) } } }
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
        list[1] = (context.order or context.is_named) and { "other", { other } }
            or { "self", { context.customer }, is_named = true }
    elseif arg.kind == "event" then
        for e, event in ipairs(self.venue.events) do list[e] = { "date" .. e, { event }, event = event } end
    elseif arg.type == "seat" and context.order then
        return seats_for(self, arg, context.order, command)
    elseif arg.type == "seat" and arg.many then
        return parties(self, context.event or self.venue.events[1], context.is_first and USUAL[command.name],
            command.name == "hold")
    elseif arg.type == "seat" then
        for _, order in ipairs(state.orders) do
            local ticket = order.customer == context.customer and order.tickets[1]
            if ticket then list[#list + 1] = { "own " .. order.status, { ticket:match ":([^=]+)" } } end
        end
        for _, group in ipairs(command.is_custom and self.offers.groups or {}) do
            local free = group.event == (context.event or self.venue.events[1])
                and Offers.tickets { parts = { { group = group, count = 1 } } }
            list[#list + 1] = free and { "free", { free[1]:match ":(.*)" } } or nil
        end
    elseif bounds_of(arg, command) then
        return bounds_of(arg, command)
    elseif arg.type == "int" then
        local example = command.example_words[position + 1] or ""
        list[1] = { "number", { example:find "^%d$" and example or "2" } }
        if command.is_custom then list[2], list[3] = { "large", { "500" } }, { "negative", { "-500" } } end
    elseif arg.type == "money" then
        local example = (command.example_words[position + 1] or ""):match "^%d+$"
        return joined(AMOUNTS, { example and { "example", { example } } })
    else
        return texts_for(self, arg, command, position, context.order)
    end
    return list
end

--- Returns whether the explorer ever gives a value for an argument.
local function is_chosen(arg, command)
    if arg.type == "money" and (command.is_custom == "policy" or command.plugin and command.guest) then return true end
    if not arg.option then return arg.required or arg.type == "seat" or arg.type == "int" end
    return arg.type == "customer" and not command.guest
end

local function takes_code(command)
    for _, arg in ipairs(command.args) do
        if arg.option and arg.name == "code" then return true end
    end
end

--- Returns the arguments that no move has, of commands that are not built in, such as "resell --note".
---@return string[]
function Moves:unused_arguments()
    local list = {}
    for _, command in ipairs(self.commands) do
        for _, arg in ipairs(command.is_custom and not command.since and command.args or {}) do
            local is_used = is_chosen(arg, command) or arg.option and arg.name == "code"
            list[#list + 1] = not is_used and command.name .. (arg.option and " --" or " ") .. arg.name or nil
        end
    end
    return list
end

--- Returns the choices for an option that takes an amount.
local function amounts_for(arg, command)
    local list = { { "", {} } }
    for _, choice in ipairs(bounds_of(arg, command) or AMOUNTS) do
        list[#list + 1] = { choice[1], { "--" .. arg.name, choice[2][1] } }
    end
    return list
end

local function add_moves(self, moves, command, position, context, words, kind)
    while command.args[position] and not is_chosen(command.args[position], command) do position = position + 1 end
    local arg = command.args[position]
    if not arg then
        local guest = command.guest and context.guest or nil
        moves[#moves + 1] = { kind = kind, words = words, guest = guest, is_custom = command.is_custom }
        for _, option in ipairs(command.wrapper_options) do
            local is_guests = false
            for _, name in ipairs(guest and command.guest.args or {}) do
                is_guests = is_guests or "--" .. name == option[1]
            end
            moves[#moves + 1] = { kind = kind .. " " .. table.concat(option, " "), words = joined(words, option),
                guest = is_guests and guest or nil, is_custom = command.is_custom }
        end
        if not context.order and command.name ~= "hold" and command.name ~= "book" then
            moves[#moves + 1] = { kind = kind .. " paid", words = words, guest = guest, pay = true,
                is_custom = command.is_custom }
        elseif context.order and self.scope and not context.has_coded[kind] and takes_code(command) then
            context.has_coded[kind] = true -- Once for each shape of arguments is enough.
            for _, code in ipairs(joined(self.venue.codes, self:gained_codes())) do
                moves[#moves + 1] = { kind = kind .. " code", words = joined(words, { "--code", code }), guest = guest,
                    is_custom = command.is_custom }
            end
        end
        return
    end
    local choices = not arg.option and choices_for(self, arg, command, position, context)
        or arg.type == "customer" and { { "", { "--" .. arg.name, context.customer } } }
        or amounts_for(arg, command)
    for _, choice in ipairs(choices) do
        local next_kind = choice[1] == "" and kind or kind .. " " .. choice[1]
        if not self.useless[next_kind] or command.args[position + 1] and is_chosen(command.args[position + 1], command)
            or not context.order then
            local chosen = (choice.order or choice.event or choice.is_named) and setmetatable({ order = choice.order,
                event = choice.event, is_named = choice.is_named, has_coded = {} }, { __index = context })
            add_moves(self, moves, command, position + 1, chosen or context, joined(words, choice[2]), next_kind)
        end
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

local function add_venue_moves(self, all)
    local state, now, only, has_hold = self.world.state, self.world.house.now, self.scope and self.scope.only, false
    for _, order in ipairs(state.orders) do
        has_hold = has_hold or order.status == "held"
        local may_charge_back = order.status == "booked" and order.paid > 0 and (order.has_items or self.scope)
        if may_charge_back and (not only or only.refund) then
            all[#all + 1] = { kind = "chargeback", is_venue = true, words = { "refund", order.ref,
                tostring(order.paid), "--reference", "dispute" } }
        end
    end
    if only and not only.time or not state.orders[1] then return end
    local function pass(kind, ms)
        all[#all + 1] = ms > 0 and now + ms < self.venue.start_ms and { kind = kind, pass_ms = ms } or nil
    end
    if has_hold then all[#all + 1] = { kind = "holds expire", pass_ms = World.HOLD_MS } end
    pass("the day comes", self.venue.start_ms - 3 * HOUR_MS - now)
    if self.scope then
        pass("a day passes", DAY_MS)
        pass("the doors open", self.venue.start_ms - HOUR_MS // 4 - now)
    end
end

--- Returns the moves in the world's state, without the useless kinds.
---@param scope? Scope
---@return Move[]
function Moves:list(scope)
    local all, state, only = {}, self.world.state, scope and scope.only
    self.scope = scope
    for _, actor in ipairs(actors(state)) do
        for _, command in ipairs(self.commands) do
            local takes_order = command.args[1] and command.args[1].type == "order"
            -- In the reduced moves, a fourth order needs a change, the second customer only books, and the built-in
            -- commands that choose seats themselves are left out.
            local may_buy = not actor.is_other and (scope and scope.parties[1] or not scope and not state.orders[3]
                and (USUAL[command.name] or not command.since) and (actor.customer == "ann" or command.name == "book"))
            local is_wanted = only and only[command.name] or not only and not command.is_useless
            if is_wanted and (takes_order or may_buy) then
                add_moves(self, all, command, 1, actor, { command.name }, command.name)
            end
        end
    end
    add_venue_moves(self, all)
    local moves = {}
    for _, move in ipairs(all) do moves[#moves + 1] = not self.useless[move.kind] and move or nil end
    return moves
end

return Moves
