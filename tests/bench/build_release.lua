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
    local raft_status, raft, problem = require "spec.support.process".run({ "tests/stock_raft.sh" }, { seconds = 600 })
    assert(raft_status == 0, problem)
    local options = raft:gsub("([^\n]+)\n", "'%1' ")
    assert(os.execute(("[ -x %s ] || { mkdir -p %s && git archive %s | tar -C %s -x && cd %s && "
        .. "cmake --preset release %s >/dev/null && cmake --build --preset release --target usher >/dev/null; }")
        :format(program, tree, commit, tree, tree, options)), "cannot build " .. commit)
    return program
end
