--- The transactions of an import, for every kind of list. Each imported entry has a record, by which a later import
--- knows what the old system has changed and what has changed here. Every step may be repeated.
local audit = require "features.access.audit"
local budget = require "engine.budget"
local likeness_of = require "features.imports.likeness"
local mark_of = require("features.imports.marks").of
local old_codes = require "features.tickets.old_codes"
local orders = require "features.imports.orders"
local prefix_of = require("features.imports.records").prefix
local reject = require("base.errors").reject

local M = {}

local PAGE = 500

---@class ImportRecord
---@field digest string A hash of the entry's value.
---@field mark string A hash of the state that the import has left.
---@field source? string The name under which the choices for its file are saved.
---@field order? string
---@field ref? string What `add` has returned, unless that was an order.
---@field count? integer
---@field amount? integer
---@field currency? string

--- Returns an order's ID with its old number, its buyer and its first seats. One that has ended may have outlived
--- its event, and has given up the seats.
local function order_name(tx, id)
    local order, parts = tx:order(id) or {}, {}
    for _, entry in ipairs(tx:ledger(id)) do parts[1] = parts[1] or entry.reference end
    parts[#parts + 1] = (order.contact or {}).name
    for i, place in ipairs(order.status == "booked" and order.seats or {}) do
        parts[#parts + 1] = i <= 4 and (i == 1 and place.event.id .. " " or "") .. place.label or nil
    end
    return parts[1] and ("%s (%s)"):format(id, table.concat(parts, ", ")) or id
end

--- Returns what staff know an imported entry by, or nil.
local function name_of(tx, writer, key)
    local record = tx:get(key) or {}
    if record.order then return order_name(tx, record.order) end
    if not (record.ref and writer.label) then return record.ref end
    local label = writer.label(tx, record.ref)
    return type(label) == "string" and label or nil
end

local function take_back_record(tx, writer, key, item)
    local record = tx:get(key)
    if not record then return end
    if mark_of(tx, writer, record) ~= record.mark then
        orders.refuse("CONFLICT", "used", "it has been used or changed in Usher")
    end
    if writer.remove then writer.remove(tx, record.order or record.ref) end
    if record.order then orders.remove(tx, assert(tx:order(record.order)), not item.undo) end
    tx:set(key, nil)
end

--- Takes back what an item replaces, and the entry `from` which it has moved.
local function take_back(tx, writer, key, item)
    if item.from then take_back_record(tx, writer, key:sub(1, -#item.key - 1) .. item.from, item) end
    take_back_record(tx, writer, key, item)
end

local function add(tx, writer, key, item)
    if not item.digest then return end
    orders.last = nil
    local made = writer.add(tx, item.value)
    ---@type ImportRecord
    local record = { digest = item.digest, mark = "", count = item.count, amount = item.amount,
        currency = item.currency, source = item.source }
    local order = orders.last and tx:order(orders.last)
    if order and made == order then -- Taking back deletes the order's ledger, so no other order will do.
        record.order, record.count, record.amount = order.id, #order.tickets, order.price
    else
        record.ref = type(made) == "string" and made or error("`add` must return its imported order or a string", 0)
    end
    if not tx.dry_run then record.mark = mark_of(tx, writer, record) end -- A preview never reads its own marks.
    tx:set(key, record)
end

--- Calls `f`. If it is rejected, undoes it and returns the rejection.
local function failure_of(tx, f, ...)
    local done, problem = tx:attempt(f, ...)
    if done then return nil end
    if type(problem) ~= "table" then return { code = "INTERNAL", message = tostring(problem) } end
    local seat = type(problem.seat) == "userdata" and problem.seat.label or problem.seat
    local message = type(problem.message) == "table" and problem.message.en or problem.message
    return { code = problem.code or "DENIED", why = problem.import_reason,
        message = (tostring(message):gsub("SEAT", { SEAT = type(seat) == "string" and seat or nil })) }
end

local function is_done(tx, key, item) return (tx:get(key) or {}).digest == item.digest end

local function replace(tx, writer, key, item)
    take_back(tx, writer, key, item)
    add(tx, writer, key, item)
end

--- Replaces entries that want each other's seats. It takes all of them back before it adds any, and starts again
--- without those that fail.
local function replace_together(tx, writer, prefix, items)
    local is_left_out, has_failed = {}, true
    local function each(f)
        for i, item in ipairs(items) do
            local key = prefix .. item.key
            if not (is_left_out[i] or is_done(tx, key, item)) and failure_of(tx, f, tx, writer, key, item) then
                is_left_out[i], has_failed = true, true
            end
        end
    end
    while has_failed and not budget.is_spent(tx, "step") do
        has_failed = false
        tx:attempt(function()
            each(take_back)
            has_failed = false -- Those are still there, so nothing is lost.
            each(add)
            if has_failed then reject("TAKEN", "an entry cannot be added") end
        end)
    end
end

local function write(tx, writer, prefix, request)
    local results, kind = json.list {}, request.together and "atomic" or "background"
    if request.together then replace_together(tx, writer, prefix, request.items) end
    for i, item in ipairs(request.items) do
        local key = prefix .. item.key
        results[i] = not is_done(tx, key, item) and failure_of(tx, replace, tx, writer, key, item) or { code = "OK" }
        if results[i].why == "used" then results[i].name = name_of(tx, writer, key) end
        if budget.is_spent(tx, kind) then break end
    end
    return { results = results }
end

--- An item with a barcode makes it void at an event, and one with a form says how the event's barcodes are printed. Any
--- other makes the event forget its void barcodes, which no plugin may ask for.
local function write_voids(tx, name, items)
    local results = json.list {}
    for i, item in ipairs(items) do
        local event = tx:event(item.key)
        if event and type(item.barcode) == "string" then
            old_codes.add_void(tx, event.id, item.barcode)
        elseif event and item.form then
            old_codes.set_form(tx, event.id, item.form)
        elseif event and name == "bookings" and not old_codes.clear(tx, event, true) then
            break
        end
        results[i] = { code = "OK" }
    end
    return { results = results }
end

local function names(tx, writer, prefix, items)
    local results = json.list {}
    for i, item in ipairs(items) do results[i] = { code = "OK", name = name_of(tx, writer, prefix .. item.key) } end
    return { results = results }
end

--- What a step can do with each of the records that its items name.
local TASKS = {
    compare = function(tx, _, record, item)
        local order = record.order and tx:order(record.order)
        return order and type(item.value) == "table" and likeness_of(tx, order, item.value) or nil
    end,
    adopt = function(tx, key, record, item)
        record.source = record.source or item.source
        tx:set(key, record)
    end,
}

local function run_task(tx, task, prefix, items)
    local results = json.list {}
    for i, item in ipairs(items) do
        local record = tx:get(prefix .. item.key)
        results[i] = { code = "OK", likeness = record and task(tx, prefix .. item.key, record, item) or nil }
    end
    return { results = results }
end

local function list(tx, prefix, after)
    local records, keys = json.list {}, tx:keys(prefix, prefix .. after, PAGE)
    for i, key in ipairs(keys) do
        local record = tx:get(key)
        records[i] = { key = key:sub(#prefix + 1), digest = record.digest, id = record.order, count = record.count,
            amount = record.amount, currency = record.currency, source = record.source }
    end
    return { records = records, after = keys[PAGE] and records[PAGE].key }
end

local function read_request(text)
    local request = json.decode(text)
    local is_valid = type(request) == "table" and type(request.items or {}) == "table"
        and type(request.after or "") == "string"
    for _, item in ipairs(is_valid and request.items or {}) do
        is_valid = is_valid and type(item) == "table" and type(item.key) == "string"
            and type(item.from or "") == "string" and type(item.source or "") == "string"
    end
    return is_valid and request or reject("BADARG", "this is not a step of an import", "use `import`")
end

--- Removes an imported order again after a restore. Returns why it stays, or false.
---@param tx Tx
---@param record { order: string, mark: string }
---@return string|false
function M.take_back_again(tx, record)
    local order = tx:order(record.order)
    if not order then return false end
    if mark_of(tx, {}, record) ~= record.mark then return "it has been used or changed here" end
    return (failure_of(tx, orders.remove, tx, order) or {}).message or false
end

--- Runs one step that features/imports/runs.lua has sent: it writes `items`, which may be `voids`, returns their
--- `names`, notes the `summary` of an import in the audit trail, or lists the records `after` a key.
---@param tx Tx
---@param name string The kind. That of a plugin is PLUGIN/KIND.
---@param writer ImportWriter
---@param text string The step as JSON.
---@return table
function M.run(tx, name, writer, text)
    local request = read_request(text)
    if request.needs then return { results = json.list {} } end -- A node of version 0.9.0 asks this before an import.
    if request.items and request.voids then return write_voids(tx, name, request.items) end
    local task = request.items and TASKS[request.task]
    if task then return run_task(tx, task, prefix_of(name), request.items) end
    if request.items and request.names then return names(tx, writer, prefix_of(name), request.items) end
    if request.items then return orders.importing(tx, write, writer, prefix_of(name), request) end
    if not request.summary then return list(tx, prefix_of(name), request.after or "") end
    audit.record(tx, "setting", "imported", name, request.summary)
    return { results = json.list {} }
end

return M
