/* Tests the derived indexes with more events and orders than the model of test_model.c has. */
#include "base/work.h"
#include "index_compare.h"
#include "kit.h"

static void change_random_event(struct kit *k, struct rng *r)
{
    char id[16], attributes[160];
    (void)snprintf(id, sizeof id, "e%u", rng_below(r, 300));
    uint32_t a = rng_below(r, 3), b = rng_below(r, 3), minutes = 60u << rng_below(r, 9);
    int start_ms = ((int)rng_below(r, 200) - 100) * HOUR_MS;
    (void)snprintf(attributes, sizeof attributes,
                   "{\"a\":%u,\"x\":{\"b\":0},\"a\":%u,\"b\":%u,\"duration\":%u,\"%s\":%d}", a, a,
                   b, minutes, rng_one_in(r, 10) ? "none" : "start", start_ms);
    struct effect f = { .kind = EFFECT_EVENT_PUT,
                        .id = sp(id),
                        .id2 = sp("hall"),
                        .text = sp(attributes),
                        .number = store_next_event(k->s),
                        .open = rng_one_in(r, 2) };
    if (store_event(k->s, f.id) != NULL) {
        f.kind = rng_one_in(r, 3) ? EFFECT_EVENT_REMOVE : EFFECT_EVENT_SET;
        f.set = SET_ATTRIBUTES | SET_OPEN;
    }
    assert_int_equal(kit_do(k, f), 0);
}

static void test_event_queries_equal_a_scan(void **state)
{
    struct kit *k = *state;
    struct rng r = { 1 };
    for (int i = 0; i < 2000; i++) {
        change_random_event(k, &r);
        compare_indexes(k->s, &r);
    }
}

static bool expect_next(void *next, const struct order *o)
{
    char id[16];
    (void)snprintf(id, sizeof id, "o%u", (*(unsigned *)next)++);
    assert_true(span_is(order_id(o), id));
    return true;
}

/* The holds are behind more bookings than there are holds, so they come from the heap. The
 * newest orders come from the stamps. */
static void test_holds_behind_many_bookings_keep_their_order(void **state)
{
    enum { BOOKINGS = 3000, ORDERS = 5500 };
    struct kit *k = *state;
    kit_add_chart(k, "arena", 20, 300);
    kit_add_event(k, "final", "arena");
    for (unsigned i = 0; i < ORDERS; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "o%u", i);
        k->time_ms++;
        struct place seat = { .event = kit_event(k, "final"), .number = i, .count = 1 };
        struct effect f = { .kind = EFFECT_TAKE,
                            .id = sp(id),
                            .customer = sp(id),
                            .places = &seat,
                            .places_count = 1,
                            .until_ms = i < BOOKINGS ? 0 : T0 + HOUR_MS - i };
        assert_int_equal(kit_do(k, f), 0);
    }
    unsigned next = BOOKINGS;
    store_orders(k->s, &(struct order_filter){ .status = ORDER_HELD }, expect_next, &next);
    assert_int_equal(next, ORDERS);
    uint64_t work = work_done, since_ms = store_order(k->s, sp("o5400"))->changed_ms;
    next = 5400;
    store_orders(k->s, &(struct order_filter){ .status = -1, .since_ms = since_ms }, expect_next,
                 &next);
    assert_int_equal(next, ORDERS);
    assert_true(work_done - work < ORDERS / 10 * WORK_PER_RECORD);
    struct rng r = { 2 };
    for (int i = 0; i < 20; i++) {
        compare_indexes(k->s, &r);
    }
}

static void test_tally_asks_only_for_changed_orders(void **state)
{
    struct kit *k = *state;
    assert_int_equal(kit_take(k, "a", "ann", "1", "A1", 0), 0);
    const struct event *ev = store_event(k->s, sp("1"));
    tally_put(store_tally(k->s, ev, 1), 1, (const int64_t[TALLY_COLUMNS]){ 7 });
    assert_int_equal(kit_take(k, "b", "bob", "2", "A1", 0), 0);
    assert_null(tally_next_stale(store_tally(k->s, ev, 1), 0));
    assert_int_equal(kit_take(k, "c", "cyd", "2", "A2 1:A2", 0), 0);
    assert_ptr_equal(tally_next_stale(store_tally(k->s, ev, 1), 0), store_order(k->s, sp("c")));
    assert_ptr_equal(tally_next_stale(store_tally(k->s, ev, 2), 0), store_order(k->s, sp("a")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_event_queries_equal_a_scan, kit_setup, kit_teardown),
        cmocka_unit_test_setup_teardown(test_holds_behind_many_bookings_keep_their_order, kit_setup,
                                        kit_teardown),
        cmocka_unit_test_setup_teardown(test_tally_asks_only_for_changed_orders, kit_setup,
                                        kit_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
