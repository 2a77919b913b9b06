--- What neither growth spec can make succeed, by the reason. Before adding a name, try an entry in prepared.lua, or in
--- spec/shop/functional/size/node_commands.lua.
return {
    ["only the node itself sends it"] = { "login-change", "login-step" },
    ["it needs a running script"] = { "kill" },
    ["it needs an object store, or a copy from one"] = { "drop-contacts-step", "retire-copy" },
    ["it needs the demo's mailbox"] = { "GET /x/mail/box" },
}
