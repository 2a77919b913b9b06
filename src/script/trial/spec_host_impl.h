/* The declarations that the files of script/trial share. All of them abort if memory runs out. */
#ifndef USHER_SCRIPT_SPEC_HOST_IMPL_H
#define USHER_SCRIPT_SPEC_HOST_IMPL_H

#include "base/list.h"
#include "policy/trial/state_copy.h"
#include "script/route_call.h"
#include "script/tasks/task.h"

struct spec_timer {
    struct spec_host *host;
    void (*cb)(void *arg);
    void *arg;
    bool armed;
    uint64_t due_ms;
};

static inline struct spec_timer *spec_timer_of(struct env_timer *t)
{
    return (struct spec_timer *)(void *)t;
}

/* Something that is under way: work that the spec has started, a command that a task has sent, or a
 * message that waits for the spec's reply. It uses only the members for its kind. */
struct spec_work {
    struct spec_work *older, *newer;
    struct spec_host *host;
    uint64_t id;
    bool ended; /* The host frees it between two steps. */
    struct route_call *route;
    struct session *session;
    struct user_copy user;
    struct request *unsent;   /* A task's command that has not run yet. */
    struct request *caller;   /* A task's command that is running. */
    struct request request;   /* A running node command. */
    struct call call;         /* Its parsed arguments. */
    struct buf unparsed;      /* Its arguments as JSON, if the spec has started it. */
    struct http_call http;    /* Only its callback is valid. */
    char http_name[160];      /* Its method and URL, for error messages. */
    struct mail_call mail;    /* Only its callback is valid. */
    struct await *fake_reply; /* The task that waits for a fake command. */
};

struct spec_host {
    struct env env; /* Must be the first member. */
    struct scripts *scripts;
    struct config config; /* Its strings and lists belong to the spec's Lua state. */
    struct state_copy *copy;
    /* The policy VM's commands, and the node commands. Specs share policy VMs, so the node commands
     * must stay out of the VM's own registry, from which this one was copied at `copied_at`. */
    struct registry *registry;
    const struct registry *copied;
    uint64_t copied_at;
    uint64_t now_ms, mono_ns, random_state, last_id;
    QUEUE(struct env_job) jobs;
    DEQUE(struct spec_work) work;
    struct buf messages; /* The spec has read those before `messages_at`. */
    size_t messages_at;
    bool keeps_commits; /* They wait for take_commits(), and fire no hook. */
    size_t commits_at;  /* The hooks have got the entries before this byte of copy->described. */
    struct buf fakes;   /* The name of each fake command, between two newlines. */
    struct buf path;    /* The file that is open. */
    struct buf json;    /* Scratch space for the definition of a command. */
};

static inline struct spec_host *spec_host_of(const struct scripts *s)
{
    return (struct spec_host *)(void *)s->env;
}

/* ---- spec_env.c ---- */

extern const struct env_ops spec_env_ops;
/* Runs the timer's callback and returns true, if the timer is due by `limit_ms`. */
bool spec_timer_fire(struct spec_timer *t, uint64_t limit_ms);
/* Runs the ready tasks or a background job once. Returns false if there is nothing to run. */
bool spec_env_turn(struct spec_host *h);

/* ---- spec_messages.c. A message is a list of values, and a table is a list of keys and values.
 * spec_put_end() ends either. ---- */

void spec_put_text(struct spec_host *h, struct span text);
void spec_put_integer(struct spec_host *h, uint64_t n);
void spec_put_table(struct spec_host *h);
/* Copies a value of a script. What is not plain data becomes nil. It raises no error. */
void spec_put_value(struct spec_host *h, lua_State *L, int index);
void spec_put_end(struct spec_host *h);
void spec_begin_message(struct spec_host *h, const char *kind, uint64_t id);
/* Pushes the values of the oldest unread message, and returns their number, or 0. MAY_RAISE */
int spec_push_message(struct spec_host *h, lua_State *L);

/* ---- spec_trace.c ---- */

/* Implements trace_scripts() of spec_host.h. */
int spec_trace_start(lua_State *L);
/* Implements note_script_lines(). */
int spec_trace_note_lines(lua_State *L);
bool spec_trace_is_complete(void);
/* Adds a VM to the trace, if there is one. */
void spec_trace_vm(struct vm *vm);
/* Implements host.spec.printed(text). */
int spec_trace_print(lua_State *L);

/* ---- spec_services.c ---- */

struct spec_work *spec_work_new(struct spec_host *h);
/* Connects the scripts' commands, HTTP requests and mail to the spec. */
void spec_services_attach(struct spec_host *h, const char *sender);
/* Follows changes of the policy VM's commands. */
void spec_update_commands(struct spec_host *h);
/* Answers a message "run" with the store's latest response. */
void spec_transaction_ran(struct spec_host *h, uint64_t id);
/* Starts the oldest command that a task has sent. Returns false if there is none. */
bool spec_run_command(struct spec_host *h);
/* Starts the node command in w->call as `user`, or answers with the reason why it may not run. */
void spec_start_node_command(struct spec_work *w, const struct policy_user *user);
/* Sends the message "done" with the error `e`, which may be NULL, and leaves its table open. */
void spec_begin_done(struct spec_work *w, int status, const struct error *e);
/* Answers a message, if its task still waits. */
void spec_reply(struct spec_host *h, uint64_t id, const struct http_reply *reply);

#endif
