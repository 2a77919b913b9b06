--- Checks put_back.pml with spin. `lua5.4 tests/model/check.lua [RUN...]` does all runs, or the named ones, for which
--- it also prints the steps of each counterexample. The files stay in build/model/RUN.
local ALONE = "FOUNDERS=1 IMAGES=1 ENTRIES=4 ALLOW_NO_CONTACT EXCUSE_LONE_SALES"
local SEARCH = "(rm -rf $FOLDER && mkdir -p $FOLDER && cp tests/model/put_back.pml $FOLDER && cd $FOLDER"
    .. " && spin $SWITCHES -a put_back.pml && cc $LEVEL -w -DSAFETY -DNOREDUCE -DMEMLIM=2000 -o pan pan.c"
    .. " && ./pan -n -w23)"

---@class ModelRun
---@field [1] string The name.
---@field [2] string The model's switches.
---@field breaks? string The law for which spin must find a counterexample. Without it, all laws must hold.
---@field scenario? string The case of tests/unit/cluster that plays an exception on the real code.
---@field mutant? string The entry of tests/mutants that removes the same guard from the real code, and names its case.

---@type ModelRun[]
local RUNS = {
    { "growing", "FOUNDERS=1" },
    { "founded", "FOUNDERS=7 ENTRIES=2" },
    { "joiner", "FOUNDERS=7 NODES=4 IMAGES=1" },
    { "old-image", ALONE },

    { "lost-disks", "IMAGES=0 ALLOW_LOST_DISKS", breaks = "keeps_acknowledged_sales",
        scenario = "test_exception_lost_disks" },
    { "forgotten-votes", "IMAGES=1 ALLOW_FORGOTTEN_VOTES", breaks = "keeps_acknowledged_sales",
        scenario = "test_exception_forgotten_votes" },
    { "majority-put-back", "ALLOW_MAJORITY_PUT_BACK", breaks = "keeps_acknowledged_sales",
        scenario = "test_returning_node_keeps_what_was_committed" },
    { "removed-voter", "IMAGES=1 ALLOW_REMOVED_VOTER", breaks = "keeps_acknowledged_sales",
        scenario = "test_exception_removed_voter" },
    { "no-contact", "FOUNDERS=1 IMAGES=1 ALLOW_NO_CONTACT", breaks = "keeps_acknowledged_sales",
        scenario = "test_image_that_has_led_alone_stays_out" },

    { "without-asking", "FOUNDERS=1 IMAGES=1 WITHOUT_ASKING", breaks = "keeps_acknowledged_sales",
        mutant = "early-copy-leads-alone" },
    { "without-noted-membership", "FOUNDERS=1 IMAGES=1 WITHOUT_NOTED_MEMBERSHIP", breaks = "keeps_acknowledged_sales",
        mutant = "applied-membership-told" },
    { "without-silence", ALONE .. " WITHOUT_SILENCE", breaks = "sound_node_stays_in",
        mutant = "early-copy-stops-others" },
    { "without-commit-check", ALONE .. " WITHOUT_COMMIT_CHECK", breaks = "keeps_lone_sales",
        mutant = "leader-replaces-lone-sales" },
    { "without-growth-time", ALONE .. " WITHOUT_GROWTH_TIME", breaks = "keeps_lone_sales",
        mutant = "snapshot-replaces-lone-sales" },
    { "without-stored-quarantine", ALONE .. " WITHOUT_STORED_QUARANTINE", breaks = "diverged_node_stays_out",
        mutant = "quarantine-forgotten" },
    { "without-campaign-ban", ALONE .. " WITHOUT_CAMPAIGN_BAN", breaks = "diverged_node_stays_out",
        mutant = "mismatch-campaigns" },
    { "without-second-opinion", ALONE .. " WITHOUT_SECOND_OPINION", breaks = "diverged_node_stays_out",
        mutant = "follower-confirms-itself" },
    { "without-passed-answer", ALONE .. " WITHOUT_PASSED_ANSWER", breaks = "majority_settles_mismatch",
        mutant = "passed-entry-unanswered" },
    { "without-several-voters", ALONE .. " WITHOUT_SEVERAL_VOTERS", breaks = "old_image_closes_nothing",
        mutant = "lone-writes-close-sales" },
}

local is_mutant = {}
for _, mutant in ipairs(dofile "tests/mutants/init.lua") do is_mutant[mutant.name] = true end

local function shell(line)
    local pipe = assert(io.popen(line .. " 2>&1"))
    local output = pipe:read "a"
    return pipe:close(), output
end

--- Returns whether the run has the expected result, and a text that describes the result.
---@param run ModelRun
---@param shows_steps boolean
local function check(run, shows_steps)
    local folder, switches = "build/model/" .. run[1], run[2]:gsub("%S+", "-D%0")
    if run.breaks then switches = switches .. " -DONLY_LAW=" .. run.breaks end
    if run.scenario and not shell(("grep -rq 'cmocka_unit_test(%s)' tests/unit/cluster"):format(run.scenario)) then
        return false, "there is no scenario " .. run.scenario
    end
    if run.mutant and not is_mutant[run.mutant] then return false, "there is no mutant " .. run.mutant end
    local optimization = run.breaks and "-O0" or "-O2" -- A counterexample takes less time than the compiler.
    local _, output = shell((SEARCH:gsub("$(%u+)", { FOLDER = folder, SWITCHES = switches, LEVEL = optimization })))
    local broken, states = output:match "assertion violated (%S+)", output:match "(%S+) states, stored"
    local is_complete = output:find "errors: 0" and not (output:find "not completed" or output:find "too small")
    if not (broken or is_complete) then return false, "spin has not finished:\n" .. output end
    local text = ("%s after %s states"):format(broken and "breaks " .. broken or "all laws hold", states)
    if broken and (shows_steps or broken ~= run.breaks) then
        local _, trail = shell(("cd %s && spin %s -t put_back.pml"):format(folder, switches))
        for step in trail:gmatch "\n +(%d [a-z][^\n]*)" do text = text .. "\n    node " .. step end
    end
    return broken == run.breaks, text
end

io.stdout:setvbuf "line"
local is_wanted, has_failed = {}, false
for _, name in ipairs(arg) do is_wanted[name] = true end
for _, run in ipairs(RUNS) do
    if is_wanted[run[1]] or not arg[1] then
        local is_right, text = check(run, arg[1] ~= nil)
        print(("%-6s %-26s %s"):format(is_right and "ok" or "FAILED", run[1], text))
        has_failed, is_wanted[run[1]] = has_failed or not is_right, nil
    end
end
for name in pairs(is_wanted) do
    print("FAILED there is no run " .. name)
    has_failed = true
end
os.exit(not has_failed)
