--- Implements `usher restore`, which creates the first node of a new cluster from a backup or from a point in the log
--- archive. If it fails, it has changed nothing.
local host = require "base.host"
local node_choice = require "console.machine.node_choice"
local printers = require "console.output.printer"
local program = require "console.program"

local function check_arguments(o)
    for _, word in ipairs(o.args) do
        if word == "--no-contacts" then
            program.fail("BADARG", "restore has no option --no-contacts, so its copies have all contact details",
                "`usher init --copy FILE --no-contacts` makes a copy without them")
        elseif word:find "^%-" then
            program.usage_error(o, "restore has no option " .. word)
        end
    end
    if o.offsite and o.backup then
        program.usage_error(o, "restore takes a FILE or --offsite, not both")
    elseif #o.args > 1 or not o.backup and not o["until"] then
        program.usage_error(o, "restore takes one FILE, --until, or both")
    elseif (o.archive or o.cluster or o.history) and not o["until"] then
        program.usage_error(o, (o.archive and "--archive" or o.cluster and "--cluster" or "--history")
            .. " needs --until")
    elseif o.find and o.history then
        program.usage_error(o, "--find searches every history, so leave out --history")
    elseif o.find and o.backup then
        program.usage_error(o, "put the words of --find in quotes; it takes no " .. o.backup)
    end
end

local function print_next_steps(o, address, summary)
    local jobs_paused, can_carry_over = summary.jobs_paused, summary.can_carry_over
    program.note(("This is a new cluster of one node. Start %s, then add the others with `usher add-node ADDR --at "
        .. "%s`, each with an empty data directory."):format(address, address))
    if summary.is_held_too_low then
        program.note "The feature level is held below 5, so start the node once with `usher node --raise-level`."
    end
    if can_carry_over then
        program.note("The archive may have later sales, refunds and erasures. Run `usher carry-over` before "
            .. "`usher jobs resume`.")
    end
    if o.closed then
        program.note "Sales are closed until you run `usher reopen-sales`."
    elseif can_carry_over then
        program.note("Until then, the seats of later sales are on sale again. To prevent that, restore with --closed "
            .. "instead.")
    end
    if jobs_paused then
        program.note("Jobs are paused, so no mail, refund or off-site backup is sent. Review them with `usher jobs`, "
            .. "then run `usher jobs resume`.")
    end
    if jobs_paused and not can_carry_over then
        program.note("If people were erased or keys were revoked after the restored point, first run "
            .. "`usher apply-erasures @FILE`.")
    end
end

--- Downloads the off-site store into the folder o.archive.
local function download(o)
    local only_newest = o.is_temporary and o["until"] == "end" and not o.find
    o.download = program.amending(program.as_failure, require "features.backups.offsite_download", o.offsite, o.archive,
        only_newest)
end

local function run(o)
    o.backup, o["until"] = o.args[1], o["until"] or (o.find or o.offsite) and "end"
    check_arguments(o)
    local profile, id, directory = node_choice.find(o)
    local keys, remover = host.json.decode(profile.json), nil
    o.has_only_recovery_key = keys.master_key and not keys.backup_key
    if o.offsite and not o.archive then
        o.archive, remover = require("console.files").temporary_folder "usher-restore-"
        o.is_temporary = true
    end
    local _ <close> = remover
    if o.offsite then download(o) end
    o.archive = o.archive or profile.archive
    if o["until"] and not o.archive then
        program.usage_error(o, (o.find and "--find" or "--until")
            .. " needs --archive DIR, or `archive` in the profile")
    end
    local printer, address = printers.new(o.format), profile.nodes[id + 1]
    local restoring = require "features.backups.restoring"
    if o.offsite and not o.find then restoring.offer_closed(o) end
    local json, details = program.amending(program.as_failure, o.find and restoring.find or restoring.restore,
        o, profile, o["until"] and restoring.point(o), address, directory)
    printer:print(json, o.find and host.json.encode(details))
    if o.find then return program.note "To undo a command, restore with --until and the index before it." end
    if o.dry_run then return program.note "This state can be restored. Nothing was written." end
    if not o.copy then return print_next_steps(o, address, details) end
    require("console.machine.moved_or_copied").mark_as_copy(directory)
    program.note(("This is a copy. Start %s. It sends nothing until you run `usher promote`."):format(address))
end

---@type Program
return {
    position = 130,
    usage = "usher restore FILE [--data DIR] [--id N] [--config PROFILE] [--closed] [--copy] [--dry-run]   create a "
        .. "new cluster from a backup\n"
        .. "usher restore [FILE] --until INDEX|TIME|end [--archive DIR] [--cluster ID] [--history FOLDER] ...   "
        .. "restore to a point in time\n"
        .. "usher restore --offsite URL [--until INDEX|TIME] [--archive DIR] ...   restore from an S3-compatible "
        .. "store\n"
        .. "usher restore --find WORDS [--until INDEX|TIME] [--archive DIR]   list the archived commands that match\n",
    options = { ["--until"] = "until", ["--archive"] = "archive", ["--cluster"] = "cluster", ["--find"] = "find",
        ["--offsite"] = "offsite", ["--history"] = "history", ["--copy"] = "copy?",
        ["--closed"] = "closed?", ["--dry-run"] = "dry_run?", ["--id"] = "id", ["--config"] = "profile",
        ["--file"] = "file", ["--data"] = "data", ["--user"] = "user", ["-w"] = "format", ["--yes"] = "yes?" },
    run = run,
}
