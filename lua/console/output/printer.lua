--- Prints responses, and the frames of running commands, in the user's output format. If a response cannot be
--- formatted, its JSON is printed so that no data is lost.
local formats = require "console.output.formats"
local host = require "base.host"
local native = require "console.native"
local program = require "console.program"
local safe_text = require "base.safe_text"

local M = {}

-- A seat map, a change to that map, and a row of a growing list.
local LIVE_FRAMES = { live = true, change = true, row = true }

local LONG_BYTES, INSTRUCTIONS_PER_UPDATE = 4 * 1024 * 1024, 1000000

---@class Printer
---@field format string
---@field out file*
---@field on_terminal boolean
---@field color boolean
---@field paged? boolean Whether long responses go through the pager. Ctrl-C must be caught while this is set.
---@field paged_ms number The time that the user has spent in the pager.
---@field command string The command whose responses are printed next. Even an empty list gets its columns.
---@field line? string That command with its arguments.
---@field login? string The user who runs it from the shell.
---@field columns string The column names that the node last sent, as JSON.
---@field chosen? string[] As in RenderContext, like the next five.
---@field queried? string[]
---@field main_columns? string
---@field day_zone? string
---@field response? string
---@field expand? string
--- The latest list that may have been shortened.
---@field last_list? { json: string, command: string, response?: string, day_zone?: string }
---@field has_open_line? boolean Whether a progress line would overwrite text.
---@field shows_progress? boolean Whether a progress line is on the screen.
local Printer = {}
Printer.__index = Printer

--- Returns a printer for standard output. It raises BADARG for an unknown format.
---@param format? string The default is "table".
---@return Printer
function M.new(format)
    if format and not require("base.collections").contains(formats.NAMES, format) then
        program.fail("BADARG", ("`%s` is not an output format"):format(format), "use -w " .. formats.IN_WORDS)
    end
    local printer = setmetatable({ format = format or "table", command = "", columns = "", paged_ms = 0 }, Printer)
    printer:set_output(io.stdout)
    return printer
end

---@param out file*
function Printer:set_output(out)
    self.out, self.on_terminal = out, native.is_terminal(out)
    self.color = self.on_terminal and program.wants_color()
end

--- Undoes `expect`.
function Printer:forget_command()
    self.chosen, self.response, self.queried, self.main_columns, self.day_zone = nil, nil, nil, nil, nil
end

--- Starts the output of a new statement, so that live updates do not redraw earlier output.
function Printer:begin()
    self.columns, self.expand = "", nil
    self:forget_command()
    require("console.output.live_output").reset()
end

local function selects_day(words, query)
    for _, filter in ipairs(query and query.filters or {}) do
        if require("base.days").is_day(filter.value) then return true end
    end
    return program.has_option(words, "--day")
end

--- Learns the command whose response is next, and returns the flag to add to it for a terminal, if there is one.
---@param definition table The command, as `commands` lists it.
---@param words string[]
---@param options OutputOptions
---@param connection Connection|ScratchLink
---@return string?
function Printer:expect(definition, words, options, connection)
    self.response, self.chosen = definition.response, options.columns
    self.queried = options.query and options.query.columns
    if not (self.on_terminal and self.format == "table") then return nil end
    if selects_day(words, options.query) then self.day_zone = require("console.venue_day").zone(connection) end
    local facts = require("base.console_declarations").command(definition.name)
    for option, columns in pairs(facts.columns_with or {}) do
        if program.has_option(words, option) then self.main_columns = columns end
    end
    local flag = facts.terminal_flag
    if not flag or program.has_option(words, flag) then return nil end
    return require("base.request_words").arguments_of(definition)[flag] and flag or nil
end

local function end_progress(printer)
    if printer.shows_progress then io.stderr:write(program.erase_line()) end
    printer.shows_progress = false
end
Printer.end_progress = end_progress

--- Prints a script's text on stderr.
---@param text string
function Printer:error_output(text)
    end_progress(self)
    io.stderr:write(native.is_terminal(io.stderr) and safe_text.printed(text) or text)
    self.has_open_line = text:sub(-1) ~= "\n"
end

local function decoded(text)
    if text == "" then return {} end
    local value, problem = host.json.decode(text)
    if problem then error(problem) end
    return value
end

--- Returns the text for a response or for a live frame of this `kind`, and an optional note for stderr.
local function formatted(printer, kind, text, columns)
    local render = require "console.output.render"
    local width, height = native.terminal_size(printer.out)
    local context = { format = printer.format, width = width, height = height, colour = printer.color,
        piped = not printer.on_terminal, command = printer.command, chosen = printer.chosen, expand = printer.expand,
        response = printer.response, queried = printer.queried, main_columns = printer.main_columns,
        day_zone = printer.day_zone }
    local value = decoded(text)
    if printer.expand and require("console.output.named_columns").rows_of(context, value) then
        printer.last_list = { json = text, command = printer.command, response = printer.response,
            day_zone = printer.day_zone }
    end
    if not kind then return render.render(text, value, decoded(columns), context) end
    return require("console.output.live_output").frame(render, kind, text, value, decoded(columns), context)
end

local function write(printer, text, ending, may_page)
    end_progress(printer)
    local start_ms = native.now_ms()
    local is_shown = may_page and printer.paged and printer.on_terminal
        and require "console.output.pager"(printer.out, text)
    printer.paged_ms = printer.paged_ms + native.now_ms() - start_ms
    if not is_shown then printer.out:write(text, ending) end
    native.flush(printer.out)
end

--- Like `formatted`, with a progress line. It raises CANCELED after Ctrl-C.
local function formatted_patiently(...)
    local progress <close> = require("console.output.progress_line").start "formatting the rows"
    local thread = coroutine.create(formatted)
    debug.sethook(thread, function() progress:update() end, "", INSTRUCTIONS_PER_UPDATE)
    local ok, text, note = coroutine.resume(thread, ...)
    if not ok then error(text, 0) end
    return text, note
end

local function print_formatted(printer, kind, json, columns)
    local ok, text, note = pcall(#json > LONG_BYTES and formatted_patiently or formatted, printer, kind, json, columns)
    if not ok and type(text) == "table" and text.code == "CANCELED" then error(text, 0) end
    local ending = kind and "" or "\n"
    if not ok or not text then
        text, note, ending = printer.on_terminal and safe_text.json(json) or json, nil, "\n"
    end
    write(printer, text, ending, not kind)
    if note then program.note(note) end
end

--- Prints a response and a newline.
---@param json string
---@param columns? string A JSON list of column names. The default is the list that the node last sent.
function Printer:print(json, columns)
    print_formatted(self, nil, json, columns and columns ~= "" and columns or self.columns)
    local note_of = self.format == "table" and require("base.console_declarations").command(self.command).note
    local response = note_of and host.json.decode(json)
    local note = note_of and type(response) == "table" and note_of(response, self.line or "", self.login)
    if note then program.note(note) end
end

--- Prints all fields of the latest list, or of the rows with the value `wanted` in the first column that has it.
---@param wanted? string
function Printer:expand_last(wanted)
    local last = self.last_list or program.fail("NOTFOUND", "there is no list to expand", "try `events` first")
    local named_columns, kept = require "console.output.named_columns", host.json.list()
    local rows = assert(named_columns.rows_of(last, decoded(last.json)))
    local names = program.join(named_columns.main(last, rows) or {}, named_columns.available(rows))
    local resolved = named_columns.resolved(rows, names)
    for _, name in ipairs(wanted and names or {}) do
        for i, row in ipairs(resolved) do kept[#kept + 1] = tostring(row[name]) == wanted and rows[i] or nil end
        if kept[1] then break end
    end
    if wanted and not kept[1] then
        program.fail("NOTFOUND", ("no row of the last list has `%s`"):format(wanted), "`expand` alone shows all rows")
    end
    self:begin()
    self.command, self.response, self.day_zone, self.chosen = last.command, last.response, last.day_zone, { "all" }
    print_formatted(self, nil, wanted and host.json.encode(kept) or last.json, "")
    self:begin()
end

--- Prints text and a newline, through the pager if it is long.
---@param text string
function Printer:page(text) write(self, text, "\n", true) end

local function print_lua(printer, value)
    local has_layout = printer.format ~= "table" or not (printer.on_terminal or value.piped)
    if value.json and has_layout then return printer:print(value.json) end
    local text = printer.on_terminal and safe_text.lines(safe_text.lua(value.text)) or value.text
    printer:page(printer.color and require("console.prompt.highlight").lua(text) or text)
end

--- On a terminal, the next output overwrites a progress line, unless the line ends with a newline.
local function print_progress(printer, text)
    if text:find "\n$" or not native.is_terminal(io.stderr) then
        end_progress(printer)
        program.note((text:gsub("\n$", "")))
    else
        -- The last column stays free, so that the line does not wrap.
        local columns = native.terminal_size(printer.out) - 1
        io.stderr:write(program.erase_line() .. require("console.output.text_width").cut(safe_text.line(text), columns))
        printer.shows_progress = true
    end
end

--- Prints a frame of a running command or script. docs/reference/resp.md lists the kinds.
---@param kind string
---@param text string
---@param columns? string
function Printer:frame(kind, text, columns)
    if kind == "value" then
        self:print(text, columns)
    elseif kind == "lua" then
        print_lua(self, decoded(text))
    elseif kind == "progress" then
        print_progress(self, text)
    elseif kind == "columns" then
        self.columns = text
    elseif LIVE_FRAMES[kind] then
        print_formatted(self, kind, text, self.columns)
    elseif kind == "out" then
        end_progress(self)
        self.out:write(self.on_terminal and safe_text.printed(text) or text)
        self.has_open_line = self.on_terminal and text:sub(-1) ~= "\n"
        native.flush(self.out)
    end
end

--- Returns hooks that print every frame.
---@return ConnectionHooks
function Printer:hooks() return { on_frame = function(...) self:frame(...) end } end

return M
