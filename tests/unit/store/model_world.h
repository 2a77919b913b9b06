/* Support for test_model.c: applies random operations to both the store and the model. */
#ifndef USHER_TESTS_UNIT_STORE_MODEL_WORLD_H
#define USHER_TESTS_UNIT_STORE_MODEL_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/mem.h"
#include "lib/rng.h"
#include "model_compare.h"
#include "store/ledger/ledger.h"

#define FLIGHTS_MAX     3
#define HISTORY_MAX     4096
/* All effects that the model covers have lower tags than this. */
#define MODELED_EFFECTS (EFFECT_TIME_BACK + 1)

struct flight {
    struct model before, after;
    uint64_t digest_before, digest_after, index;
    struct buf entry;
};

struct snapshot_run {
    struct snapshot *snap;
    struct model at;
    uint64_t digest;
    bool allocation_failed; /* An allocation failure was injected, so the snapshot is allowed to
                               fail. */
    struct buf bytes;
    struct buf later[HISTORY_MAX]; /* Entries committed since the snapshot began. */
    uint64_t later_index[HISTORY_MAX];
    size_t later_count;
};

struct world {
    struct rng r;
    uint64_t seed, ops, out_of_memory;
    uint64_t accepted[MODELED_EFFECTS], rejected[MODELED_EFFECTS];
    struct store *s, *replica;
    struct model m;
    struct flight flights[FLIGHTS_MAX];
    unsigned flights_count;
    struct snapshot_run snapshot;
    struct buf layouts[M_LAYOUTS]; /* Encoded charts. */
    struct place places[M_PLACES];
    struct span types[M_PLACES];
    uint8_t patch[256];
};

extern struct world *current;

uint32_t below(struct world *w, uint32_t n);
bool one_in(struct world *w, uint32_t n);

/* ---- Charts ---- */

struct buf encode_layout(const struct m_layout *l);

/* ---- Random operations ---- */

enum wanted { UNUSED, USED, USABLE, HELD_NOW, ENDED };

/* Returns a random order number, usually of an order in the wanted state. */
uint8_t random_order(struct world *w, enum wanted what);
const struct m_event *random_event(struct world *w);

/* Exchanges are counted under this unused effect tag, apart from other reseats. */
#define EXCHANGE 0

void apply_to_both(struct world *w, struct m_op op);
void one_op(struct world *w);

/* Cancels all live orders of a random event and removes it, like `remove-event --cancel-orders`.
 * Half of the time, it then restores the event. */
void cancel_event(struct world *w);

#endif
