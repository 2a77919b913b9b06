--- The checks of `doctor` for disk space and memory. contrib/prometheus/usher.rules.yml has the same thresholds.
local row = require("base.health").row

---@type table<string, HealthCheck>
local M = {}

local GB, DAY_MS = 1e9, 86400000
local FORECAST_DAYS = 90 -- The growth of this many days is assumed to repeat.

--- Returns the address of the member with the least of a figure, and that figure. A figure of 0 is unknown.
local function least(members, figure)
    local address, bytes = nil, math.huge
    for _, member in ipairs(members) do
        local reported = member.vitals[figure]
        if reported > 0 and reported < bytes then address, bytes = member.address, reported end
    end
    return address, bytes
end

--- A node needs room for its next snapshot, and for the log until then.
function M.disk(view)
    local members, is_alone, full, lacking = view.fresh, #view.status.members == 1, {}, {}
    for _, member in ipairs(members) do
        if member.vitals.disk_full then full[#full + 1] = member.address end
        if member.vitals.lacks_file then lacking[#lacking + 1] = member.address end
    end
    if full[1] then
        return row("disk", "error", table.concat(full, ", ") .. ": the disk is full",
            "free some space: unless a majority of the nodes runs and has space, bookings fail with NOSPACE")
    end
    if lacking[1] then
        return row("disk", "error", table.concat(lacking, ", ") .. ": a file of the data directory was deleted or "
            .. "damaged, so the node could not start again",
            "the node's log names it, and says if it is being replaced; otherwise check the disk and cleanup jobs; "
            .. (is_alone and "disconnect all clients, because later sales would be lost; run `usher backup "
                .. "FILE`, stop the node, move its data directory away, and run `usher restore FILE`"
                or "run `usher backup FILE`, then restart these nodes with `--rebuild`, one at a time"))
    end
    local address, free = least(members, "free_bytes")
    if not address then return row("disk", "warn", "no node has reported yet", "try again in a second") end
    local wanted = GB + 2 * view.node.counts().bytes
    local text = ("least: %s, %.1f GB free"):format(address, free / GB)
    if free >= wanted then return row("disk", "ok", text) end
    return row("disk", free < 0.2 * GB and "error" or "warn", text,
        ("keep %.1f GB free: when space runs out, the node rejects new bookings with NOSPACE"):format(wanted / GB))
end

--- After a rebuild, only that directory has what the node has sold alone.
function M.led_alone(view)
    local path = view.node.led_alone_data()
    if not path then return nil end
    return row("led-alone", "warn", ("%s has whatever this node has sold alone, which the cluster lacks"):format(path),
        'see "A node has led alone" in docs/operate/recover.md, and then delete it', DAY_MS // 60000)
end

--- A node that catches up from a snapshot has two copies of the state, and one that runs `carry-over` has three.
function M.memory(view)
    local address, memory = least(view.fresh, "memory_bytes")
    if not address then return nil end
    local state = view.node.counts().bytes
    local text = ("least: %s, %.1f GB for a state of %.1f GB"):format(address, memory / GB, state / GB)
    local room, growth = memory / 3 - state, state * view.node.recent_share(FORECAST_DAYS * DAY_MS)
    if growth <= room then return row("memory", "ok", text) end
    if room >= 0 then
        text = ("%s; at the recent rate of sales, the state passes a third of that within %d days")
            :format(text, math.max(2, math.ceil(FORECAST_DAYS * room / growth)))
    end
    return row("memory", 2 * state > memory and "error" or "warn", text,
        "add memory, or retire past events and restart each node (docs/operate/monitor.md#size-a-machine)")
end

return M
