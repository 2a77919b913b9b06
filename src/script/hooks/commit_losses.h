/* Remembers which log entries the scripts of this node have not handled, for `doctor`. */
#ifndef USHER_SCRIPT_COMMIT_LOSSES_H
#define USHER_SCRIPT_COMMIT_LOSSES_H

#include "base/buf.h"

enum loss_kind {
    LOSS_GAP,    /* The node could not deliver the entries. A reload ends it. */
    LOSS_FAILED, /* A handler has raised errors for the first, the last and maybe some between. */
    LOSS_LEFT,   /* The entries still waited when the script lost its path or its handler. */
    LOSS_KINDS
};

/* The entries after `after`, up to `index`. A list has one loss of each kind for each script. */
struct commit_loss {
    struct commit_loss *next;
    enum loss_kind kind;
    uint64_t after, index;
    char *path;
};

/* Returns "gap", "failed" or "left". These names are stored. */
const char *loss_kind_name(enum loss_kind kind);
struct commit_loss *losses_find(struct commit_loss *list, enum loss_kind kind, struct span path);
/* Adds a loss, or extends the script's earlier one to cover both. Aborts if memory runs out. */
void losses_add(struct commit_loss **list, enum loss_kind kind, struct span path, uint64_t after,
                uint64_t index);
void losses_remove(struct commit_loss **list, struct commit_loss *loss); /* `loss` may be NULL. */
/* Removes the losses that end by the log entry `index`. */
void losses_clear(struct commit_loss **list, uint64_t index);

#endif
