/* A RESP server over socketpairs: a real service without a cluster, and one node command
 * `tell WORDS...` that answers with its words as JSON (or keeps the request: `tell later`). */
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
    struct scripts *scripts; /* NULL in most worlds */
    uv_timer_t guard;
    bool late, resp_closed;
    struct request *kept[16];
    size_t kept_count, canceled;
};

void world_tell(struct resp_world *w, struct request *r);

/* files: node scripts of the profile, NULL-ended; NULL for none. */
void world_start_files(struct resp_world *w, bool users, bool scripts, const char *const *files);
void world_start_with(struct resp_world *w, bool users, bool scripts);
void world_start(struct resp_world *w, bool users);
void world_stop(struct resp_world *w);

/* A client end of a new connection, non-blocking. */
int world_connect(struct resp_world *w);
void world_accept(struct resp_world *w, int fd); /* takes the server's end of one */

/* One step of the loop, waiting at most until the deadline set by world_deadline. */
void world_step(struct resp_world *w);
void world_deadline(struct resp_world *w, unsigned ms);

/* Reads until `want` bytes or the end of the stream; true when the stream ended. */
bool world_read(struct resp_world *w, int fd, struct buf *out, size_t want);
void world_write(struct resp_world *w, int fd, const void *data, size_t len);

/* Sends text, ends the sending direction, returns everything that comes back (to be freed
 * with buf_free); `ended` says whether the server closed by itself before our end. */
struct buf world_talk(struct resp_world *w, const void *data, size_t len);

#endif
