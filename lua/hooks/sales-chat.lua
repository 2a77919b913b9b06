--- Posts sales to a chat every 10 seconds. It sends { "text": ... } to an incoming webhook, which Slack, Mattermost and
--- others accept. To enable it, add it to the profile:
---     scripts = { "lua/hooks/sales-chat.lua" },
---     outgoing = { "https://chat.example" },
--- Then store the webhook's URL: set sales/url https://chat.example/hooks/7H2K
--- A sale can be missed if the leader fails. For reliable delivery, use Usher's webhooks (docs/connect/http.md).
local sold = {} -- For each event, the number of sold seats that have not been posted yet.

on("commit", function(entry)
    for _, change in ipairs(entry.changes) do
        if change.to == "booked" and change.reason ~= "moved" then
            sold[change.event] = (sold[change.event] or 0) + (change.count or 1)
        end
    end
end, { where = "leader" })

--- Formats a map from event to number of seats sold as a chat message, with one line per event.
local function text_of(seats)
    local lines = {}
    for event, count in pairs(seats) do
        lines[#lines + 1] = ("%s: %d %s sold"):format(event, count, count == 1 and "seat" or "seats")
    end
    table.sort(lines)
    return table.concat(lines, "\n")
end

every("10s", function()
    local url = next(sold) and usher.get "sales/url"
    if not url then return end
    local batch = sold
    sold = {}
    local response, message = http { url = url.value, body = { text = text_of(batch) } }
    if response and response.status // 100 == 2 then return end
    for event, count in pairs(batch) do sold[event] = (sold[event] or 0) + count end -- Retry next time.
    error(response and ("the chat responded with status %d"):format(response.status) or message, 0)
end)
