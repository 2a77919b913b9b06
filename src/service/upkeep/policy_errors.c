/* Logs the runtime errors of the active policy and of plugins' hooks, rules and commands.
 *
 * The client receives the full error, but the operator might never see it. An error message may
 * contain a customer or an access code, which must not be logged. Only the location (FILE:LINE) is
 * therefore logged, each at most once per LOG_INTERVAL_MS. The location is also sent to the other
 * nodes with this node's status report, so that `doctor` shows it on any node. */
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

static const char *way_to_details(bool is_in_response)
{
    return is_in_response ? "repeat the request with --dry-run for details"
                          : "no response has this error, so reproduce it in a spec for details";
}

void policy_errors_log(struct policy_errors *all, uint64_t now_ms, uint32_t version,
                       const struct error *e, bool is_in_response)
{
    all->failed_ms = now_ms;
    struct span location = find_location(e->message);
    if (!is_news(all, now_ms, version, location)) {
        return;
    }
    if (is_ours(e, location)) {
        log_error("Usher's own code failed at %.*s: %s, and report them as a bug",
                  SPAN_ARG(location), way_to_details(is_in_response));
        return;
    }
    log_error("policy %u failed%s%.*s: %s; `policy rollback` restores the previous version",
              (unsigned)version, location.len > 0 ? " at " : "", (int)location.len,
              location.data != NULL ? location.data : "", way_to_details(is_in_response));
}

void plugin_errors_log(struct policy_errors *all, uint64_t now_ms, const char *plugin,
                       const struct error *e, bool is_in_response)
{
    all->failed_ms = now_ms;
    (void)snprintf(all->location, sizeof all->location, "%s", plugin);
    struct span location = find_location(e->message);
    if (!is_news(all, now_ms, hash64(plugin, strlen(plugin)), location)) {
        return;
    }
    log_error("plugin %s failed%s%.*s: %s; `plugin disable %s` turns the plugin off", plugin,
              location.len > 0 ? " at " : "", (int)location.len,
              location.data != NULL ? location.data : "", way_to_details(is_in_response), plugin);
}

bool policy_errors_are_recent(const struct policy_errors *all, uint64_t now_ms)
{
    return all->failed_ms != 0 && now_ms - all->failed_ms < POLICY_FAILED_MS;
}
