--- What this feature brings to a generated season (usher/house/season/parts.lua).
local json = require("usher.house.core").json

--- Sends what `usher retire` sends, without writing a file.
local function retire(season, day)
    local work, first, page = json.list {}, nil, { after = "e" }
    while page.after do
        page = season:read("usher:retire-plan", day, "--after", page.after, "--grace", "1d")
        if not page then return false end
        first = first or page
        for _, group in ipairs(page.groups) do work[#work + 1] = { entry = group.entry, mark = group.mark } end
        for _, event in ipairs(page.events) do work[#work + 1] = event end
    end
    table.sort(work, function(a, b) return (type(a) == "table" and ("%09d"):format(a.entry) or "e" .. a)
        < (type(b) == "table" and ("%09d"):format(b.entry) or "e" .. b) end)
    ---@cast first table
    local retirement = json.encode { id = first.id, number = first.number, at = first.at, before = first.before,
        zone = "UTC", day = day, file = "season.db", last_entry = (season.ledger[#season.ledger] or {}).entry or 0 }
    local function step(...) return season:send("admin", { "retire-step", retirement, ... }).response end
    if not work[1] then return false end
    while work[1] do
        local done = step("--work", json.encode(work))
        if not done then return false end
        work = table.move(work, #done.gone + 1, #work, 1, json.list {})
    end
    step "--finish"
    repeat until (step "--pack" or { packed = true }).packed
    return true
end

local function request(draw) return "retire " .. draw:date("%Y-%m-%d", -2, 0) end

---@type SeasonPart
return { actions = { retire = retire }, closing = { "pass 120d", request, "pass 500d" },
    occasions = { ["a retirement"] = function(step) return step.words[1] == "retire" end },
    moves = { retire = function(draw) return draw.random:chance(5) and request(draw) or nil end } }
