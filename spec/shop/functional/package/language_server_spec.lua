-- Labels: slow tools
-- Tests the types of new folders with lua-language-server, which `./dev types` and `./dev slow` provide.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local json = require "cjson"

local SERVER = "build/luals/bin/lua-language-server"

if not io.open(SERVER) then
    pending "the types are not checked, because lua-language-server is missing; run ./dev types first"
    return
end

describe("lua-language-server", function()
    local root
    setup(function() root = cluster.directory() end)
    teardown(function() os.execute(("rm -rf '%s'"):format(root)) end)

    --- Creates a folder of the given kind, and makes each replacement { right, wrong } in its main file.
    local function new_folder(kind, name, typos)
        local dir = root .. "/" .. name
        local status, out, err = process.run { cluster.usher, "usher:" .. kind, "new", dir }
        assert.equal(0, status, out .. err)
        local path = ("%s/%s.lua"):format(dir, kind)
        local text = files.read(path)
        for _, typo in ipairs(typos) do
            local from, to = assert(text:find(typo[1], 1, true))
            text = text:sub(1, from - 1) .. typo[2] .. text:sub(to + 1)
        end
        files.write(path, text)
        return dir
    end

    --- Returns the sorted pieces of source code in a folder that have a warning.
    local function warnings(dir)
        local report, found = dir .. ".json", {}
        process.run({ SERVER, "--check=" .. dir, "--checklevel=Warning", "--check_format=json",
            "--check_out_path=" .. report, "--logpath=" .. root .. "/log", "--metapath=" .. root .. "/meta",
            "--trust_all_plugins" },
            { seconds = 120 })
        for uri, diagnostics in pairs(json.decode(files.read(report))) do
            local lines, path = {}, uri:match(".*" .. dir:match "/[^/]*$" .. "(/.*)")
            for line in io.lines(dir .. path) do lines[#lines + 1] = line end
            for _, diagnostic in ipairs(diagnostics) do
                local start = diagnostic.range.start
                found[#found + 1] = lines[start.line + 1]:match("[%w_]+", start.character + 1)
            end
        end
        table.sort(found)
        return found
    end

    it("reports a misspelled key, hook field and tx method in a policy, and nothing else", function()
        assert.same({ "hold_tll", "prize", "sett" }, warnings(new_folder("policy", "policy",
            { { "hold_ttl", "hold_tll" }, { "order.price", "order.prize" }, { "tx:set", "tx:sett" } })))
    end)

    it("reports a misspelled command argument and route field in a plugin, and nothing else", function()
        assert.same({ "acess", "ordre" }, warnings(new_folder("plugin", "thanks",
            { { "{ job.data.order }", '{ ordre = "7H2K" }' }, { "access =", "acess =" } })))
    end)

    it("reports ten planted mistakes in a plugin, including calls in the wrong VM, and nothing else", function()
        local dir = new_folder("plugin", "planted", {})
        local planted = {}
        for _, name in ipairs { "plugin.lua", "provider.lua" } do
            local text = files.read("spec/data/plugins/planted/" .. name)
            files.write(dir .. "/" .. name, text)
            for word in text:gmatch "%-%- MISTAKE ([%w_]+)" do planted[#planted + 1] = word end
        end
        table.sort(planted)
        assert.equal(10, #planted)
        assert.same(planted, warnings(dir))
    end)

    it("reports only the mistake in an installation with a policy, a plugin and a node script", function()
        local dir = root .. "/site"
        assert.equal(0, (process.run { cluster.usher, "usher:apply", "new", dir }))
        assert(os.execute(("mkdir '%s/plugins'"):format(dir)))
        new_folder("plugin", "site/plugins/thanks", { { "access =", "acess =" } })
        files.write(dir .. "/hook.lua", [[every("1h", function() log.info "hello" end)
            command { name = "count", run = function() return #assert(usher.events()) end }]])
        assert.same({ "acess" }, warnings(dir))
    end)

    it("reports a misspelled command and response field in a script, and nothing else", function()
        assert.same({ "prize", "relase" }, warnings(new_folder("script", "cleanup",
            { { "local releases", 'print(assert(usher.order "7H2K").prize, usher.relase "7H2K")\nlocal releases' } })))
    end)
end)
