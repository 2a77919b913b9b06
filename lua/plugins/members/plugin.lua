-- Lets buyers log in with a mailed link, and sells memberships. The guide is docs/sell/shop.md.
local accounts = require "accounts"
local benefits = require "benefits"
local counter = require "counter"
local import = require "import"
local memberships = require "memberships"
local selling = require "selling"
local staff = require "staff"
local words = require "words"

local function follow_end(tx, order)
    if not order.items[1] then return end
    benefits.follow_cancellation(tx, order)
    memberships.follow(tx, order)
end

local function follow_cancel(tx, order, gone, remaining)
    follow_end(tx, order)
    if remaining then benefits.follow_loss(tx, remaining, gone) end
end

local function follow_notice(tx, order, notice)
    if notice.name == "items_removed" then benefits.follow_cancellation(tx, order) end
    if notice.name == "series_price" then benefits.exclude(tx, order) end
    if notice.name == "correcting" and not notice.source then
        benefits.begin_correction(tx, order, notice.data.origins)
    end
    if notice.name == "gift_added" and not notice.source then benefits.follow_loss(tx, order) end
    if notice.name == "readdressed" then memberships.follow(tx, order) end
    if notice.name == "restored" and not notice.source then benefits.follow_return(tx, order, notice.data.from) end
end

return plugin {
    name = "members", version = "1.5",
    summary = "Lets buyers log in, and sells memberships with a discount and early access",
    settings = {
        item = { "string", default = "membership", help = "the ID of the item that is a membership" },
        period = { "duration", default = "365d", help = "how long a membership lasts, until a manager sets it" },
        percent = { "int", default = 10, min = 0, max = 100, help = "the discount, until a manager sets it" },
        tickets = { "int", default = 2, min = 1, help = "how many tickets per event get the discount" },
        text = { "string", default = "Member discount", help = "the name of the discount on the bill" },
        early = { "duration", default = "48h", help = "how long before the general sale members may buy" },
        remind_before = { "duration", default = "30d", help = "how long before its end a member is asked to renew" },
    },
    needs = { mail = true, commands = { "usher:search", "usher:lookup-orders", "usher:events" },
        tx = { "new_customer", "login_key", "revoke_keys", "hold_items", "add_item", "remove_item", "add_line",
            "set_item", "set_contact", "confirm", "guest_key", "terms", "import", "announce" } },
    records = {
        account = { indexes = { "email" }, personal = true, export = { contacts = { "customer", "email" } } },
        link = { indexes = { "email", "hash" }, personal = true, expires = true, export = {} },
        membership = { indexes = { "email" }, personal = true,
            export = { "id", "order", "count", "bought_at", "period", "zone", "ends_at",
                contacts = { "customer", "email", "name" } },
            retire = { order = "id", keep = function(tx, one) return memberships.end_of(tx, one) > tx.now end } },
        cancelled = { expires = true, export = {}, retire = { order = "id" } },
        use = { indexes = { "membership" }, export = { "id", "membership" }, retire = { order = "id" } },
    },
    counter = { goods = counter.goods, add = counter.add },
    grants = { early_access = benefits.opens_at },
    hooks = {
        take = benefits.add_discount, reseat = benefits.follow_move, confirm = benefits.check_discount,
        notice = follow_notice,
        split = function(tx, order, _, part) benefits.copy_use(tx, order.id, part) end,
        cancel = follow_cancel, release = follow_end, expire = follow_end,
        booked = memberships.follow, pay = memberships.follow, give = memberships.follow, bill = memberships.follow,
    },
    listens = { ["mail.tickets"] = memberships.mail_part, ["usher.discount"] = benefits.quote },
    exports = { member_until = memberships.member_until },
    commands = { accounts.commands, selling.commands, counter.commands, staff.commands, import },
    routes = {
        { "POST", "/login", access = "guest", rate = 5, max_body = 1024, run = accounts.request_link },
        { "GET", "/guest-orders", access = "guest", rate = 20, run = accounts.find_guest_orders },
    },
    jobs = { link = accounts.mail_link, remind = memberships.remind },
    page = { slots = { basket = "basket.js" }, shop = {
        { "membership", title = words.membership, link = "header", show = selling.offer },
        { "account", title = words.account, link = "header", position = 10 } } },
}
