--- A person may set a column aside because it says the same in every row, such as a debt of 0.00. The choices then keep
--- a hash of that cell in `constant`, and the answer lapses for a file in which the column says something else.
local crypto = require "usher.crypto"
local key_of = require("base.tables.fields").key

local M = {}

local text = require("base.labels").catalog("tables/constants", {
    lapsed = "The column “{column}” was set aside when it said the same in every row. It now has other values.",
})

local function is_among(column, names)
    for _, name in ipairs(names) do
        if name == column.word or tonumber(name) == column.column or key_of(name) == key_of(column.heading) then
            return true
        end
    end
    return false
end

--- Takes `ignored` from the columns whose answer has lapsed, and notes the constant ones in the choices.
---@param reading table
---@param choices table
---@param ignored_now string[] The columns that this request itself sets aside.
function M.review(reading, choices, ignored_now)
    local constant = choices.constant or {}
    for _, column in ipairs(reading.columns) do
        if column.ignored then
            local cell, before = column.examples[1], constant[column.word]
            local hash = not column.examples[2] and crypto.hex(crypto.sha256(cell or ""):sub(1, 4)) or ""
            if not before or is_among(column, ignored_now) then
                constant[column.word] = hash
            elseif cell and before ~= "" and before ~= hash then
                column.ignored = nil
                table.insert(reading.notes, { message = text("lapsed", { column = column.heading }) })
            end
        end
    end
    choices.constant = next(constant) and constant or nil
end

return M
