--- Writes the shop's Open Graph tags, schema.org data and sitemap. Drafts are left out, whoever asks.
local budget = require "engine.budget"
local calendar = require "base.calendar"
local escape = require("usher.html").escape
local has_waiting_room = require "features.waiting_room.has_waiting_room"
local money = require "usher.money"
local event_times = require "engine.event_times"
local pictures = require "features.productions.pictures"
local productions = require "features.productions.productions"
local programme = require "features.programme.programme"
local sale_dates = require "features.productions.sale_dates"
local url = require "usher.url"

local M = {}

---@alias PreviewSite { url: string, venue: string?, address: string? }

local DATES_MAX, SUMMARY_CHARACTERS_MAX, SITEMAP_URLS_MAX = 10, 200, 2000
local SCHEMA = "https://schema.org/"
local AVAILABILITY = { on_sale = "InStock", sold_out = "SoldOut", presale = "PreSale", scheduled = "PreOrder" }

local function event_url(site, id) return site.url .. "/events/" .. url.encode(id) end
local function production_url(site, id) return site.url .. "/?production=" .. url.encode(id) end

--- Joins the parts that are neither nil nor empty.
local function join(...)
    local parts = {}
    for i = 1, select("#", ...) do
        local part = select(i, ...)
        if part and part ~= "" then parts[#parts + 1] = part end
    end
    return table.concat(parts, " · ")
end

--- Returns a time such as "2030-07-01T19:30:00+01:00", and as "2030-07-01 19:30".
local function local_time(ms, offset_ms)
    local offset = (offset_ms or 0) // 60000
    local minutes = ms // 60000 + offset
    local day = ("%04d-%02d-%02d"):format(calendar.date(minutes // 1440))
    local clock = ("%02d:%02d"):format(minutes // 60 % 24, minutes % 60)
    local zone = ("%s%02d:%02d"):format(offset < 0 and "-" or "+", math.abs(offset) // 60, math.abs(offset) % 60)
    return ("%sT%s:00%s"):format(day, clock, zone), day .. " " .. clock
end

local function summary_of(tx, production)
    local text = production and productions.text(tx, production.id):gsub("[ \t\r\n]+", " ") or ""
    local cut = utf8.offset(text, SUMMARY_CHARACTERS_MAX + 1)
    if cut and cut <= #text then return text:sub(1, cut - 1) .. "…" end
    return text ~= "" and text or nil
end

local function offer_of(site, date)
    local availability = AVAILABILITY[date.sale.state]
    if not (availability and date.price_from and date.currency) then return nil end
    local lowest = money.decimal(date.price_from, date.currency)
    return { ["@type"] = "AggregateOffer", url = event_url(site, date.event), availability = SCHEMA .. availability,
        price = lowest, lowPrice = lowest, highPrice = money.decimal(date.price_to, date.currency),
        priceCurrency = date.currency, validFrom = date.sale.at and local_time(date.sale.at) }
end

local function location_of(site, attributes)
    local function text(value) return type(value) == "string" and value ~= "" and value or nil end
    local name, address = text(attributes.place) or site.venue, text(attributes.address) or site.address
    return (name or address) and { ["@type"] = "Place", name = name, address = address }
end

--- Describes a ProgrammeDate as a schema.org Event, which needs a name and a start.
local function schema_of(site, event, date, summary)
    if not (date.title and date.starts_at) then return nil end
    return { ["@context"] = "https://schema.org", ["@type"] = "Event", name = date.title, description = summary,
        url = event_url(site, date.event), image = date.picture and site.url .. date.picture,
        startDate = local_time(date.starts_at, date.utc_offset_ms), offers = offer_of(site, date),
        eventStatus = SCHEMA .. (date.sale.state == "cancelled" and "EventCancelled" or "EventScheduled"),
        location = location_of(site, event.attributes) }
end

--- Returns a date's start and prices, in a form that needs no translation.
local function facts_of(site, date)
    if not date or date.sale.state == "cancelled" then return nil end
    local offer = offer_of(site, date)
    local from = offer and offer.lowPrice ~= offer.highPrice and offer.lowPrice .. "–" or ""
    return join(date.starts_at and select(2, local_time(date.starts_at, date.utc_offset_ms)),
        offer and from .. money.format(date.price_to, date.currency))
end

local function head(site, page)
    local title = join(page.title, site.venue)
    if title == "" then return "" end
    local lines = { ("<title>%s</title>"):format(escape(title)),
        ('<link rel="canonical" href="%s">'):format(escape(page.url)) }
    local function meta(kind, name, value)
        if (value or "") == "" then return end
        lines[#lines + 1] = ('<meta %s="%s" content="%s">'):format(kind, name, escape(value))
    end
    meta("name", "description", page.description)
    meta("name", "twitter:card", page.picture and "summary_large_image")
    meta("property", "og:type", "website")
    meta("property", "og:title", page.title or site.venue)
    meta("property", "og:site_name", site.venue)
    meta("property", "og:url", page.url)
    meta("property", "og:description", page.description)
    meta("property", "og:image", page.picture and site.url .. page.picture)
    -- With this tag, the page loads the light script (http_shop_page.c) and the seat map at once (preload.js).
    meta("name", "usher-no-waiting-room", page.shows_map and "true" or nil)
    meta("name", "usher-no-seats", page.lacks_seats and "true" or nil)
    if page.data then
        local data = json.encode(page.data):gsub("<", "\\u003c")
        lines[#lines + 1] = '<script type="application/ld+json">' .. data .. "</script>"
    end
    return table.concat(lines, "\n") .. "\n"
end

local function event_head(tx, site, id)
    local event = tx:event(id)
    if not event then return "" end
    local date = programme.date_describer(tx)(event)
    if date.sale.state == "draft" then return "" end
    local summary = summary_of(tx, productions.of_event(tx, event))
    return head(site, { title = date.title, url = event_url(site, id), picture = date.picture,
        shows_map = not has_waiting_room(tx, event), lacks_seats = event.seats_total == 0,
        description = join(facts_of(site, date), summary), data = schema_of(site, event, date, summary) })
end

local function production_head(tx, site, id)
    local production = productions.get(tx, id)
    if not production or production.status == "draft" then return "" end
    local describe, data, facts = programme.date_describer(tx), {}, nil
    for _, event in ipairs(productions.events(tx, id)) do
        if #data == DATES_MAX or budget.is_spent(tx, "page") then break end
        local date = (event_times.last_sale_at(event) or 0) > tx.now and describe(event)
        if date and date.sale.state ~= "draft" then
            data[#data + 1], facts = schema_of(site, event, date), facts or facts_of(site, date)
        end
    end
    return head(site, { title = production.title, url = production_url(site, id), data = data[1] and data,
        picture = production.picture and pictures.path(production.picture),
        description = join(facts, summary_of(tx, production)) })
end

--- Lists the programme, and its next dates with their productions.
local function sitemap(tx, site)
    local lines, seen, filter = {}, {}, { ends_after = tx.now, limit = 25 }
    local function add(address)
        if not seen[address] then lines[#lines + 1] = "<url><loc>" .. escape(address) .. "</loc></url>\n" end
        seen[address] = true
    end
    add(site.url .. "/")
    repeat
        local events = tx:events_by_start(filter)
        for _, event in ipairs(events) do
            local production = productions.of_event(tx, event)
            if (production or event.status == "open") and sale_dates.state(tx, event, production).state ~= "draft" then
                if production then add(production_url(site, production.id)) end
                add(event_url(site, event.id))
            end
        end
        filter.after = events[#events]
    until not filter.after or #lines >= SITEMAP_URLS_MAX or budget.is_spent(tx, "page")
    return '<?xml version="1.0" encoding="UTF-8"?>\n<urlset xmlns="http://www.sitemaps.org/schemas/sitemap/0.9">\n'
        .. table.concat(lines) .. "</urlset>\n"
end

--- Returns the HTML for a page's head, or the contents of a file. It is empty if there is nothing public to say.
---@param tx Tx
---@param site PreviewSite
---@param page string The percent-encoded path.
---@return string
function M.text(tx, site, page)
    local event, production = page:match "^/events/([^/]+)/?$", page:match "^/%?production=(.+)$"
    if event then return event_head(tx, site, url.decode(event)) end
    if production then return production_head(tx, site, url.decode(production)) end
    if page == "/sitemap.xml" then return sitemap(tx, site) end
    if page == "/robots.txt" then
        return ("User-agent: *\nDisallow: /orders/\nDisallow: /t/\nDisallow: /staff\nSitemap: %s/sitemap.xml\n")
            :format(site.url)
    end
    return page == "/" and head(site, { url = site.url .. "/", description = site.address }) or ""
end

return M
