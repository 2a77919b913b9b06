-- Labels: slow
--- Checks that mails and PDF files follow the venue's design, with a real relay, Poppler and Python's ZIP reader.
local curl = require "spec.support.curl"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local theatre = require "spec.shop.page.support.theatre"
local uv = require "luv"

local BUYER = "Łódź Ğşő Ωμέγας Жїў Հայ ქარ (\\) <b>"
local PLUGIN = [[
local pdf = require "usher.pdf"
return plugin { name = "club", needs = { mail = true },
    commands = { command { name = "greet", kind = "node", args = { { "fields", "json" } },
        run = function(_, req) return { sent = assert(mail(json.decode(req.fields))) } end } },
    routes = { { "POST", "/pdf", access = "public",
        run = function(ctx, req) return pdf.response(ctx, req.json, "a.pdf") end } } }]]

describe("the venue's design", function()
    local c, web, logo, login

    local function output_of(argv, input)
        local status, out, err = process.run(argv, { input = input })
        assert.same({ 0, "" }, { status, err })
        return out
    end

    local function poppler(tool, bytes, ...)
        files.write(c.dir .. "/file.pdf", bytes)
        return output_of { tool, c.dir .. "/file.pdf", ... }
    end

    local function text_of(bytes) return poppler("pdftotext", bytes, "-layout", "-") end

    --- Waits for the first mail to an address, and returns its parts by file name, or else by type.
    local function mail_to(address)
        return process.wait_for("a mail to " .. address, 60, function()
            for line in files.read(c.mails):gmatch "({[^\n]*)\n" do
                local mail, parts = json.decode(line), {}
                for _, part in ipairs(mail.parts) do
                    parts[part.name ~= json.null and part.name or part.type] = part.type:find "^text/" and part.content
                        or part.content:gsub("..", function(hex) return string.char(tonumber(hex, 16)) end)
                end
                if mail.recipients[1] == address then return parts end
            end
            return nil, c:logs()
        end)
    end

    local function drawn(document)
        local status, body = web:get(1, "/x/club/pdf", "--json", json.encode(document))
        assert.equal(200, status, c:logs())
        return body
    end

    local function picture() return select(2, web:get(1, "/shop/settings")).picture end

    setup(function()
        c = theatre.open { n = 1, mail = true,
            web = ('url = "https://tickets.example", files = %q'):format(uv.fs_realpath "lua/shop/demo"),
            policy = "return policy { codes = {}, price = function() return 1650 end }" }
        web = curl.new(c.web)
        logo = "data:image/png;base64," .. output_of { "base64", "-w0", "lua/shop/demo/tempest.png" }
        theatre.install(c, "mail")
        c:must(1, "settings-set", "web.shop.logo=" .. logo, "web.shop.picture=" .. logo, "web.shop.colour=#ffd400",
            "web.shop.header=#1b1430", "web.shop.font=serif", "web.shop.contact=<b>555 010")
        theatre.install(c, "invoices")
        theatre.install(c, "extras")
        c:must(1, "install-plugin", json.encode { ["plugin.lua"] = PLUGIN }, "--yes")
        c:must(1, "set-seller", "Playhouse", "Quay 1", "20095", "Hamburg", "DE", "DE123456789", "--zone", "UTC")
        theatre.show(c, "1", "Hamlet", "2086-01-08T19:30:00Z", "A 1-9")
        login = "Authorization: Bearer " .. c:must(1, "key", "create", "desk", "--access", "operator").key
        process.wait_for("the plugin runs", 30, function() return c:json(1, "help", "greet") end)
    end)
    teardown(function() c:close() end)

    it("is in the text mail of any plugin, whose text stays text", function()
        local text = "Hello <b>Ann</b>\n\nhttps://tickets.example.org/\n\nhttps://tickets.example/?a=1&b\n\n7H2K-9QX4\n"
        c:must(1, "greet", json.encode { to = "ann@example.org", subject = "Hi", text = text, button = "Open" })
        local mail = mail_to "ann@example.org"
        local html = mail["text/html"]
        assert.equal(text, (mail["text/plain"]:gsub("\r", "")))
        assert.equal(files.read "lua/shop/demo/tempest.png", mail["logo.png"])
        assert.matches("background:#1b1430;color:#ffffff.*>The Playhouse<.*Hello &lt;b&gt;Ann.*>7H2K%-9QX4<", html)
        assert.matches('src="https://tickets.example' .. picture(), html, 1, true)
        assert.matches('"https://tickets.example/%?a=1&amp;b"[^>]*background:#ffd400;color:#000000[^>]*>Open<', html)
        assert.matches("<div>&lt;b&gt;555 010</div>", html, 1, true)
        assert.equal(1, select(2, html:gsub("href=", "")))
        c:must(1, "greet", json.encode { to = "robot@example.org", subject = "Hi", text = text, plain = true })
        assert.is_nil(mail_to "robot@example.org"["text/html"])
    end)

    it("is on the invoice that comes with the tickets, and in the month's archive", function()
        local order = c:must(1, "hold", "1", "7", "A1").order
        c:must(1, "set-contact", order, "--email", "school@example.org")
        c:must(1, "invoice-to", order, BUYER, "Lane 2", "20095", "Hamburg", "DE", "--on-account")
        local mail = mail_to "school@example.org"
        local file = mail["INV-000001.pdf"]
        assert.matches("solid #ffd400", mail["text/html"], 1, true)
        for _, part in ipairs { "The Playhouse", "Invoice INV-000001", "Hamlet, 8 January 2086", "16.50" } do
            assert.matches(part, text_of(file), 1, true)
        end
        for word in BUYER:gmatch "%S+" do assert.matches(word, text_of(file), 1, true) end
        assert.matches("\n +1 +0 image", poppler("pdfimages", file, "-list"))
        assert.matches("DejaVuSerif[^\n]* yes +yes +yes", poppler("pdffonts", file))

        local month = c:must(1, "list-invoices")[1].date:sub(1, 7)
        local function names_in(name)
            local status, archive = web:get(1, "/x/invoices/month/" .. name, "-H", login)
            assert.equal(200, status)
            files.write(c.dir .. "/month.zip", archive)
            return output_of { "/usr/bin/python3", "-c", "import sys, zipfile; z = zipfile.ZipFile(sys.argv[1]); "
                .. "print(z.testzip(), *(n + str(z.read(n)[:4]) for n in z.namelist()))", c.dir .. "/month.zip" }
        end
        assert.equal("None INV-000001.pdfb'%PDF' INV-000001.xmlb'<?xm'\n", names_in(month .. ".zip"))
        assert.equal("None\n", names_in "2001-01.zip")
        assert.equal(404, (web:get(1, "/x/invoices/month/2001-13.zip", "-H", login)))
    end)

    it("has a font for each script, on the invoice in a buyer's mail", function()
        local order, name = c:must(1, "hold", "1", "10", "A4").order, "王小明 やまだ 김민준 𠮷 नमन กมล ሰላም"
        c:must(1, "set-contact", order, "--email", "wang@example.org")
        c:must(1, "invoice-to", order, name, "شارع النيل", "20095", "חיפה", "DE", "--on-account")
        local file
        for part, bytes in pairs(mail_to "wang@example.org") do file = part:find "%.pdf$" and bytes or file end
        for word in (name .. " شارع النيل חיפה"):gmatch "%S+" do assert.matches(word, text_of(file), 1, true) end
        for font in ("CJK Arabic Devanagari Thai Ethiopic"):gmatch "%S+" do
            assert.matches("Noto%a*" .. font .. "[^\n]* yes +yes +yes", poppler("pdffonts", file))
        end
    end)

    it("draws Han characters in the forms of the document's language", function()
        local function pixels(language)
            local file = drawn { title = "", language = language,
                blocks = { { kind = "text", text = "直骨", size = 90 } } }
            poppler("pdftoppm", file, "-gray", "-r", "30", "-singlefile", c.dir .. "/han")
            return files.read(c.dir .. "/han.pgm")
        end
        local plain, chinese = pixels(), pixels "zh"
        assert.same({ true, true, false, false }, { plain == pixels(), chinese == pixels "zh-Hans",
            chinese == pixels "ja", chinese == pixels "zh-TW" })
    end)

    it("joins Arabic letters, and writes them from right to left", function()
        --- Returns the left and the right edge of the words that have a letter.
        local function edges(text, letter)
            local file, from, to = drawn { title = "", blocks = { { kind = "text", text = text } } }, math.huge, 0
            local words = poppler("pdftotext", file, "-bbox", "-")
            for left, right, word in words:gmatch 'xMin="([%d.]+)"[^>]*xMax="([%d.]+)"[^>]*>([^<]+)' do
                if word:find(letter) then from, to = math.min(from, tonumber(left)), math.max(to, tonumber(right)) end
            end
            assert.is_true(from < to, words)
            return { left = from, right = to, width = to - from }
        end
        local line = "بببببب سسس abc"
        local first, second, third = edges(line, "ب"), edges(line, "س"), edges(line, "abc")
        assert.is_true(third.right < second.left and second.right < first.left)
        assert.is_true(first.width < 4 * edges("ب", "ب").width) -- A joined letter is much narrower.
    end)

    it("is on a gift card, whose QR code is its code", function()
        c:must(1, "set-item", "card", '{"name":"Card","price":2000,"currency":"EUR","gift_card":true}')
        local order = c:must(1, "hold", "1", "8", "A2").order
        c:must(1, "set-contact", order, "--email", "bob@example.org")
        c:must(1, "add-items", order, "card")
        c:must(1, "confirm", order, "--method", "cash")
        local file, code = mail_to "bob@example.org"["gift-card-1.pdf"], c:must(1, "gift-cards", order)[1].code
        assert.matches("The Playhouse.*€20%.00.*" .. code:gsub("%p", "%%%0"), text_of(file))
        poppler("pdftoppm", file, "-png", "-singlefile", c.dir .. "/card")
        assert.equal(code .. "\n", (select(2, process.run { "zbarimg", "-q", "--raw", c.dir .. "/card.png" })))
    end)

    it("is on the page for test payments", function()
        theatre.install(c, "test-pay")
        local order = c:must(1, "hold", "1", "9", "A3").order
        local payment = c:must(1, "start-payment", order, "--provider", "test-pay").payment
        local path = "/x/test-pay/checkout/" .. payment
        c:must(1, "set-payment", payment, "--reference", payment)
        process.wait_for("the plugin runs", 30, function() return web:get(1, path) == 200 end)
        assert.matches('solid #ffd400.*background: #1b1430.*src="data:image/png.*>The Playhouse<',
            (select(2, web:get(1, path))))
    end)

    it("keeps a long table within its pages, and repeats its heading", function()
        local rows = {}
        for i = 1, 60 do
            rows[i] = { ("row%d %s\0\u{202E}\u{1FAFF}漢"):format(i, ("W"):rep(i == 30 and 400 or 5)), i }
        end
        local file = drawn { title = "List", blocks = { { kind = "table", columns = { "What", "Sum" }, rows = rows } } }
        local text = text_of(file)
        assert.matches("What.*row1 WWWWW漢 +1\n.*List · 1/3.*What.*row60 .*List · 3/3", text)
        assert.equal(59 * 5 + 400, #text:gsub("What", ""):gsub("[^W]", ""))
        for right in poppler("pdftotext", file, "-bbox", "-"):gmatch 'xMax="([%d.]+)"' do
            assert.is_true(tonumber(right) < 541)
        end
    end)

    it("draws a JPEG logo or one in `web.files`, and leaves out one that is damaged or elsewhere", function()
        poppler("pdftoppm", drawn { title = "Logo", blocks = {} }, "-jpeg", "-r", "10", "-singlefile", c.dir .. "/logo")
        local function images_with(source, expected)
            c:must(1, "settings-set", "web.shop.logo=" .. source)
            process.wait_for(expected, 20, function()
                return poppler("pdfimages", drawn { title = "Logo", blocks = {} }, "-list"):find(expected)
            end)
        end
        images_with("data:image/jpeg;base64," .. output_of { "base64", "-w0", c.dir .. "/logo.jpg" }, " jpeg ")
        images_with(logo:sub(1, 102) .. "AAAAAAAA" .. logo:sub(111), "%-\n$")
        images_with("/page/tempest.png", " image ")
        images_with("/page/../demo/tempest.png", "%-\n$")
    end)

    it("stores one header picture at a time, and only a picture", function()
        local first = picture()
        assert.equal(files.read "lua/shop/demo/tempest.png", (select(2, web:get(1, first))))
        assert.matches("not a complete PNG", select(2, pcall(c.must, c, 1, "settings-set",
            "web.shop.picture=data:image/svg+xml;base64,PHN2Zy8+")))
        assert.equal(200, (web:get(1, first)))
        c:must(1, "settings-set", "web.shop.picture=")
        assert.same({ json.null, 404 }, { picture(), (web:get(1, first)) })
    end)
end)
