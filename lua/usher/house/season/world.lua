--- One season's house. It plays a move, reads what has changed, and lets the laws judge that. It draws nothing, so a
--- list of moves always plays in the same way.
local adapt = require("node.scripts.order_fields").adapt
local collections = require "base.collections"
local core = require "usher.house.core"
local did_you_mean = require "base.did_you_mean"
local explorer_features = require "usher.house.explorer.features"
local feature_files = require "base.feature_files"
local houses = require "usher.house.house"
local notation = require "usher.house.season.notation"
local parts_of = require "usher.house.season.parts"
local requests = require "usher.house.season.requests"
local script_side = require "usher.house.script_side"

local json = core.json

--- An order's response to `order` and to each of the parts' `views`, by the command's name. A rejected one is missing.
---@alias OrderViews table<string, any>

--- A request that has run.
---@class SeasonStep
---@field move SeasonMove
---@field at integer The time at which it began.
---@field who string
---@field words string[] With the real IDs.
---@field command? table The declaration, unless the request is an action or goes to a route.
---@field ok boolean
---@field text string The response as JSON, or the code and the message of a rejection.
---@field response? any
---@field code? string
---@field wrote? boolean Whether a command has changed anything. Nil for a node command that has not.
---@field dry_run? { ok: boolean, text: string, wrote: boolean } The same request, just before.
---@field again? { ok: boolean, text: string, wrote: boolean } And repeated with its ID.
---@field failure? string The error of a job, a timer or a route.
---@field entries table[] The new entries of the ledger.
---@field changed { id: string, before: OrderViews, now: OrderViews }[] The orders that it has named or changed.
---@field orders_after table<string, table|false> The last `order` of each that any request of its move has changed.

---@class SeasonFinding: BrokenLaw
---@field law string
---@field text string
---@field seed? integer
---@field kind string The same for findings that are probably the same fault.

---@class Season
---@field house House
---@field start integer The time at which it began.
---@field parts SeasonPart[]
---@field commands table<string, table> The declarations, by name.
---@field orders string[] The IDs of all orders so far, oldest first.
---@field views table<string, OrderViews>
---@field ledger table[] All entries so far, including retired ones.
---@field steps SeasonStep[] The step of each move.
---@field facts table<string, string[]> For each ID, the latest JSON texts that have mentioned it.
---@field responses_of table<string, string[]> The responses to writes, by the owner of the command.
---@field seen_at table<string, integer> Higher for an order that has changed later.
---@field touched_by table<string, table<string, true>> For each order, the owners of the commands that have changed it.
---@field undone_by table<string, string>
---@field sees_undoing table<string, string|SeasonExcuse>
---@field left_out table<string, string>
---@field not_found table<string, true> The commands that `read` has got NOTFOUND from.
---@field terms? string The policy's terms for giving tickets back, once it has some.
---@field excused table<string, string> The parts' `without_fee`.
---@field finding? SeasonFinding
---@field [string] any
local Season = {}
Season.__index = Season

local POLICY = [[local function price(_, _, place) return place.event.attributes.price or 0 end
return policy { late_confirm = true, wait_ttl = "15m", %s
    questions = { { "wish", "string" } },
    commands = { %s command { name = "delete-order", access = "admin", args = { { "order", "order" } },
        run = function(tx, req) tx:order_drop(req.order) return {} end } },
    rulesets = { taxed = { price = price, charges = { { text = "Fee", per = "order", price = 150, refundable = false },
        { text = "VAT", percent = 7, included = true } } } } }]]
local FACTS_MAX = 6
Season.GUESTS = { "$ann", "$bob", "$cy" }

---@class SeasonOptions
---@field parts SeasonPart[]
---@field laws table<string, SeasonLaw>
---@field on_step? fun(step: SeasonStep) Is called for each request, also within an action.
---@field accept? table<string, string>
---@field commands? string The source of further commands of the policy, each followed by a comma.

---@param options SeasonOptions
---@return Season
function Season.new(options)
    local keys = "price = price, " .. (explorer_features.policy_keys or "")
    local house = houses.new { policy = POLICY:format(keys, options.commands or ""),
        rows = { "A stalls: ........", "B best: ......" }, areas = { FLOOR = 20 }, events = {},
        now = "2027-01-04 10:00" }
    local self = setmetatable({ house = house, start = house.now, options = options, parts = options.parts,
        law_names = collections.sorted_keys(options.laws), actions = parts_of.merged(options.parts, "actions"),
        undone_by = parts_of.merged(options.parts, "undone_by"), view_names = {}, memories = {}, orders = {},
        sees_undoing = parts_of.merged(options.parts, "sees_undoing"),
        left_out = parts_of.merged(options.parts, "left_out"),
        views = {}, ledger = {}, steps = {}, facts = {}, ids = {}, names = {}, reads = {}, order_texts = {},
        plugins = {}, touched_by = {}, parsed_facts = {}, seen_at = {}, looks = 0, responses_of = {},
        not_found = {}, keys = keys, excused = parts_of.merged(options.parts, "without_fee") }, Season)
    for _, part in ipairs(self.parts) do
        collections.append(self.view_names, part.views or {})
        self.plugins[part.name] = part.plugin and part
    end
    for i, name in ipairs(Season.GUESTS) do
        local id = "guest-" .. ("abc"):sub(i, i):rep(32)
        self.ids[name], self.names[id] = id, name
    end
    script_side.of(house):current():add_built_in()
    self:read_commands()
    return self
end

local function deploy(self)
    self.house:deploy(POLICY:format(self.keys .. (self.terms or ""), self.options.commands or ""))
    return true
end

--- Deploys a policy under which an event without a ruleset has no prices, as under the default policy.
---@return true
function Season:drop_default_prices()
    self.keys = ""
    return deploy(self)
end

--- Deploys a policy with terms for giving tickets back.
---@param terms string The source of keys of the policy, each followed by a comma.
---@return true
function Season:adopt_terms(terms)
    self.terms = terms
    return deploy(self)
end

--- Returns the name of the feature or plugin that a command belongs to.
---@param command table
---@return string?
function Season.owner(command) return command.plugin or feature_files.feature_of_command(command.name) end

local declarations = {} -- By their JSON, because most seasons have the same.

function Season:read_commands()
    self.commands = {}
    for _, text in ipairs(script_side.of(self.house):ready():commands()) do
        declarations[text] = declarations[text] or json.decode(text)
        self.commands[declarations[text].name] = declarations[text]
    end
end

--- Returns the response of a command that only reads, and its JSON. Returns nil and the code if it is rejected, or
--- if there is no such command.
---@param ... string
---@return any response
---@return string text
function Season:try_read(...)
    local key = table.concat({ ... }, "\0")
    local read = self.reads[key]
    if not read then
        local ok, text, code = requests.command(self, { ... }, requests.ADMIN)
        read = { ok and adapt(json.decode(text)) or nil, ok and text or code }
        self.reads[key] = read
        if code == "INTERNAL" then self:report("errors", (...), ("%s: %s"):format(table.concat({ ... }, " "), text)) end
    end
    return read[1], read[2]
end

--- Like `try_read`, for a command that must exist by the end of the season. Its plugin may not be installed yet.
---@param name string
---@param ... string
---@return any response
---@return string text
function Season:read(name, ...)
    local response, text = self:try_read(name, ...)
    if text == "NOTFOUND" then self.not_found[name] = true end
    return response, text
end

--- Raises an error if `read` was given a command that does not exist, because a law would then check nothing.
function Season:check_reads()
    for _, name in ipairs(collections.sorted_keys(self.not_found)) do
        if not self.commands[name:gsub("^usher:", "")] then
            error(("season:read: unknown command '%s'%s\nIf it belongs to another plugin, name that in `season.needs`.")
                :format(name, did_you_mean.hint(name, self.commands)), 0)
        end
    end
end

--- Returns whether a step's command undoes another.
---@param step SeasonStep
---@return boolean
function Season:is_undoing(step)
    for _, name in pairs(self.undone_by) do
        if name == step.words[1] then return true end
    end
    return false
end

--- Shows the whole store to some of the functions that an export's visitor has (features/export/native_types.lua).
---@param visitor table<string, function> With `value`, it sees every key.
function Season:scan(visitor)
    local prefixes = { visitor.value and "" }
    self.house.store:scan(visitor, table.unpack(prefixes))
end

-- ---- Names ----

--- Replaces the random IDs in a text by their names.
---@param text string
---@return string
function Season:named(text) return (text:gsub("%w[%w-]+", self.names)) end

local function resolved(self, text) return (text:gsub("%$%a+[%d_]*", self.ids)) end

--- Returns whether a word looks like a random ID, or like a serial number with a random suffix.
---@param word string
---@return any
function Season.is_random(word)
    return #word >= 12 and (word:find "^[%u%d-]+$" and not word:find "^%d+%-%d%d%-%d%dT"
        or word:find(("%x"):rep(12) .. "$")) or word:find "^%d+%-%d%d%d%d%d%d$"
end

--- Names the new IDs in a response, and notes it as a fact about all its IDs.
local function learn(self, text)
    for field, id in text:gmatch '"([%a_]+)":"([%w-]+)"' do
        if not self.names[id] and Season.is_random(id) then
            local stem, count = "$" .. field:gsub("_", "") .. self.move.label, 1
            local name = stem
            while self.ids[name] do name, count = ("%s_%d"):format(stem, count + 1), count + 1 end
            self.ids[name], self.names[id] = id, name
        end
        if self.names[id] then
            local facts = self.facts[id] or {}
            if facts[#facts] ~= text then facts[#facts + 1] = text end
            if #facts > FACTS_MAX then table.remove(facts, 1) end
            self.facts[id] = facts
        end
    end
end

-- ---- Observing ----

local function read_ledger(self, step)
    repeat
        local last = self.ledger[#self.ledger] or { entry = 0 }
        local page = self:read("usher:ledger", "--after", tostring(last.entry))
        for _, entry in ipairs(page) do
            if not entry.more then self.ledger[#self.ledger + 1], step.entries[#step.entries + 1] = entry, entry end
        end
    until not (page[1] and page[#page].more)
end

local function read_order(self, id)
    local order, text = self:read("usher:order", id)
    return order, (text:gsub('"index":%d+', ""))
end

local function look_at(self, step, id)
    local views = {}
    views.order, self.order_texts[id] = read_order(self, id)
    if not self.views[id] then table.insert(self.orders, id) end
    learn(self, self.order_texts[id])
    for _, name in ipairs(views.order and self.view_names or {}) do
        local view, text = self:read("usher:" .. name, id)
        views[name] = view
        if view then learn(self, text) end
    end
    table.insert(step.changed, { id = id, before = self.views[id] or {}, now = views })
    self.looks, self.orders_after[id] = self.looks + 1, views.order or false
    self.views[id], self.seen_at[id] = views, self.looks
end

--- A node command, or a request that names no order or calls something off, may have changed any, so all are compared.
local function observe(self, step)
    local is_seen = {}
    local function see(id)
        if is_seen[id] then return end
        is_seen[id] = true
        look_at(self, step, id)
    end
    learn(self, step.text)
    read_ledger(self, step)
    for id in step.text:gmatch '"order":"(%w+)"' do see(id) end
    for _, word in ipairs(step.words) do
        if self.views[word] then see(word) end
    end
    local names_order = next(is_seen) and step.wrote and not self.undone_by[step.words[1]]
        and (step.command or {}).kind ~= "node"
    for _, entry in ipairs(step.entries) do
        see(entry.order)
        learn(self, json.encode(entry))
    end
    for _, id in ipairs(not names_order and self.orders or {}) do
        if self.views[id].order and select(2, read_order(self, id)) ~= self.order_texts[id] then see(id) end
    end
    -- Any request can free seats, of which the waiting list makes a hold.
    for _, order in ipairs((self:read("usher:orders", table.unpack(names_order and { "--status=held" } or {})))) do
        if order.order and not self.views[order.order] then see(order.order) end
    end
end

-- ---- Playing ----

--- Records a broken law, unless there is one already or it is accepted.
---@param law string
---@param request string The name of the request.
---@param text string
function Season:report(law, request, text)
    local accept = self.options.accept or {}
    if self.finding or not self.options.laws[law] or accept[law] or accept[law .. ":" .. request] then return end
    text = self:named(text)
    local gist = text:match "[^\n{]*":gsub("%$?%w[%w_-]*", function(word)
        return (word:find "^%$" or Season.is_random(word)) and ""
    end)
    self.finding = { law = law, text = text, kind = ("%s %s %s"):format(law, request, (gist:gsub("%-?[%d.]+", ""))) }
end

--- Sends one request, and checks the laws. An action calls it for each of its requests.
---@param who string
---@param request string|string[]
---@return SeasonStep
function Season:send(who, request)
    local step = { move = self.move, at = self.house.now, who = resolved(self, who), words = {}, entries = {},
        changed = {}, orders_after = self.orders_after }
    for i, word in ipairs(notation.words(request)) do step.words[i] = resolved(self, word) end
    self.sent = self.sent + 1
    requests.send(self, step, self.move.label * 1000 + self.sent)
    if step.ok and step.wrote ~= false or step.wrote or step.command and step.command.kind == "node" then
        self.reads = {}
        observe(self, step)
    end
    local owner = step.ok and (step.wrote or step.entries[1]) and step.command and Season.owner(step.command)
    if owner then self.responses_of[owner] = collections.append(self.responses_of[owner] or {}, { step.text }) end
    for _, change in ipairs(owner and step.changed or {}) do
        self.touched_by[change.id] = self.touched_by[change.id] or {}
        self.touched_by[change.id][assert(owner)] = true
    end
    if self.options.on_step then self.options.on_step(step) end
    for _, name in ipairs(self.law_names) do
        self.memories[name] = self.memories[name] or {}
        local problem = not self.finding and self.options.laws[name](self, step, self.memories[name])
        if problem and type(problem) ~= "string" then
            error(("the law `%s` returned a %s; return a text that says what is wrong, or nil if it holds")
                :format(name, type(problem)), 0)
        end
        if problem then self:report(name, step.words[1], problem) end
    end
    return step
end

--- Plays a move, as usher.house.sequences asks.
---@param move SeasonMove
---@return Season, SeasonFinding?
function Season:play(move)
    self.move, self.sent, self.orders_after = move, 0, {}
    table.insert(self.steps, self:send(move.who, move.words))
    return self, self.finding
end

return Season
