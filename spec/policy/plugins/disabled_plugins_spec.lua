-- Tests erasures in the data of plugins that do not run.
local test = require "usher.test"

local NOTES = [[return plugin { name = %q, %s
    exports = { drop = function(tx, customer) tx:set(customer, nil) end },
    hooks = { booked = function(tx, order) tx:set(order.customer, "asked for a ramp") end,
        forget = function(tx, customer) %s end },
    commands = { command { name = %q, run = function(tx) return { keys = tx:keys() } end } } }]]

describe("a disabled plugin with the hook `forget`", function()
    local house
    local function install(name, forget, fields) house:install(NOTES:format(name, fields or "", forget, name)) end
    local function customers_in(name)
        house:grants { "change-plugin", name, "enable" }
        return house:grants(name).keys
    end

    before_each(function()
        house = test.house { rows = { "A: ...." } }
        install("wishes", "tx:set(customer, nil)")
        house:grants "book 1 ann A1"
        house:grants "book 1 bob A2"
    end)

    it("runs that hook, and no other", function()
        house:grants "change-plugin wishes disable"
        house:grants "forget ann"
        house:grants "book 1 cy A3"
        assert.same({ "bob" }, customers_in "wishes")
    end)

    it("can call another disabled plugin from it", function()
        install("wishes", "")
        install("visits", "tx:call('wishes.drop', customer)",
            "depends = { 'wishes' }, needs = { calls = { 'wishes.drop' } },")
        house:grants "book 1 ann A3"
        house:grants "change-plugin visits disable"
        house:grants "change-plugin wishes disable"
        house:grants "forget ann"
        assert.same({ "bob" }, customers_in "wishes")
    end)

    it("stops an erasure that it cannot complete, until it is corrected", function()
        install("wishes", "error 'broken'")
        house:grants "change-plugin wishes disable"
        local _, rejection = house:run "forget ann"
        assert.matches("plugin remove wishes --purge", rejection.hint, 1, true)
        house:grants "change-plugin wishes rollback"
        house:grants "forget ann"
        assert.same({ "bob" }, customers_in "wishes")
    end)

    it("is left alone if it has no data", function()
        install("visits", "error 'broken'")
        house:grants "change-plugin visits disable"
        house:grants "forget ann"
    end)

    it("cannot be removed without its data", function()
        assert.is_nil(house:grants "change-plugin wishes disable".warnings)
        assert.is_nil(house:grants "change-plugin wishes remove --purge --dry-run".warnings)
        house:refuses("change-plugin wishes remove", { code = "CONFLICT" })
        house:grants "forget ann"
        assert.same({ "bob" }, customers_in "wishes")
    end)
end)
