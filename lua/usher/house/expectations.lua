--- The test fixture's methods that run a command and decode its outcome, or assert it and explain a failure.
local json = require("usher.house.core").json
local adapt = require("node.scripts.order_fields").adapt
local plan = require "usher.house.plan"
local sorted_keys = require("base.collections").sorted_keys
local users = require "usher.house.users"
local words = require "usher.house.words"

---@class (partial) House
local House = {}

--- Returns a rejection as a table. `fields` holds its extra JSON members, without braces.
local function decode_rejection(code, message, hint, fields)
    local out = fields ~= "" and json.decode("{" .. fields .. "}") or {}
    out.code, out.message, out.hint = code, message, hint ~= "" and hint or nil
    return out
end

--- Runs a command without asserting anything about its outcome.
---@param line string|string[] The command line, or its arguments as a list.
---@param options? { user: table } The user who sends it, as for `house:as`, except that `access` defaults to admin.
---@return table|nil response The decoded response, or nil if the command was rejected.
---@return table|nil rejection The rejection, with `code`, `message`, `hint`, `rule`, `seat` and other fields.
function House:run(line, options)
    local list = type(line) == "table" and line or words.split(line --[[@as string]])
    local ok, json_or_code, message, hint, members = self:raw(list, users.user_of(options))
    if ok then return (adapt((json.decode(json_or_code)))) end
    local rejection = decode_rejection(json_or_code, message, hint, members)
    -- An argument such as `$ann` may refer to an order that House:play failed to create. If so, set the rejection's
    -- hint to the reason for that failure.
    for _, word in ipairs(list) do
        local failure_reason = self.lost[word:match("^%$(.+)$") or ""]
        if failure_reason then rejection.hint = failure_reason end
    end
    return nil, rejection
end

--- Runs a command with --dry-run. Returns the response, or nil and the rejection. In either table, the field
--- `rules` lists the result of each rule.
local function run_dry(self, line, options)
    local list = type(line) == "table" and { table.unpack(line) } or words.split(line)
    list[#list + 1] = "--dry-run"
    local ok, result, message, hint, fields = self:raw(list, users.user_of(options))
    if ok then return (adapt((json.decode(result)))) end
    return nil, decode_rejection(result, message, hint, fields)
end

--- Runs a command as a dry run and reports the result of each rule.
---@param line string|string[] The command line, or its words.
---@param options? { user: table } The user who sends it.
---@return table[] results One table per rule, with the fields `rule`, `event`, `ok`, `code`, `message` and `exempt`.
--- If one of the user's roles is exempt from the rule, `exempt` is that role.
function House:says(line, options)
    local response, rejection = run_dry(self, line, options)
    return (response or rejection).rules or {}
end

--- Returns the set of seat labels in a command line, so that a seat map can mark those seats. Also returns the event
--- that the command's first argument names, or else the fixture's first event.
local function requested_labels(self, line)
    local labels, list = {}, type(line) == "table" and line or words.split(line)
    local event = self:event(list[2]) or self:event()
    for _, word in ipairs(list) do
        local from, to = word:match("^([^%.=]+)%.%.([^%.=]+)$") -- A range such as "A1..A4".
        if from and event and event.by_label[from] and event.by_label[to] then
            local a, b = event.by_label[from], event.by_label[to]
            if a.row == b.row then
                for i = math.min(a.position, b.position), math.max(a.position, b.position) do
                    labels[a.row[i].label] = true
                end
            end
        else
            labels[(word:gsub("^[^:]*:", ""):gsub("=.*$", ""))] = true -- Remove "EVENT:" and "=TYPE".
        end
    end
    return labels, event
end

--- Formats the outcome of each rule for a failure message, or returns "" if there are no outcomes.
local function rules_text(rule_results)
    local lines = {}
    for _, one in ipairs(rule_results or {}) do
        local detail = ""
        if one.message then
            detail = ": " .. one.message
        elseif one.exempt then
            detail = (": exempt (%s)"):format(one.exempt)
        end
        lines[#lines + 1] = ("  %-4s %s%s"):format(one.ok and "ok" or "no", one.rule, detail)
    end
    return #lines > 0 and "\nrules:\n" .. table.concat(lines, "\n") or ""
end

--- Formats a rejection's code, message, hint, traceback and seat as text for a test's failure message.
local function rejection_text(rejection)
    local out = rejection.code .. " " .. rejection.message
    if rejection.hint then out = out .. "; " .. rejection.hint end
    if rejection.traceback and not rejection.dry_run then -- After a dry run, rejection.hint includes the traceback.
        out = out .. "; traceback: " .. table.concat(rejection.traceback, " | ")
    end
    return out .. (rejection.seat and "; seat " .. tostring(rejection.seat) or "")
end

--- Returns the message for a failed assertion: the command, the text `verdict` that describes its outcome, each rule's
--- result and the seat map. `line` is the command, as a string or as a list of words.
local function failure_report(self, line, verdict, rule_results)
    local labels, event = requested_labels(self, line)
    local text = type(line) == "table" and table.concat(line, " ") or line
    local picture = event and ("\nhouse %s:\n%s"):format(event.id, plan.picture(event, labels)) or ""
    return ("%s\n%s%s%s"):format(text, verdict, rules_text(rule_results), picture)
end

--- Converts `seats` to a list of labels. `seats` is a string of space-separated labels, or a list. Each item of the
--- list is a label, or a table from a response that has the field `seat` or `area`.
local function labels_of(seats)
    if type(seats) == "string" then return words.split(seats) end
    local out = {}
    for i, seat in ipairs(seats) do
        out[i] = type(seat) == "table" and (seat.seat or seat.area) or tostring(seat)
    end
    return out
end

--- Returns whether two lists of seats have the same labels, in any order.
local function same_labels(want, got)
    local a, b = labels_of(want), labels_of(got or {})
    table.sort(a)
    table.sort(b)
    return table.concat(a, " ") == table.concat(b, " ")
end

--- Returns true if `got` has every value in `want`, recursively. It may have more.
local function matches(want, got)
    if type(want) ~= "table" or type(got) ~= "table" then return want == got end
    for key, value in pairs(want) do
        if not matches(value, got[key]) then return false end
    end
    return true
end

local function show(value) return type(value) == "string" and ("%q"):format(value) or json.encode(value) end

-- For these fields, the expected value only has to be a substring of the actual value.
local SUBSTRING_FIELDS = { message = true, hint = true }

--- Describes the first field of `want` that `got` does not match. Returns nil if all of them match.
local function first_mismatch(want, got)
    for _, key in ipairs(sorted_keys(want)) do
        local value, actual = want[key], nil
        if key ~= "user" then actual = got[key] end -- An order raises an error for a field that it lacks.
        local ok
        if key == "user" then -- This field selects the sender. It is not an expectation.
            ok = true
        elseif key == "seats" or key == "alternative" then
            ok = actual ~= nil and same_labels(value, actual)
        elseif SUBSTRING_FIELDS[key] then
            ok = type(actual) == "string" and actual:find(value, 1, true) ~= nil
        else
            ok = matches(value, actual)
        end
        if not ok then
            local shown = actual
            if key == "seats" and actual then shown = table.concat(labels_of(actual), " ") end
            return ("%s is %s, not %s"):format(key, shown == nil and "absent" or show(shown), show(value))
        end
    end
end

--- Converts the `want` argument of House:grants or House:refuses to a table. A string is short for { rule = NAME }.
local function expectation_of(want)
    if type(want) == "string" then return { rule = want } end
    return want or {}
end

--- Runs a command and asserts that it succeeds.
---@param line string|string[] The command line, or its words.
---@param want? table Fields that the response must have. `seats` may be text such as `"A1 A2"` or a list. The field
--- `user` selects the user who sends the command.
---@return table response The decoded response.
function House:grants(line, want)
    want = expectation_of(want)
    local response, rejection = self:run(line, want) -- Runs the command as the user `want.user`, if that is set.
    if response == nil then
        words.fail(failure_report(self, line, "was rejected: " .. rejection_text(rejection), self:says(line, want)))
    end
    local wrong = first_mismatch(want, response)
    if wrong then words.fail(failure_report(self, line, "succeeded, but " .. wrong)) end
    return response
end

--- Asserts that a command is rejected. The command runs as a dry run, so the state never changes. An `INTERNAL` error
--- indicates a bug in the policy, so it fails the test unless the argument `want` expects that error code.
---@param line string The command line.
---@param want? table|string The name of the rejecting rule, or a table with the expected `code`, `rule`, `seat`,
--- `alternative`, `message` and `hint`. For `message` and `hint`, a substring is enough. The field `user` selects the
--- user who sends the command.
---@return table rejection The rejection.
function House:refuses(line, want)
    want = expectation_of(want)
    local response, rejection = run_dry(self, line, want)
    if response ~= nil then
        local fields = type(response) == "table" and response or {}
        local seats = fields.seats and " with " .. table.concat(labels_of(fields.seats), " ") or ""
        words.fail(failure_report(self, line, "would succeed" .. seats .. ", but should be rejected", fields.rules))
    end
    ---@cast rejection -nil
    local wrong = first_mismatch(want, rejection)
    if not wrong and rejection.code == "INTERNAL" and want.code ~= "INTERNAL" then
        wrong = "the cause is an error in the policy"
    end
    if wrong then
        words.fail(failure_report(self, line, ("was rejected, but %s: %s"):format(wrong, rejection_text(rejection)),
            rejection.rules))
    end
    return rejection
end

return House
