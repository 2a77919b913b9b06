--- The notes that staff keep on an order: add-note and order-notes.
local helpers = require "engine.order_helpers"

local CHARACTERS_MAX, NOTES_MAX = 500, 20

local function notes_of(tx, req)
    return { order = req.order.id, notes = json.list(tx:order_field(req.order, "staff_notes") or {}) }
end

local function add_note(tx, req)
    helpers.need_live(req.order)
    if not req.text:find "%S" or (utf8.len(req.text) or math.huge) > CHARACTERS_MAX then
        deny { code = "BADARG", message = ("a note has 1 to %d characters"):format(CHARACTERS_MAX) }
    end
    local notes = notes_of(tx, req).notes
    if #notes >= NOTES_MAX then
        deny { code = "LIMIT", message = ("an order can have at most %d notes"):format(NOTES_MAX) }
    end
    notes[#notes + 1] = { at = tx.now, text = req.text, user = tx.user.name }
    tx:set_order_field(req.order, "staff_notes", notes)
    return notes_of(tx, req)
end

local ORDER = { "order", "order", help = "the order's ID" }

return {
    command {
        name = "add-note", group = "orders", kind = "transaction", access = "operator",
        staff_role = "cashier", since = "0.4.0", response = "OrderNotes",
        summary = "Add a note for colleagues to an order",
        example = "add-note 7H2K 'Arrives by coach'",
        description = [[Adds a note to a held or booked order. Buyers and door staff do not see it. It is deleted with
            the customer's personal data, and when the order is given to someone else.]],
        args = { ORDER, { "text", "string", means = "text", secret = true, help = "the note, up to 500 characters" } },
        errors = {
            BADARG = "The note is empty or too long.",
            NOTFOUND = "The order does not exist.",
            LIMIT = "The order already has 20 notes.",
            EXPIRED = "The hold has expired.",
            CONFLICT = "The order has ended.",
        },
        run = add_note, again = notes_of,
    },
    command {
        name = "order-notes", group = "orders", kind = "transaction", access = "operator", read = "linearizable",
        staff_role = "cashier", since = "0.4.0", response = "OrderNotes",
        summary = "List the notes on an order",
        example = "order-notes 7H2K",
        description = "Lists the notes from `add-note`, oldest first.",
        args = { ORDER },
        errors = { NOTFOUND = "The order does not exist." },
        run = notes_of,
    },
}
