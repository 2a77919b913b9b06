--- What `usher plugin` says and asks about a migration.
local cluster = require "console.connection.cluster"
local command = require "console.command"
local gate = require "console.gate"
local host = require "base.host"
local printers = require "console.output.printer"
local program = require "console.program"
local safe_text = require "base.safe_text"

local M = {}

local LISTED_MAX = 20

--- A plugin's data must not send escape sequences to the terminal.
local function note(format, ...) program.note(safe_text.line(format:format(...))) end

local function shown(value) return value == nil and "nothing" or host.json.encode(value) end

--- Prints a PluginMigrationPreview, if there is one.
---@param preview? table
function M.print(preview)
    if not preview then return end
    note("It migrates its data from version %d to %d:", preview.from, preview.to)
    for _, part in ipairs(preview.parts) do
        local tried = part.total and ("%d of "):format(part.examined) or "the first "
        note("  %s (%s%s)", part.kind or "plain keys", part.complete and "" or tried,
            program.counted(part.total or part.examined, part.kind and "record" or "key"))
        for _, example in ipairs(part.examples) do
            note("    %s: %s -> %s", example.id, shown(example.before), shown(example.after))
        end
        for _, field in ipairs(part.lost) do note("    warning: the field '%s' disappears", field) end
        for _, field in ipairs(part.uniform) do
            note("    warning: the field '%s' becomes the same everywhere", field)
        end
    end
    if preview.error then note("  warning: the migration fails: %s", preview.error) end
    if not preview.kept_until then return note "  warning: the replaced data is not kept, so this cannot be undone" end
    note("The replaced data is kept until %s UTC. Until then, `usher plugin rollback` restores it.",
        require("base.time_zone").format("UTC", preview.kept_until):sub(1, 16):gsub("T", " "))
end

local function list_changes(connection, name)
    local count, after = 0, nil
    note("This data of %s has changed since the migration, and would stay in its new shape:", name)
    repeat
        local page = host.json.decode(connection:call { "usher:plugin-changes", name, after and "--after=" .. after })
        for _, change in ipairs(page.changes) do
            count = count + (change.left and 0 or 1)
            local state = change.now == nil and "deleted" or change.before == nil and "no earlier value" or "changed"
            if count <= LISTED_MAX and not change.left then
                note("  - %s %s (%s)", change.kind or "key", change.id, state)
            end
        end
        after = page.after
    until not after
    if count > LISTED_MAX then note("  and %d more", count - LISTED_MAX) end
    note("warning: purchases and other requests that read it may fail until you repair it. See `usher plugin-changes "
        .. "%s`.", name)
end

--- Runs `usher plugin rollback`. If some data cannot be restored, it lists that data and asks.
---@param o Invocation
---@return integer?
function M.roll_back(o)
    local args, is_confirmed = program.without(o.words, { ["--yes"] = true }), program.has_option(o.words, "--yes")
    local status, problem = program.try(command.send, o, program.join({ o.word }, args))
    if not problem then return status end
    local name = args[2]
    if problem.code ~= "DENIED" or not name or name:find "^%-" then error(problem) end
    local connection <close> = cluster.connect(o)
    if cluster.defines(connection, "plugin") then error(problem) end
    local revision = host.json.decode(connection:call { "usher:plugins", name }).revision
    list_changes(connection, name)
    if not is_confirmed and not gate.has_person() then error(problem) end
    if not is_confirmed and not gate.confirm(connection, "Roll back, and restore the rest?") then
        program.fail("DENIED", "nothing was rolled back")
    end
    local printer = printers.new(o.format)
    printer:print(connection:stream(program.join({ "usher:plugin" }, args, { "--yes" },
        program.has_option(args, "--expect") and {} or { "--expect", tostring(revision) }), printer:hooks()))
end

return M
