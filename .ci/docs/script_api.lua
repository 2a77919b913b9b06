-- Generates the reference of the script API from the annotations in lua/node/scripts/script_types.lua.
local annotations = require "lib.annotations"
local markdown = require "lib.markdown"

local M = { page = "docs/reference/script-api.md" }

local SOURCE = "lua/node/scripts/script_types.lua"

local INTRODUCTION = [[
This page lists the globals of Lua code that runs on a node: node scripts, scripts started with `usher run`, and
statements in the console. [Scripts](../program/scripts.md) explains how they run, their delivery guarantees and
their limits. Policies have a different API, which is described in the [Lua API](lua-api.md).

- Times are integers in milliseconds since 1970.
- An invalid argument raises an error. An expected failure returns `nil, message, code`, and often a hint.
- While a node script is loading, it cannot call anything that waits: Usher's commands, `sleep`, `append`, `http` and
  `mail`. Call these only from the script's handlers and from the commands that it defines.]]

function M.text()
    local page, items = annotations.page(), annotations.read(SOURCE)
    for _, item in ipairs(annotations.read "lua/node/scripts/plugin_types.lua") do items[#items + 1] = item end
    for _, path in ipairs(annotations.POLICY_TYPES) do page:define(annotations.read(path), "lua-api.md") end
    page:define(annotations.read "lua/base/dates.lua", "lua-api.md")
    page:define(annotations.read "lua/usher/crypto.lua", "libraries.md")
    page:define(items)
    page:heading(1, "Script API")
    page:add(INTRODUCTION)
    for _, item in ipairs(items) do
        if item.kind == "section" then
            page:heading(2, item.name)
        else
            page:item(item, (item.name:gsub("^%a*Context:", "ctx:"):gsub("^ScriptFileHandle:", "file:")))
        end
    end
    return markdown.page(SOURCE, page.blocks)
end

return M
