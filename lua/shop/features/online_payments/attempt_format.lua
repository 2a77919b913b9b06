--- The stored form of a payment attempt. Every purchase keeps one for over a year, so from feature level 4 it is a list
--- without what can be derived:
---
---   [provider, status, currency, [order, amount, ...], expires_at, closed_at, reference, received, data, {the rest}]
---
--- The times count from the one in the ID, and 0 stands for an absent `reference`, `received` or `data`. A
--- `reference` of 1 is the attempt's ID. If the expected amount was `received`, only its reference is stored, or 1 if
--- that equals `reference`. An attempt from before level 4 is stored as the object itself.
local M = {}

local DIGIT_VALUES = {}
for i, byte in ipairs { ("0123456789ABCDEFGHJKMNPQRSTVWXYZ"):byte(1, -1) } do DIGIT_VALUES[byte] = i - 1 end

local function start_of(id)
    local v, a, b, c, d, e, f, g, h, i = DIGIT_VALUES, id:byte(2, 10)
    return v[a] << 40 | v[b] << 35 | v[c] << 30 | v[d] << 25 | v[e] << 20 | v[f] << 15 | v[g] << 10 | v[h] << 5 | v[i]
end

local function pack_received(attempt)
    local received = attempt.received
    if not received then return 0 end
    if received.amount ~= attempt.amount or received.currency ~= attempt.currency then return received end
    return received.reference == attempt.reference and 1 or received.reference or received
end

---@param attempt Attempt
---@return table stored
function M.pack(attempt)
    local parts, start, rare = {}, attempt.started_at, nil
    for i, part in ipairs(attempt.parts) do parts[2 * i - 1], parts[2 * i] = part.order, part.amount end
    if attempt.instalments or attempt.reason or attempt.resolved or attempt.turn_at or attempt.paid_orders then
        rare = { instalments = attempt.instalments, reason = attempt.reason, resolved = attempt.resolved,
            turn_at = attempt.turn_at, paid_orders = attempt.paid_orders }
    end
    return { attempt.provider, attempt.status, attempt.currency, parts, attempt.expires_at - start,
        attempt.closed_at and attempt.closed_at - start or false,
        attempt.reference == attempt.payment and 1 or attempt.reference or 0, pack_received(attempt),
        attempt.data or 0, rare }
end

---@param id string
---@param stored? table
---@return Attempt|nil
function M.unpack(id, stored)
    if not stored or stored.payment then return stored end
    local provider, status, currency, flat, lasts, took, reference, received, data, rare = table.unpack(stored)
    local parts, amount, start = {}, 0, start_of(id)
    for i = 1, #flat // 2 do
        parts[i], amount = { order = flat[2 * i - 1], amount = flat[2 * i] }, amount + flat[2 * i]
    end
    reference = reference == 1 and id or reference ~= 0 and reference or nil
    if received == 1 or type(received) == "string" then
        received = { amount = amount, currency = currency, reference = received ~= 1 and received or reference }
    end
    local attempt = { payment = id, provider = provider, status = status, currency = currency, parts = parts,
        amount = amount, started_at = start, expires_at = start + lasts, closed_at = took and start + took or nil,
        reference = reference, received = received ~= 0 and received or nil, data = data ~= 0 and data or nil }
    if not rare then return attempt end -- Room for these would double the table, which a purchase reads often.
    attempt.instalments, attempt.reason, attempt.resolved = rare.instalments, rare.reason, rare.resolved
    attempt.turn_at, attempt.paid_orders = rare.turn_at, rare.paid_orders
    return attempt
end

return M
