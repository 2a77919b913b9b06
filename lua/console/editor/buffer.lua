--- The text that is being edited, and what each action of bindings.lua does to it. It knows nothing of the terminal.
local indentation = require "console.editor.indentation"
local motions = require "console.editor.motions"

local M = {}

---@class EditBuffer
---@field text string Valid UTF-8.
---@field at integer The number of bytes before the cursor.
---@field history string[] Oldest first.
---@field entry integer The position of the text in the history. A new text follows the last entry.
---@field drafts table<integer, string> The entries as the user has left them.
---@field earlier { text: string, at: integer }[] What `undo` goes back to.
---@field last_action? string
---@field offered integer How many spaces of automatic indentation the user may still type without effect.
---@field wanted? string What Page Up looks for.
---@field search? { text: string, from: integer, has_failed?: boolean } Set during Ctrl-R.
local Buffer = {}
Buffer.__index = Buffer

local clipboard = ""

---@type table<string, fun(buffer: EditBuffer, text: string)>
local actions = {}

-- ---- Editing ---------------------------------------------------------------------------------

--- Replaces the text between the cursor and `other`, and returns it.
local function replace(buffer, other, text)
    local from, to = math.min(buffer.at, other), math.max(buffer.at, other)
    local removed = buffer.text:sub(from + 1, to)
    buffer.text, buffer.at = buffer.text:sub(1, from) .. text .. buffer.text:sub(to + 1), from + #text
    return removed
end

local function target(buffer, motion) return motions[motion](buffer.text, buffer.at) end

--- Returns the cursor's line up to the cursor.
---@return string
function Buffer:line() return self.text:sub(target(self, "line_start") + 1, self.at) end

--- Tells whether only blanks precede the cursor in a line after the first.
---@return boolean
function Buffer:is_in_indentation() return target(self, "line_start") > 0 and not self:line():find "%S" end

local function indent_line(buffer)
    local start = target(buffer, "line_start")
    local indent = indentation.of(buffer.text:sub(1, start), buffer.text:match("^[^\n]*", start + 1))
    if not indent then return end
    local typed, old = buffer:line():match "%S.*" or "", buffer.text:match("^[ \t]*", start + 1)
    buffer.at = start
    replace(buffer, start + #old, indent)
    buffer.at = buffer.at + #typed
end

function actions.insert(buffer, text) replace(buffer, buffer.at, text) end
function actions.indent(buffer) actions.insert(buffer, indentation.STEP) end

function actions.type(buffer, character)
    if character == " " and buffer.offered > 0 then
        buffer.offered = buffer.offered - 1
        return
    end
    local word = buffer.text:find("\n", 1, true) and buffer:line():match "^%s*(%l*)$"
    buffer.offered = 0
    actions.insert(buffer, character)
    -- `end` steps back, and `ends` steps in again.
    if word and (indentation.steps_back(word .. character) or indentation.steps_back(word)) then indent_line(buffer) end
end

function actions.new_line(buffer)
    actions.insert(buffer, "\n")
    indent_line(buffer)
    buffer.offered = #buffer:line()
end

function actions.backspace(buffer)
    local spaces = buffer:is_in_indentation() and buffer:line():match "^ +$"
    replace(buffer, spaces and buffer.at - 1 - (#spaces - 1) % #indentation.STEP or target(buffer, "left"), "")
end

function actions.delete(buffer) replace(buffer, target(buffer, "right"), "") end
actions.delete_or_exit = actions.delete

--- At the edge of a line, a cut takes the newline. Cuts that follow each other are put back together.
local function cutting(motion, direction)
    return function(buffer)
        local other, kept = target(buffer, motion), (buffer.last_action or ""):find "^cut" and clipboard or ""
        local removed = replace(buffer, other ~= buffer.at and other or target(buffer, direction), "")
        if removed ~= "" then clipboard = direction == "left" and removed .. kept or kept .. removed end
    end
end
actions.cut_argument = cutting("argument_left", "left")
actions.cut_word_left, actions.cut_word_right = cutting("word_left", "left"), cutting("word_right", "right")
actions.cut_line_start, actions.cut_line_end = cutting("line_start", "left"), cutting("line_end", "right")

function actions.put_back(buffer) actions.insert(buffer, clipboard) end

function actions.transpose(buffer)
    if buffer.at == target(buffer, "line_end") then buffer.at = target(buffer, "left") end
    local moved = replace(buffer, target(buffer, "left"), "")
    buffer.at = target(buffer, "right")
    actions.insert(buffer, moved)
end

function actions.undo(buffer)
    local state = table.remove(buffer.earlier)
    if state then buffer.text, buffer.at = state.text, state.at end
end

-- ---- The history -----------------------------------------------------------------------------

local function text_of(buffer, entry)
    return entry == buffer.entry and buffer.text or buffer.drafts[entry] or buffer.history[entry]
end

local function recall(buffer, entry)
    local text = text_of(buffer, entry)
    if not text then return end
    buffer.drafts[buffer.entry] = buffer.text
    buffer.entry, buffer.text, buffer.at, buffer.earlier = entry, text, #text, {}
end

function actions.older(buffer) recall(buffer, buffer.entry - 1) end
function actions.newer(buffer) recall(buffer, buffer.entry + 1) end

--- Recalls the nearest different entry that contains `wanted`, and tells whether there is one.
local function recall_match(buffer, wanted, step)
    for entry = buffer.entry + step, step < 0 and 1 or #buffer.history + 1, step do
        local text = text_of(buffer, entry)
        if text ~= buffer.text and text:find(wanted, 1, true) then
            recall(buffer, entry)
            return true
        end
    end
    return false
end

local function matching(step)
    return function(buffer)
        if not (buffer.last_action or ""):find "_match$" then buffer.wanted = buffer.text:sub(1, buffer.at) end
        recall_match(buffer, buffer.wanted, step)
    end
end
actions.older_match, actions.newer_match = matching(-1), matching(1)

function actions.search(buffer) buffer.search = { text = "", from = buffer.entry } end

--- Tells whether the action belongs to the search. Any other ends it, and applies to what was found.
local function continue_search(buffer, action, text)
    local search = buffer.search
    if action == "type" or action == "insert" then
        search.text = search.text .. text:gsub("\n", " ")
    elseif action == "backspace" then
        search.text = search.text:sub(1, motions.left(search.text, #search.text))
        recall(buffer, search.from)
    elseif action ~= "search" then
        if action == "cancel_search" then recall(buffer, search.from) end
        buffer.search = nil
        return false
    end
    local stays = action ~= "search" and buffer.text:find(search.text, 1, true)
    search.has_failed = not (stays or recall_match(buffer, search.text, -1))
    buffer.at = select(2, buffer.text:find(search.text, 1, true)) or buffer.at
    return true
end

-- ---- Actions ---------------------------------------------------------------------------------

local BEYOND_EDGE = { up = actions.older, down = actions.newer }

--- Applies an action. An unknown one only ends a search.
---@param action string A name from bindings.lua, "indent", or "type" or "insert" with a text.
---@param text? string
function Buffer:apply(action, text)
    if self.search and continue_search(self, action, text) then return end
    local before, entry = { text = self.text, at = self.at }, self.entry
    if action ~= "type" then self.offered = 0 end
    if motions[action] then
        self.at = target(self, action)
        if self.at == before.at and BEYOND_EDGE[action] then BEYOND_EDGE[action](self, "") end
    elseif actions[action] then
        actions[action](self, text or "")
    end
    local continues_word = action == "type" and self.last_action == "type" and text ~= " "
    if self.text ~= before.text and self.entry == entry and action ~= "undo" and not continues_word then
        table.insert(self.earlier, before)
    end
    self.last_action = action
end

---@param history string[] It is not modified.
---@return EditBuffer
function M.new(history)
    return setmetatable({ text = "", at = 0, history = history, entry = #history + 1, drafts = {}, earlier = {},
        offered = 0 }, Buffer)
end

return M
