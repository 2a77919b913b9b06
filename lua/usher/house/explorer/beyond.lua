--- Searches beyond the reduced moves: first every change of every telling purchase, and then at random.
local Offers = require "usher.house.explorer.offers"
local sequences = require "usher.house.sequences"
local World = require "usher.house.explorer.world"

--- Purchases after which another has a different outcome than at the start, so that the policy has a memory.
---@class Lead
---@field moves Move[]
---@field parties Party[]

---@class Beyond
---@field search Search
---@field leads Lead[]
---@field differences table<string, true> Those that have made a lead.
---@field parties_max integer How many purchases it may change in every way, however many moves that takes.
---@field parties integer How many it has changed so.
---@field walks integer How many random sequences it has played.
local Beyond = {}
Beyond.__index = Beyond

local WALK_STEPS, REPEATS_MAX, LEADS_MAX, TRIES = 8, 12, 12, 4
local PARTIES_PER_PAID_ONE = 10
local CHANGES = { parties = {} }
local AFTER_CHARGEBACK = { cancel = true, give = true }
local MINUTES_BEFORE = { 6 * 24 * 60, 20 * 60, 170, 80, 40, 10 }

---@param search Search
---@param parties_max integer
---@return Beyond
function Beyond.new(search, parties_max)
    search.moves:restore_twins()
    return setmetatable({ search = search, leads = {}, differences = {}, parties_max = parties_max, parties = 0,
        walks = 0 }, Beyond)
end

--- Plays a move and then calls `f` with the longer path, unless the move fails. It undoes both.
function Beyond:after(path, move, f)
    if not move or self.search:is_late() then return end
    self.search.world:trying(function()
        local longer = self.search:try(path, move)
        if longer and f then f(longer) end
    end)
end

--- Returns the move that buys a party. A guest's booking is unpaid, and that of the verb "paid" is a client's.
local function purchase(verb, party, customer)
    local tickets, is_paid = Offers.tickets(party), verb == "paid"
    return tickets and { kind = verb, guest = not is_paid and (customer or "ann") or nil,
        words = World.purchase(is_paid and "book" or verb, customer or "ann", tickets, party.codes) }
end
Beyond.purchase = purchase

--- Tries to get something for an order, with the commands that end it and those that are not built in.
function Beyond:dispose(path, ref)
    local only = {}
    for _, command in ipairs(self.search.moves.commands) do
        only[command.name] = (command.is_custom or AFTER_CHARGEBACK[command.name]) and true or nil
    end
    for _, move in ipairs(self.search.moves:list { parties = {}, only = only }) do
        if move.words[2] == ref then self:after(path, move) end
    end
end

--- Sends each command of the policy, which may reward the orders so far, and then cancels those orders. With
--- `is_thorough`, it also sends the plugins' commands, and sends all of them for a further hold or booking.
function Beyond:redeem(path, is_thorough)
    local moves, world, only = self.search.moves, self.search.world, {}
    local count, party = #world.state.orders, moves.offers.parties[1]
    for _, command in ipairs(moves.commands) do
        only[command.name] = (command.is_custom == "policy" or is_thorough and command.is_custom) and true or nil
    end
    if not next(only) then return end
    local function cancel(longer, number)
        self:after(longer, number <= count and { kind = "drop", words = { "cancel", "$" .. number } } or nil,
            function(longest) cancel(longest, number + 1) end)
    end
    local function pay_and_cancel(longer)
        local newest = world.state.orders[count + 1]
        if not newest or newest.status ~= "held" then return cancel(longer, 1) end
        self:after(longer, { kind = "pay", words = { "confirm", newest.ref } }, function(paid) cancel(paid, 1) end)
    end
    local function send_each(longer, parties)
        for _, move in ipairs(moves:list { parties = parties, only = only }) do
            self:after(longer, move, pay_and_cancel)
        end
    end
    send_each(path, { party })
    for _, verb in ipairs(is_thorough and { "hold", "book" } or {}) do
        self:after(path, purchase(verb, party), function(longer) send_each(longer, {}) end)
    end
end

--- Tries every change. After each, it pays the holds, cancels each part of a split, and asks for `again`. After a
--- chargeback, it gets rid of the order.
function Beyond:change(path, again)
    local world = self.search.world
    local count = #world.state.orders
    local function finish(longer)
        local orders = world.state.orders
        for _, order in ipairs(orders) do
            if order.status == "held" or order.status == "expired" then
                self:after(longer, { kind = "pay", words = { "confirm", order.ref } })
            elseif order.status == "booked" and #orders > count and orders[#orders].status == "booked" then
                self:after(longer, { kind = "drop", words = { "cancel", order.ref } })
            end
        end
        if again then self:after(longer, purchase("book", again)) end
    end
    for _, move in ipairs(self.search.moves:list(CHANGES)) do
        local number = move.words and tonumber(move.words[2]:match "^%$(%d+)")
        if move.kind == "chargeback" and (number <= 1 or number >= count) then
            self:after(path, move, function(longer) self:dispose(longer, move.words[2]) end)
        elseif not number or number <= 1 or number >= count then
            self:after(path, move, finish)
        end
    end
end

--- Tries to get a party as at the start, although the path has used up a limit or a discount.
function Beyond:reset(path, party)
    local search = self.search
    self:change(path, party)
    for _, verb in ipairs { "book", "hold" } do -- Ending another order may reset a counter.
        self:after(path, purchase(verb, search.moves.offers.parties[1]), function(longer)
            local ref = "$" .. #search.world.state.orders
            local function again(longest) self:after(longest, purchase("book", party)) end
            for _, name in ipairs { "cancel", "release" } do
                self:after(longer, { kind = "drop", words = { name, ref } }, again)
            end
            self:after(longer, { kind = "holds expire", pass_ms = World.HOLD_MS }, again)
        end)
    end
end

--- Returns whether the outcome of the last step differs from that at the start, in a way that is new.
function Beyond:is_lead(path, bought, party)
    local outcome, usual = self.search.outcome, party.outcome
    if not outcome or outcome == usual or type(outcome) == "string" and type(usual) == "string" then return false end
    local text = ("%s %s %s"):format(path.moves[1].words[1], bought.name == party.name,
        type(outcome) == "string" and outcome or type(usual) == "string" and usual or outcome - usual)
    if self.differences[text] or #self.leads == LEADS_MAX then return false end
    self.differences[text], self.leads[#self.leads + 1] = true, { moves = path.moves, parties = { bought, party } }
    return true
end

--- Asks for each of `parties` after a path. If the outcome is not that at the start, it tries all changes around it.
function Beyond:follow(path, bought, parties)
    for _, party in ipairs(parties) do
        local is_lead = self.search.world:trying(function()
            local move = purchase("book", party)
            local longer = move and self.search:try(path, move)
            if not move or not self:is_lead(path, bought, party) then return false end
            if longer then self:change(longer) end
            return true
        end)
        if is_lead then
            self:reset(path, party)
            -- A discount for each customer is evaded only once both have had theirs.
            self:after(path, purchase("book", party, "bob"), function(longer) self:reset(longer, party) end)
        end
    end
end

--- Makes the purchases of a lead as holds, and pays for none until all are made. It goes on for as many again, because
--- each of the two customers may have a discount once.
---@param lead Lead
function Beyond:stockpile(lead)
    local world, count = self.search.world, #lead.moves
    local function pay(path, number)
        local order = world.state.orders[number]
        self:after(path, order and { kind = "pay", words = { "confirm", order.ref } }, function(longer)
            pay(longer, number + 1)
        end)
    end
    local function hold(path)
        local made = #path.moves
        if made == count + 1 or made == 2 * count + 1 then pay(path, 1) end
        if made <= 2 * count then self:after(path, purchase("hold", lead.parties[made < count and 1 or 2]), hold) end
    end
    if lead.moves[1].words[1] == "book" then hold(self.search.start) end
end

--- Returns the first party, and those with one ticket that differ from it in one respect or cannot be bought at first.
local function single_tickets(search)
    local offers, list = search.moves.offers, { search.moves.offers.parties[1] }
    local function add(group, kind, code)
        local party = offers:quoted({ { group = group, type = kind, count = 1 } }, { code })
        list[#list + 1] = party ~= list[1] and party or nil
    end
    for _, group in ipairs(offers.groups) do add(group) end
    for _, kind in ipairs(search.moves.venue.types) do add(offers.groups[1], kind) end
    for _, code in ipairs(search.moves.venue.codes) do add(offers.groups[1], nil, code) end
    return list
end

--- Changes in every way what goes on sale, or gets cheaper, only as the first date comes near.
function Beyond:buy_later(parties)
    local search, world, seen = self.search, self.search.world, {}
    local function buy(path, party)
        local tickets = Offers.tickets(party)
        local price, usual = tickets and world:quote(tickets, party.codes), party.outcome
        if type(price) ~= "number" or type(usual) == "number" and price >= usual then return end
        local difference = type(usual) == "number" and usual - price or usual
        if seen[difference] then return end
        seen[difference] = true
        for _, verb in ipairs { "book", "hold" } do
            self:after(path, purchase(verb, party), function(longer) self:change(longer) end)
        end
    end
    for _, minutes in ipairs(MINUTES_BEFORE) do
        local ms = search.moves.venue.start_ms - minutes * 60000 - world.house.now
        self:after(search.start, ms > 0 and { kind = "time passes", pass_ms = ms } or nil, function(path)
            for _, party in ipairs(parties) do buy(path, party) end
        end)
    end
end

--- Changes the telling purchases in every way, the best first.
---@param progress fun(search: Search)
function Beyond:widen(progress)
    local search = self.search
    local count, singles = self.parties_max, single_tickets(search)
    local function repeatedly(path, verb, party)
        if #path.moves > REPEATS_MAX then return end
        self:after(path, purchase(verb, party), function(longer)
            self:follow(longer, party, singles)
            if verb ~= "hold" then self:redeem(longer) end
            repeatedly(longer, verb, party)
        end)
    end
    local function buy_otherwise(path) -- With every command, such as `best` or one of a plugin.
        for _, move in ipairs(search.moves:list { parties = { singles[1] } }) do
            if move.words and not (move.words[2] or ""):find "^%$" then self:after(path, move) end
        end
    end
    search.is_learning = true
    if count > 0 then
        buy_otherwise(search.start)
        self:after(search.start, purchase("book", singles[1]), buy_otherwise)
        self:buy_later(table.move(singles, 1, #singles, 2, { search.moves.offers.parties[2] or singles[1] }))
    end
    for i, party in ipairs(search.moves.offers.parties) do
        for _, verb in ipairs { "book", "hold", i <= count // PARTIES_PER_PAID_ONE and "paid" or nil } do
            if i > count or search:is_late() then return end
            local known = #self.leads
            self:after(search.start, purchase(verb, party), function(path)
                self:change(path)
                if verb ~= "hold" and i > 1 then self:redeem(path) end
                self:follow(path, party, { party, table.unpack(singles) })
            end)
            if i == 1 then repeatedly(search.start, verb, party) end
            for k = known + 1, #self.leads do self:stockpile(self.leads[k]) end
        end
        self.parties = i
        progress(search)
    end
end

--- Returns the commands and the parties of one walk. A few of each reach further than all of them would.
function Beyond:choose(lead)
    local search, random = self.search, self.search.random
    local all, changes, parties = search.moves.offers.parties, { "time" }, { table.unpack(lead and lead.parties or {}) }
    for _ = #parties, random:int(1, 2) do parties[#parties + 1] = all[random:int(1, random:int(1, #all))] end
    local is_any = random:chance(15)
    for _, command in ipairs(search.moves.commands) do
        changes[#changes + 1] = (is_any or search.works[command.name]) and command.name or nil
    end
    changes[#changes + 1] = search.works.refund and "refund" or nil
    if is_any then return changes, { parties = parties, random = random }, true end
    local names = random:chance(70) and { "book", "book" } or { "book", "hold", "confirm" }
    for _ = 1, random:int(1, 3) do
        names[#names + 1] = random:pick(random:chance(40) and { "cancel", "give" } or changes)
    end
    return names, { parties = parties }
end

function Beyond:walk(useless)
    local search, world, random = self.search, self.search.world, self.search.random
    local lead = self.leads[1] and random:chance(70) and random:pick(self.leads) or nil
    local path, names, scope, is_any = search.start, self:choose(lead)
    for _, move in ipairs(lead and lead.moves or {}) do path = search:step(path, move) or path end
    search.moves.useless = is_any and {} or useless
    local length = WALK_STEPS + (lead and #lead.moves or 0)
    local function choose()
        scope.only = { [random:pick(names)] = true }
        local moves = search.moves:list(scope)
        return moves[1] and random:pick(moves)
    end
    --- A move that fails or has a finding is undone, and the walk goes on.
    local function play(before, move)
        local mark, now, state = world.house.store:mark(), world.house.now, world.state
        local longer = search:try(before, move)
        if longer then return #longer.moves < length and longer or nil end
        world.house.store:undo(mark)
        world.house.now, world.state = now, state
        return before
    end
    sequences.walk(path, WALK_STEPS * TRIES, choose, play)
end

--- Plays longer random sequences. Some have any seats, and the kinds that the reduced moves leave out.
---@param walks integer
---@param progress fun(search: Search)
function Beyond:wander(walks, progress)
    local search, useless = self.search, self.search.moves.useless
    search.is_learning = false
    for _ = 1, walks do
        if search:is_late() then break end
        search.world:trying(self.walk, self, useless)
        self.walks = self.walks + 1
        progress(search)
    end
    search.moves.useless = useless
end

return Beyond
