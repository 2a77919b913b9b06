--- The fields of each report's rows that are amounts of money, by the name of the command. The node and the console
--- write them as decimals. Loading this module loads all response types, so require it only when it is needed.
---@type table<string, string[]>
local amounts = {}
for _, declaration in ipairs(require "node.api.types") do
    local names = {}
    for _, field in ipairs(declaration.report and declaration.fields or {}) do
        names[#names + 1] = field[2] == "money" and field[1]:match "^[^?]*" or nil
    end
    if declaration.report then amounts[declaration.report] = names end
end
return amounts
