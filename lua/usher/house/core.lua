--- Finds the library usher_house.so, and returns the function that loads its C module "usher.house" (see
--- src/policy/trial/house.h). The search covers $USHER_HOUSE, the folder of the binary $USHER, package.cpath and the
--- build folders, in that order. The library is needed only when busted runs the tests directly, because the usher
--- binary has the module built in.
local function find_loader()
    local candidates = {}
    local function add(path) candidates[#candidates + 1] = path end
    local program = os.getenv("USHER")
    if os.getenv("USHER_HOUSE") then add(os.getenv("USHER_HOUSE")) end
    if program then add((program:match("^(.*)/[^/]*$") or ".") .. "/usher_house.so") end
    local found = package.searchpath("usher_house", package.cpath)
    if found then add(found) end
    for _, preset in ipairs { "release", "quick", "dev", "asan" } do add("build/" .. preset .. "/usher_house.so") end
    local whys = {}
    for _, path in ipairs(candidates) do
        local open, why = package.loadlib(path, "luaopen_usher_house")
        if open then return open end
        whys[#whys + 1] = "  " .. tostring(why)
    end
    error("usher.test: cannot load usher_house.so:\n" .. table.concat(whys, "\n") ..
        "\nrun `usher policy test DIR`, or set USHER to the path of the usher binary", 0)
end

local preloaded = package.preload["usher.house"]
return preloaded and require "usher.house" or find_loader()()
