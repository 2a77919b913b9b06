/* Implements tx:events_by_start, which lists events in the order of their start times.
 *
 * The VM keeps the events sorted in p->schedule, and sorts them again when one has been added,
 * changed or removed. The sorted list is computed locally from the events' attributes, and is not
 * replicated. Code that creates an event does not have to update the list, so it also covers events
 * that an older version or a custom script created. */
#include <lauxlib.h>
#include <stdlib.h>

#include "policy/objects/event_time.h"
#include "policy/objects/object.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"
#include "store/event_catalog.h"

/* An event's entry in the list that is sorted by start time. Both times are INT64_MAX if the event
 * has no start time. */
struct schedule_entry {
    int64_t start_ms, end_ms;
    uint32_t number;
};

struct schedule_query {
    /* A forward listing starts at this position. A backward listing starts just before it. */
    struct schedule_entry bound;
    int64_t ends_after_ms;
    lua_Integer limit;
    bool backwards;
};

/* Returns an event's number, start time and end time. The times are INT64_MAX if they are
 * unknown. */
static struct schedule_entry entry_of(const struct event *ev)
{
    struct event_time time;
    event_time_read(ev->attributes, NULL, &time);
    return (struct schedule_entry){ .start_ms = time.known ? time.start_ms : INT64_MAX,
                                    .end_ms = time.known ? time.end_ms : INT64_MAX,
                                    .number = ev->number };
}

/* Compares events by start time, for sorting. Events with the same start time are sorted by when
 * they were created. */
static int compare_entries(const void *a, const void *b)
{
    const struct schedule_entry *x = a, *y = b;
    if (x->start_ms != y->start_ms) {
        return x->start_ms < y->start_ms ? -1 : 1;
    }
    return x->number < y->number ? -1 : x->number > y->number;
}

/* Returns an array with one entry per event, sorted by start time, and sets *count to its
 * length. */
static const struct schedule_entry *current_schedule(lua_State *L, size_t *count)
{
    const struct store *s = vm_store(L);
    struct schedule *schedule = &vm_of(L)->schedule;
    struct buf *entries = &schedule->entries;
    *count = store_event_total(s);
    /* The array is cached. Rebuild it if the events have changed. */
    if (schedule->events_hash != store_events_hash(s) ||
        entries->len != *count * sizeof(struct schedule_entry)) {
        buf_clear(entries);
        for (const struct event *ev = NULL; (ev = store_event_next(s, ev)) != NULL;) {
            struct schedule_entry entry = entry_of(ev);
            buf_put(entries, &entry, sizeof entry);
        }
        if (entries->failed) {
            buf_clear(entries);
            vm_rejectf(L, ERR_NOMEM, "out of memory for sorting the events");
        }
        if (*count > 1) {
            qsort(entries->data, *count, sizeof(struct schedule_entry), compare_entries);
        }
        schedule->events_hash = store_events_hash(s);
    }
    /* The cast is safe because the array starts at the beginning of a malloc'd buffer. */
    return (const struct schedule_entry *)(const void *)entries->data;
}

static size_t count_before(const struct schedule_entry *all, size_t count,
                           const struct schedule_entry *bound)
{
    size_t low = 0, high = count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare_entries(&all[middle], bound) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static struct schedule_query read_query(lua_State *L)
{
    enum { OPTION_FROM, OPTION_AFTER, OPTION_ENDS_AFTER, OPTION_LIMIT, OPTION_BACKWARDS };
    static const char *const names[] = {
        "from", "after", "ends_after", "limit", "backwards", NULL
    };
    struct schedule_query q = { .ends_after_ms = INT64_MIN, .limit = LIST_MAX };
    const struct event *after = NULL;
    bool has_from = false;
    lua_pushnil(L);
    for (int i; (i = vm_fields_next(L, 2, names, "tx:events_by_start")) >= 0; lua_pop(L, 1)) {
        switch (i) {
        case OPTION_FROM:
            q.bound.start_ms = vm_check_integer(L, -1, "from");
            has_from = true;
            break;
        case OPTION_AFTER: after = vm_check_event(L, -1); break;
        case OPTION_ENDS_AFTER: q.ends_after_ms = vm_check_integer(L, -1, "ends_after"); break;
        case OPTION_LIMIT: q.limit = vm_check_integer(L, -1, "limit"); break;
        case OPTION_BACKWARDS:
        default: q.backwards = lua_toboolean(L, -1); break;
        }
    }
    q.limit = q.limit < LIST_MAX ? q.limit : LIST_MAX;
    /* With the option `after`, the listing continues from that event but excludes it. A backward
     * listing already excludes its bound. A forward listing includes its bound, so add 1 to the
     * bound's event number, which breaks ties between equal start times. */
    if (after != NULL) {
        q.bound = entry_of(after);
        q.bound.number += q.backwards ? 0 : 1;
    } else if (!has_from) {
        q.bound.start_ms = q.backwards ? INT64_MAX : INT64_MIN;
    }
    return q;
}

int tx_events_by_start(lua_State *L)
{
    object_check_tx(L);
    luaL_checktype(L, 2, LUA_TTABLE);
    lua_settop(L, 2);
    struct schedule_query q = read_query(L);
    size_t count;
    const struct schedule_entry *all = current_schedule(L, &count);
    /* The query lists the entries from `q.bound` onwards or, going backwards, those before it. */
    size_t before = count_before(all, count, &q.bound);
    size_t candidates = q.backwards ? before : count - before;
    lua_Integer listed = 0;
    lua_newtable(L);
    lua_json_mark_list(L);
    for (size_t i = 0; i < candidates && listed < q.limit; i++) {
        const struct schedule_entry *entry = &all[q.backwards ? before - 1 - i : before + i];
        const struct event *ev =
            entry->end_ms > q.ends_after_ms ? store_event_number(vm_store(L), entry->number) : NULL;
        if (ev != NULL && vm_may_see_event(L, ev)) {
            object_push_event(L, ev);
            lua_rawseti(L, -2, ++listed);
        }
    }
    sandbox_charge(L, (uint64_t)listed * 4);
    return 1;
}
