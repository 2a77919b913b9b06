--- What the client knows about these commands (base/console_declarations.lua).

local function no_match_note(events, line)
    if next(events) or not line:find "%s%-%-where[%s=]" then return nil end
    return "--where needs an attribute's exact name and whole value; `events --columns event,attributes` lists them"
end

---@type FeatureConsole
return {
    commands = {
        events = { columns = "event title starts_at status free held booked blocked chart", note = no_match_note },
        ["remove-event"] = {
            confirm = { "cancel every order of event WHAT and remove it", option = "cancel-orders", dry_run = true,
                otherwise = "delete event WHAT with its waiting list" },
        },
    },
}
