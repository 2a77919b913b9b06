/* Tests a customer's ticket counts, which the store computes in one way for few orders and in
 * another for many. */
#include "kit.h"
#include "store/records/records.h"

#define ORDERS (CUSTOMER_ORDERS_FEW + 3)

static void assert_counts(struct kit *k, const char *customer, const char *event, uint32_t held,
                          uint32_t booked)
{
    struct customer_use use = store_customer(k->s, store_event(k->s, sp(event)), sp(customer), -1);
    assert_int_equal(use.held, held);
    assert_int_equal(use.booked, booked);
    assert_int_equal(store_check(k->s, &k->e), 0);
}

static const char *id_of(uint32_t n)
{
    static char id[16];
    (void)snprintf(id, sizeof id, "o%u", n);
    return id;
}

/* Ann holds a seat at the event "1", and then books one at both events in each further order. */
static void test_counts_follow_the_orders(void **state)
{
    struct kit *k = *state;
    assert_int_equal(kit_take(k, "held", "ann", "1", "C6", T0 + 10), 0);
    for (uint32_t n = 0; n < ORDERS; n++) {
        char seats[32];
        (void)snprintf(seats, sizeof seats, "%c%u 2:%c%u", 'A' + n / 6, n % 6 + 1, 'A' + n / 6,
                       n % 6 + 1);
        assert_int_equal(kit_take(k, id_of(n), "ann", "1", seats, 0), 0);
        assert_counts(k, "ann", "1", 1, n + 1);
        assert_counts(k, "ann", "2", 0, n + 1);
    }
    kit_group(k);
    for (uint32_t n = 0; n < ORDERS; n++) {
        struct effect give = { .kind = EFFECT_GIVE, .id = sp(id_of(n)), .customer = sp("bob") };
        assert_int_equal(store_do(k->s, &give, &k->e), 0);
        assert_counts(k, "ann", "1", 1, ORDERS - n - 1);
        assert_counts(k, "bob", "2", 0, n + 1);
    }
    store_group_cancel(k->s);
    assert_counts(k, "bob", "2", 0, 0);
    for (uint32_t n = 0; n < ORDERS; n++) {
        assert_counts(k, "ann", "1", 1, ORDERS - n);
        assert_int_equal(kit_places_effect(k, EFFECT_FINISH, id_of(n), ORDER_CANCELLED, "1", ""),
                         0);
        assert_counts(k, "ann", "2", 0, ORDERS - n - 1);
        struct effect drop = { .kind = EFFECT_ORDER_DROP, .id = sp(id_of(n)) };
        assert_int_equal(kit_do(k, drop), 0);
    }
    assert_int_equal(k->s->pair_table.count, 0);
}

/* The order that makes a customer's orders many needs more counters than a page of the pool has. */
static void test_reserves_the_counts_of_earlier_orders(void **state)
{
    struct kit *k = *state;
    struct place places[POOL_PAGE + 1];
    for (uint32_t n = 0; n <= POOL_PAGE; n++) {
        kit_add_event(k, id_of(n), "hall");
        places[n] = (struct place){ .event = kit_event(k, id_of(n)), .count = 1 };
    }
    struct effect tour = { .kind = EFFECT_TAKE,
                           .id = sp("tour"),
                           .customer = sp("ann"),
                           .places = places,
                           .places_count = POOL_PAGE + 1 };
    assert_int_equal(kit_do(k, tour), 0);
    assert_int_equal(k->s->pair_table.count, 0);
    while (k->s->pairs.next < POOL_PAGE) { /* Use up most of what the tour has reserved. */
        (void)pool_get(&k->s->pairs);
    }
    for (uint32_t n = 0; n < CUSTOMER_ORDERS_FEW; n++) {
        assert_int_equal(kit_take(k, id_of(n), "ann", "1", "FLOOR*1", 0), 0);
    }
    assert_counts(k, "ann", "1", 0, CUSTOMER_ORDERS_FEW);
    assert_counts(k, "ann", id_of(POOL_PAGE), 0, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_counts_follow_the_orders, kit_setup, kit_teardown),
        cmocka_unit_test_setup_teardown(test_reserves_the_counts_of_earlier_orders, kit_setup,
                                        kit_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
