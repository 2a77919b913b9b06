/* Implements order searches and report queries. Both run on the event loop. See queries.h.
 *
 * A booking only marks its order as changed. A timer then updates the search index and the ledger's
 * summaries in short time slices. The slices follow each other closely while the node is idle, and
 * take about 1% of the time while the node is writing. During a burst of bookings, the updates are
 * postponed, because they could not keep up anyway. A search or report returns the same result
 * whether or not the updates are complete. */
#include "script/queries/queries.h"

#include <string.h>

#include "base/mem.h"
#include "policy/objects/orders/bill_values.h"
#include "policy/objects/orders/report_values.h"
#include "script/queries/ledger_totals.h"
#include "script/queries/mentions.h"
#include "script/queries/search_index.h"
#include "script/tasks/task.h"
#include "store/ledger/ledger.h"
#include "store/records/orders/order_slots.h"

#define SLICE_NS             (1000ull * 1000)
#define BUSY_SLICE_NS        (200ull * 1000)
#define BUSY_PAUSE_MS        20
#define BURST_PAUSE_MS       100
/* Background indexing pauses while the ledger grows faster than this rate, because indexing cannot
 * keep up with such a burst. */
#define BURST_ENTRIES_PER_MS 5
#define ROWS_PER_SLICE       500 /* The number of a report's rows that one slice converts to Lua. */

struct queries {
    struct scripts *scripts;
    struct search_index index;
    struct ledger_summaries summaries;
    struct env_timer *timer;
    uint64_t retired_hash;
    bool catching_up;   /* Background work is left, and `timer` is set to continue it. */
    uint64_t log_index; /* The store's log index when the background work last ran. */
    uint64_t slice_end_ns;
    /* The monotonic time at which is_burst() last measured how fast the ledger grows. */
    uint64_t checked_ms;
    uint32_t entries; /* The number of ledger entries at `checked_ms`. */
};

static bool is_slice_over(void *arg)
{
    const struct queries *q = arg;
    struct env *env = q->scripts->env;
    return env->ops->mono_ns(env) >= q->slice_end_ns;
}

static struct work_slice begin_slice(struct queries *q, uint64_t length_ns)
{
    struct env *env = q->scripts->env;
    q->slice_end_ns = env->ops->mono_ns(env) + length_ns;
    return (struct work_slice){ is_slice_over, q };
}

/* ---- Work in the background ---- */

/* Returns whether, since the previous call, the ledger has grown faster than the background
 * indexing can keep up with. */
static bool is_burst(struct queries *q, const struct store *store)
{
    struct env *env = q->scripts->env;
    uint64_t now_ms = env->ops->mono_ms(env), elapsed_ms = now_ms - q->checked_ms;
    /* q->entries is still the ledger's size at the previous call. Adding 1 to the elapsed time
     * allows some growth even within one millisecond. */
    uint64_t limit = q->entries + BURST_ENTRIES_PER_MS * (elapsed_ms + 1);
    q->checked_ms = now_ms;
    q->entries = ledger_count(store);
    /* Each step of a retirement discards the summaries. */
    bool is_retiring = q->retired_hash != ledger_retired_hash(store);
    q->retired_hash = ledger_retired_hash(store);
    return q->entries > limit || is_retiring;
}

/* Updates the ledger's summaries and then the search index for one time slice. Schedules the next
 * slice if work is left. While the ledger grows very fast, it does no work and only schedules
 * another attempt. */
static void update_one_slice(void *arg)
{
    struct queries *q = arg;
    struct scripts *s = q->scripts;
    q->catching_up = false;
    if (s->halting || s->cluster == NULL) {
        return;
    }
    struct store *store = cluster_store(s->cluster);
    if (is_burst(q, store)) {
        q->catching_up = true;
        s->env->ops->timer_start(q->timer, BURST_PAUSE_MS);
        return;
    }
    /* The node counts as busy if it has applied a log entry since the previous slice. */
    bool busy = store_index(store) != q->log_index, done;
    struct work_slice slice = begin_slice(q, busy ? BUSY_SLICE_NS : SLICE_NS);
    struct error e;
    q->log_index = store_index(store);
    /* Update the ledger summaries, and then the search index once the summaries are complete.
     * `catching_up` becomes true if either update has work left. If the index update runs out of
     * memory, ignore the error, because the next queries_tick() tries again. */
    q->catching_up = ledger_summaries_update(&q->summaries, store, slice) ||
                     (search_index_update(&q->index, store, slice, &done, &e) == 0 && !done);
    if (q->catching_up) {
        s->env->ops->timer_start(q->timer, busy ? BUSY_PAUSE_MS : 1);
    }
}

void queries_tick(struct queries *q)
{
    if (!q->catching_up) {
        update_one_slice(q);
    }
}

struct queries *queries_new(struct scripts *s)
{
    struct queries *q = mem_zalloc(sizeof *q);
    if (q == NULL) {
        return NULL;
    }
    q->scripts = s;
    q->timer = s->env->ops->timer_new(s->env, update_one_slice, q);
    if (q->timer == NULL) {
        mem_free(q);
        return NULL;
    }
    return q;
}

void queries_free(struct queries *q)
{
    if (q != NULL) {
        q->scripts->env->ops->timer_free(q->timer);
        search_index_close(&q->index);
        ledger_summaries_close(&q->summaries);
        mem_free(q);
    }
}

/* ---- Helpers for the Lua functions ---- */

/* Pushes three values: nil, the error's message and its code. Returns 3. */
static int push_failure(lua_State *L, const struct error *e)
{
    lua_pushnil(L);
    lua_pushstring(L, e->message);
    lua_pushstring(L, error_wire(e->code));
    return 3;
}

/* Pushes a zeroed userdata of `bytes` bytes and returns its memory. `close` becomes its __gc
 * metamethod, so the cleanup runs even if the task is killed. [-0, +1] */
static void *push_owned(lua_State *L, size_t bytes, lua_CFunction close)
{
    void *memory = lua_newuserdatauv(L, bytes, 0);
    memset(memory, 0, bytes);
    lua_createtable(L, 0, 1);
    lua_pushcfunction(L, close);
    lua_setfield(L, -2, "__gc");
    lua_setmetatable(L, -2);
    return memory;
}

/* ---- node.search ---- */

/* Pushes two values: a list of the IDs of the matching orders that still exist, and whether there
 * are more results. run->limit is the caller's limit plus 1, so a search that reaches run->limit
 * has found one extra hit. That hit is not returned. */
static int push_hits(lua_State *L, const struct store *store, const struct search_run *run)
{
    bool more = run->hits_count == run->limit;
    uint32_t hits_to_return = run->hits_count - (more ? 1 : 0);
    lua_Integer count = 0;
    lua_newtable(L);
    for (uint32_t i = 0; i < hits_to_return; i++) {
        uint64_t serial;
        const struct order *o = store_slot_order(store, run->hits[i].slot, &serial);
        /* A different serial number means that the order has been removed since it was found. */
        if (serial == run->hits[i].serial) {
            lua_pushlstring(L, order_id(o).data, order_id(o).len);
            lua_rawseti(L, -2, ++count);
        }
    }
    lua_pushboolean(L, more);
    return 2;
}

/* Runs one slice of the search at stack index 1, and yields if it is not finished. */
static int search_one_slice(lua_State *L, int status, lua_KContext context)
{
    (void)status, (void)context;
    struct queries *q = script_vm(L)->scripts->queries;
    struct store *store = script_store(L);
    struct search_run *run = lua_touserdata(L, 1);
    struct error e;
    bool done;
    if (search_continue(&q->index, store, run, begin_slice(q, SLICE_NS), &done, &e) != 0) {
        return push_failure(L, &e);
    }
    return done ? push_hits(L, store, run) : await_next_iteration(L, 0, search_one_slice);
}

static int free_search(lua_State *L)
{
    struct search_run *run = lua_touserdata(L, 1);
    search_query_free(&run->query);
    return 0;
}

int node_search(lua_State *L)
{
    struct span text, event_id, after;
    text.data = luaL_checklstring(L, 1, &text.len);
    lua_Integer limit = luaL_checkinteger(L, 2);
    event_id.data = luaL_optlstring(L, 3, NULL, &event_id.len);
    after.data = luaL_optlstring(L, 4, NULL, &after.len);
    luaL_argcheck(L, limit >= 1 && limit <= SEARCH_RESULTS_MAX, 2, "out of range");
    const struct store *store = script_store(L);
    const struct event *ev = event_id.data != NULL ? store_event(store, event_id) : NULL;
    bool discreet = lua_toboolean(L, 5), labels_only = lua_toboolean(L, 6);
    struct search_run *run = push_owned(L, sizeof *run, free_search);
    struct error e;
    run->limit = (uint32_t)limit + 1; /* One extra result shows whether there are more. */
    /* If `after` names an order, only older orders match. store_order_serial() returns 0 if there
     * is no order with that ID. */
    run->before = after.data != NULL ? store_order_serial(store, after) : UINT64_MAX;
    if (event_id.data != NULL && ev == NULL) {
        (void)error_set(&e, ERR_NOTFOUND, "the event '%.*s' does not exist", SPAN_ARG(event_id));
        return push_failure(L, &e);
    }
    if (run->before == 0) {
        (void)error_set(&e, ERR_NOTFOUND, "the order given with --after does not exist");
        return push_failure(L, &e);
    }
    /* The event number 0 searches all events. */
    if (search_query_parse(&run->query, text, ev != NULL ? ev->number : 0, &e) != 0) {
        return push_failure(L, &e);
    }
    run->query.discreet = discreet;
    run->query.labels_only = labels_only;
    lua_replace(L, 1); /* search_one_slice() expects `run` at stack index 1. */
    return search_one_slice(L, LUA_OK, 0);
}

/* ---- Mentions of an email address ---- */

static struct span check_span(lua_State *L, int index)
{
    struct span text;
    text.data = luaL_checklstring(L, index, &text.len);
    return text;
}

int node_orders_mentioning(lua_State *L)
{
    struct span address = check_span(L, 1);
    struct search_run *run = push_owned(L, sizeof *run, free_search);
    run->limit = SEARCH_RESULTS_MAX + 1;
    run->before = UINT64_MAX;
    search_query_address(&run->query, address);
    lua_insert(L, 1);
    return search_one_slice(L, LUA_OK, 0);
}

struct key_scan {
    struct span address;
    struct work_slice slice;
    struct buf mentions;
    struct span stopped_at; /* Empty after the last key. */
    bool found;
};

static bool scan_key(void *arg, const struct kv *kv)
{
    struct key_scan *scan = arg;
    buf_clear(&scan->mentions);
    mentions_of_value(&scan->mentions, kv);
    scan->found = scan->mentions.failed || mentions_include(&scan->mentions, scan->address);
    if (scan->found || scan->slice.over(scan->slice.arg)) {
        scan->stopped_at = kv->key;
    }
    return scan->stopped_at.len == 0;
}

/* The stack has the address, the last key that was read, the prefix and the result. */
static int scan_one_slice(lua_State *L, int status, lua_KContext count)
{
    (void)status;
    struct key_scan scan = { .address = check_span(L, 1),
                             .slice = begin_slice(script_vm(L)->scripts->queries, SLICE_NS) };
    store_keys(script_store(L), check_span(L, 3), check_span(L, 2), scan_key, &scan);
    buf_free(&scan.mentions);
    if (scan.stopped_at.len == 0) {
        return 1;
    }
    lua_pushlstring(L, scan.stopped_at.data, scan.stopped_at.len);
    lua_replace(L, 2);
    if (scan.found) {
        lua_pushvalue(L, 2);
        lua_rawseti(L, 4, ++count);
    }
    return await_next_iteration(L, count, scan_one_slice);
}

int node_keys_mentioning(lua_State *L)
{
    lua_settop(L, 3);
    lua_newtable(L);
    return scan_one_slice(L, LUA_OK, 0);
}

/* ---- node.totals ---- */

/* The stack positions that node.totals uses. The options table stays on the stack to keep the
 * filter strings alive. */
enum { AT_OPTIONS = 1, AT_BOUNDS, AT_SUBSET, AT_RUN, AT_ROWS };

static void set_text(lua_State *L, const char *name, struct span text)
{
    if (text.len > 0) {
        lua_pushlstring(L, text.data, text.len);
        lua_setfield(L, -2, name);
    }
}

/* Pushes one row of a report as a table with its interval, fields and sums. [-0, +1] */
static void push_report_row(lua_State *L, const struct report_run *run, uint32_t at)
{
    struct report_row row;
    row_table_read(&run->result, at, &row);
    report_push_row(L, run->report, &row);
}

/* Returns the time of the payment or refund that `entry` corrects, also through other corrections.
 */
static uint64_t corrected_time(const struct store *s, struct ledger_entry entry)
{
    while (entry_is_correction(s, &entry)) {
        ledger_read(s, entry.undoes != 0 ? entry.undoes : entry.payment, &entry);
    }
    return entry.time_ms;
}

/* Pushes a listed entry, and returns the number of its lines. [-0, +1] */
static size_t push_entry(lua_State *L, const struct report_run *run, uint32_t at)
{
    struct ledger_entry entry;
    uint32_t serial;
    memcpy(&serial, run->listed.data + sizeof serial * at, sizeof serial);
    ledger_read(script_store(L), serial, &entry);
    lua_createtable(L, 0, 12);
    script_set_integer(L, "entry", serial);
    script_set_integer(L, "at", entry.time_ms);
    script_set_integer(L, "amount", (uint64_t)entry.amount);
    set_text(L, "kind", span_of(ledger_kind_name(entry.kind)));
    set_text(L, "order", entry.order);
    set_text(L, "event", entry.event);
    set_text(L, "currency", entry.currency);
    set_text(L, "method", entry.method);
    set_text(L, "reference", entry.reference);
    set_text(L, "user", entry.user);
    if (entry_is_correction(script_store(L), &entry)) {
        lua_pushboolean(L, 1);
        lua_setfield(L, -2, "correction");
        script_set_integer(L, "corrects_at", corrected_time(script_store(L), entry));
    }
    if (entry_lacks_bill(&entry)) {
        script_set_integer(L, "not_recorded", (uint64_t)entry.sold);
    }
    lua_newtable(L);
    bill_append_lines(L, entry.opening ? SPAN_EMPTY : entry.bill, NULL);
    size_t lines = lua_rawlen(L, -1);
    lua_setfield(L, -2, "lines");
    return lines;
}

/* Appends about ROWS_PER_SLICE rows of a finished report to the Lua result list, and yields if rows
 * remain. `converted` is the number of elements that are already in the list. */
static int convert_one_slice(lua_State *L, int status, lua_KContext converted)
{
    (void)status;
    struct report_run *run = lua_touserdata(L, AT_RUN);
    size_t count = run->list_rows != 0 ? run->listed.len / sizeof(uint32_t) : run->result.count;
    uint32_t at = (uint32_t)converted;
    for (size_t rows = 0; at < count && rows < ROWS_PER_SLICE; at++, rows++) {
        if (run->list_rows != 0) {
            rows += push_entry(L, run, at);
        } else {
            push_report_row(L, run, at);
        }
        lua_rawseti(L, AT_ROWS, at + 1);
    }
    if (at < count) {
        return await_next_iteration(L, at, convert_one_slice);
    }
    report_close(run);
    lua_pushinteger(L, run->entries);
    return 2; /* The result list is below it. */
}

/* Spends one time slice on computing a report. If the report is not finished, yields until the next
 * event loop iteration. Otherwise starts converting the report's rows to a Lua list. */
static int report_one_slice(lua_State *L, int status, lua_KContext context)
{
    (void)status, (void)context;
    struct queries *q = script_vm(L)->scripts->queries;
    const struct store *store = script_store(L);
    struct report_run *run = lua_touserdata(L, AT_RUN);
    struct error e;
    bool done;
    if (report_continue(&q->summaries, store, run, begin_slice(q, SLICE_NS), &done, &e) != 0) {
        report_close(run);
        return push_failure(L, &e);
    }
    if (!done) {
        return await_next_iteration(L, 0, report_one_slice);
    }
    lua_createtable(L, (int)run->result.count, 0);
    return convert_one_slice(L, LUA_OK, 0);
}

static int free_report(lua_State *L)
{
    struct report_run *run = lua_touserdata(L, 1);
    report_close(run);
    return 0;
}

/* Copies the option `bounds`, the list of times at which a report's intervals start and end, into a
 * C array. Pushes the array as a userdata and returns its length. Negative times become 0.
 * [-0, +1] */
static uint32_t push_bounds(lua_State *L)
{
    lua_getfield(L, AT_OPTIONS, "bounds");
    luaL_checktype(L, -1, LUA_TTABLE);
    uint32_t count = (uint32_t)lua_rawlen(L, -1);
    luaL_argcheck(L, count >= 2, AT_OPTIONS, "a period needs two bounds");
    uint64_t *bounds = lua_newuserdatauv(L, sizeof *bounds * count, 0);
    for (uint32_t i = 0; i < count; i++) {
        lua_rawgeti(L, -2, i + 1);
        lua_Integer time_ms = luaL_checkinteger(L, -1);
        bounds[i] = time_ms > 0 ? (uint64_t)time_ms : 0;
        lua_pop(L, 1);
    }
    lua_remove(L, -2);
    return count;
}

/* Pushes the option `entries` as a userdata with an array of serial numbers, or else nil. Returns
 * the array's length. [-0, +1] */
static uint32_t push_subset(lua_State *L)
{
    if (lua_getfield(L, AT_OPTIONS, "entries") == LUA_TNIL) {
        return 0;
    }
    luaL_checktype(L, -1, LUA_TTABLE);
    uint32_t count = (uint32_t)lua_rawlen(L, -1);
    uint32_t *serials = lua_newuserdatauv(L, sizeof *serials * count, 0);
    for (uint32_t i = 0; i < count; i++) {
        lua_rawgeti(L, -2, i + 1);
        serials[i] = (uint32_t)luaL_checkinteger(L, -1);
        lua_pop(L, 1);
    }
    lua_remove(L, -2);
    return count;
}

/* Returns an integer option, which is limited to the range from 0 to `most`. */
static uint32_t count_option(lua_State *L, const char *name, uint32_t absent, uint32_t most)
{
    lua_getfield(L, AT_OPTIONS, name);
    lua_Integer value = luaL_optinteger(L, -1, absent);
    lua_pop(L, 1);
    return value < 0 ? 0 : value > most ? most : (uint32_t)value;
}

/* Copies the option `event_days` to the run. */
static void read_event_days(lua_State *L, struct report_run *run)
{
    run->event_days.sums_count = 1;
    if (lua_getfield(L, AT_OPTIONS, "event_days") == LUA_TTABLE) {
        for (lua_pushnil(L); lua_next(L, -2) != 0; lua_pop(L, 1)) {
            struct report_row row = { .fields[REPORT_EVENT] = check_span(L, -2),
                                      .sums = { luaL_checkinteger(L, -1) } };
            struct error e;
            if (row_table_add(&run->event_days, &row, &e) != 0) {
                luaL_error(L, "%s", e.message);
            }
        }
    }
    lua_pop(L, 1);
}

int node_totals(lua_State *L)
{
    luaL_checktype(L, AT_OPTIONS, LUA_TTABLE);
    lua_settop(L, AT_OPTIONS);
    uint32_t bounds_count = push_bounds(L);
    uint32_t subset_count = push_subset(L);
    struct report_run *run = push_owned(L, sizeof *run, free_report);
    run->bounds = lua_touserdata(L, AT_BOUNDS);
    run->bounds_count = bounds_count;
    run->subset = lua_touserdata(L, AT_SUBSET);
    run->subset_count = subset_count;
    lua_getfield(L, AT_OPTIONS, "report");
    run->report = (enum report)luaL_checkoption(L, -1, NULL, report_names);
    lua_getfield(L, AT_OPTIONS, "by");
    lua_getfield(L, AT_OPTIONS, "only");
    /* The option `by` selects the fields to group by, and the option `only` gives the values that
     * fields must have. */
    int by_table = lua_absindex(L, -2), only_table = lua_absindex(L, -1);
    for (int i = 0; i < REPORT_FIELDS; i++) {
        lua_getfield(L, by_table, report_field_names[i]);
        run->group_by[i] = lua_toboolean(L, -1);
        if (lua_getfield(L, only_table, report_field_names[i]) == LUA_TSTRING) {
            run->only[i].data = lua_tolstring(L, -1, &run->only[i].len);
        }
        lua_pop(L, 2);
    }
    lua_settop(L, AT_RUN);
    uint32_t committed = ledger_committed_count(script_store(L));
    run->entries = count_option(L, "last", committed, committed);
    run->entries_read = count_option(L, "skip", 0, UINT32_MAX);
    run->list_rows = count_option(L, "list", 0, REPORT_ROWS_MAX);
    run->days_max = count_option(L, "days_max", 0, UINT32_MAX);
    read_event_days(L, run);
    return report_one_slice(L, LUA_OK, 0);
}
