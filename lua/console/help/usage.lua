--- Derives the usage line, the help and Tab's candidates from a Form of console/forms.lua.
local forms = require "console.forms"
local join = require("base.collections").join
local request_words = require "base.request_words"

local M = {}

local WIDTH, LABEL_WIDTH_MAX = 80, 29

--- Returns an argument as the help names it, such as "FILE" or "--last N".
---@param argument table
---@return string
function M.label(argument)
    if argument.type == "bool" then return argument.flag end
    local value = argument.meta or argument.choices and table.concat(argument.choices, "|")
    if not argument.flag then return value or argument.name:upper() end
    local is_number = argument.type == "int" or argument.type == "number"
    return argument.flag .. " " .. (value or is_number and "N" or argument.name:upper())
end

--- Returns the arguments and options of a form that people are shown.
---@param form Form
---@return table[]
function M.shown(form)
    local list = {}
    for _, argument in ipairs(join(forms.arguments(form.args), forms.arguments(form.options, true))) do
        list[#list + 1] = argument.help and argument or nil
    end
    return list
end

--- Returns the usage line. Options that must precede an argument come first.
---@param form Form
---@param is_short? boolean Leaves out the options that are not required.
---@return string
function M.line(form, is_short)
    local args, options = {}, {}
    for _, argument in ipairs(M.shown(form)) do
        local if_optional = argument.flag and "[%s]%s" or "[%s%s]"
        local layout = argument.required and "%s%s" or if_optional
        if argument.required or not (is_short and argument.flag) then
            local part = layout:format(M.label(argument), argument.many and "..." or "")
            table.insert(argument.flag and options or args, part)
        end
    end
    if form.options_before then args, options = options, args end
    return table.concat(join({ form.name }, args, options), " ")
end

--- Returns the help of an argument, with its default.
---@param argument table
---@return string
function M.meaning(argument)
    return argument.default and ("%s. Defaults to %s"):format(argument.help, argument.default) or argument.help
end

local function plain(markdown) return (markdown:gsub("%[([^]]*)%]%b()", "%1")) end

--- Appends a text to `start`, and indents its further lines. It breaks no line within short brackets or code.
local function wrapped(start, text, indent)
    local lines, gap = { start }, ""
    local function unbroken(part) return #part < WIDTH // 2 and part:gsub(" ", "\0") or nil end
    for word in plain(text):gsub("%b[]", unbroken):gsub("%b``", unbroken):gmatch "%S+" do
        if gap ~= "" and #lines[#lines] + 1 + #word > WIDTH then lines[#lines + 1], gap = (" "):rep(indent), "" end
        lines[#lines], gap = lines[#lines] .. gap .. word:gsub("\0", " "), " "
    end
    return table.concat(lines, "\n") .. "\n"
end

--- Lays out pairs of a label and a text in two columns.
---@param rows string[][]
---@return string
function M.columns(rows)
    local width, lines = 0, {}
    for _, row in ipairs(rows) do width = math.max(width, math.min(#row[1], LABEL_WIDTH_MAX) + 2) end
    for i, row in ipairs(rows) do
        local above, label = "", row[1]
        if #label > LABEL_WIDTH_MAX then above, label = label .. "\n", "" end
        lines[i] = above .. wrapped(label .. (" "):rep(width - #label), row[2], width)
    end
    return table.concat(lines)
end

---@param arguments table[]
---@return string
function M.argument_table(arguments)
    local rows = {}
    for i, argument in ipairs(arguments) do rows[i] = { "  " .. M.label(argument), M.meaning(argument) } end
    return M.columns(rows)
end

--- Lists forms, each with its summary.
---@param list Form[]
---@param prefix string
---@return string
function M.list(list, prefix)
    local rows = {}
    for i, form in ipairs(list) do rows[i] = { prefix .. M.line(form, true), form.summary } end
    return M.columns(rows)
end

--- Returns the lines that follow an error.
---@param form Form
---@param is_in_shell boolean
---@return string
function M.reminder(form, is_in_shell)
    return wrapped(is_in_shell and "usage: usher " or "usage: ", M.line(form), 11)
end

--- Returns the text of --help.
---@param form Form
---@param is_in_shell boolean
---@return string
function M.help(form, is_in_shell)
    local prefix, client, pages = is_in_shell and "usher " or "", {}, {}
    local parts = { wrapped(prefix, M.line(form), 4), wrapped("", form.summary, 0), M.argument_table(M.shown(form)) }
    for i, option in ipairs(is_in_shell and forms.client_options(form) or {}) do client[i] = option.flag end
    for page in (form.description or ""):gmatch "%]%(([^)#]+)" do
        pages[#pages + 1] = "docs/" .. (page:match "^%.%./(.*)" or ("reference/" .. page))
    end
    parts[#parts + 1] = form.description and "\n" .. wrapped("", form.description, 0) .. "\n"
    parts[#parts + 1] = client[1] and ("It also accepts %s; see `usher --help`.\n"):format(table.concat(client, ", "))
    parts[#parts + 1] = pages[1] and ("manual: %s\n"):format(table.concat(pages, ", "))
    parts[#parts + 1] = form.example and ("example: %s\n"):format(form.example) or nil
    return table.concat(parts)
end

--- Returns Tab's candidates for the last of `words`, and whether that word is a path on this machine.
---@param form Form
---@param words string[] Without the form's name.
---@param client? table The client's options, in the shell.
---@return { text: string, help: string? }[], boolean
function M.candidates(form, words, client)
    local before, prefix, last = request_words.at_cursor(words)
    local line, items = forms.match(form, before, client), {}
    if prefix ~= "" and not line.open then return items, false end
    local function add(text, help)
        if text:sub(1, #last) == last then items[#items + 1] = { text = prefix .. text, help = help } end
    end
    local argument = line.open or (line.literal_from or not last:find "^%-") and line.next or nil
    for _, choice in ipairs(argument and argument.choices or {}) do add(choice) end
    if argument or line.literal_from then return items, argument ~= nil and argument.type == "file" end
    for _, option in ipairs(join(M.shown(form), client or {})) do
        if option.flag and (option.many or not line.options[option.flag]) then
            add(option.flag, (plain(option.help):gsub("%. .*", "")))
        end
    end
    return items, false
end

return M
