/* The membership functions of the `node` table. They change the members, and list the vitals (the
 * health report) that each member has sent. */
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "cluster/core/feature.h"
#include "cluster/core/led_alone_files.h"
#include "cluster/quorum.h"
#include "policy/policy.h"
#include "sandbox/lua_json.h"
#include "script/fingerprints.h"
#include "script/hooks/hooks.h"
#include "script/library/library.h"
#include "script/tasks/script_vm.h"

/* Implements node.change_id(): returns a random, nonzero ID for node.change(). */
static int node_change_id(lua_State *L)
{
    struct scripts *s = script_vm(L)->scripts;
    uint64_t id = 0;
    while (id == 0) {
        s->env->ops->random(s->env, &id, sizeof id);
    }
    lua_pushinteger(L, (lua_Integer)id);
    return 1;
}

/* Implements node.change(id, kind, address, other, timeout_ms, force), which starts a change of the
 * cluster's membership. `address` is the affected node, and `other` is the new node for the kind
 * "replace". `force` allows a change that leaves voters that cannot commit.
 *
 * Returns the progress as a table. Repeat the call with the same `id` about ten times per second,
 * until the field `done` is true. After a failure, `code`, `text` and `hint` describe the error.
 * While a new node catches up, `match` is its log index and `last` is the index to reach. `sent` is
 * the number of snapshot bytes sent so far, and `total` is the snapshot's size. */
static int node_change(lua_State *L)
{
    static const char *const kinds[] = { "add", "remove", "replace", "transfer", "probe", NULL };
    static const int values[] = { CHANGE_ADD, CHANGE_REMOVE, CHANGE_REPLACE, CHANGE_TRANSFER,
                                  CHANGE_PROBE };
    struct cluster_change change = { .id = (uint64_t)luaL_checkinteger(L, 1),
                                     .kind = values[luaL_checkoption(L, 2, NULL, kinds)],
                                     .address = luaL_checkstring(L, 3),
                                     .other = luaL_optstring(L, 4, ""),
                                     .timeout_ms = (uint64_t)luaL_checkinteger(L, 5),
                                     .force = lua_toboolean(L, 6) };
    luaL_argcheck(L, strlen(change.address) <= ADDRESS_BYTES_MAX, 3, "too long");
    luaL_argcheck(L, strlen(change.other) <= ADDRESS_BYTES_MAX, 4, "too long");
    struct cluster_change_state st;
    cluster_change_poll(script_cluster(L), &change, &st);
    lua_createtable(L, 0, 9);
    script_set_string(L, "stage", change_stage_name(st.stage));
    script_set_bool(L, "done", st.stage == STAGE_DONE);
    if (st.code != 0) {
        script_set_string(L, "code", error_wire(st.code));
    }
    script_set_string(L, "text", st.text);
    script_set_string(L, "hint", st.hint);
    script_set_integer(L, "match", st.match);
    script_set_integer(L, "last", st.last);
    script_set_integer(L, "sent", st.sent);
    script_set_integer(L, "total", st.total);
    return 1;
}

/* Decodes a short string from another node's status report, and stores it as table[key] in the
 * table on top of the stack. The string is packed into `count` 64-bit integers, low byte first.
 * `count` is at most POLICY_PLACE_WORDS. The string ends at the first space or unprintable byte. */
static void set_packed_text(lua_State *L, const char *key, const uint64_t *words, size_t count)
{
    char text[POLICY_PLACE_WORDS * 8 + 1] = "";
    for (size_t i = 0; i < count * 8; i++) {
        size_t shift_bits = (i % 8) * 8;
        char c = (char)((words[i / 8] >> shift_bits) & 0xff);
        if (c <= ' ' || c > '~') {
            break;
        }
        text[i] = c;
    }
    script_set_string(L, key, text);
}

/* Sets the field `settings` of the table on top of the stack, unless the report has no
 * fingerprints. It maps the path of each setting that this node knows to fingerprints_find(). */
static void set_fingerprints(lua_State *L, const struct cluster_vitals *v)
{
    const struct config *profile = scripts_profile(script_vm(L)->scripts);
    if (v->fingerprints_known == 0 || profile == NULL) {
        return;
    }
    lua_newtable(L);
    for (size_t i = 0; i < profile->settings_count; i++) {
        lua_pushinteger(L, fingerprints_find(v, profile->settings[i].path));
        lua_setfield(L, -2, profile->settings[i].path);
    }
    lua_setfield(L, -2, "settings");
}

/* Pushes a table with a member's status report. */
static void push_vitals(lua_State *L, const struct cluster_member *m)
{
    const struct cluster_vitals *v = &m->vitals;
    lua_createtable(L, 0, 27);
    script_set_integer(L, "age_ms", m->vitals_ms);
    script_set_string(L, "role", cluster_role_name((int)v->role));
    script_set_integer(L, "term", v->term);
    script_set_integer(L, "commit", v->commit);
    script_set_integer(L, "applied", v->applied);
    script_set_integer(L, "last", v->last);
    script_set_hex(L, "digest", v->digest);
    script_set_integer(L, "digest_index", v->digest_index);
    script_set_integer(L, "snapshot", v->snapshot_index);
    script_set_integer(L, "log_bytes", v->log_bytes);
    script_set_integer(L, "write_us", v->write_us);
    script_set_integer(L, "free_bytes", v->free_bytes);
    script_set_integer(L, "memory_bytes", v->memory_bytes);
    script_set_bool(L, "draining", v->draining != 0);
    script_set_integer(L, "drain_turn", v->draining);
    script_set_bool(L, "disk_full", (v->disk & DISK_FULL) != 0);
    script_set_bool(L, "disk_hangs", (v->disk & DISK_HANGS) != 0);
    script_set_bool(L, "is_stuck", v->is_stuck != 0);
    script_set_bool(L, "lacks_plugin", v->lacks_plugin != 0);
    script_set_bool(L, "has_mismatch", v->mismatch_index != 0);
    script_set_bool(L, "has_led_alone", v->has_led_alone != 0);
    script_set_bool(L, "lacks_file", v->lacks_file != 0);
    script_set_bool(L, "start_fails", v->start_fails != 0);
    script_set_integer(L, "stored", v->stored);
    script_set_integer(L, "crashes", v->crashes);
    script_set_integer(L, "uptime_ms", v->uptime_ms);
    script_set_integer(L, "clock_jump_ms", v->clock_jump_ms);
    script_set_integer(L, "version", v->version);
    script_set_integer(L, "policy", v->policy_version);
    script_set_hex(L, "policy_hash", v->policy_hash);
    /* POLICY_KNOWN is set if the member's version of Usher reports the flags below. */
    script_set_bool(L, "policy_told", (v->policy_state & POLICY_KNOWN) != 0);
    script_set_bool(L, "policy_refused", (v->policy_state & POLICY_REFUSED) != 0);
    /* POLICY_UNRULED is set if the policy fails to load and the member has no earlier policy. */
    script_set_bool(L, "policy_unruled", (v->policy_state & POLICY_UNRULED) != 0);
    script_set_bool(L, "policy_failed", (v->policy_state & POLICY_FAILED) != 0);
    script_set_bool(L, "plugin_refused", (v->policy_state & PLUGIN_REFUSED) != 0);
    script_set_bool(L, "plugin_failed", (v->policy_state & PLUGIN_FAILED) != 0);
    script_set_bool(L, "plugin_not_loaded", (v->policy_state & PLUGIN_NOT_LOADED) != 0);
    script_set_bool(L, "plugin_lacks_secret", (v->policy_state & PLUGIN_LACKS_SECRET) != 0);
    script_set_bool(L, "plugin_failing", (v->policy_state & PLUGIN_FAILING) != 0);
    script_set_bool(L, "waits", (v->policy_state & MANDATE_WAITS) != 0);
    script_set_bool(L, "is_unsure", (v->policy_state & MANDATE_UNSURE) != 0);
    script_set_bool(L, "is_contested", (v->policy_state & MANDATE_CONTESTED) != 0);
    script_set_bool(L, "is_replaced", (v->policy_state & MANDATE_REPLACED) != 0);
    script_set_bool(L, "commits_late", (v->policy_state & COMMITS_LATE) != 0);
    script_set_bool(L, "commits_missed", (v->policy_state & COMMITS_MISSED) != 0);
    script_set_bool(L, "script_failed", (v->policy_state & SCRIPT_FAILED) != 0);
    script_set_bool(L, "handler_loops", (v->policy_state & HANDLER_LOOPS) != 0);
    script_set_bool(L, "sales_succeed", (v->policy_state & SALES_SUCCEED) != 0);
    script_set_bool(L, "sales_fail", (v->policy_state & SALES_FAIL) != 0);
    script_set_bool(L, "sales_rejected", (v->policy_state & SALES_REJECTED) != 0);
    /* `policy_place` is the FILE:LINE of a policy error, or the name of the failing plugin. */
    set_packed_text(L, "policy_place", v->policy_place, POLICY_PLACE_WORDS);
    set_packed_text(L, "tzdata", &v->tzdata, 1);
    script_set_hex(L, "profile_hash", v->profile_hash);
    script_set_hex(L, "users_hash", v->users_hash);
    script_set_hex(L, "limits_hash", v->limits_hash);
    set_fingerprints(L, v);
    script_set_hex(L, "secret_id", v->secret_id);
    script_set_hex(L, "second_secret_id", v->second_secret_id);
    script_set_hex(L, "scripts_hash", v->scripts_hash);
    script_set_hex(L, "build_hash", v->build_hash);
    script_set_integer(L, "purged", v->purged_index);
    script_set_integer(L, "kept_files", v->kept_files);
    script_set_integer(L, "files", v->files);
    script_set_integer(L, "files_max", v->files_max);
}

/* Implements node.members([index]), which returns a list with everything that this node knows about
 * each member. If this node has been removed from the cluster, it lists the members that it last
 * knew, without itself. `fault` says why a member does not count toward a majority, and `lags` is
 * true if the only reason is that it has not stored the entry `index`. */
static int node_members(lua_State *L)
{
    const uint64_t index = (uint64_t)luaL_optinteger(L, 1, 0);
    struct cluster_status s;
    lua_Integer n = 0;
    cluster_status(script_cluster(L), &s);
    lua_createtable(L, (int)s.members_count, 0);
    for (size_t i = 0; i < s.members_count; i++) {
        struct cluster_member member = s.members[i], *m = &member;
        if (m->self && s.role == ROLE_REMOVED) {
            continue;
        }
        if (m->self) {
            cluster_own_vitals(script_cluster(L), &m->vitals);
        }
        lua_createtable(L, 0, 17);
        const char *fault = quorum_member_fault(m, index);
        if (fault != NULL) {
            script_set_string(L, "fault", fault);
            script_set_bool(L, "lags", quorum_member_fault(m, 0) == NULL);
        }
        script_set_string(L, "address", m->address);
        script_set_hex(L, "id", m->node_id);
        script_set_bool(L, "voter", m->voter);
        script_set_bool(L, "leader", m->leader);
        script_set_bool(L, "self", m->self);
        script_set_bool(L, "reachable", m->reachable);
        script_set_bool(L, "deaf", m->deaf); /* Connected, but not responding to pings. */
        script_set_string(L, "why", m->why);
        script_set_integer(L, "flaps", m->flaps);
        lua_newtable(L);
        for (size_t k = 0; k < s.members_count && k < CLUSTER_MEMBERS_MAX; k++) {
            script_set_bool(L, s.members[k].address, (m->broken_links >> k & 1) != 0);
        }
        lua_setfield(L, -2, "cannot_reach");
        script_set_integer(L, "match", m->match);
        script_set_integer(L, "rtt_us", m->rtt_us);
        /* UINT64_MAX means "never received", here and for `vitals_ms` below. */
        if (m->heard_ms != UINT64_MAX) {
            script_set_integer(L, "heard_ms", m->heard_ms);
        }
        if (m->clock_known) {
            lua_pushinteger(L, (lua_Integer)m->clock_ms);
            lua_setfield(L, -2, "clock_ms");
        }
        /* 1 if the member's state hash equals this node's, -1 if it differs, and 0 if unknown. The
         * casts let -1 pass through the unsigned parameter. */
        script_set_integer(L, "digest_agrees", (uint64_t)(int64_t)m->digest_agrees);
        script_set_integer(L, "shared_commit", m->shared_commit);
        script_set_bool(L, "other_history", m->other_history);
        if (m->vitals_ms != UINT64_MAX) {
            push_vitals(L, m);
            lua_setfield(L, -2, "vitals");
        }
        lua_rawseti(L, -2, ++n);
    }
    lua_json_mark_list(L);
    return 1;
}

/* Returns the text in the field `key` of the first argument, or NULL. It stays on the stack. */
static const char *address_field(lua_State *L, const char *key)
{
    lua_getfield(L, 1, key);
    return luaL_optstring(L, -1, NULL);
}

/* Implements node.quorum { added =, removed =, stopped =, index = }, with the question and the
 * answer of cluster/quorum.h. `stopped` is a set of addresses. For a change, the answer also has
 * `refusal` if quorum_permits() is against it. */
static int node_quorum(lua_State *L)
{
    struct cluster *c = script_cluster(L);
    luaL_checktype(L, 1, LUA_TTABLE);
    struct quorum_question question = { 0 };
    question.added = address_field(L, "added");
    question.removed = address_field(L, "removed");
    lua_getfield(L, 1, "index");
    question.stored_index = (uint64_t)luaL_optinteger(L, -1, 0);
    if (lua_getfield(L, 1, "stopped") == LUA_TTABLE) {
        struct cluster_status s;
        cluster_status(c, &s);
        for (size_t i = 0; i < s.members_count && i < CLUSTER_MEMBERS_MAX; i++) {
            lua_pushstring(L, s.members[i].address);
            lua_rawget(L, -2);
            question.stopped |= (uint64_t)lua_toboolean(L, -1) << i;
            lua_pop(L, 1);
        }
    }
    struct quorum_answer answer;
    quorum_ask(c, &question, &answer);
    lua_createtable(L, 0, 7);
    script_set_integer(L, "voters", answer.voters);
    script_set_integer(L, "reachable", answer.reachable);
    script_set_integer(L, "quorum", answer.quorum);
    script_set_bool(L, "can_commit", answer.can_commit);
    script_set_integer(L, "failures_left", answer.failures_left);
    if (answer.why[0] != '\0') {
        script_set_string(L, "why", answer.why);
    }
    const bool is_change = question.added != NULL || question.removed != NULL;
    if (is_change && !quorum_permits(c, &question, &answer)) {
        script_set_string(L, "refusal", answer.why);
    }
    return 1;
}

/* Implements node.meet(address) with quorum_meet(). */
static int node_meet(lua_State *L)
{
    lua_pushboolean(L, quorum_meet(script_cluster(L), luaL_checkstring(L, 1)));
    return 1;
}

static void keep_first_path(void *arg, const char *path)
{
    char *first = arg;
    if (first[0] == '\0' || strcmp(path, first) < 0) {
        (void)snprintf(first, PATH_MAX, "%s", path);
    }
}

/* Implements node.led_alone_data(), which returns the oldest path of led_alone_list_kept(), if any.
 */
static int node_led_alone_data(lua_State *L)
{
    const struct scripts *s = script_vm(L)->scripts;
    char path[PATH_MAX] = "";
    if (s->dir != NULL) {
        led_alone_list_kept(s->env, s->dir, keep_first_path, path);
    }
    lua_pushstring(L, path[0] != '\0' ? path : NULL);
    return 1;
}

/* Implements node.drain([on]): optionally turns draining on or off, and returns whether the node is
 * draining. */
static int node_drain(lua_State *L)
{
    struct cluster *c = script_cluster(L);
    if (!lua_isnoneornil(L, 1)) {
        cluster_drain(c, lua_toboolean(L, 1));
    }
    lua_pushboolean(L, cluster_draining(c));
    return 1;
}

/* Implements node.disk_problem(), which returns the message of cluster_check_disks(), or nil. */
static int node_disk_problem(lua_State *L)
{
    struct error e;
    lua_pushstring(L, cluster_check_disks(script_cluster(L), &e) != 0 ? e.message : NULL);
    return 1;
}

void script_add_node_member(lua_State *L)
{
    static const luaL_Reg functions[] = { { "change_id", node_change_id },
                                          { "change", node_change },
                                          { "members", node_members },
                                          { "quorum", node_quorum },
                                          { "meet", node_meet },
                                          { "led_alone_data", node_led_alone_data },
                                          { "drain", node_drain },
                                          { "disk_problem", node_disk_problem },
                                          { "call_within", node_call_within },
                                          { NULL, NULL } };
    luaL_setfuncs(L, functions, 0);
    script_set_integer(L, "supported_level", FEATURE_LEVEL);
}
