--- Implements `usher retired`, which prints a document of a season's file, erases people from it, or downloads it.
local cluster = require "console.connection.cluster"
local email = require "usher.email"
local erasures = require "features.erasures.erasures"
local exporter = require "features.export.exporter"
local gate = require "console.gate"
local json = require("base.host").json
local printers = require "console.output.printer"
local program = require "console.program"
local season_copy = require "features.retirement.season_copy"
local season_file = require "features.retirement.season_file"

local query = season_file.query

local function show(db, name)
    local found = query(db, "SELECT body FROM documents WHERE name = ?", name)[1]
        or program.fail("NOTFOUND", ("the file has no document %s"):format(name),
            "list them with: usher sql 'SELECT name, order_id FROM documents' --from FILE")
    io.stdout:write(found[1])
end

--- Returns the time of each erasure by its kind and hash: for these people, or else all that the cluster has recorded.
local function wanted(o, people)
    local times, after = {}, ""
    for _, person in ipairs(people) do
        times["customer/" .. erasures.hash(person)] = math.huge
        times["email/" .. erasures.hash(email.normal(person) or person)] = math.huge
    end
    if people[1] then return times end
    local connection <close> = cluster.connect(o)
    repeat
        local page = json.decode(connection:call { "usher:erasures", after ~= "" and "--after=" .. after or nil })
        for _, erasure in ipairs(page) do
            after = erasure.hash and erasure.kind .. "/" .. erasure.hash or after
            times[after] = times[after] or erasure.time
        end
    until not (page[#page] or {}).more
    return times
end

local function erase(db, times)
    local function erased_at(kind, text) return text and times[kind .. "/" .. erasures.hash(text)] or -1 end
    local function address_erased_at(text)
        return text and math.max(erased_at("email", text:lower()), erased_at("email", email.normal(text))) or -1
    end
    local count = 0
    db:execute "BEGIN"
    for _, row in ipairs(query(db, [[SELECT contacts.rowid, order_id, customer, email,
        coalesce(unixepoch(created_at), 0) * 1000 FROM contacts JOIN orders USING (order_id)]])) do
        local id, order, customer, address, created_at = table.unpack(row, 1, 5)
        if created_at <= math.max(erased_at("order", order), erased_at("customer", customer),
            address_erased_at(customer), address_erased_at(address)) then
            query(db, "DELETE FROM contacts WHERE rowid = ?", id)
            count = count + 1
        end
    end
    local expired = query(db, "DELETE FROM documents WHERE expires_at <= datetime() RETURNING 1")
    db:execute "COMMIT; VACUUM"
    return { contacts = count, documents = #expired }
end

local function replace_copy(o, retirement)
    local connection <close> = cluster.connect(o)
    for _, stored in ipairs(json.decode(connection:call { "usher:retirements" })) do
        if stored.id == retirement.id then return season_copy.upload(connection, o.args[1], retirement.id) end
    end
end

local function fetch(o)
    local connection <close> = cluster.connect(o)
    season_copy.download(connection, o.args[1])
end

local function run(o)
    local verb, printer = o.args[2], printers.new(o.format)
    if not (verb == "erase" or verb == "show" and #o.args == 3 or verb == "fetch" and #o.args == 2) then
        program.usage_error(o, "retired takes a FILE, and `show NAME`, `erase` or `fetch`")
    end
    if verb == "fetch" then return fetch(o) end
    local db <close>, retirement = season_file.open(o.args[1])
    if verb == "show" then return show(db, o.args[3]) end
    local question = ("This will erase personal data in %s. Continue?"):format(o.args[1])
    if not (o.yes or gate.confirm(nil, question)) then gate.declined() end
    printer:print(json.encode(erase(db, wanted(o, program.from(o.args, 3)))))
    local _, problem = program.try(replace_copy, o, retirement) -- Erasing named people works without a cluster.
    if problem then
        program.note(("An off-site copy, if there is one, still has the erased data (%s). Run `usher retire %s`.")
            :format(problem.message, o.args[1]))
    end
end

return exporter.subcommand {
    position = 128, since = "0.4.0", summary = "Read or erase in a season's file",
    description = "Prints a document of a [season's file](../operate/retire.md#the-file), erases people in it, or "
        .. "downloads its off-site copy.",
    example = "usher retired 2020.db erase --yes",
    args = {
        { "file", "file", help = "the season's file" },
        { "verb", { "show", "erase", "fetch" }, help = "what to do" },
        { "name", "string", optional = true, many = true, help = "for `show`, a document. For `erase`, customer IDs or "
            .. "email addresses, by default those that the cluster has erased" },
    },
    options = { { "yes", "bool", help = "erase without asking" } },
    run = run,
}
