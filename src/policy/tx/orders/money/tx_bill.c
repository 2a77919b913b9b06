/* Implements tx:bill, tx:add_line and tx:remove_line. lua/usher/types/bills.lua describes them. */
#include "policy/tx/orders/money/tx_bill.h"

#include <lauxlib.h>

#include "base/text.h"
#include "policy/objects/orders/bill_values.h"
#include "policy/objects/orders/order_bill.h"
#include "policy/objects/orders/statement.h"
#include "policy/tx/orders/fields/field_changes.h"
#include "policy/tx/orders/item_changes.h"
#include "policy/tx/orders/money/order_money.h"
#include "policy/tx/orders/money/return_fees.h"
#include "policy/tx/orders/prices/party_price.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"

enum { ORDER_ARG = 2, LINE_ARG };

/* ---- Reading ---- */

/* Appends the lines of the order's entries from after the serial `after` up to `newest` to the list
 * on top of the stack. It stops between two entries once the list has `limit` lines, and then
 * returns the serial of the last entry that it has read. Otherwise it returns 0. */
static uint32_t append_recorded(lua_State *L, uint32_t newest, int64_t after, int64_t limit)
{
    struct ledger_entry entry;
    lua_Integer count = 0;
    lua_newtable(L); /* The entries are linked from the newest to the oldest. */
    for (uint32_t serial = newest; serial != 0 && serial > after; serial = entry.previous) {
        ledger_read(vm_store(L), serial, &entry);
        lua_pushinteger(L, serial);
        lua_rawseti(L, -2, ++count);
    }
    lua_insert(L, -2);
    for (; count > 0; count--) {
        lua_rawgeti(L, -2, count);
        ledger_read(vm_store(L), (uint32_t)lua_tointeger(L, -1), &entry);
        lua_pop(L, 1);
        sandbox_charge(L, entry.bill.len);
        bill_append_lines(L, entry.bill, &entry);
        if (count > 1 && (int64_t)lua_rawlen(L, -1) >= limit) {
            return entry.serial;
        }
    }
    return 0;
}

/* Pushes the list of a table's lines, and closes the table. */
static void push_table(lua_State *L, struct bill_table *lines)
{
    struct buf *encoded = &vm_of(L)->scratch;
    buf_clear(encoded);
    bill_encode(lines->rows, lines->count, encoded);
    encoded->failed |= lines->failed;
    bill_table_close(lines);
    vm_push_span(L, fields_built(L, encoded));
    struct span parts = vm_to_span(L, -1);
    struct reader r;
    sandbox_charge(L, parts.len);
    lua_newtable(L);
    for (reader_init(&r, parts.data, parts.len); reader_left(&r) > 0;) {
        bill_append_lines(L, reader_bytes(&r), NULL);
    }
}

static void add_recorded(struct bill_table *out, const struct store *s, uint32_t newest)
{
    struct ledger_entry entry;
    struct bill_line line;
    for (uint32_t serial = newest; serial != 0; serial = entry.previous) {
        ledger_read(s, serial, &entry);
        for (struct bill_reader r = { .bytes = entry.bill }; bill_next_line(&r, &line);) {
            bill_table_add(out, &line, 1);
        }
    }
}

static int tx_bill(lua_State *L)
{
    static const char *const names[] = { "summed", "after", "limit", NULL };
    enum { SUMMED, AFTER, LIMIT };
    int64_t options[] = { [SUMMED] = 0, [AFTER] = 0, [LIMIT] = INT64_MAX };
    object_check_tx(L);
    lua_settop(L, LINE_ARG);
    if (!lua_isnil(L, LINE_ARG)) {
        luaL_checktype(L, LINE_ARG, LUA_TTABLE);
        lua_pushnil(L);
        for (int i; (i = vm_fields_next(L, LINE_ARG, names, "tx:bill")) >= 0; lua_pop(L, 1)) {
            options[i] = i == SUMMED ? lua_toboolean(L, -1) : vm_check_integer(L, -1, names[i]);
        }
    }
    struct span id = money_check_order_id(L);
    const struct store *s = vm_store(L);
    const struct order *o = store_order(vm_store(L), id);
    struct bill_table lines = { 0 };
    uint32_t last = 0;
    if (o != NULL && (o->status == ORDER_HELD || !order_account(s, o).billed)) {
        struct terms terms;
        terms_push_order(L, &terms, o);
        bill_add_unrecorded(&lines, s, o, &terms);
        add_recorded(&lines, s, ledger_newest(s, id)); /* A hold can have waived refunds. */
        push_table(L, &lines);
    } else if (options[SUMMED] != 0) {
        add_recorded(&lines, s, ledger_newest(s, id));
        push_table(L, &lines);
    } else {
        lua_newtable(L);
        last = append_recorded(L, ledger_newest(s, id), options[AFTER], options[LIMIT]);
    }
    lua_json_mark_list(L);
    if (last != 0) {
        lua_pushinteger(L, last);
    }
    return last != 0 ? 2 : 1;
}

/* ---- Changing ---- */

const struct order *bill_begin_change(lua_State *L, const char *const *names, const char *what)
{
    object_check_tx(L);
    luaL_checktype(L, LINE_ARG, LUA_TTABLE);
    lua_settop(L, LINE_ARG);
    for (lua_pushnil(L); vm_fields_next(L, LINE_ARG, names, what) >= 0;) {
        lua_pop(L, 1);
    }
    (void)money_check_order_id(L);
    const struct order *o = object_order(L, ORDER_ARG);
    if (!order_live(o)) {
        vm_rejectf(L, o->status == ORDER_EXPIRED ? ERR_EXPIRED : ERR_CONFLICT, "order %.*s is %s",
                   SPAN_ARG(order_id(o)), order_status_name(o->status));
    }
    return o;
}

/* Not inlined, because its stack frame is large. */
static __attribute__((noinline)) void round_taxes(lua_State *L, struct span id, struct terms *t,
                                                  bool *changed)
{
    struct terms old;
    terms_push_order(L, &old, vm_order(L, id));
    for (uint32_t i = 0; i < t->count; i++) {
        changed[i] |= terms_ticket_total(t, i) != terms_ticket_total(&old, i);
    }
    lua_pop(L, 1);
    statement_round_named(t, changed, NULL);
}

void bill_save_terms(lua_State *L, struct span id, struct terms *t, bool *changed, int64_t price)
{
    round_taxes(L, id, t, changed);
    terms_save(L, id, t);
    /* Watchers notice the amendment even if the price stays the same. */
    do_effect(L,
              &(struct effect){ .kind = EFFECT_AMEND, .id = id, .set = SET_PRICE, .price = price });
}

int bill_finish_change(lua_State *L, struct terms *t, bool *changed, int64_t price)
{
    struct span id = vm_to_span(L, ORDER_ARG);
    int64_t price_before = vm_order(L, id)->price;
    bill_save_terms(L, id, t, changed, price);
    money_settle_lines(L, id, price_before);
    object_push_order(L, id);
    return 1;
}

/* Returns the line's `text` or `source`, which stays on the stack. [-0, +1] */
static struct span push_text(lua_State *L, const char *name, size_t bytes_max, bool optional)
{
    if (lua_getfield(L, LINE_ARG, name) == LUA_TNIL && optional) {
        return SPAN_EMPTY;
    }
    struct span text = vm_check_span(L, -1, name);
    if (text.len == 0 || text.len > bytes_max || !text_is_utf8(text)) {
        vm_rejectf(L, ERR_BADARG, "the line's %s must be UTF-8 text of 1 to %zu bytes", name,
                   bytes_max);
    }
    return text;
}

struct span bill_push_plugin_source(lua_State *L)
{
    struct span owner = object_tx_owner(L);
    lua_pushstring(L, owner.len > 0 ? "plugin:" : "");
    vm_push_span(L, owner);
    lua_concat(L, 2);
    return vm_to_span(L, -1);
}

/* Removes the shares of the named lines that are marked `split_off`. */
static void drop_marked_lines(struct terms *t)
{
    for (struct ticket_terms *ticket = t->tickets; ticket < t->tickets + t->count; ticket++) {
        uint32_t left = 0;
        for (uint32_t k = 0; k < ticket->count; k++) {
            const struct charge *c = &t->charges.list[ticket->shares[k].charge];
            if (!c->named || !c->split_off) {
                ticket->shares[left++] = ticket->shares[k];
            }
        }
        ticket->count = left;
    }
}

/* Removes the named lines with the text and the source of `line`. Returns the change in price. */
static int64_t drop_lines_like(struct terms *t, const struct charge *line)
{
    int64_t before = terms_total(t, NULL);
    for (struct charge *c = t->charges.list; c < t->charges.list + t->charges.count; c++) {
        c->split_off |= c->named && span_eq(charge_text(c), charge_text(line)) &&
                        span_eq(charge_source(c), charge_source(line));
    }
    drop_marked_lines(t);
    terms_cap(t);
    return terms_total(t, NULL) - before;
}

/* Takes the free tickets out of `selected`, and returns how many are left. */
static uint32_t without_free(const struct terms *t, uint32_t *selected, uint32_t count)
{
    uint32_t left = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (!terms_is_free(t, &t->tickets[selected[i]])) {
            selected[left++] = selected[i];
        }
    }
    return left;
}

static int do_add_line(lua_State *L)
{
    static const char *const names[] = { "text",   "amount",     "seats", "refundable",
                                         "source", "replace",    "exact", "evenly",
                                         "lapses", "sets_price", NULL };
    (void)bill_begin_change(L, names, "tx:add_line");
    struct charge line = { .named = true };
    struct span text = push_text(L, "text", CHARGE_TEXT_BYTES_MAX, false);
    struct span source = bill_push_plugin_source(L);
    source = source.len > 0 ? source : push_text(L, "source", 2 * NAME_BYTES_MAX, true);
    charge_set_texts(&line, text, source);
    bool replaces = vm_flag_member(L, LINE_ARG, "replace");
    bool exact = vm_flag_member(L, LINE_ARG, "exact");
    bool evenly = vm_flag_member(L, LINE_ARG, "evenly");
    line.lapses = vm_flag_member(L, LINE_ARG, "lapses");
    lua_getfield(L, LINE_ARG, "amount");
    int64_t amount = vm_check_integer(L, -1, "amount"), total = 0;
    if ((amount == 0 && !replaces) || amount < -PRICE_MAX || amount > PRICE_MAX) {
        vm_rejectf(L, ERR_BADARG, "the line's amount is 0 or out of range");
    }
    if (evenly && amount < 0) {
        vm_rejectf(L, ERR_BADARG, "only a fee can be shared evenly");
    }
    line.kept = lua_getfield(L, LINE_ARG, "refundable") != LUA_TNIL && !lua_toboolean(L, -1);
    lua_getfield(L, LINE_ARG, "seats");
    int seats = lua_gettop(L);
    bool sets_price = vm_flag_member(L, LINE_ARG, "sets_price");
    bool is_usual = charge_is_usual(&line) && !sets_price;
    line.whole_order = amount > 0 && lua_isnil(L, seats) && !sets_price;

    struct terms t;
    uint32_t selected[ORDER_SEATS_MAX];
    int64_t shares[ORDER_SEATS_MAX];
    bool changed[ORDER_SEATS_MAX] = { false };
    const struct order *o = object_order(L, ORDER_ARG);
    terms_push_order(L, &t, o);
    int64_t price = o->price + (replaces ? drop_lines_like(&t, &line) : 0);
    price = price_with_items(o, price - items_total(order_items(o), 0));
    /* A hook may pass `order.seats` of an order that has only items. */
    uint32_t count = t.count > 0 ? terms_select(L, o, &t, seats, exact, selected) : 0;
    if (count == 0 && amount != 0) {
        vm_rejectf(L, ERR_CONFLICT, "the order has no ticket that a fee or discount could be for");
    }
    uint32_t paying = without_free(&t, selected, count);
    if (paying < count && (evenly || paying == 0)) {
        amount = proportion(amount, paying, count);
    }
    count = paying;
    int64_t most = price - lowest_price(o);
    for (uint32_t i = 0; i < count; i++) {
        int64_t cost = terms_ticket_total(&t, selected[i]);
        int64_t base = is_usual ? terms_usual_total(&t, selected[i]) : cost;
        shares[i] = evenly ? 1 : base;
        total += shares[i];
        most += base - cost;
    }
    total = total < most ? total : most;
    if (amount < 0 && -amount > total) {
        vm_rejectf(L, ERR_CONFLICT, "the discount can be at most %lld, not %lld", (long long)total,
                   (long long)-amount);
    }
    if (count > 0) {
        share_out(amount, shares, count);
    }
    price -= terms_total(&t, NULL);
    for (uint32_t i = 0; i < count && amount != 0; i++) {
        if (!sets_price) {
            terms_add_named(L, &t, selected[i], &line, shares[i]);
        } else if (shares[i] != 0) {
            terms_set_price(L, &t, selected[i], &line,
                            terms_ticket_total(&t, selected[i]) + shares[i]);
        }
        changed[selected[i]] = shares[i] != 0;
    }
    terms_cap(&t);
    return bill_finish_change(L, &t, changed, price + terms_total(&t, NULL));
}

/* Adds `sign` times what each ticket costs before its set price to that price. Between a call with
 * -1 and one with 1, the price thus follows the ticket's earlier lines. */
static void shift_set_prices(struct terms *t, int sign)
{
    for (struct ticket_terms *ticket = t->tickets; ticket < t->tickets + t->count; ticket++) {
        int64_t total = ticket->price;
        for (struct share *s = ticket->shares; s < ticket->shares + ticket->count; s++) {
            const struct charge *c = &t->charges.list[s->charge];
            total += c->named || c->included ? 0 : s->amount;
        }
        for (struct share *s = ticket->shares; s < ticket->shares + ticket->count; s++) {
            const struct charge *c = &t->charges.list[s->charge];
            if (c->sets_price) {
                s->set_price += sign * (total - terms_upgrade(t, ticket, c));
                s->set_price = sign > 0 && s->set_price < 0 ? 0 : s->set_price;
                break;
            }
            total += c->named ? s->amount : 0;
        }
    }
}

static int do_remove_line(lua_State *L)
{
    static const char *const names[] = { "text", NULL };
    (void)bill_begin_change(L, names, "tx:remove_line");
    struct span text = push_text(L, "text", CHARGE_TEXT_BYTES_MAX, false);
    struct span plugin = bill_push_plugin_source(L);
    const struct order *o = object_order(L, ORDER_ARG);
    struct terms t;
    terms_push_order(L, &t, o);
    int64_t adjustment = price_adjustment(L, o);
    shift_set_prices(&t, -1);
    bool found = false, has_dependents = false, has_discount = false;
    for (struct charge *c = t.charges.list; c < t.charges.list + t.charges.count; c++) {
        bool is_allowed = plugin.len == 0 || (c->named && span_eq(charge_source(c), plugin));
        bool is_placeholder = c->split_off && c->price == 0;
        if (is_allowed && span_eq(charge_text(c), text) && !charge_is_tax(c) && !is_placeholder) {
            /* The charge stays as a placeholder, so that a later change does not add it again. */
            found = c->split_off = true;
            has_dependents = has_dependents || !c->named;
            has_discount = has_discount || c->rate < 0 || (!c->named && c->price < 0);
            c->price = c->rate = 0;
        }
    }
    if (!found) {
        vm_rejectf(L, ERR_NOTFOUND, "the order has no fee or discount called '%.*s'%s",
                   SPAN_ARG(text), plugin.len > 0 ? " that this plugin has added" : "");
    }
    drop_marked_lines(&t);
    if (has_discount) {
        terms_compute(&t, NULL);
    } else if (has_dependents) {
        terms_compute_without_fee(&t);
    }
    terms_cap(&t);
    shift_set_prices(&t, 1);
    terms_cap(&t);
    bool changed[ORDER_SEATS_MAX] = { false };
    return bill_finish_change(L, &t, changed,
                              price_with_items(o, terms_total(&t, NULL) + adjustment));
}

static int tx_add_line(lua_State *L)
{
    return hooks_ignore_change(L, /*is_item=*/false) ? 1 : do_add_line(L);
}
static int tx_remove_line(lua_State *L)
{
    return hooks_ignore_change(L, /*is_item=*/false) ? 1 : do_remove_line(L);
}

const luaL_Reg tx_bill_methods[] = {
    { "bill", tx_bill },
    { "terms", tx_terms },
    { "return_fees", tx_return_fees },
    { "add_line", tx_add_line },
    { "remove_line", tx_remove_line },
    { "waive_price", tx_waive_price },
    { "correct_tax", tx_correct_tax },
    { "add_item", tx_add_item },
    { "item_counts", tx_item_counts },
    { NULL, NULL },
};
