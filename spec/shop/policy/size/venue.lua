--- A venue with every feature and shipped plugin, which can grow, and the requests that its declarations allow.
local collections = require "base.collections"
local core = require "usher.house.core"
local Draw = require "usher.house.season.draw"
local kinds = require "base.argument_kinds"
local moves = require "usher.house.season.moves"
local node_commands = require "spec.shop.functional.size.node_commands"
local notation = require "usher.house.season.notation"
local parts_of = require "usher.house.season.parts"
local plugin_keys = require "features.plugins.stored"
local plugin_work = require "spec.shop.policy.size.plugin_work"
local prepared = require "spec.shop.policy.size.prepared"
local Random = require "usher.house.random"
local requests = require "usher.house.season.requests"
local script_side = require "usher.house.script_side"
local Season = require "usher.house.season.world"

local BUSY, DAY_MS = "final-1", 86400000
local TRIES, ROUTE_TRIES, VARIANTS_MAX, MOVES = 30, 6, 5, 200
local IS_LEFT_OUT = collections.set_of "watch monitor add-job crowd timed-work" -- Two never end.
for _, line in ipairs(node_commands) do IS_LEFT_OUT[line:match "%S+"] = true end
local BUSY_EVENT = {
    'add-chart arena {"rows":[{"row":"A","seats":30}],"areas":[{"name":"FLOOR","capacity":2000}]}',
    'add-chart stadium {"rows":[{"row":"B","seats":30}],"areas":[{"name":"FLOOR","capacity":2000}]}',
    'set-price-list final {"currency":"EUR","prices":{"default":"9"},\z
        "types":[{"type":"child","name":"Child","prices":{"default":"5"}}]}',
    "add-production final --title Final --chart arena --zone UTC", "add-dates final 2027-02-01T19:30 2027-02-02T19:30",
    "set-production final --status published", "book final-1 $ann A1 A2 --method cash", "book final-1 bob A3 --unpaid",
    "hold final-1 $cy A4 A5", "block final-1 A6",
}

local COMMANDS = [[
command { name = "crowd", args = { { "event", "event" }, { "from", "int" } }, run = function(tx, req)
    for i = req.from, req.from + 19 do
        local order = { customer = "fan" .. i, seats = { { event = req.event, area = "FLOOR", count = 1 } },
            rules = false }
        if i % 4 == 0 then tx:hold(order) else tx:book(order) end
    end
    return {}
end },
command { name = "add-job", args = { { "queue", "string" }, { "data", "json" } }, run = function(tx, req)
    tx:job_add(req.queue, json.decode(req.data))
    return {}
end },
command { name = "timed-work", access = "admin", args = { { "number", "int" } }, run = function(tx, req)
    local work = require("engine.timed_work").load { keep_contacts_ms = 1 }[req.number] or deny "there is no more"
    if not work.at_key_time or tx:key_at(work.prefix, 1) then work.run(tx) end
    return { prefix = work.prefix }
end },]]

local Venue = {}
Venue.__index = Venue

--- Plays the set-up and the first moves of a season in which all parts take part.
---@param commands string Further commands of the policy.
function Venue.new(commands)
    local parts, values = parts_of.all(), {}
    for _, part in ipairs(parts) do
        part.always = true
        for kind, source in pairs(part.values or {}) do
            values[kind] = collections.append(values[kind] or {}, { source })
            values[kind][part.name] = source
        end
        part.tidying, part.closing = nil, nil
    end
    local season = Season.new { parts = parts, laws = {}, commands = COMMANDS .. commands }
    for move in moves.generator(season, Random.new(1), { turns = 0 }) do
        if move.label > MOVES then break end
        if move.words[1] ~= "pass" then season:play(move) end
    end
    for i, line in ipairs(BUSY_EVENT) do
        season:play { label = MOVES + i, who = "admin", words = notation.words(line) }
        assert(season.steps[#season.steps].ok, season.steps[#season.steps].text)
    end
    return setmetatable({ season = season, house = season.house, values = values }, Venue)
end

function Venue:must(line)
    local ok, text = requests.command(self.season, notation.words(line), requests.ADMIN)
    return core.json.decode(assert(ok and text, text))
end

--- Each adds the things with the numbers `from` to `to`, which are a multiple of 20.
Venue.GROW = {
    --- Half of them are past and plain, and half are the dates of productions that are on sale.
    events = function(self, from, to)
        local function day(days) return os.date("!%Y-%m-%dT10:00", (self.house.now + days * DAY_MS) // 1000) end
        for first = from, to, 20 do
            local dates = {}
            for i = first, first + 9 do
                self:must(([[add-event past%d house --attributes '{"start":"%sZ"}']]):format(i, day(-50 - i)))
                dates[#dates + 1] = day(100 + i)
            end
            self:must(('set-price-list p%d {"currency":"EUR","prices":{"default":"9"}}'):format(first))
            self:must(("add-production p%d --title Other --chart house --zone UTC"):format(first))
            self:must(("add-dates p%d %s"):format(first, table.concat(dates, " ")))
            self:must(("set-production p%d --status published"):format(first))
        end
    end,
    orders = function(self, from, to)
        self.house.vm:seed(-from)
        for first = from, to, 20 do self:must(("crowd %s %d"):format(BUSY, first)) end
    end,
}

--- Calls `f`, and undoes what it has changed.
function Venue:trying(f)
    local mark, now = self.house.store:mark(), self.house.now
    f()
    self.house.now = now
    self.house.store:undo(mark)
end

--- Returns the counted `work` of a request, with `ok` and the `text` of its response.
---@param inspect? function Runs before the request is undone.
function Venue:measure(request, inspect)
    local result = {}
    self:trying(function()
        self.house.vm:seed(7)
        if request.prepare then request.prepare() end
        local before = core.work()
        result.ok, result.text = request.send()
        result.work = core.work() - before
        if inspect then inspect() end
    end)
    return result
end

local function request_of(self, name, words, who)
    local command = self.season.commands[name]
    return { name = name, line = table.concat(words, " "), command = command, send = function()
        local user = requests.user_of(self.season.ids[who] or who or "admin")
        if who == "plugin" then user = { name = "plugin:" .. command.plugin, access = "operator" } end
        if words[1] ~= words[1]:upper() then return requests.command(self.season, words, user) end
        local response = self.house:request(words[1] .. " " .. words[2],
            { user = user, body = words[3], headers = words[3] and { ["content-type"] = "application/json" } })
        return response.status < 400, (response.status == 500 and "INTERNAL " or "") .. response.body
    end }
end

--- Returns the request for an entry of prepared.lua.
function Venue:prepared(name, lines)
    local values, problem = {}, nil
    local function send(line)
        if type(line) == "function" then return line(self, values) or false, "{}" end
        if line:find "^job " then return plugin_work.run_last(self, line:sub(5)) end
        local words = notation.words(line)
        local who = (words[1]:find "^%$" or words[1] == "plugin") and table.remove(words, 1) or nil
        for i, word in ipairs(words) do words[i] = word:gsub("%$(%a+)", values):gsub("%$%a+", self.season.ids) end
        return request_of(self, name, words, who).send()
    end
    local function prepare()
        problem = nil
        for i = 1, #lines - 1 do
            local ok, text = send(lines[i])
            local response = ok and core.json.decode(text) or {}
            if response.order then
                values.o, values.due = response.order, self:must("usher:order " .. response.order).balance
            end
            values.payment = response.payment or values.payment
            problem = problem or not ok and ("INTERNAL %s: %s"):format(lines[i], text)
        end
    end
    return { name = name, line = lines[#lines], command = self.season.commands[name], prepare = prepare,
        send = function()
            if problem then return false, problem end
            return send(lines[#lines])
        end }
end

local function add_tried(self, list, request)
    request.is_rejected = not self:measure(request).ok
    list[#list + 1] = request
end

--- Notes in `self.is_sent_by_others` the commands that node commands, routes and jobs send with success.
local function watch_scripts(self)
    self.is_sent_by_others = {}
    script_side.of(self.house).handlers.run = function(side, id, words, user)
        user.remembers_requests = true
        if self.house.store:run(self.house.vm, words, self.house.now, user) then
            self.is_sent_by_others[words[1]:match "[^:]*$"] = true
        end
        side.host:ran(id)
    end
end

--- Returns the path of a file that a route such as /page/*file serves, or nil.
local function served_file(plugin, route)
    local folder = route.path:match "^/(.*/)%*"
    for _, name in ipairs(folder and collections.sorted_keys(plugin.files) or {}) do
        if name:sub(1, #folder) == folder then return ("/x/%s/%s"):format(plugin.name, name) end
    end
end

--- Returns a draw whose first event, production and order are the busy ones.
local function busy_draw(self, random)
    local draw = Draw.new(self.season, random, self.values, random:pick(self.busy_orders))
    function draw.value(_, argument, command)
        local kind = type(argument) == "table" and kinds.of(argument) or argument
        local value = not draw.given[kind] and ({ event = BUSY, production = "final", hall = "stadium" })[kind]
        if not value then return Draw.value(draw, argument, command) end
        draw.given[kind], draw.latest[kind] = value, value
        return value
    end
    return draw
end

--- Returns what sets a request apart: its options or their absence, and the number of its arguments.
local function traits_of(words)
    local traits = {}
    for _, word in ipairs(words) do traits[#traits + 1] = word:match "^%-%-[%w-]+" end
    return collections.append(traits, { math.min(#words - #traits, 4), not traits[1] and "plain" or nil })
end

--- Adds requests with different traits that succeed, or else one that is rejected.
local function add_drawn(self, list, name, draw_request)
    if prepared[name] then return add_tried(self, list, self:prepared(name, prepared[name])) end
    local random, is_covered, found, request, rejection = Random.new(1), {}, 0, nil, nil
    for try = 1, 2 * TRIES do
        if found == VARIANTS_MAX or found > 0 and try > TRIES / 2 then break end
        local draw = try <= TRIES and busy_draw(self, random) or Draw.new(self.season, random, self.values)
        local words, who = draw_request(draw, try, rejection)
        if words and found > 0 and not is_covered.plain and try % 2 == 0 then
            while words[#words]:find "^%-%-" do table.remove(words) end
        end
        local traits, is_new = words and traits_of(words) or {}, false
        for _, trait in ipairs(traits) do is_new = is_new or not is_covered[trait] end
        if is_new then
            request = request_of(self, name, words, who)
            local result = self:measure(request)
            request.is_rejected, rejection = not result.ok, not result.ok and result.text or nil
            for _, trait in ipairs(result.ok and traits or {}) do is_covered[trait] = true end
            if result.ok then list[#list + 1], found = request, found + 1 end
        end
    end
    if found == 0 then list[#list + 1] = request end
end

--- Returns requests for all commands, plugins' routes, jobs and timers, and pieces of timed work.
function Venue:requests()
    local list, season = {}, self.season
    local queues, timers = {}, 0
    watch_scripts(self)
    self.busy_orders = {}
    for i, order in ipairs(self:must("usher:orders --event " .. BUSY)) do self.busy_orders[i] = order.order end
    for _, name in ipairs(collections.sorted_keys(season.commands)) do
        local command = season.commands[name]
        local needs_cluster = command.kind == "node" and command.group == "cluster"
        if not (command.console_only or needs_cluster or IS_LEFT_OUT[name]) then
            add_drawn(self, list, name, function(draw, try, rejection)
                if try == 1 then return { name } end
                if try == TRIES and (command.example or "") ~= "" then return notation.words(command.example) end
                local words, who = draw:command(command, rejection)
                return words, command.plugin and command.audience == "usher" and "plugin" or who
            end)
        end
    end
    for _, installed in ipairs(self.house.store:plugins(true)) do
        local plugin = installed.name
        local record = core.json.decode(self.house.store:value(plugin_keys.plugin.prefix .. plugin))
        for _, route in ipairs(record.manifest.routes or {}) do
            add_drawn(self, list, ("%s /x/%s%s"):format(route.method, plugin, route.path), function(draw, try)
                local file = try == 1 and served_file(installed, route)
                if file then return { route.method, file } end
                if try % TRIES < ROUTE_TRIES then return draw:route(plugin, route) end
            end)
        end
        for _, job in ipairs(record.manifest.jobs or {}) do queues[#queues + 1] = plugin .. "/" .. job end
        timers = timers + #(record.manifest.timers or {})
    end
    for _, request in ipairs(plugin_work.jobs(self, queues, list)) do add_tried(self, list, request) end
    add_tried(self, list, plugin_work.timers(self, timers))
    for number, work in ipairs(require("engine.timed_work").load { keep_contacts_ms = 1 }) do
        list[#list + 1] = request_of(self, "timed " .. work.prefix:gsub("\1", ""), { "timed-work", tostring(number) })
    end
    list[#list + 1] = { name = "hooks of a minute", line = "a minute passes", send = function()
        return true, tostring(self.house.store:expire(self.house.vm, self.house.now + 60000))
    end }
    return list
end

return Venue
