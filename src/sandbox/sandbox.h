/* The sandbox is a Lua 5.4 state in which a script can compute but has no access to the outside.
 * Both the policy VM and the script VM use it. tests/unit/policy/test_sandbox.c tests the known
 * ways to escape or stall it.
 *
 * Its globals are an allow-list. Library functions that could run without bound (patterns,
 * string.rep, table.move and others) charge the script's budget. The allocator enforces a memory
 * limit.
 *
 * Code runs in a coroutine with a hook that counts instructions. When the script has used up its
 * budget of instructions or CPU time, the hook yields and the host never resumes the coroutine. The
 * host does not reset the coroutine either, because a reset would run the script's __close
 * handlers. Where yielding is impossible, as in a callback of sort or gsub, the hook raises an
 * error at every instruction until yielding is possible again.
 *
 * A single instruction can scan a whole string (for example in a comparison or in utf8.len), and
 * the hook cannot interrupt it. The sandbox therefore checks the budget more often while large
 * blocks are allocated. */
#ifndef USHER_SANDBOX_H
#define USHER_SANDBOX_H

#include <lauxlib.h>
#include <lua.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/error.h"

struct sandbox_pool;

/* Does a part of a library function's work, and returns its number of results, or SANDBOX_PAUSE to
 * be called again with the same Lua stack and a copy of `state`. See slices.h. MAY_RAISE */
typedef int (*sandbox_work)(lua_State *L, void *state);

/* If sb->counts_exactly is set, the sandbox counts a script's first SANDBOX_EXACT_MAX instructions
 * one by one. This counting takes a few milliseconds. */
#define SANDBOX_EXACT_MAX     20000
#define SANDBOX_QUANTUM       1000 /* The maximum number of instructions between two budget checks. */
#define SANDBOX_WHERE_BYTES   (LUA_IDSIZE + 16) /* The buffer size for "FILE:LINE". */
/* The number of size classes for large blocks: the powers of two from 64 KiB to
 * SANDBOX_BLOCK_BYTES_MAX. */
#define SANDBOX_LARGE_CLASSES 11

struct sandbox {
    lua_State *L; /* The main Lua thread. Scripts may run on it only while a budget is enforced. */
    size_t memory_bytes, memory_max;
    struct sandbox_pool *pool;
    uint64_t spent, budget; /* The instructions used and allowed in the current run. */
    size_t steps;           /* What sandbox_step() has counted and not charged yet. */
    /* The CPU time at the Lua run's first budget check, or 0 if that check has not happened yet. */
    uint64_t cpu_start_ns;
    uint64_t cpu_now_ns;     /* CPU time at the last budget check. */
    uint64_t cpu_ms_max;     /* The CPU time limit of a run. 0 means SANDBOX_CPU_MS_MAX. */
    uint64_t spent_at_check; /* The value of `spent` at the last budget check. */
    uint64_t cpu_read_ns;    /* Monotonic time at which the CPU clock was last read. */
    lua_State *running;      /* The coroutine on which the budget hook is installed, or NULL. */
    /* The number of instructions between budget checks. It is lowered while the script has large
     * memory blocks allocated. */
    int quantum;
    /* The interval, in instructions, with which the hook is currently installed. If `quantum`
     * grows, the new value takes effect the next time the hook runs. */
    int quantum_armed;
    /* A run yields after this many instructions, so that other work can run. 0 means never. */
    uint64_t slice;
    uint64_t slice_ns;  /* If `slice` is not 0, a run also yields after this much CPU time. */
    bool sliced;        /* Whether the run last yielded because it reached `slice` or `slice_ns`. */
    bool slice_is_used; /* As of the last budget check. */
    /* The run last yielded inside a library function. No other coroutine may run until it has been
     * resumed or given up, so that the function sees no change. */
    bool is_paused;
    sandbox_work paused_work;
    void *paused_state;
    unsigned unclocked_steps; /* What slices_pause_is_due() has counted. */
    /* Work that cannot pause, such as one pattern match. */
    struct {
        uint64_t ms_max;   /* The limit on its CPU time. 0 means none. */
        const char *name;  /* What is running, or NULL. It is set only if there is a limit. */
        uint64_t since_ns; /* The CPU time at its first budget check, or 0. */
        const char *over; /* The work with which the current run has exceeded the limit, or NULL. */
        bool is_exempt;   /* See slices_begin_exempt(). */
    } indivisible;
    bool over;                       /* Whether the current run exceeded its budget. */
    bool no_memory;                  /* Whether the current run hit the memory limit. */
    char where[SANDBOX_WHERE_BYTES]; /* Where the budget ran out, such as "policy.lua:12". */
    /* The FILE:LINE that was running when a budget check last found high memory use, or "" if none
     * has. Out-of-memory errors report this location. */
    char high_memory_at[SANDBOX_WHERE_BYTES];
    /* A callback that the sandbox calls every few milliseconds during a long run, or NULL. It must
     * not use this Lua state. */
    void (*busy)(void *arg);
    void *busy_arg;
    uint64_t busy_ns; /* Monotonic time of the last call of `busy`. */
    /* If true, the first SANDBOX_EXACT_MAX instructions of a run are counted one by one, which is
     * slow. Otherwise `spent` grows by `quantum` at a time. */
    bool counts_exactly;
    /* An optional callback for profilers. It is called whenever the sandbox checks the instruction
     * budget from its Lua hook. It may read the call stack, but must not raise an error. */
    void (*on_count)(lua_State *L, void *arg);
    void *on_count_arg;
    /* An optional hook for a debugger, which runs at each call and before each line. */
    void (*on_line)(lua_State *L, lua_Debug *event, void *arg);
    void *on_line_arg;
    /* The source of random numbers for math.random. It stores a random number in *out and returns
     * 0, or returns a nonzero value if it cannot provide one. */
    int (*random)(lua_State *L, uint64_t *out);
    /* The number of allocated large memory blocks, counted separately for each size class (a power
     * of two, starting at 64 KiB). */
    uint32_t large_blocks[SANDBOX_LARGE_CLASSES];
    int globals;  /* A Lua registry reference to the writable table of globals. */
    int env_meta; /* A registry reference to the metatable of every chunk's _ENV. */
};

/* Creates the Lua state and its globals, with a limit of `memory_max` bytes. Returns 0 or
 * ERR_NOMEM. */
int sandbox_open(struct sandbox *sb, size_t memory_max, struct error *e);
/* Closes the sandbox's Lua state and frees its memory pool. Calling it twice is safe. */
void sandbox_close(struct sandbox *sb);
/* Returns the sandbox that the Lua thread belongs to. */
static inline struct sandbox *sandbox_of(lua_State *L)
{
    return *(struct sandbox **)lua_getextraspace(L);
}
bool sandbox_is_sandboxed(lua_State *L); /* Returns false for a Lua state without a sandbox. */

/* Starts a run of Lua code that may use `budget` instructions, by installing the counting hook on
 * the coroutine `co`. If sb->slice is not 0, the hook pauses the run as soon as possible after
 * sb->slice instructions: it sets sb->sliced and yields. To continue, call sandbox_arm() again and
 * resume the coroutine. Scripts that run inside a server node are paused in this way. */
void sandbox_arm(struct sandbox *sb, lua_State *co, uint64_t budget);
void sandbox_disarm(lua_State *co);
/* Writes "FILE:LINE" of the innermost running Lua function, or "" if there is none. It never raises
 * an error. */
void sandbox_where(lua_State *L, char where[SANDBOX_WHERE_BYTES]);
/* Makes the budget hook run more often if a large allocation has lowered sb->quantum. The allocator
 * may call this at any time. */
void sandbox_shorten_interval(struct sandbox *sb);
/* Makes the hook check the budget at the next instruction. It is safe to call this from the Lua
 * allocator. */
void sandbox_check_soon(struct sandbox *sb);
/* Charges work done in C as `n` instructions, and raises an error if the budget is exhausted.
 * MAY_RAISE */
void sandbox_charge(lua_State *L, uint64_t n);
/* Counts `n` steps of a loop in C, four of which cost one instruction. MAY_RAISE */
static inline void sandbox_step(lua_State *L, size_t n)
{
    struct sandbox *sb = sandbox_of(L);
    size_t steps = sb->steps + n;
    sb->steps = steps < 64 ? steps : 0;
    if (steps >= 64) {
        sandbox_charge(L, steps / 4);
    }
}
/* Returns how much of its budget the current run has used, in percent. This is the higher of the
 * percentages for instructions and for CPU time. The result is at most 100. */
unsigned sandbox_used(const struct sandbox *sb);
/* Like lua_pcall(L, args, LUA_MULTRET, 0), but with the running script's instruction and CPU time
 * limits lowered to `percent` percent. What the script used before this call counts too. If the
 * called function reaches a lowered limit, the call fails and the caller can use the rest. */
int sandbox_pcall(lua_State *L, int args, unsigned percent);

/* Compiles a text chunk with its own read-only _ENV. On success it pushes the function and returns
 * 0. Otherwise it pushes nothing and returns ERR_BADARG with "file:line: ...". It never raises an
 * error. */
int sandbox_compile(lua_State *L, struct span text, const char *name, struct error *e);
/* Pops a value and sets it as a global that only the chunk at index `function` sees. MAY_RAISE */
void sandbox_chunk_global(lua_State *L, int function, const char *name);
/* Copies the most used globals into the _ENV of the chunk at index `function`, where they are
 * faster to read. The chunk could then assign to them, so use it only for built-in files.
 * MAY_RAISE */
void sandbox_chunk_shortcuts(lua_State *L, int function);
/* Makes reading an undefined global an error that names the global. MAY_RAISE */
void sandbox_strict(lua_State *L);
/* Pops a value and sets it as the global `name`. [-1, +0] MAY_RAISE */
void sandbox_set_global(lua_State *L, const char *name);
/* Replaces the table on top of the stack with a read-only view of it. [-1, +1] MAY_RAISE */
void sandbox_lock(lua_State *L);
/* Returns true if the value is a read-only view or a chunk's _ENV. [-0, +0] */
bool sandbox_is_locked(lua_State *L, int index);
/* Converts any value to a string like tostring, but without memory addresses. Pushes the string and
 * returns it. [-0, +1] MAY_RAISE */
const char *sandbox_tostring(lua_State *L, int index, size_t *len);

/* Each of these pushes the sandbox's version of a library (lib_string.c, lib_table.c), and
 * returns 1. The first also makes it the methods of strings. [-0, +1] */
int sandbox_string_lib(lua_State *L);
int sandbox_table_lib(lua_State *L);
int sandbox_random(lua_State *L); /* Implements math.random. */
/* Implements table.sort() as a merge sort, so that the result is deterministic. */
int sandbox_sort(lua_State *L);
/* Implements pairs() with a deterministic order. Unless the table has a __pairs metamethod, a list
 * is iterated by index, and any other table through a sorted copy of its keys. The work is charged
 * to the sandbox's instruction budget. */
int sandbox_pairs(lua_State *L);
/* Implements next(t[, key]) by scanning all keys for the smallest one after `key`. Tables,
 * functions and userdata cannot be compared, so such keys come last, in the table's own order. */
int sandbox_next(lua_State *L);

/* sandbox_alloc() is the Lua allocator, which enforces `memory_max`. It takes small blocks from a
 * pool, which the other two functions create and free. See sandbox_memory.c. */
struct sandbox_pool *sandbox_pool_new(void);
void sandbox_pool_free(struct sandbox_pool *pool); /* `pool` may be NULL. */
void *sandbox_alloc(void *sandbox, void *ptr, size_t osize, size_t nsize);

#endif
