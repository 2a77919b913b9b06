/* Reads plugins from the store and from the binary. A damaged record raises a Lua error. */
#include "policy/plugins/plugin_store.h"

#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

#include "base/base64.h"
#include "base/embed.h"
#include "base/limits.h"
#include "base/text.h"
#include "policy/policy.h"
#include "sandbox/lua_json.h"

uint64_t plugins_generation(const struct store *s)
{
    struct span text;
    int64_t generation = 0;
    if (store_kv(s, span_of(PLUGIN_GENERATION_KEY), &text)) {
        (void)text_int64(text, &generation);
    }
    return (uint64_t)generation;
}

bool plugin_record(const struct store *s, struct span name, struct span *json)
{
    char key[KV_KEY_BYTES_MAX];
    const size_t prefix_len = sizeof PLUGIN_RECORD_PREFIX - 1;
    if (name.len == 0 || name.len >= sizeof key - prefix_len) {
        return false;
    }
    memcpy(key, PLUGIN_RECORD_PREFIX, prefix_len);
    memcpy(key + prefix_len, name.data, name.len);
    return store_kv(s, span_make(key, prefix_len + name.len), json);
}

static bool save_first(void *arg, const struct kv *kv)
{
    *(struct kv *)arg = *kv;
    return false;
}

/* Advances `kv` to the next key with this prefix, and returns false at the end. Use this function
 * in loops that can raise a Lua error. Raising an error inside a store_keys() scan is unsafe. */
static bool next_key(const struct store *s, struct span prefix, struct kv *kv)
{
    struct span after = kv->key;
    kv->key = span_make(NULL, 0);
    store_keys(s, prefix, after, save_first, kv);
    return kv->key.len > 0;
}

/* Decodes one stored part of a plugin's bundle, which is a JSON string in base64, and appends its
 * bytes to `out`. */
static void add_part(luaL_Buffer *out, struct span json)
{
    /* Reserve the space first. This can raise a Lua error, which would leak `bytes` later on. */
    char *to = luaL_prepbuffsize(out, json.len);
    struct buf bytes = BUF_INIT;
    bool ok = json.len > 2 && base64_read(&bytes, span_make(json.data + 1, json.len - 2));
    if (ok) {
        memcpy(to, bytes.data, bytes.len);
        luaL_addsize(out, bytes.len);
    }
    buf_free(&bytes);
    if (!ok) {
        luaL_error(out->L, "the stored files of a plugin cannot be read");
    }
}

void plugin_push_files(lua_State *L, const struct store *s, struct span name, int64_t revision)
{
    char prefix[KV_KEY_BYTES_MAX];
    (void)snprintf(prefix, sizeof prefix, PLUGIN_FILES_PREFIX "%.*s/%lld/", SPAN_ARG(name),
                   (long long)revision);
    /* The bundle is stored in parts under consecutive keys. Join them, and then unpack the
     * files. */
    luaL_Buffer bundle;
    luaL_buffinit(L, &bundle);
    for (struct kv kv = { 0 }; next_key(s, span_of(prefix), &kv);) {
        add_part(&bundle, kv.value);
        store_still_busy(s);
    }
    luaL_pushresult(&bundle);
    struct reader r;
    struct span path, text;
    reader_init(&r, lua_tostring(L, -1), lua_rawlen(L, -1));
    lua_newtable(L);
    while (policy_bundle_next(&r, &path, &text) == 0) {
        lua_pushlstring(L, path.data, path.len);
        lua_pushlstring(L, text.data, text.len);
        lua_rawset(L, -3);
    }
    lua_remove(L, -2);
}

void plugins_push(lua_State *L, const struct store *s, bool with_files)
{
    const struct span prefix = span_of(PLUGIN_RECORD_PREFIX);
    lua_Integer count = 0;
    lua_newtable(L);
    lua_json_mark_list(L);
    for (struct kv kv = { 0 }; next_key(s, prefix, &kv);) {
        lua_json_decode(L, kv.value);
        if (!lua_istable(L, -1)) {
            luaL_error(L, "the record of a plugin is damaged");
        }
        lua_getfield(L, -1, "enabled");
        lua_getfield(L, -2, "revision");
        bool enabled = lua_toboolean(L, -2);
        lua_Integer revision = lua_tointeger(L, -1);
        lua_pop(L, 2);
        if (with_files && enabled) {
            struct span name = span_make(kv.key.data + prefix.len, kv.key.len - prefix.len);
            plugin_push_files(L, s, name, revision);
            lua_setfield(L, -2, "files");
        }
        lua_rawseti(L, -2, ++count);
    }
}

/* Returns whether a built-in file is a test (NAME_spec). Tests are compiled in for `plugin test`,
 * but are left out of a plugin's bundle. */
static bool is_spec(const char *name)
{
    const char *end = strrchr(name, '_');
    return end != NULL && strcmp(end, "_spec") == 0;
}

bool plugin_shipped(struct span name, struct buf *bundle)
{
    char folder[ID_BYTES_MAX], path[ID_BYTES_MAX * 2];
    int len = snprintf(folder, sizeof folder, "plugins/%.*s/", SPAN_ARG(name));
    /* Look for the plugin's main file, plugin.lua. The names of embedded files omit ".lua". */
    (void)snprintf(path, sizeof path, "%splugin", folder);
    if ((size_t)len >= sizeof folder || embed_find(path) == NULL) {
        return false;
    }
    for (const struct embed_file *f = embed_files; bundle != NULL && f->name != NULL; f++) {
        if (strncmp(f->name, folder, (size_t)len) == 0 && !is_spec(f->name)) {
            /* The names of compiled-in Lua files have no extension, so add ".lua" again. */
            const char *file = f->name + len;
            (void)snprintf(path, sizeof path, "%s%s", file,
                           strchr(file, '.') != NULL ? "" : ".lua");
            policy_bundle_add(bundle, span_of(path), span_make(f->text, f->len));
        }
    }
    return true;
}
