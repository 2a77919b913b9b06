/* Runs background jobs: long work that no request waits for, such as testing a new booking policy
 * against past requests.
 *
 * A background job works in bursts and sleeps between them. The busier the process is, the longer
 * the job sleeps. A low priority alone is not enough. While the job occupies a core, the kernel
 * does not move threads that are waiting on other cores to that core. On a two-core machine, this
 * tripled the p99 booking latency, even with the job in the idle scheduling class. That class would
 * also starve the job on a fully loaded machine, so the job's priority is low, but not the lowest.
 *
 *   idle node:  never sleep, but measure the load every 400 us
 *   busy node:  work for 100 us, sleep for 1600 us
 *
 * The load is the CPU time that the other threads have used since the end of the previous burst,
 * averaged over about AVERAGE_SAMPLES bursts. */
#include <pthread.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "raftio/env_uv/env_uv_impl.h"

#define NICE            10
/* Thresholds for the node's CPU usage, in thousandths of a core. The background job's own usage
 * does not count. The node is idle at or below IDLE_PERMILLE, and busy at or above
 * BUSY_PERMILLE. */
#define IDLE_PERMILLE   20
#define BUSY_PERMILLE   60
#define AVERAGE_SAMPLES 16

static uint64_t clock_ns(clockid_t clock)
{
    struct timespec t;
    (void)clock_gettime(clock, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

/* Returns the total CPU time used by all threads of the process except the calling thread. */
static uint64_t other_threads_cpu_ns(void)
{
    uint64_t all = clock_ns(CLOCK_PROCESS_CPUTIME_ID), own = clock_ns(CLOCK_THREAD_CPUTIME_ID);
    return all > own ? all - own : 0;
}

/* Adds the CPU use of the other threads since the last measurement to the moving average. */
static void measure_load(struct env_uv_background *b, uint64_t now_ns)
{
    uint64_t others_cpu_ns = other_threads_cpu_ns(), elapsed_ns = now_ns - b->measured_at_ns;
    /* The load since the last measurement, in thousandths of a core. */
    uint64_t load = others_cpu_ns > b->other_threads_cpu_ns && elapsed_ns > 0
                        ? (others_cpu_ns - b->other_threads_cpu_ns) * 1000 / elapsed_ns
                        : 0;
    /* Adding half the divisor rounds to the nearest integer. */
    b->load_permille =
        (b->load_permille * (AVERAGE_SAMPLES - 1) + load + AVERAGE_SAMPLES / 2) / AVERAGE_SAMPLES;
    b->other_threads_cpu_ns = others_cpu_ns;
    b->measured_at_ns = now_ns;
}

/* Starts measuring the load. The node counts as busy until the real load is known. */
static void start_measuring(struct env_uv_background *b)
{
    b->woke_at_ns = b->measured_at_ns = clock_ns(CLOCK_MONOTONIC);
    b->other_threads_cpu_ns = other_threads_cpu_ns();
    b->load_permille = BUSY_PERMILLE;
}

static void *run_background_thread(void *arg)
{
    struct env_job *job = arg;
    /* On Linux, this changes the priority of the calling thread only. */
    (void)setpriority(PRIO_PROCESS, (id_t)syscall(SYS_gettid), NICE);
    start_measuring(job->naps);
    job->run(job);
    return NULL;
}

void env_uv_background_run(struct env_job *job)
{
    struct env_uv_background throttle;
    pthread_t thread;
    /* The job limits its CPU use by sleeping in env_uv_rest(). That function reads job->naps to
     * decide when to sleep, and for how long. */
    job->naps = &throttle;
    if (pthread_create(&thread, NULL, run_background_thread, job) == 0) {
        (void)pthread_join(thread, NULL);
    } else {
        start_measuring(&throttle);
        job->run(job);
    }
}

/* Interpolates linearly between the values for an idle and a busy node, according to the load. */
static uint64_t interpolate(uint64_t idle_value, uint64_t busy_value, uint64_t load)
{
    uint64_t range = BUSY_PERMILLE - IDLE_PERMILLE;
    if (load <= IDLE_PERMILLE) {
        return idle_value;
    }
    if (load >= BUSY_PERMILLE) {
        return busy_value;
    }
    uint64_t above_idle = load - IDLE_PERMILLE;
    return (idle_value * (range - above_idle) + busy_value * above_idle) / range;
}

uint64_t env_uv_background_burst_ns(uint64_t load_permille)
{
    return interpolate(400000, 100000, load_permille);
}

uint64_t env_uv_background_sleep_ns(uint64_t load_permille)
{
    return interpolate(0, 1600000, load_permille);
}

void env_uv_rest(struct env *env, struct env_job *job)
{
    struct env_uv_background *b = job->naps;
    uint64_t now = clock_ns(CLOCK_MONOTONIC);
    (void)env;
    if (now - b->woke_at_ns >= env_uv_background_burst_ns(b->load_permille)) {
        measure_load(b, now);
        const struct timespec t = { .tv_nsec = (long)env_uv_background_sleep_ns(b->load_permille) };
        if (t.tv_nsec > 0) {
            (void)nanosleep(&t, NULL);
        }
        b->woke_at_ns = clock_ns(CLOCK_MONOTONIC);
    }
}
