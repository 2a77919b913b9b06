/* Finds and runs the configuration file. Each load uses a temporary Lua state with limits on
 * instructions and memory, so that a file that loops cannot hang the terminal or exhaust the
 * machine. All Lua calls run under one pcall. lua/node/config/profiles.lua validates the result. */
#include "script/config.h"

#include <errno.h>
#include <lauxlib.h>
#include <limits.h>
#include <lua-cjson.h>
#include <lua.h>
#include <lualib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/embed.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/json_read.h"
#include "base/mem.h"
#include "base/own_files.h"
#include "base/seal.h"
#include "base/text_decode.h"
#include "base/time_zone.h"
#include "sandbox/load_text.h"
#include "sandbox/lua_codecs.h"
#include "sandbox/sandbox.h"
#include "script/config_fields.h"

#define CONFIG_INSTRUCTIONS_MAX 50000000
#define CONFIG_BYTES_MAX        ((size_t)64 << 20)
#define CONFIG_VALUE_BYTES_MAX  4096 /* The largest file that `file "PATH"` reads. */
#define CONFIG_INSTALLED        "/etc/usher/config.lua"

/* The built-in profile, which is used if there is no configuration file. It is enough for trying
 * Usher on one machine. */
static const char built_in[] =
    "return { default = { nodes = { 'localhost:6000', 'localhost:6001', 'localhost:6002' },"
    " web = { listen = 'localhost:8000' } } }";

struct config_source {
    const char *file, *profile;
    struct config_changes changes;
    /* During a reload, the profile that the node currently uses. Otherwise NULL. */
    const struct config *running;
    enum config_part part;
    struct span text;
    bool is_overlay;   /* `text` has the stored settings, and no file is read. */
    struct buf quoted; /* Scratch space for l_quote() and l_unseal(). */
    struct config *out;
};

/* The Lua count hook that stops a configuration file that runs for too long. */
static void over_budget(lua_State *L, lua_Debug *ar)
{
    (void)ar;
    /* Run this hook after every instruction from now on, so that the error is raised again even if
     * the file catches it. */
    lua_sethook(L, over_budget, LUA_MASKCOUNT, 1);
    luaL_error(L, "runs for too long");
}

/* The Lua allocator. It counts the bytes in use in *ud and fails beyond CONFIG_BYTES_MAX. */
static void *config_alloc(void *ud, void *block, size_t old_bytes, size_t bytes)
{
    size_t *used = ud;
    /* For a new block, Lua passes an object type in `old_bytes`, not a size. */
    size_t before = block != NULL ? old_bytes : 0;
    if (bytes > before && bytes - before > CONFIG_BYTES_MAX - *used) {
        return NULL;
    }
    void *out = NULL;
    if (bytes == 0) {
        mem_free(block);
    } else if ((out = mem_realloc(block, bytes)) == NULL) {
        return bytes <= before ? block : NULL; /* Lua assumes that shrinking never fails. */
    }
    *used = *used - before + bytes;
    return out;
}

/* Returns to Lua the value of the environment variable that Lua argument 1 names, or nil if the
 * variable is unset or empty. */
static int l_getenv(lua_State *L)
{
    const char *value = getenv(luaL_checkstring(L, 1));
    if (value == NULL || value[0] == 0) {
        lua_pushnil(L);
    } else {
        lua_pushstring(L, value);
    }
    return 1;
}

/* Reads the file whose path is Lua argument 1. Returns its contents to Lua, or nil, an error
 * message and whether the file does not exist. A file larger than CONFIG_VALUE_BYTES_MAX is an
 * error. */
static int l_read_file(lua_State *L)
{
    char text[CONFIG_VALUE_BYTES_MAX + 1];
    FILE *in = fopen(luaL_checkstring(L, 1), "re"); /* "e" means close on exec. */
    size_t len = in != NULL ? fread(text, 1, sizeof text, in) : 0;
    int failure = 0;
    if (in == NULL || ferror(in)) {
        failure = errno;
    } else if (len == sizeof text) { /* The file is larger than CONFIG_VALUE_BYTES_MAX. */
        failure = EFBIG;
    }
    if (in != NULL) {
        (void)fclose(in);
    }
    if (failure != 0) {
        lua_pushnil(L);
        lua_pushstring(L, strerror(failure));
        lua_pushboolean(L, failure == ENOENT);
        return 3;
    }
    lua_pushlstring(L, text, len);
    return 1;
}

/* Implements locate(path), which returns the full path without links, or nil if there is none. */
static int l_locate(lua_State *L)
{
    char full[PATH_MAX];
    lua_pushstring(L, realpath(luaL_checkstring(L, 1), full));
    return 1;
}

static int l_is_shipped(lua_State *L)
{
    lua_pushboolean(L, embed_find_path(luaL_checkstring(L, 1)) != NULL);
    return 1;
}

/* Pushes a table with what lua/node/config/paths.lua needs. [-0, +1] MAY_RAISE */
static void push_path_host(lua_State *L, const struct config_source *source)
{
    static const luaL_Reg host[] = { { "locate", l_locate },
                                     { "is_shipped", l_is_shipped },
                                     { NULL, NULL } };
    lua_newtable(L);
    luaL_setfuncs(L, host, 0);
    lua_pushstring(L, source->file);
    lua_setfield(L, -2, "file");
}

/* Runs the compiled configuration file in Lua argument 2, with the globals in argument 1. */
static int l_call_file(lua_State *L)
{
    luaL_checktype(L, 2, LUA_TFUNCTION);
    lua_settop(L, 2);
    lua_pushvalue(L, 1);
    lua_setupvalue(L, -2, 1);
    lua_sethook(L, over_budget, LUA_MASKCOUNT, CONFIG_INSTRUCTIONS_MAX);
    const int status = lua_pcall(L, 0, 1, 0);
    lua_sethook(L, over_budget, LUA_MASKCOUNT, CONFIG_INSTRUCTIONS_MAX);
    return status == LUA_OK ? 1 : lua_error(L);
}

static int l_set_boolean_metatable(lua_State *L)
{
    lua_settop(L, 1);
    lua_pushboolean(L, 0);
    lua_insert(L, 1);
    lua_setmetatable(L, 1);
    return 0;
}

/* Implements quote(text), which returns a JSON string. Upvalue 1 is a scratch buffer. */
static int l_quote(lua_State *L)
{
    struct buf *b = lua_touserdata(L, lua_upvalueindex(1));
    size_t len;
    const char *text = luaL_checklstring(L, 1, &len);
    buf_clear(b);
    json_put_string(b, span_make(text, len));
    if (b->failed) {
        return luaL_error(L, "out of memory");
    }
    lua_pushlstring(L, (const char *)b->data, b->len);
    return 1;
}

/* Implements unseal(purpose, sealed), which returns the plaintext, or nil and a message. Upvalue 1
 * is the struct config_source. */
static int l_unseal(lua_State *L)
{
    struct config_source *source = lua_touserdata(L, lua_upvalueindex(1));
    struct error e;
    buf_clear(&source->quoted);
    if (seal_open_any(source->running->master_keys, span_of(luaL_checkstring(L, 1)),
                      span_of(luaL_checkstring(L, 2)), &source->quoted, &e) != 0) {
        lua_pushnil(L);
        lua_pushstring(L, e.message);
        return 2;
    }
    lua_pushlstring(L, (const char *)source->quoted.data, source->quoted.len);
    return 1;
}

/* Runs a Lua module that is embedded in the executable, and returns its result to Lua. Lua argument
 * 1 is the module name, such as "node.config.profiles". */
static int open_builtin(lua_State *L)
{
    const char *path = luaL_gsub(L, luaL_checkstring(L, 1), ".", "/");
    const struct embed_file *file = embed_find(path);
    ASSERT(file != NULL);
    /* The "=" makes Lua show the name unchanged in error messages. */
    const char *chunk_name = lua_pushfstring(L, "=%s.lua", file->name);
    if (load_lua_text(L, file->text, file->len, chunk_name) != LUA_OK) {
        return lua_error(L);
    }
    lua_call(L, 0, 1);
    return 1;
}

static int open_codecs(lua_State *L)
{
    lua_codecs_open(L);
    return 1;
}

/* Implements `require` for the embedded Lua modules that validate the configuration. The
 * configuration file itself has no access to this function. */
static int l_require(lua_State *L)
{
    luaL_requiref(L, luaL_checkstring(L, 1), open_builtin, 0);
    return 1;
}

static uint64_t pop_hash(lua_State *L)
{
    uint64_t hash = hash64(lua_tostring(L, -1), lua_rawlen(L, -1));
    lua_pop(L, 1);
    return hash;
}

/* Selects and validates the profile (a named section of the configuration file) that `source` asks
 * for, and copies it to source->out. The module node.config must be at stack index 1, and the table
 * of all the file's profiles, or of the stored settings, at index 2. MAY_RAISE */
static void resolve_profile(lua_State *L, struct config_source *source)
{
    lua_getfield(L, 1, "resolve");
    lua_pushvalue(L, 2);
    push_path_host(L, source);
    lua_pushstring(L, source->profile);
    lua_setfield(L, -2, "profile");
    lua_pushinteger(L, source->changes.port_shift);
    lua_setfield(L, -2, "port_shift");
    lua_pushboolean(L, source->changes.demo);
    lua_setfield(L, -2, "demo");
    lua_pushlightuserdata(L, &source->quoted);
    lua_pushcclosure(L, l_quote, 1);
    lua_setfield(L, -2, "quote");
    lua_pushcfunction(L, l_read_file);
    lua_setfield(L, -2, "read");
    if (source->running != NULL) {
        /* This is a reload. Pass the profile in use, and which group of keys to read again. */
        lua_pushstring(L, source->running->source);
        lua_setfield(L, -2, "running");
        lua_pushstring(L, source->part == CONFIG_SCRIPTS ? "scripts" : "settings");
        lua_setfield(L, -2, "part");
    }
    if (source->is_overlay) {
        lua_pushlightuserdata(L, source);
        lua_pushcclosure(L, l_unseal, 1);
        lua_setfield(L, -2, "unseal");
    }
    /* The call returns five values: the profile, its JSON, and three strings to hash. These strings
     * describe (1) the settings that must be equal on all nodes, (2) the users, and (3) the limits
     * for shop guests. */
    lua_call(L, 2, 5);
    source->out->limits_hash = pop_hash(L);
    source->out->users_hash = pop_hash(L);
    source->out->alike_hash = pop_hash(L);
    buf_put(&source->out->json, lua_tostring(L, -1), lua_rawlen(L, -1));
    lua_pop(L, 1);
    source->out->changes = source->changes;
    config_fields_copy(L, source->out);
}

/* Returns true if a configuration file's text is JSON, regardless of the file's name. The test is
 * for an opening brace, with which a Lua file cannot start. */
static bool is_json(struct span text)
{
    size_t at = 0;
    while (at < text.len && strchr(" \t\r\n", text.data[at]) != NULL) {
        at++;
    }
    return at < text.len && text.data[at] == '{';
}

/* Pushes the profiles of a JSON configuration file. [-0, +1] MAY_RAISE */
static void push_json(lua_State *L, struct span text)
{
    struct error e;
    /* Check the syntax first, because cjson's error messages have no line number. */
    if (json_check(text, &e) != 0) {
        (void)luaL_error(L, "%s", e.message);
    }
    luaL_requiref(L, "cjson", luaopen_cjson, 0);
    lua_getfield(L, -1, "decode");
    lua_pushlstring(L, text.data, text.len);
    lua_call(L, 1, 1);
    lua_remove(L, -2);
}

/* Runs a Lua configuration file with restricted globals and an instruction limit, and pushes its
 * result. The stack must hold only the module node.config. [-0, +1] MAY_RAISE */
static void run_file(lua_State *L, const struct config_source *source)
{
    enum { MODULE_INDEX = 1, CHUNK_NAME_INDEX };
    lua_pushfstring(L, "@%s", source->file); /* The "@" marks the chunk name as a file name. */
    if (load_lua_text(L, source->text.data, source->text.len, lua_tostring(L, CHUNK_NAME_INDEX)) !=
        LUA_OK) {
        (void)lua_error(L);
    }
    static const luaL_Reg host[] = { { "call", l_call_file },
                                     { "getenv", l_getenv },
                                     { "read", l_read_file },
                                     { "set_boolean_metatable", l_set_boolean_metatable },
                                     { NULL, NULL } };
    push_path_host(L, source);
    luaL_setfuncs(L, host, 0);
    lua_insert(L, CHUNK_NAME_INDEX); /* Below the name and the chunk. */
    lua_setfield(L, -3, "chunk");
    lua_setfield(L, -2, "chunk_name");
    lua_pushlstring(L, source->text.data, source->text.len);
    lua_setfield(L, -2, "text");
    lua_getfield(L, MODULE_INDEX, "run");
    lua_insert(L, -2);
    lua_call(L, 1, 1);
}

/* Raises an error if `web.shop.time_zone` names an unknown zone. A missing time zone database is
 * not an error, because clients also run this check and do not need the database. MAY_RAISE */
static void check_time_zone(lua_State *L, const struct config *config)
{
    const char *zone = config->web.shop.time_zone;
    struct error e;
    if (zone != NULL && time_zone_check(span_of(zone), &e) == ERR_NOTFOUND) {
        (void)luaL_error(L, "%s.web.shop.time_zone: %s; %s", config->profile, e.message, e.hint);
    }
}

/* Runs and validates a configuration file, and fills in the struct config. Argument 1 points to the
 * struct config_source that describes the file. Runs under pcall. MAY_RAISE */
static int load_protected(lua_State *L)
{
    struct config_source *source = lua_touserdata(L, 1);
    /* Open the libraries that the configuration file and its validation need. Each call leaves its
     * library on the stack, so clear the stack afterwards. */
    luaL_requiref(L, "_G", luaopen_base, 1);
    luaL_requiref(L, LUA_STRLIBNAME, luaopen_string, 1);
    luaL_requiref(L, LUA_TABLIBNAME, luaopen_table, 1);
    luaL_requiref(L, LUA_MATHLIBNAME, luaopen_math, 1);
    luaL_requiref(L, "base.codecs", open_codecs, 0);
    lua_settop(L, 0);
    lua_register(L, "require", l_require);
    /* resolve_profile() expects this module at index 1, and the file's profiles at index 2. */
    luaL_requiref(L, "node.config.profiles", open_builtin, 0);
    if (is_json(source->text)) {
        push_json(L, source->text);
    } else {
        run_file(L, source);
    }
    resolve_profile(L, source);
    if (!source->is_overlay) {
        check_time_zone(L, source->out);
    }
    return 0;
}

/* Converts the Lua error on top of the stack to `e`. The validator raises a table with `path` and
 * `message`, but the configuration file itself may raise any value. */
static void convert_error(lua_State *L, const char *file, struct error *e)
{
    if (lua_istable(L, -1)) {
        lua_getfield(L, -1, "path");
        lua_getfield(L, -2, "message");
        const char *path = lua_tostring(L, -2), *message = lua_tostring(L, -1);
        bool has_path = path != NULL && path[0] != 0;
        error_set(e, ERR_BADARG, "%s: %s%s%s", file, has_path ? path : "", has_path ? ": " : "",
                  message != NULL ? message : "?");
    } else {
        const char *text = lua_tostring(L, -1);
        error_set(e, ERR_BADARG, "%s: %s", file,
                  text != NULL ? text : "raised an error without text");
    }
}

/* Returns true if there is a config.json next to the executable, and writes its path to `out`. */
static bool has_json_beside(char out[PATH_MAX])
{
    if (realpath(own_command(), out) == NULL) {
        return false;
    }
    /* Replace the last component of the executable's path with config.json, if the result fits. */
    char *name = strrchr(out, '/');
    if (name == NULL || (size_t)(name - out) + sizeof "/config.json" > PATH_MAX) {
        return false;
    }
    memcpy(name, "/config.json", sizeof "/config.json");
    return access(out, F_OK) == 0;
}

/* Returns the path of the configuration file to load, or NULL if that file is not readable. If
 * `file` is NULL, searches the current directory, CONFIG_INSTALLED and the executable's directory.
 * If the search finds nothing, returns CONFIG_BUILT_IN. The result can point into `beside`, a
 * buffer for the path of a config.json next to the executable. */
static const char *find_file(const char *file, char beside[PATH_MAX], struct error *e)
{
    if (file != NULL) {
        if (strcmp(file, CONFIG_BUILT_IN) == 0 || access(file, R_OK) == 0) {
            return file;
        }
        error_set(e, ERR_NOTFOUND, "cannot read %s: %s", file, strerror(errno));
        error_hint(e, "give the path of a config.lua with --file");
        return NULL;
    }
    /* Choose the first default file that exists. The recursive call then fails if that file is
     * unreadable. Skipping an unreadable file could connect the client to the wrong cluster. */
    if (access("config.lua", F_OK) == 0) {
        return find_file("config.lua", beside, e);
    }
    if (access("config.json", F_OK) == 0) {
        return find_file("config.json", beside, e);
    }
    if (access(CONFIG_INSTALLED, F_OK) == 0) {
        return find_file(CONFIG_INSTALLED, beside, e);
    }
    return has_json_beside(beside) ? find_file(beside, beside, e) : CONFIG_BUILT_IN;
}

/* Reads the configuration file into `text`, or copies the built-in configuration if `path` is
 * CONFIG_BUILT_IN. A first line that starts with '#', such as a shebang, is overwritten with
 * spaces, which keeps the line numbers correct. */
static int read_config(const char *path, struct buf *text, struct error *e)
{
    if (strcmp(path, CONFIG_BUILT_IN) == 0) {
        buf_put_str(text, built_in);
        return 0;
    }
    int code = text_read(fopen(path, "re"), path, TEXT_KEEP_LEGACY, text, e);
    bool has_shebang = text->len > 0 && text->data[0] == '#';
    for (size_t i = 0; has_shebang && i < text->len && text->data[i] != '\n'; i++) {
        text->data[i] = ' ';
    }
    return code;
}

/* Runs source.text in a temporary Lua state, and stores its profile source.profile in `out`. */
static int evaluate(struct config_source source, struct config *out, struct error *e)
{
    size_t lua_bytes_used = 0;
    int code = 0;
    lua_State *L = lua_newstate(config_alloc, &lua_bytes_used);
    if (L == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    source.out = out;
    lua_pushcfunction(L, load_protected);
    lua_pushlightuserdata(L, &source);
    if (lua_pcall(L, 1, 0, 0) != LUA_OK) {
        convert_error(L, source.file, e);
        code = ERR_BADARG;
        config_free(out);
    }
    lua_close(L);
    buf_free(&source.quoted);
    return code;
}

/* Reads and evaluates source.file. If that is NULL, the default locations are searched. */
static int load(struct config_source source, struct config *out, struct error *e)
{
    memset(out, 0, sizeof *out);
    char path_buffer[PATH_MAX];
    source.file = find_file(source.file, path_buffer, e);
    if (source.file == NULL) {
        return e != NULL ? e->code : ERR_NOTFOUND;
    }
    struct buf text = BUF_INIT;
    int code = read_config(source.file, &text, e);
    source.profile = source.profile != NULL ? source.profile : "default";
    source.text = buf_span(&text);
    code = code != 0 ? code : evaluate(source, out, e);
    buf_free(&text);
    return code;
}

int config_load(const char *file, const char *profile, struct config *out, struct error *e)
{
    return config_load_changed(file, profile, (struct config_changes){ 0 }, out, e);
}

int config_load_changed(const char *file, const char *profile, struct config_changes changes,
                        struct config *out, struct error *e)
{
    return load((struct config_source){ .file = file, .profile = profile, .changes = changes }, out,
                e);
}

int config_reload(const struct config *running, enum config_part part, struct config *out,
                  struct error *e)
{
    const struct config_source source = { .file = running->file,
                                          .profile = running->profile,
                                          .changes = running->changes,
                                          .running = running,
                                          .part = part };
    return load(source, out, e);
}

int config_overlay(const struct config *running, struct span stored, struct config *out,
                   struct error *e)
{
    const struct config_source source = { .file = running->file,
                                          .profile = running->profile,
                                          .changes = running->changes,
                                          .running = running,
                                          .text = stored,
                                          .is_overlay = true };
    memset(out, 0, sizeof *out);
    return evaluate(source, out, e);
}

/* The list `secrets` ends with NULL, so secrets[1] may be read only if secrets[0] is set. */
struct span config_secret(const struct config *c, size_t i)
{
    return c->secrets[0] != NULL && c->secrets[i] != NULL ? span_of(c->secrets[i]) : span_of("");
}

void config_free(struct config *c)
{
    config_fields_free(c);
    buf_free(&c->json);
    memset(c, 0, sizeof *c);
}

bool config_loopback_only(const struct config *c)
{
    return c->secrets[0] == NULL || c->users_count == 0;
}
