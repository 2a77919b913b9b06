-- What `usher plugin explore` can buy. In a generated season, members also log in with the link from a mail.
local function log_in(season, email)
    local mails = season.house:sent_mail()
    season:send("$ann", { "POST", "/x/members/login", ('{"email":"%s"}'):format(email) })
    season:send("admin", "pass 1s")
    local token = mails[1] and (mails[#mails].text or ""):match "#(%x+)"
    return token and season:send("$ann", { "member-login", token, email }).ok
end

return {
    setup = { "set-membership Friend 200 EUR --percent 50" },
    season = {
        setup = { "set-membership Friend 200 EUR --percent 50", "sell-membership ann@example.org cash",
            { "sell", "show-1", "$bob", "FLOOR*1", "--method=cash",
                '--goods=[{"good":"members.membership","values":{"email":"bob@example.org"}}]' } },
        actions = { ["log-in"] = log_in },
        moves = { ["log in"] = function(draw)
            return draw.random:chance(20) and { "log-in", draw:value "email" } or nil
        end },
    },
}
