--- Shows a timeline as one heading for each request, with its changes below (base/console_declarations.lua).

local function heading(row)
    local time = require("features.past.wording").time(row.time)
    if row.kind == "state" then return ("%s  the state after entry %d"):format(time, row.index) end
    local facts = { row.debug and "request " .. row.debug or ("entry %d"):format(row.index) }
    facts[#facts + 1] = row.run and ("run %d%s"):format(row.run, row.script and " of " .. row.script or "")
    facts[#facts + 1] = ("policy %d"):format(row.policy)
    return ("%s  %s%s(%s)"):format(time, row.user and row.user .. "  " or "", row.command and row.command .. "  " or "",
        table.concat(facts, ", "))
end

--- Says how to look closer at the last change.
local function advice(row)
    local opening = row.run and ("`scratch --before-run %d` opens the state before that run"):format(row.run)
        or ("`scratch --at %d` opens the state before the last change"):format(row.index - 1)
    return ("In the console, %s.%s"):format(opening,
        row.debug and (" `policy debug %s` steps through the last request."):format(row.debug) or "")
end

local function count_text(rows)
    local changes, orders, is_counted = 0, 0, {}
    for _, row in ipairs(rows) do
        if row.policy and row.kind ~= "run" then changes = changes + 1 end
        if row.kind == "order" and not is_counted[row.id] then orders, is_counted[row.id] = orders + 1, true end
    end
    return orders > 1 and ("These %d changes concern %d orders. "):format(changes, orders) or ""
end

local function timeline_text(rows)
    local printable = require("console.debugger.text").printable
    local lines, last_heading, last_change = {}, nil, nil
    local function add(text) lines[#lines + 1] = printable((text:gsub("\n", " "))) end
    for _, row in ipairs(rows) do
        if row.more or row.kind == "start" or row.kind == "gap" then
            add(row.more and "more: " .. row.next or row.change)
        else
            if heading(row) ~= last_heading then add(heading(row)) end
            last_heading, last_change = heading(row), row.command and row or last_change
            add("    " .. row.change)
        end
    end
    if last_change then
        add(count_text(rows) .. advice(last_change))
    elseif #rows == 1 or rows[#rows].kind == "state" then
        add "There are no changes in that time."
    end
    return table.concat(lines, "\n")
end

---@type FeatureConsole
return {
    commands = { ["earlier-state"] = { reads = true } },
    text = function(context, value)
        local first = value[1]
        local is_timeline = context.command == "timeline" and type(first) == "table" and first.kind and first.change
        return is_timeline and first.index and timeline_text(value) or nil
    end,
}
