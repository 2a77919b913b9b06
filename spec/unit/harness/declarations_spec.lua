-- Labels: slow
--- Removes or adds one place of a hook or a key in what the check reads, and expects the check to name the other place.
local files = require "spec.support.files"

--- Returns whether the check passes if one text in one file is replaced, and what it prints.
local function check(path, old, new)
    local output, is_passed = {}, nil
    local function open(name)
        if name ~= path then return io.open(name) end
        local text, file = files.read(path), assert(io.tmpfile())
        local first, last = assert(text:find(old, 1, true))
        file:write(text:sub(1, first - 1), new, text:sub(last + 1)):seek "set"
        return file
    end
    local env = { io = { open = open, popen = io.popen }, os = { exit = function(ok) is_passed = ok end },
        print = function(line) output[#output + 1] = line end }
    assert(loadfile(".ci/check-declarations.lua", "t", setmetatable(env, { __index = _G })))()
    return is_passed, table.concat(output, "\n")
end

local MISTAKES = {
    { "lua/usher/rules.lua", '"window"', '"dates"', "rules.lua: list the file of rules `window`" },
    { "lua/usher/types/definitions.lua", "@field give?", "@field gift?",
        "definitions.lua: describe the hook `give`", "hook_list.lua: declare the hook `gift`" },
    { "src/policy/tx/orders/tx_give.c", "HOOK_GIVE", "0", "nothing runs the hook `give`" },
    { "lua/engine/active_plugins.lua", "M.hooks.unwait", "{}", "add a function that runs the hook `unwait`" },
    { "src/script/hooks/hooks.c", '"reachability"', '"quorum"', "add the hook `reachability` to script_hooks",
        "script_types.lua: describe the hook `quorum`", "nothing fires the hook `quorum`",
        "example.c: add the hook `quorum`" },
    { "lua/features/plugins/cluster_hooks.lua", "member = true", "start = true",
        "plugin_types.lua: describe the hook `start`", "cluster_hooks.lua: add the hook `member`" },
    { "src/script/config_fields.c", '"replay_bytes"', '"replay_size"',
        "declare the key `replay_size`", "nothing reads the key `replay_bytes`" },
    { "src/script/config_fields.c", '"resends"', '"resend"', "declare the key `users.resend`" },
    { "src/cluster/settings.h", " replay_bytes;", " replay_bytes, vote_ms;",
        "add a row that fills the member `vote_ms`", "`vote_ms`, but no C code reads it" },
}

describe("the check of declarations", function()
    it("passes on the source as it is", function() assert.is_true((check())) end)

    for _, mistake in ipairs(MISTAKES) do
        it(("names what is missing if %s has %s"):format(mistake[1], mistake[3]), function()
            local is_passed, output = check(table.unpack(mistake, 1, 3))
            assert.is_false(is_passed)
            for i = 4, #mistake do assert.matches(mistake[i], output, 1, true) end
        end)
    end
end)
