--- The module `usher.words` gives the shipped plugins their texts in every language, including those that a venue
--- [adds](../sell/shop.md#add-a-language). A label is a table of texts by language code.
---
---     local words = require "usher.words"
---     local hello = { en = "Hello {name},", de = "Hallo {name}," }
---     local line = words.say(hello, order.contact.language, { name = order.contact.name })
local formats = require "base.formats"
local labels = require "base.labels"

local M = {}

--- Makes labels from English texts, and from the translations that Usher's catalogues have for their keys. English
--- stands in for a missing translation.
---@param group string The first part of the texts' contexts in the catalogues, such as `"plugins/mail"`.
---@param texts table<string, string|table> The English text for each key. To give translations of your own, write a
--- label instead.
---@return table<string, table<string, string>> labels The label for each key.
function M.declare(group, texts) return labels.declare(group, texts) end

--- Returns how each language writes amounts and days, as `money.localized` and `time.localized` do.
---@return table<string, table<string, string>> labels `decimal_mark`, `amount` with `{sign}` and `{number}`, `day` with
--- `{day}`, `{month}` and `{year}`, and `months` with commas between them.
function M.formats()
    return { decimal_mark = formats.decimal_mark, amount = formats.amount, day = formats.day, months = formats.months }
end

--- Lists the languages. Plugins are loaded again when a venue adds or removes one.
---@return string[] codes Such as `{ "en", "de", "fr", "es" }`.
function M.languages() return { table.unpack(labels.languages()) } end

--- Finds the language of a tag.
---@param tag? string A tag such as `"de-AT"`.
---@return string|nil code Such as `"de"`, or nil if Usher does not have the language.
function M.language(tag) return labels.language(tag) end

--- Returns a label's text in one language, or else in English.
---@param label table<string, string> The label.
---@param tag? string A tag such as `"de-AT"`.
---@param values? table<string, any> What replaces each `{name}`. A value may be a label.
---@return string text The text.
function M.say(label, tag, values) return labels.say(label, tag, values) end

--- Fills in a label's placeholders in every language.
---@param label table<string, string> The label.
---@param values? table<string, any> What replaces each `{name}`. A value may be a label.
---@return table<string, string> label The result.
function M.fill(label, values) return labels.fill(label, values) end

return M
