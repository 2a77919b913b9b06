--- Builds a released commit with optimization, unless that has been done, and returns its executable.
---@param commit string
---@return string
return function(commit)
    local tree = "build/bench/" .. commit
    local program = tree .. "/build/release/usher"
    assert(os.execute(("[ -x %s ] || { mkdir -p %s && git archive %s | tar -C %s -x && cd %s && "
        .. "cmake --preset release >/dev/null && cmake --build --preset release --target usher >/dev/null; }"):format(
        program, tree, commit, tree, tree)), "cannot build " .. commit)
    return program
end
