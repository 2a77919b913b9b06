--- Draws random requests from the declarations of both policies' commands, with the words and numbers of their sources.
local collections = require "base.collections"
local core = require "usher.house.core"
local features = require "usher.house.explorer.features"
local Moves = require "usher.house.explorer.moves"
local seats = require "usher.house.compare.seats"
local split_words = require("usher.house.words").split

local json = core.json

--- The words of one argument. If they have a number, `words_for` returns them with another one.
---@class Part
---@field words string[]
---@field words_for? fun(value: integer): string[]
---@field values? fun(): integer[] The numbers that are worth trying, in ascending order.
---@field is_guess? boolean As in TwinStep.
---@field context? table What later arguments must know: an `event`, or an `order`.

---@class Draw
---@field twin Twin
---@field terms Terms
---@field random table
---@field known { types: string[], codes: string[], customers: string[] } What the venues have found to matter.
---@field commands table[] Each declaration, as often as its weight says.
---@field layouts table<string, table>
---@field sense table<string, number> For each shape of request, how often it has made no sense, unless it ever has.
---@field written table<string, true> Those of `terms.keys` that a policy writes itself.
---@field odds table<table, number> For each argument, the percentage of requests that have it.
---@field rulesets string[]
---@field has_types boolean Whether a policy speaks of ticket types.
local Draw = {}
Draw.__index = Draw

local MINUTE_MS, HOUR_MS, DAY_MS = 60000, 3600000, 86400000
local WEIGHTS = { book = 60, hold = 16, cancel = 16, move = 12, confirm = 10, best = 6, release = 4, give = 4 }
local NAMED_WEIGHT, OWN_WEIGHT, CLIENT_WEIGHT, NONSENSE_MAX, ORDER_SEATS = 30, 10, 3, 25, 12
local HOURS = { 10, 15, 21 }
local CLIENT = { name = "test", access = "client" }
local JUDGEMENTS = collections.set_of "DENIED LIMIT INTERNAL"

--- Tells whether a command is one of those that most customers send.
---@param name string
---@return boolean
function Draw.is_usual(name) return (WEIGHTS[name] or 0) >= OWN_WEIGHT end

local function takes(command, kind)
    for _, arg in ipairs(command.args) do
        if arg.type == kind and not arg.option then return true end
    end
    return false
end

--- Returns how often a command is drawn. Of the built-in ones, only those count that concern a customer or an order.
local function weight_of(command, is_wrapped)
    if command.kind ~= "transaction" or command.audience == "usher" then return 0 end
    if WEIGHTS[command.name] then return WEIGHTS[command.name] end
    if is_wrapped or not command.since and not command.plugin then return command.read and 2 or OWN_WEIGHT end
    if command.read then return 0 end
    if command.plugin then return CLIENT_WEIGHT end
    if not (takes(command, "order") or takes(command, "customer") or takes(command, "seat")) then return 0 end
    return command.access == "client" and CLIENT_WEIGHT or 1
end

local function add_commands(self, side, seen)
    local wrappers = {}
    local _, listed = side.store:run(side.vm, { "usher:wrappers" }, side.now, { access = "admin" })
    for _, wrapper in ipairs(json.decode(listed)) do
        wrappers[wrapper.command] = collections.join(wrappers[wrapper.command] or {}, wrapper.options)
    end
    for _, text in ipairs(side.store:commands(side.vm)) do
        local command = json.decode(text)
        local weight = weight_of(command, wrappers[command.name])
        if weight > 0 and collections.contains(self.terms.words.changed, command.name) then
            weight = math.max(weight, NAMED_WEIGHT)
        end
        local key = text .. json.encode(wrappers[command.name] or false)
        if weight > 0 and not seen[key] then
            seen[key], command.example_words = true, split_words(command.example or "")
            for _, arg in ipairs(command.args) do arg.is_own, arg.kind = not command.since, Moves.kind_of(arg) end
            for _, option in ipairs(wrappers[command.name] or {}) do
                option.option, option.is_own, option.kind = true, true, option.type
                table.insert(command.args, option)
            end
            for _ = 1, weight do table.insert(self.commands, command) end
        end
    end
end

---@param twin Twin
---@param shared { terms: Terms, random: table, known: table, sense: table, written: table }
---@return Draw
function Draw.new(twin, shared)
    local self = setmetatable({ twin = twin, terms = shared.terms, random = shared.random, known = shared.known,
        sense = shared.sense, written = shared.written, commands = {}, layouts = {}, odds = {} }, Draw)
    local seen = {}
    for _, side in ipairs(twin.sides) do add_commands(self, side, seen) end
    self.rulesets = twin:read("usher:complete-argument", "add-event", "rules", "") or {}
    table.sort(self.rulesets)
    self.has_types = self.terms.clues.names.type[1] ~= nil or self.terms.clues:mention "types"
    return self
end

-- ---- Values ----

--- Returns a value of a pool, or nil if it is empty. Those of the changed lines are likelier.
---@param pool Pool
function Draw:from(pool)
    local list = pool.changed[1] and self.random:chance(50) and pool.changed or pool.all
    return list[1] and self.random:pick(list)
end

--- Returns a number of the sources, or a neighbour of one.
---@return integer
function Draw:number()
    local number = self.random:chance(70) and self:from(self.terms.numbers)
    if not number or number >= 1 << 40 then return self.random:pick(self.terms.values) end
    return math.max(number + self.random:pick { -1, 0, 0, 1 }, 0)
end

--- Returns mostly one of the values that are known to matter, and otherwise any word.
local function known_or_word(self, known, percent)
    if known[1] and self.random:chance(percent) then return self.random:pick(known) end
    return self:from(self.terms.words)
end

---@return string?
function Draw:ticket_type()
    local types = self.known.types
    if not (types[1] or self.has_types) or self.random:chance(types[1] and 35 or 80) then return nil end
    return known_or_word(self, types, 92)
end

local function customer(self)
    local roll = self.random:int(1, 100)
    if roll <= 70 then return "ann" end
    if roll <= 85 then return "bob" end
    return known_or_word(self, self.known.customers, 70) or "cat"
end

--- Returns an event, with its `position`. The one that the last steps have named is likeliest.
---@return table?
function Draw:event()
    local events, state = self.twin:events(), self.twin.state
    if not events[1] then return nil end
    for i, event in ipairs(events[#events].position and {} or events) do event.position = i end
    while state.step and not state.step.words do state = assert(state.before) end
    local named = state.step and self.random:chance(60) and self:event_named(state.step.words[2])
    return named or self.random:pick(events)
end

---@param id? string
---@return table?
function Draw:event_named(id)
    for i, event in ipairs(self.twin:events()) do
        event.position = i
        if event.event == id then return event end
    end
    return nil
end

local function numbered(self, value, words_for)
    return { words = words_for(value), words_for = words_for, values = function() return self.terms.values end }
end

--- Returns a JSON object with fields of a pool. Its first number can be varied.
---@return Part
local function object(self, pool, base)
    local fields, random, varied = collections.copy(base or {}), self.random, nil
    for _ = 1, random:pick { 1, 1, 2, 3, 5 } do
        local name, roll = self:from(pool) or "note", random:int(1, 100)
        local compared = self.terms.clues:compared(name:gsub("%p", "%%%0"))
        if compared[1] and roll <= 75 then
            fields[name] = random:pick(compared)
        elseif roll % 4 == 0 then
            fields[name] = roll % 20 ~= 0
        elseif roll % 4 == 1 then
            fields[name] = self:from(self.terms.words)
        else
            fields[name], varied = self:number(), varied or name
        end
    end
    if base then fields.start, fields.zone = base.start, base.zone end
    if not (varied and math.type(fields[varied])) then return { words = { json.encode(fields) }, is_guess = true } end
    local part = numbered(self, fields[varied], function(value)
        local copy = collections.copy(fields)
        copy[varied] = value
        return { json.encode(copy) }
    end)
    part.is_guess = true
    return part
end

local function code(self)
    local text = known_or_word(self, self.known.codes, 75)
    return text and self.random:chance(6) and text:lower() or text
end

local function text_for(self, arg, command, position, context)
    if arg.choices then return self.random:pick(arg.choices) end
    if arg.kind == "code" then return code(self) end
    if arg.kind == "ticket_type" then return self:ticket_type() end
    if arg.kind == "category" then return context.event and seats.category(self, context.event) end
    if arg.kind == "email" then return "ann@example.org" end
    if arg.kind == "method" then return known_or_word(self, { "cash", "card", "transfer" }, 70) end
    local example = not arg.option and command.example_words[position + 1]
    if example and self.random:chance(50) then return example end
    return self:from(self.terms.words) or "text"
end

local function order_part(self, context)
    local ids = self.twin:ids()
    if not ids[1] then return nil end
    local number = not context.order and self.random:chance(60) and #ids or self.random:int(1, #ids)
    local order = self.twin:read("usher:order", ids[number])
    if #order.seats > ORDER_SEATS and self.random:chance(90) then return nil end -- Changing it takes long.
    local event = self.random:chance(75) and order.seats[1] and self:event_named(order.seats[1].event) or self:event()
    return { words = { "$" .. number }, context = { order = order, event = event } }
end

local function seat_part(self, arg, command, context)
    local event = context.event or self:event()
    if not event then return nil end
    if not arg.many then
        local ids = self.twin:ids()
        local order = context.order or ids[1] and self.twin:read("usher:order", self.random:pick(ids))
        return { words = { seats.single(self, order, event) } }
    end
    if not context.order then return seats.party(self, event, not context.event) end
    for _ = 1, #seats.SHAPES do
        local is_omitted = self.random:chance(arg.required and 0 or 40)
        local shape = is_omitted and "none" or self.random:pick(seats.SHAPES)
        context.shape = command.name .. " " .. shape
        if (self.sense[context.shape] or 0) < NONSENSE_MAX then
            return seats.change(self, shape, context.order, event)
        end
    end
    return nil
end

local function number_part(self, arg, command, position)
    local example = not arg.option and math.tointeger(tonumber(command.example_words[position + 1]))
    local value = self.random:chance(40) and example or self:number()
    if arg.type == "int" and not arg.is_own then value = value % 12 + 1 end -- The size of a party.
    return numbered(self, value, function(number) return { tostring(number) } end)
end

---@return Part?
local function part_for(self, arg, command, position, context)
    if arg.type == "bool" then return { words = {} } end
    if arg.type == "order" then return order_part(self, context) end
    if arg.type == "customer" or arg.name == "customer" then return { words = { customer(self) } } end
    if arg.type == "seat" then return seat_part(self, arg, command, context) end
    if arg.type == "int" or arg.type == "money" then return number_part(self, arg, command, position) end
    if arg.kind == "event" then
        local event = self:event()
        return event and { words = { event.event }, context = { event = event } }
    elseif arg.type == "duration" then
        return numbered(self, self:number(), function(minutes) return { minutes .. "m" } end)
    elseif arg.name == "answers" and features.draw_answers and context.event then
        return { words = { json.encode(features.draw_answers(self, context.event.event, context.count or 1)) } }
    elseif arg.type == "json" then
        return object(self, self.terms.fields)
    end
    local text = text_for(self, arg, command, position, context)
    return text and { words = { text } }
end

--- Returns in how many of a hundred requests an optional argument is given.
local function odds_of(self, arg)
    if arg.is_own or arg.type == "seat" and not arg.option then return arg.type == "seat" and 100 or 50 end
    local clues = self.terms.clues
    if arg.name == "code" then return (self.known.codes[1] or clues:mention "code") and 40 or 0 end
    if arg.name == "metadata" or arg.name == "merge" then return self.terms.fields.all[1] and 55 or 0 end
    if arg.name == "answers" then return clues:mention("answers", "questions") and 60 or 0 end
    if arg.type == "json" or arg.type == "order" then return 0 end
    if not arg.option or arg.type == "duration" or arg.name == "book" then return 35 end
    if arg.type == "bool" or arg.kind == "category" then return 8 end
    return arg.type ~= "money" and clues:mention("%." .. arg.name:gsub("-", "_") .. "%f[^%w_]") and 25 or 0
end

local function as_option(arg, part)
    local flag, words_for = "--" .. arg.name, part.words_for
    part.words = { flag, table.unpack(part.words) }
    part.words_for = words_for and function(value) return { flag, table.unpack(words_for(value)) } end
    return part
end

-- ---- Steps ----

local NOTHING = { words = {} }

--- Returns a step like `model` with these parts.
---@param model { words: string[], user?: table, command?: table, seed?: integer }
---@param parts Part[]
---@return TwinStep
function Draw.assembled(model, parts)
    local step = { words = { model.words[1] }, user = model.user, command = model.command, parts = parts,
        seed = model.seed }
    for _, part in ipairs(parts) do
        collections.append(step.words, part.words)
        step.is_guess = step.is_guess or part.is_guess
    end
    return step
end

local function sender(self, command, context, words)
    local roll = self.random:int(1, 100)
    if command.access ~= "client" and command.access ~= "public" and not command.guest then
        return command.access == "operator" and roll <= 10 and CLIENT or nil
    end
    if roll <= 25 and self.terms.roles.all[1] then
        return { name = "test", access = "client", roles = { self:from(self.terms.roles) } }
    elseif roll > 85 and command.guest and features.has_guests then
        local guest = context.order and context.order.customer or words[3]
        return { name = "guest", access = "client", guest = guest or "ann" }
    end
    return (roll <= 78 or roll > 85) and CLIENT or nil
end

--- Returns a request for a command, or nil if the state allows none. It keeps most arguments of `model`.
---@param command table
---@param model? TwinStep
---@return TwinStep?, string? shape
function Draw:request(command, model)
    local parts, context, random = {}, {}, self.random
    for i, arg in ipairs(command.args) do
        self.odds[arg] = self.odds[arg] or arg.required and 100 or odds_of(self, arg)
        local part = model and random:chance(70) and model.parts[i]
        if not part and self.odds[arg] > 0 and random:chance(self.odds[arg]) then
            part = part_for(self, arg, command, i, context)
            if not part and arg.required then return nil end
            if part and arg.option then as_option(arg, part) end
            if part and arg.name == "code" and arg.many and random:chance(20) then
                collections.append(part.words, { "--code", code(self) })
            end
        end
        parts[i] = part or NOTHING
        if part and part.context then
            context.order, context.event = part.context.order, self:event_named((part.context.event or {}).event)
        end
        if arg.type == "seat" then context.count = #parts[i].words end
    end
    local step = Draw.assembled({ words = { command.name }, command = command }, parts)
    step.user = sender(self, command, context, step.words)
    if model and random:chance(70) then step.user = model.user end
    return step, context.shape or command.name
end

--- Adds a few hours of each weekday from a time on.
local function add_week(set, time)
    for day = 0, 7 do
        for _, hour in ipairs(HOURS) do set[time - time % DAY_MS + day * DAY_MS + hour * HOUR_MS] = true end
    end
end

--- Returns the times after now that are worth trying around an event, in ascending order.
---@param event? table
---@return integer[]
function Draw:times(event)
    local now, start, set = self.twin.state.now, event and math.tointeger(event.starts_at), {}
    for _, span in ipairs(self.terms.spans) do
        set[now + span] = true
        if start then set[start - span] = true end
    end
    for _, date in ipairs(self.terms.dates) do set[date] = true end
    add_week(set, now)
    if start then set[start], set[start + HOUR_MS] = true, true end
    local times = {}
    for time in pairs(set) do times[#times + 1] = time > now and time or nil end
    table.sort(times)
    return times
end

local function time_step(self)
    local random, now, event = self.random, self.twin.state.now, self:event()
    local span, start = random:pick(self.terms.spans), event and math.tointeger(event.starts_at)
    if start and start - span > now and random:chance(60) then return { at = start - span } end
    return { at = now + (random:chance(40) and random:pick { 11, 16, 31 } * MINUTE_MS or span) }
end

--- Returns the minutes at which a further date could start: near another, and on every weekday, hour and month.
local function starts_near(self, start)
    local set, midnight = {}, start - start % DAY_MS
    for _, span in ipairs(self.terms.spans) do set[start + span], set[start - span] = true, true end
    for _, date in ipairs(self.terms.dates) do set[date] = true end
    for i = 0, 12 do set[midnight + 2 * i * HOUR_MS], set[start + i * 30 * DAY_MS] = true, true end
    add_week(set, start)
    local minutes = {}
    for time in pairs(set) do minutes[#minutes + 1] = time > self.twin.state.now and time // MINUTE_MS or nil end
    table.sort(minutes)
    return minutes
end

--- Returns a step that adds a date like another, with its own start, attributes or ruleset.
---@param model? table The other date. With it, the new one has the same ruleset, and otherwise any.
---@return TwinStep?
function Draw:date(model)
    local random, is_copy = self.random, model ~= nil
    model = model or self:event()
    if not model then return nil end
    local attributes = type(model.attributes) == "table" and model.attributes or {}
    local now = self.twin.state.now
    local start = math.tointeger(model.starts_at) or now
    local starts = starts_near(self, start > now and start or now - now % DAY_MS + 10 * DAY_MS)
    local function starting(minute)
        local copy = collections.copy(attributes)
        copy.start = os.date("!%Y-%m-%d %H:%M", minute * 60)
        return copy
    end
    local function words_for(minute) return { json.encode(starting(minute)) } end
    local part = { words = words_for(random:pick(starts)), words_for = words_for,
        values = function() return starts end }
    if self.terms.attributes.all[1] and random:chance(50) then
        part = object(self, self.terms.attributes, random:chance(50) and attributes or starting(random:pick(starts)))
    end
    local ruleset = self.rulesets[1] and random:chance(50) and random:pick(self.rulesets)
    if is_copy then ruleset = type(model.ruleset) == "string" and model.ruleset end
    local currency = type(model.currency) == "string" and model.currency
    return Draw.assembled({ words = { "add-event" } }, { { words = { "date" .. #self.twin:events() + 1, model.chart } },
        as_option({ name = "attributes" }, part), { words = currency and { "--currency", currency } or {} },
        { words = ruleset and { "--rules", ruleset } or {} } })
end

local function crowd_step(self)
    local event = self:event()
    return event and Draw.assembled({ words = { "book" } },
        { { words = { event.event, "others" } }, seats.crowd(self, event), { words = { "--override", "crowd" } } })
end

--- Returns a step that sets a key which the policies read, but never write.
local function data_step(self)
    local key, event = self:from(self.terms.keys), self:event()
    if not key or self.written[key] then return nil end
    if key:find "%p$" then key = key .. (event and self.random:chance(25) and event.event or "ann") end
    local roll, part = self.random:int(1, 3), { words = { "true" } }
    if roll == 1 then part = numbered(self, self:number(), function(number) return { tostring(number) } end) end
    if roll == 2 then part.words[1] = json.encode(self:from(self.terms.words) or true) end
    part.is_guess = true
    return Draw.assembled({ words = { "set" } }, { { words = { key } }, part })
end

local SCENERY = { time_step, time_step, time_step, time_step, Draw.date, Draw.date, crowd_step, data_step }

--- Returns a random step, or nil. Give its shape and its outcome to `learn`.
---@return TwinStep?, string? shape
function Draw:step()
    if self.random:chance(14) then return self.random:pick(SCENERY)(self) end
    local command = self.random:pick(self.commands)
    if (self.sense[command.name] or 0) >= NONSENSE_MAX and self.random:chance(90) then return nil end
    return self:request(command)
end

--- Notes whether a shape of request has made sense, so that one which never does is left out.
---@param shape string
---@param outcome Outcome
function Draw:learn(shape, outcome)
    local has_sense = outcome.ok or JUDGEMENTS[outcome.text]
    self.sense[shape] = has_sense and -math.huge or (self.sense[shape] or 0) + 1
end

--- Returns a step that does the same again: with seats that are still free, and for the orders that are new since.
---@param step TwinStep
---@param first_order integer The number of the first order that the repeated steps have made.
---@param more_orders integer How many orders have been made since they were first played.
---@param event? table Replaces the step's event.
---@return TwinStep
function Draw:again(step, first_order, more_orders, event)
    local words, own = {}, self:event_named(step.words[2])
    for i, word in ipairs(step.words) do
        local number = tonumber(word:match "^%$(%d+)$")
        words[i] = number and number >= first_order and "$" .. number + more_orders or word
    end
    if own then
        words[2] = (event or own).event
        words = seats.refreshed(self, words, event or own)
    end
    return { words = words, user = step.user, is_guess = step.is_guess }
end

return Draw
