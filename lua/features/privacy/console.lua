--- What the client knows about these commands (base/console_declarations.lua).

local function erasure_note(response)
    if response.orders == 0 and response.waiting == 0 and response.values == 0 and response.jobs == 0 then
        return "warning: nobody was found with this address. Check its spelling, or find the person with `search`."
    end
    if response.dry_run or not (response.forgotten or response.waiting) then return nil end
    return "The nodes' files, which `policy debug` reads, keep erased data for up to 12 hours. `purge` removes it now."
end

---@type FeatureConsole
return {
    commands = {
        ["forget forget-email"] = { confirm = { "erase the personal data of customer WHAT from all their orders" },
            note = erasure_note },
        ["apply-erasures"] = { confirm = { "erase the personal data of everyone in this list" } },
        purge = { confirm = { "delete the older log and the recorded requests on every node" },
            has_problem = function(response) return response.complete == false end },
    },
}
