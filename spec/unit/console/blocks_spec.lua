--- The console's editor without a terminal: its buffer, its layout, and the statements of a block.
package.path = "lua/?.lua;" .. package.path
local bindings = require "console.editor.bindings"
local blocks = require "console.prompt.blocks"
local buffers = require "console.editor.buffer"
local highlight = require "console.prompt.highlight"
local lay_out = require "console.editor.layout"
local text_width = require "console.output.text_width"

local function is_command(line) return line:find "^book " end

--- Returns the text after these keys, with "|" at the cursor. An action's name is in angle brackets.
local function after(keys, history)
    local buffer = buffers.new(history or {})
    for text, action in (keys:gsub("\n", "<new_line>") .. "<>"):gmatch "([^<]*)<([%l_]*)>" do
        for character in text:gmatch(utf8.charpattern) do buffer:apply("type", character) end
        buffer:apply(action)
    end
    return buffer.text:sub(1, buffer.at) .. "|" .. buffer.text:sub(buffer.at + 1)
end

local function run_as(text)
    local list = {}
    for i, one in ipairs(blocks.statements(text, is_command)) do
        list[i] = one.problem and one.problem.code or one.code or one.text
    end
    return list
end

describe("a function's definition in a block", function()
    it("has the locals that it needs, and the statements that share them as comments", function()
        local text = "book 1 ann A1\nlocal a = 1\nlocal b = a\nlocal o = buy(a,\n2)\nfunction f() return b end\nbuy(b)"
        assert.equal("local a = 1\nlocal b = a\n-- local o = buy(a,\n-- 2)\nfunction f() return b end\n-- buy(b)",
            blocks.definition(text, "f", is_command))
        assert.equal("function f() end", blocks.definition("buy()\nfunction f() end\nbuy()", "f", is_command))
    end)
end)

describe("the editor's buffer", function()
    it("indents by the open blocks, but not inside a long string", function()
        assert.equal("f { a = function()\n    ends = '{'\nend }|", after "f { a = function()\nends = '{'\nend }")
        assert.equal("if a then\n    b()\nelseif c then\n    |", after "if a then\nb()\nelseif c then\n")
        assert.equal("f([[\n end\n|", after "f([[\n end\n")
    end)

    it("does not add typed indentation to its own", function()
        assert.equal("do\n    a()\n      b()\nend|", after "do\n    a()\n      b()\nend")
    end)

    it("cuts, puts back and undoes", function()
        assert.equal("b c|a ", after "a b c<cut_argument><cut_argument><line_start><put_back>")
        assert.equal("one two|", after "one two three<cut_line_start><undo><undo>")
    end)

    it("keeps a draft while it searches the history", function()
        local history = { "do\nab()\nend", "other", "ab" }
        assert.equal("do\nab|()\nend", after("<search>ab<search>", history))
        assert.equal("new|", after("new<search>ab<cancel_search>", history))
        assert.equal("new|", after("new<up><up><down><down><down>", history))
    end)
end)

describe("a block", function()
    it("joins only the statements that share a local", function()
        assert.same({ "local a <const>, b = 1, 2\nshow(b )\nreturn f(a)", "g(_, x.a, 'b')" },
            run_as "local a <const>, b = 1, 2\nb -- two\nf(a)\ng(_, x.a, 'b')")
        assert.same({ "do local a end", "f(a)" }, run_as "do local a end\nf(a)")
    end)

    it("keeps a continued expression together", function()
        assert.same({ "x = a\n-- why\n- b\n:c()", "book 1" }, run_as "x = a\n-- why\n- b\n:c()\nbook 1")
    end)

    it("refuses a local that a command would hide", function()
        assert.equal("BADARG", run_as "local function a() end\nbook 1\na()"[1])
        assert.equal("BADARG", run_as "local a = {}\nbook $a.id"[1])
        assert.equal("local a = 1", run_as "local a = 1\nbook a\nfor a in f() do g(a) end"[1])
    end)
end)

it("random keys leave a text that is laid out and split without loss", function()
    local actions = {}
    for _, action in pairs(bindings) do actions[#actions + 1] = action end
    table.sort(actions)
    local texts = { "日", "\u{301}", "é", " ", "do ", "end", "[[", "'", "local a", " a", "\nbook $a", "\n",
        "(", "> ", "-" }
    math.randomseed(1)
    for _ = 1, 300 do
        local buffer, columns = buffers.new { "do\n日\nend" }, math.random(2, 20)
        for _ = 1, 20 do
            for character in texts[math.random(#texts)]:gmatch(utf8.charpattern) do buffer:apply("type", character) end
            buffer:apply(actions[math.random(#actions)])
            assert(buffer.at <= #buffer.text and utf8.len(buffer.text) and utf8.len(buffer.text:sub(1, buffer.at)))
        end
        local shown, parts = "", {}
        for _, row in ipairs(lay_out(highlight.lua(buffer.text), nil, columns).rows) do
            local plain = row.text:gsub("\27[^m]*m", "")
            assert(text_width.of(plain) <= columns)
            shown = shown .. plain .. (row.wraps and "" or "\n")
        end
        assert.equal(buffer.text .. "\n", shown)
        for i, statement in ipairs(blocks.statements(buffer.text, is_command)) do parts[i] = statement.text end
        assert.equal(buffer.text, table.concat(parts, "\n"))
    end
end)
