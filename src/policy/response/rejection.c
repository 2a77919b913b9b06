/* Converts a Lua error value into a response.
 *
 * A table is a rejection: its `code`, `message` and `hint` become the error. Its members `reason`,
 * `values`, `rule`, `seat`, `field`, `policy` and `alternative`, and any suggested seats, become
 * fields of the response. Any other value is a bug in Lua code and is reported as INTERNAL, with
 * the file and line that Lua gives. */
#include "policy/response/response.h"

#include <ctype.h>
#include <lauxlib.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "command/answer_facts.h"
#include "policy/objects/places.h"
#include "policy/response/response_json.h"
#include "policy/vm/diagnostics.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"

/* Pushes a member of the rejection at index 1 and returns it as text. The result is empty unless
 * the member is a string or number. [-0, +1] */
static struct span push_text(lua_State *L, const char *name)
{
    lua_pushstring(L, name);
    lua_rawget(L, 1);
    if (lua_type(L, -1) != LUA_TSTRING && lua_type(L, -1) != LUA_TNUMBER) {
        return span_make(NULL, 0);
    }
    size_t len;
    const char *s = lua_tolstring(L, -1, &len);
    return span_make(s, len);
}

/* Pushes the field `seat` of the rejection table at stack index 1. That field is a seat's label or
 * a seat object. Returns the label, or an empty span if there is none. [-0, +1] */
static struct span push_seat(lua_State *L)
{
    lua_pushliteral(L, "seat");
    lua_rawget(L, 1);
    uint32_t event, number;
    if (lua_type(L, -1) == LUA_TUSERDATA && object_place(L, -1, &event, &number)) {
        const struct event *ev = store_event_number(vm_of(L)->store, event);
        return ev != NULL ? place_label(ev, number) : span_make(NULL, 0);
    }
    if (lua_type(L, -1) == LUA_TSTRING) {
        return vm_to_span(L, -1);
    }
    return span_make(NULL, 0);
}

static bool is_word_byte(const struct span *s, size_t i)
{
    return i < s->len && (isalnum((unsigned char)s->data[i]) || s->data[i] == '_');
}

static bool is_seat_placeholder(const struct span *s, size_t i)
{
    return s->len - i >= 4 && memcmp(s->data + i, "SEAT", 4) == 0 && !is_word_byte(s, i + 4) &&
           (i == 0 || !is_word_byte(s, i - 1));
}

/* Sets the error message, replacing the placeholder SEAT with the label `seat`, or with "a seat" if
 * that label is empty. */
static void set_message(struct error *e, int code, struct span message, struct span seat)
{
    char text[ERROR_MESSAGE_BYTES];
    size_t n = 0;
    if (seat.len == 0) {
        seat = span_of("a seat");
    }
    for (size_t i = 0; i < message.len && n + 1 < sizeof(text); i++) {
        if (is_seat_placeholder(&message, i)) {
            for (size_t k = 0; k < seat.len && n + 1 < sizeof(text); k++) {
                text[n++] = seat.data[k];
            }
            i += 3; /* Skip the rest of "SEAT". */
        } else {
            text[n++] = message.data[i];
        }
    }
    (void)error_set(e, code, "%.*s", (int)n, text);
}

/* Pushes table[name] without invoking metamethods, and returns its type. [-0, +1] */
static int push_member(lua_State *L, int table, const char *name)
{
    lua_pushstring(L, name);
    return lua_rawget(L, table);
}

/* Writes the response fields `free_nearby` and `possible`, which suggest alternative seats. The
 * rejection table is at stack index 1, and `hint` is its hint. Seats that the policy itself listed
 * in the hint take precedence. Otherwise the function uses the seats that Usher found
 * automatically, which are in the table's field `offered`. [-0, +0] */
static void put_offers(lua_State *L, struct policy_response *out, struct span hint)
{
    int top = lua_gettop(L), offered = top + 1;
    /* Use the alternative seats that Usher found, unless the policy has since replaced the hint.
     * `offered.hint` is a copy of the hint from just after Usher appended those seats. */
    bool use_found_seats = push_member(L, 1, "offered") == LUA_TTABLE &&
                           push_member(L, offered, "hint") == LUA_TSTRING &&
                           span_eq(vm_to_span(L, -1), hint);
    if (use_found_seats) {
        /* Below, parse only the policy's own part of the hint, without the seats that Usher
         * appended. */
        hint = push_member(L, offered, "own_hint") == LUA_TSTRING ? vm_to_span(L, -1) : SPAN_EMPTY;
    }
    for (enum offer_kind kind = 0; kind < OFFER_KINDS; kind++) {
        if (!offer_put_from_hint(&out->fields, kind, hint) && use_found_seats &&
            push_member(L, offered, offer_field_name(kind)) == LUA_TTABLE) {
            json_put_key(&out->fields, offer_field_name(kind));
            lua_json_encode(L, -1, &out->fields, render_object);
        }
    }
    lua_settop(L, top);
}

/* Adds to the response's fields the members `rule`, `field`, `policy` and `alternative` that are
 * present in the rejection table at stack index 1. Also adds `seat`, a seat's label, unless it is
 * empty. */
static void put_fields(lua_State *L, struct policy_response *out, struct span seat)
{
    struct buf *fields = &out->fields;
    struct span rule = push_text(L, "rule");
    if (rule.len > 0) {
        facts_put_text(&out->facts, FACT_RULE, rule);
        json_field_string(fields, "rule", rule);
    }
    if (seat.len > 0) {
        json_field_string(fields, "seat", seat);
    }
    struct span reason = push_text(L, "reason");
    if (reason.len > 0) {
        facts_put_text(&out->facts, FACT_REASON_NAME, reason);
    }
    struct span field = push_text(L, "field");
    if (field.len > 0) {
        json_field_string(fields, "field", field);
    }
    lua_pushliteral(L, "policy");
    if (lua_rawget(L, 1) == LUA_TNUMBER) {
        json_field_int(fields, "policy", lua_tointeger(L, -1));
    }
    lua_pushliteral(L, "alternative");
    if (lua_rawget(L, 1) != LUA_TNIL) {
        json_put_key(fields, "alternative");
        lua_json_encode(L, -1, fields, render_object);
    }
}

/* Returns whether the table at the absolute index `table` has members, and all of them have a name
 * and are a string, a finite number or a boolean. [-0, +0] */
static bool has_plain_values(lua_State *L, int table)
{
    bool any = false;
    for (lua_pushnil(L); lua_next(L, table) != 0; lua_pop(L, 1)) {
        int type = lua_type(L, -1);
        any = lua_type(L, -2) == LUA_TSTRING &&
              (type == LUA_TSTRING || type == LUA_TBOOLEAN ||
               (type == LUA_TNUMBER && isfinite(lua_tonumber(L, -1))));
        if (!any) {
            lua_pop(L, 2);
            break;
        }
    }
    return any;
}

void response_put_reason(lua_State *L, struct buf *fields)
{
    int top = lua_gettop(L);
    struct span reason = push_text(L, "reason");
    if (reason.len > 0 && strspn(reason.data, "abcdefghijklmnopqrstuvwxyz_") == reason.len) {
        json_field_string(fields, "reason", reason);
        if (push_member(L, 1, "values") == LUA_TTABLE && has_plain_values(L, top + 2)) {
            json_put_key(fields, "values");
            lua_json_encode(L, -1, fields, NULL);
        }
    }
    lua_settop(L, top);
}

/* Appends `more` to the error's hint, separated by "; ". If the result would be too long, the
 * existing hint is truncated. */
static void add_hint(struct error *e, const char *more)
{
    char old[ERROR_HINT_BYTES];
    size_t capacity = sizeof old - 1, added_len = strlen(more) + strlen("; ");
    size_t old_len_max = added_len < capacity ? capacity - added_len : 0;
    (void)snprintf(old, sizeof old, "%s", e->hint);
    error_hint(e, "%.*s%s%s", (int)old_len_max, old, old[0] != 0 ? "; " : "", more);
}

/* Adds the name of the rejecting rule and the policy version to an error's hint. Both come from the
 * rejection table at stack index 1. In a dry run, the hint also gets a trace of the rules that ran.
 * These details go into the hint because a RESP client sees only the error's text. */
static void add_rule_hint(lua_State *L, struct error *e)
{
    char text[ERROR_HINT_BYTES / 2];
    struct span rule = push_text(L, "rule");
    lua_pushliteral(L, "policy");
    lua_Integer version = lua_rawget(L, 1) == LUA_TNUMBER ? lua_tointeger(L, -1) : 0;
    enum { SHOWN_NAME_BYTES_MAX = 64 };
    int rule_len = rule.len < SHOWN_NAME_BYTES_MAX ? (int)rule.len : SHOWN_NAME_BYTES_MAX;
    if (rule.len > 0 && version > 0) {
        (void)snprintf(text, sizeof text, "rule %.*s of policy %lld", rule_len, rule.data,
                       (long long)version);
        add_hint(e, text);
    } else if (rule.len > 0) {
        (void)snprintf(text, sizeof text, "rule %.*s", rule_len, rule.data);
        add_hint(e, text);
    }
    if (vm_of(L)->dry_run && trace_text(L, text, sizeof text) > 0) {
        add_hint(e, text);
    }
}

int response_put_error(lua_State *L)
{
    struct policy_response *out = vm_of(L)->out;
    lua_settop(L, 1);
    if (lua_type(L, 1) != LUA_TTABLE) {
        size_t len;
        const char *text = sandbox_tostring(L, 1, &len);
        out->code = error_set(&out->error, ERR_INTERNAL, "%.*s", (int)len, text);
        error_hint(&out->error,
                   "this is a bug in the policy or command, not a problem with the request");
        return 0;
    }
    struct span code_name = push_text(L, "code"), message = push_text(L, "message");
    int code = code_name.len > 0 ? error_from_wire(code_name.data, code_name.len) : ERR_DENIED;
    if (code == 0) { /* The name is not a known error code. */
        code = ERR_DENIED;
    }
    struct span seat = push_seat(L);
    if (message.len == 0) {
        message = span_of(error_text(code));
    }
    set_message(&out->error, code, message, seat);
    struct span hint = push_text(L, "hint");
    if (hint.len > 0) {
        error_hint(&out->error, "%.*s", (int)hint.len, hint.data);
    }
    const char *wrong_call = diagnostics_wrong_call(L, 1);
    out->is_wrong_call = wrong_call != NULL;
    if (wrong_call != NULL) {
        error_prefix(&out->error, "%s", wrong_call);
        error_hint(&out->error, "this is a bug in the hook, not a problem with the request");
    }
    add_rule_hint(L, &out->error);
    out->code = code;
    /* Make room on the Lua stack for the temporary values that the next two calls push. */
    luaL_checkstack(L, 14, NULL);
    put_offers(L, out, hint);
    response_put_reason(L, &out->fields);
    put_fields(L, out, seat);
    return 0;
}
