--- The command behind the shop's sitemap and the head of its pages: link-preview.
return {
    command {
        name = "link-preview", group = "events", kind = "transaction", access = "public", read = "local",
        since = "0.4.0", response = "LinkPreview", audience = "usher",
        summary = "Show what search engines read about a page of the shop",
        example = "link-preview https://tickets.example /sitemap.xml",
        description = [[Returns the title, Open Graph tags and schema.org data that the shop puts into the HTML of `/`,
            `/?production=ID` or `/events/ID`, or the whole of `/sitemap.xml` or `/robots.txt`. The text is empty for
            drafts and all other pages.]],
        args = {
            { "url", "string", means = "url", help = "the shop's public URL" },
            { "page", "string", means = "text", help = "the page's path, such as /events/1" },
        },
        options = {
            { "venue", "string", selects = true, means = "text", help = "the venue's name" },
            { "address", "string", selects = true, means = "text", help = "the venue's postal address" },
        },
        run = function(tx, req)
            local site = { url = req.url:gsub("/$", ""), venue = req.venue, address = req.address }
            return { text = require("features.programme.previews").text(tx, site, req.page) }
        end,
    },
}
