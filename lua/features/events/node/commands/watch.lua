--- The command `watch`, which shows a live seat map or prints each change as a line. It is public, so it shows only
--- seats and their status, never a customer, an order or a code.
local node = ...

--- Waits up to 2 seconds for the next change, and returns its text and log index. Returns nil if there was no change,
--- or nil, a message and an error code on failure. If no change arrived and this node is lagging or partitioned from
--- the cluster, the code is NOTREADY, which makes the client switch to another node.
---@return string? text, integer|string? index_or_message, string? code
local function next_change(feed)
    local text, index_or_message, code = feed:next(2000)
    if text or code then return text, index_or_message, code end
    local _, message, stale_code = node.current() -- Both are nil if this node is up to date.
    return nil, message, stale_code
end

--- Streams an event's changes to the client, starting after the log index `from`. Returns nothing once the event has
--- been removed. If the feed fails or the chart changes, it returns nil, a message and an error code.
local function follow(ctx, feed, from, event)
    while true do
        ctx:resume("watch", event) -- Tell the client to run this command if it has to reconnect.
        local text, index_or_message, code = next_change(feed)
        if text then
            local message, is_new = json.decode(text), index_or_message > from
            if is_new and message.chart then return nil, "the event has another chart", "CONFLICT" end
            if is_new then ctx:frame("change", text) end
            if message.removed == true then return end
        elseif code then
            return nil, index_or_message, code
        end
    end
end

--- Sends the client every change after the log index `from`, for all events. Runs until the feed fails, and then
--- returns nil, a message and an error code.
--- After the last change of each log entry, it sends the entry's index. A client that reconnects resumes from there.
local function follow_all(ctx, feed, from)
    local last_index = from -- The log index of the latest change that was sent.
    while true do
        -- Poll without waiting. feed:next returns a change and its log index, or nothing if no change is ready. On
        -- failure, it returns nil, a message and an error code.
        ---@type string?, any, string?
        local text, index_or_message, code = feed:next(0)
        local is_empty = not text and not code
        -- The log entry `last_index` has been sent completely if no change is ready, or if the next change belongs to a
        -- later entry.
        if is_empty or (text and index_or_message > last_index) then
            ctx:resume("watch", "--after", tostring(last_index)) -- The client runs this command if it reconnects.
        end
        if is_empty then text, index_or_message, code = next_change(feed) end
        if text then
            local index = index_or_message
            -- The client already has the changes up to the index `from`.
            if index > from then ctx:frame("change", text) end
            last_index = math.max(last_index, index)
        elseif code then
            return nil, index_or_message, code
        end
    end
end

--- Sends the client the changes of all events, starting after the log index `after`, or from now on if `after` is nil.
--- If reading from `after` fails with NOTREADY, the function returns that error, so that the client switches to another
--- node. After any other error, the function warns the client and continues with new changes only.
local function watch_all(ctx, after)
    if after then
        local feed <close> = node.feed("changes", "", after) -- "" selects all events.
        local _, message, code = follow_all(ctx, feed, after)
        if code == "NOTREADY" then return nil, message, code end
        ctx:progress(message .. "; continuing with new changes only")
    end
    local feed <close> = node.feed "changes"
    return follow_all(ctx, feed, node.status().applied)
end

--- Sends the client an event's seat map and then its changes. If the feed is interrupted, it starts again with a new
--- seat map. It stops with an error if the event is removed or this node is out of date (NOTREADY).
local function watch_one(ctx, event)
    while true do
        -- Subscribe before reading the seats, so that no change is missed. Changes up to `seats.index` are skipped
        -- later.
        local feed <close> = node.feed("changes", event)
        local seats, message, code = usher.seats { event, full = true }
        if not seats then return nil, message, code end
        ctx:frame("live", json.encode(seats))
        -- `follow` runs until the feed fails or the event is removed. It returns no error in the second case.
        local _, feed_error, feed_code = follow(ctx, feed, seats.index, event)
        if feed_code == "NOTREADY" then return nil, feed_error, feed_code end
        if not feed_error then return nil, ("event %s has been removed"):format(event), "NOTFOUND" end
        ctx:progress(feed_error .. "; starting again")
    end
end

--- Implements `watch`, which streams the changes of one event or of all events.
local function watch(ctx, req)
    if not ctx.streams then
        return nil, "watch needs a client that can stream its output", "BADARG",
            "use SUBSCRIBE event:ID over RESP, or `usher watch` in a terminal"
    elseif req.event and req.after then
        return nil, "--after cannot be combined with an event", "BADARG", "`watch EVENT` starts with the current map"
    end
    if req.event then return watch_one(ctx, req.event) end
    return watch_all(ctx, req.after)
end

return command {
    name = "watch", kind = "node", group = "events", access = "public",
    since = "0.1.0", console_only = true,
    summary = "Show seats as they change",
    example = "watch 1",
    description = [[With EVENT, the command draws that event's seat map and updates it until you press Ctrl-C. Without
        EVENT, the command prints a line for each seat change at any event. The output shows only seats and their
        status, never customers or orders.

        Programs can use `SUBSCRIBE event:ID` over RESP, or `GET /v1/events/ID/stream` over HTTP.]],
    args = { { "event", "event", selects = true, optional = true,
        help = "the event whose map to show; defaults to all events" } },
    options = { { "after", "int", meta = "INDEX", help = "without an event: start after this log index" } },
    errors = {
        BADARG = "Both an event and `--after` are given, or the command was sent over HTTP or RESP.",
        NOTFOUND = "The event does not exist, or was removed.",
    },
    run = watch,
}
