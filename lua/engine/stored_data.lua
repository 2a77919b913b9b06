--- Collects what the features declare about their keys. Each has a file `stored.lua`, which returns a table of
--- StoredData by name and requires nothing. Erasure, export, retirement and `carry-over` know the keys only from here.
local feature_files = require "base.feature_files"

local M = {}

--- A declaration has one of these fields. The code that uses it knows which, so neither is optional.
---@class StoredKey
---@field prefix string Starts with the byte 1, which hides the keys from users. The longest matching prefix applies.
---@field key string In place of `prefix`, for a single key.

--- One kind of key. The treatment "own" calls on a file of the same feature, and "store" means that C does the work.
---@class (partial) StoredData: StoredKey
---@field personal string[]|false The fields that say something about a person. "key" stands for the key itself.
--- What an erasure does, if there are personal fields. "search" looks for addresses and customers as in the policy's
--- keys. "customer" and "own" use `erasure.lua` (Erasing).
---@field erase? "search"|"customer"|"own"|"store"|"never"
--- With "search": the function of the declaration's name in `erasure.lua` erases a key in which an address was found,
--- and its `forget` removes a customer.
---@field erase_found? "own"
--- What `carry-over` does with a key that has changed after the restore point:
--- - "restored": nothing. This suits settings, indexes, and counters that follow from the orders.
--- - "always": copies it, unless it has changed here too.
--- - "order": copies it together with the order that the pattern `order` finds.
--- - "changed_order": likewise if the value is the ID of a changed order, or has one as its member `order`.
--- - "own": calls the function of the declaration's name in `carry_over.lua` (CarryKeyReader).
---@field restore "restored"|"always"|"order"|"changed_order"|"own"|"store"
---@field restore_retired? boolean `restore` also applies to a deleted key that names a retired order.
--- What `usher retire` does. "order" and "event" delete the keys in which the ID of a retired order or event follows
--- the prefix, alone or before a byte 1. "own" leaves it to `retirement.lua` (Retiring).
---@field retire "stays"|"order"|"event"|"own"|"store"
--- The keys of one event: what follows the prefix, with "%s" for the event's ID. A removal sets them aside, and
--- `restore-event` brings them back. Keys that a removal leaves in place need no such field.
---@field aside? string
---@field export? "own" Calls the function of the declaration's name in `export.lua` (KeyExporter). Default: left out.
--- The feature whose `erasure.lua` has the function `alias` (Aliasing) for codes in these keys or their values.
---@field aliased_by? string
---@field sealed? "own" Likewise in `secrets.lua`, if the value has results of `node.seal` (SecretFinder).
---@field expires? string When the key is deleted without a retirement. Default: when somebody asks.
---@field order? string A pattern that captures the order's ID in what follows the prefix.
---@field swept? boolean The leader deletes the key once that order is gone. An order's ID must follow the prefix.
---@field logged_as? string What `log` shows in place of the key.
---@field feature? string The owner. This module sets it.
---@field name? string This module sets it.

--- Calls `visit` for each field that may have a sealed secret, so that a new master key can seal it again. `id` is what
--- follows the prefix, and `name` describes the secret to an operator.
---@alias SecretFinder fun(id: string, value: table, visit: SecretVisitor)
---@alias SecretVisitor fun(holder: table?, field: string, purpose: string, name: string)

--- Returns what stands for a code in a copy without contact details, or nil if `word` is no secret code.
---@alias Aliasing fun(tx: Tx, word: string): string?

--- What a feature's file `erasure.lua` returns. For each declaration with `erase = "own"`, it also has a function of
--- that name, which gets every key. That function returns true if it has removed what `is_revoked` selects.
---@class Erasing
---@field forget? fun(tx: Tx, customer: string): boolean Removes a customer. Returns whether there was anything.
---@field [string] fun(tx: Tx, key: string, is_revoked: fun(secret: string): any): boolean?

---@type StoredData[]
local all = {}
for _, module in ipairs(feature_files.stored) do
    for name, declared in pairs(require(module)) do
        local data = { feature = module:match "%.(.*)%.", name = name }
        for field, value in pairs(declared) do data[field] = value end
        all[#all + 1] = data
    end
end
table.sort(all, function(a, b) return (a.prefix or a.key) < (b.prefix or b.key) end)

--- Returns the declarations that have `field`, and in it `value` if that is given. They are sorted by prefix.
---@param field string
---@param value? any
---@return StoredData[]
function M.with(field, value)
    local found = {}
    for _, data in ipairs(all) do
        if data[field] ~= nil and (value == nil or data[field] == value) then found[#found + 1] = data end
    end
    return found
end

--- Returns the declaration of a key, and what follows the prefix.
---@param key string
---@return StoredData?, string
function M.find(key)
    local low, high = 0, #all -- Searches for the last declaration that does not sort after the key.
    while low < high do
        local middle = (low + high + 1) // 2
        if (all[middle].prefix or all[middle].key) <= key then low = middle else high = middle - 1 end
    end
    for i = low, 1, -1 do
        local prefix = all[i].prefix
        if all[i].key == key then return all[i], "" end
        if prefix and key:sub(1, #prefix) == prefix then return all[i], key:sub(#prefix + 1) end
    end
    return nil, key
end

--- Returns a module of the feature that owns `data`.
---@param data StoredData
---@param file "carry_over"|"erasure"|"export"|"retirement"|"secrets"
---@param feature? string Another feature that the declaration names.
---@return table
function M.own(data, file, feature) return (require(("features.%s.%s"):format(feature or data.feature, file))) end

--- Removes a customer from the data of all features. Returns whether there was anything to remove.
---@param tx Tx
---@param customer string
---@return boolean
function M.forget(tx, customer)
    local found, is_done = false, {}
    for _, data in ipairs(all) do
        if (data.erase == "customer" or data.erase_found) and not is_done[data.feature] then
            found, is_done[data.feature] = M.own(data, "erasure").forget(tx, customer) or found, true
        end
    end
    return found
end

return M
