--- The check of `doctor` for bills with a wrong tax: one that is not its rate of its base, or whose rate nobody has
--- declared. A rate counts as declared if a plain sale has had it, if the ticket's event has it today, or if a manager
--- has given it to `correct-tax`.
---
--- The node reads each ledger entry once, in slices, and remembers the few orders that look wrong. Only their bills are
--- read at each check.
-- luacheck: read globals usher
local tax_rates = require "features.bills.tax_rates"

local ALL_TIMES = { 0, 1 << 48 }
local PAGE_ENTRIES, PAGES_MAX = 5000, 100 -- A longer ledger takes several checks.
local SUSPECTS_MAX = 1000 -- For each cause.
local READS_MAX, NAMED_MAX = 200, 10
local ROUNDING_MAX = 3 -- For each line, as BILL_ROUNDING_MAX in src/store/ledger/bill.h.
local MISSED = "missed"

--- What the ledger has shown up to the entry `last`. A cause is MISSED, or the key of a rate that no plain sale had.
---@class TaxScan
---@field last integer
---@field sold table<string, true>
---@field suspects table<string, { orders: table<string, true>, count: integer, is_cut?: boolean }> By cause.

---@return TaxScan
local function new_scan() return { last = 0, sold = {}, suspects = {} } end

local scan = new_scan()

local function note(row)
    local cause = row.kind == MISSED and MISSED or tax_rates.key(row.name, row.number)
    if row.kind == "sold" then scan.sold[cause], scan.suspects[cause] = true, nil end
    if scan.sold[cause] then return end
    local found = scan.suspects[cause] or { orders = {}, count = 0 }
    scan.suspects[cause], found.is_cut = found, found.is_cut or found.count == SUSPECTS_MAX
    if not (found.is_cut or found.orders[row.user]) then found.orders[row.user], found.count = true, found.count + 1 end
end

--- Reads on in the ledger, and returns whether it has reached the end.
local function read_ledger(node)
    for _ = 1, PAGES_MAX do
        local own, first = scan, scan.last
        local rows, last = node.totals { report = "rates", bounds = ALL_TIMES, skip = first,
            last = first + PAGE_ENTRIES, by = { kind = true, name = true, user = true }, only = {} }
        if not rows or own ~= scan then return false end
        for _, row in ipairs(rows) do note(row) end
        scan.last = math.max(scan.last, last)
        if last < first + PAGE_ENTRIES then return true end
    end
    return false
end

local function read(command, id) return usher.call("usher:" .. command, { id, ["local"] = true }) end

local function is_declared(node, bill, tax, key)
    if scan.sold[key] or node.stored(key) then return true end
    local seen = {}
    for _, line in ipairs(bill.lines) do
        local prices = line.event and not seen[line.event] and read("prices", line.event)
        for _, charge in ipairs(prices and prices.charges or {}) do
            if charge.text == tax.name and charge.percent == tax.percent then return true end
        end
        seen[line.event or ""] = true
    end
    return false
end

--- Returns the taxes of a bill that are wrong for this cause.
local function faults_of(node, bill, cause)
    local faults, tolerance = {}, 0
    for _, line in ipairs(bill.lines) do tolerance = tolerance + ROUNDING_MAX * math.max(math.abs(line.count), 1) end
    for _, tax in ipairs(bill.taxes) do
        local is_wrong
        if cause == MISSED then
            is_wrong = tax.percent and math.abs(tax.amount - tax.base * (tax.percent / 100)) > tolerance
        else
            is_wrong = cause == tax_rates.key(tax.name, tax_rates.of_percent(tax.percent))
                and not is_declared(node, bill, tax, cause)
        end
        if is_wrong then
            faults[#faults + 1] = { name = tax.name, percent = tax.percent or 0,
                wrong = cause == MISSED and "amount" or "rate" }
        end
    end
    return faults
end

local DESCRIPTIONS = { amount = "%s is not %g%% of its base", rate = "nobody has declared %s of %g%%" }

--- Returns the wrong taxes of one bill as rows of the type WrongTax, or nil if the ledger has not been read to its end.
---@param node table
---@param bill table The response of `bill`.
---@return table[]|nil
local function of_bill(node, bill)
    if not read_ledger(node) then return nil end
    local causes, rows = {}, json.list()
    for cause, found in pairs(scan.suspects) do
        if found.orders[bill.order] or found.is_cut then causes[#causes + 1] = cause end
    end
    table.sort(causes)
    for _, cause in ipairs(causes) do
        for _, fault in ipairs(faults_of(node, bill, cause)) do rows[#rows + 1] = fault end
    end
    return rows
end

local function sorted_suspects()
    local list = {}
    for cause, found in pairs(scan.suspects) do
        for order in pairs(found.orders) do list[#list + 1] = { order = order, cause = cause, found = found } end
    end
    table.sort(list, function(a, b) return a.order < b.order or a.order == b.order and a.cause < b.cause end)
    return list
end

local function clear(suspect)
    local found = suspect.found
    if found.orders[suspect.order] then found.orders[suspect.order], found.count = nil, found.count - 1 end
    if found.is_cut and found.count == 0 then scan = new_scan() end -- The orders that found no room are next.
end

---@type HealthCheck
local function check(view)
    if not read_ledger(view.node) then return end
    local named, has_more = {}, false
    for i, suspect in ipairs(sorted_suspects()) do
        has_more = #named == NAMED_MAX or i > READS_MAX
        if has_more then break end
        local bill, _, code = read("bill", suspect.order)
        local fault = bill and faults_of(view.node, bill, suspect.cause)[1]
        if fault then
            local description = DESCRIPTIONS[fault.wrong]:format(fault.name, fault.percent)
            named[#named + 1] = ("%s (%s)"):format(suspect.order, description)
        elseif bill or code == "NOTFOUND" then
            clear(suspect)
        end
    end
    if #named == 0 then return end
    if has_more then named[#named + 1] = "and maybe more" end
    return { check = "taxes", status = "warn",
        text = "orders with a wrong tax: " .. table.concat(named, ", "),
        advice = "run `correct-tax ORDER --reason TEXT`, and add the tax's name and right rate if the rate is wrong" }
end

return { order = 55, check, of_bill = of_bill }
