/* Passes a store's contents to Lua row by row. The rows are arguments and not tables, because there
 * are millions. */
#include "policy/engine/state_scan.h"

#include "base/event_time.h"
#include "policy/engine/ledger_scan.h"
#include "policy/objects/orders/order_lines.h"
#include "policy/objects/orders/order_tickets.h"
#include "sandbox/lua_fields.h"
#include "store/ledger/ledger.h"
#include "store/order_fields.h"

#define VISITOR 2 /* Its stack index. */

struct scan {
    const struct store *store;
    struct row_sink event, secret_id, order, check_in, scanned, ticket, plain_ticket, value;
    struct scan_progress progress;
};

static void visit_event(const struct scan *scan, const struct event *ev)
{
    struct event_time start;
    event_time_read(ev->attributes, NULL, &start);
    ROW_PUT(scan->event, cell_text(ev->id), cell_text(ev->attributes),
            cell_unless_zero(start.known ? (uint64_t)start.start_ms : 0),
            cell_text(span_of(ev->open ? "open" : "closed")), cell_text(ev->chart_id),
            cell_text(ev->currency), cell_int(chart_seats(ev->chart)));
}

/* `field` is the order's ORDER_TICKETS. */
static void visit_scans(const struct scan *scan, struct span field, const struct order *o)
{
    struct order_row row;
    for (uint32_t i = 0, ticket = 0; field.len > 0 && i < o->places_count; i++) {
        for (uint32_t end = ticket + o->places[i].count; ticket < end; ticket++) {
            struct span encoded = order_ticket_row(field, ticket);
            if (order_row_next(ORDER_TICKETS, &encoded, &row) &&
                row.number[TICKET_SCANNED_AT] != 0) {
                ROW_PUT(scan->scanned, cell_int(ticket + 1),
                        cell_int(row.number[TICKET_SCANNED_AT]), cell_text(row.text[TICKET_DOOR]));
            }
        }
    }
}

/* Returns whether the visitor wants the order's tickets. */
static bool put_order(const struct scan *scan, const struct order *o)
{
    const struct store *s = scan->store;
    const struct ledger_account account = order_account(s, o);
    struct order_row row;
    struct span field = store_order_field(s, o, ORDER_CONTACT);
    (void)order_row_next(ORDER_CONTACT, &field, &row);
    const struct cell cells[] = { cell_text(order_id(o)),
                                  cell_text(order_customer(o)),
                                  cell_text(row.text[CONTACT_NAME]),
                                  cell_text(row.text[CONTACT_EMAIL]),
                                  cell_text(row.text[CONTACT_PHONE]),
                                  cell_text(row.text[CONTACT_LANGUAGE]),
                                  cell_text(span_of(order_status_name(o->status))),
                                  cell_unless_zero(o->first_held_ms),
                                  cell_unless_zero(store_order_booked_ms(s, o)),
                                  cell_text(order_currency(s, o)),
                                  cell_int(o->price),
                                  cell_int(account.paid),
                                  cell_int(order_balance(o, &account)),
                                  cell_int(account.refunded),
                                  cell_int(account.owed) };
    return row_sink_put(&scan->order, cells, sizeof cells / sizeof cells[0]);
}

static void visit_tickets(const struct scan *scan, const struct order *o, bool has_secret_id)
{
    const struct store *s = scan->store;
    struct order_row row;
    struct span field = store_order_field(s, o, ORDER_CHECK_INS);
    struct span tickets = store_order_field(s, o, ORDER_TICKETS);
    bool is_plain = scan->plain_ticket.index != 0 && !has_secret_id && field.len + tickets.len == 0;
    while (order_row_next(ORDER_CHECK_INS, &field, &row)) {
        ROW_PUT(scan->check_in, cell_text(row.text[0]), cell_int(row.number[1]),
                cell_unless_zero((uint64_t)row.number[2]), cell_text(row.text[3]));
    }
    visit_scans(scan, tickets, o);
    const struct row_sink *receiver = is_plain ? &scan->plain_ticket : &scan->ticket;
    for (uint32_t i = 0; i < o->places_count; i++) {
        const struct place *p = &o->places[i];
        const struct place_names names = order_place_names(s, o, i);
        ROW_PUT(*receiver, cell_text(order_id(o)), cell_text(names.event), cell_text(names.seat),
                cell_text(names.category), cell_text(store_name(s, p->type)),
                cell_int((p->number & PLACE_AREA) != 0), cell_int(p->count), cell_int(p->price));
    }
}

static bool visit_order(void *arg, const struct order *o)
{
    struct scan *scan = arg;
    scan_advance(&scan->progress);
    bool has_secret_id = tickets_id_admits(scan->store, o);
    if (has_secret_id) {
        ROW_PUT(scan->secret_id, cell_text(order_id(o)));
    }
    if (scan->order.index != 0 && put_order(scan, o)) {
        visit_tickets(scan, o, has_secret_id);
    }
    return true;
}

static bool visit_value(void *arg, const struct kv *kv)
{
    const struct scan *scan = arg;
    ROW_PUT(scan->value, cell_text(kv->key), cell_text(kv->value));
    return true;
}

int state_scan(lua_State *L, const struct store *s)
{
    int last_prefix = lua_gettop(L);
    struct store_stats n;
    store_stats(s, &n);
    struct scan scan = { .store = s };
    scan.progress.total = (int64_t)(n.events + n.orders_live + n.orders_ended + ledger_count(s));
    scan.progress.sink = row_sink_open(L, VISITOR, "progress");
    scan.event = row_sink_open(L, VISITOR, "event");
    scan.secret_id = row_sink_open(L, VISITOR, "secret_id");
    scan.order = row_sink_open(L, VISITOR, "order");
    scan.check_in = row_sink_open(L, VISITOR, "check_in");
    scan.scanned = row_sink_open(L, VISITOR, "scanned");
    scan.ticket = row_sink_open(L, VISITOR, "ticket");
    scan.value = row_sink_open(L, VISITOR, "value");
    const struct row_sink state = row_sink_open(L, VISITOR, "state");
    ROW_PUT(state, cell_int((int64_t)store_index(s)), cell_unless_zero(store_time_ms(s)));
    for (const struct event *ev = store_event_next(s, NULL); ev != NULL;
         ev = store_event_next(s, ev)) {
        scan_advance(&scan.progress);
        visit_event(&scan, ev);
    }
    scan.plain_ticket = row_sink_open(L, VISITOR, "plain_ticket");
    store_orders(s, &(struct order_filter){ .status = -1 }, visit_order, &scan);
    uint32_t last_entry = ledger_scan(L, VISITOR, s, &scan.progress);
    for (int prefix = VISITOR + 1; prefix <= last_prefix; prefix++) {
        store_keys(s, fields_check_span(L, prefix), SPAN_EMPTY, visit_value, &scan);
    }
    lua_pushinteger(L, last_entry);
    return 1;
}
