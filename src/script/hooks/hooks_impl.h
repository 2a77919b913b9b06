/* Handlers of hooks and timers: shared by hooks.c (running them) and hook_events.c (what happens
 * in the node). Nobody else includes it. */
#ifndef USHER_SCRIPT_HOOKS_IMPL_H
#define USHER_SCRIPT_HOOKS_IMPL_H

#include "base/log.h"
#include "base/time_zone.h"
#include "script/hooks/hooks.h"
#include "script/tasks/task.h"

struct hook_payload {
    unsigned refs;
    uint64_t index; /* commits: of the entry */
    size_t len;
    char text[];
};

struct hook_item {
    struct hook_item *next;
    struct hook_payload *payload;
    uint64_t missed; /* left out before it */
};

struct handler {
    struct handler *next;
    struct vm *vm;
    char name[16];   /* "commit"; timers: "every" */
    char where[160]; /* file:line that made it */
    int fn;          /* registry reference */
    bool leader_only;
    uint64_t period_ms;              /* timers only */
    int64_t at_ms;                   /* the time of day of a daily timer; -1: after each period */
    char zone[TIME_ZONE_NAME_BYTES]; /* the time zone of `at_ms` */
    struct env_timer *timer;
    struct task *task; /* NULL until there is something to do */
    struct hook_item *first, *last, *working;
    size_t queued, queued_bytes;
    uint64_t calls, errors, missed, missed_now, skipped;
    struct log_limit loud;
    char last_error[ERROR_MESSAGE_BYTES];
};

struct hook_payload *hook_payload_new(struct span text, uint64_t index);
void hook_payload_unref(struct hook_payload *p);
void handler_give(struct handler *h, struct hook_payload *p);
bool handler_idle(const struct handler *h);

#endif
