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

local PAGE_SIZE = 100
local words = require("usher.words").declare("plugins/blocklist", {
    title = "Blocklist",
    customer = "Customer",
    add = "Block",
    remove = "Unblock",
    empty = "Nobody is blocked.",
    more = "Next page",
})

--- Returns a table of customer IDs, each with the button that blocks or unblocks it.
local function table_of(tx, customers)
    local rows = {}
    for i, customer in ipairs(customers) do
        local verb = tx:get(customer) and "remove" or "add"
        rows[i] = { customer, { "form", command = "blocklist", values = { verb = verb, customer = customer },
            button = words[verb] } }
    end
    return { "table", columns = { words.customer, "" }, rows = rows, empty = words.empty }
end

local function list_view(tx, req)
    local customers = tx:keys("", req.after, PAGE_SIZE)
    return {
        { "form", command = "blocklist", values = { verb = "add" }, button = words.add,
            fields = { { "customer", "customer", label = words.customer, required = true } } },
        table_of(tx, customers),
        #customers == PAGE_SIZE
            and { "link", text = words.more, view = "blocklist-all", values = { after = customers[PAGE_SIZE] } },
    }
end

return plugin {
    name = "blocklist", version = "1.2", summary = "Rejects the requests of listed customers",
    settings = {
        message = { "string", default = "please contact the box office", help = "the error for a listed customer" },
    },
    rules = { rule { name = "listed", on = { "take", "confirm", "wait", "give" }, check = check } },
    commands = {
        command {
            name = "blocklist", access = "operator", staff_role = "manager",
            summary = "Add a customer to the blocklist, or remove one",
            args = { { "verb", { "add", "remove" } }, { "customer", "customer" } },
            run = change,
        },
        command {
            name = "blocklist-all", summary = "Show the blocklist", view = { place = "menu", title = words.title },
            options = { { "after", "string", means = "cursor" } },
            run = list_view,
        },
        command {
            name = "blocklist-of", summary = "Show which of a person's IDs are blocked",
            view = { place = "customer", title = words.title },
            args = { { "customers", "customer", many = true } },
            run = function(tx, req) return { table_of(tx, req.customers) } end,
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
