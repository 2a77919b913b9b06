-- Specs: plugins
run "plugin install blocklist --yes"
check("blocklist add eve", { blocked = true })
refused("hold $event eve A1", "please contact the box office")
