-- Labels: slow
--- Replacing the recovery key: afterward, the new key alone brings back the orders and the secrets.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local shared = require "spec.functional.backups.recovery_key_setup"

local key_file, run, master_key = shared.key_file, shared.run, shared.master_key

describe("a new recovery key", function()
    local c, web

    local function open_shop(n)
        local key
        key, c, web = shared.open_shop(n)
        return key
    end

    after_each(shared.end_case)

    it("takes a node with a wrong key out of the load balancer, but never all", function()
        open_shop(3)
        local function wait_for_ready(i, expected)
            process.wait_for(("/readyz of node %d"):format(i), 30, function()
                local status, body = web:get(i, "/readyz")
                return status == expected, json.encode(body)
            end)
        end
        local function lacks_secret(i) return select(2, run(i, "doctor", "--at", c.nodes[i].address)):find "lacks" end
        assert.equal(0, (c:run("plugin", "install", "usher:mollie", "--yes", "--set",
            "api=http://127.0.0.1:" .. cluster.free_port())))
        local since = c:must(1, "status").uptime_ms -- A node waits some seconds for the others' reports.
        process.wait_for("several reports", 30, function()
            for i = 1, 3 do assert.equal(200, (web:get(i, "/readyz"))) end
            return c:must(1, "status").uptime_ms - since > 5000 and lacks_secret(1)
        end)
        c:must(1, "settings-set", "plugins.mollie.secrets.key=test_key")
        c:stop(3)
        files.write(key_file(3), master_key() .. "\n")
        c:start(3)
        process.wait_for("the reason", 30, function()
            local is_up, _, body = pcall(web.get, web, 3, "/readyz")
            return is_up and json.encode(body):find "cannot run a policy or plugin"
        end)
        for i = 1, 2 do wait_for_ready(i, 200) end
        process.wait_for("`health` to spare the two others", 30, function()
            local health = c:must(3, "health")
            assert.matches("cannot run a policy or plugin", health.why)
            return table.concat(health.may_stop) == c.nodes[3].address, json.encode(health)
        end)
    end)
end)
