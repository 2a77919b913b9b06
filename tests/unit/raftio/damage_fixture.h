/* A test fixture with a journal on the simulated disk. Its directory can be damaged, restored and
 * reopened. */
#ifndef USHER_TESTS_UNIT_RAFTIO_DAMAGE_FIXTURE_H
#define USHER_TESTS_UNIT_RAFTIO_DAMAGE_FIXTURE_H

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
#include "lib/dir_image.h"
#include "raftio/journal/journal.h"
#include "raftio/journal/journal_format.h"
#include "sim/env_sim.h"

#define DIR_NAME "/data"
#define SEGMENT  4096

struct fixture {
    struct sim *sim;
    struct env *env;
    struct journal *j;
    struct journal_recovery rec;
    struct journal_options options;
    struct dir_image image;
    unsigned callbacks, want;
    bool closed;
};

void damage_fatal(void *arg, const struct error *e);
int damage_setup(void **state);
int damage_teardown(void **state);
int try_open(struct fixture *f, struct error *e);
void damage_open(struct fixture *f);
void damage_closed(void *arg);
bool is_true(void *arg);
void damage_close(struct fixture *f);
void damage_done(void *arg, int status);
bool all_done(void *arg);
void settle(struct fixture *f);

/* Writes the payload of a test entry to `out` and returns its length. The payload contains the
 * index and term, so mixed-up entries are detected. */
size_t entry_text(char out[64], uint64_t index, uint64_t term);
void damage_append(struct fixture *f, uint64_t from, uint64_t to, uint64_t term);

/* Asserts that the recovered log contains the entries [from, to) with this term. */
void check_log_entries(struct fixture *f, uint64_t from, uint64_t to, uint64_t term);
uint64_t damage_last_index(const struct fixture *f);
void path_of(char out[128], const char *name);
void overwrite(struct fixture *f, const char *name, uint64_t at, const void *data, size_t len);

/* Flips one bit of the byte at offset `at`. The bit depends on the offset, and is chosen so that a
 * version field never becomes 0. */
void flip(struct fixture *f, const char *name, uint64_t at);

/* Fills the file with zeros from offset `at` to its end. */
void clear_from(struct fixture *f, const char *name, uint64_t at);
void restore(struct fixture *f);
void take_image(struct fixture *f);
void remove_file(struct fixture *f, const char *name);

/* Asserts that opening fails with ERR_CORRUPT, and that the error names the file and has a hint. */
void expect_corrupt(struct fixture *f, const char *name, uint64_t at);
void expect_corrupt_after_flip(struct fixture *f, const char *name, uint64_t at);

/* Builds a journal with three segments, a truncation, a vote and a snapshot, and saves its image.
 * If `closed` is false, the image is taken before closing, so its durable mark is outdated. */
void build_journal(struct fixture *f, bool closed);
const uint8_t *file_data(const struct fixture *f, const char *name, size_t *len);

/* Returns the name of the last non-empty segment, and sets *used to the end of its data. */
const char *last_segment(const struct fixture *f, size_t *used);
size_t last_record_bytes(void);

#endif
