-- Generates the table of what each declared version changes.
local markdown = require "lib.markdown"

local INTRODUCTION = [[
# Declared versions

Code that [declares a version](../program/lua.md#declare-the-version) has the behaviours of that version and of all
earlier ones. Code that declares none has none of them. For example, a script that starts with `usher "0.7"` has
`strict_globals`, but not `limited_stalls`.]]

local function text()
    local rows = {}
    for i, row in ipairs(require("base.behaviours").ALL) do
        rows[i] = { row[2], ("`%s`"):format(row[1]), row[3], row[4] }
    end
    return markdown.page("lua/base/behaviours.lua",
        { INTRODUCTION, markdown.table({ "From", "Name", "Code", "Behaviour" }, rows) })
end

return { page = "docs/reference/versions.md", text = text }
