--- Completes a console line from candidates and local paths.
local command_line = require "base.command_line"
local home_folder = require "console.prompt.home_folder"
local line_help = require "console.prompt.line_help"
local safe_text = require "base.safe_text"
local text_width = require "console.output.text_width"

local M = {}

local LIST_MAX = 120

local width_of = text_width.of

---@class TabAnswer
---@field from integer The offset of the word that is being typed.
---@field items { text: string, help: string?, open: boolean? }[] No space follows an item with `open`.
---@field hint? string
---@field path_from? integer The same offset, if the word is an argument that is a path on this machine.

-- Patterns for the text that precedes any other path.
local BEFORE_PATH = { "^%s*>>?%s*" }
local BEFORE_PATH_IN_COMMAND = { "^.*%s@", "^.*%s>>?%s+" }

--- Returns the offset of the path that is being typed, or nil if the last word is not a path.
local function path_offset(typed)
    for _, patterns in ipairs { BEFORE_PATH, line_help.command_of(typed) and BEFORE_PATH_IN_COMMAND or {} } do
        for _, pattern in ipairs(patterns) do
            local before = typed:match(pattern)
            -- The rest of the line must be a single word. Ignoring escaped characters, it must have no space or quote.
            if before and not typed:sub(#before + 1):gsub("\\.", ""):find "[%s'\"]" then return #before end
        end
    end
end

--- Returns the completions for a local file path at the end of `typed`. Returns nil if the last word is not a path or
--- no file matches. In the result, `from` is the offset of the name that is being completed. A folder's item has `open`
--- set, so that no space is inserted after it.
local function path_completions(typed, path_from)
    local offset = path_offset(typed) or path_from
    if not offset then return nil end
    local folder, name_prefix = typed:sub(offset + 1):match "^(.-)([^/]*)$"
    local items = {}
    local list_folder = require("console.native").list_folder
    for _, name in ipairs(list_folder(folder == "" and "." or home_folder.expand((folder:gsub("\\(.)", "%1"))))) do
        local text = name:gsub("[ '\"\\]", "\\%0") -- Escape it for the command line.
        -- Offer dot files only if the user has typed the dot, and never names with control characters.
        local is_hidden = (name:find "^%." and not name_prefix:find "^%.") or name:find "%c"
        if text:sub(1, #name_prefix) == name_prefix and not is_hidden then
            items[#items + 1] = { text = text, open = name:find "/$" ~= nil }
        end
    end
    table.sort(items, function(a, b) return a.text < b.text end)
    return items[1] and { from = #typed - #name_prefix, items = items }
end

--- Returns the longest common prefix of the candidates.
local function common_prefix(items)
    local prefix = items[1].text
    for i = 2, #items do
        local text, n = items[i].text, 0
        while n < #prefix and prefix:byte(n + 1) == text:byte(n + 1) do n = n + 1 end
        prefix = prefix:sub(1, n)
    end
    -- Drop the bytes of a partial UTF-8 character at the end.
    while #prefix > 0 and not utf8.len(prefix) do prefix = prefix:sub(1, -2) end
    return prefix
end

--- Formats completion candidates for a terminal. If there are at most 30 candidates and any has a help text, each gets
--- its own line. Otherwise the first LIST_MAX candidates are shown in columns.
local function format_candidates(items, width)
    local has_help, longest = false, 0
    for i = 1, math.min(#items, LIST_MAX) do
        has_help = has_help or items[i].help ~= nil
        longest = math.max(longest, width_of(items[i].text))
    end
    local lines = {}
    if has_help and #items <= 30 then
        for _, item in ipairs(items) do
            local line = item.text .. (" "):rep(longest - width_of(item.text)) .. "  " .. (item.help or "")
            lines[#lines + 1] = (text_width.cut(line, width - 1):gsub("%f[%s]%s+$", ""))
        end
        return table.concat(lines, "\n")
    end
    local columns = math.max(1, width // (longest + 2))
    local count = math.min(#items, LIST_MAX)
    local rows = (count + columns - 1) // columns
    for r = 1, rows do
        local parts = {}
        for c = 0, columns - 1 do
            local item = items[c * rows + r] -- The list runs down each column.
            if item and c * rows + r <= count then
                parts[#parts + 1] = item.text .. (" "):rep(longest + 2 - width_of(item.text))
            end
        end
        lines[r] = (table.concat(parts):gsub("%f[%s]%s+$", ""))
    end
    if #items > count then lines[#lines + 1] = ("... and %d more"):format(#items - count) end
    return table.concat(lines, "\n")
end

--- Returns the value of a command's word that is being typed, and the quote that is open at its end, or "".
local function read_partial(source)
    local text, _, closed = command_line.word_at(source, 1)
    if closed then return text, "" end
    return text, select(3, command_line.word_at(source .. "'", 1)) and "'" or '"'
end

--- Returns what to type so that `text` continues a command's word, inside `quote` if that is not "".
local function escaped(text, quote)
    if quote == "'" then return (text:gsub("'", [['\'']])) end
    return (text:gsub(quote == "" and "[%s'\"\\;]" or '["\\]', "\\%0"))
end

--- Handles the Tab key. Returns the text to insert at the cursor, and the text to show below the line. Both can be "".
---@param answer TabAnswer
---@param typed string the line up to the cursor
---@return string insert, string show
function M.tab(answer, typed, width)
    local paths = path_completions(typed, answer.path_from)
    answer = paths or answer
    local items = answer.items or {}
    if #items == 0 then return "", safe_text.lines(answer.hint or "") end
    local partial_word, quote = typed:sub(answer.from + 1), ""
    -- Paths are escaped already, and Lua and JSON are inserted as they are.
    local is_word = not paths and line_help.command_of(typed) and not typed:match "%S*$":find "^[$%[{]"
    if is_word then partial_word, quote = read_partial(partial_word) end
    local function rest_of(text)
        local rest = text:sub(#partial_word + 1)
        return is_word and escaped(rest, quote) or rest
    end
    if #items == 1 then return rest_of(items[1].text) .. (items[1].open and "" or quote .. " "), "" end
    local prefix = common_prefix(items)
    local extends_word = #prefix > #partial_word and prefix:sub(1, #partial_word) == partial_word
    if extends_word then return rest_of(prefix), "" end
    return "", format_candidates(safe_text.value(items), tonumber(width))
end

return M
