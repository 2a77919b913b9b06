--- Builds a commit with optimization, unless that has been done, and returns its executable. The path of a program
--- can take the place of the commit.
---@param commit string
---@return string
return function(commit)
    if (require "luv".fs_stat(commit) or {}).type == "file" then return commit end
    local status, hash = require "spec.support.process".run { "git", "rev-parse", "--verify", commit .. "^{commit}" }
    assert(status == 0, commit .. " is neither a commit nor a program")
    commit = hash:sub(1, 10) -- A name such as HEAD means another commit later.
    local tree = "build/bench/" .. commit
    local program = tree .. "/build/release/usher"
    local cache = require "spec.support.files".read "build/release/CMakeCache.txt"
    local raft = cache:match "USHER_OWN_RAFT:INTERNAL=([^\n]+)" -- Older releases cannot compile libraft themselves.
    local options = raft and ("-DCMAKE_PREFIX_PATH='%s' -DCMAKE_C_STANDARD_INCLUDE_DIRECTORIES='%s/include'")
        :format(raft, raft) or ""
    assert(os.execute(("[ -x %s ] || { mkdir -p %s && git archive %s | tar -C %s -x && cd %s && "
        .. "cmake --preset release %s >/dev/null && cmake --build --preset release --target usher >/dev/null; }")
        :format(program, tree, commit, tree, tree, options)), "cannot build " .. commit)
    return program
end
