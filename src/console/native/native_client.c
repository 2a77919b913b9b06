/* Connections to a node, and their credentials. */
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/address.h"
#include "base/json_find.h"
#include "console/client/client.h"
#include "console/client/client_tls.h"
#include "console/native/native.h"
#include "console/programs/data/data_programs.h"
#include "console/programs/node/node_programs.h"
#include "console/terminal/terminal_io.h"
#include "policy/trial/house.h"
#include "script/script.h"

#define CLIENT_CLASS   "usher.client"
#define PASSWORD_CLASS "usher.password"

/* ---- Passwords, which stay out of Lua strings so that they can be overwritten ---- */

static int release_password(lua_State *L)
{
    char **box = lua_touserdata(L, 1);
    password_free(*box);
    *box = NULL;
    return 0;
}

void native_push_password(lua_State *L, char *password)
{
    char **box = native_new_object(L, sizeof *box, PASSWORD_CLASS, NULL, release_password);
    *box = password;
}

const char *native_password_field(lua_State *L, int index)
{
    lua_getfield(L, index, "password");
    char **box = luaL_testudata(L, -1, PASSWORD_CLASS);
    lua_pop(L, 1);
    return box != NULL ? *box : NULL;
}

static int read_password(lua_State *L)
{
    struct error e;
    char *password;
    native_check(L, password_get(luaL_optstring(L, 1, NULL), &password, &e), &e);
    native_push_password(L, password);
    return 1;
}

/* ---- Hooks ---- */

/* The stack index of the Lua table of hooks, in every method that has one. */
#define HOOKS_INDEX 3

/* An error in a hook must not unwind the client's C code, so it is printed. */
static void call_hook(lua_State *L, int arguments)
{
    if (lua_pcall(L, arguments, 0, 0) != LUA_OK) {
        (void)fprintf(stderr, "usher: %s\n", lua_isstring(L, -1) ? lua_tostring(L, -1) : "?");
        lua_pop(L, 1);
    }
}

static void on_frame(void *arg, struct span kind, struct span text, struct span columns)
{
    lua_State *L = arg;
    if (fields_flag(L, HOOKS_INDEX, "on_frame")) {
        lua_getfield(L, HOOKS_INDEX, "on_frame");
        lua_pushlstring(L, kind.data, kind.len);
        lua_pushlstring(L, text.data, text.len);
        lua_pushlstring(L, columns.data, columns.len);
        call_hook(L, 3);
    }
}

static void on_waiting(void *arg, unsigned presses)
{
    lua_State *L = arg;
    (void)presses;
    if (fields_flag(L, HOOKS_INDEX, "on_waiting")) {
        lua_getfield(L, HOOKS_INDEX, "on_waiting");
        call_hook(L, 0);
    }
}

static struct client_hooks check_hooks(lua_State *L)
{
    luaL_checktype(L, HOOKS_INDEX, LUA_TTABLE);
    bool closes = fields_flag(L, HOOKS_INDEX, "close_on_interrupt");
    bool interruptible = closes || fields_flag(L, HOOKS_INDEX, "on_waiting");
    return (struct client_hooks){ .output = on_frame,
                                  .still_waiting = on_waiting,
                                  .arg = L,
                                  .interrupts = interruptible ? interrupt_counter() : NULL,
                                  .close_on_interrupt = closes,
                                  .wake_fd = interruptible ? interrupt_fd() : -1 };
}

/* ---- The methods of a connection ---- */

struct client *native_client(lua_State *L, int index)
{
    struct client **box = luaL_checkudata(L, index, CLIENT_CLASS);
    luaL_argcheck(L, *box != NULL, index, "the connection is closed");
    return *box;
}

static int call(lua_State *L)
{
    struct buf json = BUF_INIT;
    struct error e = { 0 };
    size_t count;
    const struct span *words = house_check_words(L, 2, &count);
    return native_result(L, client_call(native_client(L, 1), count, words, &json, &e), &json, &e);
}

static int stream(lua_State *L)
{
    struct buf json = BUF_INIT;
    struct error e = { 0 };
    size_t count;
    const struct client_hooks hooks = check_hooks(L);
    const struct span *words = house_check_words(L, 2, &count);
    int code = client_stream(native_client(L, 1), count, words, &hooks, &json, &e);
    return native_result(L, code, &json, &e);
}

static int definitions(lua_State *L)
{
    struct buf json = BUF_INIT;
    struct error e = { 0 };
    int code = client_definitions(native_client(L, 1), span_of("commands"), &json, &e);
    return native_result(L, code, &json, &e);
}

/* Pushes the status, and the error with its traceback if there is one. Frees `traceback`. */
static int push_outcome(lua_State *L, int status, const struct error *e, struct buf *traceback)
{
    lua_pushinteger(L, status);
    native_push_error(L, e);
    (void)native_result(L, 0, traceback, NULL);
    lua_setfield(L, -2, "traceback");
    lua_pop(L, e->code == 0);
    return e->code == 0 ? 1 : 2;
}

static int run_line(lua_State *L)
{
    struct buf traceback = BUF_INIT;
    struct error e = { 0 };
    const struct client_hooks hooks = check_hooks(L);
    int status = client_line(native_client(L, 1), native_span(L, 2), &hooks, &e, &traceback);
    return push_outcome(L, status, &e, &traceback);
}

static struct span span_field(lua_State *L, int index, const char *key)
{
    return lua_getfield(L, index, key) == LUA_TSTRING ? native_span(L, -1) : SPAN_EMPTY;
}

static int run_script(lua_State *L)
{
    struct buf traceback = BUF_INIT;
    struct error e = { 0 };
    const struct client_hooks hooks = check_hooks(L);
    struct client_script script = { .name = span_field(L, 2, "name"),
                                    .text = span_field(L, 2, "text"),
                                    .modules = span_field(L, 2, "modules"),
                                    .dry_run = fields_flag(L, 2, "dry_run") };
    lua_getfield(L, 2, "args");
    script.args = house_check_words(L, lua_gettop(L), &script.args_count);
    int status = client_run(native_client(L, 1), &script, &hooks, &e, &traceback);
    return push_outcome(L, status, &e, &traceback);
}

static int backup(lua_State *L)
{
    struct buf metadata = BUF_INIT;
    struct error e = { 0 };
    int code = backup_download(native_client(L, 1), luaL_checkstring(L, 2), lua_tostring(L, 3),
                               interrupt_counter(), &metadata, &e);
    return native_result(L, code, &metadata, &e);
}

static int address(lua_State *L)
{
    lua_pushstring(L, client_address(native_client(L, 1)));
    return 1;
}

static int sessions(lua_State *L)
{
    lua_pushinteger(L, client_sessions(native_client(L, 1)));
    return 1;
}

static int release_client(lua_State *L)
{
    struct client **box = luaL_checkudata(L, 1, CLIENT_CLASS);
    if (*box != NULL) {
        client_close(*box);
    }
    *box = NULL;
    return 0;
}

/* ---- Connecting ---- */

struct client_options native_client_options(lua_State *L, int index)
{
    lua_getfield(L, index, "addresses");
    return (struct client_options){ .addresses = (const char *const *)native_texts(L, -1),
                                    .user = native_text_field(L, index, "user"),
                                    .password = native_password_field(L, index) };
}

static int connect_client(lua_State *L)
{
    static const luaL_Reg methods[] = {
        { "call", call },         { "stream", stream },         { "definitions", definitions },
        { "run_line", run_line }, { "run_script", run_script }, { "backup", backup },
        { "address", address },   { "sessions", sessions },     { NULL, NULL },
    };
    struct error e = { 0 };
    unsigned timeout_ms = (unsigned)luaL_optinteger(L, 2, 0);
    struct client_options options = native_client_options(L, 1);
    options.timeout_ms = timeout_ms;
    struct client **box =
        native_new_object(L, sizeof(struct client *), CLIENT_CLASS, methods, release_client);
    native_check(L, client_open(&options, box, &e), &e);
    return 1;
}

static int is_listening(lua_State *L)
{
    lua_pushboolean(L, client_is_listening(luaL_checkstring(L, 1)));
    return 1;
}

static int can_listen(lua_State *L)
{
    const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE };
    const char *host = luaL_checkstring(L, 1), *port = luaL_checkstring(L, 2);
    const char *fallback = strcmp(host, "*") == 0 ? "0.0.0.0" : address_fallback(host);
    struct addrinfo *found;
    int on = 1, failure = EADDRNOTAVAIL;
    if (getaddrinfo(fallback != NULL ? fallback : host, port, &hints, &found) == 0) {
        int fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        failure = errno;
        if (fd >= 0) {
            (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
            failure = bind(fd, found->ai_addr, found->ai_addrlen) == 0 ? 0 : errno;
            (void)close(fd);
        }
        freeaddrinfo(found);
    }
    errno = failure;
    return luaL_fileresult(L, failure == 0, NULL);
}

static int trust_file(lua_State *L)
{
    struct error e;
    native_check(L, client_tls_trust_file(luaL_checkstring(L, 1), &e), &e);
    return 0;
}

static int trust_profile_later(lua_State *L)
{
    client_tls_defer_profile(native_text_field(L, 1, "file"), native_text_field(L, 1, "profile"));
    lua_settop(L, 1);
    (void)luaL_ref(L, LUA_REGISTRYINDEX); /* Keeps both strings alive. */
    return 0;
}

static int address_with_scheme(lua_State *L)
{
    bool tls;
    const char *given = luaL_checkstring(L, 1), *bare = client_tls_address(given, &tls);
    lua_pushfstring(L, "%s%s", tls ? "rediss://" : "", tls ? bare : given);
    return 1;
}

static int last_element(lua_State *L)
{
    struct span list = native_span(L, 1), last = json_last_element(list);
    if (last.len == 0) {
        return 0;
    }
    lua_pushlstring(L, last.data, last.len);
    lua_pushinteger(L, last.data - list.data + 1);
    return 2;
}

const luaL_Reg native_client_functions[] = {
    { "connect", connect_client },
    { "read_password", read_password },
    { "can_listen", can_listen },
    { "is_listening", is_listening },
    { "trust_file", trust_file },
    { "trust_profile_later", trust_profile_later },
    { "address_with_scheme", address_with_scheme },
    { "last_element", last_element },
    { NULL, NULL },
};
