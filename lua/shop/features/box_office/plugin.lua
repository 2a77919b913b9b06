--- Adds the section `counter` to `plugin{...}`, which usher/types/counter.lua describes.
local shapes = require "base.shapes"

local SECTION = shapes.record { goods = shapes.required(shapes.callback "(tx, event)"),
    add = shapes.required(shapes.callback "(tx, line)") }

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
    prepare = prepare,
}
