--- The house and the helpers that the specs of imports (lua/shop/features/imports) share.
local assert = require "luassert"
local crypto = require "usher.crypto"
local json = require("usher.house.core").json
local importer_of = require("base.tables.importer")
local test = require "usher.test"
local tables = require "usher.tables"

local POLICY = [[return policy { codes = {}, price = function() return 2000 end,
    charges = { { text = "VAT", percent = 10, included = true } },
    rules = { require("usher.rules").max_per_customer(1) },
    commands = { command { name = "reported", summary = "Add up a report", args = { { "report", "string" },
        { "sum", "string" } }, run = function(tx, req)
            local sum = 0
            for _, entry in ipairs((tx:ledger_page { limit = 1000 })) do
                for _, row in ipairs(tx:report_rows(entry.entry, req.report)) do sum = sum + row[req.sum] end
            end
            return { sum = sum }
        end } } }]]
local GUEST = "guest-" .. ("a"):rep(32)
local HEAD = "Order,Event,Seat,Price,Barcode,Name,Email,Status\n"
local ANN = "1001,1,A1,30.00,0041,Ann,ann@example.org,paid\n1001,1,A2,12.50,0042,Ann,ann@example.org,paid\n"
local BOB = "1002,1,A3,30.00,bob-7,Bob,bob@example.org,paid\n"

rawset(_G, "json", json) -- The modules of the built-in kinds run here as in a script VM.

local house

local function call(name, arguments)
    local words = { name, table.unpack(arguments or {}) }
    for key, value in pairs(arguments or {}) do
        if type(key) == "string" then
            words[#words + 1] = "--" .. key:gsub("_", "-") .. (value == true and "" or "=" .. value)
        end
    end
    local response, rejection = house:run(words)
    return response, (rejection or {}).message, (rejection or {}).code
end

local function link(kind)
    local is_own = kind == "bookings" or kind == "gift-cards"
    return { command = is_own and { "import-step", kind } or { "import-step-" .. kind }, call = call,
        now = function() return house.now end, progress = function() end, sleep = error }
end

local function declaration(kind)
    if kind == "bookings" or kind == "gift-cards" then
        local own = require(("features.imports.%s_list"):format((kind:gsub("-", "_"))))
        return require("features.imports.runs").importer(own, function() return link(kind) end)
    end
    local declared = assert(house:node_command("importer-" .. kind))
    for _, field in ipairs(declared.fields) do field[1], field[2] = field.name, field.type end
    return declared
end

--- Returns the report, with its totals by their English titles and its messages as one text.
local function import(kind, file, set, is_preview, stated)
    local importer = declaration(kind)
    local reading, rows, values = tables.read(file, importer, { set = set })
    assert(rows, json.encode { reading.questions, reading.problems })
    local report = importer.check and importer_of.run(importer, {}, rows, values, not is_preview, stated)
        or assert(house:node_command("importer-" .. kind,
            { rows = json.encode { rows = rows, set = values }, write = not is_preview }))
    report.text = ""
    for _, total in ipairs(report.totals) do
        report[total.title.en or total.title] = { total.count, total.amount }
    end
    for _, list in ipairs { report.problems, report.notes } do
        for _, one in ipairs(list) do
            report.text = ("%s%s: %s\n"):format(report.text, one.line or "", one.message.en or one.message)
        end
    end
    return report
end

local function bookings(rows, ...) return import("bookings", HEAD .. rows, ...) end
local function undo(kind, scope) return require("features.imports.runs").undo(link(kind), scope, false) end
local function order_of(barcode) return house:grants("ticket " .. barcode).order end
local function reported(report, sum) return house:grants { "reported", report, sum }.sum end
local function hash(text) return crypto.hex(crypto.sha256(text)):sub(1, 20) end
local function sync(...) return house:grants { "sync-door", "1", "north", ("s"):rep(16), ... } end
--- Returns a function that tells what a device that joins now knows about an old barcode.
local function offline_door()
    local known, page = {}, sync "join"
    repeat
        page = sync("list", page.after and "--after=" .. page.after)
        for _, order in ipairs(page.orders) do
            if order.card and not order.tickets[1] then known[order.card] = "void" end
            for _, ticket in ipairs(order.tickets) do known[ticket.old or ""] = "valid" end
        end
    until not page.after
    return function(barcode) return known[hash("old:" .. barcode)] end
end
local function says(report, text) assert.matches(text, report.text, 1, true) end

--- Returns a new house, which the helpers use from now on.
---@param options? table Replaces the usual venue.
local function open_house(options)
    local function event(day, title)
        return { currency = "EUR", attributes = { start = day .. " 19:30", title = title } }
    end
    house = test.house(options or { policy = POLICY, rows = { "A: ........", "B: ........" },
        areas = { { name = "PIT", capacity = 9 } },
        events = { ["1"] = event("2026-02-01", "Hamlet"), ["2"] = event("2026-03-01", "Hamlet"),
            ["3"] = event("2026-09-01", "Lear"), ["4"] = event("2026-10-01", "Lear") } })
    return house
end

return { open_house = open_house, POLICY = POLICY, GUEST = GUEST, ANN = ANN, BOB = BOB, link = link, import = import,
    bookings = bookings, undo = undo, order_of = order_of, reported = reported, hash = hash, sync = sync,
    offline_door = offline_door, says = says, call = call }
