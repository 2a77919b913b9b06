/* Prepares a restored state for its new cluster. lua/features/backups/restored.lua reads the keys
 * that this file writes. */
#ifndef USHER_CLUSTER_RESTORE_MARKS_H
#define USHER_CLUSTER_RESTORE_MARKS_H

#include "cluster/recovery/restore.h"

struct restore_marks {
    bool close_sales;
    bool redact_ledger; /* See ledger_redact_addresses(). */
    /* TICKET_KEY_BYTES from which all tickets get other codes, or NULL. */
    const char *ticket_key;
    /* The absolute path of an archive that may have later changes, or NULL. */
    const char *archive;
    const char *file;    /* The absolute path of the restored backup, or NULL. */
    const char *members; /* Further JSON members for `carry-over`, without braces, or NULL. */
    uint64_t now_ms;
};

/* Pauses the jobs, because the old cluster may already have run them. Also closes the open events
 * if asked to, and records what `carry-over` and `reopen-sales` need. The changes count as one log
 * entry after result->head.index. */
int restore_marks_put(struct store *store, const struct restore_marks *marks,
                      struct restore_result *result, struct error *e);

#endif
