/* Tests the journal on the simulated disk against power loss, kills and failing file operations,
 * over many runs in the same directory.
 *
 * The model is the list of requested records, in order. After every crash, the recovered log must
 * equal the result of a prefix of that list, and the prefix must include everything that was
 * acknowledged. The same holds for the term and vote. The test then continues from the recovered
 * state. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/log.h"
#include "base/mem.h"
#include "raftio/journal/journal.h"
#include "sim/env_sim.h"

#define DIR_NAME    "/data"
#define ADDRESS     "a:1"
#define STEPS_MAX   20000
#define INDEX_MAX   40000
#define TERMS_MAX   4000
#define PAYLOAD_MAX 400

enum step_kind { STEP_ENTRY, STEP_TRUNCATE, STEP_RESTART };

struct step {
    enum step_kind kind;
    uint64_t index, id;
};

struct world {
    struct sim *sim;
    struct env *env;
    struct journal *j;
    struct journal_options options;
    uint64_t seed;
    unsigned run; /* Number of the current run. Callbacks from earlier runs are ignored. */
    unsigned fatals;
    /* Counts of calls and of their callbacks, which must come in order. Votes are counted
     * separately, because they do not wait for disk space. */
    uint64_t calls, callbacks, vote_calls, vote_callbacks;
    bool closed;
    /* The model. `base` is the content of the log at the start of this run. */
    uint64_t base[INDEX_MAX], base_next;
    struct step steps[STEPS_MAX];
    size_t count, acked;
    uint64_t next, next_id;
    uint64_t term, term_acked, votes[TERMS_MAX];
    /* Index of the newest snapshot started and finished. */
    uint64_t snapshot_started, snapshot_done;
    uint64_t compacted;
    /* Totals that let a test verify that it exercised these cases. */
    unsigned acks, cuts, crashes;
};

struct pending {
    struct world *w;
    unsigned run;
    uint64_t number; /* Sequence number of the call. */
    size_t steps;    /* Number of steps that this call's callback acknowledges. */
    uint64_t term;   /* The term of a vote, or 0. */
    uint8_t *data;   /* The entries' payloads. */
};

static void on_fatal(void *arg, const struct error *e)
{
    struct world *w = arg;
    (void)e;
    w->fatals++;
}

static bool is_stale(const struct pending *p)
{
    return p->run != p->w->run || sim_is_ghost(p->w->env);
}

static void on_done(void *arg, int status)
{
    struct pending *p = arg;
    struct world *w = p->w;
    bool vote = p->term > 0;
    assert_int_equal(p->number, vote ? ++w->vote_callbacks : ++w->callbacks);
    if (!is_stale(p)) {
        assert_true(status == 0 || w->fatals > 0);
        if (status == 0) {
            assert_true(vote || p->steps >= w->acked);
            w->acked = !vote && p->steps > w->acked ? p->steps : w->acked;
            w->term_acked = p->term > w->term_acked ? p->term : w->term_acked;
            w->acks++;
        }
    }
    free(p->data);
    free(p);
}

/* Allocates the callback state for a call. `term` is the term of a vote, or 0 for any other
 * call. */
static struct pending *pending(struct world *w, uint64_t term)
{
    struct pending *p = calloc(1, sizeof *p);
    *p = (struct pending){ .w = w,
                           .run = w->run,
                           .number = term > 0 ? ++w->vote_calls : ++w->calls,
                           .steps = w->count,
                           .term = term };
    return p;
}

static void add_step(struct world *w, enum step_kind kind, uint64_t index, uint64_t id)
{
    assert_true(w->count < STEPS_MAX && index < INDEX_MAX);
    w->steps[w->count++] = (struct step){ kind, index, id };
}

static size_t payload_len(uint64_t id) { return 8 + (size_t)(id * 31 % (PAYLOAD_MAX - 8)); }

static void payload_fill(uint8_t *out, uint64_t id)
{
    for (size_t i = 0; i < payload_len(id); i++) {
        out[i] = (uint8_t)(i < 8 ? id >> (8 * i) : id + i * 3);
    }
}

static uint64_t payload_id(const struct journal_entry *e)
{
    uint8_t expected[PAYLOAD_MAX];
    uint64_t id = 0;
    assert_true(e->len >= 8);
    for (size_t i = 0; i < 8; i++) {
        id |= (uint64_t)((const uint8_t *)e->data)[i] << (8 * i);
    }
    payload_fill(expected, id);
    assert_int_equal(e->len, payload_len(id));
    assert_memory_equal(e->data, expected, e->len);
    return id;
}

/* ---- Journal operations ---- */

static void do_append(struct world *w, size_t n)
{
    struct journal_entry entries[16];
    uint64_t index = w->next;
    uint8_t *bytes = malloc(n * PAYLOAD_MAX);
    for (size_t i = 0; i < n; i++) {
        uint64_t id = w->next_id++;
        payload_fill(bytes + i * PAYLOAD_MAX, id);
        entries[i] = (struct journal_entry){
            .term = 1, .type = 1, .data = bytes + i * PAYLOAD_MAX, .len = payload_len(id)
        };
        add_step(w, STEP_ENTRY, w->next++, id);
    }
    struct pending *p = pending(w, 0);
    p->data = bytes;
    journal_append(w->j, index, entries, n, on_done, p);
}

static void do_truncate(struct world *w)
{
    uint64_t low = w->snapshot_started > w->compacted ? w->snapshot_started : w->compacted;
    if (w->next <= low + 2) {
        return;
    }
    uint64_t index = low + 1 + sim_rand(w->sim, w->next - low - 1);
    add_step(w, STEP_TRUNCATE, index, 0);
    w->next = index;
    journal_truncate(w->j, index);
}

static void do_vote(struct world *w)
{
    w->term++;
    assert_true(w->term < TERMS_MAX);
    w->votes[w->term] = 1 + sim_rand(w->sim, 3);
    journal_set_vote(w->j, w->term, w->votes[w->term], on_done, pending(w, w->term));
}

struct snapshot {
    struct pending p;
    uint64_t index;
    int status;
    bool done;
};

static void on_snapshot(void *arg, int status)
{
    struct snapshot *s = arg;
    s->done = true;
    s->status = status;
}

static bool snapshot_is_done(void *arg) { return ((struct snapshot *)arg)->done; }

/* Writes a snapshot and waits for it. Returns false if it failed. */
static bool do_snapshot(struct world *w, uint64_t index)
{
    struct snapshot s = { .index = index };
    struct journal_snapshot_writer *sw = journal_snapshot_create(w->j, index, 1, span_of("meta"));
    assert_non_null(sw);
    w->snapshot_started = index;
    struct buf b = BUF_INIT;
    buf_put(&b, &index, sizeof index);
    for (int i = 0; i < 100; i++) {
        buf_printf(&b, "part %d of the state at %d;", i, (int)index);
    }
    journal_snapshot_write(sw, &b, NULL, NULL);
    journal_snapshot_finish(sw, on_snapshot, &s);
    while (!s.done) {
        assert_true(sim_run_until(w->sim, 10000, snapshot_is_done, &s));
    }
    if (s.status == 0 && !sim_is_ghost(w->env)) {
        w->snapshot_done = index;
        return true;
    }
    return false;
}

static void do_compact(struct world *w)
{
    if (w->next < w->snapshot_started + 20) {
        return;
    }
    uint64_t index = w->next - 1 - sim_rand(w->sim, 10);
    if (index > w->snapshot_done && do_snapshot(w, index)) {
        w->compacted = index - 5;
        journal_compact(w->j, w->compacted);
    }
}

static void do_install(struct world *w)
{
    uint64_t index = w->next + 5 + sim_rand(w->sim, 20);
    if (!do_snapshot(w, index) || w->fatals > 0 || sim_is_ghost(w->env)) {
        return;
    }
    add_step(w, STEP_RESTART, index, 0);
    w->next = index + 1;
    journal_restart(w->j, index, on_done, pending(w, 0));
}

static void do_random_operation(struct world *w)
{
    switch (sim_rand(w->sim, 24)) {
    case 0: do_truncate(w); break;
    case 1: do_vote(w); break;
    case 2: do_compact(w); break;
    case 3:
        if (sim_rand(w->sim, 4) == 0) {
            do_install(w);
        }
        break;
    default: do_append(w, 1 + sim_rand(w->sim, 6)); break;
    }
}

/* ---- Crashing, reopening and comparing ---- */

static void on_closed(void *arg) { *(bool *)arg = true; }
static bool is_true(void *arg) { return *(bool *)arg; }

static void close_journal(struct world *w)
{
    if (w->j == NULL) {
        return;
    }
    w->closed = false;
    journal_close(w->j, on_closed, &w->closed);
    assert_true(sim_run_until(w->sim, 60000, is_true, &w->closed));
    w->j = NULL;
}

static void crash(struct world *w)
{
    if (!sim_is_ghost(w->env)) {
        sim_crash(w->env, sim_rand(w->sim, 2) == 0 ? SIM_KILL : SIM_POWER_LOSS);
    }
    w->crashes++;
    w->run++; /* Ignore the remaining callbacks of this run. */
    close_journal(w);
    w->env = sim_env(w->sim, ADDRESS);
}

/* The log that results from a prefix of the model's steps, for comparison with the recovered
 * log. */
struct view {
    uint64_t ids[INDEX_MAX];
    uint64_t next;
};

static void apply(struct view *v, const struct step *s)
{
    switch (s->kind) {
    case STEP_ENTRY:
        v->ids[s->index] = s->id;
        v->next = s->index + 1;
        break;
    case STEP_TRUNCATE: v->next = s->index; break;
    case STEP_RESTART: v->next = s->index + 1; break;
    }
}

static bool same(const struct view *v, const struct journal_recovery *rec, const uint64_t *ids)
{
    if (rec->first_index + rec->entries_count != v->next) {
        /* A snapshot at or beyond the end of the log empties it. */
        return rec->entries_count == 0 && rec->first_index == rec->snapshot_index + 1 &&
               v->next <= rec->first_index;
    }
    for (size_t i = 0; i < rec->entries_count; i++) {
        if (v->ids[rec->first_index + i] != ids[i]) {
            return false;
        }
    }
    return true;
}

static void compare(struct world *w, const struct journal_recovery *rec)
{
    static struct view v;
    uint64_t *ids = calloc(rec->entries_count + 1, sizeof *ids);
    for (size_t i = 0; i < rec->entries_count; i++) {
        ids[i] = payload_id(&rec->entries[i]);
    }
    memcpy(v.ids, w->base, sizeof v.ids);
    v.next = w->base_next;
    bool found = w->acked == 0 && same(&v, rec, ids);
    size_t at = 0;
    while (!found && at < w->count) {
        apply(&v, &w->steps[at++]);
        found = at >= w->acked && same(&v, rec, ids);
    }
    if (!found) {
        fail_msg("seed %llu: log %llu..%llu is no state from step %zu to %zu (snapshot %llu)",
                 (unsigned long long)w->seed, (unsigned long long)rec->first_index,
                 (unsigned long long)(rec->first_index + rec->entries_count - 1), w->acked,
                 w->count, (unsigned long long)rec->snapshot_index);
    }
    assert_true(rec->snapshot_index >= w->snapshot_done);
    assert_true(rec->snapshot_index <= w->snapshot_started);
    assert_true(rec->first_index <= rec->snapshot_index + 1);
    assert_true(rec->term >= w->term_acked);
    assert_true(rec->term <= w->term);
    assert_int_equal(rec->vote, w->votes[rec->term]);
    w->cuts += rec->cut_bytes > 0;
    /* The recovered state becomes the model's new base. */
    memset(w->base, 0, sizeof w->base);
    for (size_t i = 0; i < rec->entries_count; i++) {
        w->base[rec->first_index + i] = ids[i];
    }
    w->base_next = w->next = rec->first_index + rec->entries_count;
    w->count = w->acked = 0;
    w->term = w->term_acked = rec->term;
    w->snapshot_started = w->snapshot_done = rec->snapshot_index;
    w->compacted = rec->first_index - 1;
    free(ids);
}

static void check_snapshot(struct world *w)
{
    if (w->snapshot_done == 0) {
        return;
    }
    struct journal_snapshot_reader *r;
    struct buf meta = BUF_INIT;
    struct error e = { 0 };
    uint64_t bytes, index = 0;
    size_t got;
    assert_int_equal(journal_snapshot_open(w->j, w->snapshot_done, 1, &r, &meta, &bytes, &e), 0);
    assert_int_equal(journal_snapshot_read(r, &index, sizeof index, &got, &e), 0);
    assert_int_equal(index, w->snapshot_done);
    char out[512];
    do {
        assert_int_equal(journal_snapshot_read(r, out, sizeof out, &got, &e), 0);
    } while (got > 0);
    journal_snapshot_close(r);
    buf_free(&meta);
}

/* Opens the journal and compares it with the model. If an injected fault interrupts the opening, it
 * crashes the node and tries again. */
static void reopen(struct world *w)
{
    struct journal_recovery rec;
    struct error e = { 0 };
    for (int tries = 0;; tries++) {
        w->fatals = 0;
        int rc = journal_open(w->env, DIR_NAME, &w->options, &w->j, &rec, &e);
        if (rc == 0 && !sim_is_ghost(w->env)) {
            break;
        }
        if (rc == ERR_CORRUPT || tries > 3) {
            fail_msg("seed %llu: reopen: %s", (unsigned long long)w->seed, e.message);
        }
        if (rc == 0) { /* The node died during the call, which still returned. */
            journal_release_recovery(w->j, &rec);
        } else {
            w->j = NULL;
        }
        crash(w);
    }
    sim_fail_at(w->env, SIM_ANY_OP, 0, SIM_FAIL_IO);
    compare(w, &rec);
    check_snapshot(w);
    journal_release_recovery(w->j, &rec);
}

static struct world *world_new(uint64_t seed)
{
    struct world *w = calloc(1, sizeof *w);
    w->seed = seed;
    w->sim = sim_new(seed);
    w->env = sim_env(w->sim, ADDRESS);
    w->options = (struct journal_options){ .segment_bytes = 4096 + sim_rand(w->sim, 3) * 4096,
                                           .reserve_bytes = 1,
                                           .fatal = on_fatal,
                                           .arg = w };
    w->base_next = w->next = 1;
    w->next_id = 1;
    return w;
}

static void world_free(struct world *w)
{
    w->run++;
    close_journal(w);
    sim_free(w->sim);
    free(w);
    assert_int_equal(mem_test_live(), 0);
}

/* ---- Tests ---- */

static const enum sim_fault faults[] = { SIM_FAIL_IO, SIM_FAIL_NOSPACE, SIM_FAIL_KILL,
                                         SIM_FAIL_POWER };

/* Runs the node for a random number of bursts of operations, or until a fault stops it. */
static void run_random_bursts(struct world *w)
{
    if (sim_rand(w->sim, 3) != 0) {
        sim_fail_at(w->env, SIM_ANY_OP, 1 + sim_rand(w->sim, 60), faults[sim_rand(w->sim, 4)]);
    }
    unsigned bursts = 1 + (unsigned)sim_rand(w->sim, 30);
    for (unsigned b = 0; b < bursts && w->fatals == 0 && !sim_is_ghost(w->env); b++) {
        for (uint64_t n = sim_rand(w->sim, 8); n > 0 && !sim_is_ghost(w->env); n--) {
            do_random_operation(w);
        }
        sim_run(w->sim, sim_rand(w->sim, 20) == 0 ? 1500 : sim_rand(w->sim, 4));
    }
}

/* Across many runs with random faults, the journal always opens and never loses acknowledged data.
 * Unacknowledged data may be lost, but is never garbled. */
static void test_random_crashes_lose_nothing(void **state)
{
    (void)state;
    unsigned acks = 0, cuts = 0, crashes = 0;
    for (uint64_t seed = 1; seed <= 150; seed++) {
        struct world *w = world_new(seed);
        reopen(w);
        for (int run = 0; run < 12; run++) {
            run_random_bursts(w);
            crash(w);
            if (sim_rand(w->sim, 4) == 0) {
                sim_fail_at(w->env, SIM_ANY_OP, 1 + sim_rand(w->sim, 12),
                            faults[sim_rand(w->sim, 4)]);
            }
            reopen(w);
        }
        acks += w->acks;
        cuts += w->cuts;
        crashes += w->crashes;
        world_free(w);
    }
    assert_true(acks > 10000);
    assert_true(cuts > 50);
    assert_true(crashes > 1800);
}

static void scripted(struct world *w)
{
    for (int i = 0; i < 30 && w->fatals == 0 && !sim_is_ghost(w->env); i++) {
        do_append(w, 1 + (size_t)i % 4);
        if (i % 7 == 6) {
            do_truncate(w);
            do_append(w, 2);
        }
        if (i % 9 == 8) {
            do_vote(w);
        }
        if (i == 15) {
            do_compact(w);
        }
        if (i == 22) {
            do_install(w);
        }
        sim_run(w->sim, i == 20 ? 1500 : 5);
    }
    sim_run(w->sim, 3000);
}

static void keep_status(void *out, int status) { *(int *)out = status; }

/* A failed small write is not acknowledged. This needs its own test, because the next write would
 * store the same bytes and hide the mistake. */
static void test_small_write_fails(void **state)
{
    (void)state;
    static const uint8_t byte = 1;
    for (unsigned op = SIM_WRITE; op <= SIM_SYNC; op++) {
        struct world *w = world_new(op);
        int status = 0;
        reopen(w);
        sim_run(w->sim, 100);
        sim_fail_at(w->env, op, 1, SIM_FAIL_IO);
        journal_append(w->j, 1, &(struct journal_entry){ 1, 1, &byte, 1 }, 1, keep_status, &status);
        sim_run(w->sim, 100);
        assert_int_equal(status, ERR_IO);
        assert_int_equal(w->fatals, 1);
        world_free(w);
    }
}

/* Fails the n-th file operation, for every n and every kind of fault. The fatal callback runs at
 * most once, and reopening after a crash recovers everything that was acknowledged. */
static void test_every_operation_fails(void **state)
{
    (void)state;
    for (size_t kind = 0; kind < 4; kind++) {
        uint64_t total = 0;
        for (uint64_t n = 1;; n++) {
            struct world *w = world_new(1000 + n);
            struct journal_recovery rec;
            struct error e = { 0 };
            w->options.segment_bytes = 4096;
            sim_fail_at(w->env, SIM_ANY_OP, n, faults[kind]);
            uint64_t before = sim_op_count(w->env, SIM_ANY_OP);
            int rc = journal_open(w->env, DIR_NAME, &w->options, &w->j, &rec, &e);
            if (rc == 0) {
                journal_release_recovery(w->j, &rec);
                scripted(w);
            } else {
                w->j = NULL;
                assert_true(e.code != ERR_CORRUPT && e.message[0] != 0);
            }
            uint64_t used = sim_op_count(w->env, SIM_ANY_OP) - before;
            bool hit = n <= used;
            assert_true(w->fatals <= 1);
            if (rc == 0 && !hit) {
                assert_int_equal(w->fatals, 0);
                assert_int_equal(w->acked, w->count);
            }
            crash(w);
            reopen(w);
            world_free(w);
            total = n;
            if (!hit) {
                break;
            }
        }
        assert_true(total > 60);
    }
}

/* After a failed fsync, the page cache may still hold data that is not on disk. Any such data that
 * the next open returns must survive an immediate power loss. */
static void test_failed_sync_is_not_trusted(void **state)
{
    (void)state;
    struct world *w = world_new(5);
    reopen(w);
    do_append(w, 3);
    sim_run(w->sim, 100);
    assert_int_equal(w->acked, w->count);
    sim_fail_at(w->env, SIM_SYNC, 1, SIM_FAIL_IO);
    do_append(w, 3);
    sim_run(w->sim, 100);
    assert_int_equal(w->fatals, 1);
    w->run++;
    sim_crash(w->env, SIM_KILL); /* The page cache survives a kill. */
    close_journal(w);
    w->env = sim_env(w->sim, ADDRESS);
    reopen(w);
    w->acked = w->count = 0;
    uint64_t next = w->base_next;
    assert_int_equal(next, 7); /* All six entries are recovered. */
    w->run++;
    sim_crash(w->env, SIM_POWER_LOSS);
    close_journal(w);
    w->env = sim_env(w->sim, ADDRESS);
    reopen(w);
    assert_int_equal(w->base_next, 7); /* The previous open made them durable. */
    world_free(w);
}

static int no_space(struct env_file *f, uint64_t bytes, struct error *e)
{
    (void)f;
    (void)bytes;
    return error_set(e, ERR_NOSPACE, "no space (test)");
}

/* Creates a journal that cannot allocate its next segment. `full` is storage for its modified table
 * of env operations. */
static struct world *world_without_space(uint64_t seed, struct env_ops *full)
{
    struct world *w = world_new(seed);
    w->options.segment_bytes = 4096;
    reopen(w);
    *full = *w->env->ops;
    full->file_allocate = no_space;
    w->env->ops = full;
    return w;
}

/* Closes the journal at every step while the disk is full. Appends that fit are written, the others
 * fail, and all callbacks run in order. */
static void test_close_without_space(void **state)
{
    (void)state;
    for (unsigned steps = 0; steps < 60; steps++) {
        struct env_ops full;
        struct world *w = world_without_space(steps, &full);
        /* This fills over a quarter of the segment, so the journal tries to create the next one. */
        do_append(w, 8);
        while (w->callbacks == 0) {
            assert_true(sim_step(w->sim));
        }
        do_append(w, 1);
        do_append(w, 16);
        for (unsigned i = 0; i < steps; i++) {
            (void)sim_step(w->sim);
        }
        w->run++;
        close_journal(w);
        assert_int_equal(w->callbacks, w->calls);
        world_free(w);
    }
}

/* If the disk fails while appends wait for space, they fail immediately. Otherwise the node could
 * never finish shutting down. */
static void test_disk_failure_fails_waiting_appends(void **state)
{
    (void)state;
    struct env_ops full;
    struct world *w = world_without_space(3, &full);
    do_append(w, 8);
    do_append(w, 16);
    sim_run(w->sim, 100);
    assert_int_equal(w->callbacks, w->calls - 1); /* The second append needs the next segment. */
    sim_fail_at(w->env, SIM_WRITE, 1, SIM_FAIL_IO);
    (void)do_snapshot(w, 3);
    sim_run(w->sim, 100);
    assert_int_equal(w->fatals, 1);
    assert_int_equal(w->callbacks, w->calls);
    world_free(w);
}

/* Every allocation failure during an open returns an error and leaks nothing. */
static void test_open_without_memory(void **state)
{
    (void)state;
    struct world *w = world_new(9);
    reopen(w);
    do_append(w, 5);
    (void)do_snapshot(w, 3);
    sim_run(w->sim, 100);
    crash(w);
    unsigned failed = 0;
    for (uint64_t n = 1; n < 200; n++) {
        struct journal_recovery rec;
        struct error e = { 0 };
        mem_test_fail_at(n);
        int rc = journal_open(w->env, DIR_NAME, &w->options, &w->j, &rec, &e);
        bool hit = mem_test_count() >= n;
        mem_test_fail_at(0);
        if (rc == 0) {
            journal_release_recovery(w->j, &rec);
            close_journal(w);
        } else {
            assert_int_equal(rc, ERR_NOMEM);
            w->j = NULL;
            failed++;
        }
        if (!hit) {
            break;
        }
    }
    assert_true(failed > 10);
    reopen(w);
    world_free(w);
}

static int quiet(void **state)
{
    (void)state;
    log_set_level(LOG_NONE);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_failed_sync_is_not_trusted),
        cmocka_unit_test(test_open_without_memory),
        cmocka_unit_test(test_every_operation_fails),
        cmocka_unit_test(test_close_without_space),
        cmocka_unit_test(test_disk_failure_fails_waiting_appends),
        cmocka_unit_test(test_random_crashes_lose_nothing),
        cmocka_unit_test(test_small_write_fails),
    };
    return cmocka_run_group_tests(tests, quiet, NULL);
}
