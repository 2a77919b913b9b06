--- Tells the user that a resumed run has another script or other input than before. That may be a correction, or a
--- colleague's checkout or the next day's file, and only a person knows which.
local crypto = require("base.codecs").crypto

local M = {}

local OTHER_SCRIPT = "The script's text differs from that of the run's earlier writes. "
    .. "Those stay, and this text makes the rest."
local OTHER_INPUT = "The input differs from that of the run's earlier writes. "
    .. "Whatever only the earlier input lists, and is not done yet, will be left undone."

--- What a run's writes come from. A script may read as it goes, so `input` covers what it has read by its first write.
---@class RunSources
---@field script string A digest of the script and its modules.
---@field input string A digest of the first `reads` pieces of input.
---@field reads integer

local function digest(text) return crypto.hex(crypto.hash("sha256", text):sub(1, 12)) end

--- The modules' paths are left out, because a colleague's checkout may be elsewhere.
local function script_digest(context)
    local digests = { digest(context.source) }
    for path, text in pairs(context.modules) do
        if path ~= "run.json" then table.insert(digests, digest(text)) end
    end
    table.sort(digests)
    return digest(table.concat(digests))
end

--- Returns the sources of this attempt so far.
---@param run ActiveRun
---@return RunSources
function M.of(run)
    return { script = script_digest(run.context), input = run.input_digests[run.reads] or "", reads = run.reads }
end

--- Notes a piece of input that the script has read outside its units, which a resumed run therefore reads again.
--- Only the latest digest is kept, and the one to compare.
---@param run ActiveRun
---@param piece string
function M.add(run, piece)
    if run.id and not run.earlier_sources then return end -- Nothing is left to record or to compare.
    local digests, before = run.input_digests, run.reads
    run.reads = before + 1
    digests[before + 1] = digest((digests[before] or "") .. piece)
    if before ~= (run.earlier_sources or {}).reads then digests[before] = nil end
end

--- Takes the sources that a resumed run has had. The script has not started yet.
---@param run ActiveRun
---@param earlier? RunSources
function M.expect(run, earlier)
    run.earlier_sources = earlier
    run.has_other_script = earlier ~= nil and earlier.script ~= script_digest(run.context)
end

local function has_other_input(run, has_ended)
    local earlier = run.earlier_sources
    if not earlier or earlier.reads == 0 then return false end
    if run.reads < earlier.reads then return has_ended end
    return run.input_digests[earlier.reads] ~= earlier.input
end

--- Tells whether another run is known to have begun with other input than this one.
---@param run ActiveRun
---@param other? RunSources
---@return boolean
function M.had_other_input(run, other)
    return other ~= nil and other.reads == run.reads and other.input ~= (run.input_digests[run.reads] or "")
end

--- Returns a sentence for each difference that is known by now, and that nobody has accepted.
---@param run ActiveRun
---@param has_ended? boolean Whether the script will read no more.
---@return string[]
function M.differences(run, has_ended)
    local sentences = { run.has_other_script and OTHER_SCRIPT or nil }
    if has_other_input(run, has_ended) then table.insert(sentences, OTHER_INPUT) end
    return sentences
end

--- Makes the present sources those with which the next attempt is compared.
---@param run ActiveRun
function M.accept(run)
    local earlier, present = assert(run.earlier_sources), M.of(run)
    if run.reads < earlier.reads then
        present.input, present.reads = earlier.input, earlier.reads -- That comparison is still to come.
    else
        run.earlier_sources = nil
    end
    run.has_other_script = false
    run:must(run:record("limit", { sources = present }))
end

--- Returns only if the run may go on with the differences that the question of bounds.lua has not named.
---@param run ActiveRun
---@param has_ended? boolean
function M.check(run, has_ended)
    if not run.earlier_sources then return end
    local sentences = M.differences(run, has_ended)
    if not sentences[1] then return end
    local is_settled = run.options.yes or run.context.dry_run or run.context.job
    if run.options.can_approve and not is_settled then
        table.insert(sentences, has_ended and ("Record run %d as finished?"):format(run.id) or "Go on?")
        local answer = run.context.ask_client("confirm", json.encode { text = table.concat(sentences, "\n") })
        if not (answer and answer.yes) then
            run:stop(("run %d stays unfinished"):format(run.id), "CONFLICT",
                "resume it with its earlier script and input")
        end
    elseif not is_settled then
        run:stop(("run %d stays unfinished. %s"):format(run.id, table.concat(sentences, " ")), "CONFLICT",
            "resume it with its earlier script and input, or add --yes if this is a correction")
    else
        for _, sentence in ipairs(sentences) do run:note("warning: " .. sentence) end
    end
    M.accept(run)
end

return M
