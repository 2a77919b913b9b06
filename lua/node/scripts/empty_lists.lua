--- Warns of a call in which an empty list has meant "all" (docs/reference/older-forms.md#an-empty-list-for-all). The
--- list leaves no trace in the command's words, so the node that runs the command cannot see it.
local M = {}

local WARNING = "an empty list was read as all; omit the argument to mean all, and send no request to mean none"

--- Is called before such a command is sent. It returns true if it tells the user itself.
---@type (fun(text: string): boolean?)?
M.on_empty = nil

local is_told = {}

local function with_warning(response, ...)
    if type(response) == "table" and not json.is_list(response) then
        rawset(response, "warnings", rawget(response, "warnings") or json.list { WARNING })
    end
    return response, ...
end

--- Sends a command, and returns its results. A script's output has each warning only once.
---@param host table
---@param send fun(...: string): ...
---@param words CommandWords With `empty_list`.
---@return any ...
function M.send(host, send, words)
    local text = ("`%s` of %s is an empty list, which means all"):format(words.empty_list, words[1])
    if not (M.on_empty and M.on_empty(text)) and not is_told[text] then
        is_told[text] = true
        host.emit("progress", ("warning: %s\n"):format(text))
    end
    return with_warning(send(table.unpack(words)))
end

return M
