/* A matcher for Lua patterns that stops when the script's instruction budget runs out.
 *
 * Lua's own matcher backtracks in C, where no hook runs: matching ("a"):rep(30) against
 * ("a*"):rep(30).."b" would take years. This matcher accepts the same patterns and has the same
 * recursive structure (after Lua's lstrlib.c, Copyright 1994-2022 Lua.org, PUC-Rio, MIT licence),
 * but it charges one instruction per 4 steps.
 *
 * These invariants hold:
 * R1 Every loop iteration and every recursive call counts a step before it continues.
 * R2 Recursion is at most DEPTH_MAX deep, which bounds the C stack. */
#include "sandbox/lua_pattern.h"

#include <ctype.h>
#include <lauxlib.h>
#include <stdbool.h>
#include <string.h>

#include "base/assert.h"
#include "sandbox/sandbox.h"

#define DEPTH_MAX   200
#define STEPS_BATCH 64
#define OPEN        (-1) /* Stored in place of the length while a capture is not closed yet. */
#define POSITION    (-2)
#define ESCAPE      '%'

static const char *match(struct pattern *m, const char *s, const char *p);

/* Counts one matching step, and charges the script's budget after every STEPS_BATCH steps. Four
 * steps cost one instruction. */
static void charge_step(struct pattern *m)
{
    if (++m->steps % STEPS_BATCH == 0) {
        sandbox_charge(m->L, STEPS_BATCH / 4);
    }
}

void pattern_init(struct pattern *m, lua_State *L, const char *src, size_t src_len,
                  const char *pat_end)
{
    m->L = L;
    m->src = src;
    m->src_end = src + src_len;
    m->pat_end = pat_end;
    m->depth = 0;
    m->steps = 0;
    memset(m->is_skipped, 0, sizeof m->is_skipped);
    m->level = 0;
}

/* Returns whether the item at `p` is something other than one character of a class. */
static bool is_special(const struct pattern *m, const char *p)
{
    return *p == '(' || *p == ')' || (*p == '$' && p + 1 == m->pat_end) ||
           (*p == ESCAPE && p + 1 < m->pat_end &&
            (p[1] == 'b' || p[1] == 'f' || isdigit((unsigned char)p[1])));
}

static unsigned char byte_of(const char *p) { return (unsigned char)*p; }

/* Returns the end of the character class that starts at `p`. */
static const char *class_end(struct pattern *m, const char *p)
{
    char first = *p++;
    if (first == ESCAPE) {
        if (p == m->pat_end) {
            luaL_error(m->L, "malformed pattern (ends with '%%')");
        }
        return p + 1;
    }
    if (first != '[') {
        return p;
    }
    if (p < m->pat_end && *p == '^') {
        p++;
    }
    /* Find the ']' that closes the set. The first character is always consumed, because a ']' there
     * is a literal. Raise an error if the pattern has no closing ']'. */
    do {
        charge_step(m);
        if (p >= m->pat_end) {
            luaL_error(m->L, "malformed pattern (missing ']')");
        }
        char c = *p++;
        if (c == ESCAPE) {
            p++;
        }
    } while (p >= m->pat_end || *p != ']');
    return p + 1;
}

/* Returns true if `c` is in a class such as %a or %D. Any other `class` character matches only
 * itself. */
static bool in_letter_class(int c, int class)
{
    bool in;
    switch (tolower(class)) {
    case 'a': in = isalpha(c) != 0; break;
    case 'c': in = iscntrl(c) != 0; break;
    case 'd': in = isdigit(c) != 0; break;
    case 'g': in = isgraph(c) != 0; break;
    case 'l': in = islower(c) != 0; break;
    case 'p': in = ispunct(c) != 0; break;
    case 's': in = isspace(c) != 0; break;
    case 'u': in = isupper(c) != 0; break;
    case 'w': in = isalnum(c) != 0; break;
    case 'x': in = isxdigit(c) != 0; break;
    default: return class == c;
    }
    return isupper(class) ? !in : in; /* An upper-case letter negates the class. */
}

/* Returns true if `c` is in the set that extends from the '[' at `p` to the ']' at `end`. */
static bool in_set(struct pattern *m, int c, const char *p, const char *end)
{
    bool on_match = true; /* The result if `c` is listed. A leading '^' inverts it. */
    if (p[1] == '^') {
        on_match = false;
        p++;
    }
    while (++p < end) {
        charge_step(m);
        if (*p == ESCAPE) {
            p++;
            if (in_letter_class(c, byte_of(p))) {
                return on_match;
            }
        } else if (p + 2 < end && p[1] == '-') {
            if (byte_of(p) <= c && c <= byte_of(p + 2)) {
                return on_match;
            }
            p += 2;
        } else if (byte_of(p) == c) {
            return on_match;
        }
    }
    return !on_match;
}

/* Returns true if the character at `s` matches the class that extends from `p` to `end`. */
static bool matches_single(struct pattern *m, const char *s, const char *p, const char *end)
{
    charge_step(m);
    if (s >= m->src_end) {
        return false;
    }
    int c = byte_of(s);
    switch (*p) {
    case '.': return true;
    case ESCAPE: return in_letter_class(c, byte_of(p + 1));
    case '[': return in_set(m, c, p, end - 1);
    default: return byte_of(p) == c;
    }
}

/* Matches the pattern item %bxy (balanced delimiters, as in %b()) at `s`. `p` points to the opening
 * delimiter in the pattern. Returns the end of the match, or NULL. */
static const char *match_balance(struct pattern *m, const char *s, const char *p)
{
    if (p >= m->pat_end - 1) {
        luaL_error(m->L, "malformed pattern (missing arguments to '%%b')");
    }
    if (s >= m->src_end || *s != *p) {
        return NULL;
    }
    unsigned char open = byte_of(p), close = byte_of(p + 1);
    int nesting = 1;
    while (++s < m->src_end) {
        charge_step(m);
        if (byte_of(s) == close) {
            if (--nesting == 0) {
                return s + 1;
            }
        } else if (byte_of(s) == open) {
            nesting++;
        }
    }
    return NULL;
}

/* Matches the pattern item from `p` to `end` as often as possible, and backtracks until the rest of
 * the pattern matches. `end` points to the item's suffix, '*' or '+'. Returns the end of the match,
 * or NULL. */
static const char *expand_max(struct pattern *m, const char *s, const char *p, const char *end)
{
    ptrdiff_t repeats = 0;
    while (matches_single(m, s + repeats, p, end)) {
        repeats++;
    }
    for (; repeats >= 0; repeats--) {
        const char *rest = match(m, s + repeats, end + 1);
        if (rest != NULL) {
            return rest;
        }
    }
    return NULL;
}

/* Matches the pattern item from `p` to `end` as few times as the rest of the pattern allows. `end`
 * points to the item's suffix '-'. Returns the end of the match, or NULL. */
static const char *expand_min(struct pattern *m, const char *s, const char *p, const char *end)
{
    for (;; s++) {
        const char *rest = match(m, s, end + 1);
        if (rest != NULL) {
            return rest;
        }
        if (!matches_single(m, s, p, end)) {
            return NULL;
        }
    }
}

/* Starts a capture at `s`, and matches the rest of the pattern. `kind` is POSITION for the position
 * capture "()", and OPEN for any other capture. */
static const char *capture_open(struct pattern *m, const char *s, const char *p, ptrdiff_t kind)
{
    if (m->level >= PATTERN_CAPTURES_MAX) {
        luaL_error(m->L, "too many captures");
    }
    m->capture[m->level].start = s;
    m->capture[m->level].len = kind;
    m->level++;
    const char *rest = match(m, s, p);
    if (rest == NULL) {
        m->level--; /* The match failed, so remove the capture. */
    }
    return rest;
}

/* Ends the innermost open capture at `s`, and matches the rest of the pattern. */
static const char *capture_close(struct pattern *m, const char *s, const char *p)
{
    int i = m->level - 1;
    while (i >= 0 && m->capture[i].len != OPEN) {
        i--;
    }
    if (i < 0) {
        luaL_error(m->L, "invalid pattern capture");
    }
    m->capture[i].len = s - m->capture[i].start;
    const char *rest = match(m, s, p);
    if (rest == NULL) {
        m->capture[i].len = OPEN; /* The match failed, so reopen the capture. */
    }
    return rest;
}

/* Matches the text of an earlier capture (%1 to %9) at `s`. Returns the end of the match, or
 * NULL. */
static const char *back_reference(struct pattern *m, const char *s, int digit)
{
    int i = digit - '1';
    if (i < 0 || i >= m->level || m->capture[i].len < 0) {
        luaL_error(m->L, "invalid capture index %%%d", i + 1);
    }
    size_t len = (size_t)m->capture[i].len;
    sandbox_charge(m->L, len / 64);
    if ((size_t)(m->src_end - s) >= len && memcmp(m->capture[i].start, s, len) == 0) {
        return s + len;
    }
    return NULL;
}

/* Matches %f[set], the position between a character outside the set and one inside it, and then the
 * rest of the pattern. `p` points to the '['. The start and the end of the text count as the
 * character 0. */
static const char *match_frontier(struct pattern *m, const char *s, const char *p)
{
    if (p >= m->pat_end || *p != '[') {
        luaL_error(m->L, "missing '[' after '%%f' in pattern");
    }
    const char *end = class_end(m, p);
    int previous = s == m->src ? 0 : byte_of(s - 1);
    int current = s < m->src_end ? byte_of(s) : 0;
    bool at_frontier = !in_set(m, previous, p, end - 1) && in_set(m, current, p, end - 1);
    return at_frontier ? match(m, s, end) : NULL;
}

/* Matches a character class with an optional repetition suffix (?, +, * or -) against the text at
 * `s`, and then the rest of the pattern. Returns the end of the match, or NULL. */
static const char *match_repeated(struct pattern *m, const char *s, const char *p)
{
    const char *end = class_end(m, p);
    switch (end < m->pat_end ? *end : 0) {
    case '?': {
        const char *rest = matches_single(m, s, p, end) ? match(m, s + 1, end + 1) : NULL;
        return rest != NULL ? rest : match(m, s, end + 1);
    }
    case '+': return matches_single(m, s, p, end) ? expand_max(m, s + 1, p, end) : NULL;
    case '*': return expand_max(m, s, p, end);
    case '-': return expand_min(m, s, p, end);
    default: return matches_single(m, s, p, end) ? match(m, s + 1, end) : NULL;
    }
}

/* Matches an item that starts with '%' (%b, %f, a back reference or a class), and then the rest of
 * the pattern. */
static const char *match_escaped(struct pattern *m, const char *s, const char *p)
{
    char letter = p + 1 < m->pat_end ? p[1] : 0;
    const char *rest;
    if (letter == 'b') {
        rest = match_balance(m, s, p + 2);
        return rest != NULL ? match(m, rest, p + 4) : NULL; /* "%bxy" has 4 characters. */
    }
    if (letter == 'f') {
        return match_frontier(m, s, p + 2);
    }
    if (isdigit((unsigned char)letter)) {
        rest = back_reference(m, s, letter);
        return rest != NULL ? match(m, rest, p + 2) : NULL;
    }
    return match_repeated(m, s, p);
}

/* Matches the pattern `p` against the text at `s`, by dispatching on the pattern's first item.
 * Returns the end of the match, or NULL. */
static const char *match_item(struct pattern *m, const char *s, const char *p)
{
    switch (*p) {
    case '(':
        return p + 1 < m->pat_end && p[1] == ')' ? capture_open(m, s, p + 2, POSITION)
                                                 : capture_open(m, s, p + 1, OPEN);
    case ')': return capture_close(m, s, p + 1);
    case ESCAPE: return match_escaped(m, s, p);
    case '$': /* It is an anchor only at the end of the pattern. */
        if (p + 1 == m->pat_end) {
            return s == m->src_end ? s : NULL;
        }
        break;
    default: break;
    }
    return match_repeated(m, s, p);
}

/* Matches the pattern `p` at `s`, and returns the end of the match or NULL. Consecutive single
 * characters are matched in a loop, so the depth limit does not restrict the pattern's length. */
static const char *match(struct pattern *m, const char *s, const char *p)
{
    if (++m->depth > DEPTH_MAX) {
        luaL_error(m->L, "pattern too complex");
    }
    const char *result = s;
    for (;;) {
        charge_step(m);
        if (p == m->pat_end) {
            break;
        }
        /* An item is special if it is not a character class: a parenthesis, a final '$', %b, %f or
         * a back reference. */
        bool special = is_special(m, p);
        const char *end = special ? NULL : class_end(m, p);
        /* For a special item, or a class with a repetition suffix, match_item() matches the item
         * and the rest of the pattern. */
        if (special || (end < m->pat_end && *end != 0 && strchr("?+*-", *end) != NULL)) {
            result = match_item(m, s, p);
            break;
        }
        if (!matches_single(m, s, p, end)) {
            result = NULL;
            break;
        }
        result = ++s;
        p = end;
    }
    m->depth--;
    return result;
}

const char *pattern_match(struct pattern *m, const char *s, const char *pat)
{
    ASSERT(s != NULL);
    m->level = 0;
    m->depth = 0;
    return match(m, s, pat);
}

void pattern_push(struct pattern *m, int i, const char *s, const char *e)
{
    if (i >= m->level) {
        if (i != 0) {
            luaL_error(m->L, "invalid capture index %%%d", i + 1);
        }
        lua_pushlstring(m->L, s, (size_t)(e - s));
        return;
    }
    ptrdiff_t len = m->capture[i].len;
    if (len == OPEN) {
        luaL_error(m->L, "unfinished capture");
    }
    if (len == POSITION) {
        lua_pushinteger(m->L, m->capture[i].start - m->src + 1);
    } else {
        lua_pushlstring(m->L, m->capture[i].start, (size_t)len);
    }
}

int pattern_push_all(struct pattern *m, const char *s, const char *e)
{
    int n = m->level == 0 && s != NULL ? 1 : m->level;
    luaL_checkstack(m->L, n, "too many captures");
    for (int i = 0; i < n; i++) {
        pattern_push(m, i, s, e);
    }
    return n;
}

/* Escaping and validating text are searches for a rare character, so each byte value is tested
 * once. */
const char *pattern_skip(struct pattern *m, const char *s, const char *pat)
{
    pat += pat < m->pat_end && *pat == '(';
    if (pat == m->pat_end || is_special(m, pat)) {
        return s;
    }
    const char *end = class_end(m, pat), *from = s;
    if (end < m->pat_end && (*end == '?' || *end == '*' || *end == '-')) {
        return s;
    }
    if (end == pat + 1 && *pat != '.') {
        s = memchr(s, *pat, (size_t)(m->src_end - s));
        s = s != NULL ? s : m->src_end;
    } else if (s == m->src && *pat == '[' && pat + strcspn(pat, "^%-]") == end - 1) {
        /* The set only lists bytes, so all others are known to fail. */
        memset(m->is_skipped, true, sizeof m->is_skipped);
        for (const char *p = pat + 1; p < end - 1; p++) {
            m->is_skipped[byte_of(p)] = false;
        }
    }
    for (; s < m->src_end && (m->is_skipped[byte_of(s)] || !matches_single(m, s, pat, end)); s++) {
        m->is_skipped[byte_of(s)] = true;
    }
    sandbox_charge(m->L, (uint64_t)(s - from) / 4);
    return s;
}
