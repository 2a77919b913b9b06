--- What the console's screen sends to a terminal whose window becomes narrower.
local columns = 80
package.loaded["console.native"] = { is_terminal = function() return true end,
    terminal_size = function() return columns, 24 end }
local screens = require "console.editor.screen"

--- Returns how many rows the cursor moves up before a line of 50 characters is drawn again in 20 columns.
local function rows_up(term)
    local getenv, last = stub(os, "getenv", function(name) return name == "TERM" and term or nil end), nil
    finally(function() getenv:revert() end)
    local screen = screens.open { events = function() return false, 0, 0 end,
        write = function(_, text) last = text end }
    for _, width in ipairs { 80, 20 } do
        columns = width
        screen:draw { prompt = "> ", text = ("x"):rep(48), at = 48 }
    end
    return tonumber(last:match "^\27%[(%d+)A" or 0)
end

describe("a narrower window", function()
    it("erases no row above the prompt in a terminal that may not wrap again", function()
        assert.equal(0, rows_up "xterm-256color")
    end)

    it("goes back to the wrapped prompt in tmux", function() assert.equal(2, rows_up "tmux-256color") end)
end)
