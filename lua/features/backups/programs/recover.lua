--- Implements `usher recover`.
local native = require "console.native"
local program = require "console.program"
local recovery = require "features.backups.recovery"

local DIRECTORIES_MAX = 64 -- The same as CLUSTER_MEMBERS_MAX in src/base/limits.h.

--- Gives a single node a new address, and renames its data directory if that is named after an address.
local function change_address(o)
    require("console.connection.address").split("--address", o.address)
    if #o.args ~= 1 then program.usage_error(o, "--address takes one data directory") end
    local old = native.absolute_path(o.args[1]) or o.args[1]
    local new = old:gsub("[^/]+:%d+$", o.address)
    if new ~= old and native.file_kind(new) then
        program.fail("CONFLICT", new .. " already exists", "move it away; nothing was changed")
    end
    require("console.machine.moved_or_copied").ask(o.args[1])
    program.amending(program.as_failure, recovery.change_address, o.args[1], o.address)
    local _, why = os.rename(old, new)
    if new ~= old and why then program.fail("IO", "cannot rename " .. why, "rename it to " .. new) end
    program.say(("Done: the data is in %s. Put %s into the profile's `nodes`, and start the node.")
        :format(new, o.address))
end

---@type Program
return {
    position = 140,
    usage = "usher recover DATADIR [OTHER-DATADIR...] [--offsite URL] [--archive DIR] [--yes]   recover after losing "
        .. "a majority of nodes\n"
        .. "usher recover DATADIR --address HOST:PORT   give a stopped single node a new address\n",
    options = { ["--id"] = "id", ["--config"] = "profile", ["--file"] = "file", ["--data"] = "data",
        ["--user"] = "user", ["-w"] = "format", ["--yes"] = "yes?", ["--address"] = "address",
        ["--offsite"] = "offsite", ["--archive"] = "archive" },
    run = function(o)
        for _, word in ipairs(o.args) do
            if word:find "^%-" then program.usage_error(o, "recover has no option " .. word) end
        end
        if o.address then return change_address(o) end
        o.password = native.read_password(o.user)
        if #o.args == 0 or #o.args > DIRECTORIES_MAX then
            program.fail_with_usage("usher: recover takes the data directory of a stopped node\n\n"
                .. "usher recover DATADIR [OTHER-DATADIR...] [--offsite URL] [--archive DIR] [--yes]\n")
        end
        -- It has the keys of the backups. Root may be the only one who can read it, so it is loaded first.
        local profile = (o.offsite or o.archive) and require("console.machine.node_choice").find(o)
        program.amending(program.as_failure, recovery.run, o, profile)
    end,
}
