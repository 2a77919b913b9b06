--- This version declares every command, argument, response field, error and CSV column that the previous release
--- declares, apart from those that the changelog names.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local release = require("spec.support.released").previous

--- What this version has removed, each with the text by which docs/changelog.md mentions it. A command stands for its
--- arguments too, and a type for its fields.
local REMOVED = {
    ["add-showtime"] = "`add-showtime`", ["remove-showtime"] = "`remove-showtime`",
    ["get-showtimes"] = "`get-showtimes`", Showtime = "`get-showtimes`", ["reserve-seat"] = "`reserve-seat`",
    ["get-state"] = "`get-state`", ShowtimeState = "`get-state`", ["get-logs"] = "`get-logs`",
    ["get-raw-logs"] = "`get-raw-logs`", ["get-node-status"] = "`get-node-status`", ClassicStatus = "`get-node-status`",
    ["enqueue --at"] = "`enqueue --at`", ["liabilities --on"] = "`liabilities --on`",
    ["people --user"] = "`people logout --user`", ["sales --user"] = "`--user` of `sales`, `takings` and `tax`",
    ["takings --user"] = "`--user` of `sales`, `takings`", ["tax --user"] = "`--user` of `sales`, `takings` and `tax`",
    ["Argument.superseded"] = "`superseded`",
}

--- Prints the fields of each response type, and the CSV columns of the commands on its input.
local DESCRIBE = [[
local json, schema = require "cjson", require "node.api.schema"
local csv_columns = require "console.output.csv_columns"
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

describe("of what version " .. release.version .. " declares, this version has", function()
    local old, new
    setup(function()
        old = recordings.seen(release, "interface", function(c) return interface_of(c, release.tree) end)
        local c = cluster.new { n = 1 }
        new = interface_of(c, ".")
        c:close()
        old.errors, new.errors = errors_of(release.tree), errors_of "."
    end)

    local function is_removed(name) return REMOVED[name] or REMOVED[name:match "^[^ .]+"] end

    for part, example in pairs { words = "hold --ttl", fields = "Order.price", errors = "already_booked" } do
        it("all " .. part .. ", such as " .. example, function()
            local missing = {}
            for name in pairs(old[part]) do
                missing[#missing + 1] = not new[part][name] and not is_removed(name) and name or nil
            end
            assert.is_true(old[part][example])
            assert.equal("", table.concat(missing, ", "))
        end)
    end

    it("the access level of each command", function()
        assert.equal("client", old.access.hold)
        for name, level in pairs(old.access) do
            if not is_removed(name) then assert.equal(level, new.access[name], name) end
        end
    end)

    it("the CSV columns in their positions", function()
        assert.truthy(next(old.columns))
        for name, columns in pairs(old.columns) do
            if not is_removed(name) then assert.equal(columns, (new.columns[name] or ""):sub(1, #columns), name) end
        end
    end)

    it("a line in the changelog for each name that it has removed", function()
        local changelog = files.read "docs/changelog.md"
        for name, mention in pairs(REMOVED) do
            assert(not (new.words[name] or new.fields[name] or new.errors[name]), name .. " still exists")
            assert(changelog:find(mention, 1, true), "the changelog lacks " .. mention)
        end
    end)
end)
