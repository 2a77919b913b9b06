--- Runs the examples of a page of the manual, from top to bottom, against a new cluster.
---
--- A `lua` block whose first line is a comment with a file name, such as `-- mine/policy.lua`, is saved as that file.
--- In a `console` block, each line after `$ ` is run in a shell, and its output must equal the lines below it. A
--- last line of `...` stands for any further output. Values that differ between runs, such as times, are ignored.
--- A line after a prompt such as `node0(leader)@default> ` or `...> ` is typed into one console, in a real terminal.
---
--- A comment such as `<!-- part: codes -->` divides a page into parts whose examples are independent of each other.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"
local uv = require "luv"

local M = {}

local ORDER_ID = "%f[%w]" .. ("[0-9A-HJKMNP-TV-Z]"):rep(13) .. "%f[^%w]"

--- Patterns of the values that differ between runs, and their replacements.
local VARIABLE = {
    { "%d%d%d%d%-%d%d%-%d%dT%d%d:%d%d:%d%dZ", "<time>" },
    { '"(%l+_at)":%d+', '"%1":<time>' },
    { "^until_ms%s.*", "until_ms <time>" },
    { ("%x"):rep(12) .. "%x*", "<hash>" },
    { '"index":%d+', '"index":<n>' },
    { "^index%s+%d+", "index <n>" },
    { "^requests%s+%d+", "requests <n>" },
    { "^same%s+%d+", "same <n>" },
    { "of the last %d+ requests, %d+", "of the last <n> requests, <n>" },
    { "^%d+%.r?%d+(%s+<time>)", "<request>%1" },
    { "^term%s+%d+", "term <n>" },
    { "^commit_ms%s.*", "commit_ms <n>" },
    { "^latency_ms%s.*", "latency_ms <n>" },
    -- A rule's cost includes what it allocates, such as a stack that the garbage collector has just shrunk.
    { "^%s*(max_per_customer)%s+%d+$", "%1 <cost>" },
    { "^%s*(with%-adult)%s+%d+$", "%1 <cost>" },
    { "localhost:%d+", "<address>" },
    { "voter%s+%a+%s+%d+", "voter <leader> <n>" },
    { ": [%d.]+ seconds$", ": <n> seconds" },
    { "^author%s.*", "author <name>" },
    { "^%(error%) ", "" }, -- redis-cli prints this only on a terminal
    { "%s+$", "" },
    { "%s+", " " }, -- the width of a column depends on its values
}

--- Returns a line without its variable values, and appends the order IDs in it to `orders`.
local function normalize(line, orders)
    line = line:gsub(ORDER_ID, function(id)
        orders[#orders + 1] = id
        return "<order>"
    end)
    for _, pair in ipairs(VARIABLE) do line = line:gsub(pair[1], pair[2]) end
    return line
end

--- Returns the text of a page, or of one part if `page` has the form `PATH:PART`.
function M.read(page)
    local path, part = page:match "^(.*):(.*)$"
    if not path then return files.read(page) end
    for name, text in (files.read(path):gsub("<!%-%- part: ", "\0")):gmatch "\0(%S+) %-%->([^\0]*)" do
        if name == part then return text end
    end
    error(("%s has no part %s"):format(path, part))
end

--- Adds a line of a console block to `steps`. A line with a prompt is a new step, and others are its output.
function M.add_console_line(steps, line)
    local prompt, typed = line:match "^(%w+%b()@default>) (.*)"
    if line:find("^%$ ") then
        steps[#steps + 1] = { command = line:sub(3), lines = {} }
    elseif prompt then
        steps[#steps + 1] = { command = typed, prompt = prompt, lines = {} }
    elseif line:find "^ *%.%.%.> " then
        steps[#steps].command = steps[#steps].command .. "\n" .. line:match "> (.*)"
    elseif line == "..." then
        steps[#steps].truncated = true
    else
        table.insert(steps[#steps].lines, line)
    end
end

--- Returns a page's steps in order. Each is `{ path, text }` or `{ command, prompt, lines, truncated }`.
local function steps_of(text)
    local steps = {}
    for language, block in text:gmatch("\n```(%l+)\n(.-\n)```") do
        local path = language == "lua" and block:match("^%-%- ([%w_./]+%.lua)\n")
        if path then steps[#steps + 1] = { path = path, text = block } end
        for line in (language == "console" and block or ""):gmatch("[^\n]+") do
            M.add_console_line(steps, line)
        end
    end
    return steps
end

--- Returns true if `output` is what the page shows, or else nil and the difference. Records in `ids` which
--- order ID of this run corresponds to each order ID on the page.
function M.compare(step, output, ids)
    local lines = {}
    for line in output:gmatch("[^\n]+") do lines[#lines + 1] = line end
    for i = 1, step.truncated and #step.lines or math.max(#lines, #step.lines) do
        local shown, actual = {}, {}
        if normalize(step.lines[i] or "", shown) ~= normalize(lines[i] or "", actual) then
            return nil, ("line %d of `%s` should be\n%s\nbut the output is\n%s"):format(
                i, step.command, step.lines[i] or "(absent)", output)
        end
        for k, id in ipairs(shown) do
            if (ids[id] or actual[k]) ~= actual[k] then
                return nil, ("`%s` should print the order %s again:\n%s"):format(step.command, ids[id], output)
            end
            ids[id] = actual[k]
        end
    end
    return true
end

local Reader = {}
Reader.__index = Reader

--- Runs a shell command in the cluster's directory. Returns its exit status and all of its output.
function Reader:shell(command)
    local nodes = self.cluster.nodes
    command = command:gsub(ORDER_ID, self.ids):gsub("%f[%d]([68])00([0-2])%f[%D]", function(kind, node)
        return kind == "6" and nodes[tonumber(node) + 1].port or self.web_port + tonumber(node)
    end)
    local env = { USHER_ADDR = self.addresses, TZ = "UTC", PATH = self.dir .. ":" .. os.getenv("PATH") }
    return process.run({ "/bin/bash", "-c", "exec 2>&1; " .. command }, { cwd = self.dir, env = env, seconds = 120 })
end

--- Saves a file. A policy must load, even if the page does not go on to use it.
function Reader:save(step)
    os.execute(("mkdir -p '%s'"):format((self.dir .. "/" .. step.path):match("(.*)/")))
    files.write(self.dir .. "/" .. step.path, step.text)
    local folder = step.path:match("(.*)/policy%.lua$")
    if folder then
        local status, output = self:shell("usher policy check " .. folder)
        assert(status == 0, output)
    end
end

--- Types a step at the console, which stays open for the rest of the page. Returns the step's output.
function Reader:type(step)
    self.console = self.console or terminal.start({ "sh", "-c", 'cd "$0" && exec ./usher console', self.dir },
        { dir = self.dir, env = { USHER_ADDR = self.addresses, XDG_STATE_HOME = self.dir }, width = 250, height = 100 })
    local console, typed = self.console, 0
    console:wait("@default>", 60)
    console:press "C-l"
    local prompt = console:wait(function(screen) return screen:find "^[^\n]*@default>\n$" end):sub(1, -2)
    assert(prompt:gsub("^node%d%(%l+%)", "node0(leader)") == step.prompt, step.command .. " is typed at " .. prompt)
    local screen = ""
    for line in step.command:gsub(ORDER_ID, self.ids):gmatch "[^\n]+" do
        console:line(line)
        typed = typed + 1
        screen = console:wait(function(text)
            return select(2, text:gsub("\n", "")) > typed and (text:find "@default>\n$" or text:find "\n *%.%.%.>\n$")
        end, 180)
    end
    return screen:match("^" .. ("[^\n]*\n"):rep(typed) .. "(.-)[^\n]*\n$")
end

function Reader:run(step)
    if step.prompt then return assert(M.compare(step, self:type(step), self.ids)) end
    local function matches() return M.compare(step, select(2, self:shell(step.command)), self.ids) end
    -- The tutorial runs its nodes as jobs of the reader's shell. Here they belong to the cluster.
    if step.command:find("^kill %-9 %%") then
        self.killed = self.cluster:leader()
        self.cluster:kill(self.killed)
    elseif step.command:find("usher%S* node .*&$") then
        self.cluster:start(self.killed)
        self.cluster:ready()
    elseif step.command:find("usher%S* health$") then
        process.wait_for(step.command .. " shows the expected members", 20, matches)
    else
        assert(matches())
    end
end

--- Follows a page, and raises an error at the first example that does not behave as shown.
---@param page string A path or `PATH:PART`, or several with spaces between them if they continue each other.
---@param setup string? A shell command that creates the state that the page assumes.
---@param program string? The program that runs the nodes and the examples, if it is not the full one.
---@return integer count The number of files and commands on the page.
function M.follow(page, setup, program) return M.follow_text(page, (page:gsub("%S+", M.read)), setup, program) end

--- Like `follow`, for a text that the caller has read. Errors start with `page`.
---@param page string
---@param text string
---@param setup string?
---@param program string?
---@return integer count
function M.follow_text(page, text, setup, program)
    local c = plugin_cluster.new { program = program }
    local reader = setmetatable({ cluster = c, dir = uv.fs_realpath(c.dir), web_port = c.port, ids = {} }, Reader)
    local steps = steps_of(text)
    local ok, err = pcall(function()
        for _, name in ipairs { "/usher", "/usher-core" } do
            assert(uv.fs_symlink(assert(uv.fs_realpath(program or cluster.usher)), reader.dir .. name))
        end
        -- The leader comes first, so that no example depends on how quickly a follower applies a change.
        local leader, addresses = c:leader(), {}
        for i = 1, c.n do addresses[i] = c.nodes[(leader + i - 2) % c.n + 1].address end
        reader.addresses = table.concat(addresses, ",")
        if setup then
            local status, output = reader:shell(setup)
            assert(status == 0, output)
        end
        for _, step in ipairs(steps) do
            if step.path then reader:save(step) else reader:run(step) end
        end
    end)
    if reader.console then reader.console:close() end
    c:close()
    if not ok then error(page .. ": " .. err, 0) end
    return #steps
end

local function without_variables(text)
    return (text:gsub(ORDER_ID, "<order>"):gsub('"expires_at":%d+', '"expires_at":<time>')
        :gsub('"index":%d+', '"index":<n>'):gsub("%s+$", ""))
end

local function index_of(text) return text:match('"index":(%d+)') end

--- Runs a page's commands that start with `program` against a new cluster, and compares their output with the next
--- line, in which `...` stands for any text. Order IDs, times and log indices differ between runs and are ignored.
---@param text string
---@param program string A pattern, such as "curl".
---@return integer count The number of commands.
function M.follow_requests(text, program)
    local c = plugin_cluster.new {}
    local _ <close> = setmetatable({}, { __close = function() c:close() end })
    local count, order, key = 0, nil, nil
    local indices = {} -- Maps a log index on the page to the index in this run.
    for command, expected in text:gmatch("\n *%$ (" .. program .. " [^\n]+)\n *([^\n]*)") do
        command = command:gsub("localhost:800(%d)", function(i) return "localhost:" .. c.port + i end)
            :gsub("%-p 600(%d)", function(i) return "-p " .. c.nodes[i + 1].port end)
            :gsub(ORDER_ID, function() return order end)
            :gsub("after=(%d+)", function(index) return "after=" .. assert(indices[index], index) end)
        local _, out, err = process.run({ "/bin/bash", "-c", command }, { env = { USHER_KEY = key } })
        local pattern = "^" .. without_variables(expected):gsub("%p", "%%%0"):gsub("%%%.%%%.%%%.", ".*") .. "$"
        assert(without_variables(out):find(pattern),
            ("%s\nexpected: %s\nprinted:  %s%s"):format(command, expected, out, err))
        order = order or out:match('"order":"(%w+)"')
        key = key or out:match('"key":"([^"]+)"')
        if index_of(expected) then indices[index_of(expected)] = index_of(out) end
        count = count + 1
    end
    return count
end

--- The program for the core's part of the manual.
M.CORE = os.getenv "USHER_CORE" or cluster.usher .. "-core"

--- The setup for pages that assume the sample cinema, as the tutorial loads it.
M.CINEMA = "usher run --yes lua/scripts/import-cinema.lua @lua/scripts/cinema.json"

return M
