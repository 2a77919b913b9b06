--- Replaces the customers, codes and contact details in the commands that were tried, and notes what of the venue those
--- commands need.
local declared = require "base.console_declarations"
local request_words = require "base.request_words"

local M = {}

local CUSTOMERS = { "ann", "bob", "cleo", "dan", "eva", "finn", "gus", "hana" }
local DETAILS = { name = "Ann Example", email = "buyer@example.com", phone = "+1 202 555 0100" }
local ORDERS_MAX = 20 -- Of one customer.

---@class Invented
---@field copy ScratchCopy In the state that it started with.
---@field customers table<string, string> The invented name for each real one, like `codes`.
---@field codes table<string, string>
---@field taken table<string, true> The invented names in use.
---@field events string[]
---@field labels table<string, true> The seats and areas that were named or sold.
---@field orders table[] The orders from before the copy that matter.
---@field seen table<string, true> The events and orders in the two lists.
local Invented = {}
Invented.__index = Invented

---@param copy ScratchCopy
---@return Invented
function M.new(copy)
    local self = setmetatable({ copy = copy, customers = {}, codes = {}, taken = {}, events = {}, labels = {},
        orders = {}, seen = {} }, Invented)
    local typed = {}
    for _, trial in ipairs(copy.tried) do
        for _, word in ipairs(trial.words or {}) do typed[word] = true end
    end
    for _, name in ipairs(CUSTOMERS) do -- A name that could have been invented stays.
        if typed[name] then self.customers[name], self.taken[name] = name, true end
    end
    return self
end

local function next_name(self, names, prefix)
    for i = 1, math.maxinteger do
        local name = names[i] or prefix .. i
        if not self.taken[name] then
            self.taken[name] = true
            return name
        end
    end
end

local function is_in_policy(self, pattern)
    for _, text in pairs(self.copy.files) do
        if text:upper():find(pattern) then return true end
    end
end

local function escaped(text) return (text:upper():gsub("%p", "%%%0")) end

--- A customer or a code that stands in the policy is kept, because the folder has it anyway and depends on it.
---@param real string
---@return string
function Invented:customer(real)
    if is_in_policy(self, "[\"']" .. escaped(real) .. "[\"']") then self.customers[real] = real end
    self.customers[real] = self.customers[real] or next_name(self, CUSTOMERS, "customer-")
    return self.customers[real]
end

---@param real string
---@return string
function Invented:code(real)
    local normal = real:match "^%s*(.-)%s*$":upper()
    if is_in_policy(self, "%f[%w_]" .. escaped(normal) .. "%f[^%w_]") then self.codes[normal] = normal end
    self.codes[normal] = self.codes[normal] or next_name(self, {}, "CODE")
    return self.codes[normal]
end

local function need_event(self, id)
    if not self.seen["event " .. id] and self.copy:read("event", id) then
        self.seen["event " .. id], self.events[#self.events + 1] = true, id
    end
end

--- Notes the events and seats of an order.
---@param places table[]
function Invented:need_places(places)
    for _, place in ipairs(places) do
        if type(place) == "table" and type(place.event) == "string" then
            need_event(self, place.event)
            self.labels[place.seat or place.area or ""] = true
        end
    end
end

local function need_order(self, order)
    if not order or self.seen["order " .. order.order] then return end
    self.seen["order " .. order.order], self.orders[#self.orders + 1] = true, order
    self:need_places(order.seats or {})
end

--- Notes the live orders that the customers have for the needed events, because limits count them.
function Invented:need_customers_orders()
    local customers = {}
    for real in pairs(self.customers) do customers[#customers + 1] = real end
    table.sort(customers)
    for _, real in ipairs(customers) do
        for _, row in ipairs(self.copy:read("orders", "--customer", real, "--status", "live", "--limit",
            tostring(ORDERS_MAX)) or {}) do
            local order = row.order and self.copy:read("order", row.order)
            if order and order.seats[1] and self.seen["event " .. order.seats[1].event] then need_order(self, order) end
        end
    end
end

--- Returns the text to use for an argument, or nil if it may be private and nothing can replace it.
local function replacement(self, argument, text)
    local kind, copy = argument.type, self.copy
    if kind == "customer" then return self:customer(text) end
    if argument.name:find "codes?$" then return self:code(text) end
    if argument.secret then return DETAILS[argument.name] or kind == "json" and "{}" or nil end
    if kind == "event" then need_event(self, text) end
    if kind == "seat" then
        need_event(self, text:match "^(.*):" or "")
        for label in text:gsub("^.*:", ""):gsub("[=*].*", ""):gsub("%.%.", "\0"):gmatch "[^\0]+" do
            self.labels[label] = true
        end
    end
    if kind == "order" or kind == "string" then need_order(self, copy:read("order", "--", text)) end
    if kind ~= "string" and kind ~= "json" then return text end
    local is_customer = self.customers[text] and not tonumber(text)
        or not tonumber(text) and (copy:read("orders", "--customer=" .. text, "--limit", "1") or {})[1]
    if is_customer and text ~= "" then return self:customer(text) end
    if text ~= "" and declared.first("is_code", copy, text) then return self:code(text) end
    if text:find "@" then return nil end
    return (text:gsub("[%w._-]+", function(word) -- A part of a key or of JSON.
        return not tonumber(word) and (self.customers[word] or self.codes[word:upper()]) or nil
    end))
end

--- Returns a command with invented data, or nil if it has none. The IDs of orders and events stay.
---@param words string[]
---@return string[]?
function Invented:command(words)
    local definition, changed = self.copy:definition(words[1]), table.move(words, 1, #words, 1, {})
    if not definition then return nil end
    for _, value in ipairs(request_words.values(definition, words)) do
        local text = value.argument and (not value.argument.name and value.text
            or replacement(self, value.argument, value.text))
        if not text then return nil end
        changed[value.position] = value.prefix .. text
    end
    return changed
end

return M
