--- The module `usher.pdf` lays out a document and returns it as a PDF file, under the venue's logo and name. Plugins
--- use it in routes and jobs. The node draws the file in the background, and the caller waits.
---
---     local pdf = require "usher.pdf"
---     local voucher = { title = "Voucher", blocks = {
---         { kind = "text", text = "One drink", size = 20, bold = true },
---         { kind = "table", columns = { "Where", "Value" }, rows = { { "Foyer bar", "4.50" } } } } }
---     local function download(ctx) return pdf.response(ctx, voucher, "voucher.pdf") end
---     print(download)
---
--- | `kind` | Further fields |
--- |---|---|
--- | `"text"` | `text`, and optionally `size` in points, `bold`, and `tone`, which is `"soft"` or `"accent"` |
--- | `"fields"` | `rows`, each a label and a value |
--- | `"table"` | `columns` and `rows` of texts, aligned right except the first. With `total`, the last row is bold. |
--- | `"columns"` | `columns`, each a list of blocks. They are not divided between pages. |
--- | `"qr"` | `text`, and optionally `size` |
--- | `"space"` | `size` |
---
--- A text may be in any script. A paragraph runs from right to left if its first letter does. An emoji that the node's
--- fonts lack is left out.
local codecs = require "base.codecs"
local crypto = require "usher.crypto"
local design = require "usher.design"
local image_size = require "base.image_size"
local pdf_steps = require "base.pdf_steps"
local qr = require "usher.qr"

local M = {}

--- A document. It has only texts, numbers and tables, so a transaction can build it and return it as JSON.
---@class PdfDocument
---@field title string The title of the file, which is also at the foot of each page.
---@field blocks table[] The blocks, from top to bottom.
---@field language? string A tag such as `ja` or `zh-TW`, for the forms of letters that differ between languages.
---@field card? boolean Whether the paper is A5 in landscape instead of A4.

local TITLE, PAGE, BOX, IMAGE = pdf_steps.TITLE, pdf_steps.PAGE, pdf_steps.BOX, pdf_steps.IMAGE
local TEXT, RTL_TEXT, PARAGRAPHS = pdf_steps.TEXT, pdf_steps.RTL_TEXT, pdf_steps.PARAGRAPHS
local MARGIN, SIZE, LEADING, GAP, BAND = 56, 9.5, 1.45, 14, 84
local INK, SOFT, RULE = "#1d1b18", "#5c574e", "#c9c4ba"
local QR_BORDER_PX = 32 -- In the images of `qr.png`.
local SERIF = { serif = true, classical = true }

local step = pdf_steps.step

local function box(colour, x, y, width, height) return step(BOX, colour, 0, x, y, width, height) end

-- ---- Text ----

--- A text, the most that one of its lines may take, and its style.
---@alias PdfText [any, number, { size?: number, bold?: boolean, tone?: string }]

--- The joiners and the marks U+200C to U+200F are kept, because Persian and Hindi are spelled with them.
local function is_invisible(point)
    return point < 32 and point ~= 10 or point >= 0x7F and point < 0xA0 or point == 0xAD or point == 0x200B
        or point >= 0x2028 and point <= 0x202E or point >= 0x2060 and point <= 0x206F or point >> 4 == 0xFE0
end

local function is_emoji(point)
    return point >= 0x2600 and point < 0x27C0 or point >> 8 == 0x2B or point >= 0x1F000 and point < 0x1FB00
        or point >> 8 == 0xE00
end

local has_emoji = {}

local function is_drawn(ctx, character)
    local point = utf8.codepoint(character)
    if not is_emoji(point) then return not is_invisible(point) end
    if has_emoji[point] == nil then has_emoji[point] = pdf_steps.has_glyphs(ctx, character) end
    return has_emoji[point]
end

--- Returns a value as valid UTF-8, without the characters that are left out.
local function printable(ctx, value)
    local text, kept = tostring(value):gsub("[\t\r]", " "), {}
    if not text:find "[^\n -~]" then return text end
    text = utf8.len(text) and codecs.nfc(text) or text:gsub("[\128-\255]", "\u{FFFD}")
    for _, point in utf8.codes(text) do
        local character = utf8.char(point)
        if is_drawn(ctx, character) then kept[#kept + 1] = character end
    end
    return table.concat(kept)
end

--- Breaks texts into lines, and returns the lines of each. It takes many, because each call waits for another thread.
---@param texts PdfText[]
---@return { text: string, width: number, is_rtl: boolean, font: integer, size: number, colour: string }[][]
local function wrap_all(pen, texts)
    local steps, known, wrapped, at = {}, {}, {}, 1
    for i, one in ipairs(texts) do
        local width, style = one[2], one[3]
        known[i] = { text = printable(pen.ctx, one[1]), font = (pen.has_serifs and 2 or 0) + (style.bold and 1 or 0),
            size = style.size or SIZE, colour = pen.tones[style.tone] or INK }
        steps[i] = step(PARAGRAPHS, INK, known[i].font, 0, 0, width, known[i].size, known[i].text)
    end
    local packed = pdf_steps.run(pen.ctx, pen.language .. table.concat(steps), true)
    for i, whole in ipairs(known) do
        wrapped[i] = {}
        repeat
            local line
            line, at = pdf_steps.read_line(packed, at)
            line.text = whole.text:sub(line.first, line.last):gsub(" $", "")
            line.font, line.size, line.colour = whole.font, whole.size, whole.colour
            table.insert(wrapped[i], line)
        until line.is_last
    end
    return wrapped
end

local function wrap(pen, text, width, style) return wrap_all(pen, { { text, width, style } })[1] end

local function draw_line(out, line, x, top)
    out[#out + 1] = step(line.is_rtl and RTL_TEXT or TEXT, line.colour, line.font, x, top + line.size * 1.08, 0,
        line.size, line.text)
end

local function widest(lines)
    local width = 0
    for _, line in ipairs(lines) do width = math.max(width, line.width) end
    return width
end

-- ---- Blocks ----
-- A block becomes strips, between which a page may end. A strip has a `height`, and `draw(out, x, y)` appends its
-- steps. Its `head` are the strips to repeat if it begins a page.

local BLOCKS = {}

local function strips_of(pen, blocks, width)
    local strips = {}
    for _, block in ipairs(blocks) do
        local add = BLOCKS[block.kind] or error(("pdf: `%s` is no kind of block"):format(tostring(block.kind)), 0)
        add(pen, block, width, strips)
    end
    return strips
end

--- Adds a strip for each line of a row. Each cell has `lines`, and `left` or `right` for where they are aligned.
local function add_row(strips, cells, head)
    local count = 0
    for _, cell in ipairs(cells) do count = math.max(count, #cell.lines) end
    for i = 1, count do
        strips[#strips + 1] = { height = cells[1].lines[1].size * LEADING, head = head, draw = function(out, x, y)
            for _, cell in ipairs(cells) do
                local line = cell.lines[i]
                if line then draw_line(out, line, x + (cell.left or cell.right - line.width), y) end
            end
        end }
    end
end

function BLOCKS.space(_, block, _, strips) strips[#strips + 1] = { height = block.size or GAP } end

function BLOCKS.text(pen, block, width, strips)
    add_row(strips, { { left = 0, lines = wrap(pen, block.text, width, block) } })
end

function BLOCKS.fields(pen, block, width, strips)
    local texts, indent = {}, 0
    for i, row in ipairs(block.rows) do texts[i] = { row[1], width / 2, { tone = "soft" } } end
    local labels = wrap_all(pen, texts)
    for _, label in ipairs(labels) do indent = math.max(indent, widest(label) + GAP) end
    for i, row in ipairs(block.rows) do texts[i] = { row[2], width - indent, {} } end
    for i, value in ipairs(wrap_all(pen, texts)) do
        add_row(strips, { { left = 0, lines = labels[i] }, { left = indent, lines = value } })
    end
end

function BLOCKS.table(pen, block, width, strips)
    local rows, heading = { block.columns, table.unpack(block.rows) }, { size = 8, tone = "soft" }
    local cells, right = {}, width
    for i = 1, #rows do cells[i] = {} end
    for column = #block.columns, 1, -1 do
        -- A column takes what it needs, so that no amount is broken, but leaves room for those on its left.
        local most, used = column == 1 and right or math.max(20, math.min(width / 4, right - 45 * column)), 0
        local texts = {}
        for i, row in ipairs(rows) do
            texts[i] = i == 1 and { row[column], column == 1 and most or math.min(most, 70), heading }
                or { row[column], most, { bold = block.total and i == #rows } }
        end
        for i, lines in ipairs(wrap_all(pen, texts)) do
            cells[i][column] = { lines = lines, left = column == 1 and 0 or nil, right = right }
            used = math.max(used, widest(lines))
        end
        right = right - used - GAP
    end
    local head = {}
    for i, row in ipairs(cells) do
        add_row(i == 1 and head or strips, row, i > 1 and head or nil)
        table.insert(i == 1 and head or strips, { height = 9, draw = function(out, x, y)
            out[#out + 1] = box(i == 1 and pen.tones.accent or RULE, x, y + 4, width, i == 1 and 1 or 0.4)
        end })
        if i == 1 then
            head[1].needs = 60 -- A heading does not end a page.
            table.move(head, 1, #head, #strips + 1, strips)
        end
    end
end

function BLOCKS.columns(pen, block, width, strips)
    local columns, each, height = {}, (width + 2 * GAP) / #block.columns, 0
    for i, blocks in ipairs(block.columns) do
        local sum = 0
        columns[i] = strips_of(pen, blocks, each - 2 * GAP)
        for _, strip in ipairs(columns[i]) do strip.top, sum = sum, sum + strip.height end
        height = math.max(height, sum)
    end
    strips[#strips + 1] = { height = height, draw = function(out, x, y)
        for i, column in ipairs(columns) do
            for _, strip in ipairs(column) do
                if strip.draw then strip.draw(out, x + (i - 1) * each, y + strip.top) end
            end
        end
    end }
end

function BLOCKS.qr(_, block, _, strips)
    local image, size = qr.png(block.text), block.size or 100
    -- The border is white, so it may stand in the margin or between columns.
    local border = math.min(size * QR_BORDER_PX / assert(image_size.png(image)), 2 * GAP)
    strips[#strips + 1] = { height = size, draw = function(out, x, y)
        out[#out + 1] = step(IMAGE, INK, 0, x - border, y, size, size, image, image_size.png(image))
    end }
end

-- ---- Pages ----

local uploaded = {}

--- Returns the logo's file with its width and height, or nil if it is neither PNG nor JPEG.
local function logo_of(ctx)
    local source = ctx.design.logo or ""
    if not uploaded[source] and source:find "^data:" then
        uploaded = { [source] = crypto.from_base64(source:match "^data:image/%a+;base64,(.*)$" or "") or "" }
    end
    local bytes = uploaded[source] or source:find "^/page/" and pdf_steps.run(ctx, true) or ""
    local wide, high = image_size.png(bytes)
    if not wide then wide, high = image_size.jpeg(bytes) end
    return wide and high and wide > 0 and high > 0 and { bytes = bytes, wide = wide, high = high } or nil
end

--- Draws the logo and the name. They keep their ground if it may be what makes the logo visible.
local function draw_header(pen, out, width)
    local venue, styles, x = pen.ctx.design, pen.styles, MARGIN
    if venue.header or styles.on_header == "#ffffff" then out[#out + 1] = box(styles.header, 0, 0, width, BAND) end
    out[#out + 1] = box(styles.accent, 0, BAND, width, 2)
    local logo = logo_of(pen.ctx)
    if logo then
        local scale = math.min(36 / logo.high, 150 / logo.wide)
        out[#out + 1] = step(IMAGE, INK, 0, x, (BAND - logo.high * scale) / 2 + 4, logo.wide * scale, logo.high * scale,
            logo.bytes, logo.wide, logo.high)
        x = x + logo.wide * scale + 12
    end
    local lines = wrap(pen, venue.name or "", width - MARGIN - x, { size = 14, bold = true, tone = "header" })
    local count = math.min(#lines, 3)
    for i = 1, count do draw_line(out, lines[i], x, BAND / 2 + 3 + (i - 1 - count / 2) * 18) end
end

--- Returns a document as a PDF file. It raises an error if the node lacks the package `libpangocairo-1.0-0`.
---@param ctx PluginContext The plugin's context.
---@param document PdfDocument The document.
---@return string bytes The file.
function M.render(ctx, document)
    local width, height, styles = 595.28, document.card and 419.53 or 841.89, design.styles(ctx.design)
    local pen = { ctx = ctx, styles = styles, has_serifs = SERIF[ctx.design.font],
        language = pdf_steps.language(document.language),
        tones = { soft = SOFT, accent = styles.link, header = styles.on_header } }
    local pages, y = { {} }, BAND + 32
    local function place(strip)
        if strip.draw then strip.draw(pages[#pages], MARGIN, y) end
        y = y + strip.height
    end
    draw_header(pen, pages[1], width)
    for _, strip in ipairs(strips_of(pen, document.blocks, width - 2 * MARGIN)) do
        if strip.draw and y + (strip.needs or strip.height) > height - MARGIN then
            pages[#pages + 1], y = {}, MARGIN
            for _, repeated in ipairs(strip.head or {}) do place(repeated) end
        end
        place(strip)
    end
    local title = printable(ctx, document.title)
    local steps = { pen.language, step(TITLE, INK, 0, 0, 0, 0, 0, title) }
    for i, page in ipairs(pages) do
        local foot = pages[2] and ("%s · %d/%d"):format(title, i, #pages) or title
        draw_line(page, wrap(pen, foot, width - 2 * MARGIN, { size = 8, tone = "soft" })[1], MARGIN, height - 42)
        steps[#steps + 1] = step(PAGE, INK, 0, 0, 0, width, height) .. table.concat(page)
    end
    return pdf_steps.run(ctx, table.concat(steps))
end

--- Returns a route's response that downloads a document.
---@param ctx PluginContext The plugin's context.
---@param document PdfDocument The document.
---@param name string The file's name. Characters other than ASCII letters, digits, `.` and `-` become `_`.
---@return RouteResponse response The response.
function M.response(ctx, document, name)
    return { body = M.render(ctx, document), headers = { ["Content-Type"] = "application/pdf",
        ["Content-Disposition"] = ('attachment; filename="%s"'):format((name:gsub("[^%w.-]", "_"))) } }
end

return M
