-- Sells programmes, drinks, parking, donations and gift cards. The guide is docs/sell/shop.md.
local counter = require "counter"
local gifts = require "gifts"
local manage = require "manage"
local offers = require "offers"
local selling = require "selling"
local words = require "words"

return plugin {
    name = "extras", version = "1.3",
    summary = "Sells programmes, drinks, parking, donations and gift cards, with tickets or alone",
    settings = {
        per_order = { "int", default = 10, min = 1, max = 100, help = "how many of one extra a shop order can have" },
    },
    needs = { mail = true, commands = { "usher:gift-cards", "usher:order" },
        tx = { "set_item", "hold_items", "add_item", "remove_item", "issue_code" } },
    records = { offer = { export = { "id", "kind", "shop", "per_date" } },
        gift = { indexes = { "order" }, personal = true, expires = true, retire = { order = "order", keep = true },
            export = { "order", "item", "amount", contacts = { "email", "sender" } } } },
    hooks = { take = offers.check_stock, booked = gifts.follow, pay = gifts.follow, bill = gifts.follow_bill,
        reseat = offers.follow_tickets, release = offers.follow_release, notice = offers.follow_notice },
    commands = { selling.commands, counter.commands, manage.commands },
    counter = { goods = counter.goods, add = counter.add },
    grants = { stock = offers.stock_of },
    jobs = { gift = gifts.send },
    routes = { { "GET", "/card/:order/:position", access = "guest", rate = 60, run = gifts.download } },
    page = { slots = { basket = "basket.js", notice = "downloads.js" }, shop = {
        { "gift-cards", title = words.gift_cards, link = "header", show = offers.sells_alone(true) },
        { "extras", title = words.extras, link = "header", show = offers.sells_alone(false) } } },
}
