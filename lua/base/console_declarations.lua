--- Reads what the features' console.lua files tell the client about their commands.
local feature_files = require "base.feature_files"

---@class DeclaredQuestion
---@field [1] string The command's effect, with WHAT for its first argument, or for the one after `verb`.
---@field verb? string Only this first argument needs a confirmation.
---@field unless? string This first argument needs none.
---@field arguments? integer Only this number of positional arguments needs one.
---@field option? string Only this option needs one, unless there is `otherwise`.
---@field otherwise? string The effect without `option`.
---@field dry_run? boolean A dry run is shown before the question.

---@class ConsoleCommand
---@field times? string The response's fields that hold a time although their names do not show it, separated by spaces.
---@field columns? string The main columns of its list at a terminal, separated by spaces. A narrow one omits the last.
---@field deciding? string Those of them that no window omits.
---@field columns_with? table<string, string> The main columns with an option such as "--owed".
---@field day? string The column by which the client's --day selects. The default is the rows' first time.
---@field rows? string The field that has its list, if the response is an object.
---@field legend? fun(rows: table[]): string? Explains a sign in these rows. It follows the list at a terminal.
---@field terminal_flag? string The client adds this flag for a table at a terminal, if the node's command has it.
---@field has_chosen_columns? boolean The user names its columns, so a terminal shows all of them in full.
---@field wraps? boolean Its rows are sentences to act on, so they are never shortened.
---@field csv? string The CSV columns with which the command was released, as console/output/csv_columns.lua explains.
--- They are separated by spaces. "Order" and "Event" stand for the columns of those types.
---@field csv_key? string The field by which a row is known to fit these columns. The default is the first column.
---@field csv_parts? string The command that returns the file of its option --csv in parts.
---@field confirm? DeclaredQuestion Every command that destroys something for good has one (console/gate.lua).
--- Asks a person what the command needs, and returns the options that say so. It does not run with --yes.
---@field dialogue? fun(words: string[], talk: Talk, line: MatchedLine, definition: table): string[]
---@field reads? true|table<string, true> This command changes nothing, or not with these first arguments, where ""
--- stands for none. A read-only session allows it, and so does the dry run of a script.
---@field writes_with? table<string, true> The options, such as "--write", with which `reads` does not hold.
---@field adds_dry_run? boolean Without `writes_with`, this node command writes only incidentally, and gives the same
--- response with --dry-run. A read-only session therefore adds that option.
---@field reads_with? string The flag, such as "--check", with which it changes nothing.
---@field in_scratch? boolean This node command needs only the state, so it also runs in a scratch copy.
---@field files? "bytes"|"text" The command reads files in any code page. It gets their bytes, or their text as UTF-8.
---@field has_problem? fun(response: table): boolean Whether the exit status is 1, although the command has succeeded.
---@field note? fun(response: table, line: string, login?: string): string? What a person who has typed this line
--- should know next. It follows a table, on standard error. `login` is the user of a command in the shell.
---@field sample? string The part of the sales for which it stands among a rehearsal's samples. The key has "usher:", as
--- the sample has. A script VM reads this too.

---@alias Grid fun(context: table, rows: table[], columns: string[]): string

---@class FeatureConsole What a feature's console.lua returns. Most commands load it, so it requires little at its top.
---@field commands? table<string, ConsoleCommand> A key is one name, or several that are separated by spaces.
---@field text? fun(context: table, value: table, columns: string[], grid: Grid): string? Lays out a response for a
--- terminal, or returns nil. A policy can replace commands, so it must check the fields.
---@field csv_lines? fun(context: table, value: any): string[][]?, string? Returns the headings and rows of a response
--- that is not a list, and the command for its next page.
--- Returns the rows and columns of a list with what the feature adds to them, or nil.
---@field csv_rows? fun(rows: table[], columns: string[]): table[]?, string[]?
--- Returns columns that follow all others. A cell has `text`, or else `value` as JSON.
---@field csv_last? fun(context: table, value: any): { name: string, text?: string, value?: table }[]?
---@field table_below? fun(context: table, value: table): string? A list of seats that is also shown as a table.
---@field cancellation? fun(value: table): string? Describes a dry run that cancels several events.
---@field undo_command? fun(value: table): string? What undoes the cancellation that has this response.
---@field help_examples? fun(): table<string, table<string, string>> Adds to BY_PLACE of console/help/examples.lua.
---@field help_types? string[] Further files whose annotated classes `help` describes.
--- Returns the searches of `explore --cluster` for the chosen price lists, or for all. `ask` runs a command.
---@field price_lists? fun(ask: (fun(...: string): any), chosen: string[]): { heading: string, price_list: string }[]
---@field explore_option? fun(): FormArgument The option of `explore` that chooses them.
---@field note_on_change? fun(copy: table, change: string): string? A note in `scratch` on a change like "set price".
---@field is_code? fun(copy: table, text: string): boolean Whether a word is a code, which a saved spec must not show.
---@field creates_event? fun(invented: Invented, event: table): boolean Whether `set_up_spec` adds this event itself.
---@field set_up_spec? fun(house: SpecHouse, invented: Invented, events: table[]) Adds the feature's data to the house
--- of a saved spec, before any orders. `events` are those that it creates.
---@field order? number The place of these functions among those of other features.

local M = {}

local features, commands

---@return FeatureConsole[]
function M.features()
    features = features or feature_files.in_order(feature_files.load "console")
    return features
end

--- Returns what is declared about a command, which may be nothing.
---@param name string In lower case.
---@return ConsoleCommand
function M.command(name)
    if not commands then
        commands = {}
        for _, feature in ipairs(M.features()) do
            for names, facts in pairs(feature.commands or {}) do
                for one in names:gmatch "%S+" do
                    commands[one] = commands[one] or {}
                    for key, value in pairs(facts) do commands[one][key] = value end
                end
            end
        end
    end
    return commands[name] or {}
end

--- Calls the features' functions of one name, and returns the results of the first that has any.
---@param member string
---@return any, any
function M.first(member, ...)
    for _, feature in ipairs(M.features()) do
        if feature[member] then
            local result, more = feature[member](...)
            if result then return result, more end
        end
    end
end

return M
