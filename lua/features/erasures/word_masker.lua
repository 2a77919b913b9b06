--- Hides erased data in recorded requests, which keep it until the next purge.
local hash = require("features.erasures.erasures").hash
local names_customer = require "features.erasures.names_customer"
local stored = require "features.erasures.stored"
local unpurged = require "features.erasures.unpurged"

local PREFIX = stored.erased.prefix .. "customer/"

---@class WordMasker
---@field node table
---@field has_customers boolean
---@field customers table<string, integer> The index of each one's erasure, or -1.
---@field changed table<string, integer>
local Masker = {}
Masker.__index = Masker

--- Returns a word of the entry `index`, or `***` if it names a customer who was erased since.
---@param word string
---@param index integer
---@return string
function Masker:word(word, index)
    local known = self.customers
    return self.has_customers and names_customer(word, function(customer)
        known[customer] = known[customer] or (self.node.stored(PREFIX .. hash(customer)) or { index = -1 }).index
        return known[customer] >= index
    end) and "***" or word
end

--- Masks a command's arguments. Those after a key or an order that an erasure has changed may be its erased value.
---@param words string[]
---@param index integer
---@return string[]
function Masker:arguments(words, index)
    local masked, is_value = {}, false
    for i, word in ipairs(words) do
        masked[i] = is_value and "***" or self:word(word, index)
        is_value = is_value or (self.changed[word] or -1) >= index
    end
    return masked
end

--- Returns a masker for the entries after `after`.
---@param node table
---@param after integer
---@return WordMasker
return function(node, after)
    local _, changed = unpurged(node, after)
    return setmetatable({ node = node, has_customers = node.stored_key(PREFIX, 1) ~= nil, customers = {},
        changed = changed }, Masker)
end
