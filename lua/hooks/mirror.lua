--- Appends every seat change to files/changes.jsonl on each node, as one JSON object per line in log order. To enable
--- it, add it to the profile:
---     scripts = { "lua/hooks/mirror.lua" }
--- Many lines can share an `index`, and `number` counts them. Lines may be repeated after a restart
--- (docs/program/node-scripts.md), so a reader remembers the `index` and `number` of the last change that it has
--- processed, and skips those with a lower `index`, or with the same `index` and no higher `number`.
---
--- A line with `removed` ends all seats of its event. A line with `missed` or `restored` has no `number`, and tells the
--- reader to read the feed, because changes are missing. The file contains no customer IDs.

local PIECE_BYTES = 1 << 20 -- The most that `append` takes.

--- Tries until the disk accepts the text. The node keeps the later commits meanwhile.
local function write(text)
    local from = 1
    while from <= #text do
        local piece = text:sub(from, from + PIECE_BYTES - 1):match "^.*\n"
        local done, message = append("changes.jsonl", piece)
        if done then
            from = from + #piece
        else
            log.warn(message)
            sleep "5s"
        end
    end
end

on("commit", function(entry)
    local lines, number = {}, 0
    local function add(line)
        number = number + 1
        line.index, line.number, line.time = entry.index, number, entry.time
        lines[#lines + 1] = json.encode(line) .. "\n"
    end
    if entry.missed then lines[1] = json.encode { index = entry.index, missed = entry.missed } .. "\n" end
    for _, event in ipairs(entry.removed_events or {}) do add { event = event, removed = true } end
    for _, change in ipairs(entry.changes) do
        add { event = change.event, seat = change.seat, area = change.area, count = change.count, from = change.from,
            to = change.to, reason = change.reason, order = change.order }
    end
    if #lines == 0 then return end
    write(table.concat(lines))
end, { where = "each" })

on("restore", function(snapshot)
    write(json.encode { index = snapshot.index, restored = true } .. "\n")
end)
