--- Adds the section `counter` to `plugin{...}`, which usher/types/counter.lua describes.
local behaviours = require "base.behaviours"
local shapes = require "base.shapes"

local SECTION = shapes.record { goods = shapes.required(shapes.callback "(tx, event)"),
    add = shapes.required(shapes.callback "(tx, line)") }

local function define(definition)
    if definition.counter.goods and not behaviours.has(definition.usher, "goods") then
        error('counter needs the line usher = "0.6"', 0)
    end
end

local function prepare(prepared, definition, guard)
    local section = definition.counter
    if not (section and section.goods) then return end
    prepared.active.counter = { add = guard("counter.add", section.add),
        goods = guard("counter.goods", function(...)
            return require("features.box_office.goods").read(section.goods(...))
        end) }
end

---@type PluginExtension
return {
    sections = { counter = function(given) return next(given) and shapes.need(SECTION, "counter", given) or {} end },
    define = define,
    prepare = prepare,
}
