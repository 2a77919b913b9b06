/* Notices a handler whose own writes keep calling it. Nothing stops such a handler, because long
 * work in steps looks the same. `doctor` only names it. */
#ifndef USHER_SCRIPT_TRIGGER_LOOP_H
#define USHER_SCRIPT_TRIGGER_LOOP_H

#include <stdbool.h>
#include <stdint.h>

/* A handler loops after so many such calls in a row, each within so long of the previous one. */
#define LOOP_CALLS_MIN 100
#define LOOP_PAUSE_MS  2000

/* It starts zeroed. The times are monotonic. */
struct trigger_loop {
    uint64_t calls, last_ms;
};

static inline bool trigger_loop_has_paused(const struct trigger_loop *loop, uint64_t now_ms)
{
    return now_ms - loop->last_ms >= LOOP_PAUSE_MS;
}

/* Notes the end of a call. `triggers_itself` says that the call has caused another one. */
static inline void trigger_loop_note(struct trigger_loop *loop, bool triggers_itself,
                                     uint64_t now_ms)
{
    if (!triggers_itself || trigger_loop_has_paused(loop, now_ms)) {
        loop->calls = 0;
    }
    loop->calls += triggers_itself;
    loop->last_ms = now_ms;
}

static inline bool trigger_loop_is_running(const struct trigger_loop *loop, uint64_t now_ms)
{
    return loop->calls >= LOOP_CALLS_MIN && !trigger_loop_has_paused(loop, now_ms);
}

#endif
