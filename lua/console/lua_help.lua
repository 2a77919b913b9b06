--- Provides `help` for Lua functions and classes, from the LuaCATS annotations that also generate the reference.
local M = {}

--- Formats a block of annotations. A parameter, result or field becomes one indented line.
local function format_block(title, comments)
    local lines = { title }
    for _, comment in ipairs(comments) do
        local tag, rest = comment:match "^@(%a+)%s*(.*)$"
        if not tag then
            lines[#lines + 1] = comment:gsub("^ ", "")
        elseif tag == "param" or tag == "field" or tag == "return" then
            lines[#lines + 1] = (tag == "return" and "  returns " or "  ") .. rest
        end
    end
    return table.concat(lines, "\n")
end

--- Returns the help for a name such as `show`, `tx:take` or `Order`, or nil if `source` does not describe it.
---@param name string
---@param source string Lua source code with annotations
---@return string?
function M.find(name, source)
    local wanted = name:lower():gsub(":", ".")
    local comments, class = {}, nil -- The current block of comment lines, and the class that the block declares.
    for line in (source .. "\n"):gmatch "(.-)\n" do
        local comment = line:match "^%-%-%-(.*)$"
        if comment then
            comments[#comments + 1] = comment
            class = comment:match "^@class%s+([%w_.]+)" or class
        else
            -- The comment block has ended. Return it if it describes the wanted function or class.
            local defined, parameters = line:match "^function ([%w_.:]+)(%b())"
            if defined and defined:lower():gsub(":", ".") == wanted then
                return format_block(name .. parameters, comments)
            end
            if class and class:lower() == wanted then return format_block(class, comments) end
            comments, class = {}, nil
        end
    end
end

return M
