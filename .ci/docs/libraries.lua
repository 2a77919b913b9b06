-- Generates the reference of the libraries that policies, plugins and scripts share, from their annotations.
local annotations = require "lib.annotations"
local markdown = require "lib.markdown"

local M = { page = "docs/reference/libraries.md" }

local INTRODUCTION = [[
Policies, plugins and scripts load these modules with `require`. An invalid argument raises an error. A function that
parses external input, such as a file or a URL, returns `nil` if the input is malformed. The functions `http` and
`mail` are globals, which the [script API](script-api.md) describes.]]

local CJSON = [=[
`require "cjson"` and `require "cjson.safe"` provide the interface of lua-cjson 2.1.0 in scripts and policies.

Unlike lua-cjson, the module sorts keys, so that every replay produces the same text. It keeps integers exact and
decoded empty lists as `[]`, rejects a table with both the keys `1` and `"1"`, does not escape `/`, accepts only
standard JSON in UTF-8, and nests at most 128 levels.]=]

local MODULES = { { "money", "Amounts" }, { "crypto", "Cryptography" }, { "url", "URLs and forms" }, { "csv", "CSV" },
    { "tables", "Imports" }, { "email", "E-mail addresses" }, { "html", "HTML templates" }, { "qr", "QR codes" },
    { "design", "The venue's design" }, { "pdf", "PDF files" }, { "zip", "ZIP archives" },
    { "imports", "Moving in" }, { "settings", "A policy's settings" }, { "payments", "Payment providers" } }

function M.text()
    local page = annotations.page()
    page:heading(1, "Libraries")
    page:add(INTRODUCTION)
    page:define(annotations.read "lua/node/scripts/plugin_types.lua", "script-api.md")
    page:define(annotations.read "lua/node/scripts/script_types.lua", "script-api.md")
    page.links.Tx, page.links.Order = "lua-api.md#tx", "lua-api.md#order"
    for _, module in ipairs(MODULES) do
        local name, title = module[1], module[2]
        local items, header = annotations.read(package.searchpath("usher." .. name, package.path))
        page:define(items)
        page.links.PluginSetting = "lua-api.md#pluginsetting"
        page.links.ProviderAttempt = "responses.md#paymentattempt" -- An alias, which this page does not list.
        page:heading(2, title)
        page:add(annotations.text(header, "usher." .. name))
        for _, item in ipairs(items) do
            if item.kind == "class" or item.kind == "function" and item.name:find "^M%." then
                page:item(item, (item.name:gsub("^M%.", name .. ".")))
            end
        end
    end
    page:heading(2, "cjson")
    page:add(CJSON)
    return markdown.page("the annotations in lua/usher", page.blocks)
end

return M
