--- What this feature brings to a generated season (usher/house/season/parts.lua).
local collections = require "base.collections"

local DEVICE = "6f1c0b7e52a94d38"

local function admits(season, code)
    local ticket = season:read("usher:ticket", code)
    return ticket ~= nil and ticket.status == "booked"
end

--- Notes the codes of tickets, and the barcodes that a request has brought. Returns those that the step may concern.
local function codes_to_check(step, memory)
    local codes, brought = {}, {}
    for barcode in (step.ok and table.concat(step.words, " ") or ""):gmatch "%f[%w]9%d%d%d%d%d%d%d%d%d%d%f[%W]" do
        memory.barcodes[barcode], brought[barcode] = true, true
    end
    for _, change in ipairs(step.changed) do
        local known = memory[change.id] or {}
        for _, ticket in ipairs((change.now.tickets or {}).tickets or {}) do known[ticket.code] = true end
        memory[change.id] = known
        for code in pairs(known) do codes[code] = true end
    end
    for barcode in pairs(step.changed[1] and memory.barcodes or {}) do codes[barcode] = true end
    return collections.sorted_keys(codes), brought
end

--- A code that was void stays void, unless what has voided it is undone, or it is imported again
--- (docs/sell/move-in.md#what-imported-things-do).
local function void_codes(season, step, memory)
    memory.barcodes, memory.admits = memory.barcodes or {}, memory.admits or {}
    local codes, brought = codes_to_check(step, memory)
    for _, code in ipairs(codes) do
        local before, now = memory.admits[code], admits(season, code)
        if now and before == false and not season:is_undoing(step) and not brought[code] then
            return ("the code %s was void, and admits again"):format(code)
        end
        if now or before then memory.admits[code] = now end
    end
end

--- A refunded ticket is the one that stops admitting: the one that the request names, or else the response.
local function refunded_tickets(season, step)
    local named = collections.set_of(step.words)
    if not (step.ok and step.words[1] == "cancel" and step.response.status == "booked") then return nil end
    for _, taken in ipairs(step.response.taken or {}) do named[taken.code or ""] = true end
    for _, change in ipairs(step.changed) do
        for _, one in ipairs(change.id == step.response.order and (change.before.tickets or {}).tickets or {}) do
            local is_valid = admits(season, one.code)
            if named[one.code] and is_valid then return ("%s was refunded, and still admits"):format(one.code) end
            if one.standing and not named[one.code] and not is_valid then
                return ("%s is void, but nobody was told that it is the refunded ticket"):format(one.code)
            end
        end
    end
end

--- Staff change one ticket, by its code or by its place.
local function change_one(draw)
    local order = draw:order(function(one)
        return one.status == "booked" and one.seats[1] and (one.seats[1].count or 0) > 1
    end)
    local one = order and draw:pick((draw.season.views[order.order].tickets or {}).tickets or {})
    if not one then return nil end
    return draw:pick { { "cancel", order.order, one.code }, { "cancel", order.order, one.event .. ":" .. one.seat },
        { "split", order.order, one.code }, { "move", order.order, one.code, one.event .. ":B4" },
        { "change-type", order.order, one.code .. "=child", "--reason=mistake" } }
end

local function ticket(draw)
    local order = draw:order(function(one) return one.status == "booked" and one.seats[1] end)
    local one = order and draw:pick((draw.season.views[order.order].tickets or {}).tickets or {})
    return one and one.code
end

--- Often a ticket that has been scanned before.
local function scan(draw)
    local scanned = {}
    for _, step in ipairs(draw.season.steps) do
        scanned[#scanned + 1] = step.ok and step.words[1] == "scan" and step.words[2] or nil
    end
    local code = draw.random:chance(50) and (draw.random:chance(50) and draw:pick(scanned) or ticket(draw))
    local known = code and draw.season:read("usher:ticket", code)
    return code and { "scan", code, known and known.event and "--event=" .. known.event or nil } or nil, "door"
end

---@type SeasonPart
return {
    setup = { function(draw) return "set-reentry " .. draw:pick { "on", "on --minutes 10", "off" } end,
        "sync-door 3 north " .. DEVICE .. " join" },
    moves = { scan = scan, ["change one ticket"] = change_one },
    occasions = { ["a guest comes back in"] = function(step)
        return step.words[1] == "scan" and step.response.reentry
    end },
    values = { ticket = ticket,
        token = function(draw) return draw.owner == "tickets" and DEVICE or nil end },
    views = { "tickets" },
    laws = { void_codes = void_codes, refunded_tickets = refunded_tickets },
}
