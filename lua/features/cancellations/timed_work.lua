--- Refunds the deposits that no plugin will end.
---@return TimedWork
return function()
    return { prefix = require("features.payments.stored").event_deposit.prefix,
        run = function(tx) require("features.cancellations.abandoned_deposits").refund(tx) end }
end
