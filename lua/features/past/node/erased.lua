--- Removes from a timeline what has been erased since. It uses the cluster's list of erasures, and what the log shows
--- that they, their hooks and `keep_contacts` have changed.
local addresses = require "features.privacy.addresses"
local email = require "usher.email"
local hash = require("features.erasures.erasures").hash
local names_customer = require "features.erasures.names_customer"
local stored = require "features.erasures.stored"

local ERASED = "[erased]"
local SIDES = { "before", "after" }
--- Any other member of an order counts as personal.
local IMPERSONAL = require("base.collections").set_of "status customer seats currency price paid refunded refund_owed \z
    expires_at refunds movements index hashes"

---@class ErasedData
---@field node table
---@field indexes table<string, integer> The latest erasure in the cluster's list, or -1, by "KIND/TEXT".
---@field changed table<string, integer> The latest erasure that has changed something, by "KIND/ID".
---@field buyers table<string, integer> The erasure of an order's buyer, by "ORDER/CUSTOMER".
local Erased = {}
Erased.__index = Erased

function Erased:index_of(kind, text)
    local name = kind .. "/" .. text
    self.indexes[name] = self.indexes[name]
        or (self.node.stored(stored.erased.prefix .. kind .. "/" .. hash(text)) or { index = -1 }).index
    return self.indexes[name]
end

function Erased:index_of_address(text)
    if type(text) ~= "string" or not text:find("@", 1, true) then return -1 end
    return math.max(self:index_of("email", text:lower()), self:index_of("email", email.normal(text) or text))
end

function Erased:without_addresses(value, index)
    return addresses.remove(value, function(address) return self:index_of_address(address) >= index end)
end

--- Returns whether a value names someone who was erased at the entry `index` or later.
function Erased:is_named_in(value, index)
    for key, member in pairs(type(value) == "table" and value or {}) do
        if self:is_named_in(key, index) or self:is_named_in(member, index) then return true end
    end
    if type(value) ~= "string" then return false end
    return names_customer(value, function(customer) return self:index_of("customer", customer) >= index end)
        or (select(2, self:without_addresses(value, index)))
end

--- An order's other versions may lack the address by which its buyer was erased.
function Erased:note_buyer(id, order, index)
    local metadata = type(order.metadata) == "table" and order.metadata or {}
    local name, buyer = "order/" .. id, id .. "/" .. order.customer
    local erasure = math.max(self:index_of("customer", order.customer), self:index_of("order", id),
        self:index_of_address(order.customer), self:index_of_address((order.contact or {}).email),
        self:index_of_address(metadata.email), self.changed["customer/" .. order.customer] or -1,
        addresses.is_in(order.customer) and self.changed[name] or -1)
    if erasure >= index then self.buyers[buyer] = math.max(erasure, self.buyers[buyer] or -1) end
end

--- Each of these returns whether it has hidden something.
local HIDE = {}

function HIDE.order(erased, change, order, index)
    local is_buyer = (erased.buyers[change.id .. "/" .. order.customer] or -1) >= index
    local is_erased = is_buyer or (erased.changed["order/" .. change.id] or -1) >= index
    if is_buyer and not order.customer:find "^forgotten%-" then order.customer = ERASED end
    for name, value in pairs(order) do
        if not IMPERSONAL[name] then order[name] = not is_erased and erased:without_addresses(value, index) or nil end
    end
    return is_erased
end

function HIDE.key(erased, change, state, index)
    if state.hash then return false end -- It is internal, and its name is not shown.
    local written = state == change.after and index + 1 or index -- What an erasure writes is clean.
    if erased:is_named_in(change.id, index) then change.id = ERASED end
    local is_erased = change.id == ERASED or (erased.changed["key/" .. change.id] or -1) >= written
        or erased:is_named_in(state.value, index)
    if is_erased then state.value = ERASED end
    return is_erased
end

function HIDE.seat(erased, _, state, index)
    local is_erased = erased:is_named_in(state.reason, index)
    if is_erased then state.reason = ERASED end
    return is_erased
end

local function each_state(steps, visit)
    for _, step in ipairs(steps) do
        for _, change in ipairs(step.changes) do
            for _, side in ipairs(SIDES) do
                if change[side] then visit(step, change, change[side]) end
            end
        end
    end
end

--- Changes the steps in place.
---@param node table
---@param steps PastStep[]
---@param erasures PastErasure[]
return function(node, steps, erasures)
    if not erasures[1] and not node.stored_key(stored.erased.prefix, 1) then return end
    local erased = setmetatable({ node = node, indexes = {}, changed = {}, buyers = {} }, Erased)
    for _, erasure in ipairs(erasures) do erased.changed[erasure.kind .. "/" .. erasure.id] = erasure.index end
    each_state(steps, function(step, change, state)
        if change.kind == "order" then erased:note_buyer(change.id, state, step.index) end
    end)
    for buyer, index in pairs(erased.buyers) do -- An order keeps its metadata when it gets another customer.
        local name = "order/" .. buyer:match "^[^/]*"
        erased.changed[name] = math.max(index, erased.changed[name] or -1)
    end
    each_state(steps, function(step, change, state)
        local hide = HIDE[change.kind]
        if hide and hide(erased, change, state, step.index) then step.is_personal = true end
    end)
    for _, step in ipairs(steps) do
        step.is_personal = step.is_personal or erased:is_named_in(step.words, step.index)
    end
end
