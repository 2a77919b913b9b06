-- Labels: slow whole
-- Seating plans in the policy VM: the samples in spec/data/plans, exports that are read back, and the VM's limits.
local json = require "cjson"
local test = require "usher.test"
local read = require("spec.support.files").read
local workbook = require "spec.support.workbook"

describe("a plan", function()
    local h
    before_each(function() h = test.house { rows = { "A: ." } } end)

    local function add(name) return h:grants { "add-chart", name, read("spec/data/plans/" .. name .. ".json") } end

    it("is rejected if a grid of seats such as 1A has a cell that is not a seat", function()
        h:refuses({ "add-chart", "jet", "1A,1B,#,1C\n2A,2B,,2C\n" }, { code = "BADARG", message = "is not a seat" })
    end)

    local function labels_of(seats)
        local labels = {}
        for i, seat in ipairs(seats) do labels[i] = seat.seat end
        return table.concat(labels, " ")
    end

    -- Each case has a file, the first labels, the last labels, and a pattern for the notes.
    for _, case in ipairs {
        { "pretix-two-blocks-same-rows", "1-A1 1-A2", "2-A1 2-A2" },
        { "pretix-numeric-rows", "1-1 1-2", "12-11 12-12" },
        { "rows-numeric-12x12", "1-1 1-2", "12-11 12-12" },
        { "rows-stalls-and-balcony", "stalls-A1", "balcony-A4" },
        { "pretix-mixed-labels-in-a-row", "Stalls-A1 Stalls-A2 Stalls-A3 Stalls-A4 Stalls-A5", "Balcony-A4" },
        { "pretix-no-numbers", "1-1 1-2", "2-4 2-5", "no name" },
        { "pretix-duplicate-seat-guid", "A1 A2", "B1 B2", "'u%-1' .* left out" },
        { "row-with-digit-heading", "C2-765", "C2-770" },
        { "rows-bom", "A1 A2", "A3" },
    } do
        local name, first, last, note = table.unpack(case)
        it("has labels of one form: " .. name, function()
            assert.matches(note or "^$", table.concat(add(name).notes or {}, "\n"))
            h:grants { "add-event", "e", name }
            local rows = h:grants("seats e --full").rows
            assert.equal(first, labels_of(rows[1].seats):sub(1, #first))
            assert.equal(last, labels_of(rows[#rows].seats):sub(-#last))
        end)
    end

    it("keeps a booking with its seat when a balcony opens", function()
        add "pretix-stalls-only"
        add "pretix-stalls-and-balcony"
        h:grants "add-event e pretix-stalls-only"
        local order = h:grants("book e ann B2").order
        h:grants "set-event e --chart pretix-stalls-and-balcony"
        assert.equal("Stalls-B2", labels_of(h:grants { "order", order }.seats))
    end)

    it("matches a seat by its label if the new row has its number several times", function()
        h:grants { "add-chart", "split", '[{"row":"A","seats":[{"label":"L1"},{"label":"A1"},{"label":"R1"},'
            .. '{"label":"R2"}]}]' }
        h:grants { "add-event", "e", "A 1-2" }
        local order = h:grants("book e ann A1 A2").order
        h:grants "set-event e --chart split"
        assert.equal("A1 R2", labels_of(h:grants { "order", order }.seats))
    end)

    -- The numbers run around a table, but alternate between the two sides of a bench.
    for name, step in pairs { ["pretix-round-table"] = 1, ["pretix-beer-benches"] = 2 } do
        it("seats pairs side by side: " .. name, function()
            add(name)
            h:grants { "add-event", "e", name }
            for _ = 1, 3 do
                local one, other = labels_of(h:grants("best e ann 2").seats):match "%-(%d+) .*%-(%d+)$"
                assert.equal(step, math.abs(one - other))
            end
        end)
    end

    local function random_rows()
        local function any(...) return (select(math.random(select("#", ...)), ...)) end
        local rows = {}
        for i = 1, math.random(6) do
            local seats = math.random(2, 13)
            rows[i] = { row = any("A", "", "C2", "Ö") .. i, section = any("Stalls", "Summit", "7"), seats = seats,
                first = any(1, 1, 101), category = any("gold", "-50%"), aisles = any(nil, { math.random(seats - 1) }),
                accessible = any(nil, { seats }) }
        end
        return json.encode(rows)
    end

    it("gives the same chart after it was exported as CSV and read again", function()
        for seed = 1, 100 do
            math.randomseed(seed)
            local plan, one, other = random_rows(), "a" .. seed, "b" .. seed
            h:grants { "add-event", one, plan }
            h:grants { "add-event", other, h:grants { "chart", one, "--form", "csv" } }
            assert.same(h:grants { "seats", one, "--full" }.rows, h:grants { "seats", other, "--full" }.rows, plan)
        end
    end)

    it("has notes about likely mistakes", function()
        local text = "section,row,seat,category,x,y\nStalls,A,1,gold,1,1\nSTALLS,B,1,gold.,,2\n"
        assert.same({ "line 3: 'Stalls' and 'STALLS' are two sections; if they are the same, spell them alike",
            "line 3: 'gold' and 'gold.' are two categories; if they are the same, spell them alike",
            "line 3: seats without x or y are drawn at 0; the first is 'B1'" },
            h:grants { "add-chart", "slips", text }.notes)
    end)

    it("of 10,000 typed rows fits the leader's budget", function()
        local lines = {}
        for i = 1, 10000 do lines[i] = i .. " 1-10" end
        assert.equal(100000, h:grants { "add-chart", "arena", table.concat(lines, "\n") }.seats)
    end)

    it("of 5,000 single seats fits the leader's budget in every file format", function()
        local lines, text = { { "row", "seat" } }, { "row,seat" }
        for i = 0, 4999 do
            lines[i + 2] = { tostring(i // 50 + 1), tostring(i % 50 + 1) }
            text[i + 2] = table.concat(lines[i + 2], ",")
        end
        for id, file in pairs { csv = table.concat(text, "\n"), xlsx = workbook.url(workbook.xlsx(lines)),
            ods = workbook.url(workbook.ods(lines)) } do
            assert.equal(5000, h:grants { "add-chart", id, file }.seats)
        end
    end)
end)
