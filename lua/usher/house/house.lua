--- The test fixture for policies, called a house. It builds charts, events and orders from short text, runs commands
--- and advances the clock. It uses the real policy VM and the real store (src/policy/trial/house.h).
local command_lines = require "usher.house.command_lines"
local core = require "usher.house.core"
local initial_state = require "usher.house.initial_state"
local policies = require "usher.house.policies"
local script_side = require "usher.house.script_side"
local shapes = require "base.shapes"
local users = require "usher.house.users"
local words = require "usher.house.words"

local M = { json = core.json, made_by = command_lines.made_by }

--- A test fixture with its own charts, events, orders and clock. `test.house` creates one. Its methods accept command
--- lines as you would type them in the console. In a command line, `$NAME` stands for the ID of the order that a
--- `house:play` script has named NAME. If there is no such order, `$NAME` stands for the ID of the newest order that
--- belongs to the customer called NAME. `$2` is the second order that was made.
---@class House
---@field now integer The fixture's current time. `house:pass` and `house:at` advance it.
---@field policy_version integer The version of the active policy. The default policy is version 0.
local House = {}
House.__index = House

---@class (partial) House
---@field options HouseOptions
---@field start integer
---@field bundle? string
---@field layouts table<string, table>
---@field order_of_events string[]
---@field first_event? string
---@field lost table<string, string>
---@field vm any The policy VM.
---@field store any The store, whose methods src/policy/trial/house.h describes.
---@field user table The user who sends commands.
---@field named table<string, string>
---@field newest table<string, string?>
---@field has_waited table<string, true> The customers who have joined a waiting list.
---@field script_side? ScriptSide
---@field accepts_comps? boolean Lets commands pay with the method `comp`, to create orders as earlier releases did.

-- ---- Setting up ----------------------------------------------------------------------------

local FEATURE_LEVEL_MIN = 9 -- No command that writes runs below it.

local OPTIONS = { policy = true, plugins = true, kv = true, rows = true, areas = true, charts = true, events = true,
    orders = true, now = true, seed = true, user = true, feature_level = true, settings = true }

--- Resets the test fixture: creates an empty store, and adds the charts, events, orders, key-value data and plugins
--- from self.options. A property test calls this function before each of its runs.
function M.fill(self)
    local options = self.options
    self.store = core.store(options.feature_level)
    self.vm:seed(options.seed or 1)
    self.now = self.start
    self.named = {} -- Maps each order name from a House:play script to the order's ID.
    self.lost = {} -- Maps an order name to the error message, if the command that creates the order was rejected.
    -- Maps each customer to the ID of their newest order. One that no command has returned, such as an offer of the
    -- waiting list, is looked up.
    self.newest = setmetatable({}, { __index = function(_, customer)
        local orders = self:run({ "usher:orders", "--customer=" .. customer }, { user = { name = "test" } }) or {}
        return orders[1] and orders[#orders].order
    end })
    self.has_waited = {}
    -- `order_of_events` lists the event IDs in the sequence in which the events were added.
    self.layouts, self.order_of_events, self.script_side = {}, {}, nil
    if self.bundle then
        local author, placeholder_sha = "test", ("0"):rep(64)
        self.store:record(self.bundle, self.policy_version, self.now, author, placeholder_sha)
    end
    initial_state.add(self, options)
    for _, plugin in ipairs(options.plugins or {}) do
        local is_argument_list = type(plugin) == "table" and plugin[1]
        local arguments = is_argument_list and plugin or { plugin }
        self:install(table.unpack(arguments, 1, 3)) -- The plugin, its settings and its secrets.
    end
    return self
end

--- Converts text such as "2026-05-01 10:00" to milliseconds since 1970. A number is returned unchanged.
local function parse_time(value)
    if type(value) == "number" then return value end
    local time = core.tzdata.parse(value)
    if not time then error(("%q is not a time such as 2026-05-01 10:00"):format(value), 0) end
    return time.ms
end

---@param house House
local function check_settings(house, values)
    local is_declared = {}
    for _, setting in ipairs(house:as(users.ADMIN):grants("usher:policy-settings").settings) do
        is_declared[setting.name] = true
    end
    local problem = shapes.unknown_key(values, is_declared, "setting")
    if problem then words.fail("test.house: " .. problem) end
end

--- The argument of `test.house`. At least one of `rows`, `areas` and `charts` is required.
---@class HouseOptions: Closed
---@field policy? string|table<string, string> Lua source, the text of each file by its name,
--- or the path of a file or folder, which is looked up next to the spec first. The
--- default is the `policy.lua` next to the spec, or else the default policy.
---@field settings? table<string, any> The values of the policy's settings, by name.
---@field plugins? table The plugins to install after the initial orders. Each entry is either a plugin, as you would
--- pass it to `house:install`, or a list of that method's arguments: the plugin, its settings and its secrets.
---@field rows? string[] The rows of the default chart, such as `"A stalls: ....|.."`: the row's name, its category,
--- and one character per seat. `.` is a free seat, `w` accessible, `c` companion, `r` restricted view, `x` booked and
--- `#` blocked. A vertical bar is an aisle.
---@field areas? table The standing areas of the default chart with their capacities, such as `{ FLOOR = 100 }`.
---@field charts? table Further charts by ID. Each is a list of rows or a [seating plan](../concepts/charts.md).
---@field events? table A list of event IDs, or a table that maps each ID to its `chart`, `rules`, `attributes`,
--- `currency` and `closed`. The default is one event with the ID `"1"`.
---@field orders? string[] Command lines that create initial orders. The policy does not evaluate them.
---@field kv? table The initial contents of the policy's key-value store.
---@field now? string|integer The initial time. The default is `"2026-01-01 00:00"` in UTC.
---@field seed? integer The seed for order IDs and `tx:random`. The default is 1.
---@field user? table The user who sends commands, with `name`, `access` and `roles`. The default is an admin.
---@field feature_level? integer The cluster's feature level. Use 9, the lowest, to test a cluster during an upgrade.

--- Creates a test fixture.
---@param options HouseOptions The policy, the seating chart and the initial state.
---@return House house The fixture.
function M.new(options)
    local self = setmetatable({}, House)
    local ok, message = pcall(function()
        if type(options) ~= "table" then error("test.house expects a table", 0) end
        local problem = shapes.unknown_key(options, OPTIONS, "option")
        if problem then error("test.house: " .. problem, 0) end
        if not (options.rows or options.areas or options.charts) then
            error("test.house: one of rows, areas and charts is required", 0)
        end
        if (options.feature_level or FEATURE_LEVEL_MIN) < FEATURE_LEVEL_MIN then
            error(("test.house: feature_level must be %d or more, or be left out"):format(FEATURE_LEVEL_MIN), 0)
        end
        self.options = options
        self.start = parse_time(options.now or "2026-01-01")
        local wrong = options.user ~= nil and users.user_error(options.user)
        if wrong then error(wrong, 0) end
        self.user = options.user or users.ADMIN
        self.bundle = policies.bundle_of(options.policy)
        if options.settings then self.bundle = policies.with_settings(self.bundle, options.settings) end
        self.policy_version = self.bundle and 1 or 0
        local why
        self.vm, why = policies.load_vm(self.bundle, self.policy_version)
        if not self.vm then error("the policy does not load: " .. why, 0) end
    end)
    if not ok then words.fail(tostring(message)) end
    M.fill(self)
    if options.settings then check_settings(self, options.settings) end
    return self
end

-- ---- Time -----------------------------------------------------------------------------------

local function expire(self)
    local expired = self.store:expire(self.vm, self.now)
    script_side.run_hooks(self)
    return expired
end

--- Advances the clock, and then expires the holds that are due.
---@param duration string|integer A duration such as `"16m"`, or seconds.
---@return integer expired The number of holds that expired.
function House:pass(duration)
    local ms = core.codecs.duration(tostring(duration))
    if not ms then words.fail(("%s is not a duration such as 16m"):format(tostring(duration))) end
    self.now = self.now + ms
    return expire(self)
end

--- Advances the clock to a given time, and then expires the holds that are due.
---@param time string|integer Text such as `"2026-05-01 10:00"`, or milliseconds since 1970. It must not be in the
--- past.
---@return integer expired The number of holds that expired.
function House:at(time)
    local ok, ms = pcall(parse_time, time)
    if not ok then words.fail(ms) end
    if ms < self.now then words.fail("the clock cannot go back: it is already past " .. tostring(time)) end
    self.now = ms
    return expire(self)
end

-- ---- Users and policies ---------------------------------------------------------------------

--- Returns a view of the fixture that sends commands as another user: `house:as { roles = { "box-office" } }`.
---@param user {name?: string, access?: string, staff_role?: string, roles?: string[], guest?: string, address?: string}
--- The user. `access` defaults to `"client"`, and is ignored if `staff_role` is given. `guest` is the customer ID of a
--- guest of the shop. `address` is any word that stands for the guest's IP address. Guests with the same `address`
--- share a limit on unpaid seats, as with the setting `web.guests = { share = 0.25 }`.
---@return House house A view that shares its state with the original.
function House:as(user)
    local wrong = users.user_error(user)
    if wrong then words.fail(wrong) end
    -- `guest_share` has three words: the address, `web.guests.share` in millionths (250000 for 0.25), and
    -- `web.guests.seats` (12). See src/command/request.h.
    local who = { name = user.name or user.guest and "guest" or "test", roles = user.roles, guest = user.guest,
        access = users.STAFF_ACCESS[user.staff_role] or user.access or "client", staff_role = user.staff_role,
        guest_share = user.address and user.address .. " 250000 12" }
    return setmetatable({ user = who }, { __index = function(_, key) return self[key] end,
        __newindex = function(_, key, value) self[key] = value end })
end

--- Deploys another policy. Existing orders are kept.
---@param policy string Lua source, or the path of a file or folder.
---@return integer version The new policy version.
function House:deploy(policy)
    local version = self.policy_version + 1
    local bundle = policies.bundle_of(policy)
    local vm, why = policies.load_vm(bundle, version)
    if not vm then words.fail("the policy does not load: " .. why) end
    self.vm, self.bundle, self.policy_version = vm, bundle, version
    local author, placeholder_sha = "test", ("0"):rep(64)
    assert(self.store:record(bundle, version, self.now, author, placeholder_sha))
    if self.script_side and self.script_side.fires_hooks then
        self.script_side:current():fire("policy", core.json.encode { version = version, previous = version - 1,
            hash = placeholder_sha, author = author, time = self.now })
        script_side.run_hooks(self)
    end
    return version
end

for name, method in pairs(require "usher.house.client_scripts") do House[name] = method end
for name, method in pairs(command_lines.methods) do House[name] = method end
for name, method in pairs(require "usher.house.expectations") do House[name] = method end
for name, method in pairs(require "usher.house.inspection") do House[name] = method end
for name, method in pairs(require "usher.house.jobs") do House[name] = method end
for name, method in pairs(require("usher.house.plugins").methods) do House[name] = method end
for name, method in pairs(require "usher.house.scripts") do House[name] = method end

return M
