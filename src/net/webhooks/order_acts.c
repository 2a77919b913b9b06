/* Finds the effect that caused each change of an order, so that its webhook message gets the right
 * type.
 *
 * A policy may amend an order's metadata, price and fields after the effect that created or changed
 * the order. Such an amendment is reported in the same message as that effect. An amendment without
 * an earlier effect on the order counts as a separate change. */
#include "net/webhooks/order_acts.h"

#include <string.h>

#include "store/order_fields.h"

/* One recorded effect on an order. It is encoded as a u32 transaction number, a u8 effect and the
 * order's ID. Two kinds of effect have more data:
 * - EFFECT_AMEND adds the metadata and the price, each preceded by a flag, and then `belongs`.
 *   `belongs` is true if an earlier effect of the same transaction changed the same order.
 * - EFFECT_ORDER_FIELDS adds its patch and the booking time. It never causes a message of its
 *   own. */
struct order_act {
    uint32_t transaction;
    uint8_t effect; /* An enum effect_kind, or ACT_STEP. */
    struct span order, metadata, patch;
    uint64_t booked_ms;
    int64_t price;
    bool has_metadata, has_price, belongs;
};

/* Decodes the next recorded effect on an order. Returns false at the end of the list. */
static bool next_act(struct reader *r, struct order_act *out)
{
    if (reader_left(r) == 0) {
        return false;
    }
    memset(out, 0, sizeof *out);
    out->transaction = reader_u32(r);
    out->effect = reader_u8(r);
    out->order = reader_bytes(r);
    if (out->effect == EFFECT_AMEND) {
        out->has_metadata = reader_u8(r) != 0;
        out->metadata = reader_bytes(r);
        out->has_price = reader_u8(r) != 0;
        out->price = reader_svarint(r);
        out->belongs = reader_u8(r) != 0;
    } else if (out->effect == EFFECT_ORDER_FIELDS) {
        out->patch = reader_bytes(r);
        out->booked_ms = reader_varint(r);
    }
    return true;
}

/* ---- Writing --------------------------------------------------------------------------------- */

/* Starts recording the effects of the next transaction in the log entry. */
void acts_begin(struct order_acts *a)
{
    a->transaction++;
    a->begin = a->list.len;
}

/* Records that the current transaction applied `effect` to an order. */
static void put_act(struct order_acts *a, int effect, struct span order)
{
    buf_put_u32(&a->list, a->transaction);
    buf_put_u8(&a->list, (uint8_t)effect);
    buf_put_span(&a->list, order);
}

/* Records a change of an order's metadata or price, and whether an earlier effect in the same
 * transaction has already changed that order. */
static void put_amendment(struct order_acts *a, const struct effect *f)
{
    struct reader r;
    struct order_act earlier;
    bool already_changed = false;
    reader_init(&r, a->list.data + a->begin, a->list.len - a->begin);
    while (!already_changed && next_act(&r, &earlier)) {
        already_changed = earlier.effect != EFFECT_ORDER_FIELDS && span_eq(earlier.order, f->id);
    }
    put_act(a, EFFECT_AMEND, f->id);
    /* The metadata and the price each follow a flag that says whether the effect sets them. */
    buf_put_u8(&a->list, (f->set & SET_METADATA) != 0);
    buf_put_span(&a->list, f->text);
    buf_put_u8(&a->list, (f->set & SET_PRICE) != 0);
    buf_put_svarint(&a->list, f->price);
    buf_put_u8(&a->list, already_changed);
}

/* Records an effect if it changes an order, and ignores it otherwise. */
void acts_put(struct order_acts *a, const struct effect *f)
{
    switch (f->kind) {
    case EFFECT_AMEND: put_amendment(a, f); break;
    case EFFECT_ORDER_FIELDS:
        put_act(a, f->kind, f->id);
        buf_put_span(&a->list, f->fields);
        buf_put_varint(&a->list, f->time_ms);
        break;
    /* A reinstated order is reported like a new one. */
    case EFFECT_REINSTATE: put_act(a, EFFECT_TAKE, f->id); break;
    case EFFECT_TAKE:
    case EFFECT_CONFIRM:
    case EFFECT_FINISH:
    case EFFECT_GIVE: put_act(a, f->kind, f->id); break;
    case EFFECT_SPLIT:
        put_act(a, f->kind, f->id);
        put_act(a, f->kind, f->id2);
        break;
    case EFFECT_RESEAT:
        /* In a swap, the first order releases its seats before the second order moves, and gets its
         * new seats afterwards. The release is an intermediate step without a message. */
        if (f->id2.len > 0) {
            put_act(a, ACT_STEP, f->id);
            put_act(a, f->kind, f->id2);
        }
        put_act(a, f->kind, f->id);
        break;
    default: break;
    }
}

/* ---- Reading --------------------------------------------------------------------------------- */

/* Returns a copy of the order `o` with one recorded change, `act`, applied to its metadata, price
 * or fields. The copy is stored in a->amended. If memory runs out, returns `o` unchanged. */
static const struct order *apply_act(struct order_acts *a, const struct order *o,
                                     const struct order_act *act)
{
    /* Use the buffer that does not hold `o` itself. */
    struct buf *b = &a->amended[(const void *)o == a->amended[0].data ? 1 : 0];
    struct span metadata = act->has_metadata ? act->metadata : order_metadata(o);
    buf_clear(b);
    /* An order is stored as its struct, followed by its seats, ID, metadata and fields. */
    buf_put(b, o, sizeof *o + o->places_count * sizeof o->places[0]);
    buf_put(b, order_id(o).data, order_id(o).len);
    buf_put(b, metadata.data, metadata.len);
    size_t fields_start = b->len;
    order_fields_merge(b, order_fields(o), act->patch);
    if (b->failed) {
        return o;
    }
    /* The cast is safe, because malloc() aligns the buffer. */
    struct order *copy = (struct order *)(void *)b->data;
    copy->price = act->has_price ? act->price : o->price;
    copy->booked_ms = act->booked_ms != 0 ? act->booked_ms : o->booked_ms;
    copy->metadata_len = (uint32_t)metadata.len;
    copy->fields_len = (uint32_t)(b->len - fields_start);
    return copy;
}

/* Returns the order `o` with the later changes that the same transaction made to its metadata,
 * price and fields. The reader `r` points just past the recorded effect that produced `o`. The
 * search stops at the first effect that changes this order in any other way. */
static const struct order *amend(struct order_acts *a, const struct order *o, struct reader r,
                                 uint32_t transaction)
{
    struct order_act next;
    while (next_act(&r, &next) && next.transaction == transaction) {
        if (!span_eq(next.order, order_id(o))) {
            continue;
        }
        if (next.effect != EFFECT_AMEND && next.effect != EFFECT_ORDER_FIELDS) {
            break;
        }
        o = apply_act(a, o, &next);
    }
    return o;
}

/* *o is an order as it was after one change. Finds the recorded effect that caused this change, and
 * returns the effect's kind. Also updates *o with later changes of metadata, price and fields from
 * the same transaction. Returns 0 if no effect matches, and ACT_STEP if this version needs no
 * webhook message of its own. `same_seats` is true if this version has the same seats as the
 * previous one. */
int acts_find_cause(struct order_acts *a, bool same_seats, const struct order **o)
{
    struct reader r;
    struct order_act act;
    reader_init(&r, a->list.data + a->taken, a->list.len - a->taken);
    while (next_act(&r, &act)) {
        bool changes_seats = act.effect != EFFECT_AMEND && act.effect != EFFECT_GIVE;
        /* Take the next effect on this order that can explain the change. An effect that leaves the
         * seats alone cannot explain a version with different seats. */
        if (act.effect != EFFECT_ORDER_FIELDS && (changes_seats || same_seats) &&
            span_eq(act.order, order_id(*o))) {
            a->taken = a->list.len - reader_left(&r);
            /* `belongs` marks an amendment that was already reported with an earlier effect of the
             * same transaction. */
            *o = act.belongs ? *o : amend(a, *o, r, act.transaction);
            return act.belongs ? ACT_STEP : act.effect;
        }
    }
    return 0;
}

/* Frees the recorded effects. Returns false if any were lost for lack of memory. */
bool acts_free(struct order_acts *a)
{
    bool complete = !a->list.failed && !a->amended[0].failed && !a->amended[1].failed;
    buf_free(&a->list);
    buf_free(&a->amended[0]);
    buf_free(&a->amended[1]);
    return complete;
}
