/* Labels: slow */
/* Compares the store with a naive model (lib/store_model.h) over a million random effects.
 *
 * Each round has its own seed and runs random transactions in random groups. It covers all effects,
 * including rejected ones, as well as undo at every level, in-flight groups, and rewind and replay.
 * A second store applies the log entries and must have the same digest at every index. Snapshots
 * are taken meanwhile, then loaded and used as that second store.
 *
 * A failure prints its seed, and USHER_SEED=N runs only that round. */
#include "index_compare.h"
#include "model_world.h"

#define ROUNDS       10
#define ROUND_OPS    100000
#define CHECKED_OPS  4000 /* Compare after every transaction for this many effects. */
#define CHECK_ONE_IN 60   /* After that, compare after one in this many transactions. */

/* ---- Comparing ---- */

static void check_invariants(struct store *s)
{
    struct error e = { 0 };
    SAME(store_check(s, &e) == 0, "store_check: %s", e.message);
    compare_indexes(s, &(struct rng){ store_digest(s) });
}

static void compare_random_list(struct world *w)
{
    const struct m_event *me = one_in(w, 2) ? random_event(w) : NULL;
    struct order_filter f = { .event = me != NULL ? store_event_number(w->s, me->number) : NULL,
                              .status = (int)below(w, 7) - 2,
                              .since_ms = one_in(w, 2) ? 0 : w->m.time - below(w, 2000) };
    int customer = one_in(w, 2) ? -1 : (int)below(w, M_CUSTOMERS);
    uint8_t after = random_order(w, USED);
    bool resume = one_in(w, 3) && w->m.orders[after].used;
    compare_list(w->s, &w->m, f, customer, resume ? after : -1, 1 + below(w, M_ORDERS));
}

static bool model_same_state(const struct model *a, const struct model *b)
{
    size_t from = offsetof(struct model, next_serial);
    return memcmp((const char *)a + from, (const char *)b + from, sizeof *a - from) == 0;
}

/* ---- Transactions and groups ---- */

static void some_ops(struct world *w, int depth)
{
    for (uint32_t n = 1 + below(w, 4); n > 0; n--) {
        one_op(w);
    }
    if (one_in(w, 300)) {
        cancel_event(w);
    }
    if (depth > 0 && one_in(w, 4)) {
        struct model copy = w->m;
        uint64_t digest = store_digest(w->s);
        size_t mark = store_tx_mark(w->s);
        some_ops(w, depth - 1);
        if (!one_in(w, 3)) {
            store_tx_undo_to(w->s, mark);
            w->m = copy;
            SAME(store_digest(w->s) == digest, "undo to a mark does not restore the digest");
        }
        some_ops(w, depth - 1);
    }
}

static bool should_compare(struct world *w)
{
    return w->ops < CHECKED_OPS || one_in(w, CHECK_ONE_IN);
}

/* Runs a random transaction. Returns true if it was kept, or false if it was undone. */
static bool transaction(struct world *w, struct buf *entry)
{
    struct model copy = w->m;
    uint64_t digest = store_digest(w->s);
    store_tx_begin(w->s);
    some_ops(w, 2);
    bool keep = !one_in(w, 6);
    if (keep) {
        SAME(model_same_state(&copy, &w->m) || store_digest(w->s) != digest,
             "the state changed, the digest did not");
        entry_add(entry, &(struct entry_tx){ .user = span_of("app"),
                                             .command = span_of("random"),
                                             .effects = store_tx_effects(w->s) });
        store_tx_end(w->s);
    } else {
        store_tx_undo(w->s);
        w->m = copy;
        SAME(store_digest(w->s) == digest, "undo of a transaction does not restore the digest");
    }
    if (should_compare(w)) {
        compare_all(w->s, &w->m);
        compare_random_list(w);
        check_invariants(w->s);
    }
    return keep;
}

static void undo_everything(struct world *w)
{
    const struct flight *oldest = &w->flights[0];
    store_undo_all(w->s);
    w->m = oldest->before;
    w->flights_count = 0;
    SAME(store_groups_in_flight(w->s) == 0, "groups left after undoing all");
    SAME(store_digest(w->s) == oldest->digest_before, "undoing all does not restore the digest");
    compare_all(w->s, &w->m);
}

static void group(struct world *w)
{
    struct flight *fl = &w->flights[w->flights_count];
    fl->before = w->m;
    fl->digest_before = store_digest(w->s);
    fl->index = w->m.index + 1 + one_in(w, 10);
    w->m.time += one_in(w, 20) ? 4000 : below(w, 300);
    w->m.index = fl->index;
    buf_clear(&fl->entry);
    store_group_begin(w->s, w->m.time, fl->index);
    SAME(store_digest(w->s) == fl->digest_before, "beginning a group changes the digest");
    entry_begin(&fl->entry, w->m.time, fl->digest_before, 1);
    uint32_t stay = 0;
    for (uint32_t n = below(w, 5); n > 0; n--) {
        stay += transaction(w, &fl->entry);
    }
    if (one_in(w, 40)) {
        if (one_in(w, 2)) { /* Undo in the middle of a transaction. */
            store_tx_begin(w->s);
            some_ops(w, 1);
        }
        undo_everything(w);
    } else if (one_in(w, 10)) {
        store_group_cancel(w->s);
        w->m = fl->before;
        SAME(store_digest(w->s) == fl->digest_before, "a cancelled group leaves traces");
    } else {
        entry_end(&fl->entry, stay);
        store_group_seal(w->s);
        fl->digest_after = store_digest(w->s);
        fl->after = w->m;
        w->flights_count++;
    }
    SAME(store_groups_in_flight(w->s) == w->flights_count, "groups in flight");
}

/* ---- Committing ---- */

/* A follower's copy of the seats and areas, which knows them only by name. */
struct mirror {
    const struct flight *fl;
    uint8_t seats[M_EVENTS][M_LABELS];
    int64_t places[M_EVENTS][M_AREAS][SEAT_STATUS_COUNT];
};

/* Returns the model's index of an event that exists before and after the group, or -1. */
static int lasting_event_index(const struct flight *fl, uint32_t number)
{
    for (int i = 0; i < M_EVENTS; i++) {
        const struct m_event *a = &fl->before.events[i], *b = &fl->after.events[i];
        if (a->used && b->used && a->number == number && b->number == number) {
            return i;
        }
    }
    return -1;
}

static int name_index(const char *const *names, int count, struct span name)
{
    int i = 0;
    while (i < count && !span_is(name, names[i])) {
        i++;
    }
    SAME(i < count, "told: an unknown name");
    return i;
}

static void record_change(void *arg, const struct change *c)
{
    struct mirror *t = arg;
    int i = c->event != NULL ? lasting_event_index(t->fl, c->event->number) : -1;
    if (i < 0) {
        return;
    }
    struct span name = chart_place_name(c->event->chart, c->number);
    if (c->number & PLACE_AREA) {
        int64_t *places = t->places[i][name_index(area_names, M_AREAS, name)];
        places[c->from] -= c->count;
        places[c->to] += c->count;
    } else {
        uint8_t *seat = &t->seats[i][name_index(labels, M_LABELS, name)];
        SAME(*seat == c->from, "told: seat %.*s from %s, but it was %s", SPAN_ARG(name),
             seat_status_name(c->from), seat_status_name(*seat));
        SAME(c->from != c->to || c->order != NULL, "told: nothing changed");
        *seat = c->to;
    }
}

static void fill_mirror(struct mirror *t, const struct flight *fl, const struct model *m)
{
    int order;
    memset(t, 0, sizeof *t);
    t->fl = fl;
    for (int i = 0; i < M_EVENTS; i++) {
        const struct m_event *ev = &m->events[i];
        if (!ev->used || lasting_event_index(fl, ev->number) != i) {
            continue;
        }
        const struct m_layout *layout = &m_layouts[ev->layout];
        for (uint32_t k = 0; k < layout->seats; k++) {
            t->seats[i][layout->label[k]] = (uint8_t)model_seat(m, ev, k, &order);
        }
        for (uint32_t k = 0; k < layout->areas; k++) {
            struct area_use use = model_area(m, ev, k);
            int64_t *places = t->places[i][layout->area[k]];
            places[SEAT_HELD] = use.held;
            places[SEAT_BOOKED] = use.booked;
            places[SEAT_BLOCKED] = use.blocked;
        }
    }
}

/* The reported changes must lead from the state before the oldest group to the state after it. */
static void compare_reported_changes(struct world *w)
{
    const struct flight *fl = &w->flights[0];
    static struct mirror told, actual;
    fill_mirror(&told, fl, &fl->before);
    fill_mirror(&actual, fl, &fl->after);
    store_changes(w->s, record_change, &told);
    for (int i = 0; i < M_EVENTS; i++) {
        SAME(memcmp(told.seats[i], actual.seats[i], M_LABELS) == 0, "told: seats of event %d", i);
        for (int k = 0; k < M_AREAS; k++) {
            told.places[i][k][SEAT_FREE] = 0;
        }
        SAME(memcmp(told.places[i], actual.places[i], sizeof told.places[i]) == 0,
             "told: areas of event %d", i);
    }
}

static void apply_entry(struct store *s, const struct buf *entry, uint64_t index)
{
    struct error e = { 0 };
    SAME(entry_apply(s, entry->data, entry->len, index, &e) == 0, "the other store: %s", e.message);
    store_group_commit(s);
}

static void commit_oldest(struct world *w)
{
    struct flight *fl = &w->flights[0];
    compare_reported_changes(w);
    uint64_t digest = store_digest(w->s);
    store_group_commit(w->s);
    SAME(store_digest(w->s) == digest, "commit changes the digest");
    apply_entry(w->replica, &fl->entry, fl->index);
    SAME(store_digest(w->replica) == fl->digest_after, "digests differ at index %llu",
         (unsigned long long)fl->index);
    if (one_in(w, 40)) {
        compare_all(w->replica, &fl->after);
        check_invariants(w->replica);
    }
    struct snapshot_run *sr = &w->snapshot;
    if (sr->snap != NULL) {
        SAME(sr->later_count < HISTORY_MAX, "the snapshot never ends");
        struct buf *copy = &sr->later[sr->later_count];
        buf_put(copy, fl->entry.data, fl->entry.len);
        sr->later_index[sr->later_count++] = fl->index;
    }
    struct buf entry = fl->entry; /* Reuse the buffer at the end of the queue. */
    w->flights_count--;
    for (size_t i = 0; i < w->flights_count; i++) { /* ASan's memmove() copies single bytes. */
        fl[i] = fl[i + 1];
    }
    fl[w->flights_count].entry = entry;
}

static void compare_committed_state(struct world *w)
{
    const struct model *committed = w->flights_count > 0 ? &w->flights[0].before : &w->m;
    uint64_t digest = store_digest(w->s);
    store_rewind(w->s);
    SAME(w->flights_count == 0 || store_digest(w->s) == w->flights[0].digest_before,
         "the committed view has another digest");
    compare_all(w->s, committed);
    if (one_in(w, 5)) {
        check_invariants(w->s);
    }
    store_replay(w->s);
    SAME(store_digest(w->s) == digest, "replay does not restore the digest");
    compare_all(w->s, &w->m);
}

/* ---- Snapshots ---- */

static void snapshot_clear(struct snapshot_run *sr)
{
    for (size_t i = 0; i < sr->later_count; i++) {
        buf_free(&sr->later[i]);
    }
    sr->later_count = 0;
    sr->snap = NULL;
}

static void snapshot_begin(struct world *w)
{
    struct snapshot_run *sr = &w->snapshot;
    struct error e = { 0 };
    sr->at = w->flights_count > 0 ? w->flights[0].before : w->m;
    sr->digest = w->flights_count > 0 ? w->flights[0].digest_before : store_digest(w->s);
    uint64_t digest = store_digest(w->s);
    sr->allocation_failed = false;
    buf_clear(&sr->bytes);
    SAME(store_snapshot_begin(w->s, &sr->snap, &e) == 0, "snapshot: %s", e.message);
    SAME(store_digest(w->s) == digest, "beginning a snapshot changes the digest");
    SAME(store_snapshot_index(sr->snap) == sr->at.index, "index of the snapshot");
}

static struct store *load(struct world *w, const struct buf *bytes)
{
    struct error e = { 0 };
    struct store *s = NULL;
    struct store_loader *l = store_load_begin();
    assert_non_null(l);
    for (size_t at = 0; at < bytes->len;) {
        size_t n = 1 + below(w, one_in(w, 2) ? 10 : 5000);
        n = n < bytes->len - at ? n : bytes->len - at;
        SAME(store_load_feed(l, bytes->data + at, n, &e) == 0, "load: %s", e.message);
        at += n;
    }
    SAME(store_load_end(l, &s, &e) == 0, "load: %s", e.message);
    return s;
}

/* Loads the finished snapshot and checks that it has the state from when it began. The loaded store
 * then catches up and replaces the replica. */
static void snapshot_done(struct world *w)
{
    struct snapshot_run *sr = &w->snapshot;
    store_snapshot_end(sr->snap);
    struct store *loaded = load(w, &sr->bytes);
    SAME(store_digest(loaded) == sr->digest, "the loaded store has another digest");
    compare_all(loaded, &sr->at);
    check_invariants(loaded);
    for (size_t i = 0; i < sr->later_count; i++) {
        apply_entry(loaded, &sr->later[i], sr->later_index[i]);
    }
    SAME(store_digest(loaded) == store_digest(w->replica), "the loaded store has gone astray");
    store_free(w->replica);
    w->replica = loaded;
    snapshot_clear(sr);
}

static void snapshot_step(struct world *w)
{
    struct snapshot_run *sr = &w->snapshot;
    struct error e = { 0 };
    bool done = false;
    if (one_in(w, 100)) { /* Abandon the snapshot, as on shutdown. */
        store_snapshot_end(sr->snap);
        snapshot_clear(sr);
        return;
    }
    size_t bytes = 1 + below(w, 600);
    int rc = store_snapshot_next(sr->snap, bytes, &sr->bytes, &done, &e);
    SAME(rc == 0 || (rc == ERR_NOMEM && sr->allocation_failed), "snapshot: %s", e.message);
    if (rc != 0) {
        store_snapshot_end(sr->snap);
        snapshot_clear(sr);
    } else if (done) {
        snapshot_done(w);
    }
}

/* ---- Rounds ---- */

static void step(struct world *w)
{
    if (w->flights_count < FLIGHTS_MAX) {
        group(w);
    }
    while (w->flights_count == FLIGHTS_MAX || (w->flights_count > 0 && one_in(w, 2))) {
        commit_oldest(w);
    }
    if (w->flights_count > 0 && one_in(w, 40)) {
        undo_everything(w);
    }
    if (one_in(w, 30)) {
        compare_committed_state(w);
    }
    if (w->snapshot.snap != NULL) {
        snapshot_step(w);
    } else if (one_in(w, 200)) {
        snapshot_begin(w);
    } else if (w->flights_count == 0 && one_in(w, 100)) {
        struct store *other = w->s; /* The replica becomes the leader. */
        w->s = w->replica;
        w->replica = other;
        compare_all(w->s, &w->m);
    }
}

static void setup(struct world *w, uint64_t seed)
{
    memset(w, 0, sizeof *w);
    w->seed = seed;
    w->r.state = seed;
    w->s = store_new();
    w->replica = store_new();
    assert_true(w->s != NULL && w->replica != NULL);
    w->m.next_event = 1;
    w->m.next_serial = 1;
    for (int i = 0; i < M_LAYOUTS; i++) {
        w->layouts[i] = encode_layout(&m_layouts[i]);
    }
    current = w;
}

static void teardown(struct world *w)
{
    if (w->snapshot.snap != NULL) {
        store_snapshot_end(w->snapshot.snap);
        snapshot_clear(&w->snapshot);
    }
    store_free(w->s);
    store_free(w->replica);
    buf_free(&w->snapshot.bytes);
    for (int i = 0; i < FLIGHTS_MAX; i++) {
        buf_free(&w->flights[i].entry);
    }
    for (int i = 0; i < M_LAYOUTS; i++) {
        buf_free(&w->layouts[i]);
    }
}

/* Random transactions always leave the store and the model in the same state. */
static void test_store_equals_model(void **state)
{
    (void)state;
    static struct world w;
    uint64_t only = rng_seed_from_env(0), total = 0, out_of_memory = 0;
    uint64_t accepted[MODELED_EFFECTS] = { 0 }, rejected[MODELED_EFFECTS] = { 0 };
    int64_t live = mem_test_live();
    for (uint64_t seed = only != 0 ? only : 1; seed < (only != 0 ? only + 1 : 1 + ROUNDS); seed++) {
        setup(&w, seed);
        while (w.ops < ROUND_OPS) {
            step(&w);
        }
        total += w.ops;
        out_of_memory += w.out_of_memory;
        for (size_t k = 0; k < MODELED_EFFECTS; k++) {
            accepted[k] += w.accepted[k];
            rejected[k] += w.rejected[k];
        }
        teardown(&w);
        assert_int_equal(mem_test_live(), live);
    }
    if (only != 0) {
        return; /* One round is too short for the counts below. */
    }
    /* Check the coverage: every kind of effect was accepted, and also rejected if it can be. */
    for (int kind = EXCHANGE; kind <= EFFECT_ORDER_MIGRATE; kind++) {
        bool always_accepted = kind == EFFECT_AMEND || kind == EFFECT_KV_SET ||
                               kind == EFFECT_EMIT || kind == EFFECT_RESULT_DROP ||
                               kind == EFFECT_RECORD_SET;
        print_message("effect %2d: %6llu granted, %6llu refused\n", kind,
                      (unsigned long long)accepted[kind], (unsigned long long)rejected[kind]);
        assert_true(accepted[kind] >= 100 && (always_accepted || rejected[kind] >= 100));
    }
    assert_true(accepted[EFFECT_LEDGER] >= 100 && rejected[EFFECT_LEDGER] >= 100);
    assert_true(accepted[EFFECT_REINSTATE] >= 100 && rejected[EFFECT_REINSTATE] >= 100);
    assert_true(accepted[EFFECT_ORDER_PUT] >= 100 && rejected[EFFECT_ORDER_PUT] >= 100);
    assert_true(accepted[EFFECT_FORGET_ORDER] >= 100);
    assert_true(accepted[EFFECT_TIME_BACK] >= 50 && rejected[EFFECT_TIME_BACK] >= 20);
    print_message("%llu times out of memory\n", (unsigned long long)out_of_memory);
    assert_true(total >= ROUND_OPS && out_of_memory >= 20);
}

/* Covers a case that random testing rarely hits: an exchange that lists a kept seat twice, in place
 * of one of two equal standing places. */
static void test_exchange_rejects_duplicate_kept_seat(void **state)
{
    (void)state;
    static struct world w;
    const struct m_place floor_place = { 1, PLACE_AREA | 0, 1, 0, 0 };
    const struct m_place seats[3] = { { 1, 0, 1, 0, 0 }, { 1, 1, 1, 0, 0 }, { 1, 2, 1, 0, 0 } };
    setup(&w, 1);
    store_group_begin(w.s, 0, 1);
    w.m.index = 1;
    store_tx_begin(w.s);
    apply_to_both(&w, (struct m_op){ .kind = EFFECT_CHART_PUT });
    apply_to_both(&w, (struct m_op){ .kind = EFFECT_EVENT_PUT, .open = true, .number = 1 });
    apply_to_both(&w, (struct m_op){ .kind = EFFECT_TAKE,
                                     .order = 0,
                                     .places_count = 4,
                                     .places = { seats[0], floor_place, floor_place, seats[1] } });
    apply_to_both(&w,
                  (struct m_op){
                      .kind = EFFECT_TAKE, .order = 1, .places_count = 1, .places = { seats[2] } });
    apply_to_both(&w, (struct m_op){ .kind = EFFECT_RESEAT,
                                     .exchange = true,
                                     .order = 0,
                                     .order2 = 1,
                                     .places_count = 4,
                                     .places = { seats[0], seats[0], floor_place, seats[2] } });
    assert_int_equal(w.rejected[EXCHANGE], 1);
    apply_to_both(&w, (struct m_op){ .kind = EFFECT_RESEAT,
                                     .exchange = true,
                                     .order = 0,
                                     .order2 = 1,
                                     .places_count = 4,
                                     .places = { seats[0], floor_place, floor_place, seats[2] } });
    assert_int_equal(w.accepted[EXCHANGE], 1);
    store_tx_end(w.s);
    compare_all(w.s, &w.m);
    store_group_cancel(w.s);
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(test_exchange_rejects_duplicate_kept_seat),
                                        cmocka_unit_test(test_store_equals_model) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
