--- Lets code outside transactions read an order or an event in a response with the names that it has in a transaction.
--- The names come from metatables, so the response is still encoded and listed as it arrived.
local any_next = require("base.codecs").any_next
local did_you_mean = require "base.did_you_mean"
local has_field = require("base.codecs").has_field

local getmetatable, rawget, setmetatable, type = getmetatable, rawget, setmetatable, type

local M = {}

-- The fields that only a transaction has, each with the command that returns the same information.
local ELSEWHERE = { tickets = "tickets", refunded = "ledger", first_held_at = "explain", changed_at = "explain",
    policy = "explain", unjudged = "explain" }

-- Any response may get the first five. Code that looks for a list's last row reads the next two.
local OTHER_FIELDS = "dry_run trace printed costs warnings more next id"
local known

local function known_fields()
    known = {}
    require "features.orders.types"
    for _, declaration in ipairs(require("node.api.declare").by_section()) do
        if declaration.name == "Order" or declaration.name == "OrderSummary" then
            for _, field in ipairs(declaration.fields) do known[field[1]:match "[%w_]+"] = true end
        end
    end
    for name in OTHER_FIELDS:gmatch "%S+" do known[name] = true end
    return known
end

-- `aliases` has the names that tab completion offers in addition to the table's own.
local PLACE = { aliases = { "label" }, __index = function(place, key)
    if key == "label" then return rawget(place, "seat") end
    if type(key) ~= "string" or key == "event" or key == "seat" or key == "type" then return nil end
    if key == "count" then return 1 end
    if key == "area" then return rawget(place, "count") and rawget(place, "seat") end
    error(("outside a transaction, a place has no field '%s'"):format(key), 2)
end }

local ORDER = { aliases = { "id" }, __index = function(order, key)
    if key == "id" then return rawget(order, "order") end
    -- An order without `lines` is an excerpt, such as a result of `search`, which has fields of its own.
    if type(key) ~= "string" or not rawget(order, "lines") then return nil end
    if key == "items" or key == "refunds" then return json and json.list {} or {} end -- A spec has no `json`.
    if key == "refund_owed" then return 0 end
    if key == "event" then return order.seats[1] and order.seats[1].event end
    if ELSEWHERE[key] then
        error(("an order has '%s' only in a transaction; use the command `%s`"):format(key, ELSEWHERE[key]), 2)
    elseif not (known or known_fields())[key] then
        local near = did_you_mean.nearest(key, known)
        error(("order has no field '%s'%s"):format(key, near and ("; did you mean '%s'?"):format(near) or ""), 2)
    end
end }

local function is_order(value)
    return type(value) == "table" and not getmetatable(value) and value.seats and value.status
        and type(value.order) == "string" and type(value.seats) == "table"
end

local function adapt_order(order)
    local places = order.seats
    for i = 1, #places do
        local place = places[i]
        if type(place) == "table" and not getmetatable(place) then setmetatable(place, PLACE) end
    end
    setmetatable(order, ORDER)
end

local function named_by(field)
    return { aliases = { "id" }, __index = function(value, key) return key == "id" and rawget(value, field) or nil end }
end
local EVENT, PRODUCTION, CHART = named_by "event", named_by "production", named_by "chart"

--- Adapts an order, an event, a production or a chart, and returns whether the value was one.
local function adapt_one(value)
    if is_order(value) then
        adapt_order(value)
        return true
    end
    if type(value) ~= "table" or getmetatable(value) or value.order then return false end
    local meta
    if value.event then
        meta = value.counts and EVENT
    elseif value.production then
        meta = value.title and PRODUCTION
    else
        meta = value.chart and value.seats and CHART
    end
    return meta and setmetatable(value, meta)
end

--- Returns the names that a response with these declared fields may have in addition.
---@param fields table<string, any>
---@return string[]
function M.added_to(fields)
    if fields.seat and fields.event and fields.count and not fields.order then return { "label", "area" } end
    local has_id = fields.order and fields.seats and fields.status or fields.event and fields.counts
        or fields.production and fields.title or fields.chart and fields.seats
    return { has_id and "id" or nil }
end

--- Adapts one such object or a list of them, and returns whether the table was either.
local function adapt_objects(value)
    if not adapt_one(rawget(value, 1) or value) then return false end
    for i = 2, #value do adapt_one(value[i]) end
    return true
end

--- Adapts the objects that a decoded response is or has as fields, and returns all of its arguments.
---@param response any
---@return any response
---@return any ...
function M.adapt(response, ...)
    -- Every response passes through here, and few have one of the fields by which adapt_one knows an object.
    local may_have_one = has_field(response, "seats", "counts", "title")
    if may_have_one and not adapt_objects(response) and not (rawget(response, 1) or getmetatable(response)) then
        for _, value in any_next, response do
            if type(value) == "table" then adapt_objects(value) end
        end
    end
    return response, ...
end

return M
