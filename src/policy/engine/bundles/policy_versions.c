/* Implements the `tx` methods that validate, deploy and read the policy versions stored in the
 * cluster. */
#include <lauxlib.h>
#include <string.h>

#include "base/embed.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/text.h"
#include "policy/engine/bundles/former_policy.h"
#include "policy/engine/engine.h"
#include "policy/engine/loading/load.h"
#include "policy/objects/object.h"
#include "policy/response/settlement.h"
#include "policy/rules/rules.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_fields.h"
#include "store/older_code.h"
#include "store/store.h"

/* ---- History --------------------------------------------------------------------------------- */

/* The cluster record "policy-history" holds the name of each stored policy version. For a rollback,
 * the record also holds the number of the restored version. A policy version that an older Usher
 * release stored is not listed. docs/internals/storage-formats.md describes the format. */

#define HISTORY_RECORD "policy-history"
#define RECORD_VERSION 1

struct history_entry {
    uint32_t version;
    int64_t restored; /* The version that a rollback restored, or -1 for a normal deployment. */
    struct span name; /* The name that the policy declares. */
};

/* Positions `r` at the first entry of the policy history record. Sets r->failed if the record is
 * missing, or if its format version is not RECORD_VERSION. */
static void open_record(const struct store *s, struct reader *r)
{
    struct span bytes = store_record(s, span_of(HISTORY_RECORD));
    reader_init(r, bytes.data, bytes.len);
    r->failed = reader_u8(r) != RECORD_VERSION || r->failed;
}

/* Decodes the next entry of the policy history. Returns false at the end, or if it is malformed. */
static bool read_entry(struct reader *r, struct history_entry *out)
{
    if (r->failed || reader_left(r) == 0) {
        return false;
    }
    uint64_t version = reader_varint(r), restored = reader_varint(r);
    out->name = reader_bytes(r);
    out->version = (uint32_t)version;
    /* The record stores `restored` + 1, so that -1 (not a rollback) is stored as 0. */
    out->restored = (int64_t)restored - 1;
    return !r->failed && version <= UINT32_MAX && restored <= UINT32_MAX;
}

/* Encodes an entry of the policy history. If the policy's name is too long or is not UTF-8, an
 * empty name is stored. */
static void put_entry(struct buf *out, const struct history_entry *h)
{
    bool fits = h->name.len <= ID_BYTES_MAX && text_is_utf8(h->name);
    buf_put_varint(out, h->version);
    buf_put_varint(out, (uint64_t)(h->restored + 1)); /* -1 (not a rollback) is stored as 0. */
    buf_put_bytes(out, h->name.data, fits ? h->name.len : 0);
}

/* Looks up a policy version in the policy history. Returns false if it has no entry. out->name
 * points into the store. */
static bool history_find(const struct store *s, uint32_t version, struct history_entry *out)
{
    struct reader r;
    open_record(s, &r);
    while (read_entry(&r, out)) {
        if (out->version == version) {
            return true;
        }
    }
    return false;
}

/* Writes a new policy history record to `out`. The record consists of the existing entries for the
 * policy versions that the store still keeps, followed by the entry `add`. Sets out->failed if
 * memory runs out. */
static void encode_history_with(const struct store *s, const struct history_entry *add,
                                struct buf *out)
{
    struct reader r;
    struct history_entry h;
    buf_clear(out);
    buf_put_u8(out, RECORD_VERSION);
    open_record(s, &r);
    while (read_entry(&r, &h)) {
        /* The store keeps the newest POLICIES_KEPT versions, counting the one that is being
         * added. */
        if (h.version < add->version && h.version + POLICIES_KEPT > add->version) {
            put_entry(out, &h);
        }
    }
    put_entry(out, add);
}

/* ---- Validating a bundle before deployment --------------------------------------------------- */

/* Raises an error if a command of the candidate policy uses a reserved name or group. Without this
 * check before deployment, registry_add() would later reject the command on every node. */
static void check_commands(lua_State *L, const struct loaded_policy *candidate)
{
    const struct registry *registry = engine_of(vm_of(L))->registry;
    lua_rawgeti(L, LUA_REGISTRYINDEX, candidate->commands);
    lua_pushnil(L);
    while (lua_next(L, -2)) {
        /* The command's name is at stack index -2, and its definition at -1. */
        struct span name = vm_check_span(L, -2, "a command's name");
        const struct command_def *def = registry_owner(registry, name);
        /* A policy may not override the commands that run outside transactions (COMMAND_NODE), or
         * the commands that manage policies. */
        if (def != NULL && (def->kind == COMMAND_NODE || strcmp(def->group, "policy") == 0)) {
            luaL_error(L,
                       "command '%s': this name is reserved for a built-in command; choose another",
                       lua_tostring(L, -2));
        }
        lua_pushliteral(L, "group");
        lua_rawget(L, -2); /* The stack now ends with: name, definition, definition.group. */
        if (span_is(lua_isstring(L, -1) ? vm_to_span(L, -1) : span_of(""), "policy")) {
            luaL_error(L,
                       "command '%s': the group `policy` is reserved for built-in commands; choose "
                       "another",
                       lua_tostring(L, -3));
        }
        lua_pop(L, 2);
    }
    lua_pop(L, 1);
}

/* Pushes the ID of an event that uses a ruleset which the candidate policy does not define, or nil
 * if there is none. Every request for such an event would fail with CONFLICT. [-0, +1] */
static void push_event_without_rules(lua_State *L, const struct loaded_policy *candidate)
{
    const struct event *ev = NULL;
    while ((ev = store_event_next(vm_store(L), ev)) != NULL) {
        sandbox_charge(L, 1);
        if (!ruleset_exists(candidate, ev->ruleset)) {
            vm_push_span(L, ev->id);
            return;
        }
    }
    lua_pushnil(L);
}

/* Loads a bundle (a policy's files) without activating it. Raises an error if the policy is invalid
 * or uses too much memory. Pushes three values. The first is the policy's table. The second is the
 * ID of an event that uses a ruleset which the policy does not define, or nil. The third is the
 * policy's name. [-0, +3] */
static void validate_bundle(lua_State *L, struct span bundle)
{
    struct policy *p = vm_of(L);
    struct loaded_policy *candidate = &engine_of(p)->candidate;
    load_free(p, candidate); /* Free a candidate that an aborted validation left behind. */
    (void)lua_gc(L, LUA_GCCOLLECT);
    /* The policy's size is the growth in memory use between two full garbage collections. */
    size_t before = p->sb.memory_bytes;
    load_bundle(L, bundle, candidate);
    check_commands(L, candidate);
    /* sets[0] is the default ruleset, which is the policy's own table. */
    lua_rawgeti(L, LUA_REGISTRYINDEX, candidate->sets[0].ref);
    push_event_without_rules(L, candidate);
    lua_pushstring(L, candidate->name);
    (void)lua_gc(L, LUA_GCCOLLECT);
    size_t policy_bytes = p->sb.memory_bytes > before ? p->sb.memory_bytes - before : 0;
    load_free(p, candidate);
    if (policy_bytes > POLICY_LOADED_BYTES_MAX) {
        luaL_error(L, "policy.lua: the loaded policy uses %d MiB, but the limit is %d MiB",
                   (int)(policy_bytes >> 20), (int)(POLICY_LOADED_BYTES_MAX >> 20));
    }
}

/* ---- Methods --------------------------------------------------------------------------------- */

/* Implements tx:policy_record([version]). Returns a table that describes a stored policy version,
 * by default the newest. Returns nil if there is no such version. */
static int tx_policy_record(lua_State *L)
{
    object_check_tx(L);
    struct policy_record r;
    lua_Integer version = luaL_optinteger(L, 2, 0); /* Version 0 selects the newest. */
    if (version < 0 || version > UINT32_MAX || !store_policy(vm_store(L), (uint32_t)version, &r)) {
        lua_pushnil(L);
        return 1;
    }
    struct history_entry h;
    lua_createtable(L, 0, 6);
    if (history_find(vm_store(L), r.version, &h)) {
        if (h.name.len > 0) {
            fields_set_span(L, "name", h.name);
        }
        fields_set_integer(L, "restored", h.restored);
    }
    fields_set_bool(L, "is_older", r.version <= store_older_code(vm_store(L)).policy);
    fields_set_integer(L, "version", r.version);
    fields_set_integer(L, "time", (lua_Integer)r.time_ms);
    fields_set_span(L, "author", r.author);
    fields_set_span(L, "sha256", r.sha256);
    return 1;
}

/* Implements tx:policy_files([version]), which returns the files of a stored policy version as
 * {file name = text}. The default is the newest version. Returns nil if the version is not
 * stored. */
static int tx_policy_files(lua_State *L)
{
    object_check_tx(L);
    struct policy_record record;
    lua_Integer version = luaL_optinteger(L, 2, 0); /* Version 0 selects the newest. */
    if (version < 0 || version > UINT32_MAX ||
        !store_policy(vm_store(L), (uint32_t)version, &record)) {
        lua_pushnil(L);
        return 1;
    }
    bundle_push_files(L, record.bundle);
    return 1;
}

/* tx:policy_default() returns the default policy.lua and the built-in commands as {file name =
 * text}. */
static int tx_policy_default(lua_State *L)
{
    object_check_tx(L);
    lua_newtable(L);
    for (const struct embed_file *f = embed_files; f->name != NULL; f++) {
        const char *name = embed_feature_file(f->name, "commands/");
        if (strcmp(f->name, "policy/default/policy") == 0) {
            lua_pushliteral(L, "policy.lua");
        } else if (name != NULL) {
            lua_pushfstring(L, "%s.lua", name);
        } else {
            continue;
        }
        lua_pushlstring(L, f->text, f->len);
        lua_rawset(L, -3);
    }
    return 1;
}

struct span bundle_push(lua_State *L, int files)
{
    struct policy *p = vm_of(L);
    policy_bundle_begin(&p->scratch);
    /* The code below does the same as `for name, text in pairs(files)` in Lua. It uses the
     * sandbox's pairs(), which iterates in a fixed order. The three results of pairs() stay on the
     * stack: the iterator function at `iterator`, its state at `iterator + 1`, and the key of the
     * last iteration at `iterator + 2`. */
    lua_pushcfunction(L, sandbox_pairs);
    lua_pushvalue(L, files);
    lua_call(L, 1, 3);
    int iterator = lua_gettop(L) - 2;
    for (;;) {
        lua_pushvalue(L, iterator);
        lua_pushvalue(L, iterator + 1);
        lua_pushvalue(L, iterator + 2);
        lua_call(L, 2, 2); /* Pushes the next file's name and text. The name is nil at the end. */
        if (lua_isnil(L, -2)) {
            break;
        }
        policy_bundle_add(&p->scratch, vm_check_span(L, -2, "a file's name"),
                          vm_check_span(L, -1, "a file's text"));
        lua_pop(L, 1);
        /* Store the file's name as the key from which the iterator continues. */
        lua_replace(L, iterator + 2);
    }
    if (p->scratch.failed) {
        vm_rejectf(L, ERR_NOMEM, "out of memory for the bundle");
    }
    lua_settop(L, iterator - 1);
    lua_pushlstring(L, (const char *)p->scratch.data, p->scratch.len);
    return vm_to_span(L, -1);
}

/* Wraps validate_bundle() as a lua_CFunction, for use with lua_pcall(). Argument 1 is the bundle.
 * Returns the three values that validate_bundle() pushes. */
static int validate_bundle_entry(lua_State *L)
{
    validate_bundle(L, vm_to_span(L, 1));
    return 3;
}

/* tx:policy_load_error(version) returns why a version cannot be loaded, or nil. */
static int tx_policy_load_error(lua_State *L)
{
    object_check_tx(L);
    const lua_Integer version = luaL_checkinteger(L, 2);
    luaL_argcheck(L, version >= 0 && version <= UINT32_MAX, 2, "a version expected");
    lua_pushstring(L, former_policy_load(L, (uint32_t)version));
    return 1;
}

struct order_census {
    lua_State *L; /* The counts by policy version are on top of its stack. */
    uint64_t older_ms;
    bool has_joint_orders;
};

static bool count_order(void *arg, const struct order *o)
{
    struct order_census *u = arg;
    for (uint16_t i = 1; i < o->places_count && o->first_held_ms <= u->older_ms; i++) {
        u->has_joint_orders |= o->places[i].event != o->places[0].event;
    }
    if (o->status == ORDER_HELD || o->status == ORDER_BOOKED) {
        lua_rawgeti(u->L, -1, o->policy);
        lua_pushinteger(u->L, lua_tointeger(u->L, -1) + 1);
        lua_rawseti(u->L, -3, o->policy);
        lua_pop(u->L, 1);
    }
    return true;
}

/* tx:policy_usage() reads all orders, so only the upgrade check may call it. */
static int tx_policy_usage(lua_State *L)
{
    object_check_tx(L);
    struct order_census u = { .L = L, .older_ms = store_older_code(vm_store(L)).time_ms };
    lua_newtable(L);
    lua_newtable(L);
    (void)store_orders(vm_store(L), &(struct order_filter){ .status = -1 }, count_order, &u);
    lua_setfield(L, -2, "open_orders");
    fields_set_bool(L, "has_joint_orders", u.has_joint_orders);
    return 1;
}

/* Rejects a policy deployment because the new policy does not define the ruleset that `event`
 * uses. */
static void reject_missing_ruleset(lua_State *L, struct span event)
{
    struct span set = store_event(vm_store(L), event)->ruleset;
    struct error e;
    error_clear(&e);
    (void)error_set(&e, ERR_CONFLICT,
                    "event %.*s uses the ruleset '%.*s', which this policy does not define",
                    (int)event.len, event.data, (int)set.len, set.data);
    error_hint(&e, "keep that ruleset, or assign another one: set-event %.*s --rules ...",
               (int)event.len, event.data);
    vm_reject(L, &e);
}

static void write_history(lua_State *L, const struct history_entry *h)
{
    struct policy *p = vm_of(L);
    encode_history_with(vm_store(L), h, &p->scratch);
    if (p->scratch.failed) {
        vm_rejectf(L, ERR_NOMEM, "out of memory for the policy history");
    }
    struct effect f = { .kind = EFFECT_RECORD_SET,
                        .id = span_of(HISTORY_RECORD),
                        .text = span_make((const char *)p->scratch.data, p->scratch.len) };
    do_effect(L, &f);
}

/* tx:policy_put({["policy.lua"]=text, ...}[, author[, restored[, inspect]]]) deploys a policy and
 * returns its version. The requesting user is recorded as the author; the `author` argument applies
 * only if the user is anonymous. For a rollback, `restored` is the version that is being restored.
 * The function `inspect` is called with the loaded policy before it is deployed. */
static int tx_policy_put(lua_State *L)
{
    object_check_tx(L);
    enum { ARG_FILES = 2, ARG_AUTHOR, ARG_RESTORED, ARG_INSPECT };
    luaL_checktype(L, ARG_FILES, LUA_TTABLE);
    lua_settop(L, ARG_INSPECT);
    struct policy *p = vm_of(L);
    struct effect f = { .kind = EFFECT_POLICY_PUT, .version = 1 };
    struct policy_record newest;
    /* `restored` is -1 unless this is a rollback. */
    struct history_entry h = { .restored = luaL_optinteger(L, ARG_RESTORED, -1) };
    f.text = bundle_push(L, ARG_FILES);
    if (f.text.len > POLICY_BUNDLE_BYTES_MAX) {
        vm_rejectf(L, ERR_TOOBIG, "the bundle has %zu bytes, but the limit is %d", f.text.len,
                   POLICY_BUNDLE_BYTES_MAX);
    }
    lua_pushcfunction(L, validate_bundle_entry);
    lua_pushvalue(L, -2); /* The bundle string. */
    int status = lua_pcall(L, 1, 3, 0);
    /* On success, the call leaves three values on the stack. The second is nil, or the ID of an
     * event whose ruleset is missing from the policy. The third is the policy's name. */
    const int policy_index = lua_gettop(L) - 2, event_index = policy_index + 1;
    if (status == LUA_ERRMEM) {
        vm_rejectf(L, ERR_BADARG, "%s: the policy ran out of memory while loading",
                   vm_out_of_memory_location(L));
    } else if (status != LUA_OK) {
        size_t len;
        const char *why = sandbox_tostring(L, -1, &len);
        vm_rejectf(L, ERR_BADARG, "%.*s", (int)len, why);
    } else if (!lua_isnil(L, event_index)) {
        reject_missing_ruleset(L, vm_to_span(L, event_index));
    }
    if (lua_isfunction(L, ARG_INSPECT)) { /* inspect(policy) */
        lua_pushvalue(L, ARG_INSPECT);
        lua_pushvalue(L, policy_index);
        lua_call(L, 1, 0);
    }
    /* h.name points into the policy's name on top of the Lua stack. That string stays on the stack,
     * so the pointer remains valid. */
    h.name = lua_isstring(L, -1) ? vm_to_span(L, -1) : span_of("");
    char sha[SHA256_HEX_BYTES];
    hash_sha256_hex(f.text.data, f.text.len, sha);
    f.sha256 = span_make(sha, 64);
    f.user = p->user != NULL ? p->user->name : span_make(NULL, 0);
    if (f.user.len == 0 && !lua_isnoneornil(L, ARG_AUTHOR)) {
        f.user = vm_check_span(L, ARG_AUTHOR, "the author");
    }
    if (store_policy(vm_store(L), 0, &newest)) { /* Version 0 selects the newest. */
        f.version = newest.version + 1;
    }
    luaL_argcheck(L, h.restored >= -1 && h.restored < f.version, ARG_RESTORED,
                  "an earlier version expected");
    former_policy_keep(L, vm_store(L), f.version, do_effect);
    do_effect(L, &f);
    h.version = f.version;
    write_history(L, &h);
    lua_pushinteger(L, f.version);
    return 1;
}

const luaL_Reg policy_version_methods[] = {
    { "policy_put", tx_policy_put },
    { "policy_record", tx_policy_record },
    { "policy_files", tx_policy_files },
    { "policy_default", tx_policy_default },
    { "policy_load_error", tx_policy_load_error },
    { "policy_usage", tx_policy_usage },
    { "completion", tx_completion },
    { "guest_forms", tx_guest_forms },
    { "need_possible", tx_need_possible },
    { "replacement", tx_replacement },
    { "parse", tx_parse },
    { "compute", tx_compute },
    { "is_too_large", tx_is_too_large },
    { "cost_of", tx_cost_of },
    { "settlement_of", tx_settlement_of },
    { "allow", tx_allow },
    { NULL, NULL },
};
