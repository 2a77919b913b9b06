--- Reports each new leader, and makes `doctor` warn if leaders change often. To enable it, add it to the profile:
---     scripts = { "lua/hooks/leader-change.lua" }
--- To post the report to a chat too, allow its host in `outgoing`, and store the URL of an incoming webhook:
---     set alerts/url https://chat.example/hooks/7H2K
local WINDOW_MS, ELECTIONS_MAX = 10 * 60 * 1000, 3

local elections = {} -- The times at which this node has seen a new leader.

local function recent_elections()
    while elections[1] and elections[1] < now() - WINDOW_MS do table.remove(elections, 1) end
    return #elections
end

on("leader", function(event)
    elections[recent_elections() + 1] = now()
    if not event.self then return end -- Every node runs this handler, and one report is enough.
    local text = ("%s is the leader in term %d"):format(event.leader, event.term)
    log.info(text)
    local url = usher.get "alerts/url"
    if not url then return end
    local response, message = http { url = url.value, body = { text = text } }
    if not response or response.status // 100 ~= 2 then
        error(response and ("the chat responded with status %d"):format(response.status) or message, 0)
    end
end)

check("elections", function()
    local count = recent_elections()
    local text = ("new leaders in the last 10 minutes: %d"):format(count)
    if count <= ELECTIONS_MAX then return "ok", text end
    return "warn", text, "check the network and the load of the nodes"
end)
