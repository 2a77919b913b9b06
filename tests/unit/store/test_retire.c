/* Tests EFFECT_RETIRE: what it rejects, and how it works with undo and snapshots. */
#include "store/ledger/ledger.h"
#include "unit/store/kit.h"

static void record(struct kit *k, const char *id, enum ledger_kind kind, uint32_t payment)
{
    struct effect f = {
        .kind = EFFECT_LEDGER, .id = sp(id), .code = (int)kind, .price = 5, .number = payment
    };
    f.id2 = kind == LEDGER_TRANSFER_OUT ? sp("o2") : SPAN_EMPTY;
    assert_int_equal(kit_do(k, f), 0);
}

static struct effect retire(const char *ids)
{
    return (struct effect){ .kind = EFFECT_RETIRE, .text = sp(ids) };
}

static void book_two(struct kit *k)
{
    assert_int_equal(kit_take(k, "o1", "ann", "1", "A1 FLOOR*2", 0), 0);
    assert_int_equal(kit_take(k, "o2", "bob", "1", "A2", 0), 0);
}

static void test_open_money_is_not_retired(void **state)
{
    struct kit *k = *state;
    book_two(k);
    record(k, "o1", LEDGER_PAYMENT, 0);
    record(k, "o1", LEDGER_TRANSFER_OUT, 1);
    for (int i = 0; i < 2; i++) {
        assert_rejected(k, kit_do(k, retire(i == 0 ? "\2o1" : "\2o2")), ERR_CONFLICT,
                        "orders that share a payment must be retired together");
    }
    record(k, "o2", LEDGER_REFUND_OWED, 1);
    assert_rejected(k, kit_do(k, retire("\2o1\2o2")), ERR_CONFLICT,
                    "order o2 is held or is owed a refund");
    record(k, "o2", LEDGER_REFUND, 1);
    assert_rejected(k, kit_do(k, retire("\2o1\2o1")), ERR_NOTFOUND,
                    "order o1 has no ledger entries");
    assert_int_equal(kit_do(k, retire("\7o1")), ERR_BADARG);
    assert_int_equal(kit_do(k, retire("\2o1\2o2")), 0);
    assert_int_equal(kit_seat(k, "1", "A1"), SEAT_FREE);
}

static struct snapshot *begin_snapshot(struct kit *k)
{
    struct snapshot *snapshot;
    assert_int_equal(store_snapshot_begin(k->s, &snapshot, &k->e), 0);
    return snapshot;
}

/* Loading verifies the digest and the invariants. */
static struct store *load(struct kit *k, struct snapshot *snapshot)
{
    struct buf bytes = BUF_INIT;
    struct store *loaded;
    for (bool done = false; !done;) {
        assert_int_equal(store_snapshot_next(snapshot, 4096, &bytes, &done, &k->e), 0);
    }
    store_snapshot_end(snapshot);
    struct store_loader *loader = store_load_begin();
    assert_int_equal(store_load_feed(loader, bytes.data, bytes.len, &k->e), 0);
    assert_int_equal(store_load_end(loader, &loaded, &k->e), 0);
    buf_free(&bytes);
    return loaded;
}

static uint64_t bytes_of(const struct store *s)
{
    struct store_stats stats;
    store_stats(s, &stats);
    return stats.bytes;
}

static void count_change(void *count, const struct change *c) { *(int *)count += c != NULL; }

static void test_memory_is_freed_after_the_commit_and_the_snapshot(void **state)
{
    struct kit *k = *state;
    struct effect f = retire("\2o1");
    int changes = 0;
    book_two(k);
    for (int i = 0; i < 1400; i++) {
        record(k, i < 300 && i % 7 == 0 ? "o2" : "o1", LEDGER_PAYMENT, 0);
    }
    uint64_t digest = store_digest(k->s);
    kit_group(k);
    assert_int_equal(store_do(k->s, &f, &k->e), 0);
    store_tx_end(k->s);
    store_group_seal(k->s);
    struct snapshot *snapshot = begin_snapshot(k);
    store_order_changes(k->s, count_change, &changes);
    assert_int_equal(changes, 0);
    store_group_commit(k->s);
    uint64_t bytes = bytes_of(k->s);
    struct store *loaded = load(k, snapshot);
    assert_true(store_digest(loaded) == digest);
    store_free(loaded);
    assert_true(bytes_of(k->s) < bytes - 30000);

    loaded = load(k, begin_snapshot(k));
    assert_true(ledger_retired_hash(loaded) == ledger_retired_hash(k->s));
    store_free(k->s);
    k->s = loaded;
    record(k, "o2", LEDGER_REFUND_OWED, 8);
    struct ledger_entry entry;
    assert_true(ledger_next_in_period(k->s, 300, 0, UINT64_MAX, &entry));
    assert_int_equal(entry.serial, 1401);
    assert_int_equal(entry.account.paid, 42 * 5);
    assert_int_equal(ledger_next_owing(k->s, 0), 1401);
    assert_int_equal(ledger_newest(k->s, sp("o1")), 0);
    store_free(load(k, begin_snapshot(k)));
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, kit_setup, kit_teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_open_money_is_not_retired),
        TEST(test_memory_is_freed_after_the_commit_and_the_snapshot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
