-- Checks the built manual: `lua5.4 .ci/check-site.lua DIRECTORY`. MkDocs itself reports links to missing pages. This
-- also reports links to missing headings, and pages that the navigation in .ci/mkdocs.yml does not list.
local site = assert(arg[1], "usage: check-site.lua DIRECTORY")

local function read(path)
    local file <close> = io.open(path)
    return file and file:read "a"
end

---@return string[] paths The files under `directory` that match `pattern`, relative to it.
local function find(directory, pattern)
    local paths, listing = {}, assert(io.popen(("find '%s' -name '%s' -printf '%%P\\n'"):format(directory, pattern)))
    for path in listing:lines() do paths[#paths + 1] = path end
    listing:close()
    table.sort(paths)
    return paths
end

-- Returns the path that the relative link `target` on `page` refers to.
local function resolve(page, target)
    if target == "" then return page end
    local parts = {}
    for part in (page:gsub("[^/]*$", "") .. target):gmatch "[^/]+" do
        if part == ".." and #parts > 0 then parts[#parts] = nil elseif part ~= "." then parts[#parts + 1] = part end
    end
    return table.concat(parts, "/")
end

local problems, links = 0, 0
local function report(...)
    problems = problems + 1
    io.stderr:write(string.format(...), "\n")
end

local pages, html, ids = find(site, "*.html"), {}, {}
for _, page in ipairs(pages) do
    html[page], ids[page] = read(site .. "/" .. page), {}
    for id in html[page]:gmatch ' id="([^"]+)"' do ids[page][id] = true end
end

for _, page in ipairs(pages) do
    for link in (html[page]:match "<article.*</article>" or ""):gmatch '<a [^>]-href="([^"]*)"' do
        if not link:find "^%a+:" then
            local target, anchor = link:match "^([^#]*)#?(.*)$"
            local path = resolve(page, target)
            links = links + 1
            if not html[path] and not read(site .. "/" .. path) then
                report("%s: the link %s leads to no file", page, link)
            elseif anchor ~= "" and not (ids[path] or {})[anchor] then
                report("%s: the link %s leads to no heading", page, link)
            end
        end
    end
end

local navigation = read ".ci/mkdocs.yml"
for _, page in ipairs(find("docs", "*.md")) do
    if not navigation:find(" " .. page .. "\n", 1, true) then
        report("docs/%s is not listed in .ci/mkdocs.yml", page)
    end
end

print(("site: %d pages, %d links, %d problems"):format(#pages, links, problems))
os.exit(links > 0 and problems == 0)
