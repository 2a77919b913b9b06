-- Specs: scripts
local begun = c:must(1, "record-run", "begin", '{"token":1,"words":["credit.lua","Ann Lee"]}').run
assert.equal("credit.lua ?", run(("runs %d"):format(begun.run))[1].script)
checked.runs = true
