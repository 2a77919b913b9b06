--- Writes a backup to backups/ in a node's data directory after each of its snapshots, and keeps the last three. A busy
--- day thus gets more backups than a quiet one. To enable it, add it to the profile:
---     scripts = { "lua/hooks/snapshot-backup.lua" }
--- Copy the files to another machine, because they are on the same disk as the data.
on("snapshot", function(event)
    assert(usher.backup { ("snapshot-%012d.usher"):format(event.index), keep = 3 })
end)
