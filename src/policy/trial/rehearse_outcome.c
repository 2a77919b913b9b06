/* Computes from a transaction's effects how many seats and how much money it adds, and when its
 * hold expires. */
#include "policy/trial/rehearse_report.h"

#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "store/effects/effect.h"

static int64_t seats_of(const struct place *places, uint32_t count)
{
    int64_t n = 0;
    for (uint32_t i = 0; i < count; i++) {
        n += places[i].count;
    }
    return n;
}

/* Adds the entries of f->places and their ticket types to the outcome's hash. The hashes of the
 * entries are summed, so the result is the same however the entries are sorted. */
static void hash_places(struct outcome *out, const struct effect *f)
{
    for (uint32_t i = 0; i < f->places_count; i++) {
        const struct place *p = &f->places[i];
        /* The ticket type is either a name in f->types[i] or a number in p->type. */
        uint64_t type = f->types != NULL ? hash64(f->types[i].data, f->types[i].len) : p->type;
        out->places_hash += hash_mix(hash_mix(p->event, p->number), hash_mix(p->count, type));
    }
}

/* Returns the running totals (number of seats and price) of an order. The first call for an order
 * initializes the totals from the order's state before the transaction. The pointer is valid until
 * the next call. */
static struct order_totals *totals_of(struct outcome_reader *o, struct span id)
{
    struct order_totals *totals = (void *)o->totals.data;
    uint64_t id_hash = hash64(id.data, id.len);
    /* Search backwards, because the newest entry almost always matches. */
    for (size_t i = o->totals.len / sizeof *totals; i > 0; i--) {
        if (totals[i - 1].order == id_hash) {
            return &totals[i - 1];
        }
    }
    const struct order *stored = store_order(o->s, id);
    /* A new order starts with totals of zero. Its creation will add its seats and price to the
     * outcome, so `counted` is set to keep a confirmation from adding them a second time. */
    struct order_totals initial = { .order = id_hash, .counted = true };
    if (stored != NULL && order_live(stored)) {
        initial = (struct order_totals){ .order = id_hash,
                                         .seats = seats_of(stored->places, stored->places_count),
                                         .price = stored->price,
                                         .counted = false };
    }
    buf_put(&o->totals, &initial, sizeof initial);
    if (o->totals.failed) {
        /* Memory ran out. Record that, and return a placeholder so that callers need no check. */
        o->no_memory = true;
        o->spare = initial;
        return &o->spare;
    }
    return (struct order_totals *)(void *)(o->totals.data + o->totals.len - sizeof initial);
}

/* Sets an order's new totals and adds the difference from its previous totals to the outcome. */
static void update_totals(struct outcome_reader *o, struct span id, int64_t seats, int64_t price,
                          struct outcome *out)
{
    struct order_totals *totals = totals_of(o, id);
    out->seats += seats - totals->seats;
    out->money += price - totals->price;
    totals->seats = seats;
    totals->price = price;
}

/* Adds all seats and the whole price of a confirmed order to the request's summary `out`, unless
 * they are already counted. The whole order counts, because rejecting the confirmation would lose
 * the entire sale. */
static void count_whole_order(struct order_totals *totals, struct outcome *out)
{
    if (!totals->counted) {
        out->seats += totals->seats;
        out->money += totals->price;
        totals->counted = true;
    }
}

/* Updates the outcome's seat and money totals for an effect that sets an order's tickets. */
static void update_order_totals(struct outcome_reader *o, const struct effect *f,
                                struct outcome *out)
{
    int64_t old_price = totals_of(o, f->id)->price;
    update_totals(o, f->id, seats_of(f->places, f->places_count), f->price, out);
    /* The effect is a swap with the order `id2`. The sum of the two prices stays the same, so that
     * order's price changes by the opposite amount. */
    if (f->id2.len > 0) {
        struct order_totals other = *totals_of(o, f->id2);
        update_totals(o, f->id2, other.seats, other.price + old_price - f->price, out);
    }
}

/* Records an order's new price after the state change `f` has split or ended the order. Later price
 * changes are computed relative to the recorded price. The request's summary is not changed. */
static void track_split_or_finish(struct outcome_reader *o, const struct effect *f)
{
    struct order_totals *totals = totals_of(o, f->id);
    if (f->kind == EFFECT_SPLIT) {
        totals->price -= f->price;
        totals_of(o, f->id2)->price = f->price;
    } else if (f->places_count == 0) { /* An effect that lists no tickets ends the whole order. */
        totals->price = 0;
    }
}

void outcome_add(struct outcome_reader *o, struct span effects, struct outcome *out)
{
    struct reader r;
    struct effect f;
    struct error e;
    error_clear(&e);
    buf_clear(&o->totals);
    reader_init(&r, effects.data, effects.len);
    while (reader_left(&r) > 0 && effect_decode(&r, &f, &o->scratch, &e) == 0) {
        switch (f.kind) {
        case EFFECT_TAKE:
        case EFFECT_RESEAT:
            out->order = out->order != 0 ? out->order : hash64(f.id.data, f.id.len);
            hash_places(out, &f);
            update_order_totals(o, &f, out);
            out->hold_ms = f.until_ms > out->hold_ms ? f.until_ms : out->hold_ms;
            break;
        case EFFECT_AMEND:
            if (f.set & SET_PRICE) {
                update_totals(o, f.id, totals_of(o, f.id)->seats, f.price, out);
            }
            break;
        case EFFECT_CONFIRM:
            out->order = out->order != 0 ? out->order : hash64(f.id.data, f.id.len);
            out->confirms = true;
            count_whole_order(totals_of(o, f.id), out);
            break;
        case EFFECT_EXTEND: out->hold_ms = f.until_ms; break;
        case EFFECT_FINISH:
        case EFFECT_SPLIT:
            /* Hash only the kind of change and how many seats or standing areas it lists. */
            out->places_hash += hash_mix((uint64_t)f.kind, f.places_count);
            track_split_or_finish(o, &f);
            break;
        default: break;
        }
    }
}

bool outcome_equals(const struct outcome *a, const struct outcome *b)
{
    return a->code == b->code && a->places_hash == b->places_hash && a->money == b->money &&
           a->hold_ms == b->hold_ms;
}

void outcome_set_rejection(struct outcome *out, int code, const char *message, struct span rule)
{
    out->code = code;
    (void)snprintf(out->rule, sizeof out->rule, "%.*s", SPAN_ARG(rule));
    (void)memcpy(out->message, message, sizeof out->message);
}

void outcome_reader_free(struct outcome_reader *o)
{
    buf_free(&o->scratch);
    buf_free(&o->totals);
}
