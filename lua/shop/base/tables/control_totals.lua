--- Compares the count and the sum that the old system states with those of what an import would store.
local amounts = require "base.cells.amounts"
local money = require "usher.money"
local quote = require("base.cells.report").quote

local M = {}

--- No currency has this code, so its amounts have two decimal places.
M.NO_CURRENCY = "ZZZ"

local text = require("base.labels").catalog("tables/control_totals", {
    rows = "Rows",
    count = "{title}: the old system counts {stated}, but Usher counts {found}",
    sum = "{title}: the old system's sum is {stated}, but Usher's is {found}",
    unclear = "the sum {stated} is not a clear amount in the list's currency; write it like {found}",
    no_sum = "the list has no amounts to compare with the sum {stated}",
    unstated = "the old system's count or sum is missing",
})

--- What a person says about the old system.
---@class StatedTotals
---@field count? integer
---@field sums? string[] One for each currency. Without a currency's code, the position decides.
---@field are_required? boolean
---@field source? string The name that the person has given it.

--- Adds up the totals that a report gives for the comparison.
---@param report ImportReport
---@param rows integer The number of rows, for a report without totals.
---@return { title: string|table, count: integer, sums: { amount: integer, currency?: string }[] }
function M.of(report, rows)
    local totals = report.compared or { (report.totals or {})[1] or { title = text "rows", count = rows } }
    local control, of_currency = { title = totals[1].title, count = 0, sums = {} }, {}
    for _, total in ipairs(totals) do
        control.count = control.count + (total.count or (report.compared and 0 or rows))
        if total.amount then
            local sum = of_currency[total.currency or ""] or { amount = 0, currency = total.currency }
            if not of_currency[total.currency or ""] then table.insert(control.sums, sum) end
            of_currency[total.currency or ""], sum.amount = sum, sum.amount + total.amount
        end
    end
    return control
end

local function written(amount, currency)
    return (currency == M.NO_CURRENCY and money.decimal or money.format)(amount, currency)
end

--- Returns the ImportControl of the command's response.
---@param control table The result of `of`.
---@return table
function M.describe(control)
    local sums = {}
    for i, sum in ipairs(control.sums) do
        sums[i] = { sum = money.decimal(sum.amount, sum.currency),
            currency = sum.currency ~= M.NO_CURRENCY and sum.currency or nil }
    end
    return { title = control.title, count = control.count, sums = sums }
end

local function sum_for(control, stated, position)
    for _, sum in ipairs(control.sums) do
        if sum.currency and stated:upper():find(sum.currency, 1, true) then return sum end
    end
    return control.sums[position]
end

--- Returns a problem for each difference.
---@param control table The result of `of`.
---@param stated StatedTotals
---@return table[]
function M.differences(control, stated)
    local problems, is_compared = {}, {}
    local function add(key, given, found)
        table.insert(problems, { message = text(key, { title = control.title, stated = given, found = found }),
            total = key == "count" and "count" or "sum" })
    end
    if stated.count and stated.count ~= control.count then add("count", stated.count, control.count) end
    for i, given in ipairs(stated.sums or {}) do
        local sum = sum_for(control, given, i)
        local amount = sum and amounts.read(given, sum.currency)
        if not sum then
            if given:find "[1-9]" or not given:find "0" then add("no_sum", quote(given)) end
        elseif not amount then
            add("unclear", quote(given), money.decimal(123456, sum.currency))
        elseif amount ~= sum.amount then
            add("sum", written(amount, sum.currency), written(sum.amount, sum.currency))
        end
        is_compared[sum or given] = true
    end
    local is_whole = stated.count ~= nil
    for _, sum in ipairs(control.sums) do is_whole = is_whole and is_compared[sum] end
    if stated.are_required and not (is_whole or problems[1]) then
        problems[1] = { message = text "unstated", total = stated.count and "sum" or "count" }
    end
    return problems
end

return M
