-- Stores a key for each booked seat and for each gap. It waits while the key "stall" is "yes".
-- luacheck: read globals on sleep usher
usher "0.8"
on("commit", function(entry)
    while (usher.get "stall" or {}).value == "yes" do sleep "20ms" end
    if entry.missed then assert(usher.set("noted/missed", true)) end
    for _, change in ipairs(entry.changes) do
        if change.to == "booked" then assert(usher.set("noted/" .. change.seat, true)) end
    end
end)
on("restore", function() assert(usher.set("noted/restore", true)) end)
