/* A test fixture with an event loop, a libuv env and a temporary directory on a real disk. */
#ifndef USHER_TESTS_UNIT_RAFTIO_ENV_FIXTURE_H
#define USHER_TESTS_UNIT_RAFTIO_ENV_FIXTURE_H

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

#define DEADLINE_MS 10000

struct fixture {
    uv_loop_t loop;
    struct env *env;
    char dir[256];
};

extern const struct env_ops *ops;

int loop_setup(void **state);
int loop_teardown(void **state);

/* Runs the event loop until *flag is set. Fails the test after DEADLINE_MS. */
void loop_run_until(struct fixture *f, const bool *flag);

#endif
