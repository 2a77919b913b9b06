--- Tests what only the stored copies of the plugin `invoices` from version 0.9.0 need.
local test = require "usher.test"

it("a view's form takes the type `choice`, which the field for the month has", function()
    local house = test.house { rows = { "A: ." }, user = { name = "meg", access = "admin" } }
    house:install [[return plugin { name = "books", commands = { command { name = "months", kind = "transaction",
        view = { place = "menu", title = "Months" }, run = function()
            return { { "form", button = "Show",
                fields = { { "month", "choice", choices = { "2027-02", "2027-01" }, default = "2027-01" } } } }
        end } } }]]
    local field = house:grants "months".blocks[1].fields[1]
    assert.same({ "choice", "2027-02", "2027-01" }, { field.type, field.choices[1].value, field.default })
end)
