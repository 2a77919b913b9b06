--- Finds the commands of a policy with which staff prepare a sale, for example by enrolling a member.
local core = require "usher.house.core"
local split_words = require("usher.house.words").split

local M = {}

--- Returns a command's example with another customer, and whether it names one. One that needs only a customer needs
--- no example.
local function example_for(command, customer)
    local words, position, has_customer = split_words(command.example), 1, false
    words[1] = command.name
    for _, arg in ipairs(command.args) do
        position = position + (arg.option and 0 or 1)
        if arg.type == "customer" and not arg.option and words[position - 1] and not has_customer then
            words[position], has_customer = customer, true
        end
    end
    return words, has_customer
end

local function commands_of(world, setup)
    local list, is_set_up = {}, {}
    for _, line in ipairs(setup) do is_set_up[(type(line) == "table" and line or split_words(line))[1]] = true end
    for _, text in ipairs(world.house.store:commands(world.house.vm)) do
        local command = core.json.decode(text)
        local is_staffs = not command.guest and command.access ~= "client" and command.access ~= "public"
        local is_own = not command.since and not command.plugin and command.kind == "transaction" and not command.read
        list[#list + 1] = is_staffs and is_own and not is_set_up[command.name] and command or nil
    end
    table.sort(list, function(a, b) return a.name < b.name end)
    return list
end

--- Returns the examples of the policy's commands for staff that name no customer, with this event.
---@param world World
---@param event string
---@return string[][]
function M.for_event(world, event)
    local lines = {}
    for _, command in ipairs(commands_of(world, {})) do
        local words, has_customer = example_for(command, "ann")
        for i, arg in ipairs(command.args) do
            local is_event = arg.type == "event" or arg.name == "event"
            if is_event and not arg.option and words[i] then words[i + 1] = event end
        end
        lines[#lines + 1] = not has_customer and words or nil
    end
    return lines
end

--- Returns whether any purchase is possible only in the first list of outcomes, or cheaper there.
local function has_advantage(outcomes, others)
    for i, outcome in ipairs(outcomes) do
        if math.type(outcome) and (not math.type(others[i]) or outcome < others[i]) then return true end
    end
    return false
end

--- Sends the staff commands that change what a customer can buy, and returns them. A favour goes to the first customer
--- and a ban to the second, so that the two differ. A command for everybody is sent only if nothing is on sale.
---@param world World
---@param setup (string|string[])[] The author's commands, which are not sent again.
---@param outcomes_of fun(): table<integer, integer|string> Returns those of the first customer's trial purchases.
---@return string[][]
function M.prepare(world, setup, outcomes_of)
    local lines = {}
    local function outcomes_after(words)
        return world:play { words = words, is_venue = true } and not world.state.orders[1] and outcomes_of()
    end
    for _, command in ipairs(commands_of(world, setup)) do
        local words, has_customer = example_for(command, world.names.ann or "ann")
        local before, after = outcomes_of(), world:trying(outcomes_after, words)
        local line
        if after and has_advantage(after, before) then
            line = (has_customer or not has_advantage(before, {})) and words
        elseif after and has_customer and has_advantage(before, after) then
            line = example_for(command, world.names.bob or "bob")
        end
        lines[#lines + 1] = line and world:send { words = line, is_venue = true } and line or nil
    end
    return lines
end

return M
