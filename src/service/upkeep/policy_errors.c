/* Logs the runtime errors of the active policy and of plugins' hooks, rules and commands.
 *
 * The client receives the full error, but the operator might never see it. An error message may
 * contain a customer or an access code, which must not be logged. Only the location (FILE:LINE) is
 * therefore logged, each at most once per LOG_INTERVAL_MS. An error that is in no response is
 * logged with its text, without what names a person or an order. The location is also sent to the
 * other nodes with this node's status report, so that `doctor` shows it on any node. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "sandbox/blame.h"
#include "service/upkeep/upkeep.h"

#define LOG_MODULE "policy"
#include "base/log.h"

#define LOG_INTERVAL_MS    60000
#define POLICY_FAILED_MS   300000 /* How long `doctor` reports an error. */
#define LOCATION_BYTES_MAX 120
#define LUA_SUFFIX         ".lua:"
#define LUA_SUFFIX_LEN     (sizeof LUA_SUFFIX - 1)

static bool is_path_char(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '-' || c == '.' || c == '/';
}

/* Returns the first NAME.lua:LINE in a message, or an empty span if there is none. A match that is
 * longer than LOCATION_BYTES_MAX is skipped. */
static struct span find_location(const char *message)
{
    /* At each ".lua:", scan backward to the start of the path and forward to the end of the line
     * number. */
    for (const char *at = message; (at = strstr(at, LUA_SUFFIX)) != NULL; at += LUA_SUFFIX_LEN) {
        const char *begin = at, *end = at + LUA_SUFFIX_LEN;
        while (begin > message && is_path_char(begin[-1])) {
            begin--;
        }
        while (*end >= '0' && *end <= '9') {
            end++;
        }
        bool has_line_number = end > at + LUA_SUFFIX_LEN;
        if (has_line_number && end - begin <= LOCATION_BYTES_MAX) {
            return span_make(begin, (size_t)(end - begin));
        }
    }
    return span_make(NULL, 0);
}

/* A built-in rule fails on behalf of the policy that has configured it. */
static bool is_ours(const struct error *e, struct span location)
{
    return location.len > 0 && blame_is_ours(location.data) && strstr(e->message, "rule '") == NULL;
}

void policy_errors_set_location(struct policy_errors *all, const struct error *e)
{
    struct span location = find_location(e->message);
    const char *mark = is_ours(e, location) ? "built-in:" : ""; /* `doctor` looks for it. */
    size_t room = sizeof all->location - 1 - strlen(mark),
           len = location.len < room ? location.len : room;
    memset(all->location, 0, sizeof all->location);
    if (len > 0) {
        (void)snprintf(all->location, sizeof all->location, "%s%.*s", mark, (int)len,
                       location.data + location.len - len);
    }
}

/* Returns whether to log an error at `location`. `owner` identifies the policy version or plugin.
 */
static bool is_news(struct policy_errors *all, uint64_t now_ms, uint64_t owner,
                    struct span location)
{
    const uint64_t key = hash64_seed(location.data, location.len, owner);
    if (now_ms >= all->next_log_ms) {
        all->next_log_ms = now_ms + LOG_INTERVAL_MS;
        all->logged_count = 0;
    }
    for (unsigned i = 0; i < all->logged_count; i++) {
        if (all->logged[i] == key) {
            return false;
        }
    }
    if (all->logged_count == LOGGED_ERRORS_MAX) {
        return false;
    }
    all->logged[all->logged_count++] = key;
    return true;
}

/* ---- The details of an error ---- */

static bool note_order(void *has_order, const struct order *o)
{
    (void)o;
    *(bool *)has_order = true;
    return false;
}

static bool is_personal(const struct store *store, struct span word)
{
    bool has_order = store_order(store, word) != NULL;
    store_orders(store, &(struct order_filter){ .customer = word, .status = -1 }, note_order,
                 &has_order);
    return has_order || memchr(word.data, '@', word.len) != NULL;
}

static bool is_word_char(char c) { return isalnum((unsigned char)c) || (unsigned char)c >= 0x80; }

/* Returns the length of the longest personal text at the start of `text`, or 0. An ID may contain
 * punctuation, so every end of a word is tried. An email address ends at a space. */
static size_t personal_length(const struct store *store, const char *text)
{
    size_t longest = 0;
    for (size_t len = 1; len <= ID_BYTES_MAX && text[len - 1] != 0; len++) {
        const bool ends_word = is_word_char(text[len - 1]) && !is_word_char(text[len]);
        const bool has_at = memchr(text, '@', len) != NULL,
                   has_space = memchr(text, ' ', len) != NULL;
        if (ends_word && !(has_at && has_space) && is_personal(store, span_make(text, len))) {
            longest = len;
        }
    }
    return longest;
}

void policy_errors_details(const struct store *store, const struct error *e, bool is_in_response,
                           char out[ERROR_MESSAGE_BYTES])
{
    const char *text =
        is_in_response ? "repeat the request with --dry-run for details" : e->message;
    const struct span location = find_location(text);
    size_t n = 0;
    for (const char *at = text; *at != 0 && n + 4 < ERROR_MESSAGE_BYTES;) {
        const bool starts_word = at == text || !is_word_char(at[-1]);
        const bool is_location =
            location.len > 0 && at >= location.data && at < location.data + location.len;
        size_t hidden =
            starts_word && !is_location && !is_in_response ? personal_length(store, at) : 0;
        if (hidden > 0) {
            memcpy(out + n, "***", 3);
            n += 3;
            at += hidden;
        } else {
            out[n++] = (char)((unsigned char)*at < ' ' ? ' ' : *at);
            at++;
        }
    }
    out[n] = 0;
}

void policy_errors_log(struct policy_errors *all, uint64_t now_ms, uint32_t version,
                       const struct error *e, const char *details)
{
    all->failed_ms = now_ms;
    struct span location = find_location(e->message);
    if (!is_news(all, now_ms, version, location)) {
        return;
    }
    if (is_ours(e, location)) {
        log_error("Usher's own code failed at %.*s: %s; report this as a bug", SPAN_ARG(location),
                  details);
        return;
    }
    log_error("policy %u failed%s%.*s: %s; `policy rollback` restores the previous version",
              (unsigned)version, location.len > 0 ? " at " : "", (int)location.len,
              location.data != NULL ? location.data : "", details);
}

void plugin_errors_log(struct policy_errors *all, uint64_t now_ms, const char *plugin,
                       const struct error *e, const char *details)
{
    all->failed_ms = now_ms;
    (void)snprintf(all->location, sizeof all->location, "%s", plugin);
    struct span location = find_location(e->message);
    if (!is_news(all, now_ms, hash64(plugin, strlen(plugin)), location)) {
        return;
    }
    log_error("plugin %s failed%s%.*s: %s; `plugin disable %s` turns the plugin off", plugin,
              location.len > 0 ? " at " : "", (int)location.len,
              location.data != NULL ? location.data : "", details, plugin);
}

bool policy_errors_are_recent(const struct policy_errors *all, uint64_t now_ms)
{
    return all->failed_ms != 0 && now_ms - all->failed_ms < POLICY_FAILED_MS;
}
