/* See cpu_profile.h. A profile is a userdata of fixed size. Once it is nearly full, new stacks are
 * recorded without their functions. The time that sampling takes is left out. */
#include "sandbox/cpu_profile.h"

#include <lauxlib.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/hash.h"
#include "base/limits.h"

#define SLOTS       16384
#define TEXT_BYTES  (2 * 1024 * 1024)
#define FRAMES_MAX  24
#define STACK_BYTES (256 + FRAMES_MAX * (LUA_IDSIZE + 12))
#define INTERVAL_NS 10000

struct stack_time {
    uint64_t hash, ns;
    size_t at, len; /* The stack's place in `text`. An empty slot has no length. */
};

struct cpu_profile {
    uint64_t end_ns, sampled_ns;
    const char *kind, *name, *hooks[POLICY_HOOK_DEPTH_MAX]; /* `kind` is NULL between runs. */
    const int *hook_depth;
    size_t stacks, text_len, listed;
    struct stack_time slots[SLOTS];
    char text[TEXT_BYTES];
};

static _Thread_local struct cpu_profile *running;

static uint64_t now_ns(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

/* Returns false if the stack is new and the profile is more than `percent` full. */
static bool add_time(const char *stack, size_t len, uint64_t ns, size_t percent)
{
    struct cpu_profile *p = running;
    uint64_t hash = hash64(stack, len), i = hash % SLOTS;
    while (p->slots[i].len != 0 && p->slots[i].hash != hash) {
        i = (i + 1) % SLOTS;
    }
    if (p->slots[i].len == 0) {
        if (p->stacks > SLOTS * percent / 100 || p->text_len > TEXT_BYTES * percent / 100) {
            return false;
        }
        p->slots[i] = (struct stack_time){ .hash = hash, .at = p->text_len, .len = len };
        memcpy(p->text + p->text_len, stack, len);
        p->text_len += len;
        p->stacks++;
    }
    p->slots[i].ns += ns;
    return true;
}

static void sample_after(lua_State *L, uint64_t interval_ns)
{
    struct cpu_profile *p = running;
    uint64_t ns = p != NULL && p->kind != NULL ? now_ns() - p->sampled_ns : 0;
    if (ns <= interval_ns) {
        return;
    }
    char stack[STACK_BYTES];
    const char *hook =
        p->hook_depth != NULL && *p->hook_depth > 0 ? p->hooks[*p->hook_depth - 1] : NULL;
    size_t work_len =
        (size_t)snprintf(stack, sizeof stack, "%s %.200s", hook != NULL ? "hook" : p->kind,
                         hook != NULL ? hook : p->name);
    size_t len = work_len;
    lua_Debug frame;
    for (int level = FRAMES_MAX - 1; level >= 0; level--) {
        if (lua_getstack(L, level, &frame) && lua_getinfo(L, "S", &frame) &&
            frame.linedefined >= 0) {
            len += (size_t)snprintf(stack + len, sizeof stack - len, ";%s:%d", frame.short_src,
                                    frame.linedefined);
        }
    }
    if (!add_time(stack, len, ns, 80)) {
        (void)add_time(stack, work_len, ns, 90);
    }
    p->sampled_ns = now_ns();
}

/* The interval varies. Otherwise equal requests would always be sampled at the same places. */
int cpu_profile_quantum(int usual)
{
    int quantum = running != NULL ? 16 + (int)(running->sampled_ns % 67) : usual;
    return quantum < usual ? quantum : usual;
}

void cpu_profile_begin(const char *kind, const char *name, const int *hook_depth)
{
    if (running != NULL) {
        running->kind = kind;
        running->name = name;
        running->hook_depth = hook_depth;
        running->sampled_ns = now_ns();
        running = running->sampled_ns < running->end_ns ? running : NULL;
    }
}

void cpu_profile_hook(int depth, const char *name)
{
    if (running != NULL) {
        running->hooks[depth] = name;
    }
}

void cpu_profile_sample(lua_State *L) { sample_after(L, INTERVAL_NS); }

void cpu_profile_end(lua_State *L)
{
    if (running != NULL) {
        sample_after(L, 0);
        running->kind = NULL;
    }
}

static struct cpu_profile *stopped(struct cpu_profile *p)
{
    running = running == p ? NULL : running;
    return p;
}

static int on_collected(lua_State *L)
{
    (void)stopped(lua_touserdata(L, 1));
    return 0;
}

static int next_stack(lua_State *L)
{
    struct cpu_profile *p = stopped(lua_touserdata(L, lua_upvalueindex(1)));
    while (p->listed < SLOTS) {
        const struct stack_time *slot = &p->slots[p->listed++];
        if (slot->len != 0) {
            lua_pushlstring(L, p->text + slot->at, slot->len);
            lua_pushinteger(L, (lua_Integer)slot->ns);
            return 2;
        }
    }
    return 0;
}

int cpu_profile_start(lua_State *L)
{
    uint64_t ms = (uint64_t)luaL_checkinteger(L, 1);
    if (running != NULL) {
        return 0;
    }
    struct cpu_profile *p = lua_newuserdatauv(L, sizeof *p, 0);
    memset(p, 0, offsetof(struct cpu_profile, text));
    lua_newtable(L);
    lua_pushcfunction(L, on_collected);
    lua_setfield(L, -2, "__gc");
    lua_setmetatable(L, -2);
    lua_pushcclosure(L, next_stack, 1);
    p->end_ns = now_ns() + ms * 1000000;
    running = p;
    return 1;
}
