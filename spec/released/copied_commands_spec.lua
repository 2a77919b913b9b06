--- Tests policies with copies of built-in commands on real nodes, from this version to the previous release and back.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local releases = require "spec.support.released"
local restored = require "spec.support.restored"

local OLD, NEW = 1, 2

local function deploy_copies_in_mixed_cluster()
    local c = cluster.new { n = 2, program = releases.previous.program }
    finally(function() c:close() end)
    c:must(OLD, "add-event", "1", '[{"row":"A","seats":2}]')
    assert.equal(0, c:stop(NEW))
    c.nodes[NEW].program = nil
    c:start(NEW)
    c:lead(NEW)

    local built_in, accepted, modules = c:must(NEW, "policies", "0").files, {}, {}
    built_in["policy.lua"] = nil
    local function bundle(copies, list)
        copies["policy.lua"] = ("return policy { commands = { %s } }"):format(list)
        return json.encode(copies)
    end
    for name, text in pairs(built_in) do
        local module = ("(require %q)"):format(name:match "^(.*)%.lua$")
        local deployed, why = c:call(NEW, "deploy-policy", bundle({ [name] = text }, module), "--dry-run")
        if deployed then
            accepted[name], modules[#modules + 1] = text, module
        elseif not text:find 'group = "policy"' then -- A bundle cannot replace the commands of this group.
            assert.matches("^CONFLICT .* needs version [%d.]+ on every node", why)
        end
    end
    assert.is_true(#modules > 0)
    local too_new = 'require "engine.releases.check_0_8"; return policy {}'
    assert.matches("^CONFLICT .* on every node", select(2, c:call(NEW, "deploy-policy", too_new)))

    c:lead(OLD)
    assert.matches("^BADARG .*engine.releases.check_0_8", select(2, c:call(OLD, "deploy-policy", too_new)))
    c:must(OLD, "deploy-policy", bundle(accepted, table.concat(modules, ", ")))
    -- On a busy machine, loading so many commands can cost the leader its term.
    process.wait_for("the policy is active", 30, function() return c:call(NEW, "policies", "1") end)
    c:lead(OLD)
    assert.equal("booked", c:must(OLD, "book", "1", "ann", "A1").status)
end

if releases.previous.is_live then
    it("a policy with a copy of this version's commands is deployed only if the previous release can load it",
        deploy_copies_in_mixed_cluster)
end

it("`carry-over` works with a policy's copy of the previous release's `carry-step`", function()
    local c, release = restored.start(), releases.previous
    finally(function() c:close() end)
    local file = releases.find_lua(release, "backups/commands/restored%.lua$")[1]
    c:must(1, "deploy-policy", json.encode { ["copy.lua"] = files.read(release.tree .. "/" .. file.path),
        ["policy.lua"] = ('return policy { usher = %q, commands = { (require "copy") } }')
            :format(release.version:match "%d+%.%d+") })
    c:must(1, "add-event", "1", '[{"row":"A","seats":2}]')
    c:must(1, "install-plugin", "--yes",
        json.encode { ["plugin.lua"] = 'return plugin { name = "club", usher = "0.4", records = { visit = {} } }' })
    local point = restored.last_index(c)
    local order = c:must(1, "book", "1", "ann", "A1").order
    c:must(1, "plugin-set", "club", "own", '{"points":2}', "--kind", "visit")
    restored.restore(c, point)
    c:must(1, "carry-over", "--mistake", "none")
    assert.equal("booked", c:must(1, "order", order).status)
end)
