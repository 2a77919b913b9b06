--- Builds the house of a saved spec: the events, rows, other data and earlier orders that its commands need.
local declared = require "base.console_declarations"
local houses = require "usher.house.house"
local request_words = require "base.request_words"
local split = require("usher.house.words").split

local M = {}

local MARKS = { accessible = "w", companion = "c", restricted = "r" }

---@class SpecHouse
---@field options table The argument of `test.house`, without the policy.
---@field setup string[] The commands that complete it.
---@field house House
---@field events table<string, string> The house's ID for each event of the copy, like `orders`.
---@field orders table<string, string>
local SpecHouse = {}
SpecHouse.__index = SpecHouse

local function text_or_nil(value) return type(value) == "string" and value or nil end

--- Returns a command as a line for the house's methods, with the house's events and `$N` for its orders. Returns nil
--- if a word cannot be quoted.
---@param words string[]
---@param definition? table
---@return string?
function SpecHouse:line(words, definition)
    local parts, numbers = table.move(words, 1, #words, 1, {}), {}
    for i, order in ipairs(self.house:grants "usher:orders") do numbers[order.order or ""] = "$" .. i end
    for _, value in ipairs(definition and request_words.values(definition, words) or {}) do
        local kind, text = value.argument and value.argument.type, value.text
        text = kind == "event" and self.events[text] or kind == "seat" and text:gsub("^.*%f[:]", self.events)
            or self.orders[text] and numbers[self.orders[text]] or text
        parts[value.position] = value.prefix .. text
    end
    for i, word in ipairs(parts) do
        local is_plain, found = pcall(split, word)
        if not (is_plain and found[1] == word) then
            if word:find "'" and word:find '"' then return nil end
            parts[i] = word:find "'" and '"' .. word .. '"' or "'" .. word .. "'"
        end
    end
    return table.concat(parts, " ")
end

--- Adds a command to the set-up and returns its response, unless it is rejected.
---@param words string[]
---@param definition? table
---@return any
function SpecHouse:set_up(words, definition)
    local line = self:line(words, definition)
    local response = line and self.house:run(line)
    if response then table.insert(self.setup, line) end
    return response
end

-- ---- Charts ----------------------------------------------------------------------------------

--- Returns a row as "A stalls: ..|..", or nil if that notation cannot describe it.
local function row_text(row)
    local marks, category = {}, row.seats[1].category
    for i, seat in ipairs(row.seats) do
        if not row.name or row.name:find "[%s:]" or seat.label ~= row.name .. i or seat.category ~= category
            or seat.table then
            return nil
        end
        marks[i] = "."
        for flag, mark in pairs(MARKS) do marks[i] = seat[flag] and mark or marks[i] end
        if seat.aisle_after then marks[i] = marks[i] .. "|" end
    end
    return ("%s %s: %s"):format(row.name, category, table.concat(marks))
end

--- Returns an event's chart with only the rows that are needed, and the labels of their seats.
---@param invented Invented
local function chart_of(invented, event)
    local plan, rows, texts, labels = invented.copy.store:plan(event), {}, {}, {}
    for _, row in ipairs(plan.rows) do
        local is_needed = false
        for _, seat in ipairs(row.seats) do is_needed = is_needed or invented.labels[seat.label] end
        if is_needed then rows[#rows + 1] = row end
    end
    rows[1] = rows[1] or plan.rows[1]
    local needs_plan = plan.areas[1] ~= nil
    for _, text in pairs(invented.copy.files) do needs_plan = needs_plan or text:find "section" ~= nil end
    for i, row in ipairs(rows) do
        texts[i] = row_text(row)
        needs_plan = needs_plan or not texts[i]
        for _, seat in ipairs(row.seats) do labels[#labels + 1] = seat.label end
        rows[i] = { row = row.name, section = row.section, seats = row.seats }
    end
    return needs_plan and { rows = rows[1] and rows, areas = plan.areas[1] and plan.areas } or texts, labels
end

-- ---- Orders ----------------------------------------------------------------------------------

---@param invented Invented
local function add_order(self, invented, order)
    local verb = order.status == "held" and "hold" or order.status == "booked" and "book"
    if not verb or not order.seats[1] then return end
    local first = order.seats[1].event
    local words = { verb, first, invented:customer(order.customer) }
    for _, place in ipairs(order.seats) do
        words[#words + 1] = ("%s%s%s%s"):format(place.event ~= first and place.event .. ":" or "",
            place.seat or place.area, place.count and "*" .. place.count or "",
            text_or_nil(place.type) and "=" .. place.type or "")
    end
    local definition = invented.copy:definition(verb)
    local function quote() return self.house:run((self:line(words, definition) or "") .. " --dry-run") end
    if not quote() then words[#words + 1] = "--override=older than the rule" end
    local has_old_price = verb == "book" and (quote() or order).price ~= order.price
    if has_old_price then words[#words + 1] = "--set-price=" .. order.price end
    local response = self:set_up(words, definition)
    self.orders[order.order] = response and response.order
end

--- Blocks the seats that other customers have.
---@param invented Invented
local function block_taken(self, invented, event, labels)
    local id, taken = self.events[event], invented.copy:read("seats", event).taken
    local words = { "block", id }
    for _, label in ipairs(id and labels or {}) do
        if taken[label] and self.house:status(label, id) == "free" then words[#words + 1] = label end
    end
    if words[3] then self:set_up(words) end
end

---@param invented Invented
---@param policy string The policy's folder.
---@return SpecHouse
function M.build(invented, policy)
    local options = { now = os.date("!%Y-%m-%d %H:%M:%S", invented.copy.start // 1000), charts = {}, events = {} }
    local self = setmetatable({ options = options, setup = {}, events = {}, orders = {} }, SpecHouse)
    local labels, events_of = {}, {}
    for _, feature in ipairs(declared.features()) do events_of[feature] = {} end
    for _, id in ipairs(invented.events) do
        local event = invented.copy:read("event", id)
        local attributes = type(event.attributes) == "table" and next(event.attributes) and event.attributes or nil
        options.charts[event.chart], labels[id] = chart_of(invented, id)
        local creator
        for _, feature in ipairs(declared.features()) do
            creator = creator or feature.creates_event and feature.creates_event(invented, event) and feature
        end
        if creator then
            table.insert(events_of[creator], event)
        else
            self.events[id] = id
            options.events[id] = { chart = event.chart, attributes = attributes, currency = text_or_nil(event.currency),
                rules = text_or_nil(event.ruleset), closed = event.status == "closed" or nil }
        end
    end
    options.policy = policy
    self.house = houses.new(options)
    options.policy = nil
    for _, feature in ipairs(declared.features()) do
        if feature.set_up_spec then feature.set_up_spec(self, invented, events_of[feature]) end
    end
    for _, order in ipairs(invented.orders) do add_order(self, invented, order) end
    for _, id in ipairs(invented.events) do block_taken(self, invented, id, labels[id]) end
    return self
end

return M
