--- Finds the stored secrets that this node's current master key does not open.
-- luacheck: read globals usher

---@class StaleSecret: SealedSecret
---@field plain? string Its plaintext, if a former key opens it.

---@param node table The functions that C provides to built-in commands.
---@return StaleSecret[]? secrets
---@return string? message, string? code, string? hint
return function(node)
    local stale, after = {}, nil
    repeat
        local page, message, code, hint = usher.call("usher:sealed-secrets", { after, ["local"] = true })
        if not page then return nil, message, code, hint end
        for _, secret in ipairs(page.secrets) do
            if not node.unseal(secret.purpose, secret.text, true) then
                stale[#stale + 1], secret.plain = secret, node.unseal(secret.purpose, secret.text)
            end
        end
        after = page.after
    until not after
    return stale
end
