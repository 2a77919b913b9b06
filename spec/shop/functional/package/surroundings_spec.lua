-- Labels: slow
--- Tests what `doctor` says about the way in which a shop is installed: missing fonts, and hidden addresses.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local uv = require "luv"

local WITHOUT_CJK = [[<fontconfig><include>/etc/fonts/fonts.conf</include><selectfont><rejectfont>
    <pattern><patelt name="lang"><string>ko</string></patelt></pattern></rejectfont></selectfont></fontconfig>]]

describe("doctor", function()
    local c, dir

    local function finding(check, ...)
        for _, row in ipairs(c:must(1, "doctor", ...)) do
            if row.check == check then return row end
        end
    end

    setup(function()
        dir = uv.fs_realpath(cluster.directory())
        files.write(dir .. "/fonts.conf", WITHOUT_CJK)
        c = plugin_cluster.new { n = 1, env = function() return { FONTCONFIG_FILE = dir .. "/fonts.conf" } end,
            web = 'proxies = { "127.0.0.1", "::1" }, guest_limits = { holds = 1 },'
                .. 'guests = { share = 0.1, seats = 2 }' }
    end)
    teardown(function()
        c:close()
        process.run { "rm", "-r", dir }
    end)

    it("names the fonts that PDF files lack, once there is a plugin", function()
        assert.is_nil(finding "pdf")
        plugin_cluster.install(c, "club", 'return plugin { name = "club" }')
        assert.equal("warn", finding "pdf".status)
        assert.matches("install fonts-noto-cjk on", finding "pdf".advice, 1, true)
        assert.is_nil(finding("pdf", "--no-ping"))
    end)

    it("warns when a private address reaches the limits for guests", function()
        c:must(1, "add-event", "1", '[{"row":"A","seats":20}]')
        local function hold(address, ...)
            local _, body = c.web:get(1, "/shop/hold", "--json", json.encode { event = "1", seats = { ... } },
                "-H", "X-Forwarded-For: " .. address)
            return body.code or body.status
        end
        assert.same({ "held", "BUSY" }, { hold("203.0.113.7", "A1"), hold("203.0.113.7", "A2") })
        assert.equal("held", hold("172.17.0.1", "A2"))
        assert.is_nil(finding "addresses")
        assert.equal("BUSY", hold("172.17.0.1", "A3"))
        assert.matches("172.17.0.1", finding "addresses".text, 1, true)
        assert.equal("LIMIT", hold("fd00::1", "A3", "A4", "A5"))
        assert.matches("fd00::1", finding "addresses".text, 1, true)
    end)
end)
