--- Sets up the environment for a script that a client has sent (docs/program/scripts.md). It installs the script's own
--- `require` function, and enables dry-run mode if the client asked for it.

--- The functions and data that C provides for running a script from a client. src/script/library/client_script.h
--- describes them.
---@class ClientScriptContext
---@field host table The VM's host functions, which runtime.lua lists.
---@field chunks table The functions of src/sandbox/chunks.h.
---@field globals table The script's globals.
---@field modules table<string, string> The neighboring files that the script requires, by path.
---@field source string The script's text.
---@field dry_run boolean
---@field options RunOptions This file sets it.
---@field input? string A digest of the input that the script has read (runs/input.lua).
---@field is_extended? boolean Whether the client understands the extended frames. This file sets it.
---@field copy_state function
---@field copy_call function
---@field copy_batch function
---@field copy_describe function
---@field check_access fun(name: string): true?, string?, string?, string?
---@field seed_random fun(seed: string)
---@field has_drawn fun(): boolean
---@field journal RunJournal runs/calls.lua sets it.
---@field job? { queue: string, id: string } A scheduled job has only this, `host`, `source` and `options`.
---@field send_batch function
---@field ask_client fun(kind: string, json: string): table?, string?

local KEEP_FRAME = "local _KEEP_FRAME <close> = nil; " -- As in src/script/tasks/script_session.c.

--- Sets up the script's `require` function and its dry-run mode, and then runs the script by calling run(chunk).
---@param context ClientScriptContext
return function(context, run, chunk)
    local checked = require("node.scripts.modules").install { files = context.modules, script = context.globals.arg[0],
        source = KEEP_FRAME .. context.source:gsub("^#![^\n]*", ""), globals = context.globals, chunks = context.chunks,
        own = { ["usher.script"] = function() return require "node.scripts.tools"(context) end } }
    context.is_extended = context.host.extended and context.host.extended()
    context.options = json.decode(context.modules["run.json"] or "{}")
    if context.options.seed then
        context.seed_random(context.options.seed)
        require "node.scripts.random_bytes"()
    end
    local call_copy
    if context.dry_run then
        local begin_dry_run = require "node.scripts.dry_run" ---@type any Features have modules with the same ending.
        call_copy = begin_dry_run(context)
    elseif context.is_extended then
        require("node.scripts.write_count").start(context.host)
    end
    return require("node.scripts.runs.calls").run(context, call_copy, run, checked or chunk)
end
