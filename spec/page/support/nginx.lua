--- Runs a real nginx in the foreground. Set USHER_NGINX to use a binary other than Debian's.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local socket = require "socket"
local uv = require "luv"

local M = {}

--- Creates a self-signed certificate in `dir`.
---@return string certificate, string key absolute paths
function M.certificate(dir)
    local certificate, key = uv.fs_realpath(dir) .. "/cert.pem", uv.fs_realpath(dir) .. "/key.pem"
    local status, _, err = process.run { "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
        "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=tickets.test", "-out", certificate, "-keyout", key }
    assert(status == 0, err)
    return certificate, key
end

--- Starts nginx with `text` in its http block and waits until it listens. Each response names the node that it came
--- from in the header X-Upstream.
---@param dir string The directory for the configuration and the log.
---@param port integer
---@return table process The caller must kill this process.
function M.start(dir, port, text)
    dir = uv.fs_realpath(dir)
    cluster.write(dir .. "/nginx.conf", ([[
        daemon off; master_process off; user nobody nogroup; pid nginx.pid; error_log stderr; events {}
        http {
            access_log off; add_header X-Upstream $upstream_addr;
            client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp;
            scgi_temp_path tmp;
            %s
        }]]):format(text))
    local nginx = process.start({ os.getenv "USHER_NGINX" or "/usr/sbin/nginx", "-e", "stderr", "-p", dir,
        "-c", dir .. "/nginx.conf" }, { out = dir .. "/nginx.log" })
    process.wait_for("nginx listens", 20, function()
        assert(not nginx:ended(), nginx:output())
        local probe = socket.connect("127.0.0.1", port)
        return probe and probe:close()
    end)
    return nginx
end

return M
