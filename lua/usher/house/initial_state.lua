--- Adds the charts, events, orders and key-value data that the options of a test fixture describe.
local json = require("usher.house.core").json
local plan = require "usher.house.plan"
local policies = require "usher.house.policies"
local sorted_keys = require("base.collections").sorted_keys
local users = require "usher.house.users"
local words = require "usher.house.words"

local M = {}

--- Runs a command that builds the fixture, as an admin in the policy VM `vm`, and fails the test if it is rejected.
local function run_setup(self, vm, ...)
    local ok, code, message = self.store:run(vm, { ... }, self.now, users.ADMIN)
    if not ok then
        words.fail(("test.house: %s: %s %s"):format(table.concat({ ... }, " "), code, message))
    end
end

--- Adds the fixture's charts. Returns the seats that options.rows marks as booked and as blocked.
local function add_charts(self, options)
    local text, taken, blocked = plan.chart(options.rows, options.areas, json)
    if options.rows or options.areas then run_setup(self, self.vm, "add-chart", "house", text) end
    for _, id in ipairs(sorted_keys(options.charts or {})) do
        local chart = options.charts[id]
        -- A chart is given as a list of row strings, as the text for `add-chart`, or as a table to encode as JSON.
        local is_rows = type(chart) == "table" and type(chart[1]) == "string"
        local chart_text
        if is_rows then
            chart_text = plan.chart(chart, nil, json)
        elseif type(chart) == "string" then
            chart_text = chart
        else
            chart_text = json.encode(chart)
        end
        run_setup(self, self.vm, "add-chart", id, chart_text)
    end
    return taken, blocked
end

--- Adds one event to the fixture, and returns the ID of its chart.
local function add_event(self, id, event, options)
    local has_inline_chart = options.rows or options.areas
    local chart = event.chart
    -- options.rows and options.areas define a chart with the ID "house". If neither is set, use the first chart ID.
    if not chart then chart = has_inline_chart and "house" or sorted_keys(options.charts)[1] end
    local line = { "add-event", id, chart }
    local function add(name, value)
        if value == nil then return end
        line[#line + 1] = "--" .. name
        line[#line + 1] = type(value) == "table" and json.encode(value) or value
    end
    add("attributes", event.attributes)
    add("rules", event.rules)
    add("currency", event.currency)
    run_setup(self, self.vm, table.unpack(line))
    if event.closed then run_setup(self, self.vm, "close-event", id) end
    self.order_of_events[#self.order_of_events + 1] = id
    return chart
end

--- Adds the fixture's events, and then its initial orders. `taken` lists groups of adjacent seats. Each group is booked
--- as one order of the customer "taken". `blocked` lists the seats to block.
local function add_events(self, options, taken, blocked)
    local list = {}
    -- `options.events` either lists event IDs, or maps each ID to the event's settings.
    for key, value in pairs(options.events or { "1" }) do
        if type(key) == "string" then
            list[#list + 1] = { id = key, event = value }
        else
            list[#list + 1] = { id = tostring(value), event = {} }
        end
    end
    table.sort(list, function(a, b) return a.id < b.id end)
    -- Initial orders use the default policy, so that the rules under test cannot reject them.
    local default_vm = policies.load_vm(nil, 0)
    for _, one in ipairs(list) do
        local chart = add_event(self, one.id, one.event, options)
        if chart == "house" then -- `taken` and `blocked` apply only to this chart, which is built from options.rows.
            for _, run in ipairs(taken) do run_setup(self, default_vm, "book", one.id, "taken", table.unpack(run)) end
            if #blocked > 0 then run_setup(self, self.vm, "block", one.id, table.unpack(blocked)) end
        end
    end
    for _, line in ipairs(options.orders or {}) do
        local ok, code, message = self:raw(line, nil, default_vm)
        if not ok then words.fail(("test.house: orders: %s: %s %s"):format(line, code, message)) end
    end
end

---@param self House
---@param options HouseOptions
function M.add(self, options)
    local booked_seats, blocked_seats = add_charts(self, options)
    add_events(self, options, booked_seats, blocked_seats)
    for _, key in ipairs(sorted_keys(options.kv or {})) do
        run_setup(self, self.vm, "set", key, json.encode(options.kv[key]))
    end
end

return M
