--- The command `promote-step`, with which `usher promote` declares a cluster live (docs/operate/copies.md).
local node = ...
local lookout = node.require "features.backups.node.lookout"
local put_back = node.require "features.backups.node.put_back"
local reject = node.require("base.errors").reject
local rollback = node.require "features.backups.node.rollback"
local mandate = node.require "features.backups.node.mandate"
local uploader = node.require "features.backups.node.uploader"

local POLL_SECONDS, SETTLE_MS = 0.1, 30000

--- Returns the sign of a rival that acts as live, and may still run.
---@return LifeSign?
local function fresh_sign()
    for _, rival in ipairs(mandate.judgement().rivals) do
        if rival.runs ~= false then return rival.sign end
    end
end

--- Waits until the original's sign has expired, or has been renewed. Returns it in the second case.
---@param state OffsiteState
---@return LifeSign?
local function running_original(ctx, state)
    local times = {}
    for _, sign in pairs(state.sighting.signs or {}) do times[sign.at] = true end
    for original in fresh_sign do
        if not times[original.at] then return original end
        ctx:progress("waiting to see whether " .. original.address .. " still runs")
        sleep(1)
        lookout.look(node, state)
    end
end

local function text_of(failure) return tostring(type(failure) == "table" and failure.message or failure) end

---@param state OffsiteState
local function check_original(ctx, state, is_forced)
    local is_read, failure = pcall(lookout.look, node, state)
    if not is_read then
        return is_forced or reject("CONFLICT", "cannot tell whether the original still runs: " .. text_of(failure),
            "if it is off, add --force")
    end
    local original = fresh_sign()
    local is_clone = original and mandate.is_copy() and original.cluster == node.status().cluster
    original = (is_clone or not is_forced) and running_original(ctx, state) or nil
    if not original then return end
    local closure = rollback.problem(node)
    if closure then error(closure, 0) end -- That one may be a clone, and this one the original.
    reject("CONFLICT", ("the original still runs at %s, and both would sell the same seats"):format(original.address),
        is_clone and "stop it first, because a clone would overwrite its backups"
            or "stop it first, or override this with --force")
end

---@param state OffsiteState
local function check_sales(ctx, state, is_staging)
    ctx:progress "comparing this copy with the off-site store"
    local is_read, result = pcall(node.require "features.backups.node.outdated_copy", node, state)
    if not result then return end
    local closure = rollback.problem(node)
    local remedy = is_staging and "refresh the copy with the `usher init` command that made it, and promote it then"
        or closure and closure.hint
        or ("if the store's later changes were tests, add --force; if they are real, stop every node, move its data "
            .. "directory away, and run `usher restore --offsite %s`"):format(state.account.url)
    local this = mandate.is_copy() and "this copy" or "this cluster"
    reject("CONFLICT", is_read and this .. " lacks changes that the off-site store has, so it could sell seats twice"
        or ("cannot compare %s with the off-site store: %s"):format(this, text_of(result)), remedy)
end

local function is_live() return mandate.name() == "live" and not rollback.is_closed(node) end

--- Does all that can refuse, or that needs a majority of the copy. Returns whether there is anything to promote.
local function prepare(ctx, req)
    if node.config().trial then
        reject("CONFLICT", "the node's profile has `trial = true`", "run `usher promote` on the node's machine")
    end
    while select(2, node.settings()) do sleep(POLL_SECONDS) end
    local state = uploader.state(node)
    if state and pcall(lookout.look, node, state) and mandate.judgement().overrules then
        rollback.follow_verdict(node, state) -- A clone has just been declared a copy.
    end
    if is_live() or mandate.contest() then return not is_live() end
    local closure = rollback.problem(node)
    if closure and (rollback.has_later_archive(node) or not (closure.uses_store or req.force)) then
        error(closure, 0)
    end
    if state then check_original(ctx, state, req.force) end
    if state and not req.force then
        check_sales(ctx, state, req.staging)
    elseif req.staging and not req.force then
        reject("CONFLICT", "this copy has no settings for the off-site store, so it cannot check on the original",
            "give it the original's `offsite.*` with `usher settings-set`, and promote it then")
    end
    -- A copy's jobs may stem from tests, or the original may have run them. Those of a stopped cluster would refund the
    -- orders that it lacks. A member that has missed the promotion of the others has no leader.
    local may_do_harm = mandate.is_copy() or closure and req.force
    if may_do_harm and not (req.force and node.status().leader == "") then
        local is_paused, message, code, hint = usher.call("usher:jobs", "pause")
        if not is_paused then reject(code, message, hint) end
    end
    return true
end

local function commit(req)
    local state, was_copy, was_behind = uploader.state(node), mandate.is_copy(), rollback.problem(node)
    rollback.overrule(node)
    mandate.promote(node, lookout.next_declaration(state))
    rollback.withdraw(node, not req.force) -- After --force, the seats of the missing sales must not be sold first.
    if state then uploader.hurry(state) end
    if state and not was_copy then -- `carry-over` needs the other's changes aside. A copy may have no leader now.
        local rounds = state.rounds + (state.is_running and 1 or 0)
        uploader.await(node, state, SETTLE_MS, function() return state.rounds > rounds and state.is_compared end)
        if was_behind then put_back.note_missing(node) end
    end
    return { changed = true, copy = was_copy or nil }
end

local function await(ctx)
    while select(2, node.settings()) do sleep(POLL_SECONDS) end
    if not uploader.state(node) then return { changed = false, no_store = true } end
    ctx:progress "waiting to see whether the original still runs"
    return { changed = false, copy = mandate.await(node) and true }
end

local function run(ctx, req)
    if req.step == "prepare" then return { changed = prepare(ctx, req) } end
    if req.step == "commit" then return commit(req) end
    if req.step == "promote" then return prepare(ctx, req) and commit(req) or { changed = false } end
    if req.step == "await" then return await(ctx) end
    if not node.config().trial then reject("CONFLICT", "this node is no trial") end
    if req.step == "begin" then mandate.begin_promotion(node) else mandate.undo_promotion(node) end
    return { changed = true }
end

return command {
    name = "promote-step", kind = "node", group = "cluster", access = "admin",
    since = "0.7.0", about_node = "changes", response = "PromotionStep", audience = "usher",
    summary = "Run one step of `usher promote`",
    example = "promote-step promote",
    description = [[`usher promote` uses this command internally. `begin` keeps a trial a copy while `trial` is taken
        out of its profile, and `undo` reverses that. `await` returns once the node knows whether it is a copy.
        `promote` is `prepare` and `commit`. Several nodes all prepare first, because a live node leaves a copy.]],
    args = { { "step", "one_of", choices = { "await", "begin", "promote", "undo", "prepare", "commit" },
        help = "what to do" } },
    options = {
        { "force", "bool", help = "promote although the original may still run, or has sold more" },
        { "staging", "bool", help = "`usher init --copy` has made this copy" },
    },
    errors = { CONFLICT = "The original may still run or has sold more, or the step does not suit the profile." },
    run = run,
}
