--- Tests the tarball's launcher on a system whose C library is too old. The loader is a stand-in.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local uv = require "luv"

describe("the tarball's launcher", function()
    it("leaves alone the variables that the C library of the user's editor reads", function()
        local dir = uv.fs_realpath(cluster.directory())
        finally(function() process.run { "rm", "-r", dir } end)
        local launcher, loader = dir .. "/usr/bin/usher", dir .. "/usr/lib/usher/glibc/ld.so"
        assert.equal(0, (process.run({ "mkdir", "-p", "usr/bin", "usr/lib/usher/glibc" }, { cwd = dir })))
        files.write(launcher, (files.read "contrib/package/launcher.sh"
            :gsub("@([%u_]+)@", { LOADER = "/absent/ld.so", GLIBC_MINOR = "36" })))
        files.write(loader, '#!/bin/sh\necho "$LOCPATH $GCONV_PATH $USHER_OWN_GLIBC"')
        assert(uv.fs_chmod(loader, 493))
        local _, out, err = process.run({ "sh", launcher }, { env = { LOCPATH = "/mine", GCONV_PATH = "/also" } })
        assert.equal("/mine /also " .. dir .. "/usr/bin/../lib/usher/glibc\n", out, err)
    end)
end)
