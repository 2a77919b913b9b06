--- Deletes old payment attempts.
---@return TimedWork
return function()
    return { prefix = "\1payment-sweep:", at_key_time = true,
        run = function(tx) require("features.payments.attempt_expiry").sweep(tx) end }
end
