/* Tests the webhook backlog on the simulated disk. One directory goes through many restarts, with
 * kills and power losses at random moments. A model derives each entry's messages from its index.
 *
 * A reader that starts at any entry must get every later message exactly once, in order. Lost
 * messages must be reported as missed, and nothing may be missed that a replay of the log would
 * restore. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/backlog/backlog.h"
#include "base/backlog/backlog_purge.h"
#include "base/backlog/backlog_read.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "net/webhooks/change_messages.h"
#include "net/webhooks/message_redact.h"
#include "sim/env_sim.h"

#define RESTARTS 40

struct backlog_world {
    struct sim *sim;
    struct env *env;
    struct backlog *b;
    uint64_t applied;  /* Index of the newest entry. */
    uint64_t snapshot; /* Index from which the next restart replays the log. */
    /* Index of the newest snapshot that was taken before its messages were synced. */
    uint64_t uncovered;
    size_t body_len; /* Length of each message body, or 0 for a short one. */
    unsigned missed; /* Number of gaps that readers saw. */
};

struct backlog_reader {
    struct backlog_world *w;
    struct backlog_cursor cursor;
    uint64_t index; /* Log index of the next expected message. */
    uint32_t number;
    bool reading;
};

/* ---- Entries --------------------------------------------------------------------------------- */

static uint32_t messages_of(uint64_t index) { return (uint32_t)(index * 7 % 4); }

/* Every fifth entry has no time, like the files of the first release. */
static uint64_t time_of(uint64_t index) { return index % 5 == 0 ? 0 : index * 1000; }

static void commit_entry(struct backlog_world *w, uint64_t index)
{
    char text[32];
    char *body = w->body_len > 0 ? mem_zalloc(w->body_len) : text;
    if (backlog_needs_entry(w->b, index)) {
        for (uint32_t n = 0; n < messages_of(index); n++) {
            int len = snprintf(text, sizeof text, "%llu.%u", (unsigned long long)index, n);
            memmove(body, text, (size_t)len);
            backlog_put(w->b, &(struct backlog_message){
                                  .index = index,
                                  .time_ms = time_of(index),
                                  .number = n,
                                  .event = 1 + n,
                                  .kind = (uint8_t)(index % MESSAGE_KINDS),
                                  .body = { body, w->body_len > 0 ? w->body_len : (size_t)len } });
        }
        backlog_finish_entry(w->b, index);
    }
    if (w->body_len > 0) {
        mem_free(body);
    }
}

static void on_grown(void *arg) { (void)arg; }

static void start(struct backlog_world *w)
{
    struct error e;
    w->env = sim_env(w->sim, "a:1");
    assert_int_equal(w->env->ops->make_dir(w->env, "/data", &e), 0);
    assert_int_equal(backlog_open(w->env, "/data", "webhooks", w->snapshot, on_grown, w, &w->b, &e),
                     0);
    for (uint64_t i = w->snapshot + 1; i <= w->applied; i++) {
        commit_entry(w, i); /* replay the log */
    }
}

static void stop(struct backlog_world *w, enum sim_crash how)
{
    sim_crash(w->env, how);
    sim_run(w->sim, 100); /* let the open jobs complete */
    backlog_free(w->b);
}

/* ---- Readers --------------------------------------------------------------------------------- */

/* Advances to the first message that exists at or after (index, number). */
static void settle(struct backlog_reader *r)
{
    while (r->index <= r->w->applied && r->number >= messages_of(r->index)) {
        r->index++;
        r->number = 0;
    }
}

static void on_message(void *arg, const struct backlog_message *m, bool missed)
{
    struct backlog_reader *r = arg;
    char text[32];
    if (missed) {
        /* The gap starts one entry earlier if the end of that entry was lost. */
        assert_in_range(m->index, r->index - 1, r->w->uncovered);
        r->w->missed++;
        r->index = m->index + 1;
        r->number = 0;
        settle(r);
        return;
    }
    assert_int_equal(m->index, r->index);
    assert_int_equal(m->number, r->number);
    assert_int_equal(m->time_ms, time_of(m->index));
    int len = snprintf(text, sizeof text, "%llu.%u", (unsigned long long)m->index, m->number);
    assert_true(m->body.len >= (size_t)len);
    assert_memory_equal(m->body.data, text, (size_t)len);
    r->number++;
    settle(r);
}

static void on_done(void *arg) { ((struct backlog_reader *)arg)->reading = false; }

static const struct backlog_handlers found = { .message = on_message, .done = on_done };

static void read_to_end(struct backlog_reader *r, const struct backlog_handlers *handlers)
{
    sim_run(r->w->sim, 100);
    while (backlog_read(r->w->b, &r->cursor, handlers, r) != NULL) {
        r->reading = true;
        while (r->reading) {
            assert_true(sim_step(r->w->sim));
        }
    }
}

static void read_all(struct backlog_world *w, uint64_t after)
{
    struct backlog_reader r = { .w = w, .index = after + 1 };
    backlog_cursor_init(&r.cursor, after);
    settle(&r);
    read_to_end(&r, &found);
    assert_int_equal(r.index, w->applied + 1);
    assert_int_equal(backlog_count(w->b, &r.cursor, ~0u), 0);
}

/* ---- Tests ----------------------------------------------------------------------------------- */

/* Runs one simulation and returns the number of gaps. With `careful`, snapshots are taken only
 * after their messages are synced. Otherwise the entries that a snapshot covers may be missed, but
 * no others. */
static unsigned simulate(uint64_t seed, bool careful)
{
    struct backlog_world w = { .sim = sim_new(seed) };
    for (int restart = 0; restart < RESTARTS; restart++) {
        start(&w);
        for (uint64_t n = sim_rand(w.sim, 60); n > 0; n--) {
            commit_entry(&w, ++w.applied);
            if (sim_rand(w.sim, 4) == 0) {
                backlog_tick(w.b);
                sim_run(w.sim, sim_rand(w.sim, 3));
            }
            if (sim_rand(w.sim, 30) == 0) {
                for (int i = 0; i < 3 && careful; i++) {
                    backlog_tick(w.b);
                    sim_run(w.sim, 100);
                }
                w.snapshot = w.applied;
                w.uncovered = careful ? w.uncovered : w.applied;
            }
        }
        if (sim_rand(w.sim, 2) == 0) {
            read_all(&w, sim_rand(w.sim, w.applied + 1));
        }
        stop(&w, sim_rand(w.sim, 2) == 0 ? SIM_KILL : SIM_POWER_LOSS);
    }
    start(&w);
    read_all(&w, 0);
    assert_true(w.applied > RESTARTS);
    stop(&w, SIM_KILL);
    sim_free(w.sim);
    return w.missed;
}

static void test_survives_crashes(void **state)
{
    (void)state;
    unsigned missed = 0;
    for (uint64_t seed = 1; seed <= 15; seed++) {
        assert_int_equal(simulate(seed, true), 0);
        missed += simulate(seed, false);
    }
    assert_true(missed > 0);
}

/* Delivered messages are removed file by file. A reader that requests them later gets a gap. */
static void test_dropped_messages_leave_a_gap(void **state)
{
    (void)state;
    struct backlog_world w = { .sim = sim_new(1), .body_len = BACKLOG_FILE_BYTES / 3 };
    start(&w);
    while (w.applied < 20) {
        commit_entry(&w, ++w.applied);
        sim_run(w.sim, 100);
    }
    read_all(&w, 0);
    assert_int_equal(w.missed, 0);
    backlog_drop(w.b, 12);
    backlog_tick(w.b);
    w.uncovered = 12;
    read_all(&w, 12);
    assert_int_equal(w.missed, 0);
    read_all(&w, 0);
    assert_int_equal(w.missed, 1);
    stop(&w, SIM_KILL);
    w.snapshot = w.applied;
    start(&w);
    read_all(&w, 12);
    assert_int_equal(w.missed, 1);
    stop(&w, SIM_KILL);
    sim_free(w.sim);
}

/* A damaged file loses only the messages after the damage. */
static void test_damage_loses_only_later_messages(void **state)
{
    (void)state;
    for (uint64_t byte = 0; byte < 400; byte += 7) {
        struct backlog_world w = { .sim = sim_new(byte + 1) };
        start(&w);
        while (w.applied < 30) {
            commit_entry(&w, ++w.applied);
        }
        backlog_tick(w.b);
        sim_run(w.sim, 100);
        stop(&w, SIM_KILL);
        w.snapshot = w.uncovered = w.applied;
        w.env = sim_env(w.sim, "a:1");
        assert_true(sim_flip_bit(w.env, "/data/webhooks/000000000001", byte, 3));
        sim_crash(w.env, SIM_KILL);
        start(&w);
        for (int i = 0; i < 10; i++) {
            commit_entry(&w, ++w.applied);
        }
        read_all(&w, 0);
        assert_int_equal(w.missed, 1);
        stop(&w, SIM_KILL);
        sim_free(w.sim);
    }
}

#define ORDER_MESSAGE(metadata)                                                                    \
    "{\"data\":{\"order\":\"O1\",\"customer\":\"c\",\"metadata\":" metadata "}}"

static void expect_purged(void *arg, const struct backlog_message *m, bool missed)
{
    assert_false(missed);
    assert_true(span_is(m->body, ORDER_MESSAGE("null         ")));
    ((struct backlog_reader *)arg)->number++;
}

/* The store lacks the message's order, so a purge rewrites the file without its metadata. */
static void test_purge_survives_power_loss(void **state)
{
    (void)state;
    static const struct backlog_handlers purged = { .message = expect_purged, .done = on_done };
    struct store *store = store_new();
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct backlog_world w = { .sim = sim_new(seed) };
        start(&w);
        w.snapshot = w.applied = 1;
        backlog_put(w.b, &(struct backlog_message){
                             .index = 1, .body = span_of(ORDER_MESSAGE("{\"name\":\"Bo\"}")) });
        backlog_finish_entry(w.b, 1);
        sim_run(w.sim, 100);
        backlog_tick(w.b);
        struct backlog_purge *purge = backlog_purge_new(w.b);
        do {
            sim_run(w.sim, 100);
        } while (!backlog_purge_step(purge, 1, message_purge, store));
        backlog_purge_free(purge);
        stop(&w, SIM_POWER_LOSS);

        start(&w);
        struct backlog_reader r = { .w = &w };
        backlog_cursor_init(&r.cursor, 0);
        read_to_end(&r, &purged);
        assert_int_equal(r.number, 1);
        stop(&w, SIM_KILL);
        sim_free(w.sim);
    }
    store_free(store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_survives_crashes),
        cmocka_unit_test(test_dropped_messages_leave_a_gap),
        cmocka_unit_test(test_damage_loses_only_later_messages),
        cmocka_unit_test(test_purge_survives_power_loss),
    };
    log_set_level(LOG_NONE);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
