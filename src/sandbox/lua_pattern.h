/* A matcher for Lua patterns that charges its work to the sandbox's budget. */
#ifndef USHER_SANDBOX_LUA_PATTERN_H
#define USHER_SANDBOX_LUA_PATTERN_H

#include <lua.h>
#include <stddef.h>

#define PATTERN_CAPTURES_MAX 32

struct pattern {
    lua_State *L;
    const char *src, *src_end, *pat_end;
    int depth; /* The current recursion depth. */
    unsigned steps;
    int level; /* The number of captures, including unfinished ones. */
    struct {
        const char *start;
        /* The capture's length, or a negative marker: OPEN for an unfinished capture, POSITION for
         * "()". */
        ptrdiff_t len;
    } capture[PATTERN_CAPTURES_MAX];
    unsigned char
        is_skipped[256]; /* The bytes at which pattern_skip() found that no match starts. */
};

/* Prepares to match a Lua pattern, which ends at `pat_end`, against the text `src`. */
void pattern_init(struct pattern *m, lua_State *L, const char *src, size_t src_len,
                  const char *pat_end);
/* Returns the first position from `s` on at which a match of `pat` may start. MAY_RAISE */
const char *pattern_skip(struct pattern *m, const char *s, const char *pat);
/* Resets the captures and matches `pat` at `s`. Returns the end of the match, or NULL. MAY_RAISE */
const char *pattern_match(struct pattern *m, const char *s, const char *pat);
/* Pushes capture `i` of the match from `s` to `e`. If the pattern has no captures, capture 0 is the
 * whole match. MAY_RAISE */
void pattern_push(struct pattern *m, int i, const char *s, const char *e);
/* Pushes all captures and returns their number. If there are none and `s` is not NULL, it pushes
 * the whole match. */
int pattern_push_all(struct pattern *m, const char *s, const char *e);

#endif
