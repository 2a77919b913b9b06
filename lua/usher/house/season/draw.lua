--- Draws one request of a season. It knows no command and no argument by name: values come from an argument's kind
--- (base/argument_kinds.lua), and from what earlier responses have said about the values that it has chosen already.
local collections = require "base.collections"
local json = require("usher.house.core").json
local kinds = require "base.argument_kinds"
local notation = require "usher.house.season.notation"

--- What a part's `values`, `moves` and `setup` get.
---@class SeasonDraw
---@field season Season
---@field random table The generator of usher.house.random.
---@field given table<string, string> The first value of each kind that the request has so far.
---@field latest table<string, string> The last one.
---@field owner? string The feature or plugin of the command.
---@field argument table The declaration of the argument that is being drawn.
---@field values table<string, function[]>
---@field facts string[]
---@field about? string The ID of the order that the request should name first.
local Draw = {}
Draw.__index = Draw

local NOT_FOR_PEOPLE = collections.set_of "cursor internal path quote"
--- What people mistype, and what programs send by mistake.
local ODD_VALUES, ODD_PERCENT = { "", " ", "0", "1.5", "99999999999", "{}", "[]", "null", "[null]", "%s%", "*",
    "Müller", "1999-01", "2027-02-30", "9999-12-31", ("x"):rep(300) }, 2
local ROLES = { door = { "door", "cashier", "manager" }, cashier = { "cashier", "manager" }, manager = { "manager" } }

---@param season Season
---@param random table
---@param values table<string, function[]> The parts' `values` by kind, as a list and by the part's name.
---@param about? string
---@return SeasonDraw
function Draw.new(season, random, values, about)
    return setmetatable({ season = season, random = random, values = values, given = {}, latest = {}, facts = {},
        argument = {}, about = about }, Draw)
end

--- Returns a random element, or nil if the list is empty.
---@generic T
---@param list T[]
---@return T?
function Draw:pick(list) return list[1] and self.random:pick(list) or nil end

--- Returns an order that `wanted` accepts, most often a recently changed one, or one of the command's feature.
---@param wanted? fun(order: table): any Gets the response of `order`.
---@return table?
function Draw:order(wanted)
    local season, found, own = self.season, {}, {}
    for _, id in ipairs(season.orders) do
        local order = season.views[id].order
        if order and (not wanted or wanted(order)) then
            found[#found + 1], own[#own + 1] = order, (season.touched_by[id] or {})[self.owner] and order
        end
    end
    if own[1] and self.random:chance(40) then return self:pick(own) end
    table.sort(found, function(a, b) return season.seen_at[a.order] > season.seen_at[b.order] end)
    return self.random:chance(50) and found[self.random:int(1, 3)] or self:pick(found)
end

--- Returns the texts and positive numbers in a JSON text, by the name of their field with hyphens for underscores.
local function fields_of(season, text)
    local fields = season.parsed_facts[text]
    if fields then return fields end
    fields = {}
    for name, value in text:gmatch '"([%a_]+)":("?[^",%[%]{}\\]+)' do
        name, value = name:gsub("_", "-"), value:match '^"(.*)' or value:match "^[1-9]%d*$"
        if value then fields[name] = collections.append(fields[name] or {}, { value }) end
    end
    season.parsed_facts[text] = fields
    return fields
end

--- Returns a value that one of these fields had in a response about the values that are chosen already.
---@param ... string
---@return string?
function Draw:fact(...)
    local found = {}
    for _, field in ipairs { ... } do
        for _, text in ipairs(self.facts) do collections.append(found, fields_of(self.season, text)[field] or {}) end
    end
    return self:pick(found)
end

--- Returns a time that is between `low` and `high` days from now.
---@param format string As for `os.date`.
---@param low number
---@param high number
---@return string
function Draw:date(format, low, high)
    local hours = self.random:int(low * 24 // 1 | 0, high * 24 // 1 | 0)
    return os.date("!" .. format, self.season.house.now // 1000 + hours * 3600) --[[@as string]]
end

--- Returns the words of a command's example, by the names of the arguments.
local function example_of(command)
    local words, found, positional, at = notation.words(command.example or ""), {}, {}, 2
    local options = {}
    for _, argument in ipairs(command.args) do
        if argument.option then options["--" .. argument.name] = argument else table.insert(positional, argument) end
    end
    while words[at] do
        local option = options[words[at]]
        if option and option.type ~= "bool" then at = at + 1 end
        local argument = option or table.remove(positional, 1)
        if argument then found[argument.name] = words[at] end
        at = at + 1
    end
    return found
end

local function from_declarations(self, command, argument)
    local season, existing = self.season, {}
    local function call(...) return (season:try_read(...)) end
    for _, value in ipairs(kinds.values(command, argument, call, self.given)) do
        existing[#existing + 1] = not value.open and value.text or nil
    end
    if existing[1] and self.random:chance(75) then return self:pick(existing) end
    local found = { table.unpack(kinds.examples(argument)) }
    found[#found + 1] = not existing[1] and example_of(command)[argument.name] or nil
    return self:pick(found) or self:pick(existing)
end

--- The part of the command itself knows best.
local function from_parts(self, _, argument)
    local sources = self.values[argument.means] or self.values[kinds.of(argument)] or {}
    local value = sources[self.owner] and self.random:chance(70) and sources[self.owner](self)
    local first = self.random:int(1, 60)
    for i = 1, #sources do value = value or sources[(first + i) % #sources + 1](self) end
    return value or nil
end

local function from_facts(self, _, argument)
    return argument.type ~= "one_of" and self:fact((kinds.of(argument):gsub("_", "-")), argument.name) or nil
end

--- Takes what another command of the same feature has returned under the argument's name.
local function from_siblings(self, _, argument)
    local found = {}
    for _, text in ipairs(argument.type ~= "one_of" and self.season.responses_of[self.owner] or {}) do
        collections.append(found, fields_of(self.season, text)[argument.name] or {})
    end
    return self:pick(found)
end

local ORDERS_OF_SOURCES = { { from_parts, from_facts, from_declarations }, { from_parts, from_declarations },
    { from_parts, from_declarations }, { from_facts, from_parts, from_declarations },
    { from_declarations, from_parts }, { from_siblings, from_parts, from_declarations } }

--- Returns a value for an argument, or nil if none is known.
---@param argument string|table A kind, or the declaration of one of the command's arguments.
---@param command? table
---@return string?
function Draw:value(argument, command)
    argument = type(argument) == "string" and { name = argument, type = "string", means = argument, value = "" }
        or argument
    ---@cast argument table
    local kind, outer, value = kinds.of(argument), self.argument, nil
    self.argument = argument
    if kind == "order" and not self.given.order then value = self.about end
    for _, source in ipairs(self.random:pick(ORDERS_OF_SOURCES)) do
        value = value or source(self, command or { args = {} }, argument)
    end
    self.argument = outer
    value = value and tostring(value)
    value = self.season.ids[value] or value
    self.latest[kind] = value
    if value and not self.given[kind] then
        self.given[kind] = value
        collections.append(self.facts, self.season.facts[value] or {})
    end
    return value
end

--- Returns the guest whom the request is about, or else any.
---@return string
function Draw:guest()
    local customer = self.given.customer or self:fact "customer"
    return customer and customer:find "^guest%-" and self.random:chance(95) and customer
        or self.random:pick(self.season.GUESTS)
end

local function sender_for(self, command)
    local senders = collections.append({ "admin" }, ROLES[command.staff_role] or {})
    senders[#senders + 1] = (command.access == "client" or command.access == "public") and "client" or nil
    if command.guest and self.random:chance(command.plugin and 75 or 35) then return "guest" end
    return self.random:pick(self.random:chance(3) and { "door", "cashier", "client" } or senders)
end

local function add_argument(self, command, argument, words, options)
    if self.season.left_out[command.name .. " --" .. argument.name] then return end
    if argument.option and argument.type == "bool" then return table.insert(options, "--" .. argument.name) end
    for _ = 1, argument.many and self.random:pick { 1, 1, 2, 2, 3 } or 1 do
        local value = self.random:chance(ODD_PERCENT) and self:pick(ODD_VALUES) or self:value(argument, command)
        if value and argument.option then
            table.insert(options, ("--%s=%s"):format(argument.name, value))
        else
            words[#words + 1] = value
        end
    end
end

--- Returns the argument in which the server passes a guest's contact details, which it has validated.
local function contact_argument(command, allowed)
    for _, argument in ipairs(allowed and command.guest.contact and command.args or {}) do
        if argument.type == "json" and not allowed[argument.name] and not NOT_FOR_PEOPLE[kinds.of(argument)] then
            return argument
        end
    end
end

local function add_contact(self, argument, words, options)
    local contact = ('{"name":"A Guest","email":"%s","consent":true}'):format(self:value "email")
    table.insert(argument.option and options or words,
        argument.option and ("--%s=%s"):format(argument.name, contact) or contact)
end

--- Returns a request for a command, and its sender. Returns nil if a required argument has no value.
---@param command table
---@param rejection? string That of the last try. An option that it mentions is then likely.
---@return string[]?, string?
function Draw:command(command, rejection)
    self.owner = self.season.owner(command)
    local who, words, options, optional = sender_for(self, command), { command.name }, {}, 0
    local allowed = who == "guest" and collections.set_of(command.guest.args or {})
    local contact = contact_argument(command, allowed)
    for _, argument in ipairs(command.args) do optional = optional + (argument.required and 0 or 1) end
    local percent, has_gap = math.min(self.random:pick { 50, 150, 300 } // math.max(optional, 1), 75), false
    for _, argument in ipairs(command.args) do
        local may = not NOT_FOR_PEOPLE[kinds.of(argument)]
            and (not allowed or not argument.option or allowed[argument.name] or allowed[argument.name:gsub("%-", "_")])
        local is_wanted = argument.option
            and self.random:chance(rejection and rejection:find(argument.name, 1, true) and 60 or percent)
            or not argument.option and not has_gap and self.random:chance(60)
        if argument == contact then
            add_contact(self, argument, words, options)
        elseif argument.required or may and is_wanted then
            local count = #words
            add_argument(self, command, argument, words, options)
            if not argument.option and #words == count then
                if argument.required then return nil end
                has_gap = true
            end
        else
            has_gap = has_gap or not argument.option
        end
    end
    return collections.append(words, options), who == "guest" and self:guest() or who
end

--- Returns an earlier request with one of its command's options added or left out, or unchanged.
---@param step SeasonStep
---@return string[], string
function Draw:variant(step)
    local words, argument = { table.unpack(step.words) }, self:pick(step.command and step.command.args or {})
    if argument and argument.option and not NOT_FOR_PEOPLE[kinds.of(argument)] then
        for i, word in ipairs(words) do
            if word:match "^%-%-([^=]*)" == argument.name then return words, table.remove(words, i) and step.who end
        end
        add_argument(self, step.command, argument, words, words)
    end
    return words, step.who
end

--- Returns a request for a plugin's route, and its sender. A parameter is taken for the kind that it is named after.
--- Routes declare no input, so they get an order with its event and buyer.
---@param plugin string
---@param route { method: string, path: string, access: string, staff_role?: string }
---@return string[], string
function Draw:route(plugin, route)
    local order = self:value "order" or "none"
    local path = ("/x/%s%s"):format(plugin, route.path:gsub("[:*]([%w_]*)", function(kind)
        return (self.given[kind] or self:value(kind) or self.random:pick { order, "1" }):gsub("[^%w-]", "")
    end))
    local who = route.access == "guest" and self:guest() or route.staff_role or "admin"
    if route.method == "GET" then return { "GET", path .. "?order=" .. order }, who end
    return { route.method, path, json.encode { order = order, orders = { order }, event = self:value "event",
        email = self:value "email", amount = tonumber(self:fact "balance") } }, who
end

return Draw
