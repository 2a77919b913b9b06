--- Follows a mistake through the variables of a console session, so that doubts.lua can stop a later write.
local expressions = require "checker.expressions"
local line_help = require "console.prompt.line_help"
local sorted_keys = require("base.collections").sorted_keys

local M = {}

---@class Doubt
---@field text string

local function global_of(e)
    while e and e.kind == "field" do e = e.of end
    return e and e.kind == "global" and e.name
end

--- Returns the set of the globals that the running statement reads, and whether it "replaces" or "changes" others.
local function variables_of(session)
    local text = select(2, line_help.redirection(session.running.text)) or session.running.text
    local code = line_help.values_query(text, session.typed) or text:gsub("^%s*=", "")
    local reads, writes = {}, {}
    for _, e in ipairs(expressions.of(load("return " .. code, "", "t") and "return " .. code or code)) do
        local target = e.kind == "assign" and e.of
            or e.kind == "call" and expressions.text(e.of) == "table.insert" and e.operands[1]
        local name = global_of(target)
        if name then writes[name] = target == e.of and e.of.kind == "global" and "replaces" or "changes" end
        if e.kind == "global" then reads[e.name] = true end
    end
    return reads, writes
end

--- Returns the doubt about a variable that the running statement reads.
---@param session ConsoleSession
---@return Doubt?
function M.find(session)
    for _, name in ipairs(next(session.doubtful) and sorted_keys((variables_of(session))) or {}) do
        if session.doubtful[name] then return session.doubtful[name] end
    end
    return nil
end

--- Drops a doubt that the user has dismissed.
---@param session ConsoleSession
---@param doubt Doubt
function M.dismiss(session, doubt)
    for name, other in pairs(session.doubtful) do
        if other == doubt then session.doubtful[name] = nil end
    end
end

--- Notes that the running statement has failed before it may have set its variables.
---@param session ConsoleSession
function M.failed(session)
    local function add(name)
        session.doubtful[name] = name ~= "_" and { text = ("the line that was to set `%s` has failed"):format(name) }
            or nil
    end
    for name in pairs((select(2, variables_of(session)))) do add(name) end
    local text = session.running.text
    local names, value = text:match "^%s*([%a_][%w_, ]*)=([^=].*)$"
    if names and load(names .. " = 1", "", "t") and (load("return " .. value, "", "t") or not load(text, "", "t")) then
        for name in (names:find "^local " and "" or names):gmatch "[%w_]+" do add(name) end
    end
end

--- Passes a doubt on to the variables that the running statement has set, or clears theirs.
---@param session ConsoleSession
---@param own? Doubt The statement's own.
function M.succeeded(session, own)
    if not own and not next(session.doubtful) then return end
    local doubt, _, writes = own or M.find(session), variables_of(session)
    if session.running.has_result and not session.running.text:find "%f[%w_.]show%s*[({]" then writes._ = "replaces" end
    for name, how in pairs(writes) do
        if doubt or how == "replaces" then session.doubtful[name] = doubt end
    end
end

return M
