--- A request for every route under /shop/, and the venue that those requests need.
local CONTACT = { name = "Ann Lee", email = "ann@example.org", consent = true }
local JPEG = "\255\216\255\192\0\8\8\0\2\0\2\0\255\217"

-- An outcome is the status, followed by the error's code, the fields of the JSON, or the media type. The fields
-- of a list are those of its first element.
local FORBIDDEN = "403 NOPERM"
local ORDER = "200 balance currency customer expires_at lines metadata order paid price seats status "

-- Each row has the route, its query or body, and the outcomes for the `owner`, the `stranger`, both `others` or `all`.
-- $held and $booked are orders of the owner, and $seat is a free seat. `shed` is the load from which a node rejects
-- newcomers, and its default is "full".
local ROUTES = {
    { "GET settings", shed = "never", ignores_query = true,
        all = "200 accessibility address background checkout colour contact currency font header imprint languages "
            .. "logo name nodes picture privacy programme staff terms ticket_codes time_zone" },
    { "GET events", all = "200 attributes chart counts currency event ruleset starts_at status time_zone "
        .. "utc_offset_ms" },
    { "GET events/{event}", shed = "double",
        all = "200 areas attributes categories chart counts currency event index prices ruleset seats status" },
    { "GET events/{event}/seats", all = "200 counts event index taken" },
    { "GET events/{event}/layout", ignores_query = true, all = "200 areas coordinates rows" },
    { "GET events/{event}/stream", shed = "crowded", all = "200 text/event-stream" },
    { "GET events/{event}/map", all = "200 chart counts event index runs seats" },
    { "GET events/{event}/map/stream", shed = "crowded", all = "200 text/event-stream" },
    { "GET pictures/{name}", ignores_query = true, all = "200 image/jpeg" },
    { "GET orders", others = "200", owner = ORDER .. "booked_at contact" },
    { "GET orders/{order}", shed = "never", others = "200 currency expires_at index lines order price seats status",
        owner = ORDER .. "booked_at contact index mine" },
    { "GET orders/{order}/ticket.svg", shed = "never", all = "200 image/svg+xml" },
    { "GET key", "order=$booked", shed = "never", others = FORBIDDEN, owner = "200 key" },
    { "POST key", { key = "$key" }, shed = "never", all = "200 key" },
    { "POST logout", {}, shed = "never", all = "200 key" },
    { "POST link", { key = "$key" }, all = "200 key" },
    { "GET bill", "order=$booked", others = FORBIDDEN,
        owner = "200 gross index lines mine net order status tax taxes" },
    { "GET gift-cards", "order=$booked", others = FORBIDDEN, owner = "200" },
    { "GET guest-forms", "event=1&order=$booked", others = FORBIDDEN, owner = "200" },
    { "GET latest-payment", "order=$booked", others = FORBIDDEN, owner = "200 index mine order" },
    { "GET tickets", "order=$booked", shed = "double", others = FORBIDDEN, owner = "200 index order status tickets" },
    { "GET ticket", "code=$ticket", shed = "double", all = "200 event index seat status" },
    { "GET early-access", "event=1", all = "200 event index" },
    { "GET questions", "event=1", all = "200 label max name per required type" },
    { "GET seat-names", "event=1&labels=A1", shed = "double", all = "200 number row seat" },
    { "GET shop-features", shed = "double", all = "200" },
    { "GET programme", all = "200 dates index months" },
    { "GET productions", all = "200 index productions" },
    { "GET production", "id=play",
        all = "200 chart currency dates_count first_at index last_at next_at picture price_from price_to "
        .. "production sale status text time_zone title" },
    { "POST join", { event = "rush" }, all = "200 customer event group head index number opens slot status token" },
    { "POST place", { event = "rush" }, shed = "double", stranger = "200 customer event index status",
        all = "200 customer event group head index number opens slot status token" },
    { "GET waiting-room", "event=rush", shed = "never",
        all = "200 active called claim_ms commitment event held index joined left now opens party poll_ms "
        .. "prices rate skipped status window_ms" },
    { "GET draw", "event=rush", all = "200 commitment entries event groups index list size" },
    { "POST hold", { event = "1", seats = { "$seat" } }, all = ORDER .. "index mine" },
    { "POST best", { events = "1", count = 1 }, all = ORDER .. "index mine" },
    { "POST book", { event = "1", seats = { "$seat" }, contact = CONTACT },
        all = ORDER .. "booked_at contact index mine" },
    { "POST extend", { order = "$held" }, others = FORBIDDEN, owner = ORDER .. "index mine" },
    { "POST set-seats", { order = "$held", seats = { "$seat" } }, others = FORBIDDEN,
        owner = ORDER .. "index mine" },
    { "POST set-answers", { order = "$held", answers = { note = "aisle" } }, others = FORBIDDEN,
        owner = ORDER .. "answers index mine" },
    { "POST contact", { order = "$held", contact = CONTACT }, others = FORBIDDEN,
        owner = ORDER .. "contact index mine" },
    { "POST confirm", { order = "$held", contact = CONTACT }, others = FORBIDDEN,
        owner = ORDER .. "booked_at contact index mine" },
    { "POST release", { order = "$held" }, others = FORBIDDEN, owner = ORDER .. "index mine" },
    { "POST wait", { event = "full", count = 1 }, all = "200 count customer event index place since" },
    { "POST leave", { event = "full" }, stranger = "404 NOTFOUND", all = "200 customer event index waiting" },
}

local POLICY = [[return policy { questions = { { "note", "string" } }, commands = { %s }, waiting_room = { rate = 600,
    opens = function(event) return event.id == "rush" and "2099-01-01T00:00:00Z" or nil end } }]]

--- Sets up the venue in the cluster `c`, and returns the path of a picture.
---@param more? string Further JSON fields for the plan of event 1.
local function add_venue(c, more)
    c:must(1, "deploy-policy", POLICY:format "")
    c:must(1, "add-event", "1", ('{"rows":[{"row":"A","seats":300}]%s}'):format(more or ""))
    c:must(1, "add-event", "full", '[{"row":"A","seats":1}]')
    c:must(1, "add-event", "rush", '[{"row":"A","seats":9}]')
    c:must(1, "set-price-list", "usual", '{"currency":"EUR","prices":{"default":"25"}}')
    c:must(1, "add-chart", "hall", "A 1-4")
    local picture = c:must(1, "add-production", "play", "--title", "Play", "--chart", "hall", "--zone", "UTC",
        "--price-list", "usual", "--picture", "data:;base64," .. require("usher.crypto").base64(JPEG)).picture
    c:must(1, "add-dates", "play", "--from", "2099-03-01", "--to", "2099-03-01", "--times", "19:30")
    c:must(1, "set-production", "play", "--status", "published")
    c:must(1, "book", "full", "cy", "A1")
    return picture
end

return { ROUTES = ROUTES, POLICY = POLICY, CONTACT = CONTACT, add_venue = add_venue }
