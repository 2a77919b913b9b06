/* Checks whether a plugin may call a command, according to the manifest in the plugin's stored
 * record. If the record is damaged, no command is allowed. */
#include "policy/plugins/plugin_access.h"

#include <string.h>

#include "base/hash.h"
#include "base/json_read.h"
#include "policy/plugins/plugin_store.h"

bool user_is_plugin(const struct policy_user *user)
{
    size_t prefix_len = strlen(PLUGIN_USER_PREFIX);
    return user->roles != NULL && user->roles[0] != NULL && user->name.len > prefix_len &&
           memcmp(user->name.data, PLUGIN_USER_PREFIX, prefix_len) == 0 &&
           strcmp(user->roles[0], PLUGIN_ROLE) == 0;
}

/* Enters the next JSON object, and skips members until it finds the one whose name equals `key`.
 * The scanner's next token is then that member's value. Returns false if the next value is not an
 * object or has no such member. */
static bool enter_member(struct json_scan *scan, const char *key)
{
    struct span skipped;
    if (json_next(scan) != JSON_OBJECT) {
        return false;
    }
    while (json_next(scan) == JSON_KEY) {
        if (span_is(scan->text, key)) {
            return true;
        }
        const char *from = scan->p;
        if (!json_skip(scan, json_next(scan), from, &skipped)) {
            return false;
        }
    }
    return false;
}

bool plugin_record_enabled(struct span record)
{
    struct json_scan scan;
    json_scan_init(&scan, record);
    bool enabled = enter_member(&scan, "enabled") && json_next(&scan) == JSON_TRUE;
    json_scan_free(&scan);
    return enabled;
}

static bool has_need(struct span record, const char *need)
{
    struct json_scan scan;
    json_scan_init(&scan, record);
    bool has = enter_member(&scan, "manifest") && enter_member(&scan, "needs") &&
               enter_member(&scan, need) && json_next(&scan) == JSON_TRUE;
    json_scan_free(&scan);
    return has;
}

bool plugin_sends_mail(const struct store *s, struct span name)
{
    struct span record;
    return plugin_record(s, name, &record) && has_need(record, "mail");
}

/* Returns whether the manifest in a plugin's JSON record lists the command `def` in
 * `needs.commands`. */
static bool declares(struct span record, const struct registry *r, const struct command_def *def)
{
    struct json_scan scan;
    bool found = false;
    json_scan_init(&scan, record);
    if (enter_member(&scan, "manifest") && enter_member(&scan, "needs") &&
        enter_member(&scan, "commands") && json_next(&scan) == JSON_LIST) {
        while (!found && json_next(&scan) == JSON_STRING) {
            found = registry_find(r, scan.text) == def;
        }
    }
    json_scan_free(&scan);
    return found;
}

/* Returns whether `def` is one of the built-in commands that implement a plugin's `ctx` object (its
 * jobs and keys). Every plugin may call these commands, because they access only the calling
 * plugin's data. */
static bool serves_context(const struct registry *r, const struct command_def *def)
{
    static const char *const names[] = {
        COMMAND_QUALIFIER "enqueue",           COMMAND_QUALIFIER "plugin-get",
        COMMAND_QUALIFIER "plugin-set",        COMMAND_QUALIFIER "plugin-keys",
        COMMAND_QUALIFIER "plugin-records",    COMMAND_QUALIFIER "plugin-migrate",
        COMMAND_QUALIFIER "plugin-retry-hook", COMMAND_QUALIFIER "schedule-job",
        COMMAND_QUALIFIER "record-run",        COMMAND_QUALIFIER "run-progress"
    };
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        /* A policy or plugin may define its own command with the same name. Looking up the name
         * with the prefix COMMAND_QUALIFIER always finds the built-in one, so compare `def` with
         * that. */
        if (strcmp(names[i] + strlen(COMMAND_QUALIFIER), def->name) == 0) {
            return registry_find(r, span_of(names[i])) == def;
        }
    }
    return false;
}

static struct span plugin_of(const struct policy_user *user)
{
    size_t prefix_len = strlen(PLUGIN_USER_PREFIX);
    return span_make(user->name.data + prefix_len, user->name.len - prefix_len);
}

int plugin_check_call(const struct store *s, const struct registry *r,
                      const struct policy_user *user, const struct command_def *def,
                      struct error *e)
{
    struct span name = plugin_of(user), record;
    if (!plugin_record(s, name, &record) || !plugin_record_enabled(record)) {
        return error_set(e, ERR_NOPERM, "the plugin %.*s is not enabled", SPAN_ARG(name));
    }
    if ((def->plugin != NULL && span_is(name, def->plugin)) || serves_context(r, def)) {
        return 0;
    }
    const bool moves_leader = def == registry_find(r, span_of(COMMAND_QUALIFIER "transfer-leader"));
    if (moves_leader && !has_need(record, "cluster")) {
        (void)error_set(e, ERR_NOPERM, "the plugin %.*s may not move the leadership",
                        SPAN_ARG(name));
        error_hint(e, "add cluster = true to needs, then install the plugin again");
        return ERR_NOPERM;
    }
    if (def->access == ACCESS_ADMIN && !moves_leader) {
        return error_set(e, ERR_NOPERM, "`%s` needs access `admin`, which no plugin has",
                         def->name);
    }
    if (!declares(record, r, def)) {
        (void)error_set(e, ERR_NOPERM, "the plugin %.*s may not call `%s`", SPAN_ARG(name),
                        def->name);
        error_hint(e, "add it to needs.commands, then install the plugin again");
        return ERR_NOPERM;
    }
    return 0;
}

int plugin_check_repeated_call(struct permitted_calls *known, const struct store *s,
                               const struct registry *r, const struct policy_user *user,
                               const struct command_def *def, struct error *e)
{
    struct span name = plugin_of(user), record = SPAN_EMPTY;
    (void)plugin_record(s, name, &record);
    /* The hash covers all that the decision depends on. */
    uint64_t command = hash_mix((uintptr_t)def, registry_changes(r));
    uint64_t hash = hash64_seed(record.data, record.len, hash64_seed(name.data, name.len, command));
    uint64_t *slot = &known->hashes[hash % (sizeof known->hashes / sizeof *known->hashes)];
    if (*slot == hash) {
        return 0;
    }
    int rc = plugin_check_call(s, r, user, def, e);
    *slot = rc == 0 ? hash : 0;
    return rc;
}
