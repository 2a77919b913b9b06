--- The report command `liabilities`, which shows what the venue owed its customers on a day.
local node = ...

local reject = node.require("base.errors").reject
local request = node.require "features.reports.node.request"

local NOTE = "the value of some gift cards on this day was not recorded; `codes --as-of` marks them as uncertain"

--- Adds the gift cards as they were just before the time `at`.
---@param row_for fun(currency?: string): table
local function add_gift_cards(row_for, at)
    for card in usher.each("usher:codes", { as_of = at, ["local"] = true }) do
        local row = row_for(card.currency)
        local column = card.to and card.to <= math.min(at, now()) and "expired" or "gift_cards"
        row[column] = row[column] + card.left
        if card.uncertain then row.uncertain_cards, row.note = (row.uncertain_cards or 0) + 1, NOTE end
    end
end

--- Adds the refunds that were owed just before the time `at`.
---@param row_for fun(currency?: string): table
local function add_refunds(row_for, at)
    local query = { report = "owed", bounds = { 0, at }, by = { currency = true } }
    local totals = node.require("features.reports.node.sums")(node, query)
    for _, total in ipairs(totals) do
        local row = row_for(total.currency)
        row.refunds_owed, row.test_refunds_owed = total.owed, total.test and total.test.owed
    end
end

local function liabilities(_, req)
    local zone = request.zone(node, req)
    local start, at = request.bound("day", req.day or "today", zone)
    if start > now() then reject("BADARG", "--day must not be in the future") end
    request.await_ledger()
    local by_currency, currencies = {}, {}
    local function row_for(currency)
        local key = currency or ""
        if not by_currency[key] then
            currencies[#currencies + 1] = key
            by_currency[key] = { day = date(start, zone).date, currency = currency, zone = zone, gift_cards = 0,
                refunds_owed = 0, expired = 0 }
        end
        return by_currency[key]
    end
    add_gift_cards(row_for, math.max(at, 0))
    add_refunds(row_for, at)
    table.sort(currencies)
    local rows, present = json.list(), {}
    for _, key in ipairs(currencies) do
        local row = by_currency[key]
        row.total = row.gift_cards + row.refunds_owed
        if row.total ~= 0 or row.expired ~= 0 or row.note then
            rows[#rows + 1] = row
            for name in pairs(row) do present[name] = true end
        end
    end
    local columns = { "day", "currency", "gift_cards", "refunds_owed", "total", "expired", "zone" }
    for _, name in ipairs { "test_refunds_owed", "uncertain_cards", "note" } do
        columns[#columns + 1] = present[name] and name or nil
    end
    if req.csv then return request.csv(rows, columns, "liabilities") end
    return rows, { columns = columns }
end

return {
    command {
        name = "liabilities", kind = "node", group = "orders", access = "operator",
        staff_role = "manager",
        since = "0.4.0", response = "Liabilities[]|string", in_dry_run = "run",
        summary = "Report the unspent gift cards and the refunds that are owed",
        example = "liabilities --day 2025-12-31",
        description = [[Shows what the venue owed its customers at the end of a day, separately for each currency: what
            was left on gift cards that had not expired, and the refunds that had not yet been made. `codes --as-of`
            lists the cards.]],
        options = {
            { "day", "string", selects = true, means = "relative_day", meta = "DAY",
                help = "the day, such as 2026-05-01, `yesterday` or `today` (the default), "
                .. "or a time such as '2026-05-01 18:00'" },
            request.ZONE, request.CSV,
        },
        errors = { BADARG = "The day or the time zone is invalid.", NOTREADY = request.NOTREADY },
        run = liabilities,
    },
}
