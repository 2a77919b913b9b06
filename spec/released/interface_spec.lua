--- This version declares every command, argument, response field, error and CSV column that a release declares, and
--- links to the previous release's manual keep working.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"

--- Prints the fields of each response type, and the CSV columns of the commands on its input.
local DESCRIBE = [[
local json, schema = require "cjson", require "node.api.schema"
local has_moved, csv_columns = pcall(require, "console.output.csv_columns")
if not has_moved then csv_columns = require "console.csv_columns" end
local out = { fields = {}, columns = {} }
for _, declaration in ipairs(require "node.api.types") do
    for _, field in ipairs(declaration.fields and schema.fields(declaration) or {}) do
        out.fields[declaration.name .. "." .. field[1]:gsub("%?$", "")] = true
    end
end
for _, definition in ipairs(json.decode(io.read "a")) do
    for _, layout in ipairs(definition.response and csv_columns.declared(definition) or {}) do
        out.columns[definition.name .. " with " .. layout.key] = table.concat(layout.columns, ",") .. ","
    end
end
print(json.encode(out))]]

local function interface_of(c, tree)
    local commands = c:must(1, "commands")
    local status, out, err = process.run({ "lua5.4", "-e", DESCRIBE },
        { input = json.encode(commands), env = { LUA_PATH_5_4 = tree .. "/lua/?.lua" } })
    assert.equal(0, status, err)
    local interface = json.decode(out)
    interface.words, interface.access = {}, {}
    for _, command in ipairs(commands) do
        interface.access[command.name] = command.access
        for _, name in ipairs { command.name, table.unpack(command.aliases) } do interface.words[name] = true end
        local position = 0
        for _, argument in ipairs(command.args) do
            position = position + (argument.option and 0 or 1)
            local word = ("%s %s%s"):format(command.name, argument.option and "--" or position .. ":", argument.name)
            interface.words[word] = true
        end
    end
    return interface
end

--- Returns the set of the error codes and reasons. Their reference page is generated from the source.
local function errors_of(tree)
    local names = {}
    for name in files.read(tree .. "/docs/reference/errors.md"):gmatch "\n| %[?`([%w_]+)`" do names[name] = true end
    return names
end

local new
setup(function()
    local c = cluster.new { n = 1 }
    new = interface_of(c, ".")
    c:close()
end)

local function describe_interface(release)
    local old
    setup(function()
        old = recordings.seen(release, "interface", function(c) return interface_of(c, release.tree) end)
    end)

    for part, example in pairs { words = "hold --ttl", fields = "Order.price" } do
        it("all " .. part .. ", such as " .. example, function()
            local missing = {}
            for name in pairs(old[part]) do missing[#missing + 1] = not new[part][name] and name or nil end
            assert.is_true(old[part][example])
            assert.same({}, missing)
        end)
    end

    it("all error codes and reasons", function()
        local released, current = errors_of(release.tree), errors_of "."
        assert.is_true(released.TAKEN and released.already_booked)
        for name in pairs(released) do assert.is_true(current[name], name) end
    end)

    it("the access level of each command", function()
        assert.equal("client", old.access.hold)
        for name, level in pairs(old.access) do assert.equal(level, new.access[name], name) end
    end)

    it("the CSV columns in their positions", function()
        assert.truthy(next(old.columns))
        for name, columns in pairs(old.columns) do
            assert.equal(columns, (new.columns[name] or ""):sub(1, #columns), name)
        end
    end)
end

for _, release in ipairs(releases.since(6)) do
    describe("of what version " .. release.version .. " declares, this version has", function()
        describe_interface(release)
    end)
end

--- Returns the set of a page's anchors, with "" for the page itself. A missing page has none.
---@param marks string The pattern of the marks before a heading that counts.
local function anchors_of(path, marks)
    local file <close> = io.open(path)
    if not file then return {} end
    local text, anchors = "\n" .. file:read "a":gsub("```.-```", ""), { [""] = true }
    for title in text:gmatch("\n" .. marks .. " ([^\n]+)") do
        anchors[title:lower():gsub("[^%w_ -]", ""):gsub(" ", "-")] = true
    end
    for id in text:gmatch '<a id="(.-)">' do anchors[id] = true end
    return anchors
end

it("the manual has each page and heading of the previous release, or an <a id> in its place", function()
    local tree, lost, count = releases.previous.tree, {}, 0
    local pages <close> = assert(io.popen(("cd '%s' && find docs -name '*.md'"):format(tree)))
    for page in pages:lines() do
        local current = anchors_of(page, "#+")
        for anchor in pairs(anchors_of(tree .. "/" .. page, "##+")) do -- A link to a title still opens its page.
            count = count + 1
            if not current[anchor] then lost[#lost + 1] = page .. "#" .. anchor end
        end
    end
    assert.is_true(count > 1000, count)
    assert.same({}, lost)
end)
