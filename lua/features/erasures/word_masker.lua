--- Hides erased customers in the log, which keeps them until the next purge.
local hash = require("features.erasures.erasures").hash
local names_customer = require "features.erasures.names_customer"
local stored = require "features.erasures.stored"

local PREFIX = stored.erased.prefix .. "customer/"

--- Returns a function that replaces a word of the entry `index` with `***` if it names someone who was erased since.
---@param node table
---@return fun(word: string, index: integer): string
return function(node)
    local has_erasures, indexes = node.stored_key(PREFIX, 1), {}
    return function(word, index)
        return has_erasures and names_customer(word, function(customer)
            indexes[customer] = indexes[customer] or (node.stored(PREFIX .. hash(customer)) or { index = -1 }).index
            return indexes[customer] >= index
        end) and "***" or word
    end
end
