--- Converts help texts to troff, for the manual page.
local M = {}

local FULL_MIN, FULL_MAX = 76, 80 -- Help wraps its text at a width in this range.
local LABEL_MAX = 36

--- Escapes text, so that no line is read as a troff command, and hyphens stay plain ASCII when the reader copies them.
---@param text string
---@return string
function M.escaped(text)
    text = text:gsub("\\", "\\e"):gsub("%-", "\\-") -- In troff, \e prints a backslash.
    -- troff reads a line that starts with . or ' as a command, unless the invisible character \& comes first. The
    -- temporary newline lets the pattern match the first line too.
    return (("\n" .. text):gsub("\n([.'])", "\n\\&%1"):sub(2))
end

--- Returns the columns before a line's last one, or else its indentation.
local function label_of(line) return line:sub(1, LABEL_MAX + 1):match "^(.*%S%s%s+)%S" or line:match "^ *" end

--- Joins the lines that help has wrapped.
local function paragraphs_of(text)
    local paragraphs, previous = {}, ""
    for line in text:gsub("\n$", ""):gmatch "([^\n]*)\n?" do
        local indent, word = line:match "^( *)(%S*)"
        local was_full = word ~= "" and #previous <= FULL_MAX and #previous + 1 + #word > FULL_MIN
        local last = paragraphs[#paragraphs]
        local is_aligned = was_full and #indent == #last.label and label_of(line) == indent
        local continues_usage = last and last.text:find "^usher " and line:find "^ +%["
        if continues_usage or is_aligned and not line:find "^%l+: " then -- A line such as "example: ..." stands alone.
            last.text = last.text .. " " .. line:sub(#indent + 1)
        else
            table.insert(paragraphs, { label = label_of(line), text = line:sub(#label_of(line) + 1) })
        end
        previous = line
    end
    return paragraphs
end

--- Returns a help text that `man` wraps at the reader's width. A long line continues under its last column.
---@param text string
---@return string
function M.block(text)
    local parts = {}
    for i, paragraph in ipairs(paragraphs_of(text)) do
        local indent = #paragraph.label
        parts[i] = paragraph.text == "" and ".sp" or (".in +%dn\n.ti -%dn\n%s%s\n.in"):format(indent, indent,
            M.escaped(paragraph.label):gsub(" ", "\\ "), M.escaped(paragraph.text):gsub("[,|]", "%0\\:"))
    end
    return table.concat(parts, "\n")
end

return M
