/* Passes a store's contents to Lua row by row. The rows are arguments and not tables, because there
 * are millions. */
#include "policy/engine/state_scan.h"

#include "base/event_time.h"
#include "policy/objects/orders/order_lines.h"
#include "policy/objects/orders/order_tickets.h"
#include "sandbox/lua_fields.h"
#include "store/ledger/ledger.h"
#include "store/order_fields.h"

/* The visitor is at stack index 2. */
struct scan {
    lua_State *L;
    const struct store *store;
};

/* A number, a text, or nil if the text is empty. */
struct cell {
    bool is_number;
    int64_t number;
    struct span text;
};

static struct cell text(struct span value) { return (struct cell){ .text = value }; }
static struct cell number(int64_t value)
{
    return (struct cell){ .is_number = true, .number = value };
}
static struct cell unless_zero(uint64_t value)
{
    return (struct cell){ .is_number = value != 0, .number = (int64_t)value };
}

static void visit(lua_State *L, const char *function, const struct cell *cells, size_t count)
{
    luaL_checkstack(L, (int)count + 1, NULL);
    lua_getfield(L, 2, function);
    for (const struct cell *c = cells; c < cells + count; c++) {
        if (c->is_number) {
            lua_pushinteger(L, c->number);
        } else if (c->text.len > 0) {
            lua_pushlstring(L, c->text.data, c->text.len);
        } else {
            lua_pushnil(L);
        }
    }
    lua_call(L, (int)count, 0);
}

#define VISIT(L, function, ...)                                                                    \
    do {                                                                                           \
        const struct cell cells[] = { __VA_ARGS__ };                                               \
        visit(L, function, cells, sizeof cells / sizeof cells[0]);                                 \
    } while (0)

static void visit_event(lua_State *L, const struct event *ev)
{
    struct event_time start;
    event_time_read(ev->attributes, NULL, &start);
    VISIT(L, "event", text(ev->id), text(ev->attributes),
          unless_zero(start.known ? (uint64_t)start.start_ms : 0),
          text(span_of(ev->open ? "open" : "closed")), text(ev->chart_id), text(ev->currency),
          number(chart_seats(ev->chart)));
}

/* `field` is the order's ORDER_TICKETS. */
static void visit_scans(lua_State *L, struct span field, const struct order *o)
{
    struct order_row row;
    for (uint32_t i = 0, ticket = 0; field.len > 0 && i < o->places_count; i++) {
        for (uint32_t end = ticket + o->places[i].count; ticket < end; ticket++) {
            struct span encoded = order_ticket_row(field, ticket);
            if (order_row_next(ORDER_TICKETS, &encoded, &row) &&
                row.number[TICKET_SCANNED_AT] != 0) {
                VISIT(L, "scanned", number(ticket + 1), number(row.number[TICKET_SCANNED_AT]),
                      text(row.text[TICKET_DOOR]));
            }
        }
    }
}

static bool visit_order(void *arg, const struct order *o)
{
    const struct scan *scan = arg;
    const struct store *s = scan->store;
    const struct ledger_account account = order_account(s, o);
    struct order_row row;
    struct span field = store_order_field(s, o, ORDER_CONTACT);
    (void)order_row_next(ORDER_CONTACT, &field, &row);
    VISIT(scan->L, "order", text(order_id(o)), number(tickets_id_admits(s, o)),
          text(order_customer(o)), text(row.text[CONTACT_NAME]), text(row.text[CONTACT_EMAIL]),
          text(row.text[CONTACT_PHONE]), text(row.text[CONTACT_LANGUAGE]),
          text(span_of(order_status_name(o->status))), unless_zero(o->first_held_ms),
          unless_zero(store_order_booked_ms(s, o)), text(order_currency(s, o)), number(o->price),
          number(account.paid), number(order_balance(o, &account)), number(account.refunded),
          number(account.owed));
    field = store_order_field(s, o, ORDER_CHECK_INS);
    while (order_row_next(ORDER_CHECK_INS, &field, &row)) {
        VISIT(scan->L, "check_in", text(row.text[0]), number(row.number[1]),
              unless_zero((uint64_t)row.number[2]), text(row.text[3]));
    }
    visit_scans(scan->L, store_order_field(s, o, ORDER_TICKETS), o);
    for (uint32_t i = 0; i < o->places_count; i++) {
        const struct place *p = &o->places[i];
        const struct place_names names = order_place_names(s, o, i);
        VISIT(scan->L, "ticket", text(names.event), text(names.seat), text(names.category),
              text(store_name(s, p->type)), number((p->number & PLACE_AREA) != 0), number(p->count),
              number(p->price));
    }
    return true;
}

static void visit_line(lua_State *L, const struct bill_line *line)
{
    const struct span *t = line->text;
    VISIT(L, "line", text(span_of(bill_kind_name(line->kind))), text(t[BILL_TEXT]),
          text(t[BILL_SOURCE]), text(t[BILL_EVENT]), text(t[BILL_PLACE]), text(t[BILL_CATEGORY]),
          text(t[BILL_TYPE]), text(t[BILL_ITEM_ID]), number(line->count),
          number(line->amount - bill_line_tax(line)), number(line->amount),
          number(bill_line_is_credit(line)), number((line->flags & BILL_LIABILITY) != 0));
    for (const struct bill_tax *tax = line->taxes; tax < line->taxes + line->taxes_count; tax++) {
        VISIT(L, "tax", text(tax->name), number(tax->rate), number(tax->included),
              number(tax->base), number(tax->amount));
    }
}

static void visit_entry(lua_State *L, struct ledger_entry *e)
{
    VISIT(L, "entry", number(e->serial), text(e->order), text(e->other_order), text(e->method),
          text(e->reference), text(span_of(ledger_kind_name(e->kind))), number((int64_t)e->time_ms),
          text(e->event), text(e->currency), number(e->amount), number(e->sold),
          unless_zero(e->payment), text(e->user));
    for (struct ledger_line sold; ledger_next_line(e, &sold);) {
        VISIT(L, "ticket_sale", number(e->serial), text(sold.event), text(sold.category),
              text(sold.type), number(sold.count), number(sold.amount));
    }
    struct bill_line line;
    for (struct bill_reader r = { .bytes = e->bill }; !e->opening && bill_next_line(&r, &line);) {
        visit_line(L, &line);
    }
}

static bool visit_value(void *L, const struct kv *kv)
{
    VISIT(L, "value", text(kv->key), text(kv->value));
    return true;
}

int state_scan(lua_State *L, const struct store *s)
{
    VISIT(L, "state", number((int64_t)store_index(s)), unless_zero(store_time_ms(s)));
    for (const struct event *ev = store_event_next(s, NULL); ev != NULL;
         ev = store_event_next(s, ev)) {
        visit_event(L, ev);
    }
    store_orders(s, &(struct order_filter){ .status = -1 }, visit_order, &(struct scan){ L, s });
    for (uint32_t serial = 1; serial <= ledger_count(s); serial++) {
        struct ledger_entry entry;
        ledger_read(s, serial, &entry);
        visit_entry(L, &entry);
    }
    for (int prefix = 3, last = lua_gettop(L); prefix <= last; prefix++) {
        store_keys(s, fields_check_span(L, prefix), SPAN_EMPTY, visit_value, L);
    }
    return 0;
}
