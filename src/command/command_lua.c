/* Copies a Lua `command{...}` table into a struct command_def. The copy is needed because a new
 * policy may replace the table while a call is still queued.
 *
 * The table is read inside a pcall, because it may have metamethods and memory may run out.
 * Everything is attached to the definition as soon as it is allocated, so one command_def_free()
 * cleans up after an error. */
#include "command/command_lua.h"

#include <lauxlib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "command/command_secret.h"
#include "command/declared.h"
#include "sandbox/lua_fields.h"

struct reading {
    struct command_def *def;
    int kind;
};

static int consistency_parse(struct span s)
{
    if (span_is(s, "local")) {
        return READ_LOCAL;
    }
    return span_is(s, "linearizable") ? READ_LINEARIZABLE : -1;
}

static int kind_parse(struct span s)
{
    if (span_is(s, "transaction")) {
        return COMMAND_TRANSACTION;
    }
    return span_is(s, "node") ? COMMAND_NODE : -1;
}

/* ---- Arguments -------------------------------------------------------------------------- */

/* Sets arg->type and arg->choices from the Lua table that declares the argument, which is at stack
 * index `t`. Element `type_at` of that table is a type name or a list of choices. */
static void read_type(lua_State *L, int t, lua_Integer type_at, struct arg_def *arg)
{
    int type = lua_rawgeti(L, t, type_at);
    if (type == LUA_TTABLE) { /* A list of choices, as in { "size", { "small", "large" } }. */
        arg->type = ARG_ONE_OF;
        declared_list(L, lua_gettop(L), &arg->choices, "choices");
    } else if (type == LUA_TSTRING) {
        size_t len;
        const char *s = lua_tolstring(L, -1, &len);
        arg->type = arg_type_parse(span_make(s, len));
        if (arg->type < 0) {
            luaL_error(L, "argument '%s': there is no type '%s'", arg->name, s);
        }
    } else {
        luaL_error(L, "argument '%s' needs a type", arg->name);
    }
    lua_pop(L, 1);
    /* The choices can also be given in a separate field. */
    if (lua_getfield(L, t, "choices") != LUA_TNIL && arg->choices == NULL) {
        declared_list(L, lua_gettop(L), &arg->choices, "choices");
    }
    lua_pop(L, 1);
}

/* Returns whether the table at stack index `t` has a `complete` function for tab completion. The
 * function is not copied. If the field has another type, raises an error that starts with
 * `error_start`. */
static bool has_complete_function(lua_State *L, int t, const char *error_start)
{
    int type = lua_getfield(L, t, "complete");
    lua_pop(L, 1);
    if (type != LUA_TNIL && type != LUA_TFUNCTION) {
        luaL_error(L, "%s'complete' must be a function", error_start);
    }
    return type == LUA_TFUNCTION;
}

/* Reads everything about an argument except its name from the table at `t`. `type_at` is the
 * position of the argument's type in that table. */
static void read_arg(lua_State *L, int t, lua_Integer type_at, struct arg_def *arg)
{
    /* Only lua/engine/wrappers.lua reads `since`. */
    static const char *const keys[] = { "help",     "default", "meta",     "many",
                                        "pairs",    "or_text", "optional", "choices",
                                        "complete", "secret",  "runs",     "means",
                                        "personal", "selects", "since",    "empty_is_all",
                                        NULL };
    char what[ID_BYTES_MAX + 16]; /* The start of each error message. */
    (void)snprintf(what, sizeof what, "%s '%s': ", arg->option ? "option" : "argument", arg->name);
    static const char *const limits[] = { "min", "max", "bounds", NULL };
    for (const char *const *key = limits; *key != NULL; key++) {
        if (lua_getfield(L, t, *key) != LUA_TNIL) {
            luaL_error(L,
                       "%sunknown key '%s'; limit what guests pass with guest.bounds, as in "
                       "{ %s = { min = 1, max = 9 } }, and check other values in run",
                       what, *key, arg->name);
        }
        lua_pop(L, 1);
    }
    /* The type is the table's last list element, so integer keys up to `type_at` are allowed. */
    declared_check_keys(L, t, keys, type_at, what);
    read_type(L, t, type_at, arg);
    arg->completes = has_complete_function(L, t, what);
    arg->help = declared_text(L, t, "help");
    arg->dflt = declared_text(L, t, "default");
    arg->meta = declared_text(L, t, "meta");
    arg->means = declared_text(L, t, "means");
    arg->many = fields_flag(L, t, "many");
    arg->empty_is_all = fields_flag(L, t, "empty_is_all");
    arg->pairs = fields_flag(L, t, "pairs");
    arg->or_text = fields_flag(L, t, "or_text");
    arg->personal = fields_flag(L, t, "personal");
    arg->secret = fields_flag(L, t, "secret") || arg->personal;
    if (lua_getfield(L, t, "selects") != LUA_TNIL) {
        arg->selects = lua_toboolean(L, -1) ? SELECTS_YES : SELECTS_NO;
    }
    lua_pop(L, 1);
    arg->runs = declared_text(L, t, "runs");
    arg->optional = fields_flag(L, t, "optional") || arg->dflt != NULL || arg->option;
}

/* Reads a list of arguments or options, such as { { "event", "event" }, ... }. */
static void read_args(lua_State *L, int list, struct command_def *def, bool options)
{
    static const char *const none[] = { NULL };
    declared_check_keys(L, list, none, LUA_MAXINTEGER, options ? "options: " : "args: ");
    lua_Integer n = (lua_Integer)lua_rawlen(L, list);
    for (lua_Integer i = 1; i <= n; i++) {
        struct arg_def *arg = declared_new_arg(L, def);
        arg->option = options;
        /* Push the argument's table, and then its first element, the name. */
        if (lua_rawgeti(L, list, i) != LUA_TTABLE || lua_rawgeti(L, -1, 1) != LUA_TSTRING) {
            luaL_error(L, "argument %d must be { \"name\", \"type\" }", (int)i);
        }
        arg->name = declared_copy(L, -1);
        lua_pop(L, 1);
        read_arg(L, lua_gettop(L), 2, arg); /* The second element is the type. */
        lua_pop(L, 1);
    }
}

static int by_name(const void *a, const void *b)
{
    const struct arg_def *x = a, *y = b;
    return strcmp(x->name, y->name);
}

/* Reads options from a table whose keys are their names, such as { note = { "string" } }. `table`
 * is its stack index. The options are sorted by name, because a Lua table has no order. */
static void read_named_options(lua_State *L, int table, struct command_def *def)
{
    size_t first = def->args_count;
    lua_pushnil(L);
    while (lua_next(L, table)) {
        /* The option's name is at stack index -2, and its declaration is at -1. */
        if (lua_type(L, -2) != LUA_TSTRING) {
            luaL_error(L, "options need names");
        }
        struct arg_def *arg = declared_new_arg(L, def);
        arg->option = true;
        arg->name = declared_copy(L, -2);
        if (lua_type(L, -1) == LUA_TSTRING) { /* Convert note = "string" to note = { "string" }. */
            lua_createtable(L, 1, 0);
            lua_insert(L, -2);
            lua_rawseti(L, -2, 1);
        }
        if (lua_type(L, -1) != LUA_TTABLE) {
            luaL_error(L, "option '%s' must be { \"type\", help = ... }", arg->name);
        }
        read_arg(L, lua_gettop(L), 1, arg); /* The first element is the type. */
        lua_pop(L, 1);
    }
    qsort(def->args + first, def->args_count - first, sizeof(*def->args), by_name);
}

/* ---- The definition ------------------------------------------------------------------------- */

/* Returns a heap copy of the field `name` of the table at index 1, or a copy of `otherwise` if the
 * field is absent. Never returns NULL. */
static char *text_member_or_default(lua_State *L, const char *name, const char *otherwise)
{
    char *text = declared_text(L, 1, name);
    if (text == NULL) {
        lua_pushstring(L, otherwise);
        text = declared_copy(L, -1);
        lua_pop(L, 1);
    }
    return text;
}

/* Checks the keys of the command table at index 1, and copies its name, group, summary, example and
 * aliases. */
static void read_strings(lua_State *L, struct command_def *def)
{
    static const char *const keys[] = { "name",         "aliases",     "group",      "kind",
                                        "access",       "summary",     "example",    "args",
                                        "options",      "read",        "run",        "again",
                                        "since",        "description", "response",   "errors",
                                        "console_only", "guest",       "staff_role", "audience",
                                        "in_dry_run",   "about_node",  "secret",     NULL };
    def->name = declared_text(L, 1, "name");
    /* `complete` belongs in an argument's table. Check for it before declared_check_keys() does, to
     * give a more helpful message. */
    if (has_complete_function(L, 1, "")) {
        luaL_error(L, "unknown key 'complete': it belongs to an argument, as in "
                      "args = { { \"name\", \"type\", complete = ... } }");
    }
    declared_check_keys(L, 1, keys, 0, "");
    def->group = text_member_or_default(L, "group", "other");
    def->summary = declared_text(L, 1, "summary");
    def->example = declared_text(L, 1, "example");
    if (def->name == NULL) {
        luaL_error(L, "'name' is missing");
    }
    if (lua_getfield(L, 1, "aliases") != LUA_TNIL) {
        declared_list(L, lua_gettop(L), &def->aliases, "aliases");
    }
    lua_pop(L, 1);
}

/* Joins the lines of each paragraph in `text` with single spaces, in place. Paragraphs stay
 * separated by an empty line. */
static void unwrap_lines(char *text)
{
    char *to = text;
    for (const char *from = text; *from != 0;) {
        size_t blanks = strspn(from, " \t\r\n"), newlines = 0;
        for (size_t i = 0; i < blanks; i++) {
            newlines += from[i] == '\n';
        }
        from += blanks;
        /* Copy non-whitespace characters unchanged. Drop whitespace at the start and end of the
         * text. Any other run of whitespace becomes a paragraph break if it has two or more
         * newlines, and a single space otherwise. */
        if (blanks == 0) {
            *to++ = *from++;
        } else if (to > text && *from != 0) {
            const char *gap = newlines > 1 ? "\n\n" : " ";
            while (*gap != 0) {
                *to++ = *gap++;
            }
        }
    }
    *to = 0;
}

/* Reads errors = { TAKEN = "A seat is not free.", ... } from the table on top of the stack. */
static void read_errors(lua_State *L, struct command_def *def)
{
    static const char expected[] = "'errors' must be a table such as { TAKEN = \"...\" }";
    int table = lua_gettop(L);
    if (!lua_istable(L, table)) {
        luaL_error(L, "%s", expected);
    }
    lua_pushnil(L);
    for (; lua_next(L, table); lua_pop(L, 1)) {
        /* The error code's name is at stack index -2, and its description is at -1. */
        if (lua_type(L, -2) != LUA_TSTRING || lua_type(L, -1) != LUA_TSTRING) {
            luaL_error(L, "%s", expected);
        }
        size_t len;
        const char *name = lua_tolstring(L, -2, &len);
        int code = error_from_wire(name, len);
        if (code == 0) {
            luaL_error(L, "errors: '%s' is not an error code", name);
        }
        def->errors[code] = declared_copy(L, -1);
    }
}

/* Reads the documentation fields of the command table at stack index 1. Help, OpenAPI and the
 * manual are generated from them. */
static void read_reference(lua_State *L, struct command_def *def)
{
    def->since = declared_text(L, 1, "since");
    def->response = declared_text(L, 1, "response");
    def->console_only = fields_flag(L, 1, "console_only");
    def->description = declared_text(L, 1, "description");
    if (def->description != NULL) {
        unwrap_lines(def->description);
    }
    if (lua_getfield(L, 1, "errors") != LUA_TNIL) {
        read_errors(L, def);
    }
    lua_pop(L, 1);
}

/* Shrinks def->args, which was allocated with ARGS_MAX elements, to the number of arguments in
 * use. */
static void shrink_args(struct command_def *def)
{
    /* Keep at least one element, to avoid a reallocation to zero bytes. */
    size_t count = def->args_count > 0 ? def->args_count : 1;
    struct arg_def *args = mem_realloc(def->args, count * sizeof *args);
    if (args != NULL) {
        def->args = args;
    }
}

/* Reads a whole command definition. It runs in a pcall. Stack index 1 holds the command's table.
 * Index 2 holds a pointer to a `struct reading`, which has the definition to fill in and the
 * expected kind of command. */
static int read_protected(lua_State *L)
{
    const struct reading *r = lua_touserdata(L, 2);
    struct command_def *def = r->def;
    lua_settop(L, 1);
    luaL_checktype(L, 1, LUA_TTABLE);
    read_strings(L, def);
    read_reference(L, def);
    def->kind = declared_enum(L, 1, "kind", kind_parse, r->kind);
    if (def->kind != r->kind) {
        return luaL_error(L, "only commands of kind '%s' can be defined here",
                          r->kind == COMMAND_NODE ? "node" : "transaction");
    }
    def->access = declared_enum(L, 1, "access", access_parse, ACCESS_CLIENT);
    def->staff_role = declared_enum(L, 1, "staff_role", staff_role_parse, STAFF_UNSET);
    /* Anyone can run a public command, so it cannot require more than the lowest staff role. */
    if (def->access == ACCESS_PUBLIC && def->staff_role > STAFF_DOOR) {
        return luaL_error(L, "'staff_role' cannot restrict a command with access 'public'");
    }
    def->audience = declared_enum(L, 1, "audience", audience_parse, AUDIENCE_PEOPLE);
    def->secret = fields_flag(L, 1, "secret");
    if (def->secret && def->since == NULL) {
        return luaL_error(L, "unknown key 'secret': it belongs to an argument");
    }
    def->in_dry_run = declared_text(L, 1, "in_dry_run");
    def->about_node = declared_text(L, 1, "about_node");
    if ((def->in_dry_run != NULL || def->about_node != NULL) &&
        (def->kind != COMMAND_NODE || def->since == NULL)) {
        return luaL_error(L, "'%s' is only for built-in node commands",
                          def->in_dry_run != NULL ? "in_dry_run" : "about_node");
    }
    def->read = declared_enum(L, 1, "read", consistency_parse, READ_NONE);
    def->args = mem_zalloc(ARGS_MAX * sizeof(*def->args));
    if (def->args == NULL) {
        return luaL_error(L, "out of memory");
    }
    /* The fields `args`, `options` and `guest` are read one after another. The stack is reset to
     * just the command's table before each, so the current field is always at index 2. */
    if (lua_getfield(L, 1, "args") == LUA_TTABLE) {
        read_args(L, 2, def, false);
    } else if (!lua_isnil(L, -1)) {
        return luaL_error(L, "'args' must be a list");
    }
    lua_settop(L, 1);
    if (lua_getfield(L, 1, "options") == LUA_TTABLE) {
        /* The options are either a list or a table with their names as keys. */
        if (lua_rawlen(L, 2) > 0) {
            read_args(L, 2, def, true);
        } else {
            read_named_options(L, 2, def);
        }
    } else if (!lua_isnil(L, -1)) {
        return luaL_error(L, "'options' must be a table");
    }
    command_mark_secrets(def);
    /* A command delegates if one of its options makes another command run instead. */
    for (size_t i = 0; i < def->args_count; i++) {
        def->delegates = def->delegates || def->args[i].runs != NULL;
    }
    lua_settop(L, 1);
    lua_getfield(L, 1, "guest");
    if (lua_toboolean(L, 2)) {
        declared_guest(L, 2, def);
    }
    shrink_args(def);
    return 0;
}

int command_def_from_lua(lua_State *L, int index, int kind, struct command_def **out,
                         struct error *e)
{
    error_clear(e);
    struct command_def *def = mem_zalloc(sizeof(*def));
    if (def == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    struct reading r = { def, kind };
    index = lua_absindex(L, index);
    lua_pushcfunction(L, read_protected);
    lua_pushvalue(L, index);
    lua_pushlightuserdata(L, &r);
    int rc = 0;
    if (lua_pcall(L, 2, 0, 0) != LUA_OK) {
        const char *why = lua_type(L, -1) == LUA_TSTRING ? lua_tostring(L, -1) : "bad definition";
        rc = error_set(e, ERR_BADARG, "%s", why);
        error_prefix(e, "command %s", def->name != NULL ? def->name : "without a name");
        lua_pop(L, 1);
    } else {
        rc = command_def_check(def, e);
    }
    if (rc != 0) {
        command_def_free(def);
        return rc;
    }
    *out = def;
    return 0;
}
