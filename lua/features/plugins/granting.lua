--- The `tx` methods with which a plugin grants something that then belongs to it, and to no other plugin.
--- lua/usher/types/grants.lua describes them.
---
--- A customer ID or a code ends with a signature of the plugin's name, so its owner is known without a stored key. Only
--- kept seats have one. It contains the hold's expiry time, so a hold that staff extend is no longer the plugin's:
---   \1kept/TIME ORDER   the plugin's name
local crypto = require "usher.crypto"
local order_keys = require "features.orders.stored"
local purchases = require "features.purchases.purchases"
local shapes = require "base.shapes"
local stored = require "features.plugins.stored"

local M = {}

local KEPT, KEPT_DAYS_MAX, DAY_MS, PAGE = stored.kept.prefix, 400, 86400000, 200
local KEEP_KEYS = { customer = true, seats = true, event = true, expires_at = true }

--- The random part of a customer ID has 80 bits and its signature 48.
local CUSTOMER = { name = "customer", digits = "0123456789abcdef", random = 20, signed = 12 }

local function signed(tx, plugin, form, text)
    local bytes = tx:derive(("plugin-%s %s %s"):format(form.name, plugin, text))
    return text .. bytes:sub(1, form.signed):gsub(".", function(byte)
        local at = byte:byte() % #form.digits + 1
        return form.digits:sub(at, at)
    end)
end

local function new_signed(tx, plugin, form)
    local digits = {}
    for i = 1, form.random do
        local at = tx:random(#form.digits) --[[@as integer]]
        digits[i] = form.digits:sub(at, at)
    end
    return signed(tx, plugin, form, table.concat(digits))
end

local function is_signed(tx, plugin, form, text)
    return crypto.equal(text, signed(tx, plugin, form, text:sub(1, form.random)))
end

local function refuse(plugin, what)
    deny { code = "NOPERM", message = ("the plugin %s has not %s"):format(plugin, what) }
end

--- Returns the fields of a method's argument, or raises an error at the plugin's call.
local function read_options(method, options, known)
    if type(options) ~= "table" then error(("tx:%s expects a table"):format(method), 3) end
    local out = {}
    for key, value in next, options do out[key] = value end
    local problem = shapes.unknown_key(out, known)
    if problem then error(("tx:%s: %s"):format(method, problem), 3) end
    return out
end

local function need_string(method, value)
    return type(value) == "string" and value or error(("tx:%s expects a string"):format(method), 3)
end

-- The features' methods use these too.
M.new_signed, M.is_signed, M.refuse = new_signed, is_signed, refuse
M.read_options, M.need_string = read_options, need_string

local function kept_key(order) return ("%s%015d %s"):format(KEPT, order.expires_at, order.id) end

--- Deletes the keys of holds whose time is up.
---@param tx Tx
function M.delete_expired(tx)
    for _, key in ipairs(tx:keys(KEPT, nil, PAGE)) do
        if math.tointeger(key:match("%d+", #KEPT + 1)) > tx.now then return end
        tx:set(key, nil)
    end
end

--- Returns the methods of the plugin `name`, by their names.
---@param name string
---@param tx Tx The real `tx`.
---@return table<string, function>
function M.methods(name, tx)
    local methods = {}

    function methods.keep_seats(_, options)
        local t = read_options("keep_seats", options, KEEP_KEYS)
        if math.type(t.expires_at) ~= "integer" then error("tx:keep_seats: expires_at must be a time", 2) end
        if t.expires_at <= tx.now or t.expires_at > tx.now + KEPT_DAYS_MAX * DAY_MS then
            deny { code = "BADARG",
                message = ("seats can be kept until a time in the next %d days"):format(KEPT_DAYS_MAX) }
        end
        local order = tx:hold { customer = t.customer, seats = t.seats, event = t.event, rules = false,
            ttl = ("%dms"):format(t.expires_at - tx.now) }
        if order.status == "held" then tx:set(kept_key(order), name) end
        return order
    end

    function methods.release_kept(_, order)
        local is_object = type(order) == "userdata"
        order = is_object and tx:order(order.id) or error("tx:release_kept expects an order", 2)
        local key = order.status == "held" and kept_key(order)
        if not key or tx:get(key) ~= name then refuse(name, "kept these seats, or they are no longer kept") end
        tx:set(key --[[@as string]], nil)
        return tx:release(order)
    end

    function methods.purchase(_, order, item)
        order = tx:order(type(order) == "userdata" and order.id or need_string("purchase", order))
        return purchases.of(tx, order, item and need_string("purchase", item))
    end

    function methods.derive(_, text)
        return tx:derive(("plugin-secret %s %s"):format(name, need_string("derive", text)))
    end

    function methods.quota() return require("features.plugins.quota").for_user(tx, name) end

    function methods.restored_at()
        local restored_at, purged_at = tx:get(stored.restored_at.key), tx:get(stored.purged_at.prefix .. name)
        return purged_at and math.max(purged_at, restored_at or 0) or restored_at
    end

    local function own_customer(customer)
        if not is_signed(tx, name, CUSTOMER, customer:match "^guest%-(.*)" or "") then
            refuse(name, "created this customer")
        end
        return customer
    end

    function methods.new_customer() return "guest-" .. new_signed(tx, name, CUSTOMER) end

    function methods.login_key(_, customer) return tx:guest_key(own_customer(need_string("login_key", customer))) end

    function methods.revoke_keys(_, customer)
        local hash = crypto.hex(crypto.sha256(own_customer(need_string("revoke_keys", customer))))
        local generation = order_keys.guest_key.prefix .. hash:sub(1, 32) -- As in src/store/records/guest_keys.c.
        tx:set(generation, (tx:get(generation) or 0) + 1)
    end

    return methods
end

return M
