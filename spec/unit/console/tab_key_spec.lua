--- A name that Tab inserts stays one word, in the console and in bash.
local line_help = require "console.prompt.line_help"
local split = require("base.command_line").split
local tab_key = require "console.prompt.tab_key"

local NAMES = { "Side gallery", "Saint's \"box\"", "S\\1", "Sub;" }

describe("Tab", function()
    setup(function() line_help.define { { name = "best", args = {}, usage = "best" } } end)

    local function completed(word, ...)
        local items, line = {}, "best --category " .. word
        for i, text in ipairs { ... } do items[i] = { text = text } end
        return line .. tab_key.tab({ from = #line - #word, items = items }, line, 80)
    end

    it("completes a name as one word, also inside quotes", function()
        for _, name in ipairs(NAMES) do
            for _, word in ipairs { "", "S", "'S", '"S' } do
                local words, closed = split(completed(word, name))
                assert.same({ { "best", "--category", name }, true }, { words, closed })
            end
        end
    end)

    it("continues after a space that it has inserted", function()
        assert.equal("best --category Side\\ ", completed("S", "Side box", "Side gallery"))
        assert.equal("best --category Side\\ gallery ", completed("Side\\ g", "Side gallery"))
    end)

    it("escapes a name in bash", function()
        local function bash(word)
            local pipe <close> = assert(io.popen(([[bash -c 'source contrib/package/completion/usher.bash
                fake() { printf "Side & gallery\thelp\nSide\thelp\n"; }
                COMP_WORDS=(fake) COMP_LINE="fake best $0" COMP_POINT=99 && _usher fake "$0"
                printf "%%s|" "${COMPREPLY[@]}"' '%s']]):format(word)))
            return pipe:read "a"
        end
        assert.equal("Side\\ \\&\\ gallery|Side|", bash "Si")
        assert.equal("Side\\ \\&\\ gallery|", bash "Side\\ ")
    end)
end)
