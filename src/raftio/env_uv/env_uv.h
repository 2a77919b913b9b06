/* The production implementation of base/env.h. It uses libuv for timers, TCP streams and the worker
 * threads that do file I/O. */
#ifndef USHER_RAFTIO_ENV_UV_H
#define USHER_RAFTIO_ENV_UV_H

#include <uv.h>

#include "base/env.h"

int env_uv_new(uv_loop_t *loop, struct env **out, struct error *e);
/* Calls cb once, at the end of the first event loop iteration after which no job is queued or
 * running. If there is no job now, cb is called at the end of the current iteration. Only one
 * callback can be registered at a time. */
void env_uv_when_idle(struct env *env, void (*cb)(void *arg), void *arg);
/* Runs the event loop until no job is pending and no callback is due, or for at most `timeout_ms`.
 * It does not wait for open handles or for timers that are due later. Returns false after a
 * timeout. Do not call it from the event loop. */
bool env_uv_finish_work(struct env *env, uint64_t timeout_ms);
/* Frees the I/O environment. All of its timers, jobs, files, connection attempts and streams must
 * be finished first. Afterwards, call uv_run(loop, UV_RUN_DEFAULT) before uv_loop_close(). libuv
 * closes handles only while the loop runs, and the memory is not freed until the last handle has
 * closed. `env` may be NULL. */
void env_uv_free(struct env *env);
/* Wraps an accepted socket in a stream, which then owns fd. On error the caller still owns fd. */
int env_uv_adopt(struct env *env, int fd, struct env_stream **out, struct error *e);

#endif
