/* Encodes and decodes effects, which are the state changes that the log stores.
 *
 * One table lists the fields of each kind of effect. Both the encoder and the decoder use it, so
 * they cannot disagree. An encoded effect consists of:
 *
 *   tag      1 byte
 *   present  A varint whose bit i is set if the i-th field of the kind's list is present. Zero
 *            and empty fields are omitted, and a boolean field is just its bit.
 *   fields   In list order. Numbers are varints, and strings are a length and bytes.
 *
 * A place is one seat, or several tickets for a standing area. A list of places starts with the
 * varint (count << 3 | has_prices << 2 | type_format). Each place then consists of:
 *
 *   - its event
 *   - (number << 1 | is_area)
 *   - the number of tickets, if is_area is set
 *   - the price, if has_prices is set
 *   - the ticket type, as text if type_format is 1, or as a number if type_format is 2
 *
 * Invariants
 *   1 decode(encode(f)) equals f in every field that the kind carries.
 *   2 encode(decode(b)) equals b, unless b contains a varint that is longer than necessary. To
 *     ensure this, the decoder rejects a field that is marked as present but is zero or empty.
 *   3 The decoder allocates memory only in proportion to the size of its input. */
#include "store/effects/effect.h"

#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "store/store.h"

/* How a member of struct effect is stored in memory and in the log. */
enum member_type { T_SPAN, T_FLAG, T_U16, T_U32, T_U64, T_FIXED_U64, T_I64, T_PLACES };

/* The members of struct effect that can be encoded, each with its ID and its type. T_U16 is an int
 * or unsigned member whose value fits in 16 bits. */
#define MEMBER_MAP(X)                                                                              \
    X(M_ID, T_SPAN, id)                                                                            \
    X(M_ID2, T_SPAN, id2)                                                                          \
    X(M_ID3, T_SPAN, id3)                                                                          \
    X(M_TEXT, T_SPAN, text)                                                                        \
    X(M_RULESET, T_SPAN, ruleset)                                                                  \
    X(M_CURRENCY, T_SPAN, currency)                                                                \
    X(M_CUSTOMER, T_SPAN, customer)                                                                \
    X(M_USER, T_SPAN, user)                                                                        \
    X(M_REQUEST, T_SPAN, request)                                                                  \
    X(M_FIELDS, T_SPAN, fields)                                                                    \
    X(M_METHOD, T_SPAN, method)                                                                    \
    X(M_SHA256, T_SPAN, sha256)                                                                    \
    X(M_SET, T_U16, set)                                                                           \
    X(M_CODE, T_U16, code)                                                                         \
    X(M_NUMBER, T_U32, number)                                                                     \
    X(M_VERSION, T_U32, version)                                                                   \
    X(M_UNDOES, T_U32, undoes)                                                                     \
    X(M_UNTIL, T_U64, until_ms)                                                                    \
    X(M_TIME, T_U64, time_ms)                                                                      \
    X(M_FIRST_HELD, T_U64, first_held_ms)                                                          \
    X(M_ARGS, T_FIXED_U64, args_digest)                                                            \
    X(M_PRICE, T_I64, price)                                                                       \
    X(M_KEPT, T_I64, kept)                                                                         \
    X(M_OPEN, T_FLAG, open)                                                                        \
    X(M_UNJUDGED, T_FLAG, unjudged)                                                                \
    X(M_OVERBOOK, T_FLAG, overbook)                                                                \
    X(M_LATE, T_FLAG, late)                                                                        \
    X(M_TYPED, T_FLAG, typed)                                                                      \
    X(M_ELSEWHERE, T_FLAG, elsewhere)                                                              \
    X(M_PLACES, T_PLACES, places_count)

enum member {
    M_END,
#define X(name, type, field) name,
    MEMBER_MAP(X)
#undef X
};

static const struct member_layout {
    uint16_t type, offset;
} layouts[] = {
#define X(name, type, field) [name] = { type, offsetof(struct effect, field) },
    MEMBER_MAP(X)
#undef X
};

/* `members_by_kind` lists the fields of each kind of effect. It defines the log format, so fields
 * may only be appended. Frequent fields come first, so that the bit mask of the fields that are
 * present usually fits in one byte. */
#define MEMBERS_MAX 14
static const uint8_t members_by_kind[][MEMBERS_MAX + 1] = {
    [EFFECT_CHART_PUT] = { M_ID, M_TEXT },
    [EFFECT_EVENT_PUT] = { M_ID, M_ID2, M_NUMBER, M_OPEN, M_TEXT, M_RULESET, M_CURRENCY },
    [EFFECT_EVENT_SET] = { M_ID, M_SET, M_OPEN, M_TEXT, M_RULESET, M_ID2, M_CURRENCY },
    [EFFECT_EVENT_REMOVE] = { M_ID, M_TYPED },
    [EFFECT_TAKE] = { M_ID, M_CUSTOMER, M_PLACES, M_UNTIL, M_PRICE, M_VERSION, M_TEXT, M_UNJUDGED,
                      M_OVERBOOK, M_LATE, M_TYPED, M_FIELDS },
    [EFFECT_CONFIRM] = { M_ID },
    [EFFECT_EXTEND] = { M_ID, M_UNTIL },
    [EFFECT_FINISH] = { M_ID, M_CODE, M_PLACES },
    [EFFECT_RESEAT] = { M_ID, M_PLACES, M_PRICE, M_VERSION, M_UNJUDGED, M_OVERBOOK, M_ID2, M_FIELDS,
                        M_NUMBER },
    [EFFECT_SPLIT] = { M_ID, M_ID2, M_PLACES, M_PRICE },
    [EFFECT_AMEND] = { M_ID, M_SET, M_TEXT, M_PRICE },
    [EFFECT_BLOCK] = { M_PLACES, M_TEXT },
    [EFFECT_UNBLOCK] = { M_PLACES },
    [EFFECT_KV_SET] = { M_ID, M_TEXT },
    [EFFECT_RESULT] = { M_USER, M_REQUEST, M_ID2, M_ID3, M_CODE, M_ARGS },
    [EFFECT_RESULT_DROP] = { M_TIME, M_UNTIL },
    [EFFECT_ORDER_DROP] = { M_ID },
    [EFFECT_FORGET] = { M_ID, M_ID2 },
    [EFFECT_FORGET_ORDER] = { M_ID, M_CUSTOMER },
    [EFFECT_POLICY_PUT] = { M_VERSION, M_USER, M_SHA256, M_TEXT },
    [EFFECT_RECORD_SET] = { M_ID, M_TEXT },
    [EFFECT_EMIT] = { M_ID, M_TEXT },
    [EFFECT_CHART_REMOVE] = { M_ID },
    [EFFECT_EVENT_RECHART] = { M_ID, M_ID2, M_TEXT },
    [EFFECT_GIVE] = { M_ID, M_CUSTOMER },
    [EFFECT_ORDER_FIELDS] = { M_ID, M_FIELDS, M_TIME },
    [EFFECT_ORDER_MIGRATE] = { M_ID, M_FIELDS, M_TIME },
    [EFFECT_LEDGER] = { M_ID, M_CODE, M_PRICE, M_USER, M_ELSEWHERE, M_METHOD, M_TEXT, M_NUMBER,
                        M_ID2, M_KEPT, M_TIME, M_SET, M_FIELDS, M_UNDOES },
    [EFFECT_REINSTATE] = { M_ID, M_ID2 },
    [EFFECT_JOB] = { M_ID, M_ID2, M_ID3, M_TEXT, M_CODE, M_UNTIL, M_REQUEST, M_NUMBER, M_SET },
    [EFFECT_ORDER_PUT] = { M_ID, M_CUSTOMER, M_PLACES, M_CODE, M_PRICE, M_TIME, M_FIRST_HELD,
                           M_FIELDS, M_TEXT, M_VERSION, M_UNTIL, M_UNJUDGED, M_OVERBOOK, M_LATE },
    [EFFECT_RETIRE] = { M_TEXT },
    [EFFECT_TIME_BACK] = { M_TIME },
    [EFFECT_LEDGER_COPY] = { M_ID, M_TEXT, M_NUMBER, M_UNDOES },
    [EFFECT_STAMP] = { M_ID }, /* It needs no member, but an empty list means an unknown kind. */
};
#define KINDS_END (sizeof members_by_kind / sizeof members_by_kind[0])

#define CODE_MAX 0xffff

enum { TYPES_NONE, TYPES_TEXT, TYPES_NUMBER };

/* ---- Encoding ---- */

/* Returns the value of the effect field that `m` describes, or the field's length for a string or a
 * list. Returns 0 if the field is not set. */
static uint64_t member_value(const struct effect *f, struct member_layout m)
{
    const void *at = (const char *)f + m.offset;
    if (m.type == T_SPAN) {
        return ((const struct span *)at)->len;
    }
    if (m.type == T_FLAG) {
        return *(const bool *)at;
    }
    /* The 64-bit types are T_U64, T_FIXED_U64 and T_I64. The remaining types are read as 32 bits.
     * That includes T_PLACES, for which the value is the length of the list. */
    bool is_64_bits = m.type >= T_U64 && m.type <= T_I64;
    return is_64_bits ? *(const uint64_t *)at : *(const uint32_t *)at;
}

static void put_places(const struct effect *f, struct buf *out)
{
    uint64_t type_format = f->types != NULL ? TYPES_TEXT : TYPES_NONE;
    uint64_t has_prices = 0;
    for (uint32_t i = 0; i < f->places_count; i++) {
        has_prices |= f->places[i].price != 0;
        if (type_format == TYPES_NONE && f->places[i].type != 0) {
            type_format = TYPES_NUMBER;
        }
    }
    /* In the header, bits 0 and 1 are the format of the ticket types. Bit 2 is set if prices are
     * included. The higher bits are the number of entries. */
    buf_put_varint(out, (uint64_t)f->places_count << 3 | has_prices << 2 | type_format);
    for (uint32_t i = 0; i < f->places_count; i++) {
        const struct place *p = &f->places[i];
        bool is_area = (p->number & PLACE_AREA) != 0;
        buf_put_varint(out, p->event);
        buf_put_varint(out, (uint64_t)(p->number & ~PLACE_AREA) << 1 | is_area);
        if (is_area) {
            buf_put_varint(out, p->count);
        }
        if (has_prices) {
            buf_put_svarint(out, p->price);
        }
        if (type_format == TYPES_TEXT) {
            buf_put_span(out, f->types[i]);
        } else if (type_format == TYPES_NUMBER) {
            buf_put_varint(out, p->type);
        }
    }
}

static void put_member(const struct effect *f, struct member_layout m, struct buf *out)
{
    const void *at = (const char *)f + m.offset;
    switch (m.type) {
    case T_SPAN: buf_put_span(out, *(const struct span *)at); break;
    case T_FLAG: break; /* The bit that marks the field as present is its whole value. */
    case T_FIXED_U64: buf_put_u64(out, member_value(f, m)); break;
    case T_I64: buf_put_svarint(out, *(const int64_t *)at); break;
    case T_PLACES: put_places(f, out); break;
    default: buf_put_varint(out, member_value(f, m)); break;
    }
}

void effect_encode(const struct effect *f, struct buf *out)
{
    ASSERT((size_t)f->kind < KINDS_END && members_by_kind[f->kind][0] != M_END);
    ASSERT(f->code >= 0 && f->code <= CODE_MAX);
    const uint8_t *list = members_by_kind[f->kind];
    unsigned present = 0;
    for (unsigned i = 0; list[i] != M_END; i++) {
        present |= (unsigned)(member_value(f, layouts[list[i]]) != 0) << i;
    }
    buf_put_u8(out, (uint8_t)f->kind);
    buf_put_varint(out, present);
    /* Visit the set bits from lowest to highest. Each iteration clears the lowest one. */
    for (; present != 0; present &= present - 1) {
        put_member(f, layouts[list[__builtin_ctz(present)]], out);
    }
}

/* ---- Decoding ---- */

/* Reads a varint, and marks the reader as failed if it exceeds `max`. */
static uint64_t get_at_most(struct reader *r, uint64_t max)
{
    uint64_t v = reader_varint(r);
    if (v > max) {
        r->failed = true;
    }
    return v;
}

/* Decodes one entry of an effect's `places` array, without its ticket type. `prices` is true if the
 * entries have prices. */
static void get_place(struct reader *r, struct place *p, bool prices)
{
    p->event = (uint32_t)get_at_most(r, UINT32_MAX);
    uint64_t number = get_at_most(r, UINT32_MAX);
    /* The lowest bit of `number` is 1 for a standing area, and 0 for a seat. */
    bool area = (number & 1) != 0;
    p->number = (uint32_t)(number >> 1) | (area ? PLACE_AREA : 0);
    /* The number of tickets is encoded only for a standing area. */
    p->count = area ? (uint32_t)get_at_most(r, UINT32_MAX) : 1;
    p->price = prices ? reader_svarint(r) : 0;
    p->type = 0;
}

/* Decodes an effect's `places` array into `scratch`. A malformed or non-canonical encoding marks
 * the reader as failed. */
static void get_places(struct reader *r, struct effect *f, struct buf *scratch)
{
    /* In the header, bits 0 and 1 hold the format of the ticket types (TYPES_*). Bit 2 is set if
     * the entries of f->places have prices. The higher bits hold the number of entries. */
    uint64_t head = reader_varint(r);
    uint64_t count = head >> 3;
    unsigned types = head & 3;
    bool prices = (head & 4) != 0, any_price = false, any_type_number = false;
    if (r->failed || types > TYPES_NUMBER || count == 0 || count > CHART_SEATS_MAX ||
        count > reader_left(r) / 2) { /* An entry takes at least 2 bytes. */
        r->failed = true;
        return;
    }
    size_t places_bytes = sizeof(struct place) * count;
    size_t types_bytes = types == TYPES_TEXT ? sizeof(struct span) * count : 0;
    buf_clear(scratch);
    if (!buf_reserve(scratch, places_bytes + types_bytes)) {
        r->failed = true;
        return;
    }
    struct place *places = (struct place *)(void *)scratch->data;
    struct span *texts = (struct span *)(void *)(scratch->data + places_bytes);
    for (uint64_t i = 0; i < count && !r->failed; i++) {
        get_place(r, &places[i], prices);
        any_price |= places[i].price != 0;
        if (types == TYPES_TEXT) {
            texts[i] = reader_bytes(r);
        } else if (types == TYPES_NUMBER) {
            places[i].type = (uint32_t)get_at_most(r, UINT32_MAX);
            any_type_number |= places[i].type != 0;
        }
    }
    /* Reject a header that the encoder would not have written. The encoder includes prices only if
     * some price is nonzero, and uses TYPES_NUMBER only if some type number is nonzero. */
    if (prices != any_price || (types == TYPES_NUMBER) != any_type_number) {
        r->failed = true;
    }
    f->places = places;
    f->types = types == TYPES_TEXT ? texts : NULL;
    f->places_count = (uint32_t)count;
}

/* Decodes the effect field that `m` describes. Places are stored in `scratch`. */
static void get_member(struct reader *r, struct effect *f, struct member_layout m,
                       struct buf *scratch)
{
    void *at = (char *)f + m.offset;
    switch (m.type) {
    case T_SPAN: *(struct span *)at = reader_bytes(r); break;
    case T_FLAG: *(bool *)at = true; break;
    /* A T_U16 field occupies 32 bits in the struct, but its value must fit in 16 bits. */
    case T_U16: *(uint32_t *)at = (uint32_t)get_at_most(r, UINT16_MAX); break;
    case T_U32: *(uint32_t *)at = (uint32_t)get_at_most(r, UINT32_MAX); break;
    case T_U64: *(uint64_t *)at = reader_varint(r); break;
    case T_FIXED_U64: *(uint64_t *)at = reader_u64(r); break;
    case T_I64: *(int64_t *)at = reader_svarint(r); break;
    default: get_places(r, f, scratch); break;
    }
    /* An explicit zero or empty field is malformed, because the encoder omits such fields. */
    r->failed |= member_value(f, m) == 0;
}

int effect_decode(struct reader *r, struct effect *f, struct buf *scratch, struct error *e)
{
    memset(f, 0, sizeof *f);
    uint8_t tag = reader_u8(r);
    uint64_t present = reader_varint(r);
    if (r->failed || tag >= KINDS_END || members_by_kind[tag][0] == M_END) {
        r->failed = true;
        return error_set(e, ERR_CORRUPT, "effect: unknown kind %u", tag);
    }
    const uint8_t *list = members_by_kind[tag];
    f->kind = (enum effect_kind)tag;
    /* Visit the set bits from lowest to highest. Bit i stands for the kind's i-th member. */
    for (; present != 0 && !r->failed; present &= present - 1) {
        int i = __builtin_ctzll(present);
        r->failed = i >= MEMBERS_MAX || list[i] == M_END;
        if (!r->failed) {
            get_member(r, f, layouts[list[i]], scratch);
        }
    }
    if (r->failed) {
        return error_set(e, scratch->failed ? ERR_NOMEM : ERR_CORRUPT,
                         "effect: malformed (kind %u)", tag);
    }
    return 0;
}
