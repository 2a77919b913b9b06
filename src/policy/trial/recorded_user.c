/* Finds the permissions of the user who sent a recorded request. The debugger has a Lua version of
 * this lookup in lua/console/debugger/window.lua. */
#include "policy/trial/recorded_user.h"

#include <string.h>

#include "base/json_find.h"
#include "base/limits.h"
#include "policy/plugins/plugin_access.h"

/* See lua/features/access/stored.lua. */
#define KEY_RECORD_PREFIX    "\1key:"
#define PERSON_RECORD_PREFIX "\1person:"
#define KEY_USER_PREFIX      "key:"
#define PERSON_USER_PREFIX   "person:"

static bool has_prefix(struct span name, const char *prefix)
{
    return name.len >= strlen(prefix) && memcmp(name.data, prefix, strlen(prefix)) == 0;
}

/* Gives the user the staff role `role`, and lowers the user's access level to public, because a
 * role replaces the level. Does nothing if `role` is -1 (unknown), STAFF_UNSET or STAFF_NONE.
 * STAFF_NONE is valid only for commands and routes. */
static void set_staff_role(struct policy_user *user, int role)
{
    if (role > STAFF_UNSET && role != STAFF_NONE) {
        user->staff_role = role;
        user->access = ACCESS_PUBLIC;
    }
}

/* A callback for a scan of the stored API keys or people. `arg` is a user whose name is a prefix,
 * a colon and the name of one of them. If the record `kv` has that name, this copies its
 * permissions to the user, and returns false to stop the scan. */
static bool visit_record(void *arg, const struct kv *kv)
{
    struct policy_user *user = arg;
    size_t prefix_len =
        strlen(has_prefix(user->name, KEY_USER_PREFIX) ? KEY_USER_PREFIX : PERSON_USER_PREFIX);
    char text[ID_BYTES_MAX + 1];
    if (!json_find_string(kv->value, "name", text, sizeof text) ||
        !span_is(span_make(user->name.data + prefix_len, user->name.len - prefix_len), text)) {
        return true;
    }
    if (json_find_string(kv->value, "access", text, sizeof text) &&
        access_parse(span_of(text)) >= 0) {
        user->access = access_parse(span_of(text));
    }
    if (json_find_string(kv->value, "staff_role", text, sizeof text)) {
        set_staff_role(user, staff_role_parse(span_of(text)));
    }
    return false;
}

/* The log stores only the user's name, so the permissions are looked up again. */
struct policy_user recorded_user(const struct rehearse_options *o, const struct store *s,
                                 struct span name)
{
    static const char *const plugin_roles[] = { PLUGIN_ROLE, NULL };
    struct policy_user user = { .name = name, .access = o->other_access };
    for (size_t i = 0; i < o->users_count; i++) {
        if (span_eq(o->users[i].name, name)) {
            user.access = o->users[i].access;
            user.roles = o->users[i].roles;
            set_staff_role(&user, o->users[i].staff_role);
            return user;
        }
    }
    if (span_is(name, GUEST_USER)) {
        user.guest = ""; /* Any value other than NULL marks a guest. */
        user.access = ACCESS_PUBLIC;
    } else if (has_prefix(name, KEY_USER_PREFIX)) {
        store_keys(s, span_of(KEY_RECORD_PREFIX), SPAN_EMPTY, visit_record, &user);
    } else if (has_prefix(name, PERSON_USER_PREFIX)) {
        store_keys(s, span_of(PERSON_RECORD_PREFIX), SPAN_EMPTY, visit_record, &user);
    } else if (has_prefix(name, PLUGIN_USER_PREFIX)) {
        user.access = ACCESS_OPERATOR;
        user.roles = plugin_roles;
    } else if (span_is(name, "jobs") || span_is(name, "script") || span_is(name, "webhooks") ||
               span_is(name, "usher:logins")) {
        user.access = ACCESS_ADMIN; /* The node itself made the request. */
    }
    return user;
}
