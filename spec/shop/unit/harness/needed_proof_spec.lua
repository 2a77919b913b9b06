-- Labels: slow
--- Tests the table in docs/internals/testing.md that says which change needs which part of the proof.
local files = require "spec.support.files"
local process = require "spec.support.process"

local MANUAL = files.read "docs/internals/testing.md"
local RULES = assert(MANUAL:match "| A change in | Needs |\n(.-\n)\n")

local function needed_for(...)
    local status, out, err = process.run { "./dev", "proof", "--for", ... }
    assert.equal(0, status, err)
    return out
end

local function set_of(words)
    local set = {}
    for word in words:gmatch "%S+" do set[word] = true end
    return set
end

describe("the proof that a change needs", function()
    it("is none for the manual, the pages and most Lua code", function()
        assert.equal("CI is enough.\n", needed_for("docs", "src/shop/page", "lua/features/waiting_list/queue.lua"))
    end)

    it("has the parts of every row that names a file", function()
        assert.equal("./dev proof core sanitized\n", needed_for "src/main.c")
        assert.equal("./dev proof core sanitized\n", needed_for "src/script/not_yet_written.c")
        assert.matches("^./dev proof analyzer pages sanitized shop\n", needed_for "src/shop")
        assert.matches("^./dev proof generated:bills generated:invoices\n",
            needed_for("lua/plugins/invoices", "spec/shop/policy/bills"))
    end)

    it("has the mutants of a source file and of a test, which ./dev mutate selects by that file", function()
        for _, path in ipairs { "src/store/undo.c", "tests/unit/store/test_store_undo.c" } do
            assert.matches("./dev mutate " .. path .. "\n", needed_for(path), 1, true)
            local _, listed = process.run { "lua5.4", "tests/mutate.lua", "-l", path }
            assert.matches("undo-record-dropped", listed, 1, true)
            assert.not_matches("retired-freed-early", listed, 1, true)
        end
    end)

    it("has the fuzzers for a module that one of them loads", function()
        for _, path in ipairs { "lua/usher/csv.lua", "lua/shop/features/waiting_room/draw.lua",
            "src/script/queries/search_match.c" } do
            assert.is_true(set_of(needed_for(path)).fuzz, path)
        end
    end)

    it("is as in the manual's example", function()
        local path, shown = MANUAL:match "%$ %./dev proof %-%-for (%S+)\n(.-)```"
        assert.equal(shown, needed_for(path))
    end)

    it("names only paths and parts that exist", function()
        local parts = set_of(select(2, process.run { "bash", "-c", ". .ci/proof.sh; proof_parts; generated_parts" }))
        local named = set_of(needed_for("."):match "^./dev proof ([^\n]*)")
        parts.generated, parts["mutants-in-c"], parts["mutants-in-specs"] = nil, nil, nil -- Pieces of these are named.
        assert.same(parts, named)
        for cell in RULES:gmatch "|([^|\n]*)|[^|\n]*|\n" do
            for path in cell:gmatch "`([^`]+)`" do
                assert(path:find "FEATURE" or select(2, process.run { "git", "ls-files", path }) ~= "", path)
            end
        end
    end)

    it("runs each long form in exactly one part generated:FEATURE", function()
        local function sorted(script)
            return (select(2, process.run { "bash", "-c", (". .ci/proof.sh; %s | sort"):format(script) }))
        end
        local all = sorted "git grep --untracked '^-- Long form: ' -- '*_spec.lua'"
        assert.matches("bill_model", all)
        assert.equal(all, sorted "long_forms")
        assert.equal(all, sorted "for part in $(generated_parts); do long_forms ${part#*:}; done")
    end)

    it("has the sanitizers for every C file of the product", function()
        local folders = select(2, process.run { "git", "ls-files", "src/*.c" }):gsub("(src/[^/\n]*)[^\n]*", "%1")
        for folder in pairs(set_of(folders)) do
            local _, out = process.run({ "lua5.4", ".ci/needed-proof.lua", "/dev/null" }, { input = folder .. "/x.c" })
            assert.is_true(set_of(out).sanitized, folder)
        end
    end)
end)
