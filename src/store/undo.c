/* Implements transactions, undo, and groups. A group holds the undo records of one log entry.
 *
 * Every change is an undo record that holds both versions of one object. Applying it forward
 * installs the new version, and applying it backward installs the old one. Neither direction
 * allocates or can fail. The store's operations are built on this:
 *
 *   undo     Applies records backward, newest first, and frees the new versions.
 *   commit   Frees the old versions of the oldest group.
 *   rewind   Applies all records backward, which shows the committed state in place.
 *   replay   Applies the same records forward again.
 *
 * Groups are kept in a ring buffer, oldest first. A finished group keeps its memory for reuse, so a
 * steady load causes no allocations here.
 *
 * Invariants
 *   1 Records are reverted in exactly the reverse order of their application.
 *   2 After an undo, the digest has its previous value. */
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "store/records/records.h"
#include "store/undo.h"

/* The buffer of encoded effects is reused for the next transaction unless it has grown beyond this
 * size. */
#define EFFECTS_KEPT_BYTES (256 * 1024)

struct undo_group *group_nth(const struct store *s, unsigned i)
{
    return &s->groups[(s->groups_first + i) % s->groups_cap];
}

bool undo_reserve(struct store *s, size_t count)
{
    struct undo_group *g = group_newest(s);
    if (g->cap - g->len >= count) {
        return true;
    }
    size_t cap = g->cap < 64 ? 64 : g->cap * 2;
    while (cap - g->len < count) {
        cap *= 2;
    }
    struct undo *records = mem_realloc(g->records, sizeof *records * cap);
    if (records == NULL) {
        return false;
    }
    g->records = records;
    g->cap = cap;
    return true;
}

/* Applies or reverts a change to an order. The undo record `u` describes the change. `forward` is
 * true to apply the change. `first` is true when the change is applied for the first time. */
static void apply_order(struct store *s, const struct undo *u, bool forward, bool first)
{
    struct order *from = forward ? u->old.p : u->new.p, *to = forward ? u->new.p : u->old.p;
    tallies_touch(s, u->number, from);
    tallies_touch(s, u->number, to);
    if (u->kind == UNDO_RENUMBER) {
        order_renumber(s, u->number, from, to);
        return;
    }
    order_swap(s, u->number, from, to, first);
    if (u->old.p == NULL) {
        /* This change creates the order. Applying the change (`forward`) uses up the order's serial
         * number. Reverting the change makes that number available again. */
        s->next_serial = record_at(s, u->number)->serial + (forward ? 1 : 0);
    }
}

/* Applies an undo record's change to an event or one of its seats if `forward` is true, and
 * otherwise reverts the change. */
static void apply_event(struct store *s, const struct undo *u, bool forward)
{
    struct event_object *ev = event_at(s, u->number);
    /* `to` is the value to store, as a number in `to.u` or as a pointer in `to.p`. */
    union undo_side to = forward ? u->new : u->old;
    switch (u->kind) {
    case UNDO_SEAT:
        if (u->word & PLACE_AREA) {
            area_set_blocked(s, ev, u->word & ~PLACE_AREA, (uint32_t)to.u);
        } else {
            seat_set(s, ev, /* seat= */ u->word, (uint32_t)to.u);
        }
        break;
    case UNDO_BODY: event_swap_body(s, ev, to.p); break;
    /* UNDO_TOUCH sets the log index of the event's latest change, and the event's `sold` flag. */
    case UNDO_TOUCH: event_set_touch(s, ev, to.u, forward ? u->flags_new : u->flags_old); break;
    default:
        /* UNDO_EVENT adds an event (`old` is NULL) or removes one (`new` is NULL). In either
         * direction, the event exists afterwards if `to` points to it. */
        event_link(s, u->old.p != NULL ? u->old.p : u->new.p, /* present= */ to.p != NULL);
        if (u->old.p == NULL) {
            /* Adding an event uses up its number. Reverting makes that number available again. */
            s->next_event = u->number + (forward ? 1 : 0);
        } else if (!forward) { /* A removed event is being restored. */
            lists_repair(s, u->old.p);
        }
    }
}

void undo_apply(struct store *s, const struct undo *u, bool forward, bool first)
{
    void *from = forward ? u->old.p : u->new.p, *to = forward ? u->new.p : u->old.p;
    s->sum += forward ? u->sum_change : -u->sum_change;
    switch ((enum undo_kind)u->kind) {
    case UNDO_ORDER:
    case UNDO_RENUMBER: apply_order(s, u, forward, first); break;
    case UNDO_SEAT:
    case UNDO_BODY:
    case UNDO_TOUCH:
    case UNDO_EVENT: apply_event(s, u, forward); break;
    case UNDO_CHART:
        if (from != NULL) {
            chart_cell_link(s, from, /* present= */ false);
        }
        if (to != NULL) {
            chart_cell_link(s, to, /* present= */ true);
        }
        break;
    case UNDO_KV:
        if (from != NULL && to != NULL) {
            kv_replace(s, from, to);
        } else {
            kv_link(s, from != NULL ? from : to, /* present= */ to != NULL);
        }
        break;
    /* The patch is an XOR, so the same call applies it and reverts it. */
    case UNDO_KV_PATCH: kv_patch(s, u->old.p, u->word, u->new.u); break;
    case UNDO_RECORD:
        if (from != NULL) {
            blob_link(s, from, /* present= */ false);
        }
        if (to != NULL) {
            blob_link(s, to, /* present= */ true);
        }
        break;
    case UNDO_RESULT: results_link(s, /* present= */ forward); break;
    case UNDO_RESULT_DROP:
        if (forward) {
            results_drop(s, u->word);
        } else {
            results_restore(s, u->word);
        }
        break;
    case UNDO_LEDGER:
        tallies_touch(s, u->number, u->number != 0 ? record_at(s, u->number)->v : NULL);
        ledger_link(s, /* slot= */ u->number, /* previous= */ u->word,
                    /* owing= */ u->flags_new != 0, /* present= */ forward);
        break;
    case UNDO_RETIRE: ledger_retire(s, u->number, forward); break;
    case UNDO_RENAME: break;
    case UNDO_TIME: s->time_ms = forward ? u->new.u : u->old.u; break;
    case UNDO_NAME: name_link(s, u->new.p, /* present= */ forward); break;
    case UNDO_POLICY:
        if (forward) {
            policy_push(s, u->new.p, /* evicted= */ u->old.p);
        } else {
            policy_pop(s, u->new.p, /* evicted= */ u->old.p);
        }
        break;
    }
}

void undo_discard(struct store *s, const struct undo *u, bool committed)
{
    void *dead = committed ? u->old.p : u->new.p, *kept = committed ? u->new.p : u->old.p;
    switch ((enum undo_kind)u->kind) {
    case UNDO_ORDER:
        if (kept == NULL) {
            /* No version of the order remains, so its slot can be reused. */
            pool_put(&s->records, u->number);
        }
        order_free(s, dead);
        break;
    case UNDO_RENUMBER: order_free(s, dead); break;
    case UNDO_EVENT: event_free(s, dead); break;
    case UNDO_BODY: body_free(s, dead, kept); break;
    case UNDO_CHART: chart_cell_unref(s, dead); break;
    case UNDO_KV: kv_free(s, dead); break;
    case UNDO_RECORD: blob_free(s, dead); break;
    case UNDO_POLICY: policy_unref(s, dead); break;
    case UNDO_NAME:
        if (!committed) {
            name_free(s, u->new.p);
        }
        break;
    case UNDO_RESULT_DROP:
        if (committed) {
            s->results.committed += u->word;
            results_free_dropped(s);
        }
        break;
    case UNDO_RETIRE:
        if (committed) {
            ledger_discard(s, u->number);
        }
        break;
    case UNDO_KV_PATCH:
    case UNDO_RESULT:
    case UNDO_LEDGER:
    case UNDO_SEAT:
    case UNDO_RENAME:
    case UNDO_TIME:
    case UNDO_TOUCH: break;
    }
}

/* This is also called for every uncommitted change when a snapshot begins. At that moment the store
 * is rewound to its committed state, so the event that `u` refers to may not exist. */
void snapshot_barrier(struct store *s, const struct undo *u)
{
    switch ((enum undo_kind)u->kind) {
    case UNDO_ORDER:
    case UNDO_RENUMBER: snapshot_before_order(s, u->number); break;
    case UNDO_SEAT:
    case UNDO_TOUCH:
    case UNDO_BODY:
    case UNDO_EVENT: {
        struct event_object *ev = event_at(s, u->number);
        /* A snapshot saves an event's fields and its blocked seats separately. UNDO_SEAT changes
         * only the blocked seats, and UNDO_TOUCH only the fields. UNDO_BODY and UNDO_EVENT can
         * change the fields and the blocked seats. */
        if (ev != NULL && u->kind != UNDO_SEAT) {
            snapshot_before_event(s, ev);
        }
        if (ev != NULL && u->kind != UNDO_TOUCH) {
            snapshot_before_blocked_seats(s, ev);
        }
        break;
    }
    case UNDO_KV: snapshot_before_kv(s, u->old.p, u->new.p); break;
    case UNDO_KV_PATCH:
        snapshot_before_kv(s, u->old.p, NULL);
        break;
        /* The remaining kinds need no action. Their objects are immutable, or were already saved
         * when the snapshot began (snapshot_write.c). */
    case UNDO_CHART:
    case UNDO_RENAME:
    case UNDO_RESULT:
    case UNDO_RESULT_DROP:
    case UNDO_RETIRE:
    case UNDO_LEDGER:
    case UNDO_NAME:
    case UNDO_POLICY:
    case UNDO_TIME:
    case UNDO_RECORD: break;
    }
}

/* Returns the hash of the old or the new version in `u` if it is an order or a key, and else 0. */
static uint64_t version_hash(const struct store *s, const struct undo *u, union undo_side version)
{
    bool is_order = u->kind == UNDO_ORDER || u->kind == UNDO_RENUMBER;
    if ((!is_order && u->kind != UNDO_KV) || version.p == NULL) {
        return 0;
    }
    return is_order ? order_hash(version.p, record_at(s, u->number)->serial) : kv_hash(version.p);
}

void apply_next_record(struct store *s)
{
    struct undo_group *g = group_newest(s);
    struct undo *u = &g->records[g->len];
    if (s->snapshot != NULL) {
        snapshot_barrier(s, u);
    }
    u->effects_at = s->effect_start;
    u->sum_change = version_hash(s, u, u->new) - version_hash(s, u, u->old);
    /* The two flags mean: apply the change (do not revert it), and this is not a replay. */
    undo_apply(s, u, true, true);
    g->len++;
}

void undo_down_to(struct store *s, size_t len)
{
    struct undo_group *g = group_newest(s);
    while (g->len > len) {
        const struct undo *u = &g->records[--g->len];
        undo_apply(s, u, /* forward= */ false, /* first= */ false);
        undo_discard(s, u, /* committed= */ false);
    }
}

/* ---- Groups ---- */

/* Doubles the ring buffer that holds the undo records of each uncommitted log entry. */
static void grow_groups(struct store *s)
{
    unsigned cap = s->groups_cap == 0 ? 4 : s->groups_cap * 2;
    struct undo_group *groups = mem_must_alloc(sizeof *groups * cap);
    memset(groups, 0, sizeof *groups * cap);
    /* Copy the unused groups too, because they keep their record arrays for reuse. */
    for (unsigned i = 0; i < s->groups_cap; i++) {
        groups[i] = *group_nth(s, i);
    }
    mem_free(s->groups);
    s->groups = groups;
    s->groups_cap = cap;
    s->groups_first = 0;
}

void store_group_begin(struct store *s, uint64_t time_ms, uint64_t index)
{
    ASSERT(!s->group_open && !s->rewound);
    if (s->groups_len == s->groups_cap) {
        grow_groups(s);
    }
    s->groups_len++;
    struct undo_group *g = group_newest(s);
    g->len = 0;
    g->time_before = s->time_ms;
    g->index_before = s->index;
    s->time_ms = time_ms > s->time_ms ? time_ms : s->time_ms;
    g->time_ms = s->time_ms;
    g->index = s->index = index;
    s->group_open = true;
}

uint64_t store_index_shown(const struct store *s, bool undone)
{
    if (!s->group_open) {
        return s->index;
    }
    const struct undo_group *g = group_newest(s);
    /* Count the changes in the log entry that is being built. If the open transaction will be
     * undone, count only the changes before that transaction. An entry with none is ignored. */
    size_t changes = undone && s->tx_open ? s->tx_start : g->len;
    return changes > 0 ? g->index : g->index_before;
}

void store_group_seal(struct store *s)
{
    ASSERT(s->group_open && !s->tx_open);
    s->group_open = false;
}

/* Reverts and removes the changes of the newest uncommitted log entry, and restores the store's
 * time and index. */
static void undo_newest_group(struct store *s)
{
    struct undo_group *g = group_newest(s);
    undo_down_to(s, 0);
    s->time_ms = g->time_before;
    s->index = g->index_before;
    s->groups_len--;
}

void store_group_cancel(struct store *s)
{
    ASSERT(s->group_open && !s->rewound);
    undo_newest_group(s);
    s->group_open = s->tx_open = false;
    buf_clear(&s->effects);
}

void store_group_commit(struct store *s)
{
    ASSERT(s->groups_len > (s->group_open ? 1u : 0u) && !s->rewound);
    struct undo_group *g = group_nth(s, 0);
    for (size_t i = 0; i < g->len; i++) {
        undo_discard(s, &g->records[i], /* committed= */ true);
    }
    ledger_sweep(s);
    g->len = 0;
    s->groups_first = (s->groups_first + 1) % s->groups_cap;
    s->groups_len--;
}

void store_undo_groups(struct store *s, unsigned groups)
{
    ASSERT(!s->rewound && !s->group_open);
    while (s->groups_len > groups) {
        undo_newest_group(s);
    }
}

void store_undo_all(struct store *s)
{
    ASSERT(!s->rewound);
    while (s->groups_len > 0) {
        undo_newest_group(s);
    }
    s->group_open = s->tx_open = false;
    buf_clear(&s->effects);
}

unsigned store_groups_in_flight(const struct store *s)
{
    return s->groups_len - (s->group_open ? 1 : 0);
}

/* ---- Transactions ---- */

void store_tx_begin(struct store *s)
{
    ASSERT(s->group_open && !s->tx_open && !s->rewound);
    s->tx_open = true;
    s->tx_start = s->unstamped = group_newest(s)->len;
    s->effect_start = 0;
    if (s->effects.cap > EFFECTS_KEPT_BYTES) {
        buf_free(&s->effects); /* A large chart or policy has made the buffer too big to keep. */
    }
    buf_clear(&s->effects);
}

/* The savepoint is the current length of the open transaction's encoded effects. Each undo record
 * stores the offset of its effect in that encoding, so the records made after the savepoint have an
 * offset of at least this length. */
size_t store_tx_mark(const struct store *s) { return s->tx_open ? s->effects.len : 0; }

/* Returns the number of the newest group's undo records that are older than the savepoint. */
static size_t records_before(struct store *s, size_t mark)
{
    ASSERT(s->tx_open && mark <= s->effects.len);
    struct undo_group *g = group_newest(s);
    size_t len = g->len;
    while (len > s->tx_start && g->records[len - 1].effects_at >= mark) {
        len--;
    }
    return len;
}

void store_tx_undo_to(struct store *s, size_t mark)
{
    if (s->tx_open) {
        undo_down_to(s, records_before(s, mark));
        s->effects.len = mark;
    }
}

void store_tx_rewind_to(struct store *s, size_t mark)
{
    ASSERT(!s->rewound);
    struct undo_group *g = group_newest(s);
    for (size_t k = g->len, first = records_before(s, mark); k-- > first;) {
        undo_apply(s, &g->records[k], /* forward= */ false, /* first= */ false);
    }
    s->rewound = true;
}

void store_tx_replay_from(struct store *s, size_t mark)
{
    ASSERT(s->rewound);
    struct undo_group *g = group_newest(s);
    for (size_t k = records_before(s, mark); k < g->len; k++) {
        undo_apply(s, &g->records[k], /* forward= */ true, /* first= */ false);
    }
    s->rewound = false;
}

struct span store_tx_effects(const struct store *s) { return buf_span(&s->effects); }

/* Asserts the invariants of the orders and events that the open transaction changed. */
static void check_touched_objects(struct store *s)
{
    struct undo_group *g = group_newest(s);
    struct error e;
    for (size_t i = s->tx_start; i < g->len; i++) {
        const struct undo *u = &g->records[i];
        if (u->kind == UNDO_ORDER && record_at(s, u->number)->v != NULL) {
            ASSERT(check_order(s, u->number, &e) == 0);
        } else if (u->kind == UNDO_TOUCH && event_at(s, u->number) != NULL) {
            const struct event *ev = &event_at(s, u->number)->pub;
            ASSERT(ev->counts[SEAT_FREE] + ev->counts[SEAT_HELD] + ev->counts[SEAT_BOOKED] +
                       ev->counts[SEAT_BLOCKED] ==
                   chart_seats(ev->chart));
        }
    }
}

void store_tx_end(struct store *s)
{
    ASSERT(s->tx_open && !s->rewound);
    if (USHER_CHECKS) {
        check_touched_objects(s);
    }
    s->tx_open = false;
}

void store_tx_undo(struct store *s)
{
    ASSERT(s->tx_open && !s->rewound);
    undo_down_to(s, s->tx_start);
    buf_clear(&s->effects);
    s->tx_open = false;
}

/* ---- Rewinding to the committed state ---- */

void store_rewind(struct store *s)
{
    ASSERT(!s->rewound);
    s->time_before_rewind = s->time_ms;
    s->index_before_rewind = s->index;
    for (unsigned i = s->groups_len; i-- > 0;) {
        struct undo_group *g = group_nth(s, i);
        for (size_t k = g->len; k-- > 0;) {
            undo_apply(s, &g->records[k], /* forward= */ false, /* first= */ false);
        }
        s->time_ms = g->time_before;
        s->index = g->index_before;
    }
    s->rewound = true;
}

void store_replay(struct store *s)
{
    ASSERT(s->rewound);
    for (unsigned i = 0; i < s->groups_len; i++) {
        struct undo_group *g = group_nth(s, i);
        for (size_t k = 0; k < g->len; k++) {
            undo_apply(s, &g->records[k], /* forward= */ true, /* first= */ false);
        }
    }
    s->time_ms = s->time_before_rewind;
    s->index = s->index_before_rewind;
    s->rewound = false;
}
