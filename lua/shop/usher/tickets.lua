--- With the module `usher.tickets`, a command can find out which tickets have been used at the door, and how a seat is
--- named on a ticket. Policies and plugins can use it.
---
---     local tickets = require "usher.tickets"
---     if next(tickets.used(tx, order)) then deny "A ticket of this order has been used." end
local admissions = require "engine.admissions"
local details = require "features.tickets.details"
local labels = require "base.labels"
local scans = require "features.tickets.scans"
local seat_name = require "features.charts.seat_name"
local ticket_prices = require "engine.ticket_prices"

local M = {}

local WORDS = labels.declare("seat_names", { table = "Table {table}" })

--- Finds the tickets of an order that were checked in with `scan` or `admit`.
---@param tx Tx The transaction.
---@param order Order The order.
---@return table<integer, integer> used The time of each check-in, by the ticket's position in `order.tickets`.
function M.used(tx, order)
    local used = {}
    local check_ins = admissions.read(tx, order)
    for position, entry in pairs(scans.entries(tx, order, check_ins)) do used[position] = entry.at end
    return used
end

--- Finds the gates that admit an order's tickets, at the events for which `set-gates` has named any.
---@param tx Tx The transaction.
---@param order Order The order.
---@return table<integer, string> gates The name of each gate, by the ticket's position in `order.tickets`.
function M.gates(tx, order) return require("features.tickets.door_lists").gates(tx, order) end

--- Finds what an order's tickets say besides their seats and types, such as their gates.
---@param tx Tx The transaction.
---@param order Order The order.
---@return table<integer, { name: string, value: string }[]> details The details of each ticket that has any, by the
--- ticket's position in `order.tickets`.
function M.details(tx, order)
    local found = {}
    for _, detail in ipairs(details.ALL) do
        for position, value in pairs(detail.of(tx, order)) do
            found[position] = found[position] or {}
            table.insert(found[position], { name = detail.name, value = value })
        end
    end
    return found
end

--- Lists an order's tickets one by one, with what each costs. A plugin must declare `terms`.
---@param tx Tx The transaction.
---@param order Order The order.
---@param source string The source of the caller's lines, such as `"plugin:NAME"`.
---@return PricedTicket[] tickets The tickets, by position.
function M.prices(tx, order, source) return ticket_prices.list(tx, order, source) end

--- Adds the lines with which tickets have a given `price`. A plugin must declare `terms` and `add_line`.
---@param tx Tx The transaction.
---@param order Order The order.
---@param line { text: string, source: string, lapses?: boolean } As for `tx:add_line`.
---@param prices (integer|false)[] The price of each ticket by position, or false to leave it alone.
function M.set_prices(tx, order, line, prices) ticket_prices.set(tx, order, line, prices) end

--- Returns the parts of a seat's name. For the label `Stalls-A13`, they are "Stalls", "A" and "13".
---@param seat Seat The seat.
---@return { section?: string, row: string, number: string, table?: string } name The parts of the name. `section` is
--- nil if the seat is in the default section, `main`.
function M.describe(seat) return seat_name(seat) end

--- Returns a seat's name for people, such as "Stalls, Row C, seat 4" or "Table 4, seat 1".
---@param seat { section?: string, row: string, number: string, table?: string } The result of `describe`.
---@param language? string The reader's language.
---@param say fun(key: "seat_in_row"|"seat_at_table", values: table): string Returns your text, such as
--- `"{table}, seat {number}"`, with the values `row`, `table` and `number` filled in.
---@return string name The name.
function M.name(seat, language, say)
    local values = { row = seat.row, number = seat.number, table = seat.table }
    local section = seat.section and seat.section:gsub("_", " ")
    if section and seat.table and seat.table:sub(1, #section + 1) == section .. " " then
        values.table = seat.table:sub(#section + 2) -- "Terrace 1" is table 1 of the section Terrace.
    end
    if values.table and values.table:find "^%d+$" then values.table = labels.say(WORDS.table, language, values) end
    local name = say(seat.table and "seat_at_table" or "seat_in_row", values)
    if not section or seat.section == seat.table then return name end
    return section .. ", " .. name
end

return M
