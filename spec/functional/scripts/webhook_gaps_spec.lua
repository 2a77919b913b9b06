-- Labels: slow
--- Tests what a webhook's receiver gets when an operator takes changes back, copies them or renames the webhook.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local shops = require "spec.support.shop"

describe("a receiver of bookings", function()
    local shop, c, data
    before_each(function()
        shop = shops.start()
        c = cluster.new { n = 1, profile = shops.profile(shop.port, 'events = { "booked" }') }
        data = ("%s/default/%s"):format(c.dir, c.nodes[1].address)
        c:must(1, "add-event", "1", '[{"row":"A","seats":9}]')
    end)
    after_each(function()
        c:close()
        shop.close()
    end)

    local function shell(command, ...) assert(os.execute(command:format(...))) end
    local function book(customer, seat) c:must(1, "book", "1", customer, seat) end
    local function await_checkpoint()
        process.wait_for("the checkpoint", 30, function() return c:json(1, "get", "webhooks/shop") end)
    end

    local function run(...)
        local status, out, err = c:run(...)
        assert.equal(0, status, out .. err)
    end

    local function restart(meanwhile)
        c:stop(1)
        meanwhile()
        c:start(1)
        c:ready()
    end

    --- Waits until the messages with distinct IDs match the pattern. A booking stands there as its customer.
    local function expect(pattern)
        process.wait_for(pattern, 20, function()
            local words = {}
            for i, message in ipairs(shops.taken(shop)) do words[i] = message.data.customer or message.type end
            return table.concat(words, " "):find("^" .. pattern .. "$"), table.concat(words, " ")
        end)
    end

    it("gets new IDs after the node was put back", function()
        await_checkpoint()
        restart(function() shell("cp -a '%s' '%s/image'", data, c.dir) end)
        for seat = 1, 3 do book("old", "A" .. seat) end
        expect "old old old"
        restart(function() shell("rm -r '%s' && mv '%s/image' '%s'", data, c.dir, data) end)
        for seat = 1, 3 do book("new", "A" .. seat) end
        expect "old old old new new new"
    end)

    it("gets `missed` after a restore without its checkpoint, and again after `carry-over`", function()
        restart(function()
            local archive = ("archive = { dir = %q }, %%0"):format(c.dir .. "/archive")
            files.write(c.config, (files.read(c.config):gsub("webhooks =", archive)))
        end)
        await_checkpoint()
        c:must(1, "set", "webhooks/shop")
        run("backup", c.dir .. "/backup.usher")
        book("ann", "A1")
        expect "ann"
        restart(function()
            shell("mv '%s' '%s/old'", data, c.dir)
            run("restore", c.dir .. "/backup.usher", "--id", "0", "--file", c.config)
        end)
        expect "ann missed"
        run "carry-over"
        book("bob", "A2")
        expect "ann missed missed[ mised]* bob"
    end)

    it("gets `missed` for what waited under the webhook's old name", function()
        shop.status = 503
        book("ann", "A1")
        await_checkpoint()
        restart(function() files.write(c.config, (files.read(c.config):gsub("{ shop =", "{ renamed ="))) end)
        shop.status = 204
        book("bob", "A2")
        expect "missed bob"
    end)
end)
