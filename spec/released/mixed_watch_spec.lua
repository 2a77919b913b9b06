-- Labels: live
--- WATCH and EXEC keep working while a cluster is upgraded, whichever version leads.
local cluster = require "spec.support.cluster"
local resp = require "spec.support.resp"
local json = require "cjson"
local releases = require "spec.support.released"
local release = releases.previous

describe("WATCH in a cluster with " .. release.version, function()
    local c
    setup(function()
        c = cluster.new { program = release.program }
        c:must(1, "add-event", "1", '[{"row":"A","seats":20}]')
        for i = 2, 3 do
            c:stop(i)
            c.nodes[i].program = nil
            c:start(i)
            c:ready()
        end
    end)
    teardown(function() c:close() end)

    local seat = 0
    local cases = { { leader = 1, asked = 2 }, { leader = 2, asked = 3 }, { leader = 2, asked = 1 } }
    for _, case in ipairs(cases) do
        it(("works through node %d while node %d leads"):format(case.asked, case.leader), function()
            c:lead(case.leader)
            local client = assert(c:connect(case.asked))
            finally(function() client:close() end)
            local function exec()
                assert.equal("OK", client:call("MULTI"))
                assert.equal("QUEUED", client:call("book", "1", "ann", "A" .. seat))
                return assert(client:call("EXEC"))
            end
            seat = seat + 2
            assert.equal("OK", client:call("WATCH", "event:1"))
            assert(client:call("book", "1", "bob", "A" .. seat - 1))
            assert(client:call("seats", "1"))
            assert.equal(resp.null, exec())
            assert.equal("OK", client:call("WATCH", "event:1"))
            assert.equal("booked", json.decode(exec()[1]).status)
        end)
    end
end)
