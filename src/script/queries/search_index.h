/* The search index of one node, and searches over it.
 *
 * The index is derived from the store and is never replicated or written to disk. It holds one
 * signature (search_match.h) of 64 bytes for each order, and no text. A search uses the signatures
 * to find candidates, and compares each candidate with the order as it is now. It therefore never
 * finds data that has been erased, even before the index has caught up.
 *
 * All work is done in slices. Every function takes the node's current store, which may have changed
 * or been replaced since the previous call. */
#ifndef USHER_SCRIPT_SEARCH_INDEX_H
#define USHER_SCRIPT_SEARCH_INDEX_H

#include "script/queries/search_match.h"
#include "script/queries/work_slice.h"

#define SEARCH_RESULTS_MAX 1000

/* Zero it before first use, and free its memory with search_index_close(). */
struct search_index {
    struct signature_page **pages;
    uint32_t pages_count;
    uint64_t generation;             /* Increases when the store is replaced. */
    struct search_document document; /* Scratch space for the order that is being read. */
};
void search_index_close(struct search_index *index);

/* Updates the signatures of changed orders. Sets *done if none is left. Returns 0 or ERR_NOMEM. */
int search_index_update(struct search_index *index, struct store *s, struct work_slice slice,
                        bool *done, struct error *e);

struct search_hit {
    uint64_t serial;
    uint32_t slot;
};

/* A search for the newest matching orders. Zero it and set the first three members. */
struct search_run {
    struct search_query query;
    uint32_t limit;  /* From 1 to SEARCH_RESULTS_MAX + 1. */
    uint64_t before; /* Only orders with a lower serial match. */

    struct search_hit hits[SEARCH_RESULTS_MAX + 1]; /* Newest first. */
    uint32_t hits_count;
    uint64_t generation;  /* The generation of the index that the positions below refer to. */
    uint32_t update_next; /* The slots from here to update_end may still need to be indexed. */
    uint32_t update_end;
    uint32_t scan_end; /* The slots below this one have not been searched yet. */
};

/* Continues a search. Once it sets *done, run->hits has the result, which covers every change from
 * before the first call. Returns 0 or ERR_NOMEM. */
int search_continue(struct search_index *index, struct store *s, struct search_run *run,
                    struct work_slice slice, bool *done, struct error *e);

#endif
