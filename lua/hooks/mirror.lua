--- Appends every seat change to files/changes.jsonl on each node, as one JSON object per line in log order. To enable
--- it, add it to the profile:
---     scripts = { "lua/hooks/mirror.lua" }
--- Lines may be repeated after a crash (docs/program/node-scripts.md), so a reader should remember the highest `index`
--- that it has processed. The file contains no customer IDs.
usher "0.8"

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
    local lines = {}
    if entry.missed then lines[1] = json.encode { index = entry.index, missed = entry.missed } .. "\n" end
    for _, change in ipairs(entry.changes) do
        lines[#lines + 1] = json.encode {
            index = entry.index, time = entry.time, event = change.event, seat = change.seat, area = change.area,
            count = change.count, from = change.from, to = change.to, reason = change.reason, order = change.order,
        } .. "\n"
    end
    if #lines == 0 then return end
    write(table.concat(lines))
end, { where = "each" })

on("restore", function(snapshot)
    write(json.encode { index = snapshot.index, restored = true } .. "\n")
end)
