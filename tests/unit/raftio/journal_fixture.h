/* A test fixture with a journal on a real disk. It counts file operations and generates
 * distinguishable entries. */
#ifndef USHER_TESTS_UNIT_RAFTIO_JOURNAL_FIXTURE_H
#define USHER_TESTS_UNIT_RAFTIO_JOURNAL_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/mem.h"
#include "raftio/env_uv/env_uv.h"
#include "raftio/journal/journal.h"

#define DEADLINE_MS 20000

/* counting_ops counts file operations and forwards them to the libuv env's table, `real`. */
extern const struct env_ops *real;
extern struct env_ops counting_ops;
extern _Atomic unsigned syncs, writes, allocations;
extern unsigned direct_writes; /* Number of jobs submitted as direct writes. */
extern bool garble_parts;
/* Forces all writes onto a worker, so that `syncs` and `writes` count them. */
extern bool by_worker;

void count_job(struct env *env, struct env_job *job);
int count_sync(struct env_file *f, struct error *e);

/* Reads from a file. If garble_parts is set, partial reads of a segment return a flipped bit. This
 * simulates a disk that returns wrong data after the segment was verified, which also affects the
 * kernel when it reads a block to complete a partial write. */
int garble_part(struct env_file *f, uint64_t at, void *out, size_t len, size_t *got,
                struct error *e);
int count_write(struct env_file *f, uint64_t at, const void *data, size_t len, struct error *e);
int count_allocate(struct env_file *f, uint64_t bytes, struct error *e);

struct fixture {
    uv_loop_t loop;
    struct env *env;
    char root[64], dir[96];
    struct journal *j;
    struct journal_recovery rec;
    bool fatal, closed;
    unsigned callbacks; /* Number of callbacks so far. */
    unsigned order_errors, status_errors;
    struct journal_options options;
};

void on_fatal(void *arg, const struct error *e);
void open_ok(struct fixture *f);
void release(struct fixture *f);
void on_closed(void *arg);
void run_until(struct fixture *f, const bool *flag);
void run_until_callbacks(struct fixture *f, unsigned n);
void close_journal(struct fixture *f);
void reopen(struct fixture *f);
int journal_setup(void **state);
int journal_teardown(void **state);

/* ---- Distinguishable entries ---- */

extern uint8_t pattern[1 << 20];

size_t entry_len(uint64_t index);
const void *entry_data(uint64_t index, uint64_t term);

struct waiter {
    struct fixture *f;
    unsigned number;
};

void on_done(void *arg, int status);
struct waiter *waiter(struct fixture *f, unsigned number);

/* Appends the entries [from, to) with `term` in one call, and increments *calls. */
void append(struct fixture *f, unsigned *calls, uint64_t from, uint64_t to, uint64_t term);
void check_entries(struct fixture *f, uint64_t from, uint64_t to, uint64_t term);
uint64_t last_index(const struct fixture *f);

struct done {
    bool called;
    int status;
};

void on_status(void *arg, int status);

#endif
