--- Plays sequences of moves, and collects those after which a rule or a price is evaded.
local Direct = require "usher.house.explorer.direct"
local features = require "usher.house.explorer.features"
local Moves = require "usher.house.explorer.moves"
local Offers = require "usher.house.explorer.offers"
local property = require "usher.house.holds"
local Random = require "usher.house.random"
local sequences = require "usher.house.sequences"
local sorted_keys = require("base.collections").sorted_keys
local World = require "usher.house.explorer.world"

---@class Finding: BrokenLaw
---@field kind "rule"|"price"|"refund"|"error"|"property"
---@field name string What `accept` calls it.
---@field text string
---@field advice? string
---@field is_closed_sale? boolean The rule would have sold the tickets earlier.
---@field script? string Its moves as lines for `house:play`, once the search has ended.
---@field others? Finding[] Further ways around the same rule, once the search has ended.
---@field moves Move[]
---@field changes table<string, true> What the moves did to orders, such as "split".

--- A sequence of moves that the world has played.
---@class Path: Reach
---@field changes table<string, true>
---@field is_indirect? boolean It has more than plain bookings and passing time.
---@field has_custom? string|false It has a command of the policy or a plugin.
---@field excused table<string, true> The rules that reject what such a command has sold.
---@field discount integer Savings that are meant: those of purchases by such commands, which are direct too, and
--- the fees that stay with a hold when a part is split off.
---@field perk? { at: integer, saving: integer, order?: integer, is_earned?: boolean } The last move that has added
--- such a saving.
---@field has_answers? boolean

---@class Search
---@field world World
---@field spare World It stays at the start, for shortening a finding in the middle of a search.
---@field moves Moves
---@field direct Direct
---@field options table
---@field random table
---@field start Path
---@field accepted table<string, true> The names in `accept` that have matched a finding.
---@field findings Finding[]
---@field is_learning? boolean Whether kinds of moves that keep failing are left out from now on.
---@field expanded integer The states whose moves were listed.
---@field offered integer Those moves.
---@field states integer
---@field depth integer The length up to which it has tried all sequences.
---@field deadline number The CPU time at which the current part of the search stops.
---@field is_cut? boolean Whether a part has stopped for that reason.
---@field tried integer The moves that were sent, whether or not they were rejected.
---@field sells? boolean Whether a customer has booked anything while the search was learning.
---@field rejection? string The first rejection in that time.
---@field failures table<string, number> For each kind of move, how often it has made no sense, unless it ever has.
---@field outcome? integer|string What the last step has cost if it was a purchase, as in World:quote.
---@field works table<string, true> The commands that have changed a state.
local Search = {}
Search.__index = Search

local LEARNING_WALKS, LEARNING_STEPS, FAILURES_MAX = 20, 3, 6
local JUDGEMENTS = { DENIED = true, LIMIT = true, INTERNAL = true }
local CHARGEBACK_ADVICE = "No rule can reject a chargeback, and a rule that is already broken stops only a move."
local SPELLING_ADVICE = "`ask.codes` has the codes as they were typed. Use `codes.has`, which ignores case."

---@param venue Venue
---@param options ExploreOptions
---@param ran? table<string, true> As for World.new.
---@return Search
function Search.new(venue, options, ran)
    local world = World.new(venue, ran)
    local moves, spare = Moves.new(world, venue), World.new(venue)
    spare.has_guests = world.has_guests
    return setmetatable({ world = world, spare = spare, moves = moves, direct = Direct.new(venue, world, moves:list()),
        options = options, random = Random.new(options.seed or 1), findings = {}, accepted = {}, works = {},
        failures = {}, states = 0, tried = 0, depth = 0, deadline = math.huge,
        start = { moves = {}, changes = {}, times = { world.house.now }, guests_only = true, discount = 0,
            excused = {} } }, Search)
end

local function with(list, value) return table.move({ value }, 1, 1, #list + 1, { table.unpack(list) }) end
local function same(a, b) return table.concat(a, " ") == table.concat(b, " ") end
local function is_live(order) return order.status == "held" or order.status == "booked" end

--- Returns what a move did to existing orders, and the customers whose bookings it changed.
local function compare(before, after)
    local changes, owners = {}, {}
    for i, order in ipairs(after.orders) do
        local old = before.orders[i]
        if old and is_live(old) then
            local is_split = #after.orders > #before.orders and is_live(after.orders[#after.orders])
            if not is_live(order) or #order.tickets < #old.tickets then
                changes[is_live(order) and is_split and "split" or "cancel"] = order.status ~= "expired" or nil
            elseif not same(order.tickets, old.tickets) then
                changes.move = true
            elseif order.status == old.status and order.balance > old.balance and order.cost == old.cost then
                changes.chargeback = true
            elseif order.cost ~= old.cost then
                changes.reprice = true
            end
            if order.customer ~= old.customer then changes.give = true end
        end
        local was_booked, is_booked = old and old.status == "booked", order.status == "booked"
        if was_booked ~= is_booked
            or is_booked and (order.customer ~= old.customer or not same(order.tickets, old.tickets)) then
            if is_booked then owners[order.customer] = true end
            if was_booked then owners[old.customer] = true end
        end
    end
    return changes, owners
end

--- Plays a move, and pays its hold if it says so. The results are those of World:play.
local function play(world, move)
    local count = #world.state.orders
    local ok, result, message, rule = world:play(move)
    if not ok or not move.pay then return ok, result, message, rule end
    local order = world.state.orders[count + 1]
    if not order or order.status ~= "held" then return false, "CONFLICT" end
    return world:play { words = { "confirm", order.ref } }
end

function Search:is_late()
    local is_late = os.clock() > self.deadline
    self.is_cut = self.is_cut or is_late
    return is_late
end

function Search:play(move)
    self.tried = self.tried + 1
    return play(self.world, move)
end

local function is_misspelled(world, words)
    local code = words[#words - 1] == "--code" and words[#words]
    return code and (world.spelling[code:lower()] or code) ~= code
end

--- Returns the tickets that live orders have after a move, and had not before it.
local function taken_by(before, after)
    local had, taken = {}, {}
    for _, order in ipairs(before.orders) do
        for _, ticket in ipairs(is_live(order) and order.tickets or {}) do had[ticket] = (had[ticket] or 0) + 1 end
    end
    for _, order in ipairs(after.orders) do
        for _, ticket in ipairs(is_live(order) and order.tickets or {}) do
            had[ticket] = (had[ticket] or 0) - 1
            if had[ticket] < 0 then taken[#taken + 1] = ticket end
        end
    end
    return taken
end

local function extended(path, move, before, world)
    local after, now = world.state, world.house.now
    local changes, owners = compare(before, after)
    local is_change, has_moved = next(changes) ~= nil, changes.move
    for name in pairs(path.changes) do changes[name] = true end
    local made, longer = after.orders[#before.orders + 1], { moves = with(path.moves, move), changes = changes,
        guests_only = path.guests_only, discount = path.discount, has_custom = path.has_custom or move.is_custom,
        excused = path.excused, perk = path.perk, has_answers = path.has_answers or move.has_answers }
    longer.times = now > path.times[#path.times] and with(path.times, now) or path.times
    longer.taken = with(path.taken or {}, taken_by(before, after))
    longer.is_indirect = path.is_indirect
        or move.words and (move.words[1] ~= "book" or is_misspelled(world, move.words))
    if has_moved or made and not is_change and made.tickets[1] then
        longer.guests_only = path.guests_only and move.guest ~= nil
    end
    for i, old in ipairs(made and made.status == "held" and before.orders or {}) do
        local order = after.orders[i]
        local is_source = old.status == "held" and #order.tickets < #old.tickets
        if is_source then longer.discount = longer.discount + order.fees end
    end
    return longer, owners, made ~= nil and not is_change, is_change
end

--- Returns a finding if the last move has left a customer with bookings that they could not have bought directly.
function Search:evaded_rule(path, customer, earlier, before)
    local rejection = self.direct:rejection(self.world.state, customer, path)
    if not rejection or rejection.reason == "single_seat_left" then return nil end
    -- Only the move that breaks the rule is a finding, and not those that follow a purchase by other means.
    if self.direct:rejection(before, customer, earlier) then return nil end
    return { kind = "rule", name = rejection.rule, advice = path.changes.chargeback and CHARGEBACK_ADVICE or nil,
        text = ("%s has tickets that cannot be bought directly: %s"):format(customer, rejection.message) }
end

--- Returns whether a move after a path runs a rule, or might.
function Search:runs_rule(path, move, name)
    local world = self.direct.start
    return (world:trying(function()
        for _, earlier in ipairs(path.moves) do play(world, earlier) end
        local ok, response = world:send { words = with(move.words, "--dry-run"), guest = move.guest }
        return not ok or name == "policy" or response:find(('"rule":%q'):format(name), 1, true) ~= nil
    end))
end

--- Returns the file and line that Lua has put before an error. Without them, the whole text tells errors apart.
local function location_of(text) return text:match "[%w_./-]+%.lua:%d+" or text end

local function used_void_card(move, before, response)
    local number = move.words and move.words[#move.words]:match "^%$(%d+)%.card$"
    local order = number and before.orders[tonumber(number)]
    return order and (order.status ~= "booked" or order.balance > 0) and response:find '"codes_applied":%["'
end

local function is_subset(set, other)
    for key in pairs(set) do
        if not other[key] then return false end
    end
    return true
end

--- Returns what a way around a rule uses: its changes, holds that it confirms, and commands that are not built in.
local function means_of(finding)
    local means = {}
    for change in pairs(finding.changes) do means[change] = true end
    for _, move in ipairs(finding.moves) do
        if move.is_custom then means[move.words[1]] = true end
        if move.pay or move.words and move.words[1] == "confirm" then means.confirm = true end
    end
    return means
end

local function has_same_cause(earlier, finding)
    if earlier.kind ~= finding.kind then return false end
    if finding.name:find "^price:" and earlier.name:find "^price:" then
        return is_subset(earlier.changes, finding.changes)
    end
    return earlier.name == finding.name and (finding.kind ~= "rule" or is_subset(means_of(earlier), means_of(finding)))
end

--- Returns whether a command has given its saving only because of orders that have all ended since.
function Search:is_unearned(path)
    local perk, orders, world = path.perk, self.world.state.orders, self.direct.start
    for i, order in ipairs(orders) do
        if i ~= perk.order and (is_live(order) or order.has_items) then return false end
    end
    if perk.is_earned ~= nil then return perk.is_earned end
    local named = orders[tonumber((path.moves[perk.at].words[2] or ""):match "^%$(%d+)$")]
    if named then return named.status == "cancelled" end
    return (world:trying(function()
        for i, move in ipairs { table.unpack(path.moves, 1, perk.at) } do
            if move.is_custom and table.concat(move.words, " "):find "%$" then return false end
            if move.is_custom or move.pass_ms then
                local ok, code = play(world, move)
                if i == perk.at then return not ok and JUDGEMENTS[code] end
            end
        end
    end))
end

--- Returns whether a command for an order lowers its price only because there are other orders.
function Search:needs_other_orders(move, order)
    local world = self.direct.start
    return (world:trying(function()
        local verb = order.status == "held" and "hold" or "book"
        if not world:play { words = World.purchase(verb, order.customer, order.tickets, order.codes) } then
            return false
        end
        local cost = world.state.orders[1].cost
        world:play { guest = move.guest, words = { move.words[1], "$1", table.unpack(move.words, 3) } }
        return world.state.orders[1].cost >= cost
    end))
end

--- Returns whether any ticket costs more now than at the start.
function Search:has_price_risen()
    local offers = self.moves.offers
    for _, group in ipairs(offers.groups) do
        local party = offers.known[Offers.party { { group = group, count = 1 } }.name]
        local tickets = party and math.type(party.outcome) and Offers.tickets(party)
        local price = tickets and self.world:quote(tickets, {}, true)
        if math.type(price) and price > party.outcome then return true end
    end
    return false
end

--- Adds to the path what its last move has taken off an order on purpose. A command that keeps a record of it redeems
--- something, such as points. A swap credits a difference of today's prices, so it keeps the price before a rise.
function Search:keep_reduction(path, before)
    local move, after = path.moves[#path.moves], self.world.state
    for i, old in ipairs(move.words and before.orders or {}) do
        local order = after.orders[i]
        local saving = is_live(order) and order.tickets[1] and old.cost - order.cost or 0
        if saving > 0 and move.words[1] == "swap" and self:has_price_risen() then
            path.discount = path.discount + saving
        elseif saving > 0 and move.is_custom and move.words[2] == old.ref and after.data ~= before.data
            and same(order.tickets, old.tickets) then
            path.discount = path.discount + saving
            path.perk = { at = #path.moves, saving = saving, order = i, is_earned = self:needs_other_orders(move, old) }
        end
    end
end

--- Returns a finding if the only order could not have been bought with its answers, or only for more.
function Search:evaded_by_answers(path)
    local order = self.world.state.orders[1]
    if not order or order.status ~= "booked" or self.world.state.orders[2] then return nil end
    local price, rejection = self.direct:price_with_answers(order, path)
    local advice = (features.advice or {})[path.moves[#path.moves].words[1]]
    if rejection and rejection.reason ~= "single_seat_left" then
        return { kind = "rule", name = rejection.rule,
            text = ("%s has answers that cannot be given directly: %s"):format(order.customer, rejection.message) }
    end
    local cost = order.cost + order.item_total
    return price and price > cost + #order.tickets and { kind = "price", name = "answers", advice = advice,
        text = ("the tickets cost %d, but %d if they are bought with these answers"):format(cost, price) } or nil
end

--- Returns a finding if the customers have paid less than direct purchases cost. If `is_meant`, the last move is a
--- command that sells or rewards on its own terms, and the path keeps the saving instead. `unspent` is credit that
--- only the policy knows about.
function Search:evaded_price(path, is_meant, made, unspent)
    local changes, discount, credit, cards = sorted_keys(path.changes), path.discount, self.world:credit()
    local finding = { kind = "price", changes = path.changes,
        name = "price:" .. (changes[1] and table.concat(changes, "+") or path.moves[2] and "hold" or "book") }
    for _, earlier in ipairs(self.findings) do
        if has_same_cause(earlier, finding) and not is_meant then return nil end -- A proof takes long.
    end
    if path.perk and not is_meant and path.changes.cancel and self:is_unearned(path) then
        discount = discount - path.perk.saving
    end
    local cost = discount
    for _, order in ipairs(self.world.state.orders) do
        if order.status == "booked" or order.status == "cancelled" then cost = cost + order.cost end
        if unspent and order.status == "cancelled" then cost = cost + math.max(order.balance, 0) end
    end
    -- A command may record a real payment, by a method of its own.
    cost = cost - (path.has_custom and math.min(credit, cards) or credit) - (unspent or 0)
    local direct = self.direct:price_above(self.world.state, path, cost, is_meant)
    if direct and is_meant then
        path.discount, path.perk = discount + direct - cost, { at = #path.moves, saving = direct - cost, order = made }
    end
    if not direct or is_meant then return nil end
    for _, move in ipairs(path.moves) do
        if move.words and is_misspelled(self.world, move.words) then finding.advice = SPELLING_ADVICE end
    end
    finding.text = unspent and ("this brings credit of %d, which is %d more than it has cost"):format(unspent,
        direct - cost) or ("the tickets cost %d, but %d if they are bought directly"):format(cost - discount, direct)
    return finding
end

--- Leaves out a kind of move that keeps failing for other reasons than the policy's judgement.
function Search:note_sense(kind, has_sense)
    self.failures[kind] = has_sense and -math.huge or (self.failures[kind] or 0) + 1
    if self.is_learning and self.failures[kind] >= FAILURES_MAX then self.moves.useless[kind] = true end
end

--- Describes a successful move for the author's `holds`. The further arguments are the results of World:play.
local function step_for_holds(move, user, ...)
    local line = move.words and { table.unpack(move.words) } or { "pass", ("%dm"):format(move.pass_ms // 60000) }
    local is_customers = move.words and not move.is_venue
    return { line = line, user = user, judged = is_customers and property.judged(line[1], ...) or {} }
end

--- Plays a move. Returns the longer path or nil, and a finding or nil. The caller undoes the move.
---@param path Path
---@param move Move
---@return Path?, Finding?
function Search:step(path, move)
    local world = self.world
    local before, user = world.state, self.options.holds and world:sender(move)
    local ok, result, message, rule = self:play(move)
    local function found(finding, longer)
        finding.moves, finding.changes = with(path.moves, move), (longer or path).changes
        return nil, finding
    end
    self:note_sense(move.kind, ok or rule or JUDGEMENTS[result])
    self.outcome = not ok and (rule or JUDGEMENTS[result] and result) or nil
    if not ok then
        if result ~= "INTERNAL" then return nil end
        return found { kind = "error", name = location_of(message), text = message }
    end
    if world.state.key == before.key and not move.is_scenery then return nil end
    if move.words then self.works[move.words[1]] = true end
    local longer, owners, is_purchase, is_change = extended(path, move, before, world)
    self:keep_reduction(longer, before)
    self.outcome = is_purchase and world.state.orders[#world.state.orders].cost or nil
    local why = self.options.holds and world:trying(property.violation, self.options.holds, world.house,
        step_for_holds(move, user, result, message, rule))
    if why then return found({ kind = "property", name = "holds", text = why }, longer) end
    if used_void_card(move, before, result) then
        local text = "a gift card or pass pays, but is not paid for"
        return found({ kind = "price", name = "gift-card", text = text }, longer)
    end
    if not longer.is_indirect then return longer end
    if longer.has_answers then
        local finding = self:evaded_by_answers(longer)
        if finding then return found(finding, longer) end
        return longer
    end
    local is_custom_purchase = is_purchase and move.words and move.words[1] ~= "book"
    for _, customer in ipairs(sorted_keys(owners)) do
        local finding = self:evaded_rule(longer, customer, path, before)
        if finding and is_custom_purchase then
            -- A rule may prefer one command, and a plugin may sell on its own terms.
            if move.is_custom ~= "policy" or self:runs_rule(path, move, finding.name) then
                longer.excused = setmetatable({ [finding.name] = true }, { __index = longer.excused })
            end
            finding.advice = ("The command %s does not run this rule."):format(move.words[1])
        end
        if finding and not longer.excused[finding.name] then return found(finding, longer) end
    end
    local is_reward = move.is_custom and not is_change and world.state.earned[1] and world.state.data ~= before.data
    local may_save = next(owners) or longer.changes.reprice or world.state.earned[#before.earned + 1] or is_reward
    local finding = may_save
        and self:evaded_price(longer, is_custom_purchase or is_reward, is_purchase and #world.state.orders or nil)
    if finding then return found(finding, longer) end
    return longer
end

--- Plays a move, and keeps its finding if that is new. Returns the longer path, if there is one.
---@return Path?
function Search:try(path, move)
    local longer, finding = self:step(path, move)
    if finding then self:report(finding) end
    return longer
end

function Search:report(finding)
    finding = self:is_new(finding) and (#finding.moves > 2 and self:shrink(finding) or finding)
    if finding and self:is_new(finding) then table.insert(self.findings, finding) end
end

--- Returns whether a finding is neither accepted nor known.
function Search:is_new(finding)
    local accept = self.options.accept or {}
    local name = accept[finding.name] and finding.name
    for _, move in ipairs(finding.kind == "error" and {} or finding.moves) do
        name = name or move.words and accept[move.words[1]] and move.words[1]
    end
    if name then self.accepted[name] = true end
    for _, earlier in ipairs(self.findings) do
        if has_same_cause(earlier, finding) then return false end
    end
    return not name
end

--- Tries every move in the states of a few random walks. The reduced moves then leave out each kind that has never
--- reached a state of its own, unless rules have rejected it every time.
function Search:learn()
    local world, verdicts = self.world, {}
    local function try(move, reached, by_command)
        local key, verdict = world.state.key, verdicts[move.kind] or {}
        local ok, code, message = self:play(move)
        verdicts[move.kind], verdict.is_judged = verdict, verdict.is_judged or JUDGEMENTS[code]
        if not ok and JUDGEMENTS[code] then self.rejection = self.rejection or message end
        if not ok or world.state.key == key then return end
        for _, order in ipairs(world.state.orders) do self.sells = self.sells or order.status == "booked" end
        local name = move.words and move.words[1] or "time"
        self.works[name], verdict.works = true, true
        if reached[world.state.key] then return end
        reached[world.state.key], verdict.is_own, by_command[name] = true, true, by_command[name] or {}
        table.insert(by_command[name], move)
    end
    local learned = {}
    local function walk()
        for _ = 1, LEARNING_STEPS do
            local by_command = learned[world.state.key]
            if not by_command then
                local reached = {}
                by_command = {}
                for _, move in ipairs(self.moves:list()) do world:trying(try, move, reached, by_command) end
                learned[world.state.key] = by_command
            end
            if not next(by_command) then return end
            self:play(self.random:pick(by_command[self.random:pick(sorted_keys(by_command))]))
        end
    end
    for _ = 1, LEARNING_WALKS do world:trying(walk) end
    local has_use = {}
    for kind, verdict in pairs(verdicts) do
        local is_useful = verdict.is_own or verdict.is_judged and not verdict.works or false
        self.moves.useless[kind], self.moves.twins[kind] = not is_useful or nil, not is_useful and verdict.works or nil
        has_use[kind:match "%S+"] = has_use[kind:match "%S+"] or is_useful
    end
    for _, command in ipairs(self.moves.commands) do command.is_useless = has_use[command.name] == false end
end

--- Tries all sequences of up to `depth` reduced moves, the shortest first.
---@param depth integer
---@param progress fun(search: Search, depth: integer)
function Search:exhaust(depth, progress)
    local world = self.world
    for limit = 1, depth do
        local seen = {} -- For each state, the most moves that were left when it was reached.
        local function visit(path, left, move)
            if move then
                path = self:try(path, move)
                if not path then return end
            end
            local key = ("%s%s %d"):format(world.state.key, Direct.text_of(path), path.discount)
            if (seen[key] or -1) >= left and self.options.skip ~= false then return end
            if not seen[key] then self.states = self.states + 1 end
            seen[key] = left
            if left == 0 or limit > 1 and self:is_late() then return end
            progress(self, limit)
            local moves = self.moves:list()
            self.expanded, self.offered = self.expanded + 1, self.offered + #moves
            for _, next_move in ipairs(moves) do world:trying(visit, path, left - 1, next_move) end
        end
        local states, expanded, offered = self.states, self.expanded, self.offered
        self.states, self.expanded, self.offered = 0, 0, 0
        visit(self.start, limit)
        if self.is_cut then
            self.states, self.expanded, self.offered = states, expanded, offered
            return
        end
        self.depth = limit
    end
end

--- Returns the finding that a sequence ends with or passes, if any.
function Search:replay(moves)
    local world = self.world
    self.world, self.spare = self.spare, world
    local function step(path, move) return self:step(path, move) end
    local found = self.world:trying(sequences.replay, self.start, moves, step)
    self.world, self.spare = world, self.world
    return found
end

--- Returns the moves without the i-th and those that name the order `made`. Later orders are renumbered.
local function without(moves, i, made)
    local function renumbered(word)
        return (word:gsub("^%$(%d+)", function(n) return "$" .. (tonumber(n) > made and n - 1 or n) end))
    end
    local rest = {}
    for k, move in ipairs(moves) do
        if k ~= i and not (table.concat(move.words or {}, " ") .. " "):find("%$" .. made .. "%D") then
            local copy = { kind = move.kind, pay = move.pay, is_venue = move.is_venue, pass_ms = move.pass_ms,
                is_custom = move.is_custom, is_scenery = move.is_scenery, has_answers = move.has_answers,
                guest = move.guest and renumbered(move.guest), words = move.words and {} }
            for w, word in ipairs(move.words or {}) do copy.words[w] = renumbered(word) end
            rest[#rest + 1] = copy
        end
    end
    return rest
end

--- Which order a move has made is not known, so this tries each.
local function each_without(moves, i)
    local rests = {}
    for made = #moves, 1, -1 do rests[#rests + 1] = without(moves, i, made) end
    return rests
end

function Search:shrink(finding)
    return sequences.shrink(finding, { without = each_without, replay = function(moves, longer)
        local found = self:replay(moves)
        return found and (found.name == longer.name or found.kind == "price" and longer.kind == "price") and found
    end })
end

return Search
