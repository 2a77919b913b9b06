--- Downloads the archive from an off-site store, for `usher restore --offsite`.
local native = require "console.native"
local offsite_files = require "features.backups.offsite_files"
local offsite_reader = require "features.backups.offsite_reader"
local program = require "console.program"
local s3 = require "base.s3"

local M = {}

local function variable(name)
    local value = os.getenv(name)
    return value ~= "" and value or nil
end

--- Returns the store's settings, which have the same rules as those of a profile.
---@param url string
---@return S3Account
function M.account(url)
    local catalog = require "features.settings.catalog"
    local texts = { ["offsite.url"] = url, ["offsite.region"] = variable "AWS_REGION" or "us-east-1" }
    for key, name in pairs { key_id = "AWS_ACCESS_KEY_ID", secret = "AWS_SECRET_ACCESS_KEY" } do
        texts["offsite." .. key] = variable(name) or program.fail("BADARG", "--offsite needs the store's access key",
            "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and AWS_REGION unless it is us-east-1")
    end
    local account, problem = catalog.build(catalog.find("offsite.url").group, texts)
    return account or program.fail("BADARG", problem --[[@as string]])
end

local function sender(server)
    local function send(request)
        local headers = {}
        for name, value in pairs(request.headers) do headers[#headers + 1] = name .. ": " .. value end
        local ok, status, body = pcall(server.get, server, request.url, headers)
        if native.was_interrupted() then program.fail("CANCELED", "interrupted") end
        if ok then return { status = status, body = body } end
        return nil, status.message
    end
    return s3.patient(send, native.sleep_ms, true)
end

--- Connects to a store. The connection ends once the result is garbage.
---@param account S3Account|{ ca: string? }
---@return S3Folder
function M.open(account)
    local server = native.http_server(account.url:match "^https?://[^/]+", account.ca or variable "AWS_CA_BUNDLE")
    return s3.open(account, sender(server), function() return os.time() * 1000 end)
end

local function check(path, ok, why) return ok or program.fail("IO", ("cannot write %s: %s"):format(path, why)) end

local function write_part(folder, name, offset, bytes)
    local path = folder .. "/" .. name
    native.make_folder(path:match "^(.*)/", tonumber("700", 8))
    local out <close> = check(path, io.open(path, offset == 0 and "wb" or "ab"))
    check(path, out:write(bytes))
    check(path, out:flush())
end

---@class OffsiteDownload
---@field url string
---@field stored table<string, OffsiteFile> What the store has.
---@field lost string[] What offsite_reader.read has reported.
---@field add_older fun(): boolean Downloads the files that were skipped, and returns whether there were any.

--- Writes the store's archive into `folder`.
---@param url string
---@param folder string It is created if its parent exists.
---@param only_newest boolean Whether to skip what precedes the newest full backups.
---@return OffsiteDownload
function M.fetch(url, folder, only_newest)
    local account, is_fetched = M.account(url), {}
    local download = { url = account.url, lost = {} }
    local function fetch(is_short)
        local store, files = M.open(account), {}
        download.stored = download.stored or offsite_files.list(store)
        for _, file in ipairs(offsite_reader.choose(download.stored, { only_newest = is_short })) do
            files[#files + 1], is_fetched[file] = not is_fetched[file] and file or nil, true
        end
        if not files[1] then return false end
        program.note(("downloading %s from %s"):format(program.counted(#files, "file"), account.url))
        native.make_folder(folder, tonumber("700", 8))
        download.lost = program.join(download.lost,
            offsite_reader.read(store, files, function(...) write_part(folder, ...) end))
        return true
    end
    function download.add_older() return fetch(false) end
    if not fetch(only_newest) then
        program.fail("NOTFOUND", account.url .. " has no backup", "give the same address as in `offsite.url`")
    end
    return download
end

return M
