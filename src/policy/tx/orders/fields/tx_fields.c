/* The `tx` methods that read and write the optional fields of orders. field_values.h describes how
 * the fields look in Lua. */
#include <lauxlib.h>

#include "base/hash.h"
#include "base/text.h"
#include "policy/objects/orders/field_values.h"
#include "policy/objects/orders/order_tickets.h"
#include "policy/rules/rules.h"
#include "policy/rules/ticket_changes.h"
#include "policy/tx/orders/fields/field_changes.h"
#include "policy/tx/orders/fields/guest_links.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"
#include "store/guest_keys.h"

/* The size limit, in bytes, of a field that a script writes. */
#define FIELD_BYTES_MAX (64 * 1024)

/* Replaces the value on top of the stack with the contents of the scratch buffer, and returns that
 * string. [-1, +1] */
static struct span replace_with_scratch(lua_State *L)
{
    vm_push_span(L, fields_built(L, &vm_of(L)->scratch));
    lua_replace(L, -2);
    return vm_to_span(L, -1);
}

/* Sets column `i` of `row` to the Lua value on top of the stack. Does nothing if the value is nil.
 * Text and JSON are not copied: row->text[i] points to a Lua string, which is left on top of the
 * stack. [-1, +1] */
static void read_column(lua_State *L, const struct order_column *column, struct order_row *row,
                        unsigned i)
{
    if (lua_isnil(L, -1)) {
        return;
    }
    if (column->type == COLUMN_JSON) {
        buf_clear(&vm_of(L)->scratch);
        lua_json_encode(L, lua_gettop(L), &vm_of(L)->scratch, NULL);
        row->text[i] = replace_with_scratch(L);
    } else if (column->type == COLUMN_TEXT) {
        row->text[i] = vm_check_span(L, -1, column->name);
    } else {
        row->number[i] = vm_check_integer(L, -1, column->name);
    }
}

/* Raises an error if the table at `index` has a key that is not a column of the order field
 * `def`. */
static void check_column_names(lua_State *L, int index, const struct order_field_def *def)
{
    const char *names[ORDER_COLUMNS_MAX + 1]; /* The column names, followed by NULL. */
    for (unsigned i = 0; i <= ORDER_COLUMNS_MAX; i++) {
        names[i] = def->columns[i].name;
    }
    vm_check_type(L, index, LUA_TTABLE, def->name);
    lua_pushnil(L);
    while (vm_fields_next(L, index, names, def->name) >= 0) {
        lua_pop(L, 1);
    }
}

/* Encodes the Lua value on top of the stack as one record (a row of columns) of the optional order
 * field that `tag` identifies. Replaces the value with the encoded string, and returns that string.
 * [-1, +1] */
static struct span encode_row(lua_State *L, enum order_field tag)
{
    const struct order_field_def *def = order_field_def(tag);
    struct order_row row = { 0 };
    int value = lua_gettop(L);
    luaL_checkstack(L, ORDER_COLUMNS_MAX + LUA_MINSTACK, NULL);
    if (def->columns[1].name == NULL) { /* A record with one column is given as a plain value. */
        read_column(L, &def->columns[0], &row, 0);
    } else {
        check_column_names(L, value, def);
        for (unsigned i = 0; def->columns[i].name != NULL; i++) {
            lua_pushstring(L, def->columns[i].name);
            lua_rawget(L, value);
            read_column(L, &def->columns[i], &row, i);
        }
    }
    buf_clear(&vm_of(L)->scratch);
    order_row_put(&vm_of(L)->scratch, tag, &row);
    lua_settop(L, value);
    return replace_with_scratch(L);
}

static bool is_nothing(lua_State *L, int index)
{
    if (!lua_istable(L, index)) {
        return !lua_toboolean(L, index);
    }
    index = lua_absindex(L, index);
    lua_pushnil(L);
    bool empty = lua_next(L, index) == 0;
    lua_pop(L, empty ? 0 : 2); /* lua_next() pushed a key and a value, if it found any. */
    return empty;
}

/* Raises BADARG unless every key of the table at `index` is an integer from 1 to `tickets`. */
static void check_ticket_numbers(lua_State *L, int index, uint32_t tickets, const char *what)
{
    for (lua_pushnil(L); lua_next(L, index); lua_pop(L, 1)) {
        lua_Integer n = lua_isinteger(L, -2) ? lua_tointeger(L, -2) : 0; /* The key is at -2. */
        if (n < 1 || n > tickets) {
            vm_rejectf(L, ERR_BADARG, "%s must be a list with one element per ticket, at most %u",
                       what, tickets);
        }
    }
}

/* Encodes the Lua list at `index` into the scratch buffer, as the value of the order field `tag`.
 * The field is either a plain list of records, or has one optional record per ticket.
 * `ticket_count` is the number of tickets in the order. Leaves two temporary values on the stack.
 * [-0, +2] */
static void encode_rows(lua_State *L, int index, enum order_field tag, uint32_t ticket_count)
{
    const struct order_field_def *def = order_field_def(tag);
    bool per_ticket = def->shape == SHAPE_TICKETS;
    vm_check_type(L, index, LUA_TTABLE, def->name);
    if (per_ticket) {
        check_ticket_numbers(L, index, ticket_count, def->name);
    }
    size_t count = per_ticket ? ticket_count : lua_rawlen(L, index);
    struct span *rows = lua_newuserdatauv(L, count * sizeof *rows, 0);
    lua_newtable(L); /* Keeps the encoded records alive. */
    for (size_t i = 0; i < count; i++) {
        lua_rawgeti(L, index, (lua_Integer)i + 1);
        /* encode_row() replaces the record on the stack with its encoded string. Store that string
         * in the new table, so that rows[i] stays valid. */
        rows[i] = per_ticket && is_nothing(L, -1) ? SPAN_EMPTY : encode_row(L, tag);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    struct buf *out = &vm_of(L)->scratch;
    buf_clear(out);
    if (per_ticket) {
        order_tickets_put(out, rows, ticket_count);
    }
    for (size_t i = 0; !per_ticket && i < count; i++) {
        buf_put(out, rows[i].data, rows[i].len);
    }
}

/* Encodes the Lua value at `index` for the optional field `tag` of the order at stack index 2.
 * Returns the encoding, which is empty for nil, false or an empty table. Pushes one value, which
 * keeps the encoding alive. [-0, +1] */
static struct span push_encoded(lua_State *L, int index, enum order_field tag)
{
    const struct order *o = object_order(L, 2);
    const struct order_field_def *def = order_field_def(tag);
    int top = lua_gettop(L);
    lua_pushvalue(L, index);
    if (is_nothing(L, index)) {
        return SPAN_EMPTY;
    }
    struct span value;
    if (def->shape == SHAPE_ROW) {
        value = encode_row(L, tag);
    } else {
        encode_rows(L, index, tag, places_tickets(o->places, o->places_count));
        lua_settop(L, top + 1); /* Pop the temporary values that encode_rows() left. */
        value = replace_with_scratch(L);
    }
    if (value.len > FIELD_BYTES_MAX) {
        vm_rejectf(L, ERR_TOOBIG, "%s: %zu bytes exceed the limit of %d", def->name, value.len,
                   FIELD_BYTES_MAX);
    }
    return value;
}

/* Stores the encoded `value` as the field `tag` of the order at stack index 2, and pushes the
 * order. [-0, +1] */
static void save_and_push_order(lua_State *L, enum order_field tag, struct span value)
{
    /* Use the pushed object's copy of the ID, which stays valid when the stored order changes. */
    object_push_order(L, order_id(object_order(L, 2)));
    const struct object *order = object_check(L, -1, OBJECT_ORDER);
    field_save(L, span_make(order->id, order->id_len), tag, value);
}

/* Returns the tag of the optional order field whose name is at stack index `index`. Raises an error
 * if there is no such field. Tags start at 1, and some numbers are unused. */
static enum order_field check_field_name(lua_State *L, int index)
{
    struct span name = vm_check_span(L, index, "the field's name");
    unsigned tag = ORDER_FIELDS_END - 1;
    while (tag > 0 &&
           (order_field_def(tag) == NULL || !span_is(name, order_field_def(tag)->name))) {
        tag--;
    }
    luaL_argcheck(L, tag > 0, index, "orders have no such field");
    return tag;
}

/* tx:order_field(order, name) returns the value of an optional field. */
static int tx_order_field(lua_State *L)
{
    object_check_tx(L);
    field_push(L, object_order(L, 2), check_field_name(L, 3));
    return 1;
}

/* tx:personal_fields([trait]) returns the names of the order fields that hold personal data. The
 * trait "shown" or "per_ticket" selects some of them. */
static int tx_personal_fields(lua_State *L)
{
    enum { ALL, SHOWN, PER_TICKET };
    static const char *const traits[] = { "all", "shown", "per_ticket", NULL };
    object_check_tx(L);
    int trait = luaL_checkoption(L, 2, "all", traits);
    unsigned flags = ERASED_BY_FORGET | (trait == SHOWN ? SHOWN_WITH_ORDER : 0);
    lua_Integer count = 0;
    lua_newtable(L);
    for (unsigned tag = 0; (tag = order_field_next(tag, flags)) != 0;) {
        if (trait != PER_TICKET || order_field_def(tag)->shape == SHAPE_TICKETS) {
            lua_pushstring(L, order_field_def(tag)->name);
            lua_rawseti(L, -2, ++count);
        }
    }
    return 1;
}

/* tx:set_order_field(order, name, value) replaces an optional field and returns the order. */
static int tx_set_order_field(lua_State *L)
{
    object_check_tx(L);
    lua_settop(L, 4); /* Stack: 1 = tx, 2 = order, 3 = name, 4 = value. */
    enum order_field tag = check_field_name(L, 3);
    struct span encoded_value = push_encoded(L, 4, tag);
    if (encoded_value.len > 0 && store_feature_level(vm_store(L)) < order_field_def(tag)->level) {
        vm_rejectf(L, ERR_CONFLICT,
                   "an order cannot store these %s while a node runs an older version",
                   order_field_def(tag)->name);
    }
    save_and_push_order(L, tag, encoded_value);
    return 1;
}

/* tx:set_contact(order, {name=, email=, phone=, language=}|nil) replaces the contact details and
 * returns the order. */
static int tx_set_contact(lua_State *L)
{
    object_check_tx(L);
    lua_settop(L, 3);
    struct span value = push_encoded(L, 3, ORDER_CONTACT), unread = value;
    const struct order_column *columns = order_field_def(ORDER_CONTACT)->columns;
    struct order_row row;
    bool has_details = false;
    (void)order_row_next(ORDER_CONTACT, &unread, &row);
    for (unsigned i = 0; columns[i].name != NULL; i++) {
        /* The length limit for email addresses applies to every contact detail. */
        if (row.text[i].len > CONTACT_EMAIL_BYTES_MAX || !text_is_utf8(row.text[i])) {
            vm_rejectf(L, ERR_BADARG, "contact: %s must be UTF-8 text of at most %d bytes",
                       columns[i].name, CONTACT_EMAIL_BYTES_MAX);
        }
        has_details = has_details || row.text[i].len > 0;
    }
    struct span address = links_push_address(L, object_order(L, 2));
    save_and_push_order(L, ORDER_CONTACT, has_details ? value : SPAN_EMPTY);
    const struct object *order = object_check(L, -1, OBJECT_ORDER);
    links_check_address(L, span_make(order->id, order->id_len), address);
    return 1;
}

/* Whoever has the old tickets may also have the link that would fetch the new ones. */
static int tx_reissue_and_revoke(lua_State *L)
{
    (void)tx_reissue(L);
    const struct object *order = object_check(L, -1, OBJECT_ORDER);
    links_revoke(L, span_make(order->id, order->id_len), "reissued");
    return 1;
}

/* tx:set_answers(order, order_answers, ticket_answers) replaces the buyer's answers to the checkout
 * questions, and returns the order. If an argument is nil, the corresponding answers stay
 * unchanged. */
static int tx_set_answers(lua_State *L)
{
    enum { SLOT_ORDER_ANSWERS = 3, SLOT_TICKET_ANSWERS };
    object_check_tx(L);
    lua_settop(L, SLOT_TICKET_ANSWERS);
    if (!lua_isnil(L, SLOT_ORDER_ANSWERS)) {
        vm_check_type(L, SLOT_ORDER_ANSWERS, LUA_TTABLE, "the order's answers");
    }
    /* Encode both lists of answers before storing either, so that an encoding error leaves the
     * order unchanged. */
    struct span answers = push_encoded(L, SLOT_ORDER_ANSWERS, ORDER_ANSWERS);
    struct span ticket_answers = push_encoded(L, SLOT_TICKET_ANSWERS, ORDER_TICKET_ANSWERS);
    if (!lua_isnil(L, SLOT_ORDER_ANSWERS)) {
        save_and_push_order(L, ORDER_ANSWERS, answers);
    }
    if (!lua_isnil(L, SLOT_TICKET_ANSWERS)) {
        save_and_push_order(L, ORDER_TICKET_ANSWERS, ticket_answers);
    }
    object_push_order(L, order_id(object_order(L, 2)));
    return 1;
}

/* tx:guest_key(customer) returns a key, signed with the cluster's secret, that identifies a guest
 * of the shop. It returns nil if the customer is not a guest, or if the cluster has no secret
 * yet. */
static int tx_guest_key(lua_State *L)
{
    char key[GUEST_KEY_BYTES + 1];
    object_check_tx(L);
    bool is_guest = store_guest_key(vm_store(L), vm_check_span(L, 2, "the customer"), key);
    lua_pushstring(L, is_guest ? key : NULL);
    return 1;
}

/* tx:derive(text) returns the HMAC-SHA256 of `text` (32 bytes), computed with the cluster's secret
 * ticket key. */
static int tx_derive(lua_State *L)
{
    unsigned char derived[SHA256_BYTES];
    object_check_tx(L);
    struct span secret = store_record(vm_store(L), span_of(TICKET_KEY_RECORD));
    struct span text = vm_check_span(L, 2, "the text");
    if (secret.len == 0) { /* A read can come before a new cluster's first entry. */
        vm_rejectf(L, ERR_NOTREADY, "the cluster has not created its secret yet");
    }
    if (!hash_hmac_sha256(secret.data, secret.len, text.data, text.len, derived)) {
        return luaL_error(L, "not enough memory");
    }
    lua_pushlstring(L, (const char *)derived, sizeof derived);
    return 1;
}

const luaL_Reg tx_field_methods[] = {
    { "order_field", tx_order_field },
    { "personal_fields", tx_personal_fields },
    { "set_order_field", tx_set_order_field },
    { "set_contact", tx_set_contact },
    { "set_answers", tx_set_answers },
    { "ticket", tx_ticket },
    { "reissue", tx_reissue_and_revoke },
    { "guest_key", tx_guest_key },
    { "derive", tx_derive },
    { NULL, NULL },
};
