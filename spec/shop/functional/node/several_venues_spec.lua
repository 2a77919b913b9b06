-- Labels: slow
--- Follows the manual's recipe for several venues on one machine. The spec takes the place of systemd and of the proxy.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local files = require "spec.support.files"
local machines = require "spec.support.machines"
local process = require "spec.support.process"
local stores = require "spec.support.store"

local RECIPE = files.read "docs/sell/operate.md":match "\n## Several venues on one machine\n(.-)\n## "
local UNIT = files.read "contrib/package/venue.conf"

describe("two venues on one machine", function()
    local machine, store, playhouse, cinema

    local function open_venue(name)
        local venue = { host = name .. ".example.org", web = curl.new(cluster.free_port()) }
        local ports = { ["6010"] = cluster.free_port(), ["8010"] = venue.web.port }
        local function adapted(text)
            return (text:gsub(":(%d+)", function(port) return ":" .. ports[port] end):gsub("playhouse", name)
                :gsub("/var/lib/usher", function() return machine.dir end))
        end
        local function words_of(line)
            local words = {}
            for word in adapted(line):gmatch "%S+" do words[#words + 1] = word end
            return table.unpack(words)
        end

        local init = machine:start(words_of(RECIPE:match "sudo %-u usher usher (init [^\n]*)"))
        process.wait_for("init", 120, function() return init:output():find "runs until", init:output() end)
        init:signal "sigint"
        init:wait(60)

        local file = adapted(RECIPE:match "%-%-file (/%S+)")
        assert.not_matches("test%-pay", files.read(file))
        assert.matches(("https://%s/staff#invite="):format(venue.host), init:output(), 1, true)

        local instance = RECIPE:match "systemctl enable %-%-now usher%-venue@(%S+)"
        venue.node = machine:start(words_of((UNIT:match "\nExecStart=/usr/bin/usher ([^\n]*)":gsub("%%i", instance)
            :gsub("%${USHER_NODE}", UNIT:match "\nEnvironment=USHER_NODE=(%d+)"):gsub("%$USHER_OPTIONS", ""))))
        process.wait_for(name .. " is ready", 60, function()
            return venue.node:output():find " serves on " and venue.web:get(1, "/readyz") == 200, venue.node:output()
        end)
        assert.matches("/staff#invite=", machine:must(words_of(RECIPE:match "usher (invite [^\n]*)")).link, 1, true)
        function venue.must(command, ...) return machine:must(command, "--file", file, ...) end
        function venue.doctor() return select(2, machine:run("doctor", "--file", file, "-w", "csv")) end
        return venue
    end

    setup(function()
        machine, store = machines.new(1, 0), stores.start()
        playhouse, cinema = open_venue "playhouse", open_venue "cinema"
    end)
    teardown(function()
        machines.close()
        store:close()
    end)

    it("sell their own seats, each at its own host", function()
        local function book(venue, host)
            return (venue.web:post(1, "/shop/book", { event = "1", seats = { "A1" },
                contact = { name = "Ann", email = "ann@example.org", consent = true } }, "-H", "Host: " .. host,
                "-H", "X-Forwarded-For: 192.0.2.1", "-H", "X-Forwarded-Proto: https"))
        end
        for _, venue in ipairs { playhouse, cinema } do venue.must("add-event", "1", "A 1-5") end
        assert.equal(421, book(playhouse, cinema.host))
        assert.same({ 200, 200 }, { book(playhouse, playhouse.host), book(cinema, cinema.host) })
        assert.equal(409, book(cinema, cinema.host))
    end)

    it("are told when they name the same off-site address", function()
        local SAME = "two venues name the same off%-site address"
        for _, venue in ipairs { playhouse, cinema } do
            venue.must("settings-set", store:settings())
            venue.must "backup-offsite"
        end
        for _, venue in ipairs { playhouse, cinema } do
            process.wait_for("the warning", 60, function()
                venue.must "backup-offsite"
                return venue.doctor():find("offsite,warn,[^\n]*" .. SAME)
            end)
            assert.matches(SAME, venue.node:output())
        end
        cinema.must("settings-set", store:settings(store.origin .. "/backups/cinema"))
        cinema.must "backup-offsite"
        assert.not_matches(SAME, cinema.doctor())
    end)
end)
