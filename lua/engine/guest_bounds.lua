--- Limits the numbers that a guest passes to a command. An author rarely expects a negative amount or count, which
--- could make an order free, so the command must allow one in `guest.bounds`.
local M = {}

local NUMBERS, NONE = { int = true, money = true }, {}

local numbers_by_command = setmetatable({}, { __mode = "k" })

--- Lists a command's numeric arguments and options. `field` is their name in `req`.
---@return { name: string, field: string, default?: number }[]
local function find_numbers(command)
    local numbers = {}
    local function add(name, kind, default)
        if not NUMBERS[kind] then return end
        numbers[#numbers + 1] = { name = name, field = name:gsub("%-", "_"), default = default and tonumber(default) }
    end
    for _, list in ipairs { command.args or NONE, command.options or NONE } do
        for key, spec in pairs(list) do
            if type(key) ~= "string" then
                add(spec[1], spec[2], spec.default)
            elseif type(spec) == "table" then
                add(key, spec[1], spec.default)
            else
                add(key, spec)
            end
        end
    end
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

return M
