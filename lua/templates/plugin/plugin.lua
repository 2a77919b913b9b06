-- This plugin thanks each buyer by mail. Replace it with your own code.

-- The box office and the shop store a contact with an order. A program can put the address into the metadata.
local function email_of(order)
    local details = order.contact or order.metadata
    if type(details) == "string" then details = json.decode(details) end
    return type(details) == "table" and details.email or nil
end

return plugin {
    name = "my-plugin", version = "0.1", summary = "Thanks each buyer by mail",
    settings = { subject = { "string", default = "Thank you", help = "the subject of the mail" } },
    needs = { commands = { "order" }, mail = true },

    -- Hooks run inside the transaction. They share no variables with jobs and routes, and cannot wait for anything.
    hooks = {
        booked = function(tx, order)
            if email_of(order) then tx:enqueue("thank", { order = order.id }) end
        end,
    },
    -- A job runs on the leader after the commit, at least once. If it raises an error, it is tried again later.
    jobs = {
        thank = function(ctx, job)
            local order = assert(usher.order { job.data.order })
            local email = email_of(order)
            if not email then return end -- The buyer's details were erased after the job was added.
            assert(mail { to = email, subject = ctx.settings.subject, id = job.id,
                text = ("Thank you for your order %s."):format(order.id) })
            ctx:set("last", { order = order.id, time = now() })
        end,
    },
    -- Every node serves these HTTP routes, with the path prefix /x/my-plugin/.
    routes = {
        { "GET", "/last", access = "operator", run = function(ctx)
            return { body = ctx:get "last" or {} }
        end },
    },
}
