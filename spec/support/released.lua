--- The released versions, which `./dev t spec/released` and `./dev proof` build from the Git history.
--- Each entry has the release's `version`, `feature_level`, source `tree` and executable (`program`).
local releases = {
    { version = "0.1.0", commit = "bb491b8", feature_level = 1 },
    { version = "0.2.0", commit = "b86cdf2", feature_level = 2 },
    { version = "0.3.0", commit = "4cc4038a", feature_level = 3 },
    { version = "0.4.0", commit = "2c401e68", feature_level = 4 },
}

for _, release in ipairs(releases) do
    release.tree = "build/released/" .. release.commit
    -- A spec needs only the builds that it uses.
    setmetatable(release, { __index = function(_, key)
        if key ~= "program" then return nil end
        local program = release.tree .. "/build/dev/usher"
        assert(require("luv").fs_access(program, "x"), program .. " is missing: run `./dev t spec/released`")
        return program
    end })
end

return releases
