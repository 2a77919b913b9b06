--- Lets `forget CUSTOMER` also erase the customer's email addresses, as `forget --email` does. That search can take
--- many transactions, so the leader continues it as timed work.
---
---   \1erasing/TIME/HASH   a PendingErasure, and when its next step is due
local budget = require "engine.budget"
local email = require "usher.email"
local erasures = require "features.erasures.erasures"
local stored = require "features.privacy.stored"

local M = {}

local PREFIX, ORDERS_MAX = stored.pending.prefix, 100

---@class PendingErasure
---@field erasure Erasure
---@field after? string The cursor of the search.
---@field is_searched? boolean
---@field rest? CustomerWork[] What the last step has left.

local function scan() return require "features.privacy.erasure_scan" end

--- Returns the addresses of the person behind a customer ID. Several count only under one name, because they may
--- belong to the clients of an agency.
---@param tx Tx
---@param customer string
---@return string[]
function M.addresses_of(tx, customer)
    local list, seen, name, is_one_name = {}, {}, nil, true
    for _, order in ipairs((tx:orders { customer = customer, limit = ORDERS_MAX })) do
        local address, own_name = scan().buyer_of(tx, order)
        if address then
            name = name or own_name
            is_one_name = is_one_name and own_name ~= nil and own_name == name
            address = email.normal(address)
            if not seen[address] then list[#list + 1], seen[address] = address, true end
        end
    end
    if list[2] and not is_one_name then list = {} end
    if customer:find "^[^%s@]+@[^%s@]+%.[^%s@]+$" then list[#list + 1] = email.normal(customer) end
    return list
end

--- Runs the steps for which the budget suffices, and stores what is left.
---@param pending PendingErasure
local function advance(tx, pending)
    local list, rest = { pending.erasure }, pending.rest or json.list()
    while rest[1] or not pending.is_searched do
        if budget.is_spent(tx, "side") then
            pending.rest = rest
            return tx:set(("%s%015d/%s"):format(PREFIX, tx.now + 1, pending.erasure.hash), pending)
        elseif rest[1] then
            -- The search may have recorded the erasure by now, and one with a time would then count as applied.
            local unfinished = { { kind = "email", hash = pending.erasure.hash } }
            rest[#rest] = (scan().visit(tx, unfinished, nil, nil, { work = rest[#rest] }).rest or {})[1]
        else
            local result = scan().step(tx, list, pending.after, {})
            pending.after, pending.is_searched, rest = result.after, not result.after, result.rest or json.list()
        end
    end
end

---@param tx Tx
---@param addresses string[] In their normal form.
function M.start(tx, addresses)
    for _, address in ipairs(addresses) do
        advance(tx, { erasure = { kind = "email", hash = erasures.hash(address), time = tx.now } })
    end
end

--- Continues the erasure that has waited longest.
---@param tx Tx
function M.continue(tx)
    local key = tx:keys(PREFIX, nil, 1)[1]
    if not key then return end
    local pending = tx:get(key)
    tx:set(key, nil)
    advance(tx, pending)
end

return M
