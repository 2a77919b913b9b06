--- Runs the `dialogue` that is declared for a command (base/console_declarations.lua).
local declared = require "base.console_declarations"
local json = require("base.host").json
local program = require "console.program"

---@class Talk
---@field call fun(words: string[]): table Runs a command, and returns its response, or raises a Problem.
---@field show fun(response: table) Prints a response of the command.
---@field ask fun(prompt: string): string? Returns the answer, or nil at the end of the input.

local M = {}

---@param name string A command's name as it was typed.
---@return function?
function M.of(name) return declared.command((name:lower():gsub("^usher:", ""))).dialogue end

--- Returns the options to add to a command.
---@param words string[]
---@param ask fun(prompt: string): string?
---@return string[]
function M.run(printer, connection, words, ask)
    local dialogue = M.of(words[1])
    if not dialogue or printer.format ~= "table" or program.has_option(words, "--yes") then return {} end
    return dialogue(words, { ask = ask,
        call = function(own) return json.decode(connection:stream(own, printer:hooks())) end,
        show = function(response) printer:print(json.encode(response)) end })
end

return M
