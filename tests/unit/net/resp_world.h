/* A test fixture that runs a RESP server over socket pairs, with a real service but no cluster. Its
 * node command `tell ARGS...` returns its arguments as JSON. `tell later` stays pending until the
 * test completes it with world_respond(). */
#ifndef USHER_TESTS_RESP_WORLD_H
#define USHER_TESTS_RESP_WORLD_H

#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/json.h"
#include "base/mem.h"
#include "net/resp/resp.h"
#include "raftio/env_uv/env_uv.h"

struct resp_world {
    uv_loop_t loop;
    struct env *env;
    struct registry *registry;
    struct service *service;
    struct access *access;
    struct resp *resp;
    struct scripts *scripts; /* NULL unless the test enables scripts. */
    uv_timer_t guard;
    bool late, resp_closed;
    struct request *kept[16];
    size_t kept_count, canceled;
};

void world_respond(struct resp_world *w, struct request *r);

/* Starts the fixture. `files` is a NULL-terminated list of node scripts, or NULL. */
void world_start_files(struct resp_world *w, bool users, bool scripts, const char *const *files);
void world_start_with(struct resp_world *w, bool users, bool scripts);
void world_start(struct resp_world *w, bool users);
void world_stop(struct resp_world *w);

/* Opens a connection and returns the client's non-blocking socket. */
int world_connect(struct resp_world *w);
/* Passes the server's socket of a connection to the server. */
void world_accept(struct resp_world *w, int fd);

/* Runs one event loop iteration without blocking. */
void world_step(struct resp_world *w);
void world_deadline(struct resp_world *w, unsigned ms);

/* Reads until `out` has `want` bytes or the stream ends. Returns true if it ended. */
bool world_read(struct resp_world *w, int fd, struct buf *out, size_t want);
void world_write(struct resp_world *w, int fd, const void *data, size_t len);

/* Sends `data` on a new connection, half-closes it and returns all output, NUL-terminated. The
 * caller frees the result with buf_free(). */
struct buf world_exchange(struct resp_world *w, const void *data, size_t len);

#endif
