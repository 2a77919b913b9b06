--- Records whether a data directory was moved or copied. It runs in the client, while the node is stopped.
--- features/backups/node/mandate.lua reads and writes the same files.
local host = require "base.host"
local native = require "console.native"
local program = require "console.program"
local records = require "features.backups.mandate.record"

local M = {}

local QUESTION = [[
  moved    The original is gone for good, and this node takes its place.
  copied   The original may run. This node sends no mail, payment or webhook until `usher promote`.]]

local function saved_number(directory, name)
    return program.integer((program.try(native.read_text, directory .. "/" .. name) or ""):match "^%d*")
end

local function save(directory, name, text)
    native.adopt_owner(directory)
    os.remove(directory .. "/" .. name)
    require("console.files").create(directory, name, text .. "\n")
end

local function read_record(directory)
    local text = program.try(native.read_text, directory .. "/" .. records.FILE)
    return records.from(text and select(2, pcall(host.json.decode, text)))
end

---@param change fun(record: MandateRecord)
local function change_record(directory, change)
    local record = read_record(directory)
    change(record)
    save(directory, records.FILE, host.json.encode(record))
end

local function need_data(directory, option)
    if native.file_kind(directory .. "/identity") then return end
    program.fail("NOTFOUND", ("%s needs a node's data, but %s has none"):format(option, directory))
end

---@param directory string
---@return boolean
function M.is_copy(directory) return saved_number(directory, "copy") ~= nil end

--- Makes the directory's node a copy until it is promoted.
---@param directory string
function M.mark_as_copy(directory)
    need_data(directory, "--copy")
    if not saved_number(directory, "copy") then save(directory, "copy", os.time() * 1000) end
    change_record(directory, function(record) record.copied = nil end)
end

--- Returns what the options declare. Otherwise it asks at a terminal, if there is a `reason`.
---@param o Invocation
---@param directory string
---@param reason? string
---@return "moved"|"copied"|nil
function M.answer(o, directory, reason)
    local is_copied, is_copy = o.copy or o.copied, saved_number(directory, "copy")
    if o.moved and is_copied then program.usage_error(o, "the data was either moved or copied, so give only one") end
    if o.moved and is_copy then
        program.fail("CONFLICT", directory .. " belongs to a copy; nothing was changed",
            "leave out --moved; to make the copy live, start it and run `usher promote`")
    end
    if o.moved or is_copied then return o.moved and "moved" or "copied" end
    if not reason or is_copy or o.no_console or o.yes or not program.can_edit() then return nil end
    program.say(reason .. "\n" .. QUESTION)
    local answer
    repeat
        io.stdout:write "Type moved or copied: "
        io.stdout:flush()
        answer = (io.stdin:read "l" or program.fail("DENIED", "canceled; nothing was changed")):lower():match "%S+"
    until answer == "moved" or answer == "copied"
    return answer
end

--- Records that the data has come to this machine or has a new address, and what a person has said about that.
---@param directory string
---@param answer? "moved"|"copied"
---@param parted? integer See MandateRecord.
function M.record_move(directory, answer, parted)
    if answer == "copied" then M.mark_as_copy(directory) end
    change_record(directory, function(record)
        record.has_moved, record.parted = true, record.parted or parted
        if answer ~= "moved" then return end
        records.declare(record, os.time() * 1000)
        record.is_declared = true
    end)
    if answer then save(directory, "machine", native.machine_id(directory)) end
end

--- Returns whether the data last ran on another machine, or in another folder.
local function is_from_elsewhere(directory)
    local last = saved_number(directory, "machine")
    return last ~= nil and last ~= native.machine_id(directory)
end

--- Records what the options or a person say before a node starts. With an off-site store, it asks nothing.
---
--- `--moved` may stay in a service's command line, which is cloned with the machine. So it declares nothing if the
--- data's last start had it too.
---@param o Invocation
---@param directory string
function M.before_start(o, directory)
    local has_option, had_option = o.moved, saved_number(directory, "moved")
    local is_elsewhere, reason = is_from_elsewhere(directory), nil
    if is_elsewhere and (has_option and had_option or not saved_number(directory, "last-offsite")) then
        reason = "This data last ran on another machine, or in another folder."
    end
    if has_option and had_option then
        o.moved = nil
        program.note("warning: --moved declares nothing, because the last start had it too; remove it from the "
            .. "command. To declare another move, start the node once without it, and then with it.")
    end
    local answer = M.answer(o, directory, reason)
    if answer == "copied" then M.mark_as_copy(directory) end
    if had_option and not has_option then os.remove(directory .. "/moved") end
    if answer ~= "moved" then return end
    need_data(directory, "--moved")
    local record = read_record(directory)
    if is_elsewhere or record.has_moved or record.is_presumed then M.record_move(directory, answer) end
    if o.moved then save(directory, "moved", os.time() * 1000) end
end

--- Records that the data was restored from an off-site store, so that `doctor` warns if the node has none.
---@param directory string
function M.note_store(directory) save(directory, "last-offsite", os.time() * 1000) end

--- Makes a recovered node begin like a restored one.
---@param directory string
function M.forget_past(directory)
    os.remove(directory .. "/" .. records.FILE)
    os.remove(directory .. "/machine")
end

return M
