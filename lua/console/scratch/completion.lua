--- Completes a line in a scratch copy. It runs the node's own code for that on the copy's commands, data and
--- variables, and adds the names of the policy API, which have no value at the prompt.
local core = require "usher.house"
local source = require("base.host").source
local topics = require "console.help.topics"

local json = core.json

local function run_file(name, globals, ...)
    local environment = setmetatable(globals, { __index = _G })
    return assert(load(assert(source(name)), "@" .. name .. ".lua", "t", environment))(...)
end

--- Returns what the command `complete` would answer if the copy were a node.
---@param statements ScratchStatements
---@param definitions table[]
local function command_completions(statements, definitions, line)
    local node = { require = require, may = function() return true end, complete = function() return nil end }
    function node.commands() return definitions end
    function node.command(name) return statements.copy:definition(name) end
    local complete = run_file("features/sessions/node/commands/complete",
        { usher = statements.runtime.usher, json = json, command = function(spec) return spec.run end }, node)
    return complete(nil, { line = line })
end

--- Completes a name such as `tx:ev` or `rules.max` from the help's topics.
local function api_completions(line)
    local word = line:match "[%a_][%w_]*[.:][%w_]*$"
    local items = word and topics.completions(word) or {}
    for _, item in ipairs(items) do item.open = true end
    return items[1] and { from = #line - #word, items = items }
end

--- Returns the completions as Link:complete does.
---@param statements ScratchStatements
---@param line string
---@return string json
return function(statements, line)
    local definitions = { table.unpack(statements.copy:commands()) }
    table.sort(definitions, function(a, b) return a.name < b.name end)
    local usher = { commands = function() return definitions end }
    function usher.complete(words) return command_completions(statements, definitions, words[1]) end
    function usher.call(_, text) return usher.complete { text } end
    local variables, answer = setmetatable({ usher = usher }, { __index = statements.globals }), ""
    for name, value in pairs(statements.variables) do variables[name] = value end
    run_file("node/prompt/line_completion", { usher = usher, json = json },
        { emit = function(_, text) answer = text end }, variables, statements.globals, line)
    local from_api = not json.decode(answer).items[1] and api_completions(line)
    return from_api and json.encode(from_api) or answer
end
