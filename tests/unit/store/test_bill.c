/* Tests that the store enforces the invariants of bills, and the encoding of their lines. */
#include "base/hash.h"
#include "store/ledger/ledger.h"
#include "store/store_impl.h"
#include "unit/store/kit.h"

static struct bill_line ticket(const char *seat, int64_t count, int64_t amount, int64_t tax)
{
    return (struct bill_line){ .text = { [BILL_EVENT] = sp("1"), [BILL_PLACE] = sp(seat) },
                               .count = count,
                               .amount = amount,
                               .taxes_count = 1,
                               .taxes = { { sp("VAT"), 7000, true, amount - tax, tax } } };
}

static int record(struct kit *k, unsigned set, const struct bill_line *lines, uint32_t count)
{
    struct buf bytes = BUF_INIT;
    bill_encode(lines, count, &bytes);
    int rc = kit_do(k, (struct effect){ .kind = EFFECT_LEDGER,
                                        .id = sp("o1"),
                                        .code = LEDGER_SALE,
                                        .set = set,
                                        .fields = buf_span(&bytes) });
    buf_free(&bytes);
    return rc;
}

static void set_price(struct kit *k, int64_t price)
{
    struct effect f = { .kind = EFFECT_AMEND, .id = sp("o1"), .set = SET_PRICE, .price = price };
    assert_int_equal(kit_do(k, f), 0);
}

/* Books A1 and A2 for 107 each, of which 7 is tax. */
static void sell(struct kit *k)
{
    assert_int_equal(kit_take(k, "o1", "ann", "1", "A1 A2", 0), 0);
    set_price(k, 214);
    const struct bill_line lines[] = { ticket("A1", 1, 107, 7), ticket("A2", 1, 107, 7) };
    assert_int_equal(record(k, SET_BILL, lines, 2), 0);
}

static void test_lines_add_up_to_the_price(void **state)
{
    struct kit *k = *state;
    const char *message = "the lines of the bill do not add up to the price";
    sell(k);
    set_price(k, 200);
    struct bill_line credit = ticket("A1", 0, -13, 0);
    assert_rejected(k, record(k, SET_BILL, &credit, 1), ERR_CONFLICT, message);
    assert_rejected(k, record(k, 0, NULL, 0), ERR_CONFLICT, message);
    credit = ticket("A1", 0, -14, -1);
    assert_int_equal(record(k, SET_BILL, &credit, 1), 0);
    assert_int_equal(ledger_count(k->s), 2);
}

static void test_ticket_is_not_credited_more_than_charged(void **state)
{
    struct kit *k = *state;
    sell(k);
    set_price(k, 106);
    struct bill_line credits[] = { ticket("A1", -1, -108, -7), ticket("A2", 0, -1, 0) };
    assert_rejected(k, record(k, SET_BILL, credits, 1), ERR_CONFLICT,
                    "more would be credited than was charged for A1");
    credits[0] = ticket("A1", -2, -107, -7);
    assert_rejected(k, record(k, SET_BILL, credits, 2), ERR_CONFLICT,
                    "more would be credited than was charged for A1");
    credits[0].count = -1;
    assert_int_equal(record(k, SET_BILL, credits, 2), 0);
}

static void test_tax_is_not_credited_more_than_charged(void **state)
{
    struct kit *k = *state;
    sell(k);
    set_price(k, 107);
    struct bill_line credit = ticket("A1", -1, -107, -15);
    assert_rejected(k, record(k, SET_BILL, &credit, 1), ERR_CONFLICT,
                    "more would be credited than was charged for VAT");
    credit = ticket("A1", -1, -107, -7);
    credit.taxes[0].rate = 19000;
    assert_rejected(k, record(k, SET_BILL, &credit, 1), ERR_CONFLICT,
                    "more would be credited than was charged for VAT");
}

static void test_earlier_sale_needs_one_opening(void **state)
{
    struct kit *k = *state;
    struct bill_line line = ticket("A1", 1, 107, 7);
    assert_int_equal(kit_take(k, "o1", "ann", "1", "A1", 0), 0);
    set_price(k, 107);
    assert_int_equal(record(k, 0, NULL, 0), 0);
    assert_rejected(k, record(k, SET_BILL, &line, 1), ERR_CONFLICT, "order o1 has no bill yet");
    assert_int_equal(record(k, SET_BILL | SET_OPENING, NULL, 0), ERR_CONFLICT);
    assert_int_equal(record(k, SET_BILL | SET_OPENING, &line, 1), 0);
    assert_rejected(k, record(k, SET_BILL | SET_OPENING, NULL, 0), ERR_CONFLICT,
                    "order o1 already has a bill");
    struct ledger_entry entry;
    ledger_read(k->s, 2, &entry);
    assert_true(entry.opening && entry.sold == 0);
}

static void test_long_bill_spans_entries(void **state)
{
    enum { LINES = 6000 };
    static struct bill_line lines[LINES];
    static char seats[LINES][100];
    struct kit *k = *state;
    for (unsigned i = 0; i < LINES; i++) {
        (void)snprintf(seats[i], sizeof seats[i], "%099u", i);
        lines[i] = ticket(seats[i], 1, 107, 7);
    }
    assert_int_equal(kit_take(k, "o1", "ann", "1", "A1", 0), 0);
    set_price(k, (int64_t)107 * LINES);
    assert_int_equal(record(k, SET_BILL, lines, LINES), 0);
    assert_int_equal(ledger_count(k->s), 3);
    struct ledger_entry entry;
    struct bill_line line;
    unsigned count = 0;
    for (uint32_t serial = 1; serial <= 3; serial++) {
        ledger_read(k->s, serial, &entry);
        for (struct bill_reader r = { .bytes = entry.bill }; bill_next_line(&r, &line); count++) {
            assert_true(span_is(line.text[BILL_PLACE], seats[count]));
            assert_true(span_is(line.taxes[0].name, "VAT") && line.taxes[0].amount == 7);
        }
    }
    assert_int_equal(count, LINES);
}

/* The sanitizers check that no changed byte makes the decoder read outside its input. */
static void test_damaged_lines_never_break_the_store(void **state)
{
    struct kit *k = *state;
    struct buf bytes = BUF_INIT;
    unsigned rejected = 0;
    const struct bill_line lines[] = { ticket("A1", 0, -5, -1), ticket("A2", 0, 5, 1) };
    sell(k);
    kit_group(k);
    for (unsigned round = 0; round < 3000; round++) {
        buf_clear(&bytes);
        bill_encode(lines, 2, &bytes);
        bytes.data[round % bytes.len] = (uint8_t)hash_mix(1, round);
        size_t mark = store_tx_mark(k->s);
        struct effect f = {
            .kind = EFFECT_LEDGER, .id = sp("o1"), .set = SET_BILL, .fields = buf_span(&bytes)
        };
        rejected += store_do(k->s, &f, &k->e) != 0;
        assert_int_equal(ledger_check(k->s, &k->e), 0);
        store_tx_undo_to(k->s, mark);
    }
    store_group_cancel(k->s);
    assert_in_range(rejected, 1000, 2999);
    buf_free(&bytes);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, kit_setup, kit_teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_lines_add_up_to_the_price),
        TEST(test_ticket_is_not_credited_more_than_charged),
        TEST(test_tax_is_not_credited_more_than_charged),
        TEST(test_earlier_sale_needs_one_opening),
        TEST(test_long_bill_spans_entries),
        TEST(test_damaged_lines_never_break_the_store),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
