/* Enforces a sandbox's budget of instructions and CPU time.
 *
 * This invariant holds, besides those of sandbox.c:
 * X3 A run that has exceeded its budget executes no further instructions, except to unwind the
 *    pcalls that the error passes through. */
#include "sandbox/sandbox_budget.h"

#include <string.h>
#include <time.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/work.h"
#include "sandbox/blame.h"
#include "sandbox/cpu_profile.h"
#include "sandbox/slices.h"

/* Returns the CPU time that the calling thread has used, in nanoseconds. */
static uint64_t cpu_ns(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

/* Returns the elapsed real time in nanoseconds, from the monotonic clock. */
static uint64_t monotonic_ns(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

/* Reading the CPU clock is a system call, so it is read only after this much time has passed on the
 * cheaper monotonic clock. */
#define CPU_READ_INTERVAL_NS 200000
/* The interval between calls of the callback sb->busy during a long run. It is well below the
 * shortest Raft heartbeat interval. */
#define BUSY_NS              2000000

/* Once a script uses more than 1/HIGH_MEMORY_DIVISOR of its memory limit, the budget checks record
 * the current source line for a possible out-of-memory error. The threshold is low because memory
 * use can grow very fast, for example when a script keeps doubling a string. With a higher
 * threshold, the script could reach the limit before any check has recorded a line. */
#define HIGH_MEMORY_DIVISOR 32
/* The budget hook cannot run inside C functions, so sandbox_charge() checks the time limit itself
 * after this many charged instructions. */
#define CHARGES_PER_CHECK   50000

/* Returns the CPU time limit of a run in milliseconds: the sandbox's own, or else the default. */
static uint64_t cpu_ms_max(const struct sandbox *sb)
{
    return sb->cpu_ms_max != 0 ? sb->cpu_ms_max : SANDBOX_CPU_MS_MAX;
}

/* Lets the sandbox's owner do urgent work during a long run. */
static void report_busy(struct sandbox *sb, uint64_t now_ns)
{
    if (sb->busy != NULL && now_ns - sb->busy_ns >= BUSY_NS) {
        sb->busy_ns = now_ns;
        sb->busy(sb->busy_arg);
    }
}

static bool is_indivisible_too_long(struct sandbox *sb)
{
    if (sb->indivisible.name == NULL || sb->indivisible.is_exempt) {
        return false;
    }
    if (sb->indivisible.since_ns == 0) {
        sb->indivisible.since_ns = sb->cpu_now_ns;
    }
    if (sb->cpu_now_ns - sb->indivisible.since_ns > sb->indivisible.ms_max * 1000000u) {
        sb->indivisible.over = sb->indivisible.name;
    }
    return sb->indivisible.over != NULL;
}

/* Returns true if the running code has exceeded its instruction or CPU time limit. */
static bool over_budget(struct sandbox *sb)
{
    if (sb->over) {
        return true;
    }
    uint64_t now_ns = monotonic_ns();
    sb->spent_at_check = sb->spent;
    report_busy(sb, now_ns);
    /* Reading the CPU clock is slow, so do it only at the first check and then at intervals. */
    if (sb->cpu_start_ns == 0 || now_ns - sb->cpu_read_ns >= CPU_READ_INTERVAL_NS) {
        sb->cpu_read_ns = now_ns;
        sb->cpu_now_ns = cpu_ns();
        sb->cpu_start_ns = sb->cpu_start_ns != 0 ? sb->cpu_start_ns : sb->cpu_now_ns;
    }
    uint64_t used_ns = sb->cpu_now_ns - sb->cpu_start_ns;
    sb->slice_is_used = sb->slice != 0 && (sb->spent >= sb->slice || used_ns > sb->slice_ns);
    sb->over = sb->spent > sb->budget || used_ns > cpu_ms_max(sb) * 1000000u ||
               is_indivisible_too_long(sb);
    return sb->over;
}

static void budget_hook(lua_State *L, lua_Debug *ar);

/* Returns the number of instructions until the budget hook should run again. This is normally
 * sb->quantum. It is 1 for the first SANDBOX_EXACT_MAX instructions if an exact count is wanted. */
static int next_interval(const struct sandbox *sb)
{
    return sb->counts_exactly && sb->spent < SANDBOX_EXACT_MAX ? 1
                                                               : cpu_profile_quantum(sb->quantum);
}

/* Makes the budget hook run every `quantum` instructions. */
static void arm_hook(struct sandbox *sb, lua_State *L, int quantum)
{
    sb->quantum_armed = quantum;
    int debugger_events = sb->on_line != NULL ? LUA_MASKCALL | LUA_MASKLINE : 0;
    int returns = sb->indivisible.name != NULL ? lua_gethookmask(L) & LUA_MASKRET : 0;
    lua_sethook(L, budget_hook, LUA_MASKCOUNT | debugger_events | returns, quantum);
}

/* It never lengthens the interval: installing a hook restarts its countdown, so a script could
 * postpone the hook forever by allocating and freeing long strings. The allocator may call this
 * function, because Lua allows setting a hook at any time. */
void sandbox_shorten_interval(struct sandbox *sb)
{
    if (sb->running != NULL && sb->quantum < sb->quantum_armed) {
        arm_hook(sb, sb->running, sb->quantum);
    }
}

void sandbox_check_soon(struct sandbox *sb)
{
    if (sb->running != NULL) {
        arm_hook(sb, sb->running, 1);
    }
}

void sandbox_where(lua_State *L, char where[SANDBOX_WHERE_BYTES])
{
    lua_Debug at;
    where[0] = 0;
    if (blame_frame(L, &at)) {
        (void)snprintf(where, SANDBOX_WHERE_BYTES, "%s:%d", at.short_src, at.currentline);
    }
}

/* Records the source line at which the script's budget ran out. Only the first call has an effect,
 * because later calls occur while the error unwinds the stack. */
static void record_overrun_location(struct sandbox *sb, lua_State *L)
{
    if (sb->where[0] == 0) {
        sandbox_where(L, sb->where);
    }
}

/* Raises a stack overflow error, prefixed with the file and line of the running function. */
static void raise_too_deep(lua_State *L)
{
    luaL_where(L, 0);
    lua_pushfstring(L, "stack overflow: more than %d nested calls", SANDBOX_CALLS_MAX);
    lua_concat(L, 2);
    lua_error(L);
}

/* Records the running line while memory use is high, because Lua's out-of-memory error has none.
 * Finding the line is slow, so this happens once per SANDBOX_QUANTUM instructions, however often
 * the budget is checked. Call it before over_budget(). */
static void record_high_memory(struct sandbox *sb, lua_State *L)
{
    if (sb->spent / SANDBOX_QUANTUM != sb->spent_at_check / SANDBOX_QUANTUM &&
        sb->memory_bytes > sb->memory_max / HIGH_MEMORY_DIVISOR && !sb->no_memory) {
        sandbox_where(L, sb->high_memory_at);
    }
}

/* Starts to limit Lua code that has outlasted its time slice in a call from C, such as a __tostring
 * or the __index that table.concat reads. The hook then also runs at each return, because a count
 * of instructions can miss the few between two such calls. */
static void begin_callback(struct sandbox *sb, lua_State *L)
{
    if (sb->indivisible.ms_max != 0 && sb->indivisible.name == NULL) {
        sb->indivisible.name = "a library function with its metamethods";
        sb->indivisible.since_ns = sb->cpu_now_ns;
        lua_sethook(L, budget_hook, lua_gethookmask(L) | LUA_MASKRET, sb->quantum_armed);
    }
}

/* The hook that Lua calls after a set number of instructions.
 *
 * While the script is within its budget, the hook limits the call depth, and yields when the time
 * slice is used up. Once the budget is exhausted, the hook stops the script by yielding. Where Lua
 * cannot yield, the hook instead raises an error at every instruction until a yield is possible.
 *
 * If a debugger is attached, the hook also receives call and line events, and passes them on. */
static void budget_hook(lua_State *L, lua_Debug *ar)
{
    struct sandbox *sb = sandbox_of(L);
    if (ar->event == LUA_HOOKRET) {
        slices_end_indivisible(L);
        return;
    }
    if (ar->event != LUA_HOOKCOUNT) {
        if (sb->on_line != NULL) {
            sb->on_line(L, ar, sb->on_line_arg);
        }
        return;
    }
    /* `quantum_armed` is the number of instructions between two calls of this hook. */
    sb->spent += (uint64_t)sb->quantum_armed;
    cpu_profile_sample(L);
    if (sb->on_count != NULL) {
        sb->on_count(L, sb->on_count_arg);
    }
    record_high_memory(sb, L);
    slices_end_indivisible(L);
    if (!over_budget(sb)) {
        /* A stack frame at this level exists only if the calls are nested too deeply. */
        if (lua_getstack(L, SANDBOX_CALLS_MAX, ar)) {
            raise_too_deep(L);
        }
        if (next_interval(sb) != sb->quantum_armed) {
            arm_hook(sb, L, next_interval(sb));
        }
        if (sb->slice_is_used && lua_isyieldable(L)) {
            sb->sliced = true;
            lua_yield(L, 0);
        } else if (sb->slice_is_used) {
            begin_callback(sb, L);
        }
        return;
    }
    record_overrun_location(sb, L);
    if (lua_isyieldable(L)) {
        /* Inside a hook, lua_yield() returns normally. The coroutine yields once the hook has
         * returned. */
        lua_yield(L, 0);
        return;
    }
    arm_hook(sb, L, 1);
    luaL_error(L, "over budget");
}

void sandbox_arm(struct sandbox *sb, lua_State *co, uint64_t budget)
{
    sb->spent = sb->spent_at_check = sb->steps = 0;
    sb->budget = budget;
    sb->cpu_start_ns = 0;
    sb->sliced = sb->slice_is_used = sb->is_paused = false;
    sb->indivisible.name = sb->indivisible.over = NULL;
    sb->indivisible.is_exempt = false;
    sb->over = false;
    sb->no_memory = false;
    sb->where[0] = sb->high_memory_at[0] = 0;
    sb->running = co;
    arm_hook(sb, co, next_interval(sb));
}

void sandbox_disarm(lua_State *co)
{
    /* On average, half a quantum has run since the last count. */
    work_done += sandbox_of(co)->spent + SANDBOX_QUANTUM / 2;
    sandbox_of(co)->running = NULL;
    lua_sethook(co, NULL, 0, 0);
}

void sandbox_check(lua_State *L)
{
    struct sandbox *sb = sandbox_of(L);
    record_high_memory(sb, L);
    /* Raise the error only if a script is running, which is the case if the budget hook is
     * installed. Also make the hook fire at the next instruction, so that the script cannot
     * continue by catching the error. */
    if (over_budget(sb) && lua_gethook(L) == budget_hook) {
        record_overrun_location(sb, L);
        arm_hook(sb, L, 1);
        luaL_error(L, "over budget");
    }
    /* Yield right after this function, because a loop may call it again and again. */
    if (sb->slice_is_used && sb->indivisible.name == NULL && lua_isyieldable(L)) {
        sandbox_check_soon(sb);
    }
}

void sandbox_charge(lua_State *L, uint64_t n)
{
    struct sandbox *sb = sandbox_of(L);
    sb->spent += n;
    if (sb->spent > sb->budget || sb->spent - sb->spent_at_check > CHARGES_PER_CHECK) {
        sandbox_check(L);
    }
}

unsigned sandbox_used(const struct sandbox *sb)
{
    uint64_t ns = sb->cpu_start_ns != 0 ? sb->cpu_now_ns - sb->cpu_start_ns : 0;
    uint64_t time_percent =
        ns / (cpu_ms_max(sb) * 10000u); /* One percent of a millisecond is 10,000 ns. */
    /* The + 1 prevents a division by zero if the budget is below 100. */
    uint64_t instruction_percent = sb->spent / (sb->budget / 100 + 1);
    uint64_t percent = time_percent > instruction_percent ? time_percent : instruction_percent;
    return percent < 100 ? (unsigned)percent : 100;
}

int sandbox_pcall(lua_State *L, int args, unsigned percent)
{
    struct sandbox *sb = sandbox_of(L);
    const uint64_t full_budget = sb->budget, full_cpu_ms_max = sb->cpu_ms_max;
    sb->budget = full_budget / 100 * percent;
    sb->cpu_ms_max = cpu_ms_max(sb) * percent / 100;
    int status = lua_pcall(L, args, LUA_MULTRET, 0);
    sb->budget = full_budget;
    sb->cpu_ms_max = full_cpu_ms_max;
    /* If the call used up its share of the budget, clear the error so that the caller can continue.
     * Then check the full budget at once. Otherwise a script could run forever by repeating the
     * call. */
    if (sb->over) {
        sb->over = false;
        sb->where[0] = 0;
        /* If the full budget is used up too, the hook stops the script after 1 instruction. */
        arm_hook(sb, L, over_budget(sb) ? 1 : sb->quantum);
    }
    return status;
}

void sandbox_report_busy(struct sandbox *sb) { report_busy(sb, monotonic_ns()); }
