--- The commands `reentry` and `set-reentry`.
local MINUTES_MAX, MINUTE_MS = 1440, 60000

local function show(tx)
    local wait_ms = require("features.tickets.reentry").wait_ms(tx)
    return { allowed = wait_ms ~= nil, minutes = wait_ms and wait_ms // MINUTE_MS }
end

local function set(tx, req)
    local minutes = req.state == "on" and (req.minutes or 0) or nil
    if req.minutes and (not minutes or minutes < 0 or minutes > MINUTES_MAX) then
        deny { code = "BADARG", message = ("--minutes needs `on`, and a number from 0 to %d"):format(MINUTES_MAX) }
    end
    local before = show(tx).minutes
    if minutes ~= before then
        tx:set(require("features.tickets.stored").reentry.key, minutes and minutes * MINUTE_MS)
        require("features.access.audit").record(tx, "setting", minutes and "changed" or "removed", "reentry",
            { value = { from = before, to = minutes } })
    end
    return show(tx)
end

return {
    command {
        name = "reentry", group = "events", kind = "transaction", access = "operator", read = "local",
        staff_role = "door", since = "0.6.0", response = "Reentry",
        summary = "Show whether used tickets are admitted again",
        example = "reentry",
        description = "Shows what `set-reentry` has set. A rule on `reenter` can admit further tickets.",
        args = {},
        run = show,
    },
    command {
        name = "set-reentry", group = "events", kind = "transaction", access = "operator",
        since = "0.6.0", response = "Reentry",
        summary = "Let guests leave and come back with the same ticket",
        example = "set-reentry on --minutes 10",
        description = [[Lets `scan` and `admit --reenter` admit a used ticket again, at every event. Devices without a
            network apply it to codes. The wait keeps a guest from handing a ticket back to the next person.]],
        args = { { "state", { "on", "off" }, help = "whether tickets are admitted again" } },
        options = { { "minutes", "int", help = "the wait after a ticket's last check-in; defaults to 0" } },
        errors = {
            BADARG = "`--minutes` is out of range, or given with `off`.",
        },
        run = set,
        again = show,
    },
}
