--- The mutants of src/net. init.lua describes the fields.
return {
    {
        name = "session-walks-free-slots", breaks = "a session never scans request slots that were freed",
        file = "src/net/resp/verbs/console_verbs.c",
        from = "restart the scan. */\n            req = c->requests.first;",
        to = "restart the scan. */\n            req = req->next;",
        test = "test_session", case = "test_reset_among_waiting",
    },
    {
        name = "slow-reader-cut-off", breaks = "a slow reader of a long response is not disconnected",
        file = "src/net/resp/conn.c",
        from = "c->stalled_ms != 0 && unsent < c->stalled_bytes",
        to = "c->stalled_ms != 0 && unsent > c->stalled_bytes",
        test = "test_resp", case = "test_slow_reader",
    },
    {
        name = "forwarded-by-anybody", breaks = "X-Forwarded-For is trusted only from web.proxies",
        file = "src/net/http/guard/http_proxy.c",
        from = "    return false;\n}\n\nstatic bool peer_is_trusted",
        to = "    return true;\n}\n\nstatic bool peer_is_trusted",
        spec = "spec/shop/functional/shop/shop_guest_spec.lua", case = "no more holds than one address", seconds = 400,
    },
    {
        name = "network-not-counted", breaks = "the addresses of an IPv6 network count as one",
        file = "src/net/http/guard/limiter.c",
        from = "ip_is_v4(address) ? 16 : 8);", to = "ip_is_v4(address) ? 16 : 16);",
        test = "test_limiter", case = "test_counts_per_network",
    },
    {
        name = "webhook-folder-not-synced", breaks = "undelivered messages survive a power loss",
        file = "src/base/backlog/backlog.c",
        from = "code == 0 && w->sync && w->dir_needs_sync ?",
        to = "code == 0 && w->sync && w->dir_needs_sync && w->code > 0 ?",
        test = "test_backlog", case = "test_survives_crashes",
    },
    {
        name = "webhook-gap-not-told", breaks = "a receiver is notified when it has missed messages",
        file = "src/base/backlog/backlog_read.c",
        from = "bool gap = p->jumped || entry->unknown < entry->from;", to = "bool gap = p->jumped;",
        test = "test_backlog", case = "test_survives_crashes",
    },
    {
        name = "name-lookup-awaited", breaks = "the node keeps serving while a name server does not respond",
        file = "src/net/outgoing/http_transfer.c",
        from = "CURLOPT_QUICK_EXIT, 1L", to = "CURLOPT_QUICK_EXIT, 0L",
        spec = "spec/functional/scripts/http_out_spec.lua", case = "name server", seconds = 120,
    },
    {
        name = "purge-keeps-webhook-files", breaks = "a purge removes erased data from the webhook files",
        file = "src/base/backlog/backlog_purge.c",
        from = "        if (p->changed) {", to = "        if (p->changed && p->id == 0) {",
        spec = "spec/shop/functional/erasures/erasure_spec.lua",
        case = "leaves neither name nor address", seconds = 300,
    },
    {
        name = "power-cut-purge", breaks = "a webhook file that a purge rewrote survives a power cut",
        file = "src/base/backlog/backlog_purge.c",
        from = "        code = code != 0 ? code : env->ops->file_sync(f, &p->error);\n", to = "",
        test = "test_backlog", case = "test_purge_survives_power_loss",
    },
    {
        name = "held-back-messages-stay", breaks = "messages behind a rejected one are sent once it is accepted",
        file = "src/net/webhooks/webhook.c",
        from = "            read_held_back(w);\n", to = "            (void)read_held_back;\n",
        spec = "spec/functional/scripts/deliveries_spec.lua", case = "match the log", seconds = 600,
    },
    {
        name = "checkpoint-passes-gap", breaks = "the next leader sends `missed` or the messages of a gap",
        file = "src/net/webhooks/send_ahead.c",
        from = "return m->gap_first != 0 ?", to = "return m->gap_first == UINT64_MAX ?",
        spec = "spec/functional/scripts/deliveries_spec.lua", case = "match the log", seconds = 600,
    },
}
