--- Reads one text from the keyboard: it applies the keys to a buffer, and draws that whenever no key is waiting.
local bindings = require "console.editor.bindings"
local buffers = require "console.editor.buffer"
local keys = require "console.editor.keys"
local native = require "console.native"
local screens = require "console.editor.screen"

local M = {}

local IDLE_MS = 200 -- How often to check for a new prompt or window size.

---@class ReadOptions
---@field prompt fun(): string
---@field text? string A printable text to start with.
---@field history? string[] Printable texts, oldest first.
---@field is_complete? fun(text: string): boolean Whether Enter ends this text. Without it, the text has one line.
---@field colored? fun(text: string): string
---@field hint? fun(text: string): string
---@field complete? fun(typed: string): string, string What Tab inserts, and what it lists.
---@field on_idle? fun(text: string): integer? Returns a descriptor whose input ends the wait for a key.

---@return ScreenView
local function view_of(options, buffer)
    local text, search = buffer.text, buffer.search
    local prompt = search and ("%s `%s`> "):format(search.has_failed and "no match for" or "search", search.text)
    local hint = options.hint and not search and buffer.at == #text and options.hint(text) or ""
    if not search and text:find("\n", buffer.at + 1, true) then hint = "Ctrl-O adds a line" end
    return { prompt = keys.printable(prompt or options.prompt()), text = text, at = buffer.at,
        colored = options.colored and options.colored(text), hint = hint }
end

local function complete(options, buffer, screen)
    if buffer:is_in_indentation() then return buffer:apply "indent" end
    if not options.complete then return end
    screen:draw(view_of(options, buffer))
    local inserted, listed = options.complete(buffer.text:sub(1, buffer.at))
    if inserted ~= "" then return buffer:apply("insert", keys.printable(inserted)) end
    if listed ~= "" then screen:finish(view_of(options, buffer), "\n" .. listed) else screen.terminal:write "\a" end
end

--- Handles a key, and returns how it ends the text, if it does.
local function press(options, buffer, screen, key)
    if not key:find "^%c" then return buffer:apply("type", keys.printable(key)) end
    local action = bindings[key] or ""
    if action == "delete_or_exit" and buffer.text == "" then return "ended" end
    if action == "new_line" and not options.is_complete then return end
    if action == "enter" and buffer.search and buffer.search.has_failed then action = "cancel_search" end
    buffer:apply(action)
    if action == "interrupt" then return "interrupted" end
    if action == "enter" then
        if not options.is_complete or options.is_complete(buffer.text) then return "entered" end
        buffer:apply "new_line"
    elseif action == "tab" then
        complete(options, buffer, screen)
    elseif action == "clear_screen" then
        screen:clear()
    end
end

--- Returns the text, also if it was not entered, and whether any key was pressed. Echo stays off.
---@param terminal SharedTerminal
---@param options ReadOptions
---@return string text, "entered"|"interrupted"|"ended" outcome, boolean has_keys
function M.read(terminal, options)
    native.clear_interrupts()
    native.disable_echo(false, true)
    local _ <close> = setmetatable({}, { __close = function() native.disable_echo() end })
    local screen <close>, buffer = screens.open(terminal), buffers.new(options.history or {})
    if options.text then buffer:apply("insert", options.text) end
    local function is_interrupted() return native.was_interrupted() or terminal:events() end
    local function await_byte()
        screen:draw(view_of(options, buffer))
        return keys.byte(IDLE_MS, options.on_idle and options.on_idle(buffer.text))
    end
    local function next_byte()
        while not is_interrupted() do
            local byte = keys.byte(0) or await_byte()
            if byte then return byte ~= "" and byte or nil end
        end
    end
    local outcome, has_keys = nil, false
    for key in keys.read, next_byte do
        has_keys = true
        if key == keys.PASTE then
            local pasted = keys.read_paste(next_byte) or ""
            buffer:apply("insert", options.is_complete and pasted or (pasted:gsub("\n$", ""):gsub("\n", " ")))
        else
            outcome = press(options, buffer, screen, key)
        end
        if outcome then break end
    end
    outcome = outcome or is_interrupted() and "interrupted" or "ended"
    if outcome == "interrupted" then
        native.clear_interrupts()
        keys.swap_burst ""
    end
    local text = buffer.text:gsub("\n%s*$", "")
    if not screen.is_dumb then buffer.text = text end -- A dumb terminal cannot take a row back.
    buffer.search = nil
    screen:finish(view_of(options, buffer), outcome == "interrupted" and "^C" or "")
    return text, outcome, has_keys
end

--- Reads one line outside the console's own prompt. Returns nil at the end of the input, or after Ctrl-C on an empty
--- line.
---@param prompt string
---@param history? string[] The line is added to it.
---@return string?
function M.line(prompt, history)
    local terminal <close>, mode = native.open_terminal(), native.terminal_mode()
    local _ <close> = setmetatable({}, { __close = function() native.restore_terminal(mode) end })
    native.disable_echo(true)
    local line, outcome
    repeat
        line, outcome = M.read(terminal, { prompt = function() return prompt end, history = history })
    until outcome ~= "interrupted" or line == ""
    if outcome ~= "entered" then return nil end
    if history and line ~= "" then table.insert(history, line) end
    return line
end

return M
