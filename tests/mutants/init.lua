--- The mutants that `./dev mutate` applies, one at a time. Every other file in this folder lists the mutants of
--- one module. Each entry has these fields:
---   name        The name to pass to `./dev mutate`.
---   breaks      The guarantee that the mutant violates.
---   file        The source file to change.
---   from, to    The text to replace, which must occur exactly once in the file, and its replacement. Without them,
---               the file is emptied.
---   test, spec  Either the C test program or the busted file to run.
---   case        The test that must fail: a C test's name, or part of a busted title.
---   seconds     The timeout of the test run (optional).
---
--- This file adds `paths`: the files whose change can let the mutant survive.
---
--- When the code changes, update `from` so that the mutant violates the same guarantee. Never delete an entry just
--- because its text no longer matches.
local test_sources = {}
local sources <close> = assert(io.popen("ls tests/unit/*/test_*.c"))
for path in sources:lines() do test_sources[path:match "([^/]+)%.c$"] = path end

local mutants = {}
local listing <close> = assert(io.popen("ls tests/mutants/*.lua"))
for path in listing:lines() do
    if path ~= "tests/mutants/init.lua" then
        for _, mutant in ipairs(dofile(path)) do
            if not mutant.from then
                local file <close> = assert(io.open(mutant.file))
                mutant.from, mutant.to = file:read "a", ""
            end
            mutant.paths = { mutant.file, path, mutant.spec or test_sources[mutant.test] }
            mutants[#mutants + 1] = mutant
        end
    end
end
return mutants
