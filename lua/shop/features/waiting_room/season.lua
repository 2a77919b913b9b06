--- What this feature brings to a generated season (usher/house/season/parts.lua).
--- Staff can add a room only to a production's date.
local function add_date(draw) return "add-dates rush " .. draw:date("%Y-%m-%dT19:30", 9, 45) end

local function add_room(draw) return { "add-waiting-room", "rush-1", draw:date("%Y-%m-%dT%H:00", 0.05, 0.1) } end

---@type SeasonPart
return {
    setup = { 'set-price-list rush {"currency":"EUR","prices":{"default":"35"}}',
        "add-production rush --title Rush --chart house --zone UTC", add_date, "set-production rush --status published",
        add_room, "join rush-1 $ann", "pass 1h", "pass 1s", "place rush-1 $ann" },
    values = { event = function(draw) return draw.owner == "waiting_room" and "rush-1" or nil end },
}
