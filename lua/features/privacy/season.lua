--- What this feature brings to a generated season (usher/house/season/parts.lua).
local ADDRESSES = { "ann@example.org", "bob@example.org", "cy@example.org" } -- Those of features/orders/season.lua.

local function stored_keys(season)
    local texts = {}
    season:scan { value = function(key, value) texts[#texts + 1] = key .. value end }
    return table.concat(texts, "\n")
end

--- What was erased stays erased: no response, mail, order or key has the address, until someone gives it again.
local function erasure(season, step, memory)
    local request, mails = table.concat(step.words, " "), season.house:sent_mail()
    local is_erasing = step.words[1] == "forget-email" and step.ok and not step.response.dry_run
    local texts = { step.ok and step.text or "" }
    for i = (memory.mails or 0) + 1, #mails do texts[#texts + 1] = mails[i].to end
    memory.mails = #mails
    for _, address in ipairs(ADDRESSES) do
        if request:find(address, 1, true) then memory[address] = is_erasing or not step.ok and memory[address] end
        if memory[address] and step.changed[1] or memory[address] and is_erasing then
            texts[#texts + 1] = select(2, season:read "usher:orders")
        end
        if memory[address] and step.ok and (is_erasing or not step.command) then
            texts[#texts + 1] = stored_keys(season)
        end
        local text = memory[address] and table.concat(texts, "\n") or ""
        local at = text:find(address, 1, true)
        if at then
            return ("%s was erased, but is still there:\n%q"):format(address, text:sub(math.max(at - 200, 1), at + 50))
        end
    end
end

---@type SeasonPart
return { laws = { erasure = erasure } }
