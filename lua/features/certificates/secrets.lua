---@type table<string, SecretFinder>
return {
    certificate = function(_, record, visit)
        visit(record, "account", "acme account key", "the certificate authority's account")
        visit(record.issued, "key", "certificate key", "the certificate's key")
        visit(record.pending, "key", "certificate key", "the key of the ordered certificate")
    end,
}
