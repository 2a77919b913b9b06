--- Converts the response of a plugin's view to lines of CSV. It has no side effects.
local answer_rows = require "console.output.answer_rows"
local money = require "usher.money"

local M = {}

local function text_of(context, cell)
    if type(cell) ~= "table" then return answer_rows.cell(context, "", cell) end
    if cell.type == "time" then return answer_rows.cell(context, "at", cell.at) end
    if cell.type == "money" then return money.decimal(cell.amount, cell.currency) end
    if cell.type == "link" then return text_of(context, cell.text) end
    if cell.type == "form" then return "" end
    return text_of(context, cell.en or cell[answer_rows.sorted_keys(cell)[1]])
end

--- Returns the command that a link to the view's next page stands for, or nil.
local function next_command(context, blocks)
    for _, block in ipairs(blocks) do
        if type(block) == "table" and block.type == "link" and block.view == context.command
            and (block.values or {}).after then
            local words = { block.view }
            for _, name in ipairs(answer_rows.sorted_keys(block.values)) do
                local text = answer_rows.cell(context, "", block.values[name])
                words[#words + 1] = ("--%s %s"):format(name:gsub("_", "-"), require "base.shell_word"(text))
            end
            return table.concat(words, " ")
        end
    end
end

--- Returns the headings and rows of a view's table as lists of texts, and the command for its next page. Returns nil
--- unless the response is a view with exactly one table.
---@param context { command: string?, piped: boolean }
---@param response any
---@return string[][]? lines
---@return string? next_command
function M.of(context, response)
    local blocks, tables = type(response) == "table" and response.blocks, {}
    for _, block in ipairs(type(blocks) == "table" and blocks or {}) do
        if type(block) == "table" and block.type == "table" and block.columns and block.rows then
            tables[#tables + 1] = block
        end
    end
    if #tables ~= 1 then return nil end
    local lines = table.move(tables[1].rows, 1, #tables[1].rows, 2, { tables[1].columns })
    for i, cells in ipairs(lines) do
        lines[i] = {}
        for j, cell in ipairs(cells) do lines[i][j] = text_of(context, cell) end
    end
    return lines, next_command(context, blocks)
end

return M
