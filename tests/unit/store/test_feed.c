/* Tests the parts of the feed that need many objects or leaders, and that followers get the same
 * stamps. spec/policy/feed and the seasons test what it lists. */
#include "store/changed_orders.h"
#include "store/feed.h"
#include "store/history.h"
#include "store/ledger/ledger.h"
#include "unit/store/kit.h"

static void raise_level(struct kit *k)
{
    const char level[4] = { LEVEL_FEED };
    assert_int_equal(kit_do(k, (struct effect){ .kind = EFFECT_RECORD_SET,
                                                .id = sp(FEATURE_RECORD),
                                                .text = span_make(level, sizeof level) }),
                     0);
}

static struct effect payment(const char *id)
{
    return (
        struct effect){ .kind = EFFECT_LEDGER, .id = sp(id), .code = LEDGER_PAYMENT, .price = 5 };
}

static void test_only_level_9_stamps(void **state)
{
    struct kit *k = *state;
    assert_int_equal(kit_take(k, "o1", "ann", "1", "A1", 0), 0);
    const uint64_t booked = k->index;
    assert_int_equal(kit_do(k, payment("o1")), 0);
    assert_int_equal(order_changed_index(store_order(k->s, sp("o1"))), booked);
    raise_level(k);
    assert_int_equal(kit_do(k, payment("o1")), 0);
    assert_int_equal(order_changed_index(store_order(k->s, sp("o1"))), k->index);
    assert_int_equal(store_order(k->s, sp("o1"))->index, booked);
}

static void note_order(void *arg, const struct order *o, bool gone)
{
    buf_printf(arg, "%.*s%s ", SPAN_ARG(order_id(o)), gone ? " gone" : "");
}

static void test_follower_gets_the_same_state(void **state)
{
    struct kit *k = *state;
    raise_level(k);
    assert_int_equal(kit_take(k, "o1", "ann", "1", "A1", 0), 0);
    assert_int_equal(kit_take(k, "o2", "bob", "1", "A2", 0), 0);
    const struct effect effects[] = {
        payment("o1"),
        { .kind = EFFECT_FINISH, .id = sp("o2"), .status = ORDER_CANCELLED },
        payment("o1"),
        { .kind = EFFECT_ORDER_DROP, .id = sp("o2") },
        { .kind = EFFECT_EVENT_REMOVE, .id = sp("2") },
    };
    struct buf entry = BUF_INIT, names = BUF_INIT;
    entry_begin(&entry, k->time_ms, store_digest(k->s), LEVEL_FEED);
    kit_group(k);
    for (size_t i = 0; i < sizeof effects / sizeof effects[0]; i++) {
        assert_int_equal(store_do(k->s, &effects[i], &k->e), 0);
    }
    entry_add(&entry, &(struct entry_tx){ .effects = store_tx_effects(k->s) });
    entry_end(&entry, 1);
    const uint64_t digest = store_digest(k->s);
    store_group_cancel(k->s);

    assert_int_equal(entry_apply(k->s, entry.data, entry.len, k->index, &k->e), 0);
    assert_true(store_digest(k->s) == digest);
    store_changed_orders(k->s, note_order, &names);
    assert_true(span_is(buf_span(&names), "o1 o2 gone "));
    store_group_commit(k->s);
    buf_free(&entry);
    buf_free(&names);
}

static void drop_new_order(struct kit *k, unsigned number)
{
    char id[16];
    (void)snprintf(id, sizeof id, "o%u", number);
    assert_int_equal(kit_take(k, id, "ann", "1", "A1", 0), 0);
    assert_int_equal(kit_places_effect(k, EFFECT_FINISH, id, ORDER_CANCELLED, "1", ""), 0);
    assert_int_equal(kit_do(k, (struct effect){ .kind = EFFECT_ORDER_DROP, .id = sp(id) }), 0);
}

/* `arg` has the number of the order that must come next. */
static void expect_removal(void *arg, const struct store_removal *r)
{
    char id[16];
    (void)snprintf(id, sizeof id, "o%u", (*(unsigned *)arg)++);
    assert_true(span_is(r->id, id));
}

static void skip_event(void *arg, const struct event *ev)
{
    (void)arg;
    (void)ev;
}

/* Returns whether the feed was reset. Each cursor goes through its text. */
static bool follow(const struct store *s, struct feed_cursor *cursor, unsigned *next)
{
    struct feed_page page = { .removal = expect_removal, .event = skip_event, .limit = 7 };
    bool was_reset = false;
    page.arg = next;
    do {
        char text[FEED_CURSOR_BYTES];
        store_feed(s, cursor, &page);
        feed_cursor_put(cursor, text);
        assert_true(feed_cursor_parse(sp(text), cursor));
        was_reset |= page.reset;
    } while (page.more);
    return was_reset;
}

static void test_removals_span_chunks(void **state)
{
    struct kit *k = *state;
    struct feed_cursor early = { 0 }, late = { 0 };
    unsigned next = 0;
    raise_level(k);
    assert_false(follow(k->s, &early, &next));
    for (unsigned i = 0; i < 600; i++) {
        drop_new_order(k, i);
        if (i == 299) {
            assert_false(follow(k->s, &late, &next));
        }
    }
    struct feed_cursor cursor = early;
    assert_false(follow(k->s, &cursor, &next));
    assert_int_equal(next, 600);

    kit_group(k);
    assert_int_equal(store_drop_oldest_removals(k->s, &k->e), 0);
    kit_commit(k);
    assert_true(follow(k->s, &early, &next));
    next = 300;
    assert_false(follow(k->s, &late, &next));
    assert_int_equal(next, 600);
    assert_int_equal(store_removed_order_serial(k->s, sp("o0")), 0);
    assert_int_equal(store_removed_order_serial(k->s, sp("o299")), 300);
}

static void elect(struct kit *k, uint64_t leader)
{
    k->index++; /* The new leader's barrier. */
    kit_group(k);
    assert_int_equal(store_history_continue(k->s, leader, &k->e), 0);
    kit_commit(k);
}

static void test_history_keeps_the_last_leaders(void **state)
{
    struct kit *k = *state;
    elect(k, 1);
    const uint64_t last = k->index;
    for (uint64_t leader = 2; leader <= HISTORY_LEADERS_KEPT; leader++) {
        elect(k, leader);
    }
    assert_true(store_history_has(k->s, 1, last));
    /* In another history, the first leader wrote an entry where this one has a barrier. */
    assert_false(store_history_has(k->s, 1, last + 1));
    assert_false(store_history_has(k->s, HISTORY_LEADERS_KEPT, k->index + 1));
    elect(k, 99);
    assert_false(store_history_has(k->s, 1, last));
    assert_false(store_history_has(k->s, 0, last));
    assert_true(store_history_has(k->s, 2, last + 2));
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, kit_setup, kit_teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_only_level_9_stamps),
        TEST(test_follower_gets_the_same_state),
        TEST(test_removals_span_chunks),
        TEST(test_history_keeps_the_last_leaders),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
