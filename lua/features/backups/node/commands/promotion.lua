--- The command `promote-step`, with which `usher promote` makes a copy live (docs/operate/backup.md).
local node = ...
local reject = node.require("base.errors").reject
local standing = node.require "features.backups.node.standing"
local uploader = node.require "features.backups.node.uploader"

local POLL_SECONDS = 0.1

--- Waits until the original's sign has expired, or has been renewed. Returns it in the second case.
---@param state OffsiteState
---@return LifeSign?
local function running_original(ctx, state)
    local first = state.sighting.signs or {}
    while state.sighting.original do
        local original = assert(state.sighting.original)
        local before = first[node.require("features.backups.node.signs").key(original)]
        if not before or before.at ~= original.at then return original end
        ctx:progress("waiting to see whether " .. original.address .. " still runs")
        sleep(1)
        standing.look(node, state)
    end
end

local function text_of(failure) return tostring(type(failure) == "table" and failure.message or failure) end

---@param state OffsiteState
local function check_original(ctx, state, is_forced)
    local is_read, failure = pcall(standing.look, node, state)
    if not is_read then
        return is_forced or reject("CONFLICT", "cannot tell whether the original still runs: " .. text_of(failure),
            "if it is off, add --force")
    end
    local original = state.sighting.original
    local is_clone = original and original.cluster == node.status().cluster
    original = (is_clone or not is_forced) and running_original(ctx, state) or nil
    if not original then return end
    reject("CONFLICT", ("the original still runs at %s, and both would sell the same seats"):format(original.address),
        is_clone and "stop it first, because a clone would overwrite its backups"
            or "stop it first, or override this with --force")
end

---@param state OffsiteState
local function check_sales(ctx, state, is_staging)
    ctx:progress "comparing this copy with the off-site store"
    local is_read, result = pcall(node.require "features.backups.node.outdated_copy", node, state)
    if not result then return end
    local remedy = is_staging and "refresh the copy with the `usher init` command that made it, and promote it then"
        or ("stop every node of the copy, move its data directory away, and run `usher restore --offsite %s`")
            :format(state.account.url)
    reject("CONFLICT", is_read and "this copy lacks changes that the off-site store has, so it could sell seats twice"
        or "cannot compare this copy with the off-site store: " .. text_of(result), remedy)
end

local function promote(ctx, req)
    if node.config().trial then
        reject("CONFLICT", "the node's profile has `trial = true`", "run `usher promote` on the node's machine")
    end
    while select(2, node.settings()) do sleep(POLL_SECONDS) end
    local state = uploader.state(node)
    if state and not state.sighting.signs then pcall(standing.look, node, state) end
    if not standing.problem(node) then return { changed = false } end
    if state then check_original(ctx, state, req.force) end
    if standing.is_copy() and not req.force then
        if state then
            check_sales(ctx, state, req.staging)
        elseif req.staging then
            reject("CONFLICT", "this copy has no settings for the off-site store, so it cannot check on the original",
                "give it the original's `offsite.*` with `usher settings-set`, and promote it then")
        end
    end
    if standing.is_copy() then -- Its jobs may stem from tests, or the original may have run them.
        local is_paused, message, code, hint = usher.call("usher:jobs", "pause")
        if not is_paused then return nil, message, code, hint end
    end
    standing.promote(node)
    if state then uploader.hurry(state) end
    return { changed = true }
end

local function run(ctx, req)
    if req.step == "promote" then return promote(ctx, req) end
    if req.step == "await" then
        ctx:progress "waiting to see whether the original still runs"
        return { changed = false, copy = standing.await(node) and true }
    end
    if not node.config().trial then reject("CONFLICT", "this node is no trial") end
    standing.set_copy(node, req.step == "begin")
    return { changed = true }
end

return command {
    name = "promote-step", kind = "node", group = "cluster", access = "admin",
    since = "0.7.0", about_node = "changes", response = "PromotionStep", audience = "usher",
    summary = "Run one step of `usher promote`",
    example = "promote-step promote",
    description = [[`usher promote` uses this command internally. `begin` keeps a trial a copy while `trial` is taken
        out of its profile, and `undo` reverses that. `await` returns once the node knows whether it is a copy.]],
    args = { { "step", "one_of", choices = { "await", "begin", "promote", "undo" }, help = "what to do" } },
    options = {
        { "force", "bool", help = "promote although the original may still run, or has sold more" },
        { "staging", "bool", help = "`usher init --copy` has made this copy" },
    },
    errors = { CONFLICT = "The original may still run or has sold more, or the step does not suit the profile." },
    run = run,
}
