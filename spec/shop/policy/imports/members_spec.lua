-- Labels: slow
-- Importing members.
local setup = require "spec.shop.policy.imports.imports_setup"

local import, undo, says = setup.import, setup.undo, setup.says

local house
before_each(function() house = setup.open_house() end)

describe("an import of members", function()
    local function members(ends)
        return import("members", "Member number,Name,Email,Start date,End date\n"
            .. ("7,Ann,Ann@example.org,2025-07-01,%s\n8,Bob,,2025-01-20,2026-01-19\n"):format(ends)
            .. "9,Cy,cy@example.org,2024-01-01,2024-12-31\n10,Di,di@example.org,2026-06-01,2027-05-31\n")
    end
    local function until_day(customer)
        local ends_at = house:grants("member-account " .. customer).member_until
        return ends_at and os.date("!%F", ends_at // 1000)
    end
    before_each(function()
        house:install "lua/plugins/members"
        assert.same({ 3 }, members "2026-06-30"["Members imported so far"])
    end)

    it("does not make one customer of two members", function()
        for _, numbers in ipairs { { "А-1", "Б-1" }, { "７", "８" }, { "A/3", "A+3" } } do
            local file = ("Member number,End date\n%s,2026-05-01\n%s,2026-09-01\n"):format(table.unpack(numbers))
            says(import("members", file), "3: Usher cannot tell this number from " .. numbers[1])
        end
        assert.equal(3, #house:records("members", "membership"))
    end)

    it("gives them their periods and the discount, and keeps one who has used it", function()
        assert.same({ "2026-06-30", "2026-01-19" },
            { until_day "member-7", until_day "member-8", until_day "member-10" })
        assert.same({ 1 }, members "2026-07-31".Changed)
        assert.equal(1800, house:grants "book 1 member-7 A1".price)
        assert.same({ 1 }, members "2026-08-31"["Kept as they are in Usher"])
        assert.same({ 2, "2026-07-31" }, { undo "members".removed, until_day "member-7", until_day "member-8" })
    end)

    it("names those whom it changes, misses or keeps by their numbers, and removes on request", function()
        local file = "Number,Name,First day,Last day\n7,Ann,2025-07-01,2026-09-30\n"
        local preview = import("members", file, nil, true)
        says(preview, "2: Changed: 7")
        says(preview, "not in this file: 8")
        says(preview, "all stop being valid. Choose that only for a newer export")
        house:grants "book 1 member-7 A1"
        local report = import("members", file, { missing = "remove" })
        says(report, "2: Kept as it is: 7: it has been used")
        assert.same({ { 2 } }, { report.Removed, until_day "member-8" })
        assert.same({ "7: it has been used or changed in Usher" }, undo "members".reasons)
    end)

    it("gives the discount at the counter for a member's number", function()
        for seat, number in pairs { A1 = "8", A2 = "member-7" } do
            local order = house:grants(("hold 1 walk-%s %s"):format(seat, seat)).id
            house:refuses(("member-discount %s 99"):format(order), { code = "NOTFOUND" })
            house:grants(("member-discount %s %s"):format(order, number), { price = 1800 })
        end
    end)

    it("stops if two people share a number or an address", function()
        local head = "Number,Name,Email,Valid until\n1,Ed,ed@example.org,2027-01-31\n"
        for _, row in ipairs { "1,Flo,,2027-01-31", "1,Ed,flo@example.org,2027-01-31" } do
            says(import("members", head .. row), "3: Line 2 has “1” too")
        end
        says(import("members", "Name,Email,Valid until\nEd,e@example.org,2027-01-31\nFlo,e@example.org,2027-01-31"),
            "3: Line 2 has “e@example.org” too")
        assert.same({ 1 }, import("members", head .. "1,ED,,2028-01-31")["New entries"])
    end)

    it("leaves out those who are archived or no members", function()
        local report = import("members", "Number,Status,Archived,Valid until\n1,Active member,No,2027-01-31\n"
            .. "2,Active,Yes,2027-01-31\n3,Kein Mitglied,,2027-01-31\n")
        assert.same({ { 1 }, { 2 } }, { report["New entries"], report["Ended, unpaid or empty"] })
    end)

    it("lets a renewal follow the period, reminds in time, and brings no erased member back", function()
        house:grants [[set-item membership '{"name":"Friend","price":5000,"currency":"EUR"}']]
        house:grants(("confirm %s --method card"):format(house:grants "hold-membership member-8".order))
        assert.equal("2027-01-19", until_day "member-8")
        house:run_jobs()
        assert.same({}, house:sent_mail())
        house:at "2026-06-02"
        house:run_jobs()
        assert.same({ 1, "ann@example.org" }, { #house:sent_mail(), house:sent_mail()[1].to })
        assert.equal("2027-05-31", until_day "member-10")
        house:grants "memberships"
        house:grants "forget member-7"
        members "2026-09-30"
        assert.is_nil(until_day "member-7")
    end)
end)
