--- The command `import-booking`, which a script sends for each booking of another system.

local function outcome(order, already)
    return { order = order and order.id, status = order and order.status, already = already }
end

local function import_booking(tx, req)
    local imports = require "features.imports.single_bookings"
    local key = imports.key(req)
    local id = tx:get(key)
    if id then return outcome(tx:order(id), true) end
    if req.lookup then return outcome(nil, false) end
    if not req.price or not req.booked_at then
        deny { code = "BADARG", message = "an imported booking needs --price and --booked-at" }
    end
    local order, contact = imports.unrecorded(tx, req), require("engine.counter").contact_of(req)
    local already = order ~= nil
    order = order or tx:book { customer = req.customer, seats = req.seats,
        terms = require("features.imports.orders").terms_for(tx, req.seats, req.price),
        booked_at = req.booked_at, method = req.method, reference = req.reference }
    require("engine.kept_rules").waive(tx, order.id)
    -- The details are added after the booking's hooks have run, so that a buyer who has tickets gets no mail.
    if contact and not already then tx:set_contact(order, contact) end
    tx:set(key, order.id)
    return outcome(order, already)
end

return command {
    name = "import-booking", group = "orders", kind = "transaction", access = "operator",
    staff_role = "manager",
    since = "0.4.0", response = "ImportedBooking",
    summary = "Book what another system has sold, at most once",
    example = "import-booking 1 ann 1001 A1 A2 --price 7000 --booked-at 2021-03-04T10:00Z --name Ann",
    description = [[Books seats with their original price and time, and stores the buyer's details without sending a
        mail. The event, the customer, the ID, the seats and `--nth` identify the booking. If it was imported before,
        the command changes nothing, even if the order has been cancelled, given away or erased since. The price
        includes the event's percentage taxes and its fees per order.]],
    args = {
        { "event", "event", help = "the event's ID" },
        { "customer", "customer", help = "the customer's ID" },
        { "id", "string", means = "id",
            help = "any text that tells the customer's purchases apart, such as the time of the sale" },
        { "seats", "seat", many = true, help = "the seats, such as A1, A1..A8, FLOOR*3 or A1=child" },
    },
    options = {
        { "price", "money", help = "the total that was paid" },
        { "booked-at", "time", meta = "TIME", help = "when the seats were sold" },
        { "nth", "int", help = "numbers bookings that are otherwise equal; defaults to 1" },
        { "method", "string", means = "method", help = "how the booking was paid" },
        { "reference", "string", means = "reference", help = "the provider's ID of the payment, or a receipt number" },
        { "name", "string", personal = true, means = "name", help = "the customer's name" },
        { "email", "string", personal = true, means = "email", help = "the customer's email address" },
        { "phone", "string", personal = true, means = "phone", help = "the customer's phone number" },
        { "lookup", "bool", help = "book nothing, and only report whether the booking was imported" },
    },
    errors = {
        BADARG = "The price or the time is missing, or a contact detail or the method is invalid.",
        NOTFOUND = "The event or a seat does not exist.",
        TAKEN = "A seat is not free, or an area is full.",
        LIMIT = "The request exceeds a limit of the policy.",
        DENIED = "A rule rejects the request, or the event is closed.",
    },
    run = import_booking,
}
