-- Specs: plugins
check("early-access $event ann", { event = event })
