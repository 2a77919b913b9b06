--- Draws a prompt and its text over what it drew last. Of a text that is higher than the window, it shows the rows
--- around the cursor. Long lines are left to the terminal to wrap, so that they can be copied whole.
---
--- A dumb terminal gets no escape sequences: only the cursor's row is drawn again, after a carriage return.
local indentation = require "console.editor.indentation"
local lay_out = require "console.editor.layout"
local native = require "console.native"
local program = require "console.program"
local text_width = require "console.output.text_width"

local M = {}

--- Whether a dumb terminal shows what is typed by itself. Emacs's shell does, and says so by turning echo off.
M.shows_input = false

local MORE = "...> "
local HINT_GAP, HINT_COLUMNS_MIN = 2, 8
local MARK_PASTES, UNMARK_PASTES = "\27[?2004h", "\27[?2004l"
-- Erasing from the top left corner would make tmux copy the screen into its scrollback, so this starts beside it.
local ERASE_DOWN = "\r\27[C\27[J\r\27[K"

---@class ScreenView
---@field prompt string
---@field text string
---@field colored? string The same text with color codes.
---@field at? integer The number of its bytes before the cursor. A finished text has no cursor.
---@field hint? string Shown after the text, if there is room.

---@class Screen
---@field terminal SharedTerminal
---@field is_dumb boolean
---@field top integer The first row of the text that is on the screen.
---@field drawn? { text: string, cursor?: integer, columns: integer, layout: ScreenLayout, output: string }
---@field prompted? integer With `shows_input`, the line whose prompt was written last.
---@field resumptions integer
---@field log_lines integer
local Screen = {}
Screen.__index = Screen

local function moved(count, direction) return count > 0 and ("\27[%d%s"):format(count, direction) or "" end

--- The later lines start below the first, unless that takes too much of the window.
local function with_prompts(prompt, text, columns)
    local width = text_width.of(prompt)
    local more = (" "):rep(width <= columns // 3 and width - #MORE or 0) .. MORE
    return prompt .. text:gsub("\t", indentation.STEP):gsub("\n", "\n" .. more)
end

--- Without colors, only its place at the right edge tells a hint from the text.
local function hint_text(hint, free)
    free = free - HINT_GAP - 1
    if hint == "" or free < HINT_COLUMNS_MIN then return "" end
    hint = text_width.short(hint, free)
    if program.wants_color() then return ("%s\27[2m%s\27[0m"):format((" "):rep(HINT_GAP), hint) end
    return (" "):rep(HINT_GAP + free - text_width.of(hint)) .. hint
end

--- When the width changes, tmux and screen wrap their lines again. Other terminals may not, and a row that is left over
--- is better than an erased row of the output above.
local function to_first_row(screen, columns)
    local drawn = screen.drawn
    if not drawn then return "" end
    local row = drawn.layout.row
    if drawn.columns ~= columns then
        local term, wrapped = os.getenv "TERM" or "", lay_out(drawn.text, drawn.cursor, columns).row
        row = (term:find "^tmux" or term:find "^screen") and wrapped or math.min(row, wrapped)
    end
    return moved(row - screen.top, "A")
end

local function rows_output(screen, view, layout, columns, height)
    local rows, parts = layout.rows, { ERASE_DOWN }
    if not view.at then height = #rows end
    screen.top = math.max(math.min(screen.top, layout.row, #rows - height + 1), layout.row - height + 1, 1)
    local last = math.min(#rows, screen.top + height - 1)
    for i = screen.top, last do parts[#parts + 1] = rows[i].text .. ((rows[i].wraps or i == last) and "" or "\n") end
    if not view.at then return table.concat(parts) end
    return table.concat(parts) .. hint_text(view.hint or "", columns - rows[last].width - 1)
        .. "\r" .. moved(last - layout.row, "A") .. moved(layout.column, "C")
end

local function dumb_output(layout, old)
    local first = old and math.min(old.row, layout.row) or 1
    local row, parts = layout.rows[first], {}
    for i = first, layout.row do parts[#parts + 1] = layout.rows[i].text end
    if old then
        local shown = old.rows[old.row]
        local only_adds = old.column == shown.width and row.text:sub(1, #shown.text) == shown.text
        parts[1] = only_adds and row.text:sub(#shown.text + 1) or "\r" .. (" "):rep(shown.width) .. "\r" .. row.text
    end
    return table.concat(parts, "\n") .. ("\b"):rep(layout.rows[layout.row].width - layout.column)
end

--- Takes the terminal. Unless the cursor is at the start of a row, a row of spaces moves it to the next.
local function start(screen)
    screen.drawn = nil
    if screen.is_dumb then return end
    screen.terminal:write(MARK_PASTES .. (" "):rep((native.terminal_size(io.stdout, 0))) .. program.erase_line())
end

--- After Ctrl-Z or a log line of this process's node, the text is drawn again below the other output.
local function notice_others(screen)
    local _, resumptions, log_lines = screen.terminal:events()
    if resumptions ~= screen.resumptions then native.disable_echo(false, true) end
    if resumptions ~= screen.resumptions or log_lines ~= screen.log_lines then start(screen) end
    screen.resumptions, screen.log_lines = resumptions, log_lines
end

--- Writes the prompt once for each line, and none of the text.
local function draw_prompt(screen, view)
    local lines = select(2, view.text:gsub("\n", "")) + 1
    if lines ~= screen.prompted then screen.terminal:write(lines == 1 and view.prompt or MORE) end
    screen.prompted = lines
end

--- Writes nothing if the screen already shows this view.
---@param view ScreenView
function Screen:draw(view)
    notice_others(self)
    if self.is_dumb and M.shows_input then return draw_prompt(self, view) end
    local columns, height = native.terminal_size(io.stdout)
    if self.is_dumb then columns = columns - 1 end
    local drawn, text = self.drawn, with_prompts(view.prompt, not self.is_dumb and view.colored or view.text, columns)
    local cursor = view.at and #with_prompts(view.prompt, view.text:sub(1, view.at), columns)
    local is_same = drawn and drawn.text == text and drawn.cursor == cursor and drawn.columns == columns
    local layout, output = drawn and is_same and drawn.layout or lay_out(text, cursor, columns), ""
    if not cursor then layout.row, layout.column = #layout.rows, layout.rows[#layout.rows].width end
    if not self.is_dumb then
        local up = to_first_row(self, columns)
        output = rows_output(self, view, layout, columns, height)
        if not (drawn and is_same and output == drawn.output) then self.terminal:write(up .. output) end
    elseif not is_same then
        self.terminal:write(dumb_output(layout, drawn and drawn.layout))
    end
    self.drawn = { text = text, cursor = cursor, columns = columns, layout = layout, output = output }
end

--- Draws the whole text without its hint, and then `ending` and a newline. The next view is drawn below.
---@param view ScreenView
---@param ending string
function Screen:finish(view, ending)
    self:draw { prompt = view.prompt, text = view.text, colored = view.colored }
    if ending ~= "" or not self.prompted then self.terminal:write(ending .. "\n") end
    self.drawn, self.prompted = nil, nil
end

--- The text is erased first, because a terminal may keep the old screen, and show it again when the window grows.
function Screen:clear()
    local up = to_first_row(self, (native.terminal_size(io.stdout)))
    self.terminal:write(self.is_dumb and "\n" or up .. ERASE_DOWN .. "\27[H\27[2J")
    self.drawn = nil
end

function Screen:__close()
    if not self.is_dumb then self.terminal:write(UNMARK_PASTES) end
end

--- Returns a screen for a `<close>` variable.
---@param terminal SharedTerminal
---@return Screen
function M.open(terminal)
    local _, resumptions, log_lines = terminal:events()
    local screen = setmetatable({ terminal = terminal, top = 1, resumptions = resumptions, log_lines = log_lines,
        is_dumb = (os.getenv "TERM" or "dumb") == "dumb" or not native.is_terminal(io.stdout) }, Screen)
    start(screen)
    return screen
end

return M
