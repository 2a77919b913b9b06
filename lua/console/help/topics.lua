--- The part of `help` that the client provides: everything that is not a command, and the search by words.
local did_you_mean = require "base.did_you_mean"
local listed = require "features.sessions.listed_commands"
local subcommands = require "console.subcommands"
local text = require "console.help.text"

local M = {}

local RESULTS_MAX = 20

---@class HelpTopic
---@field name string
---@field alias? string Another name, which counts if no topic has it as its name.
---@field about string The description.
---@field summary? string The default is the first sentence of `about`.
---@field page? fun(): string Commands have none, because the node describes them.
---@field item? Annotation

local LISTS = "Sort a list with `--sort COLUMN`, or with `--sort -COLUMN` for the highest first. Select its rows with "
    .. "`--filter`, which takes one column, one of `=`, `!=`, `<`, `<=`, `>`, `>=` and `~` (contains), and one value. "
    .. "Repeat it for further conditions. `--day today` selects a day, and `--limit` applies last. The unpaid orders "
    .. "of an event are `orders --event gala --filter 'balance>0'`. If next week is from 4 to 10 May, its ten fullest "
    .. "events are `events --filter 'starts_at>=2026-05-04' --filter 'starts_at<=2026-05-10' --sort -percent_sold "
    .. "--limit 10`. Write an amount as it is shown, such as `5.00`, and a day of the venue as `2026-05-01` or "
    .. "`tomorrow`. `help columns` explains the names. A question about two lists needs SQL. The unpaid orders for "
    .. "the events of the next three days are `sql \"SELECT DISTINCT order_id, event, balance FROM orders o JOIN "
    .. "tickets USING (order_id) JOIN events USING (event) WHERE o.status = 'booked' AND balance > 0 AND starts_at "
    .. "BETWEEN datetime('now') AND datetime('now', '+3 days')\"`."

local GUIDES = {
    { "scratch", "Try rules and commands on a private copy of the cluster's state. Type `scratch` in the console. "
        .. "There, `help` shows how to define a rule, act as a guest, undo a step, explore the policy and save it. "
        .. "`scratch --at TIME` and `scratch --before-run RUN` open the state of an earlier moment in the past, and "
        .. "`compare` then shows what differs from the present." },
    { "columns", "Choose the columns of a list with `--columns`, as in `events --columns event,title,free`. It works "
        .. "in the shell and the console, and with every output format. A name is a field, an event's attribute, a "
        .. "buyer's `name`, `email` or `phone`, or a path such as `metadata.note`. An event's `percent_sold` is the "
        .. "booked share of the places that are not blocked. `--columns all` shows every field in full, and in the "
        .. "console `expand` does that for the last list." },
    { "sort", LISTS },
    { "filter", LISTS },
    { "pager", "Output that is longer than the window goes to the pager in `$PAGER`, or else to `less` or `more`. "
        .. "There, Space shows the next page, `/TEXT` searches, and `q` quits. An empty `PAGER` turns paging off." },
    { "consolerc", "The start-up file `~/.config/usher/consolerc` has helpers and preferences for every console at a "
        .. "terminal. Write its lines as you would type them, such as `timing on`. `consolerc-PROFILE` runs next, so "
        .. "put `read-only` into that of a live cluster. A file stops at its first error, and the session is then "
        .. "read-only. The folder is `$XDG_CONFIG_HOME/usher` if that variable is set." },
    { "completion", "Tab completes commands, options, events and orders in the shell too. The package installs that "
        .. "for bash, zsh and fish. Without the package, take the files from `contrib/package/completion` in the "
        .. "source: add `source PATH/usher.bash` to `~/.bashrc`, put `_usher` into a folder of zsh's `$fpath`, or put "
        .. "`usher.fish` into `~/.config/fish/completions`." },
    { "mistakes", "Repair or undo the damage of a bad script or command while sales go on. `timeline` shows its "
        .. "history, with the earlier values, and a script puts those back. The guide is docs/operate/recover.md, "
        .. "under \"Undo a mistake\"." },
    { "custom-commands", "Add or define a custom command for the console, the shell and HTTP. Write your own with "
        .. "`command { ... }` in a policy or a node script, or try a new one at once after `scratch`. A policy's "
        .. "command with the name of a built-in one replaces or overrides it, whereas `help wrap-commands` shows how "
        .. "to add to one. `help command` has the fields and an example, and the guide is docs/program/commands.md." },
    { "wrap-commands", "Change a built-in command with a wrapper. The wrapper gets the request first, and calls "
        .. "`proceed` to run the command. `help WrapperSpec` shows how to add options, and the guide is "
        .. "docs/program/commands.md.", example = [[
local function counting(tx, req, proceed)
    local count = (tx:get("extended") or 0) + 1
    tx:set("extended", count)
    return proceed(req), { extensions = count }
end
return policy { wrappers = { extend = counting } }]] },
    { "refund-terms", "Charge a cancellation fee or a change fee, or set a deadline for refunds. Every command and "
        .. "plugin obeys the policy's `return_fee`. The guide is docs/program/prices.md.", example = [[
local rules = require "usher.rules"
return policy {
    price = function() return 2500 end,
    return_fee = rules.fee_schedule {
        cancel = { { to = "-48h", price = 200 }, { to = "-4h", percent = 50 } },
        move = { { to = "-48h" } },
    },
}]] },
}

local own
---@return HelpTopic[]
local function own_topics()
    if own then return own end
    own = {}
    for i, guide in ipairs(GUIDES) do
        local name, about = guide[1], guide[2]
        own[i] = { name = name, about = about,
            page = function() return text.page({ name, text.wrapped(about) }, guide.example, "as policy.lua") end }
    end
    require "console.help.lua_topics"(own)
    require "console.help.config_topics"(own)
    return own
end

local function normal(name) return (name:lower():gsub(":", ".")) end

--- Returns the help for a name such as `show`, `tx:hold`, `Order`, `usher.money`, `hooks` or `web.listen`, or nil.
---@param name string
---@return string?
function M.about(name)
    name = name:gsub("%(%)$", "") -- The parentheses select a function whose name a command has too.
    local wanted = normal(name)
    for _, matches in ipairs {
        function(topic) return topic.name == name end,
        function(topic) return normal(topic.name) == wanted or "usher." .. normal(topic.name) == wanted end,
        function(topic) return topic.alias and normal(topic.alias) == wanted end,
    } do
        local pages = {}
        for _, topic in ipairs(own_topics()) do
            -- A plugin's `ctx` is the more common one, and comes later.
            local page = matches(topic) and topic.page
            if page then table.insert(pages, wanted:find "^ctx" and 1 or #pages + 1, page()) end
        end
        if pages[1] then return table.concat(pages, "\n\n") end
    end
end

--- Returns what precedes the node's help: the console's words for `console`, or a Lua type if `name` is spelled like
--- one, such as `Order`. `Policy` stands for `PolicySpec`.
---@param name string?
---@return string?
function M.preface(name)
    if name == "console" then return require("console.help.usage").list(require("console.words").all(), "") end
    for _, wanted in ipairs(name and name:find "^%u%l" and { name, name .. "Spec" } or {}) do
        for _, topic in ipairs(own_topics()) do
            if topic.name == wanted and topic.page then return "The Lua type " .. topic.page() .. "\n" end
        end
    end
end

local function all_topics(definitions)
    local topics = {}
    for _, command in ipairs(listed(definitions)) do
        local parts = { command.description }
        for _, argument in ipairs(command.args) do
            parts[#parts + 1] = argument.option and argument.name .. " " .. (argument.help or "") or nil
        end
        topics[#topics + 1] = { name = command.name, summary = command.summary, about = table.concat(parts, " ") }
    end
    for _, form in ipairs(subcommands.forms()) do
        topics[#topics + 1] = { name = "usher " .. form.name, about = form.summary }
    end
    return table.move(own_topics(), 1, #own_topics(), #topics + 1, topics)
end

--- Returns the description and the fields, such as `script.stdin`, in lower case.
local function details_of(topic)
    local parts = { topic.about }
    for i, field in ipairs(topic.item and topic.item.field or {}) do
        parts[i + 1] = ("%s.%s"):format(topic.alias or topic.name, field.name)
    end
    return table.concat(parts, " "):lower()
end

--- Returns how many of the words a topic has, and a score. A word counts most in the name, and least in the details.
local function score_of(topic, summary, patterns)
    local count, score, details = 0, topic.page and 0 or 1, details_of(topic)
    for _, pattern in ipairs(patterns) do
        local weight = topic.name:lower():find(pattern) and 8 or summary:lower():find(pattern) and 4
            or details:find(pattern) and 1
        if weight then count, score = count + 1, score + weight end
    end
    return count, score
end

local function stem(word)
    return word:match "^(%a%a%a+)ing$" or word:match "^(%a%a%a+)e[sd]$" or word:match "^(%a%a%a+)s$" or word
end

--- Lists the topics that have the most of the words, best first, or returns nil if none has any.
---@param words string
---@param definitions table[] The commands.
---@return string?
function M.search(words, definitions)
    local patterns, found, most = {}, {}, 1
    for word in words:lower():gmatch "%S+" do
        local is_filler = #word < 3 or word == "the" or word == "how"
        patterns[#patterns + 1] = not is_filler and "%f[%w]" .. stem(word):gsub("%p", "%%%0") or nil
    end
    for i, topic in ipairs(all_topics(definitions)) do
        local summary = topic.summary or text.first_sentence(topic.about)
        local count, score = score_of(topic, summary, patterns)
        if count > most then found, most = {}, count end
        found[#found + 1] = count == most and { topic.name, summary, rank = i - score * 1e6 } or nil
    end
    if not found[1] then return nil end
    table.sort(found, function(a, b) return a.rank < b.rank end)
    return ("%s%s\n`help NAME` describes one%s."):format(most < #patterns and "Nothing has all of these words.\n" or "",
        text.columns(table.move(found, 1, RESULTS_MAX, 1, {}), true),
        #found > RESULTS_MAX and (", and another word narrows these %d"):format(#found) or "")
end

--- Returns the name of a topic that `word` may be a misspelling of.
---@param word string
---@return string?
function M.nearest(word)
    local names = {}
    for _, topic in ipairs(own_topics()) do names[topic.name], names[topic.alias or topic.name] = true, true end
    return did_you_mean.nearest(word, names)
end

--- Returns the completions for the beginning of a topic's name.
---@param prefix string
---@return { text: string, help: string, open?: boolean }[]
function M.completions(prefix)
    local items = {}
    for _, topic in ipairs(own_topics()) do
        local name = topic.name:sub(1, #prefix) == prefix and topic.name
            or prefix:find "%." and topic.alias and topic.alias:sub(1, #prefix) == prefix and topic.alias
        -- The members of a topic follow once its name is complete.
        if name and not name:find("[.:]", #prefix + 2) then
            items[#items + 1] = { text = name, help = text.first_sentence(topic.about) }
        end
    end
    return items
end

return M
