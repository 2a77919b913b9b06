/* See collector.h. If an allocation exceeds the memory limit, Lua still collects at once. */
#include "script/tasks/collector.h"

/* Lua collects a heap of this size in a few milliseconds. */
#define LARGE_HEAP_BYTES   ((size_t)8 << 20)
/* The heap may grow by at least this part of its limit between two cycles. */
#define GROWTH_DIVISOR_MAX 32

/* As Lua does, it waits until the heap has doubled, but leaves half of the free memory unused. */
static size_t next_cycle_bytes(const struct sandbox *sb)
{
    size_t used = sb->memory_bytes, least = sb->memory_max / GROWTH_DIVISOR_MAX;
    size_t growth = sb->memory_max > used ? (sb->memory_max - used) / 2 : 0;
    growth = growth < used ? growth : used;
    return used + (growth > least ? growth : least);
}

/* Lua begins a sweep by freeing all objects up to the newest one in use, without a pause. */
static int keep_new_object(lua_State *L)
{
    static const char key;
    lua_newtable(L);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &key);
    return 0;
}

static void take_step(struct heap_collector *c, struct sandbox *sb)
{
    lua_pushcfunction(sb->L, keep_new_object);
    if (lua_pcall(sb->L, 0, 0, 0) != LUA_OK) {
        lua_pop(sb->L, 1);
    }
    c->is_in_cycle = lua_gc(sb->L, LUA_GCSTEP, 0) == 0;
    if (!c->is_in_cycle) {
        c->next_bytes = next_cycle_bytes(sb);
    }
}

bool collector_take_turn(struct heap_collector *c, struct sandbox *sb)
{
    bool is_large = sb->memory_bytes > LARGE_HEAP_BYTES;
    if (c->next_bytes == 0 && is_large) {
        (void)lua_gc(sb->L, LUA_GCSTOP);
        c->next_bytes = next_cycle_bytes(sb);
    } else if (c->next_bytes != 0 && !is_large) {
        (void)lua_gc(sb->L, LUA_GCRESTART);
        *c = (struct heap_collector){ 0 };
    }
    if (c->next_bytes == 0 || (!c->is_in_cycle && sb->memory_bytes < c->next_bytes)) {
        return false;
    }
    take_step(c, sb);
    return true;
}

bool collector_take_last_turn(struct heap_collector *c, struct sandbox *sb)
{
    if (c->next_bytes == 0 || (c->has_begun_last && !c->is_in_cycle)) {
        return false;
    }
    c->has_begun_last = true;
    take_step(c, sb);
    return true;
}
