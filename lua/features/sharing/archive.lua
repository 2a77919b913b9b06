--- Reads the files of a plugin or a policy from an archive, in memory. It raises a Problem for an archive that it
--- cannot accept as a whole.
local codecs = require "base.codecs"
local safe_text = require "base.safe_text"
local tar = require "base.tar"
local zip = require "base.zip"

--- The limits apply to an archive before and after unpacking, and to a folder in Git.
local M = { BYTES_MAX = 16 * 1024 * 1024, FILES_MAX = 4096 }

local PATH_BYTES_MAX = 1000
local TYPE_BITS, SYMBOLIC_LINK = 0xf000, 0xa000
local OTHER_FORMATS = { ["BZh"] = "bzip2", ["\xfd7zXZ"] = "xz", ["\x28\xb5\x2f\xfd"] = "zstd", ["7z\xbc\xaf"] = "7-Zip",
    ["Rar!"] = "RAR" }

---@return any nothing It never returns.
local function fail(code, hint, format, ...) error({ code = code, message = format:format(...), hint = hint }, 0) end

local function damaged()
    return fail("BADARG", "download or create it again", "the archive is damaged or incomplete")
end

M.printable = safe_text.lines

local function quoted(name) return "'" .. safe_text.line(name:sub(1, 100)) .. "'" end

--- Raises TOOBIG if one of the limits is exceeded.
---@param count integer
---@param bytes integer
function M.check_size(count, bytes)
    if count <= M.FILES_MAX and bytes <= M.BYTES_MAX then return end
    fail("TOOBIG", "leave out the files that Usher does not need", "it holds more than %s",
        count > M.FILES_MAX and M.FILES_MAX .. " files" or (M.BYTES_MAX >> 20) .. " MiB")
end

--- Returns an entry's path without "." and repeated slashes, or nil for a hidden file, which no bundle has.
---@param name string
---@return string?
function M.path_of(name)
    local parts, is_hidden, leaves = {}, false, name:find "^[/\\]" ~= nil
    for part in name:gmatch "[^/\\]+" do
        leaves = leaves or part == ".." or not parts[1] and part:find "^%a:" ~= nil
        is_hidden = is_hidden or part:find "^%.." ~= nil or part == "__MACOSX"
        if part ~= "." then parts[#parts + 1] = part end
    end
    if leaves then fail("BADARG", "do not install it", "the path %s leads outside its folder", quoted(name)) end
    if is_hidden or not parts[1] then return nil end
    if name:find "%c" or #name > PATH_BYTES_MAX then
        fail("BADARG", "rename the file", "the path %s is too long or has control characters", quoted(name))
    end
    return table.concat(parts, "/")
end

--- Raises the error for an entry that is neither a file nor a folder.
---@param name string
---@param kind string
function M.refuse(name, kind)
    fail("BADARG", "replace it with ordinary files", "%s is a %s, which Usher does not install", quoted(name), kind)
end

local function zip_entries(bytes)
    local entries, total = {}, 0
    for i, entry in ipairs(zip.entries(bytes) or damaged()) do
        total = total + entry.size
        M.check_size(0, total)
        if entry.encrypted then fail("BADARG", "unpack it, and name the folder", "the archive needs a password") end
        local kind = entry.name:find "/$" and "folder" or entry.mode & TYPE_BITS == SYMBOLIC_LINK and "symbolic link"
        entries[i] = { name = entry.name, kind = kind or "file", text = not kind and (zip.unpack(bytes, entry)
            or fail("BADARG", "unpack it, and name the folder", "%s is damaged, or is not compressed with Deflate",
                quoted(entry.name))) }
    end
    return entries
end

local function entries_of(bytes)
    M.check_size(0, #bytes)
    if bytes:find "^\x1f\x8b" then
        bytes = codecs.gunzip(bytes, M.BYTES_MAX + 1) or damaged()
        M.check_size(0, #bytes)
    end
    if tar.is_tar(bytes) then return tar.entries(bytes) or damaged() end
    if bytes:find "^PK" then return zip_entries(bytes) end
    for magic, name in pairs(OTHER_FORMATS) do
        if bytes:sub(1, #magic) == magic then
            fail("BADARG", "unpack it, and name the folder", "Usher does not read the format %s", name)
        end
    end
    return fail("BADARG", bytes:find "^%s*<" and "it looks like a web page, so check the download's address" or nil,
        "the file is not a .tar.gz, .tar or .zip archive")
end

--- Returns the contents of an archive's files by path.
---@param bytes string
---@return table<string, string>
function M.read(bytes)
    local files, count, total = {}, 0, 0
    for _, entry in ipairs(entries_of(bytes)) do
        local path = M.path_of(entry.name)
        if path and entry.kind ~= "folder" then
            local text = entry.text or entry.target and files[M.path_of(entry.target)]
                or M.refuse(entry.name, entry.kind)
            if files[path] and files[path] ~= text then
                fail("BADARG", "create the archive again", "the archive has two different files %s", quoted(path))
            end
            files[path], count, total = text, count + 1, total + #text
            M.check_size(count, total)
        end
    end
    return files
end

--- Returns the outermost folders that have the file `main`, in order. Each is "" or ends with a slash.
---@param files table<string, any>
---@param main string
---@return string[]
function M.folders_with(files, main)
    local found, least = {}, math.huge
    for path in pairs(files) do
        local folder, name = path:match "^(.-)([^/]*)$"
        local _, depth = folder:gsub("/", "")
        if name == main and depth < least then found, least = {}, depth end
        if name == main and depth == least then found[#found + 1] = folder end
    end
    table.sort(found)
    return found
end

--- Returns the files of the one project in an archive, which may be inside folders, by their paths in the project.
---@param bytes string
---@param main string The file that marks the project, such as "plugin.lua".
---@return table<string, string>
function M.project(bytes, main)
    local all, files = M.read(bytes), {}
    local folder, other = table.unpack(M.folders_with(all, main), 1, 2)
    if not folder then fail("BADARG", nil, "the archive has no %s", main) end
    if other then
        fail("BADARG", "unpack it, and name one of the folders", "the archive has a %s in both %s and %s", main,
            quoted(folder), quoted(other))
    end
    for path, text in pairs(all) do
        if path:sub(1, #folder) == folder then files[path:sub(#folder + 1)] = text end
    end
    return files
end

return M
