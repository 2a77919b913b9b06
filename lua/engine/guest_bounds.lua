--- Limits the numbers that a guest passes to a command. An author rarely expects a negative amount or count, which
--- could make an order free, so the command must allow one in `guest.bounds`. Also finds the commands in which a guest
--- could act as any customer.
local M = {}

local NUMBERS, NONE = { int = true, money = true }, {}

local numbers_by_command = setmetatable({}, { __mode = "k" })

--- Calls `visit` with the name, type and default of each argument and option of a command.
local function each_parameter(command, visit)
    for _, list in ipairs { command.args or NONE, command.options or NONE } do
        for key, spec in pairs(list) do
            if type(key) ~= "string" then
                visit(spec[1], spec[2], spec.default)
            elseif type(spec) == "table" then
                visit(key, spec[1], spec.default)
            else
                visit(key, spec)
            end
        end
    end
end

--- Lists a command's numeric arguments and options. `field` is their name in `req`.
---@return { name: string, field: string, default?: number }[]
local function find_numbers(command)
    local numbers = {}
    each_parameter(command, function(name, kind, default)
        if not NUMBERS[kind] then return end
        numbers[#numbers + 1] = { name = name, field = name:gsub("%-", "_"), default = default and tonumber(default) }
    end)
    numbers_by_command[command] = numbers
    return numbers
end

local function check_number(guest, number, given)
    local name = number.name
    local bounds = (guest.bounds or NONE)[name] or NONE
    local min, max = bounds.min or 0, bounds.max or math.maxinteger
    for _, value in ipairs(type(given) == "table" and given or { given }) do
        if (value < min or value > max) and value ~= number.default then
            deny { code = "BADARG", message = value < min and ("%s must be at least %d"):format(name, min)
                or ("%s must be at most %d"):format(name, max) }
        end
    end
end

--- Rejects a guest's request if a number is out of bounds. An argument's default is always allowed.
---@param req table
---@param command table The command's definition, which has `guest`.
function M.check(req, command)
    local numbers = numbers_by_command[command] or find_numbers(command)
    for i = 1, #numbers do
        local given = req[numbers[i].field]
        if given then check_number(command.guest, numbers[i], given) end
    end
end

--- Lists the commands that take a customer from a guest without knowing who that guest is.
---@param commands? table[] Definitions, or lists of them.
---@param found? table[] The list to add to.
---@return { name: string, text: string }[]
function M.open_commands(commands, found)
    found = found or {}
    for _, command in ipairs(commands or NONE) do
        local guest = command.guest
        if not command.name then
            M.open_commands(command, found)
        elseif type(guest) == "table" and not guest.customer and not guest.order and guest.route ~= false then
            each_parameter(command, function(name, kind)
                if kind ~= "customer" or not require("base.collections").contains(guest.args or NONE, name) then
                    return
                end
                found[#found + 1] = { name = command.name, text = ("the command '%s' lets a guest name any customer: "
                    .. "remove '%s' from guest.args, and add customer = \"%s\""):format(command.name, name, name) }
            end)
        end
    end
    return found
end

return M
