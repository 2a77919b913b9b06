--- Keeps a copy of the source tree, into which a test of the tests introduces bugs.
local files = require "spec.support.files"
local process = require "spec.support.process"
local uv = require "luv"

local function output_of(script, folder)
    local status, out, err = process.run({ "/bin/bash", "-euc", script }, { cwd = folder, seconds = 300 })
    assert(status == 0, err)
    return out
end

--- Synchronizes the copy with the source tree by content. Unchanged files are not rebuilt, and a bug left behind by an
--- interrupted run is reverted.
---@param folder string A folder in build/.
return function(folder)
    assert(os.execute(("mkdir -p '%s/build'"):format(folder)))
    local is_wanted = {}
    for path in output_of("git ls-files -z --cached --others --exclude-standard"):gmatch "[^\0]+" do
        local stat, copy = uv.fs_stat(path), folder .. "/" .. path
        is_wanted[path] = stat and stat.type == "file"
        if is_wanted[path] and not (uv.fs_stat(copy) and files.read(copy) == files.read(path)) then
            for at in path:gmatch "()/" do uv.fs_mkdir(folder .. "/" .. path:sub(1, at), tonumber("755", 8)) end
            assert(uv.fs_copyfile(path, copy))
        end
    end
    for path in output_of("find . -path ./build -prune -o -type f -printf '%P\\0'", folder):gmatch "[^\0]+" do
        if not is_wanted[path] then assert(os.remove(folder .. "/" .. path)) end
    end
    output_of("find .. -maxdepth 1 -name '*gz' -exec cp -u -t build {} +", folder) -- The build's downloads.
end
