/* Binds libedit for lua/console/editor. A Lua error must not unwind libedit, so an error in a
 * callback is printed, and counts as the result nil. */
#include <errno.h>
#include <histedit.h>
#include <langinfo.h>
#include <locale.h>
#include <signal.h>
#include <string.h>

#include "base/log.h"
#include "console/native/native.h"

#define EDITOR_CLASS  "usher.editor"
/* Surrounds a color code in a prompt, so that libedit does not count its width. */
#define PROMPT_ESCAPE '\1'

struct editor {
    lua_State *L;
    int owner; /* The registry reference of the object that has the callbacks. */
    EditLine *el;
    History *history;
    const volatile sig_atomic_t *stop; /* Not NULL if a node runs in this process. */
    char prompt[512], hint[2048];
};

static volatile sig_atomic_t resumptions;

static void on_resumed(int number)
{
    (void)number;
    resumptions++;
}

/* ---- Callbacks ---- */

static struct editor *editor_of(EditLine *el)
{
    struct editor *t = NULL;
    (void)el_get(el, EL_CLIENTDATA, &t);
    return t;
}

/* Calls a method of the owner, and returns its integer result, or `fallback`. */
static int call_owner(EditLine *el, const char *method, int fallback)
{
    lua_State *L = editor_of(el)->L;
    lua_rawgeti(L, LUA_REGISTRYINDEX, editor_of(el)->owner);
    lua_getfield(L, -1, method);
    lua_insert(L, -2);
    if (lua_pcall(L, 1, 1, 0) != LUA_OK) {
        (void)fprintf(stderr, "usher: %s\n", lua_isstring(L, -1) ? lua_tostring(L, -1) : "?");
    }
    int result = lua_isinteger(L, -1) ? (int)lua_tointeger(L, -1) : fallback;
    lua_pop(L, 1);
    return result;
}

static char *on_prompt(EditLine *el) { return editor_of(el)->prompt; }

static char *on_hint(EditLine *el) { return editor_of(el)->hint; }

static int on_key(EditLine *el, wchar_t *out)
{
    enum { INTERRUPTED = -1, ENDED = -2 };
    int code = call_owner(el, "on_key", ENDED);
    *out = (wchar_t)(code >= 0 ? code : 0);
    errno = EINTR;
    return code == INTERRUPTED ? -1 : code != ENDED;
}

static unsigned char on_action(EditLine *el, wint_t key)
{
    return (unsigned char)call_owner(el, key == '\t' ? "on_tab" : "on_paste", CC_ERROR);
}

/* ---- Methods ---- */

static struct editor *check_editor(lua_State *L)
{
    struct editor *t = luaL_checkudata(L, 1, EDITOR_CLASS);
    luaL_argcheck(L, t->el != NULL, 1, "the editor is closed");
    return t;
}

static int read_line(lua_State *L)
{
    int count = 0;
    const char *line = el_gets(check_editor(L)->el, &count);
    /* Ctrl-C can interrupt a write of the prompt, which must not count as lost output. */
    clearerr(stdout);
    lua_pushstring(L, count > 0 ? line : NULL);
    return 1;
}

static int typed(lua_State *L)
{
    const LineInfo *line = el_line(check_editor(L)->el);
    lua_pushlstring(L, line->buffer, (size_t)(line->cursor - line->buffer));
    lua_pushlstring(L, line->cursor, (size_t)(line->lastchar - line->cursor));
    return 2;
}

static int insert(lua_State *L)
{
    lua_pushboolean(L, el_insertstr(check_editor(L)->el, luaL_checkstring(L, 2)) == 0);
    return 1;
}

static int set_prompt(lua_State *L)
{
    struct editor *t = check_editor(L);
    (void)snprintf(t->prompt, sizeof t->prompt, "%s", luaL_checkstring(L, 2));
    (void)snprintf(t->hint, sizeof t->hint, "%s", luaL_checkstring(L, 3));
    return 0;
}

static int draw(lua_State *L)
{
    (void)el_set(check_editor(L)->el, EL_REFRESH);
    return 0;
}

static int resize(lua_State *L)
{
    el_resize(check_editor(L)->el);
    return 0;
}

static int reset_mode(lua_State *L)
{
    (void)el_set(check_editor(L)->el, EL_PREP_TERM, 0);
    (void)el_set(check_editor(L)->el, EL_PREP_TERM, 1);
    return 0;
}

static int bind_key(lua_State *L)
{
    (void)el_set(check_editor(L)->el, EL_BIND, luaL_checkstring(L, 2), luaL_checkstring(L, 3),
                 NULL);
    return 0;
}

static int remember(lua_State *L)
{
    HistEvent event;
    (void)history(check_editor(L)->history, &event, H_ENTER, luaL_checkstring(L, 2));
    return 0;
}

static int events(lua_State *L)
{
    const struct editor *t = check_editor(L);
    lua_pushboolean(L, t->stop != NULL && *t->stop != 0);
    lua_pushinteger(L, resumptions);
    lua_pushinteger(L, log_shared_lines());
    return 3;
}

static int release_editor(lua_State *L)
{
    struct editor *t = luaL_checkudata(L, 1, EDITOR_CLASS);
    if (t->el != NULL) {
        history_end(t->history);
        el_end(t->el);
        t->el = NULL;
        luaL_unref(L, LUA_REGISTRYINDEX, t->owner);
        log_share_terminal(false);
    }
    return 0;
}

static bool is_locale_utf8(void) { return strcmp(nl_langinfo(CODESET), "UTF-8") == 0; }

static void start_libedit(struct editor *t, int history_lines)
{
    HistEvent event;
    /* Usher's text is always UTF-8, even if the user's locale differs. */
    if (!is_locale_utf8()) { /* Otherwise, own_glibc_load() or an earlier editor has set it. */
        (void)setlocale(LC_CTYPE, "");
    }
    if (!is_locale_utf8()) {
        (void)setlocale(LC_CTYPE, "C.UTF-8");
    }
    t->el = el_init("usher", stdin, stdout, stderr);
    t->history = history_init();
    (void)history(t->history, &event, H_SETSIZE, history_lines);
    (void)el_set(t->el, EL_CLIENTDATA, t);
    (void)el_set(t->el, EL_PROMPT, on_prompt);
    (void)el_set(t->el, EL_RPROMPT_ESC, on_hint, PROMPT_ESCAPE);
    (void)el_set(t->el, EL_EDITOR, "emacs");
    (void)el_set(t->el, EL_SIGNAL, 0); /* The console installs its own signal handlers. */
    (void)el_set(t->el, EL_HIST, history, t->history);
    (void)el_set(t->el, EL_GETCFN, on_key);
    /* el_set() would leak its wide-character copies of the strings. */
    (void)el_wset(t->el, EL_ADDFN, L"usher-action", L"Completes, or takes a paste", on_action);
}

int native_open_editor(lua_State *L)
{
    static const luaL_Reg methods[] = {
        { "read_line", read_line },   { "typed", typed },       { "insert", insert },
        { "set_prompt", set_prompt }, { "draw", draw },         { "resize", resize },
        { "reset_mode", reset_mode }, { "bind_key", bind_key }, { "remember", remember },
        { "events", events },         { NULL, NULL },
    };
    const struct sigaction notice = { .sa_handler = on_resumed, .sa_flags = SA_RESTART };
    lua_settop(L, 3);
    struct editor *t = native_new_object(L, sizeof *t, EDITOR_CLASS, methods, release_editor);
    lua_pushvalue(L, 1);
    t->owner = luaL_ref(L, LUA_REGISTRYINDEX);
    t->L = L;
    t->stop = lua_touserdata(L, 3);
    log_share_terminal(t->stop != NULL);
    start_libedit(t, (int)luaL_checkinteger(L, 2));
    (void)sigaction(SIGCONT, &notice, NULL);
    return 1;
}
