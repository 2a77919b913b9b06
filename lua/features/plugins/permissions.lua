--- Says what a plugin may do, for the admin who decides whether to install it.
local methods = require "features.plugins.methods"

local M = {}

---@class PluginGrant
---@field kind string
---@field names string[]

--- Each kind of permission with its text, in the order in which they are shown. The staff page translates the texts.
local KINDS = {
    { "replace", "replace these built-in commands, so that staff and programs run the plugin's code instead" },
    { "wrap", "run its own code around these commands for everyone, and change what they do and return" },
    { "payment", "add a payment method to the shop, and decide where buyers send their money" },
    { "scripts", "serve pages and scripts at the staff page's address, where they can use the login of anyone who "
        .. "opens them" },
    { "shop-scripts", "run scripts in the shop's pages, where they can read what buyers type and act for them" },
    { "read", "read all orders, including contact details, ticket codes, and the voucher and gift card codes that "
        .. "buyers use" },
    { "call", "run these commands as an operator, and read the contact details, ticket codes or gift card codes "
        .. "that they return" },
    { "delegate", "make its commands run these commands, with the rights of the person who calls them" },
    { "links", "make links with which anyone can act as a buyer" },
    { "login", "create lasting customers, and let anyone whom it chooses act as one of them in the shop" },
    { "money", "record payments and refunds, which can send money back to buyers" },
    { "book", "hold and book seats at any price, even against the venue's rules" },
    { "import", "book seats as sold by another system, outside the takings and the tax report, and remove these "
        .. "orders" },
    { "keep", "hold free seats for a customer for up to 400 days, even against the venue's rules, and release them" },
    { "pay-later", "let the guests whom it chooses book without paying online" },
    { "admit", "let its own codes stand for the tickets of any booked order at the door" },
    { "early-access", "let the customers whom it chooses buy before the sale begins, without a presale code" },
    { "change-orders", "change the seats, owner, details or ticket codes of any order" },
    { "amend", "change the price of any order" },
    { "lines", "add fees, discounts or items to any order, and remove those that it has added" },
    { "codes", "create, change or delete any vouchers, passes, gift cards and access codes" },
    { "issue-codes", "create new vouchers, passes, gift cards and access codes of any value, and delete those" },
    { "hold-items", "create orders that have only items, at any price" },
    { "items", "add, change or remove any item that is for sale, with its price and stock" },
    { "cancel", "cancel or delete any order" },
    { "forget", "erase customers' personal data" },
    { "block", "withdraw seats from sale and put them back" },
    { "events", "add, change or remove events and seating plans" },
    { "price", "change the prices of tickets" },
    { "types", "add these ticket types to all events, and set their prices" },
    { "rules", "reject requests for seats with these rules" },
    { "scan", "turn tickets away at the door with these rules" },
    { "reenter", "let tickets in again that were already used, with these rules" },
    { "hooks", "run its own code on these occasions, and reject the change that caused them" },
    { "erase", "erase its own data about a customer when the customer is erased" },
    { "questions", "ask buyers questions at the checkout" },
    { "addresses", "receive the email addresses that buyers enter to get their tickets again or to wait for seats" },
    { "promises-mail", "tell buyers in the shop that they get their tickets by email" },
    { "cluster", "react to changes in the cluster, and choose which node is the leader" },
    { "http", "send HTTP requests, with any data that it can read, to the addresses in the profile's `outgoing`" },
    { "mail", "send email to anyone in the venue's name" },
    { "secrets", "use these passwords or keys, if the profile has them for this plugin" },
    { "make-secrets", "create secrets of its own, for example for links" },
    { "emit", "send notifications to the venue's scripts and webhooks" },
    { "announce", "report changes of any order to other plugins, which may mail them to the buyer" },
    { "plugin-calls", "call these functions of other plugins" },
    { "mail-parts", "add text and attachments to the mails with tickets" },
    { "listens", "run its own code on these events of other plugins, and reject the change that caused them" },
    { "open-commands", "offer these commands to anyone, without a login" },
    { "open-routes", "answer these web requests from anyone, without a login" },
    { "commands", "add commands for users with this access level or staff role" },
    { "routes", "answer these web requests from users with this access level or staff role" },
    { "timers", "run these tasks regularly in the background" },
    { "checks", "add these checks to `doctor`" },
    { "metrics", "export these metrics" },
    { "views", "show these views on the staff page, with forms for its own commands" },
    { "menu", "add these entries to the menu of the staff page" },
}

local SHOP_KINDS = { payment = "payment", sends_mail = "promises-mail", resend_route = "addresses",
    waiting_route = "addresses" }
local HOOK_KINDS = { forget = "erase" }
local EVENT_KINDS = { ["mail.tickets"] = "mail-parts", ["mail.ended"] = "mail-parts", ["mail.naming"] = "mail-parts" }
local WITHOUT_LOGIN = { public = true, guest = true }

--- Returns whether a plugin has code that receives a `tx`, through which it can read the whole state.
local function runs_in_transactions(manifest)
    for _, command in ipairs(manifest.commands) do
        if command.kind == "transaction" then return true end
    end
    return manifest.hooks[1] or manifest.rules[1] or manifest.price or manifest.questions > 0
        or (manifest.shop or {})[1] or manifest.exports or manifest.listens or manifest.key_migrations
        or manifest.checks or manifest.metrics or manifest.wrappers
        or manifest.grants or manifest.counter
end

--- Returns, for each kind of permission in a manifest, the set of the names that it concerns.
local function collect(manifest, is_builtin)
    local found = {}
    local function add(kind, name)
        found[kind] = found[kind] or {}
        if name then found[kind][name] = true end
    end
    local function add_entry_point(kind, name, entry)
        if WITHOUT_LOGIN[entry.access] then return add("open-" .. kind, name) end
        local role = entry.staff_role and entry.staff_role ~= "none" and ", " .. entry.staff_role or ""
        add(kind, ("%s (%s%s)"):format(name, entry.access or "client", role))
    end
    for _, command in ipairs(manifest.commands) do
        for _, name in ipairs { command.name, table.unpack(command.aliases or {}) } do
            if is_builtin(name) then add("replace", name) end
            add_entry_point("commands", name, command)
        end
        for _, name in ipairs(command.runs or {}) do add("delegate", name) end
    end
    for _, wrapper in ipairs(manifest.wrappers or {}) do add("wrap", wrapper.command) end
    for _, route in ipairs(manifest.routes) do
        add "scripts" -- Any route can respond with a page, and can choose that page's content security policy.
        add_entry_point("routes", ("%s /x/%s%s"):format(route.method, manifest.name, route.path), route)
    end
    for _, name in ipairs(manifest.needs.commands) do add("call", (name:gsub("^usher:", ""))) end
    for _, name in ipairs(manifest.needs.tx) do
        local kind = methods.declared[name] -- A stored manifest may name a method that no longer exists.
        if kind then add(kind, "tx:" .. name) end
    end
    for _, name in ipairs(manifest.needs.calls or {}) do add("plugin-calls", name) end
    for _, name in ipairs(manifest.listens or {}) do
        add(EVENT_KINDS[name] or "listens", not EVENT_KINDS[name] and name)
    end
    for _, name in ipairs(manifest.grants or {}) do
        local key = name:match "^types%.(.*)"
        if name ~= "stock" and name ~= "card" then -- One only answers a question, and `admit` covers the other.
            add(key and "types" or (name:gsub("_", "-")), key and manifest.name .. "." .. key)
        end
    end
    for _, name in ipairs(manifest.secrets) do add("secrets", (name:gsub("%?$", ""))) end
    for _, name in ipairs(manifest.hooks) do add(HOOK_KINDS[name] or "hooks", not HOOK_KINDS[name] and name) end
    for _, rule in ipairs(manifest.rules) do
        local others = {}
        for _, verb in ipairs(rule.on) do
            if verb == "scan" or verb == "reenter" then add(verb, rule.name) else others[#others + 1] = verb end
        end
        if others[1] then add("rules", ("%s (%s)"):format(rule.name, table.concat(others, ", "))) end
    end
    for _, view in ipairs(manifest.views or {}) do add("views", ("%s (%s)"):format(view.command, view.place)) end
    for _, name in ipairs(manifest.checks or {}) do add("checks", name) end
    for _, name in ipairs(manifest.metrics or {}) do add("metrics", name) end
    for _, name in ipairs(manifest.timers) do add("timers", name) end
    for _, name in ipairs(manifest.scheduled or {}) do add("timers", name) end
    for _, key in ipairs(manifest.shop or {}) do
        if SHOP_KINDS[key] then add(SHOP_KINDS[key]) end -- The others name commands or routes that are already listed.
    end
    local page = manifest.page or {}
    for _, entry in ipairs(page.menu or {}) do add("menu", entry.label) end
    if next(page.slots or {}) or next(page.shop or {}) then add "shop-scripts" end
    if runs_in_transactions(manifest) then add "read" end
    if manifest.needs.cluster then add "cluster" end
    if manifest.needs.http then add "http" end
    if manifest.needs.mail then add "mail" end
    if manifest.price then add "price" end
    if manifest.questions > 0 then add "questions" end
    return found
end

--- Returns a plugin's permissions, the most far-reaching first.
---@param manifest PluginManifest
---@param is_builtin fun(name: string): boolean Whether a built-in command has this name.
---@param earlier? PluginManifest If given, the result has only what this manifest does not permit.
---@return PluginGrant[]
function M.list(manifest, is_builtin, earlier)
    local found, had, out = collect(manifest, is_builtin), earlier and collect(earlier, is_builtin) or {}, json.list {}
    for _, entry in ipairs(KINDS) do
        local kind, names = entry[1], json.list {}
        for name in pairs(found[kind] or {}) do
            if not (had[kind] and had[kind][name]) then names[#names + 1] = name end
        end
        table.sort(names)
        if names[1] or found[kind] and not had[kind] then out[#out + 1] = { kind = kind, names = names } end
    end
    return out
end

--- Returns one English phrase for each permission.
---@param grants PluginGrant[]
---@return string[]
function M.texts(grants)
    local text_of, out = {}, json.list {}
    for _, entry in ipairs(KINDS) do text_of[entry[1]] = entry[2] end
    for i, grant in ipairs(grants) do
        out[i] = text_of[grant.kind] .. (grant.names[1] and ": " .. table.concat(grant.names, ", ") or "")
    end
    return out
end

return M
