/* Converts a command's return value into the JSON response. It also records the response's most
 * important values as "facts", which C code can read without parsing the JSON
 * (command/answer_facts.h). */
#include "policy/response/response.h"

#include <string.h>

#include "base/json.h"
#include "command/answer_facts.h"
#include "policy/response/response_json.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_values.h"

/* Copies an order ID into the VM's storage for the response, and points `*to` at the copy. `slot`
 * is 0 for the response's first order and 1 for its second. */
static void record_order_id(struct policy *p, struct span *to, int slot, struct span id)
{
    memcpy(p->response_ids[slot], id.data, id.len);
    *to = span_make(p->response_ids[slot], id.len);
}

void response_put_order_facts(struct buf *facts, const struct order *o)
{
    uint64_t seats = 0;
    for (uint32_t i = 0; i < o->places_count; i++) {
        seats += o->places[i].count;
    }
    facts_put_text(facts, FACT_ORDER, order_id(o));
    facts_put_text(facts, FACT_CUSTOMER, order_customer(o));
    facts_put_number(facts, FACT_ORDER_STATE,
                     o->status == ORDER_HELD     ? FACT_ORDER_HELD
                     : o->status == ORDER_BOOKED ? FACT_ORDER_BOOKED
                                                 : FACT_ORDER_OTHER);
    facts_put_number(facts, FACT_EXPIRES_MS, o->expires_ms);
    facts_put_number(facts, FACT_SEATS, seats);
}

/* Records the details of the order `id` in the response's facts (values that C code can read
 * without parsing the JSON). If the order does not exist, only the ID is recorded. This is for
 * commands that return a table of the form {order = id, ...}. */
static void put_named_order_facts(struct policy *p, struct span id)
{
    const struct order *o = store_order(p->store, id);
    if (o != NULL) {
        response_put_order_facts(&p->out->facts, o);
    } else {
        facts_put_text(&p->out->facts, FACT_ORDER, id);
    }
}

/* Adds the command that fetches the next page to the response's metadata (`facts`). Does nothing
 * unless the Lua list at `index` ends with the row { more = true, next = COMMAND }. [-0, +0] */
static void put_list_facts(lua_State *L, int index, struct buf *facts)
{
    int top = lua_gettop(L);
    if (lua_rawgeti(L, index, (lua_Integer)lua_rawlen(L, index)) == LUA_TTABLE) {
        lua_pushliteral(L, "more");
        bool has_more = lua_rawget(L, top + 1) == LUA_TBOOLEAN && lua_toboolean(L, -1);
        lua_pushliteral(L, "next");
        if (lua_rawget(L, top + 1) == LUA_TSTRING && has_more) {
            facts_put_text(facts, FACT_NEXT, vm_to_span(L, -1));
        }
    }
    lua_settop(L, top);
}

/* Returns whether the JSON form of the Lua object at `stack_position` ends with the log index (the
 * JSON member "index"). An order or event has that member unless `log_index` is 0. [-0, +0] */
static bool ends_with_index(lua_State *L, int stack_position, uint64_t log_index)
{
    const struct object *json = object_test(L, stack_position, OBJECT_JSON);
    if (json != NULL) { /* The object is already JSON text, and `number` records how it ends. */
        return json->number == JSON_ENDS_WITH_INDEX;
    }
    return log_index > 0 && (object_test(L, stack_position, OBJECT_ORDER) != NULL ||
                             object_test(L, stack_position, OBJECT_EVENT) != NULL);
}

/* Copies up to two order IDs from a command's result table to out->order and out->order2. The IDs
 * are stored with the result, so that a retry of the request returns the same orders. The IDs come
 * from the table's field "order" or, if there is none, from the first two elements of its field
 * "orders". `index` is the table's stack position. */
static void record_order_members(lua_State *L, int index, struct policy_response *out)
{
    struct policy *p = vm_of(L);
    lua_pushliteral(L, "order");
    lua_rawget(L, index);
    const struct object *o = object_test(L, -1, OBJECT_ORDER);
    if (o != NULL) {
        record_order_id(p, &out->order, /*slot=*/0, span_make(o->id, o->id_len));
    } else if (lua_type(L, -1) == LUA_TSTRING && lua_rawlen(L, -1) <= ID_BYTES_MAX) {
        /* The field "order" is an ID instead of an object. Also look up the order's details. */
        record_order_id(p, &out->order, /*slot=*/0, vm_to_span(L, -1));
        put_named_order_facts(p, out->order);
    }
    lua_pop(L, 1);
    lua_pushliteral(L, "orders");
    if (lua_rawget(L, index) == LUA_TTABLE && out->order.len == 0) {
        for (int i = 0; i < 2; i++) {
            lua_rawgeti(L, -1, i + 1);
            o = object_test(L, -1, OBJECT_ORDER);
            if (o != NULL) {
                record_order_id(p, i == 0 ? &out->order : &out->order2, i,
                                span_make(o->id, o->id_len));
            }
            lua_pop(L, 1);
        }
    }
    lua_pop(L, 1);
}

static void reopen_object(struct buf *out)
{
    if (out->len > 0 && out->data[out->len - 1] == '}') {
        out->len--;
    }
}

/* Returns whether the command's result table already has a member "index", which is a log index.
 * `table` is the table's stack position.
 *
 * The function also caps "index" at `newest`. Otherwise the client's next read would wait for a log
 * entry that does not exist yet. */
static bool clamp_own_index(lua_State *L, int table, uint64_t newest)
{
    lua_pushliteral(L, "index");
    bool has = lua_rawget(L, table) != LUA_TNIL;
    bool future = lua_isinteger(L, -1) && lua_tointeger(L, -1) > (lua_Integer)newest;
    lua_pop(L, 1);
    if (future) {
        lua_pushliteral(L, "index");
        lua_pushinteger(L, (lua_Integer)newest);
        lua_rawset(L, table);
    }
    return has;
}

/* Adds the dry-run trace to the response. `is_object` specifies whether the response is a JSON
 * object. */
static void add_trace(lua_State *L, struct buf *json, bool is_object)
{
    if (is_object) {
        reopen_object(json);
    } else { /* Wrap a list or scalar in an object. */
        struct buf whole = BUF_INIT;
        buf_put(&whole, "{\"answer\":", 10);
        buf_put(&whole, json->data, json->len);
        buf_free(json);
        *json = whole;
    }
    trace_put(L, json);
    buf_put(json, "}", 1);
}

/* Returns true if p->code_effects was computed during the current call. That field records which
 * discount and presale codes were applied and which were ignored. */
static bool has_code_effects(const struct policy *p) { return p->code_effects.epoch == p->epoch; }

/* Appends a JSON member called `name` that lists some of the request's discount and presale codes.
 * If `applied` is true, it lists the codes that had an effect, and otherwise those that had none.
 * [-0, +0] */
static void put_codes(lua_State *L, const char *name, bool applied)
{
    struct policy *p = vm_of(L);
    struct buf *out = &p->out->json;
    json_put_key(out, name);
    buf_put(out, "[", 1);
    /* Push the set of discount and presale codes that affected this request. */
    lua_rawgetp(L, LUA_REGISTRYINDEX, &p->code_effects.applied);
    for (size_t i = 0; i < p->call->values_count; i++) {
        const struct call_value *v = &p->call->values[i];
        if (call_value_is_code(v)) {
            vm_push_span(L, v->text);
            bool had_effect = lua_rawget(L, -2) != LUA_TNIL;
            if (had_effect == applied) {
                json_put_comma(out);
                json_put_string(out, v->text);
            }
            lua_pop(L, 1);
        }
    }
    lua_pop(L, 1);
    buf_put(out, "]", 1);
}

static void put_settlement(struct buf *object, struct span settlement)
{
    reopen_object(object);
    json_put_key(object, "settlement");
    buf_put(object, settlement.data, settlement.len);
    buf_put(object, "}", 1);
}

static void put_index(struct buf *object, uint64_t index)
{
    reopen_object(object);
    json_field_int(object, "index", (int64_t)index);
    buf_put(object, "}", 1);
}

/* Writes the table at stack index `table` as a packed response, if the caller accepts that. */
static bool put_values(lua_State *L, int table, struct span settlement, bool has_index)
{
    struct policy *p = vm_of(L);
    struct buf *out = &p->out->json;
    bool is_plain = !p->dry_run && !has_code_effects(p);
    if (p->call == NULL || !p->call->wants_values || !is_plain ||
        !lua_values_pack(L, table, out, render_object)) {
        return false;
    }
    if (settlement.len > 0) {
        lua_values_add_json(out, "settlement", settlement);
    }
    if (!has_index) {
        lua_values_add_integer(out, "index", (int64_t)vm_response_index(p));
    }
    record_order_members(L, table, p->out);
    return true;
}

void response_put(lua_State *L, int index, struct span settlement)
{
    struct policy *p = vm_of(L);
    struct policy_response *out = p->out;
    uint64_t log_index = vm_response_index(p);
    int value = lua_absindex(L, index);
    bool add_settlement = settlement.len > 0;
    const struct object *o = object_test(L, value, OBJECT_ORDER);
    if (o != NULL) {
        record_order_id(p, &out->order, 0, span_make(o->id, o->id_len));
        response_put_order_facts(&out->facts, object_order(L, value));
    }
    bool is_table = lua_type(L, value) == LUA_TTABLE;
    bool has_index = is_table && clamp_own_index(L, value, log_index);
    if (is_table && put_values(L, value, settlement, has_index)) {
        return;
    }
    /* The member "index" (the log index) must come last, after the settlement and the lists of
     * applied and ignored codes. If the response has those, this function appends "index" itself.
     * Passing a log index of 0 makes render_object_at() omit the member. */
    bool add_codes = has_code_effects(p) && (o != NULL || is_table);
    bool adds_members = add_codes || add_settlement;
    if (lua_isnil(L, value)) {
        buf_put(&out->json, "{}", 2);
    } else if (!render_object_at(L, value, &out->json, adds_members ? 0 : log_index)) {
        lua_json_encode_response(L, value, &out->json, render_object);
    }
    if (is_table) {
        record_order_members(L, value, out);
        put_list_facts(L, value, &out->facts);
    }
    bool is_json_object = out->json.len > 0 && out->json.data[0] == '{';
    if (is_json_object && add_codes) {
        reopen_object(&out->json);
        put_codes(L, "codes_applied", true);
        put_codes(L, "codes_ignored", false);
        buf_put(&out->json, "}", 1);
    }
    if (is_json_object && add_settlement) {
        put_settlement(&out->json, settlement);
    }
    /* Append the member "index" for nil and for a table that lacks it. Also append it if
     * render_object_at() omitted it because of `adds_members`. */
    bool add_index =
        is_json_object && !has_index && (lua_isnil(L, value) || is_table || adds_members);
    if (add_index) {
        put_index(&out->json, log_index);
    }
    if (p->dry_run) {
        add_trace(L, &out->json, is_json_object);
    } else if (add_index || ends_with_index(L, value, log_index)) {
        facts_put_index_member(&out->facts, out->json.len, log_index);
    }
}

void response_put_order(lua_State *L, struct span id, struct span settlement)
{
    struct policy *p = vm_of(L);
    /* If the response must list the applied and ignored discount codes, use the slower
     * response_put(), which adds those lists. */
    if (has_code_effects(p)) {
        object_push_order(L, id);
        response_put(L, -1, settlement);
        lua_pop(L, 1);
        return;
    }
    record_order_id(p, &p->out->order, 0, id);
    const struct order *o = vm_order(L, id);
    render_order(&p->out->json, p->store, o, settlement.len > 0 ? 0 : vm_response_index(p));
    if (settlement.len > 0) {
        put_settlement(&p->out->json, settlement);
        put_index(&p->out->json, vm_response_index(p));
    }
    response_put_order_facts(&p->out->facts, o);
}
