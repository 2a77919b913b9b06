--- Turns a basket at the counter into one hold, which `sell` books and `reserve` extends.
local code_uses = require "features.code_uses.code_uses"
local counter = require "engine.counter"
local deny = require("engine.policy").deny
local free_tickets = require "features.bills.free_tickets"
local goods = require "features.box_office.goods"
local helpers = require "engine.order_helpers"

local M = {}

M.GOODS = { "goods", "json", means = "goods", secret = true,
    help = "what else is in the basket: a list of `{ good, count, values }` from `counter-goods`" }

--- Checks the request's answers, and unblocks its seats if it says so.
---@param tx Tx
---@param req Request
function M.prepare(tx, req)
    if req.answers then require("engine.answers").check(tx, req.seats or {}, req.answers) end
    if not req.unblock then return end
    counter.unblock(tx, req.seats or {})
    require("features.events.house_seats").unblock_places(tx, req.seats or {})
end

--- Runs a replaced or wrapped `hold` for the seats, with the contact details as its metadata. Returns nil if there is
--- none, or if it has made no new order.
local function run_own_hold(tx, req, contact)
    local run, takes = tx:replacement "hold"
    if not (run and takes) then return nil end
    local own = tx:parse("hold", "--", req.event.id, req.customer, helpers.words { req.seats[1] }) -- For its defaults.
    for name, value in pairs { seats = req.seats, code = req.code, answers = req.answers,
        metadata = contact and json.encode(contact) } do
        if takes[name] then own[name] = value end
    end
    local response, problem, code = run(tx, own)
    if type(response) == "table" and response.already then return nil end
    return goods.order_of(tx, response, problem, code) or error("the policy's `hold` must return its order", 0)
end

local function hold_all(tx, req, lines)
    local contact = counter.contact_of(req)
    local order = (req.seats or {})[1] and (req.hold and run_own_hold(tx, req, contact)
        or tx:hold { customer = req.customer, seats = req.seats,
            metadata = helpers.object_text(req.metadata, "metadata") })
    if order and contact then tx:set_contact(order, contact) end
    for _, line in ipairs(lines) do
        local is_new = not order
        order = goods.add(tx, line.plugin, { id = line.id, count = line.count, values = line.values, event = req.event,
            customer = req.customer, order = order or nil, contact = order and order.contact or contact })
        if is_new and contact then tx:set_contact(order, counter.contact_of(req, order.contact)) end
    end
    if not order then deny { code = "BADARG", message = "the basket is empty", hint = "give seats, or --goods" } end
    ---@cast order Order
    if req.set_price or req.reason then require("features.bills.staff_changes").price_sale(tx, order, req) end
    if req.waive_price then free_tickets.waive(tx, order) end
    return order
end

--- Holds the request's seats and goods, with its contact details and a manager's price.
---@param tx Tx
---@param req Request
---@return Order
function M.hold(tx, req)
    local lines = req.goods and goods.parse(tx, req.event, req.goods) or {}
    if not (lines[1] or req.waive_price) then return hold_all(tx, req, lines) end
    -- A good can be a discount, so a gift card must wait for the final price.
    return code_uses.with_cards_last(tx, function() return hold_all(tx, req, lines) end)
end

return M
