/* Implements `require` for the Lua modules that are compiled into the binary. A file in the
 * configured folder `lua_dir` can override such a module.
 *
 * The policy and the built-in commands share one instance of each module. Every plugin gets its own
 * instance. The files of a deployed policy or plugin (a "bundle") are loaded by
 * lua/engine/bundle.lua. */
#include "policy/engine/loading/load.h"

#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

#include "base/embed.h"
#include "base/text.h"
#include "base/text_decode.h"
#include "policy/plugins/stored_words.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_codecs.h"
#include "sandbox/lua_time_zone.h"

/* The key under which the module cache stores its own `require` function. */
enum { CACHE_REQUIRE_KEY = 1 };

/* Appends the contents of folder/part/name + extension to the empty buffer `out`. Returns false,
 * and leaves `out` empty, if the file cannot be read. */
static bool read_file(const char *folder, const char *part, const char *name, const char *extension,
                      struct buf *out)
{
    struct buf path = BUF_INIT;
    buf_printf(&path, "%s/%s/%s%s", folder, part, name, extension);
    buf_put_u8(&path, 0);
    FILE *f = path.failed ? NULL : fopen((const char *)path.data, "rb");
    buf_free(&path);
    if (f == NULL) {
        return false;
    }
    struct error ignored;
    /* TEXT_KEEP_LEGACY accepts bytes that are not UTF-8, which Lua comments may contain. */
    bool ok = text_read(f, name, TEXT_KEEP_LEGACY, out, &ignored) == 0;
    if (!ok) {
        buf_clear(out);
    }
    return ok;
}

/* Appends to `out` the contents of the file in lua_dir that overrides the compiled-in file `name`.
 * The file may be in the folder of its part. Returns false if there is no override. */
static bool read_override(struct policy *p, const char *name, struct buf *out)
{
    const char *folder = engine_of(p)->lua_dir;
    if (folder == NULL) {
        return false;
    }
    const struct embed_file *file = embed_find(name);
    return read_file(folder, "", name, ".lua", out) ||
           (file != NULL && read_file(folder, file->part, name, ".lua", out));
}

/* Raises an error unless the file VERSION in the folder names this version. The internal modules
 * change with every version, so a copy from another one may fail in the middle of a sale. */
static void check_folder_version(lua_State *L, const char *folder)
{
    struct buf text = BUF_INIT;
    char version[32] = "";
    (void)read_file(folder, "", "VERSION", "", &text);
    buf_put_u8(&text, 0);
    if (!text.failed) {
        (void)sscanf((const char *)text.data, " %31[-+.0-9A-Za-z]", version);
    }
    buf_free(&text);
    if (strcmp(version, USHER_VERSION) != 0) {
        luaL_error(L,
                   "the folder of Lua overrides %s%s, and this is Usher " USHER_VERSION
                   "; make your changes again in this version's files and write " USHER_VERSION
                   " into %s/VERSION, or remove the key `lua`",
                   version[0] != 0 ? "was made for Usher " : "names no version", version, folder);
    }
}

void modules_push_builtin(lua_State *L, const char *name)
{
    struct buf text = BUF_INIT;
    struct error e;
    error_clear(&e);
    struct span source = { NULL, 0 };
    const struct embed_file *file = embed_find(name);
    if (file != NULL) {
        source = span_make(file->text, file->len);
    }
    if (read_override(vm_of(L), name, &text)) {
        source = span_make((const char *)text.data, text.len);
    }
    char chunk_name[ID_BYTES_MAX + 8]; /* Has room for the suffix ".lua". */
    (void)snprintf(chunk_name, sizeof(chunk_name), "%s.lua", name);
    int rc = source.data == NULL ? error_set(&e, ERR_NOTFOUND, "module '%s' not found", name)
                                 : sandbox_compile(L, source, chunk_name, &e);
    buf_free(&text); /* Free the buffer now, because luaL_error() below does not return. */
    if (rc != 0) {
        luaL_error(L, "%s", e.message);
    }
}

/* Converts "usher.rules" to "usher/rules". Returns false if the name is empty or too long. */
static bool make_path(struct span name, char *out, size_t cap)
{
    if (name.len == 0 || name.len + 1 > cap) {
        return false;
    }
    for (size_t i = 0; i < name.len; i++) {
        out[i] = name.data[i];
        if (out[i] == '.') {
            out[i] = '/';
        }
    }
    out[name.len] = 0;
    return true;
}

/* Checks that the module `path` ("usher/rules") exists as a compiled-in file or as an override. If
 * not, raises an error, which suggests a similar name if there is one. `name` is the module's name
 * as the script wrote it ("usher.rules"), for the error message. */
static void check_module(lua_State *L, const char *name, const char *path)
{
    struct buf text = BUF_INIT;
    bool found = embed_find(path) != NULL || read_override(vm_of(L), path, &text);
    buf_free(&text);
    if (found) {
        return;
    }
    const char *best = NULL;
    unsigned best_distance = TEXT_DISTANCE_MAX;
    for (const struct embed_file *f = embed_files; f->name != NULL; f++) {
        const char *known[] = { f->name, NULL };
        unsigned distance = text_distance(span_of(path), span_of(f->name), TEXT_DISTANCE_MAX);
        /* Suggest only public modules, which have the 6-byte prefix "usher/". text_nearest()
         * returns NULL unless the name is similar enough. */
        if (strncmp(f->name, "usher/", 6) == 0 && distance < best_distance &&
            text_nearest(span_of(path), known)) {
            best = f->name + 6;
            best_distance = distance;
        }
    }
    if (best != NULL) {
        luaL_error(L, "module '%s' not found; did you mean 'usher.%s'?", name, best);
    }
    luaL_error(L, "module '%s' not found: there is no built-in module with this name", name);
}

/* Implements require(name). Upvalue 1 is the cache of loaded modules. The cache also holds this
 * function itself, under CACHE_REQUIRE_KEY. While a module is loading, its entry in the cache is a
 * light userdata, so that a cyclic require is detected. */
static int require(lua_State *L)
{
    /* The stack indexes of the argument, the module cache, the module's key in that cache, and the
     * module's compiled code. */
    enum { NAME = 1, LOADED, KEY, CHUNK };
    char path[ID_BYTES_MAX];
    struct span name = vm_check_span(L, NAME, "the module's name");
    lua_settop(L, NAME);
    lua_pushvalue(L, NAME);
    /* A loaded module is also cached under its dotted name, which spares translating that. */
    if (memchr(name.data, '/', name.len) == NULL &&
        lua_rawget(L, lua_upvalueindex(1)) == LUA_TTABLE) {
        return 1;
    }
    lua_settop(L, NAME);
    if (!make_path(name, path, sizeof(path) - 4)) { /* Leave 4 bytes for ".lua". */
        return luaL_error(L, "require: invalid module name");
    }
    lua_pushvalue(L, lua_upvalueindex(1)); /* Push LOADED. */
    lua_pushstring(L, path);               /* Push KEY. */
    lua_pushvalue(L, KEY);
    int found = lua_rawget(L, LOADED);
    if (found == LUA_TLIGHTUSERDATA) {
        return luaL_error(L, "module '%s' requires itself", name.data);
    }
    if (found != LUA_TNIL) {
        lua_pushvalue(L, -1);
        lua_setfield(L, LOADED, name.data);
        return 1;
    }
    lua_pop(L, 1);
    check_module(L, name.data, path);
    modules_push_builtin(L, path); /* Push CHUNK. */
    /* Make this same `require` function available to the module's code. */
    lua_rawgeti(L, LOADED, CACHE_REQUIRE_KEY);
    sandbox_chunk_global(L, CHUNK, "require");
    sandbox_chunk_shortcuts(L, CHUNK);
    /* Set LOADED[KEY] to a placeholder that means "the module is still loading". */
    lua_pushvalue(L, KEY);
    lua_pushlightuserdata(L, NULL);
    lua_rawset(L, LOADED);
    lua_pushvalue(L, NAME);
    if (lua_pcall(L, 1, 1, 0) != LUA_OK) {
        /* Remove the placeholder from the cache, and raise the module's error again. */
        lua_pushvalue(L, KEY);
        lua_pushnil(L);
        lua_rawset(L, LOADED);
        return lua_error(L);
    }
    if (lua_isnil(L, -1)) { /* As in Lua, a module that returns nothing is stored as true. */
        lua_pushboolean(L, 1);
        lua_replace(L, -2);
    }
    lua_pushvalue(L, KEY);
    lua_pushvalue(L, -2);
    lua_rawset(L, LOADED);
    return 1;
}

/* The __index metamethod of base.tzdata. Its field `venue_zone` follows the stored settings. */
static int read_venue_zone(lua_State *L)
{
    bool is_wanted = strcmp(luaL_optstring(L, 2, ""), "venue_zone") == 0;
    lua_pushstring(L, is_wanted ? vm_of(L)->venue_zone : NULL);
    return 1;
}

/* Implements `read` of base.stored_words. A plugin makes its labels while it loads. */
static int read_words(lua_State *L)
{
    struct policy *p = vm_of(L);
    return stored_words_read(L, p->store != NULL ? p->store : plugins_loading_store(p));
}

void modules_push_require(lua_State *L)
{
    /* The cache starts with the modules that are written in C. */
    lua_newtable(L);
    const int cache = lua_gettop(L);
    lua_time_zone_open(L);
    lua_newtable(L);
    lua_pushcfunction(L, read_venue_zone);
    lua_setfield(L, -2, "__index");
    lua_setmetatable(L, -2);
    lua_setfield(L, cache, "base/tzdata");
    lua_newtable(L);
    lua_pushcfunction(L, read_words);
    lua_setfield(L, -2, "read");
    lua_setfield(L, cache, "base/stored_words");
    lua_codecs_open(L);
    /* Remove crypto.secret(). It returns its own kind of userdata, but this VM assumes that every
     * userdata is a `struct object`. */
    lua_getfield(L, -1, "crypto");
    lua_pushnil(L);
    lua_setfield(L, -2, "secret");
    lua_pop(L, 1);
    lua_setfield(L, cache, "base/codecs");
    lua_pushvalue(L, cache);
    lua_pushcclosure(L, require, 1);
    lua_pushvalue(L, -1);
    lua_rawseti(L, cache, CACHE_REQUIRE_KEY);
    lua_remove(L, cache);
}

void modules_open(lua_State *L)
{
    const char *folder = engine_of(vm_of(L))->lua_dir;
    if (folder != NULL) {
        check_folder_version(L, folder);
    }
    modules_push_require(L);
    sandbox_set_global(L, "require");
}

void modules_require(lua_State *L, const char *name)
{
    lua_rawgeti(L, LUA_REGISTRYINDEX, vm_of(L)->sb.globals);
    lua_getfield(L, -1, "require");
    lua_remove(L, -2);
    lua_pushstring(L, name);
    lua_call(L, 1, 1);
}
