/* Implements EFFECT_REINSTATE, which books a cancelled order again once its removed event has been
 * restored.
 *
 * Event numbers are never reused, so the event has been added again under a new number. The order's
 * seats are looked up in that event by their names, which were saved in the order when the event
 * was removed. The order keeps its ID, its tickets and its ledger entries. */
#include "base/mem.h"
#include "store/effects/effects_impl.h"
#include "store/order_fields.h"

/* Moves an order's tickets from a removed event to `ev`, the restored event, which has a new
 * number. The function updates `places`, a copy of o->places. Each seat or standing area is looked
 * up again by name. Sets *old_number to the removed event's number. Returns ERR_CONFLICT if a name
 * is not in the chart, or if the order had no tickets for the event. */
static int move_places(const struct order *o, const struct event *ev, struct place *places,
                       uint32_t *old_number, struct error *e)
{
    struct span saved = order_fields_find(order_fields(o), ORDER_REMOVED_PLACES);
    bool moved = false;
    /* When the event was removed, the event's ID and the seat's label were saved for each ticket.
     * The loop visits the order's seats and standing areas. `ticket` counts the tickets that come
     * before o->places[i]. */
    for (uint32_t i = 0, ticket = 0; i < o->places_count; ticket += o->places[i++].count) {
        struct span names = order_ticket_row(saved, ticket);
        struct order_row row;
        if (!order_row_next(ORDER_REMOVED_PLACES, &names, &row) ||
            !span_eq(row.text[REMOVED_EVENT], ev->id)) {
            continue;
        }
        struct span label = row.text[REMOVED_SEAT];
        uint32_t area_flag = places[i].number & PLACE_AREA;
        int64_t n =
            area_flag != 0 ? chart_find_area(ev->chart, label) : chart_find(ev->chart, label);
        if (n < 0) {
            return error_set(e, ERR_CONFLICT, "the event's chart no longer has %.*s",
                             SPAN_ARG(label));
        }
        *old_number = places[i].event;
        places[i].event = ev->number;
        places[i].number = (uint32_t)n | area_flag;
        moved = true;
    }
    return moved ? 0
                 : error_set(e, ERR_CONFLICT, "order %.*s had no places at a removed event %.*s",
                             SPAN_ARG(order_id(o)), SPAN_ARG(ev->id));
}

/* Appends a patch that makes two changes to the order's optional fields. In each charge (a fee, tax
 * or discount), the patch replaces the event number `from` with `to`. The patch also deletes the
 * seat and area names that were saved when the event was removed. */
static void put_patch(struct buf *patch, const struct order *o, uint32_t from, uint32_t to)
{
    struct span charges = order_fields_find(order_fields(o), ORDER_CHARGES);
    struct order_row row;
    size_t start = order_field_begin(patch, ORDER_CHARGES);
    while (order_row_next(ORDER_CHARGES, &charges, &row)) {
        row.number[CHARGE_EVENT] = row.number[CHARGE_EVENT] == from ? to : row.number[CHARGE_EVENT];
        order_row_put(patch, ORDER_CHARGES, &row);
    }
    order_field_end(patch, start);
    /* In a patch, an empty field deletes that field. */
    order_field_end(patch, order_field_begin(patch, ORDER_REMOVED_PLACES));
}

/* Replaces the order in `slot` with a version that is booked at the event `ev`. `places` is a copy
 * of the order's array of seats and standing tickets. */
static int book_again(struct store *s, uint32_t slot, const struct event *ev, struct place *places,
                      struct error *e)
{
    const struct order *o = record_at(s, slot)->v;
    uint32_t old_number = 0; /* Receives the number that the event had before it was removed. */
    int rc = move_places(o, ev, places, &old_number, e);
    if (rc == 0) {
        rc = check_events(s, places, o->places_count, /* must_be_open= */ false, e);
    }
    if (rc == 0) {
        rc = places_check(s, 0 /* no current seats */, places, o->places_count, o->overbook, e);
    }
    if (rc != 0) {
        return rc;
    }
    struct buf patch = BUF_INIT; /* The changes to the order's optional fields. */
    struct order *to = NULL;
    put_patch(&patch, o, old_number, ev->number);
    if (!patch.failed) {
        to = order_make(s, o, order_id(o), customer_of(o), places, o->places_count,
                        order_metadata(o));
        to = draft_patch(s, to, buf_span(&patch));
    }
    buf_free(&patch);
    if (to == NULL) {
        return no_memory(e);
    }
    set_changed_now(s, to);
    to->status = ORDER_BOOKED;
    return change_order(s, slot, to, e);
}

int do_reinstate(struct store *s, const struct effect *f, struct error *e)
{
    uint32_t slot = order_find(s, f->id);
    const struct event *ev = store_event(s, f->id2);
    if (slot == 0) {
        return fail_no_order(f->id, e);
    }
    if (ev == NULL) {
        return error_set(e, ERR_NOTFOUND, "event %.*s does not exist", SPAN_ARG(f->id2));
    }
    const struct order *o = record_at(s, slot)->v;
    if (o->status != ORDER_CANCELLED || !order_typed(o) || o->booked_ms == 0) {
        return error_set(e, ERR_CONFLICT, "order %.*s is not a cancelled booking", SPAN_ARG(f->id));
    }
    struct place *places = mem_alloc(sizeof *places * o->places_count);
    if (places == NULL) {
        return no_memory(e);
    }
    memcpy(places, o->places, sizeof *places * o->places_count);
    int rc = book_again(s, slot, ev, places, e);
    mem_free(places);
    return rc;
}
