--- Keeps what retired ledger entries have added to the reports, as one sum for each day and combination of fields.
---
---   \1retired              the RetiredState
---   \1retired-month:MONTH  a RetiredMonth, where MONTH is such as "2026-05 Europe/Berlin"
---   \1retired-sums:HASH    a RetiredSums
---   \1retired-sums:MONTH REPORT N   a pack: a JSON list of RetiredSums, compressed with gzip, in base64
---   \1retired-event:EVENT  the `title` and `starts_at` of a retired event
---
--- A month's sums are a linked list, because a node command can look up keys but not list them. After a
--- retirement, they move to packs, which take a small fraction of the memory.
local codecs = require "base.codecs"
local crypto = require "usher.crypto"
local retirement_keys = require "features.retirement.stored"
local time = require "usher.time"

local M = { STATE = retirement_keys.state.key, MONTH = retirement_keys.month.prefix,
    SUMS = retirement_keys.sums.prefix, EVENT = retirement_keys.event.prefix }

---@class RetiredState
---@field count integer How many retirements have begun.
---@field before integer No later entry is retired.
---@field revision integer Counts the changes of the sums.
---@field months table<string, true>

---@class RetiredMonth
---@field days table<string, integer[]> The times of the first and the last entry of each day.
---@field newest table<string, string> For each report, the hash of the first RetiredSums in its list.
---@field packs? table<string, integer> For each report, the number of its packs.

---@class RetiredSums
---@field of (string|integer)[] The values of FIELDS. An absent one is "".
---@field days table<string, string> Each sum of NAMES is followed by a comma. Zeros and the last commas are left out.
---@field next? string

--- The order of these names is stored, so names may only be appended.
M.FIELDS = { "number", "currency", "user", "method", "event", "category", "type", "production", "kind", "name", "test" }
M.NAMES = {
    takings = { "payments", "received", "refunded" },
    sales = { "billed", "charges", "tickets", "ticket_prices", "sale_lines", "tickets_net", "tickets_gross", "fees_net",
        "fees_gross", "discounts_net", "discounts_gross", "items_net", "items_gross", "gift_cards", "not_recorded",
        "free_tickets", "free_value" },
    tax = { "sold_base", "sold_tax", "revenue", "cancelled_base", "cancelled_tax", "comp_base", "comp_tax" },
    owed = { "owed" },
}

--- Adds the stored sums of one day to those in `row`.
---@param row table
---@param report string
---@param text string
function M.add_stored(row, report, text)
    local names, at = M.NAMES[report], 1
    for sum in text:gmatch "[^,]*" do
        if sum ~= "" then row[names[at]] = row[names[at]] + tonumber(sum) end
        at = at + 1
    end
end

local function encode(row, report)
    local names, sums = M.NAMES[report], {}
    local last = #names
    while row[names[last]] == 0 do last = last - 1 end
    for i = 1, last do sums[i] = row[names[i]] ~= 0 and row[names[i]] or "" end
    return table.concat(sums, ",")
end

---@class (partial) Tx
--- Like `report_rows` for many entries, but it adds up the rows whose fields are equal.
---@field report_sums fun(self: Tx, entries: integer[], report: string): table[]

--- The sums that one transaction adds.
---@class RetiredTally
---@field tx Tx
---@field zone string
---@field months table<string, RetiredMonth>
---@field series table<string, { report: string, month: RetiredMonth, of: table, days: table<string, table> }>
---@field productions table<string, string>
--- The entries that `sum_up` will read together. Each entry of a test payment is alone.
---@field batches table<string|integer, { month: string, day: string, tests: TestEntries, entries: integer[] }>
local Tally = {}
Tally.__index = Tally

---@param tx Tx
---@param zone string
---@return RetiredTally
function M.tally(tx, zone)
    return setmetatable({ tx = tx, zone = zone, months = {}, series = {}, productions = {}, batches = {} }, Tally)
end

function Tally:production_of(id)
    if not self.productions[id] then
        self.productions[id] = require("engine.event_features").first("production_id", self.tx, id) or ""
    end
    return self.productions[id]
end

function Tally:add_row(month_name, day, report, row)
    local values = {}
    row.production = row.event and self:production_of(row.event)
    for i, name in ipairs(M.FIELDS) do values[i] = row[name] or "" end
    local key = month_name .. report .. table.concat(values, "\1")
    self.series[key] = self.series[key] or { report = report, month = self.months[month_name], of = values, days = {} }
    local total = self.series[key].days[day]
    for _, name in ipairs(total and M.NAMES[report] or {}) do row[name] = row[name] + total[name] end
    self.series[key].days[day] = row
end

---@param entry table A ledger entry.
---@param tests TestEntries
function Tally:add(entry, tests)
    local date = time.date(entry.at, self.zone)
    local name, day = ("%04d-%02d %s"):format(date.year, date.month, self.zone), tostring(date.day)
    local month = self.months[name] or self.tx:get(M.MONTH .. name) or { days = {}, newest = {} }
    local range = month.days[day] or { entry.at, entry.at }
    self.months[name], month.days[day] = month, { math.min(range[1], entry.at), math.max(range[2], entry.at) }
    local number = entry.entry
    local is_test = tests.sales[number] or tests.takings[number] or tests.owed[number]
    local key = is_test and number or name .. day
    local batch = self.batches[key] or { month = name, day = day, tests = tests, entries = {} }
    self.batches[key], batch.entries[#batch.entries + 1] = batch, number
end

--- Reads the entries that `add` has got. Call it before they are retired.
function Tally:sum_up()
    for _, batch in pairs(self.batches) do
        for report in pairs(M.NAMES) do
            for _, row in ipairs(self.tx:report_sums(batch.entries, report)) do
                row.test = (batch.tests[report] or batch.tests.sales)[batch.entries[1]] and 1
                self:add_row(batch.month, batch.day, report, row)
            end
        end
    end
    self.batches = {}
end

function Tally:save()
    local tx, keys = self.tx, {}
    for key in pairs(self.series) do keys[#keys + 1] = key end
    table.sort(keys)
    for _, key in ipairs(keys) do
        local series, hash = self.series[key], crypto.hex(crypto.sha256(key):sub(1, 10))
        local stored, newest = tx:get(M.SUMS .. hash), series.month.newest
        if not stored then
            stored, newest[series.report] = { of = series.of, days = {}, next = newest[series.report] }, hash
        end
        for day, row in pairs(series.days) do
            if stored.days[day] then M.add_stored(row, series.report, stored.days[day]) end
            stored.days[day] = encode(row, series.report)
        end
        tx:set(M.SUMS .. hash, stored)
    end
    local state = tx:get(M.STATE)
    for name, month in pairs(self.months) do
        state.months[name], state.revision = true, state.revision + 1
        tx:set(M.MONTH .. name, month)
    end
    if next(self.months) then tx:set(M.STATE, state) end
end

-- ---- Packs ----

-- A pack ends after this much JSON. Even its base64 without compression fits into one value.
local PACK_BYTES, UNPACKED_BYTES_MAX = 32 * 1024, 64 * 1024

local function pack_key(name, report, number) return ("%s%s %s %d"):format(M.SUMS, name, report, number) end

--- Returns an iterator over a month's RetiredSums for one report. It ends early if they change meanwhile.
---@param get fun(key: string): any Reads a stored value.
---@param name string The month's name.
---@param month RetiredMonth
---@param report string
---@return fun(): RetiredSums?
function M.each_sums(get, name, month, report)
    local hash, packs_left, unpacked = month.newest[report], (month.packs or {})[report] or 0, {}
    return function()
        if hash then
            local sums = get(M.SUMS .. hash)
            hash = sums and sums.next
            return sums
        end
        local pack = not unpacked[1] and packs_left > 0 and get(pack_key(name, report, packs_left))
        if pack then
            unpacked = json.decode(assert(codecs.gunzip(assert(crypto.from_base64(pack)), UNPACKED_BYTES_MAX)))
            packs_left = packs_left - 1
        end
        return table.remove(unpacked)
    end
end

local function pack_month(tx, name, month, report)
    local texts, bytes = {}, 0
    while month.newest[report] and bytes < PACK_BYTES do
        local key = M.SUMS .. month.newest[report]
        local sums = tx:get(key)
        texts[#texts + 1], month.newest[report] = json.encode { of = sums.of, days = sums.days }, sums.next
        bytes = bytes + #texts[#texts]
        tx:set(key, nil)
    end
    month.packs = month.packs or {}
    month.packs[report] = (month.packs[report] or 0) + 1
    tx:set(pack_key(name, report, month.packs[report]), crypto.base64(codecs.gzip(
        "[" .. table.concat(texts, ",") .. "]")))
    tx:set(M.MONTH .. name, month)
end

--- Makes one pack. Returns false if all sums are packed already.
---@param tx Tx
---@return boolean
function M.pack(tx)
    local state = tx:get(M.STATE)
    for name in pairs(state.months) do
        local month = tx:get(M.MONTH .. name)
        local report = next(month.newest)
        if report then
            pack_month(tx, name, month, report)
            state.revision = state.revision + 1
            tx:set(M.STATE, state)
            return true
        end
    end
    return false
end

--- Adds an entry of an order that the test payment `attempt` was for. A payment must be added before its refunds.
---@param found TestEntries
function M.mark_test(found, entry, attempt)
    local reference = (entry.kind == "payment" and entry.reference or entry.payment_reference or ""):match "^[^ ]*"
    if attempt.status == "paid" then found.sales[entry.entry] = true end
    local moves_money = entry.kind == "payment" or entry.kind == "refund" or entry.kind:find "^transfer_"
    if moves_money and entry.method == attempt.provider and reference == attempt.received.reference then
        found.takings[entry.entry] = true
    end
    if found.takings[entry.payment or false] then found.owed[entry.entry] = true end
end

return M
