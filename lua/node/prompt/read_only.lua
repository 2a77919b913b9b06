--- Makes a console session refuse writes (docs/program/console.md#look-without-changing-anything). A command that is
--- not declared to change nothing counts as a write.
local contains = require("base.collections").contains
local declared = require "base.console_declarations"
local only_reads = require "node.scripts.only_reads"
local pipeline = require "node.scripts.pipeline"
local reject = require("base.errors").reject
local request_words = require "base.request_words"
local way_out = require "base.read_only_advice"

local M = {}

local is_on ---@type boolean? It is nil until the stage is in use.
local is_fixed ---@type boolean? Whether the console was started with --read-only.

local function refuse(name, works_in_scratch)
    reject("NOPERM", ("this session is read-only, so `%s` was not run"):format(name),
        (works_in_scratch and "try it after `scratch`, or " or "") .. way_out(is_fixed))
end

--- A mistyped verb gets the list of verbs, since allowing writes would not help.
local function refuse_command(definition, words)
    local _, positionals = request_words.arguments_of(definition)
    local first, verb = positionals[1], request_words.read(definition, words).given[1]
    if first and first.choices and verb and not contains(first.choices, verb) then
        reject("BADARG", ("%s must be one of %s"):format(first.name, table.concat(first.choices, ", ")),
            ("`help %s` describes them"):format(definition.name))
    end
    refuse(definition.name, definition.kind ~= "node")
end

local function reads_as_dry_run(host, definition, words)
    local facts = declared.command(definition.name)
    if not facts.adds_dry_run or definition.kind ~= "node" then return false end
    for option in pairs(request_words.read(definition, words).options) do
        if facts.writes_with and facts.writes_with[option] then return false end
    end
    return only_reads(host, definition, { words[1], "--dry-run", table.unpack(words, 2) })
end

--- Returns the words to send, or refuses the command.
local function allowed(host, words)
    local definition = is_on and host.define(words[1])
    if not definition then return words end
    for i = 1, #words do words[i] = tostring(words[i]) end
    if only_reads(host, definition, words) then return words end
    if not reads_as_dry_run(host, definition, words) then refuse_command(definition, words) end
    return { words[1], "--dry-run", table.unpack(words, 2) }
end

local function guard(host)
    local stage = {}
    local later ---@type table<string, function>
    function stage.send(commands)
        for i, words in ipairs(commands) do commands[i] = allowed(host, words) end
        return later.send(commands)
    end
    function stage.ask(...) return later.ask(table.unpack(allowed(host, { ... }))) end
    for _, name in ipairs { "http", "mail", "append" } do
        stage[name] = function(...)
            if is_on and not (name == "http" and ... == "GET") then refuse(name) end
            return later[name](...)
        end
    end
    later = pipeline.use(host, "read_only", stage)
end

--- Switches the mode, and confirms that to the client.
---@param host table
---@param switch string "on", "off", or "fixed" if the client refuses to switch it off.
function M.set(host, switch)
    if is_on == nil then guard(host) end
    is_on, is_fixed = switch ~= "off", switch == "fixed"
    host.emit("out", "read-only\n")
end

return M
