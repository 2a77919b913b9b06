-- Tests what job:mail_failed does with each error of `mail`.
local test = require "usher.test"

local SOURCE = [[return plugin { name = "p", needs = { mail = true },
    hooks = { booked = function(tx, order) tx:enqueue("send", { discard = order.customer == "stranger" }) end },
    jobs = { send = function(_, job)
        local sent, problem, code = mail { to = "ann@example.org", subject = "Hello", text = "Hello" }
        if not sent then job:mail_failed(problem, code, job.data) end
    end } }]]

for code, states in pairs { DENIED = { "dead" }, TOOBIG = { "dead" }, NOTREADY = { "failing", "failing" } } do
    it("handles " .. code, function()
        local house, found = test.house { rows = { "A: .." } }, {}
        house:install(SOURCE)
        house:fake_mail(function() return nil, "no <ann@example.org> here", code end)
        house:grants "book 1 ann A1"
        house:grants "book 1 stranger A2"
        house:run_jobs()
        for i, job in ipairs(house:jobs()) do
            found[i] = job.state
            assert.equal("no [address] here", job.error)
        end
        assert.same(states, found)
    end)
end
