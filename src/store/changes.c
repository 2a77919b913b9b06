/* Reports the seat and area changes of the oldest uncommitted log entry, just before it commits.
 * The changes are derived from that entry's undo records.
 *
 * The old and new versions of each order are compared. Seats and standing tickets that are only in
 * the old version became free. Those that are only in the new version were free before. Those that
 * are in both versions change their status if the order's status changed.
 *
 * Each change is reported with its event. If a later log entry has already removed that event from
 * the store, the event is taken from the later entry's undo records.
 *
 * A seat's number means something only in the chart of its time. So each event first gets back the
 * body that it had before the entry, and then goes through its later bodies, up to the present one.
 * The callbacks must not change the store. */
#include "store/changes.h"

#include "store/records/records.h"
#include "store/undo.h"

struct change_feed {
    struct store *s;
    void (*cb)(void *arg, const struct change *c);
    void *arg;
    bool with_details; /* As for store_order_changes(). */
    bool reported;     /* A change has been reported for the current order. */
    bool renaming;     /* The current changes are those of a new chart. */
    /* How many more tickets the current order has than before, apart from those that are already
     * reported. It is negative for fewer. All other tickets that it gains or loses have moved. */
    int64_t growth;
    uint8_t ended_as; /* As in struct change. */
};

/* Returns the event with this number, or NULL. If an uncommitted log entry has removed the event,
 * this function finds the removed event in that entry's undo records. */
static struct event *find_event_even_if_removed(const struct store *s, uint32_t number)
{
    struct event_object *ev = event_at(s, number);
    for (unsigned i = 0; ev == NULL && i < s->groups_len; i++) {
        const struct undo_group *g = group_nth(s, i);
        for (size_t k = 0; ev == NULL && k < g->len; k++) {
            const struct undo *u = &g->records[k];
            if (u->kind == UNDO_EVENT && u->number == number && u->old.p != NULL) {
                ev = u->old.p;
            }
        }
    }
    return ev != NULL ? &ev->pub : NULL;
}

/* Reports a status change of the seat or area `p`. `count` is the number of tickets affected, and
 * nothing is reported if it is 0. */
static void report_tickets(struct change_feed *f, const struct place *p, uint32_t count, int from,
                           int to, const struct order *o, bool moved)
{
    if (count > 0) {
        struct change c = { .event = find_event_even_if_removed(f->s, p->event),
                            .number = p->number,
                            .count = count,
                            .from = (uint8_t)from,
                            .to = (uint8_t)to,
                            .order = o,
                            .renamed = f->renaming,
                            .moved = moved,
                            .ended_as = f->ended_as };
        f->cb(f->arg, &c);
        f->reported = true;
    }
}

static void report_change(struct change_feed *f, const struct place *p, uint32_t count, int from,
                          int to, const struct order *o)
{
    report_tickets(f, p, count, from, to, o, /* moved= */ f->renaming);
}

/* Reports tickets that the order has gained (`from` is SEAT_FREE) or lost. */
static void report_difference(struct change_feed *f, const struct place *p, uint32_t count,
                              int from, int to, const struct order *o)
{
    const int64_t sign = from == SEAT_FREE ? 1 : -1, left = sign * f->growth;
    uint32_t unmoved = 0;
    if (left > 0) {
        unmoved = left < count ? (uint32_t)left : count;
    }
    f->growth -= sign * unmoved;
    report_tickets(f, p, count - unmoved, from, to, o, /* moved= */ true);
    report_tickets(f, p, unmoved, from, to, o, /* moved= */ false);
}

/* Counts the tickets that the order `o` has for the seat or standing area `p`. An order can list
 * one area several times. Returns 0 if `o` is NULL or has ended. */
static uint32_t count_places(const struct order *o, const struct place *p)
{
    uint32_t n = 0;
    for (uint32_t i = 0; o != NULL && order_live(o) && i < o->places_count; i++) {
        if (o->places[i].event == p->event && o->places[i].number == p->number) {
            n += o->places[i].count;
        }
    }
    return n;
}

/* Returns true if `o` is a held or booked order that lists the seat or area `p` at an index less
 * than `before`. */
static bool is_listed_earlier(const struct order *o, uint32_t before, const struct place *p)
{
    if (o == NULL || !order_live(o)) {
        return false;
    }
    /* An order lists each numbered seat only once. If `p` is the seat at index `before`, the same
     * seat cannot be at a lower index, so skip the search. */
    if (!(p->number & PLACE_AREA) && before <= o->places_count && o->places + before == p) {
        return false;
    }
    for (uint32_t i = 0; i < before; i++) {
        if (o->places[i].event == p->event && o->places[i].number == p->number) {
            return true;
        }
    }
    return false;
}

/* Returns the status of the seats of `o`, which must be a held or booked order. */
static int seat_status_for_order(const struct order *o)
{
    return o->status == ORDER_HELD ? SEAT_HELD : SEAT_BOOKED;
}

/* Reports how the seat or area `p` changed between two versions of an order. Either version may be
 * NULL. */
static void report_place(struct change_feed *f, const struct order *from, const struct order *to,
                         const struct place *p)
{
    /* Tickets that are in both versions change their status if the order's status changed.
     * Tickets that are only in the old version become free. Tickets that are only in the new
     * version were free before. */
    uint32_t had = count_places(from, p), has = count_places(to, p);
    const struct order *o = to != NULL ? to : from;
    uint32_t both = had < has ? had : has;
    ASSERT((had == 0 || from != NULL) && (has == 0 || to != NULL));
    if (both > 0 && from->status != to->status) {
        report_change(f, p, both, seat_status_for_order(from), seat_status_for_order(to), o);
    }
    if (had > both) {
        report_difference(f, p, had - both, seat_status_for_order(from), SEAT_FREE, o);
    }
    if (has > both) {
        report_difference(f, p, has - both, SEAT_FREE, seat_status_for_order(to), o);
    }
}

static int64_t count_tickets(const struct order *o)
{
    int64_t n = 0;
    for (uint32_t i = 0; o != NULL && order_live(o) && i < o->places_count; i++) {
        n += o->places[i].count;
    }
    return n;
}

_Static_assert(ORDER_HELD == 0, "0 in an undo record means that no cause is noted");

void store_note_cause(struct store *s, int cause)
{
    struct undo_group *g = group_newest(s);
    size_t i = g->len - 1;
    while (g->records[i].kind != UNDO_ORDER) {
        i--;
    }
    g->records[i].flags_new = (uint8_t)cause;
}

static uint8_t ended_as(const struct order *to, uint8_t cause)
{
    if (!order_live(to)) {
        return to->status;
    }
    if (cause != 0 && cause != TICKETS_MOVED) {
        return cause;
    }
    return to->status == ORDER_HELD ? ORDER_RELEASED : ORDER_CANCELLED;
}

/* Reports every seat and area that changed between two versions of an order, each only once.
 * `cause` is from store_note_cause(), or 0. */
static void report_order(struct change_feed *f, const struct order *from, const struct order *to,
                         uint8_t cause)
{
    f->reported = false;
    f->growth = cause == TICKETS_MOVED ? 0 : count_tickets(to) - count_tickets(from);
    f->ended_as = ended_as(to, cause);
    for (uint32_t i = 0; from != NULL && order_live(from) && i < from->places_count; i++) {
        if (!is_listed_earlier(from, i, &from->places[i])) {
            report_place(f, from, to, &from->places[i]);
        }
    }
    /* The first loop covered the old version's seats and areas. Now report the seats and areas that
     * only the new version has. */
    for (uint32_t i = 0; to != NULL && order_live(to) && i < to->places_count; i++) {
        if (!is_listed_earlier(to, i, &to->places[i]) && count_places(from, &to->places[i]) == 0) {
            report_place(f, from, to, &to->places[i]);
        }
    }
}

/* Returns true if two versions of an order have the same price, `places` array, customer and
 * metadata. */
static bool same_details(const struct order *a, const struct order *b)
{
    return a->price == b->price && a->places_count == b->places_count &&
           memcmp(a->places, b->places, a->places_count * sizeof a->places[0]) == 0 &&
           span_eq(order_customer(a), order_customer(b)) &&
           span_eq(order_metadata(a), order_metadata(b));
}

/* Reports a held or booked order whose seats stayed the same but whose customer, metadata, price or
 * ticket types changed. The callback receives one change for each of the order's seats and areas.
 * Each change has a count of 0, because no ticket changed its status. */
static void report_details_changed(const struct change_feed *f, const struct order *from,
                                   const struct order *to)
{
    if (from == NULL || to == NULL || !order_live(from) || !order_live(to) ||
        same_details(from, to)) {
        return;
    }
    for (uint32_t i = 0; i < to->places_count; i++) {
        const struct place *p = &to->places[i];
        uint8_t status = (uint8_t)seat_status_for_order(to);
        struct change c = { .event = find_event_even_if_removed(f->s, p->event),
                            .number = p->number,
                            .count = 0,
                            .from = status,
                            .to = status,
                            .order = to };
        f->cb(f->arg, &c);
    }
}

/* Reports a change of an order that has only items. The change has no event. Its count is 1 if the
 * order is new or has a new status, and otherwise 0. */
static void report_without_places(const struct change_feed *f, const struct order *from,
                                  const struct order *to)
{
    bool same_status = from != NULL && from->status == to->status;
    if (!same_status || (order_live(to) && !same_details(from, to))) {
        f->cb(f->arg, &(struct change){ .count = !same_status, .order = to });
    }
}

/* ---- New charts ---- */

static const struct chart *chart_of(union undo_side body)
{
    return ((const struct body *)body.p)->chart->chart;
}

/* Lets the callbacks see an event with the chart and the seats of `body`. */
static void show_body(const struct store *s, uint32_t event, struct body *body)
{
    struct event_object *ev = (struct event_object *)find_event_even_if_removed(s, event);
    ASSERT(ev != NULL);
    ev->body = body;
    ev->pub.chart = body->chart->chart;
}

/* Shows each event as it was before the nth uncommitted entry. Returns whether any has changed. */
static bool show_earlier_bodies(const struct store *s, unsigned nth)
{
    bool any = false;
    for (unsigned i = s->groups_len; i-- > nth;) {
        const struct undo_group *g = group_nth(s, i);
        for (size_t k = g->len; k-- > 0;) {
            if (g->records[k].kind == UNDO_BODY) {
                show_body(s, g->records[k].number, g->records[k].old.p);
                any = true;
            }
        }
    }
    return any;
}

/* Shows the new body of the UNDO_BODY record `u`. */
static void show_next_body(const struct change_feed *f, const struct undo *u)
{
    if (f->with_details && chart_of(u->old) != chart_of(u->new)) {
        f->cb(f->arg, &(struct change){ .event = NULL });
    }
    show_body(f->s, u->number, u->new.p);
}

/* Reports that a renamed place has lost the status under its old name, or got it under its new. */
static void report_rename(struct change_feed *f, const struct place *p, int status, bool is_new,
                          const struct order *o)
{
    report_change(f, p, p->count, is_new ? SEAT_FREE : status, is_new ? status : SEAT_FREE, o);
}

/* Reports the old or the new names of the places that the UNDO_BODY record `body` has renamed. The
 * records about them follow it, before any other UNDO_BODY and before `end`. */
static void report_renames(struct change_feed *f, const struct undo *body, const struct undo *end,
                           bool is_new)
{
    const struct chart *old_chart = chart_of(body->old), *new_chart = chart_of(body->new);
    f->renaming = true;
    for (const struct undo *u = body + 1; u < end && u->kind != UNDO_BODY; u++) {
        if (u->kind == UNDO_RENAME) {
            struct place p = { .event = u->number,
                               .number = (uint32_t)(is_new ? u->new.u : u->old.u),
                               .count = u->word };
            report_rename(f, &p, SEAT_BLOCKED, is_new, NULL);
        } else if (u->kind == UNDO_RENUMBER) {
            const struct order *from = u->old.p, *to = u->new.p, *o = is_new ? to : from;
            for (uint32_t i = 0; i < o->places_count; i++) {
                if (o->places[i].event == body->number &&
                    !span_eq(chart_place_name(old_chart, from->places[i].number),
                             chart_place_name(new_chart, to->places[i].number))) {
                    report_rename(f, &o->places[i], seat_status_for_order(o), is_new, o);
                }
            }
        }
    }
    f->renaming = false;
}

static void report_body(struct change_feed *f, const struct undo *u, const struct undo *end)
{
    bool has_new_chart = chart_of(u->old) != chart_of(u->new);
    if (has_new_chart && !f->with_details) {
        report_renames(f, u, end, /* is_new= */ false);
    }
    show_next_body(f, u);
    if (has_new_chart) {
        report_renames(f, u, end, /* is_new= */ true);
    }
}

/* Shows the bodies of the entries after the nth, so that each event ends with its own. */
static void show_present_bodies(const struct change_feed *f, unsigned nth)
{
    for (unsigned i = nth + 1; i < f->s->groups_len; i++) {
        const struct undo_group *g = group_nth(f->s, i);
        for (size_t k = 0; k < g->len; k++) {
            if (g->records[k].kind == UNDO_BODY) {
                show_next_body(f, &g->records[k]);
            }
        }
    }
}

/* ---- The entry ---- */

/* Calls `cb` for each seat change of the nth uncommitted log entry, from 0. If `with_details` is
 * true, it also reports orders whose customer, metadata, price or ticket types changed while their
 * seats did not. */
static void report_group(struct store *s, unsigned nth, bool with_details,
                         void (*cb)(void *arg, const struct change *c), void *arg)
{
    ASSERT(store_groups_in_flight(s) > 0);
    struct change_feed f = { .s = s, .cb = cb, .arg = arg, .with_details = with_details };
    bool has_bodies = show_earlier_bodies(s, nth);
    const struct undo_group *g = group_nth(s, nth);
    for (size_t i = 0; i < g->len; i++) {
        const struct undo *u = &g->records[i];
        /* A retired order is not reported, because it would look like a cancellation. */
        if (u->kind == UNDO_ORDER && u->new.p != NULL) {
            /* `old.p` points to the order before the change, and `new.p` to the order after it. */
            report_order(&f, u->old.p, u->new.p, u->flags_new);
            /* report_order() has set f.reported to whether this order's seats changed. */
            const struct order *to = u->new.p;
            if (with_details && !f.reported && to->places_count == 0) {
                report_without_places(&f, u->old.p, to);
            } else if (with_details && !f.reported) {
                report_details_changed(&f, u->old.p, u->new.p);
            }
        } else if (u->kind == UNDO_BODY) {
            report_body(&f, u, g->records + g->len);
        } else if (u->kind == UNDO_SEAT && (u->word & PLACE_AREA)) {
            struct place p = { .event = u->number, .number = u->word };
            uint32_t before = (uint32_t)u->old.u, after = (uint32_t)u->new.u;
            if (after > before) {
                report_change(&f, &p, after - before, SEAT_FREE, SEAT_BLOCKED, NULL);
            } else {
                report_change(&f, &p, before - after, SEAT_BLOCKED, SEAT_FREE, NULL);
            }
        } else if (u->kind == UNDO_SEAT) {
            /* A seat was blocked or unblocked. u->number identifies the event, and u->word
             * identifies the seat. u->old.u and u->new.u hold the seat's encoded state before and
             * after the change. */
            struct place p = { .event = u->number, .number = u->word, .count = 1 };
            report_change(&f, &p, 1, word_status((uint32_t)u->old.u),
                          word_status((uint32_t)u->new.u), NULL);
        }
    }
    if (has_bodies) {
        show_present_bodies(&f, nth);
    }
}

void store_changes(struct store *s, void (*cb)(void *arg, const struct change *c), void *arg)
{
    report_group(s, 0, /* with_details= */ false, cb, arg);
}

void store_newest_changes(struct store *s, void (*cb)(void *arg, const struct change *c), void *arg)
{
    report_group(s, s->groups_len - 1, /* with_details= */ false, cb, arg);
}

void store_order_changes(struct store *s, void (*cb)(void *arg, const struct change *c), void *arg)
{
    report_group(s, 0, /* with_details= */ true, cb, arg);
}

void store_with_charts_after_entry(struct store *s, void (*cb)(void *arg), void *arg)
{
    const bool has_bodies = show_earlier_bodies(s, 1);
    cb(arg);
    if (has_bodies) {
        show_present_bodies(&(struct change_feed){ .s = s }, 0);
    }
}

const struct event *store_event_after_entry(const struct store *s, struct span id)
{
    for (unsigned i = 1; i < s->groups_len; i++) {
        const struct undo_group *g = group_nth(s, i);
        for (const struct undo *u = g->records; u < g->records + g->len; u++) {
            if (u->kind != UNDO_EVENT) {
                continue;
            }
            const struct event_object *ev = u->old.p != NULL ? u->old.p : u->new.p;
            if (span_eq(ev->pub.id, id)) {
                return u->old.p != NULL ? &ev->pub : NULL;
            }
        }
    }
    return store_event(s, id);
}

void store_charts_changed(struct store *s, void (*cb)(void *arg, uint32_t event, struct span chart),
                          void *arg)
{
    ASSERT(store_groups_in_flight(s) > 0);
    const struct undo_group *g = group_nth(s, 0);
    for (size_t i = 0; i < g->len; i++) {
        const struct undo *u = &g->records[i];
        if (u->kind == UNDO_BODY && chart_of(u->old) != chart_of(u->new)) {
            cb(arg, u->number, tree_key(&((const struct body *)u->new.p)->chart->node));
        }
    }
}

void store_events_removed(struct store *s, void (*cb)(void *arg, const struct event *ev), void *arg)
{
    ASSERT(store_groups_in_flight(s) > 0);
    const struct undo_group *g = group_nth(s, 0);
    for (size_t i = 0; i < g->len; i++) {
        const struct undo *u = &g->records[i];
        /* `old.p` is the removed event. It is NULL if the record is for an added event. */
        if (u->kind == UNDO_EVENT && u->old.p != NULL) {
            cb(arg, &((const struct event_object *)u->old.p)->pub);
        }
    }
}

void store_uncommitted_events(const struct store *s, void (*cb)(void *arg, struct span id),
                              void *arg)
{
    for (unsigned i = 0; i < s->groups_len; i++) {
        const struct undo_group *g = group_nth(s, i);
        for (size_t k = 0; k < g->len; k++) {
            const struct undo *u = &g->records[k];
            const struct event_object *ev = NULL;
            if (u->kind == UNDO_EVENT) {
                ev = u->old.p != NULL ? u->old.p : u->new.p;
            } else if (u->kind == UNDO_TOUCH || u->kind == UNDO_BODY || u->kind == UNDO_SEAT) {
                ev = event_at(s, u->number); /* If it is gone, its removal reports it. */
            }
            if (ev != NULL) {
                cb(arg, ev->pub.id);
            }
        }
    }
}
