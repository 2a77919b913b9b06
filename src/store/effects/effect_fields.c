/* Implements the effects that set an order's fields and migrate an order, and keeps the fields up
 * to date when other effects change the order.
 *
 * Each helper receives a draft, which is an order version that is not in the store yet. The helper
 * either returns that draft, or frees it and returns a new draft with different fields. NULL means
 * out of memory, both as the argument and as the result, so calls can be chained. */
#include "store/effects/effects_impl.h"
#include "store/order_fields.h"

int check_patch(struct span patch, struct error *e)
{
    if (patch.len > ORDER_FIELDS_BYTES_MAX) {
        return error_set(e, ERR_TOOBIG, "the order's details have %zu bytes, but the limit is %d",
                         patch.len, ORDER_FIELDS_BYTES_MAX);
    }
    if (patch.len > 0 && !order_fields_valid(patch, /* patch= */ true)) {
        return error_set(e, ERR_BADARG, "the order's fields are malformed");
    }
    return 0;
}

/* Returns a copy of order o with the patch applied, or NULL if out of memory. */
static struct order *patched_copy(struct store *s, const struct order *o, struct span patch)
{
    buf_clear(&s->merged);
    order_fields_merge(&s->merged, order_fields(o), patch);
    if (s->merged.failed) {
        return NULL;
    }
    return order_make_with_fields(s, o, order_id(o), customer_of(o), o->places, o->places_count,
                                  order_metadata(o), buf_span(&s->merged));
}

struct order *draft_patch(struct store *s, struct order *draft, struct span patch)
{
    if (draft == NULL || patch.len == 0) {
        return draft;
    }
    struct order *to = patched_copy(s, draft, patch);
    order_free(s, draft);
    return to;
}

/* Applies `patch` to the fields of `draft`, an order version that is not in the store yet, and
 * frees the patch buffer. Returns the version to use instead of `draft`, or NULL if out of
 * memory. */
static struct order *apply_built_patch(struct store *s, struct order *draft, struct buf *patch)
{
    if (patch->failed) {
        order_free(s, draft);
        draft = NULL; /* draft_patch() then returns NULL too. */
    }
    draft = draft_patch(s, draft, buf_span(patch));
    buf_free(patch);
    return draft;
}

struct order *draft_erase(struct store *s, struct order *draft, unsigned flag)
{
    struct buf patch = BUF_INIT;
    /* The patch stays empty if `draft` is NULL or has no fields. */
    for (unsigned tag = 1; draft != NULL && draft->fields_len > 0 && tag < ORDER_FIELDS_END;
         tag++) {
        const struct order_field_def *def = order_field_def(tag);
        if (def != NULL && (def->flags & flag) != 0) {
            /* Add the field to the patch with an empty value, which means "delete this field". */
            order_field_end(&patch, order_field_begin(&patch, tag));
        }
    }
    return apply_built_patch(s, draft, &patch);
}

/* ---- Updating per-ticket data when an order's tickets change ---- */

#define NO_TICKET UINT16_MAX

/* The tickets of an order version. For each ticket, `place` is its seat or area, and `partner` is
 * the index of the matching ticket in another version of the order, or NO_TICKET. */
struct ticket_list {
    uint32_t count;
    const struct place *place[ORDER_SEATS_MAX];
    uint16_t partner[ORDER_SEATS_MAX];
};

/* Fills `out` with one entry for each of the order's tickets. Each entry starts as unmatched: its
 * `partner` is NO_TICKET. */
static void list_tickets(const struct order *o, struct ticket_list *out)
{
    out->count = 0;
    for (uint32_t i = 0; i < o->places_count; i++) {
        for (uint32_t k = 0; k < o->places[i].count && out->count < ORDER_SEATS_MAX; k++) {
            out->place[out->count] = &o->places[i];
            out->partner[out->count++] = NO_TICKET;
        }
    }
}

/* When an order changes, each ticket of its new version is matched with a ticket of the old
 * version. These are the criteria for a match, from strictest to loosest. */
enum likeness { SAME_PLACE_AND_TYPE, SAME_PLACE, SAME_TYPE, ANY_PLACE };

/* Returns true if the tickets `a` and `b` agree in the properties that are selected by
 * `likeness`. */
static bool are_alike(const struct place *a, const struct place *b, enum likeness likeness)
{
    bool place = a->event == b->event && a->number == b->number, type = a->type == b->type;
    switch (likeness) {
    case SAME_PLACE_AND_TYPE: return place && type;
    case SAME_PLACE: return place;
    case SAME_TYPE: return type;
    default: return true;
    }
}

/* Matches the tickets of an order's new version with those of its old version. Each unmatched new
 * ticket is paired with the first unmatched old ticket that meets the criterion `likeness`, such as
 * having the same seat. If `backward` is true, both lists are traversed from the end. */
static void pair_tickets(struct ticket_list *old, struct ticket_list *new, enum likeness likeness,
                         bool backward)
{
    for (uint32_t new_step = 0; new_step < new->count; new_step++) {
        uint32_t new_index = backward ? new->count - 1 - new_step : new_step;
        for (uint32_t old_step = 0; old_step < old->count && new->partner[new_index] == NO_TICKET;
             old_step++) {
            uint32_t old_index = backward ? old->count - 1 - old_step : old_step;
            if (old->partner[old_index] == NO_TICKET &&
                are_alike(old->place[old_index], new->place[new_index], likeness)) {
                old->partner[old_index] = (uint16_t)new_index;
                new->partner[new_index] = (uint16_t)old_index;
            }
        }
    }
}

/* Returns true if the order has the field `tag`, and that field has one record per ticket. */
static bool is_per_ticket(const struct order *o, unsigned tag)
{
    const struct order_field_def *def = order_field_def(tag);
    return def != NULL && def->shape == SHAPE_TICKETS &&
           order_fields_find(order_fields(o), tag).len > 0;
}

/* Returns true if the order has any field with one record per ticket. */
static bool has_ticket_rows(const struct order *o)
{
    bool found = false;
    for (unsigned tag = 1; o->fields_len > 0 && tag < ORDER_FIELDS_END && !found; tag++) {
        found = is_per_ticket(o, tag);
    }
    return found;
}

/* Copies per-ticket data from the order version `from` to `draft`. `count` is the number of tickets
 * in `draft`. Ticket i of `draft` gets the data of ticket origin[i] of `from`, or no data if
 * origin[i] is NO_TICKET. Returns the version to use instead of `draft`, or NULL if out of
 * memory. */
static struct order *copy_ticket_rows(struct store *s, struct order *draft,
                                      const struct order *from, const uint16_t *origin,
                                      uint32_t count)
{
    struct buf patch = BUF_INIT;
    struct span old_rows[ORDER_SEATS_MAX], rows[ORDER_SEATS_MAX];
    for (unsigned tag = 1; tag < ORDER_FIELDS_END; tag++) {
        if (!is_per_ticket(from, tag)) {
            continue;
        }
        order_tickets_read(order_fields_find(order_fields(from), tag), old_rows, ORDER_SEATS_MAX);
        for (uint32_t i = 0; i < count; i++) {
            rows[i] = origin[i] != NO_TICKET ? old_rows[origin[i]] : SPAN_EMPTY;
        }
        size_t start = order_field_begin(&patch, tag);
        order_tickets_put(&patch, rows, count);
        order_field_end(&patch, start);
    }
    return apply_built_patch(s, draft, &patch);
}

struct order *draft_follow_tickets(struct store *s, struct order *draft, const struct order *from,
                                   bool keeps_last)
{
    if (draft == NULL || !has_ticket_rows(from)) {
        return draft;
    }
    struct ticket_list old, new;
    list_tickets(from, &old);
    list_tickets(draft, &new);
    /* Pair the most similar tickets first, and then the remaining ones by looser criteria. */
    for (enum likeness likeness = SAME_PLACE_AND_TYPE; likeness <= ANY_PLACE; likeness++) {
        pair_tickets(&old, &new, likeness, keeps_last);
    }
    return copy_ticket_rows(s, draft, from, new.partner, new.count);
}

struct order *draft_drop_tickets(struct store *s, struct order *draft, const struct order *from,
                                 const bool *dropped)
{
    if (draft == NULL || !has_ticket_rows(from)) {
        return draft;
    }
    struct ticket_list old;
    uint16_t origin[ORDER_SEATS_MAX]; /* For each remaining ticket, its position in `from`. */
    uint32_t count = 0;
    list_tickets(from, &old);
    for (uint32_t i = 0; i < old.count; i++) {
        ptrdiff_t place_index = old.place[i] - from->places;
        if (!dropped[place_index]) {
            origin[count++] = (uint16_t)i;
        }
    }
    return copy_ticket_rows(s, draft, from, origin, count);
}

/* ---- Removed events ---- */

/* Appends an ORDER_REMOVED_PLACES record for one seat or area, which `number` identifies. The
 * record holds the event's ID and currency, and the name and category of the seat or area. */
static void put_place_names(struct buf *out, const struct event *ev, uint32_t number)
{
    struct order_row row = { .text = {
                                 [REMOVED_EVENT] = ev->id, [REMOVED_CURRENCY] = ev->currency } };
    if (number & PLACE_AREA) {
        struct chart_area area = chart_area(ev->chart, number & ~PLACE_AREA);
        row.text[REMOVED_SEAT] = area.name;
        row.text[REMOVED_CATEGORY] = chart_category_name(ev->chart, area.category);
    } else {
        row.text[REMOVED_SEAT] = chart_label(ev->chart, number);
        row.text[REMOVED_CATEGORY] =
            chart_category_name(ev->chart, chart_seat_category(ev->chart, number));
    }
    order_row_put(out, ORDER_REMOVED_PLACES, &row);
}

int save_place_names(struct store *s, uint32_t slot, const struct event *ev, struct error *e)
{
    const struct order *o = record_at(s, slot)->v;
    struct span saved = order_fields_find(order_fields(o), ORDER_REMOVED_PLACES);
    struct buf patch = BUF_INIT, row = BUF_INIT;
    size_t start = order_field_begin(&patch, ORDER_REMOVED_PLACES);
    /* For each seat or standing area, write its ticket count and `names`: its label, its category,
     * and the event's ID and currency. For a seat of another event, keep what is already saved.
     * `ticket` is the number of tickets before o->places[i]. */
    for (uint32_t i = 0, ticket = 0; i < o->places_count; ticket += o->places[i++].count) {
        struct span names = order_ticket_row(saved, ticket);
        if (o->places[i].event == ev->number) {
            buf_clear(&row);
            put_place_names(&row, ev, o->places[i].number);
            patch.failed |= row.failed;
            names = buf_span(&row);
        }
        buf_put_varint(&patch, o->places[i].count);
        buf_put_span(&patch, names);
    }
    order_field_end(&patch, start);
    struct order *to = patch.failed ? NULL : patched_copy(s, o, buf_span(&patch));
    buf_free(&patch);
    buf_free(&row);
    return to != NULL ? change_order(s, slot, to, e) : no_memory(e);
}

/* ---- Effects ---- */

int do_order_fields(struct store *s, const struct effect *f, struct error *e)
{
    uint32_t slot = order_find(s, f->id);
    if (slot == 0) {
        return fail_no_order(f->id, e);
    }
    const struct order *o = record_at(s, slot)->v;
    /* EFFECT_ORDER_MIGRATE needs an order in the legacy format, and EFFECT_ORDER_FIELDS needs one
     * that has been migrated (typed). */
    bool needs_typed = f->kind != EFFECT_ORDER_MIGRATE;
    if (order_typed(o) != needs_typed) {
        return error_set(e, ERR_CONFLICT, "order %.*s has %s been migrated", SPAN_ARG(f->id),
                         order_typed(o) ? "already" : "not");
    }
    int rc = check_patch(f->fields, e);
    if (rc != 0) {
        return rc;
    }
    struct order *to = patched_copy(s, o, f->fields);
    if (to == NULL) {
        return no_memory(e);
    }
    to->flags |= ORDER_TYPED;
    to->booked_ms = f->time_ms != 0 ? f->time_ms : o->booked_ms;
    return change_order(s, slot, to, e);
}
