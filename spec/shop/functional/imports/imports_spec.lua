--- The shipped scripts that read schedules and exports of bookings understand every cell or report it.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local workbook = require "spec.support.workbook"

local HALL = '{"rows":[{"row":"A","seats":8}],"areas":[{"name":"FLOOR","capacity":50}]}'
local HEADER = "event,customer,seats,price,booked_at"

describe("an import", function()
    local c
    setup(function()
        c = cluster.new { n = 1 }
        c:must(1, "add-chart", "hall", HALL)
        process.wait_for("all features", 20, function() return c:must(1, "status").feature_level >= 4 end)
    end)
    teardown(function() c:close() end)

    --- Runs a script on a file with these contents, and checks its exit status. Returns what it printed.
    local function run(expected, script, contents, ...)
        cluster.write(c.dir .. "/input", contents)
        local status, out, err = c:run("run", "--yes", "lua/scripts/" .. script, "@" .. c.dir .. "/input", ...)
        assert.equal(expected, status, out .. err)
        return out .. err
    end
    local function bookings(status, ...) return run(status, "import-bookings.lua", ...) end
    local function season(status, text, ...) return run(status, "create-season.lua", text, "--chart=hall", ...) end
    local function add(event) c:must(1, "add-event", event, "hall", "--currency", "USD") end
    local function tickets(event) return c:must(1, "event-totals", event).tickets end
    local function order_of(customer) return c:must(1, "orders", "--customer", customer)[1] end
    local function start(event) return c:must(1, "event", event).attributes.start end

    it("records each payment with its method and time, and books nothing from a file with a bad row", function()
        add "paid"
        local function first_payment(customer) return c:must(1, "ledger", order_of(customer).order)[1] end
        local rows = 'event,customer,seats,price,Booked at,method\npaid,pia,A1 A2,"35,50",2021-03-04 10:00,cash\n'
        assert.matches("line 3", bookings(1, rows .. "paid,pat,A3,1.23.4,2021-03-04 10:00,\n"))
        assert.matches("not a customer ID", bookings(1, rows .. "paid,Pat Lee,A3,1,2021-03-04 10:00,\n"))
        assert.equal(0, tickets "paid")
        bookings(0, rows, "--zone", "Europe/Berlin")
        local order, payment = order_of "pia", first_payment "pia"
        assert.same({ 3550, 3550, "cash", 1614848400000 }, { order.price, order.paid, payment.method, payment.at })
        assert.matches("imported: 1, already there: 1, rejected: 1",
            bookings(1, rows .. "paid,pat,A2,1,2021-03-04 10:00,\npaid,pem,A3,0,2021-03-04 10:00,\n"))
        bookings(0, HEADER .. ",method\npaid,pol,A4,5,04/03/2021 10:00,Cash\n", "--date-order=dmy")
        payment = first_payment "pol"
        assert.same({ "cash", 1614852000000 }, { payment.method, payment.at })
    end)

    it("repeats no booking, whatever has become of it, until its event is removed", function()
        add "again"
        local file = HEADER .. "\nagain,a1,FLOOR*2,40,2021-10-01 10:00\nagain,a1,FLOOR*2,40,2021-10-01 10:00"
            .. "\nagain,a2,A1,30,2021-10-03 12:00:07\nagain,a3,A2,30,2021-10-03 12:00\nagain,a4,FLOOR,9,2021-10-03\n"
        assert.matches("imported: 5, already there: 0", bookings(0, file))
        c:must(1, "cancel", order_of("a2").order)
        c:must(1, "give", order_of("a3").order, "friend")
        c:must(1, "cancel", order_of("a4").order)
        c:must(1, "forget", "a4")
        assert.matches("imported: 0, already there: 5", bookings(0, file:gsub(":07", ""), "--zone=Asia/Tokyo"))
        assert.equal(5, tickets "again")
        c:must(1, "remove-event", "again", "--cancel-orders")
        add "again"
        assert.matches("imported: 5, already there: 0", bookings(0, file))
    end)

    it("keeps all standing tickets that a customer bought at one time", function()
        add "same"
        local file = HEADER .. ("FLOOR FLOOR*1 FLOOR*2 FLOOR*3=child "):gsub("(%S+) ", "\nsame,s1,%1,9,2021-10-01")
        assert.matches("imported: 4, already there: 0", bookings(0, file))
        assert.matches("imported: 0, already there: 4", bookings(0, file))
        assert.equal(7, tickets "same")
    end)

    it("recognizes what an earlier release imported with `book`", function()
        add "earlier"
        c:must(1, "book", "earlier", "e1", "FLOOR*2", "--set-price", "4000", "--booked-at", "2021-10-01T10:00Z")
        assert.matches("imported: 1, already there: 1",
            bookings(0, HEADER .. ("\nearlier,e1,FLOOR*2,40,2021-10-01 10:00"):rep(2)))
    end)

    it("leaves out refunded rows, and asks about a status that it does not know", function()
        add "gone"
        local function file(column, word)
            return ("%s,%s\ngone,g1,A1,20,2021-10-01,\ngone,g2,A2,20,2021-10-01,%s\n"):format(HEADER, column, word)
        end
        assert.matches("'Pending' in the column 'status' is unknown", bookings(1, file("status", "Pending")))
        assert.matches("%-%-columns status=lage", bookings(1, file("Lage", "Storniert")))
        assert.matches("%-%-ignore refunded_at", bookings(1, file("Refunded at", "2021-10-02")))
        assert.equal(0, tickets "gone")
        assert.matches("left out: 1", bookings(0, file("Order Status", "Refunded")))
        assert.matches("left out: 1", bookings(0, file("status", "Pending"), "--skip=pending"))
        assert.equal(1, tickets "gone")
        bookings(0, file("status", "Pending"), "--valid=pending")
        assert.matches("run `cancel " .. order_of("g2").order, bookings(1, file("status", "Cancelled")))
    end)

    it("gives no ticket to people on a waiting list, and finds the size of an order", function()
        add "sizes"
        local file = HEADER .. ",approval_status,Ticket quantity\nsizes,z1,FLOOR,80,2021-10-01,approved,4\n"
            .. "sizes,z2,FLOOR,20,2021-10-01,waitlist,1\n"
        assert.matches("left out: 1", bookings(0, file))
        assert.equal(4, tickets "sizes")
    end)

    it("keeps the buyers' details, reads a spreadsheet's forms, and names the columns that it drops", function()
        add "forms"
        local file = "Show;Buyer;seats;Qty;Total;Sold;method;First Name;Last Name;E-Mail;Street\n"
            .. "forms;f1;FLOOR;40;$1,235.50;11/29/24 7:30 PM;Credit Card;Ria;Moss;ria@example.org;High St\n"
        assert.matches("no column has the field `customer`; use %-%-columns", bookings(1, file))
        local columns = "--columns=event=Show,customer=2,price=Total,booked_at=Sold"
        assert.matches("quantity `40` does not match", bookings(1, file:gsub("FLOOR", "A1 A2"), columns))
        assert.matches("currency", bookings(1, file:gsub("%$", "€"), columns))
        assert.matches("not imported: street\n", bookings(0, file, columns))
        local order = order_of "f1"
        assert.same({ 40, 123550, 1732908600000 }, { tickets "forms", order.paid, order.booked_at })
        assert.same({ name = "Ria Moss", email = "ria@example.org" }, order.contact)
        assert.equal("credit-card", c:must(1, "ledger", order.order)[1].method)
    end)

    it("reads an area's name with spaces as one place, and reports other words in the seats", function()
        c:must(1, "add-event", "words", [[{"rows":[{"row":"A","seats":[{"label":"LEFT"},{"label":"RIGHT"}]}],
            "areas":[{"name":"General-Admission","capacity":9}]}]], "--currency", "USD")
        local function file(seats, quantity)
            return ("%s,qty\nwords,w%d,%s,20,2021-10-01,%d\n"):format(HEADER, quantity, seats, quantity)
        end
        for quantity = 1, 2 do
            assert.matches("no seat or area `Early Bird`.*nothing was", bookings(1, file("Early Bird", quantity)))
            bookings(0, file("General admission", quantity))
        end
        assert.matches("no seat or area `Row 1 Seat 2`", bookings(1, file("Row 1 Seat 2", 1)))
        bookings(0, file("LEFT RIGHT", 2))
        assert.equal(5, tickets "words")
    end)

    it("joins a schedule's day and time, and never starts at midnight silently", function()
        season(0, "event,start,time\nt1,2099-05-01,7:30 PM\nt2,2099-05-02 00:00:00,14:30\n")
        season(0, "Date,Start,End,Status\n1.5.2099,19:30,21:00,\n1.5.2099,19:30,22:00,\n2.5.2099,20:00,,Cancelled\n",
            "--ids=t")
        assert.same({ "2099-05-01 19:30", "2099-05-02 14:30", "2099-05-01 19:30" },
            { start "t1", start "t2", start "t-20990501-1930-2" })
        assert.is_nil((c:json(1, "event", "t-20990502-2000")))
        assert.matches("%-%-columns time=uhrzeit", season(1, "event,start,Uhrzeit\nt3,2099-05-01,19:30\n"))
        assert.matches("disagree", season(1, "event,start,time\nt3,2099-05-01 18:00,19:30\n"))
        assert.matches("`TBA` is not a time", season(1, "event,start,time\nt3,2099-05-01,TBA\n"))
        assert.matches("starts at 00:00", season(0, "event,start\nt3,2099-05-01\n"))
        assert.matches("keeps its start", season(0, "event,start\nt3,2099-05-09\n"))
    end)

    it("keeps the first row of a file without a header", function()
        local rows = "n1,2099-05-01 19:30\nn2,2099-05-02 19:30\n"
        assert.matches("needs a header row.*%-%-columns", season(1, rows))
        assert.matches("needs a header row", season(1, "Spring\n" .. rows, "--columns=event=1,start=2"))
        assert.matches("created: 2", season(0, rows, "--columns=event=1,start=2"))
        assert.matches("already there: 2", season(0, "Nr,Wann\n" .. rows, "--columns=event=1,start=2"))
    end)

    it("reads workbooks, with their cells of dates and times", function()
        local function dated(serial) return ('<c s="1"><v>%s</v></c>'):format(serial) end
        season(0, workbook.zip(workbook.xlsx_files { styles = '<cellXfs><xf/><xf numFmtId="22"/></cellXfs>',
            { xml = workbook.xlsx_data { { "event", "start", "time" }, { "w1", dated "72806.8125", "" },
                { "w2", dated "72807", dated "0.60416666666666663" } } } }))
        season(0, workbook.ods { { "event", "date", "time" }, { "w3",
            '<table:table-cell office:value-type="date" office:date-value="2099-05-03"/>',
            '<table:table-cell office:value-type="time" office:time-value="PT20H15M00S"/>' } })
        assert.same({ "2099-05-01 19:30", "2099-05-02 14:30", "2099-05-03 20:15:00" },
            { start "w1", start "w2", start "w3" })
    end)
end)
