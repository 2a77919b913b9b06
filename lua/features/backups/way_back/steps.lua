--- The steps of `usher restore --put-back`. The first machine founds a new cluster, and the others join it. Nothing is
--- deleted, and a machine without data gets the same plan, so the command can be interrupted and repeated.
local Sources = require "features.backups.way_back.sources"
local choice = require "features.backups.way_back.choice"
local data_directory = require "console.machine.data_directory"
local files = require "console.files"
local gate = require "console.gate"
local host = require "base.host"
local moved_or_copied = require "console.machine.moved_or_copied"
local native = require "console.native"
local node_choice = require "console.machine.node_choice"
local node_process = require "console.machine.node_process"
local others = require "features.backups.way_back.others"
local own_data = require "console.machine.own_data"
local plans = require "features.backups.way_back.plan"
local printers = require "console.output.printer"
local program = require "console.program"
local restoring = require "features.backups.restoring"
local shell = require "console.machine.shell"

local PRIVATE = tonumber("700", 8)

---@class PutBackMachine
---@field o Invocation
---@field profile Profile
---@field id integer
---@field address string
---@field directory string
---@field label string Ends the names of what this run sets aside.
---@field asked table<string, AskedNode>
---@field data? { cluster: string, index: integer } What the data directory has, if that can be read.
---@field service? string The service that this run has stopped.

---@param m PutBackMachine
local function read_data(m)
    local own = m.asked[m.address]
    if own then return own.cluster and { cluster = own.cluster, index = own.index } end
    local found = native.file_kind(m.directory .. "/identity") and program.try(native.inspect_survivor, m.directory)
    return found and { cluster = ("%016x"):format(found.cluster_id), index = found.last_index }
end

--- Shows the last step of the plan, and returns whether to go on.
---@param m PutBackMachine
local function approve(m)
    local aside = data_directory.aside_path(m.directory, m.label)
    if aside then program.note(("Sets aside: %s, as %s."):format(m.directory, aside)) end
    if m.o.dry_run then program.note "This was a dry run, so nothing was changed." end
    if m.o.dry_run or m.o.yes then return not m.o.dry_run end
    return gate.confirm(nil, ("Stop %s, and do that?"):format(m.address))
        or program.fail("DENIED", "canceled; nothing was changed")
end

---@param m PutBackMachine
---@param first string The node to join, or "" to found the cluster.
local function set_data_aside(m, first)
    local pid = node_process.find(m.directory)
    m.service = pid and node_process.service(pid)
    if not node_process.stop(m.directory) then
        program.fail("CONFLICT", m.address .. " still runs, so nothing was changed", "stop it, and repeat the command")
    end
    data_directory.note_way_back(m.directory, first)
    data_directory.set_aside(m.directory, m.label)
end

---@param m PutBackMachine
local function start(m)
    if m.service and shell("systemctl", "start", m.service) then return program.note(m.service .. " runs again.") end
    local words = require("console.connection.cluster").typed_options(m.o)
    if m.o.data then words[#words + 1] = "--data " .. program.shell_word(m.o.data) end
    program.note(("Now start the node as you always do, for example with `%s`."):format(m.service
        and "systemctl start " .. m.service or table.concat({ "usher node --id", m.id, table.unpack(words) }, " ")))
end

---@param m PutBackMachine
---@param live AskedNode
local function join(m, live)
    program.note(("Joins: the cluster that runs at %s."):format(live.address))
    if not approve(m) then return end
    set_data_aside(m, live.address)
    start(m)
    program.note "The node joins by itself. After the last machine, `usher doctor` says what is left to do."
end

--- Returns an empty folder for the sources, and a value for a `<close>` variable that removes it.
---@param m PutBackMachine
local function gathering_folder(m)
    if m.o.dry_run then return files.temporary_folder "usher-restore-" end
    local path = m.profile.archive .. "/put-back-gathering" -- A restore does not look as deep as its folders.
    files.remove(path)
    native.make_folder(m.profile.archive, PRIVATE)
    local is_made, why = native.make_folder(path, PRIVATE)
    if not is_made then program.fail("IO", ("cannot create %s: %s"):format(path, why)) end
    return path, setmetatable({}, { __close = function() files.remove(path) end })
end

--- Returns whether it has founded a cluster, or would have.
---@param m PutBackMachine
local function found(m)
    local path, _ <close> = gathering_folder(m)
    local archive = { profile = m.profile, sources = Sources.new(path) }
    local plan = plans.make(m, archive)
    if not plan then return false end
    local printer, history = printers.new(m.o.format), plan.history
    if not approve(m) then
        printer:print(restoring.report(history.state, true))
        return true
    end
    local restorer <close> = choice.open(archive, history)
    restorer:load(choice.point(history, history.state.index))
    set_data_aside(m, "")
    archive.sources:add_folder(m.profile.archive, m.address) -- It may have grown until the node stopped.
    archive.sources:fetch_newest()
    local kept = ("%s/%s"):format(m.profile.archive, m.label)
    files.rename(path, kept, "remove the cause, and repeat the command")
    -- It has no `folders`, because this node's may have left the history since. The digest identifies that.
    local members = host.json.encode { expected = table.concat(plan.unread, "/"), missing = plan.missing,
        put_back = plan.rest }
    local summary = data_directory.fill(m.directory, function(directory)
        return restorer:write_directory(directory, m.address,
            { closed = true, archive = native.absolute_path(kept), members = members:sub(2, -2) })
    end)
    data_directory.note_way_back(m.directory, nil)
    summary.data, summary.address = m.directory, m.address
    printer:print(restoring.report(summary))
    start(m)
    program.note(("The node carries the rest over from %s. %s`usher doctor` says what is left to do."):format(kept,
        m.profile.nodes[2] and "Run the same command on each other machine. After the last, " or "Then "))
    return true
end

---@param o Invocation
return function(o)
    local profile, id, directory = node_choice.find(o, own_data.only_position)
    if not profile.archive then
        program.fail("CONFLICT", "the profile has no `archive`, so nothing has kept the later changes",
            "if you have a later backup, restore that")
    end
    ---@type PutBackMachine
    local m = { o = o, profile = profile, id = id, address = profile.nodes[id + 1], asked = others.ask(o, profile),
        directory = directory:gsub("(.)/+$", "%1"), label = data_directory.label "put-back" }
    if host.json.decode(profile.json).trial or moved_or_copied.is_copy(m.directory) then
        program.fail("CONFLICT", "this node is a copy", "refresh it, or run `usher promote`")
    end
    local archive, data = native.absolute_path(profile.archive), native.absolute_path(m.directory)
    if archive and data and (archive .. "/"):sub(1, #data + 1) == data .. "/" then
        program.fail("CONFLICT", "the archive is inside the data directory, and would be set aside with it",
            "stop the node, move the archive elsewhere, name that place in the profile, and repeat the command")
    end
    if not o.dry_run then native.adopt_owner(directory) end
    m.data = read_data(m)
    for _, address in ipairs(profile.nodes) do
        local live = m.asked[address]
        if live and live.serves then
            local is_successor = not m.data or live.cluster ~= m.data.cluster and live.index > m.data.index
            if is_successor then return join(m, live) end
        end
    end
    local is_any_behind, first = false, nil
    for _, member in pairs(m.asked) do
        is_any_behind, first = is_any_behind or member.is_behind, first or member.first
    end
    for _, live in pairs(m.asked) do
        -- The node that has the missing changes may never receive the entry that stops the others.
        local is_named = live.address == m.address and first == m.address
        if live.serves and live.cluster == m.data.cluster and not (o.force or is_named) then
            if is_any_behind then
                program.fail("CONFLICT", live.address .. " still sells, so nothing was changed",
                    "repeat the command once `usher doctor` reports the error `restore` there too")
            end
            return program.note(("There is nothing to do: the cluster runs at %s, and has not found that it lacks "
                .. "anything. `usher doctor` says whether it has read the off-site store."):format(live.address))
        end
    end
    if not found(m) then program.note "There is nothing to do: this node's data lacks nothing. Start it as it is." end
end
