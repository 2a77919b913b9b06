/* Tests the optional fields of orders: their encoding under seeded random input, the conversion of
 * notes, and the migration. */
#include "base/json.h"
#include "base/json_read.h"
#include "base/mem.h"
#include "kit.h"
#include "lib/rng.h"
#include "store/order_fields.h"

#define TICKETS 12

static const char *const json_texts[] = { "1", "{\"a\":[true]}", "\"\\u00e9\"", "[]" };

/* Fills a row with random values for the field's columns. Its texts point to static memory. */
static void random_row(struct rng *r, const struct order_field_def *def, struct order_row *row)
{
    static char letters[300];
    memset(letters, 'x', sizeof letters);
    *row = (struct order_row){ 0 };
    for (unsigned i = 0; def->columns[i].name != NULL; i++) {
        if (rng_one_in(r, 4)) {
            continue;
        }
        if (def->columns[i].type == COLUMN_JSON) {
            row->text[i] = span_of(json_texts[rng_below(r, 4)]);
        } else if (def->columns[i].type == COLUMN_TEXT) {
            row->text[i] = span_make(letters, rng_below(r, rng_one_in(r, 8) ? 300 : 9));
        } else {
            row->number[i] = (int64_t)rng_next(r) / ((int64_t)1 << rng_below(r, 63));
        }
    }
}

/* Appends a random row, and checks that it decodes to the same values. */
static void put_random_row(struct rng *r, enum order_field tag, struct buf *out)
{
    struct order_row row, decoded;
    size_t start = out->len;
    random_row(r, order_field_def(tag), &row);
    order_row_put(out, tag, &row);
    struct span bytes = span_make((char *)out->data + start, out->len - start);
    assert_true(order_row_next(tag, &bytes, &decoded) && bytes.len == 0);
    for (unsigned i = 0; i < ORDER_COLUMNS_MAX; i++) {
        assert_true(row.number[i] == decoded.number[i] && span_eq(row.text[i], decoded.text[i]));
    }
}

/* Appends random runs of tickets, and checks that both decoders find each ticket's row. */
static void put_random_tickets(struct rng *r, enum order_field tag, struct buf *out)
{
    struct buf choices[3] = { BUF_INIT, BUF_INIT, BUF_INIT };
    struct span rows[TICKETS], decoded[TICKETS];
    size_t start = out->len;
    put_random_row(r, tag, &choices[1]);
    put_random_row(r, tag, &choices[2]);
    for (int i = 0; i < TICKETS; i++) {
        rows[i] = buf_span(&choices[i == 3 ? 1 : rng_below(r, 3)]);
    }
    order_tickets_put(out, rows, TICKETS);
    struct span value = span_make((char *)out->data + start, out->len - start);
    order_tickets_read(value, decoded, TICKETS);
    for (uint32_t i = 0; i < TICKETS; i++) {
        assert_true(span_eq(rows[i], decoded[i]) && span_eq(rows[i], order_ticket_row(value, i)));
    }
    buf_free(&choices[1]);
    buf_free(&choices[2]);
}

/* Replaces the contents of `out` with random fields, or with a patch that also deletes some. */
static void random_fields(struct rng *r, bool patch, struct buf *out)
{
    buf_clear(out);
    for (unsigned tag = 1; tag < ORDER_FIELDS_END; tag++) {
        const struct order_field_def *def = order_field_def(tag);
        if (def == NULL || !rng_one_in(r, 3)) {
            continue;
        }
        size_t start = order_field_begin(out, tag);
        uint32_t rows = def->shape == SHAPE_LIST ? 1 + rng_below(r, 4) : 1;
        for (rows = patch && rng_one_in(r, 3) ? 0 : rows; rows > 0; rows--) {
            (def->shape == SHAPE_TICKETS ? put_random_tickets : put_random_row)(r, tag, out);
        }
        order_field_end(out, start);
    }
}

/* Returns whether a valid patch lists this tag, even with an empty value. */
static bool lists_tag(struct span patch, unsigned tag)
{
    struct reader r;
    bool found = false;
    for (reader_init(&r, patch.data, patch.len); reader_left(&r) > 0; (void)reader_bytes(&r)) {
        found |= reader_u8(&r) == tag;
    }
    return found;
}

static void test_patch_replaces_exactly_its_fields(void **state)
{
    (void)state;
    struct rng r = { rng_seed_from_env(1) };
    struct buf fields = BUF_INIT, patch = BUF_INIT, merged = BUF_INIT;
    for (int round = 0; round < 3000; round++) {
        random_fields(&r, false, &fields);
        random_fields(&r, true, &patch);
        assert_true(order_fields_valid(buf_span(&fields), false));
        assert_true(order_fields_valid(buf_span(&patch), true));
        buf_clear(&merged);
        order_fields_merge(&merged, buf_span(&fields), buf_span(&patch));
        assert_true(order_fields_valid(buf_span(&merged), false));
        for (unsigned tag = 1; tag < ORDER_FIELDS_END; tag++) {
            struct span source = buf_span(lists_tag(buf_span(&patch), tag) ? &patch : &fields);
            assert_true(
                span_eq(order_fields_find(buf_span(&merged), tag), order_fields_find(source, tag)));
        }
    }
    buf_free(&fields);
    buf_free(&patch);
    buf_free(&merged);
}

/* Returns a damaged copy in a block of its exact size, so that a sanitizer sees any overread. */
static struct span damaged_copy(struct rng *r, struct span bytes, const char *alphabet)
{
    size_t len = rng_one_in(r, 4) ? rng_below(r, (uint32_t)bytes.len + 1) : bytes.len;
    char *copy = mem_alloc(len + (len == 0));
    memcpy(copy, bytes.data, len);
    for (uint32_t n = len > 0 ? rng_below(r, 3) : 0; n > 0; n--) {
        uint32_t byte = rng_below(r, alphabet != NULL ? (uint32_t)strlen(alphabet) : 256);
        copy[rng_below(r, (uint32_t)len)] = alphabet != NULL ? alphabet[byte] : (char)byte;
    }
    return span_make(copy, len);
}

/* Runs every decoder on a field. If the fields were accepted, no row may be left undecoded. */
static void decode_field(struct span fields, enum order_field tag, bool accepted)
{
    struct span value = order_fields_find(fields, tag), rows[TICKETS] = { value };
    struct order_row row;
    bool per_ticket = order_field_def(tag)->shape == SHAPE_TICKETS;
    if (per_ticket) {
        order_tickets_read(value, rows, TICKETS);
        (void)order_ticket_row(value, TICKETS);
    }
    for (int i = 0; i < TICKETS; i++) {
        while (rows[i].len > 0) {
            assert_true(order_row_next(tag, &rows[i], &row) || !accepted);
        }
    }
}

static void test_store_accepts_only_well_formed_fields(void **state)
{
    struct kit *k = *state;
    struct rng r = { rng_seed_from_env(2) };
    struct buf patch = BUF_INIT;
    int accepted = 0, rounds = 20000;
    assert_int_equal(kit_take(k, "o", "ann", "1", "A1 FLOOR*3", 0), 0);
    assert_int_equal(kit_do(k, (struct effect){ .kind = EFFECT_ORDER_MIGRATE, .id = sp("o") }), 0);
    for (int round = 0; round < rounds; round++) {
        random_fields(&r, true, &patch);
        struct effect f = { .kind = EFFECT_ORDER_FIELDS, .id = sp("o") };
        f.fields = damaged_copy(&r, buf_span(&patch), NULL);
        uint64_t digest = store_digest(k->s);
        int rc = kit_do(k, f);
        assert_true(rc == 0 || (rc == ERR_BADARG && store_digest(k->s) == digest));
        assert_true(order_fields_valid(order_fields(store_order(k->s, sp("o"))), false));
        for (unsigned tag = 1; tag < ORDER_FIELDS_END; tag++) {
            if (order_field_def(tag) != NULL) {
                decode_field(f.fields, tag, rc == 0);
            }
        }
        accepted += rc == 0;
        mem_free((void *)(uintptr_t)f.fields.data);
    }
    assert_in_range(accepted, rounds / 10, rounds * 9 / 10);
    buf_free(&patch);
}

static const char full_note[] =
    "{\"own\":[1,{\"charges\":2}],\"charges\":[[\"Fee \\\"A\\\"\",150,0,0,5],[\"VAT\",0,9000,1,2]],"
    "\"codes\":{\"refunds\":true,\"SPRING\":true},"
    "\"refunds\":[{\"at\":7,\"kept\":150,\"price\":0,\"seats\":[{\"event\":\"1\",\"seat\":\"A2\"}]}"
    "],"
    "\"admitted\":{\"1:A1\":{\"at\":9,\"door\":\"north\"},\"1:FLOOR=\":{\"at\":8,\"count\":2}},"
    "\"booked_at\":5}";

static void put_rows(struct buf *out, enum order_field tag, struct span value)
{
    struct order_row row;
    buf_put_u8(out, '[');
    while (order_row_next(tag, &value, &row)) {
        json_put_comma(out);
        order_row_put_json(out, tag, &row);
    }
    buf_put_u8(out, ']');
}

/* Converts a note to fields, and returns them with the booking time as a JSON object. The caller
 * frees the result. */
static struct buf converted(struct span note)
{
    struct buf fields = BUF_INIT, json = BUF_INIT;
    uint64_t booked_ms = order_note_parse(note, &fields);
    assert_true(order_fields_valid(buf_span(&fields), false));
    buf_put_u8(&json, '{');
    json_field_int(&json, "booked_ms", (int64_t)booked_ms);
    for (unsigned tag = ORDER_CHARGES; tag <= ORDER_NOTE_REST; tag++) {
        struct span value = order_fields_find(buf_span(&fields), tag);
        if (value.len > 0) {
            json_put_key(&json, order_field_def(tag)->name);
            put_rows(&json, tag, value);
        }
    }
    buf_put_u8(&json, '}');
    buf_free(&fields);
    return json;
}

static void test_conversion_loses_nothing_of_a_note(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        { full_note,
          "{\"booked_ms\":5,\"charges\":["
          "{\"text\":\"Fee \\\"A\\\"\",\"price\":150,\"rate\":0,\"event\":0,\"flags\":5},"
          "{\"text\":\"VAT\",\"price\":0,\"rate\":9000,\"event\":1,\"flags\":2}],"
          "\"codes\":[{\"code\":\"refunds\"},{\"code\":\"SPRING\"}],"
          "\"refunds\":[{\"at\":7,\"kept\":150,\"price\":0,"
          "\"seats\":[{\"event\":\"1\",\"seat\":\"A2\"}]}],"
          "\"check_ins\":[{\"place\":\"1:A1\",\"at\":9,\"door\":\"north\"},"
          "{\"place\":\"1:FLOOR=\",\"at\":8,\"count\":2}],"
          "\"note_rest\":[{\"members\":{\"own\":[1,{\"charges\":2}]}}]}" },
        { "{\"charges\":7,\"codes\":{\"A\":1},\"booked_at\":[]}",
          "{\"booked_ms\":0,\"note_rest\":[{\"members\":"
          "{\"charges\":7,\"codes\":{\"A\":1},\"booked_at\":[]}}]}" },
        { "", "{\"booked_ms\":0}" },
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buf json = converted(sp(cases[i][0]));
        buf_put_u8(&json, 0);
        assert_string_equal((char *)json.data, cases[i][1]);
        buf_free(&json);
    }
}

static void test_any_note_converts_to_valid_fields(void **state)
{
    (void)state;
    struct rng r = { rng_seed_from_env(3) };
    struct error e;
    for (int round = 0; round < 20000; round++) {
        struct span note = damaged_copy(&r, sp(full_note), "{}[]\",:0123456789-e.\\ at");
        struct buf json = converted(note);
        assert_int_equal(json_check(buf_span(&json), &e), 0);
        buf_free(&json);
        mem_free((void *)(uintptr_t)note.data);
    }
}

static void count_change(void *arg, const struct change *c)
{
    (void)c;
    ++*(int *)arg;
}

static void test_migration_changes_nothing_that_users_see(void **state)
{
    struct kit *k = *state;
    const char *guest = "guest-0123456789abcdef0123456789abcdef";
    const char *metadata = "{\"name\":\"Zo\\u00eb\",\"email\":\"z@example.org\",\"consent\":true}";
    assert_int_equal(kit_take(k, "o", guest, "1", "A1 FLOOR*2", 0), 0);
    struct effect amend = { EFFECT_AMEND, .set = SET_METADATA, .id = sp("o"),
                            .text = sp(metadata) };
    struct effect note = { EFFECT_KV_SET, .id = sp("\1order:o"), .text = sp(full_note) };
    assert_int_equal(kit_do(k, amend) | kit_do(k, note), 0);
    const struct order *old = store_order(k->s, sp("o"));
    uint64_t changed_ms = old->changed_ms, index = old->index;
    struct buf before[ORDER_CONTACT + 1] = { BUF_INIT };
    for (unsigned tag = 1; tag <= ORDER_CONTACT; tag++) {
        struct span value = store_order_field(k->s, old, tag);
        assert_true(value.len > 0);
        buf_put(&before[tag], value.data, value.len);
    }
    uint32_t cursor = UINT32_MAX;
    int changes = 0;
    k->time_ms += 1000;
    kit_group(k);
    assert_int_equal(store_migrate_order(k->s, store_next_untyped(k->s, &cursor), &k->e), 0);
    store_tx_end(k->s);
    store_group_seal(k->s);
    store_order_changes(k->s, count_change, &changes);
    store_group_commit(k->s);

    const struct order *o = store_order(k->s, sp("o"));
    struct order_row contact;
    struct span value;
    assert_true(order_typed(o) && changes == 0 && o->changed_ms == changed_ms && o->index == index);
    assert_true(store_order_booked_ms(k->s, o) == 5 && span_is(order_metadata(o), metadata));
    for (unsigned tag = 1; tag <= ORDER_CONTACT; tag++) {
        assert_true(span_eq(store_order_field(k->s, o, tag), buf_span(&before[tag])));
        buf_free(&before[tag]);
    }
    assert_true(store_order_row(k->s, o, ORDER_CONTACT, &contact));
    assert_true(span_is(contact.text[CONTACT_NAME], "Zo\xc3\xab"));
    assert_false(store_kv(k->s, note.id, &value));
    assert_true(store_untyped_orders(k->s) == 0 && store_next_untyped(k->s, &cursor) == NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define T(f) cmocka_unit_test_setup_teardown(f, kit_setup, kit_teardown)
        T(test_patch_replaces_exactly_its_fields),
        T(test_store_accepts_only_well_formed_fields),
        T(test_conversion_loses_nothing_of_a_note),
        T(test_any_note_converts_to_valid_fields),
        T(test_migration_changes_nothing_that_users_see),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
