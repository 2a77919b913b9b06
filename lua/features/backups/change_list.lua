--- Sums up the clients' changes of a history for a person, as in "book (15 times), cancel-event show-2".
local NAMED_MAX = 5

---@class ChangeList
---@field count integer
---@field [integer] { command: string, count: integer, ids: string[] }
---@field private by_command table<string, table>
---@field private is_named table<string, true>
local List = {}
List.__index = List

---@return ChangeList
function List.new() return setmetatable({ count = 0, by_command = {}, is_named = {} }, List) end

---@param change { command: string, changed?: string } `changed` is the ID of an event, a chart or an order.
function List:add(change)
    local command, id = change.command:gsub("^usher:", ""), change.changed or ""
    local group = self.by_command[command] or { command = command, count = 0, ids = {} }
    if group.count == 0 then self[#self + 1], self.by_command[command] = group, group end
    self.count, group.count = self.count + 1, group.count + 1
    if id ~= "" and #group.ids <= NAMED_MAX and not self.is_named[command .. " " .. id] then
        group.ids[#group.ids + 1], self.is_named[command .. " " .. id] = id, true
    end
end

--- The rarest commands come first, because a long text may be cut off.
---@return string
function List:text()
    table.sort(self, function(a, b)
        if a.count ~= b.count then return a.count < b.count end
        return a.command < b.command
    end)
    local texts = {}
    for i, group in ipairs(self) do
        local words = { group.command }
        if group.ids[1] and #group.ids <= NAMED_MAX then words[2] = table.concat(group.ids, " ") end
        if group.count > 1 then words[#words + 1] = ("(%d times)"):format(group.count) end
        texts[i] = table.concat(words, " ")
    end
    return table.concat(texts, ", ")
end

return List
