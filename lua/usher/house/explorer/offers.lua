--- Finds the purchases from which a search is worth starting. It adds one ticket at a time, and keeps the parties at
--- which a price or a rule's answer changes.
local World = require "usher.house.explorer.world"

--- Seats of one event that the policy seems to treat alike, or a standing area.
---@class Group
---@field name string
---@field event string
---@field seats table[] As in `house:event`.
---@field area? string

--- What a customer asks for.
---@class Party
---@field name string
---@field parts { group: Group, type?: string, count: integer }[]
---@field codes string[]
---@field outcome? integer|string That of World:quote at the start.
---@field rank? integer
---@field position? integer

---@class Offers
---@field world World
---@field groups Group[] The first is the main one, with ordinary seats of the first date.
---@field dates Group[] The main group of each date.
---@field parties Party[] The most telling ones first.
---@field known table<string, Party>
---@field reasons table<string, true> Why parties were kept.
---@field wants_new? boolean Whether a party is kept only for a new reason.
local Offers = {}
Offers.__index = Offers

local SEATS_MAX, GROUPS_MAX, EDGES_MAX, SHORT = 30, 10, 2, 4

local function is_price(outcome) return math.type(outcome) == "integer" end

local function groups_of(world, event, clues)
    local layout, groups, counts, named = assert(world.house:event(event)), {}, {}, {}
    for _, word in ipairs(clues.words) do named[word] = true end
    for _, seat in ipairs(layout.seats) do
        local key = ("%s %s %s %s %s %s %s"):format(seat.category, seat.row.section, rawget(seat, "table") ~= nil,
            seat.accessible, seat.companion, seat.restricted, named[seat.row.name] and seat.row.name)
        counts[key] = (counts[key] or 0) + 1
        if seat.status == "free" and counts[key] <= SEATS_MAX then
            key = key .. world:quote({ event .. ":" .. seat.label }, {}, true)
            if not groups[key] then
                groups[key] = { name = event .. ":" .. seat.label, event = event, seats = {} }
                groups[#groups + 1] = #groups < GROUPS_MAX and groups[key] or nil
            end
            table.insert(groups[key].seats, seat)
        end
    end
    for _, area in ipairs(layout.areas) do
        groups[#groups + 1] = { name = event .. ":" .. area.label, event = event, seats = {}, area = area.label }
    end
    return groups
end

--- Returns the first free places for a party, such as "1:A2=child", or nil if there are too few.
---@param party { parts: table[] }
---@param random? table Skips some seats.
---@return string[]?
function Offers.tickets(party, random)
    local tickets, next_seat = {}, {}
    for _, part in ipairs(party.parts) do
        local group = part.group
        local at = next_seat[group] or random and random:int(1, math.max(#group.seats - part.count, 1)) or 1
        for _ = 1, part.count do
            while group.seats[at] and group.seats[at].status ~= "free" do at = at + 1 end
            local label = group.area or group.seats[at] and group.seats[at].label
            if not label then return nil end
            tickets[#tickets + 1], at = group.event .. ":" .. label .. (part.type and "=" .. part.type or ""), at + 1
        end
        next_seat[group] = at
    end
    return tickets
end

---@return Party
function Offers.party(parts, codes)
    local names = {}
    for i, part in ipairs(parts) do names[i] = ("%dx%s=%s"):format(part.count, part.group.name, part.type or "") end
    table.sort(names)
    return { name = table.concat(names, "+") .. table.concat(codes or {}, "+"), parts = parts, codes = codes or {} }
end

local function times(kind, count) return { group = kind.group, type = kind.type, count = count } end

--- Returns a party with its outcome, or nil if it does not fit.
function Offers:quoted(parts, codes)
    local party = Offers.party(parts, codes)
    local tickets = not self.known[party.name] and Offers.tickets(party)
    if tickets then party.outcome, self.known[party.name] = self.world:quote(tickets, party.codes), party end
    return self.known[party.name]
end

--- Keeps a party. It gets the rank (1 is the best) only if one of the reasons is new.
function Offers:keep(party, rank, ...)
    if not party or not (is_price(party.outcome) or party.outcome:find "^INTERNAL") then return end
    local is_new = false
    for _, reason in ipairs { ... } do
        is_new, self.reasons[reason] = is_new or not self.reasons[reason], true
    end
    if self.wants_new and not is_new then return end
    if not party.rank then self.parties[#self.parties + 1], party.position = party, #self.parties end
    party.rank = math.min(party.rank or math.huge, is_new and rank or 5)
end

--- A rule or a price may miss a spelling of a code that Usher accepts.
function Offers:try_spelling(party)
    local code = party.codes[1]
    local other = code and self:quoted(party.parts, { code:find "%u" and code:lower() or code:upper() })
    if other and other.outcome ~= party.outcome and other.outcome ~= self:quoted(party.parts).outcome then
        self:keep(other, 2, "spelling " .. code)
    end
end

--- Adds up to `limit` tickets of a kind to `base`, and keeps the parties next to a change.
function Offers:climb(base, kind, codes, limit)
    local previous, edges, is_after_edge = base and self:quoted({ base }, codes), 0, false
    local alone = base and self:quoted { times(kind, 1) }
    local step = alone and is_price(alone.outcome) and alone.outcome or nil
    for count = 1, limit do
        local party = self:quoted(base and { base, times(kind, count) } or { times(kind, count) }, codes)
        if not party or edges == EDGES_MAX then return end
        local now, last = party.outcome, previous and previous.outcome or 0
        local label = ("%s %s"):format(kind.type, base and base.type)
        local edge
        if is_price(now) and is_price(last) then
            edge = step and math.abs(now - last - step) > 1 and not is_after_edge
                and ("price %d"):format(now - last - step)
            if edge then self:keep(party, base and 2 or 1, edge) end
            step, is_after_edge = now - last, edge
        elseif is_price(now) then
            edge, step = true, nil
            self:keep(party, 1, "least " .. last)
            self:keep(party, 3, "least " .. last .. label .. count)
        else
            self:keep(party, 1, now)
            self:try_spelling(party)
            edge = previous and is_price(last)
            if edge then
                self:keep(previous, 1, "most " .. now)
                self:keep(previous, 3, "most " .. now .. label .. count)
            end
            if tostring(now):find "^BADARG" or edge and count > SHORT then return end
        end
        previous, edges = party, edges + (edge and 1 or 0)
    end
end

local function size_of(group) return group.area and 12 or #group.seats end

function Offers:find_groups(venue)
    for _, event in ipairs { table.unpack(venue.events, 1, math.min(#venue.events, World.DATES_MAX)) } do
        local groups, best, most = groups_of(self.world, event, venue.clues), 1, 0
        for i, group in ipairs(groups) do
            for _, count in ipairs(size_of(group) > most and not (group.area and most > 0) and { 1, 2, 4 } or {}) do
                local party = self:quoted { { group = group, count = count } }
                if party and is_price(party.outcome) then best, most = i, size_of(group) end
            end
        end
        self.dates[#self.dates + 1] = groups[best]
        self.groups[#self.groups + 1] = groups[best]
        for i, group in ipairs(groups) do self.groups[#self.groups + 1] = i ~= best and group or nil end
    end
    if not self.groups[1] then error("the explorer's venue has no free seat", 0) end
end

--- Returns the kinds of ticket that differ from the main one in one respect, and all kinds.
function Offers:kinds(types)
    local main, basic, all = self.groups[1], {}, {}
    for _, group in ipairs(self.groups) do
        local is_basic = group.event == main.event
        for _, date in ipairs(self.dates) do is_basic = is_basic or date == group end
        local is_special = group.event == main.event and group.seats[1] and group.seats[1].accessible
        for i = 0, #types do
            all[#all + 1] = { group = group, type = types[i] }
            basic[#basic + 1] = (group == main or is_special or is_basic and i == 0) and all[#all] or nil
        end
    end
    return basic, all
end

--- Mixes the ticket types at the other dates that may have rules of their own, and keeps what the first lacks.
function Offers:mix_at_variants(venue)
    self.wants_new = true
    for _, group in ipairs(self.dates) do
        for first = 0, venue.variants[group.event] and #venue.types or -1 do
            for second = 0, #venue.types do
                self:climb(first ~= second and { group = group, type = venue.types[first], count = 1 } or nil,
                    { group = group, type = venue.types[second] }, {}, size_of(group))
            end
        end
    end
    self.wants_new = nil
end

function Offers:find_parties(venue)
    local basic, all = self:kinds(venue.types)
    local main = basic[1]
    for i = 0, #venue.codes do
        local codes = { venue.codes[i] }
        for _, kind in ipairs(i == 0 and all or basic) do
            local one = self:quoted({ times(kind, 1) }, codes)
            self:keep(one, kind == main and i == 0 and 0 or 2, "type " .. (kind.type or ""), "code " .. i,
                "date " .. kind.group.event, "seat " .. kind.group.name:match ":.*")
            self:keep(one, 3, "one " .. one.outcome)
            self:try_spelling(one)
            self:climb(nil, kind, codes, kind.group.event == main.group.event and size_of(kind.group) or SHORT)
            if i > 0 and kind.type then self:climb(times(main, 1), kind, codes, 2) end
        end
        for k = 1, i - 1 do self:keep(self:quoted({ times(main, 1) }, { venue.codes[k], codes[1] }), 4, "codes") end
    end
    for _, first in ipairs(basic) do
        for _, kind in ipairs(basic) do
            local is_long = first.group == main.group and kind.group == main.group
            if kind ~= first then self:climb(times(first, 1), kind, {}, is_long and size_of(main.group) or 2) end
        end
        if first ~= main then
            self:climb(times(main, 2), first, {}, SHORT)
            local pair = self:quoted { times(main, 1), times(first, 1) }
            self:keep(pair, 4, pair and pair.name)
        end
    end
    self:keep(self:quoted { times(main, 2) }, 1, "two")
    for _, size in ipairs(venue.sizes) do self:keep(self:quoted { times(main, size) }, 1, "size " .. size) end
    self:keep(self:quoted { times(main, 3) }, 3, "three")
    self:keep(self:quoted { times(main, size_of(main.group)) }, 4, "all")
    for _, party in pairs { self:quoted { { group = main.group, type = World.NONSENSE, count = 1 } },
        self:quoted({ times(main, 1) }, { World.NONSENSE }) } do
        if not is_price(party.outcome) then self:keep(party, 2, party.outcome) end
    end
    self:mix_at_variants(venue)
    table.sort(self.parties, function(a, b) return a.rank < b.rank or a.rank == b.rank and a.position < b.position end)
end

---@param world World At the start.
---@param venue Venue
---@return Offers
function Offers.new(world, venue)
    local self = setmetatable({ world = world, groups = {}, dates = {}, parties = {}, known = {}, reasons = {} },
        Offers)
    self:find_groups(venue)
    self:find_parties(venue)
    -- If nothing can be bought at the start, something else may still open the sale.
    self.parties[1] = self.parties[1] or self:quoted { { group = self.groups[1], count = 1 } }
    return self
end

return Offers
