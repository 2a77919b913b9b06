--- What may grow in growth_spec.lua, besides longer pages and the commands whose response type declares `steps`. Each
--- entry says what keeps a single request short. With an option, it covers only the requests that have it.
local IN_STEPS = "stepped: a node command that sends short transactions"

return {
    events = {
        ["agenda --title"] = "bounded: it reads 2,000 titles, and a page of 1,000 events",
        ["complete-event"] = "bounded: it lists 1,000 events",
        ["forget-email"] = IN_STEPS,
        ["link-preview"] = "bounded: the sitemap lists 2,000 addresses",
        overlaps = "bounded: without a filter, it checks the next 1,000 dates",
        ["programme --by-day"] = "bounded: it looks for 31 days and 60 months with dates",
        ["remove-chart"] = "stepped: as set-hall",
        ["retire-plan"] = "paged: a page examines 300 events",
        ["rollback-policy"] = "atomic: a deployment checks that the policy suits every event",
        ["sales-curves"] = "bounded: it plots 52 productions",
        ["set-hall"] = "stepped: the leader renames the hall's dates if they do not fit",
        ["set-price-list"] = "atomic: it looks for the current productions that use the list",
        ["timed purge-due"] = "stepped: it keeps a cursor",
        ["undo-import"] = IN_STEPS,
    },
    orders = {
        admissions = "paged: the store skips the orders without a check-in",
        ["broken-rules"] = "paged: a page ends with its share of the budget, even if it has few rows",
        ["cancel-event"] = IN_STEPS,
        ["cancel-orders"] = "stepped: 200 orders",
        ["cancel-production"] = IN_STEPS,
        ["change-hall"] = "atomic: a worker thread finds the seats, and the budget grows with the event",
        ["complete-order"] = "bounded: it lists 1,000 orders",
        ["event-totals"] = "paged: a node counts each order once, and again only after a change",
        forget = "stepped: it searches within its budget, and leaves the rest to timed work",
        ["forget-email"] = IN_STEPS,
        ["GET /x/invoices/month/:file"] = "paged: it searches the documents, and streams those of the month",
        ["invoice-search"] = "bounded: it examines only the latest documents",
        ["job mail/imported"] = "stepped: 50 orders",
        ["job mail/letter"] = "paged: it reads the buyers with mail-audience",
        ["mail-buyers"] = IN_STEPS,
        ["mail-imported"] = IN_STEPS,
        ["set-event"] = "atomic: a new start or chart concerns the orders, and the budget grows with the holds",
        ["timed purge-due"] = "stepped: it keeps a cursor",
        ["uncancel-event"] = IN_STEPS,
        ["uncancel-production"] = IN_STEPS,
    },
}
