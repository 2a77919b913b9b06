--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        -- The columns of its type would put `migration` after the fields that a Rehearsal has gained since.
        ["rehearse-together"] = { csv = "active candidate requests same refused_now granted_now other_seats "
            .. "other_price other_hold price_before sales sales_refused other_refusal policy_failed new_failures "
            .. "first_failure stopped sample not_rebuilt nodes_missing from_index to_index from_time to_time rules "
            .. "examples elapsed_ms serving sample_sold migration unaffected other_ledger other_data other_jobs "
            .. "other_messages holds holds_refused warning lines_run mistakes refusal" },
    },
}
