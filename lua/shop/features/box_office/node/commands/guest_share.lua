--- The command `guest-share`, which shows a manager the profile's limit against hoarding.
local node = ...

return command {
    name = "guest-share", kind = "node", group = "policy", access = "operator", staff_role = "manager",
    audience = "pages", since = "0.8.0", response = "GuestShare", in_dry_run = "run",
    summary = "Show how many unpaid seats the guests at one IP address may have",
    example = "guest-share",
    description = "Returns the node's setting `web.guests`.",
    run = function()
        local guests = (node.config().web or {}).guests
        return { limited = guests ~= nil, share = guests and guests.share, seats = guests and guests.seats }
    end,
}
