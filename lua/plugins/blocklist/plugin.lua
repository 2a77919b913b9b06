--- Rejects the request `ask` if its customer is on the blocklist. This booking rule keeps listed customers from
--- holding, booking or receiving seats. Install the plugin with `usher plugin install blocklist`.
local function check(tx, ask)
    if tx:get(ask.customer) then return nil, tx.plugin.settings.message end
    return true
end

--- Adds a customer to the blocklist or removes them, according to req.verb.
local function change(tx, req)
    tx:set(req.customer, req.verb == "add" or nil)
    return { customer = req.customer, blocked = req.verb == "add" }
end

return plugin {
    name = "blocklist", version = "1.0", summary = "Rejects the requests of listed customers",
    settings = {
        message = { "string", default = "please contact the box office", help = "the error for a listed customer" },
    },
    rules = { rule { name = "listed", on = { "take", "confirm", "wait", "give" }, check = check } },
    commands = {
        command {
            name = "blocklist", access = "operator", summary = "Add a customer to the blocklist, or remove one",
            args = { { "verb", { "add", "remove" } }, { "customer", "customer" } },
            run = change,
        },
    },
    hooks = {
        forget = function(tx, customer)
            local listed = tx:get(customer)
            tx:set(customer, nil)
            return listed
        end,
    },
}
