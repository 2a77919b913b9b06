--- Sends the remaining steps of a write (node/api/stepping.lua), with a progress line.
local json = require("base.host").json
local native = require "console.native"
local program = require "console.program"
local progress_line = require "console.output.progress_line"
local stepping = require "node.api.stepping"
local sure_definitions = require "console.connection.sure_definitions"

local function definition_of(connection, name)
    for _, definition in ipairs(sure_definitions(connection)) do
        if definition.name == name:lower():gsub("^usher:", "") then return definition end
    end
end

--- Returns the joined response, or `text` if nothing remains.
---@param connection Connection
---@param words string[]
---@param text string The response to `words`.
---@return string
return function(connection, words, text)
    local first = (text:find '"next":' or text:find '"after":') and json.decode(text)
    local steps = stepping.may_continue(first) and stepping.of(definition_of(connection, words[1]))
    if not steps then return text end
    local progress <close> = progress_line.start(steps.label)
    local _ <close> = native.catch_interrupts()
    local whole, message, code, hint = stepping.finish(steps, words, first, function(following)
        local step, problem = program.try(function()
            progress:update(first[steps.count])
            return connection:stream(following, { close_on_interrupt = true })
        end)
        if step then return json.decode(step) end
        if native.was_interrupted() then return nil, "interrupted", "CANCELED" end
        return nil, problem.message, problem.code, problem.hint
    end)
    return whole and json.encode(whole) or error({ code = code, message = message, hint = hint }, 0)
end
