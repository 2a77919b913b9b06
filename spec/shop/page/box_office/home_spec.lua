-- Labels: slow
--- Tests the manager's home and the search of the staff page in a real browser.
local json = require "cjson"
local play = require "spec.shop.page.support.play"
local theatre = require "spec.shop.page.support.theatre"

local CLOAKROOM = [[return plugin { name = "cloakroom", commands = {
    command { name = "coats", view = { place = "menu", title = "Coats" }, run = function() return { "Two coats" } end },
    command { name = "lost", view = { place = "tasks", title = "Coats" },
        run = function() return { { "task", text = "<b>Lost coats", count = 2, view = "coats" } } end } } }]]

it("shows a manager the money, the tasks and the curves, and finds people, invoices and dates", function()
    local c = theatre.open { n = 1, policy = "return policy {}" }
    finally(function() c:close() end)
    theatre.install(c, "invoices")
    c:must(1, "install-plugin", json.encode { ["plugin.lua"] = CLOAKROOM }, "--yes")
    c:must(1, "set-seller", "The Playhouse", "Quay 1", "20095", "Hamburg", "DE", "DE123456789", "--zone", "UTC")
    c:must(1, "add-chart", "hall", "A 1-10")
    for id, title in pairs { lear = "<i>Lear", tosca = "Tosca" } do
        c:must(1, "set-price-list", id, '{"currency":"EUR","prices":{"default":"20"}}')
        c:must(1, "add-production", id, "--title", title, "--chart", "hall", "--zone", "Europe/London")
        c:must(1, "add-dates", id, "2090-03-04 19:30")
        c:must(1, "set-production", id, "--status", "published")
    end
    theatre.install(c, "transfer", "--set", "holder=The Playhouse", "--set", "iban=DE02120300000000202051")
    local steps = {}
    for _, step in ipairs(c:must(1, "checklist")) do steps[step.step] = { step.done, step.optional } end
    assert.same({ { false, true }, { true, true }, { false } }, { steps.payments, steps.invoices, steps.backups })
    play(c, "staff/home", "tour")
end)
