-- Labels: first
--- Runs the examples of the README and the tutorial. See spec/support/manual.lua.
local cluster = require "spec.support.cluster"
local manual = require "spec.support.manual"
local process = require "spec.support.process"
local read = require("spec.support.files").read
local uv = require "luv"

describe("the manual", function()
    it("shows in the README what its rule, script and console commands do", function()
        assert.is_true(manual.follow("README.md", manual.CINEMA) >= 13)
    end)

    it("shows in the tutorial what its commands print", function()
        assert.is_true(manual.follow("docs/tutorial.md", manual.CINEMA, manual.CORE) >= 30)
    end)

    it("shows in the tutorial the profile that config.lua has", function()
        local profile = assert(read "docs/tutorial.md":match "```lua\n(return {\n    default = .-\n    },\n)")
        assert.truthy(read "config.lua":find(profile, 1, true), profile)
    end)

    it("has a hook that reports a failover, and a node command that works after that and a reload", function()
        local dir = uv.cwd() .. "/" .. cluster.directory()
        local guide = manual.read("docs/program/commands.md:custom-commands")
        local source = guide:match("\n```lua\n(return command {\n    name = \"sold\".-)```")
        cluster.write(dir .. "/sold.lua", source)
        cluster.write(dir .. "/failover.lua", read "README.md":match "\n(%-%- failover%.lua\n.-)```")
        local scripts = ("scripts = { %q, %q },"):format(dir .. "/sold.lua", dir .. "/failover.lua")
        local mine = cluster.new { profile = scripts }
        local function usher(...)
            local status, out, err = mine:run(...)
            assert.equal(0, status, table.concat({ ... }, " ") .. "\n" .. out .. err)
            return out
        end
        usher("run", "--yes", "lua/scripts/import-cinema.lua", "@lua/scripts/cinema.json")
        mine:catch_up()
        assert.truthy(usher("seats", "1", "--full"):find("\nA  X . .", 1, true))
        local order = usher("hold", "1", "ann", "C1", "C2"):match("order +(%w+)")
        usher("confirm", order)
        mine:catch_up()
        assert.equal("4 of 80 sold\n", usher("sold", "1"))
        assert.truthy(usher("help", "sold"):find("^sold EVENT\nShow how many seats"))
        local leader = mine:leader()
        assert.truthy(usher("leader"):find(mine.nodes[leader].address, 1, true))
        mine:kill(leader)
        usher("book", "1", "bob", "C3")
        mine:catch_up()
        process.wait_for("the new leader reports the failover", 20, function()
            return mine.nodes[mine:leader()].process:output():find "this node leads in term%s+%d"
        end)
        local map = usher("seats", "1", "--full", "--linearizable")
        assert.truthy(map:find("\nC  X X X . .", 1, true), map)
        assert.equal("5 of 80 sold\n", usher("sold", "1"))
        mine:start(leader)
        mine:ready()
        mine:catch_up()
        cluster.write(dir .. "/sold.lua", (source:gsub("of %%d sold", "of %%d gone")))
        for i = 1, 3 do mine:must(i, "scripts", "reload") end
        assert.equal("5 of 80 gone\n", usher("sold", "1"))
        mine:close()
        os.execute("rm -rf '" .. dir .. "'")
    end)

    it("names only source files that exist", function()
        local find = assert(io.popen("find README.md docs -name '*.md'"))
        for page in find:lines() do
            for path in read(page):gmatch("`([%w_%-%.]+/[%w_%-/%.]*)`") do
                local top = path:match("^[^/]+")
                local in_source = top == "lua" or top == "src" or top == "spec" or top == "tests" or top == ".ci"
                local is_pattern = path:find("%u%u") or path:find("...", 1, true)
                if in_source and not is_pattern then
                    local exists = uv.fs_stat(path) or uv.fs_stat(path .. "_spec.lua") -- as `./dev t` names specs
                    assert(exists, page .. " names " .. path .. ", which does not exist")
                end
            end
        end
        find:close()
    end)
end)
