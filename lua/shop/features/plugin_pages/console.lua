--- What the client knows about these commands and about views (base/console_declarations.lua).

--- A response for a form may have a `message` in every language. The text shows the English one.
local function message_text(_, value)
    local message = value.message
    if type(message) ~= "table" or type(message.en) ~= "string" then return nil end
    value.message = message.en
    return nil -- The usual layout shows it.
end

---@type FeatureConsole
return {
    text = message_text,
    commands = { ["early-access"] = { csv = "event at" } },
    csv_lines = function(context, value) return require("console.view_rows").of(context, value) end,
}
