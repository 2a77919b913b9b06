--- The commands `backup` and `snapshot` (docs/operate/backup.md). The `backup` command in this file writes the backup
--- to the node's own disk. The console and the `usher backup` program do not call this command. They stream the backup
--- to the operator's machine instead.
local node = ...

return {
    command {
        name = "backup", kind = "node", group = "cluster", access = "admin",
        since = "0.1.0", response = "Backup",
        summary = "Write a backup of the cluster's data to a file",
        example = "backup monday.usher",
        description = [[Writes a backup file that includes every write acknowledged before the command started. Any node
            can make a backup while it serves requests. An existing file is never overwritten. `usher restore` creates a
            new cluster from the file.

            On the command line and in the console, the file is written on your machine. Over HTTP or RESP and from
            scripts, it is written to `backups/` in the node's data directory.]],
        args = { { "file", "file", means = "path", meta = "FILE", help = "the name of a new file" } },
        options = {
            { "stale", "bool", help = "back up this node's data without checking with the leader that it is current" },
            { "keep", "int", meta = "N",
                help = "from scripts, HTTP or RESP: keep only the last N backups whose names differ only in digits" },
        },
        errors = {
            BADARG = "The file name or `--keep` is invalid.",
            CONFLICT = "The file already exists.",
            NOQUORUM = "No majority of the voters is reachable, and `--stale` is not given.",
        },
        run = function(ctx, req)
            if req.keep and (req.keep < 1 or req.keep > 100000) then
                return nil, "--keep must be 1 to 100000", "BADARG"
            end
            ctx:progress("writing a snapshot of everything acknowledged so far")
            local facts, message, code, hint = node.backup(req.file, req.stale, req.keep)
            if not facts then return nil, message, code, hint end
            return facts
        end,
    },
    command {
        name = "snapshot", kind = "node", group = "cluster", access = "admin",
        since = "0.1.0", about_node = "changes", response = "Snapshot",
        summary = "Write a snapshot on this node",
        example = "snapshot",
        description = [[Writes the node's state to a snapshot, so that the node can delete older log entries. Nodes also
            do this automatically.]],
        run = function()
            local done, message, code, hint = node.snapshot()
            if not done then return nil, message, code, hint end
            local entry = node.status().snapshot
            return {
                node = node.status().address, snapshot = entry, bytes = node.snapshot_bytes(), counts = node.counts(),
                message = ("Wrote a snapshot up to entry %d. This node no longer needs older log entries.")
                    :format(entry),
            }
        end,
    },
}
