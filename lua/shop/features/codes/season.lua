--- What this feature brings to a generated season (usher/house/season/parts.lua).
local function cards_of(season)
    local cards = {}
    for _, code in ipairs(season:read "usher:codes" or {}) do
        cards[code.code or ""] = code.kind == "gift-card" and code or nil
    end
    return cards
end

--- Money that the ledger takes from gift cards leaves them, and money that it returns to them arrives. A program may
--- keep cards of its own, and an old system had some (docs/sell/codes.md#gift-cards). The law then ends.
local function card_money(season, step, memory)
    if not (step.ok and step.wrote ~= false) or memory.has_other_cards then return nil end
    local before, cards, taken, spent = memory.cards or {}, cards_of(season), 0, 0
    memory.cards = cards
    for _, entry in ipairs(step.entries) do
        local sign = entry.method == "gift-card" and ({ payment = 1, refund = -1 })[entry.kind] or 0
        taken = taken + sign * entry.amount
        if sign > 0 and (step.who == "client" or entry.at < entry.recorded_at or entry.user == "usher:import")
            and table.concat(step.words, " "):find "%-%-method.gift%-card" then
            memory.has_other_cards = true
            return nil
        end
    end
    for code, card in pairs(cards) do
        spent = spent + (before[code] and card.used - before[code].used or card.order and card.used or -card.left)
    end
    for code, card in pairs(before) do -- A cancelled card goes, until an undo, when all that it paid has come back.
        if card.order and not cards[code] then spent = spent - card.used end
    end
    if taken < 0 and spent > taken or taken > 0 and spent < taken then
        return ("the ledger has taken %d from gift cards, but they have given %d"):format(taken, spent)
    end
end

--- Staff collect the balance that a hold shows. Booking it takes none of that from a card that nobody has named.
local function collecting(_, step)
    if not step.command or table.concat(step.words, " "):find "%-%-code" then return nil end
    for _, change in ipairs(step.changed) do
        local before, now = change.before.order or {}, change.now.order or {}
        local is_booking = before.status == "held" and now.status == "booked" and now.price == before.price
        for _, entry in ipairs(is_booking and step.who ~= "client" and step.entries or {}) do
            if entry.order == change.id and entry.kind == "payment" and entry.method == "gift-card" then
                return ("%s showed %s to collect, but a gift card has paid %d")
                    :format(change.id, before.balance, entry.amount)
            end
        end
    end
end

--- Once every order has ended, no voucher or pass is in use. A retired order has not ended.
local function code_uses(season, step)
    if step.words[1] ~= "wind-up" or season:read "usher:retirements"[1] then return nil end
    for _, code in ipairs(season:read "usher:codes" or {}) do
        if code.kind ~= "gift-card" and code.used ~= 0 then
            return ("no order has the %s %s, but it counts %d uses"):format(code.kind, code.code, code.used)
        end
    end
end

--- A voucher that lowers the price of an order is in use, unless it has been removed since.
local function vouchers(season, step, is_removed)
    if step.ok and step.words[1] == "remove-code" then is_removed[step.words[2]:upper()] = true end
    for _, change in ipairs(step.changed) do
        local order = change.now.order or {}
        for _, line in ipairs((order.status == "held" or order.status == "booked") and order.lines or {}) do
            local name = (line.text or ""):match "^Voucher (%S+)$"
            local code = name and not is_removed[name] and (season:read("usher:codes", name) or {})[1]
            if code and code.used == 0 then
                return ("%s has the discount of %s, which counts no use"):format(change.id, name)
            end
        end
    end
end

--- A code that was removed or has ended stays so, unless that is undone or someone names the code. A refund can fill a
--- cancelled gift card again (docs/sell/codes.md#gift-cards).
local function ended_codes(season, step, memory)
    if not (step.ok and step.wrote ~= false) then return nil end
    local before, now, request = memory.now or {}, {}, table.concat(step.words, " "):upper()
    for _, code in ipairs(season:read "usher:codes" or {}) do
        local is_still_empty = before[code.code] == false and code.kind == "gift-card" and code.left == 0
        now[code.code or ""] = code.status ~= "ended" and not is_still_empty
    end
    memory.now = now
    local may_return = season:is_undoing(step)
    for _, entry in ipairs(step.entries) do
        may_return = may_return or entry.kind == "refund" and entry.method == "gift-card"
    end
    for name, was_valid in pairs(before) do
        now[name] = now[name] or false
        if now[name] and not was_valid and not may_return and not request:find(name, 1, true) then
            return ("the code %s had ended, and is valid again"):format(name)
        end
    end
end

--- A refund to a card that staff have removed or restricted waits until they set it again
--- (docs/sell/codes.md#gift-cards).
local function set_removed_cards(season)
    for _, step in ipairs(season.steps) do
        local is_change = step.ok and (step.words[1] == "remove-code" or step.words[1] == "set-code")
        local found = is_change and season:read("usher:codes", step.words[2])
        local card = found and found[1] or {}
        local is_restricted = card.kind == "gift-card" and (card.amount < card.used or card.to or card.events)
        if is_change and not found or is_restricted then
            season:send("admin", { "set-code", step.words[2], "gift-card", "--amount=100000", "--yes",
                card.currency and "--currency=" .. card.currency })
        end
    end
    return true
end

---@type SeasonPart
return {
    order = 20,
    actions = { ["set-removed-cards"] = set_removed_cards },
    tidying = { "set-removed-cards" },
    setup = { "set-code TEN voucher --percent 10 --unlimited",
        "set-code FIVE voucher --amount 500 --currency EUR --uses 5",
        "set-code CARD gift-card --amount 6000 --currency EUR",
        { "import", "gift-cards", "Code,Balance\n1234,20.00", "--set=currency=EUR", "--write" } },
    laws = { card_money = card_money, collecting = collecting, code_uses = code_uses, vouchers = vouchers,
        ended_codes = ended_codes },
}
