-- What `usher init --copy --no-contacts` removes. spec/functional/backups/copies tests the command and the files.
local test = require "usher.test"

local GUEST = "guest-" .. ("a1"):rep(16)
local POLICY = [[return policy { codes = {}, price = function() return 1000 end, commands = {
    command { name = "scan", args = { { "after", "string" } },
        run = function(tx, req) return { after = require("features.privacy.contact_scan").step(tx, req.after) } end },
    command { name = "dump", run = function(tx)
        local all = {}
        for _, prefix in ipairs { "", "\1plugin-data/", "\1code", "\1audit:" } do
            for _, key in ipairs(tx:keys(prefix, nil, 1000)) do all[#all + 1] = json.encode { key, tx:get(key) } end
        end
        return { text = table.concat(all) }
    end },
} }]]

describe("the removal of all contact details", function()
    it("leaves no customer's name or address, but the orders, the invoices and the seller", function()
        local house = test.house { policy = POLICY, rows = { "A: .." }, events = {},
            user = { name = "desk", access = "admin" } }
        house:grants [[add-event 1 house --currency EUR --attributes '{"start":"2099-03-01T19:30Z"}']]
        house:grants "install-plugin mail --yes"
        house:grants "install-plugin invoices --yes"
        house:grants "set-seller Playhouse 'Quay 1' 20095 Hamburg DE DE123456789 --zone UTC"
        local order = house:grants "hold 1 ann A1".id
        house:grants("set-contact " .. order .. " --name Quimby --email quimby@example.org")
        house:grants("invoice-to " .. order .. " Quimby 'Quimby Lane 2' 1010 Wien at --on-account")
        house:grants("goodwill " .. order .. " 100 --reason 'complaint by quimby@example.org'")
        house:grants(("wait 1 %s 2"):format(GUEST))
        house:request("POST /x/mail/wait", { user = { guest = GUEST },
            body = { event = "1", email = "quimby@example.net" } })
        local function everything() return house:grants "dump".text .. test.json.encode(house:grants "orders") end
        assert.truthy(house:grants "jobs"[1])
        assert.matches("Quimby Lane", everything())

        local after = "begin"
        while after do after = house:grants("scan " .. after).after end
        assert.not_matches("uimby", everything())
        assert.same({ 2, 0 }, { #house:grants "list-invoices", #house:grants "waits 1" })
        assert.same({}, house:grants "jobs")
        house:grants("cancel " .. order)
        house:grants "book 1 bob A1"
        assert.matches("Playhouse", everything())
        house:refuses("scan 99:", { code = "BADARG" })
        assert(house.store:check())
    end)

    it("gives a gift card another code, with its balance and its uses", function()
        local house = test.house { policy = POLICY, rows = { "A: ..." }, events = {},
            user = { name = "desk", access = "admin" } }
        house:grants "add-event 1 house --currency EUR"
        house:grants "set-code SECRET-CARD-1234 gift-card --amount 5000"
        local order = house:grants "book 1 ann A1 --code SECRET-CARD-1234".id
        house:grants("cancel " .. house:grants "book 1 bob A2 --code SECRET-CARD-1234".id)
        local after = "begin"
        while after do after = house:grants("scan " .. after).after end
        assert.not_matches("SECRET", house:grants "dump".text .. test.json.encode(house:grants "orders"))
        assert.equal(4000, house:grants "codes"[1].left)
        house:grants("cancel " .. order)
        assert.equal(5000, house:grants "codes"[1].left)
        house:grants("book 1 cy A3 --code " .. house:grants "codes"[1].code)
        assert(house.store:check())
    end)
end)
