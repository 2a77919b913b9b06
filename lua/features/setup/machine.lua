--- The files and the node that `usher init` creates on this machine: a service of systemd, or a folder and a child
--- process.
local check_profile = require "console.machine.profile_check"
local files = require "console.files"
local native = require "console.native"
local node_process = require "console.machine.node_process"
local program = require "console.program"
local shell = require "console.machine.shell"

local PRIVATE, READABLE = tonumber("700", 8), tonumber("755", 8)
local USER = "usher"
local JOINING = "joining" -- The file that lists `nodes` until the machine has joined.

--- Closing it stops the child process, and removes the new files unless `keep` was called.
---@class Machine
---@field is_service boolean
---@field folder string
---@field file string The profile.
---@field secrets string A folder.
---@field peers string A folder that the node writes. It outlasts `data`, so an emptied node founds no second cluster.
---@field data string A folder.
---@field nodes string[] This machine's node is the last.
---@field is_joining? boolean An earlier join has written the files, but has not ended.
---@field copy? Profile That of the staging copy which is here already.
---@field listen? string
---@field web string
---@field created string[]
---@field undo? fun() Reverses a change that is no new file.
---@field pid? integer
local Machine = {}
Machine.__index = Machine

local function must_run(hint, ...)
    local ok, output = shell(...)
    if not ok then program.fail("IO", ("`%s` failed: %s"):format(table.concat({ ... }, " "), output), hint) end
end

--- Returns a profile's nodes without those that only its `peers_file` names.
---@param profile Profile
local function listed_nodes(profile)
    local text, nodes = native.read_text(profile.file), {}
    for i, address in ipairs(profile.nodes) do
        if i == 1 or text:find(address, 1, true) then nodes[#nodes + 1] = address end
    end
    return nodes
end

--- Chooses the paths, and fails if an earlier set-up has used them.
---@param folder? string Without it, the node is a service. $DESTDIR then precedes the system's paths.
---@param may_resume boolean Whether to accept the files of an interrupted join.
---@param may_refresh? boolean Whether to accept those of a staging copy.
---@param store? string The URL from which `init` is to restore.
---@return Machine
function Machine.new(folder, may_resume, may_refresh, store)
    local root = os.getenv "DESTDIR" or ""
    local self = setmetatable({ is_service = not folder, created = {} }, Machine)
    if folder and not folder:find "^/" then folder = ("%s/%s"):format(native.absolute_path ".", folder) end
    self.folder = folder and (native.absolute_path(folder) or folder) or root .. "/etc/usher"
    self.data = folder and self.folder .. "/data" or root .. "/var/lib/usher"
    self.file, self.secrets = self.folder .. "/config.lua", self.folder .. "/secrets"
    self.peers = self.folder .. "/peers"
    if native.file_kind(self.file) and native.file_kind(self.folder .. "/" .. JOINING) then
        if not may_resume then
            program.fail("CONFLICT", "this machine has not finished joining a cluster", "run `usher init --join` again")
        end
        self.nodes, self.is_joining = {}, true
        for address in native.read_text(self.folder .. "/" .. JOINING):gmatch "%S+" do
            table.insert(self.nodes, address)
        end
        return self
    end
    if may_refresh and native.file_kind(self.file) then
        self.copy = native.load_profile(self.file)
        self.nodes = listed_nodes(self.copy)
        if require("base.host").json.decode(self.copy.json).trial and self.copy.data == self.data then return self end
        program.fail("CONFLICT", self.file .. " is not the profile of a staging copy, so nothing was changed",
            "make the copy on another machine, or with --dir NEW-FOLDER")
    end
    if store and native.file_kind(self.file) then
        program.fail("CONFLICT", self.file .. " already exists, and init overwrites nothing",
            ("to restore with that profile, run `usher restore --offsite %s --id 0 --closed --file %s`")
                :format(program.shell_word(store), program.shell_word(self.file)))
    end
    for _, path in ipairs { self.file, self.folder .. "/config.json", self.secrets, self.peers, self.data .. "/default",
        self.data .. "/archive" } do
        if native.file_kind(path) or native.read_link(path) ~= "" then
            program.fail("CONFLICT", path .. " already exists, and init overwrites nothing",
                "`usher invite admin --access admin` makes a new set-up link; to start afresh, "
                .. (folder and "use --dir NEW-FOLDER" or "move it away"))
        end
    end
    if self.is_service and not (native.file_kind(self.data) and native.file_kind(root .. "/run/systemd/system")) then
        program.fail("NOTFOUND", "the service needs systemd and Usher's Debian package",
            "add --dir FOLDER to run the node without them")
    end
    return self
end

--- Creates a folder unless it exists.
---@param path string
---@param mode integer
function Machine:make_folder(path, mode)
    if native.file_kind(path) == "folder" then return end
    local ok, why = native.make_folder(path, mode)
    if not ok then program.fail("IO", ("cannot create %s: %s"):format(path, why)) end
    table.insert(self.created, path)
end

--- Writes the profile and its secrets, and returns the validated profile.
---@param text string
---@param secrets table<string, string>
---@return Profile
function Machine:write(text, secrets)
    self:make_folder(self.folder, READABLE)
    self:make_folder(self.secrets, PRIVATE)
    self:make_folder(self.peers, PRIVATE)
    self:make_folder(self.data, PRIVATE)
    table.insert(self.created, self.data .. "/default") -- A restore creates it.
    for name, value in pairs(secrets) do
        if not name:find "^%w[%w_.-]*$" then program.fail("BADARG", "a secret has an invalid file name") end
        files.create(self.secrets, name, value)
        must_run(nil, "sync", self.secrets .. "/" .. name)
    end
    files.create(self.folder, "config.lua", text)
    table.insert(self.created, self.file)
    if self.is_service then
        must_run("install the Debian package", "chgrp", "-R", USER, self.file, self.secrets, self.peers)
        must_run(nil, "chmod", "g=rwx", self.peers)
    end
    must_run(nil, "chmod", "-R", self.is_service and "u=rwX,g=rX,o=" or "u=rwX,go=", self.file, self.secrets)
    must_run(nil, "sync", self.file, self.secrets, self.folder)
    local profile = native.load_profile(self.file)
    check_profile(profile)
    return profile
end

function Machine:keep() self.created, self.undo = {}, nil end

--- Keeps the files, so that another `init --join` can continue until `end_join` is called.
function Machine:begin_join()
    self:end_join()
    files.create(self.folder, JOINING, table.concat(self.nodes, "\n") .. "\n")
    must_run(nil, "sync", self.folder .. "/" .. JOINING, self.folder)
    self:keep()
end

function Machine:end_join() files.remove(self.folder .. "/" .. JOINING) end

--- Says where the node's log is.
---@return string
function Machine:log_hint()
    return self.is_service and ("see `journalctl -u usher@%d`"):format(#self.nodes - 1)
        or ("see %s/node.log"):format(self.data)
end

--- Returns the command that starts the node of a folder.
---@return string[]
function Machine:node_command() return { "usher", "node", "--id", tostring(#self.nodes - 1), "--file", self.file } end

function Machine:start()
    if self.is_service then
        return must_run(self:log_hint(), "systemctl", "enable", "--now", ("usher@%d"):format(#self.nodes - 1))
    end
    local pid, why = native.start_usher(self:node_command(), self.data .. "/node.log", "USHER_INIT_NODE")
    self.pid = pid or program.fail("IO", "cannot start the node: " .. why)
end

--- Stops the node, whoever has started it, and waits until it has let go of its data directory.
---@param directory string
function Machine:stop(directory)
    if self.is_service then must_run(self:log_hint(), "systemctl", "stop", ("usher@%d"):format(#self.nodes - 1)) end
    if not node_process.stop(directory) then
        program.fail("CONFLICT", "the copy's node still runs, so nothing was changed", "stop it, and try again")
    end
end

--- Fails if the child process has ended, and quotes the error with which its log ends.
---@param may_stop? boolean Whether to accept a clean stop, after which `pid` is nil.
function Machine:check_running(may_stop)
    if not self.pid then return end
    local has_exited, has_succeeded = native.has_exited(self.pid)
    if not has_exited then return end
    self.pid = nil
    if may_stop and has_succeeded then return end
    local log = program.try(native.read_text, self.data .. "/node.log") or ""
    local reason = ("\n" .. log:sub(-4096)):match "\n(%u+ [^\n]*)\n$"
    program.fail("IO", "the node has stopped" .. (reason and ": " .. reason or ""), self:log_hint())
end

function Machine:__close()
    if self.pid then native.stop_child(self.pid) end
    while self.pid and not native.has_exited(self.pid) do native.sleep_ms(20) end
    if self.undo then program.try(self.undo) end
    for _, path in ipairs(self.created) do files.remove(path) end
end

return Machine
