/* Tests the encoding and decoding of effects and log entries, including malformed input. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/mem.h"
#include "lib/rng.h"
#include "store/effects/effect.h"
#include "store/store.h"

static const enum effect_kind kinds[] = {
#define X(name, tag) name,
    EFFECT_MAP(X)
#undef X
};
#define KINDS (sizeof kinds / sizeof kinds[0])

#define PLACES_MAX 40
/* An effect together with the memory that it points to. */
struct effect_storage {
    struct effect f;
    struct place places[PLACES_MAX];
    struct span types[PLACES_MAX];
    char text[4096];
    size_t used;
};

static struct span random_span(struct rng *r, struct effect_storage *m)
{
    size_t len = rng_one_in(r, 4) ? 0 : rng_one_in(r, 10) ? rng_below(r, 200) : rng_below(r, 20);
    if (len == 0 || m->used + len > sizeof m->text) {
        return span_make("", 0);
    }
    char *at = m->text + m->used;
    for (size_t i = 0; i < len; i++) {
        at[i] = (char)rng_next(r);
    }
    m->used += len;
    return span_make(at, len);
}

/* Returns a random number, distributed so that zero and every varint length occur. */
static uint64_t random_number(struct rng *r)
{
    return rng_one_in(r, 4) ? 0 : rng_next(r) >> rng_below(r, 64);
}

static void random_places(struct rng *r, struct effect_storage *m)
{
    struct effect *f = &m->f;
    f->places_count = rng_one_in(r, 4) ? 0 : rng_below(r, PLACES_MAX);
    if (f->places_count == 0) {
        return;
    }
    bool typed = rng_one_in(r, 3), priced = rng_one_in(r, 2), numbered = rng_one_in(r, 3);
    for (uint32_t i = 0; i < f->places_count; i++) {
        bool area = rng_one_in(r, 4);
        m->places[i] = (struct place){
            .event = (uint32_t)random_number(r),
            .number = ((uint32_t)random_number(r) & ~PLACE_AREA) | (area ? PLACE_AREA : 0),
            .count = area ? (uint32_t)random_number(r) : 1,
            .type = numbered && !typed ? (uint32_t)random_number(r) : 0,
            .price = priced ? (int64_t)random_number(r) * (rng_one_in(r, 2) ? 1 : -1) : 0,
        };
        m->types[i] = random_span(r, m);
    }
    f->places = m->places;
    f->types = typed ? m->types : NULL;
}

static void random_effect(struct rng *r, enum effect_kind kind, struct effect_storage *m)
{
    memset(m, 0, sizeof *m);
    struct effect *f = &m->f;
    f->kind = kind;
    struct span *spans[] = { &f->id,      &f->id2,      &f->id3,      &f->text,
                             &f->ruleset, &f->currency, &f->customer, &f->user,
                             &f->request, &f->sha256,   &f->fields,   &f->method };
    for (size_t i = 0; i < sizeof spans / sizeof spans[0]; i++) {
        *spans[i] = random_span(r, m);
    }
    f->set = (unsigned)(random_number(r) & 0x7f);
    f->number = (uint32_t)random_number(r);
    f->version = (uint32_t)random_number(r);
    f->until_ms = random_number(r);
    f->time_ms = random_number(r);
    f->args_digest = random_number(r);
    f->price = (int64_t)random_number(r);
    f->code = (int)rng_below(r, ERR_COUNT_);
    f->open = rng_one_in(r, 2);
    f->unjudged = rng_one_in(r, 2);
    f->overbook = rng_one_in(r, 2);
    f->late = rng_one_in(r, 2);
    f->typed = rng_one_in(r, 2);
    f->elsewhere = rng_one_in(r, 2);
    f->first_held_ms = random_number(r);
    f->kept = (int64_t)random_number(r);
    f->undoes = (uint32_t)random_number(r);
    random_places(r, m);
}

#define CHECK_SPAN(member) assert_true(span_eq(a->member, b->member))

static void same_places(const struct effect *a, const struct effect *b)
{
    assert_int_equal(a->places_count, b->places_count);
    assert_int_equal(a->types != NULL, b->types != NULL);
    for (uint32_t i = 0; i < a->places_count; i++) {
        assert_memory_equal(&a->places[i], &b->places[i], sizeof a->places[i]);
        if (a->types != NULL) {
            assert_true(span_eq(a->types[i], b->types[i]));
        }
    }
}

/* Asserts that two effects are equal in all fields of their kind. The fields are listed here
 * independently, so that an omission in the codec's table is detected. */
static void same_effect(const struct effect *a, const struct effect *b)
{
    assert_int_equal(a->kind, b->kind);
    switch (a->kind) {
    case EFFECT_CHART_PUT:
    case EFFECT_KV_SET:
    case EFFECT_RECORD_SET:
    case EFFECT_EMIT:
        CHECK_SPAN(id);
        CHECK_SPAN(text);
        break;
    case EFFECT_EVENT_PUT: assert_int_equal(a->number, b->number); /* fall through */
    case EFFECT_EVENT_SET:
        CHECK_SPAN(id);
        CHECK_SPAN(id2);
        CHECK_SPAN(text);
        CHECK_SPAN(ruleset);
        CHECK_SPAN(currency);
        assert_int_equal(a->open, b->open);
        assert_int_equal(a->kind == EFFECT_EVENT_SET ? a->set : 0, b->set);
        break;
    case EFFECT_EVENT_RECHART:
        CHECK_SPAN(id);
        CHECK_SPAN(id2);
        CHECK_SPAN(text);
        break;
    case EFFECT_ORDER_FIELDS:
    case EFFECT_ORDER_MIGRATE:
        CHECK_SPAN(id);
        CHECK_SPAN(fields);
        assert_int_equal(a->time_ms, b->time_ms);
        break;
    case EFFECT_EVENT_REMOVE: assert_int_equal(a->typed, b->typed); /* fall through */
    case EFFECT_CHART_REMOVE:
    case EFFECT_CONFIRM:
    case EFFECT_STAMP:
    case EFFECT_ORDER_DROP: CHECK_SPAN(id); break;
    case EFFECT_LEDGER_COPY:
        CHECK_SPAN(id);
        CHECK_SPAN(text);
        assert_int_equal(a->number, b->number);
        assert_int_equal(a->undoes, b->undoes);
        break;
    case EFFECT_RETIRE: CHECK_SPAN(text); break;
    case EFFECT_ORDER_PUT:
        CHECK_SPAN(id);
        CHECK_SPAN(customer);
        CHECK_SPAN(text);
        CHECK_SPAN(fields);
        same_places(a, b);
        assert_int_equal(a->code, b->code);
        assert_int_equal(a->price, b->price);
        assert_int_equal(a->version, b->version);
        assert_int_equal(a->until_ms, b->until_ms);
        assert_int_equal(a->time_ms, b->time_ms);
        assert_int_equal(a->first_held_ms, b->first_held_ms);
        assert_true(a->unjudged == b->unjudged && a->overbook == b->overbook && a->late == b->late);
        break;
    case EFFECT_TAKE:
        CHECK_SPAN(customer);
        CHECK_SPAN(text);
        assert_int_equal(a->until_ms, b->until_ms);
        assert_int_equal(a->typed, b->typed);
        assert_int_equal(a->late, b->late); /* fall through */
    case EFFECT_RESEAT:
        CHECK_SPAN(fields);
        CHECK_SPAN(id);
        assert_true(a->kind == EFFECT_TAKE || span_eq(a->id2, b->id2));
        assert_int_equal(a->price, b->price);
        assert_int_equal(a->version, b->version);
        assert_int_equal(a->unjudged, b->unjudged);
        assert_int_equal(a->overbook, b->overbook);
        same_places(a, b);
        break;
    case EFFECT_EXTEND:
        CHECK_SPAN(id);
        assert_int_equal(a->until_ms, b->until_ms);
        break;
    case EFFECT_FINISH:
        CHECK_SPAN(id);
        assert_int_equal(a->code, b->code);
        same_places(a, b);
        break;
    case EFFECT_SPLIT:
        CHECK_SPAN(id);
        CHECK_SPAN(id2);
        assert_int_equal(a->price, b->price);
        same_places(a, b);
        break;
    case EFFECT_AMEND:
        CHECK_SPAN(id);
        CHECK_SPAN(text);
        assert_int_equal(a->set, b->set);
        assert_int_equal(a->price, b->price);
        break;
    case EFFECT_BLOCK: CHECK_SPAN(text); /* fall through */
    case EFFECT_UNBLOCK: same_places(a, b); break;
    case EFFECT_RESULT:
        CHECK_SPAN(user);
        CHECK_SPAN(request);
        CHECK_SPAN(id2);
        CHECK_SPAN(id3);
        assert_int_equal(a->code, b->code);
        assert_int_equal(a->args_digest, b->args_digest);
        break;
    case EFFECT_LEDGER:
        CHECK_SPAN(id);
        CHECK_SPAN(id2);
        CHECK_SPAN(user);
        CHECK_SPAN(method);
        CHECK_SPAN(text);
        assert_true(a->code == b->code && a->price == b->price && a->kept == b->kept);
        assert_true(a->number == b->number && a->time_ms == b->time_ms);
        assert_int_equal(a->elsewhere, b->elsewhere);
        assert_int_equal(a->undoes, b->undoes);
        break;
    case EFFECT_JOB:
        CHECK_SPAN(id);
        CHECK_SPAN(id2);
        CHECK_SPAN(id3);
        CHECK_SPAN(text);
        CHECK_SPAN(request);
        assert_int_equal(a->code, b->code);
        assert_int_equal(a->until_ms, b->until_ms);
        assert_int_equal(a->number, b->number);
        assert_int_equal(a->set, b->set);
        break;
    case EFFECT_RESULT_DROP: assert_int_equal(a->until_ms, b->until_ms); /* fall through */
    case EFFECT_TIME_BACK: assert_int_equal(a->time_ms, b->time_ms); break;
    case EFFECT_GIVE:
    case EFFECT_FORGET_ORDER:
        CHECK_SPAN(id);
        CHECK_SPAN(customer);
        break;
    case EFFECT_REINSTATE:
    case EFFECT_FORGET:
        CHECK_SPAN(id);
        CHECK_SPAN(id2);
        break;
    case EFFECT_POLICY_PUT:
        CHECK_SPAN(user);
        CHECK_SPAN(sha256);
        CHECK_SPAN(text);
        assert_int_equal(a->version, b->version);
        break;
    }
}

/* Random effects of every kind decode to equal effects, which encode to the same bytes. */
static void test_round_trip(void **state)
{
    (void)state;
    struct rng r = { rng_seed_from_env(11) };
    static struct effect_storage m;
    struct buf out = BUF_INIT, again = BUF_INIT, scratch = BUF_INIT;
    for (int round = 0; round < 40000; round++) {
        random_effect(&r, kinds[(size_t)round % KINDS], &m);
        struct reader in;
        struct effect back;
        struct error e = { 0 };
        buf_clear(&out);
        buf_clear(&again);
        effect_encode(&m.f, &out);
        reader_init(&in, out.data, out.len);
        if (effect_decode(&in, &back, &scratch, &e) != 0) {
            fail_msg("round %d: %s", round, e.message);
        }
        assert_int_equal(reader_left(&in), 0);
        same_effect(&m.f, &back);
        effect_encode(&back, &again);
        assert_int_equal(again.len, out.len);
        assert_memory_equal(again.data, out.data, out.len);
    }
    buf_free(&out);
    buf_free(&again);
    buf_free(&scratch);
}

/* A truncated effect is always rejected, and never decodes as a shorter one. */
static void test_truncations_are_rejected(void **state)
{
    (void)state;
    struct rng r = { rng_seed_from_env(12) };
    static struct effect_storage m;
    struct buf out = BUF_INIT, scratch = BUF_INIT;
    for (size_t round = 0; round < KINDS * 30; round++) {
        random_effect(&r, kinds[round % KINDS], &m);
        buf_clear(&out);
        effect_encode(&m.f, &out);
        for (size_t len = 0; len < out.len; len++) {
            /* The exact size lets ASan detect a read past the end. */
            uint8_t *exact = mem_must_alloc(len);
            memcpy(exact, out.data, len);
            struct reader in;
            struct effect back;
            reader_init(&in, exact, len);
            assert_int_equal(effect_decode(&in, &back, &scratch, NULL), ERR_CORRUPT);
            mem_free(exact);
        }
    }
    buf_free(&out);
    buf_free(&scratch);
}

/* Input with flipped bits is either rejected or decodes to an effect that can be encoded again. */
static void test_any_bytes_are_safe(void **state)
{
    (void)state;
    struct rng r = { rng_seed_from_env(13) };
    static struct effect_storage m;
    struct buf out = BUF_INIT, again = BUF_INIT, scratch = BUF_INIT;
    int rejected = 0, accepted = 0;
    for (size_t round = 0; round < 20000; round++) {
        random_effect(&r, kinds[round % KINDS], &m);
        buf_clear(&out);
        effect_encode(&m.f, &out);
        for (uint32_t flips = 1 + rng_below(&r, 3); flips > 0; flips--) {
            out.data[rng_below(&r, (uint32_t)out.len)] ^= (uint8_t)(1u << rng_below(&r, 8));
        }
        struct reader in;
        struct effect back;
        reader_init(&in, out.data, out.len);
        if (effect_decode(&in, &back, &scratch, NULL) != 0) {
            rejected++;
            continue;
        }
        accepted++;
        buf_clear(&again);
        effect_encode(&back, &again);
        assert_true(again.len <= out.len - reader_left(&in));
    }
    assert_true(rejected > 1000 && accepted > 1000);
    buf_free(&out);
    buf_free(&again);
    buf_free(&scratch);
}

static void assert_decode_fails(const char *what, const uint8_t *bytes, size_t len)
{
    struct reader in;
    struct effect back;
    struct buf scratch = BUF_INIT;
    reader_init(&in, bytes, len);
    if (effect_decode(&in, &back, &scratch, NULL) != ERR_CORRUPT) {
        fail_msg("taken: %s", what);
    }
    assert_true(scratch.cap < 1024);
    buf_free(&scratch);
}
#define ASSERT_DECODE_FAILS(what, ...)                                                             \
    assert_decode_fails(what, (const uint8_t[]){ __VA_ARGS__ },                                    \
                        sizeof((const uint8_t[]){ __VA_ARGS__ }))

/* The decoder rejects oversized lengths and counts, unknown kinds, and fields that are present but
 * zero. */
static void test_crafted_bytes_are_rejected(void **state)
{
    (void)state;
    ASSERT_DECODE_FAILS("kind 0", 0, 0);
    ASSERT_DECODE_FAILS("kind 200", 200, 0);
    ASSERT_DECODE_FAILS("kind 255", 255, 0);
    ASSERT_DECODE_FAILS("member that confirm does not have", EFFECT_CONFIRM, 3, 1, 'a');
    ASSERT_DECODE_FAILS("present bits beyond 64", EFFECT_CONFIRM, 0xff, 0xff, 0xff, 0xff, 0xff,
                        0xff, 0xff, 0xff, 0xff, 0x7f);
    ASSERT_DECODE_FAILS("length 2^63", EFFECT_CONFIRM, 1, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
                        0xff, 0x7f);
    ASSERT_DECODE_FAILS("id present but empty", EFFECT_CONFIRM, 1, 0);
    ASSERT_DECODE_FAILS("until present but 0", EFFECT_EXTEND, 2, 0);
    ASSERT_DECODE_FAILS("code of 2^16", EFFECT_FINISH, 2, 0x80, 0x80, 4);
    ASSERT_DECODE_FAILS("no place", EFFECT_UNBLOCK, 1, 0);
    ASSERT_DECODE_FAILS("a million places", EFFECT_UNBLOCK, 1, 0x80, 0xa4, 0xe8, 3, 1, 2, 1, 2);
    ASSERT_DECODE_FAILS("2^60 places", EFFECT_UNBLOCK, 1, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80,
                        0x80, 0x80, 1, 1, 2);
    ASSERT_DECODE_FAILS("types 3", EFFECT_UNBLOCK, 1, 1 << 3 | 3, 1, 2, 1);
    ASSERT_DECODE_FAILS("prices, all 0", EFFECT_UNBLOCK, 1, 1 << 3 | 4, 1, 2, 0);
    ASSERT_DECODE_FAILS("type numbers, all 0", EFFECT_UNBLOCK, 1, 1 << 3 | 2, 1, 2, 0);
    ASSERT_DECODE_FAILS("seat number over 32 bits", EFFECT_UNBLOCK, 1, 1 << 3, 1, 0x80, 0x80, 0x80,
                        0x80, 0x10);
}

/* The effects of a booking must stay small, because they are sent to and stored on every node. */
static void test_booking_effects_are_small(void **state)
{
    (void)state;
    struct place seats[2] = { { 3, 1200, 1, 0, 6500 }, { 3, 1201, 1, 0, 6500 } };
    struct effect take = { .kind = EFFECT_TAKE,
                           .id = span_of("7H2K9QWERTYUI"),
                           .customer = span_of("customer-42"),
                           .places = seats,
                           .places_count = 2,
                           .version = 3,
                           .until_ms = 1795470000000ull,
                           .price = 13000 };
    struct effect confirm = { .kind = EFFECT_CONFIRM, .id = take.id };
    struct effect result = { .kind = EFFECT_RESULT,
                             .request = span_of("0123456789abcdef"),
                             .id2 = take.id,
                             .args_digest = 0x123456789abcdef0ull };
    struct buf out = BUF_INIT;
    effect_encode(&take, &out);
    print_message("take of two seats: %zu bytes", out.len);
    assert_true(out.len <= 60);
    buf_clear(&out);
    effect_encode(&confirm, &out);
    assert_int_equal(out.len, 16);
    buf_clear(&out);
    effect_encode(&result, &out);
    print_message(", result: %zu bytes\n", out.len);
    assert_true(out.len <= 44);
    buf_free(&out);
}

/* Log entries decode to what was encoded. Truncated entries and wrong transaction counts are
 * rejected. */
static void test_entry_round_trip(void **state)
{
    (void)state;
    struct buf out = BUF_INIT;
    struct entry_tx txs[3] = {
        { span_of("app"), span_of("hold"), span_of("\2\1a\1b"), span_of("r1"), 0, span_of("xyz"),
          SENDER_CLIENT },
        { span_of(""), span_of("book"), span_of(""), span_of("r2"), ERR_TAKEN, span_of(""),
          SENDER_NODE },
        { span_of("u"), span_of("c"), span_of("a"), span_of(""), 0, span_of("q"), SENDER_UNKNOWN },
    };
    entry_begin(&out, 1234567, 0xfeedfacecafebeefull, 7);
    for (size_t i = 0; i < 3; i++) {
        entry_add(&out, &txs[i]);
    }
    entry_end(&out, 3);
    struct reader r;
    struct entry_head head;
    struct entry_tx tx;
    assert_int_equal(entry_open(&r, out.data, out.len, &head, NULL), 0);
    assert_int_equal(head.version, ENTRY_VERSION);
    assert_int_equal(head.feature_level, 7);
    assert_int_equal(head.time_ms, 1234567);
    assert_true(head.digest_before == 0xfeedfacecafebeefull);
    assert_int_equal(head.transactions, 3);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(entry_next(&r, &tx, NULL), 0);
        assert_int_equal(tx.code, txs[i].code);
        assert_int_equal(tx.sender, txs[i].sender);
        assert_true(span_eq(tx.user, txs[i].user) && span_eq(tx.command, txs[i].command) &&
                    span_eq(tx.args, txs[i].args) && span_eq(tx.request, txs[i].request) &&
                    span_eq(tx.effects, txs[i].effects));
    }
    assert_int_equal(reader_left(&r), 0);
    assert_int_equal(entry_next(&r, &tx, NULL), ERR_CORRUPT);
    for (size_t len = 0; len < out.len; len++) {
        int rc = entry_open(&r, out.data, len, &head, NULL);
        for (size_t i = 0; i < 3 && rc == 0; i++) {
            rc = entry_next(&r, &tx, NULL);
        }
        assert_int_equal(rc, ERR_CORRUPT);
    }
    entry_end(&out, 0xffffffffu);
    assert_int_equal(entry_open(&r, out.data, out.len, &head, NULL), ERR_CORRUPT);
    out.data[0] = 2; /* A future version. */
    assert_int_equal(entry_open(&r, out.data, out.len, &head, NULL), ERR_CORRUPT);
    buf_free(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trip),
        cmocka_unit_test(test_truncations_are_rejected),
        cmocka_unit_test(test_any_bytes_are_safe),
        cmocka_unit_test(test_crafted_bytes_are_rejected),
        cmocka_unit_test(test_booking_effects_are_small),
        cmocka_unit_test(test_entry_round_trip),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
