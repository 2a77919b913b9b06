/* The search index of one node, and searches over it.
 *
 * The index is derived from the store and is never replicated or written to disk. For each order,
 * it holds a signature, which is a Bloom filter of 64 bytes (search_match.h), and no text. A search
 * uses the signatures to find candidates, and compares each candidate with the order as it is now.
 * It therefore never finds data that has been erased, even before the index has caught up.
 *
 * All work is done in short time slices, so that the event loop can run in between. Every function
 * takes the node's current store, which may have changed or been replaced since the previous
 * call. */
#ifndef USHER_SCRIPT_SEARCH_INDEX_H
#define USHER_SCRIPT_SEARCH_INDEX_H

#include "script/queries/search_match.h"
#include "script/queries/work_slice.h"

#define SEARCH_RESULTS_MAX 1000

/* A node's search index. Zero the struct before first use, and free its memory with
 * search_index_close(). */
struct search_index {
    struct signature_page **pages;
    uint32_t pages_count;
    uint64_t generation;             /* Increases when the store is replaced. */
    struct search_document document; /* Scratch space for the order that is being read. */
};
void search_index_close(struct search_index *index);

/* Indexes the orders that have changed, for one time slice. Sets *done to whether the index is now
 * up to date. Returns 0 or ERR_NOMEM. */
int search_index_update(struct search_index *index, struct store *s, struct work_slice slice,
                        bool *done, struct error *e);

struct search_hit {
    uint64_t serial;
    uint32_t slot;
};

/* A search for the newest matching orders. Zero it and set the first three members. */
struct search_run {
    struct search_query query;
    uint32_t limit;  /* The maximum number of hits, from 1 to SEARCH_RESULTS_MAX + 1. */
    uint64_t before; /* Only orders with a lower serial number match. */

    struct search_hit hits[SEARCH_RESULTS_MAX + 1]; /* Newest first. */
    uint32_t hits_count;
    /* The index's `generation` when the search began. If that changes, the search starts over. */
    uint64_t generation;
    /* The orders in the store's slots from update_next up to, but excluding, update_end may still
     * need to be indexed. */
    uint32_t update_next;
    uint32_t update_end;
    /* The search runs backwards through the store's order slots. Slots with a number below scan_end
     * have not been searched yet. */
    uint32_t scan_end;
};

/* Continues a search for one time slice. Once it sets *done, run->hits has the result, which
 * reflects every change to the store that was made before the first call. Returns 0 or
 * ERR_NOMEM. */
int search_continue(struct search_index *index, struct store *s, struct search_run *run,
                    struct work_slice slice, bool *done, struct error *e);

#endif
