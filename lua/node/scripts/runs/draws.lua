--- Notices when a resumed script draws random numbers outside its units. Each attempt has a new seed, so such a script
--- may choose other work than the attempt that it is meant to finish.

---@param journal RunJournal
return function(journal)
    local random = math.random
    ---@diagnostic disable-next-line: duplicate-set-field
    function math.random(...) -- luacheck: ignore 122
        if not journal.unit then journal.run.has_drawn, math.random = true, random end -- luacheck: ignore 122
        return random(...)
    end
end
