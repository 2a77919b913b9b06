--- Saves the backup that a node streams to the client.
---
--- The bytes go to FILE.part, which is synced, read back to verify every block, and given the name FILE. If the node is
--- stopping or unreachable, the download restarts at the next address. After any other error, FILE.part is removed.
---
--- Invariants:
---   1 FILE is never overwritten. It appears complete and verified, or not at all.
---   2 Only the process that holds the lock on FILE.part changes or removes it.
local native = require "console.native"
local program = require "console.program"
local progress_line = require "console.output.progress_line"

local TRIES_PER_NODE, RETRY_MS = 2, 50
local REPLY_MS = 30000 -- The node may have to catch up with the leader and write a snapshot first.
local SYNC_BYTES = 2 << 20 -- One sync of a whole backup would hold up the log of a node on the same disk.
local HOOKS = { close_on_interrupt = true, activity = "waiting for the node's snapshot" }
local RETRIED = { IO = true, UNREACHABLE = true, NOTREADY = true, BUSY = true }

local NO_SPACE = { "NOSPACE", "free some disk space on this machine, or choose a FILE on another disk" }
local NO_FOLDER = { "NOTFOUND", "create the directory first" }
local NO_RIGHT = { "NOPERM", "choose a directory that you can write to" }
local BAD_NAME = { "BADARG", "choose another name" }
local FILE_ERRORS = {
    ENOSPC = NO_SPACE, EDQUOT = NO_SPACE, EFBIG = NO_SPACE,
    ENOENT = NO_FOLDER, ENOTDIR = NO_FOLDER,
    EACCES = NO_RIGHT, EPERM = NO_RIGHT, EROFS = NO_RIGHT,
    EISDIR = BAD_NAME, EINVAL = BAD_NAME, ELOOP = BAD_NAME, ENAMETOOLONG = BAD_NAME,
    EEXIST = { "CONFLICT", "choose another name" },
}

--- Returns the result of a file operation, or raises its error.
---@return any
local function check(action, path, result, why, number)
    if result ~= nil then return result end
    local code, hint = table.unpack(FILE_ERRORS[native.error_name(number)] or { "IO" })
    program.fail(code, ("cannot %s %s: %s"):format(action, path:sub(1, 250), why), hint)
end

local function explain(problem)
    if problem.code == "CANCELED" then
        problem.message = "interrupted; nothing was written"
    elseif problem.code == "IO" then
        problem.code, problem.hint = "UNREACHABLE", "nothing was written; run the backup again"
    end
end

local function next_frame(connection)
    local frame = connection:next_reply { hooks = HOOKS, silence_ms = REPLY_MS }
        or connection:fail "no response for 30 s"
    if frame.error then error(native.parse_error(frame.error)) end
    if frame[1] ~= "data" and frame[1] ~= "done" then connection:fail "the node sent an unexpected response" end
    return frame
end

local function download_once(connection, option, file, part, progress)
    -- ext4 flushes a truncated file at once when it is closed, which would hold up a node's log on that disk.
    if file:seek "end" ~= 0 then check("write", part, native.truncate(file, 0)) end
    check("write", part, file:seek "set")
    program.amending(explain, connection.send, connection, { "USHER.BACKUP", option })
    while true do
        local kind, bytes, failure, description = table.unpack(program.amending(explain, next_frame, connection))
        if kind == "done" then
            if (failure or "") ~= "" then error(native.parse_error(failure)) end
            return description or ""
        end
        -- After an error, the rest of the backup is unread, so the socket cannot be used again.
        program.amending(function() connection:close() end, check, "write", part, file:write(bytes or ""))
        if not native.was_interrupted() then progress:update(file:seek() // 1000000) end
        if option ~= "--temporary" and file:seek() % SYNC_BYTES < #(bytes or "") then
            program.amending(function() connection:close() end, check, "sync", part, native.sync(file))
        end
    end
end

local function download(connection, option, file, part, progress)
    local description, problem
    for _ = 1, TRIES_PER_NODE * #connection.addresses do
        description, problem = program.try(download_once, connection, option, file, part, progress)
        if description then return description end
        if not RETRIED[problem.code] then break end
        connection:close()
        connection:next_address()
        native.sleep_ms(RETRY_MS)
    end
    error(problem)
end

local function save(connection, path, option)
    local part = path .. ".part"
    local file <close> = check("create", part, native.open_locked(part)) or program.fail("CONFLICT",
        "another backup is writing " .. path, "wait for it to finish, or choose another name")
    local _ <close> = setmetatable({}, { __close = function() os.remove(part) end })
    file:setvbuf "no"
    local progress <close> = progress_line.start "downloading the backup (MB)"
    local description = download(connection, option, file, part, progress)
    -- A temporary backup is verified when it is loaded. Deleting a large synced file can hold up a node's log too.
    if option ~= "--temporary" then
        check("sync", part, native.sync(file))
        progress:stage "verifying the backup"
        native.verify_backup(part)
    end
    check("create", path, native.link_or_rename(part, path))
    return description
end

--- Implements `Connection:backup`.
---@param connection Connection
---@param path string
---@param option? string
---@return string
return function(connection, path, option)
    if native.file_kind(path) then
        program.fail("CONFLICT", path .. " already exists", "choose another name, or remove the file first")
    end
    local description = save(connection, path, option)
    if option == "--temporary" then return description end
    local folder <close> = check("sync the directory of", path, io.open(path:match "^.*/" or "."))
    check("sync the directory of", path, native.sync(folder))
    return description
end
