/* Adds items to orders and removes them. The store checks their stock. */
#include "policy/tx/orders/item_changes.h"

#include <lauxlib.h>
#include <math.h>

#include "base/text.h"
#include "policy/objects/orders/order_lines.h"
#include "policy/tx/orders/fields/field_changes.h"
#include "policy/tx/orders/money/order_money.h"
#include "policy/tx/orders/money/tx_bill.h"
#include "policy/tx/orders/prices/party_price.h"
#include "policy/vm/vm_values.h"

/* Cuts "plugin:NAME", which is ASCII, to the length of a source. */
static struct span plugin_part(struct span source)
{
    return span_make(source.data,
                     source.len < CHARGE_SOURCE_BYTES_MAX ? source.len : CHARGE_SOURCE_BYTES_MAX);
}

/* ---- Reading new items ---- */

/* Raises an error unless the value at `table` is a table that has no keys but `names`. */
static void check_keys(lua_State *L, int table, const char *const *names, const char *what)
{
    vm_check_type(L, table, LUA_TTABLE, what);
    for (lua_pushnil(L); vm_fields_next(L, table, names, what) >= 0;) {
        lua_pop(L, 1);
    }
}

/* Returns the member `name`, which stays on the stack. If it is nil, returns `fallback`, unless
 * that is NULL. [-0, +1] */
static struct span push_text(lua_State *L, int table, const char *name, size_t bytes_max,
                             const char *fallback)
{
    if (lua_getfield(L, table, name) == LUA_TNIL && fallback != NULL) {
        return span_of(fallback);
    }
    struct span text = vm_check_span(L, -1, name);
    if (text.len == 0 || text.len > bytes_max || !text_is_utf8(text)) {
        vm_rejectf(L, ERR_BADARG, "an item's %s must be UTF-8 text of 1 to %zu bytes", name,
                   bytes_max);
    }
    return text;
}

static int64_t read_number(lua_State *L, int table, const char *name, int64_t min, int64_t max)
{
    lua_getfield(L, table, name);
    int64_t n = vm_check_integer(L, -1, name);
    if (n < min || n > max) {
        vm_rejectf(L, ERR_BADARG, "an item's %s must be between %lld and %lld", name,
                   (long long)min, (long long)max);
    }
    lua_pop(L, 1);
    return n;
}

static bool has_member(lua_State *L, int table, const char *name)
{
    bool has = lua_getfield(L, table, name) != LUA_TNIL;
    lua_pop(L, 1);
    return has;
}

/* [-0, +2] */
static struct item_tax push_tax(lua_State *L, int table)
{
    static const char *const names[] = { "name", "percent", "included", "base", "amount", NULL };
    check_keys(L, table, names, "an item's tax");
    struct item_tax tax = { .included = vm_flag_member(L, table, "included") };
    tax.name = push_text(L, table, "name", CHARGE_TEXT_BYTES_MAX, NULL);
    double rate = lua_getfield(L, table, "percent") == LUA_TNUMBER ? lua_tonumber(L, -1) * 1000 : 0;
    if (!(rate >= 0.5 && rate <= BILL_FULL_RATE) || fabs(rate - floor(rate + 0.5)) > 1e-6) {
        vm_rejectf(L, ERR_BADARG,
                   "a tax's percent must be above 0 and up to 100, with at most three decimals");
    }
    tax.rate = (int32_t)floor(rate + 0.5);
    return tax;
}

/* Leaves the texts of the taxes on the stack. */
static void push_taxes(lua_State *L, int table, struct sold_item *item)
{
    if (lua_getfield(L, table, "taxes") == LUA_TNIL) {
        return;
    }
    int list = lua_gettop(L);
    vm_check_type(L, list, LUA_TTABLE, "taxes");
    while (lua_rawgeti(L, list, item->taxes_count + 1) != LUA_TNIL) {
        if (item->taxes_count == ITEM_TAXES_MAX) {
            vm_rejectf(L, ERR_TOOBIG, "an item can have at most %d taxes", ITEM_TAXES_MAX);
            return;
        }
        item->taxes[item->taxes_count++] = push_tax(L, lua_gettop(L));
    }
    lua_pushnil(L);
    if (item->taxes_count == 0 && lua_next(L, list) != 0) {
        vm_script_error(L, "an item's taxes must be a list of taxes");
    }
}

/* Leaves the item's texts on the stack. */
static void push_item(lua_State *L, int table, struct sold_item *item)
{
    /* `total` is accepted so that an element of order.items can be added again. */
    static const char *const names[] = { "item",      "text",  "price",  "count",
                                         "currency",  "event", "source", "refundable",
                                         "gift_card", "taxes", "total",  NULL };
    luaL_checkstack(L, 3 * ITEM_TAXES_MAX + LUA_MINSTACK, NULL);
    check_keys(L, table, names, "an item");
    *item = (struct sold_item){ .id = push_text(L, table, "item", ITEM_ID_BYTES_MAX, NULL) };
    if (!text_is_id(item->id)) {
        vm_rejectf(L, ERR_BADARG, "the item's ID is not valid");
    }
    item->text = push_text(L, table, "text", CHARGE_TEXT_BYTES_MAX, NULL);
    item->event = push_text(L, table, "event", ID_BYTES_MAX, "");
    struct span plugin = bill_push_plugin_source(L);
    item->source = push_text(L, table, "source", CHARGE_SOURCE_BYTES_MAX, "policy");
    if (plugin.len > 0) {
        lua_getfield(L, 1, "add_item"); /* Raises unless the plugin has declared the method. */
        item->source = plugin_part(plugin);
    }
    item->count =
        has_member(L, table, "count") ? read_number(L, table, "count", 1, ITEM_COUNT_MAX) : 1;
    item->price = read_number(L, table, "price", 0, PRICE_MAX / item->count);
    if (has_member(L, table, "refundable") && !vm_flag_member(L, table, "refundable")) {
        item->flags = ITEM_NOT_REFUNDABLE;
    }
    push_taxes(L, table, item);
    if (!vm_flag_member(L, table, "gift_card")) {
        return;
    }
    if (plugin.len > 0) {
        vm_rejectf(L, ERR_NOPERM, "a plugin cannot issue a gift card");
    }
    if (item->flags != 0 || item->taxes_count > 0 || item->event.len > 0 || item->price == 0) {
        vm_rejectf(L, ERR_BADARG,
                   "a gift card has a price, is refundable, and has no tax or event");
    }
    item->flags = ITEM_GIFT_CARD;
}

/* Raises CONFLICT if the order's currency, which is the string at stack index `slot`, differs from
 * `currency`. An empty one is replaced. */
static void join_currency(lua_State *L, int slot, struct span currency, struct span id)
{
    struct span own = vm_to_span(L, slot);
    if (own.len == 0) {
        vm_push_span(L, currency);
        lua_replace(L, slot);
    } else if (currency.len > 0 && !span_eq(own, currency)) {
        vm_rejectf(L, ERR_CONFLICT, "item %.*s is sold in %.*s, but the order is in %.*s",
                   SPAN_ARG(id), SPAN_ARG(currency), SPAN_ARG(own));
    }
}

/* Reads the item at `table`, and appends its row to the string at stack index `rows`. Returns the
 * item's event or NULL. [-0, +0] */
static const struct event *append_item(lua_State *L, int table, int rows, int currency)
{
    struct sold_item item;
    int top = lua_gettop(L);
    push_item(L, table, &item);
    join_currency(L, currency, push_text(L, table, "currency", 3, ""), item.id);
    const struct event *ev = item.event.len > 0 ? store_event(vm_store(L), item.event) : NULL;
    if (ev != NULL) {
        join_currency(L, currency, ev->currency, item.id);
    } else if (item.event.len > 0) {
        vm_rejectf(L, ERR_NOTFOUND, "event %.*s does not exist", SPAN_ARG(item.event));
    }
    struct buf *out = &vm_of(L)->scratch;
    buf_clear(out);
    buf_put(out, lua_tostring(L, rows), lua_rawlen(L, rows));
    sold_item_put(out, &item);
    vm_push_span(L, fields_built(L, out));
    lua_replace(L, rows);
    lua_settop(L, top);
    return ev;
}

static void put_origin(struct buf *out, struct span currency, struct span ruleset)
{
    struct order_row row = { .text = { [ORIGIN_CURRENCY] = currency, [ORIGIN_RULESET] = ruleset } };
    order_row_put(out, ORDER_ORIGIN, &row);
}

static size_t count_rows(struct span items)
{
    struct sold_item item;
    size_t count = 0;
    while (sold_item_next(&items, &item)) {
        count++;
    }
    return count;
}

/* The grouped lines of an order have room for BILL_TAXES_MAX taxes of items. */
static void check_tax_count(lua_State *L, struct span items)
{
    struct item_tax seen[BILL_TAXES_MAX];
    struct sold_item item;
    uint32_t count = 0;
    while (sold_item_next(&items, &item)) {
        for (const struct item_tax *tax = item.taxes; tax < item.taxes + item.taxes_count; tax++) {
            uint32_t i = 0;
            while (i < count && (seen[i].rate != tax->rate || seen[i].included != tax->included ||
                                 !span_eq(seen[i].name, tax->name))) {
                i++;
            }
            if (i == BILL_TAXES_MAX) {
                vm_rejectf(L, ERR_TOOBIG, "an order's items can have at most %d different taxes",
                           BILL_TAXES_MAX);
                return;
            }
            seen[i] = *tax;
            count += i == count;
        }
    }
}

struct span items_push_added(lua_State *L, int list, const struct order *o,
                             const struct place *places, uint32_t count)
{
    vm_check_type(L, list, LUA_TTABLE, "items");
    size_t added = lua_rawlen(L, list);
    if (added == 0) {
        lua_pushnil(L);
        if (lua_next(L, list) != 0) {
            vm_script_error(L, "items must be a list of items");
        }
        lua_pushnil(L);
        return SPAN_EMPTY;
    }
    if (count_rows(order_items(o)) + added > ORDER_ITEMS_MAX) {
        vm_rejectf(L, ERR_TOOBIG, "an order can have at most %d lines of items", ORDER_ITEMS_MAX);
    }
    const struct event *home = count > 0 ? vm_event(L, places[0].event) : NULL;
    int rows = lua_gettop(L) + 1, currency = rows + 1, ruleset = rows + 2;
    vm_push_span(L, order_items(o));
    vm_push_span(L, o != NULL ? order_currency(vm_store(L), o)
                              : (home != NULL ? home->currency : SPAN_EMPTY));
    /* The ruleset of productions has the policy's hooks, and always accepts gift cards. */
    vm_push_span(L,
                 o != NULL ? order_origin(o).text[ORIGIN_RULESET] : span_of(PRODUCTIONS_RULESET));
    uint32_t home_number = home != NULL ? home->number : 0;
    for (size_t i = 1; i <= added; i++, lua_pop(L, 1)) {
        lua_rawgeti(L, list, (lua_Integer)i);
        const struct event *ev = append_item(L, lua_gettop(L), rows, currency);
        home_number = home_number == 0 && ev != NULL && o == NULL ? ev->number : home_number;
    }
    check_tax_count(L, vm_to_span(L, rows));
    struct span set = home_number != 0 ? vm_event(L, home_number)->ruleset : vm_to_span(L, ruleset);
    struct buf *patch = &vm_of(L)->scratch;
    buf_clear(patch);
    buf_put_u8(patch, ORDER_ITEMS);
    buf_put_span(patch, vm_to_span(L, rows));
    size_t start = order_field_begin(patch, ORDER_ORIGIN);
    put_origin(patch, vm_to_span(L, currency), set);
    order_field_end(patch, start);
    lua_settop(L, rows - 1);
    vm_push_span(L, fields_built(L, patch));
    return vm_to_span(L, -1);
}

/* ---- Removing items ---- */

/* Lowers `counts` by the items that the table at `table` selects, newest first. A plugin selects
 * only its own. */
static void select_items(lua_State *L, int table, const struct sold_item *all, int64_t *counts,
                         size_t rows)
{
    static const char *const names[] = { "item", "event", "price", "count", NULL };
    check_keys(L, table, names, "a selection of items");
    struct span id = push_text(L, table, "item", ID_BYTES_MAX, "");
    struct span event = push_text(L, table, "event", ID_BYTES_MAX, "");
    int64_t price =
        has_member(L, table, "price") ? read_number(L, table, "price", 0, PRICE_MAX) : -1;
    struct span plugin = plugin_part(bill_push_plugin_source(L));
    bool has_count = has_member(L, table, "count");
    int64_t want = has_count ? read_number(L, table, "count", 1, INT32_MAX) : INT32_MAX, found = 0;
    for (size_t i = rows; i-- > 0;) {
        if ((id.len == 0 || span_eq(all[i].id, id)) && (price < 0 || all[i].price == price) &&
            (event.len == 0 || span_eq(all[i].event, event)) &&
            (plugin.len == 0 || span_eq(all[i].source, plugin))) {
            int64_t part = counts[i] < want - found ? counts[i] : want - found;
            counts[i] -= part;
            found += part;
        }
    }
    if (found == 0) {
        vm_rejectf(L, ERR_NOTFOUND, "the order has no %s %.*s%s", id.len > 0 ? "item" : "such item",
                   SPAN_ARG(id), price >= 0 ? " at this price" : "");
    } else if (has_count && found < want) {
        vm_rejectf(L, ERR_NOTFOUND, "the order has only %lld of item %.*s", (long long)found,
                   SPAN_ARG(id));
    }
}

struct span items_push_remaining(lua_State *L, int list, const struct order *o)
{
    struct sold_item all[ORDER_ITEMS_MAX];
    int64_t counts[ORDER_ITEMS_MAX];
    size_t rows = 0;
    vm_check_type(L, list, LUA_TTABLE, "items");
    if (lua_rawlen(L, list) == 0) {
        vm_rejectf(L, ERR_BADARG, "no items were given");
    }
    vm_push_span(L, order_items(o));
    int top = lua_gettop(L);
    struct span items = vm_to_span(L, top);
    for (; rows < ORDER_ITEMS_MAX && sold_item_next(&items, &all[rows]); rows++) {
        counts[rows] = all[rows].count;
    }
    for (lua_Integer i = 1; lua_rawgeti(L, list, i) != LUA_TNIL; i++, lua_settop(L, top)) {
        select_items(L, top + 1, all, counts, rows);
    }
    struct buf *out = &vm_of(L)->scratch;
    buf_clear(out);
    for (size_t i = 0; i < rows; i++) {
        all[i].count = counts[i];
        if (counts[i] > 0) {
            sold_item_put(out, &all[i]);
        }
    }
    lua_settop(L, top - 1);
    vm_push_span(L, fields_built(L, out));
    return vm_to_span(L, -1);
}

/* Sets the price first, because an order from an earlier release then opens its bill with its old
 * contents. Watchers notice the amendment even if the price stays the same. */
static void change_price(lua_State *L, struct span id, struct span items)
{
    const struct order *o = vm_order(L, id);
    int64_t price = o->price + items_total(items, 0) - items_total(order_items(o), 0);
    struct effect f = {
        .kind = EFFECT_AMEND, .id = id, .set = SET_PRICE, .price = price < 0 ? 0 : price
    };
    do_effect(L, &f);
}

void items_keep(lua_State *L, struct span id, struct span remaining)
{
    change_price(L, id, remaining);
    field_save(L, id, ORDER_ITEMS, remaining);
}

void items_save_origin(lua_State *L, struct span id)
{
    const struct order *o = vm_order(L, id);
    if (order_live(o) && o->places_count > 0 && order_items(o).len > 0) {
        struct buf *row = &vm_of(L)->scratch;
        buf_clear(row);
        put_origin(row, order_currency(vm_store(L), o), vm_event(L, o->places[0].event)->ruleset);
        field_save(L, id, ORDER_ORIGIN, fields_built(L, row));
    }
}

static bool has_had_items(lua_State *L, struct span id)
{
    const struct order *o = store_order(vm_store(L), id);
    return o != NULL && order_fields_find(order_fields(o), ORDER_ORIGIN).len > 0;
}

/* Calls a function of an interface in lua/engine/order_features.lua, if the order has ever had an
 * item. Returns its result, or 0. */
static int64_t call_feature(lua_State *L, struct span id, const char *interface,
                            const char *function)
{
    if (!has_had_items(L, id)) {
        return 0;
    }
    vm_push_builtin_function(L, "engine.order_features", interface);
    lua_getfield(L, -1, function);
    lua_remove(L, -2);
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
    object_push_order(L, id);
    lua_call(L, 2, 1);
    int64_t result = lua_tointeger(L, -1);
    lua_pop(L, 1);
    return result;
}

void items_follow(lua_State *L, struct span id)
{
    (void)call_feature(L, id, "cards", "follow_items");
}

void items_return_card_money(lua_State *L, struct span id)
{
    (void)call_feature(L, id, "cards", "return_money");
}

int64_t items_spent(lua_State *L, struct span id) { return call_feature(L, id, "items", "spent"); }

int64_t items_in_use(lua_State *L, struct span id)
{
    return call_feature(L, id, "items", "in_use");
}

void items_announce(lua_State *L, struct span id, const char *name)
{
    if (has_had_items(L, id)) {
        vm_push_builtin_function(L, "engine.active_plugins", "announce");
        lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->tx);
        object_push_order(L, id);
        lua_pushstring(L, name);
        lua_call(L, 3, 0);
    }
}

/* ---- Methods ---- */

static int do_add_item(lua_State *L)
{
    enum { ORDER_ARG = 2, ITEM_ARG, LIST };
    object_check_tx(L);
    lua_settop(L, ITEM_ARG);
    struct span id = money_check_order_id(L);
    lua_createtable(L, 1, 0);
    vm_check_type(L, ITEM_ARG, LUA_TTABLE, "the item");
    lua_pushvalue(L, ITEM_ARG);
    lua_rawseti(L, LIST, 1);
    const struct order *o = object_order(L, ORDER_ARG);
    if (!order_live(o)) {
        vm_rejectf(L, o->status == ORDER_EXPIRED ? ERR_EXPIRED : ERR_CONFLICT, "order %.*s is %s",
                   SPAN_ARG(id), order_status_name(o->status));
    }
    struct span patch = items_push_added(L, LIST, o, o->places, o->places_count);
    int64_t price_before = vm_order(L, id)->price;
    change_price(L, id, order_fields_find(patch, ORDER_ITEMS));
    fields_save(L, id, patch, /*booked_ms=*/0);
    items_follow(L, id);
    money_settle_item(L, id, price_before);
    object_push_order(L, id);
    return 1;
}

int tx_add_item(lua_State *L)
{
    return hooks_ignore_change(L, /*is_item=*/true) ? 1 : do_add_item(L);
}

int tx_item_counts(lua_State *L)
{
    object_check_tx(L);
    struct customer_use use = store_item_use(vm_store(L), vm_check_span(L, 2, "the item's ID"));
    lua_pushinteger(L, use.held);
    lua_pushinteger(L, use.booked);
    return 2;
}
