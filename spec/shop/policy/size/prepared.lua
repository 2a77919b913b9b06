--- Requests for the commands and routes that accept no drawn one. Only the last line is measured. `$o` is the latest
--- order that a line has returned, and `$due` is its balance. A line that starts with `$cy` is sent by that guest.
--- `plugin` sends as the command's plugin. The lines of a job enqueue it, and the line `job QUEUE` runs one.
local SALE = "book final-1 $cy A20 --method cash"
local HOLD = "hold final-1 $cy A20"
local CONTACT = "set-contact $o --name Cy --email cy@example.org"
local PAYMENT = [[ '{"orders":["$o"],"amount":$due,"email":"cy@example.org"}']]
local SERIES = "set-series cup Cup 15 final-1 final-2"
local RENEW = "job subscriptions/renew"

local function after_plan(line)
    return { SERIES, "set-series old Old 15 1 2",
        "sell-subscription old FLOOR*1 --customer $cy --email cy@example.org --method cash",
        "open-renewal cup old 2027-01-20", RENEW, "plan-renewal cup", RENEW, RENEW, line }
end

return {
    ["apply-renewal"] = after_plan "apply-renewal cup 1 2027-01-25",
    ["delete-order"] = { HOLD, "release $o", "delete-order $o" },
    ["drop-extra"] = { "set-extra goods Map 400 EUR --shop tickets", HOLD, "add-extra $o map", "drop-extra $o map" },
    ["exchange-date"] = { "add-dates final 2027-02-03T19:30", SERIES, "sell-subscription cup A20 --method cash",
        "exchange-date $o final-1 final-3 A1" },
    get = { "set presale 1", "get presale" },
    ["mail-reminders"] = { 'plugin mail-reminders {"to":4000000000000,"event":"final-1"}' },
    ["offer-tickets"] = { 'add-chart box [{"row":"A","seats":1}]',
        'set-price-list solo {"currency":"EUR","prices":{"default":"9"}}',
        "add-production solo --title Solo --chart box --zone UTC", "add-dates solo 2027-02-01T19:30",
        "set-production solo --status published", "book solo-1 $cy A1 --method cash", CONTACT,
        "$cy offer-tickets $o all" },
    ["pass-tickets"] = { SALE, CONTACT, "$cy pass-tickets $o all Bob bob@example.org" },
    ["plugin-records"] = { "plugin-records invoices document" },
    ["release-door"] = { "sync-door final-1 north 6f1c0b7e52a94d38 join", "release-door final-1 north --reason lost" },
    ["remove-language"] = { [[add-language 'msgid "" msgstr "Language: fi\nPlural-Forms: nplurals=2; plural=n != 1;"
msgctxt "alarms:since" msgid "Since" msgstr "Alkaen"']], "remove-language fi" },
    ["remove-membership"] = { HOLD, CONTACT, "$cy add-membership $o", "$cy remove-membership $o" },
    ["remove-series"] = { SERIES, "remove-series cup" },
    ["restore-event"] = { "cancel-orders final-1", "restore-event final-1" },
    ["save-series"] = { 'save-series Cup {"default":1500} final-1 final-2' },
    ["set-series"] = { SERIES },
    ["uncancel-event"] = { "cancel-orders final-1", "uncancel-event final-1" },
    ["uncancel-production"] = { "cancel-orders final-1", "uncancel-production final" },
    ["verify-renewal"] = after_plan "verify-renewal cup",
    ["GET /x/invoices/month/:file"] = { "GET /x/invoices/month/2027-01.zip" },
    ["POST /x/test-pay/pay"] = { HOLD, CONTACT, "$cy POST /x/test-pay/pay" .. PAYMENT },
    ["POST /x/transfer/pay"] = { HOLD, CONTACT, "$cy POST /x/transfer/pay" .. PAYMENT },
    ["GET /x/extras/card/:order/:position"] = { "set-extra gift Joy 5000 EUR", "$cy hold-extra $cy joy --amount 5000",
        CONTACT, "confirm $o --method cash", "$cy GET /x/extras/card/$o/1" },
    ["job mail/letter"] = { SALE, CONTACT, "mail-buyers Cast Changed --event final-1 --send" },
    ["job mail/rescheduled"] = { SALE, CONTACT, [[set-event final-1 --merge '{"start":"2027-02-01T20:30Z"}']] },
    ["job subscriptions/called-off"] = { SERIES .. " --uses 2 --tax 7", "cancel-orders final-2" },
    ["job subscriptions/letter"] = after_plan(),
}
