--- Reads from a policy's source what a venue may need to reach its branches. These are only guesses, which the
--- explorer then tries on the policy itself.
local lua_source = require "base.lua_source"

local M = {}

local WORDS_MAX, NUMBER_MAX = 300, 24

---@class Clues
---@field code string The source without comments.
---@field words string[] Its strings and the names of its fields, each once.
---@field names table<string, string[]> The words that could be a `category`, `section`, `row`, `type`, `code` or
--- `event`.
---@field numbers integer[] Its numbers that could count tickets.
---@field dates string[] Such as "2026-05-01".
---@field attributes string[] The attributes of events that it reads.
local Clues = {}
Clues.__index = Clues

--- Returns what the patterns capture, each once.
---@return string[]
function Clues:all(...)
    local seen, found = {}, {}
    for _, pattern in ipairs { ... } do
        for word in self.code:gmatch(pattern) do
            if not seen[word] and #word <= 32 and #found < WORDS_MAX then seen[word], found[#found + 1] = true, word end
        end
    end
    return found
end

--- Returns the strings with which a field is compared, such as "box" in `seat.category == "box"`.
---@param field string
function Clues:compared(field) return self:all("%." .. field .. "%s*[=~<>]=?%s*[\"']([%w][%w _-]*)[\"']") end

--- Returns whether the source matches any of the patterns.
function Clues:mention(...)
    for _, pattern in ipairs { ... } do
        if self.code:find(pattern) then return true end
    end
    return false
end

--- Returns all words if the source matches any of the patterns, and otherwise none.
---@return string[]
function Clues:words_if(...) return self:mention(...) and self.words or {} end

---@param sources string[]
---@return Clues
function M.of(sources)
    local self = setmetatable({ code = lua_source.without_comments(table.concat(sources, "\n")), numbers = {} }, Clues)
    self.words = self:all("[\"']([%a][%w_-]*)[\"']", "[{,]%s*([%a][%w_]*)%s*=", "%.(%u[%w_]*)")
    self.names = {
        category = self:words_if("categor", "price_zones"), section = self:words_if "section",
        type = self:words_if("%.type%f[^%w_]", "price_zones", "quota", "accessible"),
        code = self:words_if("codes", "channels"), row = self:words_if "row",
        event = self:mention "%[[%w_.]*event%.id%]" and self.words or self:all("%.id%s*[=~]=%s*[\"']([%w_-]+)",
            "tx:%a+[%s(]*[\"']([%w_-]+)[\"']%s*[,)]", "events?%s*=[%s{]*[\"']([%w_-]+)",
            "local%s+[%u_]+%s*=%s*[\"']([%w_-]+)"),
    }
    self.dates = self:all "[\"'](20%d%d%-[01]%d%-[0-3]%d)"
    for _, digits in ipairs(self:all "[^%w_.\"'-](%d+)%f[^%w.]") do
        local number = math.tointeger(tonumber(digits))
        if number and number > 1 and number <= NUMBER_MAX then table.insert(self.numbers, number) end
    end
    local reads = { "attributes%.([%a_][%w_]*)", "attributes%[[\"']([%w_-]+)", "attributes or {}%)%.([%a_][%w_]*)" }
    for _, alias in ipairs(self:all "([%a_][%w_]*)%s*=%s*[%w_.%[%]]*attributes%f[^%w_.%[]") do
        reads[#reads + 1] = "%f[%w_.]" .. alias .. "%.([%a_][%w_]*)"
    end
    self.attributes = self:all(table.unpack(reads))
    return self
end

return M
