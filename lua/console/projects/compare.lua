--- Runs the comparison of two policies for `policy diff`, `policy deploy` and `apply`: it reads what is needed from the
--- folder and the cluster, keeps the time, and shows the progress. The search itself is in usher/house/compare.lua.
local declared = require "base.console_declarations"
local gate = require "console.gate"
local host = require "base.host"
local native = require "console.native"
local program = require "console.program"
local text_width = require "console.output.text_width"
local verdict = require "node.rehearsal.verdict"

local M = {}

local EVENTS_MAX, SPEC_BYTES_MAX, PROGRESS_MS, PIPED_PROGRESS_MS = 200, 1 << 20, 200, 3000
local COLUMNS_MIN = 20
local SLOWDOWN_MAX = 10 -- On a machine that is busier still, the comparison takes longer, and does not do less.

---@type FormArgument
M.OPTION = { "compare", "bool", for_client = true,
    help = "[compare the behaviour](../program/change-policy.md#compare-two-policies) also without a terminal, "
        .. "and print the examples as specs" }

--- Tells whether a deployment compares: for a person who watches it, or on request.
---@param o Invocation
---@return boolean
function M.is_wanted(o) return o.compare or not o.no_test and gate.has_person() end

--- Returns the Lua files beside a policy that belong to it, with its specs. They are read, and not run.
---@param path string
---@return table<string, string>
function M.read_specs(path)
    local kind, files = native.file_kind(path), {}
    if not kind then return files end
    local folder = kind == "folder" and path .. "/" or path:match "^.*/" or "./"
    local is_whole_folder = kind == "folder" or path:match "[^/]*$" == "policy.lua"
    local own_spec = path:match "[^/]*$":gsub("%.lua$", "") .. "_spec.lua"
    for _, name in ipairs(native.list_folder(folder)) do
        local is_wanted = name == own_spec or is_whole_folder and name:find "^[^.].*%.lua$"
        local file <close> = is_wanted and not native.is_stream(folder .. name) and io.open(folder .. name, "rb") or nil
        files[name] = file and file:read(SPEC_BYTES_MAX)
    end
    return files
end

--- Adds the lines that a rehearsal has run to a set, and returns the set.
---@param ran table<string, true>
---@param rehearsal? table Its report.
---@return table<string, true>
function M.with_rehearsal(ran, rehearsal)
    for _, line in ipairs((rehearsal or {}).lines_run or {}) do ran[line] = true end
    return ran
end

--- Returns the files of a stored policy, by default of the active one.
---@param ask fun(...: string): any Runs a command, and returns its decoded response.
---@param version? integer
---@return table<string, string> files
---@return boolean is_default
function M.stored_files(ask, version)
    version = version or (ask "usher:policies"[1] or { version = 0 }).version
    local files = ask("usher:policies", tostring(version)).files
    if version == 0 then return { ["policy.lua"] = files["policy.lua"] }, true end
    return files, false
end

--- Returns the cluster's enabled plugins, as `test.house` takes them.
---@param ask fun(...: string): any
---@return table[]
function M.plugins(ask)
    return host.require "usher.house.explorer.cluster_plugins"(function(name, file)
        return ask("usher:plugins", name, file and "--only", file)
    end)
end

---@return ClusterSample
local function sample_of(ask)
    local events, price_lists = {}, {}
    for _, event in ipairs(ask("usher:events", "--upcoming", "--status", "open", "--limit", tostring(EVENTS_MAX))) do
        events[#events + 1] = event.event and event
    end
    for i, one in ipairs(declared.first("price_lists", ask, {}) or {}) do price_lists[i] = one.price_list end
    return { now = os.time() // 60 * 60000, events = events, price_lists = price_lists,
        chart = function(id) return ask("usher:chart", id) end }
end

--- Returns the function that shows the progress, and the one that removes it.
local function progress_line()
    local is_terminal = native.is_terminal(io.stderr)
    local interval = is_terminal and PROGRESS_MS or PIPED_PROGRESS_MS
    local next_ms, is_shown = native.now_ms() + interval, false
    local function erase()
        if is_shown then io.stderr:write(program.erase_line()) end
    end
    return function(steps, has_found)
        if native.now_ms() < next_ms then return end
        erase()
        io.stderr:write(("comparing: %d requests so far%s%s"):format(steps, has_found and ", and some differ" or "",
            is_terminal and "" or "\n"))
        next_ms, is_shown = native.now_ms() + interval, is_terminal
    end, erase
end

--- Wraps the sentences of a report for a terminal. The lines for a spec, which are indented by five, stay as they are.
local function wrapped(report, columns)
    return (report:gsub("[^\n]+", function(line)
        if line:find "^     " or text_width.of(line) <= columns then return nil end
        local lead = line:match "^%d+%. " or line:match "^   %a+: +" or ""
        local lines = text_width.wrap(line:sub(#lead + 1), math.max(columns - #lead, COLUMNS_MIN))
        return lead .. table.concat(lines, "\n" .. (" "):rep(#lead))
    end))
end

--- What to compare.
---@class ComparisonRequest
---@field old Version
---@field new Version
---@field specs? table<string, string> As `read_specs` returns them for the new policy.
---@field ask? fun(...: string): any Asks the cluster, if there is one.
---@field ran? table<string, true> As in CompareOptions, and so are the next two.
---@field moves? integer
---@field is_brief? boolean

--- Returns the report of a comparison.
---@param request ComparisonRequest
---@param out file* Where it will be written.
---@return string report
function M.report(request, out)
    local started_ms, started_cpu = native.now_ms(), os.clock()
    local options = { old = request.old, new = request.new, specs = request.specs, ran = request.ran,
        moves = request.moves, is_brief = request.is_brief, cluster = request.ask and sample_of(request.ask) }
    if not request.moves then
        function options.seconds()
            local passed = (native.now_ms() - started_ms) / 1000
            return passed < 1 and passed or math.min(passed, (os.clock() - started_cpu) * SLOWDOWN_MAX)
        end
    end
    local show, erase = progress_line()
    local _ <close> = setmetatable({}, { __close = erase })
    options.progress = show
    local report = verdict.printable((host.require "usher.house.compare".run(options)))
    return native.is_terminal(out) and wrapped(report, (native.terminal_size(out))) or report
end

--- Prints a comparison before a deployment. Whatever goes wrong in it, the deployment goes on.
---@param o Invocation
---@param request_of fun(): ComparisonRequest
function M.inform(o, request_of)
    local ok, result = pcall(function()
        local request = request_of()
        request.is_brief = not o.compare
        return M.report(request, io.stderr)
    end)
    if ok then
        io.stderr:write(result)
        return
    end
    local why = type(result) == "table" and result.message or tostring(result):match "[^\n]*"
    program.note(verdict.printable("the policies were not compared: " .. why))
end

return M
