--- Tests the theatre that `usher demo` sets up beside the cinema.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local uv = require "luv"

local program = cluster.usher:sub(1, 1) == "/" and cluster.usher or uv.cwd() .. "/" .. cluster.usher

--- A script that prints what the demo contains, as JSON.
local REPORT = [[
local tonight = usher.programme { production = "tempest" }.dates[1]
local deadline, mails = now() + 30000, {}
while not mails[1] and now() < deadline do
    sleep "50ms"
    mails = usher.plugin_keys { "mail", "mailbox:" }.keys
end
local link = json.encode(usher.plugin_get { "mail", mails[1] }):gsub("\\", ""):match 'href="(.-)"'
local film = usher.programme { production = "far-side", day = usher.programme { by_day = true }.days[3] }.dates
local errors = {}
for _, row in ipairs(usher.doctor {}) do errors[row.check] = row.status == "error" or nil end
print(json.encode { unmailed = errors.unmailed, link = link,
    halls = { film[1].attributes.hall, film[2].attributes.hall },
    film_seat = usher.best { film[2].event, "ann", 2, dry_run = true }.seats[1].seat,
    tonight = tonight, dates = #usher.events(), now = now(),
    orders = #usher.orders {}, cinema = usher.hold { "1", "ann", "C1", dry_run = true },
    discounted = usher.best { tonight.event, "ann", 1, category = "balcony", code = { "welcome" }, dry_run = true } })
]]

describe("the demo's theatre", function()
    it("is half sold tonight in the local time zone, leaves the cinema as it is, and is added only once", function()
        local dir = cluster.directory()
        finally(function() os.execute("rm -rf '" .. dir .. "'") end)
        cluster.write(dir .. "/config.lua", ('return { default = { "localhost:%d" } }'):format(cluster.free_port()))
        cluster.write(dir .. "/report.lua", REPORT)
        local function report(more)
            local status, out, err = process.run({ program, "demo" },
                { cwd = dir, input = "run report.lua\n" .. (more or ""), env = { TZ = "Pacific/Auckland" },
                    seconds = 90 })
            assert.equal(0, status, out .. err)
            assert.not_matches("incomplete", err)
            return json.decode(out:match "%b{}"), out .. err
        end
        local first = report()
        local tonight = first.tonight
        assert.same({ "on_sale", "Pacific/Auckland" }, { tonight.sale.state, tonight.time_zone })
        assert.is_true(tonight.starts_at > first.now and tonight.starts_at < first.now + 24 * 3600000)
        assert.near(0.5, tonight.free / tonight.capacity, 0.03)
        assert.same({ 2350, 4950 }, { tonight.price_from, tonight.price_to })
        assert.equal(1760 + 150, first.discounted.price)
        assert.same({ 0, "EUR" }, { first.cinema.price, first.cinema.currency })
        assert.is_nil(first.unmailed)
        assert.matches("^/orders/%w+#[%w_-]+$", first.link)
        assert.same({ { "Screen 2", "Screen 1" }, "F8" }, { first.halls, first.film_seat })
        for name, text in require("spec.support.files").read "README.md":gmatch "```lua\n%-%- (%S+)\n(.-)```" do
            cluster.write(dir .. "/" .. name, text)
        end
        local second, output = report "policy deploy cinema.lua --yes\n"
        assert.matches("rehearsed: of the last %d%d%d", output)
        assert.is_nil(output:find "warning" or output:find "untested", output)
        assert.same({ first.dates, first.orders }, { second.dates, second.orders })
    end)
end)
