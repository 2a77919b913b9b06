--- Fetches the files of one commit with the user's `git`, and so with the user's credentials.
---
--- It reads Git's objects and checks nothing out. No hook, filter or conversion of line endings runs, so a commit gives
--- the same files on every machine.
local archive = require "features.sharing.archive"
local files = require "console.files"
local native = require "console.native"
local program = require "console.program"
local shell_word = require "base.shell_word"

local M = {}

-- Git sets these variables for its hooks, where they would lead to the hook's repository. GIT_ALLOW_PROTOCOL also
-- applies to redirects and to the URLs that the user's configuration rewrites.
local GIT = "unset GIT_WORK_TREE GIT_COMMON_DIR GIT_OBJECT_DIRECTORY GIT_ALTERNATE_OBJECT_DIRECTORIES "
    .. "GIT_QUARANTINE_PATH GIT_INDEX_FILE GIT_NAMESPACE; GIT_ALLOW_PROTOCOL=https:ssh:file git"
local NO_SUCH_PROGRAM = 127
local LINK, SUBMODULE = "120000", "160000"
local REFUSED_MODES = { [LINK] = "symbolic link", [SUBMODULE] = "submodule" }
local INSTALLATION = "installation.lua"
local FETCH = { "-c", "maintenance.auto=false", "-c", "gc.auto=0", "fetch", "--quiet", "--no-tags",
    "--no-recurse-submodules" }
local SCHEMES = { https = true, ssh = true, file = true }

--- Runs Git on the repository in the folder `scratch`. Returns its output, or nil and its first error message.
local function git(scratch, args, input)
    local words = { GIT, "--git-dir", shell_word(scratch .. "/git") }
    for _, arg in ipairs(args) do words[#words + 1] = shell_word(arg) end
    local line = ("%s <%s 2>%s"):format(table.concat(words, " "), shell_word(input or "/dev/null"),
        shell_word(scratch .. "/errors"))
    local pipe = assert(io.popen(line))
    local output, succeeded, _, status = pipe:read "a", pipe:close()
    if succeeded then return output end
    if status == NO_SUCH_PROGRAM then program.fail("NOTFOUND", "git is not installed", "run `apt-get install git`") end
    local errors <close> = assert(io.open(scratch .. "/errors"))
    local text = errors:read "a":gsub("warning: [^\n]*\n", "")
    return nil, archive.printable(text:gsub("^fatal: ", ""):match "[^\r\n]+" or "git failed")
end

local function ask_checkout(folder, args)
    local pipe <close> = assert(io.popen(("exec 2>/dev/null; git -C %s %s"):format(shell_word(folder), args)))
    return pipe:read "a"
end

local function must(output, why) return output or program.fail("IO", "git: " .. why) end

--- Tells a URL from a path.
---@param url string
---@return boolean
function M.is_remote(url) return url:find "^[^/]+:" ~= nil end

--- Removes the password or token that a URL may contain. The name of a user of SSH is part of the address.
---@param url string
---@return string
function M.without_credentials(url)
    return (url:gsub("^(%a+://)([^/]*)@", function(scheme, user)
        return scheme:lower() == "ssh://" and ("%s%s@"):format(scheme, user:match "^[^:]*") or scheme
    end))
end

--- Splits URL#REVISION:FOLDER, or raises a Problem. The folder is "" or ends with a slash. A subfolder of a checkout
--- stands for the same subfolder of the commit.
local function parse(word)
    local url, revision, folder = word:match "^(.*)#([^#:]*):?([^#]*)$"
    url = url or word
    local scheme = url:match "^([%w+.-]+)://" or url:match "^([%w+.-]+)::"
    if scheme and not (SCHEMES[scheme] and url:find "^%a+://") or url:find "^%-" or word:find "%c" then
        program.fail("BADARG", "Usher fetches only with https, ssh or a local path")
    elseif not revision or revision == "" then
        program.fail("BADARG", "a Git URL needs a revision", "add a tag, a branch or a commit, as in URL#v1.0")
    elseif revision:find "^[-+]" or revision:find "[%s~^*?[\\]" then
        program.fail("BADARG", ("'%s' is not a tag, a branch or a commit"):format(revision))
    end
    local path = folder:find "[^./]" and (archive.path_of((folder:gsub("^/", "")))
        or program.fail("BADARG", "a hidden folder cannot be installed")) or archive.path_of(folder)
    folder = path and path .. "/" or ""
    if M.is_remote(url) then return url, revision, folder end
    url = native.absolute_path(url) or program.fail("NOTFOUND", "there is no such file or Git repository")
    local prefix = ask_checkout(url, "rev-parse --show-prefix"):match "[^\n]*"
    if (url .. "/"):sub(-#prefix - 1) == "/" .. prefix then
        return url:sub(1, #url - #prefix), revision, prefix .. folder
    end
    return url, revision, folder
end

--- Returns the hash function of the repository at `url`. Git fetches only between repositories with the same one.
local function hash_function(scratch, url)
    local references = git(scratch, { "ls-remote", "--heads", "--tags", "--", url }) -- fetch() reports a failure.
    return #(references or ""):match "^%x*" == 64 and "sha256" or "sha1"
end

--- Fetches a revision, and returns the hash of its commit.
local function fetch(scratch, url, revision)
    local name = "FETCH_HEAD"
    local fetched, why = git(scratch, program.join(FETCH, { "--depth=1", "--", url, revision }))
    if not fetched and revision:find "^%x%x%x%x+$" then
        -- A server cannot look up an abbreviated hash, and may refuse a full one, so this needs the history.
        name = revision
        fetched, why = git(scratch, program.join(FETCH, { "--", url, "refs/heads/*:refs/fetched/heads/*",
            "refs/tags/*:refs/fetched/tags/*" }))
    end
    if not fetched then
        program.fail("NOTFOUND", "git: " .. tostring(why):gsub("%a+://%S+", M.without_credentials),
            "check the URL, the revision and your access")
    end
    local commit = git(scratch, { "rev-parse", "--verify", name .. "^{commit}" })
        or program.fail("NOTFOUND", ("'%s' does not name exactly one commit"):format(revision))
    return (commit:match "%x+")
end

--- Returns the entries of a tree by their paths. Without `main`, only those of a library count.
local function entries_of(scratch, tree, main)
    local listing, entries = git(scratch, { "ls-tree", "-r", "-l", "-z", tree }), {}
    if not listing then return nil end
    for mode, object, size, name in listing:gmatch "(%d+) %a+ (%x+) +(%S+)\t([^\0]+)" do
        local path = archive.path_of(name)
        local counts = path and (main or path:find "%.lua$" or path:find "^lib/luarocks/[^/]+/manifest$")
        if path and counts then entries[path] = { mode = mode, object = object, size = tonumber(size) } end
    end
    return entries
end

--- A folder of a commit, or of a submodule's commit.
---@alias GitPlace { commit: string, folder: string, checkout?: string }

--- Returns the file or the folder that a link or a submodule stands for, or nothing if the commit does not have it. A
--- submodule comes from the checkout, so no other server is asked.
---@param place GitPlace
---@return table? file, GitPlace? folder, string? tree
local function target_of(scratch, place, path, entry)
    local name = place.folder .. path
    if entry.mode == SUBMODULE then
        local checkout = place.checkout and place.checkout .. "/" .. name
        local is_fetched = checkout and native.file_kind(checkout .. "/.git")
            and git(scratch, program.join(FETCH, { "--depth=1", "--", checkout, entry.object }))
        if not is_fetched then return nil end
        return nil, { commit = entry.object, folder = "", checkout = checkout }, entry.object
    end
    os.remove(scratch .. "/link")
    files.create(scratch, "link", ("%s:%s\n"):format(place.commit, name))
    local found = git(scratch, { "cat-file", "--batch-check", "--follow-symlinks" }, scratch .. "/link") or ""
    local object, kind, size = found:match "^(%x+) (%a+) (%d+)\n"
    if kind == "blob" then return { object = object, size = tonumber(size) } end
    if kind ~= "tree" then return nil end
    return nil, { commit = place.commit, folder = name .. "/", checkout = place.checkout }, object
end

--- Returns `entries` with the files that their links and submodules stand for, as a checkout has them.
---@param place GitPlace
---@param is_open table<string, boolean> The trees that are being read. A link to one of them is a cycle.
local function followed(scratch, place, entries, is_open)
    local all, count = {}, 0
    for path, entry in pairs(entries) do
        local file, folder, tree = entry, nil, nil ---@type table?, GitPlace?, string?
        if REFUSED_MODES[entry.mode] then file, folder, tree = target_of(scratch, place, path, entry) end
        if folder and tree and not is_open[tree] then
            is_open[tree] = true
            for name, inner in pairs(followed(scratch, folder, entries_of(scratch, tree, true) or {}, is_open)) do
                all[path .. "/" .. name], count = inner, count + 1
            end
            is_open[tree] = nil
            archive.check_size(count, 0)
        else
            all[path] = file or entry
        end
    end
    return all
end

--- Tells whether a path lies in the folder of a policy or of a plugin, which would be incomplete without it.
local function is_in_project(entries, path)
    for after in ("/" .. path):gmatch "/()" do
        local folder = path:sub(1, after - 2)
        if entries[folder .. "policy.lua"] or entries[folder .. "plugin.lua"] then return true end
    end
    return false
end

--- Returns the name of each file's object, by its path in the folder. An installation shares its folder with whatever
--- else the repository has, so it may have links and submodules.
---@param place GitPlace
local function list(scratch, place, main)
    local folder, objects, count, bytes = place.folder, {}, 0, 0
    local entries = entries_of(scratch, place.commit .. ":" .. folder, main)
        or program.fail("NOTFOUND", "the commit has no folder " .. folder)
    if main == INSTALLATION then
        entries = followed(scratch, place, entries, {})
        for path, entry in pairs(entries) do
            if REFUSED_MODES[entry.mode] and not is_in_project(entries, path) then
                program.note(archive.printable(("%s is left out, because the commit lacks the files of this %s")
                    :format(path, REFUSED_MODES[entry.mode])))
                entries[path] = nil
            end
        end
    end
    if main and not entries[main] then
        local found = archive.folders_with(entries, main)[1]
        program.fail("BADARG", ("there is no %s in %s"):format(main, folder ~= "" and folder or "the top folder"),
            found and ("name its folder, as in URL#REVISION:%s"):format(archive.printable(folder .. found:sub(1, -2))))
    end
    for path, entry in pairs(entries) do
        if REFUSED_MODES[entry.mode] then archive.refuse(path, REFUSED_MODES[entry.mode]) end
        objects[path], count, bytes = entry.object, count + 1, bytes + entry.size
    end
    archive.check_size(count, bytes)
    return objects
end

local function read_objects(scratch, objects)
    local paths, names, contents = {}, {}, {}
    for path, object in pairs(objects) do paths[#paths + 1], names[#names + 1] = path, object .. "\n" end
    files.create(scratch, "wanted", table.concat(names))
    local output, at = must(git(scratch, { "cat-file", "--batch" }, scratch .. "/wanted")), 1
    for _, path in ipairs(paths) do
        local size, first = output:match("^%x+ blob (%d+)\n()", at)
        must(size, "the commit is incomplete")
        contents[path], at = output:sub(first, first + tonumber(size) - 1), first + tonumber(size) + 1
    end
    return contents
end

--- Returns the files of URL#REVISION[:FOLDER] by path, the same address in the form to record, and the commit.
---@param word string
---@param main? string The file that the folder must have, such as "plugin.lua". Without it, returns only the Lua files.
---@param neighbours? fun(files: table<string, string>, folder: string): string[] Names further folders of the commit,
--- each "" or with a slash at its end. Their Lua files are added, and all paths then start at the top of the commit.
---@return table<string, string> files, string origin, string commit, string folder
---@return string? checkout The repository's folder, if it is on this machine.
function M.project(word, main, neighbours)
    local url, revision, folder = parse(word)
    local scratch, _ <close> = files.temporary_folder "usher-git-"
    local hash_option = "--object-format=" .. hash_function(scratch, url)
    must(git(scratch, { "init", "--quiet", "--bare", "--template=", hash_option }))
    local commit = fetch(scratch, url, revision)
    local origin = ("%s#%s%s"):format(M.without_credentials(url), revision, (folder:gsub("(.+)/$", ":%1")))
    local checkout = not M.is_remote(url) and url or nil
    local own = read_objects(scratch, list(scratch, { commit = commit, folder = folder, checkout = checkout }, main))
    if not neighbours then return own, origin, commit, folder, checkout end
    local objects = {}
    for _, other in ipairs(neighbours(own, folder)) do
        local listed = list(scratch, { commit = commit, folder = other })
        for path, object in pairs(listed) do objects[other .. path] = object end
    end
    os.remove(scratch .. "/wanted")
    local all = read_objects(scratch, objects)
    for path, text in pairs(own) do all[folder .. path] = text end
    return all, origin, commit, folder, checkout
end

--- Returns the commit that a folder has checked out, and whether its files differ from it. Returns nil outside Git.
---@param folder string
---@return string? commit, boolean is_modified
function M.checked_out(folder)
    local commit = ask_checkout(folder, "rev-parse --verify --quiet HEAD"):match "^%x+"
    return commit, commit ~= nil and ask_checkout(folder, "status --porcelain -- .") ~= ""
end

--- Returns why Git cannot read the checkout that a folder lies in, as when it belongs to another user.
---@param folder string
---@return string?
function M.refusal(folder)
    local top = native.absolute_path(folder)
    while top and not native.file_kind(top .. "/.git") do top = top:match "^(.*)/" end
    if not top or ask_checkout(folder, "rev-parse --git-dir") ~= "" then return nil end
    return archive.printable(ask_checkout(folder, "rev-parse --git-dir 2>&1"):gsub("^fatal: ", ""):match "[^\n]*")
end

--- Tells how a commit of a checkout stands to another commit. "unknown" is for a shallow clone.
---@param folder string
---@param commit string
---@param other string
---@return "includes"|"precedes"|"lacks"|"unknown"
function M.relation(folder, commit, other)
    if not other:find "^%x+$" then return "unknown" end
    local base = ask_checkout(folder, ("merge-base %s %s"):format(commit, other))
    if base:sub(1, #other) == other then return "includes" end
    if base:sub(1, #commit) == commit then return "precedes" end
    return ask_checkout(folder, "rev-parse --is-shallow-repository") == "false\n" and "lacks" or "unknown"
end

return M
