--- An order stays while a provider may still move its money. Its payment attempts go with it.
local attempts = require "features.online_payments.attempts"
local deposits = require "features.payments.deposits"
local expiry = require "features.online_payments.attempt_expiry"

local ATTEMPT = require("features.online_payments.stored").attempt.prefix
local DEPOSIT = require("features.payments.stored").deposit.prefix

local function is_needed(tx, attempt)
    for _, part in ipairs(attempt.parts[2] and attempt.parts or {}) do
        if tx:attempt(tx.ledger, tx, part.order) then return true end
    end
end

---@type Retiring
return {
    rank = -1,
    prepare = function(tx) return tx:key_at(ATTEMPT, 1) or tx:key_at(DEPOSIT, 1) end,
    keep = function(tx, one)
        if deposits.sum(tx, one --[[@as Order]]) > 0 then return "a ticket is offered for resale" end
        for _, attempt in ipairs(attempts.list(tx, { order = one.id })) do
            if attempt.status == "open" or attempts.is_missing(attempt)
                or not attempt.resolved and (attempt.status == "unmatched" or attempts.dispute(attempt)) then
                return "a payment is open, unmatched or disputed"
            elseif expiry.is_recent(tx, attempt, one.order) then
                return "an online payment can still arrive or be disputed"
            end
            if attempt.received and (attempt.data or {}).test == true then table.insert(one.tests, attempt) end
        end
    end,
    drop = function(tx, one)
        for _, attempt in ipairs(attempts.list(tx, { order = one.id })) do
            if not is_needed(tx, attempt) then attempts.discard(tx, attempt) end
        end
    end,
    keep_event = function(tx, event) return deposits.of_event(tx, event)[1] end,
}
