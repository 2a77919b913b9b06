#include "unit/store/model_world.h"

struct world *current;
void fail_with_seed(const char *fmt, ...)
{
    char text[400];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    if (current == NULL) {
        fail_msg("%s", text);
        abort();
    }
    fail_msg("%s (operation %llu; replay with USHER_SEED=%llu)", text,
             (unsigned long long)current->ops, (unsigned long long)current->seed);
    abort();
}

uint32_t below(struct world *w, uint32_t n) { return rng_below(&w->r, n); }

bool one_in(struct world *w, uint32_t n) { return rng_one_in(&w->r, n); }

struct buf encode_layout(const struct m_layout *l)
{
    struct chart_builder *b = chart_builder_new();
    struct buf out = BUF_INIT;
    assert_non_null(b);
    assert_int_equal(chart_add_section(b, span_of("all"), NULL), 0);
    assert_int_equal(chart_add_category(b, span_of("even"), NULL), 0);
    assert_int_equal(chart_add_category(b, span_of("odd"), NULL), 1);
    assert_int_equal(chart_add_row(b, span_of("row"), 0, NULL), 0);
    for (uint32_t i = 0; i < l->seats; i++) {
        struct chart_seat seat = { .label = span_of(labels[l->label[i]]),
                                   .category = (uint32_t)m_category(l, i),
                                   .table = -1 };
        assert_int_equal(chart_add_seat(b, &seat, NULL), i);
    }
    for (uint32_t i = 0; i < l->areas; i++) {
        struct chart_area area = { span_of(area_names[l->area[i]]), 1, l->capacity[i] };
        assert_int_equal(chart_add_area(b, &area, NULL), i);
    }
    assert_int_equal(chart_builder_encode(b, &out, NULL), 0);
    chart_builder_free(b);
    return out;
}

static bool is_wanted(const struct world *w, const struct m_order *o, enum wanted what)
{
    bool held = o->used && o->status == ORDER_HELD && o->expires > w->m.time;
    switch (what) {
    case UNUSED: return !o->used;
    case USED: return o->used;
    case USABLE: return held || (o->used && o->status == ORDER_BOOKED);
    case HELD_NOW: return held;
    case ENDED: return o->used && !model_live(o);
    }
    return false;
}

uint8_t random_order(struct world *w, enum wanted what)
{
    uint8_t i = (uint8_t)below(w, M_ORDERS);
    for (int tries = 0; tries < 30 && !is_wanted(w, &w->m.orders[i], what); tries++) {
        i = (uint8_t)below(w, M_ORDERS);
    }
    return i;
}

const struct m_event *random_event(struct world *w)
{
    for (int tries = 0; tries < 8; tries++) {
        const struct m_event *ev = &w->m.events[below(w, M_EVENTS)];
        if (ev->used) {
            return ev;
        }
    }
    return NULL;
}

/* Picks a random place, which is usually a seat with the status `want`. */
static void random_place(struct world *w, const struct m_event *ev, enum seat_status want,
                         struct m_place *p)
{
    const struct m_layout *l = ev != NULL ? &m_layouts[ev->layout] : &m_layouts[0];
    p->event = ev != NULL && !one_in(w, 200) ? ev->number : below(w, w->m.next_event + 2);
    p->count = 1;
    if (l->areas > 0 && one_in(w, 8)) {
        p->number = PLACE_AREA | below(w, one_in(w, 50) ? 4 : l->areas);
        p->count = one_in(w, 80) ? 0 : 1 + below(w, 3);
    } else {
        int order;
        p->number = below(w, one_in(w, 50) ? 20 : l->seats);
        for (int tries = 0; tries < 6 && ev != NULL && !one_in(w, 8) && p->number < l->seats &&
                            model_seat(&w->m, ev, p->number, &order) != want;
             tries++) {
            p->number = below(w, l->seats);
        }
    }
    p->type = one_in(w, 3) ? below(w, M_TYPES) : 0;
    p->price = one_in(w, 3) ? 0 : (int32_t)below(w, 20000) - 2000;
}

static void random_places(struct world *w, struct m_op *op)
{
    const struct m_event *ev = random_event(w);
    op->places_count = one_in(w, 60) ? 0 : 1 + below(w, one_in(w, 2) ? 4 : 2);
    for (uint32_t i = 0; i < op->places_count; i++) {
        ev = one_in(w, 4) ? random_event(w) : ev;
        random_place(w, ev, op->kind == EFFECT_UNBLOCK ? SEAT_BLOCKED : SEAT_FREE, &op->places[i]);
        if (i > 0 && op->places[i - 1].number & PLACE_AREA && one_in(w, 2)) {
            op->places[i] = op->places[i - 1]; /* An order may list the same area twice. */
        }
    }
}

/* Picks places for a partial finish or a split, usually from the order's own. An empty list means
 * the whole order. */
static void random_parts(struct world *w, struct m_op *op)
{
    const struct m_order *o = &w->m.orders[op->order];
    op->places_count = below(w, 3);
    if (!o->used || o->places_count + op->places_count > M_PLACES) {
        op->places_count = 0;
    }
    for (uint32_t i = 0; i < op->places_count; i++) {
        if (o->places_count == 0 || one_in(w, 10)) {
            random_place(w, random_event(w), SEAT_FREE, &op->places[i]);
        } else {
            op->places[i] = o->places[below(w, o->places_count)];
            op->places[i].count = op->places[i].number & PLACE_AREA
                                      ? below(w, op->places[i].count + 1) + !one_in(w, 20)
                                      : 1;
            op->places[i].type = 0;
            op->places[i].price = 0;
        }
    }
}

static const struct {
    enum effect_kind kind;
    uint32_t weight;
} weights[] = {
    { EFFECT_TAKE, 250 },         { EFFECT_CONFIRM, 80 },       { EFFECT_EXTEND, 40 },
    { EFFECT_FINISH, 230 },       { EFFECT_RESEAT, 60 },        { EFFECT_SPLIT, 50 },
    { EFFECT_AMEND, 30 },         { EFFECT_BLOCK, 25 },         { EFFECT_UNBLOCK, 25 },
    { EFFECT_KV_SET, 40 },        { EFFECT_RESULT, 60 },        { EFFECT_RESULT_DROP, 10 },
    { EFFECT_ORDER_DROP, 160 },   { EFFECT_FORGET, 10 },        { EFFECT_EVENT_PUT, 20 },
    { EFFECT_EVENT_SET, 30 },     { EFFECT_EVENT_REMOVE, 8 },   { EFFECT_CHART_PUT, 10 },
    { EFFECT_POLICY_PUT, 4 },     { EFFECT_RECORD_SET, 10 },    { EFFECT_EMIT, 5 },
    { EFFECT_CHART_REMOVE, 4 },   { EFFECT_EVENT_RECHART, 20 }, { EFFECT_GIVE, 30 },
    { EFFECT_FORGET_ORDER, 10 },  { EFFECT_LEDGER, 40 },        { EFFECT_ORDER_FIELDS, 50 },
    { EFFECT_ORDER_MIGRATE, 25 }, { EFFECT_REINSTATE, 15 },     { EFFECT_ORDER_PUT, 25 },
    { EFFECT_TIME_BACK, 4 },
};
#define KINDS (sizeof weights / sizeof weights[0])

static enum effect_kind random_kind(struct world *w)
{
    uint32_t total = 0, i = 0;
    for (size_t k = 0; k < KINDS; k++) {
        total += weights[k].weight;
    }
    uint32_t at = below(w, total);
    while (at >= weights[i].weight) {
        at -= weights[i++].weight;
    }
    return weights[i].kind;
}

/* Sometimes turns the operation into the expiry of an overdue hold, as the leader would. */
static void maybe_expire(struct world *w, struct m_op *op)
{
    for (uint8_t i = 0; i < M_ORDERS; i++) {
        const struct m_order *o = &w->m.orders[i];
        if (o->used && o->status == ORDER_HELD && o->expires <= w->m.time && one_in(w, 2)) {
            op->order = i;
            op->code = ORDER_EXPIRED;
        }
    }
}

/* Builds an exchange that replaces some of the order's seats with those of another order and
 * adjusts the price. It sometimes makes a deliberate mistake. */
static void random_exchange(struct world *w, struct m_op *op)
{
    op->exchange = true;
    op->order2 = one_in(w, 20) ? op->order2 : random_order(w, USABLE);
    const struct m_order *a = &w->m.orders[op->order], *b = &w->m.orders[op->order2];
    if (!a->used || !b->used || b->places_count == 0) {
        return;
    }
    memcpy(op->places, a->places, sizeof op->places);
    op->places_count = a->places_count;
    op->price = a->price;
    for (uint32_t i = 0, k = below(w, b->places_count); i < op->places_count; i++) {
        if (one_in(w, 2) && k < b->places_count && !(a->places[i].number & PLACE_AREA)) {
            op->price += b->places[k].price - a->places[i].price;
            op->places[i] = b->places[k++];
        }
        if (one_in(w, 10)) {
            op->places[i] = op->places[below(w, op->places_count)];
        }
    }
    op->price += one_in(w, 20);
}

/* Returns an event's layout, which is empty if the event does not exist. */
static const struct m_layout *layout_of(const struct world *w, uint8_t event)
{
    static const struct m_layout empty;
    const struct m_event *ev = &w->m.events[event];
    return ev->used ? &m_layouts[ev->layout] : &empty;
}

/* Maps `old_count` seats or areas to `n` new ones, rotated by a random offset. Occasionally one is
 * left unmapped, or two map to the same one. */
static void random_targets(struct world *w, uint8_t *targets, uint32_t old_count, uint32_t n)
{
    uint32_t first = one_in(w, 2) ? 0 : below(w, M_LABELS);
    for (uint32_t i = 0; i < old_count && n > 0; i++) {
        if (i < n && !one_in(w, 30)) {
            targets[i] = (uint8_t)((i + first) % n + 1);
        }
        if (i > 0 && one_in(w, 60)) {
            targets[i] = targets[i - 1];
        }
    }
}

static void random_mapping(struct world *w, struct m_op *op)
{
    uint32_t layout = w->m.charts[op->chart];
    const struct m_layout *from = layout_of(w, op->event), *to = &m_layouts[layout - (layout > 0)];
    random_targets(w, op->mapping, from->seats, to->seats);
    op->maps_areas = one_in(w, 2);
    random_targets(w, op->mapping + from->seats, from->areas, to->areas + one_in(w, 20));
}

static void random_order_op(struct world *w, struct m_op *op)
{
    switch (op->kind) {
    case EFFECT_TAKE:
        op->order = random_order(w, one_in(w, 12) ? USED : UNUSED);
        op->until = one_in(w, 3) ? 0 : w->m.time + below(w, 20000) + (one_in(w, 60) ? 0 : 1);
        op->late = one_in(w, 20);
        random_places(w, op);
        for (uint8_t i = 0; op->late && i < M_ORDERS; i++) {
            const struct m_order *o = &w->m.orders[i];
            if (o->used && o->status == ORDER_EXPIRED && one_in(w, 2)) {
                op->order = i;
                op->customer = one_in(w, 10) ? op->customer : o->customer;
                op->places_count = one_in(w, 2) ? 0 : o->places_count;
                memcpy(op->places, o->places, sizeof op->places);
            }
        }
        break;
    case EFFECT_FINISH:
        op->order = one_in(w, 8) ? op->order : random_order(w, USABLE);
        op->code = one_in(w, 40) ? (int)below(w, 6) : (int)(ORDER_RELEASED + below(w, 3));
        if (w->m.orders[op->order].status == ORDER_BOOKED && !one_in(w, 4)) {
            op->code = ORDER_CANCELLED;
        }
        random_parts(w, op);
        if (one_in(w, 3)) {
            maybe_expire(w, op);
            op->places_count = 0;
        }
        break;
    case EFFECT_RESEAT:
        op->order = one_in(w, 10) ? op->order : random_order(w, USABLE);
        random_places(w, op);
        if (one_in(w, 3)) {
            random_exchange(w, op);
        }
        break;
    case EFFECT_SPLIT:
        for (int tries = 0; tries < 8 && w->m.orders[op->order].places_count < 2; tries++) {
            op->order = random_order(w, USABLE);
        }
        op->order2 = random_order(w, one_in(w, 20) ? USED : UNUSED);
        random_parts(w, op);
        break;
    case EFFECT_ORDER_PUT:
        op->order = random_order(w, one_in(w, 2) ? USED : UNUSED);
        op->code = (int)below(w, ORDER_EXPIRED + 1);
        op->until = (op->code == ORDER_HELD) != one_in(w, 30) ? op->time + below(w, 20000) : 0;
        random_places(w, op);
        break;
    case EFFECT_GIVE: op->order = one_in(w, 8) ? op->order : random_order(w, USABLE); break;
    case EFFECT_ORDER_DROP: op->order = one_in(w, 5) ? op->order : random_order(w, ENDED); break;
    default:
        op->order = one_in(w, 5) ? op->order : random_order(w, HELD_NOW);
        op->until = w->m.time + below(w, 20000) + (one_in(w, 30) ? 0 : 1);
        break;
    }
}

/* Builds a payment, or a refund or transfer of one of the order's payments. If the model cannot
 * hold the result, the operation becomes an emit, which changes nothing. */
static void random_ledger_op(struct world *w, struct m_op *op)
{
    for (int tries = 0; tries < 8 && model_money(&w->m, op->order).order_serial == 0; tries++) {
        op->order = random_order(w, USED);
    }
    op->order2 = random_order(w, USED);
    struct m_money money = model_money(&w->m, op->order);
    op->code = money.order_serial == 0 ? LEDGER_PAYMENT : (int)(LEDGER_PAYMENT + below(w, 4));
    op->number = op->code == LEDGER_PAYMENT ? ledger_count(w->s) + 1
                                            : (uint32_t)money.shares[one_in(w, 4)].payment;
    op->price = (int64_t)below(w, op->code == LEDGER_PAYMENT ? 40 : 12) - 1;
    if (!w->m.orders[op->order].used || !w->m.orders[op->order2].used ||
        money.shares[M_PAYMENTS - 1].payment != 0 ||
        model_money(&w->m, op->order2).shares[M_PAYMENTS - 1].payment != 0) {
        op->kind = EFFECT_EMIT;
    }
}

/* Usually picks an order that has a place at a removed event, and that event's ID. */
static void random_reinstate(struct world *w, struct m_op *op)
{
    for (uint8_t i = 0; i < M_ORDERS; i++) {
        const struct m_removed *removed = &w->m.orders[i].removed[below(w, 2)];
        if (removed->event != 0 && one_in(w, 2)) {
            op->order = i;
            op->event = one_in(w, 10) ? op->event : removed->event - 1;
        }
    }
}

static void random_op(struct world *w, struct m_op *op)
{
    memset(op, 0, sizeof *op);
    op->kind = random_kind(w);
    op->set = below(w, 128);
    op->order = random_order(w, one_in(w, 25) ? UNUSED : USED);
    op->order2 = random_order(w, one_in(w, 2) ? UNUSED : USED);
    op->customer = (uint8_t)below(w, M_CUSTOMERS - 1);
    op->customer2 = (uint8_t)below(w, M_CUSTOMERS);
    /* Rename to and from the spare customer ID, so that the effect often succeeds. */
    if (op->kind == EFFECT_FORGET && !one_in(w, 3)) {
        op->customer2 = M_CUSTOMERS - 1;
        for (int i = 0; i < M_ORDERS; i++) {
            if (w->m.orders[i].used && w->m.orders[i].customer == M_CUSTOMERS - 1) {
                op->customer = M_CUSTOMERS - 1;
                op->customer2 = (uint8_t)below(w, M_CUSTOMERS - 1);
            }
        }
    }
    op->event = (uint8_t)below(w, M_EVENTS);
    op->chart = (uint8_t)below(w, M_CHARTS);
    op->layout = (uint8_t)below(w, M_LAYOUTS);
    op->text = (uint8_t)below(w, op->kind == EFFECT_BLOCK ? M_TYPES : M_TEXTS);
    op->ruleset = (uint8_t)below(w, 3);
    op->currency = (uint8_t)(one_in(w, 12) ? below(w, 3) : 1);
    op->key = (uint8_t)below(w, M_KEYS);
    op->user = (uint8_t)below(w, M_USERS);
    op->request = (uint8_t)below(w, M_REQUESTS);
    op->record = (uint8_t)below(w, M_RECORDS);
    op->open = !one_in(w, 10);
    op->unjudged = one_in(w, 5);
    op->overbook = one_in(w, 8);
    op->code = one_in(w, 2) ? 0 : (int)(1 + below(w, ERR_COUNT_ - 1));
    op->number = w->m.next_event + one_in(w, 20);
    op->version = op->kind != EFFECT_POLICY_PUT || w->m.policies_count == 0
                      ? below(w, 3)
                      : w->m.policies[w->m.policies_count - 1].version + !one_in(w, 10);
    op->args = rng_next(&w->r);
    op->time = w->m.time - (w->m.time > 9000 ? below(w, 9000) : 0);
    op->price = (int64_t)below(w, 100000) - 1000;
    if (op->kind == EFFECT_EVENT_RECHART) {
        random_mapping(w, op);
    } else if (op->kind == EFFECT_LEDGER) {
        random_ledger_op(w, op);
    } else if (op->kind == EFFECT_TIME_BACK) {
        op->time = w->m.time - (one_in(w, 3) ? 0 : below(w, 3000));
    } else if (op->kind == EFFECT_RESULT_DROP) {
        op->until = one_in(w, 4) ? op->time - below(w, 3000) : 0;
    } else if (op->kind == EFFECT_REINSTATE) {
        random_reinstate(w, op);
    } else if (op->kind == EFFECT_BLOCK || op->kind == EFFECT_UNBLOCK) {
        random_places(w, op);
    } else if ((op->kind >= EFFECT_TAKE && op->kind <= EFFECT_SPLIT) ||
               op->kind == EFFECT_ORDER_DROP || op->kind == EFFECT_GIVE ||
               op->kind == EFFECT_ORDER_PUT) {
        random_order_op(w, op);
    }
    op->typed = one_in(w, 2);
    op->patched = one_in(w, 2) ? 0 : below(w, 1 << M_FIELDS);
    if (op->kind == EFFECT_LEDGER) { /* These would be a bill, which test_bill.c covers. */
        op->set = op->patched = 0;
    }
    /* A new order has no fields to delete. */
    bool is_whole = op->kind == EFFECT_TAKE || op->kind == EFFECT_ORDER_PUT;
    op->field = (uint8_t)(is_whole ? 1 + below(w, M_TEXTS - 1) : below(w, M_TEXTS));
}

static void effect_places(struct world *w, const struct m_op *op, struct effect *f)
{
    bool typed = one_in(w, 30);
    for (uint32_t i = 0; i < op->places_count; i++) {
        const struct m_place *p = &op->places[i];
        w->places[i] = (struct place){ p->event, p->number, p->count, 0, p->price };
        w->types[i] = pick(types, p->type);
        typed |= p->type != 0;
    }
    f->places = w->places;
    f->places_count = op->places_count;
    f->types = typed && op->places_count > 0 ? w->types : NULL;
}

/* Encodes the operation's changes to fields in w->patch. */
static struct span encode_patch(struct world *w, const struct m_op *op)
{
    struct buf out = { w->patch, 0, sizeof w->patch, false };
    for (int i = 0; i < M_FIELDS; i++) {
        if (!(op->patched >> i & 1)) {
            continue;
        }
        struct order_row row = { 0 };
        struct span text = row.text[modeled_fields[i].column] = pick(texts, op->field);
        size_t start = order_field_begin(&out, modeled_fields[i].tag);
        if (text.len > 0 && i == M_TICKET_DATA) {
            buf_put_varint(&out, ORDER_SEATS_MAX);
            buf_put_varint(&out, 2 + text.len);
        }
        if (text.len > 0) {
            order_row_put(&out, modeled_fields[i].tag, &row);
        }
        order_field_end(&out, start);
    }
    return buf_span(&out);
}

static void to_effect(struct world *w, const struct m_op *op, struct effect *f)
{
    static const char sha256[] = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
    *f = (struct effect){ .kind = op->kind,
                          .set = op->set,
                          .id = order_text(op->order),
                          .text = pick(texts, op->text),
                          .ruleset = pick(rulesets, op->ruleset),
                          .currency = pick(currencies, op->currency),
                          .customer = pick(customers, op->customer),
                          .user = pick(users, op->user),
                          .request = pick(requests, op->request),
                          .sha256 = span_of(sha256),
                          .number = op->kind == EFFECT_RESEAT ? 0 : op->number,
                          .version = op->version,
                          .until_ms = op->until,
                          .args_digest = op->args,
                          .time_ms = op->time,
                          .first_held_ms = op->time,
                          .price = op->price,
                          .code = op->code,
                          .open = op->open,
                          .unjudged = op->unjudged,
                          .overbook = op->overbook,
                          .late = op->late,
                          .typed = op->typed,
                          .fields = encode_patch(w, op) };
    effect_places(w, op, f);
    switch (op->kind) {
    case EFFECT_CHART_PUT:
        f->id = pick(charts, op->chart);
        f->text = span_make((char *)w->layouts[op->layout].data, w->layouts[op->layout].len);
        break;
    case EFFECT_CHART_REMOVE: f->id = pick(charts, op->chart); break;
    case EFFECT_EVENT_RECHART:
        f->id = pick(events, op->event);
        f->id2 = pick(charts, op->chart);
        f->text = span_make((const char *)op->mapping,
                            (size_t)layout_of(w, op->event)->seats +
                                (op->maps_areas ? layout_of(w, op->event)->areas : 0));
        break;
    case EFFECT_EVENT_PUT:
    case EFFECT_EVENT_SET:
    case EFFECT_EVENT_REMOVE:
        f->id = pick(events, op->event);
        f->id2 = pick(charts, op->chart);
        break;
    case EFFECT_LEDGER:
    case EFFECT_SPLIT: f->id2 = order_text(op->order2); break;
    case EFFECT_RESEAT: f->id2 = op->exchange ? order_text(op->order2) : span_make("", 0); break;
    case EFFECT_REINSTATE: f->id2 = pick(events, op->event); break;
    case EFFECT_BLOCK: f->text = pick(types, op->text); break;
    case EFFECT_KV_SET: f->id = pick(keys, op->key); break;
    case EFFECT_RESULT:
        f->id2 = op->code == 0 ? order_text(op->order) : span_make("", 0);
        f->id3 = op->code == 0 ? order_text(op->order2) : span_make("", 0);
        break;
    case EFFECT_FORGET:
        f->id = pick(customers, op->customer);
        f->id2 = pick(customers, op->customer2);
        break;
    case EFFECT_RECORD_SET: f->id = pick(records, op->record); break;
    default: break;
    }
}

/* Applies an effect, occasionally with an injected allocation failure. After such a failure, it
 * checks that nothing changed and applies the effect again. */
static int do_with_allocation_failure(struct world *w, const struct effect *f, struct error *e)
{
    if (w->snapshot.snap != NULL ? !one_in(w, 200) : !one_in(w, 4)) {
        return store_do(w->s, f, e);
    }
    uint64_t digest = store_digest(w->s);
    size_t effects = store_tx_effects(w->s).len;
    w->snapshot.allocation_failed = true;
    mem_test_fail_at(1 + below(w, 3));
    int rc = store_do(w->s, f, e);
    mem_test_fail_at(0);
    if (rc != ERR_NOMEM) {
        return rc;
    }
    w->out_of_memory++;
    SAME(store_digest(w->s) == digest, "effect %d: out of memory left traces", f->kind);
    SAME(store_tx_effects(w->s).len == effects, "effect %d: out of memory, but logged", f->kind);
    error_clear(e);
    return store_do(w->s, f, e);
}

void apply_to_both(struct world *w, struct m_op op)
{
    struct effect f;
    struct error e = { 0 };
    to_effect(w, &op, &f);
    uint64_t digest = store_digest(w->s);
    struct span effects = store_tx_effects(w->s);
    uint64_t faults = model_do(&w->m, &op);
    int rc = do_with_allocation_failure(w, &f, &e);
    w->ops++;
    (rc == 0 ? w->accepted : w->rejected)[op.exchange ? EXCHANGE : op.kind]++;
    SAME((rc == 0) == (faults == 0), "effect %d: %s, the model says %s (faults %llx)", op.kind,
         rc == 0 ? "granted" : e.message, faults == 0 ? "granted" : "refused",
         (unsigned long long)faults);
    if (rc != 0) {
        SAME(faults >> rc & 1, "effect %d: refused as %s %s, the model has %llx", op.kind,
             error_wire(rc), e.message, (unsigned long long)faults);
        SAME(e.code == rc && e.message[0] != 0, "effect %d: no message", op.kind);
        SAME(store_digest(w->s) == digest, "effect %d: refused, but the digest changed", op.kind);
        SAME(store_tx_effects(w->s).len == effects.len, "effect %d: refused, but logged", op.kind);
        for (unsigned i = 0; i < M_CUSTOMERS; i++) {
            bool own = op.kind == EFFECT_FORGET || span_is(f.customer, customers[i]);
            SAME(own || strstr(e.message, customers[i]) == NULL, "customer in '%s'", e.message);
        }
    }
}

void one_op(struct world *w)
{
    struct m_op op;
    random_op(w, &op);
    apply_to_both(w, op);
}

/* Adds a removed event again, sometimes with another chart or currency, and tries to reinstate all
 * ended orders. `was` is the event before its removal. */
static void restore_event(struct world *w, uint8_t event, struct m_event was)
{
    apply_to_both(w,
                  (struct m_op){ .kind = EFFECT_EVENT_PUT,
                                 .event = event,
                                 .number = w->m.next_event,
                                 .open = !one_in(w, 10),
                                 .chart = one_in(w, 3) ? (uint8_t)below(w, M_CHARTS) : was.chart,
                                 .currency = one_in(w, 10) ? (uint8_t)below(w, 3) : was.currency });
    for (uint8_t i = 0; i < M_ORDERS; i++) {
        if (is_wanted(w, &w->m.orders[i], ENDED)) {
            apply_to_both(w, (struct m_op){ .kind = EFFECT_REINSTATE, .order = i, .event = event });
        }
    }
}

void cancel_event(struct world *w)
{
    const struct m_event *ev = random_event(w);
    for (uint8_t i = 0; ev != NULL && i < M_ORDERS; i++) {
        const struct m_order *o = &w->m.orders[i];
        for (int k = 0; model_live(o) && k < o->places_count; k++) {
            if (o->places[k].event == ev->number) {
                apply_to_both(
                    w, (struct m_op){ .kind = EFFECT_FINISH, .order = i, .code = ORDER_CANCELLED });
            }
        }
    }
    if (ev != NULL) {
        struct m_event was = *ev;
        uint8_t event = (uint8_t)(ev - w->m.events);
        apply_to_both(w, (struct m_op){
                             .kind = EFFECT_EVENT_REMOVE, .event = event, .typed = !one_in(w, 4) });
        if (one_in(w, 2)) {
            restore_event(w, event, was);
        }
    }
}
