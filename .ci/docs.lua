-- Writes the generated pages of the manual, and one C header. Run it as `./dev docs`, from the project's directory.
--
--   lua5.4 .ci/docs.lua [--check] [GENERATOR...]
--
-- With --check it writes nothing and fails if a page is out of date. Without names it runs every generator.
--
-- A generator is a file .ci/docs/NAME.lua that returns a DocsGenerator. Code that generators share is in
-- .ci/docs/lib/, and they load it with `require "lib.NAME"`.

---@class DocsGenerator
---@field page string The path of the page, relative to the project's directory.
---@field text fun(): string Returns the page's content. Raises an error if a description is missing.

package.path = ".ci/docs/?.lua;" .. package.path

---@return string[] names The names of all generators, sorted.
local function all_generators()
    local names, listing = {}, assert(io.popen "ls .ci/docs")
    for file in listing:lines() do names[#names + 1] = file:match "^(.+)%.lua$" end
    listing:close()
    return names
end

---@param path string
---@return string? text Nil if the file does not exist.
local function read(path)
    local file <close> = io.open(path)
    return file and file:read "a"
end

--- Runs one generator. Raises an error if it fails, or if `check` is set and the page is out of date.
---@param name string
---@param check boolean
local function run(name, check)
    local generator = dofile((".ci/docs/%s.lua"):format(name))
    local text = generator.text()
    if read(generator.page) == text then return end
    if check then error(generator.page .. " is out of date: run ./dev docs", 0) end
    assert(os.execute(("mkdir -p '%s'"):format(generator.page:match "^(.*)/")))
    local file <close> = assert(io.open(generator.page, "w"))
    assert(file:write(text))
    print("wrote " .. generator.page)
end

local check = arg[1] == "--check"
local names = { table.unpack(arg, check and 2 or 1) }
if #names == 0 then names = all_generators() end

local failures = 0
for _, name in ipairs(names) do
    local ok, message = pcall(run, name, check)
    if not ok then
        failures = failures + 1
        io.stderr:write((".ci/docs/%s.lua: %s\n"):format(name, message))
    end
end
if failures > 0 then os.exit(1) end
print(("docs: %d generated %s current"):format(#names, #names == 1 and "page is" or "pages are"))
