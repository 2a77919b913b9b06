--- Implements `usher restore`, which creates the first node of a new cluster from a backup or from a point in the log
--- archive. If it fails, it has changed nothing.
local copy_archives = require "features.backups.copy_archives"
local host = require "base.host"
local native = require "console.native"
local node_choice = require "console.machine.node_choice"
local printers = require "console.output.printer"
local program = require "console.program"

local function check_arguments(o)
    if o.no_contacts then
        program.fail("BADARG", "restore has no option --no-contacts, so its copies have all contact details",
            "`usher init --copy FILE --no-contacts` makes a copy without them")
    elseif o.offsite and o.backup then
        program.usage_error(o, "restore takes a FILE or --offsite, not both")
    elseif not o.backup and not o["until"] then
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
        program.note "The feature level is held below 9, so start the node once with `usher node --raise-level`."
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
        program.note "If the off-site store may have later sales, first run `usher carry-over`, which adds them."
        program.note("If people were erased or keys were revoked after the restored point, first run "
            .. "`usher apply-erasures @FILE`.")
    end
end

--- Downloads the off-site store into the folder o.archive.
local function download(o)
    local only_newest = o.is_temporary and o["until"] == "end" and not o.find
    o.download = program.amending(program.as_failure, require("features.backups.offsite_download").fetch, o.offsite,
        o.archive, only_newest)
end

local function choose_archive(o, profile, is_trial)
    local own = is_trial and profile.archive and ("%s/%s"):format(profile.archive, copy_archives.FOLDER)
    o.archive = o.archive or own and native.file_kind(own) and own or profile.archive
    if is_trial or o.copy or o.find or o.dry_run then return end
    for _, path in pairs { o.archive, o.backup and ((native.absolute_path(o.backup) or ""):gsub("[^/]*$", "")) } do
        local message, hint = copy_archives.objection(native.absolute_path(path) or path)
        if message then program.fail("CONFLICT", message, hint .. ", or add --copy") end
    end
end

local function go_back(o)
    for _, name in ipairs { "until", "archive", "find", "copy", "no-contacts" } do
        if o[name:gsub("-", "_")] then program.usage_error(o, "--put-back takes no --" .. name) end
    end
    if o.args[1] then program.usage_error(o, "--put-back takes no FILE") end
    program.amending(program.as_failure, require "features.backups.way_back.steps", o)
end

local function run(o)
    if o.put_back then return go_back(o) end
    if o.force then program.usage_error(o, "--force needs --put-back") end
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
    choose_archive(o, profile, keys.trial)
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
    position = 130, client = "config file user w", since = "0.1.0", summary = "Create a new cluster from a backup",
    description = "Creates the data directory of a new one-node cluster from a [backup](../operate/backup.md). The "
        .. "directory must be empty, except with `--put-back`. Start the node afterwards, and add the others with "
        .. "`add-node`. The new cluster's jobs are paused until `jobs resume`.",
    example = "usher restore monday.usher --id 0 --data restored",
    args = { { "file", "file", optional = true,
        help = "the backup file. With `--until`, it defaults to a backup in the archive" } },
    options = {
        { "until", "string", meta = "POINT",
            help = "continues with the [archived log](../operate/recover.md#choose-the-point) up to a log index, a "
            .. "time with an offset, or `end`, and lists the orders and payments after that point" },
        { "archive", "file", meta = "DIR", help = "the archive to read. It defaults to the profile's `archive`" },
        { "offsite", "string", meta = "URL", help = "first downloads the archive from this S3-compatible store" },
        { "cluster", "string", meta = "ID", help = "the cluster to restore, if the archive holds unrelated ones" },
        { "history", "string", meta = "FOLDER",
            help = "a node's folder whose history to restore, if the folders differ" },
        { "find", "string", meta = "WORDS",
            help = "restores nothing, and lists the newest 200 archived commands that match all words" },
        { "put-back", "bool", help = "the [way back](../operate/recover.md#a-node-was-put-back-from-an-image) after "
            .. "machines were put back from an image. It stops the node, and sets its data aside" },
        { "force", "bool", help = "with `--put-back`, go on despite the reasons for a refusal" },
        { "copy", "bool", help = "makes the new cluster a [copy](../operate/copies.md), until `usher promote`" },
        { "closed", "bool", help = "closes all events until `reopen-sales`" },
        { "yes", "bool", help = "do not ask whether to close the events, or to carry out the plan" },
        { "dry-run", "bool", help = "verifies the state and prints the result, but writes nothing" },
        { "id", "string", meta = "N", help = "the position of the node's address in the profile's `nodes`" },
        { "data", "file", meta = "DIR", help = "the node's data directory. Defaults to `data/PROFILE/ADDRESS`" },
        { "no-contacts", "bool" },
    },
    run = run,
}
