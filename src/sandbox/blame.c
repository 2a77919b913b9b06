/* See blame.h. An error stays as it is if memory runs out. */
#include "sandbox/blame.h"

#include <string.h>

#define FRAMES_MAX 64 /* lua_getstack() takes time in proportion to the level. */

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

bool blame_is_builtin(const char *file)
{
    return starts_with(file, "engine/") || starts_with(file, "features/") ||
           starts_with(file, "base/") || starts_with(file, "node/") || starts_with(file, "usher/");
}

bool blame_is_ours(const char *file)
{
    return blame_is_builtin(file) && !starts_with(file, "usher/");
}

bool blame_frame(lua_State *thread, lua_Debug *frame)
{
    int innermost = -1;
    for (int level = 0; level < FRAMES_MAX && lua_getstack(thread, level, frame); level++) {
        if (lua_getinfo(thread, "Sl", frame) && frame->currentline > 0) {
            if (!blame_is_builtin(frame->short_src)) {
                return true;
            }
            innermost = innermost < 0 ? level : innermost;
        }
    }
    return innermost >= 0 && lua_getstack(thread, innermost, frame) &&
           lua_getinfo(thread, "Sl", frame);
}

struct misplaced {
    const char *message;
    const char *text; /* The part of `message` after its location. */
    lua_Debug author;
};

static int push_message(lua_State *L)
{
    const struct misplaced *m = lua_touserdata(L, 1);
    lua_pushfstring(L, "%s:%d: %s", m->author.short_src, m->author.currentline, m->text);
    if (m->text != m->message) {
        lua_pushliteral(L, " (in ");
        lua_pushlstring(L, m->message, (size_t)(m->text - m->message) - strlen(": "));
        lua_pushliteral(L, ")");
        lua_concat(L, 4);
    }
    return 1;
}

/* Returns the text of a message that needs the author's location, or NULL. */
static const char *misplaced_text(const char *message)
{
    if (starts_with(message, "bad argument ")) {
        return message;
    }
    const char *colon = blame_is_builtin(message) ? strchr(message, ':') : NULL;
    size_t digits = colon != NULL ? strspn(colon + 1, "0123456789") : 0;
    return digits > 0 && starts_with(colon + 1 + digits, ": ") ? colon + digits + 3 : NULL;
}

static void relocate(lua_State *L, const lua_Debug *author)
{
    struct misplaced m = { .message = lua_tostring(L, -1), .author = *author };
    m.text = misplaced_text(m.message);
    if (m.text == NULL || blame_is_builtin(author->short_src) || !lua_checkstack(L, 2)) {
        return;
    }
    lua_pushcfunction(L, push_message);
    lua_pushlightuserdata(L, &m);
    if (lua_pcall(L, 1, 1, 0) == LUA_OK) {
        lua_replace(L, -2);
    } else {
        lua_pop(L, 1);
    }
}

static bool is_misplaced(lua_State *L)
{
    return lua_type(L, -1) == LUA_TSTRING && misplaced_text(lua_tostring(L, -1)) != NULL;
}

void blame_author(lua_State *L, lua_State *thread)
{
    lua_Debug author;
    if (is_misplaced(L) && blame_frame(thread, &author)) {
        relocate(L, &author);
    }
}

void blame_function(lua_State *L, int index)
{
    if (!is_misplaced(L) || !lua_checkstack(L, 1)) {
        return;
    }
    lua_Debug author;
    lua_pushvalue(L, index);
    if (lua_getinfo(L, ">S", &author) && author.linedefined > 0) {
        author.currentline = author.linedefined;
        relocate(L, &author);
    }
}
