/* Stores the state of each event's seats, as one 32-bit word per seat.
 *
 *   free            0
 *   held or booked  status << 30 | slot of the order
 *   blocked         status << 30 | name ID of the reason, or 0 for none
 *
 * Every change goes through seat_set(), which maintains the counts and the digest. places_check()
 * temporarily marks the seats that it visits, so it detects duplicates without allocating or
 * sorting. */
#include "store/records/records.h"

#define WORD_MARK (((uint32_t)SEAT_BLOCKED << WORD_SHIFT) | WORD_MASK)

static const char *const status_names[] = { "free", "held", "booked", "blocked" };

const char *seat_status_name(int status)
{
    return status >= 0 && status < SEAT_STATUS_COUNT ? status_names[status] : "unknown";
}

uint64_t seat_hash(uint32_t event, uint32_t seat, uint32_t word)
{
    if (word == 0) {
        return 0;
    }
    /* The top byte distinguishes seats from other hashed objects. The status starts at bit 32. */
    uint64_t state = (uint64_t)SEED_SEAT << 56 | (uint64_t)word_status(word) << 32;
    /* The low bits of `word` are hashed only for a blocked seat, where they identify the reason.
     * For a held or booked seat, they are the order's storage slot, which may differ between
     * replicas. */
    if (word_status(word) == SEAT_BLOCKED) {
        state |= word & WORD_MASK;
    }
    return hash_mix((uint64_t)event << 32 | seat, state);
}

void seat_set(struct store *s, struct event_object *ev, uint32_t seat, uint32_t word)
{
    uint32_t *at = &ev->body->seats[seat];
    uint64_t delta = seat_hash(ev->pub.number, seat, word) - seat_hash(ev->pub.number, seat, *at);
    ev->pub.counts[word_status(*at)]--;
    ev->pub.counts[word_status(word)]++;
    ev->seat_sum += delta;
    s->sum += delta;
    *at = word;
}

uint64_t area_hash(uint32_t event, uint32_t area, uint32_t blocked)
{
    uint32_t word = blocked > 0 ? (uint32_t)SEAT_BLOCKED << WORD_SHIFT | blocked : 0;
    return seat_hash(event, area | PLACE_AREA, word);
}

void area_set_blocked(struct store *s, struct event_object *ev, uint32_t area, uint32_t blocked)
{
    uint32_t *at = &ev->body->areas[area].blocked;
    uint64_t delta =
        area_hash(ev->pub.number, area, blocked) - area_hash(ev->pub.number, area, *at);
    ev->seat_sum += delta;
    s->sum += delta;
    *at = blocked;
}

int fail_area_full(const struct event_object *ev, uint32_t area, int64_t left, struct error *e)
{
    struct span name = chart_area(ev->pub.chart, area).name, id = ev->pub.id;
    return error_because(e, ERR_TAKEN, REASON_AREA_FULL,
                         "area %.*s of event %.*s has %llu places left", SPAN_ARG(name),
                         SPAN_ARG(id), (unsigned long long)(left > 0 ? left : 0));
}

int fail_seat_taken(const struct event_object *ev, uint32_t seat, uint32_t word, struct error *e)
{
    struct span label = chart_label(ev->pub.chart, seat);
    return error_because(e, ERR_TAKEN, REASON_SEAT_TAKEN, "seat %.*s of event %.*s is %s",
                         SPAN_ARG(label), SPAN_ARG(ev->pub.id),
                         seat_status_name(word_status(word)));
}

/* Checks that the seat `p` is free or already belongs to the order. `slot` is the order's index in
 * the store, or 0 for a new order.
 *
 * On success, overwrites the seat's state with WORD_MARK, so that a later call can detect a
 * duplicate seat. The caller must restore the seat's state from s->scratch[i]. */
static int check_seat(struct store *s, struct event_object *ev, const struct place *p, uint32_t i,
                      uint32_t slot, struct error *e)
{
    struct span id = ev->pub.id;
    if (p->number >= chart_seats(ev->pub.chart)) {
        return error_set(e, ERR_NOTFOUND, "event %.*s has no seat number %u", SPAN_ARG(id),
                         p->number);
    }
    if (p->count != 1) {
        return error_set(e, ERR_BADARG, "the count for a numbered seat must be 1, not %u",
                         p->count);
    }
    uint32_t word = ev->body->seats[p->number];
    if (word == WORD_MARK) {
        struct span label = chart_label(ev->pub.chart, p->number);
        return error_set(e, ERR_BADARG, "seat %.*s of event %.*s is listed twice", SPAN_ARG(label),
                         SPAN_ARG(id));
    }
    /* The state `word` is 0 for a free seat. For a held or booked seat, its low bits are the slot
     * of the order. */
    bool own = slot != 0 && word_status(word) != SEAT_BLOCKED && (word & WORD_MASK) == slot;
    if (word != 0 && !own) {
        return fail_seat_taken(ev, p->number, word, e);
    }
    s->scratch[i] = word;
    ev->body->seats[p->number] = WORD_MARK;
    return 0;
}

/* Returns how many tickets the entries before places[i] have in the same standing area as
 * places[i]. An order has one entry for each ticket type that it uses in an area. */
static uint32_t count_earlier_in_area(const struct place *places, uint32_t i)
{
    uint32_t n = 0;
    for (uint32_t k = 0; k < i; k++) {
        bool same = places[k].event == places[i].event && places[k].number == places[i].number;
        n += same ? places[k].count : 0;
    }
    return n;
}

/* Checks that a standing area has enough capacity left for places[i]. If `overbook` is true, the
 * capacity may be exceeded. On success, the function adds the requested count to the area's held
 * count, so that later entries of `places` see it. The caller must subtract it again. */
static int check_area(struct event_object *ev, const struct place *places, uint32_t i,
                      bool overbook, struct error *e)
{
    const struct place *p = &places[i];
    struct span id = ev->pub.id;
    uint32_t area = p->number & ~PLACE_AREA;
    if (area >= chart_areas(ev->pub.chart)) {
        return error_set(e, ERR_NOTFOUND, "event %.*s has no area number %u", SPAN_ARG(id), area);
    }
    if (p->count == 0 || p->count > ORDER_SEATS_MAX) {
        return error_set(e, ERR_BADARG,
                         "cannot take %u places in an area: the count must be 1 to %d", p->count,
                         ORDER_SEATS_MAX);
    }
    struct chart_area info = chart_area(ev->pub.chart, area);
    struct area_use *use = &ev->body->areas[area];
    int64_t used = area_taken(*use);
    /* With overbooking, the limit is not the capacity but UINT32_MAX / 2, which keeps the area's
     * 32-bit counts from overflowing. */
    if (used + p->count > (overbook ? UINT32_MAX / 2 : info.capacity)) {
        /* `used` includes the earlier entries of `places` in this area. Subtract them, so that the
         * error reports how many tickets were left before this request. */
        int64_t others = used - (int64_t)count_earlier_in_area(places, i);
        return fail_area_full(ev, area, info.capacity - others, e);
    }
    use->held += p->count;
    return 0;
}

/* Subtracts an order's standing tickets from the areas' counts, or adds them back if `subtract` is
 * false. This lets an availability check ignore the order's own tickets. `slot` identifies the
 * order. Does nothing if `slot` is 0 or the order is neither held nor booked. */
static void exclude_own_area_places(struct store *s, uint32_t slot, bool subtract)
{
    const struct order *o = slot != 0 ? record_at(s, slot)->v : NULL;
    for (uint32_t i = 0; o != NULL && order_live(o) && i < o->places_count; i++) {
        const struct place *p = &o->places[i];
        if (p->number & PLACE_AREA) {
            struct area_use *use = &event_at(s, p->event)->body->areas[p->number & ~PLACE_AREA];
            uint32_t *count = o->status == ORDER_HELD ? &use->held : &use->booked;
            *count = subtract ? *count - p->count : *count + p->count;
        }
    }
}

/* To detect duplicates, the function temporarily marks each seat, and removes the marks before it
 * returns. */
int places_check(struct store *s, uint32_t slot, const struct place *places, uint32_t count,
                 bool overbook, struct error *e)
{
    if (count == 0) {
        return error_set(e, ERR_BADARG, "an order needs at least one seat");
    }
    if (count > ORDER_SEATS_MAX) {
        return error_set(e, ERR_TOOBIG, "the order has %u places, but the limit is %d", count,
                         ORDER_SEATS_MAX);
    }
    /* During the check, the order's current standing tickets do not count against the capacity. */
    exclude_own_area_places(s, slot, /* subtract= */ true);
    int rc = 0;
    uint32_t done = 0;
    uint64_t total = 0;
    for (; done < count && rc == 0; done++) {
        const struct place *p = &places[done];
        struct event_object *ev = event_at(s, p->event);
        if (ev == NULL) {
            rc = error_set(e, ERR_NOTFOUND, "no event has number %u", p->event);
        } else if (p->number & PLACE_AREA) {
            rc = check_area(ev, places, done, overbook, e);
        } else {
            rc = check_seat(s, ev, p, done, slot, e);
        }
        total += p->count;
    }
    if (rc != 0) {
        done--; /* The entry that failed the check was not changed, so it needs no restoring. */
    } else if (total > ORDER_SEATS_MAX) {
        rc = error_set(e, ERR_TOOBIG, "the order has %llu places, but the limit is %d",
                       (unsigned long long)total, ORDER_SEATS_MAX);
    }
    /* Undo the temporary marks that check_area() and check_seat() have made. */
    while (done-- > 0) {
        const struct place *p = &places[done];
        struct body *b = event_at(s, p->event)->body;
        if (p->number & PLACE_AREA) {
            b->areas[p->number & ~PLACE_AREA].held -= p->count;
        } else {
            b->seats[p->number] = s->scratch[done];
        }
    }
    exclude_own_area_places(s, slot, /* subtract= */ false);
    return rc;
}

void places_apply(struct store *s, uint32_t slot, const struct order *o, bool take)
{
    bool booked = o->status == ORDER_BOOKED;
    /* The packed state of a seat that this order has taken. */
    uint32_t word = (uint32_t)(booked ? SEAT_BOOKED : SEAT_HELD) << WORD_SHIFT | slot;
    const struct customer *customer = customer_of(o);
    bool has_pairs = customer_has_pairs(s, customer);
    struct event_object *ev = NULL;
    for (uint32_t i = 0; i < o->places_count; i++) {
        const struct place *p = &o->places[i];
        if (ev == NULL || ev->pub.number != p->event) {
            ev = event_at(s, p->event);
            ASSERT(ev != NULL);
        }
        if (p->number & PLACE_AREA) {
            struct area_use *use = &ev->body->areas[p->number & ~PLACE_AREA];
            uint32_t *count = booked ? &use->booked : &use->held;
            *count = take ? *count + p->count : *count - p->count;
        } else {
            seat_set(s, ev, p->number, take ? word : 0);
        }
        int64_t count = take ? (int64_t)p->count : -(int64_t)p->count;
        if (has_pairs) {
            pair_add(s, p->event, customer->number, booked, count);
        }
        if (p->type != 0) {
            /* Ticket types are counted in the per-customer table, under fake customer numbers. */
            pair_add(s, p->event, ticket_type_customer(p->type), booked, count);
        }
    }
}

/* ---- Reading ---- */

/* Returns the private event object whose first member is the public `ev`. */
static const struct event_object *object_of(const struct event *ev)
{
    return (const struct event_object *)(const void *)ev;
}

enum seat_status store_seat(const struct store *s, const struct event *ev, uint32_t seat)
{
    (void)s;
    ASSERT(seat < chart_seats(ev->chart));
    return word_status(object_of(ev)->body->seats[seat]);
}

const struct order *store_seat_order(const struct store *s, const struct event *ev, uint32_t seat)
{
    ASSERT(seat < chart_seats(ev->chart));
    uint32_t word = object_of(ev)->body->seats[seat];
    /* The packed state is 0 for a free seat. For a taken seat, its low bits are the order's
     * slot. */
    if (word == 0 || word_status(word) == SEAT_BLOCKED) {
        return NULL;
    }
    return record_at(s, word & WORD_MASK)->v;
}

struct span store_seat_reason(const struct store *s, const struct event *ev, uint32_t seat)
{
    ASSERT(seat < chart_seats(ev->chart));
    uint32_t word = object_of(ev)->body->seats[seat];
    return word_status(word) == SEAT_BLOCKED ? store_name(s, word & WORD_MASK) : SPAN_EMPTY;
}

struct area_use store_area(const struct store *s, const struct event *ev, uint32_t area)
{
    (void)s;
    ASSERT(area < chart_areas(ev->chart));
    return object_of(ev)->body->areas[area];
}

void store_seats(const struct store *s, const struct event *ev, uint8_t *out)
{
    (void)s;
    const uint32_t *words = object_of(ev)->body->seats;
    for (uint32_t i = 0, n = chart_seats(ev->chart); i < n; i++) {
        out[i] = (uint8_t)word_status(words[i]);
    }
}
