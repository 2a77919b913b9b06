--- What growth_spec.lua cannot make succeed, by the reason. Before adding a name, try an entry in prepared.lua.
return {
    ["it needs a running node"] = { "applied", "cpu-profile", "earlier-state", "kill", "login-change", "login-step",
        "ps", "rehearse-policy-settings", "rehearse-together", "scripts", "timeline", "webhooks" },
    ["it needs another policy or plugin"] = { "deploy-policy", "observed-samples", "plugin-changes", "reset-observed",
        "set-policy-settings" },
    ["it is a step of work on files"] = { "drop-contacts-step", "import-step-members", "import-step-subscribers",
        "retire-copy", "retire-step" },
    ["it needs a secret from a mail"] = { "member-login", "verify-email-code" },
    ["it needs the demo's mailbox"] = { "GET /x/mail/box", "job mail/keep" },
    ["prepared.lua does not lead to it yet"] = { "verify-draw", "GET /x/invoices/document/:file",
        "GET /x/invoices/mine/:file", "job mail/imported", "job mail/reminders", "job test-pay/refund",
        "job test-pay/usher.check-secrets", "job extras/gift" },
}
