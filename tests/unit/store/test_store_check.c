/* Tests that store_check() finds damage, because the model test and the simulator rely on it, and
 * that the store's hash tables keep their contents when they grow. */
#include "kit.h"
#include "store/records/records.h"

/* Flips one bit, expects a violation of `invariant` that mentions `text`, and flips it back. */
static void assert_found(struct kit *k, const void *field, const char *invariant, const char *text)
{
    uint8_t *lowest_byte = (uint8_t *)(uintptr_t)field;
    *lowest_byte ^= 1;
    int rc = store_check(k->s, &k->e);
    *lowest_byte ^= 1;
    assert_int_equal(rc, ERR_CORRUPT);
    if (strncmp(k->e.message, invariant, 2) != 0 || strstr(k->e.message, text) == NULL) {
        fail_msg("expected %s: %s, got %s", invariant, text, k->e.message);
    }
    assert_int_equal(store_check(k->s, &k->e), 0);
}

static struct order_record *record_of(const struct kit *k, const char *id)
{
    return record_at(k->s, order_find(k->s, sp(id)));
}

static int setup(void **state)
{
    int rc = kit_setup(state);
    assert_int_equal(kit_take(*state, "booked", "ann", "1", "A1 FLOOR*2", 0), 0);
    assert_int_equal(kit_take(*state, "held", "ann", "1", "B1 2:B1", T0 + 50), 0);
    return rc;
}

static void test_finds_damaged_orders(void **state)
{
    struct kit *k = *state;
    for (unsigned i = 0; i < CUSTOMER_ORDERS_FEW; i++) { /* These give Ann stored counts. */
        const char id[] = { (char)('a' + i), 0 };
        assert_int_equal(kit_take(k, id, "ann", "2", "FLOOR*1", 0), 0);
    }
    struct order_record *booked = record_of(k, "booked"), *held = record_of(k, "held");
    assert_found(k, &booked->v->places[0].number, "S1", "does not refer back to its order");
    assert_found(k, &booked->v->places[0].event, "S1", "refers to a missing event");
    assert_found(k, &booked->v->expires_ms, "S4", "expiry time does not match");
    assert_found(k, &held->pos, "S4", "not in its queue");
    assert_found(k, &held->customer_prev, "S3", "a customer's list is broken");
    assert_found(k, &held->event_prev, "S3", "an event's list is broken");
    assert_found(k, &booked->v->places[1].count, "S3", "count differs from the orders");
    assert_found(k, &customer_ref_at(k->s, customer_of(booked->v)->number)->orders, "S3",
                 "a customer's orders are miscounted");
    assert_found(k, &booked->v->price, "S6", "digest does not match");
    assert_found(k, &k->s->orders_live, "S3", "orders are miscounted");
}

static void test_finds_damaged_events(void **state)
{
    struct kit *k = *state;
    struct event_object *ev = event_at(k->s, kit_event(k, "1"));
    assert_found(k, &ev->body->seats[2], "S1", "a seat's word is malformed");
    assert_found(k, &ev->pub.counts[SEAT_FREE], "S2", "counts do not add up");
    assert_found(k, &ev->seat_sum, "S6", "digest of an event's seats");
    assert_found(k, &ev->body->areas[0].booked, "S7", "area places differ");
    assert_found(k, &ev->last, "S3", "wrong tail");
}

/* One customer buys a ticket of another type at each of many events. That fills the tables of
 * events, of names, and of counts per customer and event. */
static void test_tables_grow(void **state)
{
    enum { EVENTS = 1200 };
    struct kit *k = *state;
    char id[16];
    for (unsigned i = 0; i < EVENTS; i++) {
        (void)snprintf(id, sizeof id, "e%u", i);
        kit_add_event(k, id, "hall");
        struct place place = { .event = kit_event(k, id), .count = 1 };
        struct span name = sp(id);
        struct effect take = { .kind = EFFECT_TAKE,
                               .id = name,
                               .customer = sp("bob"),
                               .places = &place,
                               .places_count = 1,
                               .types = &name };
        assert_int_equal(kit_do(k, take), 0);
    }
    for (unsigned i = 0; i < EVENTS; i++) {
        (void)snprintf(id, sizeof id, "e%u", i);
        const struct event *ev = store_event(k->s, sp(id));
        assert_non_null(ev);
        assert_int_equal(store_customer(k->s, ev, sp("bob"), -1).booked, 1);
        assert_int_equal(store_tickets(k->s, ev, sp(id)).booked, 1);
        assert_int_equal(store_tickets(k->s, ev, sp(i == 0 ? "e1" : "e0")).booked, 0);
    }
    assert_int_equal(store_check(k->s, &k->e), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_finds_damaged_orders, setup, kit_teardown),
        cmocka_unit_test_setup_teardown(test_finds_damaged_events, setup, kit_teardown),
        cmocka_unit_test_setup_teardown(test_tables_grow, kit_setup, kit_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
