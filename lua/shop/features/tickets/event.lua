---@type EventFeature
return {
    added = function(tx, event) require("features.tickets.doors").reset(tx, event.id) end,
    rescheduled = function(tx, event, previous, req)
        if not req.keep_check_ins then require("features.tickets.new_day").begin(tx, event, previous) end
    end,
}
