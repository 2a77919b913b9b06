---@type table<string, SecretFinder>
return {
    person = function(name, person, visit)
        visit(person.code, "secret", "totp:" .. name, "the one-time code of " .. name)
        visit(person, "new_code", "totp:" .. name, "the unconfirmed one-time code of " .. name)
    end,
}
