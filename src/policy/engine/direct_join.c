/* The fast path for joining a waiting room. At the start of an on-sale, nearly every request is a
 * new visitor who only goes to the end of the list. This file handles that case without Lua, which
 * saves about two fifths of the leader's CPU time per join.
 *
 * The Lua code (lua/engine/room/visit.lua) still defines the behavior, and handles every other
 * case: a known visitor, rules or groups for joining, and a room that has to advance.
 *
 * DJ1: The response and effects equal those of the Lua command (see test_direct_take.c). */
#include "policy/engine/engine.h"

#include <endian.h>
#include <lauxlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/json.h"
#include "base/json_read.h"
#include "base/ticket_cipher.h"
#include "command/answer_facts.h"
#include "policy/engine/loading/load.h"
#include "policy/objects/object.h"
#include "policy/rules/rules.h"
#include "policy/vm/vm_values.h"

#define JOINED_MAX      5000000 /* The same limit as in visit.lua. */
#define GROUP           1       /* The fast path runs only if every visitor is in this group. */
#define HASH_DIGITS     (SHA256_HEX_BYTES - 1)
#define SIGNATURE_BYTES 16
/* Enough for any key, record or token in this file, because IDs have at most ID_BYTES_MAX bytes. */
#define TEXT_BYTES      (2 * ID_BYTES_MAX + 256)

struct join_call {
    const struct event *event;
    struct span customer;
    /* These members are fields of the stored room (lua/engine/room/data.lua). */
    int64_t serial, called, due;
    char commitment[HASH_DIGITS];
    bool has_draw, awaits_seed;
    int64_t opens;
    int64_t number;              /* The number of the new entry. */
    char head[SHA256_HEX_BYTES]; /* The hash of the list. */
};

/* Returns an empty buffer on the caller's stack. It must never have to grow. */
#define STACK_BUF() ((struct buf){ .data = (uint8_t[TEXT_BYTES]){ 0 }, .cap = TEXT_BYTES })

static void put_text(struct buf *out, struct span text) { buf_put(out, text.data, text.len); }

/* Replaces the contents of `key` with `prefix` and the event's ID, and returns them. */
static struct span room_key(struct buf *key, const char *prefix, const struct join_call *j)
{
    buf_clear(key);
    buf_put_str(key, prefix);
    put_text(key, j->event->id);
    return buf_span(key);
}

/* Replaces the contents of `key` with the prefix of the room's visitors (`kind` is 'v') or entries
 * ('e'). */
static void begin_record_key(struct buf *key, const struct join_call *j, uint8_t kind)
{
    (void)room_key(key, POLICY_INTERNAL_PREFIX "room-data:", j);
    buf_put_u8(key, ':');
    json_put_int(key, j->serial);
    buf_put_u8(key, ':');
    buf_put_u8(key, kind);
}

/* ---- Recognizing the usual case ---- */

/* Reads the next JSON value as a hash, and returns false if it is something else. */
static bool read_hash(struct json_scan *s, char out[HASH_DIGITS])
{
    if (json_next(s) != JSON_STRING || s->text.len != HASH_DIGITS) {
        return false;
    }
    memcpy(out, s->text.data, HASH_DIGITS);
    return true;
}

/* Reads the next JSON value as an integer, and returns false if it is something else. */
static bool read_integer(struct json_scan *s, int64_t *out)
{
    bool is_integer = json_next(s) == JSON_INT;
    *out = s->integer;
    return is_integer;
}

/* Reads the value of the room's member whose key the scanner has just read. */
static bool read_room_member(struct json_scan *s, struct join_call *j)
{
    struct span name = s->text, skipped;
    if (span_is(name, "commitment")) {
        return read_hash(s, j->commitment);
    }
    if (span_is(name, "serial")) {
        return read_integer(s, &j->serial);
    }
    if (span_is(name, "called")) {
        return read_integer(s, &j->called);
    }
    if (span_is(name, "due")) {
        return read_integer(s, &j->due);
    }
    j->has_draw = j->has_draw || span_is(name, "draw");
    j->awaits_seed = j->awaits_seed || span_is(name, "fixed_index");
    const char *value_start = s->p;
    return json_skip(s, json_next(s), value_start, &skipped);
}

static bool read_room(struct span json, struct join_call *j)
{
    struct json_scan s;
    json_scan_init(&s, json);
    bool ok = json_next(&s) == JSON_OBJECT;
    while (ok && json_next(&s) == JSON_KEY) {
        ok = read_room_member(&s, j);
    }
    json_scan_free(&s);
    return ok;
}

/* Reads the list's summary, [joined, joined_at, head, sizes]. Returns false unless all its entries
 * are in group 1. */
static bool read_list(struct span json, struct join_call *j)
{
    struct json_scan s;
    int64_t joined = 0, joined_at, in_first_group;
    json_scan_init(&s, json);
    bool ok = json_next(&s) == JSON_LIST && read_integer(&s, &joined) &&
              read_integer(&s, &joined_at) && read_hash(&s, j->head) &&
              json_next(&s) == JSON_LIST && read_integer(&s, &in_first_group) &&
              in_first_group == joined && joined < JOINED_MAX;
    json_scan_free(&s);
    j->number = ok ? joined + 1 : 0;
    return ok;
}

/* Asks the policy when the room opens. Returns false if the event has no room, or if the policy has
 * rules or groups for joining. [-0, +0] */
static bool read_policy(lua_State *L, struct join_call *j)
{
    const struct ruleset *set = ruleset_of(L, j->event);
    int top = lua_gettop(L), settings = top + 2;
    lua_rawgeti(L, LUA_REGISTRYINDEX, set->ref);
    bool ok = !set->has_rules[VERB_JOIN] && lua_getfield(L, -1, "waiting_room") == LUA_TTABLE &&
              lua_getfield(L, settings, "group") == LUA_TNIL;
    if (ok) {
        lua_getfield(L, settings, "opens");
        object_push_event(L, j->event);
        lua_call(L, 1, 1);
        ok = lua_isinteger(L, -1);
        j->opens = lua_tointeger(L, -1);
    }
    lua_settop(L, top);
    return ok;
}

/* Returns true if the current call is a built-in `join` that only has to append a new visitor, and
 * fills `j` in that case. */
static bool read_call(lua_State *L, struct join_call *j)
{
    struct policy *p = vm_of(L);
    const struct call *call = p->call;
    if (strcmp(call->def->name, "join") != 0 || call->def->plugin != NULL ||
        !shortcuts_allowed(p) || !command_is_unmodified(L, "join")) {
        return false;
    }
    j->event = store_event(p->store, call_value(call, "event")->text);
    j->customer = call_value(call, "customer")->text;
    struct buf key = STACK_BUF();
    struct span room, list, visitor;
    /* The Lua command handles a closed event, because the user may not be allowed to see it. */
    if (j->event == NULL || !j->event->open ||
        !store_kv(p->store, room_key(&key, POLICY_INTERNAL_PREFIX "room:", j), &room) ||
        !store_kv(p->store, room_key(&key, POLICY_INTERNAL_PREFIX "room-list:", j), &list) ||
        !read_room(room, j) || !read_list(list, j)) {
        return false;
    }
    begin_record_key(&key, j, 'v');
    put_text(&key, j->customer);
    int64_t now = (int64_t)p->now_ms;
    if (j->due <= now || j->awaits_seed || store_kv(p->store, buf_span(&key), &visitor) ||
        !read_policy(L, j)) {
        return false;
    }
    /* After the draw, someone must be waiting ahead, or the visitor might be admitted at once.
     * Before the draw, the opening must still be in the future, or the draw would be due. */
    return j->has_draw ? j->number > j->called + 1 : now < j->opens;
}

/* ---- Appending the visitor ---- */

/* Stores a record, and empties `value` for the next one. */
static void set_record(lua_State *L, const struct buf *key, struct buf *value)
{
    struct effect f = { .kind = EFFECT_KV_SET, .id = buf_span(key), .text = buf_span(value) };
    do_effect(L, &f);
    buf_clear(value);
}

/* Appends a new entry of group 1, whose ID consists of two random 63-bit numbers. */
static void put_entry(lua_State *L, struct buf *out)
{
    buf_put_str(out, "1:");
    for (int i = 0; i < 2; i++) {
        lua_pushcfunction(L, sandbox_random);
        lua_pushinteger(L, 0);
        lua_pushinteger(L, LUA_MAXINTEGER);
        lua_call(L, 2, 1);
        uint64_t big_endian = htobe64((uint64_t)lua_tointeger(L, -1));
        char digits[2 * sizeof big_endian];
        hash_put_hex(&big_endian, sizeof big_endian, digits);
        buf_put(out, digits, sizeof digits);
        lua_pop(L, 1);
    }
}

/* Returns the entry's number within its group, or 0 if the visitor joins after the draw. */
static int64_t number_in_group(const struct join_call *j) { return j->has_draw ? 0 : j->number; }

/* Appends three numbers, with `separator` after each: the entry's number in the list, its group,
 * and its number within that group. */
static void put_receipt_numbers(struct buf *out, const struct join_call *j, uint8_t separator)
{
    const int64_t numbers[] = { j->number, GROUP, number_in_group(j) };
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        json_put_int(out, numbers[i]);
        buf_put_u8(out, separator);
    }
}

/* Extends the list's hash by a new entry, and stores the summary, the entry and the visitor. */
static void append(lua_State *L, struct join_call *j)
{
    struct buf hashed = STACK_BUF(), key = STACK_BUF(), value = STACK_BUF();
    buf_put(&hashed, j->head, HASH_DIGITS);
    buf_put_u8(&hashed, ':');
    size_t entry_at = hashed.len;
    put_entry(L, &hashed);
    hash_sha256_hex(hashed.data, hashed.len, j->head);
    struct span head = span_make(j->head, HASH_DIGITS);

    (void)room_key(&key, POLICY_INTERNAL_PREFIX "room-list:", j);
    buf_put_u8(&value, '[');
    json_put_int(&value, j->number);
    buf_put_u8(&value, ',');
    json_put_int(&value, (int64_t)vm_of(L)->now_ms);
    buf_put_u8(&value, ',');
    json_put_string(&value, head);
    buf_put_str(&value, ",[");
    json_put_int(&value, j->number);
    buf_put_str(&value, "]]");
    set_record(L, &key, &value);

    begin_record_key(&key, j, 'e');
    json_put_int(&key, j->number);
    json_put_string(&value, span_make((char *)hashed.data + entry_at, hashed.len - entry_at));
    set_record(L, &key, &value);

    begin_record_key(&key, j, 'v');
    put_text(&key, j->customer);
    buf_put_u8(&value, '[');
    put_receipt_numbers(&value, j, ',');
    json_put_string(&value, head);
    buf_put_u8(&value, ']');
    set_record(L, &key, &value);
}

/* ---- The response ---- */

/* Appends the member "token" (docs/reference/draw.md) to the response. */
static void put_token(lua_State *L, struct buf *out, const struct join_call *j)
{
    struct buf text = STACK_BUF();
    (void)room_key(&text, "token:", j);
    buf_put_u8(&text, ':');
    size_t token_at = text.len; /* The signature also covers the text before the token. */
    put_receipt_numbers(&text, j, '.');
    buf_put(&text, j->head, HASH_DIGITS);
    buf_put_u8(&text, '.');
    buf_put(&text, j->commitment, HASH_DIGITS);

    struct span secret = store_record(vm_store(L), span_of(TICKET_KEY_RECORD));
    unsigned char mac[SHA256_BYTES];
    char signature[2 * SIGNATURE_BYTES];
    if (!hash_hmac_sha256(secret.data, secret.len, text.data, text.len, mac)) {
        (void)luaL_error(L, "not enough memory");
    }
    hash_put_hex(mac, SIGNATURE_BYTES, signature);
    buf_put_u8(&text, '.');
    buf_put(&text, signature, sizeof signature);
    json_field_string(out, "token", span_make((char *)text.data + token_at, text.len - token_at));
}

/* Writes the response. Its members are sorted by name, like those of a Lua table. */
static void respond(lua_State *L, const struct join_call *j)
{
    struct policy *p = vm_of(L);
    struct buf *out = &p->out->json;
    buf_put_u8(out, '{');
    if (j->has_draw) {
        json_field_int(out, "ahead", j->number - j->called - 1);
    }
    json_field_string(out, "customer", j->customer);
    json_field_string(out, "event", j->event->id);
    json_field_int(out, "group", GROUP);
    json_field_string(out, "head", span_make(j->head, HASH_DIGITS));
    json_field_int(out, "number", j->number);
    if (j->has_draw) {
        json_field_int(out, "position", j->number);
    } else {
        json_field_int(out, "opens", j->opens);
    }
    json_field_int(out, "slot", number_in_group(j));
    json_field_string(out, "status", span_of(j->has_draw ? "waiting" : "joined"));
    put_token(L, out, j);
    json_field_int(out, "index", (int64_t)vm_response_index(p));
    buf_put_u8(out, '}');
    facts_put_index_member(&p->out->facts, out->len, vm_response_index(p));
}

bool direct_join(lua_State *L)
{
    struct join_call j = { 0 };
    if (!read_call(L, &j)) {
        return false;
    }
    append(L, &j);
    respond(L, &j);
    return true;
}
