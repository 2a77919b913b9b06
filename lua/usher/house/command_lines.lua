--- The test fixture's methods for running command lines and scripts, and its memory of the orders that `$NAME` means.
local feature_files = require "base.feature_files"
local script_side = require "usher.house.script_side"
local users = require "usher.house.users"
local words = require "usher.house.words"

---@class (partial) House
local House = {}
local M = { methods = House }

local TAKES_SEATS = {}
for _, siblings in ipairs(feature_files.load "siblings") do
    for _, name in ipairs(siblings["take seats"] or {}) do TAKES_SEATS[name] = true end
end

--- Converts a command argument of the form `$NAME` to an order ID. NAME is an order name from a House:play script, or
--- else a customer, which selects that customer's newest order. Any other argument is returned unchanged.
local function expand_order_name(self, word)
    local name = word:match("^%$(.+)$")
    if not name then return word end
    local nth = not self.named[name] and name:find "^%d+$"
        and (self:run({ "usher:orders" }, { user = users.ADMIN }) or {})[tonumber(name)]
    return self.named[name] or rawget(self.newest, name) or nth and nth.id or self.newest[name] or word
end

--- Runs one command without decoding its response. `user` and `vm` default to the fixture's user and policy VM.
--- - On success, returns true, the response as JSON, and the IDs of the first and second order in the response. An ID
---   is "" if the response has no such order.
--- - On failure, returns false, the code, the message, the hint, the error's extra JSON members, and whether the
---   command is unknown.
function House:raw(line, user, vm)
    local list = type(line) == "table" and line or words.split(line)
    local is_dry = false
    for i, word in ipairs(list) do list[i], is_dry = expand_order_name(self, word), is_dry or word == "--dry-run" end
    -- A variable named `x_or_y` holds x on success, and y on failure.
    local ok, json_or_code, order_or_message, order_or_hint, members, unknown =
        self.store:run(vm or self.vm, list, self.now, user or self.user, self.accepts_comps)
    if ok and not is_dry and order_or_message ~= "" then -- Remember the order, so that later lines can refer to it.
        local order, verb, customer = order_or_message, list[1], list[3]
        self.last = order
        if TAKES_SEATS[verb] then self.newest[customer] = not self.has_waited[customer] and order or nil end
    end
    if ok and not is_dry and list[1] == "wait" and list[3] then
        self.has_waited[list[3]], self.newest[list[3]] = true, nil
    end
    script_side.run_hooks(self)
    return ok, json_or_code, order_or_message, order_or_hint, members, unknown
end

--- Chooses between the two order IDs in the result of the command `verb`. Returns `first_id`, except for `split`, whose
--- new order is `second_id`. Returns nil if the chosen ID is "", which means no order.
---@param verb string
---@param first_id string|nil
---@param second_id string|nil
---@return string|nil id
function M.made_by(verb, first_id, second_id)
    local id = verb == "split" and second_id or first_id
    return id ~= "" and id or nil
end

--- Runs a script in the format that `test.property` prints. A rejected command does not fail the test. Each line is one
--- of these:
---
--- - A command.
--- - `NAME = COMMAND`, which names the resulting order. For `split`, the name refers to the new order.
--- - `pass 5m`, which advances the clock.
--- - `as client box-office`, which sets the access level and roles for the following lines. `as guest ann` sends
---   them as a guest of the shop, and `as guest $2` as the owner of that order.
---@param script string The lines to run.
---@return House house The fixture itself.
function House:play(script)
    local user
    for line in script:gmatch("[^\n]+") do
        line = line:match("^%s*(.-)%s*$")
        local name, command = line:match("^([%w_]+) = (.+)$")
        local duration = line:match("^pass (%S+)$")
        local access, roles = line:match("^as (%S+)(.*)$")
        if duration then
            self:pass(duration)
        elseif access == "guest" then
            local guest = words.split(roles)[1]
            if guest:find "^%$" then guest = self:grants { "order", guest }.customer end
            user = { name = "guest", access = "client", guest = guest }
        elseif access then
            user = { name = "test", access = access, roles = words.split(roles) }
        elseif line ~= "" and line:sub(1, 2) ~= "--" then
            local arguments = words.split(command or line)
            -- On success, the third and fourth results are order IDs. On failure, the third is the error message.
            -- `is_unknown` is true if the command does not exist.
            local ok, code, order_or_message, other_order, _, is_unknown = self:raw({ table.unpack(arguments) }, user)
            if is_unknown then words.fail(line .. ": " .. order_or_message) end
            if name then -- Store the order's ID in `named` on success, or the error text in `lost` on failure.
                self.named[name] = ok and M.made_by(arguments[1], order_or_message, other_order) or nil
                self.lost[name] = not ok and ("%s was rejected: %s %s"):format(line, code, order_or_message) or nil
            end
        end
    end
    return self
end

return M
