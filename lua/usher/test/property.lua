--- Property testing for policies. Random customers send commands while a property is checked. A sequence that violates
--- the property is shrunk to a few steps and printed as a script that reproduces it.
---
--- A test consists of many runs. Each run starts with a new test fixture (a house), and ends when almost all seats are
--- taken or after `length` steps. The function `holds` is called after every successful step. Two more conditions are
--- always checked: no response is INTERNAL (a bug in the policy), and the store's invariants hold at the end of each
--- run.
local copy = require("base.collections").copy
local customers = require "usher.test.customers"
local house_of = require "usher.house.house"
local property = require "usher.house.holds"
local sequences = require "usher.house.sequences"
local words = require "usher.house.words"
local Random = require "usher.house.random"

--- `run_with` holds the options --customers and --seed of `usher policy test`. They override the options of every
--- property test. With --customers, each property test also prints a summary.
local M = { run_with = {} }

-- The options that belong to test.property itself. All other options are passed on to test.house.
local PROPERTY_KEYS = { holds = true, steps = true, customers = true, length = true, party = true, types = true,
    actions = true, name = true, codes = true, roles = true }

-- Runs one step of a property test. Later steps can refer to the resulting order as `$N`, where N is step.number.
--
-- On success, returns a table that describes the step for the test's property function. Its field `judged` lists the
-- IDs of the orders that the rules have just allowed. After an ordinary rejection, returns nil. If the command is
-- unknown or the policy has a bug, returns nil and a message.
local function play_step(house, step)
    local outcome = { line = step.line, user = step.user, judged = {} }
    if step.line[1] == "pass" then -- This step only advances the test's clock.
        house:pass(step.line[2])
        return outcome
    end
    -- A successful command returns its JSON response and two order IDs. A failed one returns an error code and message.
    local ok, json_or_code, order_or_message, other_order, _, is_unknown =
        house:raw({ table.unpack(step.line) }, step.user)
    if is_unknown then return nil, order_or_message end
    if not ok then return nil, json_or_code == "INTERNAL" and "the policy failed: " .. order_or_message or nil end
    outcome.order = house_of.made_by(step.line[1], order_or_message, other_order)
    house.named[tostring(step.number)] = outcome.order
    outcome.judged = property.judged(step.line[1], json_or_code, order_or_message, other_order)
    return outcome
end

--- Plays a step and checks the property. Returns the step's outcome or nil, and a finding if the step has failed.
local function check_step(house, step, holds)
    local outcome, why = play_step(house, step)
    why = why or outcome and property.violation(holds, house, outcome)
    return outcome, why and { why = why } or nil
end

-- ---- Shrinking ---------------------------------------------------------------------------------

local REPLAYS_MAX = 2000

--- Returns the line that takes the seats which a `best` has just got, such as `hold 1 ann A4 A5` for `best 1 ann 2`.
--- Unlike `best`, it gets the same seats when an earlier step is removed.
local function explicit_line(house, step, order)
    local verb, event, customer, _, option = table.unpack(step.line)
    if verb ~= "best" or event:find(",", 1, true) or (option and option ~= "--book") then return nil end
    local line = { option and "book" or "hold", event, customer }
    for _, place in ipairs((house:order(order) or { seats = {} }).seats) do
        line[#line + 1] = place.count and ("%s*%d"):format(place.seat, place.count) or place.seat
    end
    return line[4] and line
end

--- Resets the house and plays the steps. Returns a finding or nil. Its `explicit` has the results of `explicit_line`.
local function replay(house, steps, holds)
    house_of.fill(house)
    local explicit = {}
    local finding = sequences.replay(house, steps, function(_, step)
        local outcome, found = check_step(house, step, holds)
        explicit[step] = outcome and outcome.order and explicit_line(house, step, outcome.order)
        return house, found
    end)
    if finding then finding.explicit = explicit end
    return finding
end

--- Returns a `best` with its seats, and a step without each of its seats and options.
local function simpler_steps(finding, i)
    local step, steps = finding.moves[i], {}
    local function add(line) steps[#steps + 1] = { number = step.number, line = line, user = step.user } end
    if finding.explicit[step] then add(finding.explicit[step]) end
    local last = #step.line
    while last > 3 do -- Keep the first three words, such as "hold 1 ann".
        local first = step.line[last - 1]:find "^%-%-" and last - 1 or last -- An option is removed with its value.
        add(table.move(step.line, last + 1, #step.line, first, { table.unpack(step.line, 1, first - 1) }))
        last = first - 1
    end
    return steps
end

--- A finding that the steps do not repeat, such as a violated invariant of the store, stays as it is.
local function shrink(house, finding, holds)
    local function replay_here(steps) return replay(house, steps, holds) end
    local repeated = replay_here(finding.moves)
    if not repeated then return finding end
    finding = sequences.shrink(repeated, { replay = replay_here, simpler = simpler_steps, replays_max = REPLAYS_MAX })
    replay_here(finding.moves) -- The report shows the house.
    return finding
end

-- ---- Printing -------------------------------------------------------------------------------------

local function name_of(index) return index <= 26 and string.char(96 + index) or "o" .. index end

--- Returns a user's access level and roles, as they follow `as` in a script.
local function sender_of(user) return table.concat({ user.access, table.unpack(user.roles or {}) }, " ") end

-- Formats the steps as a script for House:play. Orders are named a, b, c.
local function script_of(steps)
    local all_words, names, lines = {}, {}, {}
    for _, step in ipairs(steps) do
        for _, word in ipairs(step.line) do all_words[word] = true end
    end
    local name_count = 0
    for _, step in ipairs(steps) do
        local order_reference = "$" .. step.number
        local line = {}
        for i, word in ipairs(step.line) do line[i] = names[word] and "$" .. names[word] or word end
        local text = table.concat(line, " ")
        if all_words[order_reference] then -- A later step refers to this step's order, so the order needs a name.
            name_count = name_count + 1
            names[order_reference] = name_of(name_count)
            text = names[order_reference] .. " = " .. text
        end
        lines[#lines + 1] = { text = text, sender = sender_of(step.user) }
    end
    return sequences.script(lines)
end

--- Returns the failure message of a property test, with the shrunk steps and the seat maps. `played` is the original
--- number of steps. `quoted_name` is " 'NAME'", or "" if the property has no name.
local function report(house, quoted_name, finding, played)
    local text = { ("the property%s does not hold after %d random steps (seed %d); shrunk to %d:"):format(
        quoted_name, played, house.options.seed or 1, #finding.moves),
        sequences.statement(script_of(finding.moves)), finding.why, "house:" }
    for _, id in ipairs(house.order_of_events) do
        text[#text + 1] = house:picture(id)
    end
    return table.concat(text, "\n")
end

-- ---- Running --------------------------------------------------------------------------------------

local function copy_without(options, keys)
    local out = {}
    for key, value in pairs(options) do
        if not keys[key] then out[key] = value end
    end
    return out
end

--- Returns true if at most 5% of the fixture's seats are free.
local function almost_full(house)
    local free, all = 0, 0
    for _, id in ipairs(house.order_of_events) do
        local event = house:event(id)
        all = all + #event.seats
        for _, seat in ipairs(event.seats) do
            if seat.status == "free" then free = free + 1 end
        end
    end
    return all > 0 and free * 20 <= all
end

--- Resets the house, plays the steps of random customers, and counts them in `total`. Returns a finding or nil.
local function run_once(house, options, random, total, total_steps_max)
    house_of.fill(house)
    local crowd, full_checks = customers.new(house, random, options), 0
    local function choose(number)
        local line, user = crowd:step()
        return { number = number, line = line, user = user }
    end
    local function play(_, step)
        local outcome, finding = check_step(house, step, options.holds)
        local counter = outcome and "granted" or "refused"
        total.steps, total[counter] = total.steps + 1, total[counter] + 1
        crowd:done(step.number, step.line, outcome ~= nil, outcome and outcome.order)
        -- Counting the free seats is slow. The run ends when two counts in a row find almost all seats taken.
        if step.number % 16 == 0 then full_checks = almost_full(house) and full_checks + 1 or 0 end
        return full_checks < 2 and house or nil, finding
    end
    local finding, steps = sequences.walk(house, math.min(options.length, total_steps_max - total.steps), choose, play)
    if finding then return finding end
    total.customers = total.customers + crowd.count
    local ok, message = house.store:check()
    return not ok and { why = "an invariant of the state is violated: " .. message, moves = steps } or nil
end

local LISTS = { "roles", "types", "codes", "actions" }
local NUMBERS = { "steps", "customers", "length", "party", "seed" }

-- Returns an error message if one of the named options is set but is not of the Lua type `kind`, and nil otherwise.
-- `kind_in_message` is the word for that type in the message, such as "list".
local function type_error(options, names, kind, kind_in_message)
    for _, name in ipairs(names) do
        local actual = type(options[name])
        if actual ~= kind and actual ~= "nil" then
            return ("test.property: %s is a %s, not a %s"):format(name, actual, kind_in_message)
        end
    end
end

--- Returns a message if the options of test.property are invalid, and nil otherwise.
local function options_error(options)
    if type(options) ~= "table" then return "test.property expects a table" end
    -- `holds` checks whether the property holds. Its argument, `house`, is the test fixture.
    if type(options.holds) ~= "function" then
        return "test.property: holds = function(house) ... end is required"
    end
    local wrong = type_error(options, LISTS, "table", "list") or type_error(options, NUMBERS, "number", "number")
    if wrong then return wrong end
    for key in pairs(options.actions or {}) do
        if math.type(key) ~= "integer" then
            return ("test.property: actions must be a list of functions, but it has the key '%s'"):format(tostring(key))
        end
    end
end

--- Returns a copy of a property test's options, in which a seed or customer count given on the command line replaces
--- the test's own.
local function with_overrides(options)
    local out = copy(options)
    out.seed = M.run_with.seed or options.seed
    if M.run_with.customers then out.customers, out.steps = M.run_with.customers, nil end
    return out
end

--- Prints the totals of a property test. A "house" is a test fixture, and each run uses a new one.
local function print_summary(total, options)
    print(("\n%s: %d customers in %d houses, seed %d: %d commands succeeded, %d rejected; the property holds"):format(
        options.name or "property", total.customers, total.houses, options.seed or 1, total.granted, total.refused))
end

--- The options table of `test.property`. The table may also have any field of [HouseOptions](#houseoptions). If `user`
--- is given, that user sends every command.
---@class PropertyOptions
---@field holds fun(house: House, step: table): boolean?, string? Checks the property after each successful step. To
--- report a violation, it returns false and a reason, or raises an error. `step` has `line` (the command's arguments),
--- `user`, and `judged`: the IDs of the orders that the rules have just allowed. That list is empty after a release, a
--- cancellation, a split or an extension.
---@field name? string The property's name in reports.
---@field steps? integer The total number of commands. The default is 20,000.
---@field customers? integer The total number of customers, as an alternative to `steps`.
---@field length? integer The maximum number of commands before the fixture is reset. The default is 150.
---@field party? integer The maximum number of tickets per request. The default is 6.
---@field types? string[] Ticket types that customers request.
---@field codes? string[] Codes that customers give with `--code`.
---@field roles? string[] Roles that the user sometimes has.
---@field actions? function[] Additional actions. Each is called with `(house, random, crowd)` and returns a command
--- line or nil. `crowd:customer()` returns a customer ID, and `crowd:order()` returns a reference to an earlier order
--- or nil.

--- Sends commands from random customers, and fails the test if a property is violated. The failure shows a short script
--- that reproduces the violation with `house:play`.
---
--- The simulated customers send `hold`, `book`, `best`, `confirm`, `extend`, `wait`, `move`, `swap`, `split`, `release`
--- and `cancel`, and the test also advances the clock. Add other commands, such as `give`, with `actions`.
--- `lua/policy/tour` has an example. To check the property under every command that customers may send, pass `holds` to
--- `test.explore`.
---@param options PropertyOptions The property and the fixture.
---@return { steps: integer, customers: integer, granted: integer, refused: integer, houses: integer } totals The
--- test's counters. `granted` counts successful commands, `refused` rejected commands, and `houses` the fixtures used.
function M.run(options)
    local mistake = options_error(options)
    if mistake then words.fail(mistake) end
    options = with_overrides(options)
    local house = house_of.new(copy_without(options, PROPERTY_KEYS))
    local run_options = setmetatable({ length = options.length or 150 }, { __index = options })
    local random = Random.new(options.seed or 1)
    local total = { steps = 0, customers = 0, granted = 0, refused = 0, houses = 0 }
    -- If the options limit only the number of customers, the number of steps is unlimited.
    local steps_max = options.steps or (options.customers and math.huge or 20000)
    while total.steps < steps_max and total.customers < (options.customers or math.huge) do
        total.houses = total.houses + 1
        local finding = run_once(house, run_options, random, total, steps_max)
        if finding then
            local quoted_name = options.name and " '" .. options.name .. "'" or ""
            words.fail(report(house, quoted_name, shrink(house, finding, options.holds), total.steps))
        end
    end
    if M.run_with.customers then print_summary(total, options) end
    return total
end

return M
