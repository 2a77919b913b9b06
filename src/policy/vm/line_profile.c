/* Counts Lua instructions per source line. Work that is done in C or in the engine's own Lua files
 * is attributed to the calling line in the policy, plugin or library. */
#include <string.h>

#include "base/json.h"
#include "base/mem.h"
#include "policy/vm/vm.h"

/* The size of the hash table. Once it is half full, further source lines are counted in `other`. */
#define SLOTS 8192

struct line_count {
    char file[LUA_IDSIZE];
    int line; /* The line number, or 0 if this slot of the table is empty. */
    uint64_t instructions;
};

struct line_profile {
    struct line_count slots[SLOTS], other;
    size_t used;
    /* The counter of the source line that was running at the previous sample. on_count() takes the
     * samples. */
    struct line_count *running;
    /* The state at the previous sample: `epoch` identifies the call that was running, and `spent`
     * is the number of instructions that the call had used. */
    uint64_t epoch, spent;
};

/* Returns the instruction counter for the source line that `frame` is running, and adds it to the
 * hash table if necessary. Once the table is half full, new lines share the counter `other`. */
static struct line_count *find_line(struct line_profile *profile, const lua_Debug *frame)
{
    size_t hash = (size_t)frame->currentline;
    for (const char *c = frame->short_src; *c != 0; c++) {
        hash = hash * 31 + (unsigned char)*c;
    }
    struct line_count *slot = &profile->slots[hash % SLOTS];
    while (slot->line != 0 &&
           (slot->line != frame->currentline || strcmp(slot->file, frame->short_src) != 0)) {
        slot = &profile->slots[++hash % SLOTS];
    }
    if (slot->line == 0) {
        if (profile->used == SLOTS / 2) {
            return &profile->other;
        }
        profile->used++;
        slot->line = frame->currentline;
        memcpy(slot->file, frame->short_src, strlen(frame->short_src) + 1);
    }
    return slot;
}

/* Takes one profiling sample. The sandbox calls this hook periodically. Each sample records the
 * running source line. All instructions until the next sample are counted for that line. */
static void on_count(lua_State *L, void *arg)
{
    struct line_profile *profile = arg;
    const struct policy *p = vm_of(L);
    /* Do not count work outside a request, such as loading a plugin or serving a waiting list. */
    if (p->call == NULL) {
        return;
    }
    /* Forget the previous sample if a new call has begun (the epoch differs), or if the sandbox has
     * restarted its instruction count within the same call. */
    if (profile->epoch != p->epoch || profile->spent > p->sb.spent) {
        profile->epoch = p->epoch;
        profile->spent = 0;
        profile->running = &profile->other;
    }
    profile->running->instructions += p->sb.spent - profile->spent;
    profile->spent = p->sb.spent;
    /* `other` counts the instructions for which no source line is found. */
    profile->running = &profile->other;
    /* Find the innermost running line that is not in the engine's own files. */
    lua_Debug frame;
    for (int level = 0; lua_getstack(L, level, &frame); level++) {
        (void)lua_getinfo(L, "Sl", &frame);
        if (frame.currentline > 0 && !vm_is_engine_file(frame.short_src)) {
            profile->running = find_line(profile, &frame);
            return;
        }
    }
}

struct line_profile *line_profile_start(struct policy *p)
{
    struct line_profile *profile = mem_zalloc(sizeof *profile);
    if (profile != NULL) {
        profile->running = &profile->other;
        p->sb.on_count = on_count;
        p->sb.on_count_arg = profile;
    }
    return profile;
}

/* Appends the instruction count of one source line as a JSON object, unless the count is 0. If
 * `count` is the catch-all counter, whose line is 0, the object has no members "file" and
 * "line". */
static void put_line(const struct line_count *count, struct buf *json)
{
    if (count->instructions == 0) {
        return;
    }
    json_put_comma(json);
    buf_put_u8(json, '{');
    if (count->line != 0) {
        json_field_string(json, "file", span_of(count->file));
        json_field_int(json, "line", count->line);
    }
    json_field_int(json, "instructions", (int64_t)count->instructions);
    buf_put_u8(json, '}');
}

void line_profile_put(const struct line_profile *profile, struct buf *json)
{
    json_put_key(json, "lines");
    buf_put_u8(json, '[');
    for (size_t i = 0; i < SLOTS; i++) {
        put_line(&profile->slots[i], json);
    }
    put_line(&profile->other, json);
    buf_put_u8(json, ']');
}
