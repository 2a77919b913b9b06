--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        import = {
            files = "bytes", reads = true, writes_with = { ["--write"] = true, ["--save"] = true },
            dialogue = function(words, talk) return require "console.import_dialogue"(words, talk) end,
            has_problem = function(response) return response.written == true and (response.problem_count or 0) > 0 end,
        },
    },
    text = function(context, value, _, grid)
        if not (value.first_rows and value.left_out_count and value.questions) then return nil end
        return require "console.import_text"(value, function(rows, names) return grid(context, rows, names) end)
    end,
}
