--- A person can say how a field follows from other columns, and what the remaining cells of a status mean.
require "usher.test"
local reader = require "base.tables.reader"

local KIND = { fields = { { "code", required = true }, { "price" }, { "quantity" }, { "email" }, { "ends" },
    { "status" }, { "seats", yields = { "seat" } }, { "row" }, { "seat" }, { "date", watch = false }, { "time" } } }

--- Returns the values of a field, or else what the first question is about, or the first problem's line.
local function read(field, text, choices, is_strict)
    local reading, rows = reader.read(text, KIND, choices or {}, nil, is_strict)
    local values = {}
    for i, row in ipairs(rows or {}) do values[i] = row[field] or false end
    return rows and values or reading.questions[1] and reading.questions[1].about or reading.problems[1].line, reading
end

describe("a calculation of an import", function()
    local function price(own, other, choices)
        local values = read("price", ("Code;Price;Extra\nK1;%s;%s"):format(own, other), choices)
        return type(values) == "table" and values[1] or values
    end
    local function with(name) return { columns = { [name] = "Extra" } } end

    it("adds and subtracts exactly", function()
        assert.equal("0.30", price("0,10", "0,20", with "price:plus"))
        assert.equal("28.00", price("38,00", "-10,00", with "price:plus"))
        assert.equal("1199.50 €", price("1.200,00 €", "0,50", with "price:minus"))
        assert.equal("-0.50", price("1", "1.50", with "price:minus"))
        assert.equal("38.00", price("38.00", "", with "price:minus"))
    end)

    it("multiplies last, and rounds half a cent up", function()
        assert.equal("1.02", price("1.45", "0.7", with "price:times"))
        assert.equal("107.70", price("100", "1.077", with "price:times"))
        local choices = { columns = { ["price:minus"] = "Extra" }, set = { ["price:times"] = "1,10" } }
        assert.equal("33.00", price("35.00", "5.00", choices))
        choices.set.amounts = "cents"
        assert.equal("21.99", price("2099", "100", choices))
    end)

    it("stops at a row that it cannot work out", function()
        for _, case in ipairs { { "plus", "5.00", "abc" }, { "plus", "5.00 €", "1.00 $" }, { "minus", "", "1.00" },
            { "plus", "1.200", "1" }, { "times", "5.00", "" }, { "times", "999999999999.99", "999999999" } } do
            assert.equal(2, price(case[2], case[3], with("price:" .. case[1])), case[3])
        end
        assert.equal(2, (read("quantity", "Code;Quantity\nK1;3", { set = { ["quantity:times"] = "0.5" } })))
    end)

    it("asks if a column is missing, and rejects what a field does not allow", function()
        assert.equal("calculation", price("5.00", "", { columns = { ["price:plus"] = "Fee" } }))
        assert.equal("column", price("5.00", "", { set = { ["ends:years"] = "2" } }))
        for name, text in pairs { ["price:months"] = "1", ["price:instead"] = "1", ["price:times"] = "x",
            ["ends:days"] = "1.5", ["status:empty"] = "maybe", ["cost:plus"] = "1" } do
            assert.equal("BADARG", select(2, pcall(price, "5.00", "", { set = { [name] = text } })).code, name)
        end
    end)

    it("moves a date by the calendar", function()
        local text = "Code,Expires,Extra\nK1,2027-08-31,6\nK2,2027-01-15 18:00,-1\nK3,2027-03-01,\nK4,,2"
        assert.same({ "2028-02-29", "2026-12-15 18:00", "2027-03-01", false }, (read("ends", text, with "ends:months")))
        assert.same({ "2029-09-06", "2029-01-14 18:00", "2029-03-01", false },
            (read("ends", text, { columns = { ["ends:days"] = "Extra" }, set = { ["ends:years"] = "2" } })))
    end)

    it("replaces a value, and its parts, where another column is filled", function()
        local text = "Code,Row,Seat,Extra\nK1,A,1,Row C Seat 9\nK2,A,2,"
        assert.same({ "Row C Seat 9", false }, (read("seats", text, with "seats:instead", true)))
        assert.same({ false, "A" }, (read("row", text, with "seats:instead", true)))
        text = "Code,Date,Time,Extra\nK1,2027-11-05,20:00,2027-11-28 15:00\nK2,2027-11-06,20:00,2027-11-29"
        assert.same({ "2027-11-28 15:00", "2027-11-29" }, (read("date", text, with "date:instead")))
        assert.same({ false, "20:00" }, (read("time", text, with "date:instead")))
    end)
end)

describe("a status", function()
    local TEXT = "Code,Cancelled,Loaded\nK1,,2026-11-14\nK2,,\nK3,,2026-11-21\nK4,yes,2026-11-22\nK5,,test"

    it("has one meaning for the empty cells of a column, and one for any other value", function()
        local choices = { columns = { status = "Loaded" }, values = { status = { test = "ended" } } }
        assert.equal("value", (read("status", TEXT, choices)))
        choices.set = { ["status:other:Loaded"] = "valid", ["status:empty:Loaded"] = "unpaid" }
        assert.same({ "valid", "unpaid", "valid", "ended", "ended" }, (read("status", TEXT, choices)))
        choices.columns = nil
        choices.values = nil
        assert.equal("column", (read("status", TEXT, choices)))
    end)

    it("is not proposed to a person for a row that refers to another", function()
        local kind = { fields = { { "barcode" }, { "status" } } }
        local text = "Barcode,Replaces\n151770566710,\n895886401004,\n416734906017,151770566710"
        local reading = reader.read(text, kind, { columns = { status = "Replaces" } }, nil, true)
        assert.same({ "value" }, { reading.questions[1].about, reading.values[1].meaning })
    end)
end)

describe("a column whose field yields to another", function()
    it("is a question for a person or a program that has chosen it", function()
        local text, choices = "Code,Row,Seat,Extra\nK1,A,12,A1", { columns = { seats = "Extra" } }
        assert.equal("overruled", (read("seats", text, choices, true)))
        assert.equal("overruled", (read("seats", text, choices)))
        assert.same({ "A12" }, (read("seats", text .. "2", choices, true)))
    end)
end)

describe("a code page", function()
    it("is shown to a person if only a few characters speak for an unusual one", function()
        for _, heading in ipairs { "Taler \224 18 Euro;W\228hrung", "Discount (\213\219);x" } do
            local asked, reading = read("code", ("Code;%s\nK1;2;3"):format(heading), {}, true)
            assert.same({ "encoding", "windows-1252" }, { asked, reading.questions[1].encodings[1].name })
        end
        assert.same({ "K1" }, (read("code", "Code;Note\nK1;M\252ller", {}, true)))
    end)
end)
