/* Implements the event loop profiler, which divides the loop's work into stages such as parsing and
 * sending. Each change of stage reads both the monotonic clock and the thread's CPU clock. The two
 * differ when the thread is preempted, which can happen in any stage. Reading the clocks takes as
 * long as the shortest stages do, so that cost is measured in advance and subtracted. */
#include "raftio/stages.h"

#include <time.h>

struct stage_clock {
    uint64_t until_ns; /* End of the measurement, or 0 if profiling is off. */
    enum stage now;
    struct stage_times at;       /* Clock values when the current stage began. */
    struct stage_times overhead; /* The time that one call of read_clocks() takes. */
    uint64_t began_ns;           /* Monotonic time at which the measurement began. */
    uint64_t slept_ns;           /* Total time that the event loop has slept. */
    struct stage_report sum;
};

_Thread_local bool stages_measured;
static _Thread_local struct stage_clock stage_clock;

static uint64_t clock_ns(clockid_t which)
{
    struct timespec t;
    (void)clock_gettime(which, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static struct stage_times read_clocks(void)
{
    return (struct stage_times){ clock_ns(CLOCK_MONOTONIC), clock_ns(CLOCK_THREAD_CPUTIME_ID) };
}

static uint64_t saturating_sub(uint64_t a, uint64_t b) { return a > b ? a - b : 0; }

/* The time spent in the ended stage is added to that stage's total. */
enum stage stage_switch(enum stage to)
{
    struct stage_clock *c = &stage_clock;
    enum stage before = c->now;
    struct stage_times clocks = read_clocks(), *sum = &c->sum.stages[before];
    /* c->at holds the clock values from the start of the stage. Subtract c->overhead, the time that
     * it takes to read the clocks. */
    sum->ns += saturating_sub(clocks.ns - c->at.ns, c->overhead.ns);
    sum->cpu_ns += saturating_sub(clocks.cpu_ns - c->at.cpu_ns, c->overhead.cpu_ns);
    c->at = clocks;
    c->now = to;
    return before;
}

void stage_waited(enum wait w, uint64_t ns, uint64_t count)
{
    if (stages_measured) {
        stage_clock.sum.waits[w].ns += ns;
        stage_clock.sum.waits[w].count += count;
    }
}

/* Measures the cost of reading both clocks. Returns the minimum of several samples, because a
 * longer sample may include an interruption of the thread. */
static struct stage_times measure_overhead(void)
{
    struct stage_times least = { UINT64_MAX, UINT64_MAX }, before = read_clocks();
    for (int i = 0; i < 64; i++) {
        struct stage_times now = read_clocks();
        uint64_t ns = now.ns - before.ns, cpu_ns = now.cpu_ns - before.cpu_ns;
        least.ns = ns < least.ns ? ns : least.ns;
        least.cpu_ns = cpu_ns < least.cpu_ns ? cpu_ns : least.cpu_ns;
        before = now;
    }
    return least;
}

void stages_measure(uint64_t ms, struct stage_report *out)
{
    struct stage_clock *c = &stage_clock;
    *out = c->sum;
    c->sum = (struct stage_report){ 0 };
    c->until_ns = clock_ns(CLOCK_MONOTONIC) + ms * 1000000;
    /* Do not measure the rest of this event loop iteration. stages_turn() starts the new
     * measurement in the next iteration. */
    stages_measured = false;
}

/* Resets the profiler and starts measuring. `slept_ns` is the event loop's total idle time so
 * far. */
static void begin_measurement(struct stage_clock *c, uint64_t slept_ns)
{
    /* Keep `until_ns`, the time at which the measurement will end. */
    *c = (struct stage_clock){ .until_ns = c->until_ns,
                               .overhead = measure_overhead(),
                               .slept_ns = slept_ns };
    c->at = read_clocks();
    c->began_ns = c->at.ns;
    stages_measured = true;
}

void stages_turn(uint64_t slept_ns)
{
    struct stage_clock *c = &stage_clock;
    if (c->until_ns == 0) {
        return; /* No measurement has been requested. */
    }
    if (!stages_measured) {
        begin_measurement(c, slept_ns);
        return;
    }
    /* Bring the totals up to date. Time outside any other stage counts as STAGE_READ. */
    (void)stage_switch(STAGE_READ);
    uint64_t slept = slept_ns - c->slept_ns;
    c->slept_ns = slept_ns;
    c->sum.idle_ns += slept;
    c->sum.wall_ns = c->at.ns - c->began_ns;
    /* The loop sleeps during STAGE_READ, so do not count the sleep as work of that stage. */
    c->sum.stages[STAGE_READ].ns = saturating_sub(c->sum.stages[STAGE_READ].ns, slept);
    if (c->at.ns >= c->until_ns) {
        stages_measured = false;
        c->until_ns = 0;
    }
}
