--- Requests for the commands and routes that accept no drawn one. Only the last line is measured. `$o` is the latest
--- order that a line has returned, and `$due` is its balance. A line that starts with `$cy` is sent by that guest.
--- `plugin` sends as the command's plugin. The lines of a job enqueue it, and the line `job QUEUE` runs one.
--- A function gets the venue and the values of the `$` names, and returns whether it has succeeded.
local SALE = "book final-1 $cy A20 --method cash"
local HOLD = "hold final-1 $cy A20"
local CONTACT = "set-contact $o --name Cy --email cy@example.org"
local PAYMENT = [[ '{"orders":["$o"],"amount":$due,"email":"cy@example.org"}']]
local SERIES = "set-series cup Cup 15 final-1 final-2"
local MORE_DATES = "add-dates final 2027-02-03T19:30 2027-02-04T19:30"
local OLD_SERIES = "set-series old Old 15 final-3 final-4"
local RENEW = "job subscriptions/renew"

local function after_plan(line)
    return { MORE_DATES, SERIES, OLD_SERIES,
        "sell-subscription old FLOOR*1 --customer $cy --email cy@example.org --method cash",
        "open-renewal cup old 2027-01-20", RENEW, "plan-renewal cup", RENEW, RENEW, line }
end

local function after_opening(line)
    return { MORE_DATES, SERIES, OLD_SERIES,
        "sell-subscription old FLOOR*1 --customer $cy --method cash", "open-renewal cup old 2027-01-20", RENEW, line }
end

local function after_paying(line) return { HOLD, CONTACT, "$cy POST /x/test-pay/pay" .. PAYMENT, line } end
local function after_transfer(line) return { HOLD, CONTACT, "$cy POST /x/transfer/pay" .. PAYMENT, line } end

--- Sets `$secret` to what the newest mail has.
local function read_mail(pattern)
    return function(venue, values)
        venue.house:run_jobs()
        local mails = venue.house:sent_mail()
        for i = #mails, 1, -1 do
            values.secret = mails[i].text:match(pattern)
            if values.secret then return true end
        end
    end
end

local function with_invoice(line)
    return { HOLD, CONTACT, "confirm $o --method cash", function(venue, values)
        values.serial = tonumber(venue:must("my-invoices " .. values.o)[1].id)
        return true
    end, line }
end

local function pay_online(venue, values)
    local path = "/x/test-pay/%s/" .. values.payment
    venue.house:request("POST " .. path:format "checkout",
        { body = "outcome=paid", headers = { ["content-type"] = "application/x-www-form-urlencoded" } })
    return venue.house:request("GET " .. path:format "return").status < 400
end

local function plan_retirement(venue, values)
    venue:must 'add-event old house --attributes {"start":"2020-01-01T10:00Z"}'
    local plan = venue:must "retire-plan 2020-06-01 --after e --grace 1d"
    values.retirement = require("usher.house.core").json.encode { id = plan.id, number = plan.number, at = plan.at,
        before = plan.before, zone = "UTC", day = "2020-06-01", file = "old.db", last_entry = 0 }
    return true
end

--- February's archive passes all of January's invoices without drawing them, which would take seconds.
local function skip_to_february(venue)
    venue.house.now = venue.house.now + 28 * 86400000
    return true
end

local function pass(duration)
    return function(venue)
        venue.house:pass(duration)
        return true
    end
end

return {
    ["add-extra"] = { "set-extra goods Map 400 EUR --shop tickets", HOLD, "add-extra $o map" },
    ["apply-renewal"] = after_plan "apply-renewal cup 1 2027-01-25",
    ["cancel-tickets"] = { SALE, CONTACT, "$cy cancel-tickets $o all" },
    ["change-date"] = { SALE, CONTACT, "$cy change-date $o final-2" },
    ["change-subscriber"] = { SERIES, "sell-subscription cup A20 --method cash",
        "change-subscriber $o A20 --seat A21 --reason view" },
    ["end-renewal"] = after_opening "end-renewal cup",
    ["plan-renewal"] = after_opening "plan-renewal cup",
    ["wish-seats"] = { MORE_DATES, SERIES, OLD_SERIES, "sell-subscription old A20 --customer $cy --method cash",
        "open-renewal cup old 2027-01-20", RENEW, "wish-seats $o --first A21" },
    ["GET /x/test-pay/checkout/:payment"] = after_paying "$cy GET /x/test-pay/checkout/$payment",
    ["GET /x/test-pay/return/:payment"] = after_paying "$cy GET /x/test-pay/return/$payment",
    ["GET /x/test-pay/status/:payment"] = after_paying "$cy GET /x/test-pay/status/$payment",
    ["POST /x/test-pay/cancel/:payment"] = after_paying "$cy POST /x/test-pay/cancel/$payment {}",
    ["POST /x/test-pay/checkout/:payment"] = after_paying "$cy POST /x/test-pay/checkout/$payment outcome=paid",
    ["job mail/cooldown"] = { "add-job mail/cooldown {}" },
    ["delete-order"] = { HOLD, "release $o", "delete-order $o" },
    ["drop-extra"] = { "set-extra goods Map 400 EUR --shop tickets", HOLD, "add-extra $o map", "drop-extra $o map" },
    ["exchange-date"] = { "add-dates final 2027-02-03T19:30", SERIES, "sell-subscription cup A20 --method cash",
        "exchange-date $o final-1 final-3 A1" },
    get = { "set presale 1", "get presale" },
    ["mail-reminders"] = { 'plugin mail-reminders {"to":4000000000000,"event":"final-1"}' },
    ["import-step-members"] = { "plugin import-step-members {}" },
    ["import-step-subscribers"] = { "plugin import-step-subscribers {}" },
    ["member-login"] = { '$cy POST /x/members/login {"email":"new@example.org"}', read_mail "#(%x%x%x%x%x%x%x%x+)",
        "$cy member-login $secret new@example.org" },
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
    ["retire-step"] = { plan_retirement, "retire-step $retirement --work [\"old\"]" },
    ["save-series"] = { 'save-series Cup {"default":1500} final-1 final-2' },
    ["set-series"] = { SERIES },
    ["enter-ballot"] = { [[set-event final-2 --merge '{"ballot":true}']],
        [[$cy enter-ballot final-2 $cy '{"email":"cy@example.org","consent":true}']] },
    ["transfer-received"] = { HOLD, CONTACT, "$cy POST /x/transfer/pay" .. PAYMENT, function(venue, values)
        values.reference = venue:must("transfers")[1].reference
        return true
    end, "transfer-received $reference 1.00" },
    ["waive-fee"] = { 'set-price-list final {"currency":"EUR","prices":{"default":"9"},\z
        "fees":[{"text":"Fee","amount":"1"}]}', SALE, "waive-fee $o --reason kind" },
    ["GET /x/transfer/return/:payment"] = after_transfer "$cy GET /x/transfer/return/$payment",
    ["GET /x/transfer/status/:payment"] = after_transfer "$cy GET /x/transfer/status/$payment",
    ["POST /x/transfer/cancel/:payment"] = after_transfer "$cy POST /x/transfer/cancel/$payment {}",
    ["uncancel-event"] = { "cancel-orders final-1", "uncancel-event final-1" },
    ["uncancel-production"] = { "cancel-orders final-1", "uncancel-production final" },
    uncancel = { SALE, "cancel $o", "uncancel $o" },
    ["verify-draw"] = { pass "3h", pass "1s", "place rush-1 $ann", "verify-draw rush-1" },
    ["verify-email-code"] = { "$cy request-email-code $cy new@example.org", read_mail "%f[%w]%d%d%d%d%d%d+%f[%W]",
        "$cy verify-email-code $cy $secret" },
    ["verify-renewal"] = after_plan "verify-renewal cup",
    ["GET /x/invoices/document/:file"] = with_invoice "GET /x/invoices/document/$serial.html",
    ["GET /x/invoices/mine/:file"] = with_invoice "$cy GET /x/invoices/mine/$serial.html",
    ["GET /x/invoices/month/:file"] = { skip_to_february, "book final-2 $cy A20 --method cash",
        "GET /x/invoices/month/2027-02.zip" },
    ["POST /x/test-pay/pay"] = { HOLD, CONTACT, "$cy POST /x/test-pay/pay" .. PAYMENT },
    ["POST /x/transfer/pay"] = { HOLD, CONTACT, "$cy POST /x/transfer/pay" .. PAYMENT },
    ["GET /x/extras/card/:order/:position"] = { "set-extra gift Joy 5000 EUR", "$cy hold-extra $cy joy --amount 5000",
        CONTACT, "confirm $o --method cash", "$cy GET /x/extras/card/$o/1" },
    ["job extras/gift"] = { "set-extra gift Joy 5000 EUR",
        "$cy hold-extra $cy joy --amount 5000 --recipient bob@example.org", CONTACT, "confirm $o --method cash" },
    ["job mail/imported"] = {
        "import bookings 'Order,Seat,Price,Email\n91,A21,9.00,old@example.org' --set=event=final-1 --write",
        "mail-imported final-1 --send" },
    ["job mail/keep"] = { 'add-job mail/keep {"to":"cy@example.org","subject":"Hello","text":"Hello"}' },
    ["job mail/reminders"] = { 'add-job mail/reminders {"to":4000000000000,"event":"final-1"}' },
    ["job test-pay/refund"] = { HOLD, CONTACT, "$cy POST /x/test-pay/pay" .. PAYMENT, pay_online, "cancel $o" },
    ["job test-pay/usher.check-secrets"] = { "add-job test-pay/usher.check-secrets {}" },
    ["job mail/letter"] = { SALE, CONTACT, "mail-buyers Cast Changed --event final-1 --send" },
    ["job mail/rescheduled"] = { SALE, CONTACT, [[set-event final-1 --merge '{"start":"2027-02-01T20:30Z"}']] },
    ["job subscriptions/called-off"] = { SERIES .. " --uses 2 --tax 7", "cancel-orders final-2" },
    ["job subscriptions/letter"] = after_plan(),
}
