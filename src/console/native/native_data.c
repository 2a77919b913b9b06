/* Backups, and the files of stopped nodes. */
#include <stdio.h>

#include "cluster/recovery/recover.h"
#include "cluster/recovery/restore.h"
#include "console/native/native.h"
#include "console/programs/offline.h"
#include "raftio/journal/opening/journal_inspect.h"

#define FACTS_CLASS "usher.recover_facts"

static void push_members(lua_State *L, const struct recover_facts *f)
{
    lua_newtable(L);
    for (unsigned i = 0; i < f->members_count; i++) {
        lua_newtable(L);
        fields_set_integer(L, "id", (lua_Integer)f->members[i].node_id);
        fields_set_string(L, "address", f->members[i].address);
        fields_set_bool(L, "is_voter", f->members[i].voter);
        fields_set_bool(L, "is_self", f->members[i].self);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
}

static int inspect_survivor(lua_State *L)
{
    struct error e = { 0 };
    struct offline o;
    const char *dir = luaL_checkstring(L, 1);
    lua_newtable(L);
    struct recover_facts *f = lua_newuserdatauv(L, sizeof *f, 0);
    (void)luaL_newmetatable(L, FACTS_CLASS);
    lua_setmetatable(L, -2);
    lua_setfield(L, -2, "handle");
    native_check(L, offline_open(&o, &e), &e);
    int code = recover_inspect(o.env, dir, f, &e);
    offline_close(&o);
    native_check(L, code, &e);
    fields_set_string(L, "directory", dir);
    fields_set_string(L, "address", f->address);
    fields_set_integer(L, "node_id", (lua_Integer)f->node_id);
    fields_set_integer(L, "cluster_id", (lua_Integer)f->cluster_id);
    fields_set_integer(L, "last_index", (lua_Integer)f->last_index);
    fields_set_integer(L, "last_term", (lua_Integer)f->last_term);
    fields_set_integer(L, "time_ms", (lua_Integer)f->time_ms);
    fields_set_integer(L, "voters", (lua_Integer)f->voters);
    fields_set_integer(L, "quorum", (lua_Integer)f->quorum);
    fields_set_integer(L, "events", (lua_Integer)f->stats.events);
    fields_set_integer(L, "orders_live", (lua_Integer)f->stats.orders_live);
    fields_set_integer(L, "orders_ended", (lua_Integer)f->stats.orders_ended);
    push_members(L, f);
    lua_setfield(L, -2, "members");
    return 1;
}

static int compare_logs(lua_State *L)
{
    lua_pushinteger(
        L, recover_compare(luaL_checkudata(L, 1, FACTS_CLASS), luaL_checkudata(L, 2, FACTS_CLASS)));
    return 1;
}

static int make_sole_member(lua_State *L)
{
    struct error e = { 0 };
    struct offline o;
    struct recover_result result = { 0 };
    bool pending = false;
    const char *dir = luaL_checkstring(L, 1);
    struct recover_facts *f = luaL_checkudata(L, 2, FACTS_CLASS);
    (void)snprintf(f->address, sizeof f->address, "%s", luaL_checkstring(L, 3));
    native_check(L, offline_open(&o, &e), &e);
    int code = recover_write(o.env, dir, f, &result, offline_done, &o, &pending, &e);
    if (pending) {
        offline_run(&o);
    }
    offline_close(&o);
    native_check(L, code, &e);
    native_check(L, result.status, &result.error);
    lua_pushinteger(L, (lua_Integer)result.cluster_id);
    return 1;
}

static int has_data(lua_State *L)
{
    struct error e = { 0 };
    struct offline o;
    struct journal_inspection in;
    const char *dir = luaL_checkstring(L, 1);
    native_check(L, offline_open(&o, &e), &e);
    int code = journal_inspect(o.env, dir, &in, &e);
    lua_pushboolean(L, in.damage_count > 0 || in.found.term > 0 || in.found.entries_count > 0 ||
                           in.snapshots_count > 0);
    journal_inspection_free(&in);
    offline_close(&o);
    native_check(L, code != ERR_NOTFOUND ? code : 0, &e);
    return 1;
}

static int verify_backup(lua_State *L)
{
    struct error e = { 0 };
    struct offline o;
    struct restore_result result;
    const char *path = luaL_checkstring(L, 1);
    native_check(L, offline_open(&o, &e), &e);
    int code = restore_verify(o.env, path, &result, &e);
    offline_close(&o);
    native_check(L, code, &e);
    return 0;
}

const luaL_Reg native_data_functions[] = {
    { "inspect_survivor", inspect_survivor }, { "compare_logs", compare_logs },
    { "make_sole_member", make_sole_member }, { "has_data", has_data },
    { "verify_backup", verify_backup },       { NULL, NULL },
};
