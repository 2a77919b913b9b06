-- Labels: slow
-- Long form: YEAR_PURCHASES=300
--- Sells for seven years, and at the end of each retires the year before. Guests buy in the shop and pay online, over
--- the 30 days before an event, and get invoices. YEAR_PURCHASES sets the size of a year. The full size is 20,000.
local card_provider = require "spec.shop.support.card_provider"
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local json = require "cjson"
local process = require "spec.support.process"
local retirement = require "spec.shop.support.retirement"

local PURCHASES = math.tointeger(os.getenv "YEAR_PURCHASES" or 12)
local FIRST, DATES, SALE_DAYS = 2081, (PURCHASES + 99) // 100, math.min(30, PURCHASES // 6)
local PRICES = { currency = "EUR", prices = { stalls = "35.00", circle = "21.90" },
    fees = { { text = "Fee", amount = "1.50" } }, taxes = { { text = "VAT", percent = 7, included = true } } }
local PROFILE = [[web = { listen = "localhost:%d", proxies = { "127.0.0.1", "::1" }, shop = { name = "Theatre" } },
    plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } }]]
local SQL = [[WITH year AS (SELECT entry FROM ledger WHERE at LIKE ? || '%') SELECT
    (SELECT sum(amount) FROM payments WHERE entry IN year) AS taken,
    (SELECT sum(count) FROM ticket_sales WHERE entry IN year) AS tickets,
    (SELECT sum(net) FROM lines WHERE entry IN year) AS net,
    (SELECT sum(amount) FROM taxes JOIN lines USING (line) WHERE entry IN year) AS tax]]

describe("seven years of sales", function()
    local c, port
    local function file_of(year) return ("%s/%d.db"):format(c.dir, year) end
    local function reports_of(year) return c.reports(year .. "-01-01", year .. "-12-31") end

    local function sell(year)
        local function noon(day) return os.time { year = year, month = 2, day = day } end
        c.line("add-production y%d --title Lear --chart hall --zone UTC --price-list all", year)
        c.line("add-dates y%d --from %s --to %s --times 19:30", year, os.date("%F", noon(32)),
            os.date("%F", noon(31 + DATES)))
        c.line("set-production y%d --status published", year)
        process.wait_for("the payment plugin runs", 60, function()
            return select(2, curl.new(port):get(1, "/x/test-pay/return/none")) == "There is no such payment."
        end)
        local days = {}
        for n = 0, PURCHASES - 1 do
            local date, pair = n // 100 + 1, n % 100
            local day, row = date + pair % SALE_DAYS, pair < 60 and "A" or "B"
            days[day] = days[day] or { time = noon(day), purchases = {} }
            table.insert(days[day].purchases, { n = (year - FIRST) * PURCHASES + n,
                event = ("y%d-%d"):format(year, date), seats = { row .. 2 * pair + 1, row .. 2 * pair + 2 } })
        end
        cluster.write(c.dir .. "/days.json", json.encode(days))
        local status, _, problem = process.run({ "node", "spec/shop/support/season_buyers.mjs", tostring(port),
            c.dir .. "/days.json", c.shim_dir .. "/faults-1" }, { seconds = 300 + PURCHASES })
        assert.equal(0, status, problem)
    end

    --- A node keeps freed memory for reuse, which would hide some growth.
    local function bytes_after_restart()
        c.line "snapshot"
        c:stop(1)
        c:start(1)
        c:ready(120)
        return c.line "snapshot".counts.bytes
    end

    setup(function()
        port = cluster.free_port()
        c = retirement.new { n = 1, profile = PROFILE:format(port) }
        c.line("add-chart hall %s", json.encode { { row = "A", seats = 200, category = "stalls" },
            { row = "B", seats = 200, category = "circle" } })
        c.line("set-price-list all %s", json.encode(PRICES))
        for _, name in ipairs { "invoices", card_provider(c.dir) } do c.usher("plugin", "install", name, "--yes") end
        c.line "set-seller Theatre Quay 20095 Hamburg DE DE123456789 --zone UTC"
    end)
    teardown(function() retirement.close(c) end)

    it("keep the state flat and the reports unchanged", function()
        local bytes, restarted, reports = {}, {}, {}
        local key = "Authorization: Bearer " .. c.line "key create metrics --access admin".key
        for year = FIRST, FIRST + 6 do
            sell(year)
            c.go_to(year + 1, 1, 3)
            reports[year] = reports_of(year)
            if year > FIRST then
                assert.same({ events = DATES, orders = PURCHASES },
                    c.usher("retire", file_of(year - 1), "--before", year .. "-01-01", "--yes"))
            end
            local _, metrics = curl.new(port):get(1, "/metrics", "-H", key)
            bytes[#bytes + 1] = tonumber(metrics:match "\nusher_state_bytes (%S+)")
            if #bytes == 2 or #bytes == 7 then restarted[#bytes] = bytes_after_restart() end
        end
        print(("state after each year: %s bytes; ratio %.2f"):format(table.concat(bytes, ", "), bytes[7] / bytes[2]))
        print(("after a restart: %d and %d; ratio %.2f"):format(restarted[2], restarted[7],
            restarted[7] / restarted[2]))
        c.usher("export", file_of(FIRST + 6))
        for year, before in pairs(reports) do
            assert.same(before, reports_of(year))
            local function total(name)
                return c.line("%s --by currency --from %d-01-01 --to %d-12-31", name, year, year)[1]
            end
            assert.same({ taken = total "takings".net, tickets = 2 * PURCHASES, net = total "sales".net,
                tax = total "tax".tax }, c.usher("sql", SQL, tostring(year), "--from", file_of(year))[1])
        end
        assert.is_true(bytes[7] <= 1.3 * bytes[2])
        assert.is_true(restarted[7] <= 1.3 * restarted[2])
    end)
end)
