/* Tells lua/console/editor when something else has used the terminal, and writes to it. */
#include <signal.h>

#include "base/log.h"
#include "console/native/native.h"

#define TERMINAL_CLASS "usher.terminal"

struct terminal {
    const volatile sig_atomic_t *stop; /* Not NULL if a node runs in this process. */
};

static volatile sig_atomic_t resumptions;

static void on_resumed(int number)
{
    (void)number;
    resumptions++;
}

static int write_text(lua_State *L)
{
    struct span text = native_span(L, 2);
    (void)fwrite(text.data, 1, text.len, stdout);
    (void)fflush(stdout);
    /* Ctrl-C can interrupt a write of the prompt, which must not count as lost output. */
    clearerr(stdout);
    return 0;
}

static int events(lua_State *L)
{
    const struct terminal *t = luaL_checkudata(L, 1, TERMINAL_CLASS);
    lua_pushboolean(L, t->stop != NULL && *t->stop != 0);
    lua_pushinteger(L, resumptions);
    lua_pushinteger(L, log_shared_lines());
    return 3;
}

static int release_terminal(lua_State *L)
{
    struct terminal *t = luaL_checkudata(L, 1, TERMINAL_CLASS);
    if (t->stop != NULL) {
        log_share_terminal(false);
    }
    t->stop = NULL;
    return 0;
}

int native_open_terminal(lua_State *L)
{
    static const luaL_Reg methods[] = {
        { "write", write_text },
        { "events", events },
        { NULL, NULL },
    };
    const struct sigaction notice = { .sa_handler = on_resumed, .sa_flags = SA_RESTART };
    lua_settop(L, 1);
    struct terminal *t = native_new_object(L, sizeof *t, TERMINAL_CLASS, methods, release_terminal);
    t->stop = lua_touserdata(L, 1);
    if (t->stop != NULL) {
        log_share_terminal(true);
    }
    (void)sigaction(SIGCONT, &notice, NULL);
    return 1;
}
