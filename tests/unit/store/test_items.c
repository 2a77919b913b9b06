/* Tests that the store enforces the invariants of items. */
#include "store/order_items.h"
#include "unit/store/kit.h"

/* Returns fields with `count` of the item "book", or a patch that deletes the items if it is 0. */
static struct buf books(int64_t count)
{
    struct buf fields = BUF_INIT;
    struct sold_item item = { .id = sp("book"),
                              .text = sp("Book"),
                              .source = sp("policy"),
                              .count = count,
                              .price = 100,
                              .taxes_count = 1,
                              .taxes = { { sp("VAT"), 7000, true } } };
    size_t start = order_field_begin(&fields, ORDER_ITEMS);
    if (count != 0) {
        sold_item_put(&fields, &item);
    }
    order_field_end(&fields, start);
    return fields;
}

static int with_books(struct kit *k, struct effect f, int64_t count)
{
    struct buf fields = books(count);
    f.fields = buf_span(&fields);
    f.customer = sp("ann");
    f.typed = f.kind == EFFECT_TAKE;
    int rc = kit_do(k, f);
    buf_free(&fields);
    return rc;
}

static int hold(struct kit *k, const char *id, int64_t count)
{
    return with_books(k, (struct effect){ .kind = EFFECT_TAKE, .id = sp(id), .until_ms = 9 * T0 },
                      count);
}

static int change(struct kit *k, const char *id, int64_t count)
{
    return with_books(k, (struct effect){ .kind = EFFECT_ORDER_FIELDS, .id = sp(id) }, count);
}

static int set_stock(struct kit *k, const char *value)
{
    return kit_do(k, (struct effect){ .kind = EFFECT_KV_SET,
                                      .id = sp(ITEM_STOCK_PREFIX "book"),
                                      .text = sp(value) });
}

static void assert_books(const struct store *s, uint32_t held, uint32_t booked)
{
    struct error e;
    assert_int_equal(store_item_use(s, sp("book")).held, held);
    assert_int_equal(store_item_use(s, sp("book")).booked, booked);
    assert_int_equal(store_check(s, &e), 0);
}

static void test_stock_is_never_exceeded(void **state)
{
    struct kit *k = *state;
    assert_int_equal(set_stock(k, "5"), 0);
    assert_int_equal(hold(k, "o1", 3), 0);
    assert_rejected(k, hold(k, "o2", 3), ERR_TAKEN, "item book has only 2 left");
    assert_rejected(k, change(k, "o1", 6), ERR_TAKEN, "item book has only 2 left");
    struct effect put = { .kind = EFFECT_ORDER_PUT, .id = sp("o2"), .code = ORDER_BOOKED };
    assert_int_equal(with_books(k, put, 3), ERR_TAKEN);
    assert_int_equal(with_books(k, put, 2), 0);
    assert_rejected(k, hold(k, "o3", 1), ERR_TAKEN, "item book is sold out");
    assert_books(k->s, 3, 2);
}

static void test_stock_is_not_lowered_below_sales(void **state)
{
    struct kit *k = *state;
    assert_int_equal(hold(k, "o1", 3), 0);
    assert_int_equal(set_stock(k, "2"), ERR_CONFLICT);
    assert_int_equal(set_stock(k, "\"many\""), ERR_CONFLICT);
    assert_int_equal(set_stock(k, "3"), 0);
    assert_int_equal(set_stock(k, ""), 0);
    assert_int_equal(hold(k, "o2", ITEM_COUNT_MAX), 0);
}

static void test_expiry_returns_stock(void **state)
{
    struct kit *k = *state;
    struct effect expire = { .kind = EFFECT_FINISH, .id = sp("o1"), .code = ORDER_EXPIRED };
    struct effect late = { .kind = EFFECT_TAKE, .id = sp("o1"), .late = true };
    assert_int_equal(set_stock(k, "3"), 0);
    assert_int_equal(hold(k, "o1", 3), 0);
    assert_int_equal(kit_do(k, expire), 0);
    assert_int_equal(hold(k, "o2", 1), 0);
    assert_int_equal(kit_do(k, late), ERR_TAKEN);
    assert_int_equal(set_stock(k, "4"), 0);
    assert_int_equal(kit_do(k, late), 0);
    assert_books(k->s, 1, 3);
}

static void test_live_order_has_a_ticket_or_a_valid_item(void **state)
{
    struct kit *k = *state;
    struct place seat;
    struct effect take = { .kind = EFFECT_TAKE, .id = sp("o1"), .places = &seat };
    take.places_count = kit_places(k, "1", "A1", &seat);
    assert_int_equal(with_books(k, take, 1), 0);
    assert_int_equal(kit_places_effect(k, EFFECT_FINISH, "o1", ORDER_CANCELLED, "1", "A1"), 0);
    assert_int_equal(kit_seat(k, "1", "A1"), SEAT_FREE);
    assert_books(k->s, 0, 1);
    assert_rejected(k, change(k, "o1", 0), ERR_BADARG, "an order needs at least one seat or item");
    assert_rejected(k, change(k, "o1", -1), ERR_BADARG, "the order's items are malformed");
    assert_int_equal(change(k, "o1", ITEM_COUNT_MAX + 1), ERR_BADARG);
}

static struct store *reload(struct kit *k)
{
    struct snapshot *snap;
    struct store *copy;
    struct buf bytes = BUF_INIT;
    assert_int_equal(store_snapshot_begin(k->s, &snap, &k->e), 0);
    for (bool done = false; !done;) {
        assert_int_equal(store_snapshot_next(snap, 1 << 20, &bytes, &done, &k->e), 0);
    }
    store_snapshot_end(snap);
    struct store_loader *loader = store_load_begin();
    assert_int_equal(store_load_feed(loader, bytes.data, bytes.len, &k->e), 0);
    assert_int_equal(store_load_end(loader, &copy, &k->e), 0);
    buf_free(&bytes);
    return copy;
}

static void test_counts_follow_undo_and_snapshots(void **state)
{
    struct kit *k = *state;
    struct buf fields = books(2);
    struct effect take = {
        .kind = EFFECT_TAKE, .id = sp("o1"), .customer = sp("ann"), .fields = buf_span(&fields)
    };
    uint64_t digest = store_digest(k->s);
    kit_group(k);
    assert_int_equal(store_do(k->s, &take, &k->e), 0);
    store_tx_end(k->s);
    store_group_seal(k->s);
    store_rewind(k->s);
    assert_int_equal(store_item_use(k->s, sp("book")).booked, 0);
    store_replay(k->s);
    assert_books(k->s, 0, 2);
    store_undo_all(k->s);
    assert_true(store_digest(k->s) == digest);
    assert_int_equal(kit_do(k, take), 0);
    assert_int_equal(hold(k, "o2", 1), 0);
    struct store *copy = reload(k);
    assert_books(copy, 1, 2);
    store_free(copy);
    buf_free(&fields);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, kit_setup, kit_teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_stock_is_never_exceeded),
        TEST(test_stock_is_not_lowered_below_sales),
        TEST(test_expiry_returns_stock),
        TEST(test_live_order_has_a_ticket_or_a_valid_item),
        TEST(test_counts_follow_undo_and_snapshots),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
