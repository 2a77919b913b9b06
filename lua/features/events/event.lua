---@type EventFeature
return {
    rescheduled = function(tx, event, previous)
        require("features.events.house_seats").reschedule(tx, event, previous)
    end,
}
