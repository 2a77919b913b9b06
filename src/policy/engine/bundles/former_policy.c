/* The store has only the newest POLICIES_KEPT versions. An older one that an order still has is in
 * the keys "\1policy-kept/VERSION/PART", with parts from 0. Each is a JSON string with the base64
 * of up to PART_BYTES of the bundle. lua/features/prices/stored.lua declares these keys. */
#include "policy/engine/bundles/former_policy.h"

#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

#include "base/base64.h"
#include "base/hash.h"
#include "base/limits.h"
#include "policy/engine/loading/load.h"
#include "policy/vm/vm_values.h"

#define KEY_PREFIX "\1policy-kept/"
#define KEY_BYTES  (sizeof KEY_PREFIX + 2 * sizeof "4294967295")
#define PART_BYTES ((size_t)(KV_VALUE_BYTES_MAX - 2) / 4 * 3)

static struct span part_key(char key[KEY_BYTES], uint32_t version, uint32_t part)
{
    return span_make(key, (size_t)snprintf(key, KEY_BYTES, KEY_PREFIX "%u/%u", version, part));
}

/* ---- Keeping ---- */

struct usage {
    uint32_t last;  /* The highest version of interest. */
    bool is_used[]; /* By version. */
};

/* A cancelled order counts, because the cancellation can be undone. */
static bool note_version(void *arg, const struct order *o)
{
    struct usage *usage = arg;
    if (o->policy <= usage->last && (order_live(o) || o->status == ORDER_CANCELLED)) {
        usage->is_used[o->policy] = true;
    }
    return true;
}

static int free_buffer(lua_State *L)
{
    buf_free(lua_touserdata(L, 1));
    return 0;
}

/* Returns an empty buffer that Lua frees. [-0, +1] */
static struct buf *push_buffer(lua_State *L)
{
    struct buf *b = lua_newuserdatauv(L, sizeof *b, 0);
    *b = (struct buf){};
    lua_createtable(L, 0, 1);
    lua_pushcfunction(L, free_buffer);
    lua_setfield(L, -2, "__gc");
    lua_setmetatable(L, -2);
    return b;
}

static void write_parts(lua_State *L, const struct policy_record *record,
                        void (*apply)(lua_State *L, const struct effect *f))
{
    struct buf *value = push_buffer(L);
    char key[KEY_BYTES];
    for (size_t at = 0; at < record->bundle.len; at += PART_BYTES) {
        size_t left = record->bundle.len - at;
        buf_clear(value);
        buf_put_u8(value, '"');
        base64_put(value,
                   span_make(record->bundle.data + at, left < PART_BYTES ? left : PART_BYTES));
        buf_put_u8(value, '"');
        if (value->failed) {
            luaL_error(L, "out of memory for an earlier policy version");
        }
        apply(L,
              &(struct effect){ .kind = EFFECT_KV_SET,
                                .id = part_key(key, record->version, (uint32_t)(at / PART_BYTES)),
                                .text = buf_span(value) });
    }
    lua_pop(L, 1);
}

static void delete_parts(lua_State *L, const struct store *s, uint32_t version,
                         void (*apply)(lua_State *L, const struct effect *f))
{
    char key[KEY_BYTES];
    struct span value;
    for (uint32_t part = 0; store_kv(s, part_key(key, version, part), &value); part++) {
        apply(L, &(struct effect){ .kind = EFFECT_KV_SET, .id = part_key(key, version, part) });
    }
}

void former_policy_keep(lua_State *L, const struct store *s, uint32_t version,
                        void (*apply)(lua_State *L, const struct effect *f))
{
    struct policy_record dropped;
    if (version <= POLICIES_KEPT || !store_policy(s, version - POLICIES_KEPT, &dropped)) {
        return;
    }
    size_t bytes = sizeof(struct usage) + ((size_t)dropped.version + 1) * sizeof(bool);
    struct usage *usage = memset(lua_newuserdatauv(L, bytes, 0), 0, bytes);
    usage->last = dropped.version;
    (void)store_orders(s, &(struct order_filter){ .status = -1 }, note_version, usage);
    for (uint32_t older = 1; older < dropped.version; older++) {
        if (!usage->is_used[older]) {
            delete_parts(L, s, older, apply);
        }
    }
    if (usage->is_used[dropped.version]) {
        write_parts(L, &dropped, apply);
    }
    lua_pop(L, 1);
}

/* ---- Loading ---- */

/* Returns the bundle of a version other than 0, or raises an error. [-0, +n] */
static struct span push_bundle(lua_State *L, uint32_t version)
{
    struct policy *p = vm_of(L);
    struct policy_record record;
    if (store_policy(p->store, version, &record)) {
        return record.bundle;
    }
    char key[KEY_BYTES];
    struct span value;
    buf_clear(&p->scratch);
    for (uint32_t part = 0; store_kv(p->store, part_key(key, version, part), &value); part++) {
        if (value.len < 2 || !base64_read(&p->scratch, span_make(value.data + 1, value.len - 2))) {
            luaL_error(L, "its stored copy cannot be read");
        }
    }
    vm_push_span(L, buf_span(&p->scratch));
    return vm_to_span(L, -1);
}

/* Argument 1 is the version. Version 0 is the default policy. */
static int load_entry(lua_State *L)
{
    struct policy *p = vm_of(L);
    uint32_t version = (uint32_t)lua_tointeger(L, 1);
    struct span bundle = version != 0 ? push_bundle(L, version) : span_make(NULL, 0);
    uint64_t hash = version != 0 ? hash64(bundle.data, bundle.len) : 0;
    if (p->former.loaded.sets_count == 0 || p->former.hash != hash) {
        load_free(p, &p->former.loaded);
        load_bundle(L, bundle, &p->former.loaded);
        p->former.hash = hash;
    }
    return 0;
}

static bool is_stored(const struct store *s, uint32_t version)
{
    char key[KEY_BYTES];
    return version == 0 || store_policy(s, version, &(struct policy_record){}) ||
           store_kv(s, part_key(key, version, 0), &(struct span){});
}

const char *former_policy_load(lua_State *L, uint32_t version)
{
    struct policy *p = vm_of(L);
    if (!is_stored(p->store, version)) {
        return "is no longer stored";
    }
    lua_pushcfunction(L, load_entry);
    lua_pushinteger(L, version);
    /* The request keeps half of its budget, whatever the load needs. */
    if (sandbox_pcall(L, 1, 50) == LUA_OK) {
        return NULL;
    }
    load_free(p, &p->former.loaded);
    size_t len;
    return lua_pushfstring(L, "no longer loads: %s", sandbox_tostring(L, -1, &len));
}
