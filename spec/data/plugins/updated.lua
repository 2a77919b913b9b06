-- spec/released/plugins_spec.lua runs this with the folder of a release's plugins.
local test = require "usher.test"

local GUEST = "guest-" .. ("a"):rep(32)
local house, seller

before_each(function()
    house = test.house { policy = "return policy { price = function() return 4000 end }", rows = { "A: .." },
        events = { ["1"] = { currency = "EUR", attributes = { start = "2099-03-01T19:30Z" } } } }
    house:install(os.getenv "RELEASED_PLUGINS" .. "/mail")
    house:install(os.getenv "RELEASED_PLUGINS" .. "/self-service", { resale_for = "5m" })
    seller = house:grants "sell 1 ann A1 A2 --email ann@example.org --method card".id
    house:run_jobs()
end)

it("sells one offered ticket right after the update, and returns the other", function()
    house:grants(("offer-tickets %s all"):format(seller))
    house:install "usher:self-service"
    house:grants "book 1 bob A1 --method card"
    house:grants("order " .. seller, { refund_owed = 4000 })
    for _, job in ipairs(house:advance "6m") do assert.is_nil(job.error) end
    house:grants("order " .. house:seat "A2".order, { customer = "ann", balance = 0 })
    assert.same({ "number" }, house:grants "plugin-keys self-service".keys)
    assert.same({}, house:records("self-service", "offer"))
end)

it("mails the offer to a guest who was waiting", function()
    house:grants(("wait 1 %s 2"):format(GUEST))
    house:request("POST /x/mail/wait", { user = { guest = GUEST }, body = { event = "1", email = "w@example.org" } })
    house:install "usher:mail"
    house:grants("cancel " .. seller)
    assert.equal("w@example.org", house:order(GUEST).contact.email)
end)
