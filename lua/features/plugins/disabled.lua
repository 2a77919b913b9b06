--- What a plugin leaves behind when it is disabled or removed: personal data, and customers' money in deposits.
local contains = require("base.collections").contains
local deposits = require "features.payments.deposits"
local records = require "features.plugins.records"
local stored = require "features.plugins.stored"

local M = {}

local KEEPS_MONEY = "the plugin keeps customers' money for tickets that it has taken back, as for a resale"

local function has_data(tx, record) return tx:keys(records.prefix(record.name), nil, 1)[1] ~= nil end

local function has_deposits(tx, record)
    return contains(record.manifest.needs.tx, "waive") and deposits.is_any_open(tx, record.name)
end

--- Returns the hook `forget` of a disabled plugin, or nil if it has none. Only an erasure loads the plugin's code, so
--- that code cannot stop a sale.
---@param record table The stored plugin.
---@param load fun(name: string): ActivePlugin
---@return function?
function M.forget_hook(record, load)
    if not contains(record.manifest.hooks, "forget") then return nil end
    local name = record.name
    local function forget(...) return load(name).hooks.forget(...) end
    return function(tx, customer, replacement)
        if not has_data(tx, record) then return false end
        local done, result = pcall(forget, tx, customer, replacement)
        if done then return result end
        if type(result) == "table" then error(result, 0) end
        deny { code = "CONFLICT", message = ("the disabled plugin %s cannot erase its data: %s"):format(name, result),
            hint = ("install a corrected version, or delete its data with `plugin remove %s --purge`"):format(name) }
    end
end

--- Adds the warnings about a plugin that has just been disabled or removed. Rejects a removal that would leave data
--- which no erasure can reach.
---@param warnings string[]
---@param tx Tx
---@param record table The stored plugin.
---@param req { verb: string, purge?: boolean }
function M.add_warnings(warnings, tx, record, req)
    local is_removed = req.verb == "remove"
    if has_deposits(tx, record) then
        warnings[#warnings + 1] = KEEPS_MONEY .. (is_removed and "; Usher now refunds them"
            or "; unless you enable it again, Usher refunds them when their event starts, or when you remove it")
    end
    if is_removed and not req.purge and contains(record.manifest.hooks, "forget") and has_data(tx, record) then
        deny { code = "CONFLICT",
            message = ("without the hook `forget` of the plugin %s, nobody could be erased from its data")
                :format(record.name),
            hint = ("keep the data with `plugin disable %s`, or delete it by adding --purge"):format(record.name) }
    end
end

--- Adds a row of `doctor` for each disabled plugin that customers are waiting for, and returns `rows`.
---@param rows table[]
---@param tx Tx
---@return table[]
function M.add_checks(rows, tx)
    for _, key in ipairs(tx:keys(stored.plugin.prefix)) do
        local record = tx:get(key)
        if not record.enabled and has_deposits(tx, record) then
            rows[#rows + 1] = { check = record.name .. "/usher.deposits", status = "warn",
                text = KEEPS_MONEY .. ", but it is disabled",
                advice = ("run `plugin enable %s`, or remove the plugin to refund them now"):format(record.name) }
        end
    end
    return rows
end

return M
