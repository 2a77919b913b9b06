--- Writes a call of every method of `tx` from its annotations, for every_context_spec.lua.
local annotations = require "base.annotations"
local files = require "spec.support.files"

local M = {}

local PRELUDE = [[local function order(tx, customer) return tx:orders { customer = customer }[1] end
local function seat(tx, label) return tx:event "1":seat(label) end
local PLAN = { rows = { { name = "A", seats = { { label = "A1" } } } }, areas = {} }
local function nothing() end
return {
]]

local BY_TYPE = { Order = "order(tx, 'ann')", Event = "tx:event '1'", Seat = "seat(tx, 'A1')", integer = "1",
    number = "1", string = "'x'", any = "1", boolean = "true", ["function"] = "nothing", ["fun()"] = "nothing",
    ["SeatLike[]"] = "{ seat(tx, 'A1') }", ["string[]"] = "{ 'x' }", table = "{ a = 1 }",
    Contact = "{ name = 'Ann', email = 'ann@example.org' }" }

--- The arguments of the methods that would do nothing with the values above.
local ARGUMENTS = {
    add_item = "order(tx, 'ann'), { item = 'cap', text = 'Cap', price = 500 }",
    add_line = "order(tx, 'ann'), { text = 'Post', amount = 100 }",
    amend = "order(tx, 'ann'), { price = 700, metadata = '{\"a\":1}' }",
    best = "{ event = tx:event '1', customer = 'eve', count = 1 }",
    block = "{ seat(tx, 'A9') }",
    book = "{ customer = 'eve', seats = { seat(tx, 'A9') } }",
    chart_put = "'new', tx:chart_plan(tx:event '1'.chart)",
    chart_encode = "PLAN",
    confirm = "order(tx, 'cat')",
    confirm_sale = "order(tx, 'cat'), 'cash'",
    event_put = "{ id = 'new', chart = tx:event '1'.chart }",
    event_remove = "tx:event 'empty'",
    event_set = "tx:event '1', { attributes = '{\"a\":1}' }",
    extend = "order(tx, 'cat'), order(tx, 'cat').expires_at + 1000, { rules = false }",
    forget = "'ann', 'nobody'",
    hold = "{ customer = 'eve', seats = { seat(tx, 'A9') } }",
    judge = "{ verb = 'take', customer = 'eve', seats = { seat(tx, 'A9') }, price = true }",
    move = "order(tx, 'ann'), { seat(tx, 'A9') }",
    order_drop = "order(tx, 'dan')",
    pay = "order(tx, 'bob'), { method = 'cash' }",
    refund = "order(tx, 'ann'), { amount = 1 }",
    release = "order(tx, 'cat')",
    remove_line = "order(tx, 'bob'), { text = 'Fee' }",
    set = "'key', 2",
    set_json = "'key', '2'",
    swap = "order(tx, 'ann'), { seat(tx, 'A1') }, order(tx, 'bob'), { seat(tx, 'A3') }",
    unblock = "{ seat(tx, 'B1') }",
    waive = "order(tx, 'bob'), 1",
}

--- The state that the calls expect, in a house with the events "1" and "empty".
M.SET_UP = { "book 1 ann A1 A2 --method card", "book 1 bob A3 --unpaid",
    "hold 1 cat A4 A5 --ttl 10m", "hold 1 dan A6",
    "release $dan", "block 1 B1", "add-fee $bob" }

local function arguments_of(method)
    local list = {}
    for _, parameter in ipairs(method.param) do
        if parameter.name:find "%?$" then break end
        list[#list + 1] = BY_TYPE[parameter.type:match "^[^|]*"] or "{}"
    end
    return table.concat(list, ", ")
end

--- Returns the text of a module that maps the name of each method to a function(tx) that calls it, and the names.
---@return string source
---@return string[] names
function M.source()
    local lines, names = { PRELUDE }, {}
    for _, path in ipairs { "lua/usher/types/tx.lua", "lua/usher/types/grants.lua" } do
        for _, item in ipairs((annotations.parse(files.read(path)))) do
            local name = item.kind == "function" and item.name:match "^Tx:(.*)$"
            if name then
                names[#names + 1] = name
                lines[#lines + 1] = ("%s = function(tx) tx:%s(%s) end,\n")
                    :format(name, name, ARGUMENTS[name] or arguments_of(item))
            end
        end
    end
    return table.concat(lines) .. "}", names
end

return M
