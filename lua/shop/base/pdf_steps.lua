--- Passes the steps of a drawing to src/shop/drawing/pdf_drawing.h, and reads its results.
local codecs = require "base.codecs"

local M = { TITLE = 0, PAGE = 1, BOX = 2, TEXT = 3, IMAGE = 4, RTL_TEXT = 5, PARAGRAPHS = 6, LANGUAGE = 7 }

local RETRY_SECONDS = 0.01

--- Calls `codecs.pdf` as soon as no other task is drawing, and raises its errors.
---@param ctx { sleep: fun(seconds: number) }
---@param input string|true
---@param only_wraps? boolean
---@return string
function M.run(ctx, input, only_wraps)
    local draw = codecs.pdf or error("only a plugin's route, job, timer or node command can draw a PDF file", 0)
    while true do
        local bytes, problem, code = draw(input, only_wraps)
        if bytes then return bytes end
        if code ~= "BUSY" then error(problem, 0) end
        ctx.sleep(RETRY_SECONDS)
    end
end

--- Returns a struct pdf_step with its data.
function M.step(kind, colour, font, x, y, width, height, data, pixels_wide, pixels_high)
    return string.pack("=I4I4I4ffffffs4", kind, tonumber(colour:sub(2), 16), font, x, y, width, height,
        pixels_wide or 0, pixels_high or 0, data or "")
end

--- Returns the step that names a document's language. Fontconfig knows Chinese only with a region. Other regions are
--- dropped, because Pango never frees a tag.
---@param tag? string
---@return string
function M.language(tag)
    local code, rest = (type(tag) == "string" and tag:lower() or ""):match "^(%l%l%l?)%f[%L](.*)"
    if code == "zh" then
        local is_traditional = not rest:find "hans" and (rest:find "hant" or rest:find "tw" or rest:find "[hm][ko]")
        code = not is_traditional and "zh-cn" or rest:find "[hm][ko]" and "zh-hk" or "zh-tw"
    end
    return M.step(M.LANGUAGE, "#000000", 0, 0, 0, 0, 0, code)
end

--- Reads a struct pdf_line. Returns its fields, and the position of the next one.
function M.read_line(packed, at)
    local start, length, width, is_rtl, is_last, lacks_glyphs, after = string.unpack("=I4I4fBBI2", packed, at)
    return { first = start + 1, last = start + length, width = width, is_rtl = is_rtl == 1, is_last = is_last == 1,
        lacks_glyphs = lacks_glyphs == 1 }, after
end

--- Returns whether this node's fonts have every character of a text.
---@param ctx { sleep: fun(seconds: number) }
---@param text string
---@return boolean
function M.has_glyphs(ctx, text)
    return not M.read_line(M.run(ctx, M.step(M.PARAGRAPHS, "#000000", 0, 0, 0, 100, 10, text), true), 1).lacks_glyphs
end

return M
