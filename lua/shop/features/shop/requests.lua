--- Runs commands for guests of the shop, as the `guest` declarations of the commands specify
--- (docs/sell/policies.md).
local answers = require "engine.answers"
local bounds = require "engine.guest_bounds"
local chosen_amounts = require "features.shop.chosen_amounts"
local guest_changes = require "features.guests.changes"
local guest_share = require "features.shop.share"
local sale_dates = require "features.productions.sale_dates"

local M = {}

--- The `guest` field of a transaction command. It lets guests of the shop call the command.
---@class GuestDeclaration
---@field args? string[] The arguments and options that a guest may pass. All others are rejected. With
--- `"dry-run"`, which needs `order`, the shop shows the amounts of a dry run before the guest confirms the form.
---@field bounds? table<string, GuestBounds> The range of each `int` or `money` argument of a command that writes. By
--- default, a guest cannot pass a negative number. Other callers have no bounds.
---@field customer? string The argument, of type `customer`, that receives the guest's customer ID.
---@field order? string The argument that must be the guest's own order. The transaction checks this.
---@field held? boolean That order must be a hold.
---@field contact? string The argument, of type `json`, that receives the guest's validated name and email address. The
--- guest must send them as `contact`, with `"consent": true`.
---@field form? GuestForm Shows the command as a form in the shop. The form is on the order's page if the field `order`
--- is set, and otherwise on the event's page.
---@field reserves? boolean The requested seats count toward the limits of the guest's IP address.
---@field books? boolean The command completes a sale. The guest must have answered all required questions. The seats
--- count toward the booking quota of the guest's IP address. The command is rejected if `web.checkout` is set.
---@field waiting_list? boolean The command joins or leaves the waiting list of its `event`.
---@field route? string|false The path after `/shop/`. The default is the command's name, and `false` means none.
---@field access? string The access level that the guest has for this command. The default is `"client"`. Only a
--- read-only command can specify a higher level.
---@field shared? boolean The command is a read whose response is the same for everyone. A node reuses the response for
--- 1 second. HTTP caches are allowed to keep the response for another 2 seconds.
---@field priority? "high"|"always" A full node rejects the command for newcomers. With `"high"` it does so only at
--- twice its limit, and with `"always"` never.
---@field statuses? string[] For `events` and `orders`, the statuses that the shop lists.
---@field public_fields? string[] For `order`, the fields that anyone with the order's URL can see.

--- The values that a guest may pass for an `int` or `money` argument.
---@class GuestBounds
---@field min? integer The lowest value. The default is 0.
---@field max? integer The highest value.

--- The texts of a guest command's form. The shop derives the form's fields from the command's arguments. If the
--- response has an order's ID as `checkout`, the shop opens that order, so that the guest can pay for it.
---@class GuestForm
---@field title? Label The heading. The default is the command's summary.
---@field text? Label An introduction below the heading.
---@field labels? table<string, Label> The label of each argument. The default is its name.
---@field button? Label The text of the button.
---@field done? Label The confirmation. A `message` in the command's response replaces it.
---@field step? "required"|"optional"|"payment" Makes the form of a `held` order a part of the checkout, whose own
--- button sends it. The buyer switches an optional step on. A payment step is offered among the payment methods, and
--- needs `books`. Without `contact`, it replaces the buyer's details and the optional steps.
---@field show? fun(tx: Tx, event: Event, order?: Order): boolean Returns whether a page shows the form. It does not
--- restrict who can call the command.
---@field details? fun(tx: Tx, event: Event, order?: Order): table Returns the form's dynamic parts, as a table with
--- the fields `text`, `choices`, `maps`, `omit`, `blank`, `required_if`, `defaults`, `autocomplete` and `saved`.
--- `choices` maps an argument's name to a list of
--- `{ value =, label = }`, and `maps` maps it to a [`GuestSeatMap`](#guestseatmap). `blank` lists the required
--- arguments that the guest may leave empty. The command then gets an empty string. `defaults` has the initial
--- value of an argument, and `autocomplete` its HTML attribute of that name, of which `"country"` makes a menu of
--- countries. `required_if` maps a blank argument to `{ field =, values = }`, and makes it required while that field
--- has one of the values. `omit` lists the optional arguments that get no field.
--- `saved` is true if the guest has sent an optional step before. If `keeps_contact` is true, a payment step still asks
--- for the buyer's details, and finds them in `order.contact`.
---@field ended? fun(tx: Tx, event: Event, order: Order): table? For the page of a cancelled order, returns a `title`
--- and a `text` that replace "This order was cancelled", or nil.

-- Returns the value that a request gives for the command's argument called `name`, or nil. `name` may be nil.
local function argument(req, name) return name and req[name:gsub("%-", "_")] end

-- Rejects the request if the order belongs to another guest, or if the command needs a hold and the order is not one.
local function check_order(declaration, order, customer)
    if customer ~= "" and order.customer ~= customer then -- `customer` is "" if the guest's ID is unknown.
        deny { code = "NOPERM", message = "this order belongs to another guest",
            hint = "open the buyer's own link, which ends with # and a key" }
    end
    if declaration.held and order.status ~= "held" then
        deny { code = "CONFLICT", message = "this is possible only while the order is held" }
    end
end

local function check_places(tx, places, checked)
    for i = 1, #places do
        local event = places[i].event
        if event ~= checked then sale_dates.check_guest(tx, event) end
        checked = event
    end
end

-- Rejects a guest's request to reserve seats if online sales have ended for any of the requested events. Booking an
-- expired hold also counts as reserving seats.
local function check_events(tx, req, command, order)
    if command.guest.books and order and order.status == "expired" then return check_places(tx, order.seats) end
    if not command.guest.reserves then return end
    -- Event and seat objects are userdata. Ignore arguments that have these names but another type.
    if type(req.event) == "userdata" then sale_dates.check_guest(tx, req.event) end
    if type(req.seats) == "table" and type(req.seats[1]) == "userdata" then check_places(tx, req.seats, req.event) end
    -- The command `best` also accepts a comma-separated list of event IDs.
    if command.name ~= "best" then return end
    for id in (req.events or ""):gmatch "[^,]+" do
        local event = tx:event(id)
        if event then sale_dates.check_guest(tx, event) end
    end
end

local function tickets_by_event(order)
    local counts = {}
    for _, place in ipairs(order.seats) do counts[place.event] = (counts[place.event] or 0) + place.count end
    return counts
end

-- Rejects the request if it has added tickets to a hold that outlasts their `hold_max`, such as an offer from a waiting
-- list. `before` is the result of tickets_by_event before the command.
local function check_growth(tx, order, before)
    if order.status ~= "held" then return end
    local after = tickets_by_event(order)
    for _, place in ipairs(order.seats) do
        local has_grown = after[place.event] > (before[place.event] or 0)
        if has_grown and order.expires_at > tx.now + tx:settings(place.event).hold_max then
            deny { code = "LIMIT", message = "no tickets can be added to an order that is held for this long",
                hint = "buy the others in a separate order" }
        end
    end
end

--- Runs a command for a guest and returns its results. The engine calls this instead of the command's `run`.
---@param tx Tx
---@param req table
---@param command table The command's definition, which has `guest`.
---@param customer string The guest's customer ID, or "" if it is unknown.
---@param share? string A hash of the guest's IP network and the values of the setting `web.guests`, encoded as text for
--- features/shop/share.lua. It is nil unless that setting is configured and the request is a write.
---@param count_records fun(): integer Its result grows with each new job and ledger entry.
function M.run(tx, req, command, customer, share, count_records)
    local declaration = command.guest
    local order = argument(req, declaration.order)
    if order then check_order(declaration, order, customer) end
    if not command.read then bounds.check(req, command) end
    check_events(tx, req, command, order)
    -- A guest completes the checkout by booking the hold, or by sending contact details before paying on an external
    -- page. After either command, the order must have answers to all required questions.
    local needs_answers = order and order.status == "held" and (declaration.books or declaration.contact)
    -- To enforce the limit on unpaid seats per IP address, compare the guest's orders before and after the command.
    local before = share and guest_share.before(tx, req, command, customer, share)
    local changes = order and not command.read and guest_changes.before(order, count_records)
    local tickets = order and declaration.reserves and order.status == "held" and tickets_by_event(order)
    local was_unbooked = order and order.status ~= "booked"
    local response, message, code = command.run(tx, req) -- `message` is nil on success.
    if before and message == nil then guest_share.enforce(tx, req, command, before, response) end
    if tickets and message == nil then check_growth(tx, order, tickets) end
    if changes and message == nil then guest_changes.enforce(tx, changes) end
    if was_unbooked and message == nil and not command.read then chosen_amounts.check(tx, order) end
    if needs_answers and message == nil then answers.require_all(tx, order) end
    return response, message, code
end

-- ---- Forms ------------------------------------------------------------------------------------

local FIELD_TYPES = { int = "number", money = "amount", bool = "checkbox" }

-- Returns the values that a form offers for a command's argument, or nil if the guest types the value.
local function choices_for(definition, event, order)
    if definition.type == "category" then return event:categories() end
    if definition.type ~= "seat" or not order then return definition.choices end
    local seats = {}
    for _, place in ipairs(order.seats) do
        local event_prefix = place.event ~= event and place.event.id .. ":" or ""
        local one_standing = place.area and "*1" .. (place.type and "=" .. place.type or "")
        local word = event_prefix .. place.label .. (one_standing or "")
        seats[#seats + 1] = word ~= seats[#seats] and word or nil
    end
    return seats
end

-- Returns the description of the input field that the shop shows for a command's argument. It has the same format as
-- a question in the checkout form. If the argument has a fixed set of values, the field's type is "choice".
local function field_for(definition, label, event, order)
    local field = { name = definition.name, type = FIELD_TYPES[definition.type] or "text",
        label = label or definition.name:gsub("[_-]", " "):gsub("^%l", string.upper), -- "new-seat" gives "New seat".
        default = definition.default,
        required = definition.required and definition.type ~= "bool" }
    if field.type == "checkbox" then field.default = field.default == "true" end
    if field.type == "number" or field.type == "amount" then field.default = tonumber(field.default) end
    for i, value in ipairs(choices_for(definition, event, order) or {}) do
        -- The first value turns the field into a "choice" field and creates the list of choices.
        field.type, field.choices = "choice", field.choices or json.list {}
        field.choices[i] = { value = value, label = value }
    end
    return field
end

-- Returns the form with which a guest runs one command in the shop. The arguments that a guest may pass become input
-- fields, with two exceptions. The order argument is fixed to `order`. The first event argument is fixed to `event`,
-- unless the form's `details` function offers choices for that argument.
local function form_for(tx, declaration, definition, event, order)
    local form, allowed = declaration.form, {}
    local details = form.details and form.details(tx, event, order) or {}
    for _, name in ipairs(definition.guest.args) do allowed[name] = true end
    for _, name in ipairs(details.omit or {}) do allowed[name] = nil end
    local default_title = definition.summary ~= "" and definition.summary or definition.name
    local out = { route = definition.guest.route, title = form.title or default_title, text = details.text or form.text,
        button = form.button, done = form.done, contact = definition.guest.contact, values = {}, fields = json.list {} }
    out.dry_run, out.step, out.saved = allowed["dry-run"], form.step, details.saved and true or nil
    out.as_quoted, out.keeps_contact = out.dry_run, details.keeps_contact and true or nil
    local has_event, maps = false, details.maps or {}
    local source = { events = json.list { event and event.id } } -- Where the next argument looks up its seats.
    for name in pairs(maps) do
        if not allowed[name] then error(("guest.form.details: maps.%s is not in guest.args"):format(name), 0) end
    end
    for _, arg in ipairs(definition.args) do
        if allowed[arg.name] and arg.type == "event" then source = { event = arg.name } end
        -- `out.values` receives the fixed arguments, and `out.fields` receives the input fields.
        if arg.name == declaration.order then -- `declaration.order` is the name of the order argument.
            out.values[arg.name] = order.id
        elseif maps[arg.name] then
            local field = field_for(arg, (form.labels or {})[arg.name], event, order)
            require("features.shop.seat_maps").complete(tx, field, arg, maps[arg.name], source)
            table.insert(out.fields, field)
        elseif allowed[arg.name] and (details.choices or {})[arg.name] then
            local field = field_for(arg, (form.labels or {})[arg.name], event, order)
            field.type, field.choices = "choice", details.choices[arg.name]
            table.insert(out.fields, field)
        elseif allowed[arg.name] and arg.type == "event" and not has_event then
            out.values[arg.name], has_event = event.id, true
        elseif allowed[arg.name] then
            table.insert(out.fields, field_for(arg, (form.labels or {})[arg.name], event, order))
        end
    end
    for _, field in ipairs(out.fields) do
        local default = (details.defaults or {})[field.name]
        if default ~= nil then field.default = default end
        field.autocomplete = (details.autocomplete or {})[field.name]
        field.required_if = (details.required_if or {})[field.name]
    end
    for _, name in ipairs(details.blank or {}) do
        for _, field in ipairs(out.fields) do
            if field.name == name then field.required, out.values[name] = false, "" end
        end
    end
    return out
end

-- Returns whether a shop page should show the form for a command. `order` is the order that the page shows, or nil on
-- an event's page. `declaration.order` is set if the command acts on an order. `declaration.held` is set if that order
-- must be a hold rather than a booking.
local function belongs_on(declaration, order)
    if not order then return not declaration.order end
    return declaration.order and order.status == (declaration.held and "held" or "booked")
end

--- Returns the forms for an event's page, or for the page of an order, sorted by the names of their commands.
---@param tx Tx
---@param event? Event Only an order without tickets needs none.
---@param order? Order
---@return table[]
function M.forms(tx, event, order)
    local out = json.list {}
    local only = order and not order.seats[1]
        and require("features.plugin_pages.offers").item_forms(tx, require("engine.active_plugins").shop)
    if not (event or only) then
        deny { code = "BADARG", message = "guest-forms needs an event, unless --order is an order without tickets" }
    end
    for _, one in ipairs(tx:guest_forms()) do
        local show, suits = one.guest.form.show, not only or only[one.definition.name]
        if suits and belongs_on(one.guest, order) and (not show or show(tx, event, order)) then
            out[#out + 1] = form_for(tx, one.guest, one.definition, event, order)
        elseif event and order and order.status == "cancelled" and one.guest.form.ended then
            local note = one.guest.form.ended(tx, event, order)
            out[#out + 1] = note and { route = one.definition.guest.route, title = note.title, text = note.text,
                contact = false, values = {}, fields = json.list {} } or nil
        end
    end
    return out
end

return M
