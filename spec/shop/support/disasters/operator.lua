--- An operator who does only what Usher says. Every command comes from the text of `doctor`, of a node that refuses to
--- start, or of a command's response. Only when all machines are gone does it come from the manual.
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"

local M = {}

--- The checks that judge the test machine and the venue's set-up, which no disaster changes.
local UNRELATED = { backup = true, clock = true, disk = true, dns = true, files = true, fsync = true, guests = true,
    ["invoices/exemption"] = true, memory = true, tzdata = true }
local REJOIN_SECONDS = 60
local LOOKS = { doctor = true, nodes = true }

---@class DisasterAdvice
---@field machine integer Where it was given.
---@field text string
---@field row table The row of `doctor`.

local Operator = {}
Operator.__index = Operator

---@param note fun(format: string, ...: any) Writes the diary.
function M.new(venue, note)
    return setmetatable({ v = venue, note = note, tries = {}, told = {}, rows = {}, moved = 0 }, Operator)
end

--- Advice can depend on what only a person knows. Any other condition counts as false.
---@param subject? integer The machine that the advice is about.
function Operator:holds(condition, subject)
    return condition:find "this cluster replaces that one" or condition:find "lost for good" and self.is_majority_lost
        or condition == "they are real"
        or condition:find "the original is gone" and not self.is_on_copy
        or condition:find "it was put back" and self.is_put_back[subject]
end

--- Returns the commands of the first clause that applies and names any. One with a placeholder cannot be typed.
---@param subject? integer
---@return string[]
function Operator:commands_in(text, subject)
    for clause in text:gmatch "[^;\n]+" do
        local condition, commands = clause:match "^%s*if ([^,]*)", {}
        for before, command in clause:gsub("run: (.*)", "run `%1`"):gmatch "([^`]*)`([^`]*)`" do
            local only_looks = LOOKS[command] or before:find "see $" or before:find "check $"
            if not (only_looks or before:find "before $" or command:find " %u+%f[%z ]") then
                commands[#commands + 1] = command:gsub("^usher ", "")
            end
        end
        if commands[1] and (not condition or self:holds(condition, subject)) then return commands end
    end
    return {}
end

--- Returns the machine whose address begins a text, or nil.
function Operator:subject_of(text)
    for i, node in ipairs(self.v.c.nodes) do
        if text:sub(1, #node.address + 1) == node.address .. ":" then return i end
    end
end

--- Asks every machine. Errors come first, and among them those of members.
---@return DisasterAdvice[]
function Operator:ask()
    local v, ranks = self.v, { {}, {}, {} }
    self.rows = {}
    for i = 1, v.n do
        local rows, why = nil, v:log(i):sub(-1000):match "([^\n]*)\n?$"
        if v.c:running(i) then rows, why = v.c:json(i, "doctor", "--no-ping") end
        for _, row in ipairs(rows or { { check = "process", status = "error", text = why, advice = why } }) do
            if row.status ~= "ok" and not UNRELATED[row.check] then
                -- A node without a cluster has its advice in the text.
                local is_outside = row.check == "cluster"
                table.insert(ranks[is_outside and 2 or row.status == "error" and 1 or 3],
                    { machine = i, row = row, text = is_outside and row.text or row.advice })
                self.rows[#self.rows + 1], self.told[row.text] = row, true
            end
        end
    end
    local list = {}
    for _, rank in ipairs(ranks) do table.move(rank, 1, #rank, #list + 1, list) end
    return list
end

function Operator:move_data_away(i)
    self.moved = self.moved + 1
    os.rename(self.v:data(i), ("%s/moved-%d"):format(self.v.dir, self.moved))
end

local function split(command)
    local words = {}
    for word in command:gmatch "%S+" do words[#words + 1] = word end
    return words
end

--- Runs `restore` or `recover`, which need stopped nodes, and whose new cluster takes only empty ones.
function Operator:found_cluster(i, command)
    local v = self.v
    v:halt "sigterm"
    if command == "recover" then
        command = ("recover %s --offsite %s --yes"):format(v:data(i), v.store.url)
    else
        i = math.tointeger(command:match "%-%-id (%d+)" or 0) + 1
        self:move_data_away(i)
        command = command .. " --yes"
    end
    local status, out, err = v:usher(i, table.unpack(split(command)))
    if status ~= 0 then
        self.note("  it fails: %s", err)
        local hint = err:match "[^\n]*\n?$"
        local option = hint:match "use (%-%-until %d+)"
        local instead = option and command .. " " .. option or self:commands_in(hint)[1]
        assert(instead and not self.tries[instead], ("`%s` fails, and leads nowhere:\n%s%s"):format(command, out, err))
        return self:run(i, instead)
    end
    for other = 1, v.n do
        if other ~= i then self:move_data_away(other) end
    end
    self.is_majority_lost, self.is_put_back = false, {}
    v:start_all()
end

--- Runs the way back on machine i, and then on each other. It starts a node only if the output says so.
function Operator:go_back(i, command)
    local v, order = self.v, { i }
    for other = 1, v.n do order[#order + 1] = other ~= i and other or nil end
    for _, machine in ipairs(order) do
        local status, _, err = v:usher(machine, table.unpack(split(command .. " --yes")))
        self.note("  machine %d: %s", machine, err)
        if status ~= 0 then return end
        if err:find "Now start the node" then
            v.c.nodes[machine].process:wait(REJOIN_SECONDS)
            v:start(machine)
            process.poll(REJOIN_SECONDS, function() return v.c:call(machine, "events") end)
        end
    end
    self.is_majority_lost, self.is_put_back = false, {}
end

--- Types a command on machine i, and then what its response advises.
function Operator:run(i, command)
    local v, words = self.v, split(command)
    self.tries[command] = (self.tries[command] or 0) + 1
    self.note("machine %d: usher %s", i, command)
    if words[2] == "--put-back" then return self:go_back(i, command) end
    if words[1] == "restore" or words[1] == "recover" then return self:found_cluster(i, command) end
    if words[1] == "node" then
        self.is_put_back[i] = nil
        v:halt("sigterm", { i })
        v:start(i, words[#words])
        return process.poll(REJOIN_SECONDS, function() return not v.c:running(i) or v.c:call(i, "events") end)
    end
    local at = words[1]:find "%-node$" and v:ready_node() or i -- Only a member can change the members.
    if not command:find "%-%-at " then command = command .. " --at " .. v.c.nodes[at].address end
    local status, out, err = v:usher(i, table.unpack(split(command .. " -w json")))
    if status ~= 0 and err:find "%-%-yes" then
        status, out, err = v:usher(i, table.unpack(split(command .. " -w json --yes")))
    end
    local elsewhere = status ~= 0 and self:subject_of((err:match "run it with %-%-at ([^,]+)" or "") .. ":")
    if elsewhere and elsewhere ~= i then return self:run(elsewhere, table.concat(words, " ")) end
    if status ~= 0 then return self.note("  it fails: %s", err) end
    local is_json, response = pcall(json.decode, out)
    local conflict = is_json and type(response) == "table" and (response.conflicts or {})[1]
    if not conflict then return end
    self:ask() -- `doctor` names what was used twice only until it is decided.
    self.note("  conflict: %s; %s", conflict.text, conflict.what_to_do)
    self.told[conflict.text] = true
    for choice in conflict.what_to_do:gmatch "`(carry%-over %-%-[^`]*)`" do
        local is_tried = self.tries[choice .. conflict.text] -- Another history may have the same subject.
        self.tries[choice .. conflict.text] = 1
        if not is_tried then return self:run(i, choice) end
    end
end

--- Tells the operator what has happened.
---@param lost integer[] The machines whose data is gone.
---@param put_back integer[]
function Operator:learn(lost, put_back)
    self.tries, self.is_majority_lost, self.is_put_back = {}, 2 * #lost > self.v.n, {}
    for _, i in ipairs(put_back) do self.is_put_back[i] = true end
end

--- Returns the name of the check with which `doctor` says that the cluster is behind or has a rival, or nil.
function Operator:doubt()
    self:ask()
    for _, row in ipairs(self.rows) do
        if row.status == "error" and (row.check == "restore" or row.check == "copy") then return row.check end
    end
end

--- Restores a venue that has no machine left.
function Operator:follow_manual()
    local command = files.read "docs/operate/recover.md":match "a profile of your own | `usher (.-)`"
    self:run(1, (command:gsub("https://%S+", self.v.store.url)))
end

--- Follows one piece of advice: the first of those that have been tried least.
---@return "new"|"again"|"wait"|nil outcome Nil if nothing is left to do.
function Operator:act()
    local list, postponed, best, is_unwell = self:ask(), {}, nil, false
    for _, advice in ipairs(list) do
        if advice.row.check == "start" and self.v:put_file_back(advice.machine) then
            self.note("start: %s; machine %d gets its file back", advice.row.text, advice.machine)
            return "new"
        end
        if advice.text:find "^wait until" then return "wait" end
        postponed[advice.text:match "before `(.-)`" or ""] = true
        is_unwell = is_unwell or advice.row.status == "error"
    end
    for _, advice in ipairs(list) do
        local subject = self:subject_of(advice.row.text)
            or self:subject_of((advice.text:match "on the machine of ([^,; ]+)" or "") .. ":")
        for _, command in ipairs(self:commands_in(advice.text, subject)) do
            local tries = self.tries[command] or 0
            if not postponed[command] and not (best and best.tries <= tries) then
                best = { advice = advice, command = command, tries = tries, machine = subject or advice.machine }
            end
        end
    end
    if not best then return is_unwell and "wait" or nil end
    self.note("%s: %s: %s", best.advice.row.check, best.advice.row.text, best.advice.row.advice)
    self:run(best.machine, best.command)
    return best.tries == 0 and "new" or "again"
end

return M
