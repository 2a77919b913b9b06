/* The simulator's main program. It runs whole clusters in one thread under random faults, and a
 * seed reproduces any failure. For example:
 *
 * - `usher-sim --seed 42` runs one seed, and prints its log and trace hash.
 * - `usher-sim --minutes 10 --jobs 2` runs seeds from 1 in two processes for ten minutes.
 * - `usher-sim --first 1000 --seeds 50` runs a range of seeds.
 * - `usher-sim --quiet-hours 24` ends each seed with an idle day, or less with over 3 nodes.
 * - `usher-sim --election-ms 30000` uses slow timers, which makes idle time cheaper.
 * - `usher-sim --reach-all` also fails if one of the rare states of sim_raft.h never occurs.
 *
 * sim_run.c runs a seed and sim_faults.c injects the faults. sim_raft.c, sim_oracle.c,
 * sim_history.c and sim_linear.c check the results. Every tenth seed runs twice and must produce
 * the same trace. The exit status is 1 after any violation. See docs/internals/testing.md. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#if defined(__SANITIZE_ADDRESS__)
#include <sanitizer/common_interface_defs.h>
#endif

#include "sim_run.h"

#define JOBS_MAX 64

struct options {
    uint64_t first, seeds, seconds, jobs;
    bool until_failed, table, reach_all;
    struct run_options run;
};

static uint64_t clock_us(clockid_t which)
{
    struct timespec now;
    (void)clock_gettime(which, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/* A seed that takes more CPU time than this is reported as hanging. The simulation never waits, and
 * real time would also count what a busy machine gives to others. */
#define SEED_SECONDS_MAX 300

static char hang_text[64], crash_text[64];

static void on_alarm(int number)
{
    (void)number;
    ssize_t n = write(STDERR_FILENO, hang_text, strlen(hang_text));
    _exit(n > 0 ? 1 : 3);
}

static void print_crashed_seed(void)
{
    ssize_t n = write(STDERR_FILENO, crash_text, strlen(crash_text));
    (void)n;
}

/* Prints the current seed after a failed assertion or a segmentation fault. */
static void on_crash(int number)
{
    print_crashed_seed();
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

static void watch_seed(uint64_t seed)
{
    (void)snprintf(hang_text, sizeof hang_text, "seed %" PRIu64 ": hangs\n", seed);
    (void)snprintf(crash_text, sizeof crash_text, "seed %" PRIu64 ": crashes\n", seed);
    (void)signal(SIGPROF, on_alarm);
    (void)signal(SIGABRT, on_crash);
#if defined(__SANITIZE_ADDRESS__) /* Keep AddressSanitizer's report, and add the seed to it. */
    __sanitizer_set_death_callback(print_crashed_seed);
#else
    (void)signal(SIGSEGV, on_crash);
#endif
    (void)setitimer(ITIMER_PROF, &(struct itimerval){ .it_value.tv_sec = SEED_SECONDS_MAX }, NULL);
}

static void one_seed(uint64_t seed, const struct options *o, struct totals *t)
{
    unsigned violations = 0;
    watch_seed(seed);
    uint64_t hash = run_seed(seed, &o->run, t, &violations);
    if (o->run.verbose) {
        printf("seed %" PRIu64 ": trace %016" PRIx64 "\n", seed, hash);
    }
    if (seed % 10 == 0 && violations == 0) {
        struct totals unused = { 0 };
        if (run_seed(seed, &o->run, &unused, &violations) != hash) {
            (void)fprintf(stderr, "seed %" PRIu64 ": two runs differ\n", seed);
            t->failed++;
            violations++;
        }
        t->twice++;
    }
    if (violations > 0 && (t->first_failed == 0 || seed < t->first_failed)) {
        t->first_failed = seed;
    }
}

/* Runs this job's share of the seeds: first + job, first + job + jobs, and so on. Its limit is on
 * CPU time, so that a search gets as far on a busy machine. */
static void run_job(const struct options *o, uint64_t job, struct totals *t)
{
    for (uint64_t i = job; i < o->seeds; i += o->jobs) {
        if (o->seconds > 0 && clock_us(CLOCK_PROCESS_CPUTIME_ID) >= o->seconds * 1000000) {
            break;
        }
        one_seed(o->first + i, o, t);
        if (o->until_failed && t->failed > 0) {
            break;
        }
    }
    t->cpu_us = clock_us(CLOCK_PROCESS_CPUTIME_ID);
}

/* Runs the jobs in child processes, and adds up the totals that they return through pipes. Returns
 * false if a child died. */
static bool run_jobs(const struct options *o, struct totals *t)
{
    int pipes[JOBS_MAX][2];
    pid_t children[JOBS_MAX];
    bool all_finished = true;
    for (uint64_t i = 0; i < o->jobs; i++) {
        if (pipe(pipes[i]) != 0 || (children[i] = fork()) < 0) {
            perror("usher-sim");
            exit(1);
        }
        if (children[i] == 0) {
            struct totals mine = { 0 };
            run_job(o, i, &mine);
            _exit(write(pipes[i][1], &mine, sizeof mine) == (ssize_t)sizeof mine ? 0 : 1);
        }
        (void)close(pipes[i][1]);
    }
    for (uint64_t i = 0; i < o->jobs; i++) {
        struct totals child_totals = { 0 };
        size_t got = 0;
        ssize_t n;
        while ((n = read(pipes[i][0], (char *)&child_totals + got, sizeof child_totals - got)) >
               0) {
            got += (size_t)n;
        }
        int status = 0;
        (void)waitpid(children[i], &status, 0);
        if (got == sizeof child_totals && status == 0) {
            totals_add(t, &child_totals);
        } else {
            (void)fprintf(stderr, "usher-sim: job %" PRIu64 " died (status %d)\n", i, status);
            all_finished = false;
        }
    }
    return all_finished;
}

/* ---- The command line ------------------------------------------------------------------ */

static int usage(void)
{
    (void)fprintf(
        stderr, "usage: usher-sim [--seed N] [--first N] [--seeds N] [--seconds N] [--minutes N]\n"
                "                 [--jobs N] [--nodes N] [--steps N] [--quiet-hours N]\n"
                "                 [--election-ms N] [--reach-all]\n"
                "                 [--until-failed] [--calm] [--verbose] [--no-table]\n");
    return 2;
}

static bool parse_flag(const char *word, struct options *o)
{
    if (strcmp(word, "--verbose") == 0) {
        o->run.verbose = true;
    } else if (strcmp(word, "--calm") == 0) {
        o->run.calm = true;
    } else if (strcmp(word, "--until-failed") == 0) {
        o->until_failed = true;
    } else if (strcmp(word, "--reach-all") == 0) {
        o->reach_all = true;
    } else if (strcmp(word, "--no-table") == 0) {
        o->table = false;
    } else {
        return false;
    }
    return true;
}

static bool parse_number(const char *word, uint64_t v, struct options *o)
{
    if (strcmp(word, "--seed") == 0) {
        o->first = v;
        o->seeds = 1;
        o->run.verbose = true;
    } else if (strcmp(word, "--first") == 0) {
        o->first = v;
    } else if (strcmp(word, "--seeds") == 0) {
        o->seeds = v;
    } else if (strcmp(word, "--seconds") == 0) {
        o->seconds = v;
    } else if (strcmp(word, "--minutes") == 0) {
        o->seconds = v * 60;
    } else if (strcmp(word, "--jobs") == 0 && v >= 1 && v <= JOBS_MAX) {
        o->jobs = v;
    } else if (strcmp(word, "--steps") == 0) {
        o->run.steps = v;
    } else if (strcmp(word, "--quiet-hours") == 0) {
        o->run.quiet_ms = v * 3600000;
    } else if (strcmp(word, "--election-ms") == 0 && v >= 50 && v <= 60000) {
        o->run.election_ms = (unsigned)v;
    } else if (strcmp(word, "--nodes") == 0 && v >= 1 && v <= 7) {
        o->run.nodes = (unsigned)v;
    } else {
        return false;
    }
    return true;
}

static int parse(int argc, char **argv, struct options *o)
{
    for (int i = 1; i < argc; i++) {
        if (parse_flag(argv[i], o)) {
            continue;
        }
        char *end = NULL;
        uint64_t v = i + 1 < argc ? strtoull(argv[i + 1], &end, 10) : 0;
        if (end == NULL || end == argv[i + 1] || *end != 0 || !parse_number(argv[i], v, o)) {
            return usage();
        }
        i++;
    }
    return 0;
}

int main(int argc, char **argv)
{
    struct options o = { .first = 1, .jobs = 1, .table = true };
    struct totals t = { 0 };
    if (parse(argc, argv, &o) != 0) {
        return 2;
    }
    if (o.seeds == 0) {
        o.seeds = o.seconds > 0 ? UINT64_MAX - o.first : 20;
    }
    uint64_t start = clock_us(CLOCK_MONOTONIC);
    bool all_finished = true;
    if (o.jobs == 1) {
        run_job(&o, 0, &t);
    } else {
        all_finished = run_jobs(&o, &t);
    }
    const bool has_reached_all = o.seeds == 1 || report_rare_states(&t);
    if (o.reach_all && !has_reached_all) {
        (void)fprintf(stderr, "usher-sim: a rare state was never reached\n");
        all_finished = false;
    }
    report(&t, (clock_us(CLOCK_MONOTONIC) - start) / 1000, (unsigned)o.jobs,
           o.table && o.seeds > 1);
    if (t.first_failed != 0) {
        printf("first failed seed: %" PRIu64 ", after %" PRIu64 " seeds\n", t.first_failed,
               t.seeds);
    }
    return t.failed > 0 || !all_finished ? 1 : 0;
}
