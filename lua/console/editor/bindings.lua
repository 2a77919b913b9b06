--- Maps each key to the name of its action. The keys are those of Emacs and the shell. Terminals differ in what they
--- send for the special ones.
local function ctrl(letter) return string.char(letter:byte() & 31) end
local function alt(key) return "\27" .. key end

local KEYS = {
    left = { "\27[D", "\27OD", ctrl "B" },
    right = { "\27[C", "\27OC", ctrl "F" },
    up = { "\27[A", "\27OA" },
    down = { "\27[B", "\27OB" },
    word_left = { "\27[1;5D", "\27[1;3D", "\27Od", alt "b" },
    word_right = { "\27[1;5C", "\27[1;3C", "\27Oc", alt "f" },
    line_start = { "\27[H", "\27OH", "\27[1~", "\27[7~", ctrl "A" },
    line_end = { "\27[F", "\27OF", "\27[4~", "\27[8~", ctrl "E" },
    backspace = { "\127", ctrl "H" },
    delete = { "\27[3~" },
    delete_or_exit = { ctrl "D" },
    cut_argument = { ctrl "W" },
    cut_word_left = { alt "\127", alt(ctrl "H") },
    cut_word_right = { "\27[3;5~", alt "d" },
    cut_line_start = { ctrl "U" },
    cut_line_end = { ctrl "K" },
    put_back = { ctrl "Y" },
    transpose = { ctrl "T" },
    undo = { ctrl "_" },
    older = { ctrl "P" },
    newer = { ctrl "N" },
    older_match = { "\27[5~", alt "p" },
    newer_match = { "\27[6~", alt "n" },
    search = { ctrl "R" },
    cancel_search = { ctrl "G" },
    enter = { "\r", "\n", "\27OM" },
    new_line = { alt "\r", alt "\n", ctrl "O", "\27[13;2u", "\27[27;2;13~" },
    tab = { "\t" },
    clear_screen = { ctrl "L" },
    interrupt = { ctrl "C" },
}

---@type table<string, string>
local actions = {}
for action, keys in pairs(KEYS) do
    for _, key in ipairs(keys) do actions[key] = action end
end
return actions
