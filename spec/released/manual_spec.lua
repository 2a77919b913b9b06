--- The examples of the previous release's README and guides run unchanged on this version, apart from those that the
--- changelog names. CI leaves out the examples that today's manual still has. They all run if that release is live, as
--- in `./dev proof releases`.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local manual = require "spec.support.manual"
local process = require "spec.support.process"
local releases = require "spec.support.released"
local uv = require "luv"

local release = releases.previous

local NEEDS_YES, LOST_PRICE = "refuses where nobody can answer its question", "refuse a policy without `price`"
local function with(option, shown, changelog)
    return { shown = shown, upgraded = shown .. " " .. option, changelog = changelog }
end

--- The examples that a break has changed. Each has the text that the release shows, the text after the upgrade step,
--- and the words in which the changelog names the break.
local EXCEPTIONS = {
    with("--yes", "$ usher forget --email ann@example.org", NEEDS_YES),
    with("--yes", "$ usher forget ingrid --past", NEEDS_YES),
    with("--yes", "$ usher purge", NEEDS_YES),
    with("--yes", "$ usher apply-erasures @erasures.json", NEEDS_YES),
    with("--yes", "@monday.csv --set event=hamlet-1 --save old", NEEDS_YES),
    with("--yes", "--sum 62.50 --write", NEEDS_YES),
    with("--yes", "--set missing=remove --write", NEEDS_YES),
    with("--force", "$ usher policy deploy berths", LOST_PRICE),
    with("--force", "$ usher policy deploy balances", LOST_PRICE),
    { shown = "usher run lua/scripts/import-cinema.lua", upgraded = "usher run --yes lua/scripts/import-cinema.lua",
        changelog = "Every unattended script that writes stops until it has a limit or `--yes`" },
}

local function replace(text, old, new) return (text:gsub(old:gsub("%p", "%%%0"), function() return new end)) end

local function upgraded(text)
    for _, exception in ipairs(EXCEPTIONS) do text = replace(text, exception.shown, exception.upgraded) end
    return text
end

--- Returns the entries of PAGES in a tree's spec of the guides.
local function guides_of(tree)
    local list = files.read(tree .. "/spec/shop/functional/manual/guide_spec.lua"):match "\nlocal PAGES = (%b{})"
    local cinema = files.read(tree .. "/spec/support/manual.lua"):match '\nM%.CINEMA = "(.-)"'
    local pages = {
        { "../README.md", 13, cinema },
        { "tutorial.md", 30, cinema },
        { "connect/feed.md", 7, ("cp '%s/contrib/sqlite-copy/follow.py' ."):format(uv.fs_realpath(tree)) },
        { "reference/sql.md", 3 },
        { "sell/reports.md", 13 },
        { "connect/http.md:http", 10, requests = "curl" },
        { "operate/monitor.md", 1, requests = "curl" },
        { "connect/redis-clients.md", 5, requests = "redis%-cli" },
    }
    for _, entry in ipairs(assert(load("return " .. list, "PAGES", "t", { manual = { CINEMA = cinema } }))()) do
        pages[#pages + 1] = entry
    end
    return pages
end

local function text_of(tree, page)
    return (page:gsub("%S+", function(path) return manual.read(tree .. "/docs/" .. path) end))
end

--- Returns the code blocks of a text, without their indentation.
local function blocks_of(text, language)
    local blocks = {}
    for indentation, block in text:gmatch("\n( *)```" .. language .. "(\n.-\n) *```") do
        blocks[#blocks + 1] = block:gsub("\n" .. indentation, "\n")
    end
    return blocks
end

--- Returns code without what makes no difference to its behaviour: a declared version, and the layout.
local function essence(code)
    return (code:gsub('\nusher "[%d.]+"', ""):gsub('usher = "[%d.]+",', ""):gsub("%s+", " "))
end

local function examples_of(text)
    return essence(table.concat(blocks_of(text, "lua")) .. table.concat(blocks_of(text, "console")))
end

local function readme_and_guides(tree)
    local pipe <close> = assert(io.popen(("cd %s && find README.md docs -name '*.md' -not -path 'docs/reference/*' "
        .. "-not -path 'docs/internals/*' -exec cat {} +"):format(tree)))
    return pipe:read "a"
end

describe("the examples of " .. release.version, function()
    it("have only exceptions that the changelog names", function()
        local newest = files.read "docs/changelog.md":match("^(.-)\n## " .. release.version:gsub("%.", "%%.") .. "\n")
        local text = readme_and_guides(release.tree)
        for _, exception in ipairs(EXCEPTIONS) do
            assert(text:find(exception.shown, 1, true), "no example has: " .. exception.shown)
            assert(newest:gsub("%s+", " "):find(exception.changelog, 1, true),
                "the changelog lacks: " .. exception.changelog)
        end
    end)

    local todays_examples = {}
    for _, entry in ipairs(guides_of ".") do todays_examples[examples_of(text_of(".", entry[1]))] = true end

    for _, entry in ipairs(guides_of(release.tree)) do
        local page, least, setup = table.unpack(entry)
        local text = upgraded(text_of(release.tree, page))
        -- The README always runs, so that CI also tries examples with their declarations.
        if release.is_live or page == "../README.md" or not todays_examples[examples_of(text)] then
            it("in " .. page .. " behave as shown", function()
                local is_of_shop = page:find "^sell/" or page == "../README.md" or page == "reference/sql.md"
                local count = entry.requests and manual.follow_requests(text, entry.requests)
                    or manual.follow_text(page, text, setup and upgraded(setup), not is_of_shop and manual.CORE or nil)
                assert.is_true(count >= least, count)
            end)
        end
    end

    -- Many examples are programs that their page does not go on to run.
    it("pass the check of a policy, plugin or script if they did in that release", function()
        local c = cluster.new { n = 1 }
        finally(function() c:close() end)
        local function check(program, kind, code)
            local folder = c.dir .. "/" .. kind
            local path = ("%s/%s.lua"):format(folder, kind)
            uv.fs_mkdir(folder, tonumber("700", 8))
            files.write(path, code)
            local status, out, err = process.run({ program, kind, "check", kind == "script" and path or folder },
                { env = { USHER_ADDR = c:addresses() }, seconds = 60 })
            return status == 0, out .. err
        end
        local todays, found, passed = examples_of(readme_and_guides "."), 0, 0
        for _, code in ipairs(blocks_of(upgraded(readme_and_guides(release.tree)), "lua")) do
            local kind = code:match "\nreturn (policy) *{" or code:match "\nreturn (plugin) *{"
                or code:find '\nusher "' and "script"
            found = found + (kind and 1 or 0)
            if kind and (release.is_live or not todays:find(essence(code), 1, true)) then
                local passes, output = check(cluster.usher, kind, code)
                assert(passes or not check(release.program, kind, code), code .. output)
                passed = passed + (passes and 1 or 0)
            end
        end
        assert.is_true(found >= 40 and (passed >= 40 or not release.is_live), ("%d of %d"):format(passed, found))
    end)
end)
