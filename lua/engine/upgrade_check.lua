--- The breaks of this release, as far as they can be seen in code that was written for an earlier one. A
--- *finding* keeps a node from selling, so it must be rare, and its remedy must also work on the previous release.
--- A *notice* blocks nothing. docs/changelog.md describes each break.
local lua_source = require "base.lua_source"
local release = require "base.release"
local set_of = require("base.collections").set_of

local M = {}

---@class UpgradeRow
---@field kind "finding"|"notice"
---@field code string What it is about, such as "policy 3" or "plugin mail".
---@field file? string
---@field line? integer
---@field text string What is wrong, and what to write instead.

---@class StoredCode
---@field name string As in an UpgradeRow.
---@field files table<string, string>
---@field declared? string The version that it declares.
---@field prices function[] Its `price` and `charges` functions.
---@field describe fun(f: function): string, integer, integer, { value: any }[] See plugin_load.c.

local WITH_UNIT = 'write a text with a unit, such as "30s"'

--- Each pattern finds a deleted form. Most would fail only once a request reaches them.
local DELETED = {
    { "%f[%w_]tx *[:.] *take%f[^%w_]", "tx:take is gone; write tx:hold or tx:book" },
    { "%f[%w_]tx *[:.] *finish%f[^%w_]", "tx:finish is gone; write tx:release or tx:cancel" },
    { "%f[%w_]tx *[:.] *reseat%f[^%w_]", "tx:reseat is gone; write tx:move" },
    { "%f[%w_]tx *= *{[^}]-[\"']take[\"']", "needs.tx: take is gone; list hold or book" },
    { "%f[%w_]tx *= *{[^}]-[\"']finish[\"']", "needs.tx: finish is gone; list release or cancel" },
    { "%f[%w_]tx *= *{[^}]-[\"']reseat[\"']", "needs.tx: reseat is gone; list move" },
    { "%f[%w_]slow_ms *=[^=]", 'slow_ms is gone; write slow_for, as in slow_for = "14d"' },
    { "%f[%w_]ttl *= *function%b()%s*return [%w_.*/ +-]+%send", "ttl returns no number; " .. WITH_UNIT },
    { ":repeat_after *%( *[1-9][%d *]*%)", "repeat_after takes no number; " .. WITH_UNIT },
    { ":enqueue[^\n]-%f[%w_]delay *= *[1-9][%d *]*[,}]", "a job's delay takes no number; " .. WITH_UNIT },
    { "%f[%w_]method *= *[\"']comp[\"']", "the payment method comp is gone; waive the price with tx:waive_price" },
}

local CLASSIC = set_of "add_showtime remove_showtime get_showtimes reserve_seat get_state get_logs get_raw_logs \z
    get_node_status"
local INTERNAL = { base = true, engine = true, features = true }
local PER_EVENT = { event = true, seats = true, size = true }
local UPVALUE_DEPTH = 6

--- Returns a row for a message, which may have "FILE:LINE: " in it.
---@param kind "finding"|"notice"
---@param name string
---@param message string
---@return UpgradeRow
function M.row(kind, name, message)
    local before, file, line, after = message:match "^(.-)([%w_%-./]+%.lua):(%d+): (.*)$"
    if not file then return { kind = kind, code = name, text = message } end
    return { kind = kind, code = name, file = file, line = math.tointeger(line), text = before .. after }
end

local function deleted_names(files)
    local found = {}
    for _, form in ipairs(DELETED) do lua_source.search(found, files, form[1], function() return form[2] end) end
    lua_source.search(found, files, "%f[%w_]require[%s(,]*[\"']([%w_.]+)[\"']", function(module)
        local path = module:gsub("%.", "/")
        local is_own = files[path .. ".lua"] or files[path .. "/init.lua"]
        return INTERNAL[module:match "^(%a+)%."] and not is_own
            and module .. " is internal and has changed; use tx and usher.*, and wrap a command instead of copying it"
    end)
    for _, call in ipairs { "%f[%w_]usher%.([%w_]+)", "%f[%w_]usher%.call[%s(]*[\"']([%w-]+)" } do
        lua_source.search(found, files, call, function(name)
            return CLASSIC[name:gsub("%-", "_")] and ("the classic command %s is gone"):format(name)
        end)
    end
    return found
end

--- Returns the code's own functions that its prices can reach, each as its file and its first and last line.
local function price_functions(code)
    local found, seen = {}, {}
    local function own_file(f)
        local path = code.describe(f)
        return code.files[path] and path
    end
    local function visit(f, depth)
        if seen[f] or depth > UPVALUE_DEPTH then return end
        seen[f] = true
        local path, _, first, last, upvalues = own_file(f), code.describe(f)
        if path then found[#found + 1] = { path = path, first = first, last = last } end
        for _, upvalue in ipairs(upvalues) do
            if type(upvalue.value) == "function" then visit(upvalue.value, depth + 1) end
            for _, member in next, type(upvalue.value) == "table" and upvalue.value or {} do
                if type(member) == "function" and own_file(member) then visit(member, depth + 1) end
            end
        end
    end
    for _, f in ipairs(code.prices) do visit(f, 1) end
    return found
end

--- Finds where a price reads a field of `ask` that now describes only the ticket's event.
local function reads_per_event(code)
    local found, seen = {}, {}
    for _, f in ipairs(price_functions(code)) do
        local lines, number = {}, 0
        for line in (code.files[f.path] .. "\n"):gmatch "(.-)\n" do
            number = number + 1
            lines[number] = number >= f.first and number <= f.last and line or ""
        end
        local text, reads = table.concat(lines, "\n"), {}
        local second = text:match "function[%s%w_.:]*%(%s*[%w_]+%s*,%s*([%w_]+)"
        lua_source.search(reads, { [f.path] = text }, "%f[%w_.]([%a_][%w_]*%.%a+)%f[^%w_]", function(read)
            local owner, field = read:match "^(.*)%.(.*)$"
            return (owner == "ask" or owner == second) and PER_EVENT[field] and read .. " now covers only the "
                .. "ticket's event, so an order with several events can cost another amount; "
                .. 'add usher = "0.9", and use ask.all for the whole order'
        end)
        for _, read in ipairs(reads) do
            if not seen[read] then seen[read], found[#found + 1] = true, read end
        end
    end
    return found
end

--- Examines a policy or a plugin.
---@param tx any
---@param code StoredCode
---@return UpgradeRow[]
function M.of_code(tx, code)
    local rows, declared = {}, release.ordinal(code.declared) or 0
    local function add(kind, messages)
        for _, message in ipairs(messages) do rows[#rows + 1] = M.row(kind, code.name, message) end
    end
    add("finding", deleted_names(code.files))
    local reads = declared < release.ordinal "0.4" and reads_per_event(code) or {}
    if reads[1] then add(tx:policy_usage().has_joint_orders and "finding" or "notice", reads) end
    if declared < release.ordinal "0.9" then
        add("notice", { 'it now behaves as with usher = "0.9", which refuses more; see the changelog' })
    end
    return rows
end

--- Examines a node script, apart from what `script check` finds.
---@param path string
---@param text string
---@param modules table<string, string>
---@return UpgradeRow[]
function M.of_script(path, text, modules)
    local files, rows, stores = { [path] = text }, {}, {}
    for name, module in pairs(modules) do files[(path:match "^.*/" or "") .. name] = module end
    for i, message in ipairs(deleted_names(files)) do rows[i] = M.row("finding", "node script", message) end
    local declared = lua_source.without_comments(text):match "%f[%w_]usher[%s(]*[\"']([%d.]+)"
    if (release.ordinal(declared) or 0) >= release.ordinal "0.7" then return rows end
    lua_source.search(stores, files, "%f[%w_]usher%.set%f[^%w_]", function()
        return "usher.set now stores a string as a string, and no longer parses it as JSON; pass the value itself"
    end)
    for _, message in ipairs(stores) do rows[#rows + 1] = M.row("notice", "node script", message) end
    return rows
end

--- Examines a profile.
---@param keys table As `config show` prints it.
---@return UpgradeRow[]
function M.of_profile(keys)
    local rows, web = {}, keys.web
    local function add(kind, text) rows[#rows + 1] = { kind = kind, code = "profile", text = text } end
    for _, problem in ipairs(keys.problems or {}) do add("finding", problem) end
    if not web then return rows end
    if web.guests.share == 0.25 then
        add("notice", "web.guests.share now defaults to 0.25, so one IP address can have a quarter of an event unpaid; "
            .. "write guests = { share = 1 } in `web` to allow all of it")
    end
    if not (next(keys.users or {}) or web.url or next(web.proxies or {}) or next(web.names or {})) then
        add("notice", "the node now refuses requests through a proxy; if it has one, set `users`, `web.url` or "
            .. "`web.proxies`")
    end
    return rows
end

--- Returns the findings among the rows.
---@param rows UpgradeRow[]
---@return UpgradeRow[]
function M.findings(rows)
    local findings = {}
    for _, row in ipairs(rows) do findings[#findings + 1] = row.kind == "finding" and row or nil end
    return findings
end

---@param row UpgradeRow
---@return string
function M.place_of(row) return row.file and ("%s: %s:%d"):format(row.code, row.file, row.line) or row.code end

--- Rejects the request if there is a finding. The message has the first, and the places of the others.
---@param rows UpgradeRow[]
function M.reject(rows)
    local findings, others = M.findings(rows), {}
    if not findings[1] then return end
    for i = 2, #findings do others[i - 1] = M.place_of(findings[i]) end
    local message = ("%s: %s"):format(M.place_of(findings[1]), findings[1].text)
    if others[1] then message = ("%s (also %s)"):format(message, table.concat(others, ", ")) end
    deny { code = "CONFLICT", message = message, hint = "the changelog has the steps" }
end

return M
