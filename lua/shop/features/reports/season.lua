--- What this feature brings to a generated season (usher/house/season/parts.lua).
local collections = require "base.collections"

local DAY_MS, IMPORT = 86400000, "usher:import"
local SIGNS = { payment = 1, refund = -1 }
local REPORTS = { { "takings", "--by=day,method,user,event" }, { "sales", "--by=day,event,user,category,type" },
    { "tax", "--by=day,event" }, { "tills" }, { "journal", "--limit=1000" } }

local function day_of(ms) return os.date("!%Y-%m-%d", ms // 1000) end

--- Returns the rows and the text of each report, from long ago until the day that ends at `until_ms`.
local function reports_until(season, until_ms)
    local rows, texts, day = {}, {}, day_of(until_ms - 1)
    for _, report in ipairs(REPORTS) do
        local name = report[1]
        rows[name], texts[name] = season:read(name, "--from=" .. day_of(season.start - 30 * DAY_MS), "--to=" .. day,
            table.unpack(report, 2))
    end
    rows.liabilities, texts.liabilities = season:read("liabilities", "--day=" .. day)
    return rows, texts
end

--- An old system has accounted for what is imported (docs/sell/move-in.md#what-imported-things-do).
local function compare_with_ledger(season, rows, until_ms)
    local money, sold = 0, 0
    for _, entry in ipairs(season.ledger) do
        if entry.user ~= IMPORT and entry.at < until_ms and entry.at >= season.start - 29 * DAY_MS then
            local sign = SIGNS[entry.kind] or 0
            money, sold = money + sign * entry.amount, sold + entry.sold
        end
    end
    for _, row in ipairs(rows.takings or {}) do money = money - row.net end
    for _, row in ipairs(rows.sales or {}) do
        if row.user ~= IMPORT then sold = sold - row.total - (row.gift_cards or 0) end
    end
    if rows.takings and money ~= 0 then return ("`takings` differs from the ledger by %d"):format(money) end
    if rows.sales and sold ~= 0 then return ("`sales` differs from the ledger by %d"):format(sold) end
end

--- Returns whether an entry pays in test mode for an order from before `until_ms`. The columns that start with `test`
--- then include that order's earlier sales (`test_gross` in docs/reference/responses.md).
local function marks_past_sale(season, entry, until_ms)
    local is_test = entry.method == "test-pay" and (entry.kind == "payment" or entry.kind == "refund_withdrawn")
    for _, other in ipairs(is_test and season.ledger or {}) do
        if other.order == entry.order and other.at < until_ms then return true end
    end
    return false
end

local function without_test_columns(text) return (tostring(text):gsub(',"test[%w_]*":[^,}]*', "")) end

--- The reports of past days never change, and they add up to the ledger. An imported booking is the exception, because
--- it counts on the day when it was made, until an import takes it back (docs/sell/reports.md#count-the-sales).
local function past_reports(season, step, memory)
    for _, entry in ipairs(step.entries) do
        if entry.at < entry.recorded_at then memory.texts = nil end
        memory.is_marked = memory.is_marked or marks_past_sale(season, entry, memory.until_ms or 0)
    end
    if step.words[1] == "import" or step.words[1] == "undo-import" then memory.texts = nil end
    local today = season.house.now // DAY_MS * DAY_MS
    local is_due = step.ok and not step.command and (today ~= memory.until_ms or step.words[1] == "retire")
    if not is_due or today <= season.start then return nil end
    if memory.texts then
        local _, texts = reports_until(season, memory.until_ms)
        for _, name in ipairs { "takings", "sales", "tax", "tills", "journal", "liabilities" } do
            local is_retired = name == "journal" and season:read "usher:retirements"[1] -- docs/operate/retire.md
            local shown = memory.is_marked and without_test_columns or tostring
            if shown(texts[name]) ~= shown(memory.texts[name]) and not is_retired then
                return ("`%s` of past days has changed:\n%s\n%s"):format(name, memory.texts[name], texts[name])
            end
        end
    end
    local rows, texts = reports_until(season, today)
    memory.until_ms, memory.texts, memory.is_marked = today, texts, false
    return compare_with_ledger(season, rows, today)
end

--- Returns the sums of an export's tables, by the report and column that they add up to (docs/reference/sql.md).
local function exported_sums(season)
    local sums, visitor, is_imported = { takings = {}, sales = {}, tax = {} }, {}, false
    local function add(report, column, amount) sums[report][column] = (sums[report][column] or 0) + amount end
    local function on(name, run) visitor[name] = run end
    on("ledger", function(...)
        local kind, _, _, _, amount, _, _, user = select(6, ...)
        is_imported = user == IMPORT
        if SIGNS[kind] and not is_imported then add("takings", "net", SIGNS[kind] * amount) end
    end)
    on("ticket_sales", function(_, _, _, _, count, amount)
        add("sales", "tickets", count)
        add("sales", "ticket_prices", amount)
    end)
    on("lines", function(...)
        local net, gross, _, liability = select(12, ...)
        add("sales", "net", liability == 0 and net or 0)
        add("sales", "gross", liability == 0 and gross or 0)
    end)
    on("taxes", function(_, _, _, _, base, amount) -- See compare_with_ledger for imports.
        add("tax", "base", is_imported and 0 or base)
        add("tax", "tax", is_imported and 0 or amount)
    end)
    season:scan(visitor)
    return sums
end

--- Reports take long, so they are compared only after the longer pauses, and at the end.
local function is_checkpoint(step)
    return step.words[1] == "wind-up" or step.words[1] == "pass" and step.words[2]:find "[hd]$"
end

--- The export adds up to the reports, until orders are retired to a file of their own (docs/operate/retire.md).
local function export(season, step)
    if not is_checkpoint(step) or season:read "usher:retirements"[1] then return nil end
    local sums = exported_sums(season)
    for _, report in ipairs(collections.sorted_keys(sums)) do
        local rows = season:read(report, "--from=2000-01-01", "--to=" .. day_of(season.house.now), "--by=event")
        for _, column in ipairs(collections.sorted_keys(sums[report])) do
            local sum = 0
            for _, row in ipairs(rows) do sum = sum + (row.kind ~= "untaxed" and row[column] or 0) end
            if sum ~= sums[report][column] then
                return ("`%s` has %d as %s, and the export %d"):format(report, sum, column, sums[report][column])
            end
        end
    end
end

--- What the venue is said to owe is what its orders are owed, and what is left on its gift cards.
local function liabilities(season, step)
    if not is_checkpoint(step) then return nil end
    local owed, refunds, cards = {}, 0, 0
    for _, entry in ipairs(season.ledger) do owed[entry.order] = entry.refund_owed end
    for _, amount in pairs(owed) do refunds = refunds + amount end
    for _, code in ipairs(season:read "usher:codes" or {}) do
        cards = cards + (code.kind == "gift-card" and code.left or 0)
    end
    for _, row in ipairs((season:read "liabilities")) do
        refunds, cards = refunds - row.refunds_owed, cards - row.gift_cards - row.expired
    end
    if refunds ~= 0 then return ("`liabilities` differs from the refunds that are owed by %d"):format(refunds) end
    if cards ~= 0 then return ("`liabilities` differs from the gift cards by %d"):format(cards) end
end

--- Lets everything expire. A house keeps its ended orders, so this deletes them as a node does.
local function age(season)
    season:send("admin", "pass 31d")
    for _, id in ipairs(season.orders) do
        local status = (season.views[id].order or {}).status
        if status and status ~= "held" and status ~= "booked" then season:send("admin", { "delete-order", id }) end
    end
    return season:send("admin", "pass 500d").ok
end

---@type SeasonPart
return { order = 4, actions = { age = age },
    closing = { "pass 25h", function(draw) return draw.random:chance(50) and "age" or nil end },
    laws = { past_reports = past_reports, export = export, liabilities = liabilities } }
