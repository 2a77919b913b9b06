local WEEK, END = "a week after the run's last write", "when the run is finished, or with the run"

local function plain(prefix, expires)
    return { prefix = prefix, personal = false, restore = "restored", retire = "stays", expires = expires }
end

---@type table<string, StoredData>
return {
    count = { key = "\1runs", personal = false, restore = "restored", retire = "stays" },
    roll_call = { key = "\1run-roll-call", personal = false, restore = "restored", retire = "stays" },
    run = plain("\1run:", WEEK),
    head = plain("\1run-head:", WEEK),
    due = plain("\1run-due:", WEEK),
    work = plain("\1run-work:", WEEK),
    agreed = plain("\1run-agreed:", END),
    changed = plain("\1run-changed:", END),
    value = plain("\1run-value:", "before its transaction ends"),
    step = plain("\1run-step:", END),
    subject = plain("\1run-subject:", END),
    unit = plain("\1run-unit:", END),
    note = { prefix = "\1run-note:", personal = { "seen", "response" }, erase = "search", erase_found = "own",
        restore = "restored", retire = "stays", expires = "when its unit is finished, or with the run" },
}
