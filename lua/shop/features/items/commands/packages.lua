--- The commands for packages, which are one price for several dates: set-package, packages, remove-package and
--- sell-package.
local audit = require "features.access.audit"
local counter = require "engine.counter"
local helpers = require "engine.order_helpers"
local overrides = require "features.access.overrides"
local packages = require "features.items.packages"
local plugins = require "engine.active_plugins"

local PAGE_SIZE = 100

local function need_package(tx, id)
    return packages.get(tx, id) or deny { code = "NOTFOUND", message = ("there is no package '%s'"):format(id) }
end

local function describe(id, package)
    return { package = id, name = package.name, dates = package.dates, production = package.production,
        prices = package.prices, currency = package.currency }
end

local function set_package(tx, req)
    if #req.id > packages.ID_BYTES_MAX or not req.id:find "^[^%c%s*,/:=-][^%c%s*,/:=]*$" then
        deny { code = "BADARG", message = "the package's ID must have 1 to 128 bytes, without spaces or * , / : =" }
    end
    local old, package = packages.get(tx, req.id), packages.read(tx, req.definition)
    if not old or json.encode(old) ~= json.encode(package) then
        tx:set(packages.PREFIX .. req.id, package)
        audit.record(tx, "prices", old and "changed" or "created", req.id, { package = package.name,
            dates = package.production or table.concat(package.dates, " "), prices = package.prices })
    end
    return describe(req.id, package)
end

local function list_packages(tx, req)
    local list, prefix = {}, packages.PREFIX
    local keys = tx:keys(prefix, req.after and prefix .. req.after:sub(1, packages.ID_BYTES_MAX), PAGE_SIZE + 1)
    for i = 1, math.min(#keys, PAGE_SIZE) do list[i] = describe(keys[i]:sub(#prefix + 1), tx:get(keys[i])) end
    local more = #keys > PAGE_SIZE
    return helpers.list(list, more, more and "packages --after " .. list[#list].package)
end

local function removed(_, req) return { package = req.id, removed = true } end

local function remove_package(tx, req)
    audit.record(tx, "prices", "removed", req.id, { package = need_package(tx, req.id).name })
    tx:set(packages.PREFIX .. req.id, nil)
    return removed(tx, req)
end

local function sell_package(tx, req)
    local deadline = req["until"]
    if (req.method and 1 or 0) + (req.unpaid and 1 or 0) + (deadline and 1 or 0) ~= 1 then
        deny { code = "BADARG", message = "a package needs exactly one of --method, --unpaid and --until" }
    elseif req.reference and not req.method then
        deny { code = "BADARG", message = "a payment reference needs a payment method" }
    end
    if deadline then helpers.check_deadline(tx, deadline) end
    local package, contact = need_package(tx, req.id), counter.contact_of(req)
    local events = packages.events(tx, package)
    local order = tx:hold { customer = req.customer, seats = packages.seat_words(events, req.seats) }
    if contact then tx:set_contact(order, contact) end
    if req.answers then require("engine.answers").update(tx, order, req.answers) end
    packages.price(tx, package, events, order)
    if deadline then
        tx:extend(order, deadline, { rules = false })
        plugins.announce(tx, order, "reserved")
    else
        tx:confirm(order, { method = req.method, reference = req.reference, unpaid = req.unpaid or nil })
    end
    counter.check_total(req, order)
    return order
end

local ID = { "id", "string", means = "package", help = "the package's ID" }

return {
    command {
        name = "set-package", group = "events", kind = "transaction", access = "operator",
        since = "0.4.0", response = "StoredPackage",
        summary = "Create or replace a package, which is one price for several dates",
        example = [[set-package spring '{"name":"Spring season","dates":["1","2"],"price":9000}']],
        description = [[Stores a [package](../sell/season.md#sell-a-package). The change applies to further sales, and
            existing orders keep their prices.]],
        args = { ID, { "definition", "json", means = "package_definition",
            help = "the `name`, the `dates` or a `production`, and the `price`" } },
        errors = {
            BADARG = "The ID or the definition is invalid. The error's `field` says where.",
        },
        run = set_package,
        again = function(tx, req) return describe(req.id, need_package(tx, req.id)) end,
    },
    command {
        name = "packages", group = "events", kind = "transaction", access = "operator", staff_role = "cashier",
        read = "linearizable",
        since = "0.4.0", response = "(StoredPackage|More)[]",
        summary = "List the packages",
        example = "packages",
        description = "Lists the packages in the order of their IDs, 100 at a time.",
        options = { { "after", "string", means = "cursor", meta = "ID", help = "continue the list after this ID" } },
        run = list_packages,
    },
    command {
        name = "remove-package", group = "events", kind = "transaction", access = "operator",
        since = "0.4.0", response = "RemovedPackage",
        summary = "Delete a package",
        example = "remove-package spring",
        description = "Ends the sale of a package. Its orders do not change.",
        args = { ID },
        errors = { NOTFOUND = "The package does not exist." },
        run = remove_package,
        again = removed,
    },
    command {
        name = "sell-package", group = "orders", kind = "transaction", access = "operator", staff_role = "cashier",
        since = "0.4.0", response = "Order",
        summary = "Sell or reserve a package",
        example = "sell-package spring ann A1 A2 --method card",
        description = [[Makes one order with seats on all dates of a package, at the package's price for each person.
            The policy's rules apply as to any order for several events.]],
        args = {
            ID,
            { "customer", "customer", help = "the customer's ID, which you choose" },
            { "seats", "string", means = "seat", many = true, meta = "SEAT",
                help = "a seat on every date, such as A1 or FLOOR*2, or on one date, such as 2:B4" },
        },
        options = {
            { "method", "string", means = "method", help = "how the customer has paid, such as cash or card" },
            { "reference", "string", means = "reference", help = "a receipt number" },
            { "unpaid", "bool", help = "book the seats with an open balance" },
            { "until", "time", meta = "TIME", help = "only reserve the seats, until this time" },
            { "price", "money", help = "the quoted total; fails if the order costs another amount" },
            { "name", "string", personal = true, means = "name", help = "the customer's name" },
            { "email", "string", personal = true, means = "email", help = "the customer's email address" },
            { "phone", "string", personal = true, means = "phone", help = "the customer's phone number" },
            { "language", "string", means = "language", meta = "TAG",
                help = "the language of mails to the customer, such as de" },
            { "answers", "json", personal = true, means = "answers",
                help = "the answers to the events' `questions`, as for `set-answers`" },
            helpers.OVERRIDE, helpers.AS_QUOTED,
        },
        errors = {
            BADARG = "Not exactly one of `--method`, `--unpaid` and `--until` is given, or the dates' seats differ in "
                .. "number or price.",
            NOTFOUND = "The package or a seat does not exist.",
            TAKEN = "A seat is not free, or an area is full.",
            LIMIT = "The request exceeds a limit of the policy.",
            DENIED = "A rule rejects the request, an event is closed, or the package has no price for a seat.",
            TOOBIG = "The order would have more than 1,000 tickets, or too many fees and taxes.",
            CONFLICT = "A date is over, called off or removed, or the price differs from `--price`.",
        },
        run = overrides.wrap(sell_package),
    },
}
